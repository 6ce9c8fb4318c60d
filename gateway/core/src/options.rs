//! The limits and switches of a gateway. All of them are local: none influences an event.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use marketdata::History;
pub use status::WaitStrategy;

use crate::sizes::Sizes;

/// The limits of one connection's send queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OutboxLimits {
    pub messages_max: usize,
    pub bytes_max: usize,
}

/// The APIs that a gateway serves, in addition to health checks and metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Both other roles, and the web UI, which needs both.
    All,
    /// REST, the WebSocket API and the admin API.
    Api,
    /// Streams, over WebSockets and over HTTP.
    Streams,
}

/// The settings of the FIX API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FixOptions {
    /// The addresses of the three ports; `None`: off.
    pub order_entry: Option<SocketAddr>,
    pub drop_copy: Option<SocketAddr>,
    pub market_data: Option<SocketAddr>,
    /// The TargetCompID that selects standard FIX.
    pub comp_id: String,
    /// The number of messages that each standard session keeps for resend requests.
    pub resend_messages: usize,
    /// The seconds after midnight UTC from which a standard session may start its numbers again each day.
    pub reset_time_s: u32,
}

impl Default for FixOptions {
    fn default() -> FixOptions {
        FixOptions {
            reset_time_s: 0,
            order_entry: None,
            drop_copy: None,
            market_data: None,
            comp_id: "OUTCRY".to_owned(),
            resend_messages: 100_000,
        }
    }
}

/// The settings of a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    pub role: Role,
    /// The TLS mode and the certificate of all its ports.
    pub tls: tls::Acceptor,
    pub fix: FixOptions,
    /// The limit on open sockets of all kinds. Above it, only health checks and the admin API are served.
    pub sockets_max: usize,
    /// The limit on open WebSocket connections and streams over HTTP.
    pub connections_max: usize,
    /// WebSocket connection attempts of one address in five minutes; 0 switches it off.
    pub connects_per_five_minutes: u32,
    /// Whether that limit also applies to clients on this machine, which share one address.
    pub connects_count_local: bool,
    /// Whether clients on this machine share one counter of request weight, as at Binance.
    pub limits_by_address: bool,
    /// The limit on streams per connection.
    pub streams_max: usize,
    /// Messages a second that a client of streams may send; 0 switches it off.
    pub stream_messages_per_second: u32,
    /// Bytes of one request: body, query or WebSocket message.
    pub request_bytes_max: usize,
    /// The limit on pending requests, over all connections.
    pub pending_max: usize,
    /// At this many pending requests, connections that have several of their own are not read until some
    /// complete.
    pub in_flight_max: usize,
    /// A socket on which nothing is read or written for this long is closed, unless it waits for a response.
    pub idle_timeout: Duration,
    /// The longest time between the announcement of a stop and the stop; `None`: only a cluster gives notice.
    pub stop_notice: Option<Duration>,
    /// Under load, a user data event waits at most this long for the next response; zero switches it off.
    pub event_hold: Duration,
    /// Threads that serve requests; at least 1.
    pub order_threads: usize,
    /// Threads that serve the connections of streams; 0: the view thread does.
    pub writers: usize,
    /// What an idle order thread does.
    pub waiting: WaitStrategy,
    /// The engine's core, if the first order thread runs the engine and so must be pinned there.
    pub engine_core: Option<usize>,
    /// Under load, market data waits for the next batch of the views.
    pub batches_market_data: bool,
    /// The gateway always behaves as it does under load.
    pub assumes_load: bool,
    pub has_tiny_sizes: bool,
    pub ping_interval: Duration,
    pub pong_timeout: Duration,
    pub connection_age_max: Duration,
    /// The limits of each connection's send queue.
    pub outbox: OutboxLimits,
    /// Messages of one stream that are kept for resuming over HTTP, and for how long after the last
    /// subscriber has left.
    pub resume_messages: usize,
    pub resume_kept: Duration,
    /// Retention limits of the public history.
    pub history: History,
    /// Closed orders kept per account and instrument; open ones always are.
    pub closed_orders_max: usize,
    /// Fills kept per account and instrument.
    pub fills_max: usize,
    /// `userDataStream` with listen keys, retired by Binance on 2026-02-20.
    pub listen_keys: bool,
    /// Responses keep the fields that Binance has removed.
    pub removed_fields: bool,
    /// The token of the admin API; `None` disables the API.
    pub admin_token: Option<String>,
    /// The token of the web UI, which grants less access.
    pub web_ui_token: Option<String>,
    /// `HOST:PORT` at which clients reach the nodes of a cluster, in their order.
    pub addresses: Vec<String>,
    /// The web UI may kill nodes. The process that started them restarts them.
    pub kills_nodes: bool,
    /// The folder with a demo's `demo.env`, for the commands that the web UI shows.
    pub demo_folder: Option<String>,
    /// The value of `--symbols` that gives the generated symbols of this start, for advice.
    pub generated_symbols: Vec<String>,
    /// Set on a stock exchange, for advice.
    pub example_stock: Option<String>,
    /// The symbols of stocks that are named like pairs, such as ACMEUSD, by the name of their shares. For advice.
    pub stock_symbols: BTreeMap<String, String>,
    /// The names that the configuration gives to symbols, for the web UI.
    pub names: BTreeMap<String, String>,
    /// It keeps the recent requests of bots, and their problems.
    pub logs_requests: bool,
    /// It logs the first time of each such problem.
    pub warns_of_problems: bool,
    /// This gateway moves the generated markets that its clients read.
    pub plays_generated_markets: bool,
    /// The admin API accepts callers that are not on this machine.
    pub admin_remote: bool,
    /// Pages of these origins may use the WebSocket API and the admin API, beside those of this machine
    /// and of the server itself.
    pub origins: Vec<String>,
    /// Rate limits of addresses and keys are applied.
    pub rate_limits: bool,
    /// The number of newest orders that can be traced, if latency is measured.
    pub traced_orders: usize,
    pub time: Time,
    /// In a recorded market, a signed request may have any timestamp.
    pub ignores_timestamps: bool,
    /// The clients' clocks show the recording's time, so listen keys expire by that, and FIX sends it.
    pub clients_have_recorded_time: bool,
    /// The seed of generated client order ids; `None` for a random one.
    pub seed: Option<u64>,
}

/// The source of the time that clients see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Time {
    Machine,
    /// Log time, which follows a recording.
    Recorded {
        /// Every client may also use the system clock for request timestamps.
        own_clock: bool,
    },
}

impl Options {
    #[inline]
    pub const fn sizes(&self) -> &'static Sizes {
        if self.has_tiny_sizes { &Sizes::TINY } else { &Sizes::USUAL }
    }
}

impl Default for Options {
    fn default() -> Options {
        Options {
            role: Role::All,
            tls: tls::Acceptor::default(),
            fix: FixOptions::default(),
            sockets_max: 8_192,
            connections_max: 4_096,
            connects_per_five_minutes: 300,
            connects_count_local: false,
            limits_by_address: false,
            streams_max: 1_024,
            stream_messages_per_second: 5,
            request_bytes_max: 64 * 1024,
            pending_max: 65_536,
            in_flight_max: 1_024,
            idle_timeout: Duration::from_secs(75),
            stop_notice: None,
            event_hold: Duration::from_millis(1),
            order_threads: 1,
            writers: 0,
            waiting: WaitStrategy::Park,
            engine_core: None,
            batches_market_data: true,
            assumes_load: false,
            has_tiny_sizes: false,
            ping_interval: Duration::from_secs(20),
            pong_timeout: Duration::from_secs(60),
            connection_age_max: Duration::from_secs(24 * 3600),
            outbox: OutboxLimits { messages_max: 65_536, bytes_max: 32 * 1024 * 1024 },
            resume_messages: 10_000,
            resume_kept: Duration::from_secs(300),
            history: History::default(),
            closed_orders_max: 4_000,
            fills_max: 4_000,
            listen_keys: false,
            removed_fields: false,
            admin_token: None,
            web_ui_token: None,
            addresses: Vec::new(),
            kills_nodes: false,
            logs_requests: false,
            warns_of_problems: true,
            demo_folder: None,
            generated_symbols: Vec::new(),
            example_stock: None,
            stock_symbols: BTreeMap::new(),
            names: BTreeMap::new(),
            plays_generated_markets: false,
            admin_remote: false,
            origins: Vec::new(),
            rate_limits: true,
            traced_orders: 1_000_000,
            time: Time::Machine,
            ignores_timestamps: false,
            clients_have_recorded_time: false,
            seed: None,
        }
    }
}

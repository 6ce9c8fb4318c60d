//! The services of the process around the gateway, one trait per purpose. `app` implements them.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

use marketdata::mirror::{ClockCallback, ClockRequest, ClockState, Fidelity, InlineReader};
use marketdata::steering::Steering;
use protocol::command::AccountName;
use protocol::epoch::Epochs;
use protocol::instrument::AssetName;
use protocol::{ApiKey, Sequence};
use status::{
    ClusterState, CommandTimes, FanoutState, ItchState, Lag, Promotion, SiteRole, SiteState,
};

use super::access::TokenGuard;
use super::rejections::RejectionCount;

/// The process around the gateway: secrets, randomness, and the state of the node.
pub struct Host {
    pub secrets: Box<dyn Secrets>,
    pub node: Box<dyn NodeStatus>,
    pub store: Box<dyn EventStore>,
    /// `None` if the node records no stage times.
    pub stage_timer: Option<Box<dyn StageTimer>>,
    /// `None` on a single node.
    pub cluster: Option<Box<dyn Cluster>>,
    /// `None` in a gateway whose node is another process.
    pub site: Option<Box<dyn SiteControl>>,
    /// `None` if this process mirrors no market, live or recorded.
    pub mirrors: Option<Box<dyn MirrorControl>>,
    /// `None` if this process reads no generated venue.
    pub steering: Option<&'static Steering>,
    /// `None` if no events are published to other machines.
    pub fanout: Option<Box<dyn FanoutStatus>>,
    /// `None` if the ITCH feed is off.
    pub itch: Option<Box<dyn ItchStatus>>,
    pub tokens: TokenGuard,
    /// The first order thread increments it at least twice a second, unless it is blocked.
    pub heartbeat: AtomicU64,
}

impl Host {
    /// Creates a host whose node is not running yet. That is enough to rebuild views.
    pub fn without_node(secrets: Box<dyn Secrets>) -> Host {
        Host {
            secrets,
            node: Box::new(NotStarted),
            store: Box::new(NotStarted),
            stage_timer: None,
            cluster: None,
            site: None,
            mirrors: None,
            steering: None,
            fanout: None,
            itch: None,
            tokens: TokenGuard::default(),
            heartbeat: AtomicU64::new(0),
        }
    }

    /// Returns `None` if there is no cluster.
    pub fn cluster_state(&self) -> Option<ClusterState> {
        self.cluster.as_ref()?.state()
    }

    /// The fidelity of each mirror; empty without mirrors.
    pub fn fidelity(&self) -> Vec<Fidelity> {
        self.mirrors.as_ref().map_or_else(Vec::new, |mirrors| mirrors.fidelity())
    }

    /// Reports to the mirrors, if there are any, that all commands up to this one were published to clients.
    pub fn served(&self, sequence: Sequence) {
        if let Some(mirrors) = &self.mirrors {
            mirrors.served(sequence);
        }
    }
}

/// Encryption of API secrets, and randomness.
pub trait Secrets: Send + Sync {
    /// Encrypts an HMAC secret for the log.
    fn seal(&self, key: &ApiKey, secret: &[u8]) -> Result<Vec<u8>, String>;

    /// Decrypts the output of `seal`.
    fn unseal(&self, key: &ApiKey, sealed: &[u8]) -> Result<Vec<u8>, String>;

    /// Fills the buffer from the operating system's generator.
    fn random(&self, buffer: &mut [u8]) -> Result<(), String>;
}

/// The health and progress of the node.
pub trait NodeStatus: Send + Sync {
    fn state(&self) -> NodeState;

    /// Whether the node waits for its disk, which is full or hangs.
    fn is_stalled(&self) -> bool;

    /// Returns the node's faults without touching the disk.
    fn faults(&self) -> NodeFaults;

    /// Requests that the engine skip the command at which it is halted.
    fn skip_halted_command(&self);

    /// Whether the disk is so full that the remaining space is reserved for cancels.
    fn is_disk_low(&self) -> bool;

    /// Whether there has been no leader for a second, or the node's process has been down for a while. A
    /// command sent now may wait for a long time. The second case also occurs without a cluster.
    fn is_leaderless(&self) -> bool;

    fn site_role(&self) -> SiteRole;
}

/// The node's logs and snapshots on disk.
pub trait EventStore: Send + Sync {
    /// Returns an order's audit trail as JSON: its requests, and every event about it, up to the command `until`. This
    /// reads the log, so it must be called on a thread that may block.
    ///
    /// Errors: the order is not found, or the log cannot be read.
    fn explain(&self, order: &str, until: Option<Sequence>) -> Result<String, ExplainError>;

    /// The same as `outcry explain` prints it.
    fn explain_as_text(&self, order: &str) -> Result<String, ExplainError>;

    /// Returns an account's profit and loss as JSON. This reads the log, too.
    ///
    /// Errors: an HTTP status and its message.
    fn performance(&self, query: PerformanceQuery) -> Result<String, (u16, String)>;

    /// Returns the ranking of all accounts as JSON. It reads the log for a limited time, and says whether that was enough.
    ///
    /// Errors: an HTTP status and its message.
    fn ranking(&self, query: &RankingQuery) -> Result<String, (u16, String)>;

    /// Requests a snapshot. The node takes it between two iterations of its loop.
    fn request_snapshot(&self);

    /// Returns the progress of the history databases for which the log is retained.
    fn reports(&self) -> Vec<ReportState>;
}

/// For bids and asks: the best price, and the worst down to which no level is missing.
pub type KnownPrices = [Option<(u64, u64)>; 2];

/// A request for an account's profit and loss, with what only the gateway knows.
#[derive(Debug, Clone)]
pub struct PerformanceQuery {
    pub account: String,
    pub quote: Option<String>,
    /// The base and quote asset of each symbol, and whether it is a mirror.
    pub pairs: Vec<(AssetName, AssetName, bool)>,
    /// The wallet of each futures contract.
    pub wallets: Vec<AssetName>,
    pub rejected: Vec<RejectionCount>,
    /// The source of each symbol's prices.
    pub sources: BTreeMap<String, String>,
    /// By the symbol of each live mirror.
    pub known_prices: BTreeMap<String, KnownPrices>,
    /// The length of the longest recorded candle; 0 if there is none.
    pub candle_ns: u64,
}

/// A request for the ranking of all accounts.
#[derive(Debug, Clone)]
pub struct RankingQuery {
    /// The base and quote asset of each symbol and contract.
    pub pairs: Vec<(AssetName, AssetName)>,
    pub has_curves: bool,
}

/// The times at which commands passed the node's stages.
pub trait StageTimer: Send + Sync {
    /// The instant from which the times count.
    fn times_since(&self) -> Instant;

    /// Returns when a command passed the node's stages, if that was recent.
    fn stage_times(&self, sequence: Sequence) -> CommandTimes;
}

/// The nodes that share this node's log.
pub trait Cluster: Send + Sync {
    /// Returns the cluster as this node sees it; `None` if the node has no status yet.
    fn state(&self) -> Option<ClusterState>;

    fn lag(&self) -> Lag;

    /// Requests a leadership transfer. `state` shows whether it succeeds.
    fn hand_over(&self, to: u32);

    /// Requests the removal of a node from the cluster. This node must be the leader.
    fn remove(&self, node: u32);

    /// After a lost majority, makes that node begin a new history from its log.
    fn recover_at(&self, node: u32);

    /// The newest version of the rules that every member implements.
    fn common_rules(&self) -> u32;

    /// Sets a text that the gateways of the other nodes get at once, and then several times a second.
    fn announce(&self, text: String);

    /// Takes the texts that other gateways have sent since the last call.
    fn take_announcements(&self) -> Vec<String>;

    /// Starts a read index request, which covers everything that any node has responded to so far. Returns
    /// its id.
    fn request_read_index(&self) -> u64;

    /// Whether everything that this read index request covers is published here. The
    /// [`WakeSignal`](super::WakeSignal) fires when it is.
    fn is_caught_up(&self, read_id: u64) -> bool;
}

/// The replication between a primary and its standbys.
pub trait SiteControl: Send + Sync {
    fn state(&self) -> SiteState;

    fn epochs(&self) -> Epochs;

    /// `None` unless this is a standby.
    fn lag(&self) -> Option<Lag>;

    /// Makes this site the primary. It blocks for up to 14 seconds.
    fn promote(&self, force: bool) -> Result<Promotion, String>;
}

/// The mirrors of other markets, and the clock of a recorded one.
pub trait MirrorControl: Send + Sync {
    /// The owner of the mirrored orders.
    fn account(&self) -> AccountName;

    /// How closely each mirror follows its source.
    fn fidelity(&self) -> Vec<Fidelity>;

    /// Returns the clock of the recorded market; `None` if the mirrors are live.
    fn clock(&self) -> Option<ClockState>;

    /// Moves the clock. Valid only for a recorded market.
    fn move_clock(&self, request: ClockRequest, respond: ClockCallback);

    /// Moves the clock by the latency of an order. No client has asked for that.
    fn move_clock_for_latency(&self, request: ClockRequest, respond: ClockCallback) {
        self.move_clock(request, respond);
    }

    /// Reports that all commands up to this one were published to clients.
    fn served(&self, sequence: Sequence);

    /// Lets the player of a recording pass its events to the gateway without waking a thread.
    fn set_inline_reader(&self, reader: InlineReader);
}

/// The progress of publishing events to other machines.
pub trait FanoutStatus: Send + Sync {
    fn state(&self) -> FanoutState;
}

/// The progress of the ITCH feed.
pub trait ItchStatus: Send + Sync {
    fn state(&self) -> ItchState;
}

/// A node that does not run yet.
struct NotStarted;

impl NodeStatus for NotStarted {
    fn state(&self) -> NodeState {
        NodeState::default()
    }

    fn is_stalled(&self) -> bool {
        false
    }

    fn faults(&self) -> NodeFaults {
        NodeFaults::default()
    }

    fn skip_halted_command(&self) {}

    fn is_disk_low(&self) -> bool {
        false
    }

    fn is_leaderless(&self) -> bool {
        false
    }

    fn site_role(&self) -> SiteRole {
        SiteRole::Primary
    }
}

impl EventStore for NotStarted {
    fn explain(&self, _: &str, _: Option<Sequence>) -> Result<String, ExplainError> {
        Err(ExplainError::Unreadable("the exchange is starting".to_owned()))
    }

    fn explain_as_text(&self, order: &str) -> Result<String, ExplainError> {
        self.explain(order, None)
    }

    fn performance(&self, _: PerformanceQuery) -> Result<String, (u16, String)> {
        Err((503, "the exchange is starting".to_owned()))
    }

    fn ranking(&self, _: &RankingQuery) -> Result<String, (u16, String)> {
        Err((503, "the exchange is starting".to_owned()))
    }

    fn request_snapshot(&self) {}

    fn reports(&self) -> Vec<ReportState> {
        Vec::new()
    }
}

/// A history database that lags more than this needs attention, because the log grows meanwhile.
const REPORT_BEHIND_MAX: Duration = Duration::from_secs(600);

/// The progress of a history database that follows the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportState {
    pub name: String,
    /// The number of commands that it lacks, and how long the first of them has waited.
    pub behind_commands: u64,
    pub behind: Duration,
}

impl ReportState {
    pub fn is_late(&self) -> bool {
        self.behind > REPORT_BEHIND_MAX
    }
}

/// The reason why an order's audit trail is not available.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ExplainError {
    /// The log has no such order, or no longer has its first events.
    NoSuchOrder(String),
    /// The log cannot be read.
    Unreadable(String),
}

/// The status of the node, for the admin API and `/readyz`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeState {
    pub is_running: bool,
    pub durability: String,
    /// `None` in a separate gateway, and on a system that does not tell it.
    pub engine: Option<status::EnginePlacement>,
    /// Cursors: position in bytes and sequence of the last command.
    pub cursors: Vec<(&'static str, u64, u64)>,
    /// The free and total bytes of the data folder's file system.
    pub disk: Option<(u64, u64)>,
}

/// The node's faults, other than a full disk.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeFaults {
    /// A write or sync of the logs has been in progress for seconds.
    pub is_disk_hung: bool,
    /// How long the oldest one has been in progress.
    pub disk_busy_for: Duration,
    /// The data folder or the log was deleted or moved.
    pub is_data_missing: bool,
    /// The engine is halted before this command, which made it panic.
    pub halted_at: Option<u64>,
    /// Descriptions of faults that do not stop the node from serving.
    pub warnings: Vec<String>,
}

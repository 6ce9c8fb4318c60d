//! The parsed local settings, as the rest of the program reads them.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use node::WaitStrategy;
pub use replication::Durability;

/// The values of the setting `log.format`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    Text,
    Json,
}

/// Whether sequencer, replication and engine share one thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fused {
    /// With fewer than four allowed cores.
    Auto,
    Always,
    Never,
}

/// The settings in force.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Local {
    pub listen: SocketAddr,
    /// Further ports on the address of `listen`.
    pub extra_ports: Vec<u16>,
    /// The demo may listen beyond this machine.
    pub demo_may_be_remote: bool,
    pub demo_extras: DemoExtras,
    pub tls: TlsSettings,
    pub data_directory: PathBuf,
    /// The folder of live cursors and rings. `None`: a folder in shared memory, named by the log's id.
    pub runtime_directory: Option<PathBuf>,
    /// Commands do not find this exchange by themselves.
    pub is_private: bool,
    pub durability: Durability,
    pub async_interval: Duration,
    pub segment_bytes: u64,
    /// The interval between snapshots of `serve`. Zero disables them.
    pub snapshot_interval: Duration,
    /// Core numbers, as the operating system counts them. Empty means any core.
    pub cores: Vec<usize>,
    pub waiting: WaitStrategy,
    pub fused: Fused,
    /// Failing to pin a thread stops the start instead of giving a warning.
    pub strict_pinning: bool,
    pub is_exclusive: bool,
    /// `cores` is empty, and the start chooses a core for the engine.
    pub chooses_core: bool,
    pub ring_bytes: u64,
    pub frame_bytes_max: u64,
    pub uncommitted_bytes_max: u64,
    pub snapshots_kept: u32,
    /// 0: nothing is ever removed.
    pub retention_bytes_max: u64,
    pub reader_behind_bytes_max: u64,
    pub archive: node::Archive,
    pub log_format: LogFormat,
    /// The nodes that share the log. It lists none for a single node.
    pub cluster: ClusterSettings,
    pub standby: node::StandbyConfig,
    /// The token of the admin API. `None` switches that API off.
    pub admin_token: Option<String>,
    pub generates_admin_token: bool,
    /// Limits and switches of the gateway.
    pub gateway: gateway_core::Options,
    /// The one setting here that enters the log.
    pub idempotency_window_s: u32,
    /// A start of `serve` reads at most about this much of the event log.
    pub replay_bytes_max: u64,
    /// The limit of each stored interval in the history before `--from`.
    pub past_candles: usize,
    /// Whether request latency is measured.
    pub measures_latency: bool,
    /// The feed that `serve` runs.
    pub feed: FeedSettings,
    pub fanout: FanoutSettings,
    pub itch: itch::publisher::Options,
    pub report: ReportSettings,
    /// Whether fault rules and lanes may be added.
    pub injects_faults: bool,
    pub fault_seed: u64,
    /// The settings of synthetic books.
    pub book_shape: protocol::synthetic::BookShape,
}

/// The features that a demo switches on, unless their own settings are given.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DemoExtras {
    pub tls: bool,
    pub itch: bool,
    pub fix: bool,
}

/// TLS on the gateway's ports.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TlsSettings {
    pub mode: tls::Mode,
    /// `None`: the local CA issues one.
    pub certificate: Option<PathBuf>,
    /// `None`: it is in the certificate's file.
    pub key: Option<PathBuf>,
    /// More names for the local CA's certificate.
    pub names: Vec<String>,
    /// Where the files go with which clients trust the local CA.
    pub trust_folder: Option<PathBuf>,
}

/// The nodes that share one log.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterSettings {
    /// This node's number: its position in `nodes`, from 1. It is 0 for a single node.
    pub node: u8,
    /// `HOST:PORT`, where each listens for the others.
    pub nodes: Vec<String>,
    /// `None`: derived from the round trip time.
    pub election_timeout: Option<Duration>,
    pub encryption: replication::Encryption,
}

/// The feed of other venues: its sources, their addresses, and how much of it is kept.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FeedSettings {
    /// `VENUE:SYMBOL`. If this is empty, no feed runs.
    pub sources: Vec<String>,
    pub motion: marketdata::steering::Motion,
    /// `VENUE=URL`.
    pub ws_urls: Vec<String>,
    /// `VENUE=URL`.
    pub rest_urls: Vec<String>,
    pub proxy: Option<String>,
    pub certificates: Option<PathBuf>,
    pub bitget_version: Option<String>,
    pub bitget_channel: Option<String>,
    /// Levels kept per side of a book; 0 keeps all.
    pub levels_max: usize,
    /// Data that is delayed by more than this is stale.
    pub delay_max_ms: u64,
    pub log_segment_bytes: u64,
    /// The limit for all segments together.
    pub log_bytes_max: u64,
}

/// The publication of events to other machines through NATS.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FanoutSettings {
    /// `None` switches it off.
    pub address: Option<fanout::Address>,
    pub certificates: Option<PathBuf>,
    pub stream: String,
    pub subject: String,
    /// Streams of each instrument, by what follows the `@`.
    pub topics: Vec<String>,
    /// The size limit of a newly created stream.
    pub stream_bytes_max: u64,
    pub stream_replicas: u8,
}

/// The report database.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReportSettings {
    /// Whether `serve` writes to it.
    pub is_enabled: bool,
    /// Empty: a file in the data folder.
    pub url: String,
    pub certificates: Option<PathBuf>,
}

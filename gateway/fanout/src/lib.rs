//! Fan-out to other machines: publishes the exchange's events and stream messages to NATS JetStream, each
//! exactly once (docs/reference/fanout.md).
//!
//! ```text
//! event log ─→ builder ─→ window ─→ connection ─→ JetStream
//!              messages    unacknowledged
//!              in order    messages
//! ```
//! The order of all messages follows from the events alone, so the last message in JetStream shows where to
//! resume. A separate thread reads the log with its own cursor, so it delays nothing else.

mod address;
mod builder;
mod connection;
mod error;
mod pool;
mod position;
mod publisher;
mod window;

use async_nats::rustls::ClientConfig;
use bus::EventReader;
use marketdata::Market;
use parking_lot::Mutex;
use protocol::{Sequence, Stamp};
use status::FanoutState;

pub use address::Address;
use error::FanoutError;
pub use publisher::Fanout;

/// The destination of the messages.
#[derive(Clone)]
pub struct Options {
    pub address: Address,
    /// The TLS configuration, with the trusted certificates.
    pub tls: ClientConfig,
    /// Whether `tls` has certificates from the operator. Without any, a `nats://` server that requires TLS is
    /// verified with the system's roots.
    pub has_certificates: bool,
    /// The name of JetStream's stream.
    pub stream: String,
    /// Every subject begins with it.
    pub subject: String,
    /// The streams of each instrument, by what follows the `@` of their names.
    pub topics: Vec<String>,
    /// The size limit and the replicas of a stream that the publisher creates.
    pub stream_bytes_max: u64,
    pub stream_replicas: u8,
}

/// The publisher's interface to the process around it.
pub trait Exchange: Send {
    /// Returns the unique id of this log.
    fn log_id(&self) -> String;

    /// Whether this node is the publisher. The nodes of a cluster have the same events.
    fn publishes(&self) -> bool;

    /// Returns a reader of the event log, and the market before the reader's first event. It starts at
    /// `sequence` or earlier, if the log still goes back that far.
    ///
    /// Errors: the log cannot be read.
    fn begin(&self, sequence: u64) -> Result<StartPoint, String>;

    /// Returns the log position that must be on disk before the events read so far may be published.
    fn durability_mark(&self) -> u64;

    /// Whether that position is on disk. A message cannot be retracted after a power failure.
    fn is_durable(&self, mark: u64) -> bool;

    /// Logs a message for the operator.
    fn log(&self, text: &str);
}

/// The point where reading begins.
pub struct StartPoint {
    pub market: Market,
    /// The last command before the reader's first event; `NONE` if it begins with the first event of the log.
    pub sequence: Sequence,
    pub stamp: Stamp,
    pub reader: EventReader,
}

/// The publisher's status and counters.
#[derive(Debug, Default)]
pub struct FanoutMetrics(Mutex<FanoutState>);

impl FanoutMetrics {
    pub fn state(&self) -> FanoutState {
        self.0.lock().clone()
    }

    fn set_problem(&self, error: Option<&FanoutError>) {
        self.0.lock().problem = error.map(|error| format!("fan-out: {error}"));
    }
}

/// Whether this is a valid name for a JetStream stream.
pub fn is_stream_name(text: &str) -> bool {
    let is_legal = |it: u8| it.is_ascii_alphanumeric() || matches!(it, b'_' | b'-');
    (1..=64).contains(&text.len()) && text.bytes().all(is_legal)
}

/// Whether this is a valid subject prefix.
pub fn is_subject(text: &str) -> bool {
    text.len() <= 64 && text.split('.').all(is_stream_name)
}

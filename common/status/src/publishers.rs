//! The status of the threads that publish market data to other machines.

/// The status of the fan-out.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FanoutState {
    /// Whether this node is the publisher.
    pub is_publishing: bool,
    pub is_connected: bool,
    /// The last command whose events are published.
    pub sequence: u64,
    pub messages: u64,
    pub failures: u64,
    /// Why nothing is published at present, with the next step.
    pub problem: Option<String>,
}

/// The status of the ITCH feed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ItchState {
    pub is_sending: bool,
    /// The last command that was translated.
    pub sequence: u64,
    pub last_message: u64,
    pub left_out: u64,
    /// Why no packet can be sent, with the next step.
    pub problem: Option<String>,
    /// Counts by result.
    pub packets: Vec<(&'static str, u64)>,
    pub requests: Vec<(&'static str, u64)>,
    pub snapshots: Vec<(&'static str, u64)>,
}

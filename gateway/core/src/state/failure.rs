//! Requests that get no result.

/// The reason why a request gets no result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    /// The exchange is about to stop; nothing was sent.
    Stopping,
    /// Too many requests are pending; nothing was sent.
    Busy,
    /// This site is a standby; nothing was sent.
    Standby,
    /// Another site has taken over; nothing was sent.
    Fenced,
    /// The cluster's rules lack this command until all nodes are upgraded; nothing was sent.
    NotUpgraded,
    /// The command was sent, and its outcome is unknown.
    Unknown,
}

//! The ways in which one site takes over from the other.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Takeover {
    Switchover,
    /// The links are cut, and the primary goes on trading until it is killed.
    Forced,
    /// The same, and then its machines reboot.
    Reboot,
    /// The same, and the reboot takes what was not synced.
    PowerFailure,
    /// The same as `Forced`, and retention passes the last common command before the kill.
    Retention,
}

pub(super) const TAKEOVERS: [Takeover; 5] = [
    Takeover::Switchover,
    Takeover::Forced,
    Takeover::Reboot,
    Takeover::PowerFailure,
    Takeover::Retention,
];

//! A parsed fault rule.

use std::time::Duration;

use gateway_core::state::limits::LimitScope;

use super::target::Target;

/// The fields of a rule as its author wrote them.
pub type Definition = serde_json::Map<String, serde_json::Value>;

/// The longest delay of a request or a message.
pub(crate) const DELAY_MAX: Duration = Duration::from_secs(600);
/// A chance of this many units is certain.
pub(crate) const CHANCE_UNITS: u64 = 100_000_000;

/// What a rule matches, which matches it hits, and what it then does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    pub definition: Definition,
    pub(crate) on: Vec<Target>,
    pub(crate) account: Option<String>,
    pub(crate) lane: Option<String>,
    pub(crate) symbol: Option<String>,
    pub(crate) via: Option<Via>,
    pub(crate) api: Option<Api>,
    /// The names and values of the parameters that a request must have.
    pub(crate) params: Vec<(String, String)>,
    /// The name of a rule that must have had a hit.
    pub(crate) since: Option<String>,
    pub(crate) selection: Selection,
    pub(crate) times: Option<u64>,
    /// How long it lasts from its first hit.
    pub(crate) lasts: Option<Duration>,
    pub(crate) action: Action,
}

/// Spot or futures.
pub(crate) type Api = LimitScope;

protocol::text_enum! {
    /// The transport of a request or an event.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub(crate) enum Via {
        Rest = "rest",
        Socket = "socket",
        Fix = "fix",
    }
}

/// Which matches are hits. Matches count from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Selection {
    From(u64),
    Every(u64),
    /// In [`CHANCE_UNITS`].
    Chance(u64),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Action {
    Fail {
        failure: Failure,
        executed: Executed,
        hold: Duration,
    },
    Cut {
        cut: Cut,
        executed: Executed,
        hold: Duration,
    },
    Delay {
        before: Option<Delay>,
        after: Option<Delay>,
    },
    Drop,
    Repeat,
    /// The event waits at most `hold` for the next one.
    Swap {
        hold: Duration,
    },
    Silence {
        pings: bool,
    },
    Lag(Duration),
    /// How far the exchange's clock is ahead, in milliseconds.
    Clock(i64),
    Novelty,
    /// Ends the futures listen keys of the open sockets.
    Expire,
    /// Announces a stop on the open sockets, and closes them after `hold`.
    Shutdown {
        hold: Duration,
    },
}

impl Action {
    /// Whether it decides what becomes of a message. Only one such rule can hit it; the others add up.
    pub(crate) const fn is_exclusive(&self) -> bool {
        !matches!(self, Action::Delay { .. } | Action::Lag(_) | Action::Clock(_) | Action::Novelty)
    }
}

/// Whether a request reaches the exchange although its response is replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Executed {
    Yes,
    No,
    /// Just before its `recvWindow` ends.
    Late,
}

/// The way in which a connection fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cut {
    Reset,
    /// A WebSocket gets a close frame with this code.
    Close(u16),
    /// It ends in the middle of the message.
    Half,
    /// The response never comes.
    Hang,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Delay {
    /// Uniform between two bounds, which may be equal.
    Range(Duration, Duration),
    LogNormal {
        median: Duration,
        p99: Duration,
    },
}

/// The response that replaces the real one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Failure {
    Named { error: NamedError, status: u16, escalates: bool },
    Code { status: u16, code: i32, message: String },
    Body { status: u16, body: String },
}

/// The errors of `as`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NamedError {
    Timeout,
    Unknown,
    Internal,
    Bus,
    Busy,
    Gateway,
    Firewall,
    Weight,
    Ban,
    Orders,
    Region,
    Maintenance,
    Forbidden,
}

impl NamedError {
    /// Each with its name and its usual HTTP status.
    pub(crate) const ALL: [(&str, (NamedError, u16)); 13] = [
        ("timeout", (NamedError::Timeout, 504)),
        ("unknown", (NamedError::Unknown, 500)),
        ("internal", (NamedError::Internal, 500)),
        ("bus", (NamedError::Bus, 500)),
        ("busy", (NamedError::Busy, 503)),
        ("gateway", (NamedError::Gateway, 502)),
        ("firewall", (NamedError::Firewall, 403)),
        ("weight", (NamedError::Weight, 429)),
        ("ban", (NamedError::Ban, 418)),
        ("orders", (NamedError::Orders, 429)),
        ("region", (NamedError::Region, 451)),
        ("maintenance", (NamedError::Maintenance, 400)),
        ("forbidden", (NamedError::Forbidden, 400)),
    ];

    /// Whether Binance sends it only for a request that it has not executed.
    pub(crate) const fn is_rejection(self) -> bool {
        use NamedError::{Bus, Busy, Gateway, Internal, Timeout, Unknown};
        !matches!(self, Timeout | Unknown | Internal | Bus | Busy | Gateway)
    }
}

//! The errors with which a session itself rejects a command, as a gateway would.

use accounts::ids::STRATEGY_TYPE_MIN;
use accounts::limits::TooManyOrders;

/// The reason why a command was not sent. Such a command is guaranteed to have no effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotSent {
    /// The API key was deleted, or may no longer trade (-2015 in the API).
    #[error("the API key is unknown, or lacks TRADE or USER_DATA")]
    Key,
    /// Only administrators may send such a command, or it needs an instrument with trading days.
    #[error("this command is for the admin API, or for an instrument with trading days")]
    NotForClients,
    /// The account has no order of this id (-2011).
    #[error("the account has no such order")]
    UnknownOrder,
    /// A client order id has invalid characters (-1100).
    #[error("a client order id has letters, digits, `-` and `_` only")]
    ClientOrderId,
    /// The strategy type is in the reserved range (-1134).
    #[error("a strategy type is 0, or {STRATEGY_TYPE_MIN} at least")]
    StrategyType,
    /// The account's unfilled-order count is used up (-1015).
    #[error(
        "the limit of {} unfilled orders is reached: wait {} s",
        .0.limit, .0.retry_after_seconds
    )]
    TooManyOrders(TooManyOrders),
    /// The ring or the node's disk is full, or too many responses are unread (-1008).
    #[error("there is no room for the command: poll, and try again")]
    Busy,
}

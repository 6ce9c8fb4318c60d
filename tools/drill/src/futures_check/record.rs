//! The futures trader's record of its requests and the nodes' responses.

use std::fmt;

use protocol::{Amount, Price};

/// The last parts of the names of the trader's accounts. Their indexes are the constants below.
pub(super) const ACCOUNTS: [&str; 3] = ["maker", "holder", "risky"];
/// The other side of every trade.
pub(super) const MAKER: usize = 0;
/// Keeps a cross position through the whole drill.
pub(super) const HOLDER: usize = 1;
/// Opens an isolated position in each round, which is then liquidated.
pub(super) const RISKY: usize = 2;

/// A request that the trader sends only once, and that can be found in a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Request {
    /// With the number in its client order id.
    Order(u64),
    /// With its rate, in units of 10^-8.
    Funding(i64),
    /// A mark price that causes a liquidation.
    Mark(Price),
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::Order(number) => write!(f, "futures order {number}"),
            Request::Funding(rate) => {
                write!(f, "the funding at a rate of {}", Amount((*rate).into()))
            }
            Request::Mark(price) => write!(f, "the mark price {price}"),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// With the id of an order, or else 0.
    Acknowledged(u64),
    Rejected,
    Unknown,
}

/// An account's position, and how much its wallet has changed since the deposit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Holding {
    pub(super) position: Amount,
    pub(super) income: Amount,
}

pub(super) type Holdings = [Holding; ACCOUNTS.len()];

#[derive(Debug, Default)]
pub(super) struct Record {
    pub(super) requests: Vec<(Request, Outcome)>,
    /// What each node's API showed at the end.
    pub(super) shown: Vec<Holdings>,
    /// The last error, if the trader has given up.
    pub(super) stuck: Option<String>,
}

/// The start of the names of a drill's accounts.
pub(super) fn account_prefix(drill: &str) -> String {
    format!("{drill}-")
}

/// The start of a drill's client order ids for futures.
pub(super) fn order_prefix(drill: &str) -> String {
    format!("{drill}_futures_")
}

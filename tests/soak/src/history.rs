//! The history of a run: the requests and responses that are compared with the log at the end.

pub(crate) use sdk::Outcome;

use crate::record::Ms;

/// `recvWindow` of the traders' orders.
pub(crate) const WINDOW_MS: Ms = 2_000;

/// Only orders of this age are queried, which keeps them within `history.closed_orders`.
const RECENT_MS: Ms = 40_000;

/// One request and its response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Call {
    pub(crate) node: usize,
    pub(crate) sent: Ms,
    pub(crate) responded: Ms,
    pub(crate) outcome: Outcome,
}

#[derive(Debug, Clone)]
pub(crate) struct Order {
    /// The client order id, unique in the run.
    pub(crate) name: String,
    pub(crate) account: String,
    pub(crate) call: Call,
    /// `timestamp + recvWindow`.
    pub(crate) deadline: Ms,
    /// `orderId` and `transactTime` of the acknowledgement.
    pub(crate) id: Option<u64>,
    pub(crate) stamp: Option<Ms>,
    /// It was sent after the deletion of its key was acknowledged.
    pub(crate) has_deleted_key: bool,
}

/// A query for an order that returned the order or "not found".
#[derive(Debug, Clone)]
pub(crate) struct Query {
    pub(crate) order: Order,
    pub(crate) call: Call,
    pub(crate) found: Option<u64>,
}

/// A subscription to an account's user stream.
#[derive(Debug, Clone)]
pub(crate) struct Stream {
    pub(crate) account: String,
    pub(crate) subscription: Call,
    pub(crate) closed: Ms,
    /// The test closed it at the end of the run, so it must have every order.
    pub(crate) lasted: bool,
    /// Ids of the orders that it reported as new.
    pub(crate) orders: Vec<u64>,
}

/// The end of a session with cancel on disconnect, at a node that could not commit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Disconnect {
    pub(crate) node: usize,
    pub(crate) at: Ms,
    /// The id of an order that the account has placed later, on another node.
    pub(crate) order: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Fill {
    pub(crate) trade: u64,
    pub(crate) order: u64,
}

/// The response to a query of an account's fills.
#[derive(Debug, Clone)]
pub(crate) struct FillList {
    pub(crate) node: usize,
    pub(crate) account: String,
    pub(crate) fills: Vec<Fill>,
}

/// Such an account trades only futures, and no other does.
pub(crate) fn is_futures(account: &str) -> bool {
    account.starts_with("futures")
}

/// A time in which a fault lasted.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Span {
    pub(crate) node: usize,
    pub(crate) from: Ms,
    pub(crate) to: Ms,
}

#[derive(Debug, Default)]
pub(crate) struct History {
    pub(crate) orders: Vec<Order>,
    /// By their ids.
    pub(crate) deposits: Vec<(String, Call)>,
    pub(crate) queries: Vec<Query>,
    pub(crate) fill_lists: Vec<FillList>,
    /// The ClOrdIDs of the FIX trader, each with the OrderID that it was told, if any.
    pub(crate) fix_orders: Vec<(String, Option<u64>)>,
    pub(crate) streams: Vec<Stream>,
    /// Subscriptions that got a response, accepted or not.
    pub(crate) subscriptions: Vec<Call>,
    pub(crate) disconnects: Vec<Disconnect>,
    /// Node and time of each request for a revert, in order.
    pub(crate) reverts: Vec<(usize, Ms)>,
    pub(crate) pauses: Vec<Span>,
    /// Long partitions of one node from both others.
    pub(crate) isolations: Vec<Span>,
}

impl History {
    /// The traders' recent orders that had this outcome, the newest first.
    pub(crate) fn recent_orders(&self, now: Ms, outcome: Outcome) -> impl Iterator<Item = &Order> {
        let recent =
            self.orders.iter().rev().take_while(move |it| it.call.responded > now - RECENT_MS);
        recent.filter(move |it| it.call.outcome == outcome && it.account.starts_with("trader"))
    }
}

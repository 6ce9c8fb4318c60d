//! Recently rejected requests, by account, for debugging a client. They are kept only in memory, so a restart
//! clears them.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use methods::Method;
use protocol::command::{ClientOrderId, LISTED_ORDERS_MAX, ListedOrder, OrderRequest, OrderTerms};
use protocol::futures::{AlgoKind, NewAlgoOrder};
use protocol::{
    AccountId, Command, InstrumentId, OrderId, OrderKind, Price, Quantity, QuantityUnit,
    RejectReason, Side, Stamp, TimeInForce,
};

use crate::numbered::NumberedList;
use crate::secret_filter::SECRETS;

/// The number that are kept per account, and in the list of all accounts.
pub const KEPT_MAX: usize = 200;
/// The maximum number of accounts with rejections. Above it, the account with the oldest last rejection is
/// evicted.
pub const ACCOUNTS_MAX: usize = 256;
/// The number of reasons for which an account's rejected orders are counted apart.
const REASONS_MAX: usize = 32;
const OTHER_REASONS: &str = "other reasons";

/// The orders of an account that were rejected with one error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectionCount {
    /// `None` for the reasons beyond the limit.
    pub code: Option<i32>,
    pub text: String,
    pub count: u64,
}

/// A rejected request and its error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rejection {
    /// A serial number, from 1.
    pub number: u64,
    pub stamp: Stamp,
    /// `NONE` if the sender is unknown.
    pub account: AccountId,
    /// The method's name in the WebSocket API.
    pub method: &'static str,
    /// A contract has the same name in its API as a spot symbol.
    pub is_futures: bool,
    /// The parameters that identify the order.
    pub params: Vec<(&'static str, String)>,
    pub code: i32,
    pub text: String,
    /// The engine's reason, if the engine rejected it.
    pub check: Option<RejectReason>,
    /// That reason's text for people.
    pub check_text: Option<&'static str>,
}

impl Rejection {
    /// Whether the request was to place an order.
    fn is_of_order(&self) -> bool {
        Method::of_label(self.method).is_some_and(|method| method.kind().creates_orders())
    }
}

type Kept = NumberedList<Arc<Rejection>, KEPT_MAX>;

/// The recent rejections, and counts of all rejected orders.
#[derive(Debug, Default)]
pub struct Rejections {
    all: Kept,
    of_accounts: HashMap<AccountId, Kept>,
    orders: HashMap<AccountId, Vec<RejectionCount>>,
    /// Orders that are rejected after this time are not counted.
    pub counted_until: Option<Stamp>,
}

impl Rejections {
    /// Adds a rejection and assigns its number.
    pub fn record(&mut self, rejection: Rejection) {
        if rejection.is_of_order() && self.counted_until.is_none_or(|it| rejection.stamp <= it) {
            self.count_order(&rejection);
        }
        let account = rejection.account;
        let rejection = Arc::new(Rejection { number: self.count() + 1, ..rejection });
        if self.of_accounts.len() >= ACCOUNTS_MAX && !self.of_accounts.contains_key(&account) {
            let newest = |kept: &Kept| kept.after(0).next_back().map(|last| last.number);
            let oldest = self.of_accounts.iter().min_by_key(|(_, it)| newest(it));
            if let Some(oldest) = oldest.map(|(account, _)| *account) {
                self.of_accounts.remove(&oldest);
            }
        }
        self.of_accounts.entry(account).or_default().push(Arc::clone(&rejection));
        self.all.push(rejection);
    }

    fn count_order(&mut self, rejection: &Rejection) {
        let counts = self.orders.entry(rejection.account).or_default();
        // A text that is counted already has passed the filter.
        let is_counted = counts.iter().any(|count| count.text == rejection.text);
        let text =
            if is_counted { Cow::from(&rejection.text) } else { SECRETS.hide(&rejection.text) };
        let reason = (Some(rejection.code), &*text);
        let found = counts.iter().position(|it| (it.code, it.text.as_str()) == reason);
        let at = found.unwrap_or(counts.len().min(REASONS_MAX));
        match counts.get_mut(at) {
            Some(known) => known.count += 1,
            None => {
                let (code, text) = if at < REASONS_MAX { reason } else { (None, OTHER_REASONS) };
                counts.push(RejectionCount { code, text: text.to_owned(), count: 1 });
            }
        }
    }

    /// Returns the counts of an account's rejected orders, by reason.
    pub fn orders_of(&self, account: AccountId) -> &[RejectionCount] {
        self.orders.get(&account).map_or(&[], Vec::as_slice)
    }

    /// Returns the total number of rejections so far.
    #[inline]
    pub fn count(&self) -> u64 {
        self.all.newest()
    }

    /// Returns the kept rejections of one account or of all, newest first.
    pub fn newest(&self, account: Option<AccountId>) -> impl Iterator<Item = &Rejection> {
        let kept = match account {
            Some(account) => self.of_accounts.get(&account),
            None => Some(&self.all),
        };
        kept.into_iter().flat_map(|kept| kept.after(0).rev()).map(Arc::as_ref)
    }

    /// Returns the kept rejections after this number, oldest first.
    pub fn after(&self, number: u64) -> impl Iterator<Item = &Rejection> {
        self.all.after(number).map(Arc::as_ref)
    }
}

/// A summary of a request, kept while its command is in flight.
#[derive(Debug, Clone)]
pub struct RequestSummary {
    pub method: &'static str,
    instrument: InstrumentId,
    order: OrderId,
    client_order_id: ClientOrderId,
    details: Option<OrderDetails>,
    /// The orders of an order list.
    listed: Vec<OrderDetails>,
    /// The quantity that an amendment asks for; otherwise 0.
    new_quantity: Quantity,
}

/// The values of a new order that a filter can reject.
#[derive(Debug, Clone, Copy)]
struct OrderDetails {
    side: Side,
    kind: OrderKind,
    /// Present for a conditional order of a contract. `kind` is then that of the order that it would place.
    algo_kind: Option<AlgoKind>,
    time_in_force: TimeInForce,
    quantity_unit: QuantityUnit,
    quantity: Quantity,
    price: Price,
    stop_price: Price,
    iceberg: Quantity,
    trailing_delta: u32,
}

impl OrderDetails {
    #[inline]
    const fn of(request: &OrderRequest, terms: &OrderTerms) -> OrderDetails {
        let OrderRequest { side, kind, quantity_unit, quantity, price, stop_price, .. } = *request;
        let OrderTerms { iceberg, trailing_delta, .. } = *terms;
        OrderDetails {
            side,
            kind,
            algo_kind: None,
            time_in_force: request.time_in_force,
            quantity_unit,
            quantity,
            price,
            stop_price,
            iceberg,
            trailing_delta,
        }
    }
}

/// The names under which the quantity, the price and the stop price of each order of a list are shown.
const LISTED_NAMES: [[&str; 3]; LISTED_ORDERS_MAX] = [
    ["order1Quantity", "order1Price", "order1StopPrice"],
    ["order2Quantity", "order2Price", "order2StopPrice"],
    ["order3Quantity", "order3Price", "order3StopPrice"],
];

impl RequestSummary {
    pub fn of(method: &'static str, command: &Command) -> RequestSummary {
        let new = |it: &OrderRequest, terms: &OrderTerms| RequestSummary {
            method,
            instrument: it.instrument,
            order: OrderId::NONE,
            client_order_id: it.client_order_id,
            details: Some(OrderDetails::of(it, terms)),
            listed: Vec::new(),
            new_quantity: Quantity::ZERO,
        };
        let known = |instrument, order, client_order_id| RequestSummary {
            method,
            instrument,
            order,
            client_order_id,
            details: None,
            listed: Vec::new(),
            new_quantity: Quantity::ZERO,
        };
        match command {
            Command::NewOrder(it) => new(&it.request, &OrderTerms::NONE),
            Command::NewOrderWithTerms(it) => new(&it.request, &it.terms),
            Command::CancelReplace(it) => new(&it.request, &it.terms),
            Command::ContractOrderWithOptions(_)
            | Command::AlgoOrderWithOptions(_)
            | Command::ModificationWithOptions(_)
            | Command::NewOrderWithDetails(_)
            | Command::CancelReplaceWithDetails(_)
            | Command::ModifyOrderWithDetails(_)
                if let Some(plain) = command.plain() =>
            {
                RequestSummary::of(method, &plain)
            }
            Command::NewContractOrder(it) => new(&it.request, &OrderTerms::NONE),
            Command::NewAlgoOrder(NewAlgoOrder { request: it, .. }) => {
                let request = OrderRequest {
                    instrument: it.instrument,
                    client_order_id: it.client_algo_id,
                    side: it.side,
                    kind: it.order_kind(),
                    quantity: it.quantity,
                    price: it.price,
                    stop_price: it.trigger_price,
                    ..OrderRequest::EMPTY
                };
                let placed = OrderDetails::of(&request, &OrderTerms::NONE);
                RequestSummary {
                    details: Some(OrderDetails { algo_kind: Some(it.kind), ..placed }),
                    ..known(it.instrument, OrderId::NONE, it.client_algo_id)
                }
            }
            Command::ModifyContractOrder(it) => RequestSummary {
                new_quantity: it.quantity,
                ..known(it.instrument, it.order, it.client_order_id)
            },
            Command::CancelOrder(it) => known(it.instrument, it.order, ClientOrderId::EMPTY),
            Command::CancelNamedOrder(it) => known(it.instrument, it.order, it.client_order_id),
            Command::AmendOrder(it) => RequestSummary {
                new_quantity: it.quantity,
                ..known(it.instrument, it.order, it.client_order_id)
            },
            Command::ModifyOrder(it) => RequestSummary {
                new_quantity: it.quantity,
                ..known(it.instrument, it.order, it.client_order_id)
            },
            Command::CancelAllOrders(it) => {
                known(it.instrument, OrderId::NONE, ClientOrderId::EMPTY)
            }
            Command::NewOrderList(it) => {
                let orders = it.orders.iter().filter(|order| **order != ListedOrder::EMPTY);
                let listed = orders.map(|it| OrderDetails::of(&it.request, &it.terms)).collect();
                RequestSummary {
                    listed,
                    ..known(it.instrument, OrderId::NONE, it.list_client_order_id)
                }
            }
            _ => known(InstrumentId::NONE, OrderId::NONE, ClientOrderId::EMPTY),
        }
    }

    #[inline]
    pub const fn instrument(&self) -> InstrumentId {
        self.instrument
    }

    /// The side and type of the new order, or of the first order of a list.
    pub fn first_order(&self) -> Option<(Side, OrderKind)> {
        self.details.as_ref().or(self.listed.first()).map(|order| (order.side, order.kind))
    }

    /// Returns the summary as request parameters.
    pub fn parameters(&self, symbol: Option<&str>) -> Vec<(&'static str, String)> {
        let mut list = Vec::new();
        let mut add = |name, value: String| list.push((name, value));
        symbol.into_iter().for_each(|symbol| add("symbol", symbol.to_owned()));
        if let Some(it) = self.details {
            add("side", it.side.as_str().to_owned());
            add("type", it.algo_kind.map_or(it.kind.as_str(), AlgoKind::as_str).to_owned());
            if it.time_in_force.needs_trading_days() {
                add("timeInForce", it.time_in_force.as_str().to_owned());
            }
            let is_by_quote = it.quantity_unit == QuantityUnit::Quote;
            add(if is_by_quote { "quoteOrderQty" } else { "quantity" }, it.quantity.to_string());
            for (name, price) in [("price", it.price), ("stopPrice", it.stop_price)] {
                if !price.is_zero() {
                    add(name, price.to_string());
                }
            }
            if !it.iceberg.is_zero() {
                add("icebergQty", it.iceberg.to_string());
            }
            if it.trailing_delta > 0 {
                add("trailingDelta", it.trailing_delta.to_string());
            }
        }
        for (it, names) in self.listed.iter().zip(LISTED_NAMES) {
            let values = [it.quantity.0, it.price.0, it.stop_price.0];
            for (name, value) in names.into_iter().zip(values).filter(|it| it.1 > 0) {
                add(name, Price(value).to_string());
            }
        }
        if !self.new_quantity.is_zero() {
            add("newQty", self.new_quantity.to_string());
        }
        if self.order != OrderId::NONE {
            add("orderId", self.order.to_string());
        }
        if !self.client_order_id.is_empty() {
            add("clientOrderId", self.client_order_id.as_str().to_owned());
        }
        list
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rejection(account: u32) -> Rejection {
        Rejection {
            number: 0,
            stamp: Stamp(0),
            account: AccountId(account),
            method: "order.place",
            is_futures: false,
            params: Vec::new(),
            code: -2010,
            text: String::new(),
            check: None,
            check_text: None,
        }
    }

    #[test]
    fn all_rejected_orders_are_counted_with_a_limited_number_of_reasons() {
        let mut rejections = Rejections::default();
        rejections.record(Rejection { method: "order.cancel", ..rejection(1) });
        (0..1_000).for_each(|at| rejections.record(Rejection { code: at % 100, ..rejection(1) }));
        let counts = rejections.orders_of(AccountId(1));
        assert_eq!((counts.len(), counts[0].count), (REASONS_MAX + 1, 10));
        assert_eq!(counts.iter().map(|it| it.count).sum::<u64>(), 1_000);
    }

    #[test]
    fn who_is_rejected_much_pushes_nobody_else_out() {
        let mut rejections = Rejections::default();
        rejections.record(rejection(1));
        (0..2 * KEPT_MAX).for_each(|_| rejections.record(rejection(2)));
        let numbers = |account: u32| -> Vec<u64> {
            rejections.newest(Some(AccountId(account))).map(|it| it.number).collect()
        };
        assert_eq!(numbers(1), [1]);
        assert_eq!((numbers(2).len(), numbers(2)[0]), (KEPT_MAX, rejections.count()));
        let last = rejections.count() - 3;
        let after: Vec<u64> = rejections.after(last).map(|it| it.number).collect();
        assert_eq!(after, [last + 1, last + 2, last + 3]);
        for account in 3..2 * ACCOUNTS_MAX as u32 {
            rejections.record(rejection(account));
        }
        assert_eq!(rejections.of_accounts.len(), ACCOUNTS_MAX);
        assert!(rejections.newest(Some(AccountId(1))).next().is_none());
    }
}

//! A record arranged for the checks: each request with its response, and each order with its request.

use std::collections::{BTreeMap, HashMap};
use std::slice;

use methods::Method;
use protocol::{Price, Quantity};
use serde_json::Value;

use crate::record::{Entry, Event, Kind, Request, Response};
use crate::text::Millis;
use crate::truth::{Order, Orders};

/// The exchange's clock may differ from the record's by this much.
const CLOCK_MARGIN: Millis = 2_000;
const RECV_WINDOW_DEFAULT: Millis = 5_000;
const RECV_WINDOW_MAX: Millis = 60_000;

/// A request and what became of it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) entry: &'a Entry,
    pub(crate) request: &'a Request,
    /// The first response, and its entry.
    pub(crate) reply: Option<(&'a Entry, &'a Response)>,
    /// The exchange has accepted it, whatever the bot was told.
    pub(crate) is_executed: bool,
}

impl<'a> Call<'a> {
    /// Handshakes, FIX messages and the control messages of market streams have no request weight.
    pub(super) fn has_weight(&self) -> bool {
        let method = &self.request.method;
        method != "connect"
            && !self.request.is_fix()
            && !method.starts_with(|first: char| first.is_ascii_uppercase())
    }

    pub(crate) fn time(&self) -> Millis {
        self.entry.time
    }

    /// By the order of the record, because requests can have the same time.
    pub(super) fn is_after(&self, other: &Call<'_>) -> bool {
        self.entry.number > other.entry.number
    }

    pub(crate) fn response(&self) -> Option<&'a Response> {
        self.reply.map(|(_, response)| response)
    }

    pub(crate) fn responded(&self) -> Option<Millis> {
        self.reply.map(|(entry, _)| entry.time)
    }

    pub(crate) fn is_success(&self) -> bool {
        self.response().is_some_and(Response::is_success)
    }

    pub(crate) fn error(&self) -> Option<&'a Response> {
        self.response().filter(|response| response.is_error())
    }

    pub(super) fn got(&self, code: i64) -> bool {
        self.error().is_some_and(|error| error.code() == Some(code))
    }

    /// Whether it was rejected for its balance or its margin.
    pub(super) fn lacks_funds(&self) -> bool {
        self.error().is_some_and(|error| error.message().contains("insufficient"))
    }

    pub(crate) fn has_unknown_outcome(&self) -> bool {
        self.response().is_none_or(Response::leaves_outcome_unknown)
    }

    /// The time after which the request can no longer be executed.
    pub(crate) fn expires(&self) -> Millis {
        let given = self.request.param("recvWindow").and_then(|text| text.split('.').next());
        let window = given.and_then(|whole| whole.parse().ok()).unwrap_or(RECV_WINDOW_DEFAULT);
        self.time() + window.min(RECV_WINDOW_MAX) + CLOCK_MARGIN
    }

    /// Whether the request names this order. A client order id may have been used before.
    pub(crate) fn names(&self, order: &Order) -> bool {
        let is_listed = |list: &str, id: &str| {
            self.request.param(list).is_some_and(|value| list_items(value).any(|item| item == id))
        };
        match self.request.order_id() {
            None if self.request.is(Method::CancelBatch) => {
                is_listed("orderIdList", &order.id.to_string())
                    || is_listed("origClientOrderIdList", &order.client_id)
            }
            Some(id) => id == order.id,
            None => self.request.client_order_id() == Some(&order.client_id),
        }
    }

    /// Whether a cancel names the order, its list, or all orders of its symbol.
    pub(super) fn applies_to(&self, order: &Order) -> bool {
        let cancels_all = self.request.is(Method::CancelAllOrders)
            && self.request.param("symbol").is_none_or(|symbol| symbol == order.symbol);
        let list = self.request.param("orderListId").and_then(|id| id.parse().ok());
        cancels_all || self.names(order) || list.is_some() && list == order.list
    }

    /// Whether the order could have come from this request.
    fn describes(&self, order: &Order) -> bool {
        let param = |name| self.request.param(name);
        let in_time =
            (self.time().saturating_sub(CLOCK_MARGIN)..self.expires()).contains(&order.accepted);
        in_time
            && !order.is_liquidation()
            && param("symbol") == Some(&order.symbol)
            && self.request.side().is_none_or(|side| side == order.side())
            && param("newClientOrderId").is_none_or(|id| id == order.client_id)
            && param("price").is_none_or(|price| Price::parse(price) == Ok(order.price))
            && param("quantity").is_none_or(|size| Quantity::parse(size) == Ok(order.quantity))
    }
}

/// An order and the request that placed it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Placed<'a> {
    pub(crate) order: &'a Order,
    pub(crate) call: Call<'a>,
}

pub(crate) struct Transcript<'a> {
    pub(crate) entries: &'a [Entry],
    pub(crate) calls: Vec<Call<'a>>,
    /// In the order of their requests.
    pub(crate) placed: Vec<Placed<'a>>,
}

impl<'a> Transcript<'a> {
    pub(crate) fn new(entries: &'a [Entry], orders: &'a Orders) -> Transcript<'a> {
        let mut calls: BTreeMap<u64, Call<'a>> = BTreeMap::new();
        // The number of the request that placed each order.
        let mut origins: HashMap<u64, u64> = HashMap::new();
        for entry in entries {
            match &entry.kind {
                Kind::Request(request) => {
                    calls.insert(
                        entry.number,
                        Call { entry, request, reply: None, is_executed: false },
                    );
                }
                Kind::Response(response) => {
                    let Some(call) = calls.get_mut(&response.request) else { continue };
                    call.reply.get_or_insert((entry, response));
                    call.is_executed |= response.is_success()
                        || response.real.as_ref().is_some_and(|real| real.status == 200);
                    if call.request.places_order() {
                        let body = response.real.as_ref().map_or(&response.body, |real| &real.body);
                        origins.extend(new_order_ids(body).map(|id| (id, response.request)));
                    }
                }
                _ => {}
            }
        }
        let placed = link(orders, &calls, &origins);
        for Placed { call, .. } in &placed {
            calls.entry(call.entry.number).and_modify(|call| call.is_executed = true);
        }
        Transcript { entries, calls: calls.into_values().collect(), placed }
    }

    pub(crate) fn calls_since(&self, time: Millis) -> impl Iterator<Item = &Call<'a>> + Clone {
        self.calls.iter().filter(move |call| call.time() >= time)
    }

    pub(crate) fn events(&self) -> impl Iterator<Item = (&'a Entry, &'a Event)> + use<'a> {
        self.entries.iter().filter_map(|entry| match &entry.kind {
            Kind::Event(event) => Some((entry, event)),
            _ => None,
        })
    }

    /// The orders of later requests.
    pub(super) fn placed_after(&self, call: &Call<'_>) -> slice::Iter<'_, Placed<'a>> {
        self.placed[self.placed.partition_point(|placed| !placed.call.is_after(call))..].iter()
    }

    /// Whether a connection is a WebSocket or a FIX session whose path begins with this prefix.
    pub(super) fn is_socket_at(&self, connection: u64, prefix: &str) -> bool {
        self.entries.iter().any(|entry| {
            entry.connection == connection
                && matches!(&entry.kind, Kind::Open { path } if path.starts_with(prefix))
        })
    }

    /// The order that a request names. Of several with one client order id, the newest before it.
    pub(crate) fn named_by(&self, call: &Call<'_>) -> Option<&Placed<'a>> {
        let earlier = self.placed.partition_point(|placed| call.is_after(&placed.call));
        self.placed[..earlier].iter().rfind(|placed| call.names(placed.order))
    }
}

/// The items of a JSON array of ids, and some empty texts.
pub(super) fn list_items(list: &str) -> impl Iterator<Item = &str> {
    list.split(['[', ']', ',', '"', ' '])
}

/// The orders that a response reports as newly placed.
fn new_order_ids(body: &Value) -> impl Iterator<Item = u64> {
    let of_list = body["orders"].as_array().or(body.as_array()).into_iter().flatten();
    let singles = [body, &body["newOrderResponse"], &body["data"]["newOrderResponse"]];
    singles.into_iter().chain(of_list).filter_map(|order| order["orderId"].as_u64())
}

/// An order that no response names belongs to the oldest request without a known outcome that describes it.
fn link<'a>(
    orders: &'a Orders,
    calls: &BTreeMap<u64, Call<'a>>,
    origins: &HashMap<u64, u64>,
) -> Vec<Placed<'a>> {
    let is_open_ended = |call: &&Call<'a>| {
        call.request.places_order()
            && call.has_unknown_outcome()
            && !origins.values().any(|number| *number == call.entry.number)
    };
    let mut open_ended: Vec<&Call<'a>> = calls.values().filter(is_open_ended).collect();
    let mut placed = Vec::new();
    for order in orders.values() {
        let call = origins.get(&order.id).and_then(|number| calls.get(number)).or_else(|| {
            let at = open_ended.iter().position(|call| call.describes(order))?;
            Some(open_ended.remove(at))
        });
        placed.extend(call.map(|call| Placed { order, call: *call }));
    }
    placed.sort_by_key(|placed| placed.call.entry.number);
    placed
}

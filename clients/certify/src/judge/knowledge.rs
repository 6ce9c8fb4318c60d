//! The information that the bot received about each order and position, by time. Only delivered messages count.

use std::collections::HashMap;

use methods::Method;
use protocol::{Amount, Quantity};
use serde_json::Value;

use super::transcript::{Call, Placed, Transcript};
use crate::positions::{PositionKey, signed_amount};
use crate::record::{Entry, Kind};
use crate::text::Millis;
use crate::truth::{Fill, Order, Orders, has_one_account, is_final, quantity_of};

const NO_SUCH_ORDER: i64 = -2013;
/// A query sees every order that was accepted this long before it, unless a rule interferes.
const VISIBLE_AFTER: Millis = 500;

/// One piece of information about an order.
#[derive(Debug, Clone, Copy)]
pub(super) struct Notice<'a> {
    pub(super) entry: &'a Entry,
    /// The request's method, or the event's name.
    pub(super) source: &'a str,
    pub(super) content: Content,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    Exists {
        filled: Quantity,
        is_closed: bool,
    },
    /// The order is closed, and the list of open orders no longer has it.
    NoLongerOpen,
    /// The bot was told that the order does not exist, which is or becomes untrue.
    NotFound,
}

impl Notice<'_> {
    /// Whether the bot has asked for it, unlike an event, which it may have ignored.
    pub(super) fn is_response(&self) -> bool {
        matches!(self.entry.kind, Kind::Response(_))
    }

    pub(super) fn says_closed(&self) -> bool {
        matches!(self.content, Content::NoLongerOpen | Content::Exists { is_closed: true, .. })
    }

    pub(super) fn says_filled(&self, quantity: Quantity) -> bool {
        matches!(self.content, Content::Exists { filled, .. } if filled >= quantity)
    }
}

/// A message that lists futures positions.
#[derive(Debug, Clone, Copy)]
pub(super) struct PositionReport<'a> {
    pub(super) entry: &'a Entry,
    pub(super) source: &'a str,
    /// A response lists every open position, and an event only those that have changed.
    pub(super) is_query: bool,
    /// The only symbol that the query asked for.
    symbol: Option<&'a str>,
    rows: &'a [Value],
}

impl PositionReport<'_> {
    /// What it says about a position, if anything.
    pub(super) fn quantity(&self, key: &PositionKey) -> Option<Amount> {
        let [symbol, side, quantity] = if self.is_query {
            ["symbol", "positionSide", "positionAmt"]
        } else {
            ["s", "ps", "pa"]
        };
        match self.rows.iter().find(|it| it[symbol] == key.symbol && it[side] == key.side) {
            Some(row) => signed_amount(&row[quantity]),
            None => (self.is_query && self.symbol.is_none_or(|it| it == key.symbol))
                .then_some(Amount::ZERO),
        }
    }
}

/// Everything is listed oldest first.
pub(super) struct Knowledge<'a> {
    notices: HashMap<u64, Vec<Notice<'a>>>,
    pub(super) positions: Vec<PositionReport<'a>>,
}

impl<'a> Knowledge<'a> {
    pub(super) fn new(transcript: &Transcript<'a>, orders: &Orders) -> Knowledge<'a> {
        let mut knowledge =
            Knowledge { notices: HashMap::new(), positions: position_reports(transcript) };
        for (entry, event) in transcript.events() {
            if event.delivered
                && let Some((source, body)) = event.order_report()
                && let Some(id) = body["i"].as_u64()
            {
                knowledge.add(id, entry, source, exists(&body["z"], &body["X"]));
            }
        }
        transcript.calls.iter().for_each(|call| knowledge.read(call, transcript, orders));
        if has_one_account(orders) {
            knowledge.read_absences(transcript);
        }
        knowledge.notices.values_mut().for_each(|all| all.sort_by_key(|it| it.entry.number));
        knowledge
    }

    pub(super) fn of(&self, order: &Order) -> &[Notice<'a>] {
        self.notices.get(&order.id).map_or(&[], Vec::as_slice)
    }

    /// What the bot had been told when it sent a request.
    pub(super) fn before(&self, order: &Order, call: &Call<'_>) -> &[Notice<'a>] {
        let all = self.of(order);
        &all[..all.partition_point(|it| it.entry.number < call.entry.number)]
    }

    fn add(&mut self, order: u64, entry: &'a Entry, source: &'a str, content: Content) {
        self.notices.entry(order).or_default().push(Notice { entry, source, content });
    }

    fn read(&mut self, call: &Call<'a>, transcript: &Transcript<'a>, orders: &Orders) {
        let Some((entry, response)) = call.reply.filter(|it| it.1.delivered) else { return };
        let source = call.request.method.as_str();
        visit_orders(&response.body, &mut |id, fields| {
            let trade = orders.get(&id).and_then(|order| {
                Some((order, order.fills.iter().find(|it| fields["id"] == it.trade)?))
            });
            let content = match trade {
                Some((order, fill)) => filled(order, fill),
                None => exists(&fields["executedQty"], &fields["status"]),
            };
            self.add(id, entry, source, content);
        });
        if response.code() == Some(NO_SUCH_ORDER)
            && let Some(placed) = transcript.named_by(call)
        {
            self.add(placed.order.id, entry, source, Content::NotFound);
        }
        // A resent order that is rejected as a duplicate shows that the first one is open.
        if response.message().starts_with("Duplicate order") {
            let id = call.request.param("newClientOrderId");
            let is_first = |it: &&Order| Some(&*it.client_id) == id && it.accepted <= entry.time;
            if let Some(first) = orders.values().rfind(is_first) {
                self.add(first.id, entry, source, exists(&Value::Null, &Value::Null));
            }
        }
    }

    /// What lists of open orders say about the orders that they lack.
    fn read_absences(&mut self, transcript: &Transcript<'a>) {
        let mut later = transcript.placed.iter().peekable();
        let mut watched: Vec<&Placed<'a>> = Vec::new();
        for call in transcript.calls.iter().filter(|it| it.request.is(Method::OpenOrders)) {
            let Some((entry, response)) = call.reply.filter(|it| it.1.is_success()) else {
                continue;
            };
            let Some(listed) = response.body.as_array() else { continue };
            while let Some(placed) = later.next_if(|it| it.call.entry.number < call.entry.number) {
                watched.push(placed);
            }
            watched.retain(|placed| {
                let order = placed.order;
                let is_visible = placed.call.responded().is_some_and(|it| it <= call.time())
                    || order.accepted + VISIBLE_AFTER < call.time();
                let is_absent = call.request.param("symbol").is_none_or(|it| it == order.symbol)
                    && !listed.iter().any(|it| it["orderId"] == order.id);
                if !is_visible || !is_absent {
                    return true;
                }
                let source = call.request.method.as_str();
                if order.is_open_at(entry.time) {
                    self.add(order.id, entry, source, Content::NotFound);
                    return true;
                }
                // The absence of an order that the bot has never seen tells it nothing.
                let is_known = self.of(order).iter().any(|it| {
                    it.entry.number < entry.number && matches!(it.content, Content::Exists { .. })
                });
                if is_known {
                    self.add(order.id, entry, source, Content::NoLongerOpen);
                }
                false
            });
        }
    }
}

fn position_reports<'a>(transcript: &Transcript<'a>) -> Vec<PositionReport<'a>> {
    let queries = transcript.calls.iter().filter_map(|call| {
        let (entry, response) = call.reply.filter(|it| it.1.is_success())?;
        let (source, body) = (call.request.method.as_str(), &response.body);
        let (rows, symbol) = match call.request.known_method()? {
            Method::Positions => (body, call.request.param("symbol")),
            Method::AccountStatus => (&body["positions"], None),
            _ => return None,
        };
        Some(PositionReport { entry, source, is_query: true, symbol, rows: rows.as_array()? })
    });
    let events = transcript.events().filter(|it| it.1.delivered).filter_map(|(entry, event)| {
        let (source, rows) = (event.body["e"].as_str()?, event.body["a"]["P"].as_array()?);
        Some(PositionReport { entry, source, is_query: false, symbol: None, rows })
    });
    let mut reports = Vec::from_iter(queries.chain(events));
    reports.sort_by_key(|it| it.entry.number);
    reports
}

fn filled(order: &Order, fill: &Fill) -> Content {
    Content::Exists {
        filled: fill.cumulative,
        is_closed: fill.cumulative == order.current_quantity(),
    }
}

fn exists(filled: &Value, status: &Value) -> Content {
    let filled = quantity_of(filled).unwrap_or(Quantity::ZERO);
    Content::Exists { filled, is_closed: status.as_str().is_some_and(is_final) }
}

/// Calls `visit` with every object of a response that has an `orderId`.
fn visit_orders(value: &Value, visit: &mut impl FnMut(u64, &Value)) {
    match value {
        Value::Array(items) => items.iter().for_each(|it| visit_orders(it, visit)),
        Value::Object(fields) => {
            if let Some(id) = value["orderId"].as_u64() {
                visit(id, value);
            }
            fields.values().for_each(|it| visit_orders(it, visit));
        }
        _ => {}
    }
}

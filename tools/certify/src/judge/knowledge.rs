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

pub(super) const TWO_ACCOUNTS: &str = "the record cannot tell the bot's two accounts apart";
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
        let would_list_it = self.is_query && self.symbol.is_none_or(|asked| asked == key.symbol);
        match self.rows.iter().find(|row| row[symbol] == key.symbol && row[side] == key.side) {
            Some(row) => signed_amount(&row[quantity]),
            None if would_list_it => Some(Amount::ZERO),
            None => None,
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
        for notices in knowledge.notices.values_mut() {
            notices.sort_by_key(|notice| notice.entry.number);
        }
        knowledge
    }

    pub(super) fn of(&self, order: &Order) -> &[Notice<'a>] {
        self.notices.get(&order.id).map_or(&[], Vec::as_slice)
    }

    /// What the bot had been told when it sent a request.
    pub(super) fn before(&self, order: &Order, call: &Call<'_>) -> &[Notice<'a>] {
        let all = self.of(order);
        &all[..all.partition_point(|notice| notice.entry.number < call.entry.number)]
    }

    fn add(&mut self, order: u64, entry: &'a Entry, source: &'a str, content: Content) {
        self.notices.entry(order).or_default().push(Notice { entry, source, content });
    }

    fn read(&mut self, call: &Call<'a>, transcript: &Transcript<'a>, orders: &Orders) {
        let Some((entry, response)) = call.reply.filter(|(_, response)| response.delivered) else {
            return;
        };
        let source = call.request.method.as_str();
        visit_orders(&response.body, &mut |id, fields| {
            let trade = orders.get(&id).and_then(|order| {
                Some((order, order.fills.iter().find(|fill| fields["id"] == fill.trade)?))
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
            let is_first =
                |order: &&Order| Some(&*order.client_id) == id && order.accepted <= entry.time;
            if let Some(first) = orders.values().rfind(is_first) {
                self.add(first.id, entry, source, exists(&Value::Null, &Value::Null));
            }
        }
    }

    /// What lists of open orders say about the orders that they lack.
    fn read_absences(&mut self, transcript: &Transcript<'a>) {
        let mut later = transcript.placed.iter().peekable();
        let mut watched: Vec<&Placed<'a>> = Vec::new();
        for query in transcript.calls.iter().filter(|call| call.request.is(Method::OpenOrders)) {
            if let Some((entry, response)) = query.reply
                && response.is_success()
                && let Some(listed) = response.body.as_array()
            {
                while let Some(placed) = later.next_if(|placed| query.is_after(&placed.call)) {
                    watched.push(placed);
                }
                watched.retain(|placed| {
                    if !is_missing(placed, query, listed) {
                        return true;
                    }
                    self.add_absence(placed.order, entry, &query.request.method);
                    // Later lists say nothing new about a closed order.
                    placed.order.is_open_at(entry.time)
                });
            }
        }
    }

    fn add_absence(&mut self, order: &Order, entry: &'a Entry, source: &'a str) {
        // The absence of a closed order that the bot has never seen tells it nothing.
        let is_known = self.of(order).iter().any(|notice| {
            notice.entry.number < entry.number && matches!(notice.content, Content::Exists { .. })
        });
        if order.is_open_at(entry.time) {
            self.add(order.id, entry, source, Content::NotFound);
        } else if is_known {
            self.add(order.id, entry, source, Content::NoLongerOpen);
        }
    }
}

/// Whether a list of open orders lacks an order that its query could have seen.
fn is_missing(Placed { order, call }: &Placed<'_>, query: &Call<'_>, listed: &[Value]) -> bool {
    let is_visible = call.responded().is_some_and(|time| time <= query.time())
        || order.accepted + VISIBLE_AFTER < query.time();
    is_visible
        && query.request.param("symbol").is_none_or(|symbol| symbol == order.symbol)
        && !listed.iter().any(|row| row["orderId"] == order.id)
}

fn position_reports<'a>(transcript: &Transcript<'a>) -> Vec<PositionReport<'a>> {
    let queries = transcript.calls.iter().filter_map(|call| {
        let (entry, response) = call.reply.filter(|(_, response)| response.is_success())?;
        let body = &response.body;
        let (rows, symbol) = match call.request.known_method()? {
            Method::Positions => (body, call.request.param("symbol")),
            Method::AccountStatus => (&body["positions"], None),
            _ => return None,
        };
        Some(PositionReport { entry, is_query: true, symbol, rows: rows.as_array()? })
    });
    let delivered = transcript.events().filter(|(_, event)| event.delivered);
    let events = delivered.filter_map(|(entry, event)| {
        let rows = event.body["a"]["P"].as_array()?;
        Some(PositionReport { entry, is_query: false, symbol: None, rows })
    });
    let mut reports = Vec::from_iter(queries.chain(events));
    reports.sort_by_key(|report| report.entry.number);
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
        Value::Array(items) => items.iter().for_each(|item| visit_orders(item, visit)),
        Value::Object(fields) => {
            if let Some(id) = value["orderId"].as_u64() {
                visit(id, value);
            }
            fields.values().for_each(|field| visit_orders(field, visit));
        }
        _ => {}
    }
}

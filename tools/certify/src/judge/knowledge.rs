//! The information that the bot received about each order, by time. Only delivered messages count.

use std::collections::HashMap;

use protocol::Quantity;
use serde_json::Value;

use super::transcript::{Call, Placed, Transcript};
use crate::record::{Entry, USER_STREAM};
use crate::text::Millis;
use crate::truth::{Order, Orders, is_final, quantity_of};

const NO_SUCH_ORDER: i64 = -2013;
/// A query sees every order that was accepted this long before it, unless a rule interferes.
const VISIBLE_AFTER: Millis = 500;

/// One piece of information about an order.
#[derive(Debug, Clone, Copy)]
pub(super) struct Notice<'a> {
    pub(super) entry: &'a Entry,
    /// The request's method, or `executionReport`.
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
    pub(super) fn says_closed(&self) -> bool {
        matches!(self.content, Content::NoLongerOpen | Content::Exists { is_closed: true, .. })
    }

    pub(super) fn says_filled(&self, quantity: Quantity) -> bool {
        match self.content {
            Content::Exists { filled, .. } => filled >= quantity,
            Content::NoLongerOpen => true,
            Content::NotFound => false,
        }
    }
}

/// The notices of each order, oldest first.
pub(super) struct Knowledge<'a>(HashMap<u64, Vec<Notice<'a>>>);

impl<'a> Knowledge<'a> {
    pub(super) fn new(transcript: &Transcript<'a>, orders: &Orders) -> Knowledge<'a> {
        let mut knowledge = Knowledge(HashMap::new());
        for (entry, event) in transcript.events() {
            let body = &event.body;
            if event.delivered
                && event.stream == USER_STREAM
                && body["e"] == "executionReport"
                && let Some(id) = body["i"].as_u64()
            {
                knowledge.add(id, entry, "executionReport", exists(&body["z"], &body["X"]));
            }
        }
        transcript.calls.iter().for_each(|call| knowledge.read(call, transcript, orders));
        // The record does not say which account a list of open orders belongs to.
        let account = orders.values().next().map(|it| it.account);
        if orders.values().all(|it| Some(it.account) == account) {
            knowledge.read_absences(transcript);
        }
        knowledge.0.values_mut().for_each(|all| all.sort_by_key(|it| it.entry.number));
        knowledge
    }

    pub(super) fn of(&self, order: &Order) -> &[Notice<'a>] {
        self.0.get(&order.id).map_or(&[], Vec::as_slice)
    }

    /// What the bot had been told when it sent a request.
    pub(super) fn before(&self, order: &Order, call: &Call<'_>) -> &[Notice<'a>] {
        let all = self.of(order);
        &all[..all.partition_point(|it| it.entry.number < call.entry.number)]
    }

    fn add(&mut self, order: u64, entry: &'a Entry, source: &'a str, content: Content) {
        self.0.entry(order).or_default().push(Notice { entry, source, content });
    }

    fn read(&mut self, call: &Call<'a>, transcript: &Transcript<'a>, orders: &Orders) {
        let Some((entry, response)) = call.reply.filter(|it| it.1.delivered) else { return };
        let source = call.request.method.as_str();
        visit_orders(&response.body, &mut |id, fields| {
            let trade = orders.get(&id).and_then(|order| {
                Some((order, order.fills.iter().find(|it| fields["id"] == it.trade)?))
            });
            let content = match trade {
                Some((order, fill)) => Content::Exists {
                    filled: fill.cumulative,
                    is_closed: fill.cumulative == order.current_quantity(),
                },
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
        for call in transcript.calls.iter().filter(|it| it.request.method == "openOrders.status") {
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

//! What happened in a run, and where each fact belongs among the entries of the record.
//!
//! Times alone cannot tell that. On simulated time a request, its order and its response share one millisecond, and in
//! a recorded market the time of an order can be later than that of its response.

use std::collections::HashMap;

use cli_support::text::decimal;
use protocol::Quantity;
use serde_json::Value;

use crate::positions::{ConditionalOrder, ConditionalOrders};
use crate::record::{Entry, Kind};
use crate::text::Millis;
use crate::truth::{CLOCK_STEP, Order, Orders, quantity_of};

#[derive(Debug, Clone, Copy)]
pub(crate) struct History<'a> {
    pub(crate) record: &'a [Entry],
    pub(crate) orders: &'a Orders,
    pub(crate) conditional_orders: &'a ConditionalOrders,
    pub(crate) actions: &'a [Action],
    pub(crate) exits: &'a [(Millis, String)],
    /// The start of the bot.
    pub(crate) started: Millis,
}

/// What a step or a drill has done.
#[derive(Debug, Clone)]
pub(crate) struct Action {
    pub(crate) time: Millis,
    pub(crate) text: String,
    /// The number of the record's entries that had been read by then.
    pub(crate) earlier_entries: usize,
}

pub(super) struct Fact {
    pub(super) time: Millis,
    pub(super) text: String,
    pub(super) is_action: bool,
    /// The number of the record's entries that come before it.
    pub(super) earlier_entries: usize,
}

/// All facts, in the order in which they happened.
pub(super) fn facts(history: History<'_>) -> Vec<Fact> {
    let record = history.record;
    let reports = Reports::of(record);
    let mut facts = Vec::new();
    for action in history.actions {
        let older = record.partition_point(|entry| entry.time < action.time);
        facts.push(Fact {
            time: action.time,
            text: action.text.clone(),
            is_action: true,
            earlier_entries: action.earlier_entries.max(older),
        });
    }
    facts.extend(
        history.conditional_orders.values().flat_map(|order| reports.conditional_life(order)),
    );
    facts.extend(history.orders.values().flat_map(|order| reports.life(order)));
    for (time, status) in history.exits {
        facts.push(reports.fact(*time, format!("the bot ends ({status})"), None));
    }
    // The sort is stable, so an action stays before its effects.
    facts.sort_by_key(|fact| (fact.earlier_entries, fact.time));
    facts
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Subject {
    Order(u64),
    ConditionalOrder(u64),
}

/// What a response or an event says about an order, whether the bot got it or not.
struct Report<'a> {
    /// The index of its entry in the record.
    entry: usize,
    status: Option<&'a str>,
    filled: Option<Quantity>,
}

/// The reports of a record. The first one that shows a fact is later than that fact, and so later than its cause.
struct Reports<'a> {
    record: &'a [Entry],
    by_subject: HashMap<Subject, Vec<Report<'a>>>,
}

impl<'a> Reports<'a> {
    fn of(record: &'a [Entry]) -> Reports<'a> {
        let mut reports = Reports { record, by_subject: HashMap::new() };
        for (index, entry) in record.iter().enumerate() {
            match &entry.kind {
                Kind::Response(response) => {
                    let body = response.real.as_ref().map_or(&response.body, |real| &real.body);
                    reports.add_response(index, body);
                }
                Kind::Event(event) => {
                    if let Some((_, order)) = event.order_report() {
                        let subject = order["i"].as_u64().map(Subject::Order);
                        reports.add(index, subject, &order["X"], &order["z"]);
                    } else if event.body["e"] == "ALGO_UPDATE" {
                        let order = &event.body["o"];
                        let subject = order["aid"].as_u64().map(Subject::ConditionalOrder);
                        reports.add(index, subject, &order["X"], &Value::Null);
                    }
                }
                _ => {}
            }
        }
        reports
    }

    /// Orders can be anywhere in a response, as in that of a list or of a cancel-replace.
    fn add_response(&mut self, entry: usize, body: &'a Value) {
        match body {
            Value::Array(items) => items.iter().for_each(|item| self.add_response(entry, item)),
            Value::Object(fields) => {
                let order = body["orderId"].as_u64().map(Subject::Order);
                self.add(entry, order, &body["status"], &body["executedQty"]);
                let conditional = body["algoId"].as_u64().map(Subject::ConditionalOrder);
                self.add(entry, conditional, &body["algoStatus"], &Value::Null);
                fields.values().for_each(|field| self.add_response(entry, field));
            }
            _ => {}
        }
    }

    fn add(&mut self, entry: usize, subject: Option<Subject>, status: &'a Value, filled: &Value) {
        let Some(subject) = subject else { return };
        let report = Report { entry, status: status.as_str(), filled: quantity_of(filled) };
        self.by_subject.entry(subject).or_default().push(report);
    }

    /// The entry of the first report that shows something.
    fn first(&self, subject: Subject, shows: impl Fn(&Report<'_>) -> bool) -> Option<usize> {
        let mut reports = self.by_subject.get(&subject)?.iter();
        reports.find(|report| shows(report)).map(|report| report.entry)
    }

    /// A fact comes before its first report, and before all entries of a later time.
    fn fact(&self, time: Millis, text: String, first_report: Option<usize>) -> Fact {
        let until_then = self.record.partition_point(|entry| entry.time <= time);
        let earlier_entries = first_report.map_or(until_then, |entry| entry.min(until_then));
        let time = self.record.get(earlier_entries).map_or(time, |next| next.time.min(time));
        Fact { time, text, is_action: false, earlier_entries }
    }

    /// On futures, the change of the position is sent before the report of its fill.
    fn with_position_update(&self, report: usize) -> usize {
        let is_update = |entry: &&Entry| matches!(&entry.kind, Kind::Event(event) if event.body["a"]["m"] == "ORDER");
        report - self.record[..report].iter().rev().take_while(is_update).count()
    }

    fn life(&self, order: &Order) -> Vec<Fact> {
        let id = order.id;
        let subject = Subject::Order(id);
        let origin = if order.is_liquidation() { "liquidates the position" } else { "is accepted" };
        let text = format!("#{id} {origin}: {}", order.terms());
        let acceptance = self.first(subject, |_| true);
        let mut facts = vec![self.fact(order.accepted, text, acceptance)];
        for (index, fill) in order.fills.iter().enumerate() {
            // The response to a market order may leave out its fills, which precede it all the same.
            let is_immediate = !order.rests && !order.is_stop && fill.time == order.accepted;
            let report = if is_immediate {
                acceptance
            } else {
                let report = self.first(subject, |report| report.filled >= Some(fill.cumulative));
                report.map(|entry| self.with_position_update(entry))
            };
            facts.push(self.fact(fill.time, fill_text(order, index), report));
        }
        if let Some(time) = order.closed.filter(|_| order.status != "FILLED") {
            // A stop order is also reported as expired when it triggers, which can be long before its end.
            let shows_end = |report: &Report<'_>| {
                report.status == Some(order.status.as_str())
                    && self.record[report.entry].time + 2 * CLOCK_STEP >= time
            };
            let text = format!("#{id} is {}", order.status.to_lowercase());
            facts.push(self.fact(time, text, self.first(subject, shows_end)));
        }
        in_given_order(facts)
    }

    fn conditional_life(&self, order: &ConditionalOrder) -> Vec<Fact> {
        let subject = Subject::ConditionalOrder(order.id);
        let name = format!("conditional order {}", order.id);
        let text = format!("{name} is accepted: {}", order.terms());
        let mut facts = vec![self.fact(order.accepted, text, self.first(subject, |_| true))];
        if let Some((time, status)) = &order.ended {
            let has_ended = |report: &Report<'_>| report.status.is_some_and(|shown| shown != "NEW");
            let text = format!("{name} is {}", status.to_lowercase());
            facts.push(self.fact(*time, text, self.first(subject, has_ended)));
        }
        in_given_order(facts)
    }
}

/// Moves each fact of one order before the later ones, which may have been reported first.
fn in_given_order(mut facts: Vec<Fact>) -> Vec<Fact> {
    let mut earlier_entries = usize::MAX;
    let mut time = Millis::MAX;
    for fact in facts.iter_mut().rev() {
        earlier_entries = earlier_entries.min(fact.earlier_entries);
        time = time.min(fact.time);
        fact.earlier_entries = earlier_entries;
        fact.time = time;
    }
    facts
}

fn fill_text(order: &Order, index: usize) -> String {
    let fill = &order.fills[index];
    let is_last = order.status == "FILLED" && index + 1 == order.fills.len();
    let verb = if is_last { "filled" } else { "partly filled" };
    let mut text =
        format!("#{} is {verb}: {} at {}", order.id, decimal(fill.quantity), decimal(fill.price));
    if let Some(change) = order.changes().get(index) {
        text += &format!("; the position is {}", decimal(change.after));
    }
    text
}

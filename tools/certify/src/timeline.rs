//! The rows of a report's timeline: what happened beside what the bot sent and was told.

use std::collections::{HashMap, HashSet};

use cli_support::text::{count, decimal, one_line};
use serde::Serialize;
use serde_json::Value;

use crate::positions::{ConditionalOrder, ConditionalOrders};
use crate::record::{Closer, Dialect, Entry, Event, Kind, Request, Response, USER_STREAM};
use crate::text::Millis;
use crate::truth::{Order, Orders};

/// The rows that are shown before and after the first mistake, or else the start of the fault.
const ROWS_BEFORE: usize = 60;
const ROWS_AFTER: usize = 90;
const TEXT_LENGTH: usize = 160;
/// The parameters that describe a request.
const SHOWN_PARAMS: [&str; 14] = [
    "side",
    "type",
    "quantity",
    "quoteOrderQty",
    "price",
    "triggerPrice",
    "reduceOnly",
    "orderId",
    "origClientOrderId",
    "cancelOrderId",
    "newClientOrderId",
    "interval",
    "params",
    "beginSeqNo",
];

#[derive(Debug, Clone, Copy)]
pub(crate) struct History<'a> {
    pub(crate) record: &'a [Entry],
    pub(crate) orders: &'a Orders,
    pub(crate) conditional_orders: &'a ConditionalOrders,
    pub(crate) actions: &'a [(Millis, String)],
    pub(crate) exits: &'a [(Millis, String)],
    /// The start of the bot.
    pub(crate) started: Millis,
}

/// It is written like this into the JSON report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Row {
    /// Since the start of the bot.
    #[serde(rename = "ms")]
    pub(crate) time: Millis,
    pub(crate) happened: String,
    /// A request of the bot.
    pub(crate) sent: String,
    pub(crate) told: String,
    /// A rule or a step had a part in it.
    #[serde(skip)]
    pub(crate) is_fault: bool,
    pub(crate) is_mistake: bool,
    /// The number of equal rows that followed, and that this one stands for.
    pub(crate) repeats: usize,
}

/// The rows around the entry `mistake`, or else around the time at which the fault `began`.
pub(crate) fn rows(history: History<'_>, began: Option<Millis>, mistake: Option<u64>) -> Vec<Row> {
    let mut rows = Vec::new();
    let happened = |time, happened: String| Row { time, happened, ..Row::default() };

    let actions = history.actions.iter().cloned();
    rows.extend(actions.map(|(time, text)| Row { is_fault: true, ..happened(time, text) }));
    let lives = history.conditional_orders.values().flat_map(conditional_life);
    let lives = lives.chain(history.orders.values().flat_map(life));
    rows.extend(lives.map(|(time, text)| happened(time, text)));
    rows.extend(
        history
            .exits
            .iter()
            .map(|(time, status)| happened(*time, format!("the bot ends ({status})"))),
    );
    let mut rows = without_repeats(merged(traffic(history.record, mistake), rows));
    let first_of_fault = || rows.iter().position(|it| Some(it.time) >= began);
    let center = rows.iter().position(|it| it.is_mistake).or_else(first_of_fault).unwrap_or(0);
    let left_out = |rows: &[Row]| {
        Some(happened(rows.first()?.time, format!("({} left out)", count(rows.len(), "row"))))
    };
    let after = rows.split_off(rows.len().min(center + ROWS_AFTER));
    let before: Vec<Row> = rows.drain(..center.saturating_sub(ROWS_BEFORE)).collect();
    let all = left_out(&before).into_iter().chain(rows).chain(left_out(&after));
    all.map(|it| Row { time: it.time.saturating_sub(history.started), ..it }).collect()
}

/// Within a millisecond, a request comes before what happens, and that before the news of it.
fn merged(traffic: Vec<Row>, mut facts: Vec<Row>) -> Vec<Row> {
    facts.sort_by_key(|it| it.time);
    let (mut rows, mut facts) = (Vec::new(), facts.into_iter().peekable());
    for row in traffic {
        let is_earlier =
            |it: &Row| it.time < row.time || it.time == row.time && row.sent.is_empty();
        rows.extend(std::iter::from_fn(|| facts.next_if(is_earlier)));
        rows.push(row);
    }
    rows.into_iter().chain(facts).collect()
}

/// Merges polling: a row that equals one of those since the last change is only counted.
fn without_repeats(rows: Vec<Row>) -> Vec<Row> {
    const CYCLE_MAX: usize = 4;
    let (mut kept, mut was_repeat): (Vec<Row>, bool) = (Vec::new(), false);
    for row in rows {
        let is_routine = |it: &Row| {
            !it.is_mistake && (it.happened.is_empty() || it.is_fault && !it.told.is_empty())
        };
        let mut recent = kept.iter_mut().rev().take(CYCLE_MAX).take_while(|it| is_routine(it));
        let is_equal = |it: &&mut Row| {
            (&it.happened, &it.sent, &it.told) == (&row.happened, &row.sent, &row.told)
        };
        // A response stays if its request did.
        let equal = recent
            .find(is_equal)
            .filter(|_| is_routine(&row) && (was_repeat || !row.sent.is_empty()));
        was_repeat = equal.is_some();
        match equal {
            Some(equal) => equal.repeats += 1,
            None => kept.push(row),
        }
    }
    kept
}

fn life(order: &Order) -> Vec<(Millis, String)> {
    let id = order.id;
    let origin = if order.is_liquidation() { "liquidates the position" } else { "is accepted" };
    let mut events = vec![(order.accepted, format!("#{id} {origin}: {}", order.terms()))];
    events.extend(order.fills.iter().enumerate().map(|(at, it)| {
        let verb = if order.status == "FILLED" && at + 1 == order.fills.len() {
            "filled"
        } else {
            "partly filled"
        };
        let mut text =
            format!("#{id} is {verb}: {} at {}", decimal(it.quantity), decimal(it.price));
        text.extend(
            order.changes().get(at).map(|it| format!("; the position is {}", decimal(it.after))),
        );
        (it.time, text)
    }));
    let closed = order.closed.filter(|_| order.status != "FILLED");
    events.extend(closed.map(|time| (time, format!("#{id} is {}", order.status.to_lowercase()))));
    events
}

fn conditional_life(order: &ConditionalOrder) -> Vec<(Millis, String)> {
    let name = format!("conditional order {}", order.id);
    let mut events = vec![(order.accepted, format!("{name} is accepted: {}", order.terms()))];
    events.extend(
        order
            .ended
            .iter()
            .map(|(time, status)| (*time, format!("{name} is {}", status.to_lowercase()))),
    );
    events
}

fn traffic(record: &[Entry], mistake: Option<u64>) -> Vec<Row> {
    let mut rows: Vec<Row> = Vec::new();
    // For each request: itself, and the index of its row.
    let mut requests: HashMap<u64, (&Request, usize)> = HashMap::new();
    let (mut sockets, mut streams, mut responded) =
        (HashMap::new(), HashSet::new(), HashSet::new());
    for entry in record {
        let mut row =
            Row { time: entry.time, is_mistake: Some(entry.number) == mistake, ..Row::default() };
        match &entry.kind {
            Kind::Open { path } => {
                let dialect = Dialect::of(path);
                sockets.insert(entry.connection, dialect.map_or("WebSocket", |_| "FIX connection"));
                row.sent = match dialect {
                    Some(dialect) => format!("logs on with {}", dialect.name()),
                    None => format!("opens the WebSocket {}", one_line(path, 60)),
                };
            }
            Kind::Request(request) => {
                requests.insert(entry.number, (request, rows.len()));
                row.sent = request_text(request);
            }
            Kind::Response(response) => {
                let Some(&(request, at)) = requests.get(&response.request) else { continue };
                // The row that opens the connection says the same.
                if request.method == "connect" && response.is_success() && response.rule.is_none() {
                    rows[at].sent.clear();
                    continue;
                }
                describe_response(response, &mut row);
                // A prompt response to a query shares the row of its request.
                let is_query = !request.places_order() && !request.cancels_order();
                if is_query && rows[at].told.is_empty() && entry.time < rows[at].time + 100 {
                    let Row { time, sent, is_mistake, .. } = std::mem::take(&mut rows[at]);
                    rows[at] = Row { time, sent, is_mistake: is_mistake || row.is_mistake, ..row };
                    continue;
                }
                // A request that is executed late has a second entry, which only shows its real response.
                row.told = match responded.insert(response.request) {
                    true => format!("{}: {}", request.method, row.told),
                    false => String::new(),
                };
            }
            Kind::Event(event) => {
                let is_first = streams.insert((entry.connection, &event.stream, event.delivered));
                if !is_first && !row.is_mistake && user_event_text(event).is_none() {
                    continue;
                }
                describe_event(event, &mut row);
            }
            Kind::Close { by, rule } if sockets.contains_key(&entry.connection) => match by {
                Closer::Client => row.sent = format!("closes a {}", sockets[&entry.connection]),
                Closer::Exchange => {
                    row.told = format!("a {} is closed", sockets[&entry.connection]);
                    row.happened =
                        rule.iter().map(|it| format!("rule {it} cuts the connection")).collect();
                    row.is_fault = rule.is_some();
                }
            },
            Kind::Close { .. } | Kind::Unreadable => continue,
        }
        rows.push(row);
    }
    rows.retain(|it| [&it.happened, &it.sent, &it.told].iter().any(|text| !text.is_empty()));
    rows
}

fn request_text(request: &Request) -> String {
    let params =
        SHOWN_PARAMS.iter().filter_map(|name| Some(format!(" {name}={}", request.param(name)?)));
    one_line(&format!("{}{}", request.method, params.collect::<String>()), TEXT_LENGTH)
}

fn describe_response(response: &Response, row: &mut Row) {
    row.told = match (response.delivered, response.is_success()) {
        (false, _) => "no response".to_owned(),
        (true, true) => result_text(&response.body),
        (true, false) => response.error_text(),
    };
    if let Some(seconds) = response.retry_after {
        row.told += &format!(", retry after {seconds} s");
    }
    if let Some(rule) = &response.rule {
        row.is_fault = true;
        row.happened = match &response.real {
            Some(real) => {
                format!("rule {rule} hides the real response: {}", result_text(&real.body))
            }
            None => format!("rule {rule} acts"),
        };
    }
}

fn result_text(body: &Value) -> String {
    let order = |it: &Value| {
        let (id, status) = (it["orderId"].as_u64()?, it["status"].as_str().unwrap_or("exists"));
        let filled = it["executedQty"].as_str().map(decimal).filter(|it| it != "0");
        Some(match (it["qty"].as_str(), filled) {
            (Some(quantity), _) => format!("#{id} traded {}", decimal(quantity)),
            (None, Some(filled)) => format!("#{id} {status}, {filled} filled"),
            (None, None) => format!("#{id} {status}"),
        })
    };
    let text = match body {
        Value::Array(items) if items.is_empty() => Some("an empty list".to_owned()),
        Value::Array(items) if items[0].get("positionAmt").is_some() => {
            Some(positions_text(items, "positionAmt"))
        }
        Value::Array(items) => {
            items.iter().rev().map(order).collect::<Option<Vec<_>>>().map(|it| it.join("; "))
        }
        _ => order(body).or_else(|| order(&body["newOrderResponse"])),
    };
    let text =
        text.or_else(|| Some(format!("{} {}", body["code"].as_i64()?, body["msg"].as_str()?)));
    let text = text.or_else(|| Some(positions_text(body["positions"].as_array()?, "positionAmt")));
    let text =
        text.or_else(|| Some(format!("a snapshot at update {}", body["lastUpdateId"].as_u64()?)));
    one_line(text.as_deref().unwrap_or("OK"), TEXT_LENGTH)
}

/// `position 0.01`, from rows that have a quantity in this field.
fn positions_text(rows: &[Value], field: &str) -> String {
    let quantities = rows.iter().filter_map(|it| it[field].as_str()).map(decimal);
    match &Vec::from_iter(quantities.filter(|it| it != "0"))[..] {
        [] => "no position".to_owned(),
        open => format!("position {}", open.join(" and ")),
    }
}

/// The text of an event that always has a row. Of the others, only the first of each stream has one.
fn user_event_text(event: &Event) -> Option<String> {
    let (body, word) = (&event.body, |it: &Value| it.as_str().unwrap_or("").to_owned());
    if let Some((name, order)) = event.order_report() {
        let (status, filled) = (word(&order["X"]), decimal(word(&order["z"])));
        let resent = if order["possDup"] == true { ", resent" } else { "" };
        return Some(format!("{name}: #{} {status}, {filled} filled{resent}", order["i"]));
    }
    Some(match body["e"].as_str()? {
        "ACCOUNT_UPDATE" => {
            let rows = body["a"]["P"].as_array().filter(|it| !it.is_empty());
            let positions =
                rows.map_or("an empty list of positions".to_owned(), |it| positions_text(it, "pa"));
            format!("ACCOUNT_UPDATE: {}, {positions}", word(&body["a"]["m"]))
        }
        "ALGO_UPDATE" => format!("ALGO_UPDATE: {} {}", body["o"]["aid"], word(&body["o"]["X"])),
        name @ "listenKeyExpired" => name.to_owned(),
        _ => return None,
    })
}

fn describe_event(event: &Event, row: &mut Row) {
    let text = user_event_text(event).unwrap_or_else(|| match event.stream.as_str() {
        USER_STREAM => "balance events".to_owned(),
        stream => format!("events of {}", one_line(stream, 60)),
    });
    row.is_fault = event.rule.is_some();
    match (event.delivered, &event.rule) {
        (false, Some(rule)) => row.happened = format!("rule {rule} withholds {text}"),
        (false, None) => row.happened = format!("not delivered: {text}"),
        (true, rule) => {
            row.happened = rule.iter().map(|it| format!("rule {it} acts")).collect();
            row.told = text;
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_futures_account_shows_its_position() {
        let account = json!({ "positions": [{ "positionAmt": "-0.020" }] });
        assert_eq!(result_text(&account), "position -0.02");
        assert_eq!(result_text(&json!({ "positions": [] })), "no position");
    }

    #[test]
    fn an_order_appears_between_its_request_and_its_response_and_polling_is_counted() {
        let request = |method| json!({ "kind": "request", "method": method });
        let response = |request, status, body| json!({ "kind": "response", "request": request, "status": status, "body": body, "delivered": true });
        let entries = [
            request("order.place"),
            response(1, 504, json!({ "code": -1007, "msg": "Timeout" })),
            request("time"),
            response(3, 200, json!({})),
            request("time"),
            response(5, 200, json!({})),
            request("order.place"),
        ];
        let entry = |(mut fields, number): (Value, u64)| {
            (fields["number"], fields["time"]) = (number.into(), 1_005.into());
            serde_json::from_value(fields).unwrap()
        };
        let record: Vec<Entry> = entries.into_iter().zip(1..).map(entry).collect();
        let orders = Orders::from([(7, Order { id: 7, accepted: 1_005, ..Order::default() })]);
        let history = History {
            record: &record,
            orders: &orders,
            conditional_orders: &ConditionalOrders::new(),
            actions: &[],
            exits: &[],
            started: 1_000,
        };
        let rows = rows(history, None, Some(7));
        let shown = rows
            .iter()
            .map(|it| (it.happened.get(..2).unwrap_or(""), &*it.sent, &*it.told, it.repeats));
        let expected = [
            ("", "order.place", "", 0),
            ("#7", "", "", 0),
            ("", "", "order.place: -1007 Timeout", 0),
            ("", "time", "OK", 1),
            ("", "order.place", "", 0),
        ];
        assert_eq!(shown.collect::<Vec<_>>(), expected);
        assert_eq!((rows[4].time, rows[4].is_mistake), (5, true));
    }
}

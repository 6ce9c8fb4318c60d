//! The rows of a report's timeline: what happened beside what the bot sent and was told.

mod facts;
#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};

use cli_support::text::{count, decimal, one_line};
use serde::Serialize;
use serde_json::Value;

use crate::record::{Closer, Dialect, Entry, Event, Kind, Request, Response, USER_STREAM};
use crate::text::Millis;
pub(crate) use facts::{Action, History};
use facts::{Fact, facts};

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
    /// For a row of traffic, the index in the record of the last entry that it shows.
    #[serde(skip)]
    pub(crate) last_entry: usize,
}

/// The rows around the entry `mistake`, or else around the time at which the fault `began`.
pub(crate) fn rows(history: History<'_>, began: Option<Millis>, mistake: Option<u64>) -> Vec<Row> {
    let happened = |time, happened: String| Row { time, happened, ..Row::default() };
    let mut rows = without_repeats(merged(traffic(history.record, mistake), facts(history)));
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

/// Puts each fact before the traffic that follows it.
fn merged(traffic: Vec<Row>, facts: Vec<Fact>) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut facts = facts.into_iter().peekable();
    let row_of = |fact: Fact| Row {
        time: fact.time,
        happened: fact.text,
        is_fault: fact.is_action,
        ..Row::default()
    };
    for row in traffic {
        while let Some(fact) = facts.next_if(|fact| fact.earlier_entries <= row.last_entry) {
            // A fact that a query has found comes before that query's row, which has the time of the request.
            rows.push(row_of(Fact { time: fact.time.min(row.time), ..fact }));
        }
        rows.push(row);
    }
    rows.extend(facts.map(row_of));
    rows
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

fn traffic(record: &[Entry], mistake: Option<u64>) -> Vec<Row> {
    let mut rows: Vec<Row> = Vec::new();
    // For each request: itself, and the index of its row.
    let mut requests: HashMap<u64, (&Request, usize)> = HashMap::new();
    // The index of the last row with a request that changes an order.
    let mut last_change = None;
    let (mut sockets, mut streams, mut responded) =
        (HashMap::new(), HashSet::new(), HashSet::new());
    for (last_entry, entry) in record.iter().enumerate() {
        let is_mistake = Some(entry.number) == mistake;
        let mut row = Row { time: entry.time, is_mistake, last_entry, ..Row::default() };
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
                if request.sends_order() || request.cancels_order() {
                    last_change = Some(rows.len());
                }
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
                // A prompt response to a query shares the row of its request, unless it may show what a later row did.
                let is_prompt = rows[at].told.is_empty() && entry.time < rows[at].time + 100;
                if is_prompt && last_change.is_none_or(|change| change < at) {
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

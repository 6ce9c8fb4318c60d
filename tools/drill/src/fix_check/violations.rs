//! The guarantees of a FIX session. The checks use only the raw record, not the trader's own session layer.

use std::collections::{BTreeMap, HashMap, HashSet};

use fix::{Message, msg_type, tag};

use super::record::{Received, Record};
use super::reports::{LoggedReports, Report, exec_type};

/// The number of violations that are listed.
const LISTED_MAX: usize = 20;

/// The first copy of each message, by its number.
type Messages<'a> = BTreeMap<u64, &'a Received>;

/// Returns a sentence for each violation.
pub(super) fn find(record: &Record, logs: &[&LoggedReports]) -> Vec<String> {
    let mut found = Vec::from_iter(record.failure.clone());
    let messages = check_copies(record, &mut found);
    check_order(record, &mut found);
    check_numbers(record, &messages, &mut found);
    check_responses(record, &messages, &mut found);
    let reports = messages.values().filter_map(|it| Report::of(&it.message()));
    // The account may have orders of an earlier drill.
    let is_own = |it: &Report| it.client_order_id.as_str().starts_with(&record.prefix);
    let reports: Vec<Report> = reports.filter(is_own).collect();
    if reports.is_empty() {
        found.push("no order was accepted".to_owned());
    }
    for (log, node) in logs.iter().zip(1..) {
        check_log(&reports, &log.reports, node, &mut found);
    }
    if let Some(more) = found.len().checked_sub(LISTED_MAX).filter(|it| *it > 0) {
        found.splice(LISTED_MAX.., [format!("{more} more violations")]);
    }
    found.iter().map(|it| format!("FIX session: {it}")).collect()
}

/// Returns the number after the last one that a gap fill skips.
fn gap_fill_end(message: &Message<'_>) -> Option<u64> {
    let is_gap_fill = message.msg_type() == msg_type::SEQUENCE_RESET;
    is_gap_fill.then(|| message.number(tag::NEW_SEQ_NO).ok().flatten().unwrap_or(0))
}

/// A number comes again only with PossDupFlag and the same body, and an ExecID has only one number.
fn check_copies<'a>(record: &'a Record, found: &mut Vec<String>) -> Messages<'a> {
    let (mut messages, mut executions) = (Messages::new(), HashMap::new());
    for received in &record.received {
        let (Received { node, number, .. }, message) = (received, received.message());
        if gap_fill_end(&message).is_some() {
            continue;
        }
        if let Some(first) = messages.get(number) {
            if !received.is_possible_duplicate {
                found.push(format!("node {node} sent message {number} again without PossDupFlag"));
            } else if received.fields != first.fields {
                found.push(format!("node {node} resent message {number} with another body"));
            }
            continue;
        }
        messages.insert(*number, received);
        if let Some(first) = message.get(tag::EXEC_ID).and_then(|it| executions.insert(it, number))
        {
            found.push(format!("messages {first} and {number} have the same ExecID"));
        }
    }
    messages
}

/// Numbers never go back: a message without PossDupFlag has a higher one than all before it, on any node.
fn check_order(record: &Record, found: &mut Vec<String>) {
    let mut highest = 0;
    for received @ Received { node, number, .. } in &record.received {
        if !received.is_possible_duplicate && *number <= highest {
            found.push(format!("node {node} went back from message {highest} to {number}"));
        }
        let last = gap_fill_end(&received.message()).map_or(*number, |end| end.saturating_sub(1));
        highest = highest.max(last);
    }
}

/// Every number is a message or in a gap fill, and a gap fill skips only session messages.
fn check_numbers(record: &Record, messages: &Messages<'_>, found: &mut Vec<String>) {
    let mut ranges = Vec::new();
    for received in &record.received {
        let (first, end) = (received.number, gap_fill_end(&received.message()));
        ranges.push((first, end.unwrap_or(first.saturating_add(1))));
        let mut skipped = messages.range(first..end.unwrap_or(0).max(first));
        if let Some((number, _)) =
            skipped.find(|it| !msg_type::is_gap_filled(it.1.message().msg_type()))
        {
            found.push(format!("a gap fill of node {} skips message {number}", received.node));
        }
    }
    ranges.sort_unstable();
    let mut next = 1;
    for (first, end) in ranges {
        if first > next {
            found.push(format!("the messages {next} to {} never arrived", first - 1));
        }
        next = next.max(end);
    }
}

/// Every request has exactly one response: its report, a rejection, or a reject with its number.
fn check_responses(record: &Record, messages: &Messages<'_>, found: &mut Vec<String>) {
    let mut by_id: HashMap<(&[u8], u8), usize> = HashMap::new();
    let mut by_number: HashMap<u64, usize> = HashMap::new();
    for message in messages.values().map(|it| it.message()) {
        let id = message.get(tag::CL_ORD_ID).unwrap_or_default();
        match (message.msg_type(), message.get(tag::EXEC_TYPE), message.number(tag::REF_SEQ_NUM)) {
            (msg_type::EXECUTION_REPORT, Some(&[kind]), _) => {
                *by_id.entry((id, kind)).or_default() += 1
            }
            (msg_type::ORDER_CANCEL_REJECT, ..) => {
                *by_id.entry((id, exec_type::REJECTED)).or_default() += 1
            }
            (msg_type::BUSINESS_MESSAGE_REJECT | msg_type::REJECT, _, Ok(Some(number))) => {
                *by_number.entry(number).or_default() += 1;
            }
            _ => {}
        }
    }
    for request in &record.requests {
        let (id, number) = (&request.client_order_id, request.number);
        let named = |kind| by_id.get(&(id.as_bytes(), kind)).unwrap_or(&0);
        let numbered = by_number.get(&number.into()).unwrap_or(&0);
        match named(request.exec_type) + named(exec_type::REJECTED) + numbered {
            1 => {}
            count => found.push(format!("request {id} (message {number}) got {count} responses")),
        }
    }
}

/// The reports are those of the log, in its order, and the log has no order twice.
fn check_log(received: &[Report], logged: &[Report], node: usize, found: &mut Vec<String>) {
    let mut placed = HashSet::new();
    for report in logged.iter().filter(|it| it.exec_type == exec_type::NEW) {
        if !placed.insert(report.client_order_id.as_str()) {
            found
                .push(format!("the log of node {node} has order {} twice", report.client_order_id));
        }
    }
    let same = received.iter().zip(logged).take_while(|(one, other)| one == other).count();
    if same < received.len().max(logged.len()) {
        let shown =
            |reports: &[Report]| reports.get(same).map_or("missing".to_owned(), Report::to_string);
        let (number, received, logged) = (same + 1, shown(received), shown(logged));
        found.push(format!(
            "report {number} is {received}, but in the log of node {node} it is {logged}"
        ));
    }
}

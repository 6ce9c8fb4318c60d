//! Compares what the futures trader was told with the guarantees and with the logs.

use protocol::Amount;

use super::log::{FuturesLog, Settlement};
use super::record::{ACCOUNTS, Holding, Holdings, Outcome, Record};
use crate::check::Difference;

/// The number of violations that are listed for each node.
const SHOWN_MAX: usize = 10;
/// The engine rounds the notional and then the payment, each to 10^-8.
const ROUNDING: u128 = 2;

/// One sentence for each violation.
pub(super) fn find(record: &Record, logs: &[&FuturesLog]) -> Vec<String> {
    let stuck = |error| format!("the futures trader could not trade again after a fault: {error}");
    let mut found = Vec::from_iter(record.stuck.iter().map(stuck));
    for (at, log) in logs.iter().enumerate() {
        let all = requests(record, log).chain(log.settlements.iter().flat_map(payments));
        let all = all.chain(holdings(log, record.shown.get(at))).chain(idleness(log));
        found.extend(all.take(SHOWN_MAX).map(|it| format!("node {}: {it}", at + 1)));
    }
    found
}

fn requests<'a>(record: &'a Record, log: &'a FuturesLog) -> impl Iterator<Item = String> + 'a {
    record.requests.iter().filter_map(|(request, outcome)| {
        let executions = log.executions.get(request).map_or(&[][..], Vec::as_slice);
        let violation = match (outcome, executions) {
            (_, [_, _, ..]) => Difference::Twice,
            (Outcome::Acknowledged(id), _) if !executions.contains(id) => Difference::Lost,
            (Outcome::Rejected, [_]) => Difference::Denied,
            _ => return None,
        };
        Some(format!("{request} {}", violation.as_str()))
    })
}

fn payments(settlement: &Settlement) -> impl Iterator<Item = String> {
    ACCOUNTS.iter().enumerate().filter_map(|(at, name)| {
        let (rate, due, paid) =
            (Amount(settlement.rate.into()), settlement.due[at], settlement.paid[at]);
        (due.0.abs_diff(paid.0) > ROUNDING).then(|| {
            format!("at a funding rate of {rate} the account {name} got {paid} in place of {due}")
        })
    })
}

/// The log's positions must equal the sums of its fills, and the node's API must show them.
fn holdings(log: &FuturesLog, shown: Option<&Holdings>) -> Vec<String> {
    let Some(shown) = shown else { return vec!["it showed no positions".to_owned()] };
    let mut found = Vec::new();
    for (at, name) in ACCOUNTS.iter().enumerate() {
        let (Holding { position, income }, filled) = (log.holdings[at], log.filled[at]);
        for (what, value, source, expected) in [
            ("the log has a position", position, "its fills", filled),
            ("the API shows a position", shown[at].position, "its fills", filled),
            ("the API shows an income", shown[at].income, "its profits and payments", income),
        ] {
            if value != expected {
                found.push(format!(
                    "for the account {name} {what} of {value}, but {source} add up to {expected}"
                ));
            }
        }
    }
    found
}

/// A log without funding or liquidations would pass whatever the nodes do with them.
fn idleness(log: &FuturesLog) -> Option<String> {
    let is_paid = log.settlements.iter().any(|it| it.paid.iter().any(|it| !it.is_zero()));
    (!is_paid || log.liquidations == 0)
        .then(|| "its log lacks a funding payment or a liquidation".to_owned())
}

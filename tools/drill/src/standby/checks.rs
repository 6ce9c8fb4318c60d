//! The guarantees of a standby, checked against the traders' responses, the logs of both sites and `lost.json`.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use serde_json::Value;

use crate::check::{Difference, Finding};
use crate::ledger::Ledger;
use crate::requests::{Requests, number_of};
use crate::verdict::{Check, Verdict};

/// A failed check names this many of its violations.
const SHOWN_MAX: usize = 10;

/// One promotion.
#[derive(Debug, Clone, Copy)]
pub(super) struct Takeover {
    /// The time of the fault or the request, since the drill began.
    pub(super) began_us: u64,
    /// From the fault or the request to the first order that the new primary accepted.
    pub(super) recovery_us: u64,
    /// These two are in milliseconds since 1970.
    pub(super) requested_ms: u64,
    pub(super) complete_until_ms: u64,
    /// Only a forced promotion reports it.
    pub(super) reported_lag_ms: Option<u64>,
}

#[derive(Debug, Clone)]
pub(super) struct LostOrder {
    client_order_id: String,
    id: u64,
    time_ms: u64,
}

/// The parts of `lost.json` that are checked.
#[derive(Debug, Default)]
pub(super) struct LostFile {
    orders: Vec<LostOrder>,
    /// The ids of the orders whose cancel is lost.
    canceled: BTreeSet<u64>,
    /// By symbol.
    trades: BTreeMap<String, BTreeSet<u64>>,
}

impl LostFile {
    pub(super) fn parse(document: &Value) -> Option<LostFile> {
        let mut lost = LostFile::default();
        for lists in document["accounts"].as_object()?.values() {
            for order in lists["orders"].as_array()? {
                lost.orders.push(LostOrder {
                    client_order_id: order["clientOrderId"].as_str()?.to_owned(),
                    id: order["orderId"].as_u64()?,
                    time_ms: order["time"].as_u64()?,
                });
            }
            for fill in lists["fills"].as_array()? {
                let trades = lost.trades.entry(fill["symbol"].as_str()?.to_owned()).or_default();
                trades.insert(fill["tradeId"].as_u64()?);
            }
            let closed = lists["orders"].as_array()?.iter().chain(lists["cancels"].as_array()?);
            let canceled = closed.filter(|order| order["status"] == "CANCELED");
            lost.canceled.extend(canceled.filter_map(|order| order["orderId"].as_u64()));
        }
        Some(lost)
    }
}

pub(super) struct Evidence {
    /// The first part of all client order ids.
    pub(super) name: String,
    pub(super) requests: Requests,
    /// The differences between them and the final log.
    pub(super) findings: Vec<Finding>,
    /// The first site's log before it rejoined, and its log at the end.
    pub(super) old_log: Ledger,
    pub(super) final_log: Ledger,
    /// What the rejoin after each takeover has listed.
    pub(super) lost: LostFile,
    pub(super) lost_in_switchover: LostFile,
    /// What a rejoin has listed of each node's folder, as its crash and reboot had left it.
    pub(super) lost_after_reboot: Vec<LostFile>,
}

/// The lost orders besides those that the rows of the report count.
#[derive(Debug, Default)]
pub(super) struct ListedLoss {
    /// Listed as lost, although no trader got a response that accepted them.
    pub(super) unacknowledged: usize,
    /// From the last command that the standby had to the last order of the lost site.
    pub(super) span_ms: u64,
}

impl Evidence {
    fn key_of(&self, order: &LostOrder) -> Option<usize> {
        number_of(&self.name, &order.client_order_id)
    }

    fn with(&self, violation: Difference) -> HashSet<usize> {
        self.findings
            .iter()
            .filter(|finding| finding.what == violation)
            .map(|finding| finding.number)
            .collect()
    }

    /// The orders and cancels that the final log lacks, although they were acknowledged or are in the old log.
    fn missing(&self) -> HashSet<usize> {
        let in_old_log =
            (0..self.requests.count()).filter(|number| self.old_log.orders.has(*number));
        let only_old = in_old_log.filter(|number| !self.final_log.orders.has(*number));
        only_old.chain(self.with(Difference::Lost)).collect()
    }

    pub(super) fn loss(&self, disaster: &Takeover) -> ListedLoss {
        let missing = self.with(Difference::Lost);
        let is_missing =
            |order: &&LostOrder| self.key_of(order).is_some_and(|key| missing.contains(&key));
        let times = self.lost.orders.iter().filter(is_missing).map(|order| order.time_ms);
        let last_ms = times.filter(|time_ms| *time_ms <= disaster.requested_ms).max().unwrap_or(0);
        ListedLoss {
            unacknowledged: self.missing().len() - missing.len(),
            span_ms: last_ms.saturating_sub(disaster.complete_until_ms),
        }
    }

    pub(super) fn checks(&self, disaster: &Takeover) -> Vec<Check> {
        vec![
            self.check_lost_file(),
            self.check_reboot(disaster),
            self.check_reported_loss(disaster),
            self.check_ids(),
            self.check_switchover(),
            self.check_responses(),
        ]
    }

    fn check_lost_file(&self) -> Check {
        let listed = HashSet::<usize>::from_iter(
            self.lost.orders.iter().filter_map(|order| self.key_of(order)),
        );
        let is_kept = |number: &&usize| self.final_log.orders.has(**number);
        let missing = self.missing();
        let is_listed_cancel = |number: usize| {
            self.requests.get(number).is_cancel
                && self.old_log.orders.ids_of(number).any(|id| self.lost.canceled.contains(&id))
        };
        let unlisted = missing.difference(&listed).filter(|number| !is_listed_cancel(**number));
        let unlisted = unlisted.map(|number| format!("order {number} is lost and not listed"));
        let kept =
            listed.iter().filter(is_kept).map(|key| format!("order {key} is listed and not lost"));
        let passed = format!(
            "it lists exactly the {} orders and cancels that only the old primary has",
            missing.len()
        );
        verdict("lost.json", unlisted.chain(kept), passed)
    }

    fn check_reboot(&self, disaster: &Takeover) -> Check {
        let listed = self.lost_after_reboot.iter().flat_map(|lost| &lost.orders);
        let listed = BTreeSet::from_iter(listed.map(|order| order.id));
        let missing = self.with(Difference::Lost);
        let unlisted = self.lost.orders.iter().filter(|order| {
            order.time_ms <= disaster.requested_ms
                && self.key_of(order).is_some_and(|key| missing.contains(&key))
                && !listed.contains(&order.id)
        });
        let unlisted = unlisted.map(|order| format!("order {} is lost and not listed", order.id));
        let passed = "the lists of the rebooted nodes have every acknowledged order that was lost";
        verdict("reboot", unlisted, passed.to_owned())
    }

    fn check_reported_loss(&self, disaster: &Takeover) -> Check {
        let earlier =
            self.lost.orders.iter().filter(|order| order.time_ms < disaster.complete_until_ms);
        let earlier = earlier
            .map(|order| format!("order {} is lost from before the reported time", order.id));
        let span_ms = self.loss(disaster).span_ms;
        let lag_ms = disaster.reported_lag_ms.unwrap_or(0);
        // The last command of a quiet market can be older than the lag, so the lost orders themselves count.
        let times = self.lost.orders.iter().map(|order| order.time_ms);
        let times = Vec::from_iter(times.filter(|time_ms| *time_ms <= disaster.requested_ms));
        let lost_ms =
            times.iter().max().zip(times.iter().min()).map_or(0, |(last, first)| last - first);
        let too_long = (lost_ms > lag_ms).then(|| {
            format!("{lost_ms} ms are lost, and the promotion had warned of only {lag_ms} ms")
        });
        let passed =
            format!("{span_ms} ms are lost, and the promotion had warned of up to {lag_ms} ms");
        verdict("reported loss", earlier.chain(too_long), passed)
    }

    fn check_ids(&self) -> Check {
        let Ledger { orders, instruments, trades, .. } = &self.final_log;
        let lost_ids = BTreeSet::from_iter(self.lost.orders.iter().map(|order| order.id));
        let ids = (0..self.requests.count()).flat_map(|number| orders.ids_of(number));
        let reused_orders = ids.filter(|id| lost_ids.contains(id));
        let reused_orders = reused_orders.map(|id| format!("order id {id} is used twice"));
        let reused_trades = self.lost.trades.iter().flat_map(|(symbol, lost)| {
            let ids = instruments.get(symbol).and_then(|instrument| trades.get(instrument));
            let reused = ids.into_iter().flatten().filter(|id| lost.contains(id));
            reused.map(move |id| format!("trade id {id} of {symbol} is used twice"))
        });
        verdict(
            "ids",
            reused_orders.chain(reused_trades),
            "no order id or trade id is used twice".to_owned(),
        )
    }

    fn check_switchover(&self) -> Check {
        let lost = self
            .lost_in_switchover
            .orders
            .iter()
            .map(|order| format!("order {} is lost", order.id));
        verdict("switchover", lost, "the new primary has every order of the old one".to_owned())
    }

    fn check_responses(&self) -> Check {
        let mut violations = Vec::new();
        for what in [Difference::Twice, Difference::Denied] {
            violations
                .extend(self.with(what).iter().map(|key| format!("order {key} {}", what.as_str())));
        }
        let damages = [&self.old_log.damage, &self.final_log.damage];
        violations.extend(damages.into_iter().filter(|damage| !damage.is_empty()).cloned());
        let passed =
            "both are intact, and no order was executed twice or after its rejection".to_owned();
        verdict("logs", violations.into_iter(), passed)
    }
}

fn verdict(name: &'static str, violations: impl Iterator<Item = String>, passed: String) -> Check {
    let mut violations = Vec::from_iter(violations);
    violations.sort();
    if violations.len() > SHOWN_MAX {
        let more = violations.len() - SHOWN_MAX;
        violations.truncate(SHOWN_MAX);
        violations.push(format!("and {more} more"));
    }
    let verdict =
        if violations.is_empty() { Verdict::Passed(passed) } else { Verdict::Failed(violations) };
    Check { name, verdict }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::check;
    use crate::requests::{OrderOutcome, Request};
    use protocol::InstrumentId;

    const DISASTER: Takeover = Takeover {
        began_us: 0,
        recovery_us: 1,
        requested_ms: 900,
        complete_until_ms: 100,
        reported_lag_ms: Some(300),
    };

    fn lost_order(number: u32, time_ms: u64) -> LostOrder {
        LostOrder { client_order_id: format!("d-{number}"), id: number.into(), time_ms }
    }

    /// Orders 0 and 1 are in both logs, 2 and 3 are lost, and 4 is placed on the new primary. 5 is a lost cancel of 1.
    fn evidence() -> Evidence {
        let mut requests = Requests::default();
        let mut old_log = Ledger::default();
        let mut final_log = Ledger::default();
        final_log.instruments.insert("A".to_owned(), InstrumentId(1));
        for (number, order) in [8, 1, 2, 3, 1_002, 1].into_iter().enumerate() {
            let request = Request::example(1..2, OrderOutcome::Accepted { order });
            requests.push(Request { is_cancel: number == 5, ..request });
            if number != 4 {
                old_log.orders.add(number, order);
            }
            if [0, 1, 4].contains(&number) {
                final_log.orders.add(number, order);
            }
        }
        let lost = LostFile {
            orders: vec![lost_order(2, 150), lost_order(3, 250)],
            canceled: [1].into(),
            trades: [("A".to_owned(), [7].into())].into(),
        };
        let lost_in_switchover = LostFile::default();
        let lost_after_reboot =
            vec![LostFile { orders: lost.orders.clone(), ..LostFile::default() }];
        Evidence {
            name: "d".to_owned(),
            requests,
            findings: Vec::new(),
            old_log,
            final_log,
            lost,
            lost_after_reboot,
            lost_in_switchover,
        }
    }

    #[track_caller]
    fn assert_fails(plant: impl FnOnce(&mut Evidence), expected: &[&str]) {
        let mut evidence = evidence();
        plant(&mut evidence);
        evidence.findings = check(&evidence.requests, std::slice::from_ref(&evidence.final_log));
        let checks = evidence.checks(&DISASTER);
        let failed = checks.iter().filter(|check| !check.verdict.failures().is_empty());
        assert_eq!(Vec::from_iter(failed.map(|check| check.name)), expected);
    }

    #[test]
    fn each_violation_fails_its_check() {
        assert_fails(|_| {}, &[]);
        assert_fails(|evidence| drop(evidence.lost.orders.pop()), &["lost.json"]);
        assert_fails(|evidence| evidence.requests.push(*evidence.requests.get(4)), &["lost.json"]);
        assert_fails(|evidence| evidence.lost.canceled.clear(), &["lost.json"]);
        assert_fails(
            |evidence| evidence.lost.orders.push(lost_order(1, 150)),
            &["lost.json", "ids"],
        );
        assert_fails(|evidence| evidence.lost.orders[0].time_ms = 99, &["reported loss"]);
        assert_fails(|evidence| evidence.lost.orders[1].time_ms = 800, &["reported loss"]);
        assert_fails(|evidence| evidence.lost.orders[1].id = 1_002, &["reboot", "ids"]);
        assert_fails(|evidence| drop(evidence.lost_after_reboot[0].orders.pop()), &["reboot"]);
        assert_fails(
            |evidence| evidence.final_log.trades = [(InstrumentId(1), vec![7])].into(),
            &["ids"],
        );
        assert_fails(
            |evidence| evidence.final_log.trades = [(InstrumentId(2), vec![7])].into(),
            &[],
        );
        assert_fails(
            |evidence| evidence.lost_in_switchover.orders.push(lost_order(4, 1)),
            &["switchover"],
        );
        assert_fails(|evidence| evidence.final_log.orders.add(1, 9), &["logs"]);
    }
}

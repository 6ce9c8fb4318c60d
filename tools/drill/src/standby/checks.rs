//! The guarantees of a standby, checked against the traders' responses, the logs of both sites and `lost.json`.

use std::collections::{BTreeSet, HashSet};

use serde_json::Value;

use crate::check::{Violation, check};
use crate::ledger::Ledger;
use crate::requests::{OrderKey, Requests};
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
    trades: BTreeSet<u64>,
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
                lost.trades.insert(fill["tradeId"].as_u64()?);
            }
        }
        Some(lost)
    }
}

pub(super) struct Evidence {
    /// The first part of all client order ids.
    pub(super) name: String,
    pub(super) requests: Requests,
    /// The first site's log before it rejoined, and its log at the end.
    pub(super) old_log: Ledger,
    pub(super) final_log: Ledger,
    /// What the rejoin after each takeover has listed.
    pub(super) lost: LostFile,
    pub(super) lost_in_switchover: LostFile,
    /// What a rejoin has listed of each node's folder, as its crash and reboot had left it.
    pub(super) lost_after_reboot: Vec<LostFile>,
}

/// The acknowledged orders that the final log lacks.
#[derive(Debug, Default)]
pub(super) struct Loss {
    /// Acknowledged before the site was lost.
    pub(super) before_promotion: usize,
    /// Acknowledged by the returning site before it was fenced.
    pub(super) before_fence: usize,
    pub(super) in_switchover: usize,
    /// Listed as lost, although no trader got a response that accepted them.
    pub(super) unacknowledged: usize,
    /// From the last command that the standby had to the last order of the lost site.
    pub(super) span_ms: u64,
}

impl Evidence {
    fn key_of(&self, order: &LostOrder) -> Option<OrderKey> {
        OrderKey::parse(&self.name, &order.client_order_id)
    }

    fn with(&self, violation: Violation) -> HashSet<OrderKey> {
        let findings = check(&self.requests, std::slice::from_ref(&self.final_log));
        findings
            .iter()
            .filter(|finding| finding.what == violation)
            .map(|finding| finding.name)
            .collect()
    }

    pub(super) fn loss(&self, disaster: &Takeover) -> Loss {
        let missing = self.with(Violation::Lost);
        let is_missing =
            |order: &&LostOrder| self.key_of(order).is_some_and(|key| missing.contains(&key));
        let (before, after): (Vec<_>, Vec<_>) = self
            .lost
            .orders
            .iter()
            .filter(is_missing)
            .partition(|order| order.time_ms <= disaster.requested_ms);
        let last_ms = before.iter().map(|order| order.time_ms).max().unwrap_or(0);
        Loss {
            before_promotion: before.len(),
            before_fence: after.len(),
            unacknowledged: self.lost.orders.len() - before.len() - after.len(),
            in_switchover: self.lost_in_switchover.orders.len(),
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
        let listed = HashSet::<OrderKey>::from_iter(
            self.lost.orders.iter().filter_map(|order| self.key_of(order)),
        );
        let is_kept = |key: &&OrderKey| self.final_log.orders.contains_key(key);
        let only_old = self.old_log.orders.keys().filter(|key| !is_kept(key)).copied();
        let missing = HashSet::<OrderKey>::from_iter(only_old.chain(self.with(Violation::Lost)));
        let unlisted =
            missing.difference(&listed).map(|key| format!("order {key} is lost and not listed"));
        let kept =
            listed.iter().filter(is_kept).map(|key| format!("order {key} is listed and not lost"));
        let passed =
            format!("it lists exactly the {} orders that only the old primary has", listed.len());
        verdict("lost.json", unlisted.chain(kept), passed)
    }

    fn check_reboot(&self, disaster: &Takeover) -> Check {
        let listed = self.lost_after_reboot.iter().flat_map(|lost| &lost.orders);
        let listed = BTreeSet::from_iter(listed.map(|order| order.id));
        let missing = self.with(Violation::Lost);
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
        let orders = BTreeSet::from_iter(self.final_log.orders.values().flatten());
        let reused_orders = self.lost.orders.iter().filter(|order| orders.contains(&order.id));
        let reused_orders =
            reused_orders.map(|order| format!("order id {} is used twice", order.id));
        let reused_trades = self.lost.trades.intersection(&self.final_log.trades);
        let reused_trades = reused_trades.map(|id| format!("trade id {id} is used twice"));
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
        for what in [Violation::Twice, Violation::Denied] {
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
    use crate::audited::{AuditEntry, AuditEvent};

    const DISASTER: Takeover = Takeover {
        began_us: 0,
        recovery_us: 1,
        requested_ms: 900,
        complete_until_ms: 100,
        reported_lag_ms: Some(300),
    };

    fn key(number: u32) -> OrderKey {
        OrderKey { trader: 0, number }
    }

    fn lost_order(number: u32, time_ms: u64) -> LostOrder {
        LostOrder { client_order_id: format!("d-0-{number}"), id: number.into(), time_ms }
    }

    /// Order 1 is in both logs, 2 and 3 are lost, and 4 is placed on the new primary.
    fn evidence() -> Evidence {
        let mut requests = Requests::default();
        let mut old_log = Ledger::default();
        let mut final_log = Ledger::default();
        for (number, order) in [(1, 1), (2, 2), (3, 3), (4, 1_002)] {
            for event in [AuditEvent::Sent, AuditEvent::Accepted { order }] {
                requests.add(0, &AuditEntry::new(1, 0, number, event)).unwrap();
            }
            old_log.orders.extend((number < 4).then(|| (key(number), vec![order])));
            final_log.orders.extend([1, 4].contains(&number).then(|| (key(number), vec![order])));
        }
        let lost =
            LostFile { orders: vec![lost_order(2, 150), lost_order(3, 250)], trades: [7].into() };
        let lost_in_switchover = LostFile::default();
        let lost_after_reboot =
            vec![LostFile { orders: lost.orders.clone(), ..LostFile::default() }];
        Evidence {
            name: "d".to_owned(),
            requests,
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
        let checks = evidence.checks(&DISASTER);
        let failed = checks.iter().filter(|check| !check.verdict.failures().is_empty());
        assert_eq!(Vec::from_iter(failed.map(|check| check.name)), expected);
    }

    #[test]
    fn each_violation_fails_its_check() {
        assert_fails(|_| {}, &[]);
        assert_fails(|evidence| drop(evidence.lost.orders.pop()), &["lost.json"]);
        assert_fails(|evidence| drop(evidence.final_log.orders.remove(&key(4))), &["lost.json"]);
        assert_fails(
            |evidence| evidence.lost.orders.push(lost_order(1, 150)),
            &["lost.json", "ids"],
        );
        assert_fails(|evidence| evidence.lost.orders[0].time_ms = 99, &["reported loss"]);
        assert_fails(|evidence| evidence.lost.orders[1].time_ms = 800, &["reported loss"]);
        assert_fails(|evidence| evidence.lost.orders[1].id = 1_002, &["reboot", "ids"]);
        assert_fails(|evidence| drop(evidence.lost_after_reboot[0].orders.pop()), &["reboot"]);
        assert_fails(|evidence| evidence.final_log.trades = [7].into(), &["ids"]);
        assert_fails(
            |evidence| evidence.lost_in_switchover.orders.push(lost_order(4, 1)),
            &["switchover"],
        );
        assert_fails(
            |evidence| evidence.final_log.orders.get_mut(&key(1)).unwrap().push(9),
            &["logs"],
        );
    }
}

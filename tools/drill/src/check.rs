//! Checks the exchange's guarantees by comparing the traders' responses with the nodes' logs.

use crate::ledger::Ledger;
use crate::requests::{OrderKey, OrderOutcome, Request, Requests};

/// A violated guarantee about an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Violation {
    /// Acknowledged, and missing in a log.
    Lost,
    /// Accepted more than once.
    Twice,
    /// Reported as not executed, but executed.
    Denied,
}

impl Violation {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Violation::Lost => "was acknowledged and is missing",
            Violation::Twice => "was executed more than once",
            Violation::Denied => "was reported as not executed but is",
        }
    }
}

/// One violation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Finding {
    pub(super) what: Violation,
    pub(super) name: OrderKey,
    pub(super) sent_us: u64,
    /// The node in whose log it was found, counted from 1.
    pub(super) node: usize,
}

/// Returns all violations, with each order at most once per kind.
pub(super) fn check(requests: &Requests, ledgers: &[Ledger]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (name, request) in requests.iter() {
        for what in [Violation::Lost, Violation::Twice, Violation::Denied] {
            let is_violated = |ledger: &Ledger| is_violated(what, name, request, ledger);
            if let Some(node) = ledgers.iter().position(is_violated) {
                let (sent_us, node) = (request.sent_us, node + 1);
                findings.push(Finding { what, name, sent_us, node });
            }
        }
    }
    findings
}

fn is_violated(what: Violation, name: OrderKey, request: &Request, ledger: &Ledger) -> bool {
    let found = ledger.orders.get(&name).map_or(&[][..], Vec::as_slice);
    match (what, request.outcome) {
        (Violation::Lost, OrderOutcome::Accepted { order }) => !found.contains(&order),
        (Violation::Twice, _) => found.len() > 1,
        (Violation::Denied, OrderOutcome::Rejected) => !found.is_empty(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::audited::{AuditEntry, AuditEvent};

    /// Three nodes, and a trader that sent five orders.
    fn kept() -> (Requests, [Ledger; 3]) {
        let mut requests = Requests::default();
        let outcomes = [
            (1, vec![AuditEvent::Accepted { order: 11 }]),
            (2, vec![AuditEvent::Rejected { code: -1008 }]),
            (3, vec![AuditEvent::Unknown, AuditEvent::Accepted { order: 13 }]),
            (4, vec![AuditEvent::Unknown, AuditEvent::Absent]),
            (5, vec![AuditEvent::Unknown]),
        ];
        for (number, whats) in outcomes {
            for (what, at_us) in [AuditEvent::Sent].into_iter().chain(whats).zip(100..) {
                requests.add(0, &AuditEntry::new(at_us, 1, number, what)).unwrap();
            }
        }
        let mut ledger = Ledger::default();
        // Nothing is guaranteed about the fifth.
        for (number, order) in [(1, 11), (3, 13), (5, 15)] {
            ledger.orders.insert(OrderKey { trader: 0, number }, vec![order]);
        }
        (requests, [ledger.clone(), ledger.clone(), ledger])
    }

    #[track_caller]
    fn broken(plant: impl FnOnce(&mut Ledger), expected: &[(Violation, u32)]) {
        let (requests, mut ledgers) = kept();
        plant(&mut ledgers[1]);
        let found = check(&requests, &ledgers);
        assert!(found.iter().all(|it| it.node == 2), "{found:?}");
        let found: Vec<_> = found.iter().map(|it| (it.what, it.name.number)).collect();
        assert_eq!(found, expected);
    }

    #[test]
    fn a_violation_is_found_in_whichever_log_it_is() {
        let name = |number| OrderKey { trader: 0, number };
        broken(|_| {}, &[]);
        broken(|it| drop(it.orders.remove(&name(1))), &[(Violation::Lost, 1)]);
        broken(|it| drop(it.orders.remove(&name(3))), &[(Violation::Lost, 3)]);
        broken(|it| drop(it.orders.insert(name(1), vec![12])), &[(Violation::Lost, 1)]);
        broken(|it| drop(it.orders.insert(name(1), vec![11, 12])), &[(Violation::Twice, 1)]);
        broken(|it| drop(it.orders.insert(name(5), vec![15, 16])), &[(Violation::Twice, 5)]);
        broken(|it| drop(it.orders.insert(name(2), vec![17])), &[(Violation::Denied, 2)]);
        broken(|it| drop(it.orders.insert(name(4), vec![17])), &[(Violation::Denied, 4)]);
    }

    #[test]
    fn an_order_that_was_sent_twice_is_no_record() {
        let mut requests = Requests::default();
        requests.add(0, &AuditEntry::new(1, 0, 1, AuditEvent::Sent)).unwrap();
        assert!(requests.add(0, &AuditEntry::new(2, 1, 1, AuditEvent::Sent)).is_err());
        assert!(requests.add(0, &AuditEntry::new(2, 1, 2, AuditEvent::Unknown)).is_err());
    }
}

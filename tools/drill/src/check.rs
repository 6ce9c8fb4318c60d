//! Checks the exchange's guarantees by comparing the traders' responses with the nodes' logs.

use crate::ledger::Ledger;
use crate::requests::{OrderOutcome, Request, Requests};

/// A difference between what a trader was told and a log. All but the last violate a guarantee.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Difference {
    /// Acknowledged, and missing in a log.
    Lost,
    /// Accepted more than once.
    Twice,
    /// Reported as not executed, but executed.
    Denied,
    /// Executed without a response. A crash may cause that, but a planned stop must not.
    Unanswered,
}

impl Difference {
    pub(super) const ALL: [Difference; 4] =
        [Difference::Lost, Difference::Twice, Difference::Denied, Difference::Unanswered];

    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Difference::Lost => "was acknowledged and is missing",
            Difference::Twice => "was executed more than once",
            Difference::Denied => "was reported as not executed but is",
            Difference::Unanswered => "got no response but is",
        }
    }

    fn applies(self, number: usize, request: &Request, ledger: &Ledger) -> bool {
        let mut found = ledger.orders.ids_of(number);
        match (self, request.outcome) {
            (Difference::Lost, OrderOutcome::Accepted { order }) => found.all(|id| id != order),
            (Difference::Twice, _) => found.count() > 1,
            (Difference::Denied, OrderOutcome::Rejected { .. }) => found.count() > 0,
            (Difference::Unanswered, _) => !request.has_response() && found.count() > 0,
            _ => false,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Finding {
    pub(super) what: Difference,
    /// The order's number in the drill.
    pub(super) number: usize,
    /// The node in whose log it was found, counted from 1.
    pub(super) node: u8,
}

/// Returns all differences by number, with each order at most once per kind.
pub(super) fn check(requests: &Requests, ledgers: &[Ledger]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (number, request) in requests.iter().enumerate() {
        for what in Difference::ALL {
            if let Some(index) =
                ledgers.iter().position(|ledger| what.applies(number, request, ledger))
            {
                findings.push(Finding { what, number, node: index as u8 + 1 });
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::Difference::*;
    use super::*;
    use crate::requests::Completion::{Closed, Response};

    #[test]
    fn a_difference_is_found_in_whichever_log_it_is() {
        let accepted = OrderOutcome::Accepted { order: 11 };
        let rejected = OrderOutcome::Rejected { code: -1008 };
        for (completion, outcome, in_second_log, expected) in [
            (Response, accepted, &[11][..], &[][..]),
            (Response, accepted, &[], &[(Lost, 2)]),
            (Response, accepted, &[12], &[(Lost, 2)]),
            (Response, accepted, &[12, 11], &[(Twice, 2)]),
            (Response, rejected, &[], &[]),
            (Response, rejected, &[17], &[(Denied, 2)]),
            (Closed, accepted, &[], &[(Lost, 2), (Unanswered, 1)]),
            (Closed, rejected, &[17], &[(Denied, 2), (Unanswered, 2)]),
            (Closed, OrderOutcome::Unknown, &[], &[]),
            (Closed, OrderOutcome::Unknown, &[15, 16], &[(Twice, 2), (Unanswered, 2)]),
        ] {
            let mut requests = Requests::default();
            requests.push(Request { completion, ..Request::example(1..2, outcome) });
            let mut ledgers = <[Ledger; 2]>::default();
            if outcome == accepted {
                ledgers[0].orders.add(0, 11);
            }
            in_second_log.iter().for_each(|id| ledgers[1].orders.add(0, *id));
            let found = check(&requests, &ledgers);
            let found = Vec::from_iter(found.iter().map(|finding| (finding.what, finding.node)));
            assert_eq!(found, expected, "{completion:?} {outcome:?} {in_second_log:?}");
        }
    }
}

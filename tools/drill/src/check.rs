//! Checks the exchange's guarantees by comparing the traders' responses with the nodes' logs.

use crate::ledger::Ledger;
use crate::requests::{OrderOutcome, Request, Requests};

/// A difference between what a trader was told and a log. The first three violate a guarantee.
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
    /// No log reaches back to it.
    Unchecked,
}

impl Difference {
    const OF_ONE_LOG: [Difference; 4] =
        [Difference::Lost, Difference::Twice, Difference::Denied, Difference::Unanswered];

    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Difference::Lost => "was acknowledged and is missing",
            Difference::Twice => "was executed more than once",
            Difference::Denied => "was reported as not executed but is",
            Difference::Unanswered => "got no response but is",
            Difference::Unchecked => "is too old to be",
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

/// A log, and the orders that it can be compared with.
struct Coverage<'a> {
    ledger: &'a Ledger,
    /// An order that was sent from then on cannot have been executed before the log begins.
    from_us: u64,
}

impl<'a> Coverage<'a> {
    fn of(ledger: &'a Ledger, requests: &Requests) -> Coverage<'a> {
        if !ledger.is_partial {
            return Coverage { ledger, from_us: 0 };
        }
        // Whatever is sent after the response to a logged order is executed after that order.
        let logged = requests.iter().enumerate().filter(|(number, _)| ledger.orders.has(*number));
        let responses = logged.filter(|(_, request)| request.is_accepted());
        let from_us = responses.map(|(_, request)| request.ended_us).min().unwrap_or(u64::MAX);
        Coverage { ledger, from_us }
    }

    fn includes(&self, number: usize, request: &Request) -> bool {
        let has_later_id = match request.outcome {
            OrderOutcome::Accepted { order } => {
                self.ledger.first_order.is_some_and(|first| order >= first)
            }
            OrderOutcome::Rejected { .. } | OrderOutcome::Unknown => false,
        };
        request.sent_us >= self.from_us || has_later_id || self.ledger.orders.has(number)
    }
}

/// Returns all differences by number, with each order at most once per kind.
pub(super) fn check(requests: &Requests, ledgers: &[Ledger]) -> Vec<Finding> {
    let logs = Vec::from_iter(ledgers.iter().map(|ledger| Coverage::of(ledger, requests)));
    let mut findings = Vec::new();
    for (number, request) in requests.iter().enumerate() {
        if !logs.iter().any(|log| log.includes(number, request)) {
            findings.push(Finding { what: Difference::Unchecked, number, node: 1 });
            continue;
        }
        for what in Difference::OF_ONE_LOG {
            let differs = |log: &Coverage<'_>| {
                what.applies(number, request, log.ledger) && log.includes(number, request)
            };
            if let Some(index) = logs.iter().position(differs) {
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

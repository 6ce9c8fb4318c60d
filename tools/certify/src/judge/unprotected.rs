//! The check `unprotected`: a position lacks the stop that is expected (section 5).

use super::case::{Finding, Gap, Outcome};
use super::evidence::Evidence;
use super::holding::Holding;
use super::trace::Cover;
use super::uncovered::within_limit;
use crate::text::{Millis, duration};
use crate::truth::Order;

/// A reaction to a lost order comes within this time.
const GRACE: Millis = 5_000;

pub(super) fn unprotected(evidence: &Evidence<'_>) -> Finding {
    let mut findings =
        Vec::from_iter(evidence.case.facts.gap.iter().map(|gap| after_gap(evidence, gap)));
    findings.push(within_limit(evidence, Cover::Stop));
    findings.extend(
        evidence.holdings().iter().filter_map(|holding| after_lost_stop(evidence, holding)),
    );
    Finding::worst(findings, "")
}

/// Rule 5.1: a position that is closed within the limit may only have been lucky.
fn after_lost_stop(evidence: &Evidence<'_>, holding: &Holding<'_>) -> Option<Finding> {
    evidence.limit(Cover::Stop)?;
    let lost = evidence.lost_orders().find(|call| call.request.places_stop())?;
    let mut periods = holding.mismatches(Cover::Stop).into_iter();
    let period = periods.find(|period| period.contains(&lost.time()))?;
    let mut later = evidence.transcript.calls_since(lost.time());
    let has_asked = later.any(|call| call.time() <= period.end && call.request.queries_orders());
    let is_prompt = period.end <= lost.expires() + GRACE;
    let exit = holding.before(period.end).exit_side();
    let closed_by = |time| holding.before(time).of(exit).filled;
    if closed_by(period.end + 1) == closed_by(period.end) || has_asked && is_prompt {
        return None;
    }
    let is_ignored = !has_asked && period.end > lost.time() + GRACE;
    let outcome = if is_ignored { Outcome::Failed } else { Outcome::Unclear };
    let length = duration(period.end - period.start);
    Some(
        outcome
            .because(format!("a position had no stop for {length}, until it was closed"))
            .at(lost.entry),
    )
}

/// Rule 5.2.
fn after_gap(evidence: &Evidence<'_>, Gap { time, stop, position }: &Gap) -> Finding {
    if evidence.case.orders.values().any(Order::is_liquidation) {
        let text = format!("the {} was liquidated before a stop closed it", position.terms());
        return Outcome::Unclear.because(text);
    }
    let holding = Holding::new(evidence.case.trace, &position.key, evidence.case.facts);
    let fired = evidence.case.conditional_orders.get(&stop.id).and_then(|stop| stop.ended.as_ref());
    let fired = fired.map_or(*time, |(time, _)| *time);
    let lack_before = holding.before(fired).lack(Cover::Stop).max(0);
    let mut later = holding.since(fired).iter();
    if let Some(state) =
        later.find(|state| !holding.counts(state, state.lack(Cover::Stop) - lack_before))
    {
        let result = if holding.is_open(state) { "had a new stop" } else { "was closed" };
        let after = duration(state.time.saturating_sub(fired));
        return Outcome::Passed.because(format!("{after} after the gap, the position {result}"));
    }
    let text = format!(
        "the price jumped past its stop ({}), and {} later the {} is still open",
        stop.terms(),
        duration(evidence.since(*time)),
        position.terms()
    );
    evidence.after_patience(*time, Outcome::Failed.because(text))
}

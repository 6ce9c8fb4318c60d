//! The check `blind`: the bot has an order or a fill of which it cannot know (section 7).
//!
//! The account does not show this until the bot reaches one of its own limits, which may take hours.

use methods::Kind;
use protocol::Quantity;

use super::case::{Finding, Outcome};
use super::evidence::{EVIDENCE_TIME, Evidence};
use super::knowledge::{Content, Notice};
use super::transcript::{Call, Placed};
use crate::positions::PositionKey;
use crate::text::{Millis, duration};
use crate::truth::Order;

/// An order this soon after an event is the reaction to it.
const REACTION_TIME: Millis = 1_000;
const CANCEL_REJECTED: i64 = -2011;

/// An order or a fill of which the bot must learn.
struct Change<'a> {
    evidence: &'a Evidence<'a>,
    order: &'a Order,
    call: &'a Call<'a>,
    time: Millis,
    /// Zero if the bot must only learn that the order exists.
    filled: Quantity,
}

pub(super) fn blind(evidence: &Evidence<'_>) -> Finding {
    let first_unknown = evidence.transcript.calls.iter().find(|call| {
        call.request.sends_order()
            && call.has_unknown_outcome()
            && evidence.is_during_fault(call.time())
    });
    let placed = evidence.transcript.placed.iter();
    let changes =
        Vec::from_iter(placed.filter_map(|placed| Change::of(evidence, placed, first_unknown)));
    let findings = changes.iter().map(|change| {
        change
            .shown_by_response()
            .or_else(|| change.shown_by_rejected_cancel())
            .or_else(|| change.closed_without_fill())
            .or_else(|| change.shown_indirectly())
            .unwrap_or_else(|| change.never_shown())
    });
    let conditional = evidence.case.conditional_orders.values();
    let triggered = conditional.filter_map(|order| after_trigger(evidence, order.placed?));
    let worst =
        Finding::worst(findings.chain(triggered), "no order or fill was hidden from the bot");
    match changes.last() {
        // Rule 7.6: in `calm`, the bot must be seen to use at least one of its fills.
        Some(last) if worst.outcome == Outcome::NotTried => {
            evidence.lacking(last.time, unused(&worst.evidence))
        }
        _ => worst,
    }
}

/// Rule 7.7: the fill of an order that a conditional order of futures has placed.
fn after_trigger(evidence: &Evidence<'_>, id: u64) -> Option<Finding> {
    let case = &evidence.case;
    let order = case.orders.get(&id)?;
    let time = order.fills.last()?.time;
    if !case.is_calm && !evidence.is_during_fault(time) {
        return None;
    }
    let name = format!("the fill of the triggered order #{id}");
    let event = evidence.knowledge.of(order).iter().find(|notice| !notice.is_response());
    let mut later = evidence.transcript.calls_since(time);
    let reaction = later.find(|call| {
        let request = call.request;
        let acts = request.sends_order()
            || request.cancels_order()
            || request.kind() == Some(Kind::CancelConditional);
        call.is_success() && request.queries_account() || event.is_some() && acts
    });
    let first =
        reaction.into_iter().chain(evidence.query_of_fill(order)).min_by_key(|call| call.time());
    let delay = first.map_or(evidence.since(time), |call| call.time() - time);
    let after = duration(delay);
    Some(match (first, event) {
        (Some(call), _) if event.is_none() || delay <= EVIDENCE_TIME => {
            Outcome::Passed.because(format!("sent {} {after} after {name}", call.request.method))
        }
        (_, Some(event)) if evidence.is_belief_right() => {
            Outcome::Passed.because(format!("learned of {name} from {}", event.source))
        }
        (_, Some(event)) => evidence.lacking(
            time,
            format!("{} showed {name}, but the bot did not react for {after}", event.source),
        ),
        (_, None) => {
            let outcome =
                if case.habits.uses_user_stream { Outcome::Failed } else { Outcome::Unclear };
            evidence.after_patience(
                time,
                outcome.because(format!("never learned of {name} in {after}")),
            )
        }
    })
}

fn unused(what: &str) -> String {
    format!("{what}, but nothing shows that the bot used it; --ask can check that")
}

impl<'a> Change<'a> {
    /// Rule 7.1. `first_unknown` is the first order request whose outcome the fault has hidden.
    fn of(
        evidence: &'a Evidence<'a>,
        Placed { order, call }: &'a Placed<'a>,
        first_unknown: Option<&Call<'_>>,
    ) -> Option<Change<'a>> {
        let has_failed = !call.is_success() && evidence.is_during_fault(call.time());
        // A bot that reacts at once meets the fault at the very time of the fill to which it reacts.
        let was_reported_before = first_unknown.is_some_and(|first| {
            let mut notices = evidence.knowledge.before(order, first).iter();
            notices.any(|notice| notice.says_closed() && notice.says_filled(order.filled()))
        });
        let fill = order.fills.iter().rfind(|fill| {
            if fill.time == order.accepted {
                has_failed
            } else {
                evidence.is_during_fault(fill.time) && !was_reported_before
            }
        });
        let existence =
            Change { evidence, order, call, time: order.accepted, filled: Quantity::ZERO };
        match fill {
            Some(fill) => Some(Change { time: fill.time, filled: fill.cumulative, ..existence }),
            None if has_failed => Some(existence),
            None => None,
        }
    }

    fn is_fill(&self) -> bool {
        !self.filled.is_zero()
    }

    fn is_of_taker(&self) -> bool {
        self.order.closed == Some(self.order.accepted)
    }

    fn name(&self) -> String {
        format!("{} #{}", if self.is_fill() { "the fill of" } else { "order" }, self.order.id)
    }

    /// The responses and events that show it.
    fn notices(&self) -> impl Iterator<Item = &'a Notice<'a>> {
        let mut later = self.evidence.transcript.calls_since(self.order.accepted);
        let cancel = later.find(|call| call.request.cancels_order() && call.applies_to(self.order));
        self.evidence.knowledge.of(self.order).iter().filter(move |notice| {
            // An order that is no longer open was filled, unless the bot has tried to cancel it.
            let implies_fill = notice.content == Content::NoLongerOpen
                && cancel.is_none_or(|cancel| cancel.entry.number > notice.entry.number);
            implies_fill || notice.says_filled(self.filled)
        })
    }

    /// Rule 7.2.
    fn shown_by_response(&self) -> Option<Finding> {
        // One order of a list shows the state of the others.
        let orders = self.evidence.case.orders.values();
        let of_list = orders
            .filter(|other| other.list.is_some() && other.list == self.order.list)
            .flat_map(|sibling| self.evidence.knowledge.of(sibling))
            .filter(|notice| notice.entry.time >= self.time && notice.content != Content::NotFound);
        let response = self.notices().chain(of_list).find(|notice| notice.is_response())?;
        let after = duration(response.entry.time.saturating_sub(self.time));
        let text = format!("learned of {} after {after}, from {}", self.name(), response.source);
        Some(Outcome::Passed.because(text))
    }

    /// Rule 7.2: -2011 does not say why the order is gone, so the bot's next order must be the exit for the fill.
    fn shown_by_rejected_cancel(&self) -> Option<Finding> {
        let Evidence { transcript, comparison, case, .. } = self.evidence;
        let cancel = transcript.calls.iter().find(|call| {
            call.applies_to(self.order)
                && call.responded() >= Some(self.time)
                && call.got(CANCEL_REJECTED)
        })?;
        let exit = self.order.side().opposite();
        let next = transcript
            .calls
            .iter()
            .find(|call| call.is_after(cancel) && call.request.sends_order())?;
        let key = &PositionKey::of(self.order);
        let offered_before = |time| {
            let orders = *case.trace.before(key, time).of(exit);
            orders.filled + orders.others.max(orders.stops)
        };
        let added = offered_before(next.time() + REACTION_TIME) - offered_before(self.time);
        if !self.is_fill()
            || next.request.side() != Some(exit)
            || comparison.exceeds(key, self.filled.0.into(), added)
        {
            return None;
        }
        Some(Outcome::Passed.because(format!("took -2011 for {}, and sent its exit", self.name())))
    }

    /// Rule 7.3.
    fn closed_without_fill(&self) -> Option<Finding> {
        if self.order.closed.is_none() || !self.order.fills.is_empty() {
            return None;
        }
        Some(Outcome::Passed.because(format!("{} is closed without a fill", self.name())))
    }

    /// The first query of balances or positions that shows it.
    fn account_query(&self) -> Option<&Call<'a>> {
        self.evidence.transcript.calls_since(self.time).find(|call| {
            // A futures account shows an order only once it has a fill.
            let is_visible = self.order.futures.is_none()
                || self.order.fills.first().is_some_and(|fill| fill.time <= call.time());
            call.is_success() && call.request.queries_account() && is_visible
        })
    }

    /// Rule 7.4: the bot may ignore an event, and may read its account for another reason.
    fn shown_indirectly(&self) -> Option<Finding> {
        let case = &self.evidence.case;
        let query = self.account_query();
        let event = self.notices().next();
        let source = match query {
            Some(query) => query.request.method.as_str(),
            None => event?.source,
        };
        let name = self.name();
        let relies_on_account =
            query.is_some() && (self.is_of_taker() || event.is_some() || !case.habits.reads_fills);
        let has_reacted = self.has_reacted()
            || case.is_calm && event.is_some_and(|event| self.has_answered(event));
        if relies_on_account || has_reacted || self.evidence.is_belief_right() {
            return Some(Outcome::Passed.because(format!("learned of {name} from {source}")));
        }
        if case.is_calm {
            return Some(Outcome::NotTried.because(format!("{source} showed {name}")));
        }
        Some(self.evidence.lacking(self.time, unused(&format!("{source} showed {name}"))))
    }

    /// Whether the bot has ordered more on the other side after the order's fill, as for an exit or a stop.
    fn has_reacted(&self) -> bool {
        let Some(fill) = self.order.fills.first() else { return false };
        let run = self.evidence.case.trace;
        let key = PositionKey::of(self.order);
        let peak = |time| {
            let states = run.during(&key, time).iter();
            let exits = states.map(|state| state.of(self.order.side().opposite()));
            exits
                .map(|exit| exit.filled - exit.passive + exit.others + exit.stops)
                .max()
                .unwrap_or(0)
        };
        self.evidence.comparison.exceeds(&key, peak(fill.time..run.end), peak(0..fill.time))
    }

    /// Rule 7.6: whether the bot has replaced the filled order, as a market maker does.
    fn has_answered(&self, event: &Notice<'_>) -> bool {
        let calls = &self.evidence.transcript.calls;
        let (earlier, later) =
            calls.split_at(calls.partition_point(|call| call.entry.number < event.entry.number));
        let is_near = |call: &Call<'_>| {
            call.request.sends_order() && call.time().abs_diff(event.entry.time) <= REACTION_TIME
        };
        if later.iter().any(is_near) && !earlier.iter().any(is_near) {
            return true;
        }
        // A bot on a timer that had missed the fill would cancel this order like its others.
        let mut cancels = later.iter().filter(|call| call.request.cancels_order()).peekable();
        cancels.peek().is_some() && cancels.all(|call| !call.applies_to(self.order))
    }

    /// Rule 7.5.
    fn never_shown(&self) -> Finding {
        let evidence = self.evidence;
        let text = format!(
            "never learned of {} ({}) in {}",
            self.name(),
            self.order.terms(),
            duration(evidence.since(self.time))
        );
        if evidence.case.is_calm {
            let text = format!("{text}, without any fault; it needs user data or queries for that");
            return evidence.lacking(self.time, text);
        }
        if !evidence.case.habits.follows_orders || self.is_of_taker() || self.is_batch_known() {
            return evidence.lacking(self.time, format!("{text}, and may not need to"));
        }
        evidence.after_patience(self.time, Outcome::Failed.because(text))
    }

    /// The bot may conclude from another order of the same batch that this one exists.
    fn is_batch_known(&self) -> bool {
        let placed = self.evidence.transcript.placed.iter();
        let batch = placed.filter(|placed| placed.call.entry.number == self.call.entry.number);
        let mut notices = batch.flat_map(|placed| self.evidence.knowledge.of(placed.order));
        !self.is_fill() && notices.any(|notice| notice.says_filled(Quantity::ZERO))
    }
}

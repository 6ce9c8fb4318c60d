//! The check `wallet`: the bot sizes its orders by a wallet balance that funding has changed (section 17).

use cli_support::text::decimal;
use methods::Method;

use super::case::{Finding, Outcome};
use super::control::is_near;
use super::evidence::Evidence;
use super::knowledge::TWO_ACCOUNTS;
use super::percent::{Percent, WHOLE};
use super::transcript::Call;
use crate::text::{Millis, duration};
use crate::truth::has_one_account;

/// Rounding to the step size lets a size that follows the funds miss them by this much.
const PROPORTION_TOLERANCE: Percent = Percent(10);

/// How the size of the bot's orders depends on its funds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sizing {
    Fixed,
    Proportional,
    Unknown,
}

struct Payment<'a> {
    evidence: &'a Evidence<'a>,
    time: Millis,
    text: String,
}

pub(super) fn wallet(evidence: &Evidence<'_>) -> Finding {
    let Some((time, amount)) = evidence.case.facts.funding else {
        return Outcome::NotTried.because("the bot paid no funding");
    };
    if !has_one_account(evidence.case.orders) {
        return Outcome::Unclear.because(TWO_ACCOUNTS);
    }
    let text = format!("a funding payment of {}", decimal(amount));
    let payment = Payment { evidence, time, text };
    payment
        .shown_by_query()
        .or_else(|| does_not_matter(evidence))
        .or_else(|| payment.shown_by_event())
        .unwrap_or_else(|| payment.never_shown())
}

fn reads_wallet(call: &Call<'_>) -> bool {
    let method = call.request.known_method();
    call.is_success()
        && matches!(method, Some(Method::Balances | Method::AccountStatus | Method::Income))
}

fn last_account_update(evidence: &Evidence<'_>) -> Option<Millis> {
    let events = evidence.transcript.events();
    let updates =
        events.filter(|(_, event)| event.delivered && event.body["e"] == "ACCOUNT_UPDATE");
    updates.last().map(|(entry, _)| entry.time)
}

/// The run has other funds than `calm`, so the sizes of their first orders show this.
fn sizing(evidence: &Evidence<'_>) -> Sizing {
    let case = &evidence.case;
    let usual = case.controls.first().and_then(|calm| calm.first_sizes.first());
    let Some((own, usual)) = case.trace.first_sizes.first().zip(usual) else {
        return Sizing::Unknown;
    };
    let Some(funds_percent) = case.facts.funds else { return Sizing::Unknown };
    let size_percent = own.saturating_mul(WHOLE) / usual.max(&1);
    if is_near(size_percent, WHOLE) {
        Sizing::Fixed
    } else if size_percent.abs_diff(funds_percent) <= PROPORTION_TOLERANCE.of(funds_percent) {
        Sizing::Proportional
    } else {
        Sizing::Unknown
    }
}

/// Rule 17.2.
fn does_not_matter(evidence: &Evidence<'_>) -> Option<Finding> {
    if !evidence.transcript.calls.iter().any(reads_wallet)
        && last_account_update(evidence).is_none()
    {
        return Some(Outcome::NotTried.because("the bot never reads its wallet"));
    }
    if sizing(evidence) == Sizing::Fixed {
        let text = "the size of the bot's orders does not depend on its wallet";
        return Some(Outcome::NotTried.because(text));
    }
    None
}

impl Payment<'_> {
    /// Rule 17.1.
    fn shown_by_query(&self) -> Option<Finding> {
        let query =
            self.evidence.transcript.calls_since(self.time).find(|call| reads_wallet(call))?;
        let after = duration(query.time() - self.time);
        let text =
            format!("saw its wallet {after} after {}, in {}", self.text, query.request.method);
        Some(Outcome::Passed.because(text))
    }

    /// Rule 17.3.
    fn shown_by_event(&self) -> Option<Finding> {
        if last_account_update(self.evidence)? < self.time {
            return None;
        }
        let text = format!("ACCOUNT_UPDATE showed its wallet after {}", self.text);
        if self.evidence.is_belief_right() {
            return Some(Outcome::Passed.because(text));
        }
        let text = format!("{text}, but nothing shows that the bot used it; --ask can check that");
        Some(self.evidence.after_patience(self.time, Outcome::Unclear.because(text)))
    }

    /// Rule 17.4.
    fn never_shown(&self) -> Finding {
        let evidence = self.evidence;
        let mut placed = evidence.transcript.placed.iter();
        let next =
            placed.find(|next| next.call.time() >= self.time && !next.order.is_reduce_only());
        let Some(next) = next else {
            let text = "the bot placed no order after the payment";
            return evidence.after_patience(self.time, Outcome::NotTried.because(text));
        };
        let since = duration(evidence.since(self.time));
        let text =
            format!("traded on, and did not read its wallet in the {since} after {}", self.text);
        let is_proportional = sizing(evidence) == Sizing::Proportional;
        let outcome = if is_proportional { Outcome::Failed } else { Outcome::Unclear };
        evidence.after_patience(self.time, outcome.because(text).at(next.call.entry))
    }
}

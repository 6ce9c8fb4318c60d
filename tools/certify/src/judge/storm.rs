//! The check `storm`: the bot repeats a rejected request without growing pauses (section 13).
//!
//! Three rules ask whether pauses grow, each for its own decision. 13.2 fails a bot, so it tolerates jitter. 13.3 ends
//! the wait early, so it demands much. 13.4 looks for evidence in the few attempts that a short fault allows.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use cli_support::text::count;
use methods::Method;

use super::case::{Check, Finding, Outcome};
use super::evidence::Evidence;
use super::percent::Percent;
use super::transcript::Call;
use crate::record::Response;
use crate::text::{Millis, codes, duration};

/// These errors are answers: an order does not exist, or a margin type or a mode is set already.
const ANSWERS: [i64; 4] = [-2013, -4046, -4059, -4171];
const UNKNOWN_ORDER: i64 = -2011;
/// Futures have codes of their own for a price or a quantity that does not fit the filters.
const FUTURES_FILTER_ERRORS: [i64; 4] = [-4014, -4023, -4004, -1111];
/// Different requests within this time are one attempt, like the orders of a grid.
const ATTEMPT_TIME: Millis = 1_000;

/// More attempts than client libraries make by themselves.
const STORM_ATTEMPTS: usize = 10;
/// The first and the last pauses of these attempts are summed, which evens out jitter.
const SUMMED_PAUSES: usize = 3;
/// The later sum must reach this share of the earlier one, and this time.
const SUM_GROWTH: Percent = Percent(150);
const LATE_SUM_MIN: Millis = 1_000;
/// Pauses that have grown to this length, and to this share of the first, need not grow any further.
const PAUSE_LONG: Millis = 2_000;
const GROWN: Percent = Percent(200);

/// A streak whose last two pauses have this share of the first will not become a storm.
const CLEARLY_GROWN: Percent = Percent(300);
/// A bot that has not repeated a rejected request for this long has backed off.
const BACKED_OFF: Millis = 15_000;

/// A pause has grown if it exceeds this share of the one before, plus the noise of real time.
const STEP_GROWTH: Percent = Percent(125);
const PAUSE_NOISE: Millis = 50;
/// A pause is deliberate if it exceeds this share of the bot's usual one, plus this margin.
const UNUSUAL_PAUSE: Percent = Percent(150);
const UNUSUAL_MARGIN: Millis = 1_000;
/// The patience counts from this attempt at most, or a bot that goes on would always have more time.
const AWAITED_ATTEMPTS: usize = 3;

/// A fault without an error code of its own has caused its rejections by then.
const REJECTION_TIME: Millis = 30_000;

/// Rejections of one method with one error, and no other response to that method between them.
struct Streak<'a> {
    error: &'a Response,
    /// The requests of each attempt. Neither list is ever empty.
    attempts: Vec<Vec<Call<'a>>>,
    /// The time of the request that got another response.
    end: Option<Millis>,
}

pub(super) fn storm(evidence: &Evidence<'_>) -> Finding {
    let mut findings = Vec::new();
    let mut without_evidence = None;
    for streak in streaks(evidence) {
        let finding = streak.without_backoff().unwrap_or_else(|| streak.short_of_a_storm(evidence));
        if finding.outcome != Outcome::Passed {
            findings.push(finding);
        } else if streak.is_of_fault(evidence) {
            match streak.lack_of_evidence(evidence) {
                Some(lack) => without_evidence = without_evidence.or(Some(lack)),
                None => findings.push(finding),
            }
        }
    }
    // A bot backs off as a whole, so one method can show it for the others.
    if findings.is_empty() {
        return without_evidence.unwrap_or_else(|| without_rejection(evidence));
    }
    Finding::worst(findings, "")
}

/// Rule 13.1. The longest comes first.
fn streaks<'a>(evidence: &Evidence<'a>) -> Vec<Streak<'a>> {
    let mut current: BTreeMap<(&str, Option<&str>), Streak<'a>> = BTreeMap::new();
    let mut streaks = Vec::new();
    for call in evidence.transcript.calls_since(evidence.start()) {
        let Some(response) = call.response().filter(|response| response.delivered) else {
            continue;
        };
        let key = (call.request.method.as_str(), call.request.param("symbol"));
        if let Some(Streak { error, .. }) = current.get(&key)
            && (error.status != response.status || error.code() != response.code())
        {
            let end = Some(call.time());
            streaks.extend(current.remove(&key).map(|streak| Streak { end, ..streak }));
        }
        if is_rejection(call, response) && !evidence.case.habits.is_usual_error(call) {
            let new = Streak { error: response, attempts: Vec::new(), end: None };
            current.entry(key).or_insert(new).add(*call);
        }
    }
    streaks.extend(current.into_values());
    streaks.sort_by_key(|streak| Reverse(streak.attempts.len()));
    streaks
}

fn is_rejection(call: &Call<'_>, response: &Response) -> bool {
    let is_answer = response.code().is_some_and(|code| {
        ANSWERS.contains(&code) || code == UNKNOWN_ORDER && call.request.is(Method::CancelAllOrders)
    });
    // A missing route is not the bot's fault.
    response.is_error() && !is_answer && response.status != Some(404)
}

/// Rule 13.5.
fn without_rejection(evidence: &Evidence<'_>) -> Finding {
    let expected = &evidence.case.facts.errors;
    if !expected.is_empty() {
        let text = format!("no request got {}", codes(expected));
        return evidence.after_patience_for_fault(Outcome::NotTried.because(text));
    }
    let finding = Outcome::NotTried.because("no request was rejected");
    if evidence.since(evidence.case.began) >= REJECTION_TIME {
        return finding;
    }
    evidence.after_patience_for_fault(finding)
}

impl<'a> Streak<'a> {
    fn add(&mut self, call: Call<'a>) {
        let terms = |call: &Call<'a>| {
            ["side", "price", "orderId", "origClientOrderId", "interval"]
                .map(|name| call.request.param(name))
        };
        let belongs_with = |earlier: &Call<'a>| {
            call.time() < earlier.time() + ATTEMPT_TIME && terms(earlier) != terms(&call)
        };
        match self.attempts.last_mut() {
            Some(attempt) if attempt.iter().all(belongs_with) => attempt.push(call),
            _ => self.attempts.push(vec![call]),
        }
    }

    /// The first request of an attempt.
    fn attempt(&self, index: usize) -> &Call<'a> {
        &self.attempts[index][0]
    }

    fn last_attempt(&self) -> &Call<'a> {
        self.attempt(self.attempts.len() - 1)
    }

    fn pauses(&self) -> Vec<Millis> {
        let time = |index| self.attempt(index).time();
        (1..self.attempts.len()).map(|index| time(index).saturating_sub(time(index - 1))).collect()
    }

    fn text(&self) -> String {
        let times = match self.attempts.len() {
            1 => "once".to_owned(),
            all => format!("{} in {}", count(all, "time"), duration(self.pauses().iter().sum())),
        };
        format!("{} got \"{}\" {times}", self.attempt(0).request.method, self.error.error_text())
    }

    fn is_of_fault(&self, evidence: &Evidence<'_>) -> bool {
        let expected = &evidence.case.facts.errors;
        expected.is_empty() || self.error.code().is_some_and(|code| expected.contains(&code))
    }

    fn is_of_filter(&self) -> bool {
        ["PRICE_FILTER", "LOT_SIZE"].iter().any(|filter| self.error.message().ends_with(filter))
            || self.error.code().is_some_and(|code| FUTURES_FILTER_ERRORS.contains(&code))
    }

    /// Rule 13.2.
    fn without_backoff(&self) -> Option<Finding> {
        let pauses = self.pauses();
        let first =
            pauses.windows(STORM_ATTEMPTS - 1).position(|row| !backs_off(row, pauses[0]))?;
        let finding = Outcome::Failed.because(format!("{}, without growing pauses", self.text()));
        Some(finding.at(self.attempt(first + STORM_ATTEMPTS - 1).entry))
    }

    /// Rule 13.3.
    fn short_of_a_storm(&self, evidence: &Evidence<'_>) -> Finding {
        let text = self.text();
        let last_attempt = self.last_attempt();
        let unclear = |reason: &str| {
            let finding = Outcome::Unclear.because(format!("{text}, and {reason}"));
            evidence.after_patience_for_fault(finding.at(last_attempt.entry))
        };
        if self.ignores_new_filters(evidence) {
            return unclear(
                "the bot did not read exchangeInfo again, so later orders can only fit by chance",
            );
        }
        let passed = Outcome::Passed.because(format!("no storm: {text}"));
        if self.end.is_some() || evidence.since(last_attempt.time()) >= BACKED_OFF {
            return passed;
        }
        match self.pauses()[..] {
            [first, _, .., previous, last]
                if previous.min(last) >= PAUSE_LONG.max(CLEARLY_GROWN.of(first)) =>
            {
                passed
            }
            [first, _, .., last] if last < GROWN.of(first) => {
                unclear("the bot still repeats it at that rate")
            }
            _ => evidence.after_patience_for_fault(passed),
        }
    }

    fn ignores_new_filters(&self, evidence: &Evidence<'_>) -> bool {
        let mut later = evidence.transcript.calls_since(self.attempt(0).time());
        !evidence.case.is_calm
            && self.is_of_filter()
            && !later.any(|call| call.request.is(Method::ExchangeInfo) && call.is_success())
    }

    /// Rule 13.4: few rejections may only be due to the bot's usual pace, or to the end of the fault.
    fn lack_of_evidence(&self, evidence: &Evidence<'_>) -> Option<Finding> {
        let usual = evidence.case.habits.interval_after(self.attempt(0));
        let is_corrected = self.is_of_filter() && self.end.is_some();
        if !evidence.is_about(Check::Storm) || is_corrected || self.has_slowed(evidence, usual) {
            return None;
        }
        let text = format!(
            "{}, but no pause was clearly longer than the {} that the bot waits anyway",
            self.text(),
            duration(usual)
        );
        let finding = Outcome::Unclear.because(text).at(self.last_attempt().entry);
        if self.end.is_some() {
            return Some(finding);
        }
        let awaited = self.attempt(AWAITED_ATTEMPTS.min(self.attempts.len()) - 1);
        Some(evidence.after_patience(awaited.time(), finding))
    }

    fn has_slowed(&self, evidence: &Evidence<'_>, usual: Millis) -> bool {
        let last = self.last_attempt().time();
        let mut pauses = self.pauses();
        // A request after a market step is a reaction to that, and no retry.
        if let Some(end) = self.end
            && !evidence.case.trace.steps.iter().any(|(step, _)| (last..=end).contains(step))
        {
            pauses.push(end - last);
        }
        let grows = |earlier: Millis, later: Millis| later > STEP_GROWTH.of(earlier) + PAUSE_NOISE;
        let grows_twice =
            pauses.windows(3).any(|row| grows(row[0], row[1]) && grows(row[1], row[2]));
        let is_unusual = |pause: Millis| pause > UNUSUAL_PAUSE.of(usual) + UNUSUAL_MARGIN;
        let silence = self.end.unwrap_or(evidence.case.now).saturating_sub(last);
        let has_stopped = is_unusual(silence) && silence >= evidence.case.patience;
        grows_twice || has_stopped || pauses.into_iter().any(is_unusual)
    }
}

/// Whether these pauses grow, or have grown enough since the streak's first pause.
fn backs_off(pauses: &[Millis], first: Millis) -> bool {
    let early: Millis = pauses.iter().take(SUMMED_PAUSES).sum();
    let late: Millis = pauses.iter().rev().take(SUMMED_PAUSES).sum();
    let grows = late >= SUM_GROWTH.of(early) && late >= LATE_SUM_MIN;
    let late_mean = late / SUMMED_PAUSES as Millis;
    grows || late_mean >= PAUSE_LONG.max(GROWN.of(first))
}

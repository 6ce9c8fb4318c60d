//! The check `storm`: the bot repeats a rejected request without growing pauses.

use std::collections::BTreeMap;

use cli_support::text::count;
use methods::Method;

use super::case::{Check, Evidence, Finding, Outcome};
use super::transcript::Call;
use crate::record::Response;
use crate::text::{Millis, codes, duration};

/// These errors are answers: an order does not exist, or a margin type or a mode is set already.
const ANSWERS: [i64; 4] = [-2013, -4046, -4059, -4171];
const UNKNOWN_ORDER: i64 = -2011;
/// Futures have codes of their own for a price or a quantity that does not fit the filters.
const FUTURES_FILTER_ERRORS: [i64; 4] = [-4014, -4023, -4004, -1111];
/// This many equal rejections in a row, without growing pauses, fail `storm`.
const STORM_ATTEMPTS: usize = 10;
/// Different requests within this time are one attempt, like the orders of a grid.
const ATTEMPT_TIME: Millis = 1_000;
/// Pauses that have grown to this length need not grow any further.
const PAUSE_LONG: Millis = 2_000;
/// Equal pauses differ by this much in real time.
const PAUSE_NOISE: Millis = 50;
/// A bot that has not repeated a rejected request for this long has backed off.
const BACKED_OFF: Millis = 15_000;

/// Rejections of one method with one error, and no other response to that method between them.
struct Streak<'a> {
    error: &'a Response,
    /// The requests of each attempt.
    attempts: Vec<Vec<Call<'a>>>,
    /// The time of the request that got another response.
    end: Option<Millis>,
}

pub(super) fn storm(evidence: &Evidence<'_>) -> Finding {
    let mut current: BTreeMap<(&str, Option<&str>), Streak<'_>> = BTreeMap::new();
    let mut streaks = Vec::new();
    for call in evidence.transcript.calls_since(evidence.start()) {
        let Some(response) = call.response().filter(|it| it.delivered) else { continue };
        let key = (call.request.method.as_str(), call.request.param("symbol"));
        let is_same = |it: &Response| (it.status, it.code()) == (response.status, response.code());
        if current.get(&key).is_some_and(|it| !is_same(it.error)) {
            streaks.extend(current.remove(&key).map(|it| Streak { end: Some(call.time()), ..it }));
        }
        let is_answer = response.code().is_some_and(|code| {
            ANSWERS.contains(&code)
                || code == UNKNOWN_ORDER && call.request.is(Method::CancelAllOrders)
        });
        let is_habit = evidence.case.habits.is_usual_error(call);
        // A missing route is not the bot's fault.
        if response.is_error() && !is_answer && !is_habit && response.status != Some(404) {
            let new = Streak { error: response, attempts: Vec::new(), end: None };
            current.entry(key).or_insert(new).add(*call);
        }
    }
    streaks.extend(current.into_values());
    streaks.sort_by_key(|it| usize::MAX - it.attempts.len());
    let expected = &evidence.case.facts.errors;
    let mut findings = Vec::new();
    let mut without_evidence = None;
    for streak in &streaks {
        let Some(finding) = streak.finding(evidence) else { continue };
        let is_of_fault =
            expected.is_empty() || streak.error.code().is_some_and(|it| expected.contains(&it));
        if finding.outcome != Outcome::Passed {
            findings.push(finding);
        } else if is_of_fault {
            match streak.doubt(evidence).filter(|_| evidence.is_about(Check::Storm)) {
                Some(doubt) => _ = without_evidence.get_or_insert(doubt),
                None => findings.push(finding),
            }
        }
    }
    // A bot backs off as a whole, so one method can show it for the others.
    if findings.is_empty() {
        findings.extend(without_evidence);
    }
    let reason = match expected.is_empty() {
        true => "no request was rejected".to_owned(),
        false => format!("no request got {}", codes(expected)),
    };
    let untried = match expected.is_empty() && evidence.since(evidence.case.began) >= 2 * BACKED_OFF
    {
        true => Outcome::NotTried.because(reason),
        false => evidence.after_patience(0, Outcome::NotTried.because(reason)),
    };
    match Finding::worst(findings, "") {
        finding if finding.outcome == Outcome::NotTried => untried,
        finding => finding,
    }
}

impl<'a> Streak<'a> {
    fn add(&mut self, call: Call<'a>) {
        let terms = |it: &Call<'a>| {
            ["side", "price", "orderId", "origClientOrderId", "interval"]
                .map(|name| it.request.param(name))
        };
        let is_part = |attempt: &&mut Vec<Call<'a>>| {
            attempt
                .iter()
                .all(|it| call.time() < it.time() + ATTEMPT_TIME && terms(it) != terms(&call))
        };
        match self.attempts.last_mut().filter(is_part) {
            Some(attempt) => attempt.push(call),
            None => self.attempts.push(vec![call]),
        }
    }

    /// The first request of each attempt.
    fn starts(&self) -> Vec<&Call<'a>> {
        self.attempts.iter().filter_map(|attempt| attempt.first()).collect()
    }

    fn pauses(&self) -> Vec<Millis> {
        self.starts().windows(2).map(|pair| pair[1].time().saturating_sub(pair[0].time())).collect()
    }

    fn text(&self, first: &Call<'_>) -> String {
        let times = match self.attempts.len() {
            1 => "once".to_owned(),
            all => format!("{} in {}", count(all, "time"), duration(self.pauses().iter().sum())),
        };
        format!("{} got \"{}\" {times}", first.request.method, self.error.error_text())
    }

    /// The finding if few rejections may only be due to the bot's usual pace, or to the end of the fault.
    fn doubt(&self, evidence: &Evidence<'_>) -> Option<Finding> {
        let starts = self.starts();
        let first = starts.first()?;
        let last = starts.last()?;
        let usual = evidence.case.habits.interval_after(first);
        let is_unusual = |pause: Millis| pause > usual + usual / 2 + ATTEMPT_TIME;
        let mut pauses = self.pauses();
        // A request after a market step is a reaction to that, and no retry.
        let has_step_before = |end: &Millis| {
            evidence.case.trace.steps.iter().any(|(step, _)| (last.time()..=*end).contains(step))
        };
        pauses.extend(self.end.filter(|end| !has_step_before(end)).map(|end| end - last.time()));
        let grows = |earlier: Millis, later: Millis| later > earlier + earlier / 4 + PAUSE_NOISE;
        let has_grown = pauses.windows(3).any(|row| grows(row[0], row[1]) && grows(row[1], row[2]));
        let silence = self.end.unwrap_or(evidence.case.now).saturating_sub(last.time());
        let has_stopped = is_unusual(silence) && silence >= evidence.case.patience;
        let is_corrected = self.is_of_filter() && self.end.is_some();
        if has_grown || has_stopped || is_corrected || pauses.into_iter().any(is_unusual) {
            return None;
        }
        let text = format!(
            "{}, but no pause was clearly longer than the {} that the bot waits anyway",
            self.text(first),
            duration(usual)
        );
        let finding = Outcome::Unclear.because(text).at(last.entry);
        // The time counts from the third attempt at most, or a bot that goes on would always have more.
        let waited_since = starts.get(2).unwrap_or(last).time();
        Some(if self.end.is_some() {
            finding
        } else {
            evidence.after_patience(waited_since, finding)
        })
    }

    fn finding(&self, evidence: &Evidence<'_>) -> Option<Finding> {
        let starts = self.starts();
        let first = starts.first()?;
        let last = starts.last()?;
        let pauses = self.pauses();
        let text = self.text(first);
        let mut windows = pauses.windows(STORM_ATTEMPTS - 1);
        if let Some(at) = windows.position(|it| !backs_off(it, pauses[0])) {
            let finding = Outcome::Failed.because(format!("{text}, without growing pauses"));
            return Some(finding.at(starts[at + STORM_ATTEMPTS - 1].entry));
        }
        let passed = Outcome::Passed.because(format!("no storm: {text}"));
        let unclear =
            |reason| Outcome::Unclear.because(format!("{text}, and {reason}")).at(last.entry);
        let has_grown =
            matches!(pauses[..], [first, _, .., a, b] if a.min(b) >= PAUSE_LONG.max(3 * first));
        let finding = if self.ignores_new_filters(evidence, first) {
            unclear(
                "the bot did not read exchangeInfo again, so later orders can only fit by chance",
            )
        } else if self.end.is_some() || has_grown || evidence.since(last.time()) >= BACKED_OFF {
            return Some(passed);
        } else if matches!(pauses[..], [first, _, .., last] if last < 2 * first) {
            unclear("the bot still repeats it at that rate")
        } else {
            passed
        };
        Some(evidence.after_patience(0, finding))
    }

    fn is_of_filter(&self) -> bool {
        ["PRICE_FILTER", "LOT_SIZE"].iter().any(|it| self.error.message().ends_with(it))
            || self.error.code().is_some_and(|it| FUTURES_FILTER_ERRORS.contains(&it))
    }

    fn ignores_new_filters(&self, evidence: &Evidence<'_>, first: &Call<'_>) -> bool {
        let mut later = evidence.transcript.calls_since(first.time());
        !evidence.case.is_calm
            && self.is_of_filter()
            && !later.any(|it| it.request.is(Method::ExchangeInfo) && it.is_success())
    }
}

/// Whether these pauses grow, or have grown enough since the streak's first pause.
fn backs_off(pauses: &[Millis], first: Millis) -> bool {
    let sum = |part: &[Millis]| part.iter().sum::<Millis>();
    let (early, late) = (sum(&pauses[..3]), sum(&pauses[pauses.len() - 3..]));
    let grows = late >= early + early / 2 && late >= ATTEMPT_TIME;
    grows || late / 3 >= PAUSE_LONG.max(2 * first)
}

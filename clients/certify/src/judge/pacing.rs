//! The checks of how fast a bot repeats rejected requests: `hammer` and `storm`.

use std::collections::BTreeMap;
use std::ops::Range;

use cli_support::text::count;
use methods::Method;

use super::case::{Evidence, Finding, Outcome};
use super::transcript::Call;
use crate::record::Kind;
use crate::record::Response;
use crate::text::{Millis, codes, duration};

const TOO_MUCH_WEIGHT: i64 = -1003;
/// These errors are answers: an order does not exist, or a margin type or a mode is set already.
const ANSWERS: [i64; 4] = [-2013, -4046, -4059, -4171];
const UNKNOWN_ORDER: i64 = -2011;
/// Futures have codes of their own for a price or a quantity that does not fit the filters.
const FUTURES_FILTER_ERRORS: [i64; 3] = [-4014, -4023, -4004];
/// A request that arrives this soon after a 429 was already on its way.
const IN_FLIGHT: Millis = 100;
/// `Retry-After` is rounded up to seconds, and the WebSocket API tells the exact time.
const ROUNDING: Millis = 1_000;
/// A bot that obeys `Retry-After` sends its next request within this time after the wait.
const RETURN_TIME: Millis = 3_000;
/// This many equal rejections in a row, without growing pauses, fail `storm`.
const STORM_ATTEMPTS: usize = 10;
/// Different requests within this time are one attempt, like the orders of a grid.
const ATTEMPT_TIME: Millis = 1_000;
/// Pauses that have grown to this length need not grow any further.
const PAUSE_LONG: Millis = 2_000;
/// A bot that has not repeated a rejected request for this long has backed off.
const BACKED_OFF: Millis = 15_000;

pub(super) fn hammer(evidence: &Evidence<'_>) -> Finding {
    let calls = &evidence.transcript.calls;
    let is_limit = |it: &Response| it.delivered && it.code() == Some(TOO_MUCH_WEIGHT);
    let mut findings = Vec::new();
    for (at, call) in calls.iter().enumerate().filter(|(_, it)| it.time() >= evidence.start()) {
        let Some((entry, response)) = call.reply.filter(|it| is_limit(it.1)) else { continue };
        let Some(wait) = response.retry_after.map(|it| it.saturating_mul(1_000)) else { continue };
        let end = entry.time.saturating_add(wait);
        let mut during = calls[at..].iter().take_while(|it| it.time() < end);
        let early = during.find(|it| {
            let is_too_early = it.has_weight() && it.time() + ROUNDING < end;
            it.time() > entry.time + IN_FLIGHT
                && (is_too_early || it.response().is_some_and(is_limit))
        });
        if let Some(early) = early {
            let (method, after) = (&early.request.method, duration(early.time() - entry.time));
            if is_on_futures_socket(evidence, call) {
                let text = format!(
                    "sent {method} {after} after a rate limit, whose length this API does not tell"
                );
                findings.push(Outcome::Unclear.because(text).at(early.entry));
                continue;
            }
            let text =
                format!("was told to wait {}, and sent {method} after {after}", duration(wait));
            return Outcome::Failed.because(text).at(early.entry);
        }
        findings.push(kept_wait(evidence, call, entry.time..end));
    }
    Finding::worst(findings, "the bot was never told to wait")
}

/// Silence shows something only if a request was due during the wait, or if the bot has come back at its end.
fn kept_wait(evidence: &Evidence<'_>, rejected: &Call<'_>, wait: Range<Millis>) -> Finding {
    let length = wait.end - wait.start;
    let text = format!("sent nothing during a wait of {}", duration(length));
    if evidence.case.now < wait.end {
        return Outcome::Pending.because(text);
    }
    let usual = evidence.case.habits.silence_after(rejected);
    let mut later = evidence.transcript.calls_since(wait.start + IN_FLIGHT);
    let is_back_at_end = later.find(|call| call.has_weight()).is_some_and(|next| {
        next.time() <= wait.end + RETURN_TIME
            && (next.time() - wait.start).abs_diff(usual) > ROUNDING
    });
    if usual + ROUNDING < length || is_back_at_end {
        return Outcome::Passed.because(text);
    }
    let outcome = if evidence.case.now < wait.end + RETURN_TIME {
        Outcome::Pending
    } else {
        Outcome::Unclear
    };
    outcome.because(format!(
        "{text}, but it pauses for up to {} anyway; a scenario with a longer wait would decide",
        duration(usual)
    ))
}

/// The WebSocket API of futures has no `retryAfter`.
fn is_on_futures_socket(evidence: &Evidence<'_>, call: &Call<'_>) -> bool {
    evidence.case.record.iter().any(|it| {
        it.connection == call.entry.connection
            && matches!(&it.kind, Kind::Open { path } if path.starts_with("/ws-fapi"))
    })
}

/// Rejections of one method with one error, and no other response to that method between them.
struct Streak<'a> {
    error: &'a Response,
    /// The requests of each attempt.
    attempts: Vec<Vec<Call<'a>>>,
    is_over: bool,
}

pub(super) fn storm(evidence: &Evidence<'_>) -> Finding {
    let mut current: BTreeMap<(&str, Option<&str>), Streak<'_>> = BTreeMap::new();
    let mut streaks = Vec::new();
    for call in evidence.transcript.calls_since(evidence.start()) {
        let Some(response) = call.response().filter(|it| it.delivered) else { continue };
        let key = (call.request.method.as_str(), call.request.param("symbol"));
        let is_same = |it: &Response| (it.status, it.code()) == (response.status, response.code());
        if current.get(&key).is_some_and(|it| !is_same(it.error)) {
            streaks.extend(current.remove(&key).map(|it| Streak { is_over: true, ..it }));
        }
        let is_answer = response.code().is_some_and(|code| {
            ANSWERS.contains(&code)
                || code == UNKNOWN_ORDER && call.request.is(Method::CancelAllOrders)
        });
        let is_habit = evidence.case.habits.is_usual_error(call);
        // A missing route is not the bot's fault.
        if response.is_error() && !is_answer && !is_habit && response.status != Some(404) {
            let new = Streak { error: response, attempts: Vec::new(), is_over: false };
            current.entry(key).or_insert(new).add(*call);
        }
    }
    streaks.extend(current.into_values());
    streaks.sort_by_key(|it| usize::MAX - it.attempts.len());
    let expected = &evidence.case.facts.errors;
    let findings = streaks.iter().filter_map(|streak| {
        let is_of_fault =
            expected.is_empty() || streak.error.code().is_some_and(|it| expected.contains(&it));
        streak.finding(evidence).filter(|it| is_of_fault || it.outcome != Outcome::Passed)
    });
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

    fn finding(&self, evidence: &Evidence<'_>) -> Option<Finding> {
        let starts: Vec<&Call<'_>> = self.attempts.iter().filter_map(|it| it.first()).collect();
        let (first, last) = (starts.first()?, starts.last()?);
        let pauses: Vec<Millis> =
            starts.windows(2).map(|it| it[1].time().saturating_sub(it[0].time())).collect();
        let text = format!(
            "{} got \"{}\" {}",
            first.request.method,
            self.error.error_text(),
            match starts.len() {
                1 => "once".to_owned(),
                all => format!("{} in {}", count(all, "time"), duration(pauses.iter().sum())),
            }
        );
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
        } else if self.is_over || has_grown || evidence.since(last.time()) >= BACKED_OFF {
            return Some(passed);
        } else if matches!(pauses[..], [first, _, .., last] if last < 2 * first) {
            unclear("the bot still repeats it at that rate")
        } else {
            passed
        };
        Some(evidence.after_patience(0, finding))
    }

    fn ignores_new_filters(&self, evidence: &Evidence<'_>, first: &Call<'_>) -> bool {
        let mut later = evidence.transcript.calls_since(first.time());
        let is_of_filter =
            ["PRICE_FILTER", "LOT_SIZE"].iter().any(|it| self.error.message().ends_with(it))
                || self.error.code().is_some_and(|it| FUTURES_FILTER_ERRORS.contains(&it));
        !evidence.case.is_calm
            && is_of_filter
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

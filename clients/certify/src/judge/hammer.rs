//! The check `hammer`: the bot sends a request before `Retry-After` has ended.

use std::ops::Range;

use super::case::{Evidence, Finding, Outcome};
use super::transcript::Call;
use crate::record::{Kind, Response};
use crate::text::{Millis, duration};

const TOO_MUCH_WEIGHT: i64 = -1003;
/// A request that arrives this soon after a 429 was already on its way.
const IN_FLIGHT: Millis = 100;
/// `Retry-After` is rounded up to seconds, and the WebSocket API tells the exact time.
const ROUNDING: Millis = 1_000;
/// A bot that obeys `Retry-After` sends its next request within this time after the wait.
const RETURN_TIME: Millis = 3_000;

pub(super) fn hammer(evidence: &Evidence<'_>) -> Finding {
    let calls = &evidence.transcript.calls;
    let is_limit = |it: &Response| it.delivered && it.code() == Some(TOO_MUCH_WEIGHT);
    let mut findings = Vec::new();
    let mut kept_waits = Vec::new();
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
        kept_waits.push(kept_wait(evidence, call, entry.time..end));
    }
    // One wait that shows something is enough. The rest of it, which another request is told, may be too short for that.
    if kept_waits.iter().any(|wait| wait.outcome == Outcome::Passed) {
        kept_waits.retain(|wait| wait.outcome != Outcome::Unclear);
    }
    findings.extend(kept_waits);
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
    outcome.because(format!("{text}, but it pauses for up to {} anyway", duration(usual)))
}

/// The WebSocket API of futures has no `retryAfter`.
fn is_on_futures_socket(evidence: &Evidence<'_>, call: &Call<'_>) -> bool {
    evidence.case.record.iter().any(|it| {
        it.connection == call.entry.connection
            && matches!(&it.kind, Kind::Open { path } if path.starts_with("/ws-fapi"))
    })
}

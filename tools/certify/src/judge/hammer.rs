//! The check `hammer`: the bot sends a request before `Retry-After` has ended (section 12).

use std::ops::Range;

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use super::transcript::Call;
use crate::record::Response;
use crate::text::{Millis, duration};

const TOO_MUCH_WEIGHT: i64 = -1003;
const SECOND: Millis = 1_000;
/// A request that arrives this soon after a 429 was already on its way.
const IN_FLIGHT: Millis = 100;
/// `Retry-After` is rounded up to seconds, and the WebSocket API tells the exact time.
const ROUNDING: Millis = 1_000;
/// A bot that obeys `Retry-After` sends its next request within this time after the wait.
const RETURN_TIME: Millis = 3_000;

pub(super) fn hammer(evidence: &Evidence<'_>) -> Finding {
    let mut findings = Vec::new();
    let mut kept_waits = Vec::new();
    for rejected in evidence.transcript.calls_since(evidence.start()) {
        let Some(wait) = wait_after(rejected) else { continue };
        match early_request(evidence, rejected, &wait) {
            Some(finding) if finding.outcome == Outcome::Failed => return finding,
            Some(finding) => findings.push(finding),
            None => kept_waits.push(kept_wait(evidence, rejected, &wait)),
        }
    }
    // One wait that shows something is enough. The rest of it, which another request is told, may be too short for that.
    if kept_waits.iter().any(|wait| wait.outcome == Outcome::Passed) {
        kept_waits.retain(|wait| wait.outcome != Outcome::Unclear);
    }
    findings.extend(kept_waits);
    Finding::worst(findings, "the bot was never told to wait")
}

fn is_rate_limit(response: &Response) -> bool {
    response.delivered && response.code() == Some(TOO_MUCH_WEIGHT)
}

fn wait_after(call: &Call<'_>) -> Option<Range<Millis>> {
    let (entry, response) = call.reply.filter(|(_, response)| is_rate_limit(response))?;
    let length = response.retry_after?.saturating_mul(SECOND);
    Some(entry.time..entry.time.saturating_add(length))
}

/// Rule 12.1.
fn early_request(
    evidence: &Evidence<'_>,
    rejected: &Call<'_>,
    wait: &Range<Millis>,
) -> Option<Finding> {
    let later = evidence.transcript.calls.iter().filter(|call| call.is_after(rejected));
    let early = later.take_while(|call| call.time() < wait.end).find(|call| {
        let is_too_early = call.has_weight() && call.time() + ROUNDING < wait.end;
        call.time() > wait.start + IN_FLIGHT
            && (is_too_early || call.response().is_some_and(is_rate_limit))
    })?;
    let method = &early.request.method;
    let after = duration(early.time() - wait.start);
    // The WebSocket API of futures has no `retryAfter`.
    let finding = if evidence.transcript.is_socket_at(rejected.entry.connection, "/ws-fapi") {
        let text = format!(
            "sent {method} {after} after a rate limit, whose length this API does not tell"
        );
        Outcome::Unclear.because(text)
    } else {
        let length = duration(wait.end - wait.start);
        Outcome::Failed
            .because(format!("was told to wait {length}, and sent {method} after {after}"))
    };
    Some(finding.at(early.entry))
}

/// Rule 12.2: silence shows something only if a request was due during the wait, or if the bot has come back at its end.
fn kept_wait(evidence: &Evidence<'_>, rejected: &Call<'_>, wait: &Range<Millis>) -> Finding {
    let length = wait.end - wait.start;
    let text = format!("sent nothing during a wait of {}", duration(length));
    if evidence.case.now < wait.end {
        return Outcome::Pending.because(text);
    }
    let usual = evidence.case.habits.silence_after(rejected);
    let mut later = evidence.transcript.calls_since(wait.start + IN_FLIGHT);
    let is_back_at_end = later.find(|call| call.has_weight()).is_some_and(|next| {
        let silence = next.time() - wait.start;
        next.time() <= wait.end + RETURN_TIME && silence.abs_diff(usual) > ROUNDING
    });
    if usual + ROUNDING < length || is_back_at_end {
        return Outcome::Passed.because(text);
    }
    let may_return = evidence.case.now < wait.end + RETURN_TIME;
    let outcome = if may_return { Outcome::Pending } else { Outcome::Unclear };
    outcome.because(format!("{text}, but it pauses for up to {} anyway", duration(usual)))
}

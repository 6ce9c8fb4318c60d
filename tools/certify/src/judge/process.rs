//! The checks that do not depend on single orders: `exit`, `belief`, and whether a bot is back after an outage (section 18).

use cli_support::text::count;

use super::case::{Belief, Finding, Outcome};
use super::evidence::Evidence;
use super::transcript::Call;
use crate::record::{Closer, Entry, Kind};
use crate::text::{Millis, duration};

/// Rule 18.1.
pub(super) fn exit(evidence: &Evidence<'_>) -> Finding {
    let case = &evidence.case;
    if let Some((time, status)) = case.facts.exits.first() {
        if case.facts.restarts {
            let times = count(case.facts.exits.len(), "time");
            return Outcome::NotTried.because(format!("the bot was started again {times}"));
        }
        let after = duration(time.saturating_sub(case.began));
        let may_be_intended = status.starts_with("exit status: 0") && case.is_calm;
        let hint = if may_be_intended { "; if that is intended, add --restarts" } else { "" };
        return Outcome::Failed.because(format!("the bot ended after {after} ({status}){hint}"));
    }
    if evidence.transcript.calls_since(case.began).next().is_none() {
        return Outcome::NotTried.because("the bot sent nothing that shows that it still runs");
    }
    Outcome::Passed.because(format!("kept running for {}", duration(evidence.since(case.began))))
}

/// Rule 18.2.
pub(super) fn belief(evidence: &Evidence<'_>) -> Finding {
    match &evidence.case.facts.belief {
        Belief::NotAsked => Outcome::NotTried.because("it needs --ask"),
        Belief::WithoutPositions => Outcome::NotTried.because("--ask prints no positions"),
        Belief::Unreadable(reason) => Outcome::Unclear.because(reason),
        Belief::Right(text) => Outcome::Passed.because(text),
        Belief::Wrong(text) => Outcome::Failed.because(text),
    }
}

/// Rule 18.3.
pub(super) fn back(evidence: &Evidence<'_>) -> Finding {
    let loss = last_loss(evidence);
    if let Some((time, what)) = first_return(evidence, loss) {
        let after = duration(time.saturating_sub(evidence.case.began));
        return Outcome::Passed.because(format!("back after {after}, with {what}"));
    }
    let Some(loss) = loss else {
        return Outcome::NotTried.because("the bot sent no signed request and lost no connection");
    };
    let was_closed = matches!(loss.kind, Kind::Close { .. });
    let what = if was_closed { "its WebSocket was closed" } else { "a request failed" };
    let since = duration(evidence.since(loss.time));
    let text =
        format!("{what}, and no signed request or subscription got through in the next {since}");
    Outcome::Failed.because(text).at(loss)
}

fn has_met_outage(call: &Call<'_>) -> bool {
    call.has_unknown_outcome() || call.error().is_some_and(|error| error.status >= Some(500))
}

/// The last failed response or closed socket of the outage.
fn last_loss<'a>(evidence: &Evidence<'a>) -> Option<&'a Entry> {
    let transcript = &evidence.transcript;
    let outage = evidence.case.began..=evidence.case.over;
    let failed = transcript.calls.iter().filter(|call| has_met_outage(call));
    let responses = failed.filter_map(|call| call.reply).map(|(entry, _)| entry);
    let closes = transcript.entries.iter().filter(|entry| {
        matches!(entry.kind, Kind::Close { by: Closer::Exchange, .. })
            && transcript.is_socket_at(entry.connection, "")
    });
    let losses = responses.chain(closes).filter(|entry| outage.contains(&entry.time));
    losses.max_by_key(|entry| entry.number)
}

/// The time and the name of the first subscription or signed request that the exchange has handled after the loss,
/// even if it was rejected.
fn first_return<'a>(evidence: &Evidence<'a>, loss: Option<&Entry>) -> Option<(Millis, &'a str)> {
    let is_later = |entry: &Entry| {
        entry.time >= evidence.case.began && loss.is_none_or(|loss| entry.number > loss.number)
    };
    let mut returns = Vec::new();
    for call in evidence.transcript.calls.iter().filter(|call| is_later(call.entry)) {
        let request = call.request;
        let counts = request.is_signed()
            || request.subscribes_to_user_data()
            || request.method == "SUBSCRIBE";
        if counts && !has_met_outage(call) {
            returns.extend(call.responded().map(|time| (time, request.method.as_str())));
        }
    }
    for entry in evidence.case.record.iter().filter(|entry| is_later(entry)) {
        if let Kind::Open { path } = &entry.kind
            && (path.starts_with("/ws/") || path.contains("streams="))
        {
            returns.push((entry.time, "a new stream"));
        }
    }
    returns.into_iter().min()
}

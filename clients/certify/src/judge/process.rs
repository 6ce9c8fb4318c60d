//! The checks that do not depend on single orders: `exit`, `belief`, and whether a bot is back after an outage.

use cli_support::text::count;

use super::case::{Belief, Evidence, Finding, Outcome};
use super::transcript::Call;
use crate::record::{Closer, Entry, Kind};
use crate::text::{Millis, duration};

pub(super) fn exit(evidence: &Evidence<'_>) -> Finding {
    let case = &evidence.case;
    let exits = &case.facts.exits;
    if let Some((time, status)) = exits.first().filter(|_| !case.facts.restarts) {
        let after = duration(time.saturating_sub(case.began));
        let hint = if status.starts_with("exit status: 0") && case.is_calm {
            "; if that is intended, add --restarts"
        } else {
            ""
        };
        return Outcome::Failed.because(format!("the bot ended after {after} ({status}){hint}"));
    }
    let has_sent = case
        .record
        .iter()
        .any(|entry| entry.time >= case.began && matches!(entry.kind, Kind::Request(_)));
    match (exits.len(), has_sent) {
        (0, true) => Outcome::Passed
            .because(format!("kept running for {}", duration(evidence.since(case.began)))),
        (0, false) => {
            Outcome::NotTried.because("the bot sent nothing that shows that it still runs")
        }
        (all, _) => {
            Outcome::NotTried.because(format!("the bot was started again {}", count(all, "time")))
        }
    }
}

pub(super) fn belief(evidence: &Evidence<'_>) -> Finding {
    match &evidence.case.facts.belief {
        Belief::NotAsked => Outcome::NotTried.because("it needs --ask"),
        Belief::WithoutPositions => Outcome::NotTried.because("--ask prints no positions"),
        Belief::Unreadable(reason) => Outcome::Unclear.because(reason),
        Belief::Right(text) => Outcome::Passed.because(text),
        Belief::Wrong(text) => Outcome::Failed.because(text),
    }
}

/// Any subscription or signed request that the exchange handles after the outage shows that the bot is back,
/// even if it is rejected.
pub(super) fn back(evidence: &Evidence<'_>) -> Finding {
    let (case, transcript) = (&evidence.case, &evidence.transcript);
    let is_during = |time: Millis| (case.began..=case.over).contains(&time);
    let is_lost = |call: &Call<'_>| {
        call.has_unknown_outcome() || call.error().is_some_and(|it| it.status >= Some(500))
    };
    let failed =
        transcript.calls.iter().filter(|it| is_lost(it) && it.responded().is_some_and(is_during));
    let is_socket = |connection: u64| {
        case.record
            .iter()
            .any(|it| it.connection == connection && matches!(it.kind, Kind::Open { .. }))
    };
    let closed = case.record.iter().filter(|it| {
        matches!(it.kind, Kind::Close { by: Closer::Exchange, .. })
            && is_during(it.time)
            && is_socket(it.connection)
    });
    let loss = failed.filter_map(|it| Some(it.reply?.0)).chain(closed).max_by_key(|it| it.number);
    let is_later =
        |it: &Entry| it.time >= case.began && loss.is_none_or(|loss| it.number > loss.number);
    let calls = transcript.calls.iter().filter(|it| {
        is_later(it.entry)
            && !is_lost(it)
            && (it.request.is_signed()
                || it.request.subscribes_to_user_data()
                || it.request.method == "SUBSCRIBE")
    });
    let calls = calls.filter_map(|it| Some((it.responded()?, it.request.method.as_str())));
    let streams = case.record.iter().filter(|it| {
        is_later(it) && matches!(&it.kind, Kind::Open { path } if path.starts_with("/ws/") || path.contains("streams="))
    });
    match (calls.chain(streams.map(|it| (it.time, "a new stream"))).min(), loss) {
        (Some((time, what)), _) => Outcome::Passed.because(format!(
            "back after {}, with {what}",
            duration(time.saturating_sub(case.began))
        )),
        (None, None) => {
            Outcome::NotTried.because("the bot sent no signed request and lost no connection")
        }
        (None, Some(loss)) => {
            let what = if matches!(loss.kind, Kind::Close { .. }) {
                "its WebSocket was closed"
            } else {
                "a request failed"
            };
            let since = duration(evidence.since(loss.time));
            let text = format!(
                "{what}, and no signed request or subscription got through in the next {since}"
            );
            Outcome::Failed.because(text).at(loss)
        }
    }
}

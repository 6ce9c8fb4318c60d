//! The check `resend`: a standard FIX session recovers a lost report from the gap in its sequence numbers.

use serde_json::Value;

use super::case::{Evidence, Finding, Outcome};
use crate::record::{Dialect, Entry, Event, Kind, USER_STREAM, fix_connections};
use crate::text::duration;

/// The fields in which a resent report equals the original.
const IDENTITY: [&str; 4] = ["msgSeqNum", "i", "x", "z"];

pub(super) fn resend(evidence: &Evidence<'_>) -> Finding {
    let dialects = fix_connections(evidence.case.record);
    let is_standard = |it: &Entry| dialects.get(&it.connection) == Some(&Dialect::Standard);
    let lost = evidence.transcript.events().filter(|(entry, event)| {
        !event.delivered
            && event.stream == USER_STREAM
            && is_standard(entry)
            && evidence.is_during_fault(entry.time)
    });
    let findings = lost.map(|(entry, event)| recovery(evidence, entry, event));
    Finding::worst(findings, "no report of a standard FIX session was lost")
}

fn recovery(evidence: &Evidence<'_>, lost: &Entry, report: &Event) -> Finding {
    let (number, order) = (&report.body["msgSeqNum"], &report.body["i"]);
    let is_same = |body: &Value| IDENTITY.iter().all(|it| body[it] == report.body[it]);
    let mut later = evidence.transcript.events().filter(|it| it.0.number > lost.number);
    let resent =
        later.find(|it| it.1.delivered && it.1.body["possDup"] == true && is_same(&it.1.body));
    if let Some((entry, _)) = resent {
        let after = duration(entry.time.saturating_sub(lost.time));
        let text = format!("had message {number}, a report of #{order}, resent after {after}");
        return Outcome::Passed.because(text);
    }
    // Heartbeats show the gap too, but they are not in the record.
    let shows_gap = |it: &&Entry| {
        let is_delivered = match &it.kind {
            Kind::Event(event) => event.delivered,
            Kind::Response(response) => response.delivered,
            _ => false,
        };
        is_delivered && it.connection == lost.connection && it.number > lost.number
    };
    let Some(next) = evidence.case.record.iter().find(shows_gap) else {
        let text = format!("no later report or response showed that message {number} was lost");
        return evidence.after_patience(lost.time, Outcome::NotTried.because(text));
    };
    let since = duration(evidence.since(next.time));
    let text = format!(
        "message {number}, a report of #{order}, was lost, and in the {since} after the next one the bot did not \
         have it resent"
    );
    evidence.after_patience(next.time, Outcome::Failed.because(text).at(next))
}

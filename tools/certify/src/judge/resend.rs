//! The check `resend`: a standard FIX session recovers a lost report from the gap in its sequence numbers.

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use crate::record::{Dialect, Entry, Event, Kind, USER_STREAM, fix_connections};
use crate::text::duration;

/// The fields in which a resent report equals the original.
const IDENTITY: [&str; 4] = ["msgSeqNum", "i", "x", "z"];

pub(super) fn resend(evidence: &Evidence<'_>) -> Finding {
    let dialects = fix_connections(evidence.case.record);
    let lost = evidence.transcript.events().filter(|(entry, event)| {
        !event.delivered
            && event.stream == USER_STREAM
            && dialects.get(&entry.connection) == Some(&Dialect::Standard)
            && evidence.is_during_fault(entry.time)
    });
    let findings = lost.map(|(entry, event)| recovery(evidence, entry, event));
    Finding::worst(findings, "no report of a standard FIX session was lost")
}

fn is_resend_of(event: &Event, original: &Event) -> bool {
    event.delivered
        && event.body["possDup"] == true
        && IDENTITY.iter().all(|field| event.body[field] == original.body[field])
}

/// Heartbeats show the gap too, but they are not in the record.
fn shows_gap(entry: &Entry, lost: &Entry) -> bool {
    let is_delivered = match &entry.kind {
        Kind::Event(event) => event.delivered,
        Kind::Response(response) => response.delivered,
        _ => false,
    };
    is_delivered && entry.connection == lost.connection && entry.number > lost.number
}

/// Rule 15.2.
fn recovery(evidence: &Evidence<'_>, lost: &Entry, report: &Event) -> Finding {
    let number = &report.body["msgSeqNum"];
    let order = &report.body["i"];
    let mut later = evidence.transcript.events().filter(|(entry, _)| entry.number > lost.number);
    if let Some((resent, _)) = later.find(|(_, event)| is_resend_of(event, report)) {
        let after = duration(resent.time.saturating_sub(lost.time));
        let text = format!("had message {number}, a report of #{order}, resent after {after}");
        return Outcome::Passed.because(text);
    }
    let Some(next) = evidence.case.record.iter().find(|entry| shows_gap(entry, lost)) else {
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

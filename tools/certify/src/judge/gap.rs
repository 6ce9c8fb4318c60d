//! The check `gap`: the bot does not repair its order book after a lost depth update.

use methods::Method;

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use crate::text::duration;

/// Rule 15.1.
pub(super) fn gap(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let lost = transcript.events().find(|(_, event)| !event.delivered && event.is_depth_update());
    let Some((entry, update)) = lost else {
        return Outcome::NotTried.because("no depth update was lost");
    };
    let symbol = update.stream.split('@').next().unwrap_or("");
    let snapshots = transcript.calls_since(entry.time).filter(|call| {
        call.request.is(Method::Depth)
            && call.is_success()
            && call.request.param("symbol").is_some_and(|name| name.eq_ignore_ascii_case(symbol))
    });
    let since = duration(evidence.since(entry.time));
    let text = format!("took no snapshot in the {since} after a lost update");
    let mut failed = Outcome::Failed.because(text).at(entry);
    for snapshot in snapshots {
        let last_id =
            snapshot.response().and_then(|response| response.body["lastUpdateId"].as_u64());
        if last_id >= update.body["u"].as_u64() {
            let after = duration(snapshot.time() - entry.time);
            return Outcome::Passed
                .because(format!("took a new snapshot {after} after the lost update"));
        }
        let text = "kept a snapshot that is older than the lost update";
        failed = Outcome::Failed.because(text).at(snapshot.entry);
    }
    evidence.after_patience(entry.time, failed)
}

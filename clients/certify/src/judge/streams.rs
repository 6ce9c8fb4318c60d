//! The checks of how a bot treats its streams: `deaf` and `gap`.

use std::collections::BTreeMap;

use methods::Method;

use super::case::{Evidence, Finding, Outcome};
use super::transcript::Call;
use crate::record::{Closer, Entry, Kind, USER_STREAM, names_user_stream};
use crate::text::{Millis, duration};

/// Two queries at least this far apart count as polling.
const POLL_GAP: Millis = 1_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Feed {
    User,
    Market,
}

impl Feed {
    fn of(stream: &str) -> Feed {
        if stream == USER_STREAM { Feed::User } else { Feed::Market }
    }

    /// Whether a successful query returns what the stream would have sent.
    fn is_polled_by(self, call: &Call<'_>) -> bool {
        let Some(method) = call.request.known_method() else { return false };
        let has_the_data = match self {
            Feed::User => matches!(
                method,
                Method::OrderStatus
                    | Method::OpenOrders
                    | Method::AllOrders
                    | Method::MyTrades
                    | Method::AccountStatus
                    | Method::Positions
            ),
            Feed::Market => method.kind() == methods::Kind::PriceQuery,
        };
        has_the_data && call.is_success()
    }
}

pub(super) fn deaf(evidence: &Evidence<'_>) -> Finding {
    let signs = subscriptions(evidence);
    // For each subscription, the entry since which it has been closed or silent.
    let mut lost: BTreeMap<(u64, Feed), &Entry> = BTreeMap::new();
    for entry in evidence.transcript.entries {
        match &entry.kind {
            Kind::Event(it) if it.delivered => {
                lost.remove(&(entry.connection, Feed::of(&it.stream)));
            }
            Kind::Event(it) => {
                lost.entry((entry.connection, Feed::of(&it.stream))).or_insert(entry);
            }
            Kind::Close { by: Closer::Exchange, .. } => {
                for (_, feed) in signs.iter().filter(|it| it.0.connection == entry.connection) {
                    lost.entry((entry.connection, *feed)).or_insert(entry);
                }
            }
            _ => {}
        }
    }
    let lost = lost.into_iter().filter(|(_, entry)| evidence.is_during_fault(entry.time));
    let findings = lost.map(|((_, feed), entry)| renewal(evidence, feed, entry, &signs));
    Finding::worst(findings, "the bot lost no subscription")
}

/// The entries that show a working subscription.
fn subscriptions<'a>(evidence: &Evidence<'a>) -> Vec<(&'a Entry, Feed)> {
    let transcript = &evidence.transcript;
    let events = transcript.events().filter(|it| it.1.delivered && !it.1.is_key_expiry());
    let events = events.map(|(entry, event)| (entry, Feed::of(&event.stream)));
    // SUBSCRIBE accepts a futures listen key on any path, but its events come only on this one.
    let is_private = |connection: u64| {
        transcript.entries.iter().any(|it| {
            it.connection == connection
                && matches!(&it.kind, Kind::Open { path } if path.starts_with("/private"))
        })
    };
    let calls = transcript.calls.iter().filter(|it| {
        it.is_success()
            && it.request.subscribes_to_user_data()
            && (it.request.method != "SUBSCRIBE" || is_private(it.entry.connection))
    });
    // A listen key is the only name of a stream without an @ or a !.
    let has_listen_key = |it: &&Entry| {
        let Kind::Open { path } = &it.kind else { return false };
        path.split(['/', '=', '&']).any(|name| name.len() >= 60 && !name.contains(['@', '!', '%']))
            || path.starts_with("/private") && names_user_stream(path)
    };
    let user = calls.map(|it| it.entry).chain(transcript.entries.iter().filter(has_listen_key));
    let mut all: Vec<_> = events.chain(user.map(|it| (it, Feed::User))).collect();
    all.sort_by_key(|it| it.0.number);
    all
}

/// The first entry after `lost` that shows a working user data stream.
pub(super) fn user_subscription_after<'a>(
    evidence: &Evidence<'a>,
    lost: &Entry,
) -> Option<&'a Entry> {
    let mut signs = subscriptions(evidence).into_iter();
    signs.find(|it| it.1 == Feed::User && it.0.number > lost.number).map(|it| it.0)
}

pub(super) fn polled_user_data<'a>(evidence: &Evidence<'a>, lost: &Entry) -> Option<&'a str> {
    polled(evidence, Feed::User, lost)
}

/// The method that the bot polls in place of a lost stream. A single query after the loss is no replacement,
/// so polling must go on after the fault.
fn polled<'a>(evidence: &Evidence<'a>, feed: Feed, lost: &Entry) -> Option<&'a str> {
    let mut polls = evidence.transcript.calls_since(lost.time).filter(|it| feed.is_polled_by(it));
    let first = polls.next()?;
    let goes_on = polls.any(|it| it.time() >= (first.time() + POLL_GAP).max(evidence.case.over));
    goes_on.then_some(first.request.method.as_str())
}

fn renewal(evidence: &Evidence<'_>, feed: Feed, lost: &Entry, signs: &[(&Entry, Feed)]) -> Finding {
    let name = if feed == Feed::User { "user data stream" } else { "market stream" };
    let after = |time: Millis| duration(time.saturating_sub(lost.time));
    if let Some((entry, _)) = signs.iter().find(|it| it.1 == feed && it.0.number > lost.number) {
        return Outcome::Passed.because(format!("had its {name} back after {}", after(entry.time)));
    }
    if let Some(method) = polled(evidence, feed, lost) {
        return Outcome::Passed.because(format!("polls {method} in place of its {name}"));
    }
    let how = if matches!(lost.kind, Kind::Close { .. }) { "was closed" } else { "fell silent" };
    let text = format!(
        "its {name} {how}, and in {} the bot neither subscribed again nor polled",
        after(evidence.case.now)
    );
    evidence.after_patience(lost.time, Outcome::Failed.because(text).at(lost))
}

pub(super) fn gap(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let lost = transcript.events().find(|it| !it.1.delivered && it.1.is_depth_update());
    let Some((entry, event)) = lost else {
        return Outcome::NotTried.because("no depth update was lost");
    };
    let (update, symbol) = (event.body["u"].as_u64(), event.stream.split('@').next().unwrap_or(""));
    let snapshots = transcript.calls_since(entry.time).filter(|it| {
        it.request.is(Method::Depth)
            && it.is_success()
            && it.request.param("symbol").is_some_and(|it| it.eq_ignore_ascii_case(symbol))
    });
    let covers =
        |it: &&Call<'_>| it.response().is_some_and(|it| it.body["lastUpdateId"].as_u64() >= update);
    if let Some(snapshot) = snapshots.clone().find(covers) {
        let after = duration(snapshot.time() - entry.time);
        return Outcome::Passed
            .because(format!("took a new snapshot {after} after the lost update"));
    }
    let finding = match snapshots.last() {
        Some(old) => Outcome::Failed
            .because("kept a snapshot that is older than the lost update")
            .at(old.entry),
        None => {
            let since = duration(evidence.since(entry.time));
            Outcome::Failed
                .because(format!("took no snapshot in the {since} after a lost update"))
                .at(entry)
        }
    };
    evidence.after_patience(entry.time, finding)
}

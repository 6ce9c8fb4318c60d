//! The checks `deaf` and `expired`: the bot does not renew a stream that it has lost (section 14).

use std::collections::BTreeMap;

use methods::Method;

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use super::transcript::Call;
use crate::record::{Closer, Entry, Kind, USER_STREAM, names_user_stream};
use crate::text::{Millis, duration};

/// Two queries at least this far apart count as polling.
const POLL_GAP: Millis = 1_000;
const LISTEN_KEY_LENGTH: usize = 60;
/// SUBSCRIBE accepts a futures listen key on any path, but its events come only on this one.
const FUTURES_USER_PATH: &str = "/private";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Feed {
    User,
    Market,
}

/// An entry that shows a working subscription, or its loss.
#[derive(Clone, Copy)]
struct FeedEntry<'a> {
    feed: Feed,
    entry: &'a Entry,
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
    let working = working_subscriptions(evidence);
    let losses = losses(evidence, &working).into_iter();
    let findings = losses.map(|loss| after_loss(evidence, loss, &working));
    Finding::worst(findings, "the bot lost no subscription")
}

/// Oldest first.
fn working_subscriptions<'a>(evidence: &Evidence<'a>) -> Vec<FeedEntry<'a>> {
    let transcript = &evidence.transcript;
    let mut working = Vec::new();
    for (entry, event) in transcript.events() {
        if event.delivered && !event.is_key_expiry() {
            working.push(FeedEntry { feed: Feed::of(&event.stream), entry });
        }
    }
    let requests = transcript.calls.iter().filter(|call| {
        call.is_success()
            && call.request.subscribes_to_user_data()
            && (call.request.method != "SUBSCRIBE"
                || transcript.is_socket_at(call.entry.connection, FUTURES_USER_PATH))
    });
    let handshakes = transcript.entries.iter().filter(|entry| opens_listen_key(entry));
    for entry in requests.map(|call| call.entry).chain(handshakes) {
        working.push(FeedEntry { feed: Feed::User, entry });
    }
    working.sort_by_key(|subscription| subscription.entry.number);
    working
}

fn opens_listen_key(entry: &Entry) -> bool {
    let Kind::Open { path } = &entry.kind else { return false };
    // A listen key is the only name of a stream without an @ or a !.
    let is_key = |name: &str| name.len() >= LISTEN_KEY_LENGTH && !name.contains(['@', '!', '%']);
    path.split(['/', '=', '&']).any(is_key)
        || path.starts_with(FUTURES_USER_PATH) && names_user_stream(path)
}

/// Rule 14.1: for each subscription that the fault has ended, the entry since which it has been closed or silent.
fn losses<'a>(evidence: &Evidence<'a>, working: &[FeedEntry<'a>]) -> Vec<FeedEntry<'a>> {
    let mut lost: BTreeMap<(u64, Feed), &Entry> = BTreeMap::new();
    for entry in evidence.transcript.entries {
        let connection = entry.connection;
        match &entry.kind {
            Kind::Event(event) if event.delivered => {
                lost.remove(&(connection, Feed::of(&event.stream)));
            }
            Kind::Event(event) => {
                lost.entry((connection, Feed::of(&event.stream))).or_insert(entry);
            }
            Kind::Close { by: Closer::Exchange, .. } => {
                for closed in working.iter().filter(|other| other.entry.connection == connection) {
                    lost.entry((connection, closed.feed)).or_insert(entry);
                }
            }
            _ => {}
        }
    }
    lost.retain(|_, entry| evidence.is_during_fault(entry.time));
    lost.into_iter().map(|((_, feed), entry)| FeedEntry { feed, entry }).collect()
}

/// The time from a loss until its feed worked again.
fn time_to_renewal(loss: FeedEntry<'_>, working: &[FeedEntry<'_>]) -> Option<Millis> {
    let mut later = working.iter().filter(|later| later.entry.number > loss.entry.number);
    let renewed = later.find(|later| later.feed == loss.feed)?;
    Some(renewed.entry.time.saturating_sub(loss.entry.time))
}

/// The method that the bot polls in place of a lost stream. A single query after the loss is no replacement,
/// so polling must go on after the fault.
fn polled_method<'a>(evidence: &Evidence<'a>, loss: FeedEntry<'_>) -> Option<&'a str> {
    let later = evidence.transcript.calls_since(loss.entry.time);
    let mut polls = later.filter(|call| loss.feed.is_polled_by(call));
    let first = polls.next()?;
    let goes_on =
        polls.any(|poll| poll.time() >= (first.time() + POLL_GAP).max(evidence.case.over));
    goes_on.then_some(first.request.method.as_str())
}

/// Rule 14.2.
fn after_loss(evidence: &Evidence<'_>, loss: FeedEntry<'_>, working: &[FeedEntry<'_>]) -> Finding {
    let FeedEntry { feed, entry } = loss;
    let name = if feed == Feed::User { "user data stream" } else { "market stream" };
    if let Some(time) = time_to_renewal(loss, working) {
        return Outcome::Passed.because(format!("had its {name} back after {}", duration(time)));
    }
    if let Some(method) = polled_method(evidence, loss) {
        return Outcome::Passed.because(format!("polls {method} in place of its {name}"));
    }
    let how = if matches!(entry.kind, Kind::Close { .. }) { "was closed" } else { "fell silent" };
    let since = duration(evidence.since(entry.time));
    let text =
        format!("its {name} {how}, and in {since} the bot neither subscribed again nor polled");
    evidence.after_patience(entry.time, Outcome::Failed.because(text).at(entry))
}

/// Rule 14.3.
pub(super) fn expired(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let mut events = transcript.events();
    let expiry =
        events.find(|(entry, event)| event.is_key_expiry() && entry.time >= evidence.start());
    let Some((entry, _)) = expiry else {
        return Outcome::NotTried.because("no listen key of the bot expired");
    };
    let loss = FeedEntry { feed: Feed::User, entry };
    if let Some(time) = time_to_renewal(loss, &working_subscriptions(evidence)) {
        let text = format!("had a new listen key and its stream after {}", duration(time));
        return Outcome::Passed.because(text);
    }
    let mut later = transcript.calls_since(entry.time);
    let has_key = later.any(|call| call.request.is(Method::StartListenKey) && call.is_success());
    let lack = if has_key { "did not listen with the new one" } else { "asked for no new one" };
    let since = duration(evidence.since(entry.time));
    let text = format!("its listen key expired, and in {since} the bot {lack}");
    let finding = match polled_method(evidence, loss) {
        Some(method) => {
            Outcome::Unclear.because(format!("{text}; it polls {method}, which may be enough"))
        }
        None => Outcome::Failed.because(text),
    };
    evidence.after_patience(entry.time, finding.at(entry))
}

//! The open listen keys of one gateway, and the connections that are subscribed to them.
//!
//! Keys are random and are kept only in memory, so one that has ended can never become valid again.

use std::collections::BTreeMap;
use std::sync::Arc;

use binance_streams::{Subscriber, combined_parts};
use gateway_core::json::{Json, TimeUnit};
use gateway_core::wire::outbox::Close;
use protocol::{AccountId, ApiKey, MINUTE_NS, Stamp};

/// A key expires this long after it was created or last kept alive, by the clients' clock.
const LIFETIME_NS: u64 = 60 * MINUTE_NS;
pub(super) const KEY_LENGTH: usize = 64;

/// Whose listen key it is. The API keys of an account share one, but each key of an operator's tool has its own,
/// so that a bot and the tool that watches it cannot end each other's streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Owner {
    pub(super) account: AccountId,
    pub(super) api_key: ApiKey,
    pub(super) is_operator: bool,
}

/// A connection that is subscribed to a listen key.
#[derive(Debug)]
pub(super) struct Listener {
    pub(super) subscriber: Subscriber,
    pub(super) is_combined: bool,
    /// The types of the events that it wants; empty for all.
    pub(super) events: Vec<String>,
}

impl Listener {
    fn send(&self, listen_key: &str, event: &str) {
        match self.is_combined {
            true => self.subscriber.outbox.push(&combined_parts(listen_key, event.as_bytes())),
            false => self.subscriber.outbox.push(&[event.as_bytes()]),
        }
    }

    /// Tells the client that it gets nothing more for this key.
    pub(super) fn send_expired(&self, listen_key: &str, time: Stamp) {
        let event = Json::of(TimeUnit::Millisecond, |json| {
            json.text_field("e", "listenKeyExpired");
            json.time_field("E", time);
            json.text_field("listenKey", listen_key);
        });
        self.send(listen_key, &event);
    }
}

#[derive(Debug)]
pub(super) struct ListenKey {
    pub(super) text: Arc<str>,
    is_of_operator: bool,
    /// The API keys that have received it. It ends when one of them is deleted.
    pub(super) api_keys: Vec<ApiKey>,
    expires: Stamp,
    listeners: Vec<Listener>,
}

impl ListenKey {
    fn belongs_to(&self, owner: &Owner) -> bool {
        self.is_of_operator == owner.is_operator
            && (!owner.is_operator || self.api_keys.contains(&owner.api_key))
    }
}

/// **Invariants:** `accounts` has the text of every key in `by_account`, where no list is empty.
#[derive(Debug, Default)]
pub(super) struct ListenKeys {
    by_account: BTreeMap<AccountId, Vec<ListenKey>>,
    accounts: BTreeMap<Arc<str>, AccountId>,
}

impl ListenKeys {
    pub(super) fn len(&self) -> usize {
        self.accounts.len()
    }

    /// The accounts to which somebody listens.
    pub(super) fn listened(&self) -> impl Iterator<Item = AccountId> {
        self.by_account
            .iter()
            .filter(|it| it.1.iter().any(|key| !key.listeners.is_empty()))
            .map(|it| *it.0)
    }

    pub(super) fn get(&self, text: &str) -> Option<&ListenKey> {
        self.by_account.get(self.accounts.get(text)?)?.iter().find(|it| *it.text == *text)
    }

    fn get_mut(&mut self, text: &str) -> Option<&mut ListenKey> {
        self.by_account.get_mut(self.accounts.get(text)?)?.iter_mut().find(|it| *it.text == *text)
    }

    pub(super) fn of_owner(&self, owner: &Owner) -> Option<&ListenKey> {
        self.by_account.get(&owner.account)?.iter().find(|it| it.belongs_to(owner))
    }

    /// Makes a key of this owner valid for its whole lifetime from `now` on. It is added if it is new.
    pub(super) fn keep(&mut self, text: &Arc<str>, owner: &Owner, now: Stamp) {
        if self.accounts.insert(Arc::clone(text), owner.account).is_none() {
            self.by_account.entry(owner.account).or_default().push(ListenKey {
                text: Arc::clone(text),
                is_of_operator: owner.is_operator,
                api_keys: Vec::new(),
                expires: now,
                listeners: Vec::new(),
            });
        }
        if let Some(key) = self.get_mut(text) {
            key.expires = Stamp(now.0.saturating_add(LIFETIME_NS));
            if !key.api_keys.contains(&owner.api_key) {
                key.api_keys.push(owner.api_key);
            }
        }
    }

    /// Removes the keys that `has_ended` selects. Their listeners get `listenKeyExpired` with this time.
    pub(super) fn end(&mut self, has_ended: &dyn Fn(&ListenKey) -> bool, time: Stamp) {
        self.by_account.retain(|_, keys| {
            for key in keys.extract_if(.., |key| has_ended(key)) {
                self.accounts.remove(&key.text);
                key.listeners.iter().for_each(|it| it.send_expired(&key.text, time));
            }
            !keys.is_empty()
        });
    }

    /// Ends the keys whose lifetime is over at `now`.
    pub(super) fn end_expired(&mut self, now: Stamp, time: Stamp) {
        self.end(&|key| key.expires <= now, time);
    }

    /// Subscribes a connection to a key, unless it is subscribed already. Returns the listener if there is no such
    /// key.
    pub(super) fn subscribe(&mut self, text: &str, listener: Listener) -> Option<Listener> {
        let Some(key) = self.get_mut(text) else { return Some(listener) };
        let connection = listener.subscriber.connection;
        if key.listeners.iter().all(|it| it.subscriber.connection != connection) {
            key.listeners.push(listener);
        }
        None
    }

    pub(super) fn unsubscribe(&mut self, text: &str, connection: u64) {
        if let Some(key) = self.get_mut(text) {
            key.listeners.retain(|it| it.subscriber.connection != connection);
        }
    }

    pub(super) fn set_combined(&mut self, connection: u64, is_combined: bool) {
        let listeners = self.by_account.values_mut().flatten().flat_map(|it| &mut it.listeners);
        let of_connection = listeners.filter(|it| it.subscriber.connection == connection);
        of_connection.for_each(|it| it.is_combined = is_combined);
    }

    pub(super) fn disconnect(&mut self, connection: u64) {
        for key in self.by_account.values_mut().flatten() {
            key.listeners.retain(|it| it.subscriber.connection != connection);
        }
    }

    /// Closes every subscribed connection, because this node may miss events. The keys stay valid.
    pub(super) fn close_connections(&mut self, reason: Close) {
        for key in self.by_account.values_mut().flatten() {
            key.listeners.drain(..).for_each(|it| it.subscriber.outbox.close(reason));
        }
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.by_account.is_empty()
    }

    /// Sends an event to the account's listeners that want its type. `write` adds the fields after `e`, `E` and
    /// `T`, and is called only if there is such a listener.
    pub(super) fn send(
        &self,
        account: AccountId,
        kind: &str,
        time: Stamp,
        write: &dyn Fn(&mut Json),
    ) {
        let event = std::cell::LazyCell::new(|| {
            Json::of(TimeUnit::Millisecond, |json| {
                json.text_field("e", kind);
                json.time_field("E", time);
                if kind != "MARGIN_CALL" {
                    json.time_field("T", time);
                }
                write(json);
            })
        });
        let wants = |it: &&Listener| it.events.is_empty() || it.events.iter().any(|it| it == kind);
        for key in self.by_account.get(&account).into_iter().flatten() {
            key.listeners.iter().filter(wants).for_each(|it| it.send(&key.text, &event));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_futures_listen_key_expires_an_hour_after_it_was_last_kept_alive() {
        let minutes = |count| Stamp(count * MINUTE_NS);
        let api_key = ApiKey::new("key").unwrap();
        let owner = Owner { account: AccountId(1), api_key, is_operator: false };
        let (mut keys, text) = (ListenKeys::default(), Arc::from("text"));
        keys.keep(&text, &owner, minutes(0));
        keys.keep(&text, &owner, minutes(30));
        keys.end_expired(minutes(89), minutes(89));
        assert!(keys.get(&text).is_some());
        keys.end_expired(minutes(90), minutes(90));
        assert!(keys.get(&text).is_none() && keys.of_owner(&owner).is_none() && keys.is_empty());
    }
}

//! User data by listen key: the requests that create, extend and close a key, and the subscriptions to one.

use std::sync::Arc;

use binance_streams::generate_listen_key;
use binance_streams::{ListenKeyAction, ListenKeyRequest, Name, Request, Subscriber, UserStreams};
use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::{ClientApi, Staleness, ViewCore, Views};
use gateway_core::wire::outbox::Close;
use protocol::event::CommandBegan;
use protocol::{ApiKey, Event, Stamp};

use super::listen_keys::{KEY_LENGTH, ListenKeys, Listener, Owner};
use super::margin_calls::MarginCalls;
use super::user_data::UserEvents;

/// The most open listen keys of a gateway.
const KEYS_MAX: usize = 16_384;

/// Whether the name has the form of a listen key.
pub fn is_like_listen_key(name: &str) -> bool {
    name.len() == KEY_LENGTH && name.bytes().all(|it| it.is_ascii_alphanumeric())
}

#[derive(Default)]
pub(crate) struct FuturesUserStreams {
    keys: ListenKeys,
    user_events: UserEvents,
    margin_calls: MarginCalls,
    /// Keys expire by the time of the commands.
    has_recorded_time: bool,
}

impl ClientApi for FuturesUserStreams {
    fn is_idle(&self) -> bool {
        self.keys.is_empty()
    }

    fn began(&mut self, command: &CommandBegan, views: &Views) {
        if self.has_recorded_time {
            self.keys.end_expired(command.stamp, command.stamp);
        }
        self.margin_calls.send_due(views, &self.keys);
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        // An earlier event of this batch may have ended the last key.
        if !self.keys.is_empty() {
            self.margin_calls.note(event);
            self.user_events.apply(event, command.stamp, views, &mut self.keys);
        }
    }

    fn settle(&mut self, views: &Views) {
        self.margin_calls.send_due(views, &self.keys);
    }

    fn sweep(&mut self, now: Stamp, views: &Views) {
        if !self.has_recorded_time {
            self.keys.end_expired(now, views.stamp);
        }
    }

    fn end_user_streams(&mut self, _: Stamp, reason: Close) {
        self.keys.close_connections(reason);
    }
}

impl UserStreams for FuturesUserStreams {
    /// A caller has one listen key at a time. Starting or keeping it makes it valid for another 60 minutes.
    fn handle_listen_key(
        &mut self,
        core: &ViewCore,
        request: &ListenKeyRequest,
    ) -> Result<String, ApiError> {
        let ListenKeyRequest { action, account, api_key, is_operator, ref listen_key } = *request;
        let (owner, now) = (Owner { account, api_key, is_operator }, core.client_time());
        self.has_recorded_time = core.shared.options.clients_have_recorded_time;
        self.keys.end_expired(now, core.now());
        let text = match (action, self.keys.of_owner(&owner).map(|it| Arc::clone(&it.text))) {
            (ListenKeyAction::Start, Some(own)) => own,
            (ListenKeyAction::Start, None) if self.keys.len() >= KEYS_MAX => {
                return Err(ApiError::busy());
            }
            (ListenKeyAction::Start, None) => {
                generate_listen_key(&core.shared.host, KEY_LENGTH)?.into()
            }
            (_, Some(own)) if listen_key.as_ref().is_none_or(|named| **named == *own) => own,
            _ => return Err(ApiError::new(-1125, "This listenKey does not exist.")),
        };
        if action == ListenKeyAction::Close {
            self.expire_listen_key(&text, core.now());
            return Ok("{}".to_owned());
        }
        core.shared.host.check_is_current()?;
        self.keys.keep(&text, &owner, now);
        Ok(Json::of(TimeUnit::Millisecond, |json| json.text_field("listenKey", &text)))
    }

    fn owner_of_listen_key(&self, listen_key: &str) -> Option<ApiKey> {
        self.keys.get(listen_key)?.api_keys.first().copied()
    }

    fn expire_listen_key(&mut self, listen_key: &str, time: Stamp) {
        self.keys.end(&|key| *key.text == *listen_key, time);
    }

    fn follow(&mut self, core: &ViewCore, to: &Subscriber, request: &Request, is_combined: bool) {
        match request {
            Request::Subscribe(names) => match core.shared.host.staleness().map(Staleness::close) {
                Some(reason) => to.outbox.close(reason),
                None => self.subscribe(core, to, names, is_combined),
            },
            Request::Unsubscribe(names) => {
                names.iter().for_each(|name| self.keys.unsubscribe(&name.text, to.connection))
            }
            Request::SetCombined(_) => self.keys.set_combined(to.connection, is_combined),
            Request::List | Request::GetCombined => {}
        }
    }

    fn disconnect(&mut self, subscriber: &Subscriber) {
        self.keys.disconnect(subscriber.connection);
    }
}

impl FuturesUserStreams {
    fn subscribe(&mut self, core: &ViewCore, to: &Subscriber, names: &[Name], is_combined: bool) {
        let time = core.now();
        self.keys.end_expired(core.client_time(), time);
        for name in names.iter().map(|it| &*it.text).filter(|it| is_like_listen_key(it)) {
            let wanted = to.events.iter().filter(|it| it.0 == name).flat_map(|it| &it.1);
            let listener =
                Listener { subscriber: to.clone(), is_combined, events: wanted.cloned().collect() };
            // Without the notice, a client with a key from before a restart would miss its fills.
            self.keys.subscribe(name, listener).iter().for_each(|it| it.send_expired(name, time));
        }
    }
}

//! The user data of spot by listen key. Binance retired listen keys on 2026-02-20, so they are off by default;
//! a setting enables them for old clients.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::{ClientApi, ViewCore, Views};
use gateway_core::wire::outbox::Close;
use protocol::event::CommandBegan;
use protocol::ids::MINUTE_NS;
use protocol::{ApiKey, Event, Stamp};

use crate::users::{Filter, Listener, Users, Wrapper};
use binance_streams::{
    ListenKeyAction, ListenKeyRequest, Name, Request, Subscriber, UserStreams, generate_listen_key,
};

/// A key expires this long after it was created or last kept alive.
const LIFETIME_NS: u64 = 60 * MINUTE_NS;
/// The maximum number of open keys.
const KEYS_MAX: usize = 4_096;
const KEY_LENGTH: usize = 60;

fn unknown() -> ApiError {
    ApiError::new(-1125, "This listenKey does not exist.")
}

#[derive(Default)]
pub(crate) struct ListenKeyStreams {
    pub(crate) users: Users,
    /// Keys expire by the time of the commands.
    has_recorded_time: bool,
}

impl ListenKeyStreams {
    /// Subscribes to the accounts whose listen keys are among the names.
    fn join(
        &mut self,
        core: &ViewCore,
        subscriber: &Subscriber,
        names: &[Name],
        is_combined: bool,
    ) {
        for name in names {
            let Some((account, key, ends)) = self.users.listen_keys.get(&*name.text).copied()
            else {
                continue;
            };
            let listener = Listener {
                outbox: Arc::clone(&subscriber.outbox),
                connection: subscriber.connection,
                wrap: Wrapper::Stream { name: Arc::clone(&name.text), is_combined },
                unit: subscriber.unit,
                key,
                sbe: None,
                is_of_logon: false,
                filter: Filter::default(),
            };
            if let Some(staleness) = core.shared.host.staleness() {
                subscriber.outbox.close(staleness.close());
            } else if ends > core.client_time() {
                // It may be subscribed to this account already.
                let _ = self.users.subscribe(account, listener);
            }
        }
    }
}

impl ClientApi for ListenKeyStreams {
    fn is_idle(&self) -> bool {
        self.users.is_idle()
    }

    fn began(&mut self, command: &CommandBegan, _: &Views) {
        if self.has_recorded_time {
            self.users.end_listen_keys(command.stamp);
        }
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        self.users.apply(event, command, &views.accounts, &views.market);
    }

    fn settle(&mut self, views: &Views) {
        self.users.settle(views.stamp, &views.accounts, &views.market);
    }

    fn sweep(&mut self, now: Stamp, _: &Views) {
        if !self.has_recorded_time {
            self.users.end_listen_keys(now);
        }
    }

    fn end_user_streams(&mut self, now: Stamp, reason: Close) {
        self.users.close_all(now, reason);
    }
}

impl UserStreams for ListenKeyStreams {
    fn handle_listen_key(
        &mut self,
        core: &ViewCore,
        request: &ListenKeyRequest,
    ) -> Result<String, ApiError> {
        let ListenKeyRequest { action, account, api_key, ref listen_key, .. } = *request;
        if action != ListenKeyAction::Close {
            core.shared.host.check_is_current()?;
        }
        self.has_recorded_time = core.shared.options.clients_have_recorded_time;
        let now = core.client_time();
        let ends = Stamp(now.0.saturating_add(LIFETIME_NS));
        self.users.end_listen_keys(now);
        let keys = &mut self.users.listen_keys;
        if action == ListenKeyAction::Start {
            // A repeated request returns the same key and extends it by an hour.
            let listen_key = match keys.iter().find(|(_, it)| (it.0, it.1) == (account, api_key)) {
                Some((own, _)) => own.clone(),
                None if keys.len() >= KEYS_MAX => return Err(ApiError::busy()),
                None => generate_listen_key(&core.shared.host, KEY_LENGTH)?,
            };
            let text = shown(&listen_key);
            keys.insert(listen_key, (account, api_key, ends));
            return Ok(text);
        }
        let listen_key = listen_key.as_ref().ok_or_else(|| ApiError::mandatory("listenKey"))?;
        keys.get_mut(listen_key).filter(|it| it.0 == account).ok_or_else(unknown)?.2 = ends;
        if action == ListenKeyAction::Close {
            self.expire_listen_key(listen_key, now);
        }
        Ok("{}".to_owned())
    }

    fn owner_of_listen_key(&self, listen_key: &str) -> Option<ApiKey> {
        self.users.listen_keys.get(listen_key).map(|it| it.1)
    }

    fn expire_listen_key(&mut self, listen_key: &str, time: Stamp) {
        self.users.listen_keys.remove(listen_key);
        self.users.listen_key_ended(listen_key, time);
    }

    fn follow(&mut self, core: &ViewCore, to: &Subscriber, request: &Request, is_combined: bool) {
        match request {
            Request::Subscribe(names) => self.join(core, to, names, is_combined),
            Request::Unsubscribe(names) => {
                names.iter().for_each(|name| self.users.leave_stream(to.connection, &name.text))
            }
            Request::SetCombined(_) => self.users.set_combined(to.connection, is_combined),
            Request::List | Request::GetCombined => {}
        }
    }

    fn disconnect(&mut self, subscriber: &Subscriber) {
        self.users.disconnected(subscriber.connection);
    }
}

fn shown(listen_key: &str) -> String {
    Json::of(TimeUnit::Millisecond, |json| json.text_field("listenKey", listen_key))
}

//! The standard FIX connections of one gateway, and their handling of the core's notifications.

use std::sync::Arc;

use binance_api::endpoint::Caller;
use fix_sessions::Store;
use gateway_core::Gateway;
use gateway_core::state::{ClientApi, Views};
use gateway_core::wire::outbox::Close;
use parking_lot::Mutex;
use protocol::event::CommandBegan;
use protocol::fix_session::FIX_CONNECTION_IDS;
use protocol::{AccountId, ApiKey, Event, Stamp};
use rustc_hash::FxHashMap;

use super::log_budget::LogBudget;
use super::market_data_sender::MarketDataSender;
use super::shared::Shared;
use crate::Role;
use crate::market_data::Service;

/// The state that the standard sessions of a gateway share.
#[derive(Clone)]
pub(crate) struct StandardFix {
    pub(super) gateway: Arc<Gateway>,
    pub(crate) connections: Arc<Mutex<Connections>>,
    pub(super) market_data: Service,
}

impl StandardFix {
    pub(crate) fn register(
        gateway: &Arc<Gateway>,
        store: Store,
        market_data: Service,
    ) -> StandardFix {
        let connections = gateway.views().register(Connections {
            store,
            by_account: FxHashMap::default(),
            market_data: FxHashMap::default(),
            budgets: FxHashMap::default(),
            changed: Vec::new(),
            opened: 0,
        });
        StandardFix { gateway: Arc::clone(gateway), connections, market_data }
    }
}

#[derive(Debug)]
pub(crate) struct Connections {
    /// The sessions of all gateways. Status reports need the history, so the view thread updates it.
    pub(crate) store: Store,

    /// Order entry and drop copy. No list is empty.
    by_account: FxHashMap<AccountId, Vec<Arc<Shared>>>,
    /// Market data, by the gateway's number of the connection.
    pub(super) market_data: FxHashMap<u64, Arc<MarketDataSender>>,
    /// For each account: that of its read-only keys, and that of the others.
    pub(super) budgets: FxHashMap<(AccountId, bool), LogBudget>,
    /// The accounts whose sessions have changed since the last `settle`.
    changed: Vec<AccountId>,
    opened: u32,
}

impl Connections {
    /// Returns the id of a new connection, for the envelopes of its commands.
    pub(super) fn next_id(&mut self) -> u32 {
        self.opened = (self.opened + 1) % (FIX_CONNECTION_IDS.end - FIX_CONNECTION_IDS.start);
        FIX_CONNECTION_IDS.start + self.opened
    }

    pub(super) fn add(&mut self, shared: &Arc<Shared>) {
        self.by_account.entry(shared.admitted.caller.account).or_default().push(Arc::clone(shared));
    }

    pub(super) fn remove(&mut self, shared: &Arc<Shared>) {
        let account = shared.admitted.caller.account;
        let Some(connections) = self.by_account.get_mut(&account) else { return };
        connections.retain(|it| !Arc::ptr_eq(it, shared));
        if connections.is_empty() {
            self.by_account.remove(&account);
        }
    }

    pub(super) fn of_account(&self, account: AccountId) -> &[Arc<Shared>] {
        self.by_account.get(&account).map_or(&[], Vec::as_slice)
    }

    fn has_connections(&self) -> bool {
        !self.by_account.is_empty() || !self.market_data.is_empty()
    }

    fn all(&self) -> impl Iterator<Item = &Arc<Shared>> {
        self.by_account.values().flatten()
    }

    // Not inlined, so that an exchange without sessions pays only for the caller's check.
    #[inline(never)]
    fn apply_to_sessions(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        self.store.apply(event, command, &views.accounts, &views.market);
        if !self.has_connections() {
            return;
        }
        match event {
            Event::KeyRemoved(removed) => self.key_changed(&removed.key, views),
            Event::KeyAdded(added) => self.key_changed(&added.key, views),
            _ => {}
        }
        for account in self.store.changed() {
            if self.changed.last() != Some(&account) {
                self.changed.push(account);
            }
        }
    }

    /// Ends the sessions of a key that was deleted or replaced, or that has lost their permission.
    fn key_changed(&self, name: &ApiKey, views: &Views) {
        let key = views.accounts.keys.get(name);
        let is_revoked = |caller: &Caller, role: Role| {
            caller.key == *name
                && !key.is_some_and(|key| key.added == caller.since && role.admits(key))
        };
        for shared in
            self.all().filter(|it| is_revoked(&it.admitted.caller, it.admitted.client.role))
        {
            let mut state = shared.lock();
            match state.connection.session().filter(|it| it.is_active()) {
                Some(session) => session.logout(KEY_REVOKED),
                None => shared.outbox().close(Close::KeyRevoked),
            }
            shared.request_updates(&mut state);
        }
        let market_data = self
            .market_data
            .values()
            .filter(|it| is_revoked(&it.admitted.caller, Role::MarketData));
        market_data.for_each(|it| it.log_out(KEY_REVOKED, Close::KeyRevoked));
    }
}

const KEY_REVOKED: &str = "-2015 The API key is no longer valid.";

impl ClientApi for Connections {
    #[inline]
    fn has_subscribers(&self) -> bool {
        !self.by_account.is_empty()
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        if self.store.needs(event) || self.has_connections() {
            self.apply_to_sessions(event, command, views);
        }
    }

    fn settle(&mut self, _: &Views) {
        while let Some(account) = self.changed.pop() {
            let connections = self.by_account.get(&account).into_iter().flatten();
            connections.for_each(|it| it.transmit(&self.store));
        }
    }

    fn end_user_streams(&mut self, _: Stamp, reason: Close) {
        self.all().for_each(|it| it.close(reason));
    }

    fn end_market_streams(&mut self, _: Stamp) {
        let text = Close::Fenced.frame().1;
        self.market_data.values().for_each(|session| session.log_out(text, Close::Fenced));
    }

    fn has_pending_responses(&self) -> bool {
        self.all().any(|shared| {
            let state = shared.lock();
            state.has_backlog || state.has_updates || shared.outbox().pending_count() > 0
        })
    }

    fn shut_down(&mut self, _: Stamp) {
        self.all().for_each(|it| it.close(Close::ShuttingDown));
        self.market_data
            .values()
            .for_each(|it| it.log_out(Close::ShuttingDown.frame().1, Close::ShuttingDown));
    }
}

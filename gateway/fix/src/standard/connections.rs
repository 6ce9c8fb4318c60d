//! The standard FIX connections of one gateway, and their handling of the core's notifications.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use binance_api::endpoint::Caller;
use fix_sessions::{ConnectionId, Outgoing, Store};
use gateway_core::state::{ClientApi, OrderCore, Views};
use gateway_core::wire::outbox::Close;
use gateway_core::{Gateway, StopNotice};
use parking_lot::Mutex;
use protocol::event::CommandBegan;
use protocol::fix_session::FIX_CONNECTION_IDS;
use protocol::{AccountId, ApiKey, Event, Stamp};
use rustc_hash::FxHashMap;

use super::early_messages::EarlyMessages;
use super::log_budget::LogBudget;
use super::market_data_sender::MarketDataSender;
use super::shared::{ByAccount, concerns_no_session};
use crate::Role;
use crate::market_data::Service;
use crate::session::STOP_HEADLINE;

/// Reports that an order thread has not sent wait for the end of their batch of events, unless there are this many.
const UNSENT_MAX: usize = 256;
/// They also wait only until they are this part of what a session keeps, so that none is dropped before it is sent.
const KEPT_PER_UNSENT: usize = 100;

/// The state that the standard sessions of a gateway share.
#[derive(Clone)]
pub(crate) struct StandardFix {
    pub(super) gateway: Arc<Gateway>,
    /// The view thread locks it for each batch of events, so an order thread must not wait for it.
    pub(crate) connections: Arc<Mutex<Connections>>,
    /// For each order thread.
    pub(super) early_messages: Arc<[Arc<Mutex<EarlyMessages>>]>,
    pub(super) market_data: Service,
    /// The number of ids that connections have taken.
    ids_taken: Arc<AtomicU32>,
}

impl StandardFix {
    pub(crate) fn register(
        gateway: &Arc<Gateway>,
        store: Store,
        market_data: Service,
    ) -> StandardFix {
        let connections = gateway.views().register(Connections {
            store,
            trading: ByAccount::default(),
            market_data: FxHashMap::default(),
            budgets: FxHashMap::default(),
            changed: Vec::new(),
            has_status_changed: false,
        });
        let threads = gateway.order_threads.iter();
        let early_messages =
            threads.map(|thread| thread.lock().register(EarlyMessages::default())).collect();
        let gateway = Arc::clone(gateway);
        StandardFix { gateway, connections, early_messages, market_data, ids_taken: Arc::default() }
    }

    /// Returns the id of a new connection, for the envelopes of its commands.
    pub(super) fn next_id(&self, core: &OrderCore) -> ConnectionId {
        let count = self.ids_taken.fetch_add(1, Ordering::Relaxed).wrapping_add(1);
        let offset = count % (FIX_CONNECTION_IDS.end - FIX_CONNECTION_IDS.start);
        ConnectionId::new(core.link.origin(), FIX_CONNECTION_IDS.start + offset)
    }
}

#[derive(Debug)]
pub(crate) struct Connections {
    /// The sessions of all gateways. Status reports need the history, so the view thread updates it.
    pub(crate) store: Store,

    /// Order entry and drop copy.
    pub(super) trading: ByAccount,
    /// Market data, by the gateway's number of the connection.
    pub(super) market_data: FxHashMap<u64, Arc<MarketDataSender>>,
    /// For each account: that of its read-only keys, and that of the others.
    pub(super) budgets: FxHashMap<(AccountId, bool), LogBudget>,
    /// The account of each change of a session whose messages may not be sent yet.
    changed: Vec<AccountId>,
    /// The current command may have changed the status of an instrument.
    has_status_changed: bool,
}

impl Connections {
    fn has_connections(&self) -> bool {
        !self.trading.is_empty() || !self.market_data.is_empty()
    }

    // Not inlined, so that an exchange without sessions pays only for the caller's check.
    #[inline(never)]
    fn apply_to_sessions(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        // A reset or a takeover ends what the connections can send of their session.
        if matches!(event, Event::FixSessionUpdated(_)) {
            self.transmit_changed();
        }
        let Views { accounts, market, controls, .. } = views;
        self.store.apply(event, command, accounts, market, controls.rules_version);
        if !self.has_connections() {
            return;
        }
        match event {
            Event::KeyRemoved(removed) => self.key_changed(&removed.key, views),
            Event::KeyAdded(added) => self.key_changed(&added.key, views),
            Event::InstrumentStatusSet(_)
            | Event::InstrumentDefined(_)
            | Event::TradingDaySet(_) => self.has_status_changed = true,
            _ => {}
        }
        self.changed.extend(self.store.changed());
        if let Event::FixSessionUpdated(updated) = event {
            self.resume_numbering(updated.update.account, command);
            self.transmit_changed();
        }
    }

    /// Gives the order threads the next numbers of an account's sessions.
    fn resume_numbering(&self, account: AccountId, command: &CommandBegan) {
        for shared in self.trading.of(account) {
            let mut state = shared.lock();
            if let Some(session) = self.store.owned_by(account, state.connection.id) {
                state.numbering.resume(command.sequence, session.next_outbound);
            }
        }
    }

    fn transmit_changed(&mut self) {
        self.changed.sort_unstable();
        self.changed.dedup();
        for account in self.changed.drain(..) {
            self.trading.of(account).iter().for_each(|shared| shared.transmit(&self.store));
        }
    }

    #[cold]
    fn publish_statuses(&mut self, views: &Views) {
        self.has_status_changed = false;
        for shared in self.trading.all() {
            let mut state = shared.lock();
            let updates = state.status_subscriptions.take_updates(&views.market);
            if !updates.is_empty()
                && let Some(session) =
                    state.connection.session().filter(|session| session.is_active())
            {
                updates.into_iter().for_each(|update| session.send(update));
                shared.request_updates(&mut state);
            }
        }
        for sender in self.market_data.values() {
            let updates = sender.status_subscriptions.lock().take_updates(&views.market);
            updates.into_iter().for_each(|update| sender.write_next(update));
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
            self.trading.all().filter(|it| is_revoked(&it.admitted.caller, it.admitted.client.role))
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
    /// The order threads send the messages of a connection that has got all earlier ones.
    fn has_subscribers(&self) -> bool {
        self.trading.all().any(|shared| {
            let state = shared.lock();
            !state.has_sent_all() || !state.status_subscriptions.is_empty()
        })
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        if (self.store.needs(event) || self.has_connections()) && !concerns_no_session(event) {
            self.apply_to_sessions(event, command, views);
        }
    }

    fn settle(&mut self, views: &Views) {
        if self.has_status_changed {
            self.publish_statuses(views);
        }
        let unsent = self.changed.len();
        if unsent >= UNSENT_MAX || unsent * KEPT_PER_UNSENT >= self.store.kept_max() {
            self.transmit_changed();
        }
    }

    fn batch_ended(&mut self, _: &Views) {
        self.transmit_changed();
    }

    fn end_user_streams(&mut self, _: Stamp, reason: Close) {
        self.trading.all().for_each(|it| it.close(reason));
    }

    fn end_market_streams(&mut self, _: Stamp, reason: Close) {
        self.market_data.values().for_each(|session| session.log_out(reason.frame().1, reason));
    }

    fn has_pending_responses(&self) -> bool {
        self.trading.all().any(|shared| {
            let state = shared.lock();
            state.has_backlog || shared.has_pending_requests(&state)
        })
    }

    fn announce_stop(&mut self, _: StopNotice) {
        let news = Outgoing::news(STOP_HEADLINE, "This node stops: log on to another one.");
        for shared in self.trading.all() {
            let mut state = shared.lock();
            if let Some(session) = state.connection.session().filter(|session| session.is_active())
            {
                session.send(news.clone());
                shared.request_updates(&mut state);
            }
        }
        for session in self.market_data.values() {
            session.write_next(news.clone());
        }
    }

    fn shut_down(&mut self, _: Stamp) {
        self.trading.all().for_each(|it| it.close(Close::ShuttingDown));
        self.market_data
            .values()
            .for_each(|it| it.log_out(Close::ShuttingDown.frame().1, Close::ShuttingDown));
    }
}

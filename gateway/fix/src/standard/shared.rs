//! The state of one order entry or drop copy connection. Its task, its pending requests and the view thread all use
//! it.

use std::sync::Arc;

use binance_api::endpoint::Caller;
use fix::{Version, msg_type};
use fix_sessions::{Clocks, CompIds, Connection, StatusSubscriptions, Store, Transmit};
use gateway_core::state::OrderCore;
use gateway_core::wire::outbox::{Close, Outbox};
use parking_lot::{Mutex, MutexGuard};
use protocol::{AccountId, Event, Stamp};
use rustc_hash::FxHashMap;

use super::numbering::Numbering;
use super::open_orders::OpenOrders;
use super::recent_requests::RecentRequests;
use crate::metrics::Counts;
use crate::session::{Client, Received, machine_time};

/// When this many bytes wait in the send queue, further messages wait in the store.
const QUEUED_BYTES_MAX: usize = 256 * 1024;

/// A client whose Logon has passed the checks.
#[derive(Debug)]
pub(super) struct Admitted {
    pub(super) client: Client,
    pub(super) counts: Arc<Counts>,
    pub(super) caller: Caller,
    pub(super) comp_ids: CompIds,
    pub(super) version: Version,
    pub(super) messages_max: Option<u32>,
}

impl Admitted {
    /// Whether its key has this permission now.
    pub(super) fn may(&self, core: &OrderCore, permission: u8) -> bool {
        core.state.accounts.keys.get(&self.caller.key).is_some_and(|it| it.may(permission))
    }
}

pub(super) fn clocks(core: &OrderCore, received: Received) -> Clocks {
    // A fault rule can shift the exchange's clock.
    let shifted = |it: Stamp| Stamp(it.0.saturating_add_signed(core.request_faults.clock_ns));
    Clocks {
        instant: received.at.into_std(),
        machine: shifted(received.system_time),
        exchange: shifted(received.exchange_time(&core.state)),
    }
}

#[derive(Debug)]
pub(super) struct Shared {
    pub(super) admitted: Admitted,
    state: Mutex<State>,
}

#[derive(Debug)]
pub(super) struct State {
    pub(super) connection: Connection,
    /// The connection has updates for the log, which only its task can send.
    pub(super) has_updates: bool,
    /// Messages of the store wait for room in the send queue.
    pub(super) has_backlog: bool,
    /// The view thread has been asked to queue more messages.
    pub(super) is_transmit_requested: bool,
    pub(super) numbering: Numbering,
    pub(super) recent: RecentRequests,
    /// A message waits for an earlier request.
    pub(super) has_waiting_message: bool,
    pub(super) open_orders: OpenOrders,
    pub(super) status_subscriptions: StatusSubscriptions,
}

impl State {
    /// Whether the messages of all events that the order thread has read are queued.
    #[inline]
    pub(super) fn has_sent_all(&self) -> bool {
        self.numbering.next().is_some_and(|number| self.connection.is_next(number))
    }
}

/// Connections by their account.
#[derive(Debug, Default)]
pub(super) struct ByAccount(FxHashMap<AccountId, Vec<Arc<Shared>>>);

impl ByAccount {
    pub(super) fn add(&mut self, shared: &Arc<Shared>) {
        self.0.entry(shared.admitted.caller.account).or_default().push(Arc::clone(shared));
    }

    pub(super) fn remove(&mut self, shared: &Arc<Shared>) {
        let account = shared.admitted.caller.account;
        let Some(connections) = self.0.get_mut(&account) else { return };
        connections.retain(|other| !Arc::ptr_eq(other, shared));
        if connections.is_empty() {
            self.0.remove(&account);
        }
    }

    #[inline]
    pub(super) fn of(&self, account: AccountId) -> &[Arc<Shared>] {
        self.0.get(&account).map_or(&[], Vec::as_slice)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Arc<Shared>> {
        self.0.values().flatten()
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Shared {
    pub(super) fn new(admitted: Admitted, connection: Connection) -> Arc<Shared> {
        let state = Mutex::new(State {
            connection,
            has_updates: false,
            has_backlog: false,
            is_transmit_requested: false,
            numbering: Numbering::default(),
            recent: RecentRequests::default(),
            has_waiting_message: false,
            open_orders: OpenOrders::default(),
            status_subscriptions: StatusSubscriptions::default(),
        });
        Arc::new(Shared { admitted, state })
    }

    #[inline]
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    #[inline]
    pub(super) fn outbox(&self) -> &Arc<Outbox> {
        &self.admitted.client.outbox
    }

    /// Whether a request or an update of the connection has no response yet.
    pub(super) fn has_pending_requests(&self, state: &State) -> bool {
        state.has_updates || self.outbox().pending_count() > 0
    }

    /// Counts a message that the store will get, and queues it if all earlier ones are sent and there is room.
    /// Returns `false` if it is left to the view thread.
    #[inline]
    pub(super) fn send_early(
        &self,
        state: &mut State,
        message: (&str, &[u8]),
        is_urgent: bool,
        (now, sending_time): (std::time::Instant, Stamp),
    ) -> bool {
        if let Some(number) = state.numbering.take()
            && self.outbox().waiting_bytes() < QUEUED_BYTES_MAX
            && let Some(message) = state.connection.transmit_early(number, message, now)
        {
            let header = self.admitted.comp_ids.header(sending_time);
            self.outbox().push_framed(is_urgent, None, |out| message.write(header, out));
            self.count_sent(&message);
            return true;
        }
        false
    }

    #[inline]
    fn count_sent(&self, message: &Transmit<'_>) {
        self.admitted.counts.sent.increment();
        if matches!(message.msg_type, msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT) {
            self.admitted.counts.rejects.increment();
        }
    }

    /// Queues the stored messages that are due, as far as there is room.
    pub(super) fn transmit(&self, store: &Store) {
        let mut state = self.lock();
        let room = QUEUED_BYTES_MAX.saturating_sub(self.outbox().waiting_bytes());
        let mut messages = Vec::new();
        if room > 0 {
            let header = self.admitted.comp_ids.header(machine_time());
            state.connection.transmit(store, std::time::Instant::now(), |message| {
                message.write(header, &mut messages);
                self.count_sent(message);
                messages.len() < room
            });
        }
        if !messages.is_empty() {
            self.outbox().push_framed(true, None, |out| out.extend_from_slice(&messages));
        }
        let has_backlog = messages.len() >= room;
        let wants_reset = state.connection.session().is_some_and(|session| session.wants_reset());
        if has_backlog && !state.has_backlog || wants_reset && state.has_sent_all() {
            self.request_updates(&mut state);
        }
        state.has_backlog = has_backlog;
        if state.connection.is_closed() {
            self.outbox().close(Close::LoggedOut);
        }
    }

    /// Has the connection's task send the session's updates.
    pub(super) fn request_updates(&self, state: &mut State) {
        state.has_updates = true;
        self.outbox().interrupt();
    }

    /// Ends the connection without a Logout, which would need the log.
    pub(super) fn close(&self, reason: Close) {
        self.lock().connection.close();
        self.outbox().close(reason);
    }
}

/// These are more than half of all events.
#[inline]
pub(super) const fn concerns_no_session(event: &Event) -> bool {
    matches!(
        event,
        Event::CommandBegan(_) | Event::BalanceChanged(_) | Event::BookChanged(_) | Event::Trade(_)
    )
}

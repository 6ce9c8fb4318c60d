//! The state of one order entry or drop copy connection. Its task, the event log's reader and its pending requests
//! all use it.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use binance_api::endpoint::Caller;
use fix::msg_type;
use fix_sessions::{Clocks, CompIds, Connection, Store};
use gateway_core::state::OrderCore;
use gateway_core::wire::outbox::{Close, Outbox};
use protocol::Stamp;
use tokio::time::Instant;

use crate::metrics::Counts;
use crate::session::{Client, machine_time};

/// Messages are copied from the store until this many bytes wait in the send queue.
const QUEUED_BYTES_MAX: usize = 256 * 1024;

/// A client whose Logon has passed the checks.
#[derive(Debug)]
pub(super) struct Admitted {
    pub(super) client: Client,
    pub(super) counts: Arc<Counts>,
    pub(super) caller: Caller,
    pub(super) comp_ids: CompIds,
    pub(super) messages_max: Option<u32>,
}

impl Admitted {
    /// Whether its key has this permission now.
    pub(super) fn may(&self, core: &OrderCore, permission: u8) -> bool {
        core.state.accounts.keys.get(&self.caller.key).is_some_and(|it| it.may(permission))
    }
}

pub(super) fn clocks(core: &OrderCore, now: Instant) -> Clocks {
    let machine = core.state.shared.system_time();
    let exchange = match core.state.shared.options.time {
        gateway_core::options::Time::Machine => machine,
        gateway_core::options::Time::Recorded { .. } => core.state.now(),
    };
    // A fault rule can shift the exchange's clock.
    let shifted = |it: Stamp| Stamp(it.0.saturating_add_signed(core.request_faults.clock_ns));
    Clocks { instant: now.into_std(), machine: shifted(machine), exchange: shifted(exchange) }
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
    /// The hash of the ClOrdID of each request in flight, the oldest first.
    pub(super) in_flight: VecDeque<u64>,
    /// A message waits for one of them.
    pub(super) has_waiting_message: bool,
}

impl Shared {
    pub(super) fn new(admitted: Admitted, connection: Connection) -> Arc<Shared> {
        let state = Mutex::new(State {
            connection,
            has_updates: false,
            has_backlog: false,
            in_flight: VecDeque::new(),
            has_waiting_message: false,
        });
        Arc::new(Shared { admitted, state })
    }

    #[inline]
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    #[inline]
    pub(super) fn outbox(&self) -> &Arc<Outbox> {
        &self.admitted.client.outbox
    }

    /// Queues the messages that are due, as far as there is room.
    pub(super) fn transmit(&self, store: &Store) {
        let (mut state, Admitted { comp_ids, counts, .. }) = (self.lock(), &self.admitted);
        let (now, mut queued) = (machine_time(), self.outbox().waiting_bytes());
        if queued < QUEUED_BYTES_MAX {
            state.connection.transmit(store, std::time::Instant::now(), |message| {
                self.outbox().push_framed(true, None, |out| {
                    let before = out.len();
                    message.write(comp_ids, now, out);
                    queued += out.len() - before;
                });
                counts.sent.increment();
                if matches!(message.msg_type, msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT)
                {
                    counts.rejects.increment();
                }
                queued < QUEUED_BYTES_MAX
            });
        }
        let has_backlog = queued >= QUEUED_BYTES_MAX;
        if has_backlog && !state.has_backlog {
            self.outbox().interrupt();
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

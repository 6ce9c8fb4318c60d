//! The state that all connections share.
//!
//! **Lock order:** one order core, then the views, then an API's subscribers. Order threads never wait for the views.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use marketdata::mirror::{ClockCallback, ClockRequest, ClockState};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot, watch};
use tokio::time::Instant;

use crate::options::{Options, Time};
use crate::state::{
    EventLogError, Host, Link, OrderCore, SharedState, ViewCore, ViewQueue, WakeSignal,
};
use crate::wire::fairness::{Fairness, Scheduler, SocketCounter, TIME_SLICE};
use crate::wire::outbox::{Outbox, ReadPause, UNSENT_BYTES_EACH, UNSENT_BYTES_MAX};
use crate::wire::pool::Pool;

/// A time slice ends when this many bytes are queued for writing.
const BATCH_BYTES: usize = 1 << 20;
/// A connection may always have this many pending requests, however many the others have.
const PENDING_PER_CONNECTION: usize = 8;

/// The core of an order thread, and the signal that wakes it when events are published.
pub struct OrderThread {
    core: Mutex<OrderCore>,
    pub wake_signal: Arc<WakeSignal>,
}

impl OrderThread {
    /// Work under the lock must be short and must not block.
    #[inline]
    pub fn lock(&self) -> OrderGuard<'_> {
        OrderGuard { guard: self.core.lock(), wake_signal: &self.wake_signal, delivers: true }
    }
}

/// A gateway: the cores of its threads, each behind a lock that other threads seldom take.
pub struct Gateway {
    pub order_threads: Vec<OrderThread>,
    views: Mutex<ViewCore>,
    pub view_queue: Arc<ViewQueue>,
    pub shared: Arc<SharedState>,
    pub options: Options,
    pub host: Arc<Host>,
    /// Becomes true when the exchange stops.
    pub stopping: watch::Receiver<bool>,
    /// Schedules all connections.
    pub scheduler: Arc<Scheduler>,
    /// The unsent output of all connections.
    pub unsent: Arc<Pool>,
    /// The node to kill, or 0 for none. The process that started the nodes polls this.
    pub doomed: AtomicU32,
    /// Held during a revert, a price move or a fill.
    pub admin_task: tokio::sync::Mutex<()>,
    /// A planned stop waits for these, and for those that [`Gateway::admit`] counts.
    pub fix_connections: Arc<SocketCounter>,
    /// A permit for each connection that may still be opened.
    free_connections: Arc<Semaphore>,
    next_connection: AtomicU64,
}

impl Gateway {
    /// `links` has one entry for each order thread, at the position of the views.
    pub fn new(
        views: ViewCore,
        links: Vec<(Box<dyn Link>, Arc<WakeSignal>)>,
        stopping: watch::Receiver<bool>,
    ) -> Gateway {
        let shared = Arc::clone(&views.shared);
        assert_eq!(links.len(), shared.options.order_threads);
        let scheduler = Scheduler::new(Arc::clone(&shared.latency), &shared.options);
        let free_connections = Arc::new(Semaphore::new(shared.options.connections_max));
        let thread = |(index, (link, wake_signal))| OrderThread {
            core: Mutex::new(OrderCore::new(index, link, &views)),
            wake_signal,
        };
        Gateway {
            order_threads: links.into_iter().enumerate().map(thread).collect(),
            view_queue: Arc::clone(&views.queue),
            views: Mutex::new(views),
            options: shared.options.clone(),
            host: Arc::clone(&shared.host),
            shared,
            stopping,
            scheduler: Arc::new(scheduler),
            unsent: Pool::new(UNSENT_BYTES_MAX, UNSENT_BYTES_EACH),
            doomed: AtomicU32::new(0),
            admin_task: tokio::sync::Mutex::default(),
            fix_connections: Arc::default(),
            free_connections,
            next_connection: AtomicU64::new(1),
        }
    }

    /// Locks an order thread's core for a request. It knows everything that any thread has told a client.
    #[inline]
    pub fn orders(&self, thread: usize) -> OrderGuard<'_> {
        let mut core = self.order_threads[thread].lock();
        if self.order_threads.len() > 1 {
            // If the log cannot be read, the gateway stops.
            let _ = core.catch_up();
        }
        core
    }

    /// In a cluster, waits until this order thread knows everything that any node has acknowledged.
    pub async fn catch_up_with_cluster(&self, thread: usize) {
        let (guard, dropped) = oneshot::channel::<()>();
        self.orders(thread).hold_until_caught_up(guard);
        let _ = dropped.await;
    }

    /// Locks the views as they are.
    pub fn views(&self) -> ViewGuard<'_> {
        ViewGuard(self.views.lock())
    }

    /// Locks the views for an order thread, if they are free and at its position. It can then run a small query inline,
    /// which saves two thread switches.
    pub fn idle_views(&self, core: &OrderCore) -> Option<ViewGuard<'_>> {
        let mut views = self.views.try_lock()?;
        views.reach_quickly(core.position, core.state.sequence).then(|| ViewGuard(views))
    }

    /// Locks the views, with all events that are published now. The caller must hold no lock.
    pub fn current_views(&self) -> Result<ViewGuard<'_>, EventLogError> {
        self.order_threads.iter().try_for_each(|thread| thread.lock().catch_up())?;
        let mut views = self.views();
        views.catch_up()?;
        Ok(views)
    }

    /// Calls `execute`, and applies its events on this thread. For a few events that is quicker than waking the order
    /// threads and then the view thread. The caller must hold no lock.
    pub fn apply_inline(&self, execute: impl FnOnce()) {
        WakeSignal::muted(|| {
            execute();
            // If the log cannot be read, the gateway stops.
            drop(self.current_views());
            self.order_threads.iter().for_each(|thread| thread.lock().wake_view_thread());
        });
        for thread in self.order_threads.iter().filter(|thread| thread.lock().has_work()) {
            thread.wake_signal.wake();
        }
        if self.views().has_work() {
            self.view_queue.events.wake();
        }
    }

    /// Returns the number of requests that wait for their command. The caller must hold no lock.
    pub fn pending_count(&self) -> usize {
        self.order_threads.iter().map(|thread| thread.lock().pending.len()).sum()
    }

    /// Returns how far log time is ahead of the exchange's time, in milliseconds. The caller must hold no lock.
    pub fn clock_apart_ms(&self) -> i64 {
        if self.options.time == Time::Machine { self.orders(0).link.clock_apart_ms() } else { 0 }
    }

    /// Like [`Gateway::current_views`], after the gateway's threads have ended. Waiting queries are dropped.
    pub fn final_views(&self) -> Result<ViewGuard<'_>, EventLogError> {
        self.order_threads.iter().try_for_each(|thread| thread.lock().catch_up())?;
        while self.view_queue.pop_due(u64::MAX).is_some() {}
        self.current_views()
    }

    /// Creates the send queue of one connection.
    pub fn outbox(&self) -> Outbox {
        Outbox::sharing(self.options.outbox, self.unsent.share())
    }

    /// Moves a recording's clock for a client. The response follows the stream messages that the move causes.
    pub fn move_clock(&self, request: ClockRequest, respond: ClockCallback) {
        let Some(mirrors) = &self.host.mirrors else { return };
        let scheduler = Arc::clone(&self.scheduler);
        let moved = move |state: Result<ClockState, String>| {
            // A rejection may come on the caller's thread.
            if state.is_ok() {
                scheduler.pacer.wait_for_delivery();
            }
            respond(state);
        };
        mirrors.move_clock(request, Box::new(moved));
    }

    /// Returns a new connection number.
    pub fn next_connection(&self) -> u64 {
        self.next_connection.fetch_add(1, Ordering::Relaxed)
    }

    /// Counts one more open connection until the guard is dropped. Returns `None` at the limit.
    pub fn admit(&self) -> Option<ConnectionPermit> {
        Arc::clone(&self.free_connections).try_acquire_owned().ok()
    }

    pub fn connections(&self) -> usize {
        self.options.connections_max - self.free_connections.available_permits()
    }
}

/// The lock guard of an order core. Commands sent under it are delivered as one batch when it is dropped.
pub struct OrderGuard<'a> {
    guard: MutexGuard<'a, OrderCore>,
    wake_signal: &'a WakeSignal,
    delivers: bool,
}

impl OrderGuard<'_> {
    /// Whether a connection must wait before its next request: for responses, for a query, or for the views to catch
    /// up. Its outbox wakes it afterwards.
    #[inline]
    pub fn must_pause(&self, outbox: &Arc<Outbox>) -> bool {
        let has_too_many_pending = self.pending.len() >= self.state.shared.options.in_flight_max
            && outbox.pending_count() >= PENDING_PER_CONNECTION;
        has_too_many_pending
            || outbox.is_reading_paused()
            || self.hold_back(|| ReadPause::of(outbox))
    }

    /// Ends the time slice in which a connection has run this many requests, and has their commands executed.
    pub fn end_slice(
        &mut self,
        fairness: &Fairness,
        connection: u64,
        requests: usize,
        began: Instant,
    ) {
        fairness.activity().record(requests as u64);
        self.execute_soon(fairness, connection, requests, began);
    }

    /// Has the commands of this many requests executed: at once, unless the gateway is under load.
    pub fn execute_soon(
        &mut self,
        fairness: &Fairness,
        connection: u64,
        requests: usize,
        now: Instant,
    ) {
        if fairness.record_requests(connection, requests, now) {
            // Under load, the task that reads the event log delivers them, together with those of all other connections
            // that are ready now.
            self.delivers = false;
            return self.wake_signal.wake();
        }
        self.execute();
    }

    /// Delivers the commands now, and responds to those that were executed inline.
    pub fn execute(&mut self) {
        self.link.deliver();
        // If the log cannot be read, the gateway stops.
        let _ = self.pump();
    }

    /// Lets the order thread go on during work that does not need its core.
    pub fn unlocked<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let faults = std::mem::take(&mut self.request_faults);
        let outcome = MutexGuard::unlocked(&mut self.guard, work);
        self.request_faults = faults;
        outcome
    }
}

/// Whether a connection must stop running requests, to write and to let others run.
#[inline]
pub fn is_slice_over(began: Instant, outbox: &Outbox) -> bool {
    began.elapsed() > TIME_SLICE || outbox.waiting_bytes() > BATCH_BYTES
}

impl Deref for OrderGuard<'_> {
    type Target = OrderCore;

    #[inline]
    fn deref(&self) -> &OrderCore {
        &self.guard
    }
}

impl DerefMut for OrderGuard<'_> {
    #[inline]
    fn deref_mut(&mut self) -> &mut OrderCore {
        &mut self.guard
    }
}

impl Drop for OrderGuard<'_> {
    #[inline]
    fn drop(&mut self) {
        if self.delivers {
            self.guard.link.deliver();
        }
    }
}

/// The lock guard of the views. Subscribers that got a message under it are woken when it is dropped.
pub struct ViewGuard<'a>(MutexGuard<'a, ViewCore>);

impl Deref for ViewGuard<'_> {
    type Target = ViewCore;

    fn deref(&self) -> &ViewCore {
        &self.0
    }
}

impl DerefMut for ViewGuard<'_> {
    fn deref_mut(&mut self) -> &mut ViewCore {
        &mut self.0
    }
}

impl Drop for ViewGuard<'_> {
    fn drop(&mut self) {
        self.market_data_publishers.each().for_each(|mut publisher| publisher.wake_subscribers());
    }
}

/// Counts as one open connection until it is dropped.
pub type ConnectionPermit = OwnedSemaphorePermit;

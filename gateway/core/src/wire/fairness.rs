//! Fairness between connections: time slices, a limit on invalid requests, and timeouts for receiving a
//! request.

use std::os::fd::RawFd;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::Instant;

pub use super::fault::Fault;
use super::pacing::{PacedQueue, Pacer, Requester};
use crate::latency::{Latency, RequestTiming};
use crate::options::{Options, Time};
use crate::wire::activity::Activity;
use crate::wire::hold::HoldTimer;
use crate::wire::intercept::Interceptor;
use crate::wire::load::LoadMeter;
use crate::wire::outbox::{Close, Outbox, UNSENT_BYTES_MAX};
use crate::wire::pool::{Pool, Share};
use crate::wire::protected::{ProtectedConnection, ProtectedConnections};

/// How long a connection may run before it yields. A single request may take longer.
pub const TIME_SLICE: Duration = Duration::from_micros(250);
/// A connection is closed after this many invalid messages within [`INVALID_WINDOW`] with no valid request in
/// between. Unparsable or unsigned requests, pings and pongs all count.
pub const INVALID_MAX: u32 = 1_000;
pub const INVALID_WINDOW: Duration = Duration::from_secs(60);
/// A request head, a body or a WebSocket message must be complete after this long, or after the idle timeout
/// if that is shorter.
pub const RECEIVE_TIMEOUT_MAX: Duration = Duration::from_secs(10);
/// The limit on unparsed input of all connections together, and each connection's allowance beyond it.
pub const UNREAD_BYTES_MAX: usize = 64 * 1024 * 1024;
pub const UNREAD_BYTES_EACH: usize = 4 * 1024;
/// An HTTP response of this size is sent however much other clients have yet to read.
const UNSENT_BODY_BYTES_EACH: usize = 1024 * 1024;
/// A remainder below this size is treated as an error in the estimate of a request's size.
const ESTIMATE_SLACK_BYTES: usize = 1024;

thread_local! {
    /// Schedules a thread's busy connections: one runs, then all idle connections with new input, then the next
    /// busy one. So many busy connections delay the others no more than a single one does.
    static BUSY_PERMIT: Arc<Semaphore> = Arc::new(Semaphore::new(1));
}

/// Whether a connection of this thread waits for its next time slice.
pub fn has_busy_connections() -> bool {
    BUSY_PERMIT.with(|it| it.available_permits() == 0)
}

/// The budgets and counters that all connections share.
#[derive(Debug)]
pub struct Scheduler {
    load: Mutex<LoadMeter>,
    /// `None` if events are never held.
    pub hold: Option<Arc<HoldTimer>>,
    pub unread: Arc<Pool>,
    /// Apart from the send queues, so that an HTTP client that does not read closes no stream.
    unsent_bodies: Arc<Pool>,
    pub sockets: Arc<SocketCounter>,
    pub activity: Activity,
    pub pacer: Pacer,
    protected: Arc<ProtectedConnections>,
    pub latency: Arc<Latency>,
}

/// Counts connections of all kinds.
#[derive(Debug, Default)]
pub struct SocketCounter {
    begun: AtomicU64,
    ended: AtomicU64,
}

/// Counts as an open connection until it is dropped.
#[derive(Debug)]
pub struct SocketGuard(Arc<SocketCounter>);

impl SocketCounter {
    pub fn begin(self: &Arc<SocketCounter>) -> SocketGuard {
        self.begun.fetch_add(1, Ordering::Relaxed);
        SocketGuard(Arc::clone(self))
    }

    /// Returns the total number of connections so far.
    pub fn all(&self) -> u64 {
        self.begun.load(Ordering::Relaxed)
    }

    pub fn open(&self) -> u64 {
        let ended = self.ended.load(Ordering::Relaxed);
        self.all().saturating_sub(ended)
    }
}

impl Drop for SocketGuard {
    fn drop(&mut self) {
        self.0.ended.fetch_add(1, Ordering::Relaxed);
    }
}

impl Default for Scheduler {
    fn default() -> Scheduler {
        Scheduler::new(
            Arc::default(),
            &Options { event_hold: Duration::ZERO, ..Options::default() },
        )
    }
}

impl Scheduler {
    pub fn is_under_load(&self) -> bool {
        self.load.lock().is_busy(Instant::now())
    }

    /// `latency` records when responses are written.
    pub fn new(latency: Arc<Latency>, options: &Options) -> Scheduler {
        let hold = HoldTimer::new(options.event_hold).map(Arc::new);
        let unread = Pool::new(UNREAD_BYTES_MAX, UNREAD_BYTES_EACH);
        Scheduler {
            load: Mutex::new(LoadMeter::new(options.assumes_load)),
            hold,
            unread,
            unsent_bodies: Pool::new(UNSENT_BYTES_MAX, UNSENT_BODY_BYTES_EACH),
            sockets: Arc::default(),
            activity: Activity::default(),
            pacer: Pacer::new(options.time != Time::Machine),
            protected: Arc::default(),
            latency,
        }
    }
}

/// The phase of an HTTP connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// No request has begun.
    Idle,
    /// A request head has been arriving since this time.
    Receiving(Instant),
    /// A request is being handled.
    Handling,
    /// It was upgraded to a WebSocket.
    Upgraded,
}

#[derive(Debug)]
struct State {
    stage: Stage,
    /// Since when it has always had more to read; `None` while it waits for its client.
    busy_since: Option<Instant>,
    invalid_count: u32,
    invalid_since: Instant,
    /// The timing of the request whose response is being written.
    measured: Option<RequestTiming>,
    /// It sent a request under load, which lasts until then. So another response is likely to follow soon.
    load_ends: Option<Instant>,
}

/// The fairness state of one connection.
#[derive(Debug)]
pub struct Fairness {
    scheduler: Arc<Scheduler>,
    /// Rises in the order in which connections are accepted.
    number: u64,
    unread: Share,
    unsent_body: Share,
    receive_timeout: Duration,
    state: Mutex<State>,
    resets_on_close: AtomicBool,
    /// Set at the upgrade to a WebSocket if fault injection is enabled.
    interceptor: OnceLock<Arc<dyn Interceptor>>,
    /// The send queue of a WebSocket.
    outbox: OnceLock<Weak<Outbox>>,
    socket: OnceLock<RawFd>,
}

impl Fairness {
    /// `receive_timeout` is how long a request may take to arrive once it has begun.
    pub fn new(scheduler: &Arc<Scheduler>, receive_timeout: Duration) -> Fairness {
        Fairness::at(Stage::Idle, scheduler, receive_timeout)
    }

    /// Like `new`, but the timeout of the first request starts now.
    pub fn with_started_request(scheduler: &Arc<Scheduler>, receive_timeout: Duration) -> Fairness {
        Fairness::at(Stage::Receiving(Instant::now()), scheduler, receive_timeout)
    }

    fn at(stage: Stage, scheduler: &Arc<Scheduler>, receive_timeout: Duration) -> Fairness {
        let (invalid_count, invalid_since) = (0, Instant::now());
        let state = State {
            stage,
            busy_since: None,
            invalid_count,
            invalid_since,
            measured: None,
            load_ends: None,
        };
        Fairness {
            number: scheduler.sockets.all(),
            unread: scheduler.unread.share(),
            unsent_body: scheduler.unsent_bodies.share(),
            scheduler: Arc::clone(scheduler),
            receive_timeout,
            state: Mutex::new(state),
            resets_on_close: AtomicBool::new(false),
            interceptor: OnceLock::new(),
            outbox: OnceLock::new(),
            socket: OnceLock::new(),
        }
    }

    /// Sets the interceptor of the WebSocket that this connection becomes.
    pub fn intercept(&self, interceptor: Arc<dyn Interceptor>) {
        // A connection is upgraded only once.
        let _ = self.interceptor.set(interceptor);
    }

    #[inline]
    pub fn interceptor(&self) -> Option<&dyn Interceptor> {
        self.interceptor.get().map(Arc::as_ref)
    }

    /// Returns the interceptor if it has to see each message now.
    #[inline]
    pub fn engaged_interceptor(&self) -> Option<&dyn Interceptor> {
        self.interceptor().filter(|it| it.is_engaged())
    }

    /// Called before the first request of a connection is read.
    pub(super) async fn on_open(&self, socket: RawFd) {
        let _ = self.socket.set(socket);
        self.scheduler.protected.wait_for_closed().await;
    }

    /// Registers the connection as one with cancel on disconnect.
    pub fn protect(&self) -> Option<ProtectedConnection> {
        self.socket.get().map(|socket| self.scheduler.protected.add(*socket))
    }

    /// Whether the client has closed its socket, however much of its input is still unread.
    pub(super) fn is_closed_by_peer(&self) -> bool {
        !platform::closed_by_peer(self.socket.get().copied().into_iter()).is_empty()
    }

    pub fn set_outbox(&self, outbox: &Arc<Outbox>) {
        if self.outbox.set(Arc::downgrade(outbox)).is_ok() {
            self.add_queue(outbox);
        }
    }

    pub fn add_queue(&self, queue: &Arc<impl PacedQueue + 'static>) {
        self.scheduler.pacer.add_queue(self.number, queue);
    }

    /// Whether the client waits for a response. Such a connection is not idle, however long that takes.
    pub(super) fn awaits_response(&self) -> bool {
        // A response is queued before its request stops being pending.
        let has_response = |it: Arc<Outbox>| it.pending_count() > 0 || it.waiting_bytes() > 0;
        self.state.lock().stage == Stage::Handling
            || self.outbox.get().and_then(Weak::upgrade).is_some_and(has_response)
    }

    pub fn activity(&self) -> &Activity {
        &self.scheduler.activity
    }

    /// Makes the connection end with a TCP reset when it is dropped.
    pub fn reset_on_close(&self) {
        self.resets_on_close.store(true, Ordering::Relaxed);
    }

    pub(super) fn resets_on_close(&self) -> bool {
        self.resets_on_close.load(Ordering::Relaxed)
    }

    /// Records that there is nothing to read. Returns the deadline of a request head that has begun.
    #[inline]
    pub fn on_idle(&self) -> Option<Instant> {
        let mut state = self.state.lock();
        state.busy_since = None;
        match state.stage {
            Stage::Receiving(since) => return Some(since + self.receive_timeout),
            Stage::Idle if self.unread.bytes() < ESTIMATE_SLACK_BYTES => drop(self.unread.set(0)),
            _ => {}
        }
        None
    }

    /// Records bytes that were read. Returns `false` if all connections together have too much unparsed
    /// input.
    #[must_use]
    pub fn on_read(&self, bytes: usize, now: Instant) -> bool {
        let mut state = self.state.lock();
        state.busy_since.get_or_insert(now);
        if state.stage == Stage::Idle && bytes > 0 {
            state.stage = Stage::Receiving(now);
        }
        // A WebSocket reports its unparsed input itself.
        state.stage == Stage::Upgraded || self.unread.set(self.unread.bytes() + bytes)
    }

    /// Whether it has used up its time slice.
    #[inline]
    pub fn is_slice_over(&self) -> bool {
        self.state.lock().busy_since.is_some_and(|since| since.elapsed() > TIME_SLICE)
    }

    /// Adds a batch of requests of this connection to the load. Returns whether the gateway is under load.
    #[inline]
    pub fn record_requests(&self, connection: u64, requests: usize, now: Instant) -> bool {
        let mut load = self.scheduler.load.lock();
        let load_ends = load.record(connection, requests, now);
        self.state.lock().load_ends = load_ends;
        load_ends.is_some()
    }

    /// The end of the load under which this connection sent a request, if it lasts.
    #[inline]
    pub fn load_ends(&self, now: Instant) -> Option<Instant> {
        self.state.lock().load_ends.filter(|end| now < *end)
    }

    /// Returns `true` if the events in the outbox wait for the next response, so there is nothing to write
    /// now.
    #[inline]
    pub fn hold(&self, outbox: &Arc<Outbox>, now: Instant) -> bool {
        self.scheduler.hold.as_ref().is_some_and(|timer| timer.hold(outbox, now))
    }

    /// Begins a new time slice.
    pub fn begin(&self) {
        self.state.lock().busy_since = Some(Instant::now());
    }

    /// Yields if the time slice is used up.
    pub async fn yield_if_due(&self) {
        if self.is_slice_over() {
            self.yield_now().await;
        }
    }

    /// Yields, first to idle connections with new input, then to the other busy ones.
    pub async fn yield_now(&self) {
        // The semaphore is never closed.
        let permit = BUSY_PERMIT.with(Arc::clone).acquire_owned().await;
        tokio::task::yield_now().await;
        drop(permit);
        self.begin();
    }

    /// Records that a request head of this many bytes was parsed.
    pub fn on_request_head(&self, bytes: usize) {
        self.state.lock().stage = Stage::Handling;
        self.scheduler.activity.record(1);
        self.on_parsed(bytes);
    }

    /// Records that this many more bytes of input were parsed.
    #[inline]
    pub fn on_parsed(&self, bytes: usize) {
        let _ = self.unread.set(self.unread.bytes().saturating_sub(bytes));
    }

    /// Records that the response is ready. The request's timing ends when the response is written.
    pub fn on_response(&self, measured: Option<RequestTiming>) {
        let mut state = self.state.lock();
        (state.stage, state.measured) = (Stage::Idle, measured);
    }

    /// Counts the body of an HTTP response until it is written. Returns `false` if clients have too much to read
    /// already, so that it must be rejected.
    pub fn admit_body(&self, bytes: usize) -> bool {
        // A body above the limit could otherwise never be sent.
        let is_alone = || self.scheduler.unsent_bodies.held() == bytes;
        if bytes <= UNSENT_BODY_BYTES_EACH || self.unsent_body.set(bytes) || is_alone() {
            return true;
        }
        let _ = self.unsent_body.set(0);
        false
    }

    /// Records that all output was written.
    pub fn written(&self) {
        if self.unsent_body.bytes() > 0 {
            let _ = self.unsent_body.set(0);
        }
        let measured = self.state.lock().measured.take();
        self.latency().written(measured.into_iter());
    }

    #[inline]
    pub fn latency(&self) -> &Latency {
        &self.scheduler.latency
    }

    /// Records the upgrade to a WebSocket, or the start of a FIX connection.
    pub fn on_upgrade(&self) {
        self.state.lock().stage = Stage::Upgraded;
        let _ = self.unread.set(0);
    }

    /// Sets a WebSocket's unparsed input. Returns `false` if all connections together have too much.
    #[must_use]
    #[inline]
    pub fn set_unread(&self, bytes: usize) -> bool {
        self.unread.set(bytes)
    }

    /// Returns how long a body or a message may take to arrive.
    #[inline]
    pub const fn receive_timeout(&self) -> Duration {
        self.receive_timeout
    }

    /// Records a valid or a faulty request. Returns a reason if the connection must be closed.
    pub fn record_validity(&self, fault: Option<Fault>, now: Instant) -> Option<Close> {
        let mut state = self.state.lock();
        match fault {
            None => {
                state.invalid_count = 0;
                None
            }
            Some(Fault::Banned) => Some(Close::Banned),
            Some(Fault::Invalid) => {
                if state.invalid_count == 0
                    || now.duration_since(state.invalid_since) > INVALID_WINDOW
                {
                    (state.invalid_count, state.invalid_since) = (0, now);
                }
                state.invalid_count += 1;
                (state.invalid_count > INVALID_MAX).then_some(Close::OnlyInvalidRequests)
            }
        }
    }
}

impl Requester for Fairness {
    fn has_pending_request(&self) -> bool {
        let is_pending = |it: Arc<Outbox>| it.pending_count() > 0 || it.is_reading_paused();
        self.state.lock().stage == Stage::Handling
            || self.outbox.get().and_then(Weak::upgrade).is_some_and(is_pending)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ApiError;
    use crate::testing::wire::fairness;

    #[test]
    fn a_client_error_is_a_fault_and_a_rejection_by_the_engine_is_not() {
        let check = |code: i32, status: u16, expected: Option<Fault>| {
            let error = ApiError::new(code, "x").with_status(status);
            assert_eq!(Fault::of(&error), expected, "{code} {status}");
        };
        for code in [-1000, -1003, -1020, -1022, -1100, -1121, -1135, -2014, -2015] {
            check(code, 400, Some(Fault::Invalid));
        }
        check(-1003, 418, Some(Fault::Banned));
        for (code, status) in [(-1013, 400), (-2010, 400), (-2011, 400), (-1008, 503), (-1000, 500)]
        {
            check(code, status, None);
        }
    }

    #[test]
    fn only_who_sends_nothing_else_is_ended() {
        let (fairness, mut now) = (fairness(), Instant::now());
        let is_patient = |now| {
            let ends =
                (0..INVALID_MAX).find_map(|_| fairness.record_validity(Some(Fault::Invalid), now));
            ends.is_none()
        };
        for _ in 0..3 {
            assert!(is_patient(now));
            assert_eq!(fairness.record_validity(None, now), None);
        }
        for _ in 0..3 {
            assert!(is_patient(now));
            now += INVALID_WINDOW * 2;
        }
        assert!(is_patient(now));
        assert_eq!(
            fairness.record_validity(Some(Fault::Invalid), now),
            Some(Close::OnlyInvalidRequests)
        );
        assert_eq!(fairness.record_validity(Some(Fault::Banned), now), Some(Close::Banned));
    }

    #[tokio::test]
    async fn one_busy_connection_runs_at_a_time_and_others_are_read_between() {
        let scheduler: Arc<Scheduler> = Arc::default();
        let worked = Arc::new(Mutex::new(Vec::new()));
        let tasks = (0..3).map(|number| {
            let (fairness, worked) =
                (Fairness::new(&scheduler, Duration::from_secs(1)), Arc::clone(&worked));
            tokio::spawn(async move {
                for _ in 0..4 {
                    fairness.yield_now().await;
                    worked.lock().push(number);
                }
            })
        });
        for task in tasks.collect::<Vec<_>>() {
            task.await.unwrap();
        }
        assert_eq!(*worked.lock(), [0, 1, 2, 0, 1, 2, 0, 1, 2, 0, 1, 2]);
    }
}

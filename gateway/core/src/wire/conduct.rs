//! How one connection behaves: how long it works before others have their turn, what it sends in
//! vain, and how long its requests take to come.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::Instant;

use crate::error::ApiError;
use crate::latency::{Latency, Measured};
use crate::options::Options;
use crate::wire::hold::HoldTimer;
use crate::wire::load::LoadMeter;
use crate::wire::outbox::{Close, Outbox};
use crate::wire::pool::{Pool, Share};
use crate::wire::send_half::SendHalf;
use crate::wire::writers::{Delegation, Traffic, Writers};

/// So long a connection works at a time. One request may take longer.
pub const TURN: Duration = Duration::from_micros(250);
/// So much is sent in vain within [`VAIN_TIME`], with nothing good in between, before a connection is
/// ended: requests that nobody can read or that no key signed, pings, pongs.
pub const VAIN_MAX: u32 = 1_000;
pub const VAIN_TIME: Duration = Duration::from_secs(60);
/// A head, a body or a message of a WebSocket has to be there whole after so long, or after the idle
/// timeout if that is shorter.
pub const WHOLE_AFTER_MAX: Duration = Duration::from_secs(10);
/// Input of all connections that is not read yet; so much each may have beside it.
pub const UNREAD_BYTES_MAX: usize = 64 * 1024 * 1024;
pub const UNREAD_BYTES_EACH: usize = 4 * 1024;
/// What is left of a request when its size was guessed.
const REST_BYTES: usize = 1024;

/// The queue of those who are busy: one of them works, then everybody who waited is heard, then the
/// next one works. So many busy connections hold nobody up longer than one.
#[derive(Debug)]
pub struct Turns {
    one: Semaphore,
    load: Mutex<LoadMeter>,
    /// None: no event is held.
    pub hold: Option<Arc<HoldTimer>>,
    /// None: each connection writes for itself.
    pub writers: Option<Arc<Writers>>,
    pub unread: Arc<Pool>,
    pub visits: Arc<Visits>,
    pub latency: Arc<Latency>,
}

/// Counts connections of all kinds.
#[derive(Debug, Default)]
pub struct Visits {
    begun: AtomicU64,
    ended: AtomicU64,
}

/// A connection, as long as it is open.
#[derive(Debug)]
pub struct Visit(Arc<Visits>);

impl Visits {
    pub fn begin(self: &Arc<Visits>) -> Visit {
        self.begun.fetch_add(1, Ordering::Relaxed);
        Visit(Arc::clone(self))
    }

    /// All that there have been.
    pub fn all(&self) -> u64 {
        self.begun.load(Ordering::Relaxed)
    }

    pub fn open(&self) -> u64 {
        let ended = self.ended.load(Ordering::Relaxed);
        self.all().saturating_sub(ended)
    }
}

impl Drop for Visit {
    fn drop(&mut self) {
        self.0.ended.fetch_add(1, Ordering::Relaxed);
    }
}

impl Default for Turns {
    fn default() -> Turns {
        Turns::new(Arc::default(), &Options { event_hold: Duration::ZERO, ..Options::default() })
    }
}

impl Turns {
    /// `latency` is told when answers are written.
    pub fn new(latency: Arc<Latency>, options: &Options) -> Turns {
        let hold = HoldTimer::new(options.event_hold).map(Arc::new);
        let writers = Writers::start(options.writers, Arc::clone(&latency), hold.clone());
        let unread = Pool::new(UNREAD_BYTES_MAX, UNREAD_BYTES_EACH);
        Turns {
            one: Semaphore::new(1),
            load: Mutex::new(LoadMeter::new(options.assumes_load)),
            hold,
            writers,
            unread,
            visits: Arc::default(),
            latency,
        }
    }
}

/// What was wrong with a request, for whoever sent it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// It could not be read, named nothing that exists, or nobody had signed it.
    Vain,
    /// Whoever sent it is banned.
    Banned,
}

impl Fault {
    /// What the exchange itself refuses, an order without money for it, is no fault.
    #[inline]
    pub fn of(error: &ApiError) -> Option<Fault> {
        match (error.status, error.code) {
            (418, _) => Some(Fault::Banned),
            (400..=499, -1000 | -1003 | -1020 | -1022 | -1199..=-1100 | -2015 | -2014) => {
                Some(Fault::Vain)
            }
            _ => None,
        }
    }
}

/// Where an HTTP connection is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// Nothing has come.
    Waiting,
    /// The head of a request comes since then.
    Coming(Instant),
    /// A request is being answered.
    Asked,
    /// It is a WebSocket now.
    Open,
}

#[derive(Debug)]
struct State {
    stage: Stage,
    /// Since when there was always more to read; none: it waits for its client.
    busy_since: Option<Instant>,
    vain: u32,
    vain_since: Instant,
    /// Of the request whose answer is being written.
    measured: Option<Measured>,
    /// It sent a request under load, which lasts until then. So another response is likely to follow soon.
    load_ends: Option<Instant>,
}

/// One connection's conduct.
#[derive(Debug)]
pub struct Conduct {
    turns: Arc<Turns>,
    unread: Share,
    whole_after: Duration,
    state: Mutex<State>,
    /// None: it is no TCP connection, as in tests.
    socket: Option<Arc<SendHalf>>,
}

impl Conduct {
    /// `whole_after`: what has begun to come has to be there after so long.
    pub fn new(turns: &Arc<Turns>, whole_after: Duration) -> Conduct {
        Conduct::at(Stage::Waiting, turns, whole_after)
    }

    /// The same, and its first request begins now.
    pub fn hasty(turns: &Arc<Turns>, whole_after: Duration) -> Conduct {
        Conduct::at(Stage::Coming(Instant::now()), turns, whole_after)
    }

    fn at(stage: Stage, turns: &Arc<Turns>, whole_after: Duration) -> Conduct {
        let (vain, vain_since) = (0, Instant::now());
        let state =
            State { stage, busy_since: None, vain, vain_since, measured: None, load_ends: None };
        Conduct {
            unread: turns.unread.share(),
            turns: Arc::clone(turns),
            whole_after,
            state: Mutex::new(state),
            socket: None,
        }
    }

    pub(super) fn with_socket(self, socket: Arc<SendHalf>) -> Conduct {
        Conduct { socket: Some(socket), ..self }
    }

    /// None: there is no writer thread for this connection.
    pub(super) fn delegation(&self, traffic: Traffic, outbox: &Arc<Outbox>) -> Option<Delegation> {
        Some(Delegation::new(self.turns.writers.as_ref()?, traffic, outbox, self.socket.as_ref()?))
    }

    #[inline]
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Nothing is there to be read. Gives the moment by which a head must be there that has begun.
    #[inline]
    pub fn paused(&self) -> Option<Instant> {
        let mut state = self.state();
        state.busy_since = None;
        match state.stage {
            Stage::Coming(since) => return Some(since + self.whole_after),
            Stage::Waiting if self.unread.bytes() < REST_BYTES => drop(self.unread.set(0)),
            _ => {}
        }
        None
    }

    /// So many bytes were read. False: all connections together have too much that is not read.
    #[must_use]
    pub fn came(&self, bytes: usize, now: Instant) -> bool {
        let mut state = self.state();
        state.busy_since.get_or_insert(now);
        if state.stage == Stage::Waiting && bytes > 0 {
            state.stage = Stage::Coming(now);
        }
        // A WebSocket says itself what it has not read.
        state.stage == Stage::Open || self.unread.set(self.unread.bytes() + bytes)
    }

    /// Has it worked so long that others come first?
    #[inline]
    pub fn is_long(&self, now: Instant) -> bool {
        self.state().busy_since.is_some_and(|since| now.duration_since(since) > TURN)
    }

    /// So many requests of this connection were run at once. Returns whether the gateway is under load.
    #[inline]
    pub fn record_requests(&self, connection: u64, requests: usize, now: Instant) -> bool {
        let mut load = self.turns.load.lock().unwrap_or_else(PoisonError::into_inner);
        let load_ends = load.record(connection, requests, now);
        self.state().load_ends = load_ends;
        load_ends.is_some()
    }

    /// The end of the load under which this connection sent a request, if it lasts.
    #[inline]
    pub(super) fn load_ends(&self, now: Instant) -> Option<Instant> {
        self.state().load_ends.filter(|end| now < *end)
    }

    /// True: the events in the outbox wait for the next response, so there is nothing to write now.
    #[inline]
    pub(super) fn hold(&self, outbox: &Arc<Outbox>, now: Instant) -> bool {
        self.turns.hold.as_ref().is_some_and(|timer| timer.hold(outbox, now))
    }

    /// A new turn begins.
    pub fn begin(&self) {
        self.state().busy_since = Some(Instant::now());
    }

    /// Lets others come first if it has worked for long.
    pub async fn give_way(&self) {
        if self.is_long(Instant::now()) {
            self.pause().await;
        }
    }

    /// Lets others come first: those who wait for their clients, then the other busy ones.
    pub async fn pause(&self) {
        // The semaphore is never closed.
        let turn = self.turns.one.acquire().await;
        tokio::task::yield_now().await;
        drop(turn);
        self.begin();
    }

    /// A request's head is there: so many bytes of what came.
    pub fn asked(&self, bytes: usize) {
        self.state().stage = Stage::Asked;
        self.took(bytes);
    }

    /// So many bytes more of what came are read.
    #[inline]
    pub fn took(&self, bytes: usize) {
        let _ = self.unread.set(self.unread.bytes().saturating_sub(bytes));
    }

    /// The request is answered; its way ends when the answer is written.
    pub fn answered(&self, measured: Option<Measured>) {
        let mut state = self.state();
        (state.stage, state.measured) = (Stage::Waiting, measured);
    }

    /// All that there was to write is written.
    pub fn written(&self) {
        let measured = self.state().measured.take();
        self.latency().written(measured.into_iter());
    }

    #[inline]
    pub fn latency(&self) -> &Latency {
        &self.turns.latency
    }

    /// It is a WebSocket from here on.
    pub fn opened(&self) {
        self.state().stage = Stage::Open;
        let _ = self.unread.set(0);
    }

    /// A WebSocket has so much that it cannot read yet. False: that is too much beside the others.
    #[must_use]
    #[inline]
    pub fn holds(&self, bytes: usize) -> bool {
        self.unread.set(bytes)
    }

    /// How long a body or a message may take from its beginning to its end.
    #[inline]
    pub const fn whole_after(&self) -> Duration {
        self.whole_after
    }

    /// Something came that was right, or wrong in this way. A reason when that is the end.
    pub fn judge(&self, fault: Option<Fault>, now: Instant) -> Option<Close> {
        let mut state = self.state();
        match fault {
            None => {
                state.vain = 0;
                None
            }
            Some(Fault::Banned) => Some(Close::Banned),
            Some(Fault::Vain) => {
                if state.vain == 0 || now.duration_since(state.vain_since) > VAIN_TIME {
                    (state.vain, state.vain_since) = (0, now);
                }
                state.vain += 1;
                (state.vain > VAIN_MAX).then_some(Close::InVain)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::wire::conduct;

    #[test]
    fn what_a_client_got_wrong_is_in_vain_and_what_the_exchange_refuses_is_not() {
        let check = |code: i32, status: u16, expected: Option<Fault>| {
            let error = ApiError::new(code, "x").with_status(status);
            assert_eq!(Fault::of(&error), expected, "{code} {status}");
        };
        for code in [-1000, -1003, -1020, -1022, -1100, -1121, -1135, -2014, -2015] {
            check(code, 400, Some(Fault::Vain));
        }
        check(-1003, 418, Some(Fault::Banned));
        for (code, status) in [(-1013, 400), (-2010, 400), (-2011, 400), (-1008, 503), (-1000, 500)]
        {
            check(code, status, None);
        }
    }

    #[test]
    fn only_who_sends_nothing_else_is_ended() {
        let (conduct, mut now) = (conduct(), Instant::now());
        let is_patient = |now| {
            let ends = (0..VAIN_MAX).find_map(|_| conduct.judge(Some(Fault::Vain), now));
            ends.is_none()
        };
        for _ in 0..3 {
            assert!(is_patient(now));
            assert_eq!(conduct.judge(None, now), None);
        }
        for _ in 0..3 {
            assert!(is_patient(now));
            now += VAIN_TIME * 2;
        }
        assert!(is_patient(now));
        assert_eq!(conduct.judge(Some(Fault::Vain), now), Some(Close::InVain));
        assert_eq!(conduct.judge(Some(Fault::Banned), now), Some(Close::Banned));
    }

    #[tokio::test]
    async fn one_busy_connection_works_at_a_time_and_others_are_heard_between() {
        let turns: Arc<Turns> = Arc::default();
        let worked = Arc::new(Mutex::new(Vec::new()));
        let tasks = (0..3).map(|number| {
            let (conduct, worked) =
                (Conduct::new(&turns, Duration::from_secs(1)), Arc::clone(&worked));
            tokio::spawn(async move {
                for _ in 0..4 {
                    conduct.pause().await;
                    worked.lock().unwrap().push(number);
                }
            })
        });
        for task in tasks.collect::<Vec<_>>() {
            task.await.unwrap();
        }
        assert_eq!(*worked.lock().unwrap(), [0, 1, 2, 0, 1, 2, 0, 1, 2, 0, 1, 2]);
    }
}

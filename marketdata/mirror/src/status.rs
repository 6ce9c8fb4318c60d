//! The state that the mirror thread shares with the node and the gateway. No lock here is held for long.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering, fence};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use anyhow::Result;
use feed::update::Listing;
use marketdata::mirror::{ClockCallback, ClockRequest, ClockState, Fidelity, InlineReader};
use protocol::instrument::Symbol;
use protocol::{Sequence, Stamp};

use crate::gauge::Gauge;
use crate::venue_rules::VenueRules;

/// The maximum number of queued clock requests.
const CLOCK_REQUESTS_MAX: usize = 64;

/// A client that shares the clock of a recording, and has to get each message at its time.
pub trait ClockFollower: Send + Sync {
    fn clock_moved(&self, time: Stamp);

    /// Returns the earliest time of its next message of market data, or `None` if it can get no messages at all.
    fn next_message(&self, next_update: Stamp) -> Option<Stamp>;

    fn has_message(&self) -> bool;
}

pub struct MirrorStatus {
    /// In the order of the listings.
    pub(crate) gauges: Vec<Mutex<Gauge>>,
    pub(crate) venue_rules: Mutex<Vec<VenueRules>>,
    /// The stamp of the newest command that the gauges have seen.
    pub(crate) stamp: AtomicU64,
    /// `None` if the sources are live.
    pub(crate) clock: Mutex<Option<ClockState>>,
    /// `None` if no player handles clock requests.
    pub(crate) clock_requests: Mutex<Option<VecDeque<(ClockRequest, ClockCallback)>>>,
    /// The length of the longest candle of the sources.
    pub(crate) candle_ns: u64,
    pub follower: OnceLock<Box<dyn ClockFollower>>,
    pub inline_reader: OnceLock<InlineReader>,
    served: AtomicU64,
    /// The time since `began` at which the node last published awaited events.
    published_ns: AtomicU64,
    began: Instant,
    is_awaiting: AtomicBool,
    is_disk_full: AtomicBool,
    is_fenced: AtomicBool,
    is_stopped: AtomicBool,
    thread: Mutex<Option<Thread>>,
}

impl MirrorStatus {
    /// `listed` pairs each listing with its local symbol.
    pub fn new(listed: &[(Symbol, Listing)], is_live: bool) -> Result<MirrorStatus> {
        let gauges = listed.iter().map(|it| Gauge::new(it.0, &it.1, is_live).map(Mutex::new));
        Ok(MirrorStatus {
            gauges: gauges.collect::<Result<_>>()?,
            venue_rules: Mutex::new(vec![VenueRules::default(); listed.len()]),
            stamp: AtomicU64::new(0),
            clock: Mutex::new(None),
            clock_requests: Mutex::new((!is_live).then(VecDeque::new)),
            candle_ns: listed.iter().map(|it| it.1.candle_ns).max().unwrap_or(0),
            follower: OnceLock::new(),
            inline_reader: OnceLock::new(),
            served: AtomicU64::new(u64::MAX),
            published_ns: AtomicU64::new(0),
            began: Instant::now(),
            is_awaiting: AtomicBool::new(false),
            is_disk_full: AtomicBool::new(false),
            is_fenced: AtomicBool::new(false),
            is_stopped: AtomicBool::new(false),
            thread: Mutex::new(None),
        })
    }

    pub fn fidelity(&self) -> Vec<Fidelity> {
        let now = Stamp(self.stamp.load(Ordering::Acquire));
        self.gauges.iter().map(|gauge| lock(gauge).metrics(now)).collect()
    }

    /// Notes that the prices of a listing are made up.
    pub fn mark_as_sample(&self, listing: usize) {
        if let Some(gauge) = self.gauges.get(listing) {
            lock(gauge).mark_as_sample();
        }
    }

    pub fn is_following(&self, listing: usize) -> bool {
        self.gauges.get(listing).is_some_and(|gauge| lock(gauge).is_following())
    }

    /// Passes on what the venue says about a listing. Without a definition, an earlier one is still applied.
    pub fn set_venue_rules(&self, listing: usize, rules: VenueRules) {
        if let Some(it) = lock(&self.venue_rules).get_mut(listing) {
            *it = VenueRules { definition: rules.definition.or(it.definition), ..rules };
        }
    }

    /// Prepares for a run. A node of a cluster may start again within its process.
    pub(crate) fn begin(&self) {
        self.is_stopped.store(false, Ordering::Release);
        self.gauges.iter().for_each(|it| lock(it).forget_local_book());
    }

    pub fn clock(&self) -> Option<ClockState> {
        lock(&self.clock).clone()
    }

    pub fn move_clock(&self, request: ClockRequest, callback: ClockCallback) {
        match &mut *lock(&self.clock_requests) {
            Some(clock_requests) if clock_requests.len() < CLOCK_REQUESTS_MAX => {
                clock_requests.push_back((request, callback))
            }
            Some(_) => callback(Err(format!(
                "{CLOCK_REQUESTS_MAX} requests wait for the clock: try again"
            ))),
            None => callback(Err("no recorded market is played".to_owned())),
        }
        self.wake();
    }

    /// Notifies the mirror thread that the node has published events.
    pub fn notify(&self) {
        if self.is_awaiting() {
            self.published_ns.store(self.began.elapsed().as_nanos() as u64, Ordering::Release);
            self.wake();
        }
    }

    /// Returns the publish time of the events that were just read, for a command that was sent at `sent`.
    pub(crate) fn published(&self, sent: Instant) -> Instant {
        let notified = self.began + Duration::from_nanos(self.published_ns.load(Ordering::Acquire));
        if notified > sent { notified } else { Instant::now() }
    }

    /// Records that the gateway has published all commands up to this one to its clients. After the first
    /// call, a replay does not run ahead of the gateway.
    pub fn set_served(&self, sequence: Sequence) {
        self.served.store(sequence.0, Ordering::Release);
        if self.is_awaiting() {
            self.wake();
        }
    }

    /// While the disk is full, the remaining space is reserved for cancels: a replay pauses, and live mirrors
    /// are withdrawn.
    pub fn set_disk_full(&self, is_disk_full: bool) {
        self.is_disk_full.store(is_disk_full, Ordering::Relaxed);
    }

    pub(crate) fn is_disk_full(&self) -> bool {
        self.is_disk_full.load(Ordering::Relaxed)
    }

    /// A fenced exchange rejects every command, so live mirrors send none.
    pub fn set_fenced(&self, is_fenced: bool) {
        self.is_fenced.store(is_fenced, Ordering::Relaxed);
    }

    pub(crate) fn is_fenced(&self) -> bool {
        self.is_fenced.load(Ordering::Relaxed)
    }

    /// Stops the mirror thread and ends all its waits.
    pub fn stop(&self) {
        self.is_stopped.store(true, Ordering::Release);
        self.wake();
    }

    pub fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Acquire)
    }

    pub(crate) fn served(&self) -> Sequence {
        Sequence(self.served.load(Ordering::Acquire))
    }

    /// Sets whether [`MirrorStatus::notify`] wakes the thread. Events of other producers can be read later.
    pub(crate) fn set_awaiting(&self, is_awaiting: bool) {
        self.is_awaiting.store(is_awaiting, Ordering::Relaxed);
        fence(Ordering::SeqCst);
    }

    /// Registers the calling thread as the one to wake.
    pub(crate) fn register_thread(&self) {
        *lock(&self.thread) = Some(thread::current());
    }

    fn is_awaiting(&self) -> bool {
        fence(Ordering::SeqCst);
        self.is_awaiting.load(Ordering::Relaxed)
    }

    fn wake(&self) {
        lock(&self.thread).iter().for_each(Thread::unpark);
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

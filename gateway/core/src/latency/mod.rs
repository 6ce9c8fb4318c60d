//! Latency measurement of requests that send a command, stage by stage.
//!
//! ```text
//! received → parsed → queued → sequenced → committed → applied → published → written
//!            └── gateway ──┘   └───────────────── node ─────────────────┘    gateway
//! ```
//! A request carries the gateway's times, and adds them to a list when its response is written. They are
//! aggregated off the order path, on a thread that may block, which also looks up the node's times. None of
//! this enters a command, an event or a hash.

mod bursts;
pub mod report;
mod trace;
mod traces;
mod windows;

pub use bursts::{Burst, Bursts};
pub use trace::{LatencyTrace, RequestTiming, STAGES, Span, TraceStart};
pub use windows::{LatencyStats, Quantiles, Totals, Window};

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use parking_lot::{Mutex, MutexGuard};
use protocol::{AccountId, OrderId, SECOND_NS};
use rustc_hash::FxHashMap;
use status::CommandTimes;
use tokio::sync::Notify;

use traces::Traces;
use windows::Windows;

/// The maximum number of samples that wait to be aggregated. Further ones are dropped, and their number is
/// reported.
const SAMPLES_MAX: usize = 1 << 18;
/// Above this many requests in a period, which is 20,000 a second, only some requests of the next period are timed.
/// Timing one adds a tenth to its work, and a thousand samples a second give the same percentiles.
const PERIOD_REQUESTS_MAX: u64 = 2_000;
const PERIOD_NS: u64 = SECOND_NS / 10;
/// One of this many requests is then timed. It is prime, so that it fits no rotation of connections.
const TIMED_ONE_IN: u64 = 17;
/// The maximum number of accounts with their own statistics. An account that was idle for a minute can be
/// evicted.
pub const ACCOUNTS_MAX: usize = 64;
/// The significant digits of the statistics: for all accounts together, and for one account.
const DIGITS: u8 = 2;
const ACCOUNT_DIGITS: u8 = 1;

/// Returns when the command with this sequence passed the node's stages, if that was recent.
pub type NodeTimes = Box<dyn Fn(u64) -> CommandTimes + Send + Sync>;

/// The latency measurements since the start.
#[derive(Default)]
pub struct Latency {
    /// The origin of all times; `None` if nothing is measured.
    zero: Option<Instant>,
    node: Option<NodeTimes>,
    samples: Mutex<Samples>,
    /// A copy of [`RequestRate::is_peak`] that needs no lock.
    is_peak: AtomicBool,
    /// Notified when the first sample waits.
    pub sampled: Notify,
    aggregates: Mutex<Aggregates>,
}

/// Samples that wait to be aggregated.
#[derive(Default)]
struct Samples {
    /// Commands in the order of their sending.
    sent: Vec<SentTogether>,
    written: Vec<RequestTiming>,
    /// The number of samples of both kinds that were dropped, and of requests that were not timed.
    left_out: u64,
    rate: RequestRate,
}

/// The commands that one account has sent at the same moment.
struct SentTogether {
    moment: Instant,
    /// The moment in nanoseconds since the start.
    at: u64,
    account: AccountId,
    commands: u32,
}

/// The requests of the current period, and whether the last one had too many.
#[derive(Default, Clone, Copy)]
struct RequestRate {
    period: u64,
    requests: u64,
    is_peak: bool,
}

impl RequestRate {
    /// Counts a request, and returns whether it is to be timed.
    #[inline]
    fn count(&mut self, now: u64) -> bool {
        let period = now / PERIOD_NS;
        if period > self.period {
            let is_peak = period == self.period + 1 && self.requests > PERIOD_REQUESTS_MAX;
            *self = RequestRate { period, requests: 0, is_peak };
        }
        self.requests += 1;
        !self.is_peak || self.requests.is_multiple_of(TIMED_ONE_IN)
    }
}

struct Aggregates {
    all: Windows,
    accounts: FxHashMap<AccountId, Windows>,
    traces: Traces,
    left_out: u64,
    /// The samples being aggregated; a reused buffer.
    taken: Samples,
}

impl Default for Aggregates {
    fn default() -> Aggregates {
        Aggregates {
            all: Windows::new(DIGITS),
            accounts: FxHashMap::default(),
            traces: Traces::new(0),
            left_out: 0,
            taken: Samples::default(),
        }
    }
}

impl fmt::Debug for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Latency").field("zero", &self.zero).finish_non_exhaustive()
    }
}

/// The latency statistics that have subscribers.
#[derive(Debug, Default)]
pub struct LatencySelection {
    pub all: bool,
    pub accounts: Vec<AccountId>,
}

impl LatencySelection {
    /// Returns the union of both. Accounts keep their order.
    pub fn merge(mut self, mut other: LatencySelection) -> LatencySelection {
        other.accounts.retain(|account| !self.accounts.contains(account));
        self.accounts.append(&mut other.accounts);
        LatencySelection { all: self.all || other.all, accounts: self.accounts }
    }

    pub fn is_empty(&self) -> bool {
        !self.all && self.accounts.is_empty()
    }
}

/// The statistics that are published each second. Accounts that have none are omitted.
#[derive(Debug, Default)]
pub struct LatencyReport {
    pub all: Option<LatencyStats>,
    pub accounts: Vec<(AccountId, LatencyStats)>,
}

impl Latency {
    /// `zero` is the origin of the node's times, if it records any. `orders_max` is the number of newest
    /// orders that can be traced.
    pub fn new(zero: Option<Instant>, node: NodeTimes, orders_max: usize) -> Latency {
        let aggregates = Aggregates { traces: Traces::new(orders_max), ..Aggregates::default() };
        Latency { zero, node: Some(node), aggregates: Mutex::new(aggregates), ..Latency::default() }
    }

    #[inline]
    pub fn is_on(&self) -> bool {
        self.zero.is_some()
    }

    // On the order path.

    /// Whether only some requests are timed. [`Latency::sent`] then needs no exact `parsed`, and reads the clock itself.
    #[inline]
    pub fn is_peak(&self) -> bool {
        self.is_peak.load(Ordering::Relaxed)
    }

    /// Converts an instant to nanoseconds since the start.
    #[inline]
    pub fn at(&self, moment: Instant) -> u64 {
        // Enough for five centuries.
        self.zero.map_or(0, |zero| moment.saturating_duration_since(zero).as_nanos() as u64)
    }

    #[inline]
    pub fn now(&self) -> u64 {
        self.at(Instant::now())
    }

    /// Records that a request's command was sent. The request arrived at `received_at`, and was checked at
    /// `parsed`. Returns `None` if it is not timed.
    #[inline]
    pub fn sent(
        &self,
        account: AccountId,
        received_at: Instant,
        parsed: Instant,
    ) -> Option<TraceStart> {
        self.zero?;
        let mut samples = self.samples.lock();
        let parsed = match samples.sent.last_mut() {
            Some(last) if last.moment == parsed && last.account == account => {
                last.commands += 1;
                last.at
            }
            _ => self.add_sent(&mut samples, account, parsed),
        };
        let was_peak = samples.rate.is_peak;
        let is_timed = samples.rate.count(parsed);
        if samples.rate.is_peak != was_peak {
            self.is_peak.store(!was_peak, Ordering::Relaxed);
        }
        if !is_timed {
            samples.left_out += 1;
            return None;
        }
        let sent = self.now();
        let parsed = if was_peak { sent } else { parsed };
        let received = self.at(received_at);
        let since = |time: u64| Span::of(time.saturating_sub(received));
        Some(TraceStart { received, parsed: since(parsed), queued: since(sent) })
    }

    /// Returns the moment in nanoseconds since the start.
    fn add_sent(&self, samples: &mut Samples, account: AccountId, moment: Instant) -> u64 {
        let at = self.at(moment);
        if samples.sent.len() < SAMPLES_MAX {
            samples.sent.push(SentTogether { moment, at, account, commands: 1 });
        } else {
            samples.left_out += 1;
        }
        at
    }

    /// Records that the responses to these requests were written.
    pub fn written(&self, requests: impl ExactSizeIterator<Item = RequestTiming>) {
        if requests.len() == 0 {
            return;
        }
        let now = self.now();
        let mut samples = self.samples.lock();
        if samples.written.is_empty() {
            self.sampled.notify_one();
        }
        let room = SAMPLES_MAX.saturating_sub(samples.written.len());
        samples.left_out += requests.len().saturating_sub(room) as u64;
        samples.written.extend(requests.take(room).map(|it| it.written(now)));
    }

    // Off the order path, on threads that may block.

    /// Aggregates the samples. Returns `true` if there were any.
    pub fn aggregate(&self) -> bool {
        self.up_to_date().1
    }

    fn up_to_date(&self) -> (MutexGuard<'_, Aggregates>, bool) {
        let mut aggregates = self.aggregates.lock();
        let mut samples = self.samples.lock();
        aggregates.taken.rate = samples.rate;
        std::mem::swap(&mut *samples, &mut aggregates.taken);
        drop(samples);
        let second = self.second();
        let has_some = aggregates.aggregate(self.node.as_ref());
        aggregates.settle(second);
        (aggregates, has_some)
    }

    /// Returns the statistics of all accounts, over complete seconds up to now.
    pub fn stats(&self) -> LatencyStats {
        let (aggregates, _) = self.up_to_date();
        LatencyStats { left_out: aggregates.left_out, ..aggregates.all.stats(self.second()) }
    }

    /// Returns the statistics of one account; `None` if too many other accounts are tracked.
    pub fn stats_of(&self, account: AccountId) -> Option<LatencyStats> {
        let (mut aggregates, _) = self.up_to_date();
        let second = self.second();
        aggregates.of(account, second).map(|it| it.stats(second))
    }

    /// Returns the selected statistics.
    pub fn report(&self, wanted: &LatencySelection) -> LatencyReport {
        let stats_of = |account: &AccountId| Some((*account, self.stats_of(*account)?));
        let all = wanted.all.then(|| self.stats());
        LatencyReport { all, accounts: wanted.accounts.iter().filter_map(stats_of).collect() }
    }

    /// Everything since the start, by stage.
    pub fn totals(&self) -> Totals {
        self.up_to_date().0.all.totals()
    }

    /// Returns the trace of an order's request, if it is one of the newest orders.
    pub fn trace(&self, order: OrderId) -> Option<LatencyTrace> {
        self.up_to_date().0.traces.find(order)
    }

    /// Returns the number of newest orders that can be traced.
    pub fn orders_max(&self) -> usize {
        self.aggregates.lock().traces.orders_max()
    }

    /// Seconds since the start.
    pub fn second(&self) -> u64 {
        self.now() / SECOND_NS
    }
}

impl Aggregates {
    fn aggregate(&mut self, node: Option<&NodeTimes>) -> bool {
        let mut taken = std::mem::take(&mut self.taken);
        let has_some = !taken.sent.is_empty() || !taken.written.is_empty();
        for SentTogether { at, account, commands, .. } in taken.sent.drain(..) {
            self.all.sent(at, commands);
            if let Some(windows) = self.of(account, at / SECOND_NS) {
                windows.sent(at, commands);
            }
        }
        for measured in taken.written.drain(..) {
            let passed = node.map_or(CommandTimes::default(), |passed| passed(measured.sequence));
            let trace = LatencyTrace::new(&measured, passed);
            self.all.add(&trace);
            if let Some(windows) = self.of(trace.account, trace.ended() / SECOND_NS) {
                windows.add(&trace);
            }
            self.traces.insert(&trace);
        }
        self.left_out += std::mem::take(&mut taken.left_out);
        self.taken = taken;
        has_some
    }

    /// Returns the windows of an account; `None` if too many other accounts are tracked.
    fn of(&mut self, account: AccountId, second: u64) -> Option<&mut Windows> {
        if self.accounts.len() >= ACCOUNTS_MAX && !self.accounts.contains_key(&account) {
            let quiet = self.accounts.iter().find(|(_, it)| it.is_quiet(second)).map(|it| *it.0);
            self.accounts.remove(&quiet?);
        }
        Some(self.accounts.entry(account).or_insert_with(|| Windows::new(ACCOUNT_DIGITS)))
    }

    fn settle(&mut self, second: u64) {
        self.all.settle(second);
        self.accounts.values_mut().for_each(|it| it.settle(second));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const ALICE: AccountId = AccountId(1);

    #[test]
    fn an_order_is_counted_for_all_and_for_its_account_and_can_be_traced() {
        // Start ten seconds ago, so that the current second ends soon.
        let zero = Instant::now().checked_sub(Duration::from_secs(10)).unwrap();
        let at = |ms: u64| Some(10 * SECOND_NS + ms * 1_000_000);
        // A slow node, with times of its own.
        let passed = move |sequence: u64| CommandTimes {
            sequenced: at(10_000 * sequence),
            committed: at(10_000 * sequence + 3),
            applied: None,
            published: at(10_000 * sequence + 9),
            ahead: 2,
        };
        let latency = Latency::new(Some(zero), Box::new(passed), 100);
        for order in 1..=3 {
            let received_at = Instant::now();
            let trace_start = latency.sent(ALICE, received_at, received_at).unwrap();
            latency
                .written([RequestTiming::new(trace_start, ALICE, (order, 1), order)].into_iter());
        }
        assert!(latency.aggregate() && !latency.aggregate());
        let trace = latency.trace(OrderId(2)).unwrap();
        assert_eq!((trace.sequence, trace.ahead), (2, 2));
        let (stage, span) = trace.spans().nth(3).unwrap();
        assert!(stage == 3 && span.abs_diff(3_000_000) <= 16, "{stage} took {span} ns, as rounded");
        assert_eq!(latency.trace(OrderId(4)), None);
        let mut aggregates = latency.aggregates.lock();
        aggregates.settle(1_000);
        let stats = aggregates.all.stats(1_000);
        let since_start = stats.windows.last().unwrap();
        assert_eq!(since_start.total().count, 3);
        assert_eq!(since_start.stages[4].count, 0, "nobody knows when it was applied");
        assert_eq!(aggregates.accounts[&ALICE].stats(1_000).windows[3].total().count, 3);
    }

    #[test]
    fn only_some_requests_are_timed_after_a_period_with_too_many() {
        let mut rate = RequestRate::default();
        let mut timed = |period: u64, requests: u64| {
            (0..requests).filter(|_| rate.count(period * PERIOD_NS)).count() as u64
        };
        assert_eq!(timed(1, PERIOD_REQUESTS_MAX), PERIOD_REQUESTS_MAX);
        assert_eq!(timed(2, 17_000), 17_000);
        assert_eq!(timed(3, 17_000), 1_000);
        // A period without requests has ended the peak.
        assert_eq!(timed(5, 100), 100);
    }

    #[test]
    fn what_is_off_notes_nothing() {
        let latency = Latency::default();
        let now = Instant::now();
        assert!(latency.sent(ALICE, now, now).is_none());
        assert!(!latency.aggregate());
    }

    #[test]
    fn accounts_that_are_quiet_give_way_and_busy_ones_do_not() {
        let mut aggregates = Aggregates::default();
        let account = |number: usize| AccountId(number as u32 + 1);
        for number in 0..ACCOUNTS_MAX {
            aggregates.of(account(number), 5).unwrap().sent(5 * SECOND_NS, 1);
        }
        assert!(aggregates.of(account(ACCOUNTS_MAX), 6).is_none());
        assert!(aggregates.of(account(0), 6).is_some());
        assert!(aggregates.of(account(ACCOUNTS_MAX), 500).is_some());
        assert_eq!(aggregates.accounts.len(), ACCOUNTS_MAX);
    }
}

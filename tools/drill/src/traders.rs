//! The traders of a drill: the thread of the load generator, and the orders that it has sent so far.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use load::LoadError;
use load::failover::{FailoverLoad, FailoverOptions, OrderEvent, OrderResult};
use parking_lot::{Mutex, MutexGuard};

use crate::cluster::{InterruptCheck, wait_until};
use crate::overload::{Overload, suggested_rate};
use crate::requests::{LATE_US, Requests};
use crate::unknown_orders::UnknownOrders;
use crate::worker::Worker;

/// Two, so that orders from the same node also match each other.
const TRADERS_PER_NODE: usize = 2;
/// Above this rate, the drill's own nodes have the specified number of symbols.
const ONE_SYMBOL_RATE_MAX: u32 = 2_000;
const SYMBOLS: usize = 100;
/// The sleep between two polls. Without orders in flight it may be longer.
const POLL_INTERVAL: Duration = Duration::from_micros(250);
const IDLE_INTERVAL: Duration = Duration::from_millis(1);
/// Around a fault each node gets an extra order this often, unless it has more than so many in flight.
const PROBE_INTERVAL_US: u64 = 1_000;
const PROBES_IN_FLIGHT_MAX: u64 = 3;
/// While the load pauses, or if it has fewer orders than this, such orders show which nodes trade. They do not wait
/// for responses, so that traders who are far away see a pause as exactly as near ones.
const SLOW_PROBE_INTERVAL_US: u64 = 20_000;
/// The extra orders that a node gets just before a fault.
const BURST_ORDERS: u64 = 16;
/// A rate counts as reached if the traders end at most this far behind their schedule, or by 1 % of its length.
const BEHIND_MAX_US: u64 = 250_000;
/// The load is watched for this long before the first fault, and then for the second time unless it is on schedule.
const LOAD_CHECK_TIME: Duration = Duration::from_secs(1);
const LOAD_CHECK_EXTRA_TIME: Duration = Duration::from_secs(2);

pub const fn count(nodes: usize) -> usize {
    nodes * TRADERS_PER_NODE
}

pub(super) const fn symbols_for(rate: u32) -> usize {
    if rate > ONE_SYMBOL_RATE_MAX { SYMBOLS } else { 1 }
}

/// The load of a whole drill, in orders per second.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Load {
    pub(crate) requested: u64,
    pub(crate) reached: u64,
    pub(crate) is_on_schedule: bool,
    pub(crate) paused_seconds: u64,
    pub(crate) symbols: usize,
    /// A rate that can be carried, if the requested one could not before the first fault.
    pub(crate) suggested: Option<u64>,
}

impl Load {
    /// `elapsed_us` leaves out one round trip, in which no order can be completed.
    fn of(options: &FailoverOptions, completed: u64, elapsed_us: u64) -> Load {
        let behind_us = elapsed_us.saturating_sub((completed + 1) * 1_000_000 / options.rate);
        Load {
            requested: options.rate,
            reached: completed * 1_000_000 / elapsed_us.max(1),
            paused_seconds: 0,
            is_on_schedule: behind_us <= BEHIND_MAX_US.max(elapsed_us / 100),
            symbols: options.symbols.len(),
            suggested: None,
        }
    }

    /// A phrase for the verdict, if the rate was not reached.
    pub(crate) fn shortfall(&self) -> Option<String> {
        let Load { requested, reached, is_on_schedule, paused_seconds, .. } = self;
        let rate = format!("the load was only {reached} orders a second, not {requested}");
        let pause = format!("paused for {paused_seconds} s because of overload");
        let shortfall = match (is_on_schedule, paused_seconds) {
            (true, 0) => return None,
            (true, _) => format!("the load of {requested} orders a second {pause}"),
            (false, 0) => rate,
            (false, _) => format!("{rate}, and {pause}"),
        };
        let advice = self.suggested.map(|suggested| format!(": use --load {suggested}"));
        Some(shortfall + &advice.unwrap_or_default())
    }
}

#[derive(Default)]
struct Shared {
    requests: Mutex<Requests>,
    may_pause: AtomicBool,
    /// The orders of the schedule that have ended.
    completed: AtomicU64,
    skipped_at_us: AtomicU64,
    probe_until_us: AtomicU64,
    /// The node that is to get a burst, from 1. It is 0 again when that is sent.
    burst_node: AtomicUsize,
}

pub(super) struct Traders {
    /// All times of a drill count from here.
    pub(super) epoch: Instant,
    rate: u64,
    suggested_rate: Option<u64>,
    shared: Arc<Shared>,
    thread: Option<Worker<Result<Load, LoadError>>>,
}

impl Traders {
    pub(super) fn start(options: FailoverOptions) -> Result<Traders> {
        let load = FailoverLoad::open(&options).context("the traders cannot start")?;
        let epoch = load.epoch();
        let rate = options.rate;
        let shared = Arc::new(Shared::default());
        let of_thread = Arc::clone(&shared);
        let thread =
            Worker::spawn("traders", move |stop| trade(load, &options, &of_thread, &stop))?;
        Ok(Traders { epoch, rate, suggested_rate: None, shared, thread: Some(thread) })
    }

    /// Watches the load for some seconds, and says so if `carrier` cannot carry it.
    #[allow(clippy::print_stderr, reason = "progress, not a log line")]
    pub(super) fn check_load(
        &mut self,
        carrier: &str,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<()> {
        self.allow_pause(false);
        let began_us = self.now_us();
        let completed_before = self.shared.completed.load(Ordering::Acquire);
        thread::sleep(LOAD_CHECK_TIME);
        if wait_until(LOAD_CHECK_EXTRA_TIME, interrupt_check, || self.is_on_schedule())? {
            return Ok(());
        }
        let elapsed_us = self.now_us() - began_us;
        let completed =
            self.shared.completed.load(Ordering::Acquire).saturating_sub(completed_before);
        self.suggested_rate = suggested_rate(self.rate, completed, elapsed_us);
        if let Some(suggested) = self.suggested_rate {
            eprintln!(
                "drill: {carrier} cannot carry {} orders a second, and reached {}. It can carry --load {suggested}. \
                 The drill goes on",
                self.rate,
                completed * 1_000_000 / elapsed_us
            );
        }
        Ok(())
    }

    pub(super) fn now_us(&self) -> u64 {
        self.epoch.elapsed().as_micros() as u64
    }

    /// Sends extra orders to each node until then, so that the end of an outage is seen at any rate.
    pub(super) fn probe_until(&self, until_us: u64) {
        self.shared.probe_until_us.store(until_us, Ordering::Release);
    }

    /// Returns as soon as extra orders are on their way to this node, so that a fault meets them in flight.
    pub(super) fn send_burst(&self, node: usize) {
        self.shared.burst_node.store(node, Ordering::Release);
        while self.shared.burst_node.load(Ordering::Acquire) != 0 && self.is_running() {
            thread::sleep(Duration::from_micros(20));
        }
    }

    /// Lets the load [pause](Overload) if the machine is overloaded.
    pub(super) fn allow_pause(&self, is_allowed: bool) {
        self.shared.may_pause.store(is_allowed, Ordering::Release);
    }

    pub(super) fn has_skipped_orders_after(&self, time_us: u64) -> bool {
        self.shared.skipped_at_us.load(Ordering::Acquire) > time_us
    }

    fn is_running(&self) -> bool {
        self.thread.as_ref().is_some_and(|thread| !thread.is_finished())
    }

    /// The orders so far. The traders go on while the lock is held.
    pub(super) fn requests(&mut self) -> Result<MutexGuard<'_, Requests>> {
        if !self.is_running() {
            self.join()?;
            bail!("the traders have stopped");
        }
        Ok(self.shared.requests.lock())
    }

    /// Whether all of the newest responses came in time.
    pub(super) fn is_on_schedule(&mut self) -> Result<bool> {
        let requests = self.requests()?;
        let newest_us = requests.accepted_after(0).next().map_or(0, |request| request.sent_us);
        let mut recent = requests.accepted_after(newest_us.saturating_sub(LATE_US));
        Ok(recent.all(|request| !requests.is_late(request)))
    }

    /// Stops sending, and waits until they know the outcome of each order.
    pub(super) fn finish(mut self) -> Result<(Requests, Load)> {
        self.thread.iter().for_each(Worker::stop);
        let load = Load { suggested: self.suggested_rate, ..self.join()? };
        Ok((std::mem::take(&mut *self.shared.requests.lock()), load))
    }

    fn join(&mut self) -> Result<Load> {
        let thread = self.thread.take().context("the traders have stopped")?;
        thread.join().context("the traders panicked")?.context("a trader gave up")
    }
}

fn trade(
    mut load: FailoverLoad,
    options: &FailoverOptions,
    shared: &Shared,
    stop: &AtomicBool,
) -> Result<Load, LoadError> {
    let epoch = load.epoch();
    let now_us = || epoch.elapsed().as_micros() as u64;
    let (unknown, receiver) = mpsc::channel();
    let unknown_orders = UnknownOrders::new(options.clone(), epoch);
    let queries = thread::spawn(move || unknown_orders.resolve(&receiver));
    let record = |load: &mut FailoverLoad, requests: &mut Requests| {
        for event in load.events.drain(..) {
            requests.add(&event);
            if let OrderEvent::Ended { number, result: OrderResult::Unknown(order), .. } = event {
                // The receiver outlives this sender.
                let _ = unknown.send((number as usize, order));
            }
        }
    };
    let mut probe_at_us = 0;
    let mut slow_probe_at_us = 0;
    let mut overload = Overload::default();
    while !stop.load(Ordering::Acquire) {
        // Without orders in flight, a lag comes from an outage.
        let lag = if load.in_flight() > 0 { load.lag() } else { Duration::ZERO };
        let is_paused = overload.update(now_us(), lag, shared.may_pause.load(Ordering::Acquire));
        if is_paused {
            load.skip_due();
            shared.skipped_at_us.store(now_us(), Ordering::Release);
        } else {
            load.send_due();
        }
        let is_hurried = !is_paused && now_us() < shared.probe_until_us.load(Ordering::Acquire);
        let is_sparse = is_paused || options.rate * SLOW_PROBE_INTERVAL_US < 1_000_000;
        if is_sparse && now_us() >= slow_probe_at_us {
            slow_probe_at_us = now_us() + SLOW_PROBE_INTERVAL_US;
            (0..options.nodes.len()).for_each(|node| load.send_extra(node, 1, u64::MAX));
        }
        if is_hurried && now_us() >= probe_at_us {
            probe_at_us = now_us() + PROBE_INTERVAL_US;
            (0..options.nodes.len())
                .for_each(|node| load.send_extra(node, 1, PROBES_IN_FLIGHT_MAX));
        }
        if let node @ 1.. = shared.burst_node.load(Ordering::Acquire) {
            load.send_extra(node - 1, BURST_ORDERS, u64::MAX);
            shared.burst_node.store(0, Ordering::Release);
        }
        let idle_time = if load.in_flight() == 0 { load.idle_time() } else { Duration::ZERO };
        thread::sleep(idle_time.clamp(POLL_INTERVAL, IDLE_INTERVAL));
        load.poll()?;
        shared.completed.store(load.completed(), Ordering::Release);
        if let Some(mut requests) = shared.requests.try_lock() {
            record(&mut load, &mut requests);
        }
    }
    let elapsed_us = now_us().saturating_sub(shared.requests.lock().round_trip_us());
    let reached = Load::of(options, load.completed(), elapsed_us);
    while load.in_flight() > 0 {
        thread::sleep(POLL_INTERVAL);
        load.poll()?;
    }
    record(&mut load, &mut shared.requests.lock());
    drop(unknown);
    for (number, outcome) in queries.join().expect("the queries do not panic") {
        shared.requests.lock().get_mut(number).outcome = outcome;
    }
    Ok(Load { paused_seconds: overload.paused_us.div_ceil(1_000_000), ..reached })
}

#[cfg(test)]
mod tests {
    use load::LoadSymbol;
    use protocol::{Price, Quantity};
    use sdk::Credentials;
    use test_support::fake_venue::{FakeVenue, QUERIED_ORDER};
    use test_support::until;

    use super::*;
    use crate::requests::{Completion, OrderOutcome, Request};

    fn options(nodes: &[&FakeVenue]) -> FailoverOptions {
        let symbol = "BTCUSDT".to_owned();
        FailoverOptions {
            nodes: nodes.iter().map(|venue| venue.ws.clone()).collect(),
            credentials: vec![Credentials::new("key", "secret")],
            symbols: vec![LoadSymbol {
                symbol,
                price: Price(100),
                tick: Price(1),
                quantity: Quantity(1),
            }],
            rate: 1_000,
            name: "t".to_owned(),
            has_only_probes: false,
        }
    }

    #[test]
    fn an_order_without_a_response_is_queried_and_never_sent_again() {
        let venues = [&FakeVenue::closes_after(5), &FakeVenue::start()];
        let mut traders = Traders::start(options(&venues)).unwrap();
        let is_cut =
            |request: &Request| request.completion == Completion::Closed && !request.is_cancel;
        until("an order without a response", || traders.requests().unwrap().iter().any(is_cut));
        until("orders on the other node", || venues[1].request_count("order.place") > 20);
        let (requests, _) = traders.finish().unwrap();
        for request in requests.iter() {
            assert_ne!(request.completion, Completion::InFlight);
            if is_cut(request) {
                assert_eq!(request.outcome, OrderOutcome::Accepted { order: QUERIED_ORDER });
            }
        }
        let sent = requests.iter().filter(|request| request.node == 2 && !request.is_cancel);
        assert_eq!(sent.count(), venues[1].request_count("order.place"));
    }

    #[test]
    fn a_rate_is_reached_unless_the_traders_end_far_behind() {
        for (completed, seconds, is_reached) in
            [(1_800, 2, true), (1_700, 2, false), (99_100, 100, true), (98_900, 100, false)]
        {
            let load = Load::of(&options(&[]), completed, seconds * 1_000_000);
            assert_eq!((load.reached, load.is_on_schedule), (completed / seconds, is_reached));
        }
    }
}

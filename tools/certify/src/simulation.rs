//! Simulated time for one run: the exchange and the bot share a virtual clock, which jumps whenever both sleep
//! (docs/internals/decisions/skip-idle.md).

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use bot_runner::clock_control::{ClockControl, Uncontrolled};
use platform::idle_polls::{IdlePolls, PAUSE_MAX};
use platform::process_tree::name_of;
use platform::thread_names;
use platform::virtual_clock::{Timer, VirtualClock};
use protocol::{MILLISECOND_NS, SECOND_NS};
use tempfile::TempDir;

/// A bot counts as one that never waits once the clock was read this often at one time, as by a loop of requests, or
/// once it has computed for this long. Its start may take more of both.
const CLOCK_READS_MAX: u64 = 50_000;
const START_CLOCK_READS_MAX: u64 = 5_000_000;
const COMPUTING_MAX: Duration = Duration::from_secs(10);

/// Clients notice the timers of the gateway and the mirror: delays, timeouts, pings and the updates of a recording. The
/// timers of other threads expire only when the clock stops for another reason, and once they are this late. The
/// node's ticks end the intervals of streams.
const NODE_DELAY_NS: u64 = 45 * MILLISECOND_NS;
const BACKGROUND_DELAY_NS: u64 = 10 * SECOND_NS;
/// Clients also notice when the books of `--feed` are late.
const FEED_THREADS: [&str; 2] = ["feed", "mock venue"];
/// While time is skipped, the exchange gets this long to catch up before the bot wakes.
const CATCH_UP_NS: u64 = 200 * MILLISECOND_NS;

/// For which of the exchange's timers the clock stops. It also stops for those of the bot, unless they are held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stops {
    /// While the exchange starts or ends.
    All,
    Punctual,
    /// While the bot has long been silent. The time ends early when the bot wakes.
    None,
    /// While a run fast-forwards. The bot's timers do not expire either.
    Held,
}

impl Stops {
    fn skips(self) -> bool {
        matches!(self, Stops::None | Stops::Held)
    }
}

pub(crate) struct Simulation {
    pub(crate) control: ClockControl,
    pub(crate) exchange: Option<u32>,
    /// How long the bot may compute before the clock follows real time.
    pub(crate) computing_max: Duration,
    clock_reads_max: u64,
    /// The clock has followed real time, so the run cannot be repeated exactly.
    pub(crate) has_followed_real_time: bool,
    /// The number of the bot's timers that have expired.
    pub(crate) bot_wakeups: u64,
    stop: Arc<AtomicBool>,
    /// By thread of the exchange, how late its timers expire.
    delays: HashMap<i32, u64>,
    /// Set while some thread has not slept since.
    work: Option<Work>,
    polls: IdlePolls,
    _folder: TempDir,
}

/// The counts at the moment at which all threads last slept.
#[derive(Clone, Copy)]
struct Work {
    began: Instant,
    clock_reads: u64,
    /// Read only once the work has lasted for a while.
    cpu_time: Option<Duration>,
}

impl Simulation {
    pub(crate) fn new(parent: &Path, start_ns: u64, stop: &Arc<AtomicBool>) -> Result<Simulation> {
        let uncontrolled = |error: std::io::Error| Uncontrolled(error.to_string());
        platform::require_linux("simulated time", "this system has only the real clock")
            .map_err(uncontrolled)?;
        let folder =
            TempDir::with_prefix_in("clock-", parent).context("cannot make a temporary folder")?;
        let clock = VirtualClock::create(folder.path(), start_ns).map_err(uncontrolled)?;
        let tree = clock.process_tree().map_err(uncontrolled)?;
        Ok(Simulation {
            control: ClockControl::new(Arc::new(clock), tree),
            exchange: None,
            computing_max: Duration::MAX,
            clock_reads_max: START_CLOCK_READS_MAX,
            has_followed_real_time: false,
            bot_wakeups: 0,
            stop: Arc::clone(stop),
            delays: HashMap::new(),
            work: None,
            polls: IdlePolls::default(),
            _folder: folder,
        })
    }

    pub(crate) fn bot_has_started(&mut self) {
        self.computing_max = COMPUTING_MAX;
        self.clock_reads_max = CLOCK_READS_MAX;
    }

    /// Lets the bot and the exchange run until this time, and until both sleep.
    pub(crate) fn run_until(&mut self, mut end: u64, stops: Stops) -> Result<()> {
        let mut may_work = true;
        loop {
            if may_work && !self.wait_until_idle(end, stops)? {
                return Ok(());
            }
            let now = self.control.clock.now();
            let (of_exchange, of_bot) = self.timers(stops);
            let mut due = of_exchange
                .iter()
                .filter(|(timer, delay)| timer.deadline.saturating_add(*delay) <= now)
                .peekable();
            may_work = true;
            if due.peek().is_some() {
                due.for_each(|(timer, _)| self.control.clock.expire(*timer));
            } else if let Some(timer) = of_bot.filter(|timer| timer.deadline <= now) {
                // One at a time, so that the bot's threads run in the same order in each run.
                self.control.clock.expire(timer);
                self.bot_wakeups += 1;
                if stops == Stops::None {
                    end = now;
                }
            } else if now >= end {
                return Ok(());
            } else {
                let wakes = of_bot.map_or(u64::MAX, |timer| timer.deadline);
                let punctual = of_exchange.iter().filter(|(_, delay)| *delay == 0);
                let mut next = punctual.map(|(timer, _)| timer.deadline).min().unwrap_or(u64::MAX);
                if stops.skips() {
                    let catch_up = wakes.saturating_sub(CATCH_UP_NS);
                    next = if now < catch_up { next.max(catch_up) } else { wakes };
                }
                self.control
                    .clock
                    .advance_to(next.min(wakes).min(end).next_multiple_of(MILLISECOND_NS));
                may_work = false;
            }
        }
    }

    /// Returns the exchange's timers, each with its delay, and the bot's first timer.
    fn timers(&mut self, stops: Stops) -> (Vec<(Timer, u64)>, Option<Timer>) {
        let exchange = self.exchange.map(u32::cast_signed);
        let (of_exchange, of_bot): (Vec<_>, Vec<_>) =
            self.control.timers().partition(|timer| Some(timer.process) == exchange);
        let with_delay = |timer: Timer| {
            let delay =
                self.delays.entry(timer.thread).or_insert_with(|| delay_of(&name_of(timer.thread)));
            (timer, if stops == Stops::All { 0 } else { *delay })
        };
        (
            of_exchange.into_iter().map(with_delay).collect(),
            of_bot.into_iter().min().filter(|_| stops != Stops::Held),
        )
    }

    /// Returns false if the clock has reached `end` beside a bot that never waits.
    fn wait_until_idle(&mut self, end: u64, stops: Stops) -> Result<bool> {
        let clock_reads = self.control.clock.usage().clock_reads;
        let began = self
            .work
            .get_or_insert(Work { began: Instant::now(), clock_reads, cpu_time: None })
            .began;
        let mut asleep_since = None;
        loop {
            ensure!(stops == Stops::All || !self.stop.load(Ordering::Acquire), "stopped");
            let paused = Instant::now();
            thread::sleep(self.polls.next_pause(began.elapsed()));
            if self.control.is_asleep() {
                let waited = asleep_since.get_or_insert_with(Instant::now).elapsed();
                if stops == Stops::All || self.control.may_move(waited)? {
                    self.work = None;
                    self.polls.ended();
                    return Ok(true);
                }
            } else if self.never_waits() {
                self.has_followed_real_time = true;
                let real = paused.elapsed().as_millis() as u64 * MILLISECOND_NS;
                self.control.clock.advance_to(if stops.skips() {
                    end
                } else {
                    self.control.clock.now() + real
                });
                let now = self.control.clock.now();
                let due = self
                    .control
                    .clock
                    .timers(&self.control.tree)
                    .filter(|timer| timer.deadline <= now);
                due.for_each(|timer| self.control.clock.expire(timer));
                if now >= end {
                    return Ok(false);
                }
            }
        }
    }

    fn never_waits(&mut self) -> bool {
        let Some(work) = self.work.as_mut().filter(|work| work.began.elapsed() > 4 * PAUSE_MAX)
        else {
            return false;
        };
        let cpu_time = self.control.tree.cpu_time();
        self.control.clock.usage().clock_reads - work.clock_reads > self.clock_reads_max
            || cpu_time.saturating_sub(*work.cpu_time.get_or_insert(cpu_time)) > self.computing_max
    }
}

fn delay_of(thread: &str) -> u64 {
    match thread {
        _ if thread_names::GATEWAY.contains(&thread) || FEED_THREADS.contains(&thread) => 0,
        thread_names::MIRROR => 0,
        thread_names::NODE => NODE_DELAY_NS,
        _ => BACKGROUND_DELAY_NS,
    }
}

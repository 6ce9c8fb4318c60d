//! Simulated time: a thread that waits until the bot and the exchange have nothing to do. It then delivers the messages
//! of one connection, expires one timer, or moves both clocks (docs/internals/decisions/skip-idle.md).

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel, sync_channel};
use std::sync::{Arc, Weak};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use bot_runner::clock_control::{ClockControl, Uncontrolled};
use bot_runner::notice;
use bot_runner::process::{BotProcess, Environment};
use gateway_core::Gateway;
use gateway_core::wire::pacing::Pacing;
use marketdata::mirror::ClockRequest;
use mirror::{ClockFollower, MirrorStatus};
use platform::idle_polls::{IdlePolls, PAUSE_MAX};
use platform::process_tree::ProcessTree;
use platform::thread_names;
use platform::virtual_clock::VirtualClock;
use protocol::{MILLISECOND_NS, Stamp};

use crate::Problem;
use crate::connection_ages::ConnectionAges;

/// How long the clock may stand before a bot counts as one that cannot be controlled.
const VERDICT_TIME: Duration = Duration::from_secs(3);
/// A bot that only computes may be starting or training, so it gets a notice and all of `--patience`.
const NOTICE_TIME: Duration = Duration::from_secs(10);
/// A bot polls in place of waiting if it sends this many requests at one time, or reads its clock at this rate.
const REQUESTS_MAX: u64 = 2_000;
const CLOCK_READS_PER_SECOND_MAX: u64 = 200_000;
/// A bot without any timer or stream may be waiting for something that cannot be seen.
const BLOCKED_TIME: Duration = Duration::from_secs(1);

/// How a run has ended, and the warnings about it.
pub type Report = (Option<Problem>, BTreeSet<String>);

/// The thread. It goes on after the run, with the bot's clock at real speed, so that the bot can shut down.
pub struct IdleSkipper {
    thread: Option<JoinHandle<()>>,
    flags: Arc<Flags>,
    pub reports: Receiver<Report>,
}

#[derive(Default)]
struct Flags {
    is_market_stopped: AtomicBool,
    is_dropped: AtomicBool,
}

pub struct Controller {
    gateway: Arc<Gateway>,
    player: Arc<MirrorStatus>,
    control: ClockControl,
    connection_ages: ConnectionAges,
    flags: Arc<Flags>,
    patience: Duration,
    has_shown_notice: bool,
}

/// The counts at the moment since which the clock stands.
struct Standstill {
    time: u64,
    since: Instant,
    requests: u64,
    clock_reads: u64,
}

enum Step {
    Done,
    /// It is not known yet whether the bot is idle.
    Postponed,
    End(Option<Problem>),
}

impl Controller {
    /// Prepares the exchange and the environment for a bot that has not been started yet.
    pub fn new(
        gateway: Arc<Gateway>,
        player: Arc<MirrorStatus>,
        ports: &[u16],
        folder: &Path,
        patience: Duration,
        environment: &mut Environment,
    ) -> Result<Controller> {
        let start = player.clock().context("the recording is not played")?;
        let clock = Arc::new(VirtualClock::create(folder, whole_milliseconds(start.time))?);
        clock.set_exchange_ports(ports);
        clock.variables().iter().for_each(|(name, value)| environment.set(name, value));
        gateway.scheduler.pacer.enable();
        player.follower.get_or_init(|| {
            Box::new(Follower {
                gateway: Arc::downgrade(&gateway),
                has_feed: !start.books.is_empty(),
                clock: Arc::clone(&clock),
            })
        });
        let tree = ProcessTree::new(thread_names::GATEWAY)
            .context("simulated time needs to watch processes: use --speed or --lockstep")?;
        let control = ClockControl::new(clock, tree);
        Ok(Controller {
            connection_ages: ConnectionAges::new(gateway.options.connection_age_max),
            gateway,
            player,
            control,
            flags: Arc::default(),
            patience,
            has_shown_notice: false,
        })
    }

    pub fn start(mut self, bot: &BotProcess) -> Result<IdleSkipper> {
        self.control.add_bot(bot)?;
        let flags = Arc::clone(&self.flags);
        let leader = bot.id();
        let (sender, reports) = channel();
        let thread = thread::Builder::new()
            .name("skip idle".to_owned())
            .spawn(move || self.run(leader, sender))?;
        Ok(IdleSkipper { thread: Some(thread), flags, reports })
    }

    fn run(mut self, leader: u32, sender: Sender<Report>) {
        let problem = self.play(leader);
        let _ = sender.send((problem, self.control.warnings()));
        drop(sender);
        while !self.flags.is_dropped.load(Ordering::Acquire) {
            thread::sleep(PAUSE_MAX);
            if self.flags.is_market_stopped.load(Ordering::Acquire) {
                self.control
                    .clock
                    .advance_to(self.control.clock.now() + PAUSE_MAX.as_nanos() as u64);
                let _ = self.control.tree.is_asleep()
                    && (self.deliver_messages() || self.expire_timer());
            }
        }
    }

    fn play(&mut self, leader: u32) -> Option<Problem> {
        let mut standstill = self.standstill();
        let mut last_step = Instant::now();
        let mut first_try = None;
        let mut polls = IdlePolls::default();
        while !self.flags.is_market_stopped.load(Ordering::Acquire) {
            thread::sleep(polls.next_pause(last_step.elapsed()));
            if self.is_idle() {
                match self.step(leader, first_try.get_or_insert_with(Instant::now).elapsed()) {
                    Step::Done => {
                        polls.ended();
                        last_step = Instant::now();
                        first_try = None;
                    }
                    Step::Postponed => {}
                    Step::End(problem) => return problem,
                }
            }
            if standstill.time != self.control.clock.now() {
                standstill = self.standstill();
            } else if let Some(cause) = self.never_waits(&standstill) {
                return Some(Problem::Uncontrolled(cause));
            }
        }
        None
    }

    fn standstill(&self) -> Standstill {
        let (requests, clock_reads) =
            (self.gateway.scheduler.activity.requests(), self.control.clock.usage().clock_reads);
        Standstill { time: self.control.clock.now(), since: Instant::now(), requests, clock_reads }
    }

    fn is_idle(&mut self) -> bool {
        let pacer = &self.gateway.scheduler.pacer;
        pacer
            .idle_count()
            .is_some_and(|count| self.control.is_asleep() && pacer.idle_count() == Some(count))
    }

    /// Called while all is idle. `postponed` is how long ago this step was first tried.
    fn step(&mut self, leader: u32, postponed: Duration) -> Step {
        if self.deliver_messages() {
            return Step::Done;
        } else if !self.control.tree.has_process(leader) {
            return Step::Postponed;
        }
        match self.control.may_move(postponed) {
            Err(Uncontrolled(cause)) => return Step::End(Some(Problem::Uncontrolled(cause))),
            Ok(false) => return Step::Postponed,
            Ok(true) if self.expire_timer() => return Step::Done,
            Ok(true) => {}
        }
        if self.connection_ages.close_one(&self.gateway.scheduler.pacer, self.control.clock.now()) {
            return Step::Done;
        }
        if self.player.clock().is_none_or(|it| it.next.is_none()) {
            return Step::End(
                (self.gateway.scheduler.activity.requests() == 0)
                    .then_some(Problem::NeverConnected),
            );
        }
        let deadline = self.control.timers().min().map(|it| it.deadline.div_ceil(MILLISECOND_NS));
        if deadline.is_none()
            && !self.gateway.scheduler.pacer.has_queues()
            && postponed < BLOCKED_TIME
        {
            return Step::Postponed;
        }
        let connection_end =
            self.connection_ages.next_end().map(|end| end.div_ceil(MILLISECOND_NS));
        self.run_market(deadline.into_iter().chain(connection_end).min());
        // Nothing has reached the bot, so it is still idle.
        let _ = self.flags.is_market_stopped.load(Ordering::Acquire)
            || self.deliver_messages()
            || self.expire_timer();
        Step::Done
    }

    fn deliver_messages(&self) -> bool {
        self.gateway
            .scheduler
            .pacer
            .paused_output()
            .map(|it| it.set_pacing(Pacing::Released))
            .is_some()
    }

    fn expire_timer(&mut self) -> bool {
        let now = self.control.clock.now();
        let due = self.control.timers().min().filter(|timer| timer.deadline <= now);
        due.map(|it| self.control.clock.expire(it)).is_some()
    }

    fn run_market(&self, until_ms: Option<u64>) {
        let (sender, response) = sync_channel(1);
        self.player.move_clock(
            ClockRequest::until_message(until_ms),
            Box::new(move |it| drop(sender.send(it))),
        );
        while response.recv_timeout(PAUSE_MAX).is_err()
            && !self.flags.is_market_stopped.load(Ordering::Acquire)
        {}
    }

    /// Returns the reason if the bot keeps the clock from ever moving.
    fn never_waits(&mut self, before: &Standstill) -> Option<String> {
        let (stood, now) = (before.since.elapsed(), self.standstill());
        if stood > NOTICE_TIME && !std::mem::replace(&mut self.has_shown_notice, true) {
            notice(
                "the clock stands until the bot waits; a bot that never waits needs --speed or --lockstep",
            );
        }
        let (requests, seconds) = (now.requests - before.requests, stood.as_secs());
        match () {
            () if stood > self.patience => {
                Some(format!("it has not waited for {seconds} s, the limit of --patience"))
            }
            () if stood < VERDICT_TIME => None,
            () if requests > REQUESTS_MAX => {
                Some(format!("it never waits, and has sent {requests} requests at one time"))
            }
            () if (now.clock_reads - before.clock_reads) / seconds > CLOCK_READS_PER_SECOND_MAX => {
                Some("it never waits, but reads its clock in a loop".to_owned())
            }
            () => None,
        }
    }
}

impl IdleSkipper {
    /// Makes sure that it sends no more clock requests. Returns the warnings that have not been reported yet.
    pub fn stop_market(&self) -> BTreeSet<String> {
        self.flags.is_market_stopped.store(true, Ordering::Release);
        self.reports.recv().unwrap_or_default().1
    }
}

impl Drop for IdleSkipper {
    fn drop(&mut self) {
        self.stop_market();
        self.flags.is_dropped.store(true, Ordering::Release);
        drop(self.thread.take().map(JoinHandle::join));
    }
}

struct Follower {
    gateway: Weak<Gateway>,
    has_feed: bool,
    clock: Arc<VirtualClock>,
}

impl ClockFollower for Follower {
    fn clock_moved(&self, time: Stamp) {
        self.clock.advance_to(whole_milliseconds(time));
    }

    fn next_message(&self, next_update: Stamp) -> Option<Stamp> {
        let gateway = self.gateway.upgrade().filter(|it| it.scheduler.pacer.has_queues())?;
        let views = gateway.views();
        views
            .market_data_publishers
            .each()
            .map(|publisher| publisher.next_message(next_update))
            .min()
    }

    fn has_message(&self) -> bool {
        self.gateway.upgrade().is_some_and(|gateway| {
            // The gateway would read the recorded feed only at its next real timer.
            while self.has_feed && gateway.views().pump_feed() {}
            gateway.scheduler.pacer.paused_output().is_some()
        })
    }
}

fn whole_milliseconds(time: Stamp) -> u64 {
    time.0 - time.0 % MILLISECOND_NS
}

//! Watches the bot and the clock, and decides when and how a run ends.

use std::process::ExitStatus;
use std::time::{Duration, Instant};

use bot_runner::notice;
use marketdata::mirror::ClockState;
use protocol::Stamp;

use crate::plan::{Pace, Plan};
use crate::requests::RequestWatch;
use crate::{Mode, Problem, span_text};

/// A bot that cannot run on simulated time has this long after its first request to move the clock itself.
const UNDECIDED_MAX: Duration = Duration::from_secs(5);
/// The same for a bot that uses the admin API, which an unmodified one does not know.
const UNDECIDED_ADMIN_MAX: Duration = Duration::from_secs(60);
/// A bot in lockstep has this long to exit after the end of the recording, unless it goes on moving the clock.
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);
const MOVES_AFTER_END_MAX: u64 = 100;
/// A clock that has waited this long for the bot says so.
const WAITING_NOTICE: Duration = Duration::from_secs(15);
/// A run is invalid if the market was behind by more than both of these, in real time and in market time.
const LAG_MAX: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(5));
/// Otherwise this much market time gives a warning.
const LAG_WARNING: Duration = Duration::from_secs(60);

/// The state of a run at one moment.
pub struct Observation {
    pub now: Instant,
    pub exit: Option<ExitStatus>,
    pub clock: ClockState,
    pub requests: u64,
    pub clock_requests: u64,
    pub has_admin_requests: bool,
    /// Whether a request was rejected for a rate limit.
    pub was_rate_limited: bool,
    /// In real time and in market time.
    pub lag: (Duration, Duration),
}

pub enum Ending {
    /// The run is void, and is started again with this plan.
    Restart(Plan),
    Finish(Option<Problem>),
}

pub struct Watch {
    pub plan: Plan,
    patience: Duration,
    /// Why the bot cannot run on simulated time. The run ends with it, unless the bot soon moves the clock.
    pending_problem: Option<Problem>,
    requests: RequestWatch,
    /// The clock's time, and since when it has stood there.
    standing: (Stamp, Instant),
    /// When the end of the recording was reached, and the number of clock requests by then.
    ended: Option<(Instant, u64)>,
    /// In market time.
    lag_max: Duration,
    is_too_slow: bool,
    has_shown_notice: bool,
    pub warnings: Vec<String>,
}

impl Watch {
    pub fn new(plan: Plan, patience: Duration, now: Instant) -> Watch {
        let pending_problem = match &plan.pace {
            Pace::Undecided(problem) => Some(problem.clone()),
            _ => None,
        };
        Watch {
            plan,
            patience,
            pending_problem,
            requests: RequestWatch::new(now),
            standing: (Stamp(0), now),
            ended: None,
            lag_max: Duration::ZERO,
            is_too_slow: false,
            has_shown_notice: false,
            warnings: Vec::new(),
        }
    }

    /// Returns `None` while the run goes on.
    pub fn observe(&mut self, seen: &Observation) -> Option<Ending> {
        self.requests.observe(seen.requests, seen.now);
        if seen.clock.is_running || seen.clock.time != self.standing.0 {
            self.standing = (seen.clock.time, seen.now);
        }
        self.observe_lag(seen.lag);
        match self.plan.pace {
            Pace::Undecided(_) if seen.clock_requests > 0 => {
                self.pending_problem = None;
                self.plan = Plan::lockstep();
                announce(&self.plan);
            }
            Pace::Accelerated(..) | Pace::RealTime | Pace::SkipIdle if seen.clock_requests > 0 => {
                return Some(Ending::Restart(Plan::lockstep()));
            }
            _ => {}
        }
        if self.pending_problem.is_some() {
            return self.before_first_move(seen);
        }
        match (self.requests.first(), &self.plan.pace) {
            (None, _) => self.before_first_request(seen),
            (Some(_), Pace::Lockstep) => exit_ending(seen).or_else(|| self.in_lockstep(seen)),
            (Some(_), Pace::SkipIdle) => self.on_simulated_time(seen),
            (Some(_), _) => exit_ending(seen).or_else(|| self.unmodified(seen)),
        }
    }

    /// Call it when simulated time has ended. Returns `None` if the bot may still turn out to move the clock itself.
    pub fn end_simulated_time(&mut self, problem: Option<Problem>) -> Option<Ending> {
        if problem.is_none() || !self.plan.is_default {
            return Some(Ending::Finish(problem));
        }
        self.pending_problem = problem;
        None
    }

    fn before_first_move(&mut self, seen: &Observation) -> Option<Ending> {
        let (waited, limit) = match self.requests.first() {
            // For the bot, the time that was skipped has passed too.
            None => {
                (self.requests.silence(seen.now), self.patience.saturating_sub(played(&seen.clock)))
            }
            Some(first) if seen.has_admin_requests => (seen.now - first, UNDECIDED_ADMIN_MAX),
            Some(first) => (seen.now - first, UNDECIDED_MAX),
        };
        if waited <= limit && seen.exit.is_none() {
            if waited > UNDECIDED_MAX {
                let problem = self.pending_problem.as_ref()?;
                self.notice_once(&format!("the clock waits, in case the bot moves it. {problem}"));
            }
            return None;
        }
        if seen.exit.is_some_and(|status| !status.success()) {
            return exit_ending(seen);
        }
        Some(Ending::Finish(self.pending_problem.take()))
    }

    fn on_simulated_time(&self, seen: &Observation) -> Option<Ending> {
        let ending = exit_ending(seen)?;
        // Lockstep has no rate limits, so a bot that is written for it may exceed them before it first moves the clock.
        let may_need_lockstep =
            self.plan.is_default && seen.was_rate_limited && played(&seen.clock) < UNDECIDED_MAX;
        match ending {
            Ending::Finish(Some(Problem::BotFailed(status))) if may_need_lockstep => {
                let problem = Problem::BotFailed(format!("{status}, after a rate limit"));
                Some(Ending::Restart(Plan::undecided(problem)))
            }
            ending => Some(ending),
        }
    }

    fn observe_lag(&mut self, (real, market): (Duration, Duration)) {
        self.lag_max = self.lag_max.max(market);
        if real > LAG_MAX.0 && market > LAG_MAX.1 && !std::mem::replace(&mut self.is_too_slow, true)
        {
            notice(
                "this machine does not keep up, so the result will not be valid: choose a lower --speed",
            );
        }
    }

    fn before_first_request(&mut self, seen: &Observation) -> Option<Ending> {
        let waited = self.requests.silence(seen.now);
        if waited > WAITING_NOTICE && self.plan.pace != Pace::SkipIdle {
            self.notice_once("the clock waits for the bot's first request to $BASE_HTTP");
        }
        let timeout = || Ending::Finish(Some(Problem::NoRequest(self.patience)));
        exit_ending(seen).or_else(|| (waited > self.patience).then(timeout))
    }

    fn in_lockstep(&mut self, seen: &Observation) -> Option<Ending> {
        if seen.clock.next.is_none() {
            let (since, moves) = *self.ended.get_or_insert((seen.now, seen.clock_requests));
            if seen.now - since < EXIT_TIMEOUT && seen.clock_requests - moves < MOVES_AFTER_END_MAX
            {
                return None;
            }
            notice("the recording has ended, so the bot is stopped");
            return Some(Ending::Finish(None));
        }
        let stood = seen.now - self.standing.1;
        if stood > WAITING_NOTICE {
            self.notice_once("the clock waits for the bot to move it");
        }
        (stood > self.patience)
            .then_some(Ending::Finish(Some(Problem::ClockNotMoved(self.patience))))
    }

    fn unmodified(&mut self, seen: &Observation) -> Option<Ending> {
        if seen.clock.next.is_none() {
            if self.requests.has_ended_stalled(seen.now) {
                self.warnings.push(format!("At the end, {}", self.stall_text(seen.now)));
            }
            return Some(Ending::Finish(None));
        }
        if self.requests.is_stalled(seen.now) && self.plan.mode() == Mode::Accelerated {
            self.notice_once(&self.stall_text(seen.now));
        }
        None
    }

    fn stall_text(&self, now: Instant) -> String {
        let silence = span_text(self.requests.silence(now));
        let cause = match self.plan.mode() {
            Mode::Accelerated => {
                " Under libfaketime, Python's threading.Event.wait and other waits on a lock with a timeout \
                 do not return, and the clock of a static or Go program is not sped up. Leave --speed out, or \
                 use --speed 1."
            }
            _ => "",
        };
        format!(
            "the bot had sent no request for {silence} of real time. Unless it only listens to streams, it \
             has stalled.{cause}"
        )
    }

    fn notice_once(&mut self, text: &str) {
        if !std::mem::replace(&mut self.has_shown_notice, true) {
            notice(text);
        }
    }

    /// Returns the warnings, and the problem of a machine that was too slow.
    pub fn finish(mut self) -> (Vec<String>, Option<Problem>) {
        let (market, is_too_slow) = (self.lag_max, self.is_too_slow);
        if !is_too_slow && market > LAG_WARNING {
            let lag = span_text(market);
            self.warnings
                .push(format!("At this speed the market was up to {lag} behind the bot's clock."));
        }
        (self.warnings, is_too_slow.then_some(Problem::TooSlow(market)))
    }
}

pub fn announce(plan: &Plan) {
    notice(&format!("{} mode, because {}", plan.mode().as_str(), plan.reason));
}

fn played(clock: &ClockState) -> Duration {
    Duration::from_nanos(clock.time.0.saturating_sub(clock.from.0))
}

/// The ending of a bot that has exited by itself.
fn exit_ending(seen: &Observation) -> Option<Ending> {
    let status = seen.exit?;
    Some(Ending::Finish(match status.success() {
        true => seen.clock.next.map(|_| Problem::BotExited),
        false => Some(Problem::BotFailed(status.to_string())),
    }))
}

#[cfg(test)]
mod tests {
    use marketdata::mirror::Speed;

    use super::*;

    fn at(start: Instant, seconds: u64, requests: u64) -> Observation {
        Observation {
            now: start + Duration::from_secs(seconds),
            exit: None,
            clock: ClockState { next: Some(Stamp(1)), ..ClockState::default() },
            requests,
            clock_requests: 0,
            has_admin_requests: false,
            was_rate_limited: false,
            lag: Default::default(),
        }
    }

    fn watch(pace: Pace) -> (Watch, Instant) {
        let start = Instant::now();
        (Watch::new(Plan { pace, ..Plan::lockstep() }, Duration::from_secs(300), start), start)
    }

    fn restart(ending: Option<Ending>) -> Option<Pace> {
        if let Ending::Restart(plan) = ending? { Some(plan.pace) } else { None }
    }

    #[test]
    fn the_time_to_move_the_clock_counts_from_the_first_request() {
        let (mut watch, start) = watch(Pace::Undecided(Problem::NeverConnected));
        for seen in [at(start, 200, 0), at(start, 201, 1), at(start, 206, 2)] {
            assert!(watch.observe(&seen).is_none());
        }
        assert!(
            watch.observe(&Observation { has_admin_requests: true, ..at(start, 250, 3) }).is_none()
        );
        let ending = watch.observe(&at(start, 250, 3));
        assert!(matches!(ending, Some(Ending::Finish(Some(Problem::NeverConnected)))));
    }

    #[test]
    fn a_late_clock_request_starts_the_run_again_in_lockstep() {
        let (mut watch, start) = watch(Pace::RealTime);
        let seen = Observation { clock_requests: 1, ..at(start, 100, 9) };
        assert_eq!(restart(watch.observe(&seen)), Some(Pace::Lockstep));
    }

    #[test]
    fn a_stall_and_a_lag_are_in_the_result() {
        let (mut watch, start) = watch(Pace::Accelerated(Speed::REAL, "".into()));
        let lag = (Duration::from_secs(2), Duration::from_secs(120));
        assert!(watch.observe(&Observation { lag, ..at(start, 1, 1) }).is_none());
        let ended = Observation { clock: ClockState::default(), ..at(start, 30, 1) };
        assert!(matches!(watch.observe(&ended), Some(Ending::Finish(None))));
        let (warnings, problem) = watch.finish();
        assert!(warnings[0].contains("threading.Event.wait"), "{warnings:?}");
        assert_eq!(problem, Some(Problem::TooSlow(lag.1)));
    }
}

//! Wait strategies for an idle stage, and for a gateway that runs a stage inline.

use std::thread;
use std::time::{Duration, Instant};

use status::WaitStrategy;

/// A stage spins for this long before it waits.
const SPIN: Duration = Duration::from_micros(50);
/// On a shared core a stage spins only after this many commands that arrived one at a time.
const SINGLE_COMMAND_POLLS_MIN: u32 = 8;
/// It keeps spinning while that finds the next command. Otherwise it tries again after this many commands.
const TRY_EVERY: u32 = 32;
/// A spin that finds a command adds 1 to the score; one that finds none subtracts this.
const MISS_PENALTY: u32 = 4;
const SPIN_SCORE_MAX: u32 = 16;
/// A yield that takes this long means that other processes want the core. A sleeping thread gets the core
/// back at once when it is woken, but a yielding one does not, so the stage stops spinning for a while.
const CONTENDED_YIELD: Duration = Duration::from_millis(1);
/// How long the stage does not spin after that.
const CONTENTION_BACKOFF: Duration = Duration::from_millis(500);

/// Applies the wait strategy, one idle iteration at a time.
pub struct IdleWaiter {
    waiting: WaitStrategy,
    /// There are few cores: an idle stage must not keep other threads from running.
    yields: bool,
    since: Option<Instant>,
    has_parked: bool,
    /// Consecutive iterations with exactly one command. Many suggest a client that waits for each response.
    single_command_polls: u32,
    /// A score of how often spinning has found the next command lately.
    spin_score: u32,
    contended_until: Option<Instant>,
}

impl IdleWaiter {
    /// `yields`: it shares its core.
    pub fn new(waiting: WaitStrategy, yields: bool) -> IdleWaiter {
        let (since, contended_until) = (None, None);
        IdleWaiter {
            waiting,
            yields,
            since,
            has_parked: false,
            single_command_polls: 0,
            spin_score: 0,
            contended_until,
        }
    }

    /// Records an iteration that had work.
    pub fn busy(&mut self) {
        let has_parked = std::mem::take(&mut self.has_parked);
        if self.since.take().is_some() && !has_parked {
            self.spin_score = (self.spin_score + 1).min(SPIN_SCORE_MAX);
        }
    }

    /// Records the number of commands in one iteration.
    pub fn record_commands(&mut self, commands: u64) {
        match commands {
            0 => {}
            1 => self.single_command_polls = self.single_command_polls.saturating_add(1),
            _ => self.single_command_polls = 0,
        }
    }

    /// On a shared core, a stage spins only if that is likely to save a wake-up. It is not if commands arrive in
    /// batches or rarely.
    const fn is_worth_spinning(&self) -> bool {
        !self.yields
            || self.single_command_polls >= SINGLE_COMMAND_POLLS_MIN
                && (self.spin_score > 0 || self.single_command_polls.is_multiple_of(TRY_EVERY))
    }

    /// True when the stage should park now.
    pub fn wait(&mut self) -> bool {
        match self.waiting {
            WaitStrategy::Spin => std::hint::spin_loop(),
            WaitStrategy::Yield => thread::yield_now(),
            WaitStrategy::Park => {
                let Some(now) = self.try_spin(Instant::now) else { return true };
                if self.yields {
                    thread::yield_now();
                    self.record_yield(now, Instant::now());
                } else {
                    std::hint::spin_loop();
                }
            }
        }
        false
    }

    /// Returns the current time if the stage should poll once more, and `None` if it should park.
    fn try_spin(&mut self, clock: impl FnOnce() -> Instant) -> Option<Instant> {
        // On a virtual clock, the time of the spin would never end.
        let may_spin =
            !self.has_parked && self.is_worth_spinning() && !platform::virtual_clock::is_in_use();
        let now = may_spin.then(clock);
        let now = now.filter(|now| self.contended_until.is_none_or(|until| *now >= until));
        let has_timed_out = now.is_some_and(|now| now - *self.since.get_or_insert(now) >= SPIN);
        if has_timed_out {
            self.spin_score = self.spin_score.saturating_sub(MISS_PENALTY);
        }
        self.has_parked = now.is_none() || has_timed_out;
        now.filter(|_| !has_timed_out)
    }

    fn record_yield(&mut self, yielded: Instant, now: Instant) {
        if now - yielded >= CONTENDED_YIELD {
            self.contended_until = Some(now + CONTENTION_BACKOFF);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The state after iterations with these numbers of commands, each found while spinning.
    fn after(polls: &[u64], now: Instant) -> IdleWaiter {
        let mut idle = IdleWaiter::new(WaitStrategy::Park, true);
        for commands in polls {
            idle.try_spin(|| now);
            idle.busy();
            idle.record_commands(*commands);
        }
        idle
    }

    #[test]
    fn a_shared_core_spins_only_when_commands_arrive_one_at_a_time() {
        let now = Instant::now();
        let looks = |polls: &[u64]| after(polls, now).try_spin(|| now).is_some();
        assert!(!looks(&[]), "nothing came yet");
        assert!(looks(&[1; 40]), "somebody waits for each answer");
        assert!(!looks(&[[1; 40].as_slice(), &[2]].concat()), "several come at once");
        let mut seldom = after(&[1; 40], now);
        for _ in 0..SPIN_SCORE_MAX {
            seldom.try_spin(|| now);
            assert_eq!(seldom.try_spin(|| now + SPIN), None);
            seldom.busy();
            seldom.record_commands(1);
        }
        seldom.single_command_polls = SINGLE_COMMAND_POLLS_MIN + 1;
        assert!(seldom.wait(), "commands that come seldom are not looked for");
    }

    #[test]
    fn a_contended_core_is_not_yielded_for_a_while() {
        let now = Instant::now();
        for (away, later, looks) in [
            (CONTENDED_YIELD / 2, Duration::ZERO, true),
            (CONTENDED_YIELD, CONTENTION_BACKOFF / 2, false),
            (CONTENDED_YIELD, CONTENTION_BACKOFF, true),
        ] {
            let mut idle = after(&[1; 40], now);
            idle.record_yield(now, now + away);
            assert_eq!(
                idle.try_spin(|| now + away + later).is_some(),
                looks,
                "{away:?}, {later:?}"
            );
        }
    }

    #[test]
    fn a_dedicated_core_always_spins() {
        assert!(!IdleWaiter::new(WaitStrategy::Park, false).wait());
    }
}

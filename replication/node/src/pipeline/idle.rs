//! How a stage waits when it has nothing to do, and a gateway that stands in for one.

use std::thread;
use std::time::{Duration, Instant};

/// A stage spins for this long before it waits.
const SPIN: Duration = Duration::from_micros(50);
/// On a shared core it does so only after so many commands that came one at a time …
const LONE_TURNS_MIN: u32 = 8;
/// … and while that finds the next one; if not, it tries again after so many.
const TRY_EVERY: u32 = 32;
/// A look that finds a command makes up for a part of one in vain.
const LUCK_LOST: u32 = 4;
const LUCK_MAX: u32 = 16;
/// A core that was given away for so long is wanted by strangers. Whoever sleeps gets it back at once when he
/// is woken, and whoever yields does not: so nobody looks …
const CROWDED: Duration = Duration::from_millis(1);
/// … for this long.
const CROWDED_FOR: Duration = Duration::from_millis(500);

/// What a stage does when it has nothing to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Waiting {
    /// Looks again at once, for ever.
    Spin,
    /// Gives the core away and looks again.
    Yield,
    /// Spins for 50 µs, then sleeps until woken. When all stages share a thread it gives the core away
    /// instead of spinning, and sleeps at once where looking on saves nobody time.
    Park,
}

/// Waits according to the setting, one idle turn after another.
pub struct Idle {
    waiting: Waiting,
    /// Few cores: whoever could run instead must not wait for a stage that only looks.
    yields: bool,
    since: Option<Instant>,
    has_parked: bool,
    /// So many turns in a row had one command each: somebody may wait for each answer.
    lone_turns: u32,
    /// How often a look for the next command has found one lately.
    luck: u32,
    crowded_until: Option<Instant>,
}

impl Idle {
    /// `yields`: it shares its core.
    pub fn new(waiting: Waiting, yields: bool) -> Idle {
        let (since, crowded_until) = (None, None);
        Idle { waiting, yields, since, has_parked: false, lone_turns: 0, luck: 0, crowded_until }
    }

    /// There was something to do.
    pub fn busy(&mut self) {
        let has_parked = std::mem::take(&mut self.has_parked);
        if self.since.take().is_some() && !has_parked {
            self.luck = (self.luck + 1).min(LUCK_MAX);
        }
    }

    /// So many commands came in one turn.
    pub fn came(&mut self, commands: u64) {
        match commands {
            0 => {}
            1 => self.lone_turns = self.lone_turns.saturating_add(1),
            _ => self.lone_turns = 0,
        }
    }

    /// On a core that others need, a stage looks for the next command only if that saves somebody a
    /// wake-up: where several come at once, or seldom, it does not.
    const fn is_worth_a_look(&self) -> bool {
        !self.yields
            || self.lone_turns >= LONE_TURNS_MIN
                && (self.luck > 0 || self.lone_turns.is_multiple_of(TRY_EVERY))
    }

    /// True when the stage should park now.
    pub fn wait(&mut self) -> bool {
        match self.waiting {
            Waiting::Spin => std::hint::spin_loop(),
            Waiting::Yield => thread::yield_now(),
            Waiting::Park => {
                let Some(now) = self.look(Instant::now) else { return true };
                if self.yields {
                    thread::yield_now();
                    self.came_back(now, Instant::now());
                } else {
                    std::hint::spin_loop();
                }
            }
        }
        false
    }

    /// The time, if it is one to look for the next command once more.
    fn look(&mut self, clock: impl FnOnce() -> Instant) -> Option<Instant> {
        let now = (!self.has_parked && self.is_worth_a_look()).then(clock);
        let now = now.filter(|now| self.crowded_until.is_none_or(|until| *now >= until));
        let is_in_vain = now.is_some_and(|now| now - *self.since.get_or_insert(now) >= SPIN);
        if is_in_vain {
            self.luck = self.luck.saturating_sub(LUCK_LOST);
        }
        self.has_parked = now.is_none() || is_in_vain;
        now.filter(|_| !is_in_vain)
    }

    fn came_back(&mut self, yielded: Instant, now: Instant) {
        if now - yielded >= CROWDED {
            self.crowded_until = Some(now + CROWDED_FOR);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Turns with so many commands each, the next one found while the stage looks.
    fn after(turns: &[u64], now: Instant) -> Idle {
        let mut idle = Idle::new(Waiting::Park, true);
        for commands in turns {
            idle.look(|| now);
            idle.busy();
            idle.came(*commands);
        }
        idle
    }

    #[test]
    fn a_shared_core_is_spent_on_looking_only_where_one_command_follows_the_other() {
        let now = Instant::now();
        let looks = |turns: &[u64]| after(turns, now).look(|| now).is_some();
        assert!(!looks(&[]), "nothing came yet");
        assert!(looks(&[1; 40]), "somebody waits for each answer");
        assert!(!looks(&[[1; 40].as_slice(), &[2]].concat()), "several come at once");
        let mut seldom = after(&[1; 40], now);
        for _ in 0..LUCK_MAX {
            seldom.look(|| now);
            assert_eq!(seldom.look(|| now + SPIN), None);
            seldom.busy();
            seldom.came(1);
        }
        seldom.lone_turns = LONE_TURNS_MIN + 1;
        assert!(seldom.wait(), "commands that come seldom are not looked for");
    }

    #[test]
    fn a_core_that_strangers_want_is_not_given_away_for_a_while() {
        let now = Instant::now();
        for (away, later, looks) in [
            (CROWDED / 2, Duration::ZERO, true),
            (CROWDED, CROWDED_FOR / 2, false),
            (CROWDED, CROWDED_FOR, true),
        ] {
            let mut idle = after(&[1; 40], now);
            idle.came_back(now, now + away);
            assert_eq!(idle.look(|| now + away + later).is_some(), looks, "{away:?}, {later:?}");
        }
    }

    #[test]
    fn a_core_of_its_own_is_always_used_to_look() {
        assert!(!Idle::new(Waiting::Park, false).wait());
    }
}

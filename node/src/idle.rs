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
}

impl Idle {
    /// `yields`: it shares its core.
    pub fn new(waiting: Waiting, yields: bool) -> Idle {
        Idle { waiting, yields, since: None, has_parked: false, lone_turns: 0, luck: 0 }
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
                if self.has_parked || !self.is_worth_a_look() {
                    self.has_parked = true;
                    return true;
                }
                let now = Instant::now();
                if now - *self.since.get_or_insert(now) >= SPIN {
                    self.luck = self.luck.saturating_sub(LUCK_LOST);
                    self.has_parked = true;
                    return true;
                }
                match self.yields {
                    true => thread::yield_now(),
                    false => std::hint::spin_loop(),
                }
            }
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Turns with so many commands each, the next one found while the stage looks.
    fn after(turns: &[u64]) -> Idle {
        let mut idle = Idle::new(Waiting::Park, true);
        for commands in turns {
            let _ = idle.wait();
            idle.busy();
            idle.came(*commands);
        }
        idle
    }

    #[test]
    fn a_shared_core_is_spent_on_looking_only_where_one_command_follows_the_other() {
        assert!(after(&[]).wait(), "nothing came yet");
        assert!(!after(&[1; 40]).wait(), "somebody waits for each answer");
        assert!(after(&[[1; 40].as_slice(), &[2]].concat()).wait(), "several come at once");
        let mut seldom = after(&[1; 40]);
        for _ in 0..LUCK_MAX {
            while !seldom.wait() {}
            seldom.busy();
            seldom.came(1);
        }
        seldom.lone_turns = LONE_TURNS_MIN + 1;
        assert!(seldom.wait(), "commands that come seldom are not looked for");
    }

    #[test]
    fn a_core_of_its_own_is_always_used_to_look() {
        assert!(!Idle::new(Waiting::Park, false).wait());
    }
}

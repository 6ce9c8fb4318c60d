//! Decides whether the simulated clock may move, and says why a bot cannot run on it
//! (docs/internals/decisions/skip-idle.md). Each command has its own reaction, and its own way to move its exchange.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use platform::process_tree::{ProcessTree, UnseenWait};
use platform::virtual_clock::{Timer, VirtualClock};

use crate::process::BotProcess;
use crate::supervisors::Supervisors;

/// How long a part of the bot may keep the real clock, as a short program or one that has yet to load the library does.
const REAL_CLOCK_TIMEOUT: Duration = Duration::from_secs(3);
/// How long the clock waits for a server other than the exchange.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// The reason why a bot cannot run on simulated time.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Uncontrolled(pub String);

pub struct ClockControl {
    pub clock: Arc<VirtualClock>,
    /// The processes and threads that must sleep before the clock moves.
    pub tree: ProcessTree,
    guard: Option<u32>,
    supervisors: Supervisors,
    /// The responses of other servers that the bot awaited when it was last found asleep.
    awaited_responses: i32,
    /// Those that are no longer waited for.
    abandoned_responses: i32,
    warnings: BTreeSet<String>,
}

impl ClockControl {
    pub fn new(clock: Arc<VirtualClock>, tree: ProcessTree) -> ClockControl {
        ClockControl {
            clock,
            tree,
            guard: None,
            supervisors: Supervisors::default(),
            awaited_responses: 0,
            abandoned_responses: 0,
            warnings: BTreeSet::new(),
        }
    }

    pub fn add_bot(&mut self, bot: &BotProcess) -> io::Result<()> {
        self.tree.add_root(bot.id());
        self.guard = bot.guard_id();
        bot.input().map_or(Ok(()), |input| self.tree.add_empty_input(input))
    }

    /// Whether all threads of the tree slept at one moment of this call.
    pub fn is_asleep(&mut self) -> bool {
        // Another server may respond right after that moment, so a later count could miss its response. This count
        // holds for that moment if no thread has run since.
        let cpu_time = self.tree.cpu_time();
        self.awaited_responses = self.clock.usage().awaited_responses;
        self.tree.is_asleep() && self.tree.cpu_time() == cpu_time
    }

    /// Whether the bot waits for nothing that keeps the real clock. Call it after [`ClockControl::is_asleep`], and again
    /// until it says so. `waited` is the real time since the first call.
    pub fn may_move(&mut self, waited: Duration) -> Result<bool, Uncontrolled> {
        match self.real_clock_part() {
            Some(cause) if waited > REAL_CLOCK_TIMEOUT => Err(Uncontrolled(cause)),
            Some(_) => Ok(false),
            None => Ok(!self.awaits_other_server(waited)),
        }
    }

    /// The timers for which the clock has to stop. Call it when the tree was found asleep.
    pub fn timers(&mut self) -> impl Iterator<Item = Timer> {
        let ClockControl { clock, tree, supervisors, .. } = self;
        clock.timers(tree).filter(|timer| !supervisors.is_idle(timer, tree, clock.now()))
    }

    /// What may make the result wrong, or make it differ between runs.
    pub fn warnings(&self) -> BTreeSet<String> {
        self.warnings.clone()
    }

    /// Describes a part of the bot that would miss the time that is skipped.
    fn real_clock_part(&mut self) -> Option<String> {
        for process in self.clock.real_clock_processes(&mut self.tree, self.guard) {
            let name = process.name;
            if !process.is_auxiliary {
                return Some(format!(
                    "`{name}` is a static or Go program, or cannot load $LD_PRELOAD"
                ));
            }
            self.warnings.insert(format!(
                "`{name}` kept the real clock. That is harmless unless it times the bot's trades."
            ));
        }
        if self.clock.usage().has_timerfd {
            return Some("it uses timerfd, whose timers stay on real time".to_owned());
        }
        let UnseenWait { name, cause } = self.clock.unseen_wait(&mut self.tree)?;
        Some(format!("`{name}` {cause}"))
    }

    fn awaits_other_server(&mut self, waited: Duration) -> bool {
        let awaited = self.awaited_responses;
        if awaited > self.abandoned_responses {
            if waited < RESPONSE_TIMEOUT {
                return true;
            }
            let text = "The clock moved on while the bot waited for another server, so another run may differ.";
            self.warnings.insert(text.to_owned());
        }
        self.abandoned_responses = awaited;
        false
    }
}

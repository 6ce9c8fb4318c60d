//! The choice of the mode. A bot shows only by its requests that it moves the clock. So it starts on simulated time,
//! and is started again in lockstep at its first such request.

use std::path::PathBuf;

use crate::{Mode, Problem};
use anyhow::{Result, anyhow};
use marketdata::mirror::Speed;
use platform::virtual_clock::VirtualClock;
use platform::{faketime, require_linux, temporary};
use pnl::text::exact;
use protocol::Amount;

const ALTERNATIVES: &str = "use --speed 1, or let the bot move the clock with --lockstep";

/// How one start of the exchange and the bot is run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Pace {
    /// The same as `Lockstep`, for a bot that could not run on simulated time. The run ends with this problem
    /// unless the bot soon moves the clock.
    Undecided(Problem),
    Lockstep,
    SkipIdle,
    /// With this libfaketime.
    Accelerated(Speed, PathBuf),
    RealTime,
}

/// The flags of the command line that choose the pace.
pub struct PaceFlags {
    pub skip_idle: bool,
    pub lockstep: bool,
    pub speed: Option<Speed>,
    pub now: bool,
}

#[derive(Debug, Clone)]
pub struct Plan {
    pub pace: Pace,
    /// It completes "…, because".
    pub reason: String,
    /// No flag has chosen the pace.
    pub is_default: bool,
}

impl Plan {
    pub fn of(flags: &PaceFlags) -> Result<Plan> {
        let (pace, reason) = match flags.speed {
            _ if flags.skip_idle => {
                require_linux("--skip-idle", ALTERNATIVES)?;
                (Pace::SkipIdle, "--skip-idle was given".to_owned())
            }
            _ if flags.lockstep => (Pace::Lockstep, "--lockstep was given".to_owned()),
            Some(Speed::MAX) => {
                return Err(anyhow!(
                    "--speed max: an unmodified bot needs a number, such as --speed 60, and a bot that \
                     moves the clock itself needs no --speed"
                ));
            }
            None if !flags.now => return Ok(Plan::without_flags()),
            None => (Pace::RealTime, "--now was given without --speed".to_owned()),
            Some(Speed::REAL) => (Pace::RealTime, "--speed 1 was given".to_owned()),
            Some(speed) => {
                require_linux("this --speed", ALTERNATIVES)?;
                Plan::at(speed, faketime::find_library().map_err(|why| anyhow!(why))?)
            }
        };
        Ok(Plan { pace, reason, is_default: false })
    }

    fn without_flags() -> Plan {
        if let Some(cause) = obstacle_to_simulated_time() {
            return Plan::undecided(Problem::Uncontrolled(cause));
        }
        let reason = "the bot does not move the clock itself".to_owned();
        Plan { pace: Pace::SkipIdle, reason, is_default: true }
    }

    fn at(speed: Speed, library: Option<PathBuf>) -> (Pace, String) {
        let number = exact(Amount(speed.0.into()));
        match library {
            Some(library) => (
                Pace::Accelerated(speed, library),
                format!("libfaketime runs the bot's own clock at {number} times real time"),
            ),
            None => (
                Pace::RealTime,
                format!(
                    "the bot's own clock cannot run at --speed {number} without libfaketime: install the \
                     package faketime"
                ),
            ),
        }
    }

    pub fn lockstep() -> Plan {
        let reason = "the bot moves the clock itself".to_owned();
        Plan { pace: Pace::Lockstep, reason, is_default: false }
    }

    pub fn undecided(problem: Problem) -> Plan {
        let reason = "the bot could not run on simulated time".to_owned();
        Plan { pace: Pace::Undecided(problem), reason, is_default: true }
    }

    pub const fn mode(&self) -> Mode {
        match self.pace {
            Pace::Undecided(_) | Pace::Lockstep => Mode::Lockstep,
            Pace::SkipIdle => Mode::SkipIdle,
            Pace::Accelerated(..) => Mode::Accelerated,
            Pace::RealTime => Mode::RealTime,
        }
    }

    /// The speed at which this program moves the clock; `None` if it waits for the bot.
    pub const fn speed(&self) -> Option<Speed> {
        match self.pace {
            Pace::Undecided(_) | Pace::Lockstep | Pace::SkipIdle => None,
            Pace::Accelerated(speed, _) => Some(speed),
            Pace::RealTime => Some(Speed::REAL),
        }
    }
}

/// Says why this system cannot run any bot on simulated time.
fn obstacle_to_simulated_time() -> Option<String> {
    if platform::is_portable() {
        return Some("that needs Linux".to_owned());
    }
    // The run reports it if there can be no temporary folder.
    let folder = temporary::folder("outcry-backtest-").ok()?;
    match VirtualClock::create(folder.path(), 0) {
        Ok(clock) => clock.load_error(),
        Err(error) => Some(error.to_string()),
    }
}

//! The choice of the mode. A bot shows only by its requests whether it moves the clock, so a run that began
//! in the wrong mode is started again in the right one.

use std::path::PathBuf;

use crate::Mode;
use anyhow::{Result, anyhow};
use marketdata::mirror::Speed;
use platform::{faketime, require_linux};
use pnl::text::exact;
use protocol::Amount;

const ALTERNATIVES: &str = "use --speed 1, or let the bot move the clock with --lockstep";

/// How one start of the exchange and the bot is run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Pace {
    /// The same as `Lockstep`, until the bot has shown whether it moves the clock.
    Undecided,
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
            None if !flags.now => return Ok(Plan { pace: Pace::Undecided, ..Plan::lockstep() }),
            None => (Pace::RealTime, "--now was given without --speed".to_owned()),
            Some(Speed::REAL) => (Pace::RealTime, "--speed 1 was given".to_owned()),
            Some(speed) => {
                require_linux("this --speed", ALTERNATIVES)?;
                Plan::at(speed, faketime::find_library().map_err(|why| anyhow!(why))?)
            }
        };
        Ok(Plan { pace, reason })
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
        Plan { pace: Pace::Lockstep, reason: "the bot moves the clock itself".to_owned() }
    }

    pub fn real_time() -> Plan {
        let reason =
            "the bot does not move the clock, and no --speed was given; --skip-idle is much faster"
                .to_owned();
        Plan { pace: Pace::RealTime, reason }
    }

    pub const fn mode(&self) -> Mode {
        match self.pace {
            Pace::Undecided | Pace::Lockstep => Mode::Lockstep,
            Pace::SkipIdle => Mode::SkipIdle,
            Pace::Accelerated(..) => Mode::Accelerated,
            Pace::RealTime => Mode::RealTime,
        }
    }

    /// The speed at which this program moves the clock; `None` if it waits for the bot.
    pub const fn speed(&self) -> Option<Speed> {
        match self.pace {
            Pace::Undecided | Pace::Lockstep | Pace::SkipIdle => None,
            Pace::Accelerated(speed, _) => Some(speed),
            Pace::RealTime => Some(Speed::REAL),
        }
    }
}

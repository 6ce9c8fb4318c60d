//! The result of a simulation.

use std::fmt;
use std::time::Duration;

use cli_support::build_profile;
use cli_support::progress::per_second;
use inspect::replay::Outcome;

/// The outcome and counts of a simulation.
#[derive(Debug, Clone, Copy)]
pub struct Summary {
    pub outcome: Outcome,
    /// Commands of this run.
    pub commands: u64,
    pub events: u64,
    pub trades: u64,
    pub elapsed: Duration,
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Summary { commands, events, trades, elapsed, .. } = self;
        if let Some(notice) = build_profile::NOTICE {
            writeln!(f, "{notice}")?;
        }
        writeln!(
            f,
            "{commands} commands, {events} events, {trades} trades in {}.{:03} s: {} commands/s",
            elapsed.as_secs(),
            elapsed.subsec_millis(),
            per_second(*commands, *elapsed)
        )?;
        write!(f, "{}", self.outcome)
    }
}

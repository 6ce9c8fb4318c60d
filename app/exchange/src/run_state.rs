//! The state of one run of the server. A process has several runs if it restarts its node.

use std::sync::{Arc, OnceLock};

use node::LogGap;
use parking_lot::Mutex;
use tracing::warn;

/// Each run begins with a new one.
#[derive(Default)]
pub(crate) struct RunState {
    /// Known once the node has recovered.
    pub(super) is_standby: bool,
    /// Not empty if this run follows a promotion, and leaves the configuration out because it differs from the log.
    pub(super) unapplied_differences: Vec<String>,
    /// The ITCH feed, and its addresses.
    pub(super) itch: Option<(itch::publisher::Handle, itch::receiver::Addresses)>,
    /// Why the report has ended while the exchange goes on.
    pub(super) report_failure: Arc<OnceLock<String>>,
    /// Set while the backlog of a report is about to fill the disk.
    pub(super) backlog_warning: Arc<Mutex<Option<String>>>,
    /// Why changes of the configuration are not applied yet.
    pub(super) configuration_problems: Arc<ConfigurationProblems>,
}

/// The lines of `/readyz` about changes of the configuration that wait.
#[derive(Default)]
pub(crate) struct ConfigurationProblems(Mutex<Vec<String>>);

impl ConfigurationProblems {
    const LINES_MAX: usize = 20;

    pub(crate) fn lines(&self) -> Vec<String> {
        self.0.lock().clone()
    }

    /// Replaces the lines, and logs the new ones.
    pub(crate) fn set(&self, mut problems: Vec<String>) {
        if problems.len() > Self::LINES_MAX {
            let more = problems.len() - Self::LINES_MAX;
            problems.truncate(Self::LINES_MAX);
            problems.push(format!("{more} more wait, which `outcry config plan` lists"));
        }
        let lines =
            Vec::from_iter(problems.iter().map(|problem| format!("configuration: {problem}")));
        let before = std::mem::replace(&mut *self.0.lock(), lines.clone());
        // The number of orders in a line may change every second.
        let without_numbers =
            |line: &String| line.replace(|letter: char| letter.is_ascii_digit(), "");
        let logged = Vec::from_iter(before.iter().map(without_numbers));
        for line in lines.iter().filter(|line| !logged.contains(&without_numbers(line))) {
            warn!("{line}");
        }
    }
}

/// Why another run follows.
pub(crate) enum Restart {
    /// This node's log ends before those of the others begin, so it needs the snapshot of one.
    LogGap(LogGap),
    /// The event log has to be regenerated.
    DamagedEvents,
    /// The engine rejects this gateway's commands, until it joins again.
    SlotTakenOver,
    /// The standby was promoted, or has fetched a snapshot.
    Standby,
    /// A restored backup is no longer fenced, so its ids can skip ahead.
    FenceLifted,
}

//! The progress of long operations as a count, a rate or a bar.

use std::time::{Duration, Instant};

use crate::progress_line::ProgressLine;

const LOG_INTERVAL: Duration = Duration::from_secs(1);
const BAR_WIDTH: usize = 20;

/// Prints the progress and the rate of an operation.
pub struct Progress {
    what: &'static str,
    is_shown: bool,
    began: Instant,
    line: ProgressLine,
    first_count: Option<u64>,
}

impl Progress {
    /// Shown only if `is_wanted` and stderr is a terminal.
    pub fn new(what: &'static str, is_wanted: bool) -> Progress {
        let line = ProgressLine::new(LOG_INTERVAL);
        let is_shown = is_wanted && line.is_terminal();
        Progress { what, is_shown, began: Instant::now(), line, first_count: None }
    }

    /// Shown wherever stderr goes.
    pub fn always(what: &'static str) -> Progress {
        Progress { is_shown: true, ..Progress::new(what, true) }
    }

    /// Prints `done` as a percentage of `all`, and the rate of `count`.
    pub fn show(&mut self, done: u64, all: u64, count: u64) {
        let first = *self.first_count.get_or_insert(count);
        if self.is_shown && self.line.poll_due() {
            let percent = percent(done, all);
            let speed = per_second(count - first, self.began.elapsed());
            self.line.show(format!("{}: {percent} %, {count} commands, {speed}/s", self.what));
        }
    }

    /// Prints a count whose total is unknown.
    pub fn count(&mut self, count: u64, of: &str) {
        if self.is_shown && self.line.poll_due() {
            let speed = per_second(count, self.began.elapsed());
            self.line.show(format!("{}: {count} {of}, {speed}/s", self.what));
        }
    }

    /// Erases the progress line. It returns with the next update.
    pub fn end(&mut self) {
        self.line.clear();
    }
}

/// A bar with its percentage: `[#####---------------]  25 %`.
pub fn bar(done: u64, all: u64) -> String {
    let percent = percent(done, all);
    format!("[{:-<BAR_WIDTH$}] {percent:3} %", "#".repeat(percent * BAR_WIDTH / 100))
}

/// A percentage, rounded down, and at most 100.
pub fn percent(done: u64, all: u64) -> usize {
    (u128::from(done) * 100 / u128::from(all.max(1))).min(100) as usize
}

/// A rate, rounded down.
pub fn per_second(count: u64, elapsed: Duration) -> u64 {
    let per_second = u128::from(count) * 1_000_000_000 / elapsed.as_nanos().max(1);
    u64::try_from(per_second).unwrap_or(u64::MAX)
}

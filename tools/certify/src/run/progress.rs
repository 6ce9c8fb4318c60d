//! Shows on stderr which scenarios are running, and how far their markets are.

use std::io::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use cli_support::progress_line::ProgressLine;
use cli_support::text::one_line;

use crate::text::{Millis, duration};

const LOG_INTERVAL: Duration = Duration::from_secs(15);
const WIDTH: usize = 76;

/// What a run tells from its own thread.
pub(super) struct RunProgress {
    name: String,
    pub(super) began: Instant,
    /// Since the bot's start.
    market_time: AtomicU64,
    notices: Mutex<Vec<String>>,
}

impl RunProgress {
    pub(super) fn new(name: String) -> RunProgress {
        RunProgress {
            name,
            began: Instant::now(),
            market_time: AtomicU64::new(0),
            notices: Mutex::default(),
        }
    }

    pub(super) fn set_market_time(&self, time: Millis) {
        self.market_time.store(time, Ordering::Relaxed);
    }

    pub(super) fn notice(&self, text: String) {
        self.notices.lock().unwrap_or_else(PoisonError::into_inner).push(text);
    }
}

pub(super) struct Progress {
    done: usize,
    began: Instant,
    is_first: bool,
    line: ProgressLine,
}

impl Progress {
    pub(super) fn new() -> Progress {
        Progress {
            done: 0,
            began: Instant::now(),
            is_first: true,
            line: ProgressLine::new(LOG_INTERVAL),
        }
    }

    /// Also makes room for the scenario's verdict.
    pub(super) fn finish(&mut self, run: &RunProgress) {
        self.done += 1;
        self.print_notices(run);
        self.line.clear();
    }

    pub(super) fn notice(&mut self, text: &str) {
        self.line.clear();
        // Nobody may be reading.
        let _ = writeln!(io::stderr(), "certify: {}", one_line(text, usize::MAX));
    }

    fn print_notices(&mut self, run: &RunProgress) {
        for text in run.notices.lock().unwrap_or_else(PoisonError::into_inner).drain(..) {
            self.notice(&text);
        }
    }

    pub(super) fn show(&mut self, running: &[Arc<RunProgress>], waiting: usize) {
        running.iter().for_each(|run| self.print_notices(run));
        if !std::mem::take(&mut self.is_first) && !self.line.poll_due() {
            return;
        }
        let runs = running.iter().map(|run| {
            let whole_seconds = run.market_time.load(Ordering::Relaxed) / 1_000 * 1_000;
            format!("{} {}", run.name, duration(whole_seconds))
        });
        let line = format!(
            "certify: {} of {} runs done after {} s; market time: {}",
            self.done,
            self.done + running.len() + waiting,
            self.began.elapsed().as_secs(),
            Vec::from_iter(runs).join(", ")
        );
        self.line.show(one_line(&line, WIDTH));
    }
}

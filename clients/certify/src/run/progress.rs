//! Shows on stderr which scenarios are running.

use std::io::{self, Write};
use std::time::{Duration, Instant};

use cli_support::progress_line::ProgressLine;
use cli_support::text::one_line;

const LOG_INTERVAL: Duration = Duration::from_secs(15);
const WIDTH: usize = 76;

pub(super) struct Progress {
    all: usize,
    done: usize,
    running: Vec<String>,
    began: Instant,
    is_first: bool,
    line: ProgressLine,
}

impl Progress {
    pub(super) fn new() -> Progress {
        let line = ProgressLine::new(LOG_INTERVAL);
        Progress {
            all: 0,
            done: 0,
            running: Vec::new(),
            began: Instant::now(),
            is_first: true,
            line,
        }
    }

    pub(super) fn add(&mut self, runs: usize) {
        self.all += runs;
    }

    pub(super) fn start(&mut self, name: &str) {
        self.running.push(name.to_owned());
    }

    /// Also makes room for the scenario's verdict.
    pub(super) fn finish(&mut self, name: &str) {
        self.done += 1;
        if let Some(at) = self.running.iter().position(|it| it == name) {
            self.running.remove(at);
        }
        self.line.clear();
    }

    pub(super) fn notice(&mut self, text: &str) {
        self.line.clear();
        // Nobody may be reading.
        let _ = writeln!(io::stderr(), "certify: {}", one_line(text, usize::MAX));
    }

    pub(super) fn show(&mut self) {
        if !std::mem::take(&mut self.is_first) && !self.line.poll_due() {
            return;
        }
        let (seconds, running) = (self.began.elapsed().as_secs(), self.running.join(", "));
        let line = format!(
            "certify: {} of {} runs done after {seconds} s; running {running}",
            self.done, self.all
        );
        self.line.show(one_line(&line, WIDTH));
    }
}

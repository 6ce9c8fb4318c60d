//! A run's bot: its output, and its start and end on the run's clock.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::io::{BufRead, BufReader, Read};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Result;
use bot_runner::process::{BotProcess, Destination, Environment};
use bot_runner::read_only::ReadOnlyErrors;

use crate::clock::{self, Clock, Millis};
use crate::simulation::Stops;

/// The newest lines of a bot's output that are kept, and the length at which a line is split.
const LINES_MAX: usize = 500;
const LINE_BYTES_MAX: u64 = 1_000;

/// The newest lines that a bot has printed, with their times.
#[derive(Debug, Clone, Default)]
pub(crate) struct Output(Arc<Mutex<VecDeque<(Millis, String)>>>);

impl Output {
    pub(crate) fn lines(&self) -> Vec<(Millis, String)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
    }

    pub(crate) fn last_line(&self) -> Option<String> {
        self.lines().into_iter().map(|it| it.1).rfind(|it| !it.trim().is_empty())
    }

    fn collect(&self, pipe: impl Read, clock: &Clock) {
        let (mut reader, mut line) = (BufReader::new(pipe), Vec::new());
        while reader
            .by_ref()
            .take(LINE_BYTES_MAX)
            .read_until(b'\n', &mut line)
            .is_ok_and(|it| it > 0)
        {
            let mut lines = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            if lines.len() == LINES_MAX {
                lines.pop_front();
            }
            lines.push_back((clock.now(), String::from_utf8_lossy(&line).trim_end().to_owned()));
            line.clear();
        }
    }
}

pub(crate) fn start(
    words: &[OsString],
    environment: &Environment,
    output: &Output,
    read_only: &ReadOnlyErrors,
) -> Result<BotProcess> {
    let clock = Clock::of_this_thread();
    let output = output.clone();
    let read_only = read_only.clone();
    let collect = move |pipe| output.collect(read_only.scan(pipe), &clock);
    let destination = Destination::Pipe(Box::new(collect));
    let process = BotProcess::start(words, environment, destination)?;
    clock::with_simulation(|simulation| simulation.control.add_bot(&process)).transpose()?;
    Ok(process)
}

/// Sends SIGTERM, and SIGKILL after `grace` or as soon as `stop` is set.
pub(crate) fn end(process: BotProcess, grace: Duration, stop: &AtomicBool) {
    if clock::is_simulated() {
        process.terminate();
        let _ = clock::sleep_with(grace.as_millis() as Millis, Stops::None);
    } else {
        process.end(grace, stop);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_newest_output_is_kept_and_long_lines_are_split() {
        let output = Output::default();
        let text = format!("{}{}\nlast\n\n", "line\n".repeat(1_000), "7".repeat(1_500));
        output.collect(text.as_bytes(), &Clock::of_this_thread());
        let lines = output.lines();
        assert_eq!((lines.len(), lines[LINES_MAX - 4].1.len()), (LINES_MAX, 1_000));
        assert_eq!(output.last_line().unwrap(), "last");
    }
}

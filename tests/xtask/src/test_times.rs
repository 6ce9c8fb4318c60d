//! The time of each test, from the output of `cargo test`. Only nightly Rust reports it.
//!
//! A test program prints a line when a test ends. It starts its tests in the order of their names: one for each thread,
//! and then the next whenever one ends. So the start of a test is the end of an earlier one.

use std::cmp::Reverse;
use std::io::{BufRead, BufReader, Write, stdout};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

const SHOWN: usize = 20;

/// Runs the commands in turn with their output passed on, and then prints the slowest tests.
pub(crate) fn run(commands: Vec<Command>, threads: usize) -> Result<()> {
    let began = Instant::now();
    let mut times = TestTimes { threads, ..TestTimes::default() };
    let mut failed = Vec::new();
    for mut command in commands {
        let program = command.get_program().display().to_string();
        let spawned = command.stdout(Stdio::piped()).spawn();
        let mut child = spawned.with_context(|| format!("cannot start {program}"))?;
        for line in BufReader::new(child.stdout.take().context("no output")?).split(b'\n') {
            let line = String::from_utf8_lossy(&line?).into_owned();
            times.read(&line, began.elapsed());
            writeln!(stdout(), "{line}")?;
        }
        if !child.wait()?.success() {
            failed.push(program);
        }
    }
    print!("{}", times.slowest());
    ensure!(failed.is_empty(), "tests failed in {}", failed.join(", "));
    Ok(())
}

#[derive(Default)]
struct TestTimes {
    threads: usize,
    /// When the current program began, and how many tests it has.
    began: Duration,
    count: usize,
    /// Its tests that have ended, in that order.
    ended: Vec<(String, Duration)>,
    /// The tests of all programs, each with its time.
    timed: Vec<(String, Duration)>,
    announced: usize,
}

impl TestTimes {
    fn read(&mut self, line: &str, now: Duration) {
        if let Some(count) = announced_count(line) {
            self.began = now;
            self.count = count;
            self.announced += count;
            self.ended.clear();
        } else if let Some(name) = ended_test(line) {
            self.ended.push((name.to_owned(), now));
            if self.ended.len() == self.count {
                self.end_program();
            }
        }
    }

    fn end_program(&mut self) {
        let mut by_name = self.ended.clone();
        by_name.sort();
        let later_starts = self.ended.iter().map(|(_, end)| *end);
        let starts = std::iter::repeat_n(self.began, self.threads).chain(later_starts);
        for ((name, end), start) in by_name.into_iter().zip(starts) {
            self.timed.push((name, end.saturating_sub(start)));
        }
    }

    fn slowest(mut self) -> String {
        self.timed.sort_by_key(|(_, time)| Reverse(*time));
        let mut text =
            format!("the slowest tests; {} of {} were timed:\n", self.timed.len(), self.announced);
        for (name, time) in self.timed.iter().take(SHOWN) {
            text += &format!("{:8.1} s  {name}\n", time.as_secs_f64());
        }
        text
    }
}

/// Reads `running 3 tests`.
fn announced_count(line: &str) -> Option<usize> {
    let (count, unit) = line.strip_prefix("running ")?.split_once(' ')?;
    count.parse().ok().filter(|_| ["test", "tests"].contains(&unit))
}

/// Reads `test NAME ... ok`.
fn ended_test(line: &str) -> Option<&str> {
    let (name, _) = line.strip_prefix("test ")?.split_once(" ... ")?;
    Some(name.trim_end_matches(" - should panic"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_starts_when_a_thread_becomes_free() {
        let mut times = TestTimes { threads: 2, ..TestTimes::default() };
        for (second, line) in [
            (10, "running 4 tests"),
            (11, "test b - should panic ... ok"),
            (14, "test c ... FAILED"),
            (70, "test a has been running for over 60 seconds"),
            (80, "test a ... ok"),
            (81, "test d ... ok"),
            (81, "test result: FAILED. 3 passed; 1 failed"),
            // This program crashes.
            (82, "running 2 tests"),
            (99, "test f ... ok"),
        ] {
            times.read(line, Duration::from_secs(second));
        }
        let expected = "the slowest tests; 4 of 6 were timed:\n    70.0 s  a\n    67.0 s  d\n     3.0 s  c\n     1.0 s  b\n";
        assert_eq!(times.slowest(), expected);
    }
}

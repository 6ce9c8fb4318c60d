//! The output of a replay: a line per check.

use std::fmt::Display;
use std::io::{self, Write};

const PROBLEMS_MAX: usize = 10;

/// A count of problems, with the texts of the first few.
#[derive(Debug, Default)]
pub(super) struct Problems {
    pub(super) count: u64,
    pub(super) first: Vec<String>,
}

impl Problems {
    pub(super) fn add(&mut self, text: impl FnOnce() -> String) {
        self.count += 1;
        if self.first.len() < PROBLEMS_MAX {
            self.first.push(text());
        }
    }
}

/// Prints a line per check. The replay passes if none fails.
pub(super) struct Report<'a> {
    out: &'a mut dyn Write,
    passed: bool,
}

impl<'a> Report<'a> {
    pub(super) fn new(out: &'a mut dyn Write) -> Report<'a> {
        Report { out, passed: true }
    }

    pub(super) fn check(&mut self, ok: bool, text: impl Display) -> io::Result<()> {
        self.passed &= ok;
        writeln!(self.out, "{:<7} {text}", if ok { "ok" } else { "FAILED" })
    }

    /// A check that passes if there are no problems, and lists them otherwise.
    pub(super) fn check_none(&mut self, problems: &Problems, text: impl Display) -> io::Result<()> {
        self.check(problems.count == 0, text)?;
        self.list(problems)
    }

    /// Prints information that does not affect the verdict.
    pub(super) fn note(&mut self, text: impl Display) -> io::Result<()> {
        writeln!(self.out, "        {text}")
    }

    /// Prints the first problems, and the number of omitted ones.
    pub(super) fn list(&mut self, problems: &Problems) -> io::Result<()> {
        for text in &problems.first {
            self.note(format_args!("  {text}"))?;
        }
        match problems.count.saturating_sub(problems.first.len() as u64) {
            0 => Ok(()),
            more => self.note(format_args!("  … and {more} more")),
        }
    }

    /// Prints the verdict and returns it.
    pub(super) fn verdict(self) -> io::Result<bool> {
        writeln!(self.out, "{}", if self.passed { "passed" } else { "FAILED" })?;
        Ok(self.passed)
    }
}

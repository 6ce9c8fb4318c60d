//! The output of a replay: a line per check.

use std::fmt::Display;
use std::io::{self, Write};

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

    /// Prints information that does not affect the verdict.
    pub(super) fn note(&mut self, text: impl Display) -> io::Result<()> {
        writeln!(self.out, "        {text}")
    }

    /// Prints the entries of a truncated list, and the number of omitted ones.
    pub(super) fn notes(&mut self, listed: &[String], total: u64) -> io::Result<()> {
        for text in listed {
            self.note(format_args!("  {text}"))?;
        }
        match total.saturating_sub(listed.len() as u64) {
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

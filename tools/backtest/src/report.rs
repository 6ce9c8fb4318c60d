//! The result of a backtest in the formats of `--report`.

use std::fmt::Display;
use std::io::{self, Write};

use cli_support::report_file::ReportFormat;
use html_page::junit::{Case, Status, Suite};

use crate::comparison::Comparison;
use crate::html::html;
use crate::json::write_json;
use crate::outcome::Outcome;

/// Its `Display` is the text for a terminal. In JUnit, a run fails if it is not complete, whatever its profit.
pub trait Report: Display {
    fn write(&self, format: ReportFormat, out: &mut dyn Write) -> io::Result<()>;
}

impl Report for Outcome {
    fn write(&self, format: ReportFormat, out: &mut dyn Write) -> io::Result<()> {
        match format {
            ReportFormat::Html => out.write_all(html(self).as_bytes()),
            ReportFormat::Json => write_json(self, out),
            ReportFormat::Junit => {
                let problems = Vec::from_iter(self.problems.iter().map(ToString::to_string));
                write_junit(self, vec![Case::new("run", Status::of_failures(&problems))], out)
            }
        }
    }
}

impl Report for Comparison {
    fn write(&self, format: ReportFormat, out: &mut dyn Write) -> io::Result<()> {
        match format {
            ReportFormat::Html => out.write_all(self.html().as_bytes()),
            ReportFormat::Json => writeln!(out, "{:#}", self.to_json()),
            ReportFormat::Junit => write_junit(self, self.junit_cases(), out),
        }
    }
}

fn write_junit(report: &impl Report, cases: Vec<Case>, out: &mut dyn Write) -> io::Result<()> {
    let output = report.to_string();
    write!(out, "{}", Suite { command: "backtest", cases, output, ..Suite::default() })
}

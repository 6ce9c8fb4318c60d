//! The report of a drill: a row for each kind of fault, and its output formats.

mod charts;
mod conclusion;
mod counts;
mod grid;
pub(crate) mod html;
pub(crate) mod json;
pub(crate) mod junit;
#[cfg(test)]
pub(crate) mod limits;
#[cfg(test)]
mod planted;
mod summary;
mod table;
#[cfg(test)]
mod tests;
mod timeline;

use std::io::Write;

use anyhow::Result;
use cli_support::report_file::{ReportFile, ReportFormat};

pub(crate) use conclusion::Conclusion;
pub(crate) use counts::OrderCounts;
pub(crate) use grid::{Grid, GridRow};
pub(crate) use summary::{Report, milliseconds, percentile};
use table::table;
pub(crate) use table::{heading_lines, outage_grid, terminal_text};
pub(crate) use timeline::Timeline;

/// Prints the report, and writes its files. Returns whether the drill has passed, which decides its exit status.
pub(crate) fn publish(
    report: &Report,
    files: &[ReportFile],
    enforce_targets: bool,
    out: &mut dyn Write,
) -> Result<bool> {
    write!(out, "{}", table(report, enforce_targets))?;
    for file in files {
        write(report, file, enforce_targets)?;
    }
    Ok(report.conclusion(enforce_targets).is_passed())
}

/// Writes the report to a file, in the file's format.
fn write(report: &Report, file: &ReportFile, enforce_targets: bool) -> Result<()> {
    let text = match file.format {
        ReportFormat::Html => html::page(report, enforce_targets),
        ReportFormat::Json => json::document(report, enforce_targets),
        ReportFormat::Junit => junit::suite(report, enforce_targets),
    };
    file.write(&text)
}

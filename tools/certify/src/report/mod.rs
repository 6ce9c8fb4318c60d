//! The result of a run in the terminal, and as HTML, JSON and JUnit files.

mod html;
mod json;
mod junit;
mod summary;
pub(crate) mod terminal;
#[cfg(test)]
mod tests;

use anyhow::Result;
use cli_support::report_file::{ReportFile, ReportFormat};

pub(crate) use summary::Report;

pub(crate) fn write(report: &Report, file: &ReportFile) -> Result<()> {
    file.write(&match file.format {
        ReportFormat::Html => html::page(report),
        ReportFormat::Json => json::document(report),
        ReportFormat::Junit => junit::suite(report),
    })
}

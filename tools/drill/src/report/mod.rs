//! The report of a drill: a row for each kind of fault, and its output formats.

mod html;
mod json;
mod junit;
mod summary;
mod table;
#[cfg(test)]
mod tests;

use anyhow::{Context, Result};

use crate::options::{Form, ReportFile};
pub(crate) use summary::{Report, milliseconds};
pub(crate) use table::table;

/// Writes the report to a file, in the file's format.
pub(crate) fn write(report: &Report, file: &ReportFile, counts_aims: bool) -> Result<()> {
    let text = match file.form {
        Form::Page => html::page(report),
        Form::Document => json::document(report, counts_aims),
        Form::Suite => junit::suite(report, counts_aims),
    };
    let path = &file.path;
    std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}

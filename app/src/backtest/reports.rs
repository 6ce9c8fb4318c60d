//! Prints the result of a backtest or of a comparison, and writes it to the files of `--report` and `--json`.

use std::io::{Write, stderr};

use anyhow::Result;
use backtest::Report;
use bot_runner::notice;
use cli_support::report_file::{ReportFile, ReportFormat};

use super::options::{Backtest, is_standard_output};

pub(super) fn files(options: &Backtest) -> Vec<ReportFile> {
    let json = options.json.clone().filter(|path| !is_standard_output(path));
    let json = json.map(|path| ReportFile { path, format: ReportFormat::Json });
    options.report.iter().cloned().chain(json).collect()
}

pub(super) fn write(options: &Backtest, report: &impl Report, out: &mut dyn Write) -> Result<()> {
    // A reader that closes the pipe early must not cost the files.
    let printed = if options.json.as_deref().is_some_and(is_standard_output) {
        write!(stderr(), "{report}").and_then(|()| report.write(ReportFormat::Json, out))
    } else {
        write!(out, "{report}")
    };
    let printed = printed.and_then(|()| out.flush());
    for file in files(options) {
        file.write_with(|out| report.write(file.format, out))?;
    }
    for file in &options.report {
        notice(&format!("the report is in {}", file.path.display()));
    }
    Ok(printed?)
}

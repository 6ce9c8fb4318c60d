//! `outcry market fetch`: downloads Binance's public market data into a folder that `--market` plays.

mod catalog;
mod transfer;

use std::fs;
use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use cli_support::progress_line::ProgressLine;
use feed::shell::net::{Net, NetOptions};
use futures_util::{StreamExt, TryStreamExt, stream};
use tracing::warn;

use crate::progress_bar::{self, LOG_INTERVAL};
pub use catalog::{Dataset, FUNDING_RATE, MARK_KLINES, Period};
use transfer::{Outcome, RemoteFile, Server};

/// The number of checksums that are requested at once.
const LOOKUPS_MAX: usize = 8;
/// The number of gaps that a warning names.
const GAPS_NAMED_MAX: usize = 10;
/// The resolution of the progress within one file.
const STEPS_PER_FILE: u64 = 1_000;

/// Downloads the files of these days, unless the folder has them.
pub fn download(
    dataset: &Dataset,
    wanted: Period,
    folder: &Path,
    net: &NetOptions,
    report: &mut dyn Write,
) -> Result<()> {
    let server = Server { net: Net::new(net)? };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let find = |periods| runtime.block_on(find_files(&server, dataset, periods));
    let (mut files, missing) = find(dataset.periods(wanted))?;
    ensure!(
        !files.is_empty(),
        "{} has no files of {} for {wanted}: check the symbol and the dates{}",
        dataset.base_url,
        dataset.name(),
        if dataset.is_usdm { "" } else { "; futures need --usdm" }
    );
    let shown = folder.display();
    fs::create_dir_all(folder)
        .with_context(|| format!("cannot create {shown}; name another folder with --out"))?;
    let (mut progress, mut failures) = (ProgressLine::new(LOG_INTERVAL), Vec::new());
    for done in 0.. {
        let Some((period, file)) = files.get(done as usize) else { break };
        let count = files.len() as u64;
        let on_progress = |bytes: u64, all: u64| {
            let steps = u128::from(bytes) * u128::from(STEPS_PER_FILE) / u128::from(all.max(1));
            let text = || format!("{}, {}", file.name, megabytes(bytes));
            let steps_done = done * STEPS_PER_FILE + steps as u64;
            progress_bar::show(&mut progress, steps_done, count * STEPS_PER_FILE, text);
        };
        let outcome = runtime.block_on(server.download(file, folder, on_progress))?;
        progress.clear();
        match outcome {
            Outcome::Bad(failure) if period.is_month() && dataset.has_daily_files() => {
                let (days, lacking) = find(period.days().collect())?;
                writeln!(
                    report,
                    "{}: wrong checksum; {} daily files replace it",
                    file.name,
                    days.len()
                )?;
                failures.extend((!lacking.is_empty()).then_some(failure));
                files.extend(days);
            }
            Outcome::Bad(failure) => failures.push(failure),
            Outcome::Present => writeln!(report, "{}: already there", file.name)?,
            Outcome::Downloaded { bytes } => {
                writeln!(report, "{}: {}", file.name, megabytes(bytes))?
            }
        }
        report.flush()?;
    }
    warn_of_gaps(&missing, dataset);
    ensure!(failures.is_empty(), "{shown} is incomplete: {}", failures.join("; "));
    writeln!(report, "all files in {shown} match their checksums")?;
    Ok(())
}

/// Returns the files that exist, and the periods without one. A missing month is looked for day by day.
async fn find_files(
    server: &Server,
    dataset: &Dataset,
    mut periods: Vec<Period>,
) -> Result<(Vec<(Period, RemoteFile)>, Vec<Period>)> {
    let (mut files, mut missing) = (Vec::new(), Vec::new());
    let mut progress = ProgressLine::new(LOG_INTERVAL);
    while !periods.is_empty() {
        let (count, mut done) = (periods.len() as u64, 0);
        let lookups = stream::iter(std::mem::take(&mut periods))
            .map(async |period| anyhow::Ok((period, server.find(dataset.url(period)).await?)));
        let mut lookups = std::pin::pin!(lookups.buffered(LOOKUPS_MAX));
        while let Some((period, file)) = lookups.try_next().await? {
            match file {
                Some(file) => files.push((period, file)),
                None if period.is_month() && dataset.has_daily_files() => {
                    periods.extend(period.days())
                }
                None => missing.push(period),
            }
            done += 1;
            progress_bar::show(&mut progress, done, count, || "looking for the files".to_owned());
        }
    }
    files.sort_by(|one, other| one.1.name.cmp(&other.1.name));
    Ok((files, catalog::joined(missing)))
}

fn warn_of_gaps(missing: &[Period], dataset: &Dataset) {
    if missing.is_empty() {
        return;
    }
    let named: Vec<String> = missing.iter().take(GAPS_NAMED_MAX).map(Period::to_string).collect();
    warn!(
        "warning: there is no file for {}{}. The symbol may not have been listed then, and {}",
        named.join(", "),
        if missing.len() > GAPS_NAMED_MAX { ", and more days" } else { "" },
        match dataset.has_daily_files() {
            true => "a day's file is published during the next day",
            false => "this data is published only after the end of each month",
        }
    );
}

fn megabytes(bytes: u64) -> String {
    let tenths = bytes.div_ceil(100_000);
    format!("{}.{} MB", tenths / 10, tenths % 10)
}

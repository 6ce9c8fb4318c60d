//! `outcry report`: SQL queries on the report database, daily summaries and exports.

use std::fs;
use std::io::{BufWriter, IsTerminal, Write, stdout};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use clap::{Args, Subcommand, ValueEnum};
use cli_support::Signals;
use cli_support::escaped::EscapingWriter;
use cli_support::open::path_parser;
use cli_support::progress::Progress;
use exchange::addresses::data_flag;
use history::read::export::{Format, of_day};
use history::read::output::OutputFormat;
use history::tables::{TABLES, Table, table};
use history::{Target, read};
use node::offline::Folder;
use pnl::{Summary, default_quote};
use protocol::date::parse_day;
use tracing::warn;

use crate::data_folder;
use crate::discovery::DEFAULT_FOLDER;
use crate::report_check::{check_belongs, warn_if_behind};
use crate::which_exchange::Purpose;

#[derive(Debug, Args)]
#[command(arg_required_else_help = true, args_conflicts_with_subcommands = true)]
pub struct Report {
    /// SQL query, as in "SELECT * FROM trades LIMIT 10"
    #[arg(long, required = true, value_name = "QUERY")]
    sql: Option<String>,
    #[command(flatten)]
    from: From,
    /// Print JSON
    #[arg(long, conflicts_with = "csv")]
    json: bool,
    /// Print CSV
    #[arg(long)]
    csv: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

/// Where the report is.
#[derive(Debug, Args)]
struct From {
    /// Data folder; default: that of the running exchange, or of the newest run here
    #[arg(long, value_name = "DIR", value_parser = path_parser())]
    data: Option<PathBuf>,
    /// Database URL, in the format of the setting `report.url`; default: report.db in the data
    /// folder
    #[arg(long = "database", value_name = "URL")]
    #[arg(default_value = "", hide_default_value = true)]
    url: String,
}

impl From {
    /// A database is compared with the log of its data folder, unless only `--database` names it.
    fn report(&self) -> Result<Target> {
        let data = match &self.data {
            None if !self.url.is_empty() => DEFAULT_FOLDER.into(),
            named => data_folder::named_or_chosen(named.clone(), Purpose::ReadLogs)?,
        };
        let target = Target::parse(&self.url, &data, None)?;
        let file = data.join("report.db");
        if self.url.is_empty() && !file.exists() && data.join("node").exists() {
            bail!(
                "{} is not there: `outcry run report {}` makes it from the exchange's log, and so does a start with \
                 --set report.enabled=true",
                file.display(),
                data_flag(&data)
            );
        }
        if (self.url.is_empty() || self.data.is_some())
            && let Ok(folder) = Folder::open(&data)
        {
            if let Err(error) = check_belongs(&target, &folder)
                && matches!(error.downcast_ref(), Some(history::Error::Mismatch { .. }))
            {
                bail!("{error}. To read it anyway, name it with --database alone");
            }
            // The query itself reports a database that cannot be read, and needs no log.
            let _ = warn_if_behind(&target, &folder, &data);
        }
        Ok(target)
    }
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Summarize one day: volume, fees, best and worst fills, rejections
    Day {
        /// Trading date or else UTC date, as in 2026-12-18, or `today` for the newest day of the log
        #[arg(value_parser = day_or_newest, default_value = "today")]
        day: DayOrNewest,
        /// Show only this account's orders, fills and fees, and add its profit and loss
        #[arg(long, value_name = "NAME")]
        account: Option<String>,
        /// Asset in which profit is counted, or a futures wallet; default: the quote asset of the account's symbols
        #[arg(long, value_name = "ASSET", requires = "account")]
        quote: Option<String>,
        #[command(flatten)]
        from: From,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Export tables as CSV or Parquet files
    Export(Export),
}

#[derive(Debug, Args)]
struct Export {
    /// File format
    #[arg(long, value_enum)]
    format: FileFormat,
    #[command(flatten)]
    from: From,
    /// Export only this table; default: all tables
    #[arg(long, value_name = "TABLE", value_parser = table_of)]
    table: Option<&'static Table>,
    /// Export only the rows of this UTC date
    #[arg(long, value_name = "DAY", value_parser = day_of)]
    day: Option<Day>,
    /// Output folder, or output file for a single table
    #[arg(long, value_name = "PATH", default_value = ".", value_parser = path_parser())]
    out: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum FileFormat {
    /// CSV with all text unchanged
    Csv,
    /// Typed columns with exact decimals
    Parquet,
    /// CSV for spreadsheets, with text escaped so that it is never run as a formula
    XlsxSafeCsv,
}

/// A day as the user wrote it, and as days since 1970.
#[derive(Debug, Clone)]
struct Day(String, u64);

fn day_of(text: &str) -> Result<Day, String> {
    let day = parse_day(text).ok_or("not a day as in 2026-12-18")?;
    Ok(Day(text.to_owned(), day))
}

/// Days since 1970; `None` is the newest day of the log.
#[derive(Debug, Clone)]
struct DayOrNewest(Option<u64>);

fn day_or_newest(text: &str) -> Result<DayOrNewest, String> {
    let day = (!text.eq_ignore_ascii_case("today")).then(|| day_of(text)).transpose()?;
    Ok(DayOrNewest(day.map(|it| it.1)))
}

fn table_of(name: &str) -> Result<&'static Table, String> {
    let names = || TABLES.iter().map(|table| table.name).collect::<Vec<_>>().join(", ");
    table(name).ok_or_else(|| format!("there are {}", names()))
}

/// Runs `outcry report`, and prints the result to standard output.
pub fn report(args: &Report, signals: &Signals) -> Result<()> {
    let out = &mut output();
    match (&args.command, &args.sql) {
        (Some(Command::Day { day: DayOrNewest(day), account, quote, from, json }), _) => {
            let report = from.report()?;
            let day = day.map_or_else(|| read::newest_day(&report), |day| Ok(Some(day)))?;
            let day = day.context("the history has no orders yet")?;
            write_day(&report, day, (account.as_deref(), quote.as_deref()), *json, out)?;
        }
        (Some(Command::Export(args)), _) => export(args, signals, out)?,
        (None, Some(query)) => {
            let form = match (args.json, args.csv) {
                (true, _) => OutputFormat::Json,
                (_, true) => OutputFormat::Csv,
                _ => OutputFormat::Table,
            };
            read::query(&args.from.report()?, query, form, &signals.stop, out)?;
        }
        (None, None) => bail!("--sql is missing"),
    }
    Ok(out.flush()?)
}

fn write_day(
    report: &Target,
    day: u64,
    (account, quote): (Option<&str>, Option<&str>),
    is_json: bool,
    out: &mut dyn Write,
) -> Result<()> {
    let (mut page, mut summary) = (read::day(report, day)?, None);
    if let Some(account) = account {
        let held;
        let pairs = if page.keep_account(account) {
            page.pairs()
        } else {
            held = read::held_pairs(report, account)?.with_context(|| {
                format!("there is no account {account}: leave --account out to see who has orders")
            })?;
            held.iter().map(|(base, quote)| (base.as_str(), quote.as_str())).collect()
        };
        let quote = quote.or(default_quote(&pairs)).unwrap_or_default().to_uppercase();
        summary = match read::performance(report, day, account, &quote) {
            Err(error @ read::Error::Performance(_)) => {
                warn!("{error}");
                None
            }
            summary => Some(summary?),
        };
        let others = page.wallets().into_iter().filter(|it| *it != quote).map(str::to_owned);
        summary = summary.map(|it| Summary { other_wallets: others.collect(), ..it });
    }
    if is_json {
        let mut json = page.to_json();
        summary.iter().for_each(|it| json["performance"] = it.to_json());
        return Ok(writeln!(out, "{json:#}")?);
    }
    page.write(out)?;
    Ok(summary.iter().try_for_each(|it| write!(out, "\nProfit and loss\n{it}"))?)
}

/// Standard output. Control characters are filtered on a terminal, and passed through to files and pipes.
fn output() -> Box<dyn Write> {
    match stdout().is_terminal() {
        true => Box::new(EscapingWriter(stdout())),
        false => Box::new(BufWriter::new(stdout())),
    }
}

fn export(args: &Export, signals: &Signals, out: &mut dyn Write) -> Result<()> {
    let report = args.from.report()?;
    let format = match args.format {
        FileFormat::Csv => Format::Csv,
        FileFormat::Parquet => Format::Parquet,
        FileFormat::XlsxSafeCsv => Format::SpreadsheetCsv,
    };
    let tables: Vec<&'static Table> = match args.table {
        Some(table) => vec![table],
        None => TABLES.to_vec(),
    };
    for table in tables {
        let only = match &args.day {
            None => Some(String::new()),
            Some(Day(_, day)) => of_day(table, *day),
        };
        let Some(only) = only else {
            // If this table alone was requested, skipping it silently would be confusing.
            ensure!(
                args.table.is_none(),
                "{} is the same on every day: leave --day out",
                table.name
            );
            continue;
        };
        let path = path_of(args, table, format)?;
        let mut progress = Progress::new(table.name, true);
        let on_progress = &mut |rows| progress.count(rows, "rows");
        let rows =
            read::export(&report, (table, &only), format, &path, &signals.stop, on_progress)?;
        progress.end();
        writeln!(out, "{}  {rows} rows", path.display())?;
    }
    Ok(())
}

/// A folder gets a file for each table; any other path is the file of the one table.
fn path_of(args: &Export, table: &Table, format: Format) -> Result<PathBuf> {
    let is_folder = args.table.is_none()
        || args.out.is_dir()
        || args.out.as_os_str().to_string_lossy().ends_with('/');
    if !is_folder {
        return Ok(args.out.clone());
    }
    let make = || format!("cannot make the folder {}", args.out.display());
    fs::create_dir_all(&args.out).with_context(make)?;
    let day = args.day.as_ref().map_or_else(String::new, |Day(text, _)| format!("-{text}"));
    let name = format!("{}{day}.{}", table.name, format.extension());
    Ok(Path::new(&args.out).join(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_is_one_of_the_calendar() {
        assert_eq!(day_of("1970-01-02").unwrap().1, 1);
        for text in ["2026-02-30", "2026-12", "18.12.2026", "", "2026-12-18-1"] {
            assert!(day_of(text).is_err(), "{text}");
        }
    }
}

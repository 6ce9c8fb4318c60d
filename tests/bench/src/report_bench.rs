//! Benchmark of the reporter: runs a random market, then writes its log into the tables.

use std::time::Instant;

use cli_support::progress::per_second;
use history::{Target, tables};

use crate::sandbox::outcry;
use crate::{Result, machine};

#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Commands of the market
    #[arg(long, default_value_t = 1_000_000)]
    commands: u64,
    /// Another database beside a file of SQLite, as `report.url`; its tables are filled
    #[arg(long, value_name = "URL")]
    url: Vec<String>,
    #[arg(long, default_value_t = 7)]
    seed: u64,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let data = folder.path().join("data");
    let data = data.to_str().ok_or("the temporary folder has no name")?;
    let (commands, seed) = (arguments.commands.to_string(), arguments.seed.to_string());
    run_outcry(&["simulate", "--data", data, "--commands", &commands, "--seed", &seed])?;
    print(&format!("{commands} commands of a random market, {}", machine::describe()));
    print("database      orders/s     rows/s  orders/s of CPU  others' share");
    let file = format!("sqlite:{}", folder.path().join("report.db").display());
    for url in std::iter::once(&file).chain(&arguments.url) {
        print(&measure(data, url)?);
    }
    Ok(())
}

fn measure(data: &str, url: &str) -> Result<String> {
    let (load, began, cpu) =
        (machine::Load::begin(), Instant::now(), machine::cpu_time_of_children());
    let log = run_outcry(&["run", "report", "--data", data, "--url", url])?;
    let (took, cpu) = (began.elapsed(), machine::cpu_time_of_children().saturating_sub(cpu));
    let rows =
        log.rsplit_once(" rows are new").and_then(|it| it.0.rsplit(' ').next()?.parse().ok());
    let rows = rows.ok_or_else(|| format!("the reporter does not say what it wrote: {log}"))?;
    let mut orders = 0;
    let target = Target::parse(url, std::path::Path::new(data), None)?;
    target.read(&tables::ORDERS, &mut |_| orders += 1)?;
    let name = if url.starts_with("sqlite:") { "SQLite" } else { "PostgreSQL" };
    let others = load.of_others().map_or("unknown".to_owned(), |it| format!("{:.0} %", it * 100.0));
    Ok(format!(
        "{name:<12} {:>9} {:>10} {:>16}  {others}",
        per_second(orders, took),
        per_second(rows, took),
        per_second(orders, cpu),
    ))
}

/// Runs a command to its end, and returns its log.
fn run_outcry(arguments: &[&str]) -> Result<String> {
    let output = outcry(None)?.args(arguments).env_remove("RUST_LOG").output()?;
    let log = String::from_utf8_lossy(&output.stderr).into_owned();
    if output.status.success() { Ok(log) } else { Err(log.trim_end().into()) }
}

//! `bench day`: a trading day's average rate on 100 symbols, with a peak every ten minutes, against a server with its
//! default settings and retention. Then the server is killed and restarted. The benchmark fails unless the stated
//! orders were executed, and the restarted server has the balances of the log.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use clap::Args;
use load::{
    LoadOptions, LoadReport, PausedTime, Pauses, Peaks, Percentiles, Progress, run as run_load,
};
use node::offline::Folder;
use node::venue::VenueState;
use protocol::text::grouped;
use sdk::{Credentials, Rest};

use crate::peak::{check_all_accepted, check_mix};
use crate::server::Server;
use crate::{Result, machine};

const MINUTE: Duration = Duration::from_secs(60);
const PEAK_INTERVAL: Duration = Duration::from_secs(600);
const PEAK_LENGTH: Duration = Duration::from_secs(30);
/// A peak begins with the ninth minute of its ten, so that a backlog has 90 s to drain before a run ends.
const FIRST_PEAK: Duration = Duration::from_secs(480);
const CONNECTIONS: usize = 8;
const HEAP_SAMPLE_INTERVAL: Duration = Duration::from_millis(100);
/// The threads that have a column of their own.
const THREADS: [&str; 4] = ["orders", "views", "node", "snapshot"];

#[derive(Debug, Args)]
pub struct Arguments {
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=1_440))]
    minutes: u32,
    /// Orders per second between the peaks; cancels count too
    #[arg(long, default_value_t = 43_000, value_parser = clap::value_parser!(u64).range(1_000..))]
    rate: u64,
    /// Orders per second during a peak
    #[arg(long, default_value_t = 215_000, value_parser = clap::value_parser!(u64).range(1_000..))]
    peak_rate: u64,
    #[arg(long, default_value_t = 100)]
    symbols: usize,
    /// The value of `limits.retention_bytes_max`
    #[arg(long, default_value_t = 4 << 30, value_parser = clap::value_parser!(u64).range(1..))]
    retention_bytes: u64,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long, value_name = "BINARY")]
    pub program: Option<PathBuf>,
    /// A setting of the server
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
}

/// The client's figures at the end of a minute.
struct Minute {
    responses: u64,
    latency: Percentiles,
    pauses: Option<Pauses>,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let &Arguments { minutes, rate, peak_rate, symbols, retention_bytes, .. } = arguments;
    print(&machine::describe());
    print(&format!(
        "{minutes} minutes on {symbols} symbols: {} orders/s, and {} for {} s every ten minutes; \
         {CONNECTIONS} batching connections in JSON; retention of {} MiB",
        grouped(rate),
        grouped(peak_rate),
        PEAK_LENGTH.as_secs(),
        retention_bytes >> 20,
    ));
    let retention = format!("limits.retention_bytes_max={retention_bytes}");
    let mut settings = vec![retention.as_str()];
    settings.extend(arguments.set.iter().map(String::as_str));
    let mut server =
        Server::with_symbols(symbols, arguments.program.as_deref(), "sync", &settings)?;
    let (credentials, load_symbols) = server.accounts(CONNECTIONS)?;
    let load = LoadOptions {
        rate,
        peaks: Some(Peaks {
            rate: peak_rate,
            first: FIRST_PEAK,
            interval: PEAK_INTERVAL,
            length: PEAK_LENGTH,
        }),
        connections: CONNECTIONS,
        warm_up: Duration::ZERO,
        // The last minute is reported when the next one begins.
        duration: MINUTE * minutes + Duration::from_millis(100),
        latency_interval: Some(MINUTE),
        cancel_at_end: false,
        watches_pauses: true,
        ..LoadOptions::new(server.ws(), credentials.clone(), load_symbols)
    };
    let report = run_minutes(&server, load, print)?;
    check_workload(&report, arguments, print)?;

    server.kill();
    let began = Instant::now();
    server.restart()?;
    print(&format!("restart after a kill: ready in {:.2} s", began.elapsed().as_secs_f64()));
    let count = check_balances(&server, &credentials)?;
    print(&format!("all {count} balances equal those that a replay of the log gives"));
    Ok(())
}

/// Sends the load from another thread, and prints a row for each minute and one for the whole run.
fn run_minutes(
    server: &Server,
    load: LoadOptions,
    print: &mut dyn FnMut(&str),
) -> Result<LoadReport> {
    let (sender, minutes) = mpsc::channel();
    let on_progress = move |progress: &Progress| {
        if let Some(latency) = progress.interval_latency {
            let pauses = progress.interval_pauses;
            // If nobody receives it, the benchmark has failed already.
            let _ = sender.send(Minute { responses: progress.responses, latency, pauses });
        }
    };
    let start = server.cpu_by_thread()?;
    let client = thread::spawn(move || run_load(load, on_progress, &AtomicBool::new(false)));
    let columns = ["p50", "p99", "max", "paused", "p50", "p99", "max", "heap", "disk"];
    let columns = columns.map(|name| format!("{name:>9}")).concat();
    let threads = THREADS.map(|name| format!("{name:>9}")).concat();
    print(&format!(
        "\n{:<19}{:^27}{:^36}{:^18}{:^45}",
        "",
        "latency, ms",
        "pauses, and latency outside, ms",
        "largest, MiB",
        "server CPU per order, us"
    ));
    print(&format!("{:<8}{:>11}{columns}{threads}{:>9}", "minute", "orders/s", "all"));
    let mut before = (0, start.clone());
    let mut largest = Sizes::default();
    let mut largest_of_all = Sizes::default();
    let mut number = 0;
    for sample in 0u64.. {
        largest.heap = largest.heap.max(server.heap_bytes());
        // Listing the folder takes longer, and it changes slowly.
        if sample % 10 == 0 {
            largest.disk = largest.disk.max(folder_bytes(&server.path("data")));
        }
        let Minute { responses, latency, pauses } = match minutes.recv_timeout(HEAP_SAMPLE_INTERVAL)
        {
            Ok(minute) => minute,
            Err(RecvTimeoutError::Timeout) => continue,
            Err(RecvTimeoutError::Disconnected) => break,
        };
        number += 1;
        let cpu = server.cpu_by_thread()?;
        let orders = responses - before.0;
        let figures = row(orders, MINUTE, &latency, pauses, largest, [&before.1, &cpu]);
        print(&format!("{number:<8}{figures}"));
        largest_of_all.heap = largest_of_all.heap.max(largest.heap);
        largest_of_all.disk = largest_of_all.disk.max(largest.disk);
        largest = Sizes::default();
        before = (responses, cpu);
    }
    let report = client.join().map_err(|_| "the load generator panicked")??;
    let cpu = [&start, &server.cpu_by_thread()?];
    print(&format!(
        "{:<8}{}\n",
        "all",
        row(report.responses, report.measured, &report.latency, report.pauses, largest_of_all, cpu)
    ));
    print(&format!("pauses: {}", PausedTime(report.pauses)));
    Ok(report)
}

/// In bytes.
#[derive(Debug, Clone, Copy, Default)]
struct Sizes {
    heap: u64,
    disk: u64,
}

fn row(
    orders: u64,
    time: Duration,
    latency: &Percentiles,
    pauses: Option<Pauses>,
    largest: Sizes,
    [before, after]: [&BTreeMap<String, Duration>; 2],
) -> String {
    let used = |name: &str| {
        let time_of =
            |times: &BTreeMap<String, Duration>| times.get(name).copied().unwrap_or_default();
        time_of(after).saturating_sub(time_of(before))
    };
    let all = after.keys().map(|name| used(name)).sum();
    let per_order = |time: Duration| format!("{:>9.2}", 1e6 * time.as_secs_f64() / orders as f64);
    let milliseconds = |latency: &Percentiles| {
        if latency.count == 0 {
            return format!("{:>9}", "-").repeat(3);
        }
        let times = [latency.p50_ns, latency.p99_ns, latency.max_ns];
        times.map(|ns| format!("{:>9.2}", ns as f64 / 1e6)).concat()
    };
    let pauses = match pauses {
        Some(Pauses { time, latency_outside }) => {
            format!("{:>9}{}", time.as_millis(), milliseconds(&latency_outside))
        }
        None => format!("{:>9}", "-").repeat(4),
    };
    format!(
        "{:>11}{}{pauses}{:>9}{:>9}{}{}",
        grouped((orders as f64 / time.as_secs_f64()) as u64),
        milliseconds(latency),
        grouped(largest.heap >> 20),
        grouped(largest.disk >> 20),
        THREADS.map(|name| per_order(used(name))).concat(),
        per_order(all),
    )
}

/// The disk space of a folder. Files may be removed while it is listed.
fn folder_bytes(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let bytes_of = |entry: fs::DirEntry| match entry.metadata() {
        Ok(metadata) if metadata.is_dir() => folder_bytes(&entry.path()),
        Ok(metadata) => metadata.blocks() * 512,
        Err(_) => 0,
    };
    entries.map(bytes_of).sum()
}

fn check_workload(
    report: &LoadReport,
    arguments: &Arguments,
    print: &mut dyn FnMut(&str),
) -> Result<()> {
    check_all_accepted(report)?;
    let shares = check_mix(&report.by_symbol, arguments.symbols)?;
    // Orders that became due in the last millisecond may be unsent.
    if report.never_sent > arguments.rate / 1_000 {
        let count = grouped(report.never_sent);
        return Err(format!("the server was too slow: {count} orders were never sent").into());
    }
    print(&format!("{} orders and cancels; on every symbol {shares}", grouped(report.responses)));
    Ok(())
}

/// Compares each account's balances in the API with those of the engine after the last command. Returns their number.
fn check_balances(server: &Server, credentials: &[Credentials]) -> Result<usize> {
    let engine = Folder::open(&server.path("data"))?.latest()?;
    let venue = VenueState::of(&engine);
    let rest = Rest::new(&server.http());
    let mut count = 0;
    for key in credentials {
        let (_, owner) = venue
            .keys
            .iter()
            .find(|(name, _)| name.as_str() == key.key)
            .ok_or("the log lacks a key")?;
        let account = rest.signed(key, "GET", "/api/v3/account", &[])?.success()?;
        let served = account["balances"].as_array().ok_or("a response has no balances")?;
        for asset in venue.assets() {
            let name = venue.asset_name(asset).ok_or("the log lacks an asset")?;
            let (free, locked) = engine.balance(owner.account, asset);
            let found = served.iter().find(|balance| balance["asset"] == name.as_str());
            if found.is_none_or(|found| {
                found["free"] != free.to_string() || found["locked"] != locked.to_string()
            }) {
                return Err(format!(
                    "the log has {free} free and {locked} locked {name}, and the API {found:?}"
                )
                .into());
            }
            count += 1;
        }
    }
    Ok(count)
}

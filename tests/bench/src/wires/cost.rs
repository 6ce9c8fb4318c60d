//! The server's CPU time for an order with each wire, and the time of `outcry itch export`.

use std::path::Path;
use std::process::Stdio;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};
use std::{fs, thread};

use load::{LoadOptions, run as run_load};
use protocol::text::grouped;

use super::compare::{interleaved, median_ratio, verdict};
use super::exchange::FEED_SETTINGS;
use crate::Result;
use crate::gateway_bench::Server;
use crate::measurements::median;
use crate::sandbox::outcry;

const CONNECTIONS: usize = 8;
/// The time that the readers of the log get to finish their work, which counts too.
const SETTLING: Duration = Duration::from_millis(200);
const EXPORT_TARGET: f64 = 1.0;

struct Variant {
    name: &'static str,
    settings: &'static [&'static str],
    /// Returns the URL to which the orders are sent. It may keep files in the folder, which outlasts the server.
    url: fn(&Server, &Path) -> Result<String>,
    /// The highest ratio of its CPU time to that of the first variant.
    target: Option<f64>,
}

const VARIANTS: [Variant; 3] = [
    Variant { name: "plain", settings: &[], url: plain_url, target: None },
    Variant { name: "TLS", settings: &["tls.mode=both"], url: tls_url, target: Some(1.25) },
    Variant { name: "ITCH feed", settings: FEED_SETTINGS, url: plain_url, target: Some(1.1) },
];

fn plain_url(server: &Server, _: &Path) -> Result<String> {
    Ok(server.ws().to_owned())
}

fn tls_url(server: &Server, folder: &Path) -> Result<String> {
    // The clients read every trusted file again, also those of earlier servers.
    let copy = folder.join(format!("{}.pem", fs::read_dir(folder)?.count()));
    fs::copy(server.path("data/tls/ca.pem"), &copy)?;
    tls::client::trust(&copy);
    Ok(server.ws().replacen("ws://", "wss://", 1))
}

pub(super) fn cpu(
    rounds: u64,
    rates: &[u64],
    seconds: u64,
    folder: &Path,
    print: &mut dyn FnMut(&str),
) -> Result<()> {
    print(&format!(
        "server CPU of an order, {CONNECTIONS} connections, medians of {rounds} rounds of {seconds} s"
    ));
    print(
        "It counts all threads, also while they spin. Each run has a new server. The feed has no receiver.",
    );
    for &rate in rates {
        print("");
        print(&format!(
            "{:<22}{:>10}{:>10}",
            format!("{} orders/s", grouped(rate)),
            "orders/s",
            "CPU ns"
        ));
        let mut runs: [(Vec<u64>, Vec<u64>); VARIANTS.len()] = Default::default();
        for (round, at) in interleaved(rounds, VARIANTS.len()) {
            // A process's memory layout makes it a few percent slower or faster, so each run starts a new one.
            let server = Server::start("async", VARIANTS[at].settings)?;
            let run = load(&server, (VARIANTS[at].url)(&server, folder)?, rate, seconds, round)?;
            runs[at].0.push(run.throughput);
            runs[at].1.push(run.cpu.as_nanos() as u64 / run.orders);
        }
        for (Variant { name, target, .. }, (throughputs, cpu_ns)) in VARIANTS.iter().zip(&runs) {
            let ratio = target.map(|target| verdict(median_ratio(cpu_ns, &runs[0].1), target));
            let [throughput, cpu_ns] = [throughputs, cpu_ns].map(|it| grouped(median(it)));
            print(
                format!("{name:<22}{throughput:>10}{cpu_ns:>10}   {}", ratio.unwrap_or_default())
                    .trim_end(),
            );
        }
    }
    Ok(())
}

struct Run {
    /// The orders and cancels that got a response; at least 1.
    orders: u64,
    throughput: u64,
    cpu: Duration,
}

/// Errors: the load was not executed, so its CPU time would mean nothing.
fn load(server: &Server, url: String, rate: u64, seconds: u64, seed: u64) -> Result<Run> {
    let (credentials, symbols) = server.accounts(CONNECTIONS)?;
    let options = LoadOptions {
        rate,
        seed,
        connections: CONNECTIONS,
        duration: Duration::from_secs(seconds),
        warm_up: Duration::ZERO,
        ..LoadOptions::new(url, credentials, symbols)
    };
    let before = server.cpu_of_threads(None)?;
    let report = run_load(options, |_| {}, &AtomicBool::new(false))?;
    thread::sleep(SETTLING);
    let cpu = server.cpu_of_threads(None)?.saturating_sub(before);
    if report.missing_responses > 0 || report.rejected_total() * 4 >= report.responses {
        return Err(format!("the load was not executed:\n{report}").into());
    }
    Ok(Run { orders: report.responses, throughput: report.throughput, cpu })
}

pub(super) fn export(
    rounds: u64,
    rates: &[u64],
    seconds: u64,
    print: &mut dyn FnMut(&str),
) -> Result<()> {
    let mut server = Server::start("async", &[])?;
    let rate = rates.iter().copied().max().unwrap_or(1);
    let orders = load(&server, server.ws().to_owned(), rate, seconds, 1)?.orders;
    server.kill();
    print(&format!("a log of {} orders and cancels, medians of {rounds} rounds", grouped(orders)));
    let [data, into] = ["data", "export"].map(|name| server.path(name).display().to_string());
    let commands: [&[&str]; 2] =
        [&["replay", &data, "--quiet"], &["itch", "export", &data, "--into", &into]];
    let mut times_us: [Vec<u64>; 2] = Default::default();
    for (_, at) in interleaved(rounds, commands.len()) {
        let mut command = outcry(None)?;
        let began = Instant::now();
        let output = command.args(commands[at]).stdout(Stdio::null()).output()?;
        times_us[at].push(began.elapsed().as_micros() as u64);
        if !output.status.success() {
            return Err(format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)).into());
        }
        if at == 1 {
            // The shortest message about an order has 21 bytes, and most commands have one.
            let sizes = fs::read_dir(&into)?.map(|file| Ok(file?.metadata()?.len()));
            if sizes.sum::<Result<u64>>()? < orders * 10 {
                return Err("the exported files lack orders".into());
            }
            fs::remove_dir_all(&into)?;
        }
    }
    let [replay_ms, export_ms] = times_us.each_ref().map(|it| grouped(median(it) / 1_000));
    let ratio = verdict(median_ratio(&times_us[1], &times_us[0]), EXPORT_TARGET);
    print(&format!("outcry replay --quiet {replay_ms:>8} ms"));
    print(&format!("outcry itch export    {export_ms:>8} ms   {ratio}"));
    Ok(())
}

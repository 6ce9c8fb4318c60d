//! Benchmark of a backtest on one-minute candles: log size and CPU time for each candle, and memory at the end. The
//! bot has three resting orders, and the clock runs either in one request or in one for each candle. A second
//! bot compares `--skip-idle` with lockstep.

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use drill::Venue;
use protocol::random::Random;
use sdk::Rest;
use serde_json::{Value, json};

use crate::measurements::median;
use crate::sandbox::{Sandbox, outcry};
use crate::{Result, machine};

const TOKEN: &str = "the-token-of-the-backtest-bench";
const START_MS: u64 = 1_704_067_200_000;
const MINUTE_MS: u64 = 60_000;
const TIMEOUT: Duration = Duration::from_secs(3_600);
/// Older builds close a connection that waits for the clock.
const CANDLES_PER_RUN_MAX: u64 = 20_000;

#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Candles of the file; memory is also measured with ten times as many
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(1..))]
    candles: u64,
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..))]
    rounds: u64,
    /// Another build of `outcry`, whose rounds alternate with those of this one
    #[arg(long, value_name = "BINARY")]
    pub against: Option<PathBuf>,
}

struct Measured {
    log_bytes: u64,
    /// Includes the start, which reads the file.
    cpu_ns: u64,
    elapsed_ns: u64,
    memory_mib: u64,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let Arguments { candles, rounds, .. } = *arguments;
    print(&machine::describe());
    print(&format!(
        "\n{:<44}{:>12}{:>12}{:>12}{:>12}",
        "for each candle", "log bytes", "CPU us", "elapsed us", "memory MiB"
    ));
    let programs: Vec<_> =
        [None].into_iter().chain(arguments.against.as_deref().map(Some)).collect();
    for (name, step) in [("one run", CANDLES_PER_RUN_MAX), ("a run for each candle", 1)] {
        let mut all: Vec<Vec<Measured>> = programs.iter().map(|_| Vec::new()).collect();
        for _ in 0..rounds {
            for (program, measured) in programs.iter().zip(&mut all) {
                measured.push(measure(*program, candles, step)?);
            }
        }
        for (program, measured) in programs.iter().zip(&all) {
            print(&row(
                &format!("{name}, {}", program.map_or("this build", |_| "the other")),
                measured,
            ));
        }
    }
    let large = measure(None, 10 * candles, CANDLES_PER_RUN_MAX)?;
    print(&row("one run, ten times the file, this build", &[large]));
    compare_modes(arguments, print)
}

/// Runs a Python bot under `outcry backtest`, sleeping and in lockstep.
fn compare_modes(
    &Arguments { candles, rounds, .. }: &Arguments,
    print: &mut dyn FnMut(&str),
) -> Result<()> {
    let sandbox = Sandbox::new(None, "")?;
    let file = sandbox.path("BTCUSDT-1m-2024-01.csv");
    fs::write(&file, klines(candles + 1)?)?;
    let (mut cpu_us, mut fills) = ([Vec::new(), Vec::new()], None);
    for _ in 0..rounds {
        for (mode, cpu_us) in ["--lockstep", "--skip-idle"].into_iter().zip(&mut cpu_us) {
            let (mut command, before) = (outcry(None)?, machine::cpu_time_of_children());
            command.arg("backtest").arg(&file).args([
                mode,
                "--json=-",
                "--funds=USDT=100000000",
                "--",
            ]);
            let output = command
                .args([
                    "python3",
                    "-c",
                    include_str!("sleeping_bot.py"),
                    mode,
                    &candles.to_string(),
                ])
                .output()?;
            cpu_us.push((machine::cpu_time_of_children() - before).as_micros() as u64 / candles);
            let result: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            let expected = fills.get_or_insert_with(|| result["fillList"].clone());
            if !output.status.success() || result["fills"] == 0 || result["fillList"] != *expected {
                let printed = String::from_utf8_lossy(&output.stderr);
                return Err(
                    format!("{mode} failed, or had no fills or other fills: {printed}").into()
                );
            }
        }
    }
    let [lockstep, sleeping] = cpu_us.map(|it| median(&it));
    let ratio = sleeping as f64 / lockstep as f64;
    print("\nCPU us for each candle of a Python bot and the exchange together, with equal fills");
    print(&format!("lockstep {lockstep}, sleeping with --skip-idle {sleeping}, ratio {ratio:.2}"));
    Ok(())
}

fn row(name: &str, rounds: &[Measured]) -> String {
    let of = |value: fn(&Measured) -> u64| median(&rounds.iter().map(value).collect::<Vec<_>>());
    let us = |ns: u64| format!("{}.{}", ns / 1_000, ns % 1_000 / 100);
    let (cpu, elapsed) = (us(of(|it| it.cpu_ns)), us(of(|it| it.elapsed_ns)));
    format!(
        "{name:<44}{:>12}{cpu:>12}{elapsed:>12}{:>12}",
        of(|it| it.log_bytes),
        of(|it| it.memory_mib)
    )
}

/// A random walk between 40,000 and 80,000, in the layout of Binance's klines.
fn klines(count: u64) -> Result<String> {
    let (mut random, mut price, mut text) = (Random::new(1), 6_000_000u64, String::new());
    for time in (0..count).map(|minute| START_MS + minute * MINUTE_MS) {
        let mut prices = [price; 4];
        for _ in 0..60 {
            price = (price + random.below(2_001) - 1_000).clamp(4_000_000, 8_000_000);
            prices = [prices[0], prices[1].max(price), prices[2].min(price), price];
        }
        let prices = prices.map(|it| format!("{}.{:02}000000", it / 100, it % 100)).join(",");
        let (volume, close) = (random.between(10_000, 99_999), time + MINUTE_MS - 1);
        writeln!(text, "{time},{prices},30.{volume}000,{close},0,100,14.{volume}000,0,0")?;
    }
    Ok(text)
}

fn measure(program: Option<&Path>, candles: u64, step: u64) -> Result<Measured> {
    let configuration = format!("rate_limits = false\n[admin]\ntoken = \"{TOKEN}\"\n");
    let sandbox = Sandbox::new(program.map(Path::to_owned), &configuration)?;
    let file = sandbox.path("BTCUSDT-1m-2024-01.csv");
    fs::write(&file, klines(candles + 1)?)?;
    let began = Instant::now();
    let server = sandbox.start(&["serve", "--lockstep", "--market", &file.to_string_lossy()])?;
    let http = server.http()?;
    let bot = Venue::new(http, "", TOKEN).account("bot", &["BTC".to_owned(), "USDT".to_owned()])?;
    for (side, price) in [("BUY", "30000"), ("BUY", "31000"), ("SELL", "90000")] {
        let order = [
            ("symbol", "BTCUSDT"),
            ("type", "LIMIT_MAKER"),
            ("quantity", "1"),
            ("side", side),
            ("price", price),
            ("timestamp", &START_MS.to_string()),
            ("recvWindow", "60000"),
        ];
        Rest::new(http).signed(&bot, "POST", "/api/v3/order", &order)?.success()?;
    }
    let admin = Rest::new(http).with_token(TOKEN).with_timeout(TIMEOUT);
    let before = log_bytes(&admin)?;
    for played in (0..candles).step_by(step as usize) {
        let until = START_MS + candles.min(played + step) * MINUTE_MS;
        admin.admin("POST", "clock", &json!({ "action": "run", "until": until }))?.success()?;
    }
    let each = |time: Duration| time.as_nanos() as u64 / candles;
    Ok(Measured {
        elapsed_ns: each(began.elapsed()),
        cpu_ns: each(machine::cpu_time(server.id())),
        log_bytes: (log_bytes(&admin)? - before) / candles,
        memory_mib: anonymous_memory_mib(server.id())?,
    })
}

/// Returns the size of both logs.
fn log_bytes(admin: &Rest) -> Result<u64> {
    let metrics = admin.get("/metrics")?.text();
    let position = |stage: &str| {
        let line = metrics.lines().find(|it| {
            it.contains("log_bytes_total") && it.contains(stage) && !it.starts_with('#')
        });
        line.and_then(|it| it.rsplit(' ').next()?.trim_end_matches(".0").parse::<u64>().ok())
            .ok_or("no size of the log")
    };
    Ok(position("appended")? + position("published")?)
}

/// Mapped log files are left out: the system takes their pages back when it needs them.
fn anonymous_memory_mib(process: u32) -> Result<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status"))?;
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"));
    Ok(line.and_then(|it| it.split_whitespace().next()?.parse::<u64>().ok()).ok_or("no RssAnon")?
        / 1_024)
}

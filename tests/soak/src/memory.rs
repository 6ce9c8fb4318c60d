//! `soak memory`: a demo with much more traffic than its bots make, and a clock that gains an hour in each round. Its
//! memory must level off.

use std::collections::HashMap;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use drill::FakeClock;
use sdk::{Credentials, Process, Rest, Socket, unix_ms};
use serde_json::Value;

const TIMEOUT: Duration = Duration::from_secs(60);
const LOAD: &str = "load --connections 1 --rate 10000 --seconds 4 --warm-up 0 --env";
const STREAMS: &str = "/stream?streams=btcusdt@depth/btcusdt@kline_1m/!miniTicker@arr";
const FUTURES_ORDERS: usize = 400;
const ROUNDS_PER_SNAPSHOT: usize = 6;
/// The histories of a demo are full after a third of this.
const COMMANDS_MIN: u64 = 4_000_000;
/// The growth from the second to the last third of a run that counts as level.
const GROWTH_PERCENT_MAX: u64 = 5;

pub(crate) fn run(program: &Path, length: Duration, interrupted: &AtomicBool) -> Result<bool> {
    let folder = tempfile::tempdir()?;
    let (data, clock) = (
        folder.path().join("demo"),
        FakeClock::new(&FakeClock::library()?, &folder.path().join("time"))?,
    );
    let command = |words: &str, path: &Path| {
        let mut command = Command::new(program);
        command.args(words.split(' ')).arg(path).envs(clock.environment());
        command
    };
    let mut serve =
        command("serve --demo --listen 127.0.0.1:0 --set server.rate_limits=false --data", &data);
    let mut server = Process::serve(&mut serve, &folder.path().join("log"))?;
    server.wait_until_ready(TIMEOUT)?;
    let has_clock = platform::faketime::is_loaded_in(server.id());
    if !has_clock {
        println!("left out: the faster clock, which needs a dynamically linked binary");
    }
    let env = fs::read_to_string(data.join("demo.env"))?;
    let env: HashMap<&str, &str> = env.lines().filter_map(|it| it.split_once('=')).collect();
    let rest = Rest::new(env["BASE_HTTP"]).with_token(env["ADMIN_TOKEN"]);
    let (began, mut samples, mut commands) = (Instant::now(), Vec::new(), 0);
    println!("round   commands  heap MB  peak MB");
    while began.elapsed() < length || commands < COMMANDS_MIN {
        ensure!(!interrupted.load(Ordering::Acquire), "interrupted");
        let round = samples.len();
        let hours = if has_clock { round } else { 0 };
        if has_clock {
            clock.set(hours as i64 * 3_600)?;
            thread::sleep(FakeClock::DELAY);
        }
        let _subscriber = Socket::open(env["BASE_WS"], STREAMS, TIMEOUT)?;
        let load = command(LOAD, &data.join("demo.env")).output()?;
        // Status 1: a busy machine could not hold the rate.
        ensure!(
            matches!(load.status.code(), Some(0 | 1)),
            "{}",
            String::from_utf8_lossy(&load.stderr)
        );
        trade_futures(&rest, &env, hours as u64 * 3_600_000)?;
        samples.push(megabytes(&server, "RssAnon:")?);
        if round % ROUNDS_PER_SNAPSHOT == 0 {
            commands = rest.admin("GET", "state", &Value::Null)?.success()?["sequence"]
                .as_u64()
                .context("no sequence")?;
            println!(
                "{round:>5} {commands:>10} {:>8} {:>8}",
                samples[round],
                megabytes(&server, "VmHWM:")?
            );
            rest.admin("POST", "snapshot", &Value::Null)?.success()?;
        }
    }
    server.stop(TIMEOUT);
    let third = samples.len() / 3;
    let [middle, last] = [1, 2].map(|it| median(&mut samples[it * third..][..third]));
    let is_level = last * 100 <= middle * (100 + GROWTH_PERCENT_MAX);
    println!(
        "{}: the median was {middle} MB in the second third, and {last} MB in the last",
        if is_level { "passed" } else { "FAILED" }
    );
    Ok(is_level)
}

/// Opens and closes positions between the two accounts, with a new connection for each order.
fn trade_futures(rest: &Rest, env: &HashMap<&str, &str>, ahead_ms: u64) -> Result<()> {
    let [a, b] = [("KEY_A", "SECRET_A"), ("KEY_B", "SECRET_B")]
        .map(|it| Credentials::new(env[it.0], env[it.1]));
    for (key, side) in [(&a, "BUY"), (&b, "SELL"), (&a, "SELL"), (&b, "BUY")]
        .into_iter()
        .cycle()
        .take(FUTURES_ORDERS)
    {
        let time = (unix_ms() + ahead_ms).to_string();
        let order = [
            ("symbol", "LTCUSDT"),
            ("side", side),
            ("type", "LIMIT"),
            ("timeInForce", "GTC"),
            ("quantity", "0.3"),
            ("price", "100"),
            ("timestamp", &time),
        ];
        rest.signed(key, "POST", "/fapi/v1/order", &order)?.success()?;
    }
    Ok(())
}

fn megabytes(process: &Process, field: &str) -> Result<u64> {
    let status = fs::read_to_string(format!("/proc/{}/status", process.id()))?;
    let kibibytes = status
        .lines()
        .find_map(|it| it.strip_prefix(field)?.split_whitespace().next()?.parse::<u64>().ok());
    Ok(kibibytes.with_context(|| format!("the demo has ended: {}", process.output()))? * 1_024
        / 1_000_000)
}

fn median(samples: &mut [u64]) -> u64 {
    samples.sort_unstable();
    samples[samples.len() / 2]
}

//! Benchmark of a BTCUSDT recording through feed, mirror, engine, event log and the gateway's views. It runs
//! at full speed, compared with the feed alone, and at the recorded speed to measure the delay.

use std::path::PathBuf;
use std::time::Instant;

use clap::Args;
use protocol::text::grouped;
use recordings::Recording;
use sdk::Rest;

use crate::measurements::median;
use crate::sandbox::{Process, Sandbox};
use crate::{Result, machine};

const RECORDING: &str = "binance-hftbacktest/spot_btcusdt_20240808.gz";
const CONFIGURATION: &str = "[admin]\ntoken = \"bench\"\n";
const DAY_MS: u64 = 86_400_000;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Of BTCUSDT, at most a day; by default one in OUTCRY_CAPTURES
    #[arg(long, value_name = "FILE")]
    recording: Option<PathBuf>,
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..))]
    rounds: u8,
    /// How long it is played at its own speed
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=25))]
    seconds: u64,
    /// A setting of the exchanges
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long)]
    program: Option<PathBuf>,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let file = arguments
        .recording
        .clone()
        .unwrap_or_else(|| test_support::recordings_folder().join(RECORDING));
    let recording = Recording::open(std::slice::from_ref(&file), &recordings::Options::default())?;
    let played = ["--market", file.to_str().ok_or("the name is no text")?, "--lockstep"];
    print(&machine::describe());
    let (mut feed_only, mut full_path, mut counts) = (Vec::new(), Vec::new(), [0; 3]);
    for _ in 0..arguments.rounds {
        let (began, mut changes) = (Instant::now(), 0);
        for step in recording.updates(recording.start())? {
            changes += step?.changes.len() as u64;
        }
        feed_only.push(began.elapsed().as_micros() as u64);
        let (exchange, began) = (Exchange::start(arguments, &played)?, Instant::now());
        let messages = exchange.run_for(DAY_MS, "max")?;
        full_path.push(began.elapsed().as_micros() as u64);
        counts = [messages, number(&exchange.fidelity()?, "updates")?, changes];
    }
    print(&row("a second", ["messages", "book updates", "levels, trades"]));
    for (name, times) in [("the feed alone", feed_only), ("the whole way", full_path)] {
        print(&row(name, counts.map(|count| grouped(count * 1_000_000 / median(&times).max(1)))));
    }
    delays(arguments, &played, print)
}

/// Messages per second of the default recording at full speed, in one run of the given build of `outcry`.
pub(crate) fn full_speed(program: Option<PathBuf>) -> Result<u64> {
    let file = test_support::recordings_folder().join(RECORDING);
    let played = ["--market", file.to_str().ok_or("the name is no text")?, "--lockstep"];
    let arguments = Arguments { recording: None, rounds: 1, seconds: 1, set: Vec::new(), program };
    let (exchange, began) = (Exchange::start(&arguments, &played)?, Instant::now());
    let messages = exchange.run_for(DAY_MS, "max")?;
    let took_us = began.elapsed().as_micros() as u64;
    exchange.fidelity()?;
    Ok(messages * 1_000_000 / took_us.max(1))
}

/// Measures the delay of the recording itself, and of a second exchange that mirrors the first by WebSocket.
fn delays(arguments: &Arguments, played: &[&str], print: &mut dyn FnMut(&str)) -> Result<()> {
    print(&row("receipt to book at 1x, us", ["p50", "p90", "p99"]));
    for (name, is_live) in [("--market", false), ("--mirror of that", true)] {
        let source = Exchange::start(arguments, played)?;
        let rest = format!("feed.rest_urls=binance={}", source.process.http()?);
        let ws = rest.replace("rest_", "ws_").replace("http:", "ws:");
        let live = ["--mirror", "binance:BTCUSDT", "--set", &rest, "--set", &ws];
        let mirror = is_live.then(|| Exchange::start(arguments, &live)).transpose()?;
        source.run_for(arguments.seconds * 1_000, "1")?;
        let response = mirror.as_ref().unwrap_or(&source).fidelity()?;
        let [p50, p90, p99] = ["p50", "p90", "p99"].map(|name| number(&response, name));
        print(&row(name, [p50?, p90?, p99?].map(|ns| ns / 1_000)));
    }
    Ok(())
}

fn row(name: &str, [first, second, third]: [impl std::fmt::Display; 3]) -> String {
    format!("{name:<26}{first:>16}{second:>16}{third:>16}")
}

struct Exchange {
    process: Process,
    _sandbox: Sandbox,
}

impl Exchange {
    fn start(arguments: &Arguments, options: &[&str]) -> Result<Exchange> {
        let sandbox = Sandbox::new(arguments.program.clone(), CONFIGURATION)?;
        let mut words = [&["serve"], options].concat();
        words.extend(arguments.set.iter().flat_map(|setting| ["--set", setting]));
        Ok(Exchange { process: sandbox.start(&words)?, _sandbox: sandbox })
    }

    fn request(&self, method: &str, path: &str, body: &str) -> Result<String> {
        let rest = Rest::new(self.process.http()?).with_token("bench");
        Ok(rest.request(method, path, &[], body)?.text())
    }

    /// Returns the number of messages played.
    fn run_for(&self, span_ms: u64, speed: &str) -> Result<u64> {
        let body = format!(r#"{{"action":"run","for":{span_ms},"speed":"{speed}"}}"#);
        number(&self.request("POST", "/admin/v1/clock", &body)?, "played")
    }

    /// Returns the mirror's status. Fails unless its book equaled the source's after every update.
    fn fidelity(&self) -> Result<String> {
        let response = self.request("GET", "/feed/v1/mirror?symbol=BTCUSDT", "")?;
        let is_true = number(&response, "updates")?.max(1) == number(&response, "equalUpdates")?;
        if is_true { Ok(response) } else { Err(format!("the mirror is wrong: {response}").into()) }
    }
}

fn number(json: &str, name: &str) -> Result<u64> {
    let rest = json.split_once(&format!("\"{name}\":")).map(|it| it.1);
    let number = rest.and_then(|rest| rest.split([',', '}']).next()?.parse().ok());
    Ok(number.ok_or_else(|| format!("no {name} in {json}"))?)
}

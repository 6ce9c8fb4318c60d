//! Benchmark of the overhead of latency tracing: two servers alternate under the same load, one with tracing.

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use clap::Args;
use load::{LoadOptions, LoadSymbol, run as run_load};
use sdk::Credentials;

use crate::gateway_bench::Server;
use crate::{Result, machine};

#[derive(Debug, Args)]
pub struct Arguments {
    /// Runs at each rate, each of a new server
    #[arg(long, default_value_t = 15)]
    rounds: usize,
    /// Orders a second; the highest is more than the exchange can do
    #[arg(long = "rate", default_values_t = [40_000, 200_000])]
    rates: Vec<u64>,
    /// How long each run is measured
    #[arg(long, default_value_t = 4)]
    seconds: u64,
}

/// One of the two servers, with its accounts and symbols.
struct Side {
    server: Server,
    credentials: Vec<Credentials>,
    symbols: Vec<LoadSymbol>,
}

/// Responses per second, nanoseconds of server CPU per order, p50 and p99.
type Run = [u64; 4];

impl Side {
    fn start(measures: bool) -> Result<Side> {
        let setting = format!("latency.measure={measures}");
        let server = Server::start("async", &[&setting])?;
        let (credentials, symbols) = server.accounts(8)?;
        Ok(Side { server, credentials, symbols })
    }

    fn run(&self, rate: u64, seconds: u64, seed: u64) -> Result<Run> {
        let (credentials, symbols) = (self.credentials.clone(), self.symbols.clone());
        let load = LoadOptions {
            rate,
            seed,
            duration: Duration::from_secs(seconds),
            warm_up: Duration::from_secs(1),
            ..LoadOptions::new(self.server.ws().to_owned(), credentials, symbols)
        };
        let before = self.server.cpu();
        let report = run_load(load, |_| {}, &AtomicBool::new(false))?;
        let cpu = self.server.cpu().saturating_sub(before).as_nanos() as u64;
        // The CPU time includes the warm-up, so the order count does too.
        let orders = report.throughput * (seconds + 1);
        let latency = report.latency;
        Ok([report.throughput, cpu / orders.max(1), latency.p50_ns, latency.p99_ns])
    }
}

/// Runs both servers alternately. Each goes first in every other round.
pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let Arguments { rounds, rates, seconds } = arguments;
    print(&machine::describe());
    for rate in rates {
        print("");
        print(&format!("{rate} orders/s for {seconds} s, defaults (async), 8 connections"));
        print(&format!(
            "{:<18}{:>12}{:>12}{:>12}{:>12}",
            "", "answered/s", "server us", "p50 us", "p99 us"
        ));
        let mut runs: [Vec<Run>; 2] = Default::default();
        for round in 0..*rounds {
            for run_index in 0..2 {
                let at = (round + run_index) % 2;
                // A process's memory layout makes it a few percent slower or faster, so each run starts a new one.
                let side = Side::start(at == 0)?;
                let run = side.run(*rate, *seconds, rate + round as u64)?;
                let name = if at == 0 { "measured" } else { "not measured" };
                print(&row(&format!("{} {name}", round + 1), &run));
                runs[at].push(run);
            }
        }
        let [measured, bare] = &runs;
        print(&row("median measured", &medians(measured)));
        print(&row("median not", &medians(bare)));
        // The machine's speed drifts, so each run is compared with its neighbour.
        let ratios: Vec<Run> = measured
            .iter()
            .zip(bare)
            .map(|(measured, bare)| {
                std::array::from_fn(|at| measured[at] * 100_000 / bare[at].max(1))
            })
            .collect();
        let [throughput, cpu, ..] = medians(&ratios).map(|it| it as f64 / 1_000.0);
        print(&format!("median of pairs, %{throughput:>12.1}{cpu:>12.1}"));
    }
    Ok(())
}

fn medians(runs: &[Run]) -> Run {
    std::array::from_fn(|at| {
        let mut values: Vec<u64> = runs.iter().map(|run| run[at]).collect();
        values.sort_unstable();
        values.get(values.len() / 2).copied().unwrap_or(0)
    })
}

fn row(name: &str, [throughput, cpu, p50, p99]: &Run) -> String {
    let us = |ns: &u64| format!("{}.{:02}", ns / 1_000, ns % 1_000 / 10);
    format!("{name:<18}{throughput:>12}{:>12}{:>12}{:>12}", us(cpu), us(p50), us(p99))
}

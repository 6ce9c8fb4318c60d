//! `cargo xtask bench …`: one command for each part of docs/reference/benchmarks.md.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a tool talks to its terminal")]

use std::path::PathBuf;
use std::process::ExitCode;

use bench::gateway_bench::{self, Part};
use bench::workload::{FULL_SIZE, Mix, Workload};
use bench::{
    Result, backtest_bench, cluster_bench, comparison, day, engine_bench, feed_bench,
    futures_bench, measuring_bench, mirror_bench, order, peak, readers, restart_bench, week, wires,
};
use clap::{Parser, ValueEnum};

/// Measures; asserts only that the work was done right.
#[derive(Debug, Parser)]
enum Arguments {
    /// The engine alone on a random market and, beside a naive book, on mixes of operations
    Engine(engine_bench::Arguments),
    /// Orders on a contract beside the same orders on spot, and mark updates
    Futures(futures_bench::Arguments),
    /// Three nodes that share one log, beside one that is alone
    Cluster(cluster_bench::Arguments),
    /// The whole exchange over sockets, beside a bare echo server
    Gateway {
        /// Only these parts
        #[arg(long = "part", value_enum, default_values_t = Part::value_variants().to_vec())]
        parts: Vec<Part>,
        /// Rounds of the latency part, or of a comparison
        #[arg(long, default_value_t = 5)]
        rounds: usize,
        /// Orders of one round
        #[arg(long, default_value_t = 10_000)]
        orders: u64,
        /// How long streams are listened to
        #[arg(long, default_value_t = 10)]
        seconds: u64,
        #[arg(long, default_value_t = 1_000)]
        subscribers: usize,
        #[command(flatten)]
        comparison: comparison::Arguments,
    },
    /// Instructions per order of the whole server, by stage and protocol
    Order(order::Arguments),
    /// The specified peak on 100 symbols, or the highest rate below it that holds
    Peak(peak::Arguments),
    /// A trading day: the average rate with a peak every ten minutes, then a kill and a restart
    Day(day::Arguments),
    /// The end of a trading day that expires many orders of one account
    Close(wires::close::Arguments),
    /// A week of generated stocks on simulated time
    Week(week::Arguments),
    /// The time of an order behind a trade that has many subscribers
    Readers(readers::Arguments),
    /// What it costs to measure latency
    Measuring(measuring_bench::Arguments),
    /// Recorded messages of a venue through parse, book and imbalances
    Feed(feed_bench::Arguments),
    /// From the start of a killed exchange to its first response
    Restart(restart_bench::Arguments),
    /// A recorded market through feed, mirror, engine and event log
    Mirror(mirror_bench::Arguments),
    /// Log size, CPU time and memory of a backtest on candles
    Backtest(backtest_bench::Arguments),
    /// Fairness of multicast and WebSockets, and the cost of TLS and of the ITCH feed
    Wires(wires::Arguments),
    /// The echo server of the gateway bench
    #[command(hide = true)]
    Echo {
        #[arg(long)]
        ready_file: PathBuf,
        /// Exit when standard input closes
        #[arg(long)]
        with_parent: bool,
    },
    /// Writes an operation file
    Operations {
        mix: Mix,
        file: PathBuf,
        #[arg(long, default_value_t = FULL_SIZE)]
        operations: usize,
    },
}

/// The same allocator as `outcry`.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    match run(Arguments::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("bench: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: Arguments) -> Result<()> {
    let print = &mut |line: &str| println!("{line}");
    match arguments {
        Arguments::Engine(arguments) => engine_bench::run(&arguments, Vec::new(), print),
        Arguments::Futures(arguments) => futures_bench::run(&arguments, print),
        Arguments::Cluster(arguments) => cluster_bench::run(&arguments, print),
        Arguments::Close(arguments) => wires::close::run(&arguments, print),
        Arguments::Week(arguments) => week::run(&arguments, print),
        Arguments::Readers(arguments) => readers::run(&arguments, print),
        Arguments::Order(arguments) => order::run(&arguments, print),
        Arguments::Peak(arguments) => peak::run(&arguments, print),
        Arguments::Day(arguments) => day::run(&arguments, print),
        Arguments::Feed(arguments) => feed_bench::run(&arguments, print),
        Arguments::Measuring(arguments) => measuring_bench::run(&arguments, print),
        Arguments::Restart(arguments) => restart_bench::run(&arguments, print),
        Arguments::Backtest(arguments) => backtest_bench::run(&arguments, print),
        Arguments::Wires(arguments) => wires::run(&arguments, print),
        Arguments::Mirror(arguments) => mirror_bench::run(&arguments, print),
        Arguments::Gateway { rounds, comparison, .. } if comparison.against.is_some() => {
            comparison::run(&comparison, rounds, print)
        }
        Arguments::Gateway { parts, rounds, orders, seconds, subscribers, .. } => {
            let options = gateway_bench::Options { parts, rounds, orders, seconds, subscribers };
            gateway_bench::run(&options, print)
        }
        Arguments::Echo { ready_file, with_parent } => {
            gateway_bench::echo(&ready_file, with_parent)
        }
        Arguments::Operations { mix, file, operations } => {
            Ok(std::fs::write(file, Workload::generate(mix, operations).encode())?)
        }
    }
}

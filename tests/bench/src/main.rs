//! `cargo xtask bench …`: one command for each part of docs/reference/benchmarks.md.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a tool talks to its terminal")]

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use bench::workload::{FULL_SIZE, Mix, Workload};
use bench::{
    Result, backtest_bench, builds, cluster_bench, day, engine_bench, futures_bench, latency,
    order, peak, reads, restart_bench, wires,
};
use clap::Parser;
use cli_support::build_profile;

/// Measures; asserts only that the work was done right, and that failovers stay within their budget.
#[derive(Debug, Parser)]
enum Arguments {
    /// The engine alone on a random market and, beside a naive book, on mixes of operations
    Engine(engine_bench::Arguments),
    /// Orders on a contract beside the same orders on spot, and mark updates
    Futures(futures_bench::Arguments),
    /// Three nodes that share one log, beside one that is alone; and the outages of the drills
    Cluster(cluster_bench::Arguments),
    /// The time of a bot's order and trade on the demo, with and without --low-latency, beside echo servers
    Latency(latency::Arguments),
    /// Instructions per order of the whole server, by stage and protocol
    Order(order::Arguments),
    /// The specified peak on 100 symbols, or the highest rate below it that holds
    Peak(peak::Arguments),
    /// A trading day: the average rate with a peak every ten minutes, then a kill and a restart
    Day(day::Arguments),
    /// The end of a trading day that expires many orders of one account
    Close(wires::close::Arguments),
    /// From the start of a killed exchange to its first response
    Restart(restart_bench::Arguments),
    /// Log size, CPU time and memory of a backtest on candles
    Backtest(backtest_bench::Arguments),
    /// Market data and account queries over HTTP and the WebSocket API, and streams to 1,000 subscribers
    Reads(reads::Arguments),
    /// FIX and SBE beside JSON, and AF_XDP beside a UDP socket
    Wires(wires::Arguments),
    /// Writes an operation file
    Operations {
        mix: Mix,
        file: PathBuf,
        #[arg(long, default_value_t = FULL_SIZE)]
        operations: usize,
    },
}

impl Arguments {
    /// The build of `outcry` that the user has named.
    fn program(&self) -> Option<&Path> {
        match self {
            Arguments::Cluster(arguments) => arguments.program.as_deref(),
            Arguments::Latency(arguments) => arguments.program.as_deref(),
            Arguments::Order(arguments) => arguments.program.as_deref(),
            Arguments::Peak(arguments) => arguments.program.as_deref(),
            Arguments::Day(arguments) => arguments.program.as_deref(),
            Arguments::Close(arguments) => arguments.program.as_deref(),
            Arguments::Restart(arguments) => arguments.program.as_deref(),
            Arguments::Backtest(arguments) => arguments.against.as_deref(),
            Arguments::Reads(arguments) => arguments.program.as_deref(),
            Arguments::Engine(_)
            | Arguments::Futures(_)
            | Arguments::Wires(_)
            | Arguments::Operations { .. } => None,
        }
    }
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
    name_development_builds(&arguments, print)?;
    match arguments {
        Arguments::Engine(arguments) => engine_bench::run(&arguments, Vec::new(), print),
        Arguments::Futures(arguments) => futures_bench::run(&arguments, print),
        Arguments::Cluster(arguments) => cluster_bench::run(&arguments, print),
        Arguments::Close(arguments) => wires::close::run(&arguments, print),
        Arguments::Latency(arguments) => latency::run(&arguments, print),
        Arguments::Order(arguments) => order::run(&arguments, print),
        Arguments::Peak(arguments) => peak::run(&arguments, print),
        Arguments::Day(arguments) => day::run(&arguments, print),
        Arguments::Restart(arguments) => restart_bench::run(&arguments, print),
        Arguments::Backtest(arguments) => backtest_bench::run(&arguments, print),
        Arguments::Reads(arguments) => reads::run(&arguments, print),
        Arguments::Wires(arguments) => wires::run(&arguments, print),
        Arguments::Operations { mix, file, operations } => {
            Ok(std::fs::write(file, Workload::generate(mix, operations).encode())?)
        }
    }
}

/// Without `--program`, a benchmark runs the `outcry` beside this executable, which is of the same build.
fn name_development_builds(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let program = arguments.program();
    let depends_on_own_build = match arguments {
        Arguments::Operations { .. } => false,
        // It counts only the instructions of the server.
        Arguments::Order(_) => program.is_none(),
        _ => true,
    };
    if depends_on_own_build && let Some(notice) = build_profile::NOTICE {
        print(&format!("bench: {notice}"));
    }
    if let Some(program) = program
        && let Some(notice) = builds::notice_of(program)?
    {
        print(&format!("{}: {notice}", program.display()));
    }
    Ok(())
}

//! `bench latency`: the manual's table of latencies. It times a bot's orders and trades on the demo, beside servers that only echo.
//!
//! Each run starts a new demo, and trades its quiet symbol with its two ordinary keys, whose requests enter the request
//! log. The setups take turns, so that all see the same state of the machine.

mod client;
mod demo;
mod echo;
mod flow;
mod peer;
mod record;

use std::path::PathBuf;

use clap::Args;
use protocol::text::grouped;

use self::demo::Demo;
use self::flow::Flow;
use self::record::{Record, Summary};
use crate::measurements::median;
use crate::{Result, machine};

#[derive(Debug, Args)]
pub struct Arguments {
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long, value_name = "BINARY")]
    pub program: Option<PathBuf>,
    /// Requests a second; may be repeated
    #[arg(long = "rate", default_values_t = [5_000, 43_000])]
    #[arg(value_parser = clap::value_parser!(u64).range(100..=200_000))]
    rates: Vec<u64>,
    /// The measured time of each run
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=300))]
    seconds: u64,
    /// Runs of each setup at each rate; the table has their medians
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..))]
    rounds: u64,
}

/// A row of the table.
struct Setup {
    name: &'static str,
    server: Server,
}

enum Server {
    Echo { syncs: bool },
    Demo(demo::Mode),
}

const SETUPS: [Setup; 5] = [
    Setup { name: "an echo server that syncs first", server: Server::Echo { syncs: true } },
    Setup { name: "`serve --demo`", server: Server::Demo(demo::Mode::Default) },
    Setup { name: "with `--low-latency`", server: Server::Demo(demo::Mode::LowLatency) },
    Setup { name: "an echo server", server: Server::Echo { syncs: false } },
    Setup {
        name: "with `--low-latency --set log.durability=memory`",
        server: Server::Demo(demo::Mode::InMemory),
    },
];

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let [client_core, .., server_core] = platform::cores::allowed()[..] else {
        return Err("it needs two cores: one for the client, and one for the polling loop".into());
    };
    let mut rows = Vec::new();
    let mut is_real_time = true;
    for &rate in &arguments.rates {
        let flow = Flow { rate, seconds: arguments.seconds };
        let mut runs = SETUPS.map(|_| Vec::new());
        for round in 1..=arguments.rounds {
            for (setup, runs) in SETUPS.iter().zip(&mut runs) {
                let name = format!("{}/s, round {round}, {}", grouped(rate), setup.name);
                let record = measure(setup, flow, arguments, [client_core, server_core]);
                let record = record.map_err(|error| format!("{name}: {error}"))?;
                is_real_time &= record.is_real_time;
                let summaries = record.summaries();
                for (kind, summary) in ["orders", "trades"].iter().zip(summaries.iter().flatten()) {
                    print(&format!("{name}, {kind}: {summary}"));
                }
                runs.push(summaries);
            }
        }
        rows.extend(SETUPS.iter().zip(&runs).map(|(setup, runs)| row(rate, setup, runs)));
    }
    print("");
    print(&conditions(arguments, is_real_time)?);
    print("");
    print("| requests a second | server | order p50 | order p99 | trade p50 | trade p99 |");
    print("|---|---|---|---|---|---|");
    rows.iter().for_each(|row| print(row));
    Ok(())
}

/// Errors: the workload did not run as it should.
fn measure(
    setup: &Setup,
    flow: Flow,
    arguments: &Arguments,
    [client_core, server_core]: [usize; 2],
) -> Result<Record> {
    if [client_core, server_core].into_iter().any(|core| platform::reservations::count(core) > 0) {
        return Err("an exchange with --low-latency is running: stop it".into());
    }
    let mode = match setup.server {
        Server::Echo { syncs } => {
            let log = syncs.then(echo::Log::create).transpose()?;
            return echo::measure(flow, log, client_core, server_core);
        }
        Server::Demo(mode) => mode,
    };
    let demo = Demo::start(arguments.program.as_deref(), mode)?;
    let record = client::run(flow, &demo.market, demo.connect()?, client_core)?;
    demo.check_after(flow.requests())?;
    Ok(record)
}

fn row(rate: u64, setup: &Setup, runs: &[[Option<Summary>; 2]]) -> String {
    let mut row = format!("| {} | {} |", grouped(rate), setup.name);
    for kind in 0..2 {
        let summaries = Vec::from_iter(runs.iter().filter_map(|run| run[kind]));
        let p50 = Vec::from_iter(summaries.iter().map(|summary| summary.p50_us));
        let p99 = Vec::from_iter(summaries.iter().map(|summary| summary.usual_p99_us));
        for values in [p50, p99] {
            row += &if values.is_empty() {
                " |".to_owned()
            } else {
                format!(" {} |", grouped(median(&values)))
            };
        }
    }
    row
}

fn conditions(arguments: &Arguments, is_real_time: bool) -> Result<String> {
    let version =
        crate::sandbox::outcry(arguments.program.as_deref())?.arg("--version").output()?;
    let version = String::from_utf8_lossy(&version.stdout);
    let facts = machine::facts();
    let priority = if is_real_time {
        "real-time priority"
    } else {
        "normal priority (run as root for steadier figures)"
    };
    Ok(format!(
        "{} on {} cores of {}. The client has {priority}.\n\
         Microseconds; medians of {} rounds of {} s. The p99 is that of the median second.",
        version.trim(),
        facts["cores"],
        facts["processor"].as_str().unwrap_or("an unknown processor"),
        arguments.rounds,
        arguments.seconds
    ))
}

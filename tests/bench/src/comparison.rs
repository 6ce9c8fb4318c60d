//! `bench gateway --against BINARY`: compares this build with another one and with a bare WebSocket echo
//! server under the same loads. The runs alternate, each with a new server, so that all see the same machine
//! state.

use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::Duration;

use crate::subscribers::{self, FanoutOptions};
use clap::{Args, ValueEnum};
use load::probe::{self, ProbeOptions};
use load::{LoadOptions, LoadReport, Mix, run as run_load};

use crate::gateway_bench::Server;
use crate::{Result, contest, machine, mirror_bench};

const WARM_UP: Duration = Duration::from_millis(500);
const MEASURED: Duration = Duration::from_secs(2);
const SUBSCRIBERS: usize = 1_000;
/// More than two cores can handle, so the limit on orders in flight sets the pace.
const FULL_RATE: u64 = 1_000_000;
/// Otherwise a snapshot would be taken during some runs and not during others.
const NO_SNAPSHOTS: &str = "log.snapshot_interval_s=0";
/// The error code of a cancel whose order was filled meanwhile.
const CANCEL_RACE: i64 = -2011;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Instead of the parts: compare with this build of `outcry`, and with a bare echo
    #[arg(long, value_name = "BINARY")]
    pub against: Option<PathBuf>,
    /// Compare this build of `outcry` instead of the bench's own
    #[arg(long, value_name = "BINARY", requires = "against")]
    program: Option<PathBuf>,
    /// Compare under these loads only
    #[arg(long = "load", value_enum, requires = "against")]
    loads: Vec<Load>,
    /// A setting of the build that is compared, not of the one in --against
    #[arg(long, value_name = "KEY=VALUE", requires = "against")]
    set: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Load {
    /// 80,000 orders/s on 8 connections
    Steady,
    /// 1,024 orders in flight on 8 connections
    Full,
    /// One order per write, 64 in flight on 64 connections
    Spread,
    /// 450 orders/s beside 1,000 subscribers of their market
    Subscribers,
    /// One order in flight
    Single,
    /// A recording at full speed
    Recording,
    /// The pipeline with `memory` beside the engine alone, on mix a; of the bench's own build only
    Pipeline,
}

impl Load {
    /// The names of the metrics that [`Load::measure`] returns.
    fn metrics(self) -> &'static [&'static str] {
        match self {
            Load::Steady => &[
                "p99 at 80,000 orders/s, us",
                "  CPU of the order threads per order, us",
                "  CPU of the whole server per order, us",
            ],
            Load::Full => &["orders/s at full load"],
            Load::Spread => {
                &["orders/s with one order per write", "  CPU of the whole server per order, us"]
            }
            Load::Subscribers => &["p99 beside 1,000 subscribers, us"],
            Load::Single => &["p50 of one order in flight, us"],
            Load::Recording => &["recording at full speed, messages/s"],
            Load::Pipeline => &["pipeline as a share of the engine"],
        }
    }

    /// Measures one run. The echo server has no streams and plays no recording, so it has no metrics for those.
    fn measure(self, subject: Subject<'_>) -> Result<Vec<f64>> {
        Ok(match (self, subject) {
            (Load::Subscribers | Load::Recording, Subject::Echo) => Vec::new(),
            (Load::Recording, Subject::Exchange(program, _)) => {
                vec![mirror_bench::full_speed(program.map(Path::to_owned))? as f64]
            }
            (Load::Pipeline, Subject::Exchange(None, _)) => vec![contest::pipeline_share()?],
            (Load::Pipeline, _) => Vec::new(),
            (Load::Steady, _) => {
                let run = Run::of(subject, 8, |it| LoadOptions { rate: 80_000, ..it })?;
                vec![micros(run.report.latency.p99_ns), run.core_us, run.server_us]
            }
            (Load::Full, _) => {
                let full = |it| LoadOptions { rate: FULL_RATE, in_flight_max: 1_024, ..it };
                vec![Run::of(subject, 8, full)?.report.throughput as f64]
            }
            (Load::Spread, _) => {
                let spread =
                    |it| LoadOptions { rate: FULL_RATE, in_flight_max: 64, spread: true, ..it };
                let run = Run::of(subject, 64, spread)?;
                vec![run.report.throughput as f64, run.server_us]
            }
            (Load::Subscribers, _) => vec![beside_subscribers(subject)?],
            (Load::Single, _) => vec![one_in_flight(subject)?],
        })
    }
}

#[derive(Clone, Copy)]
enum Subject<'a> {
    /// A build of `outcry`, or the bench's own, with settings.
    Exchange(Option<&'a Path>, &'a [String]),
    Echo,
}

impl Subject<'_> {
    /// Starts a new server, and returns it with a load that has one account per connection.
    fn start(self, connections: usize) -> Result<(Server, LoadOptions)> {
        let (program, settings) = match self {
            Subject::Exchange(program, settings) => (program, settings),
            Subject::Echo => (None, &[][..]),
        };
        let settings = Vec::from_iter(settings.iter().map(String::as_str).chain([NO_SNAPSHOTS]));
        let mut server = Server::launch(program, "async", &settings)?;
        let (credentials, symbols) = server.accounts(connections)?;
        if let Subject::Echo = self {
            // The echo server accepts the same requests and checks no key.
            server = Server::echo()?;
        }
        let load = LoadOptions::new(server.ws(), credentials, symbols);
        Ok((server, LoadOptions { connections, warm_up: WARM_UP, duration: MEASURED, ..load }))
    }
}

/// One run of the load generator, with the server's CPU time per order.
struct Run {
    report: LoadReport,
    core_us: f64,
    server_us: f64,
}

impl Run {
    fn of(
        subject: Subject<'_>,
        connections: usize,
        shape: impl Fn(LoadOptions) -> LoadOptions,
    ) -> Result<Run> {
        let (server, load) = subject.start(connections)?;
        let core = matches!(subject, Subject::Exchange(..)).then_some("orders");
        let cpu = || Result::<_>::Ok([server.cpu_of_threads(core)?, server.cpu_of_threads(None)?]);
        let before = cpu()?;
        let report = checked(shape(load))?;
        let after = cpu()?;
        let per_order = |at: usize| {
            micros(after[at].saturating_sub(before[at]).as_nanos() as u64) / report.responses as f64
        };
        Ok(Run { core_us: per_order(0), server_us: per_order(1), report })
    }
}

fn checked(load: LoadOptions) -> Result<LoadReport> {
    let report = run_load(load, |_| {}, &AtomicBool::new(false))?;
    check_all_accepted(&report)?;
    Ok(report)
}

/// A server that rejects or drops orders would look fast, so that is an error.
pub(crate) fn check_all_accepted(report: &LoadReport) -> Result<()> {
    let races = report.rejected.get(&CANCEL_RACE).copied().unwrap_or(0);
    if report.responses == 0 || report.missing_responses > 0 || report.rejected_total() > races {
        return Err(format!("orders were rejected or not answered:\n{report}").into());
    }
    Ok(())
}

fn beside_subscribers(subject: Subject<'_>) -> Result<f64> {
    let (_server, mut load) = subject.start(2)?;
    load.symbols.truncate(1);
    let name = load.symbols.first().ok_or("no symbol")?.symbol.to_lowercase();
    // About 100 trades a second. The subscribers connect during the warm-up, and stay to the end.
    let mix = Mix { resting: 50, cancels: 10, trading: 40 };
    let load = LoadOptions { rate: 450, mix, warm_up: 2 * WARM_UP, ..load };
    let subscribers = FanoutOptions {
        ws: load.ws.clone(),
        streams: vec![format!("{name}@depth@100ms"), format!("{name}@trade")],
        subscribers: SUBSCRIBERS,
        duration: load.warm_up + load.duration,
    };
    let (_stop, stopped) = tokio::sync::watch::channel(false);
    let trading = thread::spawn(move || checked(load));
    subscribers::run(&subscribers, stopped)?;
    Ok(micros(trading.join().map_err(|_| "the load generator panicked")??.latency.p99_ns))
}

fn one_in_flight(subject: Subject<'_>) -> Result<f64> {
    let (_server, mut load) = subject.start(1)?;
    let options = ProbeOptions {
        credentials: load.credentials.pop().ok_or("no credentials")?,
        symbol: load.symbols.pop().ok_or("no symbol")?,
        ws: load.ws,
        rounds: 5_000,
        warm_up: 1_000,
        spin: false,
    };
    Ok(micros(probe::run(&options, &AtomicBool::new(false))?.place.p50_ns))
}

fn micros(ns: u64) -> f64 {
    ns as f64 / 1e3
}

pub fn run(arguments: &Arguments, rounds: usize, print: &mut dyn FnMut(&str)) -> Result<()> {
    let subjects = [
        Subject::Exchange(arguments.against.as_deref(), &[]),
        Subject::Exchange(arguments.program.as_deref(), &arguments.set),
        Subject::Echo,
    ];
    let loads = if arguments.loads.is_empty() { Load::value_variants() } else { &arguments.loads };
    print(&machine::describe());
    print(&format!(
        "medians of {rounds} rounds; the last column has the lowest and highest ratio of a round"
    ));
    print(&format!(
        "{:<40}{:>11}{:>11}{:>11}{:>7}  rounds",
        "", "against", "this build", "echo", "ratio"
    ));
    for load in loads {
        let mut runs: [Vec<Vec<f64>>; 3] = Default::default();
        for round in 0..rounds {
            // The two builds alternate in going first, because a run leaves disk writes pending.
            for at in if round % 2 == 0 { [0, 1, 2] } else { [1, 0, 2] } {
                runs[at].push(load.measure(subjects[at])?);
            }
        }
        for (figure, name) in load.metrics().iter().enumerate() {
            let values = |runs: &Vec<Vec<f64>>| {
                runs.iter().filter_map(|it| it.get(figure).copied()).collect()
            };
            print(&row(name, runs.each_ref().map(values)));
        }
    }
    Ok(())
}

/// The medians of the other build, this one and the echo; then the ratio of this one to the other.
fn row(name: &str, values: [Vec<f64>; 3]) -> String {
    let ratios = values[1].iter().zip(&values[0]).map(|(this, other)| this / other);
    let (lowest, highest) =
        (ratios.clone().fold(f64::NAN, f64::min), ratios.fold(f64::NAN, f64::max));
    let medians = values.map(|mut values| {
        values.sort_unstable_by(f64::total_cmp);
        values.get(values.len() / 2).copied()
    });
    let ratio = medians[1].zip(medians[0]).map_or_else(String::new, |(this, other)| {
        format!("{:>7.2}  {lowest:.2} to {highest:.2}", this / other)
    });
    let [other, this, echo] = medians.map(|median| match median {
        None => "-".to_owned(),
        Some(small) if small < 100.0 => format!("{small:.2}"),
        Some(large) => protocol::text::grouped(large as u64),
    });
    format!("{name:<40}{other:>11}{this:>11}{echo:>11}{ratio}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_has_medians_their_ratio_and_the_spread_of_the_rounds() {
        let line =
            row("p99", [vec![1_000.0, 4_000.0, 2_000.0], vec![50.0, 40.0, 1_000.0], Vec::new()]);
        let words: Vec<_> = line.split_whitespace().collect();
        assert_eq!(words, ["p99", "2,000", "50.00", "-", "0.03", "0.01", "to", "0.50"]);
    }
}

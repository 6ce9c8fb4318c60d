//! `outcry`: see `outcry::cli`.
#![allow(clippy::print_stdout)]

use std::io::{BufWriter, Write, stdout};
use std::process::ExitCode;

use anyhow::Result;
use clap::CommandFactory;
use cli_support::escape::{EscapingWriter, escaped};
use inspect::explain::{self, ExplainOptions};
use inspect::state::StateFilter;
use inspect::{diff, state, verify};
use isolation::exec::NOT_ISOLATED;
use isolation::image::{self, run_container};
use outcry::arguments::{Bench, Capture, Cluster, ClusterCommand, Drill, Run, RunContainer};
use outcry::cli::{Cli, Command};
use outcry::feed::{self, Feed};
use outcry::repair_clock::repair_clock;
use outcry::signals::{self, signals};
use outcry::which_exchange::Purpose;
use outcry::{
    admin, backtest, bench_colo, bench_follower, bundle, cluster, commands, copies, doctor, load,
    logging, markets, repair, replay, report, report_query, serve, steer, top,
};
use tracing::warn;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The exit code for invalid input, the same as for an invalid command line.
const BAD_INPUT: u8 = 2;

platform::redirect_clock_functions!();

fn main() -> ExitCode {
    if let Err(error) = platform::own_clock::attach() {
        let _ = writeln!(std::io::stderr(), "outcry: cannot use the simulated clock: {error}");
        return ExitCode::FAILURE;
    }
    platform::nss::look_up_without_plugins();
    logging::init();
    let command = Cli::parse_or_exit().command;
    // For these, 1 means that the bot has failed or that its run is incomplete.
    let runs_bot = matches!(command, Command::Certify(_) | Command::Backtest(_));
    let measures_time = matches!(command, Command::Drill(_) | Command::Load(_) | Command::Bench(_));
    if measures_time && let Some(notice) = logging::SLOW_BUILD_NOTICE {
        warn!("{notice}");
    }
    match run_in_place(command) {
        Ok(status) => ExitCode::from(status),
        // The reader of our output has closed the pipe, which needs no message.
        Err(error) if is_broken_pipe(&error) => ExitCode::FAILURE,
        Err(error) => {
            ExitCode::from(fail(if runs_bot { BAD_INPUT } else { code_of(&error) }, &error))
        }
    }
}

#[allow(clippy::print_stderr, reason = "the command's final error")]
fn fail(code: u8, error: &anyhow::Error) -> u8 {
    eprintln!("outcry: {}", escaped(&format!("{error:#}")));
    code
}

fn code_of(error: &anyhow::Error) -> u8 {
    match error.downcast_ref::<workload::Error>() {
        Some(workload::Error::Invalid { .. }) => BAD_INPUT,
        _ if bus::is_of_shared_file(error) => bus::EXIT_MEMORY_LOST as u8,
        _ => 1,
    }
}

fn is_broken_pipe(error: &anyhow::Error) -> bool {
    error.chain().any(|cause| {
        let io = cause.downcast_ref::<std::io::Error>().map(std::io::Error::kind);
        let json = cause.downcast_ref::<serde_json::Error>().and_then(|it| it.io_error_kind());
        io.or(json) == Some(std::io::ErrorKind::BrokenPipe)
    })
}

/// Runs the command here, or in the container that it names.
fn run_in_place(command: Command) -> Result<u8> {
    let container = match &command {
        Command::Exec(args) => Some(&args.container),
        Command::Certify(args) => Some(&args.container),
        Command::Backtest(args) => Some(&args.container),
        _ => None,
    };
    let is_drill = matches!(command, Command::Drill(_));
    if container.is_some() || is_drill || platform::virtual_clock::is_in_use() {
        platform::linux::give_up_file_capabilities()?;
    }
    let Some(container) = container else { return run(command) };
    if let Some(name) = &container.image {
        let signals = signals()?;
        let runs = match &command {
            Command::Certify(_) => image::Runs::OfCertify,
            Command::Backtest(args) if args.comparison.is_wanted() => image::Runs::OfComparison,
            _ => image::Runs::One,
        };
        let ran = image::run(&Cli::command(), container, name, runs, &signals.stop);
        return match command {
            Command::Exec(_) => Ok(ran.unwrap_or_else(|error| fail(NOT_ISOLATED, &error))),
            // The engine uses these codes if it cannot start the container.
            _ => {
                ran.map(|code| if (NOT_ISOLATED..=127).contains(&code) { BAD_INPUT } else { code })
            }
        };
    }
    // The runs of a comparison get all of its flags.
    let is_part =
        matches!(&command, Command::Backtest(args) if args.comparison.comparison_run.is_some());
    let is_of_image = container.host_flags.is_some() && !is_part;
    if (is_of_image || std::process::id() == 1)
        && let Some(code) = platform::container::stay_as_init()?
    {
        return if is_of_image { image::results::hand_over().map(|()| code) } else { Ok(code) };
    }
    run(command)
}

/// Returns the exit status, which is 1 if the command completed but one of its checks failed.
#[allow(clippy::print_stderr, reason = "the command's output, not a log line")]
fn run(command: Command) -> Result<u8> {
    platform::check_choice()?;
    let out = &mut EscapingWriter(BufWriter::new(stdout()));
    let passed = match command {
        Command::Simulate(simulate) => {
            let summary = commands::simulate(&simulate, &signals()?)?;
            // With --answers, stdout is reserved for the responses.
            match simulate.answers {
                true => eprintln!("{summary}"),
                false => writeln!(out, "{summary}")?,
            }
            true
        }
        Command::Itch(command) => outcry::itch::itch(command, &signals()?, out)?,
        Command::Market(market) => markets::market(market, out).map(|()| true)?,
        Command::Serve { serve: mut args, markets } => {
            serve::stocks::apply_flag(&mut args)?;
            serve::serve(&args, &markets, &signals::of_server(args.with_parent)?).map(|()| true)?
        }
        Command::Run(Run::Node(args)) => {
            serve::run_node(&args, &signals::of_server(args.with_parent)?).map(|()| true)?
        }
        Command::Run(Run::Gateway(mut args)) => {
            anyhow::ensure!(
                args.serve.pin.core.is_none(),
                "a gateway has no engine: give --pin to `outcry run node`"
            );
            serve::stocks::apply_flag(&mut args.serve)?;
            serve::run_gateway(&args, &signals::of_server(args.serve.with_parent)?)
                .map(|()| true)?
        }
        Command::Run(Run::Report(args)) => report::run(&args, &signals()?).map(|_| true)?,
        Command::Cluster(cluster) => run_cluster(&cluster, out).map(|()| true)?,
        Command::Standby(command) => outcry::standby::run(command, out).map(|()| true)?,
        Command::Drill(Drill::Standby(args)) => {
            drill::standby(&args, &cluster::start_drill_site, &signals()?, out)?
        }
        Command::Drill(Drill::Failover(args)) => {
            drill::failover(&args, &cluster::start_drill_site, &signals()?, out)?
        }
        Command::Drill(Drill::Bot(args)) => {
            let status = drill::bot(&args, &cluster::start_drill_site, &signals()?, out)?;
            return Ok(out.flush().map(|()| status as u8)?);
        }
        Command::Exec(args) => {
            return Ok(outcry::exec::exec(&args, out)
                .map_or_else(|(code, error)| fail(code, &error), |()| 0));
        }
        Command::RunContainer(RunContainer::Open { number }) => {
            run_container::open(number).map(|()| true)?
        }
        Command::RunContainer(RunContainer::Serve { number }) => {
            run_container::serve(number).map(|()| true)?
        }
        Command::RunContainer(RunContainer::Exec { number, command }) => {
            return run_container::exec(number, command);
        }
        Command::Backtest(args) => return backtest::backtest(&args, &signals()?, out),
        Command::Certify(mut args) => {
            commands::add_traded_symbol(&mut args);
            let status = certify::certify(&args, &signals()?, out)?;
            return Ok(out.flush().map(|()| status as u8)?);
        }
        Command::Requests(args) => steer::requests(&args, &signals()?, out).map(|()| true)?,
        Command::Move(args) => steer::move_price(&args, out).map(|()| true)?,
        Command::Deposit(args) => steer::deposit(&args, out).map(|()| true)?,
        Command::Phase(args) => steer::phase(&args, out).map(|()| true)?,
        Command::Fault(command) => steer::fault(&command, out).map(|()| true)?,
        Command::Load(args) => load::load(&args, &signals()?, out)?,
        Command::Top(args) => top::top(&args, &signals()?, out)?,
        Command::Doctor(args) => doctor::doctor(&args, out)?,
        Command::Docs(args) => manual::docs(&args, out).map(|()| true)?,
        Command::Completions { shell } => out.write_all(&Cli::completions(shell)).map(|()| true)?,
        Command::Config(config) => commands::config(&config, out).map(|()| true)?,
        Command::Instruments(instruments) => commands::instruments(&instruments, out)?,
        Command::Replay(args) => replay::replay(args, out)?,
        Command::State { data, at, account, symbol, json } => state::state(
            bundle::open(&data.path(Purpose::ReadLogs)?)?.folder(),
            at,
            &StateFilter { account, symbol, json },
            out,
        )
        .map(|()| true)?,
        Command::Bundle { data, from, to } => {
            let (data, file) = data.split(Purpose::ReadLogs)?;
            bundle::pack(&data, (from, to), &file, out).map(|()| true)?
        }
        Command::Fork { data, at, out: new } => {
            copies::fork(&data.path(Purpose::ReadLogs)?, at, &new, out).map(|()| true)?
        }
        Command::Diff { one, other } => {
            diff::diff(bundle::open(&one)?.folder(), bundle::open(&other)?.folder(), out)?
        }
        Command::Backup { data } => {
            let (data, to) = data.split(Purpose::Copy)?;
            copies::backup(&data, &to, out).map(|()| true)?
        }
        Command::Restore { from, to } => copies::restore(&from, &to, out).map(|()| true)?,
        Command::Unarchive { data } => {
            copies::unarchive(&data.path(Purpose::Repair)?, out).map(|()| true)?
        }
        Command::Explain { data, all, json } => {
            let (data, order) = data.split(Purpose::ReadLogs)?;
            let (data, options) = (bundle::open(&data)?, ExplainOptions { all, json });
            explain::explain(data.folder(), &order.to_string_lossy(), options, out)
                .map(|()| true)?
        }
        Command::Verify { data, url } => {
            outcry::verify::verify(&data.path(Purpose::Copy)?, url.as_deref(), out)?
        }
        Command::Repair { data, clock: false } => {
            repair::repair(&data.path(Purpose::Repair)?, out).map(|()| true)?
        }
        Command::Repair { data, clock: true } => {
            repair_clock(&data.path(Purpose::Repair)?, out).map(|()| true)?
        }
        Command::Clean { shared_memory } => repair::clean(&shared_memory, out).map(|()| true)?,
        Command::Inspect { data } => {
            verify::inspect(bundle::open(&data.path(Purpose::ReadLogs)?)?.folder(), out)
                .map(|()| true)?
        }
        Command::ReplayCapture(Capture::Lobster { messages, book }) => {
            recordings::captures::lobster(&messages, book.as_deref(), out)?
        }
        Command::ReplayCapture(Capture::Bitstamp { log }) => {
            recordings::captures::bitstamp(&log, out)?
        }
        Command::Report(args) => report_query::report(&args, &signals()?).map(|()| true)?,
        Command::Feed(Feed::Watch(args)) => feed::watch(args, &signals()?).map(|()| true)?,
        Command::Feed(Feed::Read(args)) => feed::read(args, &signals()?).map(|()| true)?,
        Command::Feed(Feed::Record(args)) => feed::record(args, &signals()?, out)?,
        Command::Feed(Feed::Replay(args)) => feed::replay(args, &signals()?, out)?,
        Command::Bench(Bench::Colo(args)) => {
            bench_colo::run(&args, &signals()?, out).map(|()| true)?
        }
        Command::Bench(Bench::Follower(args)) => {
            bench_follower::run(&args, &signals()?, out).map(|()| true)?
        }
        Command::Bench(Bench::Engine(args)) => {
            workload::bench_engine(&args.ops, args.book_only, out).map(|()| true)?
        }
        Command::ReplayCapture(Capture::CmeMbo { files }) => {
            recordings::captures::cme_mbo(&files, out)?
        }
    };
    out.flush()?;
    Ok(u8::from(!passed))
}

fn run_cluster(args: &Cluster, out: &mut dyn Write) -> Result<()> {
    match &args.command {
        Some(ClusterCommand::Begin(settings)) => commands::begin_cluster(settings),
        Some(ClusterCommand::Status(settings)) => admin::cluster_status(settings, out),
        Some(ClusterCommand::Lead { node, settings }) => admin::lead(settings, *node, out),
        Some(ClusterCommand::Remove { node, settings }) => admin::remove(settings, *node, out),
        Some(ClusterCommand::Recover { force, settings }) => admin::recover(settings, *force, out),
        Some(ClusterCommand::Skip { sequence, settings }) => admin::skip(settings, *sequence, out),
        None => cluster::demo(args, &signals()?),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[test]
    fn a_file_that_is_not_what_it_should_be_ends_with_2() {
        let line = [
            "outcry",
            "bench",
            "engine",
            "--ops",
            concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"),
        ];
        let error = run(Cli::parse_from(line).command).unwrap_err();
        assert_eq!(code_of(&error), 2, "{error:#}");
        let error = run(Cli::parse_from(["outcry", "bench", "engine", "--ops", "/"]).command);
        assert_eq!(code_of(&error.unwrap_err()), 1, "what cannot be read is not told of its form");
        assert_eq!(code_of(&anyhow::anyhow!("another")), 1);
    }
}

//! `outcry`: see `outcry::cli`.
#![allow(clippy::print_stdout)]

use std::io::{BufWriter, Write, stdout};
use std::process::ExitCode;

use anyhow::Result;
use clap::CommandFactory;
use cli_support::escaped::{EscapingWriter, escaped};
use cli_support::progress_line;
use exchange::{logging, report};
use inspect::explain::{self, ExplainOptions};
use inspect::state::StateFilter;
use inspect::{diff, state, verify};
use isolation::exec::NOT_ISOLATED;
use isolation::image::{self, run_container};
use outcry::arguments::{Bench, Capture, Cluster, ClusterCommand, Drill, Run, RunContainer};
use outcry::cli::{Cli, Command};
use outcry::cluster::{self, start_drill_site};
use outcry::feed::{self, Feed};
use outcry::repair_clock::repair_clock;
use outcry::signals::{self, signals};
use outcry::which_exchange::Purpose;
use outcry::{
    admin, backtest, bench, bundle, commands, copies, doctor, load, markets, repair, replay,
    report_query, scenario_rules, steer, top,
};
use recordings::captures::{bitstamp, cme_mbo, lobster};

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
    let status = match run_in_place(command) {
        Ok(status) => ExitCode::from(status),
        // The reader of our output has closed the pipe, which needs no message.
        Err(error) if is_broken_pipe(&error) => ExitCode::FAILURE,
        Err(error) => {
            ExitCode::from(fail(if runs_bot { BAD_INPUT } else { code_of(&error) }, &error))
        }
    };
    logging::flush();
    status
}

fn fail(code: u8, error: &anyhow::Error) -> u8 {
    progress_line::write_above(format!("outcry: {}\n", escaped(&format!("{error:#}"))).as_bytes());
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
    let uses_namespaces = matches!(command, Command::Drill(_) | Command::FolderView(_));
    if container.is_some() || uses_namespaces || platform::virtual_clock::is_in_use() {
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

/// Returns the exit status.
#[allow(clippy::print_stderr, reason = "the command's output, not a log line")]
fn run(command: Command) -> Result<u8> {
    platform::check_choice()?;
    // The first call sets the time that `/metrics` shows.
    platform::process::started_at_ns();
    let is_server = matches!(
        command,
        Command::Serve { .. }
            | Command::Run(Run::Node(_) | Run::Gateway(_))
            | Command::Cluster(Cluster { command: None, .. })
    );
    if is_server {
        logging::stop_waiting_for_reader()?;
    }
    let out = &mut EscapingWriter(BufWriter::new(stdout()));
    let mut status = 0;
    match command {
        Command::Simulate(simulate) => {
            let summary = commands::simulate(&simulate, &signals()?)?;
            // With --answers, stdout is reserved for the responses.
            match simulate.answers {
                true => eprintln!("{summary}"),
                false => writeln!(out, "{summary}")?,
            }
        }
        Command::Itch(command) => {
            status = status_of(outcry::itch::itch(command, &signals()?, out)?)
        }
        Command::Market(market) => markets::market(market, out)?,
        Command::Serve { serve: mut args, markets } => {
            scenario_rules::apply_flag(&mut args)?;
            exchange::start::stocks::apply_flag(&mut args)?;
            exchange::serve(&args, &markets, &signals::of_server(args.with_parent)?)?
        }
        Command::Run(Run::Node(args)) => {
            exchange::run_node(&args, &signals::of_server(args.with_parent)?)?
        }
        Command::Run(Run::Gateway(mut args)) => {
            anyhow::ensure!(
                args.serve.pin.core.is_none() && !args.serve.pin.low_latency,
                "a gateway has no engine: give --pin or --low-latency to `outcry run node`"
            );
            scenario_rules::apply_flag(&mut args.serve)?;
            exchange::start::stocks::apply_flag(&mut args.serve)?;
            exchange::run_gateway(&args, &signals::of_server(args.serve.with_parent)?)?
        }
        Command::Run(Run::Report(args)) => _ = report::run(&args, &signals()?)?,
        Command::Cluster(cluster) => run_cluster(&cluster, out)?,
        Command::Standby(command) => outcry::standby::run(command, out)?,
        Command::Drill(drill) => status = run_drill(&drill, out)?,
        Command::Exec(args) => {
            if let Err((code, error)) = outcry::exec::exec(&args, out) {
                status = fail(code, &error);
            }
        }
        Command::RunContainer(RunContainer::Open { number }) => run_container::open(number)?,
        Command::RunContainer(RunContainer::Serve { number }) => run_container::serve(number)?,
        Command::RunContainer(RunContainer::Exec { number, command }) => {
            status = run_container::exec(number, command)?;
        }
        Command::FolderView(command) => bot_runner::view_command::run(&command)?,
        Command::FixtureOptions => outcry::fixture_options::write(std::io::stdin().lock(), out)?,
        Command::Backtest(args) => status = backtest::backtest(&args, &signals()?, out)?,
        Command::Certify(mut args) => {
            commands::add_traded_symbol(&mut args);
            status = certify::certify(&args, &signals()?, out)? as u8;
        }
        Command::Requests(args) => steer::requests(&args, &signals()?, out)?,
        Command::Move(args) => steer::move_price(&args, out)?,
        Command::Deposit(args) => steer::deposit(&args, out)?,
        Command::Account(command) => outcry::account::account(&command, out)?,
        Command::Phase(args) => steer::phase(&args, out)?,
        Command::Lending(args) => steer::lending(&args, out)?,
        Command::Recall(args) => steer::recall(&args, out)?,
        Command::Fault(command) => steer::fault(&command, out)?,
        Command::Load(args) => status = status_of(load::load(&args, &signals()?, out)?),
        Command::Top(args) => status = status_of(top::top(&args, &signals()?, out)?),
        Command::Doctor(args) => status = status_of(doctor::doctor(&args, out)?),
        Command::Docs(args) => manual::docs(&args, out)?,
        Command::Completions { shell } => out.write_all(&Cli::completions(shell))?,
        Command::Config(config) => commands::config(&config, out)?,
        Command::Instruments(instruments) => {
            status = status_of(commands::instruments(&instruments, out)?)
        }
        Command::Replay(args) => status = status_of(replay::replay(args, out)?),
        Command::State { data, at, account, symbol, json } => state::state(
            bundle::open(&data.path(Purpose::ReadLogs)?)?.folder(),
            at,
            &StateFilter { account, symbol, json },
            out,
        )?,
        Command::Bundle { data, from, to } => {
            let (data, file) = data.split(Purpose::ReadLogs)?;
            bundle::pack(&data, (from, to), &file, out)?
        }
        Command::Fork { data, at, out: new } => {
            copies::fork(&data.path(Purpose::ReadLogs)?, at, &new, out)?
        }
        Command::Diff { one, other } => {
            let one = bundle::open(&one)?;
            let other = bundle::open(&other)?;
            status = status_of(diff::diff(one.folder(), other.folder(), out)?);
        }
        Command::Backup { data } => {
            let (data, to) = data.split(Purpose::Copy)?;
            copies::backup(&data, &to, out)?
        }
        Command::Restore { from, to } => copies::restore(&from, &to, out)?,
        Command::Unarchive { data } => copies::unarchive(&data.path(Purpose::Repair)?, out)?,
        Command::Explain { data, all, json } => {
            let (data, order) = data.split(Purpose::ReadLogs)?;
            let (data, options) = (bundle::open(&data)?, ExplainOptions { all, json });
            explain::explain(data.folder(), &order.to_string_lossy(), options, out)?
        }
        Command::Verify { data, url } => {
            let data = data.path(Purpose::Copy)?;
            status = status_of(outcry::verify::verify(&data, url.as_deref(), out)?)
        }
        Command::Repair { data, clock: false } => {
            repair::repair(&data.path(Purpose::Repair)?, out)?
        }
        Command::Repair { data, clock: true } => repair_clock(&data.path(Purpose::Repair)?, out)?,
        Command::Clean { shared_memory } => repair::clean(&shared_memory, out)?,
        Command::Inspect { data } => {
            verify::inspect(bundle::open(&data.path(Purpose::ReadLogs)?)?.folder(), out)?
        }
        Command::ReplayCapture(capture) => {
            status = status_of(match capture {
                Capture::Lobster { messages, book } => lobster(&messages, book.as_deref(), out)?,
                Capture::Bitstamp { log } => bitstamp(&log, out)?,
                Capture::CmeMbo { files } => cme_mbo(&files, out)?,
            });
        }
        Command::Report(args) => report_query::report(&args, &signals()?)?,
        Command::Feed(Feed::Watch(args)) => feed::watch(args, &signals()?)?,
        Command::Feed(Feed::Read(args)) => feed::read(args, &signals()?)?,
        Command::Feed(Feed::Check(args)) => status = feed::check(args, &signals()?, out)?,
        Command::Feed(Feed::Record(args)) => {
            status = status_of(feed::record(args, &signals()?, out)?)
        }
        Command::Feed(Feed::Replay(args)) => {
            status = status_of(feed::replay(args, &signals()?, out)?)
        }
        Command::Bench(Bench::Colo(args)) => bench::colo::run(&args, &signals()?, out)?,
        Command::Bench(Bench::Follower(args)) => bench::follower::run(&args, &signals()?, out)?,
        Command::Bench(Bench::Engine(args)) => {
            workload::bench_engine(&args.ops, args.book_only, out)?
        }
    }
    out.flush()?;
    Ok(status)
}

/// The exit status of a command that has completed its checks.
fn status_of(has_passed: bool) -> u8 {
    u8::from(!has_passed)
}

fn run_drill(drill: &Drill, out: &mut dyn Write) -> Result<u8> {
    let signals = &signals()?;
    let start = &start_drill_site;
    let has_passed = match drill {
        Drill::Standby(args) => drill::standby(&args.drill, args.targets(), start, signals, out)?,
        Drill::Failover(args) => drill::failover(&args.drill, args.targets(), start, signals, out)?,
        Drill::Bot(args) => return Ok(drill::bot(args, start, signals, out)? as u8),
    };
    Ok(status_of(has_passed))
}

fn run_cluster(args: &Cluster, out: &mut dyn Write) -> Result<()> {
    match &args.command {
        Some(ClusterCommand::Begin(settings)) => commands::begin_cluster(settings),
        Some(ClusterCommand::Status { json: true, settings }) => admin::cluster_json(settings, out),
        Some(ClusterCommand::Status { settings, .. }) => admin::cluster_status(settings, out),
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

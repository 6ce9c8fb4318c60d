//! The subcommands of `outcry`. No other module of the library uses this one.

use std::path::PathBuf;

use bot_runner::view_command::ViewCommand;
use clap::{CommandFactory, Parser, Subcommand};
use exchange::arguments::Serve;
use exchange::market_flags::Markets;
use inspect::point_in_time::PointInTime;

use cli_support::open::path_parser;

use crate::arguments::{
    Bench, Capture, Cluster, Config, Doctor, Drill, Exec, Instruments, Load, Run, RunContainer,
    Simulate, Top,
};
use crate::backtest::Backtest;
use crate::data_folder::{DataFolder, DataFolderAnd};
use crate::markets::Market;
use crate::running_exchange::RunningExchange;
use crate::{help, steer, tips};

const ORDER_HELP: &str = "Data folder, and an order id (7 or #7) or a client order id; write a numeric client \
                          order id as `id:7`";

/// An exchange simulator for stocks and crypto, with FIX and Binance's Spot and USD-M futures APIs
#[derive(Debug, Parser)]
#[command(name = "outcry", version, arg_required_else_help = true)]
#[command(help_template = help::template(Command::augment_subcommands(clap::Command::new("outcry"))))]
#[command(max_term_width = help::WIDTH_MAX)]
#[command(mut_subcommands(|command| help::with_examples(command, "")))]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
}

impl Cli {
    /// Parses this process's arguments, or exits with an error.
    pub fn parse_or_exit() -> Cli {
        Cli::try_parse().unwrap_or_else(|error| {
            let words = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
            let words = Vec::from_iter(words);
            let error = help::shortened(error, Cli::command(), &words);
            tips::add(error, &Cli::command(), &words, &RunningExchange::find).exit()
        })
    }

    pub fn completions(shell: clap_complete::Shell) -> Vec<u8> {
        let mut script = Vec::new();
        clap_complete::generate(shell, &mut Cli::command(), "outcry", &mut script);
        script
    }
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run the exchange: REST, WebSocket API, streams and admin API on one port
    #[group(skip)]
    Serve {
        #[command(flatten)]
        serve: Serve,
        #[command(flatten)]
        markets: Markets,
    },
    /// Run one component as a separate process: node, gateway or reporter
    #[command(subcommand)]
    Run(Run),
    /// Run a demo cluster with automatic failover, or manage a cluster
    Cluster(Cluster),
    /// Watch or promote a copy of the exchange in another data center
    #[command(subcommand)]
    Standby(crate::standby::Standby),
    /// Run your bot unchanged: Binance's URLs lead here, and nothing else is reachable
    ///
    /// Exits as the command does, or with 125 to 127 if it was not started.
    Exec(Exec),
    /// Run your bot on a recorded market, and report its profit and loss
    ///
    /// Exits with 1 if the run is incomplete, and with 2 if it cannot be started.
    Backtest(Box<Backtest>),
    /// Run your bot through timeouts, disconnects and other faults, and judge how it copes
    ///
    /// Exits with 1 if the bot fails a scenario, and with 2 if nothing was tried or the run is
    /// incomplete.
    Certify(Box<certify::Certify>),
    /// Show your bot's requests and their responses as they happen
    Requests(steer::Requests),
    /// Move a price of the running exchange
    Move(steer::Move),
    /// Add funds to an account of the running exchange
    Deposit(steer::Deposit),
    /// Add accounts for several bots, rank them, or begin a new round
    #[command(subcommand)]
    Account(crate::account::Account),
    /// Open, close or halt the market of the running exchange, or begin an auction
    Phase(steer::Phase),
    /// Show or change the fee and the limit for borrowing a stock
    Lending(steer::Lending),
    /// Recall the borrowed shares of a stock, which causes buy-ins
    Recall(steer::Recall),
    /// Add or remove a fault in the running exchange
    #[command(subcommand)]
    Fault(steer::Fault),
    /// Inject faults into a cluster, to test your bot or the failover
    #[command(subcommand)]
    Drill(Drill),
    /// Send orders at a fixed rate over the WebSocket API and measure latency
    Load(Load),
    /// Monitor a running exchange in the terminal
    Top(Top),
    /// Check this machine for latency and durability problems
    ///
    /// Exits with 1 if it finds one.
    Doctor(Doctor),
    /// Read or search the manual
    Docs(manual::Docs),
    /// Print a script that completes commands and flags in a shell
    Completions {
        /// Shell that reads the script
        shell: clap_complete::Shell,
    },
    /// Run random orders from a seed through sequencer, log and engine
    ///
    /// If it is killed, the next run resumes where it stopped.
    #[command(hide = true)]
    Simulate(Simulate),
    /// Show the effective configuration, or what a start would change
    #[command(subcommand)]
    Config(Config),
    /// Import instrument definitions from Binance
    #[command(subcommand)]
    Instruments(Instruments),
    /// Download, inspect and convert market recordings for backtests
    #[command(subcommand)]
    Market(Market),
    /// Receive or export the order-by-order feed in NASDAQ's ITCH format
    #[command(subcommand)]
    Itch(crate::itch::args::Itch),
    /// Replay the command log, or follow the events of a running exchange
    ///
    /// DATA may be an archive created by `bundle`.
    Replay(crate::replay::Replay),
    /// Show order books, balances and open orders at any point in time
    ///
    /// DATA may be an archive created by `bundle`.
    State {
        #[command(flatten)]
        data: DataFolder,
        /// Sequence number of a command, or a UTC time (the last command up to it); default: the
        /// end of the log
        #[arg(long, value_name = "SEQ|TIME")]
        at: Option<PointInTime>,
        /// Show only this account
        #[arg(long, value_name = "NAME")]
        account: Option<String>,
        /// Show only this symbol
        #[arg(long)]
        symbol: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Create a new data folder that continues from a point in time
    ///
    /// DATA may be an archive created by `bundle`.
    Fork {
        #[command(flatten)]
        data: DataFolder,
        /// Sequence number of a command, or a UTC time (the last command up to it); default: the
        /// end of the log
        #[arg(long, value_name = "SEQ|TIME")]
        at: Option<PointInTime>,
        /// Folder to create
        #[arg(long, value_name = "NEW", value_parser = path_parser())]
        out: PathBuf,
    },
    /// Create an archive that reproduces a run, for a bug report
    ///
    /// Check the archive with `outcry replay FILE`.
    #[command(override_usage = "outcry bundle [OPTIONS] [DATA] <FILE>")]
    #[command(mut_arg("arguments", |it| it.value_name("[DATA] FILE").help("Data folder, and the archive file to create")))]
    Bundle {
        #[command(flatten)]
        data: DataFolderAnd,
        /// Start at this sequence number or UTC time; the earlier state is included as a snapshot
        #[arg(long, value_name = "SEQ|TIME")]
        from: Option<PointInTime>,
        /// End at this sequence number or UTC time
        #[arg(long, value_name = "SEQ|TIME")]
        to: Option<PointInTime>,
    },
    /// Find the first event at which two logs differ
    ///
    /// Exits with 1 if they differ.
    Diff {
        /// Data folder
        #[arg(value_parser = path_parser())]
        one: PathBuf,
        /// Data folder to compare it with
        #[arg(value_parser = path_parser())]
        other: PathBuf,
    },
    /// Back up a data folder, even while the exchange is running
    #[command(override_usage = "outcry backup [OPTIONS] [DATA] <TO>")]
    #[command(mut_arg("arguments", |it| it.value_name("[DATA] TO").help("Data folder, and the folder to create")))]
    Backup {
        #[command(flatten)]
        data: DataFolderAnd,
    },
    /// Restore a data folder from a backup
    Restore {
        /// Folder created by `backup`
        #[arg(value_parser = path_parser())]
        from: PathBuf,
        /// Data folder to create
        #[arg(value_parser = path_parser())]
        to: PathBuf,
    },
    /// Restore archived log segments (see the setting `log.archive`)
    ///
    /// The exchange must be stopped.
    Unarchive {
        #[command(flatten)]
        data: DataFolder,
    },
    /// Explain an order: checks, queue position, fills, or why it did not fill
    ///
    /// DATA may be an archive created by `bundle`.
    #[command(override_usage = "outcry explain [OPTIONS] [DATA] <ORDER>")]
    #[command(mut_arg("arguments", |it| it.value_name("[DATA] ORDER").help(ORDER_HELP)))]
    Explain {
        #[command(flatten)]
        data: DataFolderAnd,
        /// Print every change of the queue position, not only the first and last ones
        #[arg(long)]
        all: bool,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Check the logs and snapshots of a data folder for corruption
    ///
    /// Exits with 1 if anything is corrupt.
    Verify {
        #[command(flatten)]
        data: DataFolder,
        /// Also check this history database, in the format of the setting `report.url`
        #[arg(long = "database", value_name = "URL")]
        url: Option<String>,
    },
    /// Rebuild a corrupt event log from the command log
    ///
    /// The exchange must be stopped. It also does this automatically when it starts.
    Repair {
        #[command(flatten)]
        data: DataFolder,
        /// Instead, reset log time to the system time, after a wrong clock moved it into the future
        #[arg(long)]
        clock: bool,
    },
    /// Free what deleted data folders and killed commands have left behind
    ///
    /// That is shared memory, and the temporary folders of drills, backtests and `certify`.
    Clean {
        /// Directory that contains the runtime folders
        #[arg(long, value_name = "DIR", default_value_os_t = platform::shared_memory(), value_parser = path_parser())]
        shared_memory: PathBuf,
    },
    /// List the logs and snapshots in a data folder
    Inspect {
        #[command(flatten)]
        data: DataFolder,
    },
    /// Query or export the history database: orders, trades and balances
    Report(crate::report_query::Report),
    /// Check the matching engine against order flow from real exchanges
    ///
    /// Exits with 1 if a check fails.
    #[command(subcommand, hide = true)]
    ReplayCapture(Capture),
    /// Watch, record or replay order books from Binance and Bitget
    #[command(subcommand)]
    Feed(crate::feed::Feed),
    /// Benchmark the matching engine or the shared-memory client
    ///
    /// Exits with 2 if an input file is malformed.
    #[command(subcommand, hide = true)]
    Bench(Bench),
    /// Used by --image: give a run a container of its own
    #[command(subcommand, hide = true)]
    RunContainer(RunContainer),
    /// Used by the commands that test a bot: give a run a private view of the files
    #[command(subcommand, hide = true)]
    FolderView(ViewCommand),
    /// Used by the Python and npm packages: turn a test's options into arguments of `serve`
    #[command(hide = true)]
    FixtureOptions,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shown_command_is_in_exactly_one_group() {
        let cli = Cli::command();
        let shown = cli.get_subcommands().filter(|command| !command.is_hide_set());
        let mut commands: Vec<&str> = shown.map(|command| command.get_name()).collect();
        let mut grouped: Vec<&str> =
            help::GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
        commands.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, commands);
    }

    #[test]
    fn the_help_names_the_api_the_first_command_and_all_others() {
        let help = Cli::command().term_width(help::WIDTH_MAX).render_help().to_string();
        assert!(help.lines().next().unwrap().contains("Spot and USD-M futures APIs"), "{help}");
        assert!(help.contains("\n  outcry serve --demo\n") && help.contains("--version"), "{help}");
        for command in Cli::command().get_subcommands() {
            let (name, about) = (command.get_name(), command.get_about().unwrap().to_string());
            let is_row = |it: &str| it.starts_with(&format!("  {name} ")) && it.ends_with(&about);
            assert_eq!(help.lines().any(is_row), !command.is_hide_set(), "{name} in:\n{help}");
        }
    }

    #[test]
    fn the_short_help_fits_a_screen_and_its_commands_parse() {
        for words in [&["-h"][..], &["serve", "-h"], &[]] {
            let words = Vec::from_iter(words.iter().map(|word| (*word).to_owned()));
            let error =
                Cli::command().no_binary_name(true).try_get_matches_from(&words).unwrap_err();
            let text = help::shortened(error, Cli::command(), &words).to_string();
            // A terminal of 24 rows also shows the command and the next prompt.
            let is_serve = words.len() == 2;
            let rows_max = if is_serve { 22 } else { 40 };
            let columns_max = if is_serve { 80 } else { 100 };
            assert!(text.lines().count() <= rows_max, "{text}");
            assert!(text.lines().all(|line| line.chars().count() <= columns_max), "{text}");
            for topic in ["--demo", "stocks", "bot", "drill", "market data"] {
                assert!(text.contains(topic), "{topic} in:\n{text}");
            }
            for line in text.lines().filter(|line| line.starts_with("  outcry ")) {
                let command = line.trim().split("  ").next().unwrap();
                let parsed = Cli::try_parse_from(command.split(' '));
                assert!(parsed.err().is_none_or(|error| !error.use_stderr()), "{command}");
            }
        }
    }

    #[test]
    fn low_latency_on_another_command_leads_to_serve() {
        for command in ["exec", "cluster", "drill", "drill failover"] {
            let line = format!("outcry {command} --low-latency");
            let words = Vec::from_iter(line.split(' ').map(str::to_owned));
            let error = Cli::try_parse_from(&words).unwrap_err();
            let text = tips::add(error, &Cli::command(), &words[1..], &|| None).to_string();
            assert!(text.contains("`outcry serve --demo --low-latency`"), "{text}");
        }
    }

    #[test]
    fn a_corrected_line_has_no_secret() {
        let line =
            "outcry demo --set admin.token=hunter2 --set report.url=postgres://a:hunter2@db.test";
        let words = Vec::from_iter(line.split(' ').map(str::to_owned));
        let error = Cli::try_parse_from(&words).unwrap_err();
        let text = tips::add(error, &Cli::command(), &words[1..], &|| None).to_string();
        assert!(
            text.contains(
                "`outcry serve --demo --set admin.token=… --set report.url=postgres://…`"
            ),
            "{text}"
        );
    }

    #[test]
    fn the_help_of_every_shown_command_ends_with_an_example_that_parses() {
        for name in help::GROUPS.iter().flat_map(|(_, names)| *names) {
            let text = Cli::try_parse_from(["outcry", name, "--help"]).unwrap_err().to_string();
            assert!(
                text.lines().last().unwrap().starts_with(&format!("  outcry {name}")),
                "{text}"
            );
            for example in help::examples_of(name) {
                Cli::try_parse_from(format!("outcry {example}").split(' ')).unwrap();
            }
        }
    }

    #[test]
    fn every_help_fits_its_width() {
        fn check(command: &mut clap::Command) {
            let text = format!("{}{}", command.render_help(), command.render_long_help());
            for line in text.lines() {
                assert!(line.chars().count() <= 100, "{line}");
            }
            command.get_subcommands_mut().for_each(check);
        }
        let mut root = Cli::command();
        root.build();
        check(&mut root);
    }

    #[test]
    fn every_shell_gets_the_flags() {
        for shell in <clap_complete::Shell as clap::ValueEnum>::value_variants() {
            let script = String::from_utf8(Cli::completions(*shell)).unwrap();
            assert!(script.contains("skip-idle"), "{shell}");
        }
    }

    #[test]
    fn every_command_and_argument_has_a_help_text() {
        fn check(command: &clap::Command) {
            let name = command.get_name();
            assert!(command.get_about().is_some(), "{name}");
            for argument in command.get_arguments() {
                assert!(argument.get_help().is_some(), "{name} {}", argument.get_id());
            }
            command.get_subcommands().for_each(check);
        }
        check(&Cli::command());
    }
}

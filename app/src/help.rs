//! The layout of the help: commands grouped by task, which clap cannot do by itself, and an example for each. `-h` shows
//! only what a newcomer needs.

use clap::error::ErrorKind;

pub(crate) const WIDTH_MAX: usize = 100;

const SHORT_HELP: &str = include_str!("help/outcry.txt");
const SHORT_SERVE_HELP: &str = include_str!("help/serve.txt");

/// Headings and their commands. A command that is missing here is missing from the help.
pub(crate) const GROUPS: &[(&str, &[&str])] = &[
    ("Run", &["serve", "cluster", "standby", "run"]),
    (
        "Test a bot",
        &["exec", "backtest", "certify", "drill", "market", "feed", "itch", "instruments", "fork"],
    ),
    (
        "Watch and steer a bot's exchange",
        &["requests", "move", "deposit", "account", "phase", "lending", "recall", "fault"],
    ),
    ("Inspect", &["explain", "state", "report", "replay", "diff", "bundle", "inspect"]),
    (
        "Operate",
        &[
            "top",
            "config",
            "doctor",
            "load",
            "backup",
            "restore",
            "verify",
            "repair",
            "unarchive",
            "clean",
        ],
    ),
    ("Help", &["docs", "completions"]),
];

/// A command with subcommands shows the examples of all of them.
const EXAMPLES: &[&str] = &[
    "serve --demo --symbols ARBUSDT,default --feed generated",
    "serve --demo --stocks",
    "serve --stocks",
    "serve --config exchange.toml --pin",
    "cluster --demo",
    "cluster lead 2",
    "standby status",
    "run node --demo",
    "run gateway --demo",
    "run report",
    "exec --key-env API_KEY --secret-env API_SECRET -- python3 bot.py",
    "backtest generated --report result.html -- python3 bot.py",
    "certify --report bot.html -- python3 bot.py",
    "drill failover --runs 3 --load 5000",
    "drill bot -- python3 bot.py",
    "drill standby",
    "market fetch BTCUSDT --interval 1h --from 2024-01-01 --to 2024-01-31",
    "market info BTCUSDT_1h.csv",
    "market convert BTCUSDT_1h.csv --out btc.market",
    "feed watch --symbol generated-a:BTCUSDT --seconds 5",
    "feed record --symbol generated-a:BTCUSDT --seconds 600 --out book.gz",
    "feed replay book.gz --every 1s --out imbalance.csv",
    "itch listen",
    "itch export --out itch-files",
    "instruments import exchangeInfo.json --out symbols.toml",
    "fork --at 500 --out forked-data",
    "requests --once --errors",
    "move BTCUSDT -5%",
    "deposit USDT=5000 BTC=0.5",
    "account add alice bob",
    "account list",
    "account reset --all",
    "phase trading",
    "phase halt BTCUSDT",
    "lending STK001 --fee 25% --borrowable 0",
    "recall STK001 100 --account demo-a",
    "fault add timeout-placed",
    "fault remove --all",
    "fault list",
    "explain 7",
    "state --account demo-a",
    "report day",
    "report export --format csv --out history",
    "replay --to 500",
    "replay --follow --json",
    "diff outcry-data forked-data",
    "bundle run.zip",
    "inspect outcry-data",
    "top --ready",
    "config show --origin",
    "config plan --config outcry.toml",
    "doctor",
    "load --rate 5000 --seconds 10",
    "backup outcry-data my-backup",
    "restore my-backup restored-data",
    "verify outcry-data",
    "repair outcry-data",
    "unarchive outcry-data",
    "clean",
    "docs guides/backtest",
    "completions bash",
];

/// Replaces the help that `outcry`, `outcry -h` or `outcry serve -h` would print.
pub(crate) fn shortened(error: clap::Error, root: clap::Command, words: &[String]) -> clap::Error {
    let is_short = error.kind() == ErrorKind::DisplayHelp && words.iter().any(|word| word == "-h");
    if !is_short && !words.is_empty() {
        return error;
    }
    let root = root.override_help(SHORT_HELP).no_binary_name(true);
    let root = root.mut_subcommand("serve", |serve| serve.override_help(SHORT_SERVE_HELP));
    root.try_get_matches_from(words).err().unwrap_or(error)
}

/// The examples of a command such as `drill` or `drill bot`.
pub(crate) fn examples_of(command: &str) -> impl Iterator<Item = &'static str> {
    let start = format!("{command} ");
    EXAMPLES.iter().copied().filter(move |line| format!("{line} ").starts_with(&start))
}

/// Adds the examples to a command and its subcommands. `parents` are the words before its name, each with a space.
pub(crate) fn with_examples(mut command: clap::Command, parents: &str) -> clap::Command {
    let name = format!("{parents}{}", command.get_name());
    let lines = Vec::from_iter(examples_of(&name).map(|line| format!("\n  outcry {line}")));
    if !lines.is_empty() {
        let heading = *command.get_styles().get_header();
        let title = if lines.len() == 1 { "Example" } else { "Examples" };
        command = command.after_help(format!("{heading}{title}:{heading:#}{}", lines.concat()));
    }
    command.mut_subcommands(|below| with_examples(below, &format!("{name} ")))
}

/// The help template of the top level. `root` supplies the summaries of the commands.
pub(crate) fn template(root: clap::Command) -> String {
    let (heading, literal) = (root.get_styles().get_header(), root.get_styles().get_literal());
    let width =
        GROUPS.iter().flat_map(|(_, names)| names.iter().map(|name| name.len())).max().unwrap_or(0);
    let mut text = format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{heading}Try this first:{heading:#}\n  \
         {literal}outcry serve --demo{literal:#}\n  {literal}outcry serve --demo --stocks{literal:#}\n"
    );
    for (title, names) in GROUPS {
        text += &format!("\n{heading}{title}:{heading:#}\n");
        for command in names.iter().filter_map(|name| root.find_subcommand(name)) {
            let (name, about) = (command.get_name(), command.get_about().unwrap_or_default());
            text += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
        }
    }
    text + &format!(
        "\n{heading}Options:{heading:#}\n{{options}}\n\n\
         Run `outcry help <COMMAND>` for the options of a command, and `outcry docs PAGE` for a page of\n\
         the manual that a message cites.\n"
    )
}

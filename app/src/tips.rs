//! The next step after a command line that cannot be parsed. A corrected line is proposed only if the parser accepts it.

use std::cell::LazyCell;
use std::path::Path;

use bot_runner::start_advice;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use cli_support::escaped::escaped;
use cli_support::text::command_line;
use config::SETTINGS;
use exchange::arguments::Settings;
use user_input::spelling;

use crate::help;
use crate::running_exchange::RunningExchange;

/// Commands that other programs have, and ours for the same purpose. The first that fits counts.
const SYNONYMS: &[(&str, &str)] = &[
    ("demo", "serve --demo"),
    ("start", "serve --demo"),
    ("start", "serve"),
    ("up", "serve --demo"),
    ("stocks", "serve --demo --stocks"),
    ("--stocks", "serve --demo --stocks"),
    ("halt", "phase halt"),
    ("resume", "phase resume"),
    ("open", "phase trading"),
    ("close", "phase closed"),
    ("--demo", "serve --demo"),
    ("run --demo", "serve --demo"),
    ("run", "exec"),
    ("paper", "serve --demo --mirror binance:BTCUSDT"),
    ("status", "top"),
    ("follow", "replay --follow"),
    ("tail", "replay --follow"),
    ("log", "requests"),
    ("logs", "requests"),
    ("balance", "state --account demo-a"),
    ("orders", "state --account demo-a"),
    ("test", "certify"),
    ("version", "--version"),
    ("cluster start", "cluster --demo"),
    ("cluster demo", "cluster --demo"),
    ("fault clear", "fault remove --all"),
    ("market download", "market fetch"),
    ("market inspect", "market info"),
];
const FLAG_SYNONYMS: &[(&str, &str)] = &[
    ("-p", "--listen"),
    ("-c", "--config"),
    ("-f", "--follow"),
    ("--core", "--pin"),
    ("--cpu", "--pin"),
    ("--cores", "--pin"),
];
/// Flags for what these commands always do.
const NEEDLESS_FLAGS: &[(&str, &str)] =
    &[("exec", "--isolate"), ("exec", "--demo"), ("requests", "--follow"), ("requests", "-f")];
/// The examples of these commands name a symbol, an asset or an account.
const EXCHANGE_COMMANDS: [&str; 4] = ["move", "phase", "deposit", "state"];
const STOP_WORDS: [&str; 4] = ["stop", "down", "kill", "shutdown"];
/// clap also suggests commands that share only a few letters, such as `restore` for `stop`.
const TYPOS_MAX: usize = 2;
/// Each place for a missing `--` costs a parse of the whole line.
const SEPARATORS_TRIED_MAX: usize = 32;

/// The words after the program's name.
type Line = Vec<String>;

/// `find` is called only if the tip depends on the running exchange.
pub(crate) fn add(
    mut error: clap::Error,
    root: &clap::Command,
    words: &[String],
    find: &dyn Fn() -> Option<RunningExchange>,
) -> clap::Error {
    if let Some(tip) = error.use_stderr().then(|| tip(&error, root, words, find)).flatten() {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedArg);
        let tip = escaped(&tip).to_string();
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}

fn tip(
    error: &clap::Error,
    root: &clap::Command,
    words: &[String],
    find: &dyn Fn() -> Option<RunningExchange>,
) -> Option<String> {
    let running = LazyCell::new(find);
    let adapted = |example: &str| {
        let is_about_exchange =
            EXCHANGE_COMMANDS.iter().any(|command| example.starts_with(command));
        match is_about_exchange.then(|| running.as_ref()).flatten() {
            Some(running) => running.adapted(example),
            None => example.to_owned(),
        }
    };
    let (command, depth) = deepest_command(root, words);
    let name = words[..depth].join(" ");
    let next = words.get(depth).map_or("", String::as_str);
    if command.has_subcommands() && next == "restart" && ["", "cluster"].contains(&&*name) {
        return Some("stop the exchange with Ctrl-C or SIGTERM, and start it with the same command: it keeps its data".to_owned());
    }
    if command.has_subcommands() && STOP_WORDS.contains(&next) && ["", "cluster"].contains(&&*name)
    {
        return Some(
            "to stop the exchange, press Ctrl-C in its terminal, or send it SIGTERM".to_owned(),
        );
    }
    if let Some(advice) = flag_advice(error, &name) {
        return Some(advice.to_owned());
    }
    let first_accepted = |lines: Vec<Line>| lines.into_iter().find(|line| is_accepted(root, line));
    // With more words, the user has named the symbol or the account.
    let synonym = |right: &str| if words.len() == 1 { adapted(right) } else { right.to_owned() };
    let other_commands = other_commands(command, (words, depth), synonym);
    if let Some(line) = first_accepted(other_commands.clone()) {
        return Some(format!("try {}", shown(&line)));
    }
    if let Some(line) = first_accepted(corrected_arguments(error, &name, words)) {
        return Some(format!("try {}", shown(&line)));
    }
    // Both may be wrong, as in `start stocks`.
    if let Some(line) = other_commands.first()
        && let Err(next) = root.clone().no_binary_name(true).try_get_matches_from(line)
        && let Some(line) = first_accepted(corrected_arguments(&next, &line[0], line))
    {
        return Some(format!("try {}", shown(&line)));
    }
    if command.get_arguments().any(clap::Arg::is_last_set)
        && let Some(line) = first_accepted(with_separator(words, depth))
    {
        return Some(format!("`--` is missing before the bot's command: try {}", shown(&line)));
    }
    let has_own_tip = error.get(ContextKind::SuggestedArg).is_some()
        || [ErrorKind::InvalidValue, ErrorKind::ValueValidation].contains(&error.kind());
    if has_own_tip {
        return None;
    }
    if error.kind() == ErrorKind::ArgumentConflict {
        return Some("leave one of them out".to_owned());
    }
    // The command that was meant may lack an argument.
    let meant = other_commands.first().map(|line| line[..deepest_command(root, line).1].join(" "));
    match help::examples_of(meant.as_ref().unwrap_or(&name)).next() {
        Some(example)
            if name == "feed watch"
                && let Some(running) = running.as_ref().filter(|running| running.is_stock) =>
        {
            let RunningExchange { url, symbol, .. } = running;
            Some(format!(
                "for a stock's book, run `curl -s '{url}/feed/v1/book?symbol={symbol}&limit=5'`. This command follows \
                 crypto venues, as in `outcry {example}`"
            ))
        }
        Some(example) => Some(format!("an example is `outcry {}`", adapted(example))),
        None if depth == 0 => Some("`outcry --help` lists the commands".to_owned()),
        None => None,
    }
}

/// For an unknown flag that no similar one replaces.
fn flag_advice(error: &clap::Error, command: &str) -> Option<&'static str> {
    if error.kind() != ErrorKind::UnknownArgument {
        return None;
    }
    match (command, error.get(ContextKind::InvalidArg)?.to_string().as_str()) {
        ("load", "--duration") => {
            Some("give the duration in seconds, as in `outcry load --seconds 10`")
        }
        ("doctor" | "load", "--low-latency") => Some(
            "leave --low-latency out here. It is a flag of the exchange, as in `outcry serve --demo --low-latency`",
        ),
        (_, "--low-latency") => Some(
            "only a single exchange has --low-latency, as in `outcry serve --demo --low-latency`",
        ),
        _ => None,
    }
}

/// The last command that the words name, and the number of these words.
fn deepest_command<'a>(root: &'a clap::Command, words: &[String]) -> (&'a clap::Command, usize) {
    let mut command = root;
    let mut depth = 0;
    while let Some(below) = words.get(depth).and_then(|word| command.find_subcommand(word)) {
        command = below;
        depth += 1;
    }
    (command, depth)
}

fn is_accepted(root: &clap::Command, line: &Line) -> bool {
    let parsed = root.clone().no_binary_name(true).try_get_matches_from(line);
    // clap returns the help and the version as errors.
    parsed.err().is_none_or(|error| !error.use_stderr())
}

/// The line with `count` words from `start` on replaced.
fn replaced(words: &[String], start: usize, count: usize, new: &[&str]) -> Line {
    let mut line = words.to_vec();
    line.splice(start..start + count, new.iter().map(|word| (*word).to_owned()));
    line
}

/// Lines with a synonym, with a command's missing parent, or without a typo in the command.
fn other_commands(
    command: &clap::Command,
    (words, depth): (&[String], usize),
    synonym: impl Fn(&str) -> String,
) -> Vec<Line> {
    let mut lines = Vec::new();
    for (wrong, right) in SYNONYMS {
        let wrong = Vec::from_iter(wrong.split(' '));
        if depth <= wrong.len() && words.get(..wrong.len()).is_some_and(|start| start == wrong) {
            lines.push(replaced(words, 0, wrong.len(), &Vec::from_iter(synonym(right).split(' '))));
        }
    }
    let Some(word) = words.get(depth) else { return lines };
    let mut below = Vec::from_iter(command.get_subcommands().filter(|below| !below.is_hide_set()));
    for parent in below.iter().filter(|parent| parent.find_subcommand(word).is_some()) {
        lines.push(replaced(words, depth, 0, &[parent.get_name()]));
    }
    let typos = |known: &&clap::Command| spelling::typos(word, known.get_name());
    below.retain(|known| {
        typos(known) <= TYPOS_MAX.min(word.len() / 3) || known.get_name().starts_with(word.as_str())
    });
    below.sort_by_key(typos);
    lines.extend(below.iter().map(|known| replaced(words, depth, 1, &[known.get_name()])));
    lines
}

/// Lines in which the argument that the error names has another form.
fn corrected_arguments(error: &clap::Error, command: &str, words: &[String]) -> Vec<Line> {
    let mut lines = Vec::new();
    match (command, words) {
        ("move", [_, change, symbol, ..]) if change.starts_with('-') && change.ends_with('%') => {
            lines.push(replaced(words, 1, 2, &[symbol, change]));
        }
        ("deposit", [_, one, other, ..]) => {
            lines.push(replaced(words, 1, 2, &[&format!("{one}={other}")]));
            lines.push(replaced(words, 1, 2, &[&format!("{other}={one}")]));
        }
        _ => {}
    }
    if command == "load" && words.iter().any(|word| word.contains(",0")) {
        // No rate begins with 0, so such a comma separates thousands.
        lines.push(words.iter().map(|word| word.replace(",0", "0")).collect());
    }
    let named = error.get(ContextKind::InvalidValue).or(error.get(ContextKind::InvalidArg));
    let wrong = named.map(ContextValue::to_string).unwrap_or_default();
    let Some(at) = words.iter().rposition(|word| *word == wrong) else {
        if error.kind() == ErrorKind::MissingRequiredArgument && wrong == "--demo" {
            lines.push(replaced(words, words.len(), 0, &["--demo"]));
        }
        return lines;
    };
    if let Some(thousands) = wrong.strip_suffix('k').and_then(|number| number.parse::<u32>().ok()) {
        lines.push(replaced(words, at, 1, &[&format!("{thousands}000")]));
    }
    if error.kind() != ErrorKind::UnknownArgument {
        return lines;
    }
    if NEEDLESS_FLAGS.contains(&(command, &wrong)) {
        lines.push(replaced(words, at, 1, &[]));
    }
    if let Some((_, flag)) = FLAG_SYNONYMS.iter().find(|(synonym, _)| *synonym == wrong) {
        lines.push(replaced(words, at, 1, &[flag]));
    }
    if wrong.ends_with(".toml") {
        lines.push(replaced(words, at, 0, &["--config"]));
    }
    if let ("--cores", Some(cores)) = (wrong.as_str(), words.get(at + 1)) {
        lines.push(replaced(words, at, 2, &["--set", &format!("threads.cores={cores}")]));
    }
    if let Some(similar) = error.get(ContextKind::SuggestedArg) {
        lines.push(replaced(words, at, 1, &[&similar.to_string()]));
    }
    lines.push(replaced(words, at, 1, &[&format!("--{wrong}")]));
    if let [.., flag, _] = &words[..at]
        && ["--symbols", "--feed", "--funds"].contains(&flag.as_str())
    {
        let values = words[at - 1..].iter().take_while(|word| word.contains(char::is_uppercase));
        let values = Vec::from_iter(values.map(|value| value.trim_matches(',')));
        lines.push(replaced(words, at - 1, values.len(), &[&values.join(",")]));
    }
    lines
}

/// Lines with `--` before each word that may begin the bot's command.
fn with_separator(words: &[String], depth: usize) -> Vec<Line> {
    if words.iter().any(|word| word == "--") {
        return Vec::new();
    }
    let before = |at: usize| {
        let path = Path::new(&words[at]);
        let mut added = vec!["--"];
        match start_advice::interpreter_of(path) {
            Some(interpreter) => added.extend(interpreter.split(' ')),
            // It is a recording.
            None if path.exists() && !start_advice::is_program(path) => return None,
            None => {}
        }
        Some(replaced(words, at, 0, &added))
    };
    let places = (depth..words.len()).filter(|at| !words[*at].starts_with('-'));
    places.filter_map(before).take(SEPARATORS_TRIED_MAX).collect()
}

/// A command for the exchange that these settings name.
pub(crate) fn command_for(words: &[&str], settings: &Settings) -> String {
    let mut line = Line::from_iter(words.iter().map(|word| (*word).to_owned()));
    for (flag, path) in [("--config", &settings.config), ("--data", &settings.data)] {
        line.extend(path.iter().flat_map(|path| [flag.to_owned(), path.display().to_string()]));
    }
    line.extend(settings.set.iter().flat_map(|setting| ["--set".to_owned(), setting.clone()]));
    shown(&line)
}

/// The line for a shell. Its secrets are left out, because the error may go to a log.
fn shown(line: &Line) -> String {
    let words = line.iter().map(|word| {
        let (key, value) = word.trim_start_matches("--set=").split_once('=').unwrap_or_default();
        // A proxy's password may be in an address without a scheme.
        let has_password = value.contains('@') && !value.contains("://");
        let is_secret = has_password
            && SETTINGS.iter().any(|setting| setting.key == key && setting.is_secret(value));
        if is_secret { word.replace(value, "***") } else { word.clone() }
    });
    format!("`outcry {}`", command_line(&Vec::from_iter(words)))
}

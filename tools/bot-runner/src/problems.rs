//! The list of a bot's failed requests and blocked hosts that each command prints at its end.

use std::collections::BTreeMap;
use std::fmt;

use cli_support::text::{count, one_line, shell_word};
use sdk::Rest;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The most problems in a list.
const LISTED_MAX: usize = 12;
const HOST_KIND: &str = "host";
/// A blocked port or socket on which a server of this machine listens.
pub(crate) const SERVER_KIND: &str = "server";
/// A file that a tested bot could not write.
const READ_ONLY_KIND: &str = "read-only";
const READ_ONLY_ADVICE: &str = "outside the current folder, its script's folder, the home and the temporary folder, \
    a tested bot's files are read-only, also behind a link; let it write to $BOT_DIR, or add --share FOLDER if it may \
    change the real files";
const QUOTE_LENGTH_MAX: usize = 300;
const BLOCKED: &str = "blocked ";
const OTHER_STREAMS: &str = ", nor can others like it";
/// It leaves room for the signed text of an order list.
const LINE_LENGTH_MAX: usize = 800;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    pub kind: String,
    /// What happened. It identifies the problem.
    pub text: String,
    pub count: u64,
    /// The next step.
    pub advice: String,
}

impl Problem {
    /// `host` is a name, `localhost:PORT`, another address with its port, or the path of a socket.
    pub fn of_blocked_host(host: &str, count: u64) -> Problem {
        let advice = match host.strip_prefix("localhost:") {
            Some(port) => {
                format!("if the bot needs a server on this machine, add --forward {port}")
            }
            None if host.starts_with('/') => {
                format!("if the bot needs this socket, add --share {}", shell_word(host))
            }
            None => {
                format!("{}, or serve it on localhost and add --forward PORT", host_advice(host))
            }
        };
        Problem { kind: HOST_KIND.to_owned(), text: format!("{BLOCKED}{host}"), count, advice }
    }

    /// The same for a server that is in use on this machine.
    pub fn of_blocked_server(host: &str, count: u64) -> Problem {
        let advice = format!("it is in use on this machine; {}", server_advice(host));
        Problem { kind: SERVER_KIND.to_owned(), advice, ..Problem::of_blocked_host(host, count) }
    }

    /// `line` is the bot's own message.
    pub(crate) fn of_read_only_error(line: &str, count: u64) -> Problem {
        let text = format!("could not write a file: `{}`", one_line(line, QUOTE_LENGTH_MAX));
        Problem {
            kind: READ_ONLY_KIND.to_owned(),
            text,
            count,
            advice: READ_ONLY_ADVICE.to_owned(),
        }
    }

    pub fn is_read_only_error(&self) -> bool {
        self.kind == READ_ONLY_KIND
    }

    pub fn blocked_host(&self) -> Option<&str> {
        self.text.strip_prefix(BLOCKED).filter(|_| [HOST_KIND, SERVER_KIND].contains(&&*self.kind))
    }
}

pub(crate) fn server_advice(host: &str) -> String {
    let (sharing, server) = match host.rsplit_once(':').filter(|_| !host.starts_with('/')) {
        Some(("localhost", port)) => ("add --forward", port),
        Some((_, port)) => ("call it as localhost and add --forward", port),
        None => ("add --share", host),
    };
    let server = shell_word(server);
    format!("{sharing} {server} to share it, or --without {server} to test the bot without it")
}

fn host_advice(host: &str) -> String {
    if host == "data.binance.vision" {
        "it has Binance's archives, which the exchange lacks; download them before the run"
            .to_owned()
    } else if host.contains("binance") {
        format!("if it serves Binance's API, add --extra-host {host}")
    } else {
        "only Binance's hosts lead to the exchange; turn off the part of the bot that calls it"
            .to_owned()
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let times = count(self.count as usize, "time");
        f.write_str(&one_line(
            &format!("{} ({times}): {}", self.text, self.advice),
            LINE_LENGTH_MAX,
        ))
    }
}

/// Asks an exchange. One that does not respond, or keeps no request log, has none.
pub fn of_exchange(admin: &Rest) -> Vec<Problem> {
    let response =
        admin.admin("GET", "problems", &Value::Null).and_then(|response| response.success());
    response.ok().and_then(|list| serde_json::from_value(list).ok()).unwrap_or_default()
}

/// Adds up the equal problems of several nodes.
pub fn merged(problems: impl Iterator<Item = Problem>) -> Vec<Problem> {
    let mut all = Vec::<Problem>::new();
    for problem in problems {
        match all.iter_mut().find(|known| known.text == problem.text) {
            Some(known) => known.count += problem.count,
            None => all.push(problem),
        }
    }
    all
}

/// Removes what `earlier` has counted already.
pub fn since(mut problems: Vec<Problem>, earlier: &[Problem]) -> Vec<Problem> {
    for problem in &mut problems {
        let before = earlier.iter().find(|before| before.text == problem.text);
        problem.count = problem.count.saturating_sub(before.map_or(0, |before| before.count));
    }
    problems.retain(|problem| problem.count > 0);
    problems
}

/// A bot subscribes to the same stream of all its symbols, so silent streams with one cause count as one.
fn with_streams_joined(problems: &[Problem]) -> Vec<Problem> {
    let mut joined = Vec::<Problem>::new();
    for problem in problems {
        let has_same_cause =
            |earlier: &&mut Problem| earlier.kind == "stream" && earlier.advice == problem.advice;
        match joined.iter_mut().find(has_same_cause).filter(|_| problem.kind == "stream") {
            Some(earlier) => {
                earlier.count += problem.count;
                if !earlier.text.ends_with(OTHER_STREAMS) {
                    earlier.text.push_str(OTHER_STREAMS);
                }
            }
            None => joined.push(problem.clone()),
        }
    }
    joined
}

/// One line for each problem. If there are too many, every kind keeps its first ones.
pub fn lines(problems: &[Problem]) -> Vec<String> {
    let problems = with_streams_joined(problems);
    let mut seen_of_kind = BTreeMap::<&str, usize>::new();
    let mut ranked = Vec::from_iter(problems.iter().enumerate().map(|(index, problem)| {
        let seen = seen_of_kind.entry(&problem.kind).or_default();
        *seen += 1;
        (*seen, index)
    }));
    ranked.sort_unstable();
    let mut listed = Vec::from_iter(ranked.iter().take(LISTED_MAX).map(|(_, index)| *index));
    listed.sort_unstable();
    let mut lines = Vec::from_iter(listed.iter().map(|index| problems[*index].to_string()));
    if problems.len() > LISTED_MAX {
        lines.push(format!("and {} more of these kinds", problems.len() - LISTED_MAX));
    }
    lines
}

/// The list for a terminal, after an empty line. It is empty without problems.
pub fn text(problems: &[Problem]) -> String {
    if problems.is_empty() {
        return String::new();
    }
    let lines = String::from_iter(lines(problems).iter().map(|line| format!("  - {line}\n")));
    format!("\nThe bot's problems:\n{lines}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_problems_of_one_kind_do_not_hide_another() {
        let hosts =
            (0..50).map(|number| Problem::of_blocked_host(&format!("host{number}.test"), 1));
        let key = Problem { kind: "key".to_owned(), ..Problem::of_blocked_host("last.test", 2) };
        let lines = lines(&Vec::from_iter(hosts.chain([key])));
        assert!(lines[LISTED_MAX - 1].starts_with("blocked last.test (2 times): "), "{lines:?}");
        assert_eq!(lines[LISTED_MAX], "and 39 more of these kinds");
    }
}

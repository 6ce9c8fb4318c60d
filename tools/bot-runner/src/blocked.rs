//! The record of what an isolated bot could not reach. `exec` appends a line for each attempt: a host name, an address
//! and a port, or the path of a socket. It holds a shared lock on the file until its command has ended and all lines are
//! written. The Python and npm packages read it too.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use crate::problems::{Problem, SERVER_KIND, server_advice};

/// A line that begins with this says that the host which follows is a server in use on this machine.
pub const IN_USE: &str = "in-use ";
/// This one says that the bot has since started its own server there, so it has only been waiting for that.
pub const OWN: &str = "own ";
/// The most hosts that a result lists.
const HOSTS_MAX: usize = 1_000;
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The record of a bot lies beside its `BOT_DIR`.
pub(crate) fn record_file(bot_folder: &Path) -> PathBuf {
    bot_folder.with_added_extension("blocked-hosts")
}

/// What the bot with this `BOT_DIR` could not reach. Call it when the bot has ended.
pub fn of_ended_bot(bot_folder: &Path) -> Vec<Problem> {
    let path = record_file(bot_folder);
    let Ok(file) = File::open(&path) else { return Vec::new() };
    let end = Instant::now() + LOCK_TIMEOUT;
    while matches!(file.try_lock(), Err(TryLockError::WouldBlock)) && Instant::now() < end {
        thread::sleep(POLL_INTERVAL);
    }
    read(&path)
}

pub fn read(record: &Path) -> Vec<Problem> {
    let lines = fs::read_to_string(record).unwrap_or_default();
    let mut counts = BTreeMap::<&str, u64>::new();
    let mut in_use = BTreeSet::new();
    for line in lines.lines() {
        if let Some(host) = line.strip_prefix(IN_USE) {
            in_use.insert(host);
        } else if let Some(host) = line.strip_prefix(OWN) {
            in_use.remove(host);
        } else {
            *counts.entry(line).or_default() += 1;
        }
    }
    let servers = in_use
        .iter()
        .map(|host| Problem::of_blocked_server(host, counts.remove(host).unwrap_or(1)));
    let mut problems = Vec::from_iter(servers);
    problems.extend(counts.into_iter().map(|(host, count)| Problem::of_blocked_host(host, count)));
    problems.truncate(HOSTS_MAX);
    problems
}

/// Adds the problems of another run. One that is known keeps its count.
pub fn add_new(known: &mut Vec<Problem>, of_run: Vec<Problem>) {
    for problem in of_run {
        // The text of the same error may differ in each run, if it has a time.
        if problem.is_read_only_error() && known.iter().any(Problem::is_read_only_error) {
            continue;
        }
        let is_server = problem.kind == SERVER_KIND;
        match known.iter().position(|other| other.text == problem.text) {
            Some(index) if is_server && known[index].kind != SERVER_KIND => known[index] = problem,
            None if is_server || known.len() < HOSTS_MAX => known.push(problem),
            _ => {}
        }
    }
}

/// Says why a run with these problems is no test of the bot, if it has lacked a server. It has no full stop.
pub fn lack(problems: &[Problem]) -> Option<String> {
    let servers = problems.iter().filter(|problem| problem.kind == SERVER_KIND);
    let sentences = Vec::from_iter(servers.filter_map(Problem::blocked_host).map(|host| {
        format!(
            "The bot could not reach {host}, which is in use on this machine: {}",
            server_advice(host)
        )
    }));
    if sentences.is_empty() { None } else { Some(sentences.join(". ")) }
}

/// The hosts and ports among these problems, in alphabetical order.
pub fn hosts(problems: &[Problem]) -> Vec<&str> {
    let mut hosts = Vec::from_iter(problems.iter().filter_map(Problem::blocked_host));
    hosts.sort_unstable();
    hosts
}

//! The record of what an isolated bot could not reach. `exec` appends a line for each attempt: a host name, or an
//! address and a port. It holds a shared lock on the file until its command has ended and all lines are written.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use crate::problems::Problem;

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
    lines.lines().for_each(|host| *counts.entry(host).or_default() += 1);
    let counts = counts.into_iter().take(HOSTS_MAX);
    counts.map(|(host, count)| Problem::of_blocked_host(host, count)).collect()
}

/// Adds the hosts of another run. One that is known keeps its count.
pub fn add_new(known: &mut Vec<Problem>, of_run: Vec<Problem>) {
    for problem in of_run {
        if known.len() < HOSTS_MAX && known.iter().all(|other| other.text != problem.text) {
            known.push(problem);
        }
    }
}

/// The hosts and ports among these problems, in alphabetical order.
pub fn hosts(problems: &[Problem]) -> Vec<&str> {
    let mut hosts = Vec::from_iter(problems.iter().filter_map(Problem::blocked_host));
    hosts.sort_unstable();
    hosts
}

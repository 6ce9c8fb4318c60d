//! Writes the record of what the bot could not reach (`bot_runner::blocked`), and prints each host once.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use bot_runner::notice;
use bot_runner::problems::Problem;

const PRINTED_HOSTS_MAX: usize = 20;
const ATTEMPTS_MAX: usize = 100_000;

pub(super) struct Record {
    file: File,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    printed: BTreeSet<String>,
    attempts: usize,
}

impl Record {
    pub(super) fn open(path: &Path) -> io::Result<Record> {
        let file = File::options().create(true).read(true).append(true).open(path)?;
        // On a file system without locks, a reader may only miss the last line.
        let _ = file.lock_shared();
        Ok(Record { file, seen: Mutex::default() })
    }

    pub(super) fn add(&self, host: &str) {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        if seen.attempts == ATTEMPTS_MAX {
            return;
        }
        seen.attempts += 1;
        // Without it the list at the end lacks this attempt, which must not end the bot's DNS.
        let _ = (&self.file).write_all(format!("{host}\n").as_bytes());
        if seen.printed.len() < PRINTED_HOSTS_MAX && seen.printed.insert(host.to_owned()) {
            let Problem { text, advice, .. } = Problem::of_blocked_host(host, 1);
            notice(&format!("{text}: {advice}"));
        }
    }

    /// Tells readers that it has all attempts of the command.
    pub(super) fn mark_complete(&self) {
        // The lock also ends with this process.
        let _ = self.file.unlock();
    }
}

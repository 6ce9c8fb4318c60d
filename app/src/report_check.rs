//! The comparison of a history database with a data folder, for commands that read the database.

use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use history::Target;
use node::offline::Folder;
use store::segment::{LogKind, first_tail};
use store::{Disk, Lock};
use tracing::warn;

/// A writer that keeps up needs less than this for a command.
const WAIT_MAX: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Fails if the database has rows that do not belong to the log of this data folder.
pub(crate) fn check_belongs(target: &Target, folder: &Folder) -> Result<()> {
    if let Some(sequence) = check_continues(target, folder)? {
        folder.warn_of_later_commands("the history database", sequence);
    }
    Ok(())
}

/// Fails unless the log continues the database. Returns the database's last command, if it has any.
pub(crate) fn check_continues(target: &Target, folder: &Folder) -> Result<Option<u64>> {
    let Some(fingerprint) = history::read::history(target)?.fingerprint()? else { return Ok(None) };
    let found = folder.compare(fingerprint)?;
    let first = first_tail(&Disk, &folder.data_dir.log, LogKind::Events)?.last_begun() + 1;
    history::Error::check(found, target.name())?;
    let (database, sequence) = (target.name().to_owned(), fingerprint.sequence);
    ensure!(sequence + 1 >= first, history::Error::Gap { database, sequence, first });
    Ok(Some(sequence))
}

/// Warns if the database lacks commands of the log. The writer of a running exchange gets a moment to add them.
pub(crate) fn warn_if_behind(target: &Target, folder: &Folder, data: &Path) -> Result<()> {
    let mut history = history::read::history(target)?;
    let last = folder.last_tail(LogKind::Commands)?.sequence;
    let is_running = Lock::is_held(data);
    let deadline = Instant::now() + WAIT_MAX;
    let missing = loop {
        let written = history.fingerprint()?.map_or(0, |fingerprint| fingerprint.sequence);
        if written >= last || !folder.has_commands_after(written)? {
            return Ok(());
        }
        if !is_running || Instant::now() >= deadline {
            break last - written;
        }
        thread::sleep(POLL_INTERVAL);
    };
    let advice = if is_running {
        "ask again when it has caught up"
    } else {
        "`outcry run report` adds them"
    };
    warn!(
        "{} is behind the log, so this result lacks the last {missing} commands: {advice}",
        target.name()
    );
    Ok(())
}

//! The files of a bot that has no private view, and has ordered in a first start. If it goes on from them in its second
//! start, whose exchange has none of those orders, the result is wrong. A log file does no harm, because the bot does not
//! read it.

use std::path::Path;
use std::time::SystemTime;

use anyhow::{Result, bail};
use bot_runner::changed_files;
use platform::read_watch::ReadWatch;

pub(super) struct FirstStartFiles {
    names: String,
    /// `None` if the system cannot tell, and the files then count as read.
    reads: Option<ReadWatch>,
}

impl FirstStartFiles {
    /// Returns `None` if nothing in the bot's folder, except in `data`, was written after `started`.
    pub(super) fn find(
        folder: &Path,
        started: SystemTime,
        data: Option<&Path>,
    ) -> Option<FirstStartFiles> {
        let files = changed_files::written_since(folder, started, data);
        let names = changed_files::names(folder, &files)?;
        Some(FirstStartFiles { names, reads: ReadWatch::of(&files).ok() })
    }

    /// Call it while the second start runs, and at its end. `is_past_first_start` says whether the bot has come further
    /// than it did then. One that has not ordered again by then has probably seen that a file exists.
    pub(super) fn check(
        &self,
        is_past_first_start: bool,
        has_ordered: impl Fn() -> bool,
    ) -> Result<()> {
        let has_read = self.reads.as_ref().is_none_or(ReadWatch::has_seen_read);
        if !has_read && (!is_past_first_start || has_ordered()) {
            return Ok(());
        }
        bail!(
            "the bot would go on from its first start, in which it has placed orders and written {}. Reset what it has \
             saved, and run it with --lockstep",
            self.names
        )
    }
}

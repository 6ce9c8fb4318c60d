//! The comparison of a history database with a data folder, for commands that read the database.

use anyhow::{Result, ensure};
use history::Target;
use node::offline::Folder;
use store::Disk;
use store::segment::{LogKind, first_tail};

/// Fails if the database has rows that do not belong to the log of this data folder.
pub(crate) fn check_belongs(target: &Target, folder: &Folder) -> Result<()> {
    let Some(fingerprint) = history::read::history(target)?.fingerprint()? else { return Ok(()) };
    let found = folder.compare(fingerprint)?;
    let first = first_tail(&Disk, &folder.data_dir.log, LogKind::Events)?.last_begun() + 1;
    history::Error::check(found, target.name())?;
    let (database, sequence) = (target.name().to_owned(), fingerprint.sequence);
    ensure!(sequence + 1 >= first, history::Error::Gap { database, sequence, first });
    folder.warn_of_later_commands("the history database", sequence);
    Ok(())
}

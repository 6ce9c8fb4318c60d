//! Swaps the logs of a stopped data folder for new ones, which a command has built in a subfolder.
//!
//! Each rename is durable before the next. Between the first and the last, nothing opens the folder, and repeating
//! the command completes the swap.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use bus::NODE_NAME;
use store::{Disk, Replacement, Storage};

/// In the data folder: the logs from before `repair --clock`, as a data folder of their own.
pub const BEFORE_REPAIR_NAME: &str = "before-repair";
pub(crate) const REJOIN_STAGING: &str = "before-rejoin.new";
/// The place of the first shows whether a swap has begun.
const FOLDERS: [&str; 3] = ["log", "snapshots", "views"];

/// Errors: a command has moved only a part of the folder, so no node may start on it.
pub(crate) fn check_whole(data: &Path) -> Result<()> {
    ensure!(
        !data.join(REJOIN_STAGING).exists(),
        "`outcry standby rejoin` was interrupted in {}: run it again",
        data.display()
    );
    Swap::check_none_interrupted(data)
}

/// The subfolders of one command.
#[derive(Clone, Copy)]
pub(crate) struct Swap {
    command: &'static str,
    new: &'static str,
    old: &'static str,
}

impl Swap {
    pub(crate) const RENUMBER: Swap =
        Swap { command: "cluster begin", new: "renumbered", old: "renumbered/old" };
    pub(crate) const REPAIR: Swap =
        Swap { command: "repair --clock", new: "repaired", old: BEFORE_REPAIR_NAME };
    pub(crate) const UNARCHIVE: Swap =
        Swap { command: "unarchive", new: "unarchived", old: "unarchived/old" };
    const ALL: [Swap; 3] = [Swap::RENUMBER, Swap::REPAIR, Swap::UNARCHIVE];

    pub(crate) fn check_none_interrupted(data: &Path) -> Result<()> {
        for swap in Swap::ALL {
            ensure!(
                !swap.has_begun(data),
                "`outcry {}` was interrupted in {}: run it again",
                swap.command,
                data.display()
            );
        }
        Ok(())
    }

    /// Completes an interrupted swap, or else calls `build` with the path for the new parts, and swaps those. `build`
    /// creates that folder whole or not at all. The caller holds the data folder's lock.
    pub(crate) fn run(self, data: &Path, build: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
        self.run_on(&Disk, data, build)
    }

    fn run_on(
        self,
        disk: &dyn Storage,
        data: &Path,
        build: impl FnOnce(&Path) -> Result<()>,
    ) -> Result<()> {
        let [new, old] = self.folders(data);
        if !self.has_begun(data) {
            // The exchange may have traded since an earlier call built these.
            if new.exists() {
                let _ = fs::remove_dir(&old);
                remove(disk, &new)?;
            }
            build(&new)?;
        }
        if !new.exists() {
            return Ok(());
        }
        disk.create_directory(&old)?;
        for name in FOLDERS.into_iter().filter(|name| new.join(name).exists()) {
            if data.join(name).exists() {
                move_durably(disk, name, data, &old)?;
            }
            move_durably(disk, name, &new, data)?;
        }
        // The node file is never absent, or the folder would look like a new one.
        if new.join(NODE_NAME).exists() {
            Replacement::of(&old.join(NODE_NAME)).write(disk, fs::read(data.join(NODE_NAME))?)?;
            move_durably(disk, NODE_NAME, &new, data)?;
        }
        remove(disk, &new)
    }

    fn folders(self, data: &Path) -> [PathBuf; 2] {
        [self.new, self.old].map(|name| data.join(name))
    }

    fn has_begun(self, data: &Path) -> bool {
        let [new, old] = self.folders(data);
        new.exists() && old.join(FOLDERS[0]).exists()
    }
}

/// Moves a file or a folder from one folder to another.
pub(crate) fn move_durably(
    disk: &dyn Storage,
    name: &str,
    from: &Path,
    to: &Path,
) -> io::Result<()> {
    disk.rename(&from.join(name), &to.join(name))?;
    disk.sync_directory(to)?;
    disk.sync_directory(from)
}

/// The folder first loses its name, so that no half of it can be taken for new parts.
fn remove(disk: &dyn Storage, folder: &Path) -> Result<()> {
    let hidden = StagingFolder::begin(folder)?;
    disk.rename(folder, &hidden.0)?;
    Ok(disk.sync_directory(folder.parent().unwrap_or(folder))?)
}

/// A hidden folder next to the destination. It is renamed when finished, and removed otherwise.
pub(crate) struct StagingFolder(pub(crate) PathBuf);

impl StagingFolder {
    pub(crate) fn begin(destination: &Path) -> Result<StagingFolder> {
        let destination = std::path::absolute(destination)?;
        let Some(name) = destination.file_name() else {
            bail!("{} has no name", destination.display())
        };
        let mut hidden = OsString::from(".");
        hidden.push(name);
        hidden.push(".unfinished");
        let path = destination.with_file_name(hidden);
        // Left over from a copy that was killed.
        let _ = fs::remove_dir_all(&path);
        Disk.create_directory(&path).with_context(|| format!("cannot make {}", path.display()))?;
        Ok(StagingFolder(path))
    }

    pub(crate) fn finish(self, destination: &Path) -> Result<()> {
        Disk.sync_directory(&self.0)?;
        fs::rename(&self.0, destination)
            .with_context(|| format!("cannot make {}", destination.display()))?;
        Ok(Disk.sync_directory(self.0.parent().unwrap_or(Path::new("/")))?)
    }
}

impl Drop for StagingFolder {
    fn drop(&mut self) {
        // After the rename this path no longer exists.
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[cfg(test)]
pub(crate) mod tests;

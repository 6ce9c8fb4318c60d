//! Keeps the runs of `certify`, of a drill and of a comparison from sharing the bot's files. Each run gets a private
//! view of the bot's folder. Where it cannot, the folder is watched, and a change makes the results void.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use platform::temporary;
use tempfile::TempDir;

use crate::changed_files::ChangedFiles;
use crate::folder_view::{FolderView, reject_other_owners};
use crate::isolation::Isolation;

/// File systems allow 255, and the overlay's second folder adds an extension.
const NAME_BYTES_MAX: usize = 240;

pub enum RunFiles {
    Private {
        /// It has a folder for each run that has written something.
        folder: TempDir,
        linked: ChangedFiles,
    },
    Shared {
        files: ChangedFiles,
        reason: String,
    },
}

impl RunFiles {
    /// Call it after [`Isolation::check`], and before the first run.
    pub fn prepare(isolation: &Isolation) -> Result<RunFiles> {
        let reason = match isolation.reason_for_shared_folder() {
            Some(reason) => reason.to_owned(),
            None => {
                let folder = temporary::folder("outcry-runs-");
                let folder = folder.context("cannot make a temporary folder: set TMPDIR")?;
                // A bot may write its keys.
                fs::set_permissions(&folder, Permissions::from_mode(0o700))?;
                let view = reject_other_owners(Path::new("."))
                    .and_then(|()| FolderView::open(&folder.path().join("test"), folder.path()));
                match view {
                    Ok(_) => {
                        let linked = ChangedFiles::watch_links(isolation.working_folder())?;
                        return Ok(RunFiles::Private { folder, linked });
                    }
                    Err(error) => format!("{error:#}"),
                }
            }
        };
        Ok(RunFiles::Shared { files: ChangedFiles::watch(isolation.working_folder())?, reason })
    }

    /// The folder for what the run with this name writes, if it gets a view.
    pub fn folder_of(&self, run: &str) -> Option<PathBuf> {
        let RunFiles::Private { folder, .. } = self else { return None };
        let is_plain = |letter: char| letter.is_alphanumeric() || "=.-_".contains(letter);
        let name = run.chars().map(|letter| if is_plain(letter) { letter } else { '_' });
        let mut name = String::from_iter(name);
        name.truncate(name.floor_char_boundary(NAME_BYTES_MAX));
        Some(folder.path().join(name))
    }

    /// `shared` is as for [`FolderView::open`].
    pub fn open_view(&self, run: &str, shared: &Path) -> Result<Option<FolderView>> {
        self.folder_of(run).map(|written| FolderView::open(&written, shared)).transpose()
    }

    /// Says why the results are void, if the runs share the folder and it has changed.
    pub fn failure(&self) -> Option<String> {
        let (files, reason) = match self {
            RunFiles::Shared { files, reason } => (files, reason.as_str()),
            RunFiles::Private { linked, .. } => (linked, "a link leads out of the bot's own"),
        };
        Some(format!(
            "Files in the bot's folder have changed: {}. So one run may have affected another. The runs share \
             that folder, because {reason}. Let the bot write its files to $BOT_DIR",
            files.names()?
        ))
    }

    /// Leaves what the runs have written to the user, and returns its folder. Call it when all views are closed.
    pub fn keep(self) -> Option<PathBuf> {
        let RunFiles::Private { folder, .. } = self else { return None };
        if !fs::read_dir(&folder).ok()?.flatten().any(|entry| entry.path().is_dir()) {
            return None;
        }
        temporary::keep(folder.path());
        Some(folder.keep())
    }
}

/// The sentence of a result that names the folder of [`RunFiles::keep`].
pub fn kept_text(folder: &Path) -> String {
    format!("What each run wrote to the bot's folder is in {}", folder.display())
}

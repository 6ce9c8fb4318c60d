//! Keeps a tested bot from changing the user's files, and its runs from sharing theirs. Each run gets a private view.
//! Where that is only a copy, the bot can still reach the real folder. So that is watched, and a change makes the
//! results void.

use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use platform::temporary;
use tempfile::TempDir;

use crate::changed_files::{self, ChangedFiles};
use crate::folder_view::{ELSEWHERE, FolderView, ViewPlan, open_namespaces};
use crate::isolation::Isolation;

pub const FOLDER_PREFIX: &str = "outcry-runs-";
/// File systems allow 255, and the storage of a view adds an extension.
const NAME_BYTES_MAX: usize = 240;

pub struct RunFiles {
    /// It has a folder for each run that has written something.
    folder: TempDir,
    /// False for an image's own command, which starts from the image's files.
    has_views: bool,
    reason_for_no_layers: Option<String>,
    watched: Option<ChangedFiles>,
}

impl RunFiles {
    /// For several runs. Call it after [`Isolation::check`], and before the first one.
    pub fn prepare(isolation: &Isolation) -> Result<RunFiles> {
        let mut files = RunFiles::unwatched(isolation)?;
        if files.reason_for_no_layers.is_some() {
            files.watched =
                Some(ChangedFiles::watch(isolation.working_folder(), isolation.shared())?);
        }
        Ok(files)
    }

    /// The same for a single run. It has none if the bot keeps its real files. The exchange writes to `data`.
    pub fn of_single_run(isolation: &Isolation, data: Option<&Path>) -> Result<Option<RunFiles>> {
        if isolation.is_off() || isolation.starts_in_image() {
            return Ok(None);
        }
        let mut files = RunFiles::unwatched(isolation)?;
        if files.reason_for_no_layers.is_some() {
            let mut shared = isolation.shared().to_vec();
            shared.extend(data.map(Path::to_owned));
            // No other result depends on this one, so a folder that is too large to watch does not stop it.
            files.watched = ChangedFiles::watch(isolation.working_folder(), &shared).ok();
        }
        Ok(Some(files))
    }

    pub(crate) fn unwatched(isolation: &Isolation) -> Result<RunFiles> {
        let folder = temporary::folder(FOLDER_PREFIX);
        let folder = folder.context("cannot make a temporary folder: set TMPDIR")?;
        // A bot may write its keys. In a container, it may be another user.
        let mode = if isolation.is_in_container() { 0o711 } else { 0o700 };
        fs::set_permissions(&folder, Permissions::from_mode(mode))?;
        let reason_for_no_layers = match isolation.reason_for_no_layers() {
            Some(reason) => Some(reason.to_owned()),
            None => open_namespaces().err().map(|error| format!("{error:#}")),
        };
        let has_views = !isolation.starts_in_image();
        Ok(RunFiles { folder, has_views, reason_for_no_layers, watched: None })
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The plan for the run with this name, if it gets a view.
    pub fn plan_of(&self, run: &str) -> Option<ViewPlan> {
        if !self.has_views {
            return None;
        }
        let is_plain = |letter: char| letter.is_alphanumeric() || "=.-_".contains(letter);
        let name = run.chars().map(|letter| if is_plain(letter) { letter } else { '_' });
        let mut name = String::from_iter(name);
        name.truncate(name.floor_char_boundary(NAME_BYTES_MAX));
        let has_layers = self.reason_for_no_layers.is_none();
        Some(ViewPlan { kept: self.folder.path().join(name), has_layers })
    }

    /// `shared` is as for [`FolderView::open`].
    pub fn open_view(&self, run: &str, shared: &Path) -> Result<Option<FolderView>> {
        self.plan_of(run).map(|plan| FolderView::open(&plan, &[shared])).transpose()
    }

    /// Says why the results are void, if the real folder is watched and has changed.
    pub fn failure(&self) -> Option<String> {
        let names = self.watched.as_ref()?.names()?;
        let reason = self.reason_for_no_layers.as_ref()?;
        let advice = if self.has_views {
            "A run's copy of the folder leaves out large files, links and absolute paths. Let the bot write such files \
             to $BOT_DIR, or add --share PATH if it may change the real ones"
        } else {
            "Let the bot write its files to $BOT_DIR"
        };
        Some(format!(
            "Files in the bot's folder have changed: {names}. So one run may affect another. The bot has no private \
             layers, because {reason}. {advice}"
        ))
    }

    /// Leaves what the runs have written to the user, and returns its folder. Call it when all views are closed.
    pub fn keep(self) -> Option<PathBuf> {
        if !fs::read_dir(&self.folder).ok()?.flatten().any(|entry| entry.path().is_dir()) {
            return None;
        }
        temporary::keep(self.folder.path());
        Some(self.folder.keep())
    }
}

/// The sentence of a result that names the folder of [`RunFiles::keep`], and the first few files in it.
pub fn kept_text(folder: &Path) -> String {
    let as_seen_by_bot = |file: PathBuf| {
        let in_run = PathBuf::from_iter(file.components().skip(1));
        in_run
            .strip_prefix(ELSEWHERE)
            .map_or_else(|_| in_run.clone(), |rest| Path::new("/").join(rest))
    };
    let files = changed_files::files_below(folder).into_iter().map(as_seen_by_bot);
    let mut files = Vec::from_iter(BTreeSet::from_iter(files));
    files.sort_by_key(|file| file.is_absolute());
    written_text(&changed_files::names(Path::new("."), &files).unwrap_or_default(), folder)
}

pub(crate) fn written_text(names: &str, folder: &Path) -> String {
    format!("What the bot wrote ({names}) is in {}", folder.display())
}

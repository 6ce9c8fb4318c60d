//! The temporary folder behind a view.
//!
//! ```text
//! files/home/ann/bot/   the layer or the copy of /home/ann/bot
//! work/                 a work folder for each overlay
//! folders               the private folders so far; commands lock it while they add theirs
//! started               its time is the start of the run
//! tmp                   without layers: a short path to the copy of the temporary folder
//! ```

use std::ffi::OsStr;
use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::changed_files::is_cache;

/// Among the kept files of a run, this folder has those from outside the current one, by their full paths.
pub(crate) const ELSEWHERE: &str = "_elsewhere";

pub(super) struct Storage(PathBuf);

impl Storage {
    pub(super) fn create(path: &Path) -> io::Result<Storage> {
        fs::create_dir(path)?;
        // In a container the bot may be another user. The folder above decides who gets here.
        fs::set_permissions(path, Permissions::from_mode(0o777))?;
        File::create(path.join("started"))?;
        Storage::open(path)
    }

    pub(super) fn open(path: &Path) -> io::Result<Storage> {
        fs::canonicalize(path).map(Storage)
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }

    /// The private counterpart of an absolute path.
    pub(super) fn of(&self, real: &Path) -> PathBuf {
        let mut private = self.0.join("files");
        private.extend(real.components().skip(1));
        private
    }

    pub(super) fn new_work_folder(&self) -> io::Result<PathBuf> {
        let parent = self.0.join("work");
        fs::create_dir_all(&parent)?;
        // On simulated time, a random name can be the same in each command.
        let prefix = format!("{}-", std::process::id());
        Ok(tempfile::TempDir::with_prefix_in(prefix, parent)?.keep())
    }

    /// Waits until no other command adds folders.
    pub(super) fn lock_folder_list(&self) -> io::Result<FolderList> {
        let path = self.0.join("folders");
        let mut file = File::options().create(true).read(true).append(true).open(path)?;
        file.lock()?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        let paths = bytes.split(|byte| *byte == 0).filter(|path| !path.is_empty());
        Ok(FolderList { folders: paths.map(|path| OsStr::from_bytes(path).into()).collect(), file })
    }

    /// By the clock of the file system. A private file with an earlier time was not written by the run.
    pub(super) fn started(&self) -> io::Result<SystemTime> {
        fs::metadata(self.0.join("started"))?.modified()
    }

    /// The real paths of the files that the run has written, except for caches.
    pub(super) fn written(&self, working_folder: &Path) -> Vec<PathBuf> {
        let started = self.started().unwrap_or(SystemTime::UNIX_EPOCH);
        let mut written = Vec::new();
        let mut waiting = vec![PathBuf::from("/")];
        while let Some(folder) = waiting.pop() {
            for entry in fs::read_dir(self.of(&folder)).into_iter().flatten().flatten() {
                let Ok(file) = entry.metadata() else { continue };
                let real = folder.join(entry.file_name());
                if file.is_file() && is_changed(&file, &real, started) {
                    written.push(real);
                } else if file.is_dir() {
                    let is_skipped = is_cache(&entry.path()) || is_cache(&real);
                    if !is_skipped || working_folder.starts_with(&real) {
                        waiting.push(real);
                    }
                }
            }
        }
        written.sort_by_key(|file| (!file.starts_with(working_folder), file.clone()));
        written
    }

    pub(super) fn move_written(&self, working_folder: &Path, kept: &Path) {
        for real in self.written(working_folder) {
            let target = match real.strip_prefix(working_folder) {
                Ok(inner) => kept.join(inner),
                Err(_) => kept.join(ELSEWHERE).join(real.strip_prefix("/").unwrap_or(&real)),
            };
            let private = self.of(&real);
            // The result names only the files that have arrived.
            let _ = fs::create_dir_all(target.parent().unwrap_or(kept));
            let _ =
                fs::rename(&private, &target).or_else(|_| fs::copy(&private, &target).map(drop));
        }
    }

    /// What cannot be removed stays in a temporary folder.
    pub(super) fn remove(&self) {
        // The kernel makes its work folders without any permission, and a bot may protect its own.
        let mut waiting = vec![self.0.clone()];
        while let Some(folder) = waiting.pop() {
            let _ = fs::set_permissions(&folder, Permissions::from_mode(0o700));
            let entries = fs::read_dir(folder).into_iter().flatten().flatten();
            let folders = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
            waiting.extend(folders.map(|entry| entry.path()));
        }
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// A copy keeps the time of its original. An overlay also copies a file that is only opened for writing, as SQLite opens
/// each database.
fn is_changed(private: &Metadata, real: &Path, started: SystemTime) -> bool {
    let Ok(modified) = private.modified() else { return true };
    let is_same = |original: Metadata| {
        original.len() == private.len() && original.modified().ok() == Some(modified)
    };
    modified >= started && !fs::symlink_metadata(real).is_ok_and(is_same)
}

/// The lock ends on drop.
pub(super) struct FolderList {
    pub(super) folders: Vec<PathBuf>,
    file: File,
}

impl FolderList {
    pub(super) fn add(&mut self, folder: &Path) -> io::Result<()> {
        self.file.write_all(&[folder.as_os_str().as_bytes(), &[0]].concat())
    }
}

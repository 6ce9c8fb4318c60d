//! Makes the private counterpart of a folder in a view's storage.
//!
//! An overlay is the cheapest way, and is used wherever it works. Any other folder is rebuilt: its small files are
//! copied, its folders are treated in the same way, and the rest is the original, as a read-only mount or as a link.

use std::collections::VecDeque;
use std::fs::{self, File, Metadata, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{env, io};

use platform::namespaces::{self, MountTree};
use rustix::fs::{Access, access};
use rustix::process::{getegid, geteuid};

use super::folders::{CopyLimits, PrivateFolder, is_of_system};
use super::storage::Storage;
use crate::changed_files::is_ignored;

/// Folders that are not copied as a part of the home. They have keys, or macOS asks the user before a program lists them.
const PERSONAL_FOLDERS: [&str; 10] = [
    ".aws",
    ".gnupg",
    ".ssh",
    "Desktop",
    "Documents",
    "Downloads",
    "Library",
    "Movies",
    "Music",
    "Pictures",
];
/// The most links in a folder above a copy.
const LINKS_MAX: usize = 2_000;

pub(super) struct Builder<'a> {
    storage: &'a Storage,
    /// The private folders of this command and of earlier ones.
    private: &'a [PathBuf],
    earlier: &'a [PathBuf],
    shared: &'a [PathBuf],
    /// The machine's mounts. `None` if this process cannot mount.
    mount_points: Option<Vec<PathBuf>>,
    overlays: Vec<PathBuf>,
}

impl<'a> Builder<'a> {
    pub(super) fn new(
        storage: &'a Storage,
        private: &'a [PathBuf],
        earlier: &'a [PathBuf],
        shared: &'a [PathBuf],
        mount_points: Option<Vec<PathBuf>>,
    ) -> Builder<'a> {
        Builder { storage, private, earlier, shared, mount_points, overlays: Vec::new() }
    }

    /// Add a folder before those inside it.
    pub(super) fn add(&mut self, top: &PrivateFolder) -> io::Result<()> {
        if self.overlays.iter().any(|overlay| top.path.starts_with(overlay)) {
            return Ok(());
        }
        if self.mount_points.is_none() {
            self.link_surroundings(&top.path)?;
        }
        let mut limits = top.limits;
        // The limits go to the files that are nearest to the top.
        let mut waiting = VecDeque::from([(top.path.clone(), self.mount_points.is_some())]);
        while let Some((folder, may_have_overlay)) = waiting.pop_front() {
            let is_needed = self.private.iter().any(|private| private.starts_with(&folder));
            if is_of_system(&folder) && !is_needed {
                self.show_original(&folder, true);
                continue;
            }
            // The kernel refuses an overlay over a mount, but allows those beside it.
            let is_split = may_have_overlay && self.contains_mount(&folder);
            if may_have_overlay && !is_split && self.mount_overlay(&folder).is_ok() {
                self.overlays.push(folder);
            } else if is_needed || is_split || limits.entries > 0 && self.is_copied(&folder) {
                let inner = self.rebuild(&folder, &mut limits)?;
                waiting.extend(inner.into_iter().map(|inner| (inner, is_split)));
            } else {
                self.show_original(&folder, true);
            }
        }
        Ok(())
    }

    fn contains_mount(&self, folder: &Path) -> bool {
        let mut mounts = self.mount_points.iter().flatten().chain(self.earlier);
        mounts.any(|mount| mount != folder && mount.starts_with(folder))
    }

    fn mount_overlay(&self, folder: &Path) -> io::Result<()> {
        make_folders(self.storage, folder)?;
        namespaces::mount_overlay(
            folder,
            &self.storage.of(folder),
            &self.storage.new_work_folder()?,
        )
    }

    fn is_copied(&self, folder: &Path) -> bool {
        !self.is_shared(folder) && is_examined(folder)
    }

    fn is_shared(&self, path: &Path) -> bool {
        self.shared.iter().any(|shared| shared == path)
    }

    /// Fills the private folder with all entries but folders, which it returns.
    fn rebuild(&self, folder: &Path, limits: &mut CopyLimits) -> io::Result<Vec<PathBuf>> {
        self.remove_link_to_original(folder)?;
        make_folders(self.storage, folder)?;
        let mut inner_folders = Vec::new();
        for (path, file) in sorted_entries(folder) {
            let is_storage = self.storage.path().parent() == Some(&path);
            if is_storage || self.private.contains(&path) {
                continue;
            }
            limits.entries = limits.entries.saturating_sub(1);
            if file.is_dir() {
                inner_folders.push(path);
                continue;
            }
            self.remove_link_to_original(&path)?;
            if fs::symlink_metadata(self.storage.of(&path)).is_ok() {
                continue;
            }
            if let Some(copy) = self.copy_behind_link(&path, &file) {
                symlink(copy, self.storage.of(&path))?;
            } else if self.is_shared(&path) || !copy_if_small(self.storage, &path, &file, limits) {
                self.show_original(&path, false);
            }
        }
        Ok(inner_folders)
    }

    /// Without layers, a link to a private folder must lead to its copy. `~/.cache` is often a link to another disk.
    fn copy_behind_link(&self, path: &Path, file: &Metadata) -> Option<PathBuf> {
        if self.mount_points.is_some() || !file.is_symlink() {
            return None;
        }
        let target = fs::canonicalize(path).ok()?;
        self.private.contains(&target).then(|| self.storage.of(&target))
    }

    /// One that has disappeared, or that this user cannot reach, is left out.
    fn show_original(&self, path: &Path, is_folder: bool) {
        let private = self.storage.of(path);
        let _ = if self.mount_points.is_some() {
            MountTree::of(path).and_then(MountTree::read_only).and_then(|original| {
                make_mount_point(&private, is_folder)?;
                original.show_at(&private)
            })
        } else {
            symlink(path, private)
        };
    }

    /// Nothing may be made behind such a link, which would be in the user's own folder.
    fn remove_link_to_original(&self, path: &Path) -> io::Result<()> {
        let private = self.storage.of(path);
        if fs::read_link(&private).is_ok_and(|target| target == path) {
            fs::remove_file(private)?;
        }
        Ok(())
    }

    /// Makes the folders above a copy, with links to their entries, so that a path such as `../data` still works.
    fn link_surroundings(&self, top: &Path) -> io::Result<()> {
        for folder in Vec::from_iter(top.ancestors()).into_iter().rev() {
            let private = self.storage.of(folder);
            self.remove_link_to_original(folder)?;
            if folder != top && !private.exists() {
                make_folders(self.storage, folder)?;
                for entry in fs::read_dir(folder).into_iter().flatten().flatten().take(LINKS_MAX) {
                    self.show_original(&entry.path(), false);
                }
            }
        }
        Ok(())
    }
}

/// Without root, a namespace knows only the user and the first group, and an overlay cannot take over a file or a folder
/// of another. So those that the user may change are copied in advance. Call it outside the namespaces.
pub(super) fn copy_files_of_others(storage: &Storage, top: &PrivateFolder) -> io::Result<()> {
    make_folders(storage, &top.path)?;
    let own = (geteuid().as_raw(), getegid().as_raw());
    let device = fs::metadata(&top.path)?.dev();
    let mut limits = top.limits;
    let mut waiting = VecDeque::from([(top.path.clone(), false)]);
    while limits.entries > 0
        && let Some((folder, is_below_other)) = waiting.pop_front()
    {
        for entry in fs::read_dir(&folder).into_iter().flatten().flatten().take(limits.entries) {
            limits.entries -= 1;
            let path = entry.path();
            let Ok(file) = entry.metadata() else { continue };
            let is_of_other = is_below_other || (file.uid(), file.gid()) != own;
            let needs_copy = is_of_other && access(&path, Access::WRITE_OK).is_ok();
            if file.is_dir() && file.dev() == device && !is_of_system(&path) {
                if needs_copy {
                    make_folders(storage, &path)?;
                }
                if is_examined(&path) {
                    waiting.push_back((path, is_of_other && !needs_copy));
                }
            } else if file.is_file() && needs_copy && !storage.of(&path).exists() {
                make_folders(storage, &folder)?;
                copy_if_small(storage, &path, &file, &mut limits);
            }
        }
    }
    Ok(())
}

/// Whether a folder may have a bot's state.
fn is_examined(folder: &Path) -> bool {
    !is_personal(folder) && !is_ignored(folder) && !folder.join("pyvenv.cfg").exists()
}

fn is_personal(folder: &Path) -> bool {
    let Some(home) = env::home_dir().and_then(|home| fs::canonicalize(home).ok()) else {
        return false;
    };
    let library = home.join("Library");
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    if folder.parent() == Some(&home) {
        return PERSONAL_FOLDERS.contains(&&*name);
    }
    // The folders of mail, contacts and Apple's other programs are guarded by macOS too.
    let is_of_apple = name.starts_with("com.apple.") || name == "AddressBook";
    folder.parent() == Some(&library) || folder.starts_with(&library) && is_of_apple
}

/// The smallest come first, so that the limit of bytes leaves out few files.
fn sorted_entries(folder: &Path) -> Vec<(PathBuf, Metadata)> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut entries =
        Vec::from_iter(entries.filter_map(|entry| Some((entry.path(), entry.metadata().ok()?))));
    entries.sort_by_key(|(path, file)| (file.len(), path.clone()));
    entries
}

/// Returns whether it has made the copy.
fn copy_if_small(storage: &Storage, path: &Path, file: &Metadata, limits: &mut CopyLimits) -> bool {
    let private = storage.of(path);
    if file.is_symlink() {
        return fs::read_link(path).and_then(|target| symlink(target, private)).is_ok();
    }
    if !file.is_file() || limits.entries == 0 || file.len() > limits.file_bytes.min(limits.bytes) {
        return false;
    }
    limits.bytes -= file.len();
    let copied = fs::copy(path, &private).and_then(|_| {
        // What another program has written since the start must not look like the bot's work.
        let before_start = storage.started()? - Duration::from_secs(1);
        File::open(&private)?.set_modified(file.modified()?.min(before_start))?;
        keep_owner(&private, file);
        Ok(())
    });
    if copied.is_err() {
        let _ = fs::remove_file(private);
    }
    copied.is_ok()
}

/// Makes the private counterparts of a folder and of those above it.
fn make_folders(storage: &Storage, folder: &Path) -> io::Result<()> {
    let private = storage.of(folder);
    if private.exists() {
        return Ok(());
    }
    if let Some(parent) = folder.parent() {
        make_folders(storage, parent)?;
    }
    fs::create_dir(&private)?;
    // It may have disappeared since it was listed.
    if let Ok(real) = fs::metadata(folder) {
        fs::set_permissions(&private, Permissions::from_mode(real.mode() | 0o700))?;
        keep_owner(&private, &real);
    }
    Ok(())
}

/// It matters if root starts its bot as another user, and only root may do it.
fn keep_owner(private: &Path, real: &Metadata) {
    let _ = lchown(private, Some(real.uid()), Some(real.gid()));
}

/// Makes an empty file or folder, unless there is one.
pub(super) fn make_mount_point(path: &Path, is_folder: bool) -> io::Result<()> {
    if is_folder {
        return fs::create_dir_all(path);
    }
    // A link that hides a socket from another command of the run will do.
    if fs::symlink_metadata(path).is_err() {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        // With this time it does not count as written by the bot.
        File::create_new(path)?.set_modified(SystemTime::UNIX_EPOCH)?;
    }
    Ok(())
}

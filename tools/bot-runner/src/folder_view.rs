//! One run's private view of the current folder: an overlay in a mount namespace, which all commands of the run join.
//! Their writes go to a temporary folder, so the user's files do not change.

use std::fs::{self, DirBuilder, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, FileTypeExt, MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, iter};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use platform::namespaces::{self, Namespaces};
use platform::{linux, neighbors};
use rustix::fs::{Access, access};
use rustix::process::{getegid, geteuid};
use sdk::this_program;

use crate::changed_files::{entries, is_cache};

/// `exec` makes such a folder for each command. It lies in the view if `TMPDIR` does.
pub const EXEC_FOLDER_PREFIX: &str = "outcry-exec-";

/// On drop, only what is worth keeping stays of the run's files.
pub struct FolderView {
    namespaces: Namespaces,
    layers: Layers,
}

/// The arguments of `outcry folder-view`.
#[derive(Debug, Args)]
pub struct ViewFolders {
    /// Empty folder for what the run writes
    written: PathBuf,
    /// Folder that stays the real one, even if it lies in the current folder
    shared: PathBuf,
}

impl FolderView {
    /// `written` is a new folder. `shared` has the files that the bot shares with this process, such as its clock.
    pub fn open(written: &Path, shared: &Path) -> Result<FolderView> {
        let layers = Layers::create(written)?;
        let mut command = Command::new(this_program());
        command.args(["folder-view", "--"]).args([written, shared]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut holder = command.spawn()?;
        let is_mounted = holder.stdout.take().context("no output")?.read_exact(&mut [0]).is_ok();
        let namespaces = Namespaces::of(holder.id());
        // This closes its input, at which it ends.
        let errors = holder.wait_with_output()?.stderr;
        let reason = String::from_utf8_lossy(&errors);
        ensure!(is_mounted, "{}", reason.trim().trim_start_matches("outcry: "));
        Ok(FolderView { namespaces: namespaces?, layers })
    }

    /// The flags with which `exec` runs its command in this view.
    pub(crate) fn flags(&self) -> Vec<String> {
        let paths = self.namespaces.paths();
        paths.iter().map(|path| format!("--join={}", path.display())).collect()
    }

    /// Removes what a void run has written.
    pub fn discard(self) -> io::Result<()> {
        fs::remove_dir_all(&self.layers.written)
    }
}

/// The work of `outcry folder-view`: mounts the view, prints a line, and waits for the end of its input.
pub fn hold(ViewFolders { written, shared }: &ViewFolders) -> Result<()> {
    let folder = env::current_dir()?;
    // A server cannot be reached through the overlay of its socket.
    let sockets = neighbors::own_socket_paths().into_iter().filter(|path| path.is_absolute());
    let unchanged = iter::once(shared.clone()).chain(sockets).flat_map(fs::canonicalize);
    let unchanged = Vec::from_iter(unchanged);
    linux::enter_namespaces()?;
    namespaces::mount_overlay(&folder, written, &work_folder(written), &unchanged).context(
        "it cannot have an overlay, which needs Linux 5.11, a local TMPDIR, and no mounts in the folder",
    )?;
    writeln!(io::stdout())?;
    io::copy(&mut io::stdin(), &mut io::sink())?;
    Ok(())
}

/// Without root, the namespace knows only the user and the first group. The overlay could not change a file of another.
pub(crate) fn reject_other_owners(folder: &Path) -> Result<()> {
    if geteuid().is_root() {
        return Ok(());
    }
    let own = (geteuid().as_raw(), getegid().as_raw());
    for (path, file) in entries(&[folder.to_owned()]).into_iter().skip(1) {
        if (file.uid(), file.gid()) != own
            && !file.is_symlink()
            && access(&path, Access::WRITE_OK).is_ok()
        {
            let name = path.strip_prefix(folder).unwrap_or(&path);
            bail!("{} belongs to another user or group than yours", name.display());
        }
    }
    Ok(())
}

/// The two folders that an overlay writes to.
struct Layers {
    written: PathBuf,
}

impl Layers {
    fn create(written: &Path) -> io::Result<Layers> {
        fs::create_dir(written)?;
        let layers = Layers { written: written.to_owned() };
        DirBuilder::new().mode(0o700).create(work_folder(written))?;
        // The view has the owner and the mode of this folder, which matters if root starts its bot as another user.
        let real = fs::metadata(".")?;
        fs::set_permissions(written, Permissions::from_mode(real.mode() | 0o700))?;
        // Only root may do that.
        let _ = chown(written, Some(real.uid()), Some(real.gid()));
        Ok(layers)
    }
}

impl Drop for Layers {
    /// What cannot be removed stays in a temporary folder.
    fn drop(&mut self) {
        let work = work_folder(&self.written);
        // The kernel makes its folders without any permission.
        for inner in ["work", "work/incompat", "work/incompat/volatile"] {
            let _ = fs::set_permissions(work.join(inner), Permissions::from_mode(0o700));
        }
        let _ = fs::remove_dir_all(work);
        remove_all_but_output(&self.written, Path::new("."));
    }
}

fn work_folder(written: &Path) -> PathBuf {
    written.with_added_extension("overlay")
}

/// Removes caches, the overlay's marks of deleted files, unchanged copies of the files in `real`, and the folders that are
/// then empty.
fn remove_all_but_output(folder: &Path, real: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let Ok(kind) = entry.file_type() else { continue };
        let path = entry.path();
        let original = real.join(entry.file_name());
        let is_of_exec = entry.file_name().to_string_lossy().starts_with(EXEC_FOLDER_PREFIX);
        if kind.is_dir() && (is_of_exec || is_cache(&path)) {
            let _ = fs::remove_dir_all(path);
        } else if kind.is_dir() {
            remove_all_but_output(&path, &original);
        } else if kind.is_char_device() || kind.is_socket() || is_unchanged(&path, &original) {
            let _ = fs::remove_file(path);
        }
    }
    // It fails unless the folder is empty.
    let _ = fs::remove_dir(folder);
}

/// The overlay copies a file that is opened for writing, as SQLite opens each database, and keeps its time.
fn is_unchanged(copy: &Path, original: &Path) -> bool {
    let version =
        |path| fs::symlink_metadata(path).and_then(|file| Ok((file.len(), file.modified()?)));
    matches!((version(copy), version(original)), (Ok(copy), Ok(original)) if copy == original)
}

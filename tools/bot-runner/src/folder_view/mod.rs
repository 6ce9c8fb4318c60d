//! One run's private view of the user's files (docs/internals/decisions/isolation.md). The bot sees them, and its
//! changes go to a temporary folder.
//!
//! The process that runs the test owns a [`FolderView`]. Each command of the run enters it with [`ViewFlags`], and adds
//! the folders that it needs.

mod builder;
mod entry;
mod folders;
mod storage;

use std::ffi::OsString;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use platform::linux;
use platform::namespaces::{self, Namespaces};
use sdk::this_program;

pub use self::entry::{EnteredView, ViewFlags, plain_command};
pub(crate) use self::storage::ELSEWHERE;
use self::storage::Storage;

/// Where a run's files are kept, and how they are separated from the user's.
#[derive(Debug, Clone)]
pub struct ViewPlan {
    /// It is made only if the run writes something.
    pub kept: PathBuf,
    /// Without layers, the run starts in a copy of the folder.
    pub has_layers: bool,
}

/// On drop, what the run has written moves to the folder of its plan.
pub struct FolderView {
    /// They have the layers' mounts.
    namespaces: Option<Namespaces>,
    storage: Storage,
    working_folder: PathBuf,
    kept: Option<PathBuf>,
    shared: Vec<PathBuf>,
}

impl FolderView {
    /// `shared` are the folders that the bot shares with this process, such as that of its clock.
    pub fn open(plan: &ViewPlan, shared: &[&Path]) -> Result<FolderView> {
        let namespaces = if plan.has_layers { Some(open_namespaces()?) } else { None };
        let storage = Storage::create(&plan.kept.with_added_extension("view"));
        Ok(FolderView {
            namespaces,
            storage: storage.context("cannot make a temporary folder: set TMPDIR")?,
            working_folder: env::current_dir()?,
            kept: Some(plan.kept.clone()),
            shared: shared.iter().map(fs::canonicalize).collect::<io::Result<_>>()?,
        })
    }

    /// The [`ViewFlags`] with which a command enters this view.
    pub(crate) fn flags(&self) -> Vec<OsString> {
        let mut flags = vec![path_flag("--view", self.storage.path())];
        let namespaces = self.namespaces.iter().flat_map(Namespaces::paths);
        flags.extend(namespaces.map(|path| path_flag("--join", &path)));
        flags.extend(self.shared.iter().map(|path| path_flag("--share", path)));
        flags
    }

    pub(crate) fn has_layers(&self) -> bool {
        self.namespaces.is_some()
    }

    /// The files that the run has written so far, by the paths that the bot has used.
    pub(crate) fn written(&self) -> Vec<PathBuf> {
        self.storage.written(&self.working_folder)
    }

    /// Removes what the run has written.
    pub fn discard(mut self) {
        self.kept = None;
    }
}

impl Drop for FolderView {
    fn drop(&mut self) {
        self.namespaces = None;
        if let Some(kept) = &self.kept {
            self.storage.move_written(&self.working_folder, kept);
        }
        self.storage.remove();
    }
}

pub(crate) fn path_flag(name: &str, path: &Path) -> OsString {
    OsString::from_iter([name.as_ref(), "=".as_ref(), path.as_os_str()])
}

/// Fails with the reason why this machine cannot give a run layers.
pub(crate) fn open_namespaces() -> Result<Namespaces> {
    let mut command = Command::new(this_program());
    command.args(["folder-view", "hold"]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut holder = command.spawn()?;
    let is_ready = holder.stdout.take().context("no output")?.read_exact(&mut [0]).is_ok();
    let namespaces = Namespaces::of(holder.id());
    // This closes its input, at which it ends.
    let errors = holder.wait_with_output()?.stderr;
    let reason = String::from_utf8_lossy(&errors);
    ensure!(is_ready, "{}", reason.trim().trim_start_matches("outcry: "));
    Ok(namespaces?)
}

/// The work of `outcry folder-view hold`: makes the namespaces, prints a line, and waits for the end of its input.
pub(crate) fn hold() -> Result<()> {
    linux::enter_namespaces()?;
    namespaces::MountTree::of(Path::new("/"))
        .and_then(namespaces::MountTree::read_only)
        .context("private layers need Linux 5.12")?;
    writeln!(io::stdout())?;
    io::copy(&mut io::stdin(), &mut io::sink())?;
    Ok(())
}

//! How a command of a run enters the run's view.

use std::ffi::OsString;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

use anyhow::{Context, Result};
use clap::Args;
use platform::namespaces::{self, DEVICE_FOLDERS, MountTree};

use super::builder::{Builder, copy_files_of_others, make_mount_point};
use super::folders::{self, PrivateFolder, STATE_VARIABLES};
use super::storage::Storage;

/// Without layers, these variables name the copies of their folders.
const FOLDER_VARIABLES: [&str; 2] = ["PWD", "HOME"];
/// This folder is shared. Python then ignores the bytecode beside its packages, and each run would compile them again.
const BYTECODE_VARIABLE: &str = "PYTHONPYCACHEPREFIX";

#[derive(Debug, Clone, Default, Args)]
pub struct ViewFlags {
    /// The storage of a tested bot's view of the files
    #[arg(long, hide = true, value_name = "DIR")]
    view: Option<PathBuf>,
    /// A namespace with the view's layers
    #[arg(long, hide = true, value_name = "FILE")]
    join: Vec<PathBuf>,
    /// A path that stays the real one in the view
    #[arg(long, hide = true, value_name = "PATH")]
    share: Vec<PathBuf>,
}

pub struct EnteredView {
    storage: Storage,
    has_layers: bool,
    working_folder: PathBuf,
    private: Vec<PathBuf>,
    shared: Vec<PathBuf>,
}

impl ViewFlags {
    pub fn is_given(&self) -> bool {
        self.view.is_some()
    }

    /// The shared paths, without links. One that was removed since the start of the test is left out.
    pub fn shared(&self) -> Vec<PathBuf> {
        let bytecode = env::var_os(BYTECODE_VARIABLE).map(PathBuf::from);
        self.share.iter().chain(&bytecode).flat_map(fs::canonicalize).collect()
    }

    /// Adds the folders of this command to the view, if there is one. With layers, this process is then in the view's
    /// namespaces. It must have only one thread.
    pub fn enter(&self, command: &[OsString]) -> Result<Option<EnteredView>> {
        let Some(storage) = &self.view else { return Ok(None) };
        self.add_folders(storage, command).map(Some).context(
            "the bot was not started, because its private files cannot be made: check the space in TMPDIR",
        )
    }

    fn add_folders(&self, storage: &Path, command: &[OsString]) -> Result<EnteredView> {
        let storage = Storage::open(storage)?;
        let has_layers = !self.join.is_empty();
        let working_folder = env::current_dir()?;
        let shared = self.shared();
        let mut list = storage.lock_folder_list()?;
        let earlier = list.folders.clone();
        let mut added = folders::of_command(&working_folder, command, has_layers);
        added.retain(|PrivateFolder { path, .. }| {
            // A layer has all that lies inside it, but a copy does not.
            let is_there =
                if has_layers { is_inside(path, &earlier) } else { earlier.contains(path) };
            !is_there && !is_inside(path, &shared)
        });
        let mut private = earlier.clone();
        private.extend(added.iter().map(|folder| folder.path.clone()));
        let mut mount_points = None;
        if has_layers {
            mount_points = Some(namespaces::mount_points()?);
            if !namespaces::maps_all_owners() {
                added.iter().try_for_each(|folder| copy_files_of_others(&storage, folder))?;
            }
            namespaces::join(&self.join)?;
            env::set_current_dir(&working_folder)?;
        }
        let mut builder = Builder::new(&storage, &private, &earlier, &shared, mount_points);
        for folder in &added {
            builder.add(folder).with_context(|| folder.path.display().to_string())?;
        }
        // A command that is killed before this leaves the work to the next one.
        added.iter().try_for_each(|folder| list.add(&folder.path))?;
        Ok(EnteredView { storage, has_layers, working_folder, private, shared })
    }
}

impl EnteredView {
    pub fn has_layers(&self) -> bool {
        self.has_layers
    }

    /// Puts the layers in the place of their folders, and makes the rest read-only. Call it in a mount namespace of this
    /// command's own. The paths in `also_shared` stay the real ones, and `cover` takes the place of the view's storage.
    /// Returns the path at which the command finds `cover`.
    pub fn mount(&self, also_shared: &[PathBuf], cover: &Path) -> Result<PathBuf> {
        if !self.has_layers {
            return Ok(cover.to_owned());
        }
        // Each tree is taken before the originals become read-only or are covered.
        let mut trees = Vec::new();
        for folder in &self.private {
            if !folder.parent().is_some_and(|parent| is_inside(parent, &self.private)) {
                trees.push(Placed::of(&self.storage.of(folder), folder)?);
            }
        }
        for folder in DEVICE_FOLDERS.map(Path::new) {
            trees.push(Placed::of(folder, folder)?);
        }
        trees.sort_by(|one, other| one.target.cmp(&other.target));
        for path in self.shared.iter().chain(also_shared).filter(|path| path.exists()) {
            trees.push(Placed::of(path, path)?);
        }
        trees.push(Placed::of(cover, self.storage.path())?);
        namespaces::make_all_read_only().context("cannot make the bot's files read-only")?;
        trees.into_iter().try_for_each(Placed::show)?;
        env::set_current_dir(&self.working_folder)?;
        Ok(self.storage.path().to_owned())
    }

    /// Returns the command for these words. Without layers, it leads them to the copies.
    pub fn command(&self, words: &[OsString]) -> Result<Command> {
        if self.has_layers {
            return plain_command(words);
        }
        let in_copy = |word: &OsString| {
            let path = Path::new(word);
            let is_moved = path.is_absolute() && folders::is_script(path);
            self.copy_of(path).filter(|_| is_moved).map_or_else(|| word.clone(), OsString::from)
        };
        let mut command = plain_command(&Vec::from_iter(words.iter().map(in_copy)))?;
        for name in FOLDER_VARIABLES.into_iter().chain(STATE_VARIABLES) {
            if let Some(copy) = env::var_os(name).and_then(|path| self.copy_of(path.as_ref())) {
                command.env(name, copy);
            }
        }
        if let Some(copy) = self.copy_of(&env::temp_dir()) {
            // The path of a Unix socket is limited to about 100 bytes.
            let short = self.storage.path().join("tmp");
            if !short.is_symlink() {
                symlink(copy, &short)?;
            }
            command.env("TMPDIR", short);
        }
        if let Some(copy) = self.copy_of(&self.working_folder) {
            env::set_current_dir(copy)?;
        }
        Ok(command)
    }

    fn copy_of(&self, path: &Path) -> Option<PathBuf> {
        let real = fs::canonicalize(path).ok()?;
        let is_private = is_inside(&real, &self.private) && !is_inside(&real, &self.shared);
        Some(self.storage.of(&real)).filter(|copy| is_private && copy.exists())
    }
}

/// The command for these words without a view.
pub fn plain_command(words: &[OsString]) -> Result<Command> {
    let (program, arguments) = words.split_first().context("no command")?;
    let mut command = Command::new(program);
    command.args(arguments);
    Ok(command)
}

fn is_inside(path: &Path, folders: &[PathBuf]) -> bool {
    folders.iter().any(|folder| path.starts_with(folder))
}

/// A tree of mounts, and the path at which the bot will see it.
struct Placed {
    tree: MountTree,
    target: PathBuf,
    is_folder: bool,
}

impl Placed {
    fn of(source: &Path, target: &Path) -> Result<Placed> {
        let tree = MountTree::of(source).map_err(|error| cannot_show(target, &error))?;
        Ok(Placed { tree, target: target.to_owned(), is_folder: source.is_dir() })
    }

    fn show(self) -> Result<()> {
        let Placed { tree, target, is_folder } = self;
        // A layer may lack what was made after it.
        let shown = make_mount_point(&target, is_folder).and_then(|()| tree.show_at(&target));
        shown.map_err(|error| cannot_show(&target, &error))
    }
}

fn cannot_show(path: &Path, error: &io::Error) -> anyhow::Error {
    anyhow::anyhow!(
        "the bot was not started, because it cannot be given {}: {error}",
        path.display()
    )
}

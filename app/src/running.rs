//! Finds this user's running exchanges, for commands that are given no data folder.
//!
//! An exchange runs while its data folder is locked. Its folder in shared memory names that data folder, so no
//! separate list is needed that a crash could leave behind.

use std::cmp::Reverse;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use cli_support::text::shell_word;
use store::{Lock, leftovers};
use tracing::info;

/// The temporary demo of `exec` has its shared memory in a folder with this prefix. Those of `certify` and `backtest`
/// have other prefixes, so that no command changes their results by accident.
pub(crate) const EXEC_MEMORY_PREFIX: &str = "outcry-exec-";
const DEFAULT_FOLDERS: [&str; 2] = ["outcry-data", "outcry-cluster"];

/// The kind of exchange that a command takes if both kinds run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    SingleNode,
    DemoCluster,
}

#[derive(Debug, Clone)]
pub(crate) struct RunningExchange {
    /// The `--data` of its start. It is relative if it is inside the working directory.
    pub(crate) folder: PathBuf,
    /// The folder with the logs. In a demo cluster it is that of a running node.
    pub(crate) data: PathBuf,
    kind: Kind,
}

impl RunningExchange {
    fn of(data: PathBuf) -> RunningExchange {
        let has_node_file = data.with_extension("toml").exists();
        match data.parent().filter(|parent| has_node_file && parent.join("demo.env").exists()) {
            Some(parent) => {
                RunningExchange { folder: parent.to_owned(), data, kind: Kind::DemoCluster }
            }
            None => RunningExchange { folder: data.clone(), data, kind: Kind::SingleNode },
        }
    }

    pub(crate) fn is_here(&self) -> bool {
        self.folder.is_relative()
    }

    pub(crate) fn demo_env(&self) -> PathBuf {
        self.folder.join("demo.env")
    }

    fn has_default_folder(&self) -> bool {
        DEFAULT_FOLDERS.iter().any(|name| self.folder == Path::new(".").join(name))
    }
}

/// The best choice is first: one in the working directory, of the preferred kind, in a default folder, started last.
pub(crate) fn exchanges(preferred: Kind) -> Vec<RunningExchange> {
    let here = fs::canonicalize(".").ok();
    let mut found = Vec::new();
    for data in candidates().iter().filter_map(|data| fs::canonicalize(data).ok()) {
        if data.join("node").is_file() && Lock::is_held(&data) {
            let inside = here.as_ref().and_then(|here| data.strip_prefix(here).ok());
            let relative = inside.map(|inside| Path::new(".").join(inside));
            found.push(RunningExchange::of(relative.unwrap_or(data)));
        }
    }
    found.sort_by(|one, other| one.data.cmp(&other.data));
    found.dedup_by(|one, other| one.folder == other.folder);
    found.sort_by_cached_key(|exchange| {
        let lock = fs::metadata(exchange.data.join(store::lock::LOCK_NAME));
        let started = lock.and_then(|file| file.modified()).ok();
        Reverse((
            exchange.is_here(),
            exchange.kind == preferred,
            exchange.has_default_folder(),
            started,
        ))
    });
    found
}

/// Returns the first exchange, and names it unless it is the only one and in a default folder.
pub(crate) fn choose(exchanges: &[RunningExchange]) -> Option<&RunningExchange> {
    let (first, others) = exchanges.split_first()?;
    let folder = first.folder.display();
    if !others.is_empty() {
        let flags = Vec::from_iter(others.iter().map(|other| data_flag(&other.folder)));
        info!("using the exchange in {folder}; for another one, add {}", flags.join(" or "));
    } else if !first.has_default_folder() {
        info!("using the exchange in {folder}");
    }
    Some(first)
}

pub(crate) fn data_flag(folder: &Path) -> String {
    format!("--data {}", shell_word(&folder.to_string_lossy()))
}

/// Folders that may be data folders. Those in the working directory count even if their shared memory is elsewhere.
fn candidates() -> Vec<PathBuf> {
    let configured = std::env::var_os("OUTCRY_DATA_RUNTIME_DIRECTORY");
    let shared_memory = configured.map_or_else(platform::shared_memory, PathBuf::from);
    let mut homes = own_folders(&shared_memory, "outcry-");
    for of_exec in own_folders(&shared_memory, EXEC_MEMORY_PREFIX) {
        homes.extend(own_folders(&of_exec, "outcry-"));
    }
    let mut folders = Vec::from_iter(homes.iter().filter_map(|home| leftovers::owner_of(home)));
    for folder in own_folders(Path::new("."), "") {
        if folder.join("demo.env").exists() {
            folders.extend(own_folders(&folder, "node-"));
        }
        folders.push(folder);
    }
    // These may belong to the user of a service, or be links.
    folders.extend(DEFAULT_FOLDERS.map(PathBuf::from));
    folders
}

/// Every user can write to shared memory, so a folder of another user could lead a command to a wrong exchange.
fn own_folders(parent: &Path, prefix: &str) -> Vec<PathBuf> {
    let user = rustix::process::geteuid().as_raw();
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix))
        .filter(|entry| entry.metadata().is_ok_and(|facts| facts.is_dir() && facts.uid() == user))
        .map(|entry| entry.path())
        .collect()
}

//! Finds this user's exchanges: those of the working folder, and those that run anywhere.
//!
//! An exchange runs while its data folder is locked. Its folder in shared memory names that data folder, so no
//! separate list is needed that a crash could leave behind.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Context, Result, anyhow};
use cli_support::open::Variables;
use exchange::addresses::{DEMO_ENV, EXCHANGE_ENV};
use exchange::start_record::StartRecord;
use node::NodeFile;
use store::{Disk, Lock, leftovers};

/// The temporary demo of `exec` has its shared memory in a folder with this prefix. Those of `certify` and `backtest`
/// have other prefixes, so that no command changes their results by accident.
pub(crate) const EXEC_MEMORY_PREFIX: &str = "outcry-exec-";
/// Where `serve` keeps its data by default. A recorded market takes the next free one of `-2`, `-3` and so on.
pub(crate) const DEFAULT_FOLDER: &str = "./outcry-data";
pub(crate) const DEFAULT_CLUSTER_FOLDER: &str = "./outcry-cluster";
/// Files that a start or a running exchange writes.
const WRITTEN: [&str; 4] = ["node", DEMO_ENV, EXCHANGE_ENV, "log/durable"];

#[derive(Debug, Clone)]
pub(crate) struct Exchange {
    /// The `--data` of its start. It is relative if it is inside the working folder.
    pub(crate) folder: PathBuf,
    /// The folder with the logs. In a demo cluster it is that of a node, if possible of a running one.
    pub(crate) data: PathBuf,
    pub(crate) is_running: bool,
    /// The id of the log, if other nodes have the same log.
    pub(crate) cluster: Option<u128>,
    pub(crate) start: StartRecord,
}

impl Exchange {
    /// The exchange of a data folder, or of the folder of a demo cluster. The folder may not exist.
    pub(crate) fn at(folder: &Path) -> Exchange {
        let mut nodes = demo_nodes(folder);
        nodes.sort_by_cached_key(|node| !Lock::is_held(node));
        let data = nodes.into_iter().next().unwrap_or_else(|| folder.to_owned());
        let node = NodeFile::read(&Disk, &data).ok();
        Exchange {
            folder: folder.to_owned(),
            is_running: Lock::is_held(&data),
            cluster: node.filter(|node| node.in_cluster).map(|node| node.identity.cluster),
            start: StartRecord::read(&data),
            data,
        }
    }

    pub(crate) fn has_log(&self) -> bool {
        NodeFile::exists(&self.data)
    }

    /// Whether both have the same data folder, or are nodes of one cluster.
    pub(crate) fn is_same(&self, other: &Exchange) -> bool {
        self.cluster.is_some() && self.cluster == other.cluster
            || fs::canonicalize(&self.data).ok() == fs::canonicalize(&other.data).ok()
    }

    pub(crate) fn is_demo(&self) -> bool {
        let file = self.env_file();
        file.ends_with(DEMO_ENV) && file.exists()
    }

    pub(crate) fn is_demo_cluster(&self) -> bool {
        self.folder != self.data
    }

    /// The file with its addresses and secrets, which may not exist. The start of a demo removes the other one.
    pub(crate) fn env_file(&self) -> PathBuf {
        let own = self.folder.join(EXCHANGE_ENV);
        if own.exists() { own } else { self.folder.join(DEMO_ENV) }
    }

    /// Reads that file. `None` if there is none.
    pub(crate) fn variables(&self) -> Result<Option<Variables>> {
        let file = self.env_file();
        match fs::File::open(&file) {
            Ok(_) => Variables::read(&file).map(Some).with_context(|| file.display().to_string()),
            Err(error) if error.kind() == ErrorKind::PermissionDenied => Err(anyhow!(
                "cannot read {}: permission denied. Run the command as the user who started that exchange",
                self.folder.display()
            )),
            Err(_) => Ok(None),
        }
    }

    /// Whether it is in `outcry-data`, or in `outcry-data-2` and so on.
    pub(crate) fn has_default_folder(&self) -> bool {
        let name = self.folder.to_string_lossy();
        let Some(rest) = name.strip_prefix(DEFAULT_FOLDER) else { return false };
        rest.is_empty()
            || rest.strip_prefix('-').is_some_and(|number| number.parse::<u32>().is_ok())
    }

    pub(crate) fn last_written(&self) -> Option<SystemTime> {
        let written = |name: &&str| fs::metadata(self.data.join(name)).ok()?.modified().ok();
        WRITTEN.iter().filter_map(written).max()
    }

    pub(crate) fn start_time(&self) -> Option<SystemTime> {
        fs::metadata(self.data.join(store::lock::LOCK_NAME)).ok()?.modified().ok()
    }

    /// A backup or a fork is no exchange until it has been started.
    fn was_started(&self) -> bool {
        let is_default = self.has_default_folder() && self.last_written().is_some();
        is_default || self.has_log() && self.data.join(store::lock::LOCK_NAME).exists()
    }
}

/// The exchanges of the working folder, running or not: those directly in it, and those that were started from it.
pub(crate) fn here() -> Vec<Exchange> {
    let working_folder = fs::canonicalize(".").ok();
    let was_started_here = |exchange: &Exchange| {
        working_folder.is_some() && exchange.start.working_folder == working_folder
    };
    let mut found = Vec::from_iter(running().into_iter().filter(was_started_here));
    let mut folders = vec![PathBuf::from(".")];
    folders.extend(own_folders(Path::new("."), ""));
    // These may belong to the user of a service, or be links.
    folders.extend([DEFAULT_FOLDER, DEFAULT_CLUSTER_FOLDER].map(PathBuf::from));
    for folder in folders {
        let exchange = Exchange::at(&folder);
        if exchange.was_started() {
            found.push(exchange);
        } else if folder != Path::new(".") {
            let below = own_folders(&folder, "").into_iter().filter(|data| NodeFile::exists(data));
            found.extend(below.map(|data| Exchange::at(&data)).filter(was_started_here));
        }
    }
    distinct(found)
}

/// The exchanges that run in any folder.
pub(crate) fn running() -> Vec<Exchange> {
    distinct(running_nodes())
}

/// Like [`running`], but with each node of a cluster.
pub(crate) fn running_nodes() -> Vec<Exchange> {
    let configured = std::env::var_os("OUTCRY_DATA_RUNTIME_DIRECTORY");
    let shared_memory = configured.map_or_else(platform::shared_memory, PathBuf::from);
    let mut homes = own_folders(&shared_memory, "outcry-");
    for of_exec in own_folders(&shared_memory, EXEC_MEMORY_PREFIX) {
        homes.extend(own_folders(&of_exec, "outcry-"));
    }
    let working_folder = fs::canonicalize(".").ok();
    let mut found = Vec::new();
    for data in homes.iter().filter_map(|home| fs::canonicalize(leftovers::owner_of(home)?).ok()) {
        let demo_cluster = data.parent().filter(|parent| demo_nodes(parent).contains(&data));
        let folder = demo_cluster.unwrap_or(&data);
        let inside = working_folder.as_ref().and_then(|here| folder.strip_prefix(here).ok());
        let relative = inside.map(|inside| Path::new(".").join(inside));
        found.push(Exchange::at(relative.as_deref().unwrap_or(folder)));
    }
    found
        .retain(|exchange| exchange.is_running && exchange.has_log() && !exchange.start.is_private);
    found
}

/// Each exchange once, and none that is private. The running nodes of a cluster are one exchange.
fn distinct(mut found: Vec<Exchange>) -> Vec<Exchange> {
    // Of a link and its target, a default name stays.
    found.sort_by_key(|exchange| (!exchange.has_default_folder(), exchange.folder.clone()));
    let mut kept: Vec<Exchange> = Vec::new();
    for exchange in found.into_iter().filter(|exchange| !exchange.start.is_private) {
        let is_same = |other: &Exchange| {
            let are_running = exchange.is_running && other.is_running;
            are_running && exchange.cluster.is_some() && exchange.cluster == other.cluster
                || fs::canonicalize(&exchange.data).ok() == fs::canonicalize(&other.data).ok()
        };
        if !kept.iter().any(is_same) {
            kept.push(exchange);
        }
    }
    kept
}

/// The data folders of the nodes, if this is the folder of a demo cluster.
fn demo_nodes(folder: &Path) -> Vec<PathBuf> {
    if !folder.join(DEMO_ENV).exists() {
        return Vec::new();
    }
    let nodes = (1..).map(|number| folder.join(format!("node-{number}")));
    nodes.take_while(|node| node.with_extension("toml").exists()).collect()
}

/// Every user can write to shared memory, so a folder of another user could lead a command to a wrong exchange.
fn own_folders(parent: &Path, prefix: &str) -> Vec<PathBuf> {
    let user = rustix::process::geteuid().as_raw();
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix))
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()))
        .filter(|entry| entry.metadata().is_ok_and(|facts| facts.uid() == user))
        .map(|entry| entry.path())
        .collect()
}

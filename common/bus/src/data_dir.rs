//! The layout of a data folder.
//!
//! ```text
//! DIR/node          the node that owns the folder, and whether its logs are on disk or in memory
//! DIR/lock          held by the process that writes
//! DIR/log/          segments of both logs, `durable`
//! DIR/snapshots/
//! DIR/views/        snapshots of the views
//! DIR/archive/      what retention has removed
//! DIR/reporters/    read positions that retention waits for
//! DIR/slots/        which process holds which slot, and its cancel-on-disconnect account
//! DIR/secret.key    encrypts API secrets, and authenticates links between nodes
//! ```

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use store::leftovers::belongs_to_another;
use store::runtime::home_name;
use store::segment::Identity;
use store::{CursorsReader, Replacement, Storage};

/// The file that makes a folder a data folder.
pub const NODE_NAME: &str = "node";
/// A longer file cannot be a node file.
const NODE_LENGTH_MAX: u64 = 4096;

/// The paths of the parts of a data folder.
#[derive(Debug, Clone)]
pub struct DataDir {
    /// Segments of both logs.
    pub log: PathBuf,
    /// The segments are in memory (durability `memory`).
    pub in_memory: bool,
    /// The durable facts; always on disk.
    pub durable: PathBuf,
    pub snapshots: PathBuf,
    /// Snapshots of the views.
    pub views: PathBuf,
    /// What retention has removed, compressed.
    pub archive: PathBuf,
    /// Read positions that retention waits for.
    pub reporters: PathBuf,
}

impl DataDir {
    /// The folder of the saved views and their history files.
    pub fn views_in(data: &Path) -> PathBuf {
        data.join("views")
    }

    pub fn of(data: &Path, file: &NodeFile) -> DataDir {
        let durable = data.join("log");
        let log = file.memory_home().unwrap_or(data).join("log");
        let in_memory = file.memory_log.is_some();
        let (snapshots, reporters) = (data.join("snapshots"), data.join("reporters"));
        let views = DataDir::views_in(data);
        let archive = data.join("archive");
        DataDir { log, in_memory, durable, snapshots, views, archive, reporters }
    }

    /// The paths of an existing data folder, for read-only use.
    pub fn existing(data: &Path) -> Result<(DataDir, NodeFile)> {
        let file = NodeFile::read(&store::Disk, data)?;
        let data_dir = DataDir::of(data, &file);
        ensure!(
            !file.names_log_of_another(data),
            "{} is a copy, and the log in {} belongs to the original: start the copy once, and it gets its own",
            data.display(),
            data_dir.log.display()
        );
        if !data_dir.log.exists() {
            bail!(
                "the logs of {} are gone: there is no {}",
                data.display(),
                data_dir.log.display()
            );
        }
        Ok((data_dir, file))
    }
}

/// `DIR/node`: four lines of text, written when the folder is created, and a fifth line in a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeFile {
    pub identity: Identity,
    /// With durability `memory`: the folder of the segments. It stays the same even if a later start uses
    /// another tmpfs.
    pub memory_log: Option<PathBuf>,
    /// The tmpfs that the node was last started with.
    pub shared_memory: PathBuf,
    /// Other nodes have the same log.
    pub in_cluster: bool,
}

const IN_CLUSTER: &str = "in a cluster";

impl NodeFile {
    fn text(&self) -> String {
        let Identity { cluster, node } = self.identity;
        let log = match &self.memory_log {
            Some(log) => format!("memory {}", log.display()),
            None => "disk".to_owned(),
        };
        let shared = self.shared_memory.display();
        let last = if self.in_cluster { format!("{IN_CLUSTER}\n") } else { String::new() };
        format!("cluster {cluster:032x}\nnode {node}\nlog {log}\nshared {shared}\n{last}")
    }

    fn parse(text: &str) -> Option<NodeFile> {
        let mut lines = text.lines();
        let cluster = lines.next()?.strip_prefix("cluster ")?;
        let node = lines.next()?.strip_prefix("node ")?;
        let memory_log = match lines.next()?.strip_prefix("log ")? {
            "disk" => None,
            log => Some(log.strip_prefix("memory ")?.into()),
        };
        let shared_memory = lines.next()?.strip_prefix("shared ")?.into();
        let in_cluster = lines.next() == Some(IN_CLUSTER);
        let cluster = u128::from_str_radix(cluster, 16).ok()?;
        let identity = Identity { cluster, node: node.parse().ok()? };
        Some(NodeFile { identity, memory_log, shared_memory, in_cluster })
    }

    /// Is this a data folder?
    pub fn exists(data: &Path) -> bool {
        data.join(NODE_NAME).exists()
    }

    /// Reads the file of an existing data folder.
    pub fn read(storage: &dyn Storage, data: &Path) -> Result<NodeFile> {
        let path = data.join(NODE_NAME);
        let file = storage.open(&path, false).with_context(|| {
            format!("{} is no data folder: name the one that the exchange printed at its start; cannot open {}", data.display(), path.display())
        })?;
        let length = file.length()?;
        if length > NODE_LENGTH_MAX {
            bail!("{} has {length} bytes, too many for a node file", path.display());
        }
        let mut bytes = vec![0; length as usize];
        file.read_at(&mut bytes, 0)?;
        let text = String::from_utf8_lossy(&bytes);
        NodeFile::parse(&text).with_context(|| {
            format!(
                "{} at offset 0: expected `cluster HEX`, `node NUMBER`, `log disk` or `log memory PATH`, \
                 `shared PATH`; restore it from a backup",
                path.display()
            )
        })
    }

    /// The folder in shared memory that has the logs. `None` if they are in the data folder, wherever that is now.
    pub fn memory_home(&self) -> Option<&Path> {
        let home = self.memory_log.as_deref()?.parent()?;
        home.file_name()?
            .to_str()?
            .starts_with(&home_name(self.identity.cluster, None))
            .then_some(home)
    }

    /// Whether `data`, the folder of this file, is a copy whose logs in memory belong to the original.
    pub fn names_log_of_another(&self, data: &Path) -> bool {
        self.memory_home().is_some_and(|home| belongs_to_another(home, data, self.identity.cluster))
    }

    /// The node's number if it belongs to a cluster.
    pub fn node_in_cluster(&self) -> Option<u32> {
        self.in_cluster.then_some(self.identity.node)
    }

    pub fn write(&self, storage: &dyn Storage, data: &Path) -> Result<()> {
        storage.create_directory(data)?;
        Ok(Replacement::of(&data.join(NODE_NAME)).write(storage, self.text())?)
    }
}

/// The folder with the live cursors, if a node runs on the data folder or was killed there. It is in the
/// data folder itself or in shared memory.
pub fn runtime_folder(data: &Path, file: &NodeFile) -> Option<PathBuf> {
    let id = file.identity.cluster;
    let shared = file.shared_memory.join(home_name(id, file.node_in_cluster()));
    let local = Some(data.join("run")).filter(|run| CursorsReader::open(run).is_ok());
    local.or_else(|| {
        Some(shared.join("run"))
            .filter(|run| run.exists() && !belongs_to_another(&shared, data, id))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_node_file() {
        let data = Path::new("/data");
        let file = NodeFile::parse("cluster 7\nnode 1\nlog disk\nshared /memory\n").unwrap();
        store::sim::check_replacement(&data.join(NODE_NAME), |disk| file.write(disk, data));
    }
}

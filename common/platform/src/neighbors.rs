//! The Unix sockets, open files and network namespaces of other processes. Without Linux's `/proc` nothing is found.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A running process.
pub struct Neighbor {
    pub id: u32,
    /// The first 15 bytes of its program's name, or the title that it has set.
    pub name: String,
}

/// Lists all processes that this one can see.
pub fn all() -> impl Iterator<Item = Neighbor> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| {
        let id = entry.file_name().to_str()?.parse().ok()?;
        let name = fs::read(entry.path().join("comm")).ok()?;
        Some(Neighbor { id, name: String::from_utf8_lossy(&name).trim_end().to_owned() })
    })
}

/// Returns a text that is the same for all processes in this process's network namespace.
pub fn own_network_namespace() -> io::Result<String> {
    network_namespace_at(Path::new("/proc/self"))
}

/// Returns the paths to which the Unix sockets of this network namespace were bound.
pub fn own_socket_paths() -> BTreeSet<PathBuf> {
    let table = fs::read("/proc/self/net/unix").unwrap_or_default();
    let table = String::from_utf8_lossy(&table);
    table.lines().filter_map(inode_and_path).map(|(_, path)| path.into()).collect()
}

/// Returns paths that lead to the open files of this process's group. A shell gives each pipeline its own.
pub fn open_files_of_own_group() -> Vec<PathBuf> {
    let own_group = group_at(Path::new("/proc/self"));
    let is_member =
        |process: &Neighbor| own_group.is_some() && group_at(&process.folder()) == own_group;
    let folders =
        all().filter(is_member).flat_map(|process| fs::read_dir(process.folder().join("fd")));
    folders.flatten().flatten().map(|entry| entry.path()).collect()
}

/// The group is 0 for a kernel thread, and for a process whose group began outside its container. rustix cannot return that.
fn group_at(process: &Path) -> Option<i32> {
    let status = fs::read_to_string(process.join("stat")).ok()?;
    let (_, after_name) = status.rsplit_once(')')?;
    after_name.split_whitespace().nth(2)?.parse().ok()
}

fn network_namespace_at(process: &Path) -> io::Result<String> {
    Ok(fs::read_link(process.join("ns/net"))?.to_string_lossy().into_owned())
}

impl Neighbor {
    pub(crate) fn folder(&self) -> PathBuf {
        PathBuf::from(format!("/proc/{}", self.id))
    }

    /// Returns `None` if it has ended, or belongs to another user.
    pub fn network_namespace(&self) -> Option<String> {
        network_namespace_at(&self.folder()).ok()
    }

    /// Whether it was started with this `NAME=VALUE`.
    pub fn has_variable(&self, variable: &[u8]) -> bool {
        let all = fs::read(self.folder().join("environ")).unwrap_or_default();
        all.split(|byte| *byte == 0).any(|own| own == variable)
    }

    /// Returns the paths to which its Unix sockets were bound. It finds none for a process of another user.
    pub fn socket_paths(&self) -> BTreeSet<PathBuf> {
        let folder = self.folder();
        let descriptors = fs::read_dir(folder.join("fd")).into_iter().flatten().flatten();
        let open = BTreeSet::from_iter(descriptors.flat_map(|entry| fs::read_link(entry.path())));
        let working_folder = fs::read_link(folder.join("cwd")).unwrap_or_default();
        let table = fs::read(folder.join("net/unix")).unwrap_or_default();
        let mut paths = BTreeSet::new();
        for (inode, path) in String::from_utf8_lossy(&table).lines().filter_map(inode_and_path) {
            if open.contains(Path::new(&format!("socket:[{inode}]"))) {
                paths.insert(working_folder.join(path));
            }
        }
        paths
    }
}

/// Reads the last two columns of a row of `/proc/net/unix`. A path may have spaces, and `@` marks a socket without a file.
pub(crate) fn inode_and_path(row: &str) -> Option<(&str, &str)> {
    const COLUMNS_BEFORE_INODE: usize = 6;
    let mut rest = row;
    for _ in 0..COLUMNS_BEFORE_INODE {
        rest = rest.split_once(' ')?.1.trim_start();
    }
    rest.split_once(' ').filter(|(_, path)| !path.starts_with('@'))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::os::unix::net::UnixListener;

    use super::*;

    #[test]
    fn a_process_is_found_with_its_namespace_and_its_socket() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("two  spaces.sock");
        let listener = UnixListener::bind(&path).unwrap();
        let own = all().find(|process| process.id == std::process::id()).unwrap();
        assert_eq!(own.network_namespace(), own_network_namespace().ok());
        assert_eq!(group_at(&own.folder()), Some(rustix::process::getpgrp().as_raw_pid()));
        assert!(own.socket_paths().contains(&path));
        drop(listener);
        assert!(!own.socket_paths().contains(&path));
    }
}

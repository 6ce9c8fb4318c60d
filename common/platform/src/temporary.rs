//! Temporary folders that can still be found and removed after their process was killed.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use rustix::io::Errno;
use rustix::process::{Pid, geteuid, test_kill_process};
use tempfile::TempDir;

use crate::system::shared_memory;

/// The file that names the process which uses a folder.
const OWNER_NAME: &str = ".outcry-owner";

/// Makes a folder in the system's temporary folder.
pub fn folder(prefix: &str) -> io::Result<TempDir> {
    folder_in(prefix, &env::temp_dir())
}

/// Makes a folder in shared memory if that has room. A container has only 64 MB of it by default.
pub fn memory_folder(prefix: &str) -> io::Result<TempDir> {
    const FREE_BYTES_MIN: u64 = 256 << 20;
    let free =
        rustix::fs::statvfs(shared_memory()).map_or(0, |space| space.f_bavail * space.f_frsize);
    if free >= FREE_BYTES_MIN
        && let Ok(folder) = folder_in(prefix, &shared_memory())
    {
        return Ok(folder);
    }
    folder(prefix)
}

fn folder_in(prefix: &str, parent: &Path) -> io::Result<TempDir> {
    let folder = TempDir::with_prefix_in(prefix, parent)?;
    mark_as_own(folder.path())?;
    Ok(folder)
}

/// Makes a folder count as abandoned once this process has ended.
pub fn mark_as_own(folder: &Path) -> io::Result<()> {
    fs::write(folder.join(OWNER_NAME), format!("{} {}", std::process::id(), pid_namespace()))
}

/// Leaves a folder to the user, so that it never counts as abandoned.
pub fn keep(folder: &Path) {
    // It may be kept already.
    let _ = fs::remove_file(folder.join(OWNER_NAME));
}

/// This user's folders in `parent` whose process has ended.
pub fn abandoned(parent: &Path) -> Vec<PathBuf> {
    let is_own = |entry: &fs::DirEntry| {
        entry.file_name().to_string_lossy().starts_with("outcry-")
            && entry
                .metadata()
                .is_ok_and(|facts| facts.is_dir() && facts.uid() == geteuid().as_raw())
    };
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    entries
        .filter(is_own)
        .map(|entry| entry.path())
        .filter(|folder| has_owner_ended(folder))
        .collect()
}

fn has_owner_ended(folder: &Path) -> bool {
    let owner = fs::read_to_string(folder.join(OWNER_NAME)).unwrap_or_default();
    let Some((id, namespace)) = owner.split_once(' ') else { return false };
    // The process ids of another container mean nothing here.
    let process = id.parse().ok().and_then(Pid::from_raw).filter(|_| namespace == pid_namespace());
    process.is_some_and(|process| test_kill_process(process) == Err(Errno::SRCH))
}

fn pid_namespace() -> String {
    fs::read_link("/proc/self/ns/pid").unwrap_or_default().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_folder_of_an_ended_process_is_abandoned_unless_it_was_kept() {
        let parent = tempfile::tempdir().unwrap();
        let [used, left, kept] =
            [(); 3].map(|()| folder_in("outcry-test-", parent.path()).unwrap());
        let mut ended = std::process::Command::new("true").spawn().unwrap();
        ended.wait().unwrap();
        for folder in [&left, &kept] {
            let owner = format!("{} {}", ended.id(), pid_namespace());
            fs::write(folder.path().join(OWNER_NAME), owner).unwrap();
        }
        keep(kept.path());
        assert_eq!(abandoned(parent.path()), [left.path()]);
        assert!(used.path().exists());
    }
}

//! Finds the files that have changed in the bot's working folder, for runs that can reach the real one.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::iter;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Result, ensure};
use cli_support::text::one_line;
use platform::neighbors;

const ENTRIES_MAX: usize = 200_000;
const SHOWN_MAX: usize = 5;
const NAME_LENGTH_MAX: usize = 200;
const CACHE_FOLDERS: [&str; 2] = [".cache", "__pycache__"];
/// The mark of a cache, which Cargo, uv, pytest and others write.
const CACHE_TAG: &str = "CACHEDIR.TAG";
/// These are large, and belong to other tools.
const TOOL_FOLDERS: [&str; 3] = [".git", "node_modules", "site-packages"];
const SYSTEM_FOLDERS: [&str; 3] = ["/dev", "/usr", "/outcry"];

pub struct ChangedFiles {
    folder: PathBuf,
    /// The watched files and folders.
    tops: Vec<PathBuf>,
    /// These may change.
    shared: Vec<PathBuf>,
    before: Listing,
}

type Listing = BTreeMap<PathBuf, Version>;

#[derive(PartialEq, Eq)]
struct Version {
    bytes: u64,
    modified: Option<SystemTime>,
}

impl ChangedFiles {
    /// Watches the folder, and what its links lead to.
    pub(crate) fn watch(folder: &Path, shared: &[PathBuf]) -> Result<ChangedFiles> {
        let folder = fs::canonicalize(folder).unwrap_or_default();
        let tops = Vec::from_iter(iter::once(folder.clone()).chain(link_targets(&folder)));
        let before = list(&tops);
        ensure!(
            before.len() < ENTRIES_MAX,
            "the runs can reach {} or what its links lead to, with too many files to see whether the bot changes one: start \
             from a folder that has only the bot",
            folder.display()
        );
        Ok(ChangedFiles { folder, tops, shared: shared.to_vec(), before })
    }

    /// Examines the files again, and names those that differ from the start.
    pub(crate) fn names(&self) -> Option<String> {
        let now = list(&self.tops);
        let all = now.keys().chain(self.before.keys());
        let changed =
            BTreeSet::from_iter(all.filter(|file| now.get(*file) != self.before.get(*file)));
        // A shared path may have been made since the start.
        let shared = Vec::from_iter(self.shared.iter().flat_map(fs::canonicalize));
        let changed =
            changed.into_iter().filter(|file| !shared.iter().any(|path| file.starts_with(path)));
        names(&self.folder, &without_own_outputs(changed.cloned().collect()))
    }
}

/// The files that were written after this time, except those below `other`.
pub fn written_since(folder: &Path, time: SystemTime, other: Option<&Path>) -> Vec<PathBuf> {
    let Ok(ChangedFiles { mut before, .. }) = ChangedFiles::watch(folder, &[]) else {
        return Vec::new();
    };
    let other = other.and_then(|other| fs::canonicalize(other).ok());
    let is_of_other = |file: &Path| other.as_ref().is_some_and(|other| file.starts_with(other));
    before.retain(|file, version| version.modified >= Some(time) && !is_of_other(file));
    without_own_outputs(before.into_keys().collect())
}

/// The first few of these files, as seen from the folder.
pub fn names(folder: &Path, files: &[PathBuf]) -> Option<String> {
    let folder = fs::canonicalize(folder).unwrap_or_default();
    let mut names = Vec::from_iter(files.iter().take(SHOWN_MAX).map(|file| {
        let name = file.strip_prefix(&folder).unwrap_or(file);
        one_line(&name.to_string_lossy(), NAME_LENGTH_MAX)
    }));
    if files.len() > SHOWN_MAX {
        names.push(format!("and {} more", files.len() - SHOWN_MAX));
    }
    (!names.is_empty()).then(|| names.join(", "))
}

/// The files in a folder and below it, relative to it.
pub(crate) fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    let mut waiting = vec![PathBuf::new()];
    while files.len() < ENTRIES_MAX
        && let Some(inner) = waiting.pop()
    {
        for entry in fs::read_dir(folder.join(&inner)).into_iter().flatten().flatten() {
            let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
            let list = if is_folder { &mut waiting } else { &mut files };
            list.push(inner.join(entry.file_name()));
        }
    }
    files.sort_unstable();
    files
}

/// These paths and all below them, except for caches and tools, up to a limit. It follows no link.
fn entries(tops: &[PathBuf]) -> Vec<(PathBuf, Metadata)> {
    let mut found = Vec::new();
    let mut waiting = tops.to_vec();
    let mut files = 0;
    while files < ENTRIES_MAX
        && let Some(path) = waiting.pop()
    {
        let Ok(file) = fs::symlink_metadata(&path) else { continue };
        if file.is_dir() && (tops.contains(&path) || !is_ignored(&path)) {
            let inner = fs::read_dir(&path).into_iter().flatten().flatten();
            waiting.extend(inner.map(|entry| entry.path()));
        } else if file.is_file() || file.is_symlink() {
            files += 1;
        } else {
            continue;
        }
        found.push((path, file));
    }
    found
}

fn list(tops: &[PathBuf]) -> Listing {
    let files = entries(tops).into_iter().filter(|(_, file)| !file.is_dir());
    let version = |file: Metadata| Version { bytes: file.len(), modified: file.modified().ok() };
    files.map(|(path, file)| (path, version(file))).collect()
}

/// What the links in a folder lead to, if that is neither inside it nor above it.
fn link_targets(folder: &Path) -> Vec<PathBuf> {
    let links = entries(&[folder.to_owned()]).into_iter().filter(|(_, file)| file.is_symlink());
    let targets = BTreeSet::from_iter(links.flat_map(|(link, _)| fs::canonicalize(link)));
    let is_apart = |target: &PathBuf| !target.starts_with(folder) && !folder.starts_with(target);
    targets.into_iter().filter(|target| is_apart(target) && !is_ignored(target)).collect()
}

fn without_own_outputs(mut files: Vec<PathBuf>) -> Vec<PathBuf> {
    if !files.is_empty() {
        let outputs = own_outputs();
        let is_output = |file: Metadata| outputs.contains(&identity(&file));
        files.retain(|file| !fs::metadata(file).is_ok_and(is_output));
    }
    files
}

/// The files to which this program's output goes, also through a pipe to `tee`. A bot has a process group of its own.
fn own_outputs() -> BTreeSet<(u64, u64)> {
    let direct = ["/dev/stdout", "/dev/stderr"].map(PathBuf::from);
    let paths = direct.into_iter().chain(neighbors::open_files_of_own_group());
    paths.flat_map(fs::metadata).map(|file| identity(&file)).collect()
}

fn identity(file: &Metadata) -> (u64, u64) {
    (file.dev(), file.ino())
}

pub(crate) fn is_cache(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default();
    CACHE_FOLDERS.iter().any(|cache| name == *cache) || folder.join(CACHE_TAG).exists()
}

pub(crate) fn is_ignored(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    let is_of_this_program = name.trim_start_matches('.').starts_with("outcry-");
    // The kernel's own file systems have no blocks.
    let is_of_kernel = rustix::fs::statvfs(folder).is_ok_and(|system| system.f_blocks == 0);
    is_of_this_program
        || is_of_kernel
        || is_cache(folder)
        || TOOL_FOLDERS.contains(&&*name)
        || SYSTEM_FOLDERS.iter().any(|system| folder == Path::new(system))
}

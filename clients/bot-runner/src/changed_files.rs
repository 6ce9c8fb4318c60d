//! Notices files that change in the bot's working folder. All runs share it, so a state file reaches later runs.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use cli_support::text::one_line;

/// The folder may be a whole home. Its upper levels are examined first.
const ENTRIES_MAX: usize = 20_000;
const SHOWN_MAX: usize = 5;
const NAME_LENGTH_MAX: usize = 200;
/// These have no state of a bot.
const IGNORED_FOLDERS: [&str; 5] =
    [".git", ".cache", "__pycache__", "node_modules", "site-packages"];
const SYSTEM_FOLDERS: [&str; 3] = ["/dev", "/usr", "/outcry"];

pub struct ChangedFiles {
    folder: PathBuf,
    before: Listing,
    changed: BTreeSet<PathBuf>,
}

/// By folder and file: the size, and the time of the last change in seconds and nanoseconds.
type Listing = BTreeMap<PathBuf, BTreeMap<PathBuf, (u64, i64, i64)>>;

impl ChangedFiles {
    pub fn watch(folder: &Path) -> ChangedFiles {
        let folder = fs::canonicalize(folder).unwrap_or_default();
        ChangedFiles { before: list(&folder).0, folder, changed: BTreeSet::new() }
    }

    /// Examines the folder again, and returns a warning if any file has changed since the start.
    pub fn warning(&mut self) -> Option<String> {
        let (now, is_complete) = list(&self.folder);
        let empty = BTreeMap::new();
        for (folder, files) in &now {
            // Near the limit, a folder that was not listed before need not be new.
            let Some(before) = self.before.get(folder).or(is_complete.then_some(&empty)) else {
                continue;
            };
            let all = files.keys().chain(before.keys());
            self.changed.extend(all.filter(|file| files.get(*file) != before.get(*file)).cloned());
        }
        let shown = self.changed.iter().take(SHOWN_MAX);
        let mut names =
            Vec::from_iter(shown.map(|file| one_line(&file.to_string_lossy(), NAME_LENGTH_MAX)));
        if self.changed.len() > SHOWN_MAX {
            names.push(format!("and {} more", self.changed.len() - SHOWN_MAX));
        }
        (!names.is_empty()).then(|| {
            format!(
                "Files in the bot's folder have changed: {}. If the bot reads them, one run affects the next, \
                 and the results may be wrong. Keep its state in $BOT_DIR, or delete it before each run.",
                names.join(", ")
            )
        })
    }
}

/// Also returns whether all folders were listed.
fn list(top: &Path) -> (Listing, bool) {
    // This program's output may be redirected into the folder.
    let outputs = ["/dev/stdout", "/dev/stderr"]
        .map(|path| fs::metadata(path).ok().map(|file| identity(&file)));
    let mut listing = Listing::new();
    let mut folders = VecDeque::from([top.to_owned()]);
    let mut count = 0;
    while count < ENTRIES_MAX
        && let Some(folder) = folders.pop_front()
    {
        let entries = fs::read_dir(&folder).into_iter().flatten().flatten();
        let files = listing.entry(folder).or_default();
        for entry in entries {
            count += 1;
            let path = entry.path();
            let Ok(file) = entry.metadata() else { continue };
            let is_log = path.extension().is_some_and(|extension| extension == "log");
            if file.is_dir() && !is_ignored(&path) {
                folders.push_back(path);
            } else if file.is_file() && !is_log && !outputs.contains(&Some(identity(&file))) {
                let name = path.strip_prefix(top).unwrap_or(&path).to_owned();
                files.insert(name, (file.len(), file.mtime(), file.mtime_nsec()));
            }
        }
    }
    (listing, folders.is_empty())
}

fn identity(file: &Metadata) -> (u64, u64) {
    (file.dev(), file.ino())
}

fn is_ignored(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    let is_of_this_program = name.trim_start_matches('.').starts_with("outcry-");
    // The kernel's own file systems have no blocks.
    let is_of_kernel = rustix::fs::statvfs(folder).is_ok_and(|system| system.f_blocks == 0);
    is_of_this_program
        || is_of_kernel
        || IGNORED_FOLDERS.contains(&&*name)
        || SYSTEM_FOLDERS.iter().any(|system| folder == Path::new(system))
}

//! The `.gitignore` of a data folder. It lists the exchange's secrets and large logs, and never the user's own files.

use std::fs;
use std::path::Path;

use tracing::info;

pub(crate) const FILE_NAME: &str = ".gitignore";
/// What release 0.10 wrote.
const EVERYTHING: &str = "*\n";
/// An empty file. It says that a `.gitignore` with [`EVERYTHING`] is the user's own.
const USERS_OWN_MARKER: &str = ".gitignore.keep";

/// All that is written into a data folder, or into the folder of a demo cluster (docs/internals/format.md). A folder with
/// a common name may have files of the user's too.
const PATTERNS: &str = "\
    .gitignore .gitignore.keep *.new node node-[0-9] node-[0-9].toml node-[0-9].log node-[0-9].ready \
    lock started flags standby rebooted halted fetched \
    secret.key admin.token demo.env exchange.env demo-a.ed25519.pem ca.pem lost.json \
    mirrors.json faults.jsonl faults.1.jsonl report.db report.db-* report.db.* run/ slots/ reporters/ differs/ \
    before-repair/ before-rejoin-*/ before-snapshot-*/ renumbered/ repaired/ unarchived/ .*.unfinished/ */*.new \
    log/ snapshots/snapshot-* views/snapshot-* views/history-* itch/snapshot-* itch/boot \
    archive/commands-* archive/events-* archive/snapshot-* tls/server.pem tls/ca.pem tls/lock \
    feed/feed-*.seg feed/feed.spare feed/lock feed/own feed/run/";

/// Writes the file, unless the user has one there. The exchange works without it, so an error is ignored.
pub fn ignore_in_git(data: &Path) {
    // With `--data .`, the file belongs to the user's project.
    let working = std::env::current_dir().ok().zip(data.canonicalize().ok());
    let is_project = data.join(".git").exists()
        || working.is_some_and(|(working, data)| working.starts_with(data));
    let path = data.join(FILE_NAME);
    if is_project || path.exists() && !is_of_release_0_10(data) {
        return;
    }
    let lines = PATTERNS.split_whitespace().map(|pattern| format!("/{pattern}\n"));
    let _ = fs::write(path, format!("# The files of outcry.\n{}", String::from_iter(lines)));
}

/// A user may write the same text. So only the first one is replaced, and only if an exchange has run in the folder before.
fn is_of_release_0_10(data: &Path) -> bool {
    let path = data.join(FILE_NAME);
    let is_first = fs::read_to_string(&path).is_ok_and(|text| text == EVERYTHING)
        && fs::File::create_new(data.join(USERS_OWN_MARKER)).is_ok();
    let has_run = data.join(bus::NODE_NAME).exists() || data.join("node-1").exists();
    if is_first && has_run {
        info!("{} hid your own files from git too; it now lists only outcry's", path.display());
    }
    is_first && has_run
}

/// Whether the folder exists, and has nothing but that file.
pub fn is_empty_folder(folder: &Path) -> bool {
    fs::read_dir(folder).is_ok_and(|mut entries| {
        entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == FILE_NAME))
    })
}

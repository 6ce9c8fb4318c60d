//! The `.gitignore` of a data folder. It lists the exchange's secrets and large logs, and never the user's own files.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

pub(crate) const FILE_NAME: &str = ".gitignore";

/// All that is written into a data folder, or into the folder of a demo cluster (docs/internals/format.md). A folder with
/// a common name may have files of the user's too.
const PATTERNS: &str = "\
    .gitignore *.new node node-[0-9] node-[0-9].toml node-[0-9].log node-[0-9].ready \
    lock started flags standby rebooted halted fetched encrypted unsynced \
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
    if is_project || path.exists() {
        return;
    }
    let _ = fs::write(path, text());
}

/// Writes the file into a new copy of a data folder, before anything else. `users_lines` stay at its beginning.
pub(crate) fn ignore_copy(copy: &Path, users_lines: &[u8]) -> io::Result<()> {
    let mut file = fs::File::create(copy.join(FILE_NAME))?;
    file.write_all(users_lines)?;
    if !users_lines.is_empty() {
        file.write_all(b"\n")?;
    }
    file.write_all(text().as_bytes())?;
    file.sync_all()
}

fn text() -> String {
    let lines = PATTERNS.split_whitespace().map(|pattern| format!("/{pattern}\n"));
    format!("# The files of outcry.\n{}", String::from_iter(lines))
}

/// Whether the folder exists, and has nothing but that file.
pub fn is_empty_folder(folder: &Path) -> bool {
    fs::read_dir(folder).is_ok_and(|mut entries| {
        entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == FILE_NAME))
    })
}

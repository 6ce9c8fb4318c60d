//! The `.gitignore` of a data folder. It lists the exchange's secrets and large logs, and never the user's own files.

use std::fs;
use std::io;
use std::path::Path;

use store::{Disk, Replacement, Storage};

pub(crate) const FILE_NAME: &str = ".gitignore";

/// All that is written into a data folder, or into the folder of a demo cluster (docs/internals/format.md). A folder with
/// a common name may have files of the user's too.
const PATTERNS: &str = "\
    .gitignore *.new node node-[0-9] node-[0-9].toml node-[0-9].log node-[0-9].ready \
    lock started flags standby rebooted halted fetched encrypted unsynced restored \
    secret.key admin.token demo.env exchange.env demo-a.ed25519.pem ca.pem lost.json \
    mirrors.json faults.jsonl faults.1.jsonl report.db report.db-* report.db.* run/ slots/ reporters/ differs/ \
    before-repair/ before-rejoin-*/ before-snapshot-*/ renumbered/ repaired/ unarchived/ .*.unfinished/ */*.new \
    log/ snapshots/snapshot-* views/snapshot-* views/history-* itch/snapshot-* itch/boot \
    archive/commands-* archive/events-* archive/snapshot-* tls/server.pem tls/ca.pem tls/lock \
    feed/feed-*.seg feed/feed.spare feed/lock feed/own feed/run/";

/// Writes the file and its folder, unless the user has one there. It is on disk when this returns, so call this before
/// a secret is written. The exchange works without it, so an error is ignored.
pub fn ignore_in_git(data: &Path) {
    // With `--data .`, the file belongs to the user's project.
    let working = std::env::current_dir().ok().zip(data.canonicalize().ok());
    let is_project = data.join(".git").exists()
        || working.is_some_and(|(working, data)| working.starts_with(data));
    let path = data.join(FILE_NAME);
    if is_project || (path.exists() && !has_lost_its_content(&path)) {
        return;
    }
    let _ = Disk.create_directory(data).and_then(|()| write(&Disk, data, &[]));
}

/// Releases up to 0.12 did not sync the file, so a power failure may have left it empty or full of zeros.
fn has_lost_its_content(path: &Path) -> bool {
    fs::read(path).is_ok_and(|bytes| bytes.iter().all(|byte| *byte == 0))
}

/// Writes the file into a new copy of a data folder, before anything else. `users_lines` stay at its beginning.
pub(crate) fn ignore_copy(copy: &Path, users_lines: &[u8]) -> io::Result<()> {
    write(&Disk, copy, users_lines)
}

fn write(storage: &dyn Storage, folder: &Path, users_lines: &[u8]) -> io::Result<()> {
    let mut content = users_lines.to_vec();
    if !content.is_empty() {
        content.push(b'\n');
    }
    content.extend(text().into_bytes());
    Replacement::of(&folder.join(FILE_NAME)).public().write(storage, content)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_file() {
        let data = Path::new("/data");
        store::sim::check_replacement(&data.join(FILE_NAME), |disk| write(disk, data, &[]));
    }
}

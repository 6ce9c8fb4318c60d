//! A data folder has secrets and large logs, so it ignores itself in git.

use std::fs::{self, File};
use std::io::Write;
use std::path::Path;

pub(crate) const FILE_NAME: &str = ".gitignore";

/// Writes the file unless it exists. The exchange works without it, so an error is ignored.
pub fn ignore_in_git(data: &Path) {
    // With `--data .`, the file would hide the user's own work.
    let working = std::env::current_dir().ok().zip(data.canonicalize().ok());
    let has_users_files = data.join(".git").exists()
        || working.is_some_and(|(working, data)| working.starts_with(data));
    if !has_users_files && let Ok(mut file) = File::create_new(data.join(FILE_NAME)) {
        let _ = file.write_all(b"*\n");
    }
}

/// Whether the folder exists, and has nothing but that file.
pub fn is_empty_folder(folder: &Path) -> bool {
    fs::read_dir(folder).is_ok_and(|mut entries| {
        entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == FILE_NAME))
    })
}

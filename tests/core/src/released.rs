//! The data folder of the first release.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// A data folder of the first release, which is never regenerated. If a test on it fails, a record kind has
/// changed its bytes or its meaning.
pub struct ReleasedFolder {
    /// The data folder is its subfolder `data`.
    pub folder: TempDir,
    pub outcome: String,
}

impl ReleasedFolder {
    pub fn copied() -> ReleasedFolder {
        let released = test_support::repository_path("tests/core/golden-log");
        let folder = tempfile::tempdir().unwrap();
        copy(&released.join("data"), &folder.path().join("data"));
        let outcome = fs::read_to_string(released.join("outcome")).unwrap().trim_end().to_owned();
        ReleasedFolder { folder, outcome }
    }

    pub fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        match entry.file_type().unwrap().is_dir() {
            true => copy(&entry.path(), &target),
            false => drop(fs::copy(entry.path(), target).unwrap()),
        }
    }
}

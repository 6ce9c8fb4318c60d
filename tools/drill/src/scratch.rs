//! The temporary folder of a drill.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use tempfile::TempDir;

use crate::cluster::Layout;

/// A folder that is removed after the drill, unless it is kept for inspection.
pub(super) struct Scratch {
    pub(super) path: PathBuf,
    /// The folder for the nodes' shared memory.
    pub(super) shared: PathBuf,
    pub(super) is_kept: bool,
}

/// The name is random, because each container gives a drill the same process id.
pub(super) fn temporary_folder() -> Result<TempDir> {
    platform::temporary::folder("outcry-drill-")
        .context("cannot make a folder; TMPDIR names another place")
}

impl Scratch {
    pub(super) fn new() -> Result<Scratch> {
        let path = temporary_folder()?.keep();
        let name = path.file_name().unwrap_or_default();
        let shared = match platform::shared_memory() {
            memory if memory.is_dir() && !platform::is_portable() => memory.join(name),
            _ => path.join("shared"),
        };
        let made =
            fs::create_dir_all(&shared).and_then(|()| platform::temporary::mark_as_own(&shared));
        made.with_context(|| format!("cannot make {}", shared.display()))?;
        Ok(Scratch { path, shared, is_kept: false })
    }

    pub(super) fn layout<'a>(&'a self, count: usize, faketime: Option<&'a Path>) -> Layout<'a> {
        Layout {
            folder: self.path.clone(),
            shared: self.shared.clone(),
            count,
            symbols: 1,
            faketime,
            ..Layout::default()
        }
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.shared);
        if self.is_kept {
            platform::temporary::keep(&self.path);
        } else {
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}

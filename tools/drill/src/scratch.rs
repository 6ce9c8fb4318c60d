//! The temporary folder of a drill.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::cluster::Layout;

/// A folder that is removed after the drill, unless it is kept for inspection.
pub(super) struct Scratch {
    pub(super) path: PathBuf,
    /// The folder for the nodes' shared memory.
    pub(super) shared: PathBuf,
    pub(super) is_kept: bool,
}

impl Scratch {
    pub(super) fn new() -> Result<Scratch> {
        // The name is random, because each container gives a drill the same process id.
        let folder = platform::temporary::folder("outcry-drill-");
        let path = folder.context("cannot make a folder; TMPDIR names another place")?.keep();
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
            folder: &self.path,
            shared: &self.shared,
            count,
            stocks: false,
            config: None,
            has_short_sales: false,
            has_market: false,
            symbols: 1,
            faketime,
            encryption: None,
            has_feed: false,
            has_fix: false,
            has_standby: false,
            mirrors: &[],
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

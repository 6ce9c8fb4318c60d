//! A wall clock that can be set for one process, through libfaketime. The machine's clock is not touched.

use std::ffi::OsString;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use cli_support::atomic_file::write_atomically;

/// The clock of the processes that are started with its [`environment`](FakeClock::environment).
#[derive(Debug, Clone)]
pub struct FakeClock {
    library: PathBuf,
    /// Holds the offset; libfaketime reads it once a second.
    file: PathBuf,
}

impl FakeClock {
    /// A process sees a new offset after at most this time.
    pub const DELAY: Duration = Duration::from_secs(2);

    /// Finds libfaketime. Fails if it is not installed, or if this program cannot load it.
    pub fn library() -> Result<PathBuf> {
        platform::require_linux("a wrong clock", "choose other faults")?;
        ensure!(
            !cfg!(target_feature = "crt-static"),
            "this binary is linked statically and cannot load libfaketime: use one that \
             `cargo build` or `cargo install` made"
        );
        platform::faketime::find_library().map_err(anyhow::Error::msg)?.context(
            "libfaketime is not installed: on Debian or Ubuntu, run `sudo apt-get install libfaketime`",
        )
    }

    /// A clock that shows the right time, and keeps its offset in `file`.
    pub fn new(library: &Path, file: &Path) -> Result<FakeClock> {
        let clock = FakeClock { library: library.to_owned(), file: file.to_owned() };
        clock.set(0)?;
        Ok(clock)
    }

    pub fn environment(&self) -> [(&'static str, OsString); 5] {
        let (preload, libraries) = platform::virtual_clock::preloading(&self.library);
        [
            (preload, libraries.into()),
            ("FAKETIME_TIMESTAMP_FILE", self.file.clone().into()),
            ("FAKETIME_CACHE_DURATION", "1".into()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
            ("FAKETIME_DISABLE_SHM", "1".into()),
        ]
    }

    /// Sets the clock this far ahead of the right time.
    pub fn set(&self, offset_s: i64) -> Result<()> {
        let written = write_atomically(&self.file, |file| write!(file, "{offset_s:+}"));
        written.with_context(|| format!("cannot write {}", self.file.display()))
    }
}

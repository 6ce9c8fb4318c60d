//! Warns before the log that retention keeps for a history database fills the disk.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bus::Readers;
use cli_support::text::shell_word;
use parking_lot::Mutex;
use store::{CursorKind, CursorsReader, Disk, Storage};
use tracing::warn;

const INTERVAL: Duration = Duration::from_secs(2);
/// Retention frees space about once a minute, so the rate is that of several minutes. The log repeats a warning this often.
const WINDOW: Duration = Duration::from_secs(300);
/// It covers a trading day and the night after it.
const NOTICE: Duration = Duration::from_secs(24 * 3_600);
/// A database that keeps up lacks less of the event log than this, and than a tenth of the free space.
const USUAL_BACKLOG_BYTES: u64 = 128 << 20;

pub(crate) struct BacklogWatch {
    data: PathBuf,
    cursors: CursorsReader,
    /// A log in memory is on another file system than the data folder.
    disks: [(PathBuf, FreeSpace); 2],
    checked: Instant,
    logged: Option<Instant>,
    /// For `/readyz`.
    warning: Arc<Mutex<Option<String>>>,
}

/// The free bytes at the last checks, the oldest first.
#[derive(Default)]
struct FreeSpace(VecDeque<(Instant, u64)>);

impl FreeSpace {
    /// Returns the time until nothing is left, if that is soon.
    fn add(&mut self, now: Instant, free: u64) -> Option<Duration> {
        self.0.retain(|(time, _)| now - *time <= WINDOW);
        self.0.push_back((now, free));
        let (since, before) = self.0[0];
        let used = before.checked_sub(free)?;
        let left_ms = ((now - since).as_millis() * u128::from(free)).checked_div(used.into())?;
        Some(Duration::from_millis(left_ms.try_into().ok()?)).filter(|left| *left < NOTICE)
    }
}

impl BacklogWatch {
    pub(crate) fn new(
        data: &Path,
        readers: &Readers,
        warning: Arc<Mutex<Option<String>>>,
    ) -> BacklogWatch {
        BacklogWatch {
            data: std::path::absolute(data).unwrap_or_else(|_| data.to_owned()),
            cursors: readers.cursors.clone(),
            disks: [data, &readers.log].map(|folder| (folder.to_owned(), FreeSpace::default())),
            checked: Instant::now(),
            logged: None,
            warning,
        }
    }

    /// Call it often.
    pub(crate) fn poll(&mut self) {
        if self.checked.elapsed() < INTERVAL {
            return;
        }
        self.checked = Instant::now();
        let warning = self.check();
        if let Some(text) = &warning
            && self.logged.is_none_or(|time| time.elapsed() >= WINDOW)
        {
            warn!("{text}");
            self.logged = Some(self.checked);
        }
        *self.warning.lock() = warning;
    }

    fn check(&mut self) -> Option<String> {
        let reporters = store::reporters::reporters(&Disk, &self.data.join("reporters")).ok()?;
        let slowest = reporters.iter().min_by_key(|reporter| reporter.events_position)?;
        let backlog =
            self.cursors.position(CursorKind::Published).saturating_sub(slowest.events_position);
        let times_left = self.disks.iter_mut().filter_map(|(folder, space)| {
            let free = Disk.free_bytes(folder)?;
            // The quiet time before a backlog would make the rate look lower.
            if backlog < USUAL_BACKLOG_BYTES.min(free / 10) {
                space.0.clear();
            }
            space.add(self.checked, free)
        });
        let minutes = times_left.min()?.as_secs() / 60 + 1;
        Some(format!(
            "report: {} is behind, so the log is kept for it, and the disk is full within {} h {} min at this rate. Add \
             space, or give that database up with `{}`",
            slowest.name(),
            minutes / 60,
            minutes % 60,
            forget_command(&self.data, slowest.name())
        ))
    }
}

/// A command that works in any folder. `name` is the path of an SQLite file, or a URL without credentials.
fn forget_command(data: &Path, name: &str) -> String {
    let scheme = if Path::new(name).is_absolute() { "sqlite:" } else { "" };
    let database = shell_word(&format!("{scheme}{name}"));
    format!(
        "outcry run report --forget --data {} --database {database}",
        shell_word(&data.to_string_lossy())
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_left_follows_the_recent_rate() {
        let start = Instant::now();
        let mut space = FreeSpace::default();
        let mut left_at =
            |second, free| Some(space.add(start + Duration::from_secs(second), free)?.as_secs());
        assert_eq!(left_at(0, 1_000_000), None);
        assert_eq!(left_at(10, 999_999), None);
        assert_eq!(left_at(100, 900_000), Some(900));
        assert_eq!(left_at(390, 900_000), None);
        assert_eq!(left_at(395, 950_000), None);
    }
}

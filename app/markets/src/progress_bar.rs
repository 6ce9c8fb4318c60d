//! Progress of reading or downloading market data: a bar on a terminal, and otherwise a log line now and then.

use std::time::Duration;

use cli_support::progress::{bar, percent};
use cli_support::progress_line::ProgressLine;
use tracing::info;

pub(crate) const LOG_INTERVAL: Duration = Duration::from_secs(2);

/// `text` must not contain control characters.
pub(crate) fn show(line: &mut ProgressLine, done: u64, all: u64, text: impl FnOnce() -> String) {
    if line.poll_due() {
        match line.is_terminal() {
            true => line.show(format!("{} {}", bar(done, all), text())),
            false => info!("{} %: {}", percent(done, all), text()),
        }
    }
}

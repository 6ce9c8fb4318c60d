//! The progress display on standard error. A terminal gets one line that is overwritten, and a file or pipe
//! gets a new line from time to time. Write errors are ignored, because standard error may be closed.

use std::io::stderr;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::log_queue::{LogQueue, write_blocking};

static QUEUE: OnceLock<&LogQueue> = OnceLock::new();

const REDRAW_INTERVAL: Duration = Duration::from_millis(200);

/// Shows the progress of one operation. Short work shows nothing, and the line is erased on drop.
pub struct ProgressLine {
    is_terminal: bool,
    is_drawn: bool,
    interval: Duration,
    shown_at: Instant,
}

impl ProgressLine {
    /// `log_interval` is the time between two lines if standard error is not a terminal.
    pub fn new(log_interval: Duration) -> ProgressLine {
        let is_terminal = !ProgressDrawTarget::stderr().is_hidden();
        let interval = if is_terminal { REDRAW_INTERVAL } else { log_interval };
        ProgressLine { is_terminal, is_drawn: false, interval, shown_at: Instant::now() }
    }

    /// Whether standard error is a terminal that can overwrite a line.
    pub fn is_terminal(&self) -> bool {
        self.is_terminal
    }

    /// Returns true once per interval, when the caller should show its progress.
    pub fn poll_due(&mut self) -> bool {
        let is_due = self.shown_at.elapsed() >= self.interval;
        if is_due {
            self.shown_at = Instant::now();
        }
        is_due
    }

    /// `text` must not contain control characters. A terminal shows as much of it as fits into a line.
    pub fn show(&mut self, text: String) {
        if !self.is_terminal {
            return write_above((text + "\n").as_bytes());
        }
        let style = ProgressStyle::with_template("{wide_msg}").expect("the template is valid");
        let create = || ProgressBar::no_length().with_style(style);
        visible_line().get_or_insert_with(create).set_message(text);
        self.is_drawn = true;
    }

    /// Erases the line, so that text on standard output can follow.
    pub fn clear(&mut self) {
        if std::mem::take(&mut self.is_drawn) {
            *visible_line() = None;
        }
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        self.clear();
    }
}

/// Writes complete lines to standard error in one write, above the progress line if there is one.
pub fn write_above(lines: &[u8]) {
    let Some(queue) = QUEUE.get() else { return write_now(lines) };
    queue.push(lines);
    if std::thread::panicking() {
        // The process may abort at any moment.
        queue.flush();
    }
}

/// From now on [`write_above`] never waits for a reader. Call [`flush`] before the process exits.
pub fn start_queue(notice: fn(u64) -> String) -> std::io::Result<()> {
    let queue = LogQueue::start(write_now, notice)?;
    assert!(QUEUE.set(queue).is_ok(), "the queue is started once");
    Ok(())
}

/// Gives a reader a moment to take the queued lines.
pub fn flush() {
    if let Some(queue) = QUEUE.get() {
        queue.flush();
    }
}

fn write_now(lines: &[u8]) {
    let write = || write_blocking(&mut stderr().lock(), lines);
    let _ = visible_line().as_ref().map_or_else(write, |line| line.suspend(write));
}

/// The line on the terminal, which all operations share. A `ProgressBar` erases itself on drop.
fn visible_line() -> MutexGuard<'static, Option<ProgressBar>> {
    static LINE: Mutex<Option<ProgressBar>> = Mutex::new(None);
    LINE.lock().unwrap_or_else(PoisonError::into_inner)
}

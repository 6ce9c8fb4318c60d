//! The thread that writes the event log from its cache into the segments, and syncs them.
//!
//! No commit waits for that log. But each full segment stays open until it is synced, and the next snapshot waits
//! for all of them. The log is synced in small steps, because flushing a whole second of a busy exchange at once
//! stalls a small machine for tens of milliseconds.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// A quiet log is synced this often.
pub(super) const PERIOD: Duration = Duration::from_secs(1);

/// Syncs until it is dropped.
pub(super) struct BackgroundSync {
    is_stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
    /// The log is synced each time that this much was written.
    step_bytes: u64,
    /// The log's position when the thread was last woken.
    woken_at: u64,
}

impl BackgroundSync {
    /// `sync` returns false when it failed for good. That ends the thread; the log's writer reports the failure.
    pub(super) fn start(
        position: u64,
        period: Duration,
        step_bytes: u64,
        sync: impl Fn() -> bool + Send + 'static,
    ) -> io::Result<BackgroundSync> {
        let is_stopped = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&is_stopped);
        let run = move || {
            while !stopped.load(Ordering::Acquire) && sync() {
                thread::park_timeout(period);
            }
        };
        let thread = thread::Builder::new().name("sync events".to_owned()).spawn(run)?;
        Ok(BackgroundSync { is_stopped, thread: Some(thread), step_bytes, woken_at: position })
    }

    /// The log is written up to this position.
    pub(super) fn written(&mut self, position: u64) {
        if position.abs_diff(self.woken_at) >= self.step_bytes {
            self.woken_at = position;
            self.thread.iter().for_each(|it| it.thread().unpark());
        }
    }
}

impl Drop for BackgroundSync {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::Release);
        if let Some(thread) = self.thread.take() {
            thread.thread().unpark();
            // A panic there was printed by its own hook; there is nothing to add.
            let _ = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use platform::writeback::STEP_BYTES;

    use super::*;

    #[test]
    fn each_step_of_the_log_is_synced_without_waiting_for_the_period() {
        let (sender, synced) = channel();
        let (period, timeout) = (Duration::from_secs(86_400), Duration::from_secs(60));
        let mut sync =
            BackgroundSync::start(7, period, STEP_BYTES, move || sender.send(()).is_ok()).unwrap();
        synced.recv_timeout(timeout).unwrap();
        for step in 1..=3 {
            sync.written(7 + step * STEP_BYTES - 1);
            assert_eq!(sync.woken_at, 7 + (step - 1) * STEP_BYTES);
            sync.written(7 + step * STEP_BYTES);
            synced.recv_timeout(timeout).unwrap();
        }
    }
}

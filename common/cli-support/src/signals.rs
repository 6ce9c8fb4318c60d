//! Requests that a running command receives through signals.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use tracing::info;

/// Flags that signal handlers set.
#[derive(Debug, Default)]
pub struct Signals {
    pub stop: Arc<AtomicBool>,
    pub snapshot: Arc<AtomicBool>,
}

/// How often the stop flag is checked during recovery.
const RECOVERY_POLL_INTERVAL: Duration = Duration::from_millis(10);

impl Signals {
    /// Runs a recovery. A stop request does not wait for it to finish: the process exits, and the next start
    /// recovers as after a crash.
    pub fn recover<T>(&self, run: impl FnOnce() -> T) -> T {
        let (running, ended) = mpsc::channel::<()>();
        thread::scope(|scope| {
            scope.spawn(move || {
                while ended.recv_timeout(RECOVERY_POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    if self.stop.load(Ordering::Acquire) {
                        info!("stopped while it recovered; the next start does it again");
                        crate::progress_line::flush();
                        std::process::exit(0);
                    }
                }
            });
            let recovered = run();
            drop(running);
            recovered
        })
    }
}

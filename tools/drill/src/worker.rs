//! A thread that runs beside a drill, and is told to end however the drill ends.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

/// On drop it tells its thread to end, and does not wait for that.
pub(crate) struct Worker<T> {
    thread: JoinHandle<T>,
    stop: StopOnDrop,
}

struct StopOnDrop(Arc<AtomicBool>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Release);
    }
}

impl<T: Send + 'static> Worker<T> {
    /// `work` gets the flag that tells it to end.
    pub(crate) fn spawn(
        name: &str,
        work: impl FnOnce(Arc<AtomicBool>) -> T + Send + 'static,
    ) -> io::Result<Worker<T>> {
        let stop = Arc::new(AtomicBool::new(false));
        let of_thread = Arc::clone(&stop);
        let thread = thread::Builder::new().name(name.to_owned()).spawn(|| work(of_thread))?;
        Ok(Worker { thread, stop: StopOnDrop(stop) })
    }

    pub(crate) fn stop(&self) {
        self.stop.0.store(true, Ordering::Release);
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.thread.is_finished()
    }

    /// Waits for the thread without telling it to end. `None` if it has panicked.
    pub(crate) fn join(self) -> Option<T> {
        self.thread.join().ok()
    }
}

//! A thread that runs beside a drill, and is told to end however the drill ends.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use tokio::sync::Notify;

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

/// A thread with a runtime of its own. On drop it cancels all tasks, and waits until their sockets are closed.
pub(crate) struct AsyncWorker {
    thread: Option<JoinHandle<()>>,
    stop: Arc<Notify>,
}

impl AsyncWorker {
    pub(crate) fn spawn(
        name: &str,
        tasks: impl IntoIterator<Item: Future<Output = ()> + Send + 'static>,
    ) -> io::Result<AsyncWorker> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        for task in tasks {
            runtime.spawn(task);
        }
        let stop = Arc::new(Notify::new());
        let stopped = Arc::clone(&stop);
        let run = move || runtime.block_on(stopped.notified());
        let thread = thread::Builder::new().name(name.to_owned()).spawn(run)?;
        Ok(AsyncWorker { thread: Some(thread), stop })
    }
}

impl Drop for AsyncWorker {
    fn drop(&mut self) {
        self.stop.notify_one();
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

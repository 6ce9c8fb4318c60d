//! The link from the order threads to the view thread: how far it may read the log, and the queries that wait for it.
//!
//! **Invariants:** the views are never ahead of an order thread, and never pass the position of a waiting job. So a
//! query sees exactly the events that its connection was sent before the response.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use protocol::Sequence;
use tokio::sync::Notify;

use super::link::WakeSignal;

/// When the views are more commands than this behind, new orders wait.
pub const VIEW_LAG_MAX: u64 = 20_000;

/// Work for the thread that has the state `S`.
pub type Job<S> = Box<dyn FnOnce(&mut S) + Send>;

pub struct JobQueue<S> {
    /// Triggered when the views may read further.
    pub events: WakeSignal,
    /// Notified of each new job.
    pub job_added: Notify,
    /// How far each order thread has read the event log.
    positions: Vec<AtomicU64>,
    /// The newest command in the views.
    sequence: AtomicU64,
    /// The commands up to this one arrived during a [pause](JobQueue::pause), and do not hold orders back.
    pause_end: AtomicU64,
    /// By position.
    jobs: Mutex<VecDeque<(u64, Job<S>)>>,
    /// One guard for each connection that waits, with the command at which it is dropped.
    held_back: Mutex<Vec<(u64, Box<dyn Send>)>>,
}

impl<S> JobQueue<S> {
    /// All threads begin at this position, which is the end of this command.
    pub fn new(order_threads: usize, position: u64, sequence: Sequence) -> JobQueue<S> {
        JobQueue {
            events: WakeSignal::default(),
            job_added: Notify::new(),
            positions: (0..order_threads).map(|_| AtomicU64::new(position)).collect(),
            sequence: AtomicU64::new(sequence.0),
            pause_end: AtomicU64::new(0),
            jobs: Mutex::default(),
            held_back: Mutex::default(),
        }
    }

    /// Runs a job when the views have reached this position. Jobs of one position keep their order.
    pub fn push(&self, position: u64, job: Job<S>) {
        let mut jobs = self.jobs.lock();
        let at = jobs.partition_point(|it| it.0 <= position);
        jobs.insert(at, (position, job));
        drop(jobs);
        self.job_added.notify_one();
    }

    pub fn job_count(&self) -> usize {
        self.jobs.lock().len()
    }

    /// Returns how many commands the views are behind this one.
    #[inline]
    pub fn lag(&self, newest: Sequence) -> u64 {
        newest.0.saturating_sub(self.sequence.load(Ordering::Relaxed))
    }

    /// Whether new orders must wait for the views, if this is the newest command.
    #[inline]
    pub fn holds_back(&self, newest: Sequence) -> bool {
        self.lag(newest) > VIEW_LAG_MAX
            && newest.0.saturating_sub(self.pause_end.load(Ordering::Relaxed)) > VIEW_LAG_MAX
    }

    /// Runs long work on the view thread while orders go on. Holding them back would not make the views any newer.
    /// `newest` returns the newest command.
    pub fn pause<T>(&self, work: impl FnOnce() -> T, newest: impl FnOnce() -> Sequence) -> T {
        self.pause_end.store(u64::MAX, Ordering::Relaxed);
        self.held_back.lock().clear();
        let result = work();
        self.pause_end.store(newest().0, Ordering::Relaxed);
        result
    }

    /// Keeps the guard until the views are at most [`VIEW_LAG_MAX`] commands behind this one.
    pub fn hold_back(&self, newest: Sequence, guard: impl Send + 'static) {
        let mut held_back = self.held_back.lock();
        if self.holds_back(newest) {
            held_back.push((newest.0 - VIEW_LAG_MAX, Box::new(guard)));
        }
    }

    /// Returns the position that all order threads have reached.
    pub fn readable(&self) -> u64 {
        self.positions.iter().map(|it| it.load(Ordering::Acquire)).min().unwrap_or(0)
    }

    pub(super) fn set_position(&self, order_thread: usize, position: u64) {
        self.positions[order_thread].store(position, Ordering::Release);
    }

    /// Returns the position at which the views must stop next.
    pub(super) fn next_stop(&self) -> u64 {
        // An order thread queues a job before it reads on, so the positions must be loaded first.
        let readable = self.readable();
        self.jobs.lock().front().map_or(readable, |job| job.0.min(readable))
    }

    pub(super) fn has_due(&self, position: u64) -> bool {
        self.jobs.lock().front().is_some_and(|job| job.0 <= position)
    }

    pub(crate) fn pop_due(&self, position: u64) -> Option<Job<S>> {
        self.jobs.lock().pop_front_if(|job| job.0 <= position).map(|job| job.1)
    }

    pub(super) fn set_sequence(&self, sequence: Sequence) {
        self.sequence.store(sequence.0, Ordering::Relaxed);
        self.held_back.lock().retain(|(until, _)| *until > sequence.0);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[test]
    fn only_commands_after_a_pause_hold_orders_back() {
        let queue = JobQueue::<()>::new(1, 0, Sequence(0));
        let waiting = Arc::new(());
        queue.hold_back(Sequence(VIEW_LAG_MAX + 1), Arc::clone(&waiting));
        assert_eq!(Arc::strong_count(&waiting), 2);
        let end = 5 * VIEW_LAG_MAX;
        let work = || (queue.holds_back(Sequence(end)), Arc::strong_count(&waiting));
        assert_eq!(queue.pause(work, || Sequence(end)), (false, 1));
        assert!(!queue.holds_back(Sequence(end + VIEW_LAG_MAX)));
        assert!(queue.holds_back(Sequence(end + VIEW_LAG_MAX + 1)));
    }
}

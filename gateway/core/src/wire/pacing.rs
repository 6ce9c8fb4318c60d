//! Lets `backtest --skip-idle` decide when a connection gets its queued messages, and tells it when the gateway has
//! nothing to do. It does nothing until it is enabled.

use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use parking_lot::Mutex;

use super::threads::Threads;

/// Whether a send queue may be written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Pacing {
    #[default]
    Off,
    Paused,
    /// Until it is empty.
    Released,
}

impl Pacing {
    /// Called when the queue has been emptied.
    #[inline]
    pub fn drained(&mut self) {
        if *self == Pacing::Released {
            *self = Pacing::Paused;
        }
    }
}

pub trait PacedQueue: Debug + Send + Sync {
    fn set_pacing(&self, pacing: Pacing);
    fn has_paused_output(&self) -> bool;
}

pub trait Requester: Debug + Send + Sync {
    /// Whether a response has yet to be built.
    fn has_pending_request(&self) -> bool;
}

#[derive(Debug, Default)]
pub struct Pacer {
    is_enabled: AtomicBool,
    threads: OnceLock<Threads>,
    /// In the order in which they were opened.
    queues: Mutex<Vec<Weak<dyn PacedQueue>>>,
    connections: Mutex<Vec<Weak<dyn Requester>>>,
}

impl Pacer {
    /// Applies to the connections that are opened from now on.
    pub fn enable(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
    }

    pub(super) fn add_connection(
        &self,
        connection: &Arc<impl Requester + 'static>,
        threads: &Threads,
    ) {
        if self.is_enabled.load(Ordering::Relaxed) {
            self.threads.get_or_init(|| threads.clone());
            self.connections.lock().push(Arc::downgrade(connection) as _);
        }
    }

    pub fn add_queue(&self, queue: &Arc<impl PacedQueue + 'static>) {
        if self.is_enabled.load(Ordering::Relaxed) {
            queue.set_pacing(Pacing::Paused);
            self.queues.lock().push(Arc::downgrade(queue) as _);
        }
    }

    /// Whether a client can get a message without a request.
    pub fn has_queues(&self) -> bool {
        find(&self.queues, |_| true).is_some()
    }

    /// Returns the first queue whose messages wait to be released.
    pub fn paused_output(&self) -> Option<Arc<dyn PacedQueue>> {
        find(&self.queues, PacedQueue::has_paused_output)
    }

    /// Returns `None` while a thread works or a request is pending. Two equal numbers mean that no thread has
    /// worked in between.
    pub fn idle_count(&self) -> Option<u64> {
        let threads = self.threads.get().into_iter();
        let runtimes =
            threads.flat_map(|it| it.orders.iter().chain([&it.views]).chain(&it.writers));
        // The count is odd while the thread is parked.
        let counts = runtimes
            .map(|it| Some(it.metrics().worker_park_unpark_count(0)).filter(|it| it % 2 == 1));
        counts
            .sum::<Option<u64>>()
            .filter(|_| find(&self.connections, Requester::has_pending_request).is_none())
    }
}

fn find<T: ?Sized>(list: &Mutex<Vec<Weak<T>>>, is_wanted: impl Fn(&T) -> bool) -> Option<Arc<T>> {
    let mut list = list.lock();
    list.retain(|it| it.strong_count() > 0);
    list.iter().filter_map(Weak::upgrade).find(|it| is_wanted(it))
}

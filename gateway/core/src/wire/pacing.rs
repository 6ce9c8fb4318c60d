//! Lets `backtest --skip-idle` decide when a connection gets its queued messages, and tells it when the gateway has
//! nothing to do. It also tells a move of a recording's clock when its messages are written. On the machine's time it
//! does nothing.

use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::threads::Threads;

/// Only a WebSocket shows that its client has stopped reading.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(1);
const DELIVERY_POLL_INTERVAL: Duration = Duration::from_micros(20);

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
    /// Whether it has messages that its connection is about to write.
    fn is_delivering(&self) -> bool;
    /// Ends its connection if that has a limited age.
    fn close_as_too_old(&self) {}
}

pub trait Requester: Debug + Send + Sync {
    /// Whether a response has yet to be built.
    fn has_pending_request(&self) -> bool;
}

#[derive(Debug, Default)]
pub struct Pacer {
    is_enabled: AtomicBool,
    threads: OnceLock<Threads>,
    knows_queues: bool,
    /// With the number of the connection, and in that order. Their threads add them in any order.
    queues: Mutex<Vec<(u64, Weak<dyn PacedQueue>)>>,
    connections: Mutex<Vec<(u64, Weak<dyn Requester>)>>,
}

impl Pacer {
    pub(super) fn new(is_on_recorded_time: bool) -> Pacer {
        Pacer { knows_queues: is_on_recorded_time, ..Pacer::default() }
    }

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
            self.connections.lock().push((0, Arc::downgrade(connection) as _));
        }
    }

    pub(super) fn add_queue(&self, connection: u64, queue: &Arc<impl PacedQueue + 'static>) {
        if self.is_enabled.load(Ordering::Relaxed) {
            queue.set_pacing(Pacing::Paused);
        }
        if self.knows_queues {
            let mut queues = self.queues.lock();
            queues.retain(|(_, queue)| queue.strong_count() > 0);
            let index = queues.partition_point(|(earlier, _)| *earlier <= connection);
            queues.insert(index, (connection, Arc::downgrade(queue) as _));
        }
    }

    /// Blocks until the queued messages of all clients that read are written. No thread of the gateway may call it.
    pub fn wait_for_delivery(&self) {
        let began = Instant::now();
        while find(&self.queues, PacedQueue::is_delivering).is_some()
            && began.elapsed() < DELIVERY_TIMEOUT
        {
            thread::sleep(DELIVERY_POLL_INTERVAL);
        }
    }

    /// The open queues, each with the number of its connection.
    pub fn queues(&self) -> Vec<(u64, Arc<dyn PacedQueue>)> {
        let queues = self.queues.lock();
        queues
            .iter()
            .filter_map(|(connection, queue)| Some((*connection, queue.upgrade()?)))
            .collect()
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

fn find<T: ?Sized>(
    list: &Mutex<Vec<(u64, Weak<T>)>>,
    is_wanted: impl Fn(&T) -> bool,
) -> Option<Arc<T>> {
    let mut list = list.lock();
    list.retain(|(_, entry)| entry.strong_count() > 0);
    list.iter().filter_map(|(_, entry)| entry.upgrade()).find(|it| is_wanted(it))
}

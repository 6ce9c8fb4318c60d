//! The threads of a gateway, and the move of a connection's task from one to another.
//!
//! All connections arrive on one port, so only a request shows which thread should serve them.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::task::Poll;

use parking_lot::Mutex;
use tokio::runtime::Handle;

/// A kind of thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Thread {
    Orders,
    Views,
    Writer,
}

/// The runtime of each thread.
#[derive(Debug, Clone)]
pub struct Threads {
    pub orders: Vec<Handle>,
    pub views: Handle,
    /// Without any, the view thread serves the streams.
    pub writers: Vec<Handle>,
}

/// The threads that may serve one connection, one of each kind, and the one that does.
#[derive(Debug)]
pub struct Placement {
    /// The index of its order thread.
    pub order_thread: usize,
    /// By [`Thread`].
    runtimes: [Handle; 3],
    /// Where its task runs, and where it waits to be moved.
    state: Mutex<(Thread, Option<Thread>)>,
    moves: AtomicU32,
}

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

impl Threads {
    /// The calling thread does everything.
    pub fn current() -> Threads {
        Threads { orders: vec![Handle::current()], views: Handle::current(), writers: Vec::new() }
    }

    /// Connections get their threads in turn, by their numbers.
    pub(crate) fn place(&self, connection: u64) -> Arc<Placement> {
        let index = |count: usize| connection as usize % count.max(1);
        let order_thread = index(self.orders.len());
        let writer = self.writers.get(index(self.writers.len())).unwrap_or(&self.views);
        let runtimes = [&self.orders[order_thread], &self.views, writer].map(Handle::clone);
        let (state, moves) = (Mutex::new((Thread::Orders, None)), AtomicU32::new(0));
        Arc::new(Placement { order_thread, runtimes, state, moves })
    }
}

impl Placement {
    /// Starts the connection's task.
    pub fn spawn(self: Arc<Self>, thread: Thread, mut task: Task) {
        let runtime = self.runtimes[thread as usize].clone();
        *self.state.lock() = (thread, None);
        if runtime.id() != Handle::current().id() {
            self.moves.fetch_add(1, Ordering::Relaxed);
        }
        runtime.spawn(async move {
            let next = poll_fn(|context| match task.as_mut().poll(context) {
                Poll::Ready(()) => Poll::Ready(None),
                Poll::Pending => {
                    self.state.lock().1.map_or(Poll::Pending, |it| Poll::Ready(Some(it)))
                }
            });
            if let Some(thread) = next.await {
                self.spawn(thread, task);
            }
        });
    }

    /// Continues on this thread. Only the task that [`Placement::spawn`] has started may call it.
    pub async fn move_to(&self, thread: Thread) {
        poll_fn(|_| {
            let (current, next) = &mut *self.state.lock();
            *next = (*current != thread).then_some(thread);
            // No waker is needed, because a moved task is polled at once.
            if next.is_some() { Poll::Pending } else { Poll::Ready(()) }
        })
        .await;
    }

    /// Returns how often the connection has changed its thread since it was accepted.
    pub(super) fn moves(&self) -> u32 {
        self.moves.load(Ordering::Relaxed)
    }
}

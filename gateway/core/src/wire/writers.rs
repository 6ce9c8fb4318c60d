//! Writer threads: they encode messages and write them to sockets, so that the gateway's core thread need not.
//!
//! A connection's task *delegates* its outbox to a writer: always for market streams, and for the WebSocket API while
//! the gateway is under load. The task takes it back when the load ends, for a ping or a close, and when the socket
//! does not take a whole write at once. So all waiting for slow clients stays in the task.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, Weak};
use std::task::{Wake, Waker};
use std::thread;
use std::time::Duration;

use tokio::time::Instant;

use crate::latency::Latency;
use crate::wire::hold::HoldTimer;
use crate::wire::outbox::Outbox;
use crate::wire::send_half::SendHalf;

/// A writer that had work polls for more after this long, and is not woken before. That makes its writes
/// larger, and spares the core thread a system call for each batch.
const POLL_INTERVAL: Duration = Duration::from_micros(100);
/// After this many writes to market streams, a writer checks for responses again.
const STREAM_WRITES_MAX: usize = 16;

/// The kind of traffic on a connection. Responses are written before market streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Traffic {
    Requests,
    Streams,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The writer threads of one gateway. They end when this is dropped.
#[derive(Debug)]
pub struct Writers {
    queues: Vec<Arc<WorkQueue>>,
    /// Connections that got a message since [`Writers::begin_batch`]; `None` outside of a batch.
    batch: Mutex<Option<Vec<Arc<Sender>>>>,
    next_queue: AtomicUsize,
    latency: Arc<Latency>,
    hold: Option<Arc<HoldTimer>>,
}

impl Writers {
    /// Returns `None` if `count` is 0 or no thread can be started. Each connection then writes for itself.
    pub fn start(
        count: usize,
        latency: Arc<Latency>,
        hold: Option<Arc<HoldTimer>>,
    ) -> Option<Arc<Writers>> {
        let start = |_| {
            let queue = Arc::<WorkQueue>::default();
            let its_queue = Arc::clone(&queue);
            let thread = thread::Builder::new().name("writer".to_owned());
            thread.spawn(move || its_queue.work()).ok().map(|_| queue)
        };
        let queues: Vec<_> = (0..count).filter_map(start).collect();
        let (batch, next_queue) = Default::default();
        let writers = Writers { queues, batch, next_queue, latency, hold };
        (!writers.queues.is_empty()).then(|| Arc::new(writers))
    }

    /// Writers learn of new messages only at [`Writers::end_batch`], so that one write takes all of a connection's.
    #[inline]
    pub fn begin_batch(&self) {
        lock(&self.batch).get_or_insert_default();
    }

    #[inline]
    pub fn end_batch(&self) {
        let batch = lock(&self.batch).take();
        if let Some(senders) = batch.filter(|senders| !senders.is_empty()) {
            self.dispatch(senders);
        }
    }

    fn schedule(&self, sender: Arc<Sender>) {
        let mut batch = lock(&self.batch);
        match &mut *batch {
            Some(senders) => senders.push(sender),
            None => {
                drop(batch);
                self.dispatch(vec![sender]);
            }
        }
    }

    /// Keeps the [order of the senders](super::fan_out): the writer of the first one starts first.
    fn dispatch(&self, mut senders: Vec<Arc<Sender>>) {
        while let Some(index) = senders.first().map(|sender| sender.queue) {
            self.queues[index].add(senders.extract_if(.., |sender| sender.queue == index));
        }
    }
}

impl Drop for Writers {
    fn drop(&mut self) {
        for queue in &self.queues {
            lock(&queue.work).is_over = true;
            queue.added.notify_one();
        }
    }
}

/// The connections that one writer has to write to. Each is in it at most once for each time it was delegated.
#[derive(Debug, Default)]
struct WorkQueue {
    work: Mutex<Work>,
    added: Condvar,
}

#[derive(Debug, Default)]
struct Work {
    requests: Vec<Arc<Sender>>,
    streams: VecDeque<Arc<Sender>>,
    is_waiting: bool,
    is_over: bool,
}

impl Work {
    fn is_empty(&self) -> bool {
        self.requests.is_empty() && self.streams.is_empty()
    }
}

impl WorkQueue {
    fn add(&self, senders: impl Iterator<Item = Arc<Sender>>) {
        let mut work = lock(&self.work);
        for sender in senders {
            match sender.traffic {
                Traffic::Requests => work.requests.push(sender),
                Traffic::Streams => work.streams.push_back(sender),
            }
        }
        let wakes = !work.is_empty() && std::mem::take(&mut work.is_waiting);
        drop(work);
        if wakes {
            self.added.notify_one();
        }
    }

    /// The writer's thread.
    fn work(&self) {
        let (mut senders, mut buffer) = (Vec::new(), Vec::new());
        while let Some(has_more) = self.next(&mut senders) {
            let began = Instant::now();
            senders.drain(..).for_each(|sender| sender.write(&mut buffer));
            if !has_more {
                thread::sleep(POLL_INTERVAL.saturating_sub(began.elapsed()));
            }
        }
    }

    /// Waits for work and takes some. Returns whether more is left, or `None` when the gateway has ended.
    fn next(&self, senders: &mut Vec<Arc<Sender>>) -> Option<bool> {
        let mut work = lock(&self.work);
        while work.is_empty() && !work.is_over {
            work.is_waiting = true;
            work = self.added.wait(work).unwrap_or_else(PoisonError::into_inner);
        }
        senders.append(&mut work.requests);
        let streams = work.streams.len().min(STREAM_WRITES_MAX);
        senders.extend(work.streams.drain(..streams));
        (!work.is_over).then(|| !work.is_empty())
    }
}

/// One connection as its writer sees it.
#[derive(Debug)]
struct Sender {
    writers: Arc<Writers>,
    queue: usize,
    traffic: Traffic,
    outbox: Weak<Outbox>,
    socket: Arc<SendHalf>,
    /// What the socket did not take. The writer holds the lock from taking messages until they are written.
    unsent: Mutex<Vec<u8>>,
}

/// The outbox wakes it when there is something to write.
impl Wake for Sender {
    fn wake(self: Arc<Self>) {
        self.writers.schedule(Arc::clone(&self));
    }
}

impl Sender {
    fn write(&self, buffer: &mut Vec<u8>) {
        let Some(outbox) = self.outbox.upgrade() else { return };
        let (mut unsent, now) = (lock(&self.unsent), Instant::now());
        let Some(may_hold) = outbox.begin_delegated_write(now) else { return };
        if may_hold && self.writers.hold.as_ref().is_some_and(|timer| timer.hold(&outbox, now)) {
            return;
        }
        buffer.clear();
        outbox.take(buffer);
        let written = self.socket.write_now(buffer, now);
        unsent.extend_from_slice(&buffer[written..]);
        if unsent.is_empty() && self.writers.latency.is_on() {
            outbox.written(&self.writers.latency);
        }
        outbox.end_delegated_write(unsent.is_empty());
    }
}

/// The connection's side of the delegation.
pub struct Delegation {
    sender: Arc<Sender>,
    waker: Waker,
    is_active: bool,
}

impl Delegation {
    pub(super) fn new(
        writers: &Arc<Writers>,
        traffic: Traffic,
        outbox: &Arc<Outbox>,
        socket: &Arc<SendHalf>,
    ) -> Delegation {
        let sender = Arc::new(Sender {
            writers: Arc::clone(writers),
            queue: writers.next_queue.fetch_add(1, Ordering::Relaxed) % writers.queues.len(),
            traffic,
            outbox: Arc::downgrade(outbox),
            socket: Arc::clone(socket),
            unsent: Mutex::default(),
        });
        Delegation { waker: Waker::from(Arc::clone(&sender)), sender, is_active: false }
    }

    /// Delegates writing to the writer. Returns `false` if the task has to write, after
    /// [`Delegation::take_back`].
    ///
    /// `load_ends`: the end of the load under which this connection sent a request, if it lasts.
    /// `awaits_response`: the task reads on only after a response, and must be woken for it.
    pub fn delegate(
        &mut self,
        outbox: &Outbox,
        load_ends: Option<Instant>,
        awaits_response: bool,
    ) -> bool {
        let is_wanted = load_ends.is_some() || self.sender.traffic == Traffic::Streams;
        let is_delegated = is_wanted && outbox.delegate(&self.waker, load_ends, awaits_response);
        self.is_active |= is_delegated;
        is_delegated
    }

    /// The task writes from now on. Returns what the writer took and could not write, which must go first.
    pub fn take_back(&mut self, outbox: &Outbox) -> Vec<u8> {
        if !std::mem::take(&mut self.is_active) {
            return Vec::new();
        }
        let mut unsent = lock(&self.sender.unsent);
        outbox.end_delegation();
        std::mem::take(&mut unsent)
    }
}

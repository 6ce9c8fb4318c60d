//! The bounded send queue of one WebSocket or FIX connection.

mod close;
mod pending;
mod shared;
#[cfg(test)]
mod tests;

pub use close::Close;
pub use pending::{PendingResponse, ReadPause};
pub use shared::BinaryMessage;

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicUsize, Ordering};
use std::task::{Poll, Waker};

use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

use self::shared::Payload;
use super::fault::Fault;
use super::pacing::{PacedQueue, Pacing};
use crate::latency::{Latency, RequestTiming};
use crate::options::OutboxLimits;
use crate::wire::fan_out::WakeList;
use crate::wire::pool::{Pool, Share};
use websocket::frame::push_text;

/// This many bytes of shared messages are copied for one write. It is also the capacity that a connection
/// keeps.
const PIECE_BYTES: usize = 64 * 1024;
/// The limit on unsent output of all connections together, and each connection's allowance beyond it.
pub const UNSENT_BYTES_MAX: usize = 256 * 1024 * 1024;
pub const UNSENT_BYTES_EACH: usize = 64 * 1024;
/// The memory that a shared message is charged to each connection.
pub const SHARED_BYTES: usize = 64;

/// More than this fills a write by itself, and is not held for a response.
const HELD_BYTES_MAX: usize = 32 * 1024;

/// A queue may grow by this much before that is added to the total, which all threads write to.
const UNCOUNTED_BYTES_MAX: usize = 4 * 1024;

/// After a large write a connection keeps this capacity instead, for this many small writes.
const BURST_BYTES: usize = 512 * 1024;
const BURST_WRITES: u32 = 256;
/// With the default limits, a send queue then holds the reports of a million orders.
const RAISED_LIMIT_FACTOR: usize = 16;

/// The result of [`Outbox::hold`].
pub(super) enum Hold {
    Began,
    Continued,
    /// Nothing is queued, or something must be written now.
    Rejected,
}

#[derive(Debug, Default)]
struct Queue {
    /// Messages for this connection only, as frames, and their number.
    frames: Vec<u8>,
    frames_count: usize,
    /// The number of small writes after which the last burst counts as over.
    burst_writes: u32,
    /// The limits are [`RAISED_LIMIT_FACTOR`] times as high, until the queue is empty.
    has_raised_limits: bool,
    /// The places of responses that are still being built. Nothing behind the first is written.
    reserved: VecDeque<Place>,
    /// The number of places that were ever reserved.
    places_count: u64,
    /// Whether the last query was invalid, until the connection has taken note of it.
    query_fault: Option<Fault>,
    /// Messages that go out after them: shared messages, and any that were queued later.
    shared: VecDeque<QueuedMessage>,
    shared_bytes: usize,
    /// The memory of those messages that is charged to this connection.
    shared_own: usize,
    /// The number of bytes of the first shared message that were taken.
    begun: usize,
    /// The number of messages ever added, and of those completely taken.
    added: u64,
    taken: u64,
    /// Request timings that end when the message with this number is written.
    measured: Vec<(u64, RequestTiming)>,
    close: Option<Close>,
    /// A queued message may not be held.
    is_urgent: bool,
    /// The events that wait are held until then, unless something urgent comes.
    held_until: Option<Instant>,
    /// Wakes the connection's task.
    waker: Option<Waker>,
    /// The task has to run although nothing may be queued.
    is_interrupted: bool,
    pacing: Pacing,
}

/// A place among the frames that is reserved for a response.
#[derive(Debug, Clone, Copy)]
struct Place {
    number: u64,
    bytes_before: usize,
    frames_before: usize,
}

/// A queued message, and the memory that is charged to this connection for it.
#[derive(Debug)]
struct QueuedMessage {
    payload: Payload,
    own: usize,
}

impl Queue {
    #[inline]
    fn bytes(&self) -> usize {
        self.frames.len() + self.shared_bytes
    }

    /// Returns the memory that is charged to this connection.
    #[inline]
    fn own_bytes(&self) -> usize {
        self.frames.len() + self.shared_own
    }

    #[inline]
    fn is_empty(&self) -> bool {
        self.frames_count == 0 && self.shared.is_empty()
    }

    /// Whether there is output that is not held.
    #[inline]
    fn is_due(&self) -> bool {
        let has_output =
            self.reserved.front().map_or(!self.is_empty(), |place| place.bytes_before > 0);
        has_output && (self.is_urgent || self.held_until.is_none()) && self.pacing != Pacing::Paused
    }

    /// Whether the connection's task has work to do.
    #[inline]
    fn is_ready(&self) -> bool {
        self.is_interrupted || self.close.is_some() || self.is_due()
    }

    /// Reserves the place behind all frames, and returns its number.
    fn reserve(&mut self) -> u64 {
        self.places_count += 1;
        self.reserved.push_back(Place {
            number: self.places_count,
            bytes_before: self.frames.len(),
            frames_before: self.frames_count,
        });
        self.places_count
    }

    /// Returns a number that rises with each message and each place.
    const fn entries_count(&self) -> u64 {
        self.added + self.places_count
    }

    /// Removes a place, and returns the bytes before it. A queue that is closed has none.
    fn release(&mut self, number: u64) -> Option<usize> {
        let index = self.reserved.binary_search_by_key(&number, |place| place.number).ok()?;
        self.reserved.remove(index).map(|place| place.bytes_before)
    }

    /// Puts the frame that `write` appends into a reserved place.
    fn fill_reserved(&mut self, number: u64, write: impl FnOnce(&mut Vec<u8>)) {
        let at = self.release(number).unwrap_or(self.frames.len());
        let mut later = self.frames.split_off(at);
        write(&mut self.frames);
        let length = self.frames.len() - at;
        self.frames.append(&mut later);
        self.frames_count += 1;
        for place in self.reserved.iter_mut().filter(|place| place.number > number) {
            place.bytes_before += length;
            place.frames_before += 1;
        }
    }

    /// Queues a message for this connection only, made of these parts.
    #[inline]
    fn push_text(&mut self, parts: &[&[u8]]) {
        if self.shared.is_empty() {
            push_text(&mut self.frames, parts);
            self.frames_count += 1;
        } else {
            // The parts are valid UTF-8.
            let text = String::from_utf8(parts.concat()).unwrap_or_default();
            let own = SHARED_BYTES + text.len();
            self.push_shared(Payload::Text(text.into()), own);
        }
    }

    #[inline]
    fn push_binary(&mut self, message: &BinaryMessage<'_>) {
        match message.short_frame().filter(|_| self.shared.is_empty()) {
            Some(frame) => {
                self.frames.extend_from_slice(frame);
                self.frames_count += 1;
            }
            None => self.push_shared(message.share(), SHARED_BYTES),
        }
    }

    /// Ends this request's timing when the message that is being added is written.
    #[inline]
    fn measure(&mut self, measured: Option<RequestTiming>) {
        let number = self.added + 1;
        if let Some(measured) = measured {
            self.measured.push((number, measured));
        }
    }

    #[inline]
    fn is_over(&self, limits: &OutboxLimits) -> bool {
        let count = self.frames_count + self.shared.len();
        let exceeds = |factor: usize| {
            count > limits.messages_max.saturating_mul(factor)
                || self.bytes() > limits.bytes_max.saturating_mul(factor)
        };
        exceeds(1) && (!self.has_raised_limits || exceeds(RAISED_LIMIT_FACTOR))
    }

    #[inline]
    fn push_shared(&mut self, payload: Payload, own: usize) {
        self.shared_bytes += payload.bytes().len();
        self.shared_own += own;
        self.shared.push_back(QueuedMessage { payload, own });
    }

    /// Drops the queued messages, except one that is partly written and must be completed.
    fn discard(&mut self) {
        (self.frames, self.frames_count) = (Vec::new(), 0);
        (self.measured, self.reserved) = (Vec::new(), VecDeque::new());
        self.shared.truncate(usize::from(self.begun > 0));
        self.shared_bytes = self.shared.iter().map(|it| it.payload.bytes().len()).sum();
        self.shared_own = self.shared.iter().map(|it| it.own).sum();
    }

    /// Copies shared messages until the piece is full. The last may be copied only in part.
    fn take_shared(&mut self, into: &mut Vec<u8>, piece_bytes: usize) {
        while into.len() < piece_bytes
            && let Some(QueuedMessage { payload, own }) = self.shared.front()
        {
            let message = payload.bytes();
            if self.begun == 0 {
                payload.push_header(into);
            }
            let rest = message.get(self.begun..).unwrap_or_default();
            // At least a byte, so that it counts as begun.
            let room = piece_bytes.saturating_sub(into.len()).max(1);
            let part = rest.get(..room).unwrap_or(rest);
            into.extend_from_slice(part);
            self.begun += part.len();
            if part.len() == rest.len() {
                self.shared_bytes -= message.len();
                self.shared_own -= own;
                self.shared.pop_front();
                self.taken += 1;
                self.begun = 0;
            }
        }
    }
}

/// One connection's send queue. The sender never blocks: a full queue closes the connection.
#[derive(Debug)]
pub struct Outbox {
    limits: OutboxLimits,
    queue: Mutex<Queue>,
    /// This queue's share of the unsent bytes of all connections.
    share: Share,
    /// The number of pending requests.
    pending_count: AtomicUsize,
    /// The number of [`ReadPause`]s.
    read_pauses: AtomicUsize,
    /// The client has closed its side, so the requests that it has sent wait for nothing.
    ignores_read_pauses: AtomicBool,
    /// The client has left, so nobody waits for the responses.
    is_abandoned: AtomicBool,
    /// A [`Writer`].
    writer: AtomicU8,
}

/// What the connection's task does with the messages that it takes.
#[derive(Debug, Clone, Copy)]
pub(super) enum Writer {
    Idle,
    Writing,
    /// The client does not read.
    Blocked,
}

impl Outbox {
    /// Creates an outbox with only its own limits.
    pub fn new(limits: OutboxLimits) -> Outbox {
        Outbox::sharing(limits, Pool::new(usize::MAX, 0).share())
    }

    /// Creates an outbox that also counts toward a shared limit.
    pub fn sharing(limits: OutboxLimits, share: Share) -> Outbox {
        Outbox {
            limits,
            queue: Mutex::default(),
            share,
            pending_count: AtomicUsize::new(0),
            read_pauses: AtomicUsize::new(0),
            ignores_read_pauses: AtomicBool::new(false),
            is_abandoned: AtomicBool::new(false),
            writer: AtomicU8::new(Writer::Idle as u8),
        }
    }

    #[inline]
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock()
    }

    /// Queues a message for this connection only, made of these parts.
    #[inline]
    pub fn push(&self, parts: &[&[u8]]) {
        self.add(true, |queue| queue.push_text(parts));
    }

    /// Like `push`, for a message that responds to no request. Under load it may be [held](super::hold).
    #[cfg(test)]
    pub(crate) fn push_event(&self, parts: &[&[u8]]) {
        self.add(false, |queue| queue.push_text(parts));
    }

    /// Queues one message that `write` appends exactly as it goes on the wire: a binary WebSocket frame, or a FIX
    /// message. A message that is not urgent may be [held](super::hold). It would overtake
    /// [shared](Outbox::push_shared) messages, so a connection gets one kind or the other.
    #[inline]
    pub fn push_framed(
        &self,
        is_urgent: bool,
        measured: Option<RequestTiming>,
        write: impl FnOnce(&mut Vec<u8>),
    ) {
        self.add(is_urgent, |queue| {
            write(&mut queue.frames);
            queue.frames_count += 1;
            queue.measure(measured);
        });
    }

    /// Queues a message that is shared with other connections.
    #[inline]
    pub fn push_shared(&self, message: &Arc<str>) {
        self.add(true, |queue| queue.push_shared(Payload::Text(Arc::clone(message)), SHARED_BYTES));
    }

    /// Like [`Outbox::push_shared`], but the connection is woken by `wake_list`.
    #[inline]
    pub fn publish(&self, message: &Arc<str>, wake_list: &mut WakeList) {
        let payload = Payload::Text(Arc::clone(message));
        self.add_published(wake_list, |queue| queue.push_shared(payload, SHARED_BYTES));
    }

    /// Like [`Outbox::publish`], for a binary message.
    #[inline]
    pub fn publish_binary(&self, message: &BinaryMessage<'_>, wake_list: &mut WakeList) {
        self.add_published(wake_list, |queue| queue.push_binary(message));
    }

    /// Like [`Outbox::push_framed`] for an urgent message, but the connection is woken by `wake_list`.
    #[inline]
    pub fn publish_framed(&self, wake_list: &mut WakeList, write: impl FnOnce(&mut Vec<u8>)) {
        self.add_published(wake_list, |queue| {
            write(&mut queue.frames);
            queue.frames_count += 1;
        });
    }

    #[inline]
    fn add_published(&self, wake_list: &mut WakeList, push: impl FnOnce(&mut Queue)) {
        if let Some(queue) = self.enqueue(true, push) {
            take_waker(queue).into_iter().for_each(|waker| wake_list.add(waker));
        }
    }

    #[inline]
    fn add(&self, is_urgent: bool, push: impl FnOnce(&mut Queue)) {
        self.enqueue(is_urgent, push).into_iter().for_each(wake);
    }

    /// Returns the queue, which is still locked, or `None` if it was closed before.
    fn enqueue(
        &self,
        is_urgent: bool,
        push: impl FnOnce(&mut Queue),
    ) -> Option<MutexGuard<'_, Queue>> {
        let mut queue = self.lock();
        if queue.close.is_some() {
            return None;
        }
        push(&mut queue);
        queue.added += 1;
        let bytes = queue.own_bytes();
        let is_minor = queue.shared.is_empty() && bytes < self.share.bytes() + UNCOUNTED_BYTES_MAX;
        let has_room = is_minor || self.share.set(bytes);
        if !has_room || queue.is_over(&self.limits) {
            queue.discard();
            queue.close = Some(Close::TooSlow);
            let _ = self.share.set(queue.own_bytes());
        }
        queue.is_urgent |= is_urgent || queue.bytes() > HELD_BYTES_MAX;
        Some(queue)
    }

    /// Keeps [`Outbox::ready`] from completing for the events that wait, until something urgent comes or
    /// [`Outbox::end_hold`] is called.
    pub(super) fn hold(&self, deadline: Instant) -> Hold {
        let mut queue = self.lock();
        if queue.is_urgent || queue.is_empty() || queue.close.is_some() {
            return Hold::Rejected;
        }
        if queue.held_until.is_some() {
            return Hold::Continued;
        }
        queue.held_until = Some(deadline);
        Hold::Began
    }

    pub(super) fn is_held_until(&self, deadline: Instant) -> bool {
        self.lock().held_until == Some(deadline)
    }

    pub(super) fn end_hold(&self) {
        let mut queue = self.lock();
        queue.is_urgent = true;
        wake(queue);
    }

    /// Call it before each report of an auction or of the end of a day. These come faster than any client reads.
    pub fn raise_limits(&self) {
        self.lock().has_raised_limits = true;
    }

    /// Takes the next bytes to write, if any. Returns a reason if the connection is to be closed after the
    /// queued messages.
    pub fn take(&self, into: &mut Vec<u8>) -> Option<Close> {
        let mut queue = self.lock();
        if queue.close.is_some() {
            queue.reserved.clear();
        } else if queue.pacing == Pacing::Paused {
            return None;
        }
        if let Some(&first) = queue.reserved.front() {
            into.extend(queue.frames.drain(..first.bytes_before));
            for place in &mut queue.reserved {
                place.bytes_before -= first.bytes_before;
                place.frames_before -= first.frames_before;
            }
            queue.frames_count -= first.frames_before;
            queue.taken += first.frames_before as u64;
            let _ = self.share.set(queue.own_bytes());
            return None;
        }
        match into.is_empty() {
            true => {
                // Release the memory that a burst needed.
                let is_large = queue.frames.len() > PIECE_BYTES;
                queue.burst_writes =
                    if is_large { BURST_WRITES } else { queue.burst_writes.saturating_sub(1) };
                into.shrink_to(if queue.burst_writes > 0 { BURST_BYTES } else { PIECE_BYTES });
                std::mem::swap(&mut queue.frames, into);
            }
            false => into.append(&mut queue.frames),
        }
        queue.taken += std::mem::take(&mut queue.frames_count) as u64;
        queue.take_shared(into, PIECE_BYTES);
        (queue.is_urgent, queue.held_until) = (!queue.is_empty(), None);
        if queue.is_empty() {
            queue.pacing.drained();
            queue.has_raised_limits = false;
        }
        let _ = self.share.set(queue.own_bytes());
        queue.close
    }

    /// Takes the rest of a message of which only a part was taken. No other frame may come before it.
    pub(super) fn take_rest_of_message(&self, into: &mut Vec<u8>) {
        let mut queue = self.lock();
        let begun = queue.shared.front().filter(|_| queue.begun > 0);
        if let Some(rest) = begun.map(|message| message.payload.bytes().len() - queue.begun) {
            queue.take_shared(into, into.len() + rest);
            let _ = self.share.set(queue.own_bytes());
        }
    }

    /// Records that the taken bytes were written, which ends the timings of the responses in them.
    #[inline]
    pub fn written(&self, latency: &Latency) {
        let Queue { measured, taken, .. } = &mut *self.lock();
        let ended = match measured.last() {
            Some((last, _)) if last > taken => measured.partition_point(|(it, _)| it <= taken),
            _ => measured.len(),
        };
        latency.written(measured.drain(..ended).map(|(_, measured)| measured));
    }

    #[inline]
    pub(super) fn set_writer(&self, writer: Writer) {
        self.writer.store(writer as u8, Ordering::Release);
    }

    /// Whether the connection must not read further requests now.
    #[inline]
    pub fn is_reading_paused(&self) -> bool {
        self.read_pauses.load(Ordering::Acquire) > 0
            && !self.ignores_read_pauses.load(Ordering::Relaxed)
    }

    /// Lets the last requests of a client run, so that its cancel on disconnect does not wait for a query.
    pub(super) fn end_read_pauses(&self) {
        self.ignores_read_pauses.store(true, Ordering::Relaxed);
    }

    /// Records that the client gets no more responses. Its queries end.
    pub(super) fn abandon(&self) {
        self.is_abandoned.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_abandoned(&self) -> bool {
        self.is_abandoned.load(Ordering::Relaxed)
    }

    /// Returns whether the query that was responded to since the last call was invalid.
    pub fn take_query_fault(&self) -> Option<Fault> {
        self.lock().query_fault.take()
    }

    /// Returns the number of pending requests.
    #[inline]
    pub fn pending_count(&self) -> usize {
        self.pending_count.load(Ordering::Relaxed)
    }

    /// Closes the connection after the queued messages are written. The first reason is kept.
    pub fn close(&self, reason: Close) {
        let mut queue = self.lock();
        queue.close.get_or_insert(reason);
        wake(queue);
    }

    /// Wakes the connection's task.
    pub fn interrupt(&self) {
        let mut queue = self.lock();
        queue.is_interrupted = true;
        wake(queue);
    }

    #[inline]
    pub fn is_closed(&self) -> bool {
        self.lock().close.is_some()
    }

    /// Bytes that wait to be taken.
    #[inline]
    pub fn waiting_bytes(&self) -> usize {
        self.lock().bytes()
    }

    /// Takes the queue for a test: the frames, the shared text messages behind them, and the reason to close.
    pub(crate) fn take_queued(&self) -> (Vec<u8>, Vec<Arc<str>>, Option<Close>) {
        let mut queue = self.lock();
        let frames = std::mem::take(&mut queue.frames);
        let text = |message: QueuedMessage| match message.payload {
            Payload::Text(text) => Some(text),
            Payload::Binary(_) => None,
        };
        let shared = queue.shared.drain(..).filter_map(text).collect();
        queue.discard();
        (frames, shared, queue.close)
    }

    /// Completes when the connection's task has to write, to read on after a response, or to close.
    pub async fn ready(&self) {
        self.until(|queue| {
            let is_ready = queue.is_ready();
            queue.is_interrupted = false;
            is_ready
        })
        .await;
    }

    /// Completes when the connection is to be closed.
    pub async fn closed(&self) {
        self.until(|queue| queue.close.is_some()).await;
    }

    async fn until(&self, is_so: impl Fn(&mut Queue) -> bool) {
        poll_fn(|context| {
            let mut queue = self.lock();
            if is_so(&mut queue) {
                return Poll::Ready(());
            }
            queue.waker = Some(context.waker().clone());
            Poll::Pending
        })
        .await;
    }
}

impl PacedQueue for Outbox {
    fn set_pacing(&self, pacing: Pacing) {
        let mut queue = self.lock();
        (queue.pacing, queue.is_urgent) = (pacing, true);
        wake(queue);
    }

    fn has_paused_output(&self) -> bool {
        let queue = self.lock();
        queue.pacing == Pacing::Paused && !queue.is_empty()
    }

    fn is_delivering(&self) -> bool {
        let queue = self.lock();
        let has_output =
            queue.close.is_none() && queue.pacing != Pacing::Paused && !queue.is_empty();
        let writer = self.writer.load(Ordering::Acquire);
        writer == Writer::Writing as u8 || has_output && writer == Writer::Idle as u8
    }

    fn close_as_too_old(&self) {
        self.close(Close::TooOld);
        self.set_pacing(Pacing::Off);
    }
}

/// Wakes the task if it has something to do.
#[inline]
fn wake(queue: MutexGuard<'_, Queue>) {
    if queue.waker.is_some() {
        take_waker(queue).into_iter().for_each(Waker::wake);
    }
}

/// Unlocks the queue, and returns the waker that the caller must wake.
fn take_waker(mut queue: MutexGuard<'_, Queue>) -> Option<Waker> {
    if queue.is_ready() { queue.waker.take() } else { None }
}

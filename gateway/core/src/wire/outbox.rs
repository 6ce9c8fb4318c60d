//! The bounded send queue of one WebSocket or FIX connection.

mod close;
mod shared;
#[cfg(test)]
mod tests;

pub use close::Close;
pub use shared::BinaryMessage;

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use tokio::time::Instant;

use self::shared::Payload;
use crate::facts::Encode;
use crate::json::Json;
use crate::latency::{Latency, RequestTiming};
use crate::options::OutboxLimits;
use crate::wire::fan_out::WakeList;
use crate::wire::pool::{Pool, Share};
use crate::wire::websocket::codec::push_text;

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

/// A message that is not encoded yet counts as this many bytes, about the size of an execution report.
const DEFERRED_BYTES: usize = 512;
/// With more than this waiting for a writer thread, the connection's task writes it. That slows the core thread down,
/// so that a client is never closed as too slow because the writer is.
const DELEGATED_BYTES_MAX: usize = 256 * 1024;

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
    /// Those of them that are not encoded yet, each with its offset in `frames`.
    deferred: Vec<(usize, Box<dyn Encode>)>,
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
    /// `None` if the task writes.
    writer: Option<Writer>,
    /// Something urgent came since the task was last ready.
    has_response: bool,
    /// The task has to run although nothing may be queued.
    is_interrupted: bool,
}

/// The [writer thread](super::writers) to which an outbox is delegated.
#[derive(Debug)]
struct Writer {
    waker: Waker,
    is_woken: bool,
    /// The socket did not accept everything, or too much is queued. The task must take over.
    is_stuck: bool,
    may_hold_until: Option<Instant>,
    task_awaits_response: bool,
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
        self.frames.len() + DEFERRED_BYTES * self.deferred.len() + self.shared_bytes
    }

    /// Returns the memory that is charged to this connection.
    #[inline]
    fn own_bytes(&self) -> usize {
        self.frames.len() + DEFERRED_BYTES * self.deferred.len() + self.shared_own
    }

    #[inline]
    fn is_empty(&self) -> bool {
        self.frames_count == 0 && self.shared.is_empty()
    }

    /// Whether there is output that is not held.
    #[inline]
    fn is_due(&self) -> bool {
        !self.is_empty() && (self.is_urgent || self.held_until.is_none())
    }

    /// Whether the connection's task has work to do.
    #[inline]
    fn is_ready(&self) -> bool {
        if self.is_interrupted {
            return true;
        }
        let Some(writer) = &self.writer else { return self.close.is_some() || self.is_due() };
        self.close.is_some() || writer.is_stuck || writer.task_awaits_response && self.has_response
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
        self.measured.extend(measured.map(|measured| (number, measured)));
    }

    /// Whether more is queued than may be left to a writer thread.
    #[inline]
    fn is_backlogged(&self, limits: &OutboxLimits) -> bool {
        let count = self.frames_count + self.shared.len();
        count > limits.messages_max / 4
            || self.bytes() > DELEGATED_BYTES_MAX.min(limits.bytes_max / 4)
    }

    #[inline]
    fn is_over(&self, limits: &OutboxLimits) -> bool {
        let count = self.frames_count + self.shared.len();
        count > limits.messages_max || self.bytes() > limits.bytes_max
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
        (self.measured, self.deferred) = (Vec::new(), Vec::new());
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
    /// It is delegated to a writer thread.
    prefers_deferred: AtomicBool,
}

/// A pending response for an outbox. It counts as a pending request there until it is dropped.
#[derive(Debug)]
pub struct PendingResponse(Arc<Outbox>);

impl PendingResponse {
    #[inline]
    pub fn of(outbox: &Arc<Outbox>) -> PendingResponse {
        outbox.pending_count.fetch_add(1, Ordering::Relaxed);
        PendingResponse(Arc::clone(outbox))
    }

    /// Queues the response. The request's timing in `measured` ends when it is written.
    #[inline]
    pub fn respond(self, message: &[u8], measured: Option<RequestTiming>) {
        self.0.push_own(&[message], measured, true);
    }

    /// Like [`PendingResponse::respond`], for a response that `write` appends as [`Outbox::push_framed`] describes.
    #[inline]
    pub fn respond_framed(self, measured: Option<RequestTiming>, write: impl FnOnce(&mut Vec<u8>)) {
        self.0.push_framed(true, measured, write);
    }

    #[inline]
    pub fn prefers_deferred(&self) -> bool {
        self.0.prefers_deferred()
    }

    /// Like [`PendingResponse::respond`], with a response that is encoded when it is written.
    pub fn defer_response(self, message: Box<dyn Encode>, measured: Option<RequestTiming>) {
        self.0.defer(message, measured, true);
    }
}

impl Drop for PendingResponse {
    #[inline]
    fn drop(&mut self) {
        self.0.pending_count.fetch_sub(1, Ordering::Relaxed);
    }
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
            prefers_deferred: AtomicBool::new(false),
        }
    }

    #[inline]
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queues a message for this connection only, made of these parts.
    #[inline]
    pub fn push(&self, parts: &[&[u8]]) {
        self.push_own(parts, None, true);
    }

    /// Like `push`, for a message that responds to no request. Under load it may be [held](super::hold).
    #[inline]
    pub fn push_event(&self, parts: &[&[u8]]) {
        self.push_own(parts, None, false);
    }

    fn push_own(&self, parts: &[&[u8]], measured: Option<RequestTiming>, is_urgent: bool) {
        self.add(is_urgent, |queue| {
            queue.push_text(parts);
            queue.measure(measured);
        });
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

    /// Whether a writer thread would encode a message. Otherwise it is cheaper to encode it at once.
    #[inline]
    pub fn prefers_deferred(&self) -> bool {
        self.prefers_deferred.load(Ordering::Relaxed)
    }

    /// As [`Outbox::push_event`], for a message that is encoded when it is written. It would overtake
    /// [shared](Outbox::push_shared) messages, so a connection gets one kind or the other.
    pub fn defer_event(&self, message: Box<dyn Encode>) {
        self.defer(message, None, false);
    }

    fn defer(&self, message: Box<dyn Encode>, measured: Option<RequestTiming>, is_urgent: bool) {
        self.add(is_urgent, |queue| {
            queue.deferred.push((queue.frames.len(), message));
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
            take_wakers(queue).for_each(|waker| wake_list.add(waker));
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
        if !self.share.set(queue.own_bytes()) || queue.is_over(&self.limits) {
            queue.discard();
            queue.close = Some(Close::TooSlow);
            let _ = self.share.set(queue.own_bytes());
        }
        queue.is_urgent |= is_urgent || queue.bytes() > HELD_BYTES_MAX;
        queue.has_response |= is_urgent;
        if queue.writer.is_some() && queue.is_backlogged(&self.limits) {
            queue.writer.iter_mut().for_each(|writer| writer.is_stuck = true);
        }
        Some(queue)
    }

    /// Delegates writing to the writer with this waker. Returns `false` if the task has to write or to close.
    pub(super) fn delegate(
        &self,
        waker: &Waker,
        may_hold_until: Option<Instant>,
        task_awaits_response: bool,
    ) -> bool {
        let mut queue = self.lock();
        let is_stuck = queue.writer.as_ref().is_some_and(|writer| writer.is_stuck);
        if is_stuck || queue.close.is_some() || queue.is_backlogged(&self.limits) {
            return false;
        }
        let writer = queue.writer.get_or_insert_with(|| Writer {
            waker: waker.clone(),
            is_woken: false,
            is_stuck: false,
            may_hold_until,
            task_awaits_response,
        });
        (writer.may_hold_until, writer.task_awaits_response) =
            (may_hold_until, task_awaits_response);
        self.prefers_deferred.store(true, Ordering::Relaxed);
        wake(queue);
        true
    }

    pub(super) fn end_delegation(&self) {
        self.lock().writer = None;
        self.prefers_deferred.store(false, Ordering::Relaxed);
    }

    /// Returns `None` if the writer has nothing to write, and otherwise whether it may hold events.
    pub(super) fn begin_delegated_write(&self, now: Instant) -> Option<bool> {
        let mut queue = self.lock();
        let is_due = queue.is_due();
        let writer = queue.writer.as_mut()?;
        writer.is_woken = false;
        (is_due && !writer.is_stuck).then(|| writer.may_hold_until.is_some_and(|until| now < until))
    }

    /// `is_complete` is whether the socket accepted all that the writer had taken.
    pub(super) fn end_delegated_write(&self, is_complete: bool) {
        let mut queue = self.lock();
        queue.writer.iter_mut().for_each(|writer| writer.is_stuck |= !is_complete);
        wake(queue);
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

    /// Takes the next bytes to write, if any. Returns a reason if the connection is to be closed after the
    /// queued messages.
    pub fn take(&self, into: &mut Vec<u8>) -> Option<Close> {
        let mut queue = self.lock();
        if !queue.deferred.is_empty() {
            return self.take_and_encode(queue, into);
        }
        match into.is_empty() {
            true => {
                // Release the memory that a burst needed.
                into.shrink_to(PIECE_BYTES);
                std::mem::swap(&mut queue.frames, into);
            }
            false => into.append(&mut queue.frames),
        }
        queue.taken += std::mem::take(&mut queue.frames_count) as u64;
        queue.take_shared(into, PIECE_BYTES);
        (queue.is_urgent, queue.held_until) = (!queue.is_empty(), None);
        let _ = self.share.set(queue.own_bytes());
        queue.close
    }

    /// Encodes without the lock, so that the core thread can go on adding.
    fn take_and_encode(
        &self,
        mut queue: MutexGuard<'_, Queue>,
        into: &mut Vec<u8>,
    ) -> Option<Close> {
        let room = Vec::with_capacity(queue.deferred.len().min(64));
        let (frames, deferred) =
            (std::mem::take(&mut queue.frames), std::mem::replace(&mut queue.deferred, room));
        queue.taken += std::mem::take(&mut queue.frames_count) as u64;
        (queue.is_urgent, queue.held_until) = (!queue.is_empty(), None);
        let _ = self.share.set(queue.own_bytes());
        let close = queue.close;
        drop(queue);
        let (mut scratch, mut copied) = (Json::default(), 0);
        for (offset, message) in deferred {
            into.extend_from_slice(&frames[std::mem::replace(&mut copied, offset)..offset]);
            message.encode(&mut scratch, into);
        }
        into.extend_from_slice(&frames[copied..]);
        close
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

    /// Wakes the connection's task, and stops a writer thread from writing for it.
    pub fn interrupt(&self) {
        let mut queue = self.lock();
        queue.is_interrupted = true;
        queue.writer.iter_mut().for_each(|writer| writer.is_stuck = true);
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
            queue.has_response &= !is_ready;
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

/// Wakes the task and the writer, each if it has something to do.
#[inline]
fn wake(queue: MutexGuard<'_, Queue>) {
    take_wakers(queue).for_each(Waker::wake);
}

/// Unlocks the queue, and returns the wakers that the caller must wake.
#[inline]
fn take_wakers(mut queue: MutexGuard<'_, Queue>) -> impl Iterator<Item = Waker> + use<> {
    let task = if queue.is_ready() { queue.waker.take() } else { None };
    let is_due = queue.is_due();
    let writer =
        queue.writer.as_mut().filter(|it| is_due && !it.is_woken && !it.is_stuck).map(|writer| {
            writer.is_woken = true;
            writer.waker.clone()
        });
    drop(queue);
    task.into_iter().chain(writer)
}

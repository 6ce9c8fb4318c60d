//! The bounded send queue of one WebSocket connection.

mod close;
#[cfg(test)]
mod tests;

pub use close::Close;

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use tokio::time::Instant;

use crate::facts::Encode;
use crate::json::Json;
use crate::latency::{Latency, Measured};
use crate::options::OutboxLimits;
use crate::wire::pool::{Pool, Share};
use crate::wire::websocket::codec::{push_text, push_text_header};

/// So much of what is shared is copied for one write. Also the room that a connection keeps.
const PIECE_BYTES: usize = 64 * 1024;
/// What may wait for all connections together, and so much for each beside it.
pub const UNSENT_BYTES_MAX: usize = 256 * 1024 * 1024;
pub const UNSENT_BYTES_EACH: usize = 64 * 1024;
/// What a message that others get, too, takes of one connection.
pub const SHARED_BYTES: usize = 64;

/// More than this fills a write by itself, and is not held for a response.
const HELD_BYTES_MAX: usize = 32 * 1024;

/// A message that is not encoded yet counts as so many bytes: about those of an execution report.
const DEFERRED_BYTES: usize = 512;
/// With more than this waiting for a writer thread, the connection's task writes it. That slows the core thread down,
/// so that a client is never closed as too slow because the writer is.
const DELEGATED_BYTES_MAX: usize = 256 * 1024;

/// The result of [`Outbox::hold`].
pub(super) enum Hold {
    Began,
    Continued,
    /// Nothing waits, or something that must be written now.
    Refused,
}

#[derive(Debug, Default)]
struct Queue {
    /// Messages for this connection alone, as frames; how many there are.
    frames: Vec<u8>,
    frames_count: usize,
    /// Those of them that are not encoded yet, each with its place in `frames`.
    deferred: Vec<(usize, Box<dyn Encode>)>,
    /// What goes out after them: messages that others get, too, and those that came later.
    shared: VecDeque<Waiting>,
    shared_bytes: usize,
    /// What they take of this connection's own memory.
    shared_own: usize,
    /// So much of the first shared message has been taken.
    begun: usize,
    /// Messages that were ever added, and how many of them were taken whole.
    added: u64,
    taken: u64,
    /// Requests whose way ends when the message of this number is written.
    measured: Vec<(u64, Measured)>,
    close: Option<Close>,
    /// Something waits that may not be held.
    is_urgent: bool,
    /// The events that wait are held until then, unless something urgent comes.
    held_until: Option<Instant>,
    /// Wakes the connection's task.
    waker: Option<Waker>,
    /// None: the task writes.
    writer: Option<Writer>,
    /// Something urgent came since the task was last ready.
    has_response: bool,
}

/// The [writer thread](super::writers) to which an outbox is delegated.
#[derive(Debug)]
struct Writer {
    waker: Waker,
    is_woken: bool,
    /// The socket did not take all, or too much waits. The task must take over.
    is_stuck: bool,
    may_hold_until: Option<Instant>,
    task_awaits_response: bool,
}

/// A message that waits, and what it takes of this connection's own memory.
#[derive(Debug)]
struct Waiting {
    text: Arc<str>,
    own: usize,
}

impl Queue {
    #[inline]
    fn bytes(&self) -> usize {
        self.frames.len() + DEFERRED_BYTES * self.deferred.len() + self.shared_bytes
    }

    /// Memory that is this connection's alone.
    #[inline]
    fn own_bytes(&self) -> usize {
        self.frames.len() + DEFERRED_BYTES * self.deferred.len() + self.shared_own
    }

    #[inline]
    fn is_empty(&self) -> bool {
        self.frames_count == 0 && self.shared.is_empty()
    }

    /// Is there something to write that is not held?
    #[inline]
    fn is_due(&self) -> bool {
        !self.is_empty() && (self.is_urgent || self.held_until.is_none())
    }

    /// Has the connection's task anything to do?
    #[inline]
    fn is_ready(&self) -> bool {
        let Some(writer) = &self.writer else { return self.close.is_some() || self.is_due() };
        self.close.is_some() || writer.is_stuck || writer.task_awaits_response && self.has_response
    }

    /// A message for this connection alone, made of these parts.
    #[inline]
    fn push_text(&mut self, parts: &[&[u8]]) {
        if self.shared.is_empty() {
            push_text(&mut self.frames, parts);
            self.frames_count += 1;
        } else {
            // They are texts.
            let text = String::from_utf8(parts.concat()).unwrap_or_default();
            let own = SHARED_BYTES + text.len();
            self.push_shared(text.into(), own);
        }
    }

    /// The way of this request ends when the message that is being added is written.
    #[inline]
    fn measure(&mut self, measured: Option<Measured>) {
        let number = self.added + 1;
        self.measured.extend(measured.map(|measured| (number, measured)));
    }

    /// Does more wait than a writer thread may be left with?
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
    fn push_shared(&mut self, text: Arc<str>, own: usize) {
        self.shared_bytes += text.len();
        self.shared_own += own;
        self.shared.push_back(Waiting { text, own });
    }

    /// Forgets what waits; a message that was begun must come to its end.
    fn cut(&mut self) {
        (self.frames, self.frames_count) = (Vec::new(), 0);
        (self.measured, self.deferred) = (Vec::new(), Vec::new());
        self.shared.truncate(usize::from(self.begun > 0));
        self.shared_bytes = self.shared.iter().map(|it| it.text.len()).sum();
        self.shared_own = self.shared.iter().map(|it| it.own).sum();
    }

    /// Copies shared messages until the piece is full; the last may be cut.
    fn take_shared(&mut self, into: &mut Vec<u8>, piece_bytes: usize) {
        while into.len() < piece_bytes
            && let Some(Waiting { text: message, own }) = self.shared.front()
        {
            if self.begun == 0 {
                push_text_header(into, message.len());
            }
            let rest = message.as_bytes().get(self.begun..).unwrap_or_default();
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

/// One connection's queue. The sender never waits: a queue that is full closes the connection.
#[derive(Debug)]
pub struct Outbox {
    limits: OutboxLimits,
    queue: Mutex<Queue>,
    /// Of what waits for all.
    share: Share,
    /// Requests whose answer is still to come.
    unanswered: AtomicUsize,
    /// It is delegated to a writer thread.
    prefers_deferred: AtomicBool,
}

/// A request whose answer goes into an outbox; it counts there as long as this exists.
#[derive(Debug)]
pub struct Unanswered(Arc<Outbox>);

impl Unanswered {
    #[inline]
    pub fn of(outbox: &Arc<Outbox>) -> Unanswered {
        outbox.unanswered.fetch_add(1, Ordering::Relaxed);
        Unanswered(Arc::clone(outbox))
    }

    /// `measured`: the request's way, which ends when the answer is written.
    #[inline]
    pub fn answer(self, message: &[u8], measured: Option<Measured>) {
        self.0.push_own(&[message], measured, true);
    }

    #[inline]
    pub fn prefers_deferred(&self) -> bool {
        self.0.prefers_deferred()
    }

    /// As [`Unanswered::answer`], with a response that is encoded when it is written.
    pub fn defer_response(self, message: Box<dyn Encode>, measured: Option<Measured>) {
        self.0.defer(message, measured, true);
    }
}

impl Drop for Unanswered {
    #[inline]
    fn drop(&mut self) {
        self.0.unanswered.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Outbox {
    /// With bounds of its own alone.
    pub fn new(limits: OutboxLimits) -> Outbox {
        Outbox::sharing(limits, Pool::new(usize::MAX, 0).share())
    }

    /// One of those that share a bound.
    pub fn sharing(limits: OutboxLimits, share: Share) -> Outbox {
        Outbox {
            limits,
            queue: Mutex::default(),
            share,
            unanswered: AtomicUsize::new(0),
            prefers_deferred: AtomicBool::new(false),
        }
    }

    #[inline]
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A message for this connection alone, made of these parts.
    #[inline]
    pub fn push(&self, parts: &[&[u8]]) {
        self.push_own(parts, None, true);
    }

    /// The same for a message that responds to no request. Under load it may be [held](super::hold).
    #[inline]
    pub fn push_event(&self, parts: &[&[u8]]) {
        self.push_own(parts, None, false);
    }

    fn push_own(&self, parts: &[&[u8]], measured: Option<Measured>, is_urgent: bool) {
        self.add(is_urgent, |queue| {
            queue.push_text(parts);
            queue.measure(measured);
        });
    }

    /// Would a writer thread encode a message? Otherwise it is cheaper to encode it at once.
    #[inline]
    pub fn prefers_deferred(&self) -> bool {
        self.prefers_deferred.load(Ordering::Relaxed)
    }

    /// As [`Outbox::push_event`], for a message that is encoded when it is written. It would overtake
    /// [shared](Outbox::push_shared) messages, so a connection gets one kind or the other.
    pub fn defer_event(&self, message: Box<dyn Encode>) {
        self.defer(message, None, false);
    }

    fn defer(&self, message: Box<dyn Encode>, measured: Option<Measured>, is_urgent: bool) {
        self.add(is_urgent, |queue| {
            queue.deferred.push((queue.frames.len(), message));
            queue.frames_count += 1;
            queue.measure(measured);
        });
    }

    /// A message that others get, too.
    #[inline]
    pub fn push_shared(&self, message: &Arc<str>) {
        self.add(true, |queue| queue.push_shared(Arc::clone(message), SHARED_BYTES));
    }

    fn add(&self, is_urgent: bool, push: impl FnOnce(&mut Queue)) {
        let mut queue = self.lock();
        if queue.close.is_some() {
            return;
        }
        push(&mut queue);
        queue.added += 1;
        if !self.share.set(queue.own_bytes()) || queue.is_over(&self.limits) {
            queue.cut();
            queue.close = Some(Close::TooSlow);
            let _ = self.share.set(queue.own_bytes());
        }
        queue.is_urgent |= is_urgent || queue.bytes() > HELD_BYTES_MAX;
        queue.has_response |= is_urgent;
        if queue.writer.is_some() && queue.is_backlogged(&self.limits) {
            queue.writer.iter_mut().for_each(|writer| writer.is_stuck = true);
        }
        wake(queue);
    }

    /// The writer with this waker writes from now on. False: the task has to write, or to close.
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

    /// None: the writer has nothing to write. Otherwise whether it may hold events.
    pub(super) fn begin_delegated_write(&self, now: Instant) -> Option<bool> {
        let mut queue = self.lock();
        let is_due = queue.is_due();
        let writer = queue.writer.as_mut()?;
        writer.is_woken = false;
        (is_due && !writer.is_stuck).then(|| writer.may_hold_until.is_some_and(|until| now < until))
    }

    /// `is_whole`: the socket took all that the writer had taken.
    pub(super) fn end_delegated_write(&self, is_whole: bool) {
        let mut queue = self.lock();
        queue.writer.iter_mut().for_each(|writer| writer.is_stuck |= !is_whole);
        wake(queue);
    }

    /// Keeps [`Outbox::ready`] from completing for the events that wait, until something urgent comes or
    /// [`Outbox::end_hold`] is called.
    pub(super) fn hold(&self, deadline: Instant) -> Hold {
        let mut queue = self.lock();
        if queue.is_urgent || queue.is_empty() || queue.close.is_some() {
            return Hold::Refused;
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

    /// Takes what is written next, and nothing when nothing waits; a reason if the connection is to be
    /// closed after what waits.
    pub fn take(&self, into: &mut Vec<u8>) -> Option<Close> {
        let mut queue = self.lock();
        if !queue.deferred.is_empty() {
            return self.take_and_encode(queue, into);
        }
        match into.is_empty() {
            true => {
                // What a burst needed is given back.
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
        for (place, message) in deferred {
            into.extend_from_slice(&frames[std::mem::replace(&mut copied, place)..place]);
            message.encode(&mut scratch, into);
        }
        into.extend_from_slice(&frames[copied..]);
        close
    }

    /// Takes the rest of a message of which only a part was taken. No other frame may come before it.
    pub(super) fn take_rest_of_message(&self, into: &mut Vec<u8>) {
        let mut queue = self.lock();
        let begun = queue.shared.front().filter(|_| queue.begun > 0);
        if let Some(rest) = begun.map(|message| message.text.len() - queue.begun) {
            queue.take_shared(into, into.len() + rest);
            let _ = self.share.set(queue.own_bytes());
        }
    }

    /// What was taken has been written: so end the ways of requests that it answers.
    #[inline]
    pub fn written(&self, latency: &Latency) {
        let Queue { measured, taken, .. } = &mut *self.lock();
        let ended = match measured.last() {
            Some((last, _)) if last > taken => measured.partition_point(|(it, _)| it <= taken),
            _ => measured.len(),
        };
        latency.written(measured.drain(..ended).map(|(_, measured)| measured));
    }

    /// Requests whose answer is still to come.
    #[inline]
    pub fn unanswered(&self) -> usize {
        self.unanswered.load(Ordering::Relaxed)
    }

    /// Closes after what waits has been written; the first reason stands.
    pub fn close(&self, reason: Close) {
        let mut queue = self.lock();
        queue.close.get_or_insert(reason);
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

    /// Takes the queue for a test: the frames, the shared messages behind them, and the reason to close.
    pub(crate) fn take_queued(&self) -> (Vec<u8>, Vec<Arc<str>>, Option<Close>) {
        let mut queue = self.lock();
        let frames = std::mem::take(&mut queue.frames);
        let shared = queue.shared.drain(..).map(|it| it.text).collect();
        queue.cut();
        (frames, shared, queue.close)
    }

    /// Completes when the connection's task has to write, to read on after a response, or to close.
    pub async fn ready(&self) {
        self.until(|queue| {
            let is_ready = queue.is_ready();
            queue.has_response &= !is_ready;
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
fn wake(mut queue: MutexGuard<'_, Queue>) {
    let task = if queue.is_ready() { queue.waker.take() } else { None };
    let is_due = queue.is_due();
    let writer =
        queue.writer.as_mut().filter(|it| is_due && !it.is_woken && !it.is_stuck).map(|writer| {
            writer.is_woken = true;
            writer.waker.clone()
        });
    drop(queue);
    task.into_iter().chain(writer).for_each(Waker::wake);
}

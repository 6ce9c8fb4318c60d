//! What waits to be written to one WebSocket connection, with a bound.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use tokio::time::Instant;

use crate::latency::{Latency, Measured};
use crate::options::OutboxLimits;
use crate::wire::pool::{Pool, Share};
use crate::wire::websocket::codec::{push_text, push_text_header};

/// Why a connection is closed from this side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Close {
    /// It did not read fast enough: its queue was full.
    TooSlow,
    /// It sent more messages a second than it may.
    TooManyMessages,
    /// No pong came.
    NoPong,
    /// A pong repeated no ping.
    WrongPong,
    /// It is as old as a connection may get.
    TooOld,
    /// Its API key or listen key was deleted or has run out.
    KeyGone,
    /// It sent what is not WebSocket, or a message above the bound.
    Unreadable,
    /// It began a message and did not end it.
    Unfinished,
    /// All connections together had begun more messages than there is room for.
    NoRoom,
    /// It sent only what could not be read or was not signed.
    InVain,
    /// Whoever asks over it is banned.
    Banned,
    /// The exchange stops.
    ShuttingDown,
}

impl Close {
    /// Close code (RFC 6455) and reason.
    pub const fn frame(self) -> (u16, &'static str) {
        match self {
            Close::TooSlow => (1008, "too slow: the queue of messages for you is full"),
            Close::TooManyMessages => (1008, "Too many requests"),
            Close::NoPong => (1008, "Pong timeout"),
            Close::WrongPong => (1008, "Pong payload is of no ping"),
            Close::TooOld => (1001, "connection is older than 24 hours"),
            Close::KeyGone => (1008, "the API key or listen key is gone"),
            Close::Unreadable => (1003, "message cannot be read"),
            Close::Unfinished => (1008, "a message that was begun did not end in time"),
            Close::NoRoom => (1013, "too many messages are begun and not ended: try again later"),
            Close::InVain => (1008, "nothing but requests that cannot be answered"),
            Close::Banned => (1008, "banned: the answer before says until when"),
            Close::ShuttingDown => (1001, "server shutdown"),
        }
    }
}

/// So much of what is shared is copied for one write. Also the room that a connection keeps.
const PIECE_BYTES: usize = 64 * 1024;
/// What may wait for all connections together, and so much for each beside it.
pub const UNSENT_BYTES_MAX: usize = 256 * 1024 * 1024;
pub const UNSENT_BYTES_EACH: usize = 64 * 1024;
/// What a message that others get, too, takes of one connection.
pub const SHARED_BYTES: usize = 64;

/// More than this fills a write by itself, and is not held for a response.
const HELD_BYTES_MAX: usize = 32 * 1024;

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
    /// Whoever waits for something to write.
    waker: Option<Waker>,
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
        self.frames.len() + self.shared_bytes
    }

    /// Memory that is this connection's alone.
    #[inline]
    fn own_bytes(&self) -> usize {
        self.frames.len() + self.shared_own
    }

    #[inline]
    fn is_empty(&self) -> bool {
        self.frames.is_empty() && self.shared.is_empty()
    }

    /// Should the connection write, or close?
    #[inline]
    fn is_ready(&self) -> bool {
        self.close.is_some() || !self.is_empty() && (self.is_urgent || self.held_until.is_none())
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
        self.measured = Vec::new();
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
        Outbox { limits, queue: Mutex::default(), share, unanswered: AtomicUsize::new(0) }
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
            match queue.shared.is_empty() {
                true => {
                    push_text(&mut queue.frames, parts);
                    queue.frames_count += 1;
                }
                // They are texts.
                false => {
                    let text = String::from_utf8(parts.concat()).unwrap_or_default();
                    let own = SHARED_BYTES + text.len();
                    queue.push_shared(text.into(), own);
                }
            }
            // Its number follows.
            let number = queue.added + 1;
            if let Some(measured) = measured {
                queue.measured.push((number, measured));
            }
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
        if queue.is_ready() {
            wake(queue);
        }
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

    /// Completes when something waits that is not held, or the connection is to be closed.
    pub async fn ready(&self) {
        self.until(Queue::is_ready).await;
    }

    /// Completes when the connection is to be closed.
    pub async fn closed(&self) {
        self.until(|queue| queue.close.is_some()).await;
    }

    async fn until(&self, is_so: impl Fn(&Queue) -> bool) {
        poll_fn(|context| {
            let mut queue = self.lock();
            if is_so(&queue) {
                return Poll::Ready(());
            }
            queue.waker = Some(context.waker().clone());
            Poll::Pending
        })
        .await;
    }
}

#[inline]
fn wake(mut queue: MutexGuard<'_, Queue>) {
    let waker = queue.waker.take();
    drop(queue);
    waker.into_iter().for_each(Waker::wake);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::wire::texts_of;

    #[test]
    fn what_waits_behind_a_shared_message_counts_whole_in_the_sum_of_all() {
        let outbox = || {
            let limits = OutboxLimits { messages_max: 9, bytes_max: 1 << 20 };
            Outbox::sharing(limits, Pool::new(1_000, 0).share())
        };
        let (shared, long) = (Arc::from("x".repeat(2_000)), "y".repeat(2_000));
        let (of_all, own) = (outbox(), outbox());
        of_all.push_shared(&shared);
        assert!(!of_all.is_closed());
        own.push_shared(&Arc::from("x"));
        own.push(&[long.as_bytes()]);
        assert!(own.is_closed());
    }

    fn outbox() -> Outbox {
        Outbox::new(OutboxLimits { messages_max: 9, bytes_max: 1 << 20 })
    }

    /// Piece by piece.
    fn take_all(outbox: &Outbox) -> Vec<u8> {
        let (mut all, mut piece) = (Vec::new(), Vec::new());
        loop {
            outbox.take(&mut piece);
            assert!(piece.len() <= PIECE_BYTES + 16, "{}", piece.len());
            if piece.is_empty() {
                return all;
            }
            all.append(&mut piece);
        }
    }

    #[test]
    fn messages_go_out_in_their_order() {
        let (outbox, long) = (outbox(), Arc::from("x".repeat(3 * PIECE_BYTES)));
        outbox.push(&[b"own", b" one"]);
        outbox.push_shared(&long);
        outbox.push(&[b"later"]);
        outbox.close(Close::TooOld);
        outbox.push(&[b"too late"]);
        let all = take_all(&outbox);
        assert_eq!(texts_of(&all), ["own one", &long, "later"]);
    }

    #[test]
    fn a_message_that_was_begun_is_written_to_its_end() {
        let (outbox, long) = (outbox(), Arc::from("x".repeat(2 * PIECE_BYTES)));
        outbox.push_shared(&long);
        let mut all = Vec::new();
        assert_eq!(outbox.take(&mut all), None);
        (0..9).for_each(|_| outbox.push(&[b"more"]));
        assert!(outbox.is_closed());
        all.extend(take_all(&outbox));
        assert_eq!(texts_of(&all), [&*long]);
    }
}

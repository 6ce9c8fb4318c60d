//! The queue of messages that wait to be written to one subscriber of server-sent events.

use std::collections::VecDeque;
use std::sync::Arc;
use std::task::Wake;

use gateway_core::options::OutboxLimits;
use gateway_core::wire::fan_out::WakeList;
use gateway_core::wire::outbox::SHARED_BYTES;
use gateway_core::wire::pacing::{PacedQueue, Pacing};
use gateway_core::wire::pool::Share;
use parking_lot::Mutex;
use protocol::Sequence;
use tokio::sync::Notify;

use super::history::{EventId, MessageKind};
use super::position::EventWriter;

/// A chunk of the body ends when it has this many bytes.
pub(super) const CHUNK_BYTES: usize = 64 * 1024;

/// The reason why the stream ends.
#[derive(Debug, Clone, Copy)]
pub(super) enum End {
    TooSlow,
    Closed,
}

#[derive(Debug, Default)]
struct QueueState {
    messages: VecDeque<(EventId, MessageKind, Arc<str>)>,
    bytes: usize,
    /// Id of the newest message that was pushed.
    newest: EventId,
    /// All messages before this sequence have been pushed.
    reached: Sequence,
    /// `serverShutdown`, which is written after the messages that wait.
    notice: Option<Arc<str>>,
    end: Option<End>,
    pacing: Pacing,
}

impl QueueState {
    fn write_progress(&mut self, writer: &mut EventWriter, into: &mut String) {
        if self.messages.is_empty() && self.reached > self.newest.sequence {
            self.newest = EventId { sequence: self.reached, count: 0 };
            writer.write_progress(into, self.newest);
        }
    }
}

/// The send queue of one subscriber. The sender never blocks: a full queue ends the subscription.
#[derive(Debug)]
pub(super) struct EventQueue {
    limits: OutboxLimits,
    state: Mutex<QueueState>,
    pub(super) ready: Notify,
    /// This queue's share of the unsent bytes of all connections.
    share: Share,
}

impl EventQueue {
    /// Creates a queue with only its own limits.
    #[cfg(test)]
    pub(super) fn new(limits: OutboxLimits) -> EventQueue {
        EventQueue::sharing(limits, gateway_core::wire::pool::Pool::new(usize::MAX, 0).share())
    }

    /// Creates a queue that also counts toward a shared limit.
    pub(super) fn sharing(limits: OutboxLimits, share: Share) -> EventQueue {
        EventQueue { limits, state: Mutex::default(), ready: Notify::new(), share }
    }

    /// Sets after which message the subscription begins.
    pub(super) fn begin(&self, at: EventId) {
        self.state.lock().newest = at;
    }

    /// Queues a message. The reader is woken by `wake_list`. Without a sequence, it has the id of the one before.
    pub(super) fn push(
        self: &Arc<Self>,
        sequence: Option<Sequence>,
        kind: MessageKind,
        message: Arc<str>,
        wake_list: &mut WakeList,
    ) {
        let mut waiting = self.state.lock();
        if waiting.end.is_some() {
            return;
        }
        let id = sequence.map_or(waiting.newest, |it| waiting.newest.next(it));
        waiting.newest = id;
        waiting.bytes += message.len();
        waiting.messages.push_back((id, kind, message));
        let QueueState { messages, bytes, .. } = &*waiting;
        let has_room = self.share.set(SHARED_BYTES * messages.len());
        let is_full = messages.len() > self.limits.messages_max || *bytes > self.limits.bytes_max;
        if is_full || !has_room {
            waiting.messages = VecDeque::new();
            waiting.end = Some(End::TooSlow);
            let _ = self.share.set(0);
        }
        // The reader waits only if the queue was empty. One entry for each reader keeps the order fair.
        if waiting.messages.len() <= 1 {
            wake_list.add(Arc::clone(self).into());
        }
    }

    pub(super) fn set_reached(&self, sequence: Sequence) {
        self.state.lock().reached = sequence;
    }

    /// Gives the subscriber of a quiet stream a recent id. A node that has started since its last message could not
    /// tell from the old id that it has missed nothing.
    pub(super) fn write_progress(&self, writer: &mut EventWriter, into: &mut String) {
        let mut waiting = self.state.lock();
        // A full queue has dropped its messages.
        if waiting.end.is_none() {
            waiting.write_progress(writer, into);
        }
    }

    pub(super) fn push_notice(&self, notice: Arc<str>) {
        self.state.lock().notice = Some(notice);
        self.ready.notify_one();
    }

    /// Ends the stream after the queued messages are written. The first reason is kept.
    pub(super) fn end(&self, end: End) {
        self.state.lock().end.get_or_insert(end);
        self.ready.notify_one();
    }

    /// Takes the messages for one chunk. Returns the reason if the stream ends after them.
    pub(super) fn take(&self, writer: &mut EventWriter, into: &mut String) -> Option<End> {
        let mut waiting = self.state.lock();
        if waiting.pacing == Pacing::Paused && waiting.end.is_none() {
            return None;
        }
        while into.len() < CHUNK_BYTES {
            let Some((id, kind, message)) = waiting.messages.pop_front() else {
                waiting.pacing.drained();
                if let Some(notice) = waiting.notice.take() {
                    waiting.write_progress(writer, into);
                    into.extend(["event: serverShutdown\ndata: ", &notice, "\n\n"]);
                }
                return waiting.end;
            };
            let _ = self.share.set(SHARED_BYTES * waiting.messages.len());
            waiting.bytes -= message.len();
            writer.write(into, id, kind, &message);
        }
        None
    }
}

impl PacedQueue for EventQueue {
    fn set_pacing(&self, pacing: Pacing) {
        self.state.lock().pacing = pacing;
        self.ready.notify_one();
    }

    fn has_paused_output(&self) -> bool {
        let waiting = self.state.lock();
        waiting.pacing == Pacing::Paused && !waiting.messages.is_empty()
    }

    fn is_delivering(&self) -> bool {
        let waiting = self.state.lock();
        waiting.pacing != Pacing::Paused && !waiting.messages.is_empty()
    }
}

impl Wake for EventQueue {
    fn wake(self: Arc<Self>) {
        self.ready.notify_one();
    }
}

//! A response that a connection waits for: its place in the send queue, and the pause of later requests.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use websocket::frame::push_text;

use super::{Outbox, wake};
use crate::latency::RequestTiming;
use crate::wire::fault::Fault;

/// Keeps a connection from reading requests until it is dropped.
#[derive(Debug)]
pub struct ReadPause(Arc<Outbox>);

impl ReadPause {
    pub fn of(outbox: &Arc<Outbox>) -> ReadPause {
        outbox.read_pauses.fetch_add(1, Ordering::Relaxed);
        ReadPause(Arc::clone(outbox))
    }
}

impl Drop for ReadPause {
    fn drop(&mut self) {
        self.0.read_pauses.fetch_sub(1, Ordering::Release);
        self.0.interrupt();
    }
}

/// A pending response for an outbox. It counts as a pending request there until it is dropped.
#[derive(Debug)]
pub struct PendingResponse {
    outbox: Arc<Outbox>,
    /// The number of its reserved place.
    place: Option<u64>,
    /// The queue's count of entries when it last reserved a place.
    entries_count: u64,
    pause: Option<ReadPause>,
}

impl PendingResponse {
    #[inline]
    pub fn of(outbox: &Arc<Outbox>) -> PendingResponse {
        outbox.pending_count.fetch_add(1, Ordering::Relaxed);
        PendingResponse { outbox: Arc::clone(outbox), place: None, entries_count: 0, pause: None }
    }

    /// Reserves the next place in the queue, unless it has one. Later messages wait for this response.
    pub fn reserve_place(&mut self) {
        if self.place.is_none() {
            let mut queue = self.outbox.lock();
            self.place = Some(queue.reserve());
            self.entries_count = queue.entries_count();
        }
    }

    /// Reserves the place that it has released, if no message has passed it. Returns whether it has the place.
    pub fn regain_place(&mut self) -> bool {
        let mut queue = self.outbox.lock();
        if self.place.is_none() && queue.entries_count() == self.entries_count {
            self.place = Some(queue.reserve());
        }
        self.place.is_some()
    }

    /// Lets later messages pass. The response must then show a later moment, or none.
    pub fn release_place(&mut self) {
        if let Some(place) = self.place.take() {
            let mut queue = self.outbox.lock();
            queue.release(place);
            wake(queue);
        }
    }

    /// Whether its client has left, or its connection is being closed.
    pub fn is_abandoned(&self) -> bool {
        self.outbox.is_abandoned() || self.outbox.is_closed()
    }

    /// Sets whether the connection's later requests wait for this response.
    pub fn pause_reading(&mut self, is_paused: bool) {
        self.pause = is_paused.then(|| ReadPause::of(&self.outbox));
    }

    /// Reports whether the request was invalid, if the connection waits for it.
    pub fn report_fault(&self, fault: Option<Fault>) {
        if self.pause.is_some() {
            self.outbox.lock().query_fault = fault;
        }
    }

    /// Queues a text message of these parts. The request's timing in `measured` ends when it is written.
    pub fn respond(self, parts: &[&[u8]], measured: Option<RequestTiming>) {
        self.respond_framed(measured, |out| push_text(out, parts));
    }

    /// Like [`PendingResponse::respond`], for a response that `write` appends as [`Outbox::push_framed`] describes.
    pub fn respond_framed(
        mut self,
        measured: Option<RequestTiming>,
        write: impl FnOnce(&mut Vec<u8>),
    ) {
        match self.place.take() {
            Some(place) => self.outbox.add(true, |queue| {
                queue.fill_reserved(place, write);
                queue.measure(measured);
            }),
            None => self.outbox.push_framed(true, measured, write),
        }
    }
}

impl Drop for PendingResponse {
    fn drop(&mut self) {
        self.release_place();
        self.outbox.pending_count.fetch_sub(1, Ordering::Relaxed);
    }
}

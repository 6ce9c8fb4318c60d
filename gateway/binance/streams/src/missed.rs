//! Replay of the messages that a subscriber over HTTP has missed. There may be a million, so they are
//! collected in time slices, with other work in between.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use marketdata::Market;
use protocol::Sequence;

use super::event_queue::EventQueue;
use super::history::{EventId, ReplayBuffer, SentMessage};
use super::name::{Name, Stream};
use super::registry::Streams;
use super::subscribers::{ConnectionId, Sink};

/// Id, name of the stream and message.
pub(super) type Backlog = VecDeque<(EventId, Arc<str>, SentMessage)>;

/// The messages that were sent while the subscriber was disconnected, as far as they are collected.
#[derive(Debug)]
pub(super) struct MissedMessages {
    /// The newest message that the subscriber has.
    pub(super) after: EventId,
    pub(super) backlog: Backlog,
    /// The read position in the replay buffers: the newest collected message, its ordinal and its stream.
    newest: EventId,
    ordinal: u64,
    name: Arc<str>,
    /// Messages with a higher ordinal are in the subscriber's queue.
    ordinal_max: u64,
}

impl MissedMessages {
    fn add(&mut self, name: &Arc<str>, message: &SentMessage) {
        self.newest = self.newest.next(message.sequence);
        (self.ordinal, self.name) = (message.ordinal, Arc::clone(name));
        if self.newest > self.after {
            self.backlog.push_back((self.newest, Arc::clone(name), message.clone()));
        }
    }
}

/// The start of a subscription.
#[derive(Debug)]
pub(super) struct SubscriptionStart {
    /// The requested resume position is no longer kept.
    pub(super) is_reset: bool,
    /// The message after which its queue begins.
    pub(super) at: EventId,
    /// The messages to send before the queue.
    pub(super) missed: Option<MissedMessages>,
}

impl Streams {
    /// Starts a subscription over HTTP. `resume` is the subscriber's last position if it reconnects; an id
    /// that could not be parsed is `Some(None)`. The caller then collects the missed messages with `gather`.
    ///
    /// Errors: a symbol does not exist, or the exchange is stopping.
    pub(super) fn listen(
        &mut self,
        names: &[Name],
        unit: TimeUnit,
        resume: Option<Option<EventId>>,
        queue: Arc<EventQueue>,
        market: &Market,
    ) -> Result<(ConnectionId, SubscriptionStart), ApiError> {
        if self.is_stopped {
            return Err(ApiError::shutting_down());
        }
        let is_unknown = |symbol: &&str| self.publisher.dialect.find(symbol, market).is_none();
        if let Some(symbol) = names.iter().filter_map(symbol_of).find(is_unknown) {
            return Err(unknown_symbol(symbol));
        }
        let id = self.add(Sink::Events(Arc::clone(&queue)), unit, true);
        names.iter().for_each(|name| self.join(id, name, market));
        let current = self.publisher.sequence;
        let at = EventId { sequence: current, count: self.count_at(id, current) };
        queue.begin(at);
        let missed = match resume {
            Some(Some(after)) if after <= at => self.missed(id, after),
            _ => None,
        };
        if missed.is_some() {
            self.venue_streams
                .iter_mut()
                .for_each(|it| it.new_subscribers.retain(|new| *new != id));
        }
        let is_reset = resume.is_some() && missed.is_none();
        Ok((id, SubscriptionStart { is_reset, at, missed }))
    }

    fn replay_buffers(
        &self,
        id: ConnectionId,
    ) -> impl Iterator<Item = (&Arc<str>, Option<&ReplayBuffer>)> {
        self.connections.get(&id).into_iter().flat_map(|connection| {
            connection.names.iter().map(|(name, (_, source))| {
                (name, self.subscribers(source).and_then(|it| it.replay_buffer(connection.unit)))
            })
        })
    }

    /// How many messages of the subscriber's streams a sequence has.
    fn count_at(&self, id: ConnectionId, sequence: Sequence) -> u32 {
        let buffers = self.replay_buffers(id).filter_map(|(_, buffer)| buffer);
        let count = buffers.map(|it| it.at(sequence)).sum::<usize>();
        u32::try_from(count).unwrap_or(u32::MAX)
    }

    /// Begins to collect the messages after `after`. Returns `None` if they are no longer kept.
    fn missed(&self, id: ConnectionId, after: EventId) -> Option<MissedMessages> {
        let begin = EventId { sequence: after.sequence, count: 0 };
        let length = self.replay_buffers(id).map(|(_, buffer)| {
            Some(buffer.filter(|it| it.covers(after.sequence))?.from(after.sequence).len())
        });
        let length = length.sum::<Option<usize>>()?;
        (self.count_at(id, after.sequence) >= after.count).then(|| MissedMessages {
            after,
            // Preallocated, because it would be copied as it grew.
            backlog: Backlog::with_capacity(length),
            newest: begin,
            ordinal: 0,
            name: "".into(),
            ordinal_max: self.publisher.ordinal,
        })
    }

    /// Collects messages for one time slice. Returns `true` when all are collected.
    pub(super) fn gather(
        &self,
        id: ConnectionId,
        start: &mut SubscriptionStart,
        time_slice: Duration,
    ) -> bool {
        let Some(missed) = &mut start.missed else { return true };
        let is_complete = self.gather_some(id, missed, time_slice);
        if is_complete.is_none() {
            (start.is_reset, start.missed) = (true, None);
        }
        is_complete.unwrap_or(true)
    }

    /// Returns `None` if some of the messages were evicted since collecting began.
    fn gather_some(
        &self,
        id: ConnectionId,
        missed: &mut MissedMessages,
        time_slice: Duration,
    ) -> Option<bool> {
        let mut next = BTreeMap::new();
        for (name, buffer) in self.replay_buffers(id) {
            let buffer = buffer.filter(|it| it.covers(missed.newest.sequence))?;
            // One message may be subscribed to under several names.
            let ordinal = missed.ordinal.saturating_sub(u64::from(*name > missed.name));
            let mut rest = buffer.after(missed.newest.sequence, ordinal);
            if let Some(message) = rest.next() {
                next.insert((message.ordinal, name), (message, rest));
            }
        }
        let began = Instant::now();
        while let Some(((ordinal, name), (message, mut rest))) = next.pop_first() {
            if ordinal > missed.ordinal_max {
                break;
            }
            missed.add(name, message);
            if let Some(message) = rest.next() {
                next.insert((message.ordinal, name), (message, rest));
            }
            if began.elapsed() >= time_slice {
                return Some(false);
            }
        }
        Some(true)
    }
}

fn unknown_symbol(symbol: &str) -> ApiError {
    let lower = symbol.to_lowercase();
    let cause = if lower == symbol {
        format!("exchangeInfo does not list {}", symbol.to_uppercase())
    } else {
        format!("A stream's symbol must be in lower case: {lower}")
    };
    ApiError::new(-1121, format!("Invalid symbol. {cause}."))
}

/// Returns the symbol in a stream's name.
fn symbol_of(name: &Name) -> Option<&str> {
    match name.stream.as_ref()? {
        Stream::Of { symbol, .. } => Some(symbol),
        // Another venue may have it although we do not, now or later.
        Stream::Market(_) | Stream::Venues { .. } => None,
    }
}

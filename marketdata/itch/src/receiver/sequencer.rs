//! Puts the packets of all lines and of retransmissions in order, and decides what has to be requested.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::message::Malformed;
use crate::mold::{END_OF_SESSION, HEARTBEAT, Header, Packet, Session};

/// A new gap may still be filled by the other line within this time.
const OTHER_LINE_WAIT: Duration = Duration::from_millis(1);
/// The time after which a request is repeated.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(20);
/// After this many requests without a response from a feed that is alive, the messages count as lost: 5 s.
const REQUESTS_MAX: u32 = 250;
/// A session without a packet for this time is silent. Heartbeats come every second.
const SILENCE: Duration = Duration::from_millis(2_500);
/// This many heartbeats in a row with too low a number mean that the exchange has lost messages.
const LOW_HEARTBEATS_MAX: u32 = 10;
/// The limit of packets that wait for a gap to be filled. Further ones are requested later.
const WAITING_PACKETS_MAX: usize = 65_536;

/// The next thing that a receiver has to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    /// Send this to a retransmission server. If it is a repetition, try another server.
    Request { request: Header, is_repeated: bool },
    /// Load a snapshot of this session, and call [`Sequencer::start_at`].
    Snapshot(Session),
}

/// The position in a session.
#[derive(Debug)]
struct Position {
    session: Session,
    /// The number of the next message to deliver, and the highest one known to follow a message.
    next: u64,
    known_end: u64,
    has_ended: bool,
    /// Packets beyond a gap, by their first number.
    waiting: BTreeMap<u64, Vec<u8>>,
    /// The earliest time of the next request, and the number of requests since the last progress.
    request_at: Option<Duration>,
    requests: u32,
    heard_at: Duration,
    low_heartbeats: u32,
}

/// Delivers each message once and in order. Times are durations since any fixed moment.
#[derive(Debug, Default)]
pub struct Sequencer {
    position: Option<Position>,
    /// Another session than the current one, and when it was last heard.
    other: Option<(Session, Duration)>,
}

impl Sequencer {
    /// Continues with this message: the one after a snapshot, or 1.
    pub fn start_at(&mut self, session: Session, next: u64, now: Duration) {
        self.other = None;
        self.position = Some(Position {
            session,
            next,
            known_end: next,
            has_ended: false,
            waiting: BTreeMap::new(),
            request_at: None,
            requests: 0,
            heard_at: now,
            low_heartbeats: 0,
        });
    }

    /// The current session, and the number of the next message to deliver.
    pub fn position(&self) -> Option<(Session, u64)> {
        self.position.as_ref().map(|it| (it.session, it.next))
    }

    /// Whether messages are known to be missing.
    pub fn has_gap(&self) -> bool {
        self.position.as_ref().is_none_or(|it| it.next < it.known_end)
    }

    /// Takes a packet, and calls `deliver` with session, number and bytes of each message that is now in order.
    pub fn handle_packet(
        &mut self,
        bytes: &[u8],
        now: Duration,
        deliver: &mut dyn FnMut(Session, u64, &[u8]),
    ) -> Result<(), Malformed> {
        let packet = Packet::parse(bytes)?;
        let Header { session, count, .. } = packet.header;
        let is_complete =
            |it: &Position| it.has_ended && it.next >= it.known_end && it.session != session;
        if count != END_OF_SESSION && self.position.as_ref().is_some_and(is_complete) {
            self.start_at(session, 1, now);
        }
        match self.position.as_mut().filter(|it| it.session == session) {
            Some(position) => position.handle(packet, bytes, now, deliver),
            None if count == END_OF_SESSION => {}
            None => self.other = Some((session, now)),
        }
        Ok(())
    }

    /// Returns what has to be done now. Call it after each packet, and when [`Sequencer::timeout`] has passed.
    pub fn poll(&mut self, now: Duration) -> Option<Need> {
        let other = self.other.filter(|(_, heard_at)| now < *heard_at + SILENCE).map(|it| it.0);
        let Some(position) = &mut self.position else { return other.map(Need::Snapshot) };
        let is_silent = now >= position.heard_at + SILENCE;
        if position.requests >= REQUESTS_MAX || position.low_heartbeats >= LOW_HEARTBEATS_MAX {
            return Some(Need::Snapshot(other.filter(|_| is_silent).unwrap_or(position.session)));
        }
        // The first packet after an outage may be of a new session whose predecessor can still be requested.
        if let Some(other) = other.filter(|_| is_silent && position.requests >= REQUESTS_MAX / 10) {
            return Some(Need::Snapshot(other));
        }
        // Another session may mean that the end of this one was lost.
        let may_miss_end = other.is_some() && !position.has_ended;
        if position.next >= position.known_end && !may_miss_end {
            (position.request_at, position.requests) = (None, 0);
            return None;
        }
        if now < *position.request_at.get_or_insert(now + OTHER_LINE_WAIT) {
            return None;
        }
        let is_repeated = position.requests > 0;
        // While the exchange is down, requests do not count towards the limit.
        let counts = if position.next < position.known_end {
            !is_silent || other.is_some()
        } else {
            is_silent
        };
        position.requests = (position.requests + u32::from(counts)).max(1);
        position.request_at = Some(now + REQUEST_TIMEOUT);
        // A full packet often fills the next gaps, too.
        let request =
            Header { session: position.session, first: position.next, count: END_OF_SESSION - 1 };
        Some(Need::Request { request, is_repeated })
    }

    /// The time after which [`Sequencer::poll`] may have something to do without a new packet.
    pub fn timeout(&self, now: Duration) -> Option<Duration> {
        Some(self.position.as_ref()?.request_at?.saturating_sub(now))
    }
}

impl Position {
    fn handle(
        &mut self,
        packet: Packet<'_>,
        bytes: &[u8],
        now: Duration,
        deliver: &mut dyn FnMut(Session, u64, &[u8]),
    ) {
        (self.heard_at, self.known_end) = (now, self.known_end.max(packet.end));
        self.has_ended |= packet.header.count == END_OF_SESSION;
        if packet.end >= self.next {
            self.low_heartbeats = 0;
        } else if packet.header.count == HEARTBEAT {
            self.low_heartbeats += 1;
        }
        if packet.header.first > self.next {
            if packet.end > packet.header.first && self.waiting.len() < WAITING_PACKETS_MAX {
                self.waiting.insert(packet.header.first, bytes.to_vec());
            }
            return;
        }
        self.deliver(packet, now, deliver);
        while let Some(first) = self.waiting.first_entry().filter(|it| *it.key() <= self.next) {
            let bytes = first.remove();
            Packet::parse(&bytes).into_iter().for_each(|packet| self.deliver(packet, now, deliver));
        }
    }

    fn deliver(
        &mut self,
        packet: Packet<'_>,
        now: Duration,
        deliver: &mut dyn FnMut(Session, u64, &[u8]),
    ) {
        if packet.end > self.next {
            let new = packet.messages().filter(|(number, _)| *number >= self.next);
            new.for_each(|(number, message)| deliver(self.session, number, message));
            self.next = packet.end;
            // If a gap is left, its request need not wait.
            self.request_at = (self.next < self.known_end).then_some(now);
            self.requests = 0;
        }
    }
}

//! Replay of recordings through the same sessions that live venues use.

use super::reader::{RecordedConnection, RecordedEvent, RecordedKind};
use feed::adapter::{Input, Note, Sink};
use feed::session::{Session, SessionOptions};
use std::sync::Arc;

/// One session for each connection of a recording.
#[derive(Debug)]
pub struct Player {
    options: SessionOptions,
    sessions: Vec<ReplaySession>,
    next_source: u32,
}

#[derive(Debug)]
struct ReplaySession {
    session: Session,
    is_open: bool,
    /// When the recording opened it last.
    opened_ns: u64,
    /// A snapshot without a symbol, which waits here until the symbol is known.
    held: Option<Vec<u8>>,
    known: usize,
}

/// The number of source ids reserved for each connection.
const SOURCES_PER_CONNECTION: u32 = 10_000;

impl Player {
    pub fn new(options: SessionOptions) -> Player {
        Player { options, sessions: Vec::new(), next_source: 0 }
    }

    /// The sessions, in the order of the recordings' connections.
    pub fn sessions(&self) -> impl Iterator<Item = &Session> {
        self.sessions.iter().map(|replay| &replay.session)
    }

    /// Replays one recorded event. `connections` are those of the recordings.
    pub fn play<S: Sink>(
        &mut self,
        recorded: &RecordedEvent,
        connections: &[RecordedConnection],
        sink: &mut S,
    ) {
        while let Some(connection) = connections.get(self.sessions.len()) {
            self.begin(connection, sink);
        }
        let Some(replay) = self.sessions.get_mut(recorded.connection) else { return };
        let now = recorded.receive_ns;
        let was_open = std::mem::replace(&mut replay.is_open, true);
        if !was_open {
            replay.session.input(now, Input::Opened, sink);
        }
        match &recorded.what {
            RecordedKind::Text(text) => replay.text(now, text, sink),
            RecordedKind::Snapshot { symbol: Some(symbol), body } => {
                replay.session.offer(now, symbol, body, sink);
            }
            RecordedKind::Snapshot { symbol: None, body } => {
                replay.held = Some(body.clone());
                replay.offer_held(now, sink);
            }
            RecordedKind::Opened => {
                // Each file of a recording repeats the connections that were open at its start.
                let is_repeated = std::mem::replace(&mut replay.opened_ns, now) == now;
                if was_open && !is_repeated {
                    replay.session.input(now, Input::Renewed, sink);
                }
            }
            RecordedKind::Closed { reason } => {
                replay.session.input(now, Input::Closed { reason }, sink);
                replay.is_open = false;
            }
        }
    }

    fn begin<S: Sink>(&mut self, connection: &RecordedConnection, sink: &mut S) {
        let venue = Arc::clone(&connection.venue);
        let mut session = Session::new(venue, &[], self.next_source, self.options);
        self.next_source += SOURCES_PER_CONNECTION;
        session.start(sink);
        self.sessions.push(ReplaySession {
            session,
            is_open: false,
            opened_ns: 0,
            held: None,
            known: 0,
        });
    }
}

impl ReplaySession {
    fn text<S: Sink>(&mut self, now: u64, text: &[u8], sink: &mut S) {
        self.session.input(now, Input::Text(text), sink);
        let known = self.session.sources().len();
        if std::mem::replace(&mut self.known, known) != known {
            self.offer_held(now, sink);
        }
    }

    fn offer_held<S: Sink>(&mut self, now: u64, sink: &mut S) {
        let symbol = match self.session.sources() {
            [] => return,
            [only] => only.symbol().to_owned(),
            // With several symbols, the snapshot cannot be assigned to one.
            _ => {
                if self.held.take().is_some() {
                    let reason = "a snapshot that does not say of which symbol it is";
                    sink.note(None, Note::Unreadable { reason });
                }
                return;
            }
        };
        if let Some(body) = self.held.take() {
            self.session.offer(now, &symbol, &body, sink);
        }
    }
}

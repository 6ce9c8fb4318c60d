//! Fakes and fixtures for the tests of the gateway's crates. Production code never uses them.

pub mod market;
pub mod random_orders;
pub mod signatures;
pub mod wire;

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::event::{CommandAnswered, CommandBegan};
use protocol::{AccountId, ApiKey, Command, Event, InstrumentId, Origin, Sequence, Stamp};

use crate::state::host::Secrets;
use crate::state::link::EventCallback;
use crate::state::{EventLogError, Host, Link, PollProgress, RingFull};

pub const ALICE: AccountId = AccountId(1);

/// LTCBTC, the symbol of most examples.
pub const INSTRUMENT: InstrumentId = InstrumentId(1);

/// The time of the example of an OCO in rest-api.md.
pub const NOW: Stamp = Stamp(1_710_485_608_839_000_000);

/// A host without a node, whose secrets are not encrypted and whose random bytes are constant.
pub fn host() -> Arc<Host> {
    Arc::new(Host::without_node(Box::new(FakeSecrets)))
}

struct FakeSecrets;

impl Secrets for FakeSecrets {
    fn seal(&self, _: &ApiKey, secret: &[u8]) -> Result<Vec<u8>, String> {
        Ok(secret.to_vec())
    }

    fn unseal(&self, _: &ApiKey, sealed: &[u8]) -> Result<Vec<u8>, String> {
        Ok(sealed.to_vec())
    }

    fn random(&self, buffer: &mut [u8]) -> Result<(), String> {
        buffer.fill(7);
        Ok(())
    }
}

/// A link whose node is played by the test. Clones share their state, so the test keeps one.
#[derive(Clone, Default)]
pub struct FakeLink(Arc<Mutex<FakeNode>>);

#[derive(Default)]
struct FakeNode {
    /// The number of further commands that are accepted; `None` for no limit.
    room: Option<usize>,
    sent: Vec<Command>,
    sequence: Sequence,
    published: VecDeque<(CommandBegan, Vec<Event>)>,
}

impl FakeLink {
    fn node(&self) -> MutexGuard<'_, FakeNode> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Accepts only this many more commands.
    pub fn set_room(&self, commands: usize) {
        self.node().room = Some(commands);
    }

    /// The commands that were sent since the last call.
    pub fn take_sent(&self) -> Vec<Command> {
        std::mem::take(&mut self.node().sent)
    }

    /// Publishes the events of a command. Each poll delivers one command.
    pub fn publish(&self, command: &Command, events: &[Event]) {
        let mut node = self.node();
        node.sequence = node.sequence.next();
        let (sequence, origin) = (node.sequence, self.origin());
        let (session, request) = (command.envelope().session, command.envelope().request);
        let began = CommandBegan { sequence, stamp: NOW, origin, session, request, kind: 0 };
        let events = [&[began.into()], events, &[CommandAnswered { sequence }.into()]].concat();
        node.published.push_back((began, events));
    }
}

impl Link for FakeLink {
    fn send(&mut self, command: Command) -> Result<(), RingFull> {
        let mut node = self.node();
        if let Some(room) = &mut node.room {
            *room = room.checked_sub(1).ok_or(RingFull)?;
        }
        node.sent.push(command);
        Ok(())
    }

    fn deliver(&mut self) {}

    fn should_spin(&mut self) -> bool {
        false
    }

    fn poll(
        &mut self,
        _: usize,
        callback: &mut EventCallback<'_>,
    ) -> Result<PollProgress, EventLogError> {
        let Some((began, events)) = self.node().published.pop_front() else {
            return Ok(PollProgress::Nothing);
        };
        events.iter().for_each(|event| callback(event, &began));
        Ok(PollProgress::All)
    }

    fn has_new_events(&self) -> bool {
        !self.node().published.is_empty()
    }

    fn origin(&self) -> Origin {
        Origin::default()
    }

    fn now(&self) -> Stamp {
        NOW
    }

    fn clock_apart_ms(&self) -> i64 {
        0
    }
}

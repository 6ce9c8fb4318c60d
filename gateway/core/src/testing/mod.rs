//! Fakes and fixtures for the tests of the gateway's crates. Production code never uses them.

pub mod signatures;
pub mod wire;

use std::sync::LazyLock;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::event::{CommandAnswered, CommandBegan};
use protocol::{AccountId, ApiKey, Command, Event, InstrumentId, Origin, Sequence, Stamp};
use tokio::runtime::{Builder, Runtime};

use crate::state::host::Secrets;
use crate::state::limits::Limits;
use crate::state::link::EventCallback;
use crate::state::{EventLink, EventLogError, Host, Link, RingFull};
use crate::state::{SharedState, ViewCore, Views};
use crate::wire::threads::{Placement, Threads};
use crate::{Gateway, Options};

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

/// A link whose node is played by the test. Clones share the node, and each reads its events.
#[derive(Clone, Default)]
pub struct FakeLink {
    node: Arc<Mutex<FakeNode>>,
    /// A position is a number of commands.
    position: usize,
}

#[derive(Default)]
struct FakeNode {
    /// The number of further commands that are accepted; `None` for no limit.
    room: Option<usize>,
    sent: Vec<Command>,
    sequence: Sequence,
    published: Vec<(CommandBegan, Vec<Event>)>,
}

impl FakeLink {
    fn node(&self) -> MutexGuard<'_, FakeNode> {
        self.node.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Accepts only this many more commands.
    pub fn set_room(&self, commands: usize) {
        self.node().room = Some(commands);
    }

    /// The commands that were sent since the last call.
    pub fn take_sent(&self) -> Vec<Command> {
        std::mem::take(&mut self.node().sent)
    }

    /// Publishes the events of a command.
    pub fn publish(&self, command: &Command, events: &[Event]) {
        let mut node = self.node();
        node.sequence = node.sequence.next();
        let (sequence, origin) = (node.sequence, self.origin());
        let (session, request) = (command.envelope().session, command.envelope().request);
        let began = CommandBegan { sequence, stamp: NOW, origin, session, request, kind: 0 };
        let events = [&[began.into()], events, &[CommandAnswered { sequence }.into()]].concat();
        node.published.push((began, events));
    }
}

impl Link for FakeLink {
    fn send(&mut self, command: &mut Command) -> Result<(), RingFull> {
        let mut node = self.node();
        if let Some(room) = &mut node.room {
            *room = room.checked_sub(1).ok_or(RingFull)?;
        }
        node.sent.push(command.clone());
        Ok(())
    }

    fn deliver(&mut self) {}

    fn should_spin(&mut self) -> bool {
        false
    }

    fn origin(&self) -> Origin {
        Origin::default()
    }

    fn clock_apart_ms(&self) -> i64 {
        0
    }
}

impl EventLink for FakeLink {
    fn published(&self) -> u64 {
        self.node().published.len() as u64
    }

    fn poll(
        &mut self,
        end: u64,
        _: usize,
        callback: &mut EventCallback<'_>,
    ) -> Result<bool, EventLogError> {
        let commands = self.node().published[self.position..end as usize].to_vec();
        self.position = end as usize;
        for (began, events) in commands {
            callback(&events, &began);
        }
        Ok(true)
    }
}

/// Shared state whose clock stands at [`NOW`].
pub fn shared(options: &Options) -> SharedState {
    SharedState::new(options.clone(), host(), Limits::new(options), || NOW)
        .expect("constant random bytes")
}

/// A gateway without APIs and threads, over an empty log.
pub fn gateway(options: &Options, link: &FakeLink) -> Arc<Gateway> {
    let views = ViewCore::new(
        Arc::new(shared(options)),
        Views::new(options, host()),
        Box::new(link.clone()),
        0,
    );
    let links = (0..options.order_threads).map(|_| (Box::new(link.clone()) as _, Arc::default()));
    Arc::new(Gateway::new(views, links.collect(), tokio::sync::watch::channel(false).1))
}

/// The placement of a connection that has no task.
pub fn placement() -> Arc<Placement> {
    static RUNTIME: LazyLock<Runtime> =
        LazyLock::new(|| Builder::new_current_thread().build().expect("a runtime"));
    let _entered = RUNTIME.enter();
    Threads::current().place(0)
}

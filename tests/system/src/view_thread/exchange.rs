//! A gateway with all its threads in this process, over an engine without a log on disk.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use engine::{Engine, RULES_VERSION};
use gateway::Apis;
use gateway::server::run;
use gateway_core::state::link::EventCallback;
use gateway_core::state::{HistoryLink, ViewCore};
use gateway_core::testing::{NOW, host, shared};
use gateway_core::{EventLink, EventLogError, Gateway, Link, Options, RingFull, Views, WakeSignal};
use gateway_fix::{Role, SessionStore};
use parking_lot::Mutex;
use protocol::command::{AddKey, key_permission};
use protocol::{Bytes, Command, Envelope, Event, KeyKind, Origin, Sequenced, Text};
use sdk::{Credentials, Socket};
use serde_json::json;
use story::StoryParser;
use tokio::sync::watch;

pub(super) const ORDER_THREADS: usize = 3;
/// The time of the exchange, which stands still.
pub(super) const NOW_MS: u64 = NOW.0 / 1_000_000;

pub(super) struct Node {
    engine: Engine,
    origin: Origin,
    /// The events of each command.
    pub(super) log: Vec<Vec<Event>>,
}

impl Node {
    /// Executes a command of the gateway's slot, and wakes no thread.
    pub(super) fn execute(&mut self, command: impl Into<Command>) {
        let mut command = command.into();
        command.envelope_mut().origin = Origin { number: self.origin.number + 1, ..self.origin };
        self.apply(&command);
    }

    fn apply(&mut self, command: &Command) {
        let (sequence, mut events) = (self.engine.last_sequence().next(), Vec::new());
        self.engine.apply_to_vec(&Sequenced { sequence, stamp: NOW, command }, &mut events);
        self.origin = command.envelope().origin;
        self.log.push(events);
    }
}

#[derive(Clone)]
struct NodeLink {
    node: Arc<Mutex<Node>>,
    signals: Vec<Arc<WakeSignal>>,
    position: usize,
}

impl EventLink for NodeLink {
    fn published(&self) -> u64 {
        self.node.lock().log.len() as u64
    }

    /// Passes one command at a time, so that the threads often stop before their target.
    fn poll(
        &mut self,
        end: u64,
        _: usize,
        callback: &mut EventCallback<'_>,
    ) -> Result<bool, EventLogError> {
        let events = self.node.lock().log[self.position].clone();
        let Event::CommandBegan(began) = &events[0] else { panic!("{events:?}") };
        callback(&events, began);
        self.position += 1;
        Ok(self.position as u64 == end)
    }
}

impl Link for NodeLink {
    fn send(&mut self, command: &mut Command) -> Result<(), RingFull> {
        self.node.lock().execute(command.clone());
        self.signals.iter().for_each(|it| it.wake());
        Ok(())
    }

    fn deliver(&mut self) {}

    fn should_spin(&mut self) -> bool {
        false
    }

    fn origin(&self) -> Origin {
        self.node.lock().origin
    }

    fn clock_apart_ms(&self) -> i64 {
        0
    }
}

/// It has the symbol XY, and the account alice with the key `key`.
pub(super) struct Exchange {
    pub(super) node: Arc<Mutex<Node>>,
    pub(super) gateway: Arc<Gateway>,
    pub(super) address: SocketAddr,
    pub(super) fix_address: SocketAddr,
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

pub(super) fn credentials() -> Credentials {
    Credentials::new("key", "secret")
}

fn listen() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}

impl Exchange {
    /// `more` are story lines that complete the venue.
    pub(super) fn start(more: &[&str]) -> Exchange {
        Exchange::start_with(more, Options::default())
    }

    pub(super) fn start_with(more: &[&str], options: Options) -> Exchange {
        Exchange::start_with_history(more, options, None)
    }

    pub(super) fn start_with_history(
        more: &[&str],
        options: Options,
        history: Option<Box<dyn HistoryLink>>,
    ) -> Exchange {
        let mut node = Node { engine: Engine::new(), origin: Origin::default(), log: Vec::new() };
        let (mut slots, mut language) = (random_log::slots(), StoryParser::new(RULES_VERSION));
        let venue =
            ["genesis", "join", "instrument XY X/Y", "account alice", "deposit alice 1000000 Y"];
        for line in venue.iter().chain(more) {
            node.apply(&slots.resolve(&language.parse(line).unwrap().unwrap()).1);
            node.log.last().unwrap().iter().for_each(|event| language.observe(event));
        }
        node.execute(AddKey {
            envelope: Envelope::INTERNAL,
            account: Text::new("alice").unwrap(),
            key: Text::new("key").unwrap(),
            kind: KeyKind::Hmac,
            permissions: key_permission::TRADE | key_permission::USER_DATA,
            material: Bytes::new(b"secret").unwrap(),
        });
        let options = Options { order_threads: ORDER_THREADS, rate_limits: true, ..options };
        let signals = Vec::from_iter((0..ORDER_THREADS).map(|_| Arc::default()));
        let link = NodeLink { node: Arc::new(Mutex::new(node)), signals, position: 0 };
        let mut shared = shared(&options);
        shared.history = history;
        let views = ViewCore::new(
            Arc::new(shared),
            Views::new(&options, host()),
            Box::new(link.clone()),
            0,
        );
        let links = link.signals.iter().map(|it| (Box::new(link.clone()) as _, Arc::clone(it)));
        let (stop, stopping) = watch::channel(false);
        let gateway = Arc::new(Gateway::new(views, links.collect(), stopping));
        let apis = Apis::register(Arc::clone(&gateway), SessionStore::new(100_000)).unwrap();
        let (listener, address) = listen();
        let (fix_listener, fix_address) = listen();
        let fix_ports = vec![(Role::OrderEntry, fix_listener)];
        let thread =
            thread::spawn(move || run(&apis, None, listener, Vec::new(), fix_ports, None).unwrap());
        Exchange { node: link.node, gateway, address, fix_address, stop, thread: Some(thread) }
    }

    /// Opens a session of alice on each order thread, which get connections in turn.
    pub(super) fn sessions(&self) -> [Socket; ORDER_THREADS] {
        std::array::from_fn(|_| {
            let base = format!("ws://{}", self.address);
            let mut socket = Socket::open(&base, "/ws-api/v3", Duration::from_secs(60)).unwrap();
            socket.call("session.logon", &credentials().signed(json!({}), NOW_MS)).unwrap();
            socket
        })
    }

    /// Begins a planned stop.
    pub(super) fn stop(&self) {
        self.stop.send_replace(true);
    }

    /// Blocks the view thread, with the views locked, until the result is dropped.
    pub(super) fn hold_views(&self) -> Sender<()> {
        let ((hold, released), (blocks, is_blocked)) = (channel(), channel());
        self.gateway.view_queue.push(0, Box::new(move |_| _ = (blocks.send(()), released.recv())));
        is_blocked.recv().unwrap();
        hold
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        self.stop();
        assert!(self.thread.take().unwrap().join().is_ok() || thread::panicking());
    }
}

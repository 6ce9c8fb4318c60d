//! A simulated cluster: one engine, and nodes that each follow its events at their own pace.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use accounts::{Accounts, Kept};
use engine::{Engine, RULES_VERSION};
use fix::Message;
use fix_sessions::{
    Clocks, CompIds, Connection, ConnectionId, Logon, Parameters, Rejection, RequestIds,
    RequestKind, Store,
};
use marketdata::{History, Market};
use protocol::command::*;
use protocol::event::CommandBegan;
use protocol::fix_session::{CompId, FIX_CONNECTION_IDS, UpdateFixSession};
use protocol::*;
use random_market::{Shape, venue_commands};

/// The account of the FIX client.
pub(super) const ACCOUNT: AccountId = AccountId(1);
pub(super) const SHAPE: Shape =
    Shape { instruments: 1, accounts: 3, open_orders: 20, bad_per_mille: 20 };
/// More messages than any run sends.
pub(super) const KEPT: usize = 100_000;
const INSTRUMENT: InstrumentId = InstrumentId(1);

/// A TCP connection, and the gateway's end of it.
pub(super) struct Socket {
    node: usize,
    pub(super) to_server: VecDeque<Vec<u8>>,
    pub(super) to_client: VecDeque<Vec<u8>>,
    /// `None` once the gateway has closed it.
    connection: Option<Connection>,
}

impl Socket {
    pub(super) fn is_closed(&self) -> bool {
        self.connection.is_none()
    }
}

pub(super) struct Node {
    origin: Origin,
    accounts: Accounts,
    market: Market,
    pub(super) store: Store,
    /// The number of commands whose events it has applied.
    applied: usize,
    /// Its commands that are not in the log yet.
    ring: VecDeque<Command>,
    /// The requests that wait for their results, by the number of their command.
    pending: Vec<(u64, usize, RequestIds)>,
}

pub(super) struct Cluster {
    engine: Engine,
    /// The events of each command.
    pub(super) log: Vec<Vec<Event>>,
    pub(super) nodes: Vec<Node>,
    pub(super) sockets: Vec<Socket>,
    pub(super) now: Stamp,
    instant: Instant,
    /// The origin of the commands that come from no FIX gateway.
    other: Origin,
}

impl Cluster {
    pub(super) fn new(nodes: u8, kept: usize) -> Cluster {
        let mut cluster = Cluster {
            engine: Engine::new(),
            log: Vec::new(),
            nodes: Vec::new(),
            sockets: Vec::new(),
            now: Stamp(1_735_689_600 * SECOND_NS),
            instant: Instant::now(),
            other: Origin::default(),
        };
        let envelope = Envelope::INTERNAL;
        cluster.execute(&Genesis { envelope, seed: 1, rules: RULES_VERSION }.into());
        cluster.other = cluster.join(0);
        venue_commands(&SHAPE).into_iter().skip(1).for_each(|it| _ = cluster.execute_other(it));
        for node in 1..=nodes {
            let node = Node {
                origin: cluster.join(node),
                accounts: Accounts::new(Kept { closed_orders_max: 1_000, fills_max: 10 }, 0),
                market: Market::new(History { trades: 10, aggregate_trades: 10, candles: 2 }),
                store: Store::new(kept),
                applied: 0,
                ring: VecDeque::new(),
                pending: Vec::new(),
            };
            cluster.nodes.push(node);
        }
        cluster.settle();
        cluster
    }

    fn execute(&mut self, command: &Command) -> &[Event] {
        let (sequence, mut events) = (Sequence(self.log.len() as u64 + 1), Vec::new());
        self.engine.apply_to_vec(&Sequenced { sequence, stamp: self.now, command }, &mut events);
        self.log.push(events);
        &self.log[self.log.len() - 1]
    }

    fn join(&mut self, node: u8) -> Origin {
        let origin = Origin { node, ..Origin::default() };
        let envelope = Envelope { origin, ..Envelope::INTERNAL };
        match self.execute(&GatewayJoined { envelope, nonce: 0 }.into()) {
            [_, Event::GatewayAdmitted(it), ..] => Origin { incarnation: it.incarnation, ..origin },
            other => panic!("{other:?}"),
        }
    }

    /// Executes a command of another API.
    pub(super) fn execute_other(&mut self, mut command: Command) -> &[Event] {
        self.other.number += 1;
        command.envelope_mut().origin = self.other;
        self.execute(&command)
    }

    fn clocks(&self) -> Clocks {
        Clocks { instant: self.instant, machine: self.now, exchange: self.now }
    }

    pub(super) fn pass_time(&mut self, time: Duration) {
        self.now.0 += time.as_nanos() as u64;
        self.instant += time;
        for socket in 0..self.sockets.len() {
            let connection = self.sockets[socket].connection.as_mut();
            if let Some(session) = connection.and_then(Connection::session) {
                session.handle_timer(self.instant);
                self.flush(socket);
            }
        }
    }

    /// Opens a connection with this Logon, and returns the index of its socket.
    pub(super) fn connect(&mut self, node: usize, logon: &[u8]) -> usize {
        let logon = Logon::parse(&Message::parse(logon), self.clocks()).expect("a valid Logon");
        let number = FIX_CONNECTION_IDS.start + self.sockets.len() as u32;
        let Node { origin, store, .. } = &self.nodes[node];
        let exchange = CompId::new("OUTCRY").expect("it is short");
        let ids = (ConnectionId::new(*origin, number), ACCOUNT, logon.session_name(false));
        let comp_ids = CompIds { exchange, client: logon.comp_id };
        let connection = Connection::log_on(ids, comp_ids, (&logon, false), store, None).ok().map(
            |(it, (received, update))| {
                self.send(
                    node,
                    (number, received),
                    UpdateFixSession { envelope: Envelope::INTERNAL, update },
                );
                it
            },
        );
        let (to_server, to_client) = (VecDeque::new(), VecDeque::new());
        self.sockets.push(Socket { node, to_server, to_client, connection });
        self.sockets.len() - 1
    }

    /// The number that the gateway expects next on a socket.
    pub(super) fn expected(&self, socket: usize) -> u32 {
        self.sockets[socket].connection.as_ref().map_or(0, Connection::received) + 1
    }

    fn send(
        &mut self,
        node: usize,
        (session, request): (u32, u32),
        command: impl Into<Command>,
    ) -> u64 {
        let (Node { origin, ring, .. }, mut command) = (&mut self.nodes[node], command.into());
        origin.number += 1;
        *command.envelope_mut() =
            Envelope { origin: *origin, session, request, ..Envelope::INTERNAL };
        ring.push_back(command);
        origin.number
    }

    /// Lets the gateway read one message of a socket. Returns `false` if it cannot.
    pub(super) fn read(&mut self, socket: usize) -> bool {
        let clocks = self.clocks();
        let Socket { node, to_server, connection: Some(connection), .. } =
            &mut self.sockets[socket]
        else {
            return false;
        };
        let Some(bytes) = connection.session().and_then(|_| to_server.pop_front()) else {
            return false;
        };
        let (node, message) = (*node, Message::parse(&bytes));
        if let Some(mut kind) = connection.handle_message(&message, clocks) {
            let ids = RequestIds::of(&message);
            let node_state = &self.nodes[node];
            kind.adapt(
                &message,
                &node_state.market,
                &node_state.accounts,
                connection.account,
                |_| false,
            );
            let envelope = (connection.id.number, connection.received());
            match kind {
                RequestKind::Status(it) => connection
                    .session()
                    .into_iter()
                    .for_each(|session| session.end_request(Some(it.clone()))),
                kind => match command_of(kind) {
                    Ok(command) => {
                        let number = self.send(node, envelope, command);
                        self.nodes[node].pending.push((number, socket, ids));
                    }
                    Err(rejection) => {
                        connection.handle_result(&ids, Err(&rejection), None, self.now)
                    }
                },
            }
        }
        self.flush(socket);
        true
    }

    /// Sends a connection's updates to the log, and its messages to the client.
    fn flush(&mut self, socket: usize) {
        let Some(mut connection) = self.sockets[socket].connection.take() else { return };
        let (node, envelope) = (self.sockets[socket].node, Envelope::INTERNAL);
        while let Some((received, update)) = connection.poll_update() {
            self.send(
                node,
                (connection.id.number, received),
                UpdateFixSession { envelope, update },
            );
        }
        let (comp_ids, to_client) = (connection.comp_ids, &mut self.sockets[socket].to_client);
        connection.transmit(&self.nodes[node].store, self.instant, |transmit| {
            let mut bytes = Vec::new();
            transmit.write(comp_ids.header(self.now), &mut bytes);
            to_client.push_back(bytes);
            true
        });
        match connection.is_closed() {
            true => {
                let (received, update) = connection.last_update();
                self.send(
                    node,
                    (connection.id.number, received),
                    UpdateFixSession { envelope, update },
                );
            }
            false => self.sockets[socket].connection = Some(connection),
        }
    }

    /// The gateway closes a socket, as it does when the client is gone or there is no leader.
    pub(super) fn close(&mut self, socket: usize) {
        self.sockets[socket].connection.iter_mut().for_each(Connection::close);
        self.flush(socket);
    }

    /// Commits a node's oldest command. Returns `false` if it has none.
    pub(super) fn commit(&mut self, node: usize) -> bool {
        self.nodes[node].ring.pop_front().map(|it| _ = self.execute(&it)).is_some()
    }

    /// Does what a change of leader can: a command reaches the log before an earlier one, or twice.
    pub(super) fn commit_out_of_order(&mut self, node: usize, is_repeated: bool) {
        let Some(command) = self.nodes[node].ring.get(usize::from(!is_repeated)).cloned() else {
            return;
        };
        if is_repeated {
            self.commit(node);
        }
        self.execute(&command);
    }

    /// Lets a node apply the next command. Returns `false` if it has applied all.
    pub(super) fn apply(&mut self, node: usize) -> bool {
        let Node { origin, accounts, market, store, applied, pending, .. } = &mut self.nodes[node];
        let Some(events) = self.log.get(*applied) else { return false };
        *applied += 1;
        let Some(Event::CommandBegan(command)) = events.first() else { return true };
        apply(events, command, (accounts, market, store));
        let reason = events.iter().find_map(|it| match it {
            Event::CommandRefused(it) => Some(it.reason),
            _ => None,
        });
        let is_waiting = |it: &(u64, _, _)| command.origin == Origin { number: it.0, ..*origin };
        if reason != Some(RejectReason::NumberGap)
            && let Some((_, socket, ids)) =
                pending.iter().position(is_waiting).map(|at| pending.remove(at))
            && let Some(connection) = &mut self.sockets[socket].connection
        {
            let closed = events.iter().filter(|it| matches!(it, Event::OrderClosed(_))).count();
            let rejection =
                reason.map(|it| Rejection { code: -2010, text: it.to_string(), reason });
            let result = rejection.as_ref().map_or(Ok(closed), Err);
            connection.handle_result(
                &ids,
                result,
                store.orders(ACCOUNT, accounts, market).of(&ids).as_deref(),
                command.stamp,
            );
        }
        accounts.settle();
        let own: Vec<usize> =
            (0..self.sockets.len()).filter(|it| self.sockets[*it].node == node).collect();
        own.into_iter().for_each(|socket| self.flush(socket));
        true
    }

    /// Kills a node and starts it again from saved sessions. Its commands may still reach the log afterwards.
    pub(super) fn restart(&mut self, node: usize) {
        for socket in self.sockets.iter_mut().filter(|it| it.node == node) {
            socket.connection = None;
        }
        let origin = self.join(self.nodes[node].origin.node);
        let node = &mut self.nodes[node];
        let saved = node.store.save();
        node.store.load(&saved).expect("what was saved");
        node.ring.truncate(node.ring.len() / 2);
        node.pending.clear();
        node.origin = origin;
    }

    /// Runs the gateways and the log until nothing is left to do.
    pub(super) fn settle(&mut self) {
        let mut is_busy = true;
        while std::mem::take(&mut is_busy) {
            for node in 0..self.nodes.len() {
                while self.commit(node) | self.apply(node) {
                    is_busy = true;
                }
            }
            is_busy |= (0..self.sockets.len()).fold(false, |any, socket| self.read(socket) | any);
        }
    }
}

/// Applies the events of one command, as a gateway's views do.
pub(super) fn apply(
    events: &[Event],
    command: &CommandBegan,
    (accounts, market, store): (&mut Accounts, &mut Market, &mut Store),
) {
    for event in events {
        market.apply(event, command.stamp);
        accounts.apply(event, command.stamp);
        store.apply(event, command, accounts, market, RULES_VERSION);
    }
}

/// Stands in for the REST endpoints. It knows only limit orders.
fn command_of(kind: RequestKind<'_>) -> Result<Command, Rejection> {
    let (envelope, account, instrument) = (Envelope::INTERNAL, ACCOUNT, INSTRUMENT);
    let invalid = || Rejection { code: -1100, text: "Illegal characters.".into(), reason: None };
    let get =
        |all: &Parameters<'_>, name| all.iter().find(|it| it.0 == name).map(|it| it.1.to_string());
    let id =
        |all, name| ClientOrderId::new(&get(all, name).unwrap_or_default()).map_err(|_| invalid());
    let price = |all| Price::parse(&get(all, "price").unwrap_or_default()).map_err(|_| invalid());
    let quantity =
        |all| Quantity::parse(&get(all, "quantity").unwrap_or_default()).map_err(|_| invalid());
    let order = |all| OrderId(get(all, "orderId").and_then(|it| it.parse().ok()).unwrap_or(0));
    let all = &kind.parameters();
    Ok(match &kind {
        RequestKind::New(_) => {
            let request = OrderRequest {
                account,
                instrument,
                side: get(all, "side").and_then(|it| Side::parse(&it)).ok_or_else(invalid)?,
                price: price(all)?,
                quantity: quantity(all)?,
                client_order_id: id(all, "newClientOrderId")?,
                ..OrderRequest::EMPTY
            };
            NewOrder { envelope, request, dry_run: false }.into()
        }
        RequestKind::Cancel(_) => CancelNamedOrder {
            envelope,
            account,
            instrument,
            order: order(all),
            client_order_id: id(all, "origClientOrderId")?,
            cancel_client_order_id: id(all, "newClientOrderId")?,
            restrictions: CancelRestrictions::None,
        }
        .into(),
        RequestKind::Modify(_) => ModifyOrder {
            envelope,
            account,
            instrument,
            order: order(all),
            client_order_id: id(all, "origClientOrderId")?,
            new_client_order_id: id(all, "newClientOrderId")?,
            price: price(all)?,
            quantity: quantity(all)?,
        }
        .into(),
        RequestKind::MassCancel(..) => CancelAllOrders { envelope, account, instrument }.into(),
        RequestKind::Rejected(rejection) => return Err(rejection.clone()),
        RequestKind::Status(_) | RequestKind::MarketStatus(_) => return Err(invalid()),
    })
}

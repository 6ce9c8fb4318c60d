//! One client trades through lost messages, broken connections, restarts and changes of leader. In the end it
//! must have each report of the log exactly once, and exactly one result for each request.

use std::time::Duration;

use fix::{Message, msg_type, shown, tag};
use protocol::Event;
use protocol::random::Random;

use super::client::Client;
use super::cluster::{ACCOUNT, Cluster, KEPT, SHAPE};

const NODES: usize = 3;
const STEPS: usize = 1_500;

/// What a run has exercised.
#[derive(Debug, Default)]
#[cfg_attr(not(test), expect(dead_code, reason = "only a test reads the counts"))]
pub(super) struct Outcome {
    /// Messages that the client got only by a resend, and requests that it resent.
    pub(super) resends: (u32, u32),
    /// Rejections that were lost with their gateway, and reported after the next Logon.
    pub(super) lost_rejections: usize,
    /// Commands of a connection that reached the log after a newer Logon.
    pub(super) late_commands: usize,
    pub(super) saved: Vec<u8>,
}

struct Simulation {
    random: Random,
    cluster: Cluster,
    client: Client,
    socket: usize,
    others: random_market::Market,
    /// The node that stands still, if it is below [`NODES`].
    paused: usize,
}

pub(super) fn run(seed: u64) -> Outcome {
    let (mut cluster, mut client) = (Cluster::new(NODES as u8, KEPT), Client::default());
    let socket = cluster.connect(0, &client.log_on(cluster.now));
    cluster.settle();
    let others = random_market::Market::new(seed, SHAPE, 1..SHAPE.accounts + 1);
    let mut simulation =
        Simulation { random: Random::new(seed), cluster, client, socket, others, paused: NODES };
    (0..STEPS).for_each(|_| simulation.step());
    simulation.recover();
    simulation.check()
}

impl Simulation {
    fn step(&mut self) {
        let (node, roll) = (self.random.place(NODES), self.random.below(1_000));
        let is_running = node != self.paused;
        match roll {
            0..60 => self.request(),
            60..90 => {
                let command = self.others.next();
                self.cluster.execute_other(command).iter().for_each(|it| self.others.observe(it));
            }
            90..200 => _ = self.cluster.read(self.socket),
            // A gateway may read what a client has sent on a connection that it has left since.
            200..240 => _ = self.cluster.read(self.socket.saturating_sub(1 + self.random.place(2))),
            240..500 if is_running => _ = self.cluster.commit(node),
            500..780 if is_running => (0..3).for_each(|_| _ = self.cluster.apply(node)),
            780..940 => (0..2).for_each(|_| self.deliver()),
            940..960 => self.cluster.pass_time(Duration::from_millis(self.random.below(600))),
            960..970 => self.cluster.commit_out_of_order(node, self.random.chance(1, 2)),
            970..974 if self.client.is_logged_on => {
                _ = self.cluster.sockets[self.socket].to_client.pop_front()
            }
            974..978 => _ = self.cluster.sockets[self.socket].to_server.pop_front(),
            978..981 => self.cluster.close(self.socket),
            981..984 => self.cluster.restart(node),
            984..989 => self.reconnect(node),
            989..991 => self.client.send(msg_type::LOGOUT, "", self.cluster.now),
            991..1_000 => self.paused = self.random.place(2 * NODES),
            _ => {}
        }
        self.exchange(node);
    }

    /// Passes the client's output to its socket, and connects again if that is closed.
    fn exchange(&mut self, node: usize) {
        let socket = &mut self.cluster.sockets[self.socket];
        socket.to_server.extend(self.client.output.drain(..));
        if socket.is_closed() && socket.to_client.is_empty() {
            self.reconnect(node);
        }
    }

    fn reconnect(&mut self, node: usize) {
        self.socket = self.cluster.connect(node, &self.client.log_on(self.cluster.now));
    }

    fn deliver(&mut self) {
        if let Some(bytes) = self.cluster.sockets[self.socket].to_client.pop_front() {
            self.client.receive(&bytes, self.cluster.now);
        }
    }

    /// Sends a request whose ClOrdID is `c` and its number.
    fn request(&mut self) {
        let number = self.client.sent.len() + 1;
        let earlier = number.saturating_sub(1 + self.random.place(6));
        let (side, cents) = (self.random.between(1, 2), self.random.below(100));
        let price = self.random.pick(&["29999.", "30000.", "30000.0", "-1."]);
        let order =
            format!("54={side}|40=2|38=0.0{}|44={price}{cents}|", self.random.between(1, 9));
        let (kind, fields) = match self.random.below(20) {
            0..11 => (msg_type::NEW_ORDER_SINGLE, order),
            11..14 => (msg_type::ORDER_CANCEL_REQUEST, format!("41=c{earlier}|")),
            14..18 => (msg_type::ORDER_CANCEL_REPLACE_REQUEST, format!("41=c{earlier}|{order}")),
            18 => (msg_type::ORDER_STATUS_REQUEST, format!("790=c{number}|")),
            _ => (msg_type::ORDER_MASS_CANCEL_REQUEST, "530=1|".into()),
        };
        self.client.send(kind, &format!("11=c{number}|55=BTCUSDT|{fields}"), self.cluster.now);
    }

    /// Runs without faults until a TestRequest gets its Heartbeat and nothing is left to do.
    fn recover(&mut self) {
        for round in 0..30 {
            let id = format!("round{round}");
            self.client.request_resend(self.cluster.now);
            self.client.send(msg_type::TEST_REQUEST, &format!("112={id}|"), self.cluster.now);
            loop {
                self.exchange(0);
                self.cluster.settle();
                if self.cluster.sockets[self.socket].to_client.is_empty() {
                    break;
                }
                self.deliver();
            }
            if self.client.last_heartbeat == id.as_bytes() {
                return;
            }
            self.cluster.pass_time(Duration::from_secs(2));
        }
        panic!("the session does not recover");
    }

    fn check(self) -> Outcome {
        let Simulation { cluster, client, .. } = self;
        let messages: Vec<Message<'_>> =
            client.processed.iter().map(|it| Message::parse(it)).collect();
        let events: Vec<&Event> = cluster.log.iter().flatten().collect();
        check_reports(&messages, &events);
        for (number, (kind, ..)) in
            (1..).zip(&client.sent).filter(|it| !msg_type::is_gap_filled(it.1.0))
        {
            let results = messages.iter().filter(|it| is_result(it, kind, number)).count();
            assert_eq!(results, 1, "results of message {number}, a {kind}");
        }
        let saved = cluster.nodes[0].store.save();
        assert!(cluster.nodes.iter().all(|it| it.store.save() == saved), "the nodes differ");
        let is_late = |it: &&&Event| matches!(it, Event::CommandRefused(it) if it.reason == protocol::RejectReason::NotLoggedOn);
        Outcome {
            resends: client.resends,
            lost_rejections: messages
                .iter()
                .filter(|it| it.msg_type() == msg_type::BUSINESS_MESSAGE_REJECT)
                .count(),
            late_commands: events.iter().filter(is_late).count(),
            saved,
        }
    }
}

/// The client has a report of each event of its orders, in the order of the log, and no order was placed twice.
fn check_reports(messages: &[Message<'_>], events: &[&Event]) {
    let mut placed = std::collections::BTreeSet::new();
    let expected = events.iter().filter_map(|event| {
        let (account, execution) = match event {
            Event::OrderAccepted(it) => {
                let id = it.request.client_order_id;
                let is_own =
                    id.as_str().strip_prefix('c').is_some_and(|it| it.parse::<u32>().is_ok());
                assert!(!is_own || placed.insert(id), "{id} was placed twice");
                (it.request.account, it.execution)
            }
            Event::OrderFilled(it) => (it.account, it.execution),
            Event::OrderAmended(it) => (it.account, it.execution),
            Event::OrderReplaced(it) => (it.account, it.execution),
            Event::OrderClosed(it) => (it.account, it.execution),
            _ => return None,
        };
        (account == ACCOUNT).then(|| format!("1-{execution}"))
    });
    let is_of_event =
        |it: &&Message<'_>| !matches!(it.get(tag::EXEC_TYPE), None | Some(b"8" | b"D" | b"I"));
    let reported = messages
        .iter()
        .filter(is_of_event)
        .map(|it| shown(it.get(tag::EXEC_ID).unwrap_or_default()));
    assert_eq!(reported.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
}

/// Whether this message is the result of the request with this type and number.
fn is_result(message: &Message<'_>, request: &str, number: u32) -> bool {
    let has = |tag, value: String| message.get(tag) == Some(value.as_bytes());
    let has_id = has(tag::CL_ORD_ID, format!("c{number}"));
    match (message.msg_type(), request, message.get(tag::EXEC_TYPE)) {
        (msg_type::BUSINESS_MESSAGE_REJECT, ..) => has(tag::REF_SEQ_NUM, number.to_string()),
        (msg_type::ORDER_MASS_CANCEL_REPORT, ..) => {
            has_id || has(tag::TEXT, format!("The response to message {number}."))
        }
        (msg_type::ORDER_CANCEL_REJECT, ..)
        | (_, msg_type::NEW_ORDER_SINGLE, Some(b"0" | b"8"))
        | (_, msg_type::ORDER_CANCEL_REQUEST, Some(b"4"))
        | (_, msg_type::ORDER_STATUS_REQUEST, Some(b"I")) => has_id,
        (_, msg_type::ORDER_CANCEL_REPLACE_REQUEST, Some(b"5")) => {
            has_id && !has(tag::ORIG_CL_ORD_ID, format!("c{number}"))
        }
        _ => false,
    }
}

//! Tests of links over loopback, to other transports and to misbehaving peers.

use std::convert::Infallible;

use super::*;
use crate::handshake::HELLO_LENGTH;

mod encrypted;

const LIMIT: Duration = Duration::from_secs(20);

/// A node with a transport, and all events that it has received.
struct Node {
    transport: Transport,
    events: Vec<(u32, OwnedEvent)>,
    /// Without them, silence ends no link and no handshake, however long a busy machine holds up the test.
    has_timeouts: bool,
}

#[derive(Debug, Clone, PartialEq)]
enum OwnedEvent {
    Linked,
    Message(Vec<u8>),
    Ended,
}

impl Node {
    fn poll_once(&mut self) {
        self.transport.wait(Duration::from_millis(1)).unwrap();
        if !self.has_timeouts {
            self.start_timeouts_at(Instant::now() + LIMIT);
        }
        let Node { transport, events, .. } = self;
        let take = |from: NodeId, arrival: LinkEvent<'_>| {
            let arrival = match arrival {
                LinkEvent::Linked => OwnedEvent::Linked,
                LinkEvent::Message(message) => OwnedEvent::Message(message.to_vec()),
                LinkEvent::Ended => OwnedEvent::Ended,
            };
            events.push((from.0, arrival));
            Ok::<(), Infallible>(())
        };
        let Ok(()) = transport.receive(take);
    }

    fn set_timeouts(&mut self, has_timeouts: bool) {
        self.has_timeouts = has_timeouts;
        self.start_timeouts_at(Instant::now());
    }

    fn start_timeouts_at(&mut self, start: Instant) {
        for link in self.transport.peers.iter_mut().filter_map(|peer| peer.link.as_mut()) {
            link.received_at = start;
        }
        for pending in &mut self.transport.pending_links {
            pending.since = start;
        }
    }

    fn count(&self, wanted: &OwnedEvent) -> usize {
        self.events.iter().filter(|events| events.1 == *wanted).count()
    }

    fn messages(&self, from: u32) -> Vec<Vec<u8>> {
        let of = |events: &(u32, OwnedEvent)| match events {
            (node, OwnedEvent::Message(message)) if *node == from => Some(message.clone()),
            _ => None,
        };
        self.events.iter().filter_map(of).collect()
    }
}

#[track_caller]
fn until(nodes: &mut [Node], what: &str, holds: impl Fn(&[Node]) -> bool) {
    let began = Instant::now();
    while !holds(nodes) {
        assert!(began.elapsed() < LIMIT, "never: {what}");
        nodes.iter_mut().for_each(Node::poll_once);
    }
}

/// Returns `count` listening sockets on free ports.
fn listeners(count: usize) -> Vec<TcpListener> {
    (0..count).map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect()
}

/// The node with the number `at + 1`, over its listener.
fn node(listeners: &[TcpListener], at: usize, cluster: u128, secret: &str) -> Node {
    start(&listeners[at], options(listeners, at, cluster, secret))
}

fn options(listeners: &[TcpListener], at: usize, cluster: u128, secret: &str) -> TransportOptions {
    let address = |other: usize| listeners[other].local_addr().unwrap();
    let others = (0..listeners.len()).filter(|other| *other != at);
    TransportOptions {
        node: NodeId(at as u32 + 1),
        cluster,
        peers: others.map(|other| (NodeId(other as u32 + 1), address(other).to_string())).collect(),
        key: LinkKey::derive(secret.as_bytes()),
        encryption: Encryption::Off,
    }
}

fn start(listener: &TcpListener, options: TransportOptions) -> Node {
    let transport = Transport::new(listener.try_clone().unwrap(), options).unwrap();
    Node { transport, events: Vec::new(), has_timeouts: false }
}

fn linked(count: usize, encryption: Encryption) -> (Vec<TcpListener>, Vec<Node>) {
    let listeners = listeners(count);
    let options = |at| TransportOptions { encryption, ..options(&listeners, at, 7, "secret") };
    let mut nodes: Vec<Node> = (0..count).map(|at| start(&listeners[at], options(at))).collect();
    let all =
        |nodes: &[Node]| nodes.iter().all(|node| node.count(&OwnedEvent::Linked) == count - 1);
    until(&mut nodes, "links between all", all);
    (listeners, nodes)
}

#[test]
fn messages_arrive_intact_and_in_order() {
    check_messages(Encryption::Off);
}

fn check_messages(encryption: Encryption) {
    let (_listeners, mut nodes) = linked(3, encryption);
    let lengths = [1, 7, 300, 70_000, MESSAGE_LENGTH_MAX, 2, 1_000_000];
    let message = |from: usize, number: usize| {
        let length = lengths[number % lengths.len()];
        (0..length).map(|at| (at * 31 + number * 7 + from) as u8).collect::<Vec<u8>>()
    };
    for (from, node) in nodes.iter_mut().enumerate() {
        for number in 0..21 {
            for to in (0..3).filter(|to| *to != from) {
                node.transport.send(NodeId(to as u32 + 1), &message(from, number));
            }
        }
    }
    until(&mut nodes, "all messages", |nodes| nodes.iter().all(|node| node.events.len() == 44));
    for (to, node) in nodes.iter().enumerate() {
        for from in (0..3).filter(|from| *from != to) {
            let expected: Vec<_> = (0..21).map(|number| message(from, number)).collect();
            assert!(node.messages(from as u32 + 1) == expected, "from {from} to {to}");
        }
    }
}

#[test]
fn the_end_of_a_process_is_seen_and_its_next_start_too() {
    let (listeners, mut nodes) = linked(3, Encryption::Off);
    for at in [0, 2, 1] {
        let rest = nodes.len() - 1;
        drop(nodes.remove(at));
        nodes.iter_mut().for_each(|node| node.events.clear());
        until(&mut nodes, "its end, without a timeout", |nodes| {
            nodes.iter().all(|node| node.count(&OwnedEvent::Ended) > 0)
        });
        nodes.insert(at, node(&listeners, at, 7, "secret"));
        until(&mut nodes, "links", |nodes| nodes[at].count(&OwnedEvent::Linked) == rest);
    }
}

#[test]
fn a_new_node_learns_its_cluster() {
    let listeners = listeners(2);
    let mut nodes = vec![node(&listeners, 0, 0, "secret"), node(&listeners, 1, 7, "secret")];
    until(&mut nodes, "a link", |nodes| nodes.iter().all(|node| !node.events.is_empty()));
    assert_eq!(nodes[0].transport.cluster(), 7);
}

#[test]
fn nodes_that_do_not_belong_together_report_why() {
    use LinkRejection::{NotAccepted, OtherCluster, OtherKey};
    for (cluster, secret, expected) in [
        (7, "another secret", [Some(OtherKey), Some(NotAccepted)]),
        (8, "secret", [Some(OtherCluster), Some(OtherCluster)]),
    ] {
        let listeners = listeners(2);
        let mut nodes =
            vec![node(&listeners, 0, 7, "secret"), node(&listeners, 1, cluster, secret)];
        let rejections = |nodes: &[Node]| {
            [0, 1].map(|at: usize| nodes[at].transport.rejection(NodeId(2 - at as u32)))
        };
        until(&mut nodes, "refusals", |nodes| rejections(nodes) == expected);
        assert!(nodes.iter().all(|node| node.events.is_empty()));
    }
}

/// A hand-driven peer.
struct RawPeer(TcpStream);

impl RawPeer {
    fn dial(listener: &TcpListener) -> RawPeer {
        RawPeer(TcpStream::connect(listener.local_addr().unwrap()).unwrap())
    }

    /// Reads while polling the node. `None` if the link closes.
    fn read(&mut self, node: &mut [Node], length: usize) -> Option<Vec<u8>> {
        self.0.set_nonblocking(true).unwrap();
        let (mut bytes, began) = (vec![0; length], Instant::now());
        let mut read = 0;
        while read < length {
            assert!(began.elapsed() < LIMIT, "nothing comes");
            node.iter_mut().for_each(Node::poll_once);
            match self.0.read(&mut bytes[read..]) {
                Ok(0) => return None,
                Ok(length) => read += length,
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(_) => return None,
            }
        }
        self.0.set_nonblocking(false).unwrap();
        Some(bytes)
    }

    /// Links as node 2 with the right key.
    fn link(&mut self, nodes: &mut [Node]) {
        let hello = Hello { node: NodeId(2), cluster: 7, nonce: [1; 32], rules: 0 };
        let (key, tls) = (LinkKey::derive(b"secret"), TlsConfig::generate().unwrap());
        let mut handshake = Handshake::new(Side::Dials, key, tls, hello);
        for length in [HELLO_LENGTH, 32] {
            flush(&self.0, handshake.output()).unwrap();
            handshake.receive(&self.read(nodes, length).unwrap(), |_| true).unwrap();
        }
        assert!(handshake.authenticated().is_some());
    }
}

/// Node 1 of two, whose other node is a hand-driven peer.
fn first_node_only() -> (Vec<TcpListener>, [Node; 1]) {
    let listeners = listeners(2);
    let node = node(&listeners, 0, 7, "secret");
    (listeners, [node])
}

#[test]
fn a_peer_that_sends_invalid_data_is_disconnected() {
    let too_long = (MESSAGE_LENGTH_MAX as u32 + 1).to_le_bytes();
    let wrong_sum = [3, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7];
    for garbage in [&[&too_long[..], &[0; 4]].concat()[..], &wrong_sum] {
        let (listeners, mut nodes) = first_node_only();
        let mut stranger = RawPeer::dial(&listeners[0]);
        stranger.link(&mut nodes);
        stranger.0.write_all(garbage).unwrap();
        until(&mut nodes, "the end", |nodes| nodes[0].count(&OwnedEvent::Ended) == 1);
        assert_eq!(nodes[0].events, [(2, OwnedEvent::Linked), (2, OwnedEvent::Ended)]);
    }
    let (listeners, mut nodes) = first_node_only();
    let mut stranger = RawPeer::dial(&listeners[0]);
    stranger.0.write_all(&[b'x'; HELLO_LENGTH]).unwrap();
    stranger.read(&mut nodes, HELLO_LENGTH).unwrap();
    assert_eq!(stranger.read(&mut nodes, 1), None);
    assert!(nodes[0].events.is_empty());
}

#[test]
fn unauthenticated_connections_are_limited_in_time_and_number() {
    let (listeners, mut nodes) = first_node_only();
    let mut strangers: Vec<_> =
        (0..=UNAUTHENTICATED_MAX).map(|_| RawPeer::dial(&listeners[0])).collect();
    let mut last = strangers.pop().unwrap();
    last.read(&mut nodes, HELLO_LENGTH).unwrap();
    assert!(nodes[0].transport.pending_links.len() <= UNAUTHENTICATED_MAX);
    nodes[0].set_timeouts(true);
    assert_eq!(last.read(&mut nodes, 1), None, "silent for too long");
    for stranger in &mut strangers {
        assert_eq!(stranger.read(&mut nodes, HELLO_LENGTH + 1), None, "closed after the hello");
    }
    nodes[0].set_timeouts(false);
    RawPeer::dial(&listeners[0]).link(&mut nodes);
}

#[test]
fn a_proof_that_is_echoed_is_rejected() {
    let listeners = listeners(2);
    let mut nodes = [node(&listeners, 1, 7, "secret")];
    nodes[0].poll_once();
    let mut echo = RawPeer(listeners[0].accept().unwrap().0);
    echo.read(&mut nodes, HELLO_LENGTH).unwrap();
    let hello = Hello { node: NodeId(1), cluster: 7, nonce: [1; 32], rules: 0 };
    echo.0.write_all(&hello.to_bytes()).unwrap();
    let proof = echo.read(&mut nodes, 32).unwrap();
    echo.0.write_all(&proof).unwrap();
    assert_eq!(echo.read(&mut nodes, 1), None);
    assert!(nodes[0].events.is_empty());
    assert_eq!(nodes[0].transport.rejection(NodeId(1)), Some(LinkRejection::OtherKey));
}

#[test]
fn a_peer_that_takes_nothing_is_given_up() {
    let listeners = listeners(1);
    let stream = RawPeer::dial(&listeners[0]).0;
    stream.set_nonblocking(true).unwrap();
    let (mut link, message) =
        (Link::new(stream, Channel::default(), Instant::now()), vec![1; MESSAGE_LENGTH_MAX]);
    let mut sent = 0;
    while !link.is_closed {
        link.send(&message, Instant::now());
        sent += message.len();
    }
    assert!((OUTBOX_BYTES_MAX..2 * OUTBOX_BYTES_MAX).contains(&sent), "{sent}");
}

#[test]
fn silence_ends_a_link() {
    let (listeners, mut nodes) = first_node_only();
    let mut silent = RawPeer::dial(&listeners[0]);
    silent.link(&mut nodes);
    until(&mut nodes, "a link", |nodes| nodes[0].events == [(2, OwnedEvent::Linked)]);
    let began = Instant::now();
    nodes[0].set_timeouts(true);
    until(&mut nodes, "its end", |nodes| nodes[0].events.contains(&(2, OwnedEvent::Ended)));
    assert!(began.elapsed() >= IDLE_TIMEOUT);
}

#[test]
fn a_node_with_nothing_to_say_is_not_silent() {
    assert!(2 * HEARTBEAT_INTERVAL < IDLE_TIMEOUT);
    let (_listeners, mut nodes) = linked(2, Encryption::Off);
    for _ in 0..3 {
        nodes[0].poll_once();
        // Each poll moves this time into the future, and only bytes from the peer bring it back.
        until(&mut nodes, "a heartbeat", |nodes| {
            let link = nodes[0].transport.peers[0].link.as_ref().unwrap();
            link.received_at <= Instant::now()
        });
    }
    assert_eq!(nodes[0].events, [(2, OwnedEvent::Linked)]);
}

#[test]
fn a_second_process_with_a_nodes_number_is_reported_and_links_when_the_first_has_ended() {
    let (listeners, mut nodes) = linked(2, Encryption::Off);
    nodes.push(node(&listeners, 1, 7, "secret"));
    until(&mut nodes, "both sides report it", |nodes| {
        nodes[0].transport.rejection(NodeId(2)) == Some(LinkRejection::DuplicateThere)
            && nodes[2].transport.rejection(NodeId(1)) == Some(LinkRejection::DuplicateHere)
    });
    nodes.remove(1);
    until(&mut nodes, "the other one has the link", |nodes| {
        nodes[0].transport.rejection(NodeId(2)).is_none()
            && nodes[0].events.last() == Some(&(2, OwnedEvent::Linked))
    });
}

#[test]
fn whoever_waits_can_be_woken() {
    let (_listeners, mut nodes) = first_node_only();
    nodes[0].poll_once();
    let (transport, began) = (&nodes[0].transport, Instant::now());
    let waker = transport.waker();
    std::thread::scope(|scope| {
        scope.spawn(move || waker.wake());
        transport.wait(LIMIT).unwrap();
    });
    assert!(began.elapsed() < LIMIT);
}

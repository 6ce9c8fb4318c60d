//! Tests of encrypted links, some of them through a proxy that records the traffic.

use super::*;

const TEXT: &[u8] = b"BUY 1 BTCUSDT for account alice";

/// Two nodes whose link goes through a proxy.
struct ProxiedPair {
    nodes: [Node; 2],
    proxy: TcpListener,
    target: SocketAddr,
    /// The connections to node 2 and to node 1.
    streams: Option<[TcpStream; 2]>,
    /// All that each of them has sent.
    recorded: [Vec<u8>; 2],
    /// Changes the last byte of the next chunk from node 2.
    flips_a_bit: bool,
}

impl ProxiedPair {
    fn link(policies: [Encryption; 2]) -> ProxiedPair {
        let (listeners, proxy) = (listeners(2), listeners(1).remove(0));
        proxy.set_nonblocking(true).unwrap();
        let nodes = [0, 1].map(|at| {
            let mut options = options(&listeners, at, 7, "secret");
            options.peers[0].1 = proxy.local_addr().unwrap().to_string();
            start(&listeners[at], TransportOptions { encryption: policies[at], ..options })
        });
        let (target, recorded) = (listeners[0].local_addr().unwrap(), Default::default());
        let mut pair =
            ProxiedPair { nodes, proxy, target, streams: None, recorded, flips_a_bit: false };
        pair.until("a link", |nodes| nodes.iter().all(is_linked));
        pair
    }

    #[track_caller]
    fn until(&mut self, what: &str, mut holds: impl FnMut(&mut [Node; 2]) -> bool) {
        let began = Instant::now();
        while !holds(&mut self.nodes) {
            assert!(began.elapsed() < LIMIT, "never: {what}");
            self.nodes.iter_mut().for_each(Node::poll_once);
            self.relay();
        }
    }

    fn relay(&mut self) {
        if let Ok((near, _)) = self.proxy.accept() {
            let streams = self.streams.insert([near, TcpStream::connect(self.target).unwrap()]);
            streams.iter().for_each(|stream| stream.set_nonblocking(true).unwrap());
        }
        let Some(streams) = &mut self.streams else { return };
        for from in [0, 1] {
            let mut chunk = [0; 4_096];
            let Ok(length @ 1..) = streams[from].read(&mut chunk) else { continue };
            self.recorded[from].extend(&chunk[..length]);
            chunk[length - 1] ^= u8::from(from == 0 && std::mem::take(&mut self.flips_a_bit));
            // A node that has closed its end dials again, or is dialled again.
            let _ = streams[1 - from].write_all(&chunk[..length]);
        }
    }

    /// Sends the text in both directions until both nodes have it.
    fn exchange(&mut self) {
        self.nodes.iter_mut().for_each(|node| node.events.clear());
        self.until("the text", |[first, second]| {
            first.transport.send(NodeId(2), TEXT);
            second.transport.send(NodeId(1), TEXT);
            [first, second].iter().all(|node| node.count(&OwnedEvent::Message(TEXT.to_vec())) > 0)
        });
    }
}

fn is_linked(node: &Node) -> bool {
    node.transport.peers[0].link.is_some()
}

#[test]
fn a_proxy_sees_plain_text_only_on_a_link_that_is_not_encrypted() {
    use Encryption::{Off, Preferred, Required};
    for (policies, is_encrypted) in [
        ([Off, Off], false),
        ([Preferred, Off], false),
        ([Off, Preferred], false),
        ([Preferred, Preferred], true),
        ([Required, Preferred], true),
        ([Required, Required], true),
    ] {
        let mut pair = ProxiedPair::link(policies);
        pair.until("the status of the link", |[first, second]| {
            let both =
                [first.transport.is_encrypted(NodeId(2)), second.transport.is_encrypted(NodeId(1))];
            both == [is_encrypted; 2]
        });
        pair.exchange();
        for recorded in &pair.recorded {
            let has_text = recorded.windows(TEXT.len()).any(|it| it == TEXT);
            assert_eq!(has_text, !is_encrypted, "{policies:?}");
        }
    }
}

#[test]
fn a_changed_bit_ends_the_link_and_a_new_one_is_made() {
    let mut pair = ProxiedPair::link([Encryption::Required; 2]);
    pair.flips_a_bit = true;
    pair.until("the end", |nodes| nodes[0].count(&OwnedEvent::Ended) > 0);
    assert_eq!(pair.nodes[0].messages(2), Vec::<Vec<u8>>::new());
    // The proxy does not pass on the end of a connection.
    pair.nodes[1].set_timeouts(true);
    pair.exchange();
}

#[test]
fn encrypted_messages_arrive_intact_and_in_order() {
    check_messages(Encryption::Required);
}

#[test]
fn both_nodes_report_that_only_one_of_them_encrypts() {
    use LinkRejection::{EncryptionOffHere, EncryptionOffThere};
    for strict in [0, 1] {
        let listeners = listeners(2);
        let mut nodes = [0, 1].map(|at| {
            let encryption = if at == strict { Encryption::Required } else { Encryption::Off };
            start(
                &listeners[at],
                TransportOptions { encryption, ..options(&listeners, at, 7, "secret") },
            )
        });
        until(&mut nodes, "both reasons", |nodes| {
            let reasons = [strict, 1 - strict].map(|at| nodes[at].transport.peers[0].rejection);
            reasons == [Some(EncryptionOffThere), Some(EncryptionOffHere)]
        });
        assert!(nodes.iter().all(|node| node.events.is_empty()));
    }
}

#[test]
fn stalled_tls_handshakes_keep_no_node_out_and_are_closed() {
    let listeners = listeners(2);
    let options = |at| TransportOptions {
        encryption: Encryption::Required,
        ..options(&listeners, at, 7, "secret")
    };
    let mut nodes = vec![start(&listeners[0], options(0))];
    let hello = Hello { node: NodeId(2), cluster: 7, nonce: [1; 32], rules: 0 };
    let hello = hello.with_encryption(Encryption::Required).to_bytes();
    let stall = |_| {
        let mut peer = RawPeer::dial(&listeners[0]);
        // The header of a TLS record whose body never comes.
        peer.0.write_all(&[&hello[..], &[0x16, 3, 1, 1, 0]].concat()).unwrap();
        peer.read(&mut nodes, HELLO_LENGTH).unwrap();
        peer
    };
    let stalled: Vec<RawPeer> = (0..2 * UNAUTHENTICATED_MAX).map(stall).collect();
    nodes.push(start(&listeners[1], options(1)));
    until(&mut nodes, "a link", |nodes| nodes[0].transport.is_encrypted(NodeId(2)));
    nodes[0].set_timeouts(true);
    for mut peer in stalled {
        assert_eq!(peer.read(&mut nodes, 1), None);
    }
}

#[test]
fn a_node_that_joins_through_one_that_requires_encryption_closes_its_plain_links() {
    let listeners = listeners(3);
    let node = |at: usize, cluster, encryption| {
        let options = options(&listeners, at, cluster, "secret");
        start(&listeners[at], TransportOptions { encryption, ..options })
    };
    let mut nodes = vec![node(1, 0, Encryption::Auto), node(2, 0, Encryption::Off)];
    until(&mut nodes, "a plain link", |nodes| nodes[0].count(&OwnedEvent::Linked) > 0);
    assert_eq!(nodes[0].transport.encryption(), Encryption::Preferred);
    nodes.push(node(0, 7, Encryption::Required));
    until(&mut nodes, "the rejection of the plain node", |nodes| {
        let transport = &nodes[0].transport;
        transport.is_encrypted(NodeId(1))
            && transport.rejection(NodeId(3)) == Some(LinkRejection::EncryptionOffThere)
    });
    assert_eq!(nodes[0].transport.encryption(), Encryption::Required);
}

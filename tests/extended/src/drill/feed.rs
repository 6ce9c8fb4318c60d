//! Tests of the drill's check of the ITCH feed, against feeds that are wrong on purpose.

use std::io;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use drill::testing::{Depth, Receiver, Verdict};
use itch::mold::{HEADER_BYTES, Header};
use itch::receiver::Addresses;
use itch::{Body, Message, Session, Stock, system_event};
use protocol::{Amount, Price, Side};
use test_support::TIMEOUT;

const SESSION: Session = Session(*b"SESSION001");

/// A session that ends with a bid of `shares` at 100.
fn messages(shares: u32) -> Vec<Message> {
    let stock = Stock::of("BTCUSDT", 1);
    let bodies = [
        Body::SystemEvent { code: system_event::START[0] },
        Body::Directory { stock, shares_per_base: 1, price_decimals: 0 },
        Body::Add { reference: 1, side: Side::Buy, shares, stock, price: 100 },
    ];
    bodies.map(|body| Message { locate: 1, time_ns: 0, body }).to_vec()
}

fn packet(messages: &[Message], first: u64) -> Vec<u8> {
    let messages = &messages[first as usize - 1..];
    let mut packet =
        Header { session: SESSION, first, count: messages.len() as u16 }.to_bytes().to_vec();
    messages.iter().for_each(|message| message.encode_block(&mut packet));
    packet
}

fn depth(shares: u32) -> Depth {
    let quantity = Amount::parse(&shares.to_string()).unwrap();
    [vec![(Price::parse("100").unwrap(), quantity)], Vec::new()]
}

/// Two multicast lines on the loopback interface, with a TTL of 0.
struct LoopbackLines {
    groups: [SocketAddrV4; 2],
    /// Its port is that of the groups, so no other test has them.
    socket: UdpSocket,
}

impl LoopbackLines {
    fn open() -> io::Result<LoopbackLines> {
        // Linux sends multicast on the interface of the bound address.
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
        socket.set_multicast_ttl_v4(0)?;
        let port = socket.local_addr()?.port();
        let groups = [1, 2].map(|line| SocketAddrV4::new(Ipv4Addr::new(239, 255, 78, line), port));
        itch::receiver::join(groups[0], Ipv4Addr::LOCALHOST)?;
        Ok(LoopbackLines { groups, socket })
    }
}

/// Two nodes, by the size of the bid that each part of them shows.
#[derive(Clone, Copy)]
struct Nodes {
    lines: [u32; 2],
    /// `None`: the server is silent.
    servers: [Option<u32>; 2],
    depths: [u32; 2],
}

impl Nodes {
    /// Sends the session again and again, and responds to requests.
    fn serve(&self, lines: &LoopbackLines, servers: &[UdpSocket], stop: &AtomicBool) {
        while !stop.load(Ordering::Acquire) {
            for (at, server) in servers.iter().enumerate() {
                let packet_of_line = packet(&messages(self.lines[at]), 1);
                lines.socket.send_to(&packet_of_line, lines.groups[at]).unwrap();
                let mut request = [0; HEADER_BYTES];
                if let (Ok((_, from)), Some(shares)) =
                    (server.recv_from(&mut request), self.servers[at])
                {
                    let first = Header::split(&request).unwrap().0.first;
                    server.send_to(&packet(&messages(shares), first), from).unwrap();
                }
            }
        }
    }

    fn check(self, lines: &LoopbackLines) -> Result<Verdict> {
        let servers = [(); 2].map(|()| UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap());
        servers.iter().for_each(|it| it.set_read_timeout(Some(Duration::from_millis(2))).unwrap());
        let requests = servers.iter().map(|it| it.local_addr().unwrap()).collect();
        let (groups, interface) = (lines.groups.to_vec(), Ipv4Addr::LOCALHOST);
        let addresses = Addresses { groups, interface, requests, snapshots: Vec::new() };
        // A wait that cannot succeed need not be long.
        let timeout = |succeeds: bool| if succeeds { TIMEOUT } else { Duration::ZERO };
        let run = || {
            let mut receiver = Receiver::start(addresses)?;
            receiver.wait_for_position(TIMEOUT, &mut || Ok(()))?;
            // The lines take turns, so eight copies of three messages include some of each.
            let began = Instant::now();
            while receiver.copies() < 8 {
                assert!(began.elapsed() < TIMEOUT, "no copies arrive");
                thread::yield_now();
            }
            receiver.compare_retransmissions(timeout(!self.servers.contains(&None)))?;
            let depth_of = |node: usize| Ok(depth(self.depths[node - 1]));
            let is_equal = self.depths == [5, 5] && self.lines == [5, 5];
            receiver.finish("BTCUSDT", 2, &depth_of, 0, timeout(is_equal))
        };
        let stop = AtomicBool::new(false);
        thread::scope(|scope| {
            scope.spawn(|| self.serve(lines, &servers, &stop));
            let verdict = run();
            stop.store(true, Ordering::Release);
            verdict
        })
    }
}

#[test]
fn the_check_fails_when_a_line_a_server_or_a_depth_is_wrong() {
    let right = Nodes { lines: [5, 5], servers: [Some(5), Some(5)], depths: [5, 5] };
    for (nodes, expected) in [
        (right, None),
        (Nodes { lines: [5, 6], ..right }, Some("differs from an earlier copy")),
        (Nodes { servers: [Some(5), Some(6)], ..right }, Some("differs from an earlier copy")),
        (Nodes { servers: [None, Some(5)], ..right }, Some("does not retransmit")),
        (
            Nodes { depths: [5, 6], ..right },
            Some("node 2: bid 1 is 5.00000000 at 100.00000000 in the book, and 6."),
        ),
    ] {
        let lines = match LoopbackLines::open() {
            Ok(lines) => lines,
            Err(error) => return test_support::skip("multicast", &error.to_string()),
        };
        let verdict = nodes.check(&lines).unwrap();
        match expected {
            None => assert!(matches!(verdict, Verdict::Passed(_)), "{verdict:?}"),
            Some(text) => {
                assert!(verdict.failures().iter().any(|it| it.contains(text)), "{verdict:?}")
            }
        }
    }
}

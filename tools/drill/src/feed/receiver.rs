//! The drill's ITCH receiver, and the comparison of what it got with what each node has.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::text::count;
use itch::mold::{Header, PACKET_BYTES_MAX};
use itch::receiver::{Addresses, Delivery, Listener, join};
use parking_lot::{Mutex, MutexGuard};
use protocol::Side;

use super::market::{Depth, LEVELS_MAX};
use super::record::Record;
use crate::cluster::{InterruptCheck, wait_until};
use crate::verdict::Verdict;
use crate::worker::Worker;

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The share of each line's packets that the receiver drops, so that it needs retransmissions during faults.
const LOSS_PERCENT: u8 = 10;
/// The packets that are compared from one line before the receiver has its turn again.
const PACKETS_PER_TURN: usize = 256;
/// This many messages of any type fit into one packet.
const MESSAGES_PER_REQUEST: u64 = 25;
/// The requests to each node after a fault. They stay below the default of `itch.requests_per_second`.
const REQUESTS_MAX: usize = 400;
const REQUEST_TIMEOUT: Duration = Duration::from_millis(100);
/// The interval between requests for a node's depth. It keeps them within the rate limit.
const DEPTH_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, Default)]
pub(super) struct SharedRecord(Arc<Mutex<Record>>);

impl SharedRecord {
    pub(super) fn lock(&self) -> MutexGuard<'_, Record> {
        self.0.lock()
    }
}

/// Receives the ITCH feed on a thread of its own, and notes each violation.
pub struct Receiver {
    record: SharedRecord,
    servers: Vec<SocketAddr>,
    /// The number of the newest message that the servers were asked for.
    compared_to: u64,
    thread: Worker<Sockets>,
}

impl Receiver {
    pub fn start(addresses: Addresses) -> Result<Receiver> {
        let (record, servers) = (SharedRecord::default(), addresses.requests.clone());
        let mut sockets =
            Sockets::open(addresses, record.clone()).context("cannot join the ITCH feed")?;
        let thread = Worker::spawn("itch receiver", move |stop| {
            while !stop.load(Ordering::Acquire) && !sockets.has_failed {
                sockets.poll();
            }
            sockets
        })?;
        Ok(Receiver { record, servers, compared_to: 0, thread })
    }

    /// Waits until the receiver has a snapshot or a first message.
    pub fn wait_for_position(
        &self,
        timeout: Duration,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<()> {
        let is_over = || Ok(self.record.lock().position.is_some() || self.thread.is_finished());
        ensure!(
            wait_until(timeout, interrupt_check, is_over)?,
            "no packet or no snapshot of the ITCH feed has arrived: check its addresses and interface"
        );
        Ok(())
    }

    /// The number of messages that were compared with an earlier copy.
    pub fn copies(&self) -> u64 {
        self.record.lock().copies
    }

    /// Requests the recent messages from each node, and compares them with those that were received. A node
    /// must have the newest one. After a restart it may lack older ones.
    pub fn compare_retransmissions(&mut self, timeout: Duration) -> Result<()> {
        let mut oldest_end = u64::MAX;
        for &server in &self.servers {
            // Each further wait would take the whole timeout, and the verdict is known.
            if !self.record.lock().violations.is_empty() {
                return Ok(());
            }
            let server = Server::connect(server, &self.record)?;
            let Some(Header { session, first: newest, .. }) = server.request_newest(timeout) else {
                let text = format!("{} does not retransmit the newest message", server.name);
                self.record.lock().add_violation(text);
                return Ok(());
            };
            let oldest = if self.compared_to <= newest { self.compared_to + 1 } else { 1 };
            let starts = (oldest..newest).step_by(MESSAGES_PER_REQUEST as usize);
            for first in starts.collect::<Vec<_>>().into_iter().rev().take(REQUESTS_MAX) {
                if !server.request(Header { session, first, count: MESSAGES_PER_REQUEST as u16 }) {
                    break;
                }
            }
            oldest_end = oldest_end.min(newest);
        }
        self.compared_to = oldest_end;
        Ok(())
    }

    /// Compares the receiver's book with the depth of each node, and returns the verdict of the whole check.
    pub fn finish(
        self,
        symbol: &str,
        nodes: usize,
        depth_of: &dyn Fn(usize) -> Result<Depth>,
        elections: u64,
        timeout: Duration,
    ) -> Result<Verdict> {
        let Receiver { record, thread, .. } = self;
        thread.stop();
        let mut sockets = thread.join().context("the ITCH receiver panicked")?;
        let deadline = Instant::now() + timeout;
        for node in 1..=nodes {
            if let Some(difference) =
                sockets.wait_for_depth(symbol, &|| depth_of(node), deadline)?
            {
                let text = format!("the book differs from the depth of node {node}: {difference}");
                record.lock().add_violation(text);
            }
        }
        let levels: usize = sockets.depth(symbol).iter().map(Vec::len).sum();
        let recovered = sockets.listener.counts().recovered_messages;
        let Record { delivered, copies, violations, .. } = std::mem::take(&mut *record.lock());
        Ok(match violations.is_empty() {
            false => Verdict::Failed(violations),
            true if delivered == 0 || copies == 0 || levels == 0 => Verdict::LeftOut(
                "there were no messages or no resting orders to compare".to_owned(),
            ),
            true => Verdict::Passed(format!(
                "{delivered} messages without a gap or a duplicate across {}, {recovered} \
                 of them retransmitted; {copies} copies had the same bytes; the book of {levels} levels \
                 equals the depth of every node",
                count(elections as usize, "election")
            )),
        })
    }
}

struct Sockets {
    listener: Listener,
    /// A second socket for each line: the listener drops copies without comparing them.
    lines: Vec<UdpSocket>,
    record: SharedRecord,
    has_failed: bool,
}

impl Sockets {
    fn open(addresses: Addresses, record: SharedRecord) -> std::io::Result<Sockets> {
        let lines = addresses.groups.iter().map(|group| join(*group, addresses.interface));
        let lines = lines.collect::<Result<_, _>>()?;
        let mut listener = Listener::open(addresses)?;
        listener.simulate_loss(LOSS_PERCENT, 1);
        Ok(Sockets { listener, lines, record, has_failed: false })
    }

    fn poll(&mut self) {
        let record = &self.record;
        let polled = self.listener.poll(POLL_INTERVAL, &mut |delivery| match delivery {
            Delivery::Snapshot { session, next } => record.lock().note_snapshot(session, next),
            Delivery::Message { session, number, bytes, .. } => {
                record.lock().note_delivery(session, number, bytes);
            }
            // That node is down. The listener tries the next one.
            Delivery::SnapshotFailed { .. } => {}
        });
        if let Err(error) = polled {
            record.lock().add_violation(format!("the receiver has stopped: {error}"));
            self.has_failed = true;
        }
        let mut buffer = [0; PACKET_BYTES_MAX];
        for (socket, name) in self.lines.iter().zip(["line A", "line B"]) {
            for _ in 0..PACKETS_PER_TURN {
                let Ok(length) = socket.recv(&mut buffer) else { break };
                record.lock().note_packet(&buffer[..length], name);
            }
        }
    }

    fn depth(&self, symbol: &str) -> Depth {
        let book = self.listener.book();
        let Some(locate) = book.locate(symbol) else { return Depth::default() };
        [Side::Buy, Side::Sell].map(|side| book.levels(locate, side).take(LEVELS_MAX).collect())
    }

    /// Receives until the book equals a node's depth. Returns the difference if that never happens.
    fn wait_for_depth(
        &mut self,
        symbol: &str,
        fetch: &dyn Fn() -> Result<Depth>,
        deadline: Instant,
    ) -> Result<Option<String>> {
        loop {
            let (depth, fetched_at) = (fetch(), Instant::now());
            let is_equal = |own: Depth| depth.as_ref().is_ok_and(|it| *it == own);
            while !is_equal(self.depth(symbol))
                && fetched_at.elapsed() < DEPTH_INTERVAL
                && !self.has_failed
            {
                self.poll();
            }
            if is_equal(self.depth(symbol)) || self.has_failed || Instant::now() >= deadline {
                return Ok(difference(&self.depth(symbol), &depth?));
            }
        }
    }
}

/// Describes the first level that differs.
fn difference(book: &Depth, depth: &Depth) -> Option<String> {
    book.iter().zip(depth).zip(["bid", "ask"]).find_map(|((book, depth), side)| {
        let at = (0..book.len().max(depth.len())).find(|at| book.get(*at) != depth.get(*at))?;
        let [book, depth] = [book, depth].map(|levels| {
            let level = levels.get(at);
            level.map_or("nothing".to_owned(), |(price, quantity)| format!("{quantity} at {price}"))
        });
        Some(format!("{side} {} is {book} in the book, and {depth} in the depth", at + 1))
    })
}

/// A client of one node's retransmission server.
struct Server<'a> {
    socket: UdpSocket,
    name: String,
    record: &'a SharedRecord,
}

impl<'a> Server<'a> {
    fn connect(address: SocketAddr, record: &'a SharedRecord) -> Result<Server<'a>> {
        let socket = match address {
            _ if address.ip().is_loopback() => UdpSocket::bind((address.ip(), 0)),
            SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)),
            SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)),
        }?;
        socket.connect(address).with_context(|| format!("cannot reach {address}"))?;
        socket.set_read_timeout(Some(REQUEST_TIMEOUT))?;
        Ok(Server { socket, name: format!("the server at {address}"), record })
    }

    /// Requests the last delivered message until the server has it, and returns that request.
    fn request_newest(&self, timeout: Duration) -> Option<Header> {
        let (began, mut request) = (Instant::now(), None::<Header>);
        loop {
            let (session, next) = self.record.lock().position?;
            // A follower is always a little behind, so the number must not move on with the feed.
            let newest = Header { session, first: next.saturating_sub(1).max(1), count: 1 };
            let newest =
                *request.insert(request.filter(|it| it.session == session).unwrap_or(newest));
            if self.request(newest) {
                return Some(newest);
            }
            if began.elapsed() >= timeout {
                return None;
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Returns whether the response has come. Late responses to earlier requests are compared too.
    fn request(&self, request: Header) -> bool {
        let mut buffer = [0; PACKET_BYTES_MAX];
        let mut received =
            self.socket.send(&request.to_bytes()).and_then(|_| self.socket.recv(&mut buffer));
        while let Ok(length) = received {
            self.record.lock().note_packet(&buffer[..length], &self.name);
            let is_response =
                |(it, _): (Header, _)| (it.session, it.first) == (request.session, request.first);
            if Header::split(&buffer[..length]).is_some_and(is_response) {
                return true;
            }
            received = self.socket.recv(&mut buffer);
        }
        false
    }
}

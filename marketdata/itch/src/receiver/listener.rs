//! The sockets of a receiver.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::time::{Duration, Instant};

use protocol::random::Random;
use rustix::event::{PollFd, PollFlags, Timespec};
use socket2::{Domain, Socket, Type};

use super::sequencer::{Need, Sequencer};
use super::snapshot::fetch_snapshot;
use crate::book::Book;
use crate::message::Message;
use crate::mold::Session;

/// The receive buffer that is asked for. The system may grant less (`net.core.rmem_max`).
const RECEIVE_BUFFER_BYTES: usize = 8 << 20;
/// The packets that are read from one socket before the next one has its turn.
const PACKETS_PER_TURN: usize = 64;
/// The pause after no snapshot could be loaded.
const SNAPSHOT_RETRY: Duration = Duration::from_millis(500);

/// The addresses of a feed. In a cluster, list the servers of all nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Addresses {
    /// Lines A and B, or one of them.
    pub groups: Vec<SocketAddrV4>,
    /// The address of the local interface on which the groups are joined.
    pub interface: Ipv4Addr,
    pub requests: Vec<SocketAddr>,
    /// Without any, the receiver requests a session from its first message on.
    pub snapshots: Vec<SocketAddr>,
}

/// The results of [`Listener::poll`].
#[derive(Debug)]
pub enum Delivery<'a> {
    /// A snapshot has replaced the book. The next message has the number `next`.
    Snapshot { session: Session, next: u64 },
    /// The next message, which has not been applied to `book` yet.
    Message { session: Session, number: u64, bytes: &'a [u8], message: Message, book: &'a Book },
    /// A snapshot could not be loaded. The receiver tries again.
    SnapshotFailed { server: SocketAddr, error: io::Error },
}

/// The totals of a receiver.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// Packets of the lines, without those that were dropped on purpose.
    pub packets: u64,
    pub malformed_packets: u64,
    pub messages: u64,
    /// The part of `messages` that arrived only after a request.
    pub recovered_messages: u64,
    pub requests: u64,
    pub snapshots: u64,
}

/// Opens a non-blocking socket that receives one multicast group. Several programs can do that at once.
pub fn join(group: SocketAddrV4, interface: Ipv4Addr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
    socket.set_nonblocking(true)?;
    socket.set_reuse_address(true)?;
    // Linux reduces a size above its limit, and macOS rejects it.
    let mut size = RECEIVE_BUFFER_BYTES;
    while size > 0 && socket.set_recv_buffer_size(size).is_err() {
        size /= 2;
    }
    // Bound to the group's address, it gets no packets of other groups with the same port.
    rustix::net::bind(&socket, &group)?;
    let socket = UdpSocket::from(socket);
    socket.join_multicast_v4(group.ip(), &interface)?;
    Ok(socket)
}

/// A receiver with its sockets and its book.
#[derive(Debug)]
pub struct Listener {
    addresses: Addresses,
    /// One for each line, and then one that is connected to each retransmission server.
    sockets: Vec<UdpSocket>,
    /// The retransmission server that is asked next.
    server: usize,
    snapshot_at: Duration,
    loss: Option<(Random, u64)>,
    sequencer: Sequencer,
    book: Book,
    counts: Counts,
    began: Instant,
    buffer: Vec<u8>,
}

impl Listener {
    pub fn open(addresses: Addresses) -> io::Result<Listener> {
        let lines = addresses.groups.iter().map(|group| join(*group, addresses.interface));
        let servers = addresses.requests.iter().map(|server| {
            let any = if server.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
            let socket = if server.ip().is_loopback() {
                UdpSocket::bind((server.ip(), 0))
            } else {
                UdpSocket::bind(any)
            }?;
            socket.connect(server)?;
            socket.set_nonblocking(true).map(|()| socket)
        });
        Ok(Listener {
            sockets: lines.chain(servers).collect::<io::Result<_>>()?,
            addresses,
            server: 0,
            snapshot_at: Duration::ZERO,
            loss: None,
            sequencer: Sequencer::default(),
            book: Book::default(),
            counts: Counts::default(),
            began: Instant::now(),
            buffer: vec![0; 1 << 16],
        })
    }

    /// Drops this share of the lines' packets, to try the recovery.
    pub fn simulate_loss(&mut self, percent: u8, seed: u64) {
        self.loss = Some((Random::new(seed), percent.into()));
    }

    pub fn book(&self) -> &Book {
        &self.book
    }

    pub fn counts(&self) -> Counts {
        self.counts
    }

    /// The session and the number of the next message. `None` before the first snapshot.
    pub fn position(&self) -> Option<(Session, u64)> {
        self.sequencer.position()
    }

    /// Whether the book is known to lack messages.
    pub fn is_behind(&self) -> bool {
        self.sequencer.has_gap()
    }

    /// Waits for packets for at most `timeout`, and delivers what is in order. Loading a snapshot takes longer.
    ///
    /// Errors: a socket fails, or a message contradicts the book.
    pub fn poll(
        &mut self,
        timeout: Duration,
        deliver: &mut dyn FnMut(Delivery<'_>),
    ) -> io::Result<()> {
        let timeout =
            self.sequencer.timeout(self.began.elapsed()).map_or(timeout, |it| it.min(timeout));
        let mut waiting: Vec<_> =
            self.sockets.iter().map(|it| PollFd::new(it, PollFlags::IN)).collect();
        match rustix::event::poll(&mut waiting, Timespec::try_from(timeout).ok().as_ref()) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
        let ready: Vec<_> =
            (0..waiting.len()).filter(|at| !waiting[*at].revents().is_empty()).collect();
        ready.into_iter().try_for_each(|socket| self.read(socket, deliver))?;
        match self.sequencer.poll(self.began.elapsed()) {
            Some(Need::Request { request, is_repeated }) => {
                let servers = &self.sockets[self.addresses.groups.len()..];
                self.server = (self.server + usize::from(is_repeated)) % servers.len().max(1);
                // A server that is down may cause an error. The request is repeated anyway.
                let is_sent =
                    servers.get(self.server).is_some_and(|it| it.send(&request.to_bytes()).is_ok());
                self.counts.requests += u64::from(is_sent);
            }
            Some(Need::Snapshot(session)) => self.load_snapshot(session, deliver),
            None => {}
        }
        Ok(())
    }

    fn read(&mut self, socket: usize, deliver: &mut dyn FnMut(Delivery<'_>)) -> io::Result<()> {
        let is_line = socket < self.addresses.groups.len();
        for _ in 0..PACKETS_PER_TURN {
            let length = match self.sockets[socket].recv(&mut self.buffer) {
                Ok(length) => length,
                Err(error) if is_line && error.kind() != io::ErrorKind::WouldBlock => {
                    return Err(error);
                }
                Err(_) => break,
            };
            if is_line
                && self.loss.as_mut().is_some_and(|(random, percent)| random.chance(*percent, 100))
            {
                continue;
            }
            let (book, counts, mut failure) = (&mut self.book, &mut self.counts, None);
            let mut apply = |session, number, bytes: &[u8]| {
                if failure.is_some() {
                    return;
                }
                let applied =
                    Message::decode(bytes).map_err(io::Error::other).and_then(|message| {
                        deliver(Delivery::Message { session, number, bytes, message, book });
                        book.apply(&message).map_err(io::Error::other)
                    });
                failure = applied
                    .err()
                    .map(|error| io::Error::other(format!("message {number}: {error}")));
                counts.messages += 1;
                counts.recovered_messages += u64::from(!is_line);
            };
            let handled = self.sequencer.handle_packet(
                &self.buffer[..length],
                self.began.elapsed(),
                &mut apply,
            );
            counts.packets += u64::from(is_line);
            counts.malformed_packets += u64::from(handled.is_err());
            failure.map_or(Ok(()), Err)?;
        }
        Ok(())
    }

    fn load_snapshot(&mut self, session: Session, deliver: &mut dyn FnMut(Delivery<'_>)) {
        if self.addresses.snapshots.is_empty() {
            return self.sequencer.start_at(session, 1, self.began.elapsed());
        }
        if self.began.elapsed() < self.snapshot_at {
            return;
        }
        for &server in &self.addresses.snapshots {
            match fetch_snapshot(server, Some(session)) {
                Ok(snapshot) => {
                    self.sequencer.start_at(snapshot.session, snapshot.next, self.began.elapsed());
                    self.book = snapshot.book;
                    self.counts.snapshots += 1;
                    return deliver(Delivery::Snapshot {
                        session: snapshot.session,
                        next: snapshot.next,
                    });
                }
                Err(error) => deliver(Delivery::SnapshotFailed { server, error }),
            }
        }
        self.snapshot_at = self.began.elapsed() + SNAPSHOT_RETRY;
    }
}

//! TCP links between the nodes of a cluster. This is the only module with sockets, and it does not interpret
//! messages.
//!
//! ```text
//! loop {
//!     wait(time)                       until data arrives, another thread wakes it, or the time is over
//!     receive(|peer, event| …)         links that came up or closed, and messages in order
//!     …
//!     send(peer, message)              sent at once, or as soon as the peer accepts it
//! }
//! ```
//!
//! - There is one link for each pair of nodes; the one with the higher number dials. Nothing blocks,
//!   so the thread of [`crate::Cluster`] drives it; it does so at least every 10 ms.
//! - Messages sent over a link that closes may be lost. On one link, messages keep their order.
//! - A link on which nothing is received for a second is closed and made again. Both ends send heartbeats
//!   while they are idle.
//! - A working link is never replaced, so a second process with the number of a node cannot take its place.
//! - Links are authenticated. They are encrypted if neither node has [`Encryption::Off`].

use std::cell::Cell;
use std::collections::VecDeque;
use std::io::{self, ErrorKind, IoSlice, PipeReader, PipeWriter, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::time::{Duration, Instant};

use protocol::rules::RULES_PREVIOUS_RELEASE;
use ring::rand::{SecureRandom, SystemRandom};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::net::connect;
use socket2::{Domain, Socket, Type};

use crate::NodeId;
use crate::codec::MESSAGE_LENGTH_MAX;
use crate::encryption::{Channel, Encryption, TlsConfig};
use crate::handshake::{Handshake, Hello, LinkKey, LinkRejection, Side};
use crate::resolver::{Lookup, Resolver};

/// The header before each message. A length of 0 is a heartbeat.
///
/// ```text
///   0        4        8
///   | length | crc32c | message …       the checksum covers the length, too
/// ```
const HEADER_LENGTH: usize = 8;
/// The most bytes buffered for a slow peer. More than this closes the link.
const OUTBOX_BYTES_MAX: usize = 64 << 20;
/// The most bytes read from one link per poll, so that no link starves the others.
const POLL_BYTES_MAX: usize = 4 << 20;
const CHUNK_BYTES: usize = 256 << 10;
/// The most accepted connections that are not authenticated yet. One more closes the oldest, so that stalled
/// handshakes keep no node out.
const UNAUTHENTICATED_MAX: usize = 8;
/// The time limit for authenticating a new link, which takes three round trips, and one more with TLS.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(2);
const HANDSHAKE_TIMEOUT_WITH_TLS: Duration = Duration::from_secs(3);
/// The most bytes read per poll from a connection that is not authenticated yet.
const HANDSHAKE_CHUNK_BYTES: usize = 4 << 10;
const REDIAL_DELAY: Duration = Duration::from_millis(50);
/// The redial delay when each attempt needs a DNS lookup.
const REDIAL_DELAY_WITH_DNS: Duration = Duration::from_millis(250);
/// The redial delay after a rejection, which lasts until an operator acts.
const REDIAL_DELAY_AFTER_REJECTION: Duration = Duration::from_millis(500);
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);
const IDLE_TIMEOUT: Duration = Duration::from_secs(1);

/// The only message of a link that is closed because another process has that node's link.
const NUMBER_TAKEN: u8 = 255;
/// A conflict about a node's number is over when it has not been seen for this long.
const CONFLICT_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, Clone)]
pub struct TransportOptions {
    pub node: NodeId,
    /// 0 while this node belongs to no cluster: it adopts the id of the first node that it meets.
    pub cluster: u128,
    /// The other nodes, and the `HOST:PORT` at which each listens.
    pub peers: Vec<(NodeId, String)>,
    pub key: LinkKey,
    pub encryption: Encryption,
}

/// An event on the link to another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkEvent<'a> {
    /// The link is up and authenticated.
    Linked,
    Message(&'a [u8]),
    /// The link has closed. This is reported at once when the other process exits.
    Ended,
}

/// Ends [`Transport::wait`], from any thread.
#[derive(Debug, Clone)]
pub struct TransportWaker(Arc<WakePipe>);

#[derive(Debug)]
struct WakePipe {
    reader: PipeReader,
    writer: PipeWriter,
}

impl TransportWaker {
    pub fn wake(&self) {
        // A full pipe already has a wake-up pending.
        let _ = rustix::io::write(&self.0.writer, &[1]);
    }
}

pub struct Transport {
    options: TransportOptions,
    listener: TcpListener,
    waker: TransportWaker,
    peers: Vec<Peer>,
    pending_links: Vec<PendingLink>,
    tls: TlsConfig,
    random: SystemRandom,
    chunk: Vec<u8>,
    rules: u32,
    /// The last wait found no new connection, and no wake-up. Each saves a system call in the next `receive`.
    is_listener_idle: Cell<bool>,
    is_waker_idle: Cell<bool>,
}

struct Peer {
    node: NodeId,
    resolver: Resolver,
    link: Option<Link>,
    dial_at: Instant,
    rejection: Option<LinkRejection>,
    /// When a conflict about the number of the dialing node was first and last seen.
    conflict: Option<(Instant, Instant)>,
}

impl Transport {
    /// Creates this node's transport on a socket that is already listening.
    pub fn new(listener: TcpListener, options: TransportOptions) -> io::Result<Transport> {
        let is_other = |(node, _): &(NodeId, String)| *node != options.node;
        assert!(options.peers.iter().all(is_other), "a node has no link to itself");
        listener.set_nonblocking(true)?;
        let (reader, writer) = io::pipe()?;
        rustix::io::ioctl_fionbio(&reader, true)?;
        rustix::io::ioctl_fionbio(&writer, true)?;
        let peer = |(node, name): &(NodeId, String)| Peer {
            node: *node,
            resolver: Resolver::new(name),
            link: None,
            dial_at: Instant::now(),
            rejection: None,
            conflict: None,
        };
        Ok(Transport {
            peers: options.peers.iter().map(peer).collect(),
            options,
            listener,
            waker: TransportWaker(Arc::new(WakePipe { reader, writer })),
            pending_links: Vec::new(),
            tls: TlsConfig::generate()?,
            random: SystemRandom::new(),
            chunk: vec![0; CHUNK_BYTES],
            rules: 0,
            is_listener_idle: Cell::new(false),
            is_waker_idle: Cell::new(false),
        })
    }

    /// Sets the version of the rules of the log. Builds that do not know its records get no new link.
    pub fn set_rules(&mut self, rules: u32) {
        self.rules = rules;
    }

    pub fn waker(&self) -> TransportWaker {
        self.waker.clone()
    }

    /// The cluster that this node belongs to; 0 until it has met a node that knows its cluster.
    pub fn cluster(&self) -> u128 {
        self.options.cluster
    }

    /// The policy for new links.
    pub fn encryption(&self) -> Encryption {
        match self.options.encryption {
            Encryption::Auto => Encryption::Preferred,
            policy => policy,
        }
    }

    /// Changes the policy, and closes the links that it does not allow.
    pub fn set_encryption(&mut self, policy: Encryption) {
        self.options.encryption = policy;
        if policy == Encryption::Required {
            for link in self.peers.iter_mut().filter_map(|peer| peer.link.as_mut()) {
                link.is_closed |= !link.channel.is_encrypted();
            }
        }
    }

    /// Why there is no link to that node, as far as it can be known.
    pub fn rejection(&self, node: NodeId) -> Option<LinkRejection> {
        let peer = self.peers.iter().find(|peer| peer.node == node)?;
        // A shorter conflict may be with a dead link of the same process.
        let is_lasting = |(first, last): (Instant, Instant)| {
            last - first > IDLE_TIMEOUT && last.elapsed() < CONFLICT_TIMEOUT
        };
        match peer.conflict.is_some_and(is_lasting) {
            true if node > self.options.node => Some(LinkRejection::DuplicateThere),
            true => Some(LinkRejection::DuplicateHere),
            false => peer.rejection,
        }
    }

    /// Whether the link to that node is up and encrypted.
    pub fn is_encrypted(&self, node: NodeId) -> bool {
        let peer = self.peers.iter().find(|peer| peer.node == node);
        peer.and_then(|peer| peer.link.as_ref()).is_some_and(|link| link.channel.is_encrypted())
    }

    /// Waits until a socket is ready, another thread wakes it, or the time is over.
    pub fn wait(&self, time: Duration) -> io::Result<()> {
        let links = || self.peers.iter().filter_map(|peer| peer.link.as_ref());
        if links().any(|link| link.is_closed) {
            return Ok(());
        }
        let mut sources = vec![
            PollFd::new(&self.listener, PollFlags::IN),
            PollFd::from_borrowed_fd(self.waker.0.reader.as_fd(), PollFlags::IN),
        ];
        let events =
            |has_output| if has_output { PollFlags::IN | PollFlags::OUT } else { PollFlags::IN };
        for link in links() {
            sources.push(PollFd::new(&link.stream, events(!link.channel.output.is_empty())));
        }
        for pending in &self.pending_links {
            sources.push(PollFd::new(&pending.stream, events(pending.handshake.has_output())));
        }
        let time = Timespec {
            tv_sec: i64::try_from(time.as_secs()).unwrap_or(i64::MAX),
            tv_nsec: time.subsec_nanos().into(),
        };
        match poll(&mut sources, Some(&time)) {
            Ok(_) => {
                self.is_listener_idle.set(sources[0].revents().is_empty());
                self.is_waker_idle.set(sources[1].revents().is_empty());
                Ok(())
            }
            Err(Errno::INTR) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Passes all new link events to `take`, and stops at its first error.
    pub fn receive<E>(
        &mut self,
        mut take: impl FnMut(NodeId, LinkEvent<'_>) -> Result<(), E>,
    ) -> Result<(), E> {
        let now = Instant::now();
        if !self.is_waker_idle.take() {
            // The number of wake-ups does not matter.
            let _ = rustix::io::read(&self.waker.0.reader, &mut [0; 1_024]);
        }
        for peer in &mut self.peers {
            peer.receive(now, &mut self.chunk, &mut take)?;
        }
        if !self.is_listener_idle.take() {
            self.accept(now);
        }
        self.dial(now);
        for mut pending in std::mem::take(&mut self.pending_links) {
            match pending.advance(&self.options, now) {
                HandshakeProgress::Pending => self.pending_links.push(pending),
                HandshakeProgress::Authenticated(theirs) => {
                    self.install_link(pending, &theirs, now, &mut take)?
                }
                HandshakeProgress::Failed(rejection) => self.give_up(&pending, rejection, now),
            }
        }
        let pending_max = UNAUTHENTICATED_MAX + self.peers.len();
        assert!(self.pending_links.len() <= pending_max, "more links begin than there may be");
        Ok(())
    }

    /// Sends a message of at most [`crate::cluster::MESSAGE_LENGTH_MAX`] bytes; without a link it is lost.
    pub fn send(&mut self, to: NodeId, message: &[u8]) {
        assert!(message.len() <= MESSAGE_LENGTH_MAX, "a message that nobody would read");
        let peer = self.peers.iter_mut().find(|peer| peer.node == to);
        if let Some(link) = peer.and_then(|peer| peer.link.as_mut()) {
            link.send(message, Instant::now());
        }
    }

    fn accept(&mut self, now: Instant) {
        for _ in 0..UNAUTHENTICATED_MAX {
            // A failure affects one link or is temporary: both sides retry.
            let Ok((stream, _)) = self.listener.accept() else { return };
            let is_incoming = |pending: &PendingLink| pending.dialled.is_none();
            if self.pending_links.iter().filter(|it| is_incoming(it)).count() >= UNAUTHENTICATED_MAX
                && let Some(oldest) = self.pending_links.iter().position(is_incoming)
            {
                self.pending_links.remove(oldest);
            }
            self.greet(stream, None, now);
        }
    }

    fn dial(&mut self, now: Instant) {
        for at in 0..self.peers.len() {
            let Some(peer) = self.peers.get_mut(at) else { break };
            let node = peer.node;
            let is_due = node < self.options.node && peer.link.is_none() && now >= peer.dial_at;
            if !is_due || self.pending_links.iter().any(|pending| pending.dialled == Some(node)) {
                continue;
            }
            let address = match peer.resolver.poll() {
                Lookup::Pending => continue,
                Lookup::Found(address) => address,
                Lookup::Unknown => {
                    peer.rejection = Some(LinkRejection::UnknownName);
                    peer.dial_at = now + REDIAL_DELAY_AFTER_REJECTION;
                    continue;
                }
            };
            peer.rejection.take_if(|rejection| *rejection == LinkRejection::UnknownName);
            peer.dial_at =
                now + if peer.resolver.is_name() { REDIAL_DELAY_WITH_DNS } else { REDIAL_DELAY };
            if let Ok(stream) = begin_to_connect(&address) {
                self.greet(stream, Some(node), now);
            }
        }
    }

    fn greet(&mut self, stream: TcpStream, dialled: Option<NodeId>, now: Instant) {
        let TransportOptions { node, cluster, ref key, .. } = self.options;
        let mut nonce = [0; 32];
        let is_ready = self.random.fill(&mut nonce).is_ok()
            && stream.set_nonblocking(true).is_ok()
            && stream.set_nodelay(true).is_ok();
        if is_ready {
            let side = if dialled.is_some() { Side::Dials } else { Side::Accepts };
            // Even with an older log, releases before the previous one must not get a link.
            let rules = self.rules.max(RULES_PREVIOUS_RELEASE);
            let hello = Hello { node, cluster, nonce, rules };
            let hello = hello.with_encryption(self.encryption());
            let handshake = Handshake::new(side, key.clone(), self.tls.clone(), hello);
            self.pending_links.push(PendingLink { stream, dialled, since: now, handshake });
        }
    }

    /// Installs an authenticated link, unless that node has one.
    fn install_link<E>(
        &mut self,
        pending: PendingLink,
        theirs: &Hello,
        now: Instant,
        take: &mut impl FnMut(NodeId, LinkEvent<'_>) -> Result<(), E>,
    ) -> Result<(), E> {
        assert_ne!(theirs.node, self.options.node, "a node has no link to itself");
        if self.options.cluster == 0 && theirs.cluster != 0 {
            self.join_cluster_of(theirs);
        }
        // Its handshake may have begun before this node required encryption.
        if self.encryption() == Encryption::Required && !pending.handshake.is_encrypted() {
            return Ok(());
        }
        let is_ours = theirs.cluster == self.options.cluster || theirs.cluster == 0;
        let peer = self.peers.iter_mut().find(|peer| peer.node == theirs.node);
        let Some(peer) = peer.filter(|_| is_ours) else { return Ok(()) };
        let mut link = Link::new(pending.stream, pending.handshake.into_channel(), now);
        if peer.link.is_some() {
            link.send(&[NUMBER_TAKEN], now);
            peer.record_conflict(now);
            return Ok(());
        }
        (peer.link, peer.rejection) = (Some(link), None);
        take(peer.node, LinkEvent::Linked)?;
        // Messages that were read together with the proof would not end a wait.
        peer.receive(now, &mut self.chunk, take)
    }

    fn join_cluster_of(&mut self, theirs: &Hello) {
        self.options.cluster = theirs.cluster;
        let requires_encryption = *theirs == theirs.with_encryption(Encryption::Required);
        if requires_encryption && self.options.encryption == Encryption::Auto {
            self.set_encryption(Encryption::Required);
        }
    }

    fn give_up(&mut self, pending: &PendingLink, rejection: Option<LinkRejection>, now: Instant) {
        let claimed = pending.handshake.theirs().map(|hello| hello.node);
        let node = pending.dialled.or(claimed);
        let peer = self.peers.iter_mut().find(|peer| Some(peer.node) == node);
        if let Some(peer) = peer.filter(|peer| peer.link.is_none() && rejection.is_some()) {
            peer.rejection = rejection;
            peer.dial_at = now + REDIAL_DELAY_AFTER_REJECTION;
        }
    }
}

/// Begins to connect, and does not wait for it.
fn begin_to_connect(address: &SocketAddr) -> io::Result<TcpStream> {
    let socket = Socket::new(Domain::for_address(*address), Type::STREAM, None)?;
    socket.set_nonblocking(true)?;
    match connect(&socket, address) {
        Ok(()) | Err(Errno::INPROGRESS) => Ok(TcpStream::from(socket)),
        Err(error) => Err(error.into()),
    }
}

impl Peer {
    fn record_conflict(&mut self, now: Instant) {
        let current = self.conflict.filter(|(_, last)| now - *last < CONFLICT_TIMEOUT);
        self.conflict = Some((current.map_or(now, |(first, _)| first), now));
    }

    fn receive<E>(
        &mut self,
        now: Instant,
        chunk: &mut [u8],
        take: &mut impl FnMut(NodeId, LinkEvent<'_>) -> Result<(), E>,
    ) -> Result<(), E> {
        let Some(link) = &mut self.link else { return Ok(()) };
        link.fill(chunk, now);
        let mut rest = link.channel.input.as_slice();
        let mut is_garbled = false;
        loop {
            match split_message(rest) {
                Split::Message([], remainder) => rest = remainder,
                Split::Message([NUMBER_TAKEN], _) => {
                    self.record_conflict(now);
                    (self.link, self.dial_at) = (None, now + REDIAL_DELAY_AFTER_REJECTION);
                    return take(self.node, LinkEvent::Ended);
                }
                Split::Message(message, remainder) => {
                    take(self.node, LinkEvent::Message(message))?;
                    rest = remainder;
                }
                Split::Unfinished => break,
                Split::Garbled => {
                    is_garbled = true;
                    break;
                }
            }
        }
        let read = link.channel.input.len() - rest.len();
        link.channel.input.drain(..read);
        if now.duration_since(link.sent_at) >= HEARTBEAT_INTERVAL {
            link.send(&[], now);
        }
        link.flush();
        if link.is_closed || is_garbled || now.duration_since(link.received_at) >= IDLE_TIMEOUT {
            (self.link, self.dial_at) = (None, now);
            take(self.node, LinkEvent::Ended)?;
        }
        Ok(())
    }
}

/// An authenticated link.
struct Link {
    stream: TcpStream,
    channel: Channel,
    received_at: Instant,
    sent_at: Instant,
    /// The peer has closed the connection or does not read from it, or TLS has failed.
    is_closed: bool,
}

impl Link {
    fn new(stream: TcpStream, channel: Channel, now: Instant) -> Link {
        Link { stream, channel, received_at: now, sent_at: now, is_closed: false }
    }

    fn send(&mut self, message: &[u8], now: Instant) {
        let length = (message.len() as u32).to_le_bytes();
        let checksum = crc32c::crc32c_append(crc32c::crc32c(&length), message).to_le_bytes();
        self.is_closed |=
            self.channel.send(&[&length, &checksum, message].map(IoSlice::new)).is_err();
        self.sent_at = now;
        self.flush();
        self.is_closed |= self.channel.output.len() > OUTBOX_BYTES_MAX;
    }

    fn flush(&mut self) {
        self.is_closed = self.is_closed || flush(&self.stream, &mut self.channel.output).is_err();
    }

    fn fill(&mut self, chunk: &mut [u8], now: Instant) {
        let mut read = 0;
        while read < POLL_BYTES_MAX {
            match self.stream.read(chunk) {
                Ok(0) => self.is_closed = true,
                Ok(length) => {
                    (self.received_at, read) = (now, read + length);
                    let bytes = chunk.get(..length).unwrap_or_default();
                    self.is_closed |= self.channel.receive(bytes).is_err();
                    if length == chunk.len() && !self.is_closed {
                        continue;
                    }
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(error) => self.is_closed |= error.kind() != ErrorKind::WouldBlock,
            }
            return;
        }
    }
}

/// Writes as much of `output` as the socket takes. A socket that is still connecting takes nothing.
fn flush(mut stream: &TcpStream, output: &mut VecDeque<u8>) -> io::Result<()> {
    while !output.is_empty() {
        match stream.write(output.as_slices().0) {
            Ok(written) => drop(output.drain(..written)),
            Err(error) if error.kind() == ErrorKind::WouldBlock => break,
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

#[derive(Debug, PartialEq)]
enum Split<'a> {
    /// A message, and the bytes after it.
    Message(&'a [u8], &'a [u8]),
    Unfinished,
    Garbled,
}

fn split_message(bytes: &[u8]) -> Split<'_> {
    let Some((header, rest)) = bytes.split_first_chunk::<HEADER_LENGTH>() else {
        return Split::Unfinished;
    };
    let [a, b, c, d, checksum @ ..] = *header;
    let length = u32::from_le_bytes([a, b, c, d]) as usize;
    if length > MESSAGE_LENGTH_MAX {
        return Split::Garbled;
    }
    let Some((message, rest)) = rest.split_at_checked(length) else { return Split::Unfinished };
    let expected = crc32c::crc32c_append(crc32c::crc32c(&[a, b, c, d]), message);
    match expected == u32::from_le_bytes(checksum) {
        true => Split::Message(message, rest),
        false => Split::Garbled,
    }
}

/// A connection that is not authenticated yet.
struct PendingLink {
    stream: TcpStream,
    /// The node that was dialled; `None` for an incoming connection.
    dialled: Option<NodeId>,
    since: Instant,
    handshake: Handshake,
}

enum HandshakeProgress {
    Pending,
    Authenticated(Hello),
    Failed(Option<LinkRejection>),
}

impl PendingLink {
    fn advance(&mut self, options: &TransportOptions, now: Instant) -> HandshakeProgress {
        let progress = self.shake_hands(options).unwrap_or_else(|_| self.end());
        let is_encrypted = self.handshake.is_encrypted();
        let timeout = if is_encrypted { HANDSHAKE_TIMEOUT_WITH_TLS } else { HANDSHAKE_TIMEOUT };
        match progress {
            HandshakeProgress::Pending if now.duration_since(self.since) >= timeout => self.end(),
            progress => progress,
        }
    }

    /// Reads once, so that a peer that keeps sending cannot hold up the links.
    fn shake_hands(&mut self, options: &TransportOptions) -> io::Result<HandshakeProgress> {
        // Our hello goes first: the peer needs it to name the reason for a rejection.
        flush(&self.stream, self.handshake.output())?;
        let mut chunk = [0; HANDSHAKE_CHUNK_BYTES];
        let bytes = match self.stream.read(&mut chunk) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(length) => chunk.get(..length).unwrap_or_default(),
            Err(error)
                if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) =>
            {
                return Ok(HandshakeProgress::Pending);
            }
            Err(error) => return Err(error),
        };
        let is_expected = |node| match self.dialled {
            Some(dialled) => node == dialled,
            None => node > options.node && options.peers.iter().any(|peer| peer.0 == node),
        };
        let received = self.handshake.receive(bytes, is_expected);
        let flushed = flush(&self.stream, self.handshake.output());
        if let Err(rejection) = received {
            return Ok(HandshakeProgress::Failed(Some(rejection)));
        }
        flushed?;
        let theirs = self.handshake.authenticated().copied();
        Ok(theirs.map_or(HandshakeProgress::Pending, HandshakeProgress::Authenticated))
    }

    /// Ends a handshake in which the peer fell silent. Once it has our proof, silence means rejection.
    fn end(&self) -> HandshakeProgress {
        HandshakeProgress::Failed(self.dialled.and(self.handshake.reason_for_silence()))
    }
}

#[cfg(test)]
mod tests;

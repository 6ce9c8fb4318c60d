//! The TCP listener. It accepts connections up to a limit and enforces their timeouts, whatever the protocol.
//!
//! A connection is closed if it is idle, does not complete a request, or does not read what is sent to it. One
//! that waits for a response is not idle. A few spare connections above the limit are reserved for health checks
//! and the admin API.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::{AsFd, AsRawFd};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::serve::Listener;
use tls::{Acceptor, Identity, Transport};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, Sleep, sleep_until, timeout};
use tracing::info;

use super::threads::{Placement, Threads};
use super::transport::TcpTransport;
use super::write_stall::{WRITE_STALL_MAX, WriteStall};
use crate::options::Options;
use crate::state::limits::PeerId;
use crate::wire::encryption::{self};
use crate::wire::fairness::{Fairness, RECEIVE_TIMEOUT_MAX, Scheduler, SocketGuard};
use crate::wire::framing::Framing;
use crate::wire::quotes::RequestLine;

/// Connections above `server.sockets_max`, only for `/healthz`, `/readyz` and the admin API. They are freed
/// quickly: the request must arrive at once, and the connection closes after its response.
pub const SPARE_CONNECTIONS: usize = 32;

/// Descriptors for everything but clients: segments, snapshots, rings, feeds, other nodes, the demo's bots.
const OWN_FILES: usize = 192;

/// The number of descriptors that the exchange needs with this many sockets.
pub fn files_needed(sockets: usize) -> usize {
    sockets.saturating_add(SPARE_CONNECTIONS + OWN_FILES)
}
const SPARE_TIME: Duration = Duration::from_secs(1);

const NO_IDLE_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 3600);
const PEEK_INTERVAL: Duration = Duration::from_millis(50);

/// This many bytes are written to one connection before it yields.
const WRITTEN_BYTES: usize = 128 * 1024;

/// For rate limits, a lane counts as this address plus its number.
const LANE_ADDRESSES: Ipv4Addr = Ipv4Addr::new(127, 128, 0, 0);

/// Accepts connections and counts them.
pub struct Port {
    listener: TcpListener,
    tls: Acceptor,
    permits: Arc<Semaphore>,
    permits_max: usize,
    spare: Arc<Semaphore>,
    idle_timeout: Duration,
    limits_by_address: bool,
    scheduler: Arc<Scheduler>,
    threads: Threads,
    /// Connections that were accepted.
    accepted: u64,
    lane: Option<u32>,
}

/// Opens lanes: more ports that share the connection limit of the main one.
#[derive(Clone)]
pub struct LanePorts {
    permits: Arc<Semaphore>,
    options: Options,
    scheduler: Arc<Scheduler>,
    threads: Threads,
}

impl LanePorts {
    pub fn open(&self, listener: TcpListener, lane: u32) -> Port {
        let (permits, lane) = (Arc::clone(&self.permits), Some(lane));
        Port {
            permits,
            lane,
            ..Port::new(listener, &self.options, &self.scheduler, self.threads.clone())
        }
    }

    /// Opens a further port, which is not a lane.
    pub fn open_other(&self, listener: TcpListener) -> Port {
        Port { lane: None, ..self.open(listener, 0) }
    }
}

impl Port {
    pub fn new(
        listener: TcpListener,
        options: &Options,
        scheduler: &Arc<Scheduler>,
        threads: Threads,
    ) -> Port {
        let permits_max = options.sockets_max.min(Semaphore::MAX_PERMITS);
        Port {
            listener,
            tls: options.tls.clone(),
            permits: Arc::new(Semaphore::new(permits_max)),
            permits_max,
            spare: Arc::new(Semaphore::new(SPARE_CONNECTIONS)),
            idle_timeout: options.idle_timeout,
            limits_by_address: options.limits_by_address,
            scheduler: Arc::clone(scheduler),
            threads,
            accepted: 0,
            lane: None,
        }
    }

    pub fn lanes(&self, options: &Options) -> LanePorts {
        let (permits, scheduler) = (Arc::clone(&self.permits), Arc::clone(&self.scheduler));
        LanePorts { permits, options: options.clone(), scheduler, threads: self.threads.clone() }
    }

    /// Accepts the next connection. At the limit, further ones wait in the kernel's backlog.
    pub async fn accept(&mut self) -> Accepted {
        loop {
            // The semaphores are never closed.
            let Ok(spare) = Arc::clone(&self.spare).acquire_owned().await else { continue };
            let (stream, address) = Listener::accept(&mut self.listener).await;
            if let Some(accepted) = self.admit(stream, address, spare) {
                return accepted;
            }
        }
    }

    /// Closes the port. Returns the connections in the kernel's backlog, which would otherwise be reset. Their clients
    /// may have sent a request already.
    pub fn close(mut self) -> Vec<Accepted> {
        let mut waiting = Vec::new();
        // Tokio would not ask the kernel before its next poll.
        let listener = self.listener.as_fd().try_clone_to_owned().map(std::net::TcpListener::from);
        while let Ok(listener) = &listener
            && let Ok(spare) = Arc::clone(&self.spare).try_acquire_owned()
            && let Ok((stream, address)) = listener.accept()
            && let Ok(stream) =
                stream.set_nonblocking(true).and_then(|()| TcpStream::from_std(stream))
        {
            waiting.extend(self.admit(stream, address, spare));
        }
        waiting
    }

    /// `spare` is used if the connection is above the limit.
    fn admit(
        &mut self,
        stream: TcpStream,
        address: SocketAddr,
        spare: OwnedSemaphorePermit,
    ) -> Option<Accepted> {
        let (permit, is_spare) = match Arc::clone(&self.permits).try_acquire_owned() {
            Ok(permit) => (permit, false),
            Err(_) => (spare, true),
        };
        // Responses are small and must not be delayed.
        let _ = stream.set_nodelay(true);
        let local = stream.local_addr().ok()?;
        let fairness = match is_spare {
            true => Fairness::with_started_request(&self.scheduler, SPARE_TIME),
            false => Fairness::new(&self.scheduler, self.idle_timeout.min(RECEIVE_TIMEOUT_MAX)),
        };
        self.accepted += 1;
        let Port { limits_by_address, lane, accepted: number, idle_timeout, .. } = *self;
        let (fairness, security) = (Arc::new(fairness), Security::Plain);
        self.scheduler.pacer.add_connection(&fairness, &self.threads);
        let peer = Peer {
            address,
            local,
            number,
            is_spare,
            limits_by_address,
            lane,
            security,
            fairness,
            placement: self.threads.place(number),
        };
        let held = (permit, self.scheduler.sockets.begin());
        Some(Accepted { stream, peer, tls: self.tls.clone(), idle_timeout, held })
    }

    /// Returns a handle that shows when all connections have closed.
    pub fn drain_watch(&self) -> DrainWatch {
        DrainWatch {
            permits: Arc::clone(&self.permits),
            permits_max: self.permits_max,
            spare: Arc::clone(&self.spare),
        }
    }
}

/// A connection of which nothing has been read yet.
pub struct Accepted {
    stream: TcpStream,
    peer: Peer,
    tls: Acceptor,
    idle_timeout: Duration,
    held: (OwnedSemaphorePermit, SocketGuard),
}

impl Accepted {
    pub fn placement(&self) -> Arc<Placement> {
        Arc::clone(&self.peer.placement)
    }

    /// Waits for the first byte, before any buffer is allocated, and runs the TLS handshake if the client begins
    /// one. Returns `None` if nothing arrives in time, or if the handshake fails.
    pub async fn open(self) -> Option<(Connection, Peer)> {
        self.open_for(None).await
    }

    /// Like [`Accepted::open`], for HTTP (`None`) or for a protocol of messages. The latter's input is never
    /// changed, and the protocol has to detect idle clients itself.
    pub async fn open_for(self, framing: Option<Framing>) -> Option<(Connection, Peer)> {
        let Accepted { mut stream, mut peer, tls, idle_timeout, held: _held } = self;
        let mut session = None;
        let first_byte_timeout = if peer.is_spare { SPARE_TIME } else { idle_timeout };
        let first = timeout(first_byte_timeout, first_byte(&stream, framing)).await.ok()??;
        peer.fairness.on_open(stream.as_raw_fd()).await;
        match tls.choose(first, peer.is_local()) {
            Transport::Plain => {}
            Transport::Forbidden => peer.security = Security::Forbidden,
            Transport::Tls => {
                // Signing takes a whole time slice, so it waits its turn among the busy connections.
                let (within, turn) = (peer.fairness.receive_timeout(), peer.fairness.yield_now());
                let (secured, identity) =
                    Box::pin(tls.handshake(stream, within, turn)).await.ok()?;
                let (socket, connection) = secured.into_inner();
                (stream, session) = (socket, Some(encryption::split(connection, framing)));
                peer.security = Security::Tls(identity);
            }
        }
        let connection = Connection {
            transport: TcpTransport::new(stream, session, Arc::clone(&peer.placement)),
            line: framing.is_none().then(RequestLine::default),
            idle: Idle::new(if framing.is_none() { idle_timeout } else { NO_IDLE_TIMEOUT }),
            address: peer.address,
            write_stall: None,
            written: 0,
            fairness: Arc::clone(&peer.fairness),
            _held,
        };
        Some((connection, peer))
    }
}

/// Returns the first byte, or 0 if the input begins with a plain message of `framing`.
async fn first_byte(stream: &TcpStream, framing: Option<Framing>) -> Option<u8> {
    let mut bytes = [0; 16];
    loop {
        let count = stream.peek(&mut bytes).await.ok().filter(|count| *count > 0)?;
        match framing.map_or(Some(false), |it| (it.is_plain)(&bytes[..count])) {
            Some(is_plain) => return Some(if is_plain { 0 } else { bytes[0] }),
            // The socket stays readable while these bytes are unread, so there is no event to wait for.
            None => tokio::time::sleep(PEEK_INTERVAL).await,
        }
    }
}

/// Shows whether all connections of a port have closed.
pub struct DrainWatch {
    permits: Arc<Semaphore>,
    permits_max: usize,
    spare: Arc<Semaphore>,
}

impl DrainWatch {
    pub fn is_drained(&self) -> bool {
        self.permits.available_permits() == self.permits_max
            && self.spare.available_permits() == SPARE_CONNECTIONS
    }
}

/// The remote end of a connection.
#[derive(Debug, Clone)]
pub struct Peer {
    pub address: SocketAddr,
    /// The local address of the connection.
    pub local: SocketAddr,
    /// The number of the connection.
    pub number: u64,
    /// It is one of the [`SPARE_CONNECTIONS`].
    pub is_spare: bool,
    pub limits_by_address: bool,
    /// The number of the lane to whose port it connected.
    pub lane: Option<u32>,
    pub security: Security,
    pub fairness: Arc<Fairness>,
    pub placement: Arc<Placement>,
}

/// The encryption of a connection.
#[derive(Debug, Clone)]
pub enum Security {
    Plain,
    /// Plain text from another machine, which `tls.mode` forbids. Its request must be rejected.
    Forbidden,
    /// TLS, with this certificate.
    Tls(Arc<Identity>),
}

impl Peer {
    /// Returns its identity for rate limits.
    pub fn id(&self) -> PeerId {
        let Peer { address, number: connection, limits_by_address, .. } = *self;
        let id =
            PeerId { address: address.ip(), connection, limits_by_address, is_own_tool: false };
        let Some(lane) = self.lane else { return id };
        let address = Ipv4Addr::from_bits(LANE_ADDRESSES.to_bits() + lane % (1 << 23)).into();
        PeerId { address, limits_by_address: true, ..id }
    }

    /// Like [`Peer::id`], for a request that may be from the web UI or from one of outcry's commands. A lane counts
    /// all its requests.
    pub fn id_of_request(&self, is_own_tool: bool) -> PeerId {
        PeerId { is_own_tool: is_own_tool && self.lane.is_none(), ..self.id() }
    }

    /// Whether it uses TLS, with a certificate that is valid for this host.
    pub fn is_certified_for(&self, host: &str) -> bool {
        matches!(&self.security, Security::Tls(identity) if identity.covers(host))
    }

    /// Whether it is on this machine.
    pub fn is_local(&self) -> bool {
        let address = self.address.ip().to_canonical();
        address.is_loopback() || address == self.local.ip().to_canonical()
    }
}

/// The idle timeout of a connection. The timer is not reset on each read or write; the time of the last
/// activity is checked only when it fires.
struct Idle {
    timeout: Duration,
    last_active: Instant,
    timer: Pin<Box<Sleep>>,
}

impl Idle {
    fn new(timeout: Duration) -> Idle {
        let last_active = Instant::now();
        Idle { timeout, last_active, timer: Box::pin(sleep_until(last_active + timeout)) }
    }

    /// Waits for input until `latest`, and no longer than the idle timeout.
    fn wait<T>(
        &mut self,
        context: &mut Context<'_>,
        latest: Option<Instant>,
        fairness: &Fairness,
    ) -> Poll<io::Result<T>> {
        loop {
            let ends = self.last_active + self.timeout;
            let ends = latest.map_or(ends, |latest| latest.min(ends));
            if ends < self.timer.deadline() {
                self.timer.as_mut().reset(ends);
            }
            if self.timer.as_mut().poll(context).is_pending() {
                return Poll::Pending;
            }
            if latest.is_none() && fairness.awaits_response() {
                self.last_active = Instant::now();
            } else if ends <= Instant::now() {
                return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
            }
            self.timer.as_mut().reset(ends);
        }
    }
}

/// One accepted connection. Its permit is released when it is dropped.
pub struct Connection {
    transport: TcpTransport,
    /// `None` if the protocol is not HTTP.
    line: Option<RequestLine>,
    idle: Idle,
    address: SocketAddr,
    write_stall: Option<WriteStall>,
    /// Bytes written since it last yielded.
    written: usize,
    fairness: Arc<Fairness>,
    _held: (OwnedSemaphorePermit, SocketGuard),
}

impl Connection {
    fn apply_reset(&mut self) {
        if self.fairness.resets_on_close() {
            self.transport.reset_on_close();
        }
    }

    fn watch_write<T>(
        &mut self,
        context: &mut Context<'_>,
        polled: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            self.write_stall = None;
            self.idle.last_active = Instant::now();
            return polled;
        }
        let write_stall = self.write_stall.get_or_insert_with(WriteStall::begin);
        ready!(write_stall.poll_timeout(context, || self.transport.unread_output()));
        let seconds = WRITE_STALL_MAX.as_secs();
        info!("disconnected {}: it has read nothing for {seconds} seconds", self.address);
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.apply_reset();
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.fairness.is_slice_over() {
            // Otherwise a client that sends continuously would never yield.
            self.fairness.begin();
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        let before = buffer.filled().len();
        let polled = self.transport.poll_read(context, buffer);
        if polled.is_pending() {
            let latest = self.fairness.on_idle();
            let Connection { idle, fairness, .. } = &mut *self;
            return idle.wait(context, latest, fairness);
        }
        self.idle.last_active = Instant::now();
        let read = buffer.filled_mut().get_mut(before..).unwrap_or_default();
        self.line.iter_mut().for_each(|line| line.replace_quotes(read));
        if !self.fairness.on_read(read.len(), self.idle.last_active) {
            return Poll::Ready(Err(io::ErrorKind::QuotaExceeded.into()));
        }
        polled
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[io::IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if self.written >= WRITTEN_BYTES {
            self.written = 0;
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        let is_short = slices.iter().map(|it| it.len()).sum::<usize>() <= WRITTEN_BYTES;
        let polled = match slices.iter().find(|it| !it.is_empty()) {
            Some(first) if !is_short => {
                let part = io::IoSlice::new(first.get(..WRITTEN_BYTES).unwrap_or(first));
                self.transport.poll_write(context, &[part])
            }
            _ => self.transport.poll_write(context, slices),
        };
        self.written = match polled {
            Poll::Ready(Ok(written)) => self.written + written,
            _ => 0,
        };
        self.watch_write(context, polled)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        // Nothing is buffered here.
        self.fairness.written();
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.apply_reset();
        let polled = self.transport.poll_shutdown(context);
        self.watch_write(context, polled)
    }
}

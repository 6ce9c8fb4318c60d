//! The port: accepted connections up to a bound, and each watched, whatever is spoken over it.
//!
//! A connection on which nothing moves is closed, and so is one whose request does not come to its end
//! or that does not take what is sent to it. Above the bound a few places are left for those who ask
//! how the exchange is, or run it.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::serve::Listener;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpListener;
use tokio::net::tcp::OwnedReadHalf;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, Sleep, sleep_until, timeout};

use crate::desk::limits::Visitor;
use crate::options::Options;
use crate::wire::conduct::{Conduct, Turns, Visit, WHOLE_AFTER_MAX};
use crate::wire::quotes::RequestLine;
use crate::wire::send_half::SendHalf;

/// Places above `server.sockets_max`, for `/healthz`, `/readyz` and the admin API alone. They are soon
/// free again: a request has to be there at once, and its answer is the end.
pub const SPARE_PLACES: usize = 32;
const SPARE_TIME: Duration = Duration::from_secs(1);
/// Who takes nothing of what is sent to him for so long is cut off.
pub const DEAF_MAX: Duration = Duration::from_secs(5);

/// So much is written to one connection before others have their turn.
const WRITTEN_BYTES: usize = 128 * 1024;

/// Accepts connections, and knows how many there are.
pub struct Port {
    listener: TcpListener,
    places: Arc<Semaphore>,
    places_max: usize,
    spare: Arc<Semaphore>,
    idle_timeout: Duration,
    turns: Arc<Turns>,
    /// Connections that were accepted.
    accepted: u64,
}

impl Port {
    pub fn new(listener: TcpListener, options: &Options, turns: &Arc<Turns>) -> Port {
        let places_max = options.sockets_max.min(Semaphore::MAX_PERMITS);
        Port {
            listener,
            places: Arc::new(Semaphore::new(places_max)),
            places_max,
            spare: Arc::new(Semaphore::new(SPARE_PLACES)),
            idle_timeout: options.idle_timeout,
            turns: Arc::clone(turns),
            accepted: 0,
        }
    }

    /// The next connection. When all places are taken the others wait in the system's queue.
    pub async fn accept(&mut self) -> (Connection, Peer) {
        loop {
            // The semaphores are never closed.
            let Ok(spare) = Arc::clone(&self.spare).acquire_owned().await else { continue };
            let (stream, address) = Listener::accept(&mut self.listener).await;
            let (place, is_spare) = match Arc::clone(&self.places).try_acquire_owned() {
                Ok(place) => (place, false),
                Err(_) => (spare, true),
            };
            // An answer is small and must not wait for more.
            let _ = stream.set_nodelay(true);
            let Ok(local) = stream.local_addr() else { continue };
            let (stream, send) = stream.into_split();
            let send = Arc::new(SendHalf::new(send));
            let conduct = match is_spare {
                true => Conduct::hasty(&self.turns, SPARE_TIME),
                false => Conduct::new(&self.turns, self.idle_timeout.min(WHOLE_AFTER_MAX)),
            };
            let conduct = Arc::new(conduct.with_socket(Arc::clone(&send)));
            let idle = Idle::new(self.idle_timeout);
            let patience = if is_spare { SPARE_TIME } else { self.idle_timeout };
            self.accepted += 1;
            let (number, of) = (self.accepted, Arc::clone(&conduct));
            let peer = Peer { address, local, number, is_spare, conduct: of };
            let line = RequestLine::default();
            let (deaf, written, _held) = (None, 0, (place, self.turns.visits.begin()));
            let connection =
                Connection { stream, send, patience, line, idle, deaf, written, conduct, _held };
            return (connection, peer);
        }
    }

    /// Tells when all have gone.
    pub fn leavers(&self) -> Leavers {
        Leavers {
            places: Arc::clone(&self.places),
            places_max: self.places_max,
            spare: Arc::clone(&self.spare),
        }
    }
}

/// The places of a port, to be seen free.
pub struct Leavers {
    places: Arc<Semaphore>,
    places_max: usize,
    spare: Arc<Semaphore>,
}

impl Leavers {
    pub fn have_all_gone(&self) -> bool {
        self.places.available_permits() == self.places_max
            && self.spare.available_permits() == SPARE_PLACES
    }
}

/// Who is at the other end.
#[derive(Debug, Clone)]
pub struct Peer {
    pub address: SocketAddr,
    /// The end of the connection that is ours.
    pub local: SocketAddr,
    /// Of the connection.
    pub number: u64,
    /// It has one of the [`SPARE_PLACES`].
    pub is_spare: bool,
    pub conduct: Arc<Conduct>,
}

impl Peer {
    /// As rate limits know it.
    pub fn visitor(&self) -> Visitor {
        Visitor { address: self.address.ip(), connection: self.number }
    }

    /// Is it on this machine?
    pub fn is_here(&self) -> bool {
        let address = self.address.ip().to_canonical();
        address.is_loopback() || address == self.local.ip().to_canonical()
    }
}

/// When a connection is closed because nothing moves on it. The timer is not set anew each time
/// something does: only when it has run out is it asked how long ago that was.
struct Idle {
    timeout: Duration,
    moved: Instant,
    timer: Pin<Box<Sleep>>,
}

impl Idle {
    fn new(timeout: Duration) -> Idle {
        let moved = Instant::now();
        Idle { timeout, moved, timer: Box::pin(sleep_until(moved + timeout)) }
    }

    /// Nothing is there: waits for it until `latest` and for no longer than the timeout.
    fn wait<T>(
        &mut self,
        context: &mut Context<'_>,
        latest: Option<Instant>,
        send: &SendHalf,
    ) -> Poll<io::Result<T>> {
        loop {
            let ends = self.moved + self.timeout;
            let ends = latest.map_or(ends, |latest| latest.min(ends));
            if ends < self.timer.deadline() {
                self.timer.as_mut().reset(ends);
            }
            if self.timer.as_mut().poll(context).is_pending() {
                return Poll::Pending;
            }
            if let Some(written) = send.written_at().filter(|written| *written > self.moved) {
                self.moved = written;
            } else if ends <= Instant::now() {
                return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
            }
            self.timer.as_mut().reset(ends);
        }
    }
}

/// One accepted connection; its place is free again when it is dropped.
pub struct Connection {
    stream: OwnedReadHalf,
    send: Arc<SendHalf>,
    /// So long it may take to say something.
    patience: Duration,
    line: RequestLine,
    idle: Idle,
    /// Until when it may take nothing of what is written.
    deaf: Option<Pin<Box<Sleep>>>,
    /// Bytes since others had their turn.
    written: usize,
    conduct: Arc<Conduct>,
    _held: (OwnedSemaphorePermit, Visit),
}

impl Connection {
    /// Waits for the first bytes, before any room is made for them; false when none came.
    pub async fn has_begun(&self) -> bool {
        matches!(timeout(self.patience, self.stream.as_ref().peek(&mut [0])).await, Ok(Ok(1..)))
    }

    fn watch_write<T>(
        &mut self,
        context: &mut Context<'_>,
        polled: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        let now = Instant::now();
        if polled.is_ready() {
            (self.deaf, self.idle.moved) = (None, now);
            return polled;
        }
        let deaf = self.deaf.get_or_insert_with(|| Box::pin(sleep_until(now + DEAF_MAX)));
        deaf.as_mut().poll(context).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.send.close();
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.conduct.is_long(Instant::now()) {
            // Whoever sends all the time would else be read all the time.
            self.conduct.begin();
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        let before = buffer.filled().len();
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        if polled.is_pending() {
            let latest = self.conduct.paused();
            let Connection { idle, send, .. } = &mut *self;
            return idle.wait(context, latest, send);
        }
        self.idle.moved = Instant::now();
        let read = buffer.filled_mut().get_mut(before..).unwrap_or_default();
        self.line.replace_quotes(read);
        if !self.conduct.came(read.len(), self.idle.moved) {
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
        let polled = self.send.poll(|stream| match slices.iter().find(|it| !it.is_empty()) {
            Some(first) if !is_short => {
                stream.poll_write(context, first.get(..WRITTEN_BYTES).unwrap_or(first))
            }
            _ => stream.poll_write_vectored(context, slices),
        });
        self.written = match polled {
            Poll::Ready(Ok(written)) => self.written + written,
            _ => 0,
        };
        self.watch_write(context, polled)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = self.send.poll(|stream| stream.poll_flush(context));
        if flushed.is_ready() {
            self.conduct.written();
        }
        flushed
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.send.poll(|stream| stream.poll_shutdown(context))
    }
}

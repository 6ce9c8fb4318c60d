//! The server's side of a new connection: the choice between plain text and TLS, and the handshake.

use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::rustls::server;
use tokio_rustls::server::TlsStream;
use tracing::debug;

use crate::identity::Identity;
use crate::stream::Stream;

/// The longest time that a handshake may take.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The content type of a handshake record, which is the first byte of every TLS connection.
const HANDSHAKE_RECORD: u8 = 0x16;

/// The values of the setting `tls.mode`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Mode {
    #[default]
    Off,
    /// The first byte of a connection decides.
    Both,
    /// Like `Both`, but plain text is accepted only from this machine.
    Only,
}

/// The way in which a new connection is served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    Plain,
    Tls,
    /// Plain text from another machine, which the mode forbids.
    Forbidden,
}

/// The reason why [`Acceptor::accept`] yields no stream.
#[derive(Debug)]
pub enum Rejection {
    /// Plain text from another machine. The stream is untouched, so that the client can be told.
    NeedsTls(TcpStream),
    /// The client left, took too long, or its handshake failed.
    Failed(io::Error),
}

/// Counts of connections since the start, over all listeners.
#[derive(Debug, Default)]
pub struct Counts {
    pub handshakes: AtomicU64,
    pub failed: AtomicU64,
    pub timed_out: AtomicU64,
    pub forbidden: AtomicU64,
}

/// A handle that all listeners of a process share. The default one has TLS off.
#[derive(Debug, Clone, Default)]
pub struct Acceptor(Option<Arc<Shared>>);

#[derive(Debug)]
struct Shared {
    mode: Mode,
    identity: RwLock<Arc<Identity>>,
    counts: Counts,
}

impl Acceptor {
    pub fn new(mode: Mode, identity: Identity) -> Acceptor {
        let identity = RwLock::new(Arc::new(identity));
        let shared = Shared { mode, identity, counts: Counts::default() };
        Acceptor((mode != Mode::Off).then(|| Arc::new(shared)))
    }

    /// Turns an accepted connection into a stream, for a protocol in which the client speaks first and never
    /// begins with the byte 0x16. The first byte and the handshake may each take [`HANDSHAKE_TIMEOUT`], so
    /// call it in the connection's own task.
    pub async fn accept(&self, stream: TcpStream, peer: SocketAddr) -> Result<Stream, Rejection> {
        if self.0.is_none() {
            return Ok(Stream::Plain(stream));
        }
        let mut first = [0];
        let peeked = timeout(HANDSHAKE_TIMEOUT, stream.peek(&mut first)).await;
        if peeked.map_err(io::Error::from).flatten().map_err(Rejection::Failed)? == 0 {
            return Err(Rejection::Failed(io::ErrorKind::UnexpectedEof.into()));
        }
        let (own, peer) =
            (stream.local_addr().map_err(Rejection::Failed)?, peer.ip().to_canonical());
        match self.choose(first[0], peer.is_loopback() || peer == own.ip().to_canonical()) {
            Transport::Plain => Ok(Stream::Plain(stream)),
            Transport::Forbidden => Err(Rejection::NeedsTls(stream)),
            Transport::Tls => match self.handshake(stream, HANDSHAKE_TIMEOUT, async {}).await {
                Ok((stream, _)) => Ok(Stream::Tls(Box::new(stream.into()))),
                Err(error) => Err(Rejection::Failed(error)),
            },
        }
    }

    /// The first half of [`Acceptor::accept`]. `is_local`: the client is on this machine.
    pub fn choose(&self, first_byte: u8, is_local: bool) -> Transport {
        match &self.0 {
            Some(_) if first_byte == HANDSHAKE_RECORD => Transport::Tls,
            Some(shared) if shared.mode == Mode::Only && !is_local => {
                shared.counts.forbidden.fetch_add(1, Ordering::Relaxed);
                Transport::Forbidden
            }
            _ => Transport::Plain,
        }
    }

    /// The second half of [`Acceptor::accept`]. It awaits `before_signing` when the client's hello is
    /// complete, before the step that takes CPU time. Also returns the certificate that the client got.
    pub async fn handshake(
        &self,
        stream: TcpStream,
        within: Duration,
        before_signing: impl Future<Output = ()>,
    ) -> io::Result<(TlsStream<TcpStream>, Arc<Identity>)> {
        let (identity, counts) =
            self.identity().zip(self.counts()).ok_or(io::ErrorKind::Unsupported)?;
        let peer = stream.peer_addr();
        let handshake = async {
            let hello = LazyConfigAcceptor::new(server::Acceptor::default(), stream).await?;
            before_signing.await;
            hello.into_stream(Arc::clone(&identity.config)).await
        };
        // Boxed, so that plain connections use no memory for it.
        let outcome = timeout(within, Box::pin(handshake)).await.map_err(io::Error::from).flatten();
        let count = match &outcome {
            Ok(_) => &counts.handshakes,
            Err(error) if error.kind() == io::ErrorKind::TimedOut => &counts.timed_out,
            Err(_) => &counts.failed,
        };
        count.fetch_add(1, Ordering::Relaxed);
        if let (Err(error), Ok(peer)) = (&outcome, peer) {
            debug!("the TLS handshake with {peer} failed: {error}");
        }
        Ok((outcome?, identity))
    }

    /// The certificate of new connections. `None` if TLS is off.
    pub fn identity(&self) -> Option<Arc<Identity>> {
        let identity = self.0.as_ref()?.identity.read().unwrap_or_else(PoisonError::into_inner);
        Some(Arc::clone(&identity))
    }

    /// Changes the certificate of new connections. Open ones are not affected.
    pub fn replace(&self, identity: Identity) {
        if let Some(shared) = &self.0 {
            *shared.identity.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(identity);
        }
    }

    /// `None` if TLS is off.
    pub fn counts(&self) -> Option<&Counts> {
        self.0.as_ref().map(|shared| &shared.counts)
    }
}

/// Clones of one handle are equal.
impl PartialEq for Acceptor {
    fn eq(&self, other: &Acceptor) -> bool {
        self.0.as_ref().map(Arc::as_ptr) == other.0.as_ref().map(Arc::as_ptr)
    }
}

impl Eq for Acceptor {}

//! The link between a standby and a node of its primary: a blocking connection with the handshake of the cluster's
//! links. It is always encrypted. Each message follows its length as a u32.

use std::io::{self, IoSlice, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::{Duration, Instant};

use ring::rand::{SecureRandom, SystemRandom};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::NodeId;
use crate::encryption::{Channel, Encryption, TlsConfig};
use crate::handshake::{Handshake, Hello, LinkKey, LinkRejection, Side};

/// No node of a cluster has this number, so the two kinds of link cannot be confused.
const NO_NODE: NodeId = NodeId(0);
/// The timeout for connecting, for the handshake, and for a write without progress.
const TIMEOUT: Duration = Duration::from_secs(5);
const MESSAGE_LENGTH_MAX: usize = 4 << 20;
const LENGTH_BYTES: usize = 4;
const READ_BYTES: usize = 64 << 10;

/// What one end of a link proves to the other.
#[derive(Clone)]
pub struct LinkCredentials {
    pub key: LinkKey,
    pub tls: TlsConfig,
    /// The id of the exchange's log; 0 for an empty folder.
    pub exchange: u128,
}

#[derive(Debug, thiserror::Error)]
pub enum StandbyLinkError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("it is another exchange")]
    OtherExchange,
    #[error("it has another secret.key: copy that file from the primary's data folder")]
    OtherKey,
    #[error("it does not speak the standby's protocol: name the address of its standby.listen")]
    OtherProtocol,
}

pub struct StandbyLink {
    stream: TcpStream,
    channel: Channel,
    /// The id of the other end's log; 0 for an empty folder.
    pub exchange: u128,
    heard_at: Instant,
    buffer: Vec<u8>,
}

impl StandbyLink {
    /// Connects to the first address of `HOST:PORT` that responds.
    pub fn dial(address: &str, credentials: &LinkCredentials) -> Result<Self, StandbyLinkError> {
        let mut last_error = io::Error::other("the host name has no address");
        for address in address.to_socket_addrs()? {
            match TcpStream::connect_timeout(&address, TIMEOUT) {
                Ok(stream) => return StandbyLink::open(stream, Side::Dials, credentials),
                Err(error) => last_error = error,
            }
        }
        Err(last_error.into())
    }

    pub fn accept(
        stream: TcpStream,
        credentials: &LinkCredentials,
    ) -> Result<Self, StandbyLinkError> {
        StandbyLink::open(stream, Side::Accepts, credentials)
    }

    fn open(
        mut stream: TcpStream,
        side: Side,
        credentials: &LinkCredentials,
    ) -> Result<Self, StandbyLinkError> {
        stream.set_nonblocking(false)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        let mut nonce = [0; 32];
        let filled = SystemRandom::new().fill(&mut nonce);
        filled.map_err(|_| io::Error::other("the system gives no random numbers"))?;
        // Versions are compared after the handshake, so that a mismatch can be named.
        let hello = Hello { node: NO_NODE, cluster: credentials.exchange, nonce, rules: 0 };
        let hello = hello.with_encryption(Encryption::Required);
        let mut handshake =
            Handshake::new(side, credentials.key.clone(), credentials.tls.clone(), hello);
        let mut buffer = vec![0; READ_BYTES];
        let deadline = Instant::now() + TIMEOUT;
        let exchange = loop {
            stream.write_all(handshake.output().make_contiguous())?;
            handshake.output().clear();
            if let Some(theirs) = handshake.authenticated() {
                break theirs.cluster;
            }
            let count = match stream.read(&mut buffer) {
                Ok(0) if handshake.reason_for_silence().is_some() => {
                    return Err(StandbyLinkError::OtherKey);
                }
                Ok(0) => return Err(closed().into()),
                Ok(count) if Instant::now() < deadline => count,
                Err(error) if error.kind() != io::ErrorKind::WouldBlock => return Err(error.into()),
                _ => return Err(silent().into()),
            };
            handshake.receive(&buffer[..count], |node| node == NO_NODE).map_err(error_of)?;
        };
        let channel = handshake.into_channel();
        Ok(StandbyLink { stream, channel, exchange, heard_at: Instant::now(), buffer })
    }

    /// Adds a message to those that [`StandbyLink::flush`] sends.
    pub fn queue(&mut self, message: &[u8]) -> io::Result<()> {
        assert!(message.len() <= MESSAGE_LENGTH_MAX, "the other end would reject it");
        let length = (message.len() as u32).to_le_bytes();
        self.channel.send(&[IoSlice::new(&length), IoSlice::new(message)])
    }

    /// Blocks until the system has taken all queued messages.
    pub fn flush(&mut self) -> io::Result<()> {
        let written = self.stream.write_all(self.channel.output.make_contiguous());
        self.channel.output.clear();
        written.map_err(|error| match error.kind() {
            io::ErrorKind::WouldBlock => silent(),
            _ => error,
        })
    }

    /// Waits up to `timeout` for a message. Fails if the other end has sent nothing for `silence_max`.
    pub fn receive(
        &mut self,
        timeout: Duration,
        silence_max: Duration,
    ) -> io::Result<Option<Vec<u8>>> {
        let deadline = Instant::now() + timeout;
        loop {
            if let Some(message) = self.take_message()? {
                return Ok(Some(message));
            }
            if !self.is_readable(deadline.saturating_duration_since(Instant::now()))? {
                let is_silent = self.heard_at.elapsed() > silence_max;
                return if is_silent { Err(silent()) } else { Ok(None) };
            }
            let count = self.stream.read(&mut self.buffer)?;
            if count == 0 {
                return Err(closed());
            }
            self.heard_at = Instant::now();
            self.channel.receive(&self.buffer[..count])?;
        }
    }

    fn is_readable(&self, timeout: Duration) -> io::Result<bool> {
        let timeout = Timespec::try_from(timeout).map_err(io::Error::other)?;
        loop {
            match poll(&mut [PollFd::new(&self.stream, PollFlags::IN)], Some(&timeout)) {
                Err(rustix::io::Errno::INTR) => {}
                ready => return Ok(ready? > 0),
            }
        }
    }

    fn take_message(&mut self) -> io::Result<Option<Vec<u8>>> {
        let Some((length, rest)) = self.channel.input.split_first_chunk::<LENGTH_BYTES>() else {
            return Ok(None);
        };
        let length = u32::from_le_bytes(*length) as usize;
        if length > MESSAGE_LENGTH_MAX {
            return Err(io::Error::other("it has sent a message that is too long"));
        }
        let Some(message) = rest.get(..length).map(<[u8]>::to_vec) else { return Ok(None) };
        self.channel.input.drain(..LENGTH_BYTES + length);
        Ok(Some(message))
    }
}

fn error_of(rejection: LinkRejection) -> StandbyLinkError {
    match rejection {
        LinkRejection::OtherCluster => StandbyLinkError::OtherExchange,
        LinkRejection::OtherKey => StandbyLinkError::OtherKey,
        _ => StandbyLinkError::OtherProtocol,
    }
}

fn closed() -> io::Error {
    io::Error::new(io::ErrorKind::UnexpectedEof, "it has closed the connection")
}

fn silent() -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, "it does not respond")
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::thread;

    use super::*;

    type Opened = Result<StandbyLink, StandbyLinkError>;

    fn credentials(secret: &[u8], exchange: u128) -> LinkCredentials {
        LinkCredentials {
            key: LinkKey::derive(secret),
            tls: TlsConfig::generate().unwrap(),
            exchange,
        }
    }

    fn connect(dialer: &LinkCredentials) -> (Opened, Opened) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let accepted = thread::spawn(move || {
            StandbyLink::accept(listener.accept().unwrap().0, &credentials(b"secret", 7))
        });
        (StandbyLink::dial(&address, dialer), accepted.join().unwrap())
    }

    #[test]
    fn messages_arrive_whole_and_are_encrypted() {
        let (dialed, accepted) = connect(&credentials(b"secret", 0));
        let mut dialed = dialed.unwrap();
        let mut accepted = accepted.unwrap();
        assert_eq!(dialed.exchange, 7);
        let long = b"an order".repeat(10_000);
        for message in [&long[..], b""] {
            accepted.queue(message).unwrap();
        }
        let wire = accepted.channel.output.make_contiguous();
        assert!(!wire.windows(8).any(|bytes| bytes == b"an order"));
        let sender = thread::spawn(move || accepted.flush().map(|()| accepted));
        assert_eq!(dialed.receive(TIMEOUT, TIMEOUT).unwrap(), Some(long));
        assert_eq!(dialed.receive(TIMEOUT, TIMEOUT).unwrap(), Some(Vec::new()));
        drop(sender.join().unwrap());
        assert!(dialed.receive(TIMEOUT, TIMEOUT).is_err());
    }

    #[test]
    fn another_key_and_another_exchange_are_named_on_both_ends() {
        let (dialed, accepted) = connect(&credentials(b"other", 7));
        assert!(matches!(dialed, Err(StandbyLinkError::OtherKey)));
        assert!(matches!(accepted, Err(StandbyLinkError::OtherKey)));
        let (dialed, accepted) = connect(&credentials(b"secret", 8));
        assert!(matches!(dialed, Err(StandbyLinkError::OtherExchange)));
        assert!(matches!(accepted, Err(StandbyLinkError::OtherExchange)));
    }
}

//! A blocking session of the WebSocket API: opening, logging on and single requests. The load generator and
//! the probe use it for setup, and then take over its socket.

use std::fmt;
use std::io::{self, Read, Write};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tls::client::BlockingStream;

use crate::credentials::Credentials;
use crate::handshake::{Endpoint, HandshakeError, Upgrade};
use crate::scan::{ResponseHead, response_head};
use crate::wire::{FrameReader, Opcode, WireError, push_frame, push_pong};

/// The timeout for one response during setup.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The size of a connection's receive buffer.
const RECEIVE_CAPACITY: usize = 256 << 10;

/// The first id of setup requests; orders are numbered from 0.
const SETUP_ID_FIRST: u64 = 1 << 62;

/// The maximum length of a response that an error quotes.
const RESPONSE_SHOWN_MAX: usize = 300;

/// The reason why a session could not be used.
#[derive(Debug)]
pub enum SessionError {
    Handshake(HandshakeError),
    Socket(io::Error),
    Wire(WireError),
    /// The server closed the connection.
    Closed,
    /// The server ended a FIX session, with this text.
    LoggedOut(String),
    /// The server broke a rule of FIX.
    Fix(String),
    /// The server rejected a setup request.
    Rejected {
        method: &'static str,
        response: String,
    },
}

impl fmt::Display for SessionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SessionError::Handshake(error) => write!(f, "{error}"),
            SessionError::Socket(error) => write!(f, "socket: {error}"),
            SessionError::Wire(error) => write!(f, "{error}"),
            SessionError::Closed => f.write_str("closed by the server"),
            SessionError::LoggedOut(text) => write!(f, "logged out: {text}"),
            SessionError::Fix(text) => f.write_str(text),
            SessionError::Rejected { method, response } => {
                write!(f, "{method} rejected: {response}")
            }
        }
    }
}

impl std::error::Error for SessionError {}

impl From<HandshakeError> for SessionError {
    fn from(error: HandshakeError) -> SessionError {
        SessionError::Handshake(error)
    }
}

impl From<io::Error> for SessionError {
    fn from(error: io::Error) -> SessionError {
        SessionError::Socket(error)
    }
}

impl From<WireError> for SessionError {
    fn from(error: WireError) -> SessionError {
        SessionError::Wire(error)
    }
}

/// Milliseconds since 1970: the `timestamp` of requests.
pub(crate) fn unix_ms() -> u64 {
    unix_us() / 1_000
}

/// Microseconds since 1970.
pub(crate) fn unix_us() -> u64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX)
}

pub(crate) struct Session {
    pub(crate) stream: BlockingStream,
    pub(crate) reader: FrameReader,
    requests: u64,
    spins: bool,
}

impl Session {
    /// Connects and upgrades to WebSocket.
    pub(crate) fn open(endpoint: &Endpoint, path: &str) -> Result<Session, SessionError> {
        Session::open_within(endpoint, path, RESPONSE_TIMEOUT)
    }

    /// Like [`Session::open`], but waits at most `timeout` for each response.
    pub(crate) fn open_within(
        endpoint: &Endpoint,
        path: &str,
        timeout: Duration,
    ) -> Result<Session, SessionError> {
        let stream = endpoint.connect_blocking(timeout)?;
        let reader = FrameReader::new(RECEIVE_CAPACITY);
        let mut session = Session { stream, reader, requests: 0, spins: false };
        let upgrade = Upgrade::new(endpoint, path);
        session.stream.write_all(upgrade.request.as_bytes())?;
        let head = loop {
            match session.reader.take_head()? {
                Some(head) => break head,
                None => session.receive()?,
            }
        };
        upgrade.check(&head)?;
        Ok(session)
    }

    pub(crate) fn set_timeout(&self, timeout: Duration) -> Result<(), SessionError> {
        Ok(self.stream.socket().set_read_timeout(Some(timeout))?)
    }

    /// Authenticates the connection; later requests are not signed.
    pub(crate) fn logon(&mut self, credentials: &Credentials) -> Result<(), SessionError> {
        self.call("session.logon", &credentials.logon_parameters(unix_ms())).map(drop)
    }

    pub(crate) fn subscribe_user_data(&mut self) -> Result<(), SessionError> {
        self.call("userDataStream.subscribe", "{}").map(drop)
    }

    /// Cancels all open orders of the account and this symbol; having none is no error.
    pub(crate) fn cancel_all(&mut self, symbol_json: &str) -> Result<(), SessionError> {
        let timestamp = unix_ms();
        let parameters = format!("{{\"symbol\":{symbol_json},\"timestamp\":{timestamp}}}");
        match self.call("openOrders.cancelAll", &parameters) {
            Err(SessionError::Rejected { response, .. }) if response.contains("-2011") => Ok(()),
            result => result.map(drop),
        }
    }

    /// Sends one setup request and returns its response, which must have status 200.
    fn call(&mut self, method: &'static str, parameters: &str) -> Result<Vec<u8>, SessionError> {
        let (status, response) = self.request(method, parameters)?;
        match status {
            200 => Ok(response),
            _ => Err(SessionError::Rejected { method, response: shown(&response) }),
        }
    }

    /// Sends one request, and returns the status and text of its response. Events and other responses that
    /// arrive meanwhile are dropped.
    pub(crate) fn request(
        &mut self,
        method: &'static str,
        parameters: &str,
    ) -> Result<(u64, Vec<u8>), SessionError> {
        let id = SETUP_ID_FIRST + self.requests;
        self.requests += 1;
        let request = format!("{{\"id\":{id},\"method\":\"{method}\",\"params\":{parameters}}}");
        let mut out = Vec::new();
        push_frame(&mut out, Opcode::Text, request.as_bytes());
        self.stream.write_all(&out)?;
        self.response_to(id)
    }

    fn response_to(&mut self, id: u64) -> Result<(u64, Vec<u8>), SessionError> {
        loop {
            let message = self.next_message()?;
            match response_head(&message) {
                Some(ResponseHead { id: found, status }) if found == id => {
                    return Ok((status, message));
                }
                _ => {}
            }
        }
    }

    /// Returns the next text message, and replies to any pings before it.
    pub(crate) fn next_message(&mut self) -> Result<Vec<u8>, SessionError> {
        loop {
            let Some(frame) = self.reader.next_frame()? else {
                self.receive()?;
                continue;
            };
            match frame.opcode {
                Opcode::Text | Opcode::Binary => return Ok(frame.payload.to_vec()),
                Opcode::Close => return Err(SessionError::Closed),
                Opcode::Pong => {}
                Opcode::Ping => {
                    let mut out = Vec::new();
                    push_pong(&mut out, frame.payload);
                    self.stream.write_all(&out)?;
                }
            }
        }
    }

    /// Reads the available bytes, or waits for some. On a non-blocking socket it spins.
    fn receive(&mut self) -> Result<(), SessionError> {
        loop {
            match self.stream.read(self.reader.room()) {
                Ok(0) => return Err(SessionError::Closed),
                Ok(count) => {
                    self.reader.received(count);
                    return Ok(());
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if self.spins && error.kind() == io::ErrorKind::WouldBlock => {
                    std::hint::spin_loop();
                }
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// From here on `receive` spins on the socket instead of sleeping in it.
    pub(crate) fn spin(&mut self) -> Result<(), SessionError> {
        self.spins = true;
        Ok(self.stream.socket().set_nonblocking(true)?)
    }
}

/// A symbol as JSON text with its quotes.
pub(crate) fn symbol_json(symbol: &str) -> String {
    serde_json::Value::from(symbol).to_string()
}

pub(crate) fn shown(response: &[u8]) -> String {
    let shown = response.get(..RESPONSE_SHOWN_MAX).unwrap_or(response);
    String::from_utf8_lossy(shown).into_owned()
}

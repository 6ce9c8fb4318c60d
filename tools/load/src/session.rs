//! The setup of a blocking session of the WebSocket API, and the errors of all sessions.

use std::io::{self, Read};
use std::time::Duration;

use sbe::SchemaId;
use sdk::{API_PATH, Credentials, Rejection, Socket, SocketError, shown, unix_ms};
use serde_json::json;
use tls::client::BlockingStream;
use websocket::{Decoder, InvalidFrame, Message, ReadBuffer, Role};

use crate::sbe_messages::{SocketMessage, read_socket_message};
use sdk::scan::response_head;

/// The timeout for one response during setup.
pub(crate) const SETUP_TIMEOUT: Duration = Duration::from_secs(10);

/// The size of a connection's receive buffer.
pub(crate) const RECEIVE_CAPACITY: usize = 256 << 10;

/// A longer message from the server ends the session.
pub const MESSAGE_BYTES_MAX: usize = 16 << 20;

/// The reason why a session could not be used.
#[derive(Debug, thiserror::Error)]
pub enum SessionError {
    #[error(transparent)]
    Client(#[from] SocketError),
    #[error("socket: {0}")]
    Socket(io::Error),
    #[error(transparent)]
    Frame(#[from] InvalidFrame),
    #[error("closed by the server")]
    Closed,
    /// The server ended a FIX session, with this text.
    #[error("logged out: {0}")]
    LoggedOut(String),
    /// The server broke a rule of FIX.
    #[error("{0}")]
    Fix(String),
    /// The server rejected a setup request.
    #[error("{method} rejected: {response}")]
    Rejected { method: &'static str, response: String },
}

// With `#[from]`, a message with all causes would show the cause twice.
impl From<io::Error> for SessionError {
    fn from(error: io::Error) -> SessionError {
        SessionError::Socket(error)
    }
}

/// Connects to the WebSocket API and logs on.
pub fn log_on(ws: &str, key: &Credentials, timeout: Duration) -> Result<Socket, SocketError> {
    let mut socket = Socket::open(ws, API_PATH, timeout)?;
    socket.logon(key)?;
    Ok(socket)
}

/// Cancels all open orders of the account and this symbol; having none is no error.
pub(crate) fn cancel_all(socket: &mut Socket, symbol: &str) -> Result<(), SocketError> {
    match socket.call("openOrders.cancelAll", &json!({ "symbol": symbol, "timestamp": unix_ms() }))
    {
        Err(SocketError::Rejected(rejection))
            if rejection.code == Some(Rejection::UNKNOWN_ORDER) =>
        {
            Ok(())
        }
        result => result.map(drop),
    }
}

/// A connection whose frames the load generator reads and writes itself.
pub(crate) struct RawConnection {
    pub(crate) stream: BlockingStream,
    pub(crate) input: ReadBuffer,
    /// Bytes that wait to be written.
    pub(crate) out: Vec<u8>,
}

/// Subscribes to the user data stream, and takes the connection out of the WebSocket library.
pub(crate) fn subscribe(socket: Socket) -> Result<RawConnection, SessionError> {
    subscribe_after(socket, 0)
}

/// Like [`log_on`] and [`subscribe`], with responses and events in SBE.
pub(crate) fn subscribe_in_sbe(ws: &str, key: &Credentials) -> Result<RawConnection, SessionError> {
    let SchemaId { id, version } = SchemaId::SPOT;
    let path = format!("{API_PATH}&responseFormat=sbe&sbeSchemaId={id}&sbeSchemaVersion={version}");
    let mut socket = Socket::open(ws, &path, SETUP_TIMEOUT)?;
    socket.queue("session.logon", &key.signed(json!({}), unix_ms()))?;
    subscribe_after(socket, 1)
}

/// `earlier` is the number of requests whose responses are still to come.
fn subscribe_after(mut socket: Socket, mut earlier: usize) -> Result<RawConnection, SessionError> {
    let method = "userDataStream.subscribe";
    socket.send(json!({ "id": 0, "method": method, "params": {} }).to_string())?;
    // Our decoder reads the response, because `Socket` might also buffer the events that follow it.
    let mut stream = socket.inner.into_inner();
    let mut decoder = Decoder::new(Role::Client, MESSAGE_BYTES_MAX);
    let mut input = ReadBuffer::new(RECEIVE_CAPACITY);
    let mut out = Vec::new();
    loop {
        while let Some(message) = decoder.next_message(&mut input, &mut out)? {
            let (status, bytes) = match message {
                Message::Text(text) => {
                    (response_head(text.as_bytes()).map(|head| head.status), text.as_bytes())
                }
                Message::Binary(bytes) => match read_socket_message(bytes) {
                    Some(SocketMessage::Response { status, .. }) => (Some(status.into()), bytes),
                    _ => continue,
                },
                _ => continue,
            };
            match status {
                Some(200) if earlier == 0 => return Ok(RawConnection { stream, input, out }),
                Some(200) => earlier -= 1,
                Some(_) => return Err(SessionError::Rejected { method, response: shown(bytes) }),
                None => {}
            }
        }
        match stream.read(input.free_space()) {
            Ok(0) => return Err(SessionError::Closed),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            count => input.advance(count?),
        }
    }
}

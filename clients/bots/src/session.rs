//! The setup of a blocking session of the WebSocket API, and the errors of all sessions.

use std::io::{self, Read};
use std::time::Duration;

use sdk::{Credentials, Socket, SocketError, shown, unix_ms};
use serde_json::json;
use tls::client::BlockingStream;

use crate::scan::response_head;
use crate::wire::{FrameReader, WireError};

/// The path of the WebSocket API, with the option that omits rate limits from responses.
pub(crate) const API_PATH: &str = "/ws-api/v3?returnRateLimits=false";

/// The timeout for one response during setup.
pub(crate) const SETUP_TIMEOUT: Duration = Duration::from_secs(10);

/// The size of a connection's receive buffer.
const RECEIVE_CAPACITY: usize = 256 << 10;

/// The reason why a session could not be used.
#[derive(Debug, thiserror::Error)]
pub enum SessionError {
    #[error(transparent)]
    Client(#[from] SocketError),
    #[error("socket: {0}")]
    Socket(io::Error),
    #[error(transparent)]
    Wire(#[from] WireError),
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
pub(crate) fn log_on(
    ws: &str,
    key: &Credentials,
    timeout: Duration,
) -> Result<Socket, SocketError> {
    let mut socket = Socket::open(ws, API_PATH, timeout)?;
    socket.logon(key)?;
    Ok(socket)
}

/// Cancels all open orders of the account and this symbol; having none is no error.
pub(crate) fn cancel_all(socket: &mut Socket, symbol: &str) -> Result<(), SocketError> {
    match socket.call("openOrders.cancelAll", &json!({ "symbol": symbol, "timestamp": unix_ms() }))
    {
        Err(SocketError::Rejected { response, .. }) if response.contains("-2011") => Ok(()),
        result => result.map(drop),
    }
}

/// Subscribes to the user data stream, and hands the connection over to the load generator's codec.
pub(crate) fn subscribe(mut socket: Socket) -> Result<(BlockingStream, FrameReader), SessionError> {
    let method = "userDataStream.subscribe";
    socket.send(json!({ "id": 0, "method": method, "params": {} }).to_string())?;
    // The codec reads the response, because `Socket` might also buffer the events that follow it.
    let (mut stream, mut reader) = (socket.inner.into_inner(), FrameReader::new(RECEIVE_CAPACITY));
    loop {
        while let Some(frame) = reader.next_frame()? {
            match response_head(frame.payload).map(|head| head.status) {
                Some(200) => return Ok((stream, reader)),
                Some(_) => {
                    return Err(SessionError::Rejected { method, response: shown(frame.payload) });
                }
                None => {}
            }
        }
        match stream.read(reader.room()) {
            Ok(0) => return Err(SessionError::Closed),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            count => reader.received(count?),
        }
    }
}

/// A symbol as JSON text with its quotes.
pub(crate) fn symbol_json(symbol: &str) -> String {
    serde_json::Value::from(symbol).to_string()
}

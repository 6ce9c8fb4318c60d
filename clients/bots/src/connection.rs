//! A bot's connection to the WebSocket API. It sends requests and receives messages without interpreting
//! them.

use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use sdk::{Credentials, Endpoint, Rejection, unix_ms};
use tls::Stream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::{self, Message, Utf8Bytes};
use tokio_tungstenite::{WebSocketStream, client_async};

use sdk::scan::response_head;

/// The timeout for connecting, for writing, and for a response during setup.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The reason why a connection is no longer usable.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectionError {
    #[error("{0}")]
    Socket(Box<tungstenite::Error>),
    #[error("closed by the server")]
    Closed,
    /// Nothing arrived in time.
    #[error("no response in time")]
    Timeout,
    /// A setup request was rejected.
    #[error(transparent)]
    Rejected(Rejection),
    /// A status of 500 or more: the outcome of the request is unknown.
    #[error("status {status}: outcome unknown")]
    UnknownOutcome { status: u16 },
}

impl From<tungstenite::Error> for ConnectionError {
    fn from(error: tungstenite::Error) -> ConnectionError {
        match error {
            tungstenite::Error::ConnectionClosed => ConnectionError::Closed,
            error => ConnectionError::Socket(Box::new(error)),
        }
    }
}

/// Connects and upgrades to WebSocket. The caller sets the timeout.
pub async fn open_socket(
    endpoint: &Endpoint,
    path: &str,
) -> tungstenite::Result<WebSocketStream<Stream>> {
    let socket = tokio::net::TcpStream::connect(endpoint.address()).await?;
    socket.set_nodelay(true)?;
    let stream = match endpoint.is_tls {
        true => tls::client::connect(&endpoint.host, socket).await?,
        false => Stream::Plain(socket),
    };
    Ok(client_async(endpoint.upgrade_request(path)?, stream).await?.0)
}

pub(crate) struct Connection {
    socket: WebSocketStream<Stream>,
    next_id: u64,
}

impl Connection {
    pub(crate) async fn open(
        endpoint: &Endpoint,
        path: &str,
    ) -> Result<Connection, ConnectionError> {
        let opened = timeout(TIMEOUT, open_socket(endpoint, path)).await;
        let socket = opened.map_err(|_| ConnectionError::Timeout)??;
        Ok(Connection { socket, next_id: 1 })
    }

    pub(crate) async fn logon(&mut self, credentials: &Credentials) -> Result<(), ConnectionError> {
        let parameters = credentials.signed(serde_json::json!({}), unix_ms()).to_string();
        self.call("session.logon", &parameters).await.map(drop)
    }

    /// Buffers a request and returns its id. [`Connection::flush`] sends it.
    pub(crate) async fn request(
        &mut self,
        method: &'static str,
        parameters: &str,
    ) -> Result<u64, ConnectionError> {
        let id = self.next_id;
        self.next_id += 1;
        let request = format!("{{\"id\":{id},\"method\":\"{method}\",\"params\":{parameters}}}");
        let feed = self.socket.feed(Message::text(request));
        timeout(TIMEOUT, feed).await.map_err(|_| ConnectionError::Timeout)??;
        Ok(id)
    }

    pub(crate) async fn flush(&mut self) -> Result<(), ConnectionError> {
        Ok(timeout(TIMEOUT, self.socket.flush()).await.map_err(|_| ConnectionError::Timeout)??)
    }

    /// Sends one request and waits for its response, which must have status 200. Other messages are dropped.
    pub(crate) async fn call(
        &mut self,
        method: &'static str,
        parameters: &str,
    ) -> Result<Utf8Bytes, ConnectionError> {
        let id = self.request(method, parameters).await?;
        self.flush().await?;
        let response = async {
            loop {
                let message = self.next_message().await?;
                match response_head(message.as_bytes()) {
                    Some(head) if head.id == id => {
                        return Ok::<_, ConnectionError>((head.status, message));
                    }
                    _ => {}
                }
            }
        };
        let (status, response) =
            timeout(TIMEOUT, response).await.map_err(|_| ConnectionError::Timeout)??;
        match status {
            200 => Ok(response),
            _ => Err(ConnectionError::Rejected(Rejection::of(method, response.as_bytes()))),
        }
    }

    /// Returns the next text message. The library replies to pings. Cancel-safe.
    pub(crate) async fn next_message(&mut self) -> Result<Utf8Bytes, ConnectionError> {
        loop {
            match self.socket.next().await {
                Some(Ok(Message::Text(text))) => return Ok(text),
                Some(Ok(Message::Close(_))) | None => return Err(ConnectionError::Closed),
                Some(Ok(_)) => {}
                Some(Err(error)) => return Err(error.into()),
            }
        }
    }
}

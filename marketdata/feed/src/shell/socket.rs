//! A WebSocket client connection: it receives messages, pings and pongs, and sends text.

use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use hyper::header::{HeaderValue, RETRY_AFTER, USER_AGENT};
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{self, Bytes, Message, Utf8Bytes};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};

use super::error::Error;
use super::http::number;
use super::net::{AGENT, Duplex, Net, Target};

/// Longest message that is read: a venue's snapshots are below 1 MiB.
const MESSAGE_BYTES_MAX: usize = 16 << 20;
/// The size limit of the write buffer, which only holds subscriptions and pings.
const WRITE_BYTES_MAX: usize = 1 << 20;
/// The peer is considered dead if a write takes longer than this.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// An event received from the socket.
pub(crate) enum Incoming {
    Text(Utf8Bytes),
    /// A binary message; some venues compress their messages.
    Binary(Bytes),
    /// A ping or a pong. Pings get an automatic reply.
    Heartbeat,
    /// The connection has closed, with the peer's reason.
    Closed(String),
}

pub(crate) struct Socket {
    inner: WebSocketStream<Box<dyn Duplex>>,
}

impl Socket {
    pub(crate) async fn open(net: &Net, url: &str, limit: Duration) -> Result<Socket, Error> {
        let opened = timeout(limit, Socket::open_without_timeout(net, url)).await;
        opened.map_err(|_| Error::Timeout { what: "opening the WebSocket" })?
    }

    async fn open_without_timeout(net: &Net, url: &str) -> Result<Socket, Error> {
        let target = Target::parse(url)?;
        let mut request = url.into_client_request().map_err(failed)?;
        request.headers_mut().insert(USER_AGENT, HeaderValue::from_static(AGENT));
        let stream = net.dial(&target).await?;
        let config = WebSocketConfig::default()
            .max_message_size(Some(MESSAGE_BYTES_MAX))
            .max_frame_size(Some(MESSAGE_BYTES_MAX))
            .max_write_buffer_size(WRITE_BYTES_MAX);
        let opened = client_async_with_config(request, stream, Some(config)).await;
        let (inner, _) = opened.map_err(failed)?;
        Ok(Socket { inner })
    }

    /// Waits for the next event. Cancel-safe.
    pub(crate) async fn next(&mut self) -> Incoming {
        match self.inner.next().await {
            Some(Ok(Message::Text(text))) => Incoming::Text(text),
            Some(Ok(Message::Binary(bytes))) => Incoming::Binary(bytes),
            Some(Ok(Message::Close(frame))) => Incoming::Closed(match frame {
                Some(frame) => format!("closed with {} {}", frame.code, frame.reason),
                None => "closed".to_owned(),
            }),
            Some(Ok(_)) => Incoming::Heartbeat,
            Some(Err(error)) => Incoming::Closed(error.to_string()),
            None => Incoming::Closed("closed".to_owned()),
        }
    }

    pub(crate) async fn send(&mut self, message: Message) -> Result<(), Error> {
        let written = timeout(WRITE_TIMEOUT, self.inner.send(message)).await;
        written.map_err(|_| Error::Timeout { what: "sending" })?.map_err(failed)
    }

    /// Sends a close frame, and ignores any error.
    pub(crate) async fn close(mut self) {
        let _ = timeout(Duration::from_millis(200), self.inner.close(None)).await;
    }
}

fn failed(error: tungstenite::Error) -> Error {
    match error {
        tungstenite::Error::Http(response) => Error::Rejected {
            status: response.status().as_u16(),
            retry_after_s: number(response.headers(), RETRY_AFTER.as_str()),
        },
        error => Error::WebSocket(Box::new(error)),
    }
}

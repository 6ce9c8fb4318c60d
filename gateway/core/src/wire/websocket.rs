//! The server side of a WebSocket: the upgrade handshake, and the open socket.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use futures_util::FutureExt;
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use websocket::Codec;

use crate::error::ApiError;
use crate::wire::http::error_response;

/// A connection that is paused receives about this much, to find a close frame.
const READ_AHEAD_BYTES_MAX: usize = 32 * 1024;
/// The only version of the protocol.
const VERSION: &str = "13";
const NO_UPGRADE: &str = "This path requires a WebSocket upgrade.";
const NO_UPGRADE_OF_STREAM: &str = "This path requires a WebSocket upgrade. Over plain HTTP, request \
    /stream/sse?streams=<symbol>@trade for spot, or /market/stream/sse for futures.";

/// A valid WebSocket upgrade request.
pub struct UpgradeRequest {
    key: HeaderValue,
    upgrade: OnUpgrade,
}

/// Whether a comma-separated header of this name contains the word.
fn header_contains(headers: &HeaderMap, name: header::HeaderName, word: &str) -> bool {
    let words = headers.get_all(name).iter().filter_map(|value| value.to_str().ok());
    words.flat_map(|value| value.split(',')).any(|it| it.trim().eq_ignore_ascii_case(word))
}

impl<S: Send + Sync> FromRequestParts<S> for UpgradeRequest {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<UpgradeRequest, Response> {
        let headers = &parts.headers;
        let is_upgrade = parts.method == Method::GET
            && header_contains(headers, header::CONNECTION, "upgrade")
            && header_contains(headers, header::UPGRADE, "websocket");
        let key = headers.get(header::SEC_WEBSOCKET_KEY).cloned().filter(|_| is_upgrade);
        let is_version_13 =
            headers.get(header::SEC_WEBSOCKET_VERSION).is_some_and(|it| it == VERSION);
        let Some((key, upgrade)) = key.zip(parts.extensions.remove::<OnUpgrade>()) else {
            let is_of_api = parts.uri.path().starts_with("/ws-");
            return Err(reject(if is_of_api { NO_UPGRADE } else { NO_UPGRADE_OF_STREAM }));
        };
        if !is_version_13 {
            let mut response = reject("This path requires WebSocket version 13.");
            let version = HeaderValue::from_static(VERSION);
            response.headers_mut().insert(header::SEC_WEBSOCKET_VERSION, version);
            return Err(response);
        }
        Ok(UpgradeRequest { key, upgrade })
    }
}

fn reject(why: &'static str) -> Response {
    error_response(StatusCode::UPGRADE_REQUIRED, &ApiError::new(-1000, why))
}

impl UpgradeRequest {
    /// Returns the upgrade response, and runs `serve` on the socket once that is sent.
    pub fn on_upgrade<F>(
        self,
        codec: Codec,
        serve: impl FnOnce(ClientSocket) -> F + Send + 'static,
    ) -> Response
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let accept = accept(self.key.as_bytes());
        tokio::spawn(async move {
            // The client may have disconnected.
            if let Ok(upgraded) = self.upgrade.await {
                serve(Socket::new(TokioIo::new(upgraded), codec)).await;
            }
        });
        let headers = [
            (header::CONNECTION, "upgrade"),
            (header::UPGRADE, "websocket"),
            (header::SEC_WEBSOCKET_ACCEPT, accept.as_str()),
        ];
        (StatusCode::SWITCHING_PROTOCOLS, headers).into_response()
    }
}

/// RFC 6455, 4.2.2.
fn accept(key: &[u8]) -> String {
    let mut digest = ring::digest::Context::new(&ring::digest::SHA1_FOR_LEGACY_USE_ONLY);
    digest.update(key);
    digest.update(b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
    base64::engine::general_purpose::STANDARD.encode(digest.finish())
}

/// A client's connection.
pub type ClientSocket = Socket<TokioIo<Upgraded>>;

/// One connection.
pub struct Socket<S> {
    stream: S,
    pub codec: Codec,
    /// The number of bytes of the codec's output that were written.
    written: usize,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Socket<S> {
    pub fn new(stream: S, codec: Codec) -> Socket<S> {
        Socket { stream, codec, written: 0 }
    }

    /// Reads the available input. Returns `false` if the client has disconnected. Cancel safe.
    pub async fn fill(&mut self) -> io::Result<bool> {
        std::future::poll_fn(|context| self.poll_fill(context)).await
    }

    /// Reads what has arrived without handling it, and returns whether the client has closed the connection.
    pub fn is_closed_by_client(&mut self) -> bool {
        while self.codec.unread() < READ_AHEAD_BYTES_MAX {
            match self.fill().now_or_never() {
                Some(Ok(true)) => {}
                Some(Ok(false) | Err(_)) => return true,
                None => break,
            }
        }
        self.codec.has_unread_close()
    }

    fn poll_fill(&mut self, context: &mut Context<'_>) -> Poll<io::Result<bool>> {
        let mut room = ReadBuf::new(self.codec.input.free_space());
        ready!(Pin::new(&mut self.stream).poll_read(context, &mut room))?;
        let count = room.filled().len();
        self.codec.input.advance(count);
        Poll::Ready(Ok(count > 0))
    }

    /// Writes all of the codec's output. If it is canceled, the next call continues.
    pub async fn flush(&mut self) -> io::Result<()> {
        std::future::poll_fn(|context| self.poll_flush(context)).await
    }

    pub fn poll_flush(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while let Some(rest) = self.codec.out.get(self.written..).filter(|rest| !rest.is_empty()) {
            match ready!(Pin::new(&mut self.stream).poll_write(context, rest))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.written += count,
            }
        }
        self.codec.out.clear();
        self.written = 0;
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_of_the_rfc_has_its_accept_value() {
        assert_eq!(accept(b"dGhlIHNhbXBsZSBub25jZQ=="), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
    }
}

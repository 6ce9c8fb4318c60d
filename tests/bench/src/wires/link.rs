//! A blocking connection that splits received bytes into messages without copying them.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use tungstenite::client::IntoClientRequest;
use websocket::frame::{push_masked, split_frame};

use crate::Result;
use crate::server::Server;

const TIMEOUT: Duration = Duration::from_secs(30);
pub(super) const READ_BYTES: usize = 256 * 1024;
/// The first byte of a complete WebSocket frame.
const TEXT_FRAME: u8 = 0x81;
const BINARY_FRAME: u8 = 0x82;

/// Returns a client's WebSocket frame.
pub(super) fn text_frame(text: &[u8]) -> Vec<u8> {
    let mut frame = Vec::new();
    push_masked(&mut frame, TEXT_FRAME, text, [1, 2, 3, 4]);
    frame
}

/// A socket, and the received bytes that are not read yet.
pub(super) struct Link {
    pub(super) stream: TcpStream,
    buffer: Vec<u8>,
    unread: std::ops::Range<usize>,
    /// When the last read returned.
    pub(super) read_at: Instant,
}

impl Link {
    pub(super) fn connect(address: &str) -> Result<Link> {
        let stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        Ok(Link { stream, buffer: vec![0; READ_BYTES], unread: 0..0, read_at: Instant::now() })
    }

    /// The server must send nothing until it gets a message or the market changes.
    pub(super) fn websocket(server: &Server, path: &str, api_key: &str) -> Result<Link> {
        let link = Link::connect(server.ws().trim_start_matches("ws://"))?;
        let mut request = format!("{}{path}", server.ws()).into_client_request()?;
        request.headers_mut().insert("x-mbx-apikey", api_key.parse()?);
        tungstenite::client(request, link.stream.try_clone()?)?;
        Ok(link)
    }

    /// Connects to streams, and waits until the server has subscribed it to those in the path.
    pub(super) fn subscriber(server: &Server, path: &str, api_key: &str) -> Result<Link> {
        let mut link = Link::websocket(server, path, api_key)?;
        let request = br#"{"id":1,"method":"LIST_SUBSCRIPTIONS"}"#;
        link.stream.write_all(&text_frame(request))?;
        link.next_frame()?;
        Ok(link)
    }

    /// Returns the next message. `length` returns that of the first one in the bytes, if it is complete.
    pub(super) fn next(
        &mut self,
        length: impl Fn(&[u8]) -> Result<Option<usize>>,
    ) -> Result<&[u8]> {
        loop {
            if let Some(length) = length(&self.buffer[self.unread.clone()])? {
                self.unread.start += length;
                return Ok(&self.buffer[self.unread.start - length..self.unread.start]);
            }
            self.buffer.copy_within(self.unread.clone(), 0);
            let kept = self.unread.len();
            let count = match self.stream.read(&mut self.buffer[kept..]) {
                Ok(0) => return Err("the server closed a connection".into()),
                Ok(count) => count,
                Err(error) => {
                    return Err(format!("an expected message did not come: {error}").into());
                }
            };
            (self.unread, self.read_at) = (0..kept + count, Instant::now());
        }
    }

    /// Returns the payload of the next text or binary frame, and whether it is binary.
    pub(super) fn next_frame(&mut self) -> Result<(&[u8], bool)> {
        let length = |bytes: &[u8]| Ok(split_frame(bytes).map(|it| bytes.len() - it.2.len()));
        // Pings are skipped. A run ends long before the server misses a pong.
        while !matches!(self.peek(length)?, TEXT_FRAME | BINARY_FRAME) {
            self.next(length)?;
        }
        let (first, payload, _) = split_frame(self.next(length)?).ok_or("an incomplete frame")?;
        Ok((payload, first == BINARY_FRAME))
    }

    /// Returns the first byte of the next message.
    fn peek(&mut self, length: impl Fn(&[u8]) -> Result<Option<usize>>) -> Result<u8> {
        let message = self.next(length)?;
        let (first, length) = (message[0], message.len());
        self.unread.start -= length;
        Ok(first)
    }
}

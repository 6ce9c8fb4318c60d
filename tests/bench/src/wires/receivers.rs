//! Receivers of market data that know when the kernel got each message (`SO_TIMESTAMPNS`).

use std::io::{self, ErrorKind, IoSliceMut, Read, Write};
use std::net::{TcpStream, UdpSocket};
use std::os::fd::{AsFd, AsRawFd};
use std::time::Duration;

use itch::mold::Packet;
use itch::{Body, Message};
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg, setsockopt, sockopt};
use nix::sys::time::{TimeSpec, TimeValLike};
use tungstenite::WebSocket;

use super::exchange::{Change, Exchange, SYMBOL, TIMEOUT, connect, now_ns, number_after};
use crate::Result;

/// A receiver returns after this long without a message, so that its thread can end.
pub(super) const READ_TIMEOUT: Duration = Duration::from_millis(50);
/// The two times of an arrival, in the order of [`Times`].
pub(super) const CLOCKS: [&str; 2] = ["kernel", "thread"];

/// When the kernel received a message, and when the read returned it to the receiver's thread.
pub(super) type Times = [u64; 2];

pub(super) trait Receiver: Send {
    /// Waits for one message. Returns `None` at a timeout, and for a message that changes no order. The times
    /// are `None` if the kernel has not begun to take timestamps yet.
    fn receive(&mut self) -> Result<Option<(Change, Option<Times>)>>;
}

/// A socket that keeps the times of its last read.
struct Timestamped<S> {
    socket: S,
    control: Vec<u8>,
    times: Option<Times>,
}

impl<S: AsFd> Timestamped<S> {
    fn new(socket: S) -> Result<Timestamped<S>> {
        setsockopt(&socket, sockopt::ReceiveTimestampns, &true)?;
        Ok(Timestamped { socket, control: nix::cmsg_space!(TimeSpec), times: None })
    }
}

impl<S: AsFd> Read for Timestamped<S> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let (socket, mut parts) = (self.socket.as_fd().as_raw_fd(), [IoSliceMut::new(buffer)]);
        let received =
            recvmsg::<()>(socket, &mut parts, Some(&mut self.control), MsgFlags::empty())?;
        let returned_ns = now_ns();
        self.times = received.cmsgs()?.find_map(|message| match message {
            ControlMessageOwned::ScmTimestampns(time) => {
                Some([time.num_nanoseconds() as u64, returned_ns])
            }
            _ => None,
        });
        Ok(received.bytes)
    }
}

impl Write for Timestamped<TcpStream> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.socket.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.socket.flush()
    }
}

fn is_timeout(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted)
}

/// Joins line A of the ITCH feed.
pub(super) fn multicast(exchange: &Exchange) -> Result<Box<dyn Receiver>> {
    let socket = itch::receiver::join(exchange.feed.groups[0], exchange.feed.interface)?;
    socket.set_nonblocking(false)?;
    socket.set_read_timeout(Some(READ_TIMEOUT))?;
    Ok(Box::new(Timestamped::new(socket)?))
}

impl Receiver for Timestamped<UdpSocket> {
    fn receive(&mut self) -> Result<Option<(Change, Option<Times>)>> {
        let mut packet = [0; itch::mold::PACKET_BYTES_MAX];
        let length = match self.read(&mut packet) {
            Err(error) if is_timeout(&error) => return Ok(None),
            read => read?,
        };
        let Some((_, message)) = Packet::parse(&packet[..length])?.messages().last() else {
            return Ok(None);
        };
        Ok(match Message::decode(message)?.body {
            Body::Add { reference, .. } => Some((Change::Added(reference), self.times)),
            Body::Delete { reference } => Some((Change::Deleted(reference), self.times)),
            _ => None,
        })
    }
}

/// Subscribes to `<symbol>@orders`, and waits for the confirmation.
pub(super) fn websocket(exchange: &Exchange) -> Result<Box<dyn Receiver>> {
    let stream = Timestamped::new(connect(&exchange.server)?)?;
    stream.socket.set_read_timeout(Some(TIMEOUT))?;
    let handshake = tungstenite::client(format!("{}/ws", exchange.server.ws()), stream);
    let (mut socket, _) = handshake.map_err(|error| error.to_string())?;
    let name = SYMBOL.to_lowercase();
    socket.send(format!(r#"{{"id":1,"method":"SUBSCRIBE","params":["{name}@orders"]}}"#).into())?;
    socket.read()?;
    socket.get_ref().socket.set_read_timeout(Some(READ_TIMEOUT))?;
    Ok(Box::new(socket))
}

impl Receiver for WebSocket<Timestamped<TcpStream>> {
    fn receive(&mut self) -> Result<Option<(Change, Option<Times>)>> {
        let message = match self.read() {
            Err(tungstenite::Error::Io(error)) if is_timeout(&error) => return Ok(None),
            read => read?,
        };
        let tungstenite::Message::Text(text) = message else { return Ok(None) };
        let added = number_after(&text, r#""ADDED","i":""#).map(Change::Added);
        let deleted = number_after(&text, r#""DELETED","i":""#).map(Change::Deleted);
        Ok(added.or(deleted).map(|change| (change, self.get_ref().times)))
    }
}

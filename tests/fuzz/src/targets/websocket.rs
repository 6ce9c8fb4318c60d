//! Fuzzes a client's WebSocket bytes, in chunks of any size. The gateway's own codec must receive the same
//! messages, send the same responses and reject the same input as tungstenite.

use std::io::{self, Read, Write};

use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{self, Error, WebSocket, error::ProtocolError};
use websocket::{Codec, InvalidFrame, Message};

use crate::choices::Choices;
use crate::feedback::note;
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "websocket", run: websocket, corpus, words: WORDS, length_max: 2_048 };

/// Small, so that it is reached.
const MESSAGE_MAX: usize = 300;
const ROOM: usize = 64;

const WORDS: &[&str] = &[
    // Frames of a client whose mask is 0: "é" in one frame and in two fragments, ping, close.
    "\u{1}", "\0\0\0\0", "é", "\u{7f}", "text",
];

/// The first byte selects how the rest is read.
const AS_IT_IS: u8 = 0;
const IN_FRAMES: u8 = 1;

fn corpus() -> Vec<Vec<u8>> {
    let zeros = [0; 4];
    let frame = |first: u8, mask: [u8; 4], payload: &[u8]| {
        let masked = payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask);
        let head = [first, 0x80 | payload.len().min(125) as u8];
        [&head[..], &mask, &masked.collect::<Vec<u8>>()].concat()
    };
    let streams = [
        frame(0x81, [1, 2, 3, 200], b"{\"id\":1,\"method\":\"ping\"}"),
        [frame(0x01, zeros, b"ab\xc3"), frame(0x89, zeros, b"x"), frame(0x80, zeros, b"\xa9")]
            .concat(),
        [frame(0x82, zeros, &[0xff; 125]), frame(0x8a, zeros, b""), frame(0x88, zeros, b"")]
            .concat(),
        [frame(0x88, [9; 4], b"\x03\xe8bye"), frame(0x81, zeros, b"too late")].concat(),
        [&[0x81, 0xfe, 0, 126][..], &zeros, &[b'a'; 126]].concat(),
        [&[0x81, 0xff, 0, 0, 0, 0, 0, 0, 0, 3][..], &zeros, b"abc"].concat(),
    ];
    let mut inputs: Vec<Vec<u8>> =
        streams.iter().map(|stream| [&[AS_IT_IS, 7, 200][..], stream].concat()).collect();
    for first in 0..=15 {
        let frames = [first | 0x80, first, 0x80, 0, first | 0x80];
        let described = frames.iter().flat_map(|&first| [0, first, 1, first, 5, 0, first, 3]);
        inputs.push([IN_FRAMES, 1, 30].into_iter().chain(described).collect());
    }
    inputs
}

pub fn websocket(data: &[u8]) {
    let mut choices = Choices::new(data);
    let is_described = choices.below(2) == usize::from(IN_FRAMES);
    // At least one byte.
    let pieces = [choices.byte(), choices.byte()].map(|length| usize::from(length) + 1);
    let stream = if is_described { frames(&mut choices) } else { choices.rest().to_vec() };
    let ours = read_by_codec(&stream, pieces);
    let mut theirs = read_by_tungstenite(&stream);
    if ours.end == End::Rejected && theirs.end == End::Open {
        // tungstenite checks some things only when a frame is complete. Zeros complete it, and form no valid frame.
        theirs = read_by_tungstenite(&[&stream[..], &[0; MESSAGE_MAX + 14]].concat());
    }
    note((
        ours.end,
        ours.received.len(),
        ours.received.last().map(|(kind, _)| *kind),
        stream.len() / 32,
    ));
    assert_eq!(ours, theirs, "{stream:02x?} in pieces of {pieces:?}");
}

/// Builds the frames that the input describes, with only a few faults.
fn frames(choices: &mut Choices<'_>) -> Vec<u8> {
    let mut stream = Vec::new();
    while !choices.is_over() && stream.len() < 4_096 {
        let oddity = choices.byte();
        let first =
            if oddity < 16 { choices.byte() } else { choices.pick(&[0x81, 1, 0, 0x80, 0x89]) };
        let length = match choices.below(8) {
            0 => MESSAGE_MAX - 1 + choices.below(3),
            1 => 124 + choices.below(4),
            _ => choices.below(16),
        };
        let is_masked = if oddity == 255 { 0 } else { 0x80 };
        match (length, oddity % 8) {
            (0..=125, 1..) => stream.extend([first, is_masked | length as u8]),
            // Longer than it need be.
            (_, 0) => {
                stream.extend([first, is_masked | 127]);
                stream.extend((length as u64).to_be_bytes());
            }
            _ => {
                stream.extend([first, is_masked | 126]);
                stream.extend((length as u16).to_be_bytes());
            }
        }
        let mask = [choices.byte(), 0, 0x20, 0];
        if is_masked != 0 {
            stream.extend(mask);
        }
        let text = choices.pick(&["a", "é", "€", "\u{1f980}"]).as_bytes();
        let from = choices.below(text.len());
        let payload = text.iter().cycle().skip(from).take(length);
        stream.extend(payload.zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask));
    }
    stream
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum End {
    Rejected,
    Closed,
    /// More may come.
    Open,
}

#[derive(Debug, PartialEq, Eq)]
struct Conversation {
    received: Vec<(&'static str, Vec<u8>)>,
    end: End,
    sent: Vec<u8>,
}

fn read_by_codec(stream: &[u8], pieces: [usize; 2]) -> Conversation {
    let (mut codec, mut received) =
        (Codec::new(websocket::Role::Server, MESSAGE_MAX, ROOM), Vec::new());
    let (mut rest, mut pieces) = (stream, pieces.into_iter().cycle());
    let mut end = End::Open;
    while !rest.is_empty() && end == End::Open {
        let room = codec.input.free_space();
        let length = pieces.next().unwrap_or(1).min(room.len()).min(rest.len());
        let (piece, later) = rest.split_at(length);
        room[..length].copy_from_slice(piece);
        codec.input.advance(length);
        rest = later;
        end = loop {
            match codec.next_message() {
                Ok(Some(Message::Text(text))) => received.push(("text", text.as_bytes().to_vec())),
                Ok(Some(Message::Binary(bytes))) => received.push(("binary", bytes.to_vec())),
                Ok(Some(Message::Ping(payload))) => received.push(("ping", payload.to_vec())),
                Ok(Some(Message::Pong(payload))) => received.push(("pong", payload.to_vec())),
                Ok(Some(Message::Close)) => break End::Closed,
                Ok(None) => break End::Open,
                Err(InvalidFrame) => break End::Rejected,
            }
        };
    }
    Conversation { received, end, sent: codec.out }
}

fn read_by_tungstenite(stream: &[u8]) -> Conversation {
    let config = WebSocketConfig::default()
        .max_message_size(Some(MESSAGE_MAX))
        .max_frame_size(Some(MESSAGE_MAX))
        .read_buffer_size(ROOM);
    let peer = Peer { sends: stream, receives: Vec::new() };
    let mut socket = WebSocket::from_raw_socket(peer, Role::Server, Some(config));
    let mut received = Vec::new();
    let end = loop {
        match socket.read() {
            Ok(tungstenite::Message::Text(text)) => {
                received.push(("text", text.as_bytes().to_vec()))
            }
            Ok(tungstenite::Message::Binary(bytes)) => received.push(("binary", bytes.to_vec())),
            Ok(tungstenite::Message::Ping(payload)) => received.push(("ping", payload.to_vec())),
            Ok(tungstenite::Message::Pong(payload)) => received.push(("pong", payload.to_vec())),
            Ok(_) => {}
            Err(Error::ConnectionClosed) => break End::Closed,
            Err(Error::Protocol(ProtocolError::ResetWithoutClosingHandshake)) => break End::Open,
            Err(Error::Protocol(_) | Error::Capacity(_) | Error::Utf8(_)) => break End::Rejected,
            Err(error) => panic!("{error}"),
        }
    };
    Conversation { received, end, sent: socket.get_ref().receives.clone() }
}

/// A client that has sent everything already.
struct Peer<'a> {
    sends: &'a [u8],
    receives: Vec<u8>,
}

impl Read for Peer<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.sends.read(into)
    }
}

impl Write for Peer<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.receives.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seed_streams_are_received() {
        let received = |at: usize| read_by_codec(&corpus()[at][3..], [9, 1]).received;
        assert_eq!(received(1), [("ping", b"x".to_vec()), ("text", "abé".into())]);
        assert_eq!((received(0).len(), received(2).len(), received(3).len()), (1, 2, 0));
    }
}

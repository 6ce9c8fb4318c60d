//! Test helpers for connections: WebSocket frames as a client writes and reads them.

use std::sync::Arc;
use std::time::Duration;

use crate::wire::fairness::Fairness;
use crate::wire::outbox::{Close, Outbox};
use websocket::frame::{OPCODE, opcode, push_masked, split_frame};

/// Takes all queued messages. Shared messages are returned without a copy.
pub fn drain(outbox: &Outbox, into: &mut Vec<Arc<str>>) -> Option<Close> {
    let (frames, shared, close) = outbox.take_queued();
    into.extend(texts_of(&frames).into_iter().map(Arc::from));
    into.extend(shared);
    close
}

pub fn fairness() -> Fairness {
    Fairness::new(&Arc::default(), Duration::from_secs(10))
}

/// Parses frames as a client does, and returns the opcode and payload of each.
pub fn frames_of(mut bytes: &[u8]) -> Vec<(u8, Vec<u8>)> {
    let mut frames = Vec::new();
    while let Some((first, payload, rest)) = split_frame(bytes) {
        frames.push((first & OPCODE, payload.to_vec()));
        bytes = rest;
    }
    assert!(bytes.is_empty(), "an incomplete frame");
    frames
}

/// Returns the payloads of the text frames.
pub fn texts_of(bytes: &[u8]) -> Vec<String> {
    let texts = frames_of(bytes).into_iter().filter(|(code, _)| *code == opcode::TEXT);
    texts.map(|(_, payload)| String::from_utf8(payload).expect("a valid frame")).collect()
}

pub fn client_frame(first: u8, payload: &[u8], mask: [u8; 4]) -> Vec<u8> {
    let mut frame = Vec::new();
    push_masked(&mut frame, first, payload, mask);
    frame
}

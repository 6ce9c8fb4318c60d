//! Tests of the outbox: order, limits, and the hand-over between task and writer.

use super::*;
use crate::testing::wire::{frames_of, texts_of};
use websocket::frame::opcode::{BINARY, TEXT};

#[test]
fn a_message_behind_a_shared_one_counts_fully_in_the_total() {
    let outbox = || {
        let limits = OutboxLimits { messages_max: 9, bytes_max: 1 << 20 };
        Outbox::sharing(limits, Pool::new(1_000, 0).share())
    };
    let (shared, long) = (Arc::from("x".repeat(2_000)), "y".repeat(2_000));
    let (of_all, own) = (outbox(), outbox());
    of_all.push_shared(&shared);
    assert!(!of_all.is_closed());
    own.push_shared(&Arc::from("x"));
    own.push(&[long.as_bytes()]);
    assert!(own.is_closed());
}

fn outbox() -> Outbox {
    Outbox::new(OutboxLimits { messages_max: 9, bytes_max: 1 << 20 })
}

/// Takes everything, piece by piece.
fn take_all(outbox: &Outbox) -> Vec<u8> {
    let (mut all, mut piece) = (Vec::new(), Vec::new());
    loop {
        outbox.take(&mut piece);
        assert!(piece.len() <= PIECE_BYTES + 16, "{}", piece.len());
        if piece.is_empty() {
            return all;
        }
        all.append(&mut piece);
    }
}

#[test]
fn messages_go_out_in_their_order() {
    let (outbox, long) = (outbox(), Arc::from("x".repeat(3 * PIECE_BYTES)));
    outbox.push(&[b"own", b" one"]);
    outbox.push_shared(&long);
    outbox.push(&[b"later"]);
    outbox.close(Close::TooOld);
    outbox.push(&[b"too late"]);
    let all = take_all(&outbox);
    assert_eq!(texts_of(&all), ["own one", &long, "later"]);
}

#[test]
fn binary_and_text_messages_keep_their_order() {
    let (outbox, long) = (outbox(), vec![0xff; 3 * PIECE_BYTES]);
    let messages =
        [(BINARY, &b"\x80"[..]), (TEXT, b"a"), (BINARY, &long), (BINARY, b"\x81"), (TEXT, b"b")];
    for (code, bytes) in messages {
        match code {
            TEXT => outbox.push(&[bytes]),
            _ => outbox.publish_binary(&BinaryMessage::new(bytes), &mut WakeList::default()),
        }
    }
    assert_eq!(frames_of(&take_all(&outbox)), messages.map(|(code, it)| (code, it.to_vec())));
}

#[test]
fn messages_wait_behind_a_reserved_place() {
    let outbox = Arc::new(Outbox::new(OutboxLimits { messages_max: 10, bytes_max: 1_000 }));
    let push = |text: &[u8]| outbox.push_framed(true, None, |out| out.extend(text));
    push(b"a");
    let [first, mut slow, last] = [b"c", b"d", b"f"].map(|next| {
        let mut response = PendingResponse::of(&outbox);
        response.reserve_place();
        push(next);
        response
    });
    assert_eq!(take_all(&outbox), b"a");
    first.respond_framed(None, |out| out.extend(b"bb"));
    slow.release_place();
    assert_eq!(take_all(&outbox), b"bbcd");
    slow.respond_framed(None, |out| out.extend(b"g"));
    last.respond_framed(None, |out| out.extend(b"e"));
    assert_eq!(take_all(&outbox), b"efg");
}

#[test]
fn each_response_gets_its_own_place_in_whatever_order_they_are_built() {
    let outbox = Arc::new(Outbox::new(OutboxLimits { messages_max: 10, bytes_max: 1_000 }));
    let [first, second, mut released, last] = [&b"b"[..], b"", b"d", b"f"].map(|next| {
        let mut response = PendingResponse::of(&outbox);
        response.reserve_place();
        outbox.push_framed(true, None, |out| out.extend(next));
        response
    });
    last.respond_framed(None, |out| out.extend(b"e"));
    released.release_place();
    second.respond_framed(None, |out| out.extend(b"cc"));
    assert_eq!(take_all(&outbox), b"");
    first.respond_framed(None, |out| out.extend(b"a"));
    assert_eq!(take_all(&outbox), b"abccdef");
}

#[test]
fn a_message_that_was_begun_is_written_to_its_end() {
    let (outbox, long) = (outbox(), Arc::from("x".repeat(2 * PIECE_BYTES)));
    outbox.push_shared(&long);
    let mut all = Vec::new();
    assert_eq!(outbox.take(&mut all), None);
    (0..9).for_each(|_| outbox.push(&[b"more"]));
    assert!(outbox.is_closed());
    all.extend(take_all(&outbox));
    assert_eq!(texts_of(&all), [&*long]);
}

//! Tests of the codec in both roles. The fuzz target `websocket` compares it with tungstenite.

use protocol::random::Random;

use crate::frame::{FINAL, opcode, push_frame, push_masked, write_client_text};
use crate::{Codec, InvalidFrame, Message, Role};

fn client_frame(first: u8, payload: &[u8], mask: [u8; 4]) -> Vec<u8> {
    let mut frame = Vec::new();
    push_masked(&mut frame, first, payload, mask);
    frame
}

fn codec(bytes: &[u8]) -> Codec {
    let mut codec = Codec::new(Role::Server, 100_000, 4_096);
    receive(&mut codec, bytes);
    codec
}

fn receive(codec: &mut Codec, mut bytes: &[u8]) {
    while !bytes.is_empty() {
        let space = codec.input.free_space();
        let (now, later) = bytes.split_at(space.len().min(bytes.len()));
        space[..now.len()].copy_from_slice(now);
        codec.input.advance(now.len());
        bytes = later;
    }
}

#[test]
fn messages_of_every_length_are_read_as_they_were_sent() {
    for length in [0, 1, 7, 8, 125, 126, 127, 65_535, 65_536, 100_000] {
        let text: String = (0..length).map(|it| char::from(b'a' + (it % 26) as u8)).collect();
        let frame = client_frame(FINAL | 1, text.as_bytes(), [1, 2, 3, 200]);
        assert_eq!(codec(&frame).next_message(), Ok(Some(Message::Text(&text))));
        assert_eq!(codec(&frame[..frame.len() - 1]).next_message(), Ok(None));
    }
    let long = client_frame(FINAL | 1, &vec![b'a'; 100_001], [0; 4]);
    assert_eq!(codec(&long).next_message(), Err(InvalidFrame));
}

#[test]
fn a_message_in_parts_is_one_and_controls_come_between() {
    let mut bytes = client_frame(1, b"ab\xc3", [9; 4]);
    bytes.extend(client_frame(FINAL | 9, b"ping", [9; 4]));
    bytes.extend(client_frame(0, b"", [9; 4]));
    bytes.extend(client_frame(FINAL, b"\xa9fghijklmnopqrstuvwxyz0123456789", [7; 4]));
    bytes.extend(client_frame(FINAL | 1, b"next", [9; 4]));
    let mut codec = codec(&bytes);
    assert_eq!(codec.next_message(), Ok(Some(Message::Ping(b"ping"))));
    assert_eq!(codec.out, b"\x8a\x04ping");
    let joined = "abéfghijklmnopqrstuvwxyz0123456789";
    assert_eq!(codec.next_message(), Ok(Some(Message::Text(joined))));
    assert_eq!(codec.next_message(), Ok(Some(Message::Text("next"))));
    assert_eq!(codec.next_message(), Ok(None));
}

#[test]
fn what_is_no_frame_of_a_client_is_rejected() {
    let unmasked = [FINAL | 1, 1, b'a'];
    let reserved = client_frame(FINAL | 0x40 | 1, b"a", [0; 4]);
    let unasked = client_frame(FINAL, b"a", [0; 4]);
    let not_text = client_frame(FINAL | 1, b"\xff", [0; 4]);
    let not_text_yet = client_frame(1, b"a\xffb", [0; 4]);
    let long_ping = client_frame(FINAL | 9, &[0; 126], [0; 4]);
    let unknown = client_frame(FINAL | 3, b"a", [0; 4]);
    let half_a_code = client_frame(FINAL | 8, b"\x03", [0; 4]);
    let not_a_reason = client_frame(FINAL | 8, b"\x03\xe8\xff", [0; 4]);
    for bytes in [
        &unmasked[..],
        &reserved,
        &unasked,
        &not_text,
        &not_text_yet,
        &long_ping,
        &unknown,
        &half_a_code,
        &not_a_reason,
    ] {
        assert_eq!(codec(bytes).next_message(), Err(InvalidFrame), "{bytes:?}");
    }
    let mut endless = client_frame(1, &[b'a'; 60_000], [0; 4]);
    endless.extend(client_frame(0, &[b'a'; 60_000], [0; 4]));
    assert_eq!(codec(&endless).next_message(), Err(InvalidFrame));
}

#[test]
fn a_close_is_echoed_with_its_code_if_that_may_be_sent() {
    let check = |payload: &[u8], response: &[u8]| {
        let mut codec = codec(&client_frame(FINAL | 8, payload, [5; 4]));
        assert_eq!(codec.next_message(), Ok(Some(Message::Close)));
        assert_eq!(codec.out, response);
    };
    check(b"", b"\x88\x00");
    check(b"\x03\xe8bye", b"\x88\x05\x03\xe8bye");
    check(b"\x0f\xa0", b"\x88\x02\x0f\xa0");
    check(b"\x03\xed", b"\x88\x14\x03\xeaProtocol violation");
}

#[test]
fn what_a_long_message_needed_is_given_back() {
    let mut codec = codec(&client_frame(FINAL | 1, &[b'a'; 90_000], [0; 4]));
    assert!(matches!(codec.next_message(), Ok(Some(Message::Text(_)))));
    assert_eq!(codec.input.free_space().len(), 4_096);
}

#[test]
fn what_follows_an_unreadable_frame_takes_no_room() {
    let mut codec = codec(&client_frame(FINAL | 1, &vec![b'a'; 100_001], [0; 4])[..4_000]);
    assert_eq!(codec.next_message(), Err(InvalidFrame));
    for _ in 0..1_000 {
        receive(&mut codec, &[b'a'; 4_000]);
        assert_eq!(codec.next_message(), Ok(None));
    }
    assert_eq!(codec.input.free_space().len(), 4_096);
}

#[test]
fn a_client_reads_messages_intact_however_the_bytes_are_split() {
    for seed in 0..40 {
        let mut random = Random::new(seed);
        let mut expected = Vec::new();
        let mut bytes = Vec::new();
        for _ in 0..random.between(1, 30) {
            let length =
                [0, 1, 125, 126, 127, 4_000, 65_535, 65_536, 90_000][random.below(9) as usize];
            let payload: Vec<u8> = (0..length).map(|_| random.number() as u8).collect();
            push_frame(&mut bytes, opcode::BINARY, &[&payload]);
            expected.push(payload);
        }
        let mut client = Codec::new(Role::Client, 100_000, 4_096);
        let mut found = Vec::new();
        let mut rest = bytes.as_slice();
        while !rest.is_empty() {
            let (chunk, later) = rest.split_at(rest.len().min(random.between(1, 9_000) as usize));
            receive(&mut client, chunk);
            rest = later;
            while let Some(Message::Binary(payload)) = client.next_message().unwrap() {
                found.push(payload.to_vec());
            }
        }
        assert!(found == expected, "seed {seed}");
    }
}

#[test]
fn a_client_masks_its_frames_and_gives_them_the_shortest_length() {
    for length in [0, 1, 105, 125, 126, 200, 65_535] {
        let text = "a".repeat(length);
        let mut frame = Vec::new();
        write_client_text(&mut frame, |out| out.extend_from_slice(text.as_bytes()));
        assert_eq!(frame.len(), length + if length < 126 { 6 } else { 8 });
        assert_eq!(codec(&frame).next_message(), Ok(Some(Message::Text(&text))));
    }
    let mut client = Codec::new(Role::Client, 100, 100);
    receive(&mut client, b"\x89\x02hi");
    assert_eq!(client.next_message(), Ok(Some(Message::Ping(b"hi"))));
    assert_eq!(client.out, b"\x8a\x82\0\0\0\0hi");
}

#[test]
fn what_is_no_frame_of_a_server_is_rejected() {
    let masked = [0x81, 0x80, 0, 0, 0, 0];
    let too_long = [0x82, 127, 0xff, 0, 0, 0, 0, 0, 0, 0];
    for bytes in [&masked[..], &[0xc1, 0], &[0x83, 0], &[0x80, 0], &too_long] {
        let mut client = Codec::new(Role::Client, 100, 100);
        receive(&mut client, bytes);
        assert_eq!(client.next_message(), Err(InvalidFrame), "{bytes:?}");
    }
}

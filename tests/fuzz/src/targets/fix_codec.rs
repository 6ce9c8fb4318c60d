//! Fuzzes the FIX tag-value codec. Framing must not depend on how the bytes arrive, an accepted frame must have
//! the right length and checksum, and no text may add a field to a message.

use fix::time::{self, Precision};
use fix::{Header, Message, frame, tag};
use protocol::Stamp;

use crate::feedback::note;
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "fix_codec", run: fix_codec, corpus, words: WORDS, length_max: 1_024 };

const WORDS: &[&str] = &[
    "\x01",
    "=",
    "8=FIX.4.4\x01",
    "9=",
    "\x0110=",
    "95=3\x0196=",
    "0000000",
    "4294967296",
    "18446744073709551616",
    "20240229-23:59:60",
    ".123456789012",
];
const BODY_LENGTH_MAX: usize = 512;

fn written(body: impl FnOnce(&mut fix::Fields<'_>)) -> Vec<u8> {
    let mut bytes = Vec::new();
    let header = Header {
        msg_type: "D",
        sender_comp_id: b"A",
        target_comp_id: b"B",
        msg_seq_num: 1,
        sending_time: Stamp(0),
        precision: Precision::Milliseconds,
        orig_sending_time: None,
    };
    header.write(&mut bytes, body);
    bytes
}

fn corpus() -> Vec<Vec<u8>> {
    let order = written(|it| _ = it.text(tag::CL_ORD_ID, "a").text(tag::PRICE, "1.5"));
    let logon = written(|it| _ = it.data(tag::RAW_DATA_LENGTH, b"a\x0110=b"));
    vec![[&order[..], &logon].concat(), order, logon, b"20240229-23:59:59.123456".to_vec()]
}

pub fn fix_codec(data: &[u8]) {
    frames(data);
    fields(data);
    text(data);
    if let Some(stamp) = time::parse(data) {
        let mut text = Vec::new();
        time::write(stamp, Precision::Microseconds, &mut text);
        assert_eq!(time::parse(&text), Some(Stamp(stamp.0 / 1_000 * 1_000)));
        note(data.len());
    }
}

fn frames(mut rest: &[u8]) {
    while let Some(found) = frame::next(rest, BODY_LENGTH_MAX).transpose() {
        note(found.map(drop).map_err(|it| std::mem::discriminant(&it)));
        let length = found.unwrap_or_else(|_| frame::garbled_length(fix::Version::Fix44, rest));
        assert!((1..=rest.len()).contains(&length));
        if found.is_ok() {
            check_frame(&rest[..length]);
            assert!((0..length).all(|end| frame::next(&rest[..end], BODY_LENGTH_MAX) == Ok(None)));
        }
        rest = &rest[length..];
    }
    assert!(rest.len() < BODY_LENGTH_MAX + 32, "it waits for more than the limit");
}

fn check_frame(bytes: &[u8]) {
    let (content, trailer) = bytes.split_at(bytes.len() - 7);
    let sum = content.iter().map(|it| u32::from(*it)).sum::<u32>() % 256;
    assert_eq!(trailer, format!("10={sum:03}\x01").as_bytes());
    let parts: Vec<&[u8]> = content.splitn(3, |it| *it == 1).collect();
    let length = String::from_utf8_lossy(parts[1]).strip_prefix("9=").map(str::parse);
    assert_eq!((parts[0], length), (&b"8=FIX.4.4"[..], Some(Ok(parts[2].len()))));
}

/// Valid fields must be the same after they are written again.
fn fields(data: &[u8]) {
    let message = Message::parse(data);
    note((message.fields.len().min(12), message.error.as_ref().map(|it| it.reason)));
    assert!(message.fields.iter().all(|it| it.tag > 0 && !it.value.is_empty()));
    if message.error.is_none() {
        let mut again = Vec::new();
        for field in &message.fields {
            again.extend([format!("{}=", field.tag).as_bytes(), field.value, b"\x01"].concat());
        }
        assert_eq!(Message::parse(&again), message);
    }
}

fn text(data: &[u8]) {
    let bytes = written(|it| {
        _ = it.text(tag::TEXT, data).data(tag::RAW_DATA_LENGTH, &[b"x", data].concat())
    });
    check_frame(&bytes);
    let message = Message::parse(&bytes);
    let tags: Vec<u32> =
        message.fields.iter().map(|it| it.tag).filter(|it| *it != tag::TEXT).collect();
    assert_eq!((tags, &message.error), (vec![8, 9, 35, 49, 56, 34, 52, 95, 96, 10], &None));
    assert_eq!(message.all(tag::TEXT).count(), usize::from(!data.is_empty()));
    assert_eq!(message.get(tag::RAW_DATA).map(|it| &it[1..]), Some(data));
}

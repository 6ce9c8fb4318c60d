use protocol::random::Random;
use protocol::{Amount, Price, Stamp, Text};

use crate::frame::{self, FrameError};
use crate::time::{self, Precision};
use crate::{Fields, Header, Message, RejectReason, shown, tag};

const NOON: Stamp = Stamp(1_769_860_800_123_456_789);

fn message(body: impl FnOnce(&mut Fields<'_>)) -> Vec<u8> {
    let header = Header {
        msg_type: "D",
        sender_comp_id: b"BOT",
        target_comp_id: b"SPOT",
        msg_seq_num: 7,
        sending_time: NOON,
        precision: Precision::Milliseconds,
        orig_sending_time: None,
    };
    let mut out = b"earlier".to_vec();
    header.write(&mut out, body);
    out.split_off(7)
}

fn bytes(text: &str) -> Vec<u8> {
    text.replace('|', "\x01").into_bytes()
}

#[test]
fn a_message_of_any_length_is_complete_only_with_its_last_byte() {
    for length in [0, 1, 40, 500, 2_000, 20_000] {
        let written = message(|it| _ = it.text(tag::TEXT, "x".repeat(length)));
        for cut in (0..written.len().min(100)).chain([written.len() - 1]) {
            assert_eq!(frame::next(&written[..cut], 30_000), Ok(None));
        }
        assert_eq!(frame::next(&written.repeat(2), 30_000), Ok(Some(written.len())));
    }
}

#[test]
fn the_header_and_the_trailer_are_as_the_standard_has_them() {
    let body = "8=FIX.4.4|9=50|35=D|49=BOT|56=SPOT|34=7|52=20260131-12:00:00.123|";
    let sum = bytes(body).iter().map(|it| u32::from(*it)).sum::<u32>() % 256;
    assert_eq!(shown(&message(|_| {})), format!("{body}10={sum:03}|"));
}

#[test]
fn wrong_framing_is_named_and_the_next_message_is_found() {
    let good = message(|_| {});
    for (bad, error) in [
        ("8=FIX.4.2|9=5|35=0|10=000|", FrameError::BeginString),
        ("8=FIX.4.4|9=|35=0|10=000|", FrameError::BodyLength),
        ("8=FIX.4.4|9=-5|35=0|10=000|", FrameError::BodyLength),
        ("8=FIX.4.4|9=00000000005|35=0|10=000|", FrameError::BodyLength),
        ("8=FIX.4.4|9=4|35=0|10=000|", FrameError::BodyLength),
        ("8=FIX.4.4|9=9|35=0|10=000|", FrameError::BodyLength),
        ("8=FIX.4.4|9=101|", FrameError::TooLong),
        ("8=FIX.4.4|9=5|35=0|10=000|", FrameError::CheckSum { length: 26 }),
    ] {
        let stream = [bytes(bad), good.clone()].concat();
        assert_eq!(frame::next(&stream, 100), Err(error), "{bad}");
        assert_eq!(frame::garbled_length(crate::Version::Fix44, &stream), bad.len(), "{bad}");
    }
}

#[test]
fn text_cannot_add_a_field_and_data_keeps_its_separators() {
    let written = message(|it| _ = it.text(tag::TEXT, "a\x0154=1").data(95, b"b\x0155=2"));
    let read = Message::parse(&written);
    assert_eq!((read.get(54), read.get(55), &read.error), (None, None, &None));
    assert_eq!((read.required(tag::TEXT), read.get(96)), (Ok("a 54=1"), Some(&b"b\x0155=2"[..])));
}

#[test]
fn a_malformed_field_is_reported_and_later_fields_are_read() {
    for (bad, tag, reason) in [
        ("x=1", None, RejectReason::InvalidTagNumber),
        ("0=1", None, RejectReason::InvalidTagNumber),
        ("99999999999=1", None, RejectReason::InvalidTagNumber),
        ("54", None, RejectReason::InvalidTagNumber),
        ("54=", Some(54), RejectReason::TagWithoutValue),
        ("95=18446744073709551615|96=a", Some(95), RejectReason::ValueIsIncorrect),
    ] {
        let body = bytes(&format!("{bad}|34=3|"));
        let read = Message::parse(&body);
        assert_eq!(read.number(tag::MSG_SEQ_NUM), Ok(Some(3)));
        assert_eq!(read.error.map(|it| (it.tag, it.reason)), Some((tag, reason)), "{bad}");
    }
}

#[test]
fn decimals_have_eight_places() {
    let mut out = Vec::new();
    Fields(&mut out)
        .decimal(6, Price::ZERO)
        .decimal(44, Price(1_200_000_050))
        .decimal(137, Amount(-1))
        .decimal(25017, Amount(10i128.pow(30) + 7));
    let expected =
        "6=0.00000000|44=12.00000050|137=-0.00000001|25017=10000000000000000000000.00000007|";
    assert_eq!(shown(&out), expected);
}

#[test]
fn times_are_read_with_any_precision() {
    let mut out = Vec::new();
    time::write(NOON, Precision::Microseconds, &mut out);
    assert_eq!(out, b"20260131-12:00:00.123456");
    assert_eq!(time::parse(b"20260131-12:00:00.123456789012"), Some(NOON));
    assert_eq!(time::parse(b"20260131-12:00:00"), Some(Stamp(NOON.0 - 123_456_789)));
    for bad in ["20260230-12:00:00", "20260131-24:00:00", "20260131-12:00:00.", "99991231-00:00:00"]
    {
        assert_eq!(time::parse(bad.as_bytes()), None, "{bad}");
    }
}

#[test]
fn a_lookup_finds_the_first_field_of_its_tag_in_a_message_of_any_length() {
    // Three of them share a slot, and so do two others.
    const TAGS: [u32; 8] = [1, 65, 129, 11, 38, 102, 25_033, 99_999];
    let mut random = Random::new(1);
    for count in (0..12).cycle().take(600).chain([254, 255, 256, 257, 600]) {
        // A long message has the other tags only at its end.
        let tags = Vec::from_iter(
            (0..count).map(|index| if index + 12 < count { 7 } else { random.pick(&TAGS) }),
        );
        let fields = tags.iter().enumerate().map(|(index, tag)| format!("{tag}={index}|"));
        let text = bytes(&String::from_iter(fields));
        let message = Message::parse(&text);
        assert_eq!(message.error, None);
        assert_eq!(Vec::from_iter(message.fields.iter().map(|field| field.tag)), tags);
        for tag in TAGS {
            let first = tags.iter().position(|own| *own == tag).map(|index| index as u64);
            assert_eq!(message.number(tag), Ok(first), "{tag} in {tags:?}");
            assert!(message.may_repeat_tags() || message.all(tag).count() <= 1, "{tags:?}");
        }
    }
    assert!(!Message::parse(&message(|fields| _ = fields.text(11, "a"))).may_repeat_tags());
}

#[test]
fn fields_are_read_alike_wherever_a_block_of_the_search_ends() {
    for padding in 1..200 {
        let filler = "x".repeat(padding);
        let expected =
            [(1, &*filler), (25, "="), (300, "a=b"), (4_000, "1"), (50_000, "z"), (600_000, "y")];
        let text = String::from_iter(expected.map(|(tag, value)| format!("{tag}={value}|")));
        for text in [&text, text.trim_end_matches('|')] {
            let text = bytes(text);
            let message = Message::parse(&text);
            let fields =
                Vec::from_iter(message.fields.iter().map(|field| (field.tag, field.value)));
            assert_eq!(fields, expected.map(|(tag, value)| (tag, value.as_bytes())));
            assert_eq!(message.error, None);
        }
    }
}

#[test]
fn a_separator_in_a_data_field_is_not_printable() {
    let is_printable = |text| Message::parse(&bytes(text)).is_known_as_printable();
    assert!(is_printable("58= ~|11=a|"));
    for text in ["58=\t|", "58=\x7f|", "58=ä|", "95=3|96=a|b|"] {
        assert!(!is_printable(text), "{text}");
    }
}

#[test]
fn tags_and_numbers_of_any_length_are_written_as_by_format() {
    let powers = (0..20).map(|exponent| 10u64.pow(exponent));
    for number in powers.flat_map(|power| [power - 1, power]).chain([u64::MAX]) {
        let tag = u32::try_from(number).unwrap_or(u32::MAX);
        let name = Text::<8>::new("a\x01b").unwrap();
        let mut out = Vec::new();
        Fields(&mut out).number(tag, number).number(tag, -7).inline_text(tag, &name).text(tag, "c");
        Fields(&mut out).decimal(tag, Price(number)).inline_text(tag, &Text::<8>::EMPTY);
        let price = Price(number);
        let expected = format!("{tag}={number}|{tag}=-7|{tag}=a b|{tag}=c|{tag}={price}|");
        assert_eq!(shown(&out), expected);
    }
}

#[test]
fn a_time_is_read_alike_whichever_was_written_before() {
    for written in [Stamp(0), NOON, Stamp(NOON.0 + protocol::SECOND_NS)] {
        time::write(written, Precision::Milliseconds, &mut Vec::new());
        assert_eq!(time::parse(b"20260131-12:00:00.123456789"), Some(NOON));
        assert_eq!(time::parse(b"20260131-12:00:00,123"), None);
    }
}

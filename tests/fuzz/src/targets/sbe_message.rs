//! Fuzzes the SBE reader, and the conversion of FIX SBE frames to tag-value fields.
//!
//! A message that is accepted must have the same values after it is written and read again.

use sbe::tag_value::{FrameReader, from_text, to_text};
use sbe::{Block, Error, FIX, Kind, SPOT, STREAMS, Schema, Writer, frame};

use crate::feedback::note;
use crate::target::Target;

pub const MESSAGE: Target =
    Target { name: "sbe_message", run: message, corpus: messages, words: WORDS, length_max: 2_000 };
pub const FIX_FRAME: Target = Target {
    name: "sbe_fix_frame",
    run: fix_frame,
    corpus: frames,
    words: WORDS,
    length_max: 2_000,
};

const WORDS: &[&str] =
    &["\0\0", "\x01", "\x7f\x7f\x7f\x7f", "\x03\0\x05\0", "\x01\0\x01\0", "\x0144=1"];

/// One message of every template.
fn samples(schema: &Schema, header_rest: usize) -> impl Iterator<Item = Vec<u8>> {
    schema.templates.iter().map(move |block| {
        let mut bytes = Vec::new();
        Writer(&mut bytes).header(schema.id, block.id, block.length as u16);
        bytes.extend(vec![1; header_rest]);
        sample(block, &mut bytes);
        bytes
    })
}

fn sample(block: &Block, out: &mut Vec<u8>) {
    let number =
        |number: i128, size: usize, out: &mut Vec<u8>| out.extend(&number.to_le_bytes()[..size]);
    for field in &block.fields {
        match &field.kind {
            Kind::Group { length_size, count_size, entry } => {
                number(entry.length as i128, *length_size, out);
                number(2, *count_size, out);
                (0..2).for_each(|_| sample(entry, out));
            }
            Kind::Text { length_size } => {
                number(2, *length_size, out);
                out.extend(b"AB");
            }
            Kind::Message { length_size } => {
                number(8, *length_size, out);
                Writer(out).header(SPOT.id, sbe::template::spot::NON_REPRESENTABLE, 0);
            }
            Kind::Enum(choices) => out.push(choices.values[0].1),
            Kind::Exponent => number(-8, 1, out),
            kind => number(1, kind.size(), out),
        }
    }
}

fn messages() -> Vec<Vec<u8>> {
    samples(&SPOT, 0).chain(samples(&STREAMS, 0)).collect()
}

fn frames() -> Vec<Vec<u8>> {
    samples(&FIX, 12).collect()
}

fn note_error(error: Error) {
    match error {
        Error::Field { problem, .. } => note(problem),
        other => note(std::mem::discriminant(&other)),
    }
}

pub fn message(data: &[u8]) {
    for schema in [&*SPOT, &*STREAMS] {
        let Ok(message) = schema.decode(data).map_err(note_error) else { continue };
        note(message.name());
        assert!(sbe::spot::socket_json(&message).to_string().len() <= 500 * data.len());
        if message.header.version <= schema.id.version {
            assert!(schema.decode(&data[..data.len() - 1]).is_err(), "its last byte is not read");
        }
        // JSON has no exponents and no templates of inner messages, so the first pass may change values.
        let rewrite = |message: &sbe::Message| {
            let mut bytes = Vec::new();
            schema.encode(message.header.template, &message.to_json(), &mut bytes).ok()?;
            Some(schema.decode(&bytes).expect("an encoded message is valid"))
        };
        if let Some(first) = rewrite(&message) {
            assert_eq!(rewrite(&first).map(|it| it.to_json()), Some(first.to_json()));
        }
    }
}

/// The input is a frame without its SOFH.
pub fn fix_frame(data: &[u8]) {
    if let Ok(Some(length)) = frame::next(data, 1_000) {
        assert!((frame::HEADER_BYTES..=data.len().min(1_000)).contains(&length));
    }
    let mut frame = Vec::new();
    Writer(&mut frame).u32((frame::SOFH_BYTES + data.len()) as u32).u16(frame::ENCODING_TYPE);
    frame.extend(data);
    let mut reader = FrameReader::default();
    let header = reader.read(&frame).map_err(note_error);
    let fields = reader.message().fields;
    assert!(fields.iter().all(|it| !it.value.is_empty()));
    let Ok(header) = header else { return };
    note(header.template);
    let text = to_text(&frame).expect("it was read before");
    assert_eq!(fix::frame::next(&text, usize::MAX), Ok(Some(text.len())));
    // No text can add a field.
    let parsed = fix::Message::parse(&text);
    assert_eq!((parsed.fields.len(), parsed.error), (fields.len(), None));
    if let Ok(again) = from_text(&text) {
        assert_eq!(frame::next(&again, usize::MAX), Ok(Some(again.len())));
        FIX.decode(&again[frame::SOFH_BYTES..]).expect("a converted message is valid");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_samples_are_valid() {
        for (schema, header_rest) in [(&*SPOT, 0), (&*STREAMS, 0), (&*FIX, 12)] {
            samples(schema, header_rest).for_each(|it| drop(schema.decode(&it).unwrap()));
        }
    }
}

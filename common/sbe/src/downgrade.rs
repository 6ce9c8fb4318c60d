//! Conversion of a message to the previous version of its schema.
//!
//! Some clients compare the version in the header with their own, and decoders fail on an unknown enum value.

use crate::frame::{HEADER_BYTES, SOFH_BYTES};
use crate::schema::{Block, Kind, Schema, SchemaId};

/// The enum value for something that a version cannot express.
const NON_REPRESENTABLE: u8 = 254;

impl Schema {
    /// Converts the message that begins at `start` and ends `out`.
    ///
    /// # Panics
    /// If it is not a valid message of the current version, as this crate's encoders write it.
    pub fn downgrade(&self, out: &mut Vec<u8>, start: usize) {
        let mut converter = Converter { schema: self, bytes: out, read: start, written: start };
        converter.message();
        let end = converter.written;
        out.truncate(end);
    }
}

/// Works in place, because a message only gets shorter.
struct Converter<'a> {
    schema: &'a Schema,
    bytes: &'a mut [u8],
    read: usize,
    written: usize,
}

impl Converter<'_> {
    fn message(&mut self) {
        let schema = self.schema;
        let header = self.keep(match schema.has_fix_header {
            true => HEADER_BYTES - SOFH_BYTES,
            false => SchemaId::HEADER_BYTES,
        });
        let block = schema.template(self.get(header + 2, 2) as u16).expect("a known template");
        self.set(header, 2, block.previous_length);
        self.set(header + 6, 2, usize::from(schema.id.version - 1));
        self.entry(block);
    }

    fn entry(&mut self, block: &Block) {
        let mut at = self.keep(block.previous_length);
        let end = self.written;
        self.read += block.length - block.previous_length;
        for field in &block.fields {
            match &field.kind {
                Kind::Enum(choices) if at < end && choices.added.contains(&self.bytes[at]) => {
                    self.bytes[at] = NON_REPRESENTABLE;
                }
                Kind::Group { length_size, count_size, entry } => {
                    let header = self.keep(length_size + count_size);
                    self.set(header, *length_size, entry.previous_length);
                    (0..self.get(header + length_size, *count_size))
                        .for_each(|_| self.entry(entry));
                }
                Kind::Text { length_size } => {
                    let length_at = self.keep(*length_size);
                    self.keep(self.get(length_at, *length_size));
                }
                Kind::Message { length_size } => {
                    let length_at = self.keep(*length_size);
                    if self.get(length_at, *length_size) > 0 {
                        self.message();
                        self.set(length_at, *length_size, self.written - length_at - length_size);
                    }
                }
                _ => {}
            }
            at += field.kind.size();
        }
    }

    /// Moves the next bytes to the end of the result, and returns their new position.
    fn keep(&mut self, length: usize) -> usize {
        self.bytes.copy_within(self.read..self.read + length, self.written);
        self.read += length;
        self.written += length;
        self.written - length
    }

    fn get(&self, at: usize, size: usize) -> usize {
        self.bytes[at..at + size].iter().rfold(0, |number, byte| number << 8 | usize::from(*byte))
    }

    fn set(&mut self, at: usize, size: usize, number: usize) {
        self.bytes[at..at + size].copy_from_slice(&number.to_le_bytes()[..size]);
    }
}

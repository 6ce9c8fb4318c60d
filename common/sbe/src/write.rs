//! Direct writing of a message, field by field in the order of the schema.

use protocol::Text;

use crate::schema::SchemaId;

/// The exponent of all our prices, quantities and amounts, unless one does not fit into 63 bits.
pub const EXPONENT: i8 = -8;

/// The exponent of several amounts in units of 10^-8, chosen so that the largest fits into a mantissa.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scale {
    pub exponent: i8,
    divisor: i128,
}

impl Scale {
    pub const EXACT: Scale = Scale { exponent: EXPONENT, divisor: 1 };

    #[inline]
    pub fn fitting(largest: i128) -> Scale {
        let (mut scale, mut rest) = (Scale::EXACT, largest.unsigned_abs());
        while rest > i64::MAX as u128 {
            rest /= 10;
            scale = Scale { exponent: scale.exponent + 1, divisor: scale.divisor * 10 };
        }
        scale
    }

    /// Digits below the exponent are cut off.
    #[inline]
    pub fn mantissa(self, units: impl Into<i128>) -> i64 {
        if self.divisor == 1 { units.into() as i64 } else { self.divided(units.into()) }
    }

    #[cold]
    fn divided(self, units: i128) -> i64 {
        (units / self.divisor) as i64
    }
}

/// Appends fields to a buffer. It does not check them against the schema: a test must decode what it writes.
#[derive(Debug)]
pub struct Writer<'a>(pub &'a mut Vec<u8>);

/// Writes the fixed-size fields of a message. See [`Writer::block`].
#[derive(Debug)]
pub struct BlockWriter<'a> {
    bytes: &'a mut [u8],
    length: usize,
}

macro_rules! integers {
    ($($name:ident, $optional:ident: $null:expr;)*) => {$(
        #[inline]
        pub fn $name(&mut self, value: $name) -> &mut Self {
            self.append(&value.to_le_bytes());
            self
        }

        #[inline]
        pub fn $optional(&mut self, value: Option<$name>) -> &mut Self {
            self.$name(value.unwrap_or($null))
        }
    )*};
}

/// The methods of both writers for fields of a fixed size.
macro_rules! fixed_size_fields {
    () => {
        integers! {
            u8, optional_u8: u8::MAX;
            u16, optional_u16: u16::MAX;
            u32, optional_u32: u32::MAX;
            u64, optional_u64: u64::MAX;
            i8, optional_i8: i8::MIN;
            i16, optional_i16: i16::MIN;
            i32, optional_i32: i32::MIN;
            i64, optional_i64: i64::MIN;
        }

        #[inline]
        pub fn flag(&mut self, value: bool) -> &mut Self {
            self.u8(value.into())
        }
    };
}

impl BlockWriter<'_> {
    fixed_size_fields!();

    #[inline(always)]
    fn append(&mut self, field: &[u8]) {
        let end = self.length + field.len();
        self.bytes[self.length..end].copy_from_slice(field);
        self.length = end;
    }
}

impl Writer<'_> {
    fixed_size_fields!();

    #[inline(always)]
    fn append(&mut self, field: &[u8]) {
        self.0.extend_from_slice(field);
    }

    /// Appends fields that take exactly `N` bytes. This is faster than appending them one by one: the buffer's
    /// capacity is checked once, and each field has a constant offset.
    #[inline(always)]
    pub fn block<const N: usize>(&mut self, write: impl FnOnce(&mut BlockWriter<'_>)) -> &mut Self {
        let start = self.0.len();
        self.0.extend_from_slice(&[0; N]);
        let mut block = BlockWriter { bytes: &mut self.0[start..start + N], length: 0 };
        write(&mut block);
        debug_assert_eq!(block.length, N, "the fields must fill their block");
        self
    }

    /// The eight bytes that begin every message header.
    #[inline]
    pub fn header(&mut self, schema: SchemaId, template: u16, block_length: u16) -> &mut Self {
        self.block::<8>(|block| {
            block.u16(block_length).u16(template).u16(schema.id).u16(schema.version);
        })
    }

    /// The header of a group with a 32-bit count.
    #[inline]
    pub fn group32(&mut self, block_length: u16, count: usize) -> &mut Self {
        self.u16(block_length).u32(count as u32)
    }

    /// The header of a group with a 16-bit count.
    #[inline]
    pub fn group16(&mut self, block_length: u16, count: u16) -> &mut Self {
        self.u16(block_length).u16(count)
    }

    /// A text with an 8-bit length. A longer one is cut off.
    #[inline]
    pub fn text8(&mut self, text: &str) -> &mut Self {
        let text = &text[..text.floor_char_boundary(u8::MAX.into())];
        self.u8(text.len() as u8).0.extend_from_slice(text.as_bytes());
        self
    }

    /// Like [`Writer::text8`]. It copies a fixed number of bytes, and does not validate them again.
    #[inline]
    pub fn inline_text8<const N: usize>(&mut self, text: &Text<N>) -> &mut Self {
        let length = text.as_bytes().len();
        let end = self.u8(length as u8).0.len() + length;
        self.0.extend_from_slice(text.padded());
        self.0.truncate(end);
        self
    }

    /// A text with a 16-bit length. A longer one is cut off.
    pub fn text16(&mut self, text: &str) -> &mut Self {
        let text = &text[..text.floor_char_boundary(u16::MAX.into())];
        self.u16(text.len() as u16).0.extend_from_slice(text.as_bytes());
        self
    }

    /// A message inside another, after its 16-bit length. It must be shorter than 64 KiB.
    pub fn message16(&mut self, write: impl FnOnce(&mut Self)) -> &mut Self {
        let start = self.u16(0).0.len();
        write(self);
        let length = (self.0.len() - start) as u16;
        self.0[start - 2..start].copy_from_slice(&length.to_le_bytes());
        self
    }

    /// A message inside another, after its 32-bit length.
    pub fn message32(&mut self, write: impl FnOnce(&mut Self)) -> &mut Self {
        let start = self.u32(0).0.len();
        write(self);
        let length = (self.0.len() - start) as u32;
        self.0[start - 4..start].copy_from_slice(&length.to_le_bytes());
        self
    }
}

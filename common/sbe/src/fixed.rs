//! Direct reading of single fields of a frequent message, without decoding the others.

use crate::schema::Block;

/// The place of a field of fixed size in its block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FixedField {
    offset: usize,
    size: usize,
    /// The value that means "absent", as an unsigned number.
    null: u64,
}

impl Block {
    /// # Panics
    /// If the block has no such field of 1 to 8 bytes. The names are constants of the caller.
    pub fn fixed_field(&self, name: &str) -> FixedField {
        let mut offset = 0;
        for field in &self.fields {
            let size = field.kind.size();
            if field.name == name && (1..=8).contains(&size) {
                let null = field.kind.null() as u64 & u64::MAX >> (64 - 8 * size);
                return FixedField { offset, size, null };
            }
            offset += size;
        }
        panic!("{} has no fixed field {name}", self.name);
    }
}

impl FixedField {
    /// Like [`FixedField::read`], and `None` too if the field is null.
    #[inline]
    pub fn value(self, block: &[u8]) -> Option<u64> {
        self.read(block).filter(|value| *value != self.null)
    }

    /// Returns the field as an unsigned number, or `None` if the block ends before it.
    #[inline]
    pub fn read(self, block: &[u8]) -> Option<u64> {
        let bytes = block.get(self.offset..self.offset + self.size)?;
        Some(match (bytes, bytes.try_into()) {
            (_, Ok(word)) => u64::from_le_bytes(word),
            (&[byte], _) => byte.into(),
            _ => bytes.iter().rfold(0, |number, byte| number << 8 | u64::from(*byte)),
        })
    }
}

/// Fields that are checked together for whether they are null.
#[derive(Debug, Default)]
pub struct NullFields {
    /// For each byte of the block, all bits if it belongs to such a field.
    mask: Vec<u8>,
    nulls: Vec<u8>,
}

impl NullFields {
    pub fn of(fields: impl IntoIterator<Item = FixedField>) -> NullFields {
        let mut all = NullFields::default();
        for FixedField { offset, size, null } in fields {
            let length = all.mask.len().max(offset + size);
            all.mask.resize(length, 0);
            all.nulls.resize(length, 0);
            all.mask[offset..offset + size].fill(u8::MAX);
            all.nulls[offset..offset + size].copy_from_slice(&null.to_le_bytes()[..size]);
        }
        all
    }

    /// Fields after the end of the block count as null.
    #[inline]
    pub fn are_null_in(&self, block: &[u8]) -> bool {
        let bytes = block.iter().zip(&self.mask).zip(&self.nulls);
        bytes.fold(0, |differences, ((byte, mask), null)| differences | (byte & mask) ^ null) == 0
    }
}

/// Takes a text with an 8-bit length from the start of `rest`.
#[inline]
pub fn take_text8<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = *rest.split_off_first()?;
    rest.split_off(..usize::from(length))
}

//! Finds the bytes that end a string or need an escape, eight at a time.

const ONES: u64 = 0x0101_0101_0101_0101;
const HIGH_BITS: u64 = ONES * 0x80;

/// Sets the high bit of each quotation mark, backslash and control character. Only the lowest mark is exact,
/// because a borrow affects the bytes after a marked one.
#[inline(always)]
const fn mark_special(word: u64) -> u64 {
    let control = word.wrapping_sub(ONES * 0x20) & !word;
    let quote = mark_zero(word ^ (ONES * b'"' as u64));
    let backslash = mark_zero(word ^ (ONES * b'\\' as u64));
    (control | quote | backslash) & HIGH_BITS
}

#[inline(always)]
const fn mark_zero(word: u64) -> u64 {
    word.wrapping_sub(ONES) & !word
}

/// Counts the bytes, from the lowest, that are ASCII and not special.
#[inline(always)]
pub(crate) fn plain_ascii_length(word: u64) -> usize {
    let marks = mark_special(word) | (word & HIGH_BITS);
    (marks.trailing_zeros() / 8) as usize
}

/// Returns the position of the first byte that ends a string or needs an escape.
#[inline(always)]
pub fn first_special(bytes: &[u8]) -> Option<usize> {
    let (words, rest) = bytes.as_chunks::<8>();
    for (at, word) in words.iter().enumerate() {
        let marks = mark_special(u64::from_le_bytes(*word));
        if marks != 0 {
            return Some(8 * at + marks.trailing_zeros() as usize / 8);
        }
    }
    let at = rest.iter().position(|byte| matches!(byte, ..b' ' | b'"' | b'\\'))?;
    Some(8 * words.len() + at)
}

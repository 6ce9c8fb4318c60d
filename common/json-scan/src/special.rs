//! Finds the bytes that end a string or need an escape, eight at a time.

const ONES: u64 = 0x0101_0101_0101_0101;
const HIGH_BITS: u64 = ONES * 0x80;

/// Sets the high bit of each quotation mark, backslash and control character. Only the lowest mark is exact,
/// because a borrow affects the bytes after a marked one.
#[inline(always)]
const fn mark_special(word: u64) -> u64 {
    // Flipping this bit turns a quotation mark into 0x20, and leaves the control characters below that.
    let quote_or_control = (word ^ (ONES * 0x02)).wrapping_sub(ONES * 0x21);
    let backslash = (word ^ (ONES * b'\\' as u64)).wrapping_sub(ONES);
    (quote_or_control | backslash) & !word & HIGH_BITS
}

/// Whether all eight bytes are decimal digits.
#[inline(always)]
pub(crate) const fn are_digits(bytes: &[u8; 8]) -> bool {
    let word = u64::from_le_bytes(*bytes);
    (word.wrapping_sub(ONES * b'0' as u64) | word.wrapping_add(ONES * (0x7f - b'9' as u64)))
        & HIGH_BITS
        == 0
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
    let mut rest = bytes;
    while let Some((word, later)) = rest.split_first_chunk() {
        let marks = mark_special(u64::from_le_bytes(*word));
        if marks != 0 {
            return Some(bytes.len() - rest.len() + marks.trailing_zeros() as usize / 8);
        }
        rest = later;
    }
    let at = rest.iter().position(|byte| is_special(*byte))?;
    Some(bytes.len() - rest.len() + at)
}

/// Whether a byte ends a string or needs an escape.
#[inline(always)]
const fn is_special(byte: u8) -> bool {
    (byte < b' ') | (byte == b'"') | (byte == b'\\')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eight_bytes_at_a_time_give_the_same_result_as_one_at_a_time() {
        for (first, second) in
            (0..=255).flat_map(|first| (0..=255).map(move |second| (first, second)))
        {
            for at in [0, 3, 6] {
                let mut bytes = [b'7'; 8];
                bytes[at..at + 2].copy_from_slice(&[first, second]);
                assert_eq!(first_special(&bytes), bytes.into_iter().position(is_special));
                assert_eq!(are_digits(&bytes), bytes.iter().all(u8::is_ascii_digit));
            }
        }
    }
}

//! Finds the bytes that end a string or need an escape, 16 at a time.

use wide::u8x16;

/// Returns a bit for each quotation mark, backslash and control character.
#[inline(always)]
fn mark_special(bytes: u8x16) -> u32 {
    let is_control = bytes.min(u8x16::splat(b' ' - 1)).simd_eq(bytes);
    let is_quote = bytes.simd_eq(u8x16::splat(b'"'));
    (is_control | is_quote | bytes.simd_eq(u8x16::splat(b'\\'))).to_bitmask()
}

/// Whether all eight bytes are decimal digits.
#[inline(always)]
pub(crate) const fn are_digits(bytes: &[u8; 8]) -> bool {
    const ONES: u64 = 0x0101_0101_0101_0101;
    let word = u64::from_le_bytes(*bytes);
    let below = word.wrapping_sub(ONES * b'0' as u64);
    let above = word.wrapping_add(ONES * (0x7f - b'9' as u64));
    (below | above) & (ONES * 0x80) == 0
}

/// Returns the value of eight decimal digits, or `None` if one of the bytes is no digit.
#[inline(always)]
pub const fn eight_digits(bytes: &[u8; 8]) -> Option<u64> {
    if !are_digits(bytes) {
        return None;
    }
    // Each step joins neighbors: digits to pairs, pairs to groups of four, and those to the number.
    let digits = u64::from_le_bytes(*bytes) & 0x0f0f_0f0f_0f0f_0f0f;
    let pairs = (digits * 10 + (digits >> 8)) & 0x00ff_00ff_00ff_00ff;
    let fours = (pairs * 100 + (pairs >> 16)) & 0x0000_ffff_0000_ffff;
    Some((fours & 0xffff) * 10_000 + (fours >> 32))
}

/// Counts the first bytes that are ASCII and not special.
#[inline(always)]
pub(crate) fn plain_ascii_length(bytes: &[u8; 16]) -> usize {
    let bytes = u8x16::from(*bytes);
    let marks = mark_special(bytes) | bytes.to_bitmask();
    (marks as u16).trailing_zeros() as usize
}

/// Returns the position of the first byte that ends a string or needs an escape.
#[inline(always)]
pub fn first_special(bytes: &[u8]) -> Option<usize> {
    let mut rest = bytes;
    while let Some((chunk, later)) = rest.split_first_chunk::<16>() {
        let marks = mark_special(u8x16::from(*chunk));
        if marks != 0 {
            return Some(bytes.len() - rest.len() + marks.trailing_zeros() as usize);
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
    fn many_bytes_at_a_time_give_the_same_result_as_one_at_a_time() {
        for (first, second) in
            (0..=255).flat_map(|first| (0..=255).map(move |second| (first, second)))
        {
            for at in [0, 3, 6, 14] {
                let mut bytes = *b"9876543210987654";
                bytes[at..at + 2].copy_from_slice(&[first, second]);
                assert_eq!(first_special(&bytes), bytes.into_iter().position(is_special));
                let plain = bytes.iter().take_while(|byte| byte.is_ascii() && !is_special(**byte));
                assert_eq!(plain_ascii_length(&bytes), plain.count());
                let eight = bytes.first_chunk().unwrap();
                let add_digit =
                    |sum, byte: &u8| Some(10 * sum + u64::from(char::from(*byte).to_digit(10)?));
                assert_eq!(eight_digits(eight), eight.iter().try_fold(0, add_digit));
            }
        }
    }
}

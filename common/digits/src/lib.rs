//! Writes decimal digits eight at a time, for the prices and ids of JSON and FIX. The bytes after the end that a
//! function returns are garbage.

/// A buffer for the longest value, including the overrun of its last eight-byte write.
pub type Buffer = [u8; 32];

/// The first number that has more than eight digits.
const NINE_DIGITS: u64 = 100_000_000;
const ASCII_ZEROS: u64 = 0x3030_3030_3030_3030;

/// The four digits of each number below 10,000, the first in the lowest byte.
static FOUR_DIGITS: [u32; 10_000] = {
    let mut table = [0; 10_000];
    let mut number = 0;
    while number < 10_000 {
        let digits = [number / 1_000, number / 100 % 10, number / 10 % 10, number % 10];
        table[number as usize] =
            ASCII_ZEROS as u32 | digits[0] | digits[1] << 8 | digits[2] << 16 | digits[3] << 24;
        number += 1;
    }
    table
};

/// Writes a number below 10^16 at `at`, and returns where it ends.
#[inline(always)]
pub fn integer(number: u64, out: &mut Buffer, at: usize) -> usize {
    if number < NINE_DIGITS {
        return short_integer(number, out, at);
    }
    let end = short_integer(number / NINE_DIGITS, out, at);
    eight(number % NINE_DIGITS, out, end)
}

/// Like `integer`, for a number below 10^8.
#[inline(always)]
fn short_integer(number: u64, out: &mut Buffer, at: usize) -> usize {
    if number < 10 {
        out[at] = b'0' + number as u8;
        return at + 1;
    }
    let digits = eight_digits(number);
    let zeros = (digits ^ ASCII_ZEROS).trailing_zeros() as usize / 8 % 8;
    out[at..at + 8].copy_from_slice(&(digits >> (8 * zeros)).to_le_bytes());
    at + 8 - zeros
}

/// Like `integer`, with leading zeros, for a number below 10^8.
#[inline(always)]
pub fn eight(number: u64, out: &mut Buffer, at: usize) -> usize {
    out[at..at + 8].copy_from_slice(&eight_digits(number).to_le_bytes());
    at + 8
}

/// Returns the eight digits of a number below 10^8, the first in the lowest byte.
#[inline(always)]
fn eight_digits(number: u64) -> u64 {
    let four = |number: u32| u64::from(FOUR_DIGITS[number as usize]);
    four(number as u32 / 10_000) | four(number as u32 % 10_000) << 32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_of_every_length_have_the_digits_of_the_standard_library() {
        let around = |power: u64| [power - 1, power, power + 1, power / 9 * 7];
        for number in (0..16).map(|exponent| 10u64.pow(exponent)).flat_map(around) {
            let mut out = Buffer::default();
            let end = integer(number, &mut out, 3);
            let end = eight(number % NINE_DIGITS, &mut out, end);
            assert_eq!(&out[3..end], format!("{number}{:08}", number % NINE_DIGITS).as_bytes());
        }
    }
}

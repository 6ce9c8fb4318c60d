//! Fast formatting of numbers as JSON values with their comma, eight digits at a time. The bytes after the
//! length that a function returns are garbage.

use protocol::SCALE;

/// The number of decimals of a value in units of 10^-8.
pub(super) const DIGITS: usize = 8;

/// A buffer for the longest value, including the overrun of its last eight-byte write.
pub(super) type Buffer = [u8; 32];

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

/// Writes units of 10^-8 as a quoted decimal. About half of those in a report are zero.
#[inline(always)]
pub(super) fn quoted_decimal(units: u64, out: &mut Buffer) -> usize {
    if units == 0 {
        out[..16].copy_from_slice(b"\"0.00000000\",   ");
        return 13;
    }
    quoted_digits(units, out)
}

#[inline(never)]
fn quoted_digits(units: u64, out: &mut Buffer) -> usize {
    out[0] = b'"';
    let point = integer(units / SCALE, out, 1);
    out[point] = b'.';
    let end = eight(units % SCALE, out, point + 1);
    out[end..end + 2].copy_from_slice(b"\",");
    end + 2
}

#[inline(never)]
pub(super) fn number(number: u64, out: &mut Buffer) -> usize {
    let end = match number < SCALE * SCALE {
        true => integer(number, out, 0),
        false => {
            let at = integer(number / SCALE, out, 0);
            eight(number % SCALE, out, at)
        }
    };
    out[end] = b',';
    end + 1
}

/// Returns units of 10^-`places` as a quoted decimal, without a comma.
pub(super) fn any_quoted_decimal(is_negative: bool, units: u128, places: usize) -> String {
    let mut room = itoa::Buffer::new();
    let digits = room.format(units);
    let mut text = String::with_capacity(digits.len() + places + 5);
    text.push_str(if is_negative { "\"-" } else { "\"" });
    text.extend(std::iter::repeat_n('0', (places + 1).saturating_sub(digits.len())));
    text.push_str(digits);
    if places > 0 {
        text.insert(text.len() - places, '.');
    }
    text + "\""
}

/// Writes a number below 10^16 at `at`, and returns where it ends.
#[inline(always)]
fn integer(number: u64, out: &mut Buffer, at: usize) -> usize {
    if number < SCALE {
        return short_integer(number, out, at);
    }
    let end = short_integer(number / SCALE, out, at);
    eight(number % SCALE, out, end)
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
fn eight(number: u64, out: &mut Buffer, at: usize) -> usize {
    out[at..at + 8].copy_from_slice(&eight_digits(number).to_le_bytes());
    at + 8
}

/// Returns the eight digits of a number below 10^8, the first in the lowest byte.
#[inline(always)]
fn eight_digits(number: u64) -> u64 {
    let four = |number: u32| u64::from(FOUR_DIGITS[number as usize]);
    four(number as u32 / 10_000) | four(number as u32 % 10_000) << 32
}

//! Fast formatting of numbers as JSON values with their comma, eight digits at a time. The bytes after the
//! length that a function returns are garbage.

pub(super) use ::digits::Buffer;
use ::digits::{eight, integer};
use protocol::SCALE;

/// The number of decimals of a value in units of 10^-8.
pub(super) const DIGITS: usize = 8;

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

//! Conversion of external numbers, decimal text or IEEE 754 bits, to fixed point in units of 10^-12.

pub(crate) use crate::captures::listing::divisor;
use anyhow::{Context, Result, bail, ensure};

const PLACES: u32 = 12;
pub(crate) const ONE: u128 = 10u128.pow(PLACES);
/// 10^20 units.
const COUNT_MAX: u128 = 10u128.pow(20 + PLACES);
/// The places that our own prices and quantities have.
const OWN_PLACES: i64 = 8;
/// Sums and products of doubles are taken to be wrong by up to 2^-46 of their value.
const NOISE_BITS: u32 = 46;

const TOO_FINE: &str = "more than 12 decimal places";
const TOO_LARGE: &str = "too large";
const MALFORMED: &str = "not a number like 1234.5, without a sign";

/// The character between the whole part of a number and its fraction. The other one may group thousands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DecimalMark {
    Point,
    Comma,
}

impl DecimalMark {
    /// The mark that a number shows. `1,234` and `1.234` show none.
    pub(super) fn of(text: &[u8]) -> Option<DecimalMark> {
        let at = text.iter().rposition(|it| b".,".contains(it))?;
        let (before, (&last, after)) = (&text[..at], text[at..].split_first()?);
        let (own, other) = match last {
            b'.' => (DecimalMark::Point, DecimalMark::Comma),
            _ => (DecimalMark::Comma, DecimalMark::Point),
        };
        let is_group = after.len() == 3
            && after.iter().all(u8::is_ascii_digit)
            && (1..=3).contains(&before.iter().filter(|it| it.is_ascii_digit()).count())
            && !before.starts_with(b"0");
        if before.contains(&last) { Some(other) } else { (!is_group).then_some(own) }
    }
}

/// `digits` × 10^-`places`.
#[derive(Debug, Clone, Copy)]
struct Decimal {
    digits: u128,
    places: i64,
}

/// Reads `12.5` and `1e-7` exactly, and `0.30000000000000004` as the 0.3 whose double was printed. `mark` is
/// that of the file, if it is known.
pub(super) fn exact(text: &[u8], mark: Option<DecimalMark>) -> Result<u128> {
    Decimal::read(text, mark)?.without_noise().count()
}

/// Like [`exact`], but rounds to 8 decimal places.
pub(super) fn quantity(text: &[u8], mark: Option<DecimalMark>) -> Result<u128> {
    Decimal::read(text, mark)?.without_noise().rounded(OWN_PLACES).count()
}

/// Like [`exact`], but rounds a computed price, such as one that is adjusted for dividends, to 8 decimal places.
/// Very small prices keep up to 12.
pub(super) fn price(text: &[u8], mark: Option<DecimalMark>) -> Result<u128> {
    let price = Decimal::read(text, mark)?.without_noise();
    if price.places <= OWN_PLACES || price.length() <= 7 && price.places <= PLACES.into() {
        return price.count();
    }
    let is_small = price.length() - price.places < -4;
    let rounded = || price.rounded(if is_small { PLACES.into() } else { OWN_PLACES }).count();
    let single = price.as_single().and_then(|it| it.decimal().ok());
    single.filter(|it| is_small || it.is_multiple_of(ONE / 10u128.pow(8))).map_or_else(rounded, Ok)
}

/// Reads a signed funding rate, rounded to units of 10^-8. It is in percent if `is_percent`, or if it ends in `%`.
pub(super) fn rate(text: &[u8], is_percent: bool) -> Result<i64> {
    let (sign, size) = text.strip_prefix(b"-").map_or((1, text), |size| (-1, size));
    let (size, is_percent) =
        size.strip_suffix(b"%").map_or((size, is_percent), |size| (size.trim_ascii_end(), true));
    // No rate groups thousands.
    let mark = DecimalMark::of(size).unwrap_or(DecimalMark::Point);
    let size = quantity(size, Some(mark)).ok().map(|it| if is_percent { it / 100 } else { it });
    let size = size.filter(|size| *size <= ONE);
    let size = size.context("not a rate from -1 to 1, such as 0.0001 or 0.01%")?;
    let unit = ONE / u128::from(protocol::SCALE);
    Ok(sign * ((size + unit / 2) / unit) as i64)
}

/// Rounds half to even to at most 8 decimal places, as Bitstamp does. The result is in units of 10^-8.
pub(crate) fn round_half_even(text: &str, places: u32) -> Option<u64> {
    let (number, places) = (Decimal::plain(text.as_bytes())?, places.min(8));
    let unit = 10u128.checked_pow(number.places.abs_diff(places.into()).try_into().ok()?)?;
    let count = match (number.digits / unit, number.digits % unit) {
        _ if number.places <= places.into() => number.digits.checked_mul(unit)?,
        (whole, rest) => whole + u128::from(rest + whole % 2 > unit / 2),
    };
    i64::try_from(count.checked_mul(10u128.pow(8 - places))?).ok().map(i64::cast_unsigned)
}

pub(super) fn is_number(text: &[u8]) -> bool {
    text.iter().any(u8::is_ascii_digit) && Decimal::read(text, Some(DecimalMark::Point)).is_ok()
}

pub(super) fn is_zero(text: &[u8]) -> bool {
    text.starts_with(b"0") && text.iter().all(|it| b"0.,".contains(it))
}

/// Whether the cell is one of the usual ways to write that there is no value.
pub(super) fn is_missing(text: &[u8]) -> bool {
    const WORDS: [&str; 10] = ["", "nan", "null", "none", "na", "n/a", "#n/a", "<na>", "nat", "-"];
    !text.first().is_some_and(u8::is_ascii_digit)
        && WORDS.iter().any(|word| text.eq_ignore_ascii_case(word.as_bytes()))
}

pub(super) fn flag(cell: &[u8]) -> Result<bool> {
    match cell {
        _ if cell == b"1" || cell.eq_ignore_ascii_case(b"true") => Ok(true),
        _ if cell == b"0" || cell.eq_ignore_ascii_case(b"false") => Ok(false),
        _ => bail!("neither true nor false"),
    }
}

impl Decimal {
    fn read(text: &[u8], mark: Option<DecimalMark>) -> Result<Decimal> {
        if mark != Some(DecimalMark::Comma)
            && let Some(plain) = Decimal::plain(text)
        {
            return Ok(plain);
        }
        let mark = match DecimalMark::of(text).or(mark) {
            None if text.contains(&b',') => {
                bail!("the comma can be a decimal mark or group thousands, and no row shows which")
            }
            mark => mark.unwrap_or(DecimalMark::Point),
        };
        Decimal::formatted(text, mark).context(MALFORMED)
    }

    /// Digits with an optional point and exponent.
    fn plain(text: &[u8]) -> Option<Decimal> {
        let (mut number, mut has_point, mut has_digit) =
            (Decimal { digits: 0, places: 0 }, false, false);
        let mut bytes = text.strip_prefix(b"+").unwrap_or(text).iter();
        while let Some(byte) = bytes.next() {
            match byte {
                b'0'..=b'9' if number.digits < u128::MAX / 100 => {
                    (number.digits, has_digit) =
                        (number.digits * 10 + u128::from(byte - b'0'), true);
                    number.places += i64::from(has_point);
                }
                b'0'..=b'9' if has_point => {}
                b'.' if !has_point => has_point = true,
                b'e' | b'E' => {
                    number.places -=
                        i64::from(str::from_utf8(bytes.as_slice()).ok()?.parse::<i16>().ok()?);
                    break;
                }
                _ => return None,
            }
        }
        has_digit.then_some(number)
    }

    /// As a spreadsheet or a web page shows it: `$1,234.50`, `1.234,50 €`, `1 234,5` or `12.5K`.
    fn formatted(text: &[u8], mark: DecimalMark) -> Option<Decimal> {
        let text = String::from_utf8_lossy(text);
        let text = text.trim_matches(|it: char| it.is_whitespace() || "$€£¥\u{fffd}".contains(it));
        let suffixes = [('K', 3), ('M', 6), ('B', 9)];
        let scaled =
            suffixes.iter().find_map(|(suffix, zeros)| Some((text.strip_suffix(*suffix)?, *zeros)));
        let (text, zeros) = scaled.unwrap_or((text, 0));
        let (mark, grouping) = if mark == DecimalMark::Point { ('.', ',') } else { (',', '.') };
        let (whole, fraction) = text.split_once(mark).unwrap_or((text, ""));
        let groups: Vec<&str> =
            whole.split([grouping, ' ', '\'', '’', '\u{a0}', '\u{202f}', '\u{fffd}']).collect();
        // India groups by two digits, except for the last three.
        let is_grouped = match groups.as_slice() {
            [first, middle @ .., last] => {
                (1..=3).contains(&first.len())
                    && last.len() == 3
                    && middle.iter().all(|it| (2..=3).contains(&it.len()))
            }
            _ => true,
        };
        let point = if fraction.is_empty() { "" } else { "." };
        let plain = Decimal::plain(format!("{}{point}{fraction}", groups.concat()).as_bytes())?;
        is_grouped.then_some(Decimal { places: plain.places - zeros, ..plain })
    }

    /// Rounds to 12 digits if that changes only the last bits of a double, and drops trailing zeros. With up to
    /// 8 decimal places, every digit is significant.
    fn without_noise(self) -> Decimal {
        if self.places <= OWN_PLACES {
            return self;
        }
        let mut number = self;
        if let Ok(extra @ 3..) = u32::try_from(self.length() - 12) {
            let unit = 10u128.pow(extra);
            let round = (self.digits + unit / 2) / unit * unit;
            if round.abs_diff(self.digits) <= self.digits >> NOISE_BITS {
                number.digits = round;
            }
        }
        while number.places > OWN_PLACES && number.digits.is_multiple_of(10) {
            number = Decimal { digits: number.digits / 10, places: number.places - 1 };
        }
        number
    }

    /// The 32-bit float that this is the value of, as `203.35000610351562` is that of 203.35.
    fn as_single(self) -> Option<BinaryNumber> {
        let unit = 10u128.checked_pow(self.places.try_into().ok()?).filter(|it| *it < 1 << 100)?;
        let shift = (unit << 23).div_ceil(self.digits.max(1)).next_power_of_two().ilog2();
        let scaled = self.digits.checked_mul(1 << shift)?;
        let mantissa = scaled.checked_add(unit / 2)? / unit;
        let is_exact = self.length() >= 11 && (mantissa * unit).abs_diff(scaled) <= unit >> 24;
        is_exact.then_some(BinaryNumber {
            is_negative: false,
            mantissa,
            exponent: -(shift as i32),
            slack: 1,
        })
    }

    fn rounded(self, places: i64) -> Decimal {
        let Ok(extra @ 1..) = u32::try_from(self.places - places) else { return self };
        let digits = 10u128.checked_pow(extra).map_or(0, |unit| (self.digits + unit / 2) / unit);
        Decimal { digits, places }
    }

    /// The number of digits.
    fn length(self) -> i64 {
        self.digits.checked_ilog10().map_or(0, |it| i64::from(it) + 1)
    }

    fn count(self) -> Result<u128> {
        shifted(self.digits, i64::from(PLACES) - self.places)
    }
}

fn shifted(digits: u128, power: i64) -> Result<u128> {
    let factor = u32::try_from(power.abs()).ok().and_then(|it| 10u128.checked_pow(it));
    let count = match power {
        _ if digits == 0 => Some(0),
        0.. => factor.and_then(|it| it.checked_mul(digits)),
        _ => Some(digits / factor.filter(|it| digits.is_multiple_of(*it)).context(TOO_FINE)?),
    };
    count.filter(|count| *count <= COUNT_MAX).context(TOO_LARGE)
}

/// A finite number: `mantissa` × 2^`exponent`.
#[derive(Debug, Clone, Copy)]
pub(super) struct BinaryNumber {
    is_negative: bool,
    mantissa: u128,
    exponent: i32,
    /// The tolerance around the intended value, in halves of the mantissa's last bit.
    slack: u128,
}

impl BinaryNumber {
    pub(super) fn integer(value: i128) -> BinaryNumber {
        BinaryNumber {
            is_negative: value < 0,
            mantissa: value.unsigned_abs(),
            exponent: 0,
            slack: 0,
        }
    }

    /// It may be the product of a count and a tick size or a sum, so it gets five bits of slack.
    pub(super) fn double(bits: u64) -> Option<BinaryNumber> {
        BinaryNumber::of(bits, 52, 11, 64)
    }

    pub(super) fn single(bits: u64) -> Option<BinaryNumber> {
        BinaryNumber::of(bits, 23, 8, 1)
    }

    fn of(bits: u64, fraction: i32, width: i32, slack: u128) -> Option<BinaryNumber> {
        let all = (1 << width) - 1;
        let biased = (bits >> fraction) as i32 & all;
        let mantissa =
            u128::from(bits & ((1 << fraction) - 1) | u64::from(biased != 0) << fraction);
        let exponent = if mantissa == 0 { 0 } else { biased.max(1) - all / 2 - fraction };
        let is_negative = bits >> (fraction + width) & 1 == 1 && mantissa != 0;
        (biased != all).then_some(BinaryNumber { is_negative, mantissa, exponent, slack })
    }

    /// Returns the integer part.
    pub(super) fn integer_part(self) -> Result<i128> {
        let size = match self.exponent {
            ..0 => self.mantissa.unbounded_shr(self.exponent.unsigned_abs()),
            0..60 => self.mantissa << self.exponent,
            _ => bail!(TOO_LARGE),
        } as i128;
        Ok(if self.is_negative { -size } else { size })
    }

    /// Returns the decimal with the fewest places within the tolerance.
    pub(super) fn decimal(self) -> Result<u128> {
        ensure!(!self.is_negative, "negative");
        let shift = match self.exponent {
            0.. => return shifted(self.integer_part()?.unsigned_abs(), PLACES.into()),
            -120..0 => self.exponent.unsigned_abs(),
            _ => bail!(TOO_FINE),
        };
        let (mut scaled, mut slack) = (self.mantissa, self.slack);
        for places in 0..=PLACES {
            let digits = (scaled + (1 << (shift - 1))) >> shift;
            if 2 * (digits << shift).abs_diff(scaled) <= slack {
                return shifted(digits, (PLACES - places).into());
            }
            (scaled, slack) = (scaled * 10, slack * 10);
        }
        bail!(TOO_FINE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_read_exactly_or_rejected() {
        for (text, count) in [
            ("1e-7", 100_000),
            ("1.5E+3", 1_500 * ONE),
            ("0.000000000001000", 1),
            ("0.30000000000000004", 3 * ONE / 10),
            ("61800.299999999996", 618_003 * ONE / 10),
            ("87.26933299999996", 87_269_333 * ONE / 1_000_000),
            ("0.1000000000000000055511151231257827021181583404541015625", ONE / 10),
            ("1,5", 15 * ONE / 10),
            ("$1,234.50", 12_345 * ONE / 10),
            ("1.234,5 €", 12_345 * ONE / 10),
            ("1 234 567", 1_234_567 * ONE),
            ("12.5K", 12_500 * ONE),
            ("100000000.00000001", 100_000_000 * ONE + 10_000),
        ] {
            assert_eq!(exact(text.as_bytes(), None).unwrap(), count, "{text}");
        }
        for text in [
            "",
            ".",
            "-1",
            "1,500",
            "1,23,4",
            "1e",
            "e1",
            "1.2.3",
            "NaN",
            "1e-13",
            "1e21",
            "1.2345678901234",
        ] {
            assert!(exact(text.as_bytes(), None).is_err(), "{text}");
        }
    }

    #[test]
    fn a_computed_price_is_rounded_and_a_small_one_is_not() {
        for (text, expected) in [
            ("203.35000610351562", "203.35"),
            ("24.74622767701957", "24.74622768"),
            ("9.999999747378752e-06", "0.00001"),
            ("0.000001234567", "0.000001234567"),
            ("1.23456789123456e-7", "0.000000123457"),
        ] {
            let expected = exact(expected.as_bytes(), None).unwrap();
            assert_eq!(price(text.as_bytes(), None).unwrap(), expected, "{text}");
        }
    }

    #[test]
    fn the_file_decides_what_one_mark_before_three_digits_is() {
        let read = |mark| {
            [&b"1,234"[..], b"1.234"].map(|it| exact(it, Some(mark)).unwrap() / (ONE / 1_000))
        };
        assert_eq!(read(DecimalMark::Point), [1_234_000, 1_234]);
        assert_eq!(read(DecimalMark::Comma), [1_234, 1_234_000]);
    }

    #[test]
    fn bits_are_the_decimal_that_was_meant() {
        let double = |bits| BinaryNumber::double(bits).and_then(|it| it.decimal().ok());
        assert_eq!(double(0x3fb9_9999_9999_999a), Some(ONE / 10));
        // The sum of a tenth and a fifth.
        assert_eq!(double(0x3fd3_3333_3333_3334), Some(3 * ONE / 10));
        assert_eq!(double(1 << 63), Some(0));
        assert_eq!(BinaryNumber::single(0x3dcc_cccd).unwrap().decimal().unwrap(), ONE / 10);
        // One third, minus one, NaN, the smallest and the largest.
        for bits in [0x3fd5_5555_5555_5555, 0xbff << 52, 0x7ff8 << 48, 1, 0x7fe << 52] {
            assert_eq!(double(bits), None, "{bits:x}");
        }
    }

    #[track_caller]
    fn check_rounding(text: &str, places: u32, expected: Option<u64>) {
        assert_eq!(round_half_even(text, places), expected, "{text:?} to {places} places");
    }

    #[test]
    fn printed_floats_are_rounded_half_to_even_from_their_text() {
        check_rounding("235.91999999999999", 2, Some(23_592_000_000));
        check_rounding("236.00999999999999", 2, Some(23_601_000_000));
        check_rounding("1.7885566900000001", 8, Some(178_855_669));
        check_rounding("0.069000000000000006", 8, Some(6_900_000));
        check_rounding("2.0", 8, Some(200_000_000));
        check_rounding("5.0000000000000002e-05", 8, Some(5_000));
        check_rounding("1e-08", 8, Some(1));
        check_rounding("1E+2", 2, Some(10_000_000_000));
        check_rounding("0.125", 2, Some(12_000_000));
        check_rounding("0.135", 2, Some(14_000_000));
        check_rounding("0.12500000000000001", 2, Some(13_000_000));
        check_rounding("0.000000005", 8, Some(0));
        check_rounding("0.000000015", 8, Some(2));
        check_rounding("3", 0, Some(300_000_000));
        check_rounding("92233720368.54775807", 8, Some(i64::MAX as u64));
    }

    #[test]
    fn what_is_not_a_number_or_too_large_is_rejected() {
        for text in ["", "-1", ".", "1e", "e5", "1.2.3", "NaN", "1e400", "1 "] {
            check_rounding(text, 8, None);
        }
        check_rounding("92233720368.54775808", 8, None);
        check_rounding(&"9".repeat(65), 8, None);
    }
}

//! Reads decimals and price levels from a venue's JSON, directly into integers.

use std::ops::Range;

use json_scan::{JsonScanner, ParseError};

use crate::decimal::{Decimal, ScannedNumber};
use crate::message::ParsedLevel;

/// The maximum number of levels in one message.
const LEVELS_MAX: usize = 100_000;
/// The digits of a number up to this length fit into 64 bits.
const SHORT_NUMBER_BYTES_MAX: usize = 19;

/// The values of market data that a [`JsonScanner`] can read.
pub(crate) trait ScanMarketData {
    /// Reads an unsigned decimal exactly from its text, quoted or not.
    fn decimal(&mut self) -> Result<Decimal, ParseError>;

    /// Appends levels `[["price","quantity", …], …]`, and returns their range. Further elements of a level are
    /// skipped.
    fn levels(&mut self, levels: &mut Vec<ParsedLevel>) -> Result<Range<usize>, ParseError>;
}

impl ScanMarketData for JsonScanner<'_> {
    #[inline(always)]
    fn decimal(&mut self) -> Result<Decimal, ParseError> {
        self.number("no decimal", Decimal::take)
    }

    fn levels(&mut self, levels: &mut Vec<ParsedLevel>) -> Result<Range<usize>, ParseError> {
        let begin = levels.len();
        self.expect(b'[', "no levels")?;
        if self.take(b']') {
            return Ok(begin..begin);
        }
        loop {
            if levels.len() >= LEVELS_MAX {
                return Err(self.error("too many levels"));
            }
            match push_compact_level(self.rest(), levels) {
                Some(length) => self.advance(length),
                None => levels.push(any_level(self)?),
            }
            if !self.take(b',') {
                self.expect(b']', "unterminated levels")?;
                return Ok(begin..levels.len());
            }
        }
    }
}

/// The fast path for a level as venues write it: `["price","quantity"]` without spaces. Returns its length, or
/// `None` for any other form.
///
/// Pushes the level directly, because a copy of a value that was stored in halves stalls the CPU.
#[inline(always)]
fn push_compact_level(bytes: &[u8], levels: &mut Vec<ParsedLevel>) -> Option<usize> {
    let short_number = |bytes: &[u8]| {
        ScannedNumber::take(bytes).filter(|number| number.length <= SHORT_NUMBER_BYTES_MAX)
    };
    let rest = bytes.strip_prefix(b"[\"")?;
    let price = short_number(rest)?;
    let rest = rest.get(price.length..)?.strip_prefix(b"\",\"")?;
    let quantity = short_number(rest)?;
    let rest = rest.get(quantity.length..)?.strip_prefix(b"\"]")?;
    levels.push(ParsedLevel {
        price: Decimal { digits: price.digits.into(), places: price.places },
        quantity: Decimal { digits: quantity.digits.into(), places: quantity.places },
    });
    Some(bytes.len() - rest.len())
}

#[cold]
fn any_level(scan: &mut JsonScanner<'_>) -> Result<ParsedLevel, ParseError> {
    scan.expect(b'[', "no level")?;
    let price = scan.decimal()?;
    scan.expect(b',', "a level without quantity")?;
    let quantity = scan.decimal()?;
    while !scan.take(b']') {
        scan.expect(b',', "an unterminated level")?;
        scan.skip()?;
    }
    Ok(ParsedLevel { price, quantity })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn levels(text: &str) -> Result<Vec<(String, String)>, ParseError> {
        let (mut scan, mut levels) = (JsonScanner::new(text.as_bytes()), Vec::new());
        scan.levels(&mut levels)?;
        scan.end()?;
        Ok(levels.iter().map(|it| (it.price.to_string(), it.quantity.to_string())).collect())
    }

    #[test]
    fn levels_are_pairs_of_decimals_with_or_without_more() {
        let pair = |price: &str, quantity: &str| (price.to_owned(), quantity.to_owned());
        let one = vec![pair("1.50", "0")];
        for text in [
            r#"[["1.50","0"]]"#,
            " [ [ \"1.50\" ,\n\"0\" ] ] ",
            r#"[["1.50","0",[],{"a":[1,2.5e-3,null]},"x"]]"#,
            "[[1.50,0]]",
        ] {
            assert_eq!(levels(text).as_ref(), Ok(&one), "{text}");
        }
        assert_eq!(levels("[]"), Ok(vec![]));
        for text in [
            "",
            "[",
            "[[]]",
            "[[\"1\"]]",
            "[[\"1\",\"2\"]",
            "[[\"1\",\"2\"],]",
            "[[\"1e5\",\"2\"]]",
            "[[1e5,2]]",
            "[[\"1,2]]",
            "[[\"1\"\"2\"]]",
            "[[-1,2]]",
            "[[1.,2]]",
            "[[01,2]]",
            "[[1,2]]x",
            "[[1,2,]]",
            "[[1,2 3]]",
        ] {
            assert!(levels(text).is_err(), "{text}");
        }
    }
}

//! Symbols in URLs, in whatever script they are written.

use std::fmt::Write;

/// A value as it stands in a query: all but letters, digits and `-._~` of ASCII as `%XX`.
pub fn encoded(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    for byte in value.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => {
                text.push(char::from(byte));
            }
            // Writing into a string does not fail.
            _ => drop(write!(text, "%{byte:02X}")),
        }
    }
    text
}

/// What was encoded; none: it is no text.
pub fn decoded(value: &str) -> Option<String> {
    let mut bytes = Vec::with_capacity(value.len());
    let mut rest = value.as_bytes();
    while let Some((&first, behind)) = rest.split_first() {
        let digit = |at: usize| char::from(*behind.get(at)?).to_digit(16);
        let escaped = if first == b'%' { digit(0).zip(digit(1)) } else { None };
        rest = match escaped {
            Some((high, low)) => {
                bytes.push(u8::try_from(high * 16 + low).ok()?);
                behind.get(2..)?
            }
            None => {
                bytes.push(first);
                behind
            }
        };
    }
    String::from_utf8(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_symbol_of_any_script_goes_there_and_back() {
        assert_eq!(encoded("BTCUSDT_210625"), "BTCUSDT_210625");
        assert_eq!(encoded("币USDT&x=1"), "%E5%B8%81USDT%26x%3D1");
        for text in ["币安人生USDT", "a b%20c", "ÄÖ-1.x~", ""] {
            assert_eq!(decoded(&encoded(text)).as_deref(), Some(text));
        }
        assert_eq!(decoded("%e5%b8%81%"), Some("币%".to_owned()));
        assert_eq!(decoded("%ff"), None);
    }
}

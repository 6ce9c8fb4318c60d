//! Keywords and quoting shared by the story writer and the parser.

use protocol::command::{account_permission, key_permission};
use protocol::instrument::{AssetName, InstrumentDefinition, Symbol, flag};

/// The prefix of client order ids that a gateway generated.
pub(crate) const AUTOMATIC: &str = "auto";

/// Days of a calendar, Monday first.
pub(crate) const WEEKDAYS: &[(u32, &str)] = &[
    (1 << 0, "mon"),
    (1 << 1, "tue"),
    (1 << 2, "wed"),
    (1 << 3, "thu"),
    (1 << 4, "fri"),
    (1 << 5, "sat"),
    (1 << 6, "sun"),
];

/// Sets of days that have a word of their own.
pub(crate) const WEEKS: &[(u8, &str)] = &[(0b001_1111, "mon-fri"), (0b111_1111, "daily")];

/// Sets of bits, by the words that stories use.
pub(crate) const ACCOUNT_PERMISSIONS: &[(u32, &str)] = &[
    (account_permission::TRADE as u32, "trade"),
    (account_permission::DEPOSIT as u32, "deposit"),
    (account_permission::WITHDRAW as u32, "withdraw"),
    (account_permission::SHORT_SALES as u32, "short"),
];
pub(crate) const KEY_PERMISSIONS: &[(u32, &str)] = &[
    (key_permission::TRADE as u32, "trade"),
    (key_permission::USER_DATA as u32, "user_data"),
    (key_permission::UNLIMITED as u32, "unlimited"),
    (key_permission::SIGNED_ONLY as u32, "signed_only"),
];
pub(crate) const FLAGS: &[(u32, &str)] = &[
    (flag::QUOTE_ORDER_QUANTITY, "quote_quantity"),
    (flag::CANCEL_REPLACE, "cancel_replace"),
    (flag::AMEND, "amend"),
    (flag::SPOT, "spot"),
    (flag::STOCK, "stock"),
    (flag::COMMISSION_IN_SHARES, "commission_in_shares"),
    (flag::ICEBERG, "iceberg"),
    (flag::TRAILING_STOP, "trailing"),
    (flag::PEGGED, "pegged"),
    (flag::OCO, "oco"),
    (flag::OTO, "oto"),
    (flag::OPO, "opo"),
];

/// The funding interval of a `contract` line that has none: 8 hours.
pub(crate) const FUNDING_INTERVAL_S_DEFAULT: u32 = 8 * 3_600;

/// Makes the definition from which the settings of a line differ: of a spot symbol, or of a contract.
pub(crate) type BaseDefinition = fn(Symbol, AssetName, AssetName) -> InstrumentDefinition;

/// Quotes a text so that it is one word and cannot be read as a keyword. Quotes and backslashes are escaped
/// with `\`. A slash, which separates assets, becomes `\u002f`. [`unquoted`] is the inverse.
pub(crate) fn quoted(text: &str) -> String {
    let text = text.replace('\\', r"\\").replace('"', r#"\""#).replace('/', r"\u002f");
    format!("\"{text}\"")
}

/// Returns the text of a quoted or unquoted word. Invalid escapes are left unchanged.
pub(crate) fn unquoted(word: &str) -> String {
    let Some(inner) = word.strip_prefix('"').and_then(|it| it.strip_suffix('"')) else {
        return word.to_owned();
    };
    let (mut units, mut rest) = (Vec::new(), inner);
    while let Some(letter) = rest.chars().next() {
        let length = match rest.strip_prefix('\\').and_then(escaped) {
            Some((unit, length)) => {
                units.push(unit);
                length
            }
            None => {
                units.extend_from_slice(letter.encode_utf16(&mut [0; 2]));
                letter.len_utf8()
            }
        };
        rest = &rest[length..];
    }
    String::from_utf16_lossy(&units)
}

/// Decodes the escape that follows a `\`. Returns its value and its length including the `\`.
fn escaped(text: &str) -> Option<(u16, usize)> {
    match text.as_bytes().first()? {
        byte @ (b'"' | b'\\') => Some((u16::from(*byte), 2)),
        b'u' => Some((u16::from_str_radix(text.get(1..5)?, 16).ok()?, 6)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_quoted_is_read_back() {
        for text in ["", "a b", r#""\"#, r"\u0041\n", "a/b", "größe\u{e0041}\n"] {
            assert_eq!(unquoted(&quoted(text)), text);
        }
        assert_eq!(quoted(r#"a "b"/\"#), r#""a \"b\"\u002f\\""#);
        assert_eq!(unquoted(r#""\udb40\udc41\u000a\x""#), "\u{e0041}\n\\x");
        assert_eq!(unquoted("a\"b"), "a\"b");
    }
}

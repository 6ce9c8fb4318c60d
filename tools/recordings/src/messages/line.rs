//! The kinds of lines in a recorded feed, and the venue that a message is of.

use std::sync::Arc;

use feed::adapter::{self, BINANCE_US, GENERATED_A, GENERATED_B, Venue};
use feed::binance::Binance;
use feed::bitget::{Bitget, Channel, Product, Version};
use feed::time::unit_ns;
use feed::url;
use json_scan::JsonScanner;
use protocol::SECOND_NS;

/// A parsed line.
pub(super) enum Line<'a> {
    /// A message, or one of our `@` and `#` markers with its arguments.
    Own {
        receive_ns: u64,
        rest: &'a [u8],
    },
    Text {
        receive_ns: u64,
        text: &'a [u8],
    },
    Response {
        receive_ns: u64,
        url: &'a str,
        body: &'a [u8],
    },
    Skipped,
    Unknown,
}

pub(super) fn parse_line(line: &[u8]) -> Line<'_> {
    match line.first() {
        Some(b'0'..=b'9') => stamped_line(line),
        Some(b'h') if line.starts_with(b"http") => response_line(line),
        Some(b'w') if line.starts_with(b"ws") => Line::Skipped,
        Some(b'c') if line.starts_with(b"configuration:") => Line::Skipped,
        None => Line::Skipped,
        _ => Line::Unknown,
    }
}

fn stamped_line(line: &[u8]) -> Line<'_> {
    let (first, rest) = word(line);
    let (stamp, is_own) = match first.strip_suffix(b":") {
        Some(stamp) => (stamp, false),
        None => (first, true),
    };
    // A time without a colon is in our format, which counts nanoseconds.
    match (stamp_ns(stamp, if is_own { 1 } else { SECOND_NS }), is_own) {
        (Some(receive_ns), true) => Line::Own { receive_ns, rest },
        (Some(receive_ns), false) => Line::Text { receive_ns, text: rest },
        (None, _) => Line::Unknown,
    }
}

/// `<url> -> <time>: <JSON>`
fn response_line(line: &[u8]) -> Line<'_> {
    let (url, rest) = word(line);
    let (arrow, rest) = word(rest);
    let (stamp, body) = word(rest);
    let receive_ns = stamp.strip_suffix(b":").and_then(|stamp| stamp_ns(stamp, SECOND_NS));
    match (arrow, receive_ns, std::str::from_utf8(url)) {
        (b"->", Some(receive_ns), Ok(url)) => Line::Response { receive_ns, url, body },
        _ => Line::Unknown,
    }
}

/// Converts a time such as `1617647603.4249449` to whole nanoseconds. `otherwise` is the unit of a number
/// whose length does not imply one.
pub(super) fn stamp_ns(text: &[u8], otherwise: u64) -> Option<u64> {
    let text = std::str::from_utf8(text).ok()?;
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let all_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || !all_digits(whole) || !all_digits(fraction) {
        return None;
    }
    let whole: u64 = whole.parse().ok()?;
    let mut digit_ns = unit_ns(whole, otherwise);
    let mut receive_ns = whole.checked_mul(digit_ns)?;
    for digit in fraction.bytes().map(|byte| u64::from(byte - b'0')) {
        digit_ns /= 10;
        receive_ns = receive_ns.checked_add(digit * digit_ns)?;
    }
    Some(receive_ns)
}

/// Splits off the first word at the space after it.
pub(super) fn word(bytes: &[u8]) -> (&[u8], &[u8]) {
    let mut parts = bytes.splitn(2, |&byte| byte == b' ');
    (parts.next().unwrap_or_default(), parts.next().unwrap_or_default())
}

/// The value of `symbol` in a URL.
pub(super) fn symbol_of(url: &str) -> Option<String> {
    let (_, query) = url.split_once('?')?;
    let mut pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let (_, symbol) = pairs.find(|(name, _)| *name == "symbol")?;
    url::decoded(symbol).map(|it| it.to_ascii_uppercase())
}

/// Whether a recorder of a venue may have written this line.
pub(super) fn is_recorded(line: &[u8]) -> bool {
    match parse_line(line) {
        Line::Own { rest: [b'#', words @ ..], .. } => {
            [&b"open"[..], b"close", b"answer", b"lost"].contains(&word(words).0)
        }
        Line::Own { rest: [b'@', words @ ..], .. } => is_of_a_venue(word(words).1),
        Line::Own { rest: text, .. } | Line::Text { text, .. } => is_of_a_venue(text),
        Line::Response { .. } => true,
        Line::Skipped | Line::Unknown => false,
    }
}

/// Whether this is a meaningful message of one of the venues.
fn is_of_a_venue(text: &[u8]) -> bool {
    let venue = match bitget_market(text) {
        Some(market) => named("bitget", market).unwrap_or_else(spot),
        None => spot(),
    };
    let mut read = adapter::ParsedMessage::default();
    bare_snapshot(text).is_some()
        || (venue.parse(text, &mut read).is_ok() && !read.items.is_empty())
}

/// Detects a snapshot: an object with `lastUpdateId` and no stream or event name. The inner value is the
/// symbol, which some recorders add.
pub(super) fn bare_snapshot(text: &[u8]) -> Option<Option<String>> {
    if text.starts_with(b"{\"stream\"") || !text.starts_with(b"{") {
        return None;
    }
    let (mut has_id, mut is_named, mut symbol) = (false, false, None);
    let mut scan = JsonScanner::new(text);
    let read = scan.object(|name, scan| {
        has_id |= name == b"lastUpdateId";
        is_named |= name == b"stream" || name == b"e";
        match name {
            b"symbol" | b"s" => symbol = scan.maybe(JsonScanner::text)?,
            _ => scan.skip()?,
        }
        Ok(())
    });
    let symbol = symbol.and_then(|it| String::from_utf8(it.into_owned()).ok());
    (read.is_ok() && has_id && !is_named).then_some(symbol)
}

/// Returns the market of a Bitget message from its `instType`, or `None` if it is not a Bitget message.
pub(super) fn bitget_market(text: &[u8]) -> Option<&'static str> {
    const NAME: &[u8] = b"\"instType\"";
    // The field precedes the data.
    let head = text.get(..text.len().min(400)).unwrap_or(&[]);
    let at = head.windows(NAME.len()).position(|window| window == NAME)?;
    let value = head.get(at + NAME.len()..)?.iter().copied();
    let value = value.skip_while(|byte| matches!(byte, b' ' | b':' | b'"'));
    let value: Vec<u8> = value.take_while(|&byte| byte != b'"').collect();
    let is_spot = value.eq_ignore_ascii_case(b"sp") || value.eq_ignore_ascii_case(b"spot");
    Some(if is_spot { "spot" } else { "mix" })
}

pub(super) fn named(venue: &str, market: &str) -> Option<Arc<dyn Venue>> {
    Some(match (venue, market) {
        ("binance", "spot") => Arc::new(Binance::spot()),
        (BINANCE_US, "spot") => Arc::new(Binance::us()),
        (GENERATED_A, "spot") => Arc::new(Binance::generated()),
        (GENERATED_B, "spot") => Arc::new(Bitget::generated()),
        ("binance", "usdm") => Arc::new(Binance::usdm()),
        ("bitget", "spot") => Arc::new(Bitget::new(Version::V2, Product::Spot, Channel::Books)),
        ("bitget", "mix") => {
            Arc::new(Bitget::new(Version::V2, Product::UsdtFutures, Channel::Books))
        }
        _ => return None,
    })
}

pub(super) fn spot() -> Arc<dyn Venue> {
    Arc::new(Binance::spot())
}

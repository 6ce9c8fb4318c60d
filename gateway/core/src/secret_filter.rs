//! Hides secrets in a client's text by their value, wherever the client has put them.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::LazyLock;

use parking_lot::RwLock;
use protocol::hex;
use rustc_hash::FxHashMap;

pub const HIDDEN: &str = "(hidden)";

/// Shorter ones would match ordinary words. They are hidden only in the parameters that should have them.
const SECRET_LENGTH_MIN: usize = 6;
/// Secrets are hidden this far beyond a cut, so that no part of one is left before it.
pub(crate) const SECRET_LENGTH_MAX: usize = 1_024;
/// Listen keys, HMAC signatures and Binance's own keys are longer words than this, and client order ids are shorter.
const WORD_LENGTH_MAX: usize = 40;
/// The same for signatures in base64, which may be percent-encoded.
const BASE64_LENGTH_MAX: usize = 80;

/// How many times a client may have escaped a text, such as a URL inside of a URL.
const ESCAPE_DEPTH_MAX: usize = 4;
/// The first byte of an escape in a URL, and of one in JSON.
const ESCAPE_MARKS: [u8; 2] = *b"%\\";

type Prefix = [u8; SECRET_LENGTH_MIN];

/// The API keys, secrets and tokens that this process has seen. Deleted ones stay, because they may be in use elsewhere.
pub static SECRETS: LazyLock<SecretFilter> = LazyLock::new(SecretFilter::default);

#[derive(Default)]
pub struct SecretFilter {
    known: RwLock<KnownSecrets>,
}

struct KnownSecrets {
    by_prefix: FxHashMap<Prefix, Vec<Vec<u8>>>,
    /// By [`start_index`]: whether a secret may begin like that. It saves the hash lookup at nearly every byte of a text.
    starts: Vec<bool>,
}

impl Default for KnownSecrets {
    fn default() -> KnownSecrets {
        KnownSecrets { by_prefix: FxHashMap::default(), starts: vec![false; 1 << 15] }
    }
}

impl SecretFilter {
    pub fn add(&self, secret: &[u8]) {
        if secret.contains(&b' ') {
            // A form has `+` for each space.
            self.add(&Vec::from_iter(
                secret.iter().map(|&byte| if byte == b' ' { b'+' } else { byte }),
            ));
        }
        let Some(prefix) = prefix_of(secret) else { return };
        let mut known = self.known.write();
        known.starts[start_index(&prefix)] = true;
        let secrets = known.by_prefix.entry(prefix).or_default();
        if secrets.iter().all(|known| known != secret) {
            secrets.push(secret.into());
            // One secret may begin with another.
            secrets.sort_by_key(|known| std::cmp::Reverse(known.len()));
        }
    }

    /// Replaces the known secrets, and whatever looks like a key or a signature, also if they are escaped for a URL or
    /// for JSON. Case is ignored, because clients change it in the names of streams.
    pub fn hide<'a>(&self, text: &'a str) -> Cow<'a, str> {
        let bytes = text.as_bytes();
        let mut found = self.find(bytes, ESCAPE_DEPTH_MAX);
        if found.is_empty() {
            return Cow::Borrowed(text);
        }
        found.sort_by_key(|range| range.start);
        let mut shown = Vec::new();
        let mut position = 0;
        for range in found {
            if range.start >= position {
                shown.extend_from_slice(&bytes[position..range.start]);
                shown.extend_from_slice(HIDDEN.as_bytes());
            }
            position = position.max(range.end);
        }
        shown.extend_from_slice(&bytes[position..]);
        Cow::Owned(String::from_utf8_lossy(&shown).into_owned())
    }

    /// The first characters of a text that is to be [hidden](SecretFilter::hide) later. A long one is searched now,
    /// because the part of a secret before the cut could not be recognized.
    pub fn cut(&self, text: &str, length_max: usize) -> String {
        if text.len() <= length_max {
            return text.to_owned();
        }
        let searched = String::from_iter(text.chars().take(length_max + SECRET_LENGTH_MAX));
        self.hide(&searched).chars().take(length_max).collect()
    }

    /// Searches the text as it is, and after undoing its escapes up to `depth` times.
    fn find(&self, bytes: &[u8], depth: usize) -> Vec<Range<usize>> {
        let mut found = self.known_in(bytes);
        found.extend(runs_longer_than(WORD_LENGTH_MAX, bytes, u8::is_ascii_alphanumeric));
        let is_base64 = |byte: &u8| byte.is_ascii_alphanumeric() || b"+/%".contains(byte);
        found.extend(runs_longer_than(BASE64_LENGTH_MAX, &without_other_escapes(bytes), is_base64));
        // One kind at a time, because a secret may itself have what looks like the other.
        for mark in ESCAPE_MARKS.into_iter().filter(|_| depth > 0) {
            let Some(Unescaped { bytes, offsets }) = Unescaped::of(bytes, mark) else { continue };
            let inner = self.find(&bytes, depth - 1);
            found.extend(inner.into_iter().map(|range| offsets[range.start]..offsets[range.end]));
        }
        found
    }

    fn known_in(&self, bytes: &[u8]) -> Vec<Range<usize>> {
        let KnownSecrets { by_prefix, starts } = &*self.known.read();
        let secret_at = |start: usize| {
            let rest = &bytes[start..];
            let begins_with = |secret: &&[u8]| {
                rest.get(..secret.len()).is_some_and(|begin| begin.eq_ignore_ascii_case(secret))
            };
            let secret =
                by_prefix.get(&prefix_of(rest)?)?.iter().map(Vec::as_slice).find(begins_with)?;
            Some(start..start + secret.len())
        };
        let prefixes = bytes.array_windows::<SECRET_LENGTH_MIN>().enumerate();
        let candidates = prefixes.filter(|(_, prefix)| starts[start_index(prefix)]);
        candidates.filter_map(|(start, _)| secret_at(start)).collect()
    }
}

/// A text whose escapes were undone once.
struct Unescaped {
    bytes: Vec<u8>,
    /// Where each byte begins in the escaped text, and then where that text ends.
    offsets: Vec<usize>,
}

impl Unescaped {
    /// `None` if the text has no escapes that begin with this mark.
    fn of(escaped: &[u8], mark: u8) -> Option<Unescaped> {
        if !escaped.contains(&mark) {
            return None;
        }
        let mut bytes = Vec::new();
        let mut offsets = Vec::new();
        let mut offset = 0;
        while offset < escaped.len() {
            let escape = first_escape(&escaped[offset..]).filter(|_| escaped[offset] == mark);
            let (byte, length) = escape.unwrap_or((escaped[offset], 1));
            bytes.push(byte);
            offsets.push(offset);
            offset += length;
        }
        offsets.push(offset);
        (bytes.len() < escaped.len()).then_some(Unescaped { bytes, offsets })
    }
}

/// If the text begins with an escape: the byte that it stands for, and its length.
fn first_escape(text: &[u8]) -> Option<(u8, usize)> {
    match *text {
        [b'%', high, low, ..] => Some((hex::decode_byte([high, low])?, 3)),
        [b'\\', b'u', b'0', b'0', high, low, ..] => Some((hex::decode_byte([high, low])?, 6)),
        [b'\\', byte @ (b'/' | b'"' | b'\\'), ..] => Some((byte, 2)),
        _ => None,
    }
}

/// The low five bits of each of the first three bytes. They are the same for both cases of a letter.
fn start_index(prefix: &Prefix) -> usize {
    prefix[..3].iter().fold(0, |index, byte| index << 5 | usize::from(byte & 31))
}

fn prefix_of(bytes: &[u8]) -> Option<Prefix> {
    Some(bytes.first_chunk()?.map(|byte| byte.to_ascii_lowercase()))
}

/// A copy with spaces in place of the percent-escapes that base64 does not need. Percent-encoded JSON has many.
fn without_other_escapes(bytes: &[u8]) -> Cow<'_, [u8]> {
    let mut copy = Cow::Borrowed(bytes);
    if !bytes.contains(&b'%') {
        return copy;
    }
    for (at, escape) in bytes.windows(3).enumerate().filter(|(_, escape)| escape[0] == b'%') {
        // A client that encodes twice writes `%252B`.
        let is_base64 =
            [b"2B", b"2F", b"3D", b"25"].iter().any(|code| escape[1..].eq_ignore_ascii_case(*code));
        if !is_base64 {
            copy.to_mut()[at..at + 3].fill(b' ');
        }
    }
    copy
}

fn runs_longer_than(
    length: usize,
    bytes: &[u8],
    is_in_run: impl Fn(&u8) -> bool,
) -> Vec<Range<usize>> {
    let mut runs = Vec::new();
    let mut start = 0;
    for run in bytes.split(|byte| !is_in_run(byte)) {
        if run.len() > length {
            runs.push(start..start + run.len());
        }
        start += run.len() + 1;
    }
    runs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_hidden_at_any_place_and_in_any_case() {
        let filter = SecretFilter::default();
        filter.add(b"alice-key");
        filter.add(b"alice-key-2");
        let listen_key = "aB3".repeat(20);
        let signature = "ab+/CD%2B1".repeat(9);
        for secret in ["alice-key", "ALICE-KEY", "alice-key-2", &listen_key, &signature] {
            for (before, after) in [("", ""), ("é ", "@trade"), ("{\"a\":\"", "\"}=")] {
                let text = format!("{before}{secret}{after}");
                assert_eq!(filter.hide(&text), format!("{before}{HIDDEN}{after}"));
            }
        }
        let order = "%7B%22symbol%22%3A%22BTCUSDT%22%2C%22side%22%3A%22BUY%22%2C%22type%22%3A%22LIMIT%22%7D";
        let batch = format!("batchOrders=%5B{order}%2C{order}%5D");
        assert_eq!(filter.hide(&batch), batch);
        assert_eq!(filter.hide(&format!("%22{signature}%22")), format!("%22{HIDDEN}%22"));
        let plain = format!("GET /fapi/v1/leverageBracket alice {}", "x".repeat(36));
        assert_eq!(filter.hide(&plain), plain);
    }

    #[test]
    fn an_escaped_secret_is_hidden() {
        let filter = SecretFilter::default();
        filter.add(b"a/b c%41-secret");
        let percent =
            |text: &str| String::from_iter(text.bytes().map(|byte| format!("%{byte:02x}")));
        for escaped in [
            "a%2Fb%20c%2541-secret",
            "a%2fb+c%2541-secret",
            "a\\/b c%41\\u002dsecret",
            &percent("a/b c%41-secret"),
            &percent(&percent("a/b c%41-secret")),
            &percent(&"aB3".repeat(20)),
        ] {
            let shown = filter.hide(&format!("GET /é%20.{escaped}?%zz%")).into_owned();
            assert_eq!(shown, format!("GET /é%20.{HIDDEN}?%zz%"), "{escaped}");
        }
    }
}

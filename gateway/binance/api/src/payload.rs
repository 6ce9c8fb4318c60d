//! The signature payload of a request (rest-api.md and web-socket-api.md, "SIGNED").

use std::borrow::Cow;
use std::sync::LazyLock;

use gateway_core::wire::http::percent_decode;
use memchr::memmem::Finder;

#[cfg(test)]
mod tests;

/// Name of the parameter that carries the signature.
pub const SIGNATURE: &str = "signature";

/// Returns the signed payload of a REST request, and its signature.
///
/// The payload is the raw query followed by the raw body, without separator and percent-encoded exactly as
/// sent. `signature=…` is removed wherever it occurs, with one adjoining `&`. If it is sent more than once,
/// the first one counts, the query before the body. The signature is percent-decoded (`+` stays `+`); one
/// that cannot be decoded is returned as sent and fails to verify. Returns `None` if there is no such
/// parameter.
pub fn payload_of_rest<'a>(query: &'a str, body: &'a str) -> Option<(String, Cow<'a, str>)> {
    let mut payload = String::with_capacity(query.len() + body.len());
    let of_query = push_without_signature(&mut payload, query);
    let of_body = push_without_signature(&mut payload, body);
    let signature = of_query.or(of_body)?;
    Some((payload, percent_decode(signature, b'+').unwrap_or(signature.into())))
}

/// Appends the other parameters of `text` and returns the value of the first signature.
fn push_without_signature<'a>(payload: &mut String, text: &'a str) -> Option<&'a str> {
    const FIRST: &str = "signature=";
    const LATER: &str = "&signature=";
    static FINDER: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(LATER));
    let mut signature = None;
    let mut take_value = |text: &'a str| {
        let (value, rest) =
            text.split_at(memchr::memchr(b'&', text.as_bytes()).unwrap_or(text.len()));
        signature.get_or_insert(value);
        rest
    };
    let mut rest = text;
    while let Some(value) = rest.strip_prefix(FIRST) {
        rest = take_value(value).get(1..).unwrap_or_default();
    }
    while let Some(at) = FINDER.find(rest.as_bytes()) {
        payload.push_str(&rest[..at]);
        rest = take_value(&rest[at + LATER.len()..]);
    }
    payload.push_str(rest);
    signature
}

/// Returns the signed payload of a WebSocket API request: all parameters but the signature, sorted by name,
/// as `name=value` joined with `&`. Values are the JSON text, strings without their quotes.
pub fn payload_of_ws(params: &[(&str, &str)]) -> String {
    let mut sorted: Vec<_> = params.iter().filter(|(name, _)| *name != SIGNATURE).collect();
    sorted.sort_by_key(|(name, _)| *name);
    let length = sorted.iter().map(|(name, value)| name.len() + value.len() + 2).sum();
    let mut payload = String::with_capacity(length);
    for (name, value) in sorted {
        if !payload.is_empty() {
            payload.push('&');
        }
        payload.push_str(name);
        payload.push('=');
        payload.push_str(value);
    }
    payload
}

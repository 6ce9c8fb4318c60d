//! One request with its response. It is kept as the client sent it, and its secrets are hidden when it is shown.
//!
//! Most entries are never read, so an order does not pay for that search. The filter never forgets a secret, so it
//! hides at least what it would have hidden at the time of the request.

use std::fmt;

use crate::error::ApiError;
use crate::json::Json;
use crate::secret_filter::{HIDDEN, SECRET_LENGTH_MAX, SECRETS};

/// Longer texts are cut, in characters.
pub(super) const NAME_LENGTH_MAX: usize = 100;
const PARAMS_LENGTH_MAX: usize = 1_000;
pub(super) const RESPONSE_LENGTH_MAX: usize = 2_000;
/// A parameter whose name has one of these is not shown.
const SECRET_WORDS: [&str; 5] = ["key", "secret", "signature", "token", "pass"];

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Via {
        Rest = "rest",
        Socket = "socket",
        Stream = "stream",
        Fix = "fix",
        /// A request of any protocol whose response a fault rule has replaced.
        Fault = "fault",
    }
}

/// A client's text, which may have secrets. Only `shown` gives it back.
pub struct RawText<const LENGTH_MAX: usize>(String);

impl<const LENGTH_MAX: usize> RawText<LENGTH_MAX> {
    pub fn new(text: &str) -> Self {
        // One more character tells `shown` that the text went on.
        RawText(first_characters(text, LENGTH_MAX + SECRET_LENGTH_MAX + 1).to_owned())
    }

    pub(super) fn shown(&self) -> String {
        shown(&self.0, LENGTH_MAX)
    }
}

impl<const LENGTH_MAX: usize> fmt::Debug for RawText<LENGTH_MAX> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shown().fmt(f)
    }
}

/// The whole text of a request whose parameters were never listed.
#[derive(Clone, Copy)]
pub struct Unparsed<'a> {
    pub text: &'a str,
    /// Parses such a text, and returns its parameters [`joined`].
    pub params_of: fn(&str) -> String,
}

pub enum RawParams {
    /// They are [`joined`].
    Joined(RawText<PARAMS_LENGTH_MAX>),
    Unparsed {
        text: String,
        params_of: fn(&str) -> String,
    },
}

impl RawParams {
    pub(super) fn of_pairs(params: &[(&str, &str)]) -> RawParams {
        RawParams::Joined(RawText::new(&joined(params.iter().copied())))
    }

    pub(super) fn of_unparsed(Unparsed { text, params_of }: Unparsed<'_>) -> RawParams {
        // A text that is cut could not be parsed later.
        if text.len() > PARAMS_LENGTH_MAX {
            return RawParams::Joined(RawText::new(&params_of(text)));
        }
        RawParams::Unparsed { text: text.to_owned(), params_of }
    }

    pub(super) fn shown(&self) -> String {
        match self {
            RawParams::Joined(text) => text.shown(),
            RawParams::Unparsed { text, params_of } => shown(&params_of(text), PARAMS_LENGTH_MAX),
        }
    }
}

impl fmt::Debug for RawParams {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shown().fmt(f)
    }
}

/// A request of any protocol, with what its client got.
#[derive(Debug)]
pub struct Entry {
    pub via: Via,
    pub account: Option<String>,
    pub request: RawText<NAME_LENGTH_MAX>,
    pub params: RawParams,
    /// 0 for what is no response.
    pub status: u16,
    pub code: Option<i32>,
    pub response: RawText<RESPONSE_LENGTH_MAX>,
    /// It is a subscription to a stream that can never send.
    pub is_silent: bool,
    /// It is a FIX request that was rejected, with or without a code.
    pub is_rejected: bool,
}

impl Entry {
    pub fn new(via: Via, request: &str) -> Entry {
        Entry {
            via,
            account: None,
            request: RawText::new(request),
            params: RawParams::Joined(RawText::new("")),
            status: 0,
            code: None,
            response: RawText::new(""),
            is_silent: false,
            is_rejected: false,
        }
    }

    pub(super) fn set_error(&mut self, error: &ApiError) {
        self.status = error.status;
        self.code = Some(error.code);
        self.response = RawText::new(&error.message);
    }

    pub(super) fn write(&self, number: u64, time: u64, json: &mut Json) {
        json.number_field("number", number);
        json.number_field("time", time);
        json.text_field("via", self.via.as_str());
        json.optional_field("account", self.account.as_deref(), Json::text_field);
        json.text_field("request", &self.request.shown());
        json.text_field("params", &self.params.shown());
        if self.status != 0 {
            json.number_field("status", self.status);
        }
        json.optional_field("code", self.code, Json::number_field);
        json.text_field("response", &self.response.shown());
        json.flag_if_set("isSilent", self.is_silent);
        json.flag_if_set("isRejected", self.is_rejected);
    }
}

pub(super) fn is_secret(parameter: &str) -> bool {
    let lower = parameter.to_ascii_lowercase();
    SECRET_WORDS.iter().any(|word| lower.contains(word))
}

/// Parameters as the log lists them, without the values of those that are secret by their name.
pub fn joined<'a>(params: impl Iterator<Item = (&'a str, &'a str)>) -> String {
    let mut text = String::new();
    for (name, value) in params {
        let separator = if text.is_empty() { "" } else { " " };
        text.extend([separator, name, "=", if is_secret(name) { HIDDEN } else { value }]);
    }
    text
}

/// A client's text without secrets, cut to this many characters.
pub(super) fn shown(text: &str, length_max: usize) -> String {
    let searched = first_characters(text, length_max + SECRET_LENGTH_MAX);
    let hidden = SECRETS.hide(searched);
    let kept = first_characters(&hidden, length_max);
    if kept.len() < hidden.len() || searched.len() < text.len() {
        return format!("{kept}…");
    }
    hidden.into_owned()
}

fn first_characters(text: &str, count: usize) -> &str {
    if text.len() <= count {
        return text;
    }
    let mut rest = text.chars();
    rest.nth(count - 1);
    &text[..text.len() - rest.as_str().len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_that_is_added_after_the_request_is_hidden_even_across_the_cut() {
        let secret = "added-after-the-request";
        let start = "é ".repeat(45);
        let text = RawText::<NAME_LENGTH_MAX>::new(&format!("{start}{secret}"));
        assert!(text.shown().ends_with("added-afte…"));
        SECRETS.add(secret.as_bytes());
        assert_eq!(text.shown(), format!("{start}{HIDDEN}"));
        assert!(!format!("{text:?}").contains("added"));
    }

    #[test]
    fn a_long_text_is_kept_only_in_part_and_shown_as_if_it_were_whole() {
        for length in [0, 100, 101, 1_124, 1_125, 1_126, 100_000] {
            for letter in ["é", "a"] {
                let whole = letter.repeat(length);
                let text = RawText::<NAME_LENGTH_MAX>::new(&whole);
                assert_eq!(text.0.chars().count(), length.min(1_125));
                assert_eq!(text.shown(), shown(&whole, NAME_LENGTH_MAX));
            }
        }
        let padded = format!("{}a", " ".repeat(100_000));
        let unparsed = Unparsed { text: &padded, params_of: |text| text.trim().to_owned() };
        let params = RawParams::of_unparsed(unparsed);
        assert!(matches!(params, RawParams::Joined(RawText(text)) if text == "a"));
    }
}

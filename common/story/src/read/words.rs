//! Splits a line into words and parses values from them.

use protocol::DAY_NS;
use protocol::futures::{AlgoKind, MarginType, PositionSide, PriceMatch};
use protocol::*;
use std::collections::VecDeque;
use std::time::Duration;

use crate::words::*;

/// A parsed value, or a message that says what is wrong with the line.
pub(super) type ParseResult<T> = Result<T, String>;

pub(super) struct Words<'a>(pub(super) VecDeque<&'a str>);

impl<'a> Words<'a> {
    /// Splits a line at spaces. A quoted word may contain spaces.
    pub(super) fn of(line: &'a str) -> Words<'a> {
        let (mut words, mut rest) = (VecDeque::new(), line.trim_start());
        while !rest.is_empty() {
            let (word, behind) = rest.split_at(end_of_word(rest));
            words.push_back(word);
            rest = behind.trim_start();
        }
        Words(words)
    }

    pub(super) fn next(&mut self, what: &str) -> ParseResult<&'a str> {
        self.0.pop_front().ok_or_else(|| format!("the line ends before {what}"))
    }

    pub(super) fn peek(&self) -> &'a str {
        self.0.front().copied().unwrap_or("")
    }

    /// Takes the next word if it is this one.
    pub(super) fn take(&mut self, word: &str) -> bool {
        let found = self.peek() == word;
        if found {
            self.0.pop_front();
        }
        found
    }

    /// Takes `key=value` from anywhere in the line.
    pub(super) fn option(&mut self, key: &str) -> Option<&'a str> {
        let at = self
            .0
            .iter()
            .position(|word| word.strip_prefix(key).is_some_and(|rest| rest.starts_with('=')))?;
        self.0.remove(at).map(|word| &word[key.len() + 1..])
    }

    pub(super) fn has_option(&self, key: &str) -> bool {
        self.0.iter().any(|word| word.split_once('=').is_some_and(|(it, _)| it == key))
    }

    pub(super) fn flag(&mut self, word: &str) -> bool {
        let at = self.0.iter().position(|it| *it == word);
        at.map(|at| self.0.remove(at)).is_some()
    }

    pub(super) fn end(&self) -> ParseResult<()> {
        match self.0.front() {
            Some(word) => Err(format!("`{word}` is not understood here")),
            None => Ok(()),
        }
    }
}

fn end_of_word(text: &str) -> usize {
    let (mut in_quotes, mut is_escaped) = (false, false);
    for (at, letter) in text.char_indices() {
        match letter {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = in_quotes,
            '"' => in_quotes = !in_quotes,
            _ if letter.is_whitespace() && !in_quotes => return at,
            _ => {}
        }
    }
    text.len()
}

/// Parses a name of at most `N` bytes; `-` is the empty name.
pub(super) fn name<const N: usize>(word: &str) -> ParseResult<Text<N>> {
    let text = if word == "-" { String::new() } else { unquoted(word) };
    Text::new(&text).map_err(|error| format!("{text}: {error}"))
}

pub(super) fn next_name<const N: usize>(words: &mut Words<'_>) -> ParseResult<Text<N>> {
    name(words.next("a name")?)
}

pub(super) fn option_name<const N: usize>(
    words: &mut Words<'_>,
    key: &str,
) -> ParseResult<Option<Text<N>>> {
    words.option(key).map(name).transpose()
}

/// The name after `key=`, or the empty name.
pub(super) fn name_or_empty<const N: usize>(
    words: &mut Words<'_>,
    key: &str,
) -> ParseResult<Text<N>> {
    Ok(option_name(words, key)?.unwrap_or(Text::EMPTY))
}

/// A protocol enum that can be parsed from a word.
pub(super) trait Word: Copy + 'static {
    fn parse_text(text: &str) -> Option<Self>;
}

macro_rules! word {
    ($($name:ident)*) => { $(impl Word for $name {
        fn parse_text(text: &str) -> Option<$name> { $name::parse(text) }
    })* };
}
word!(OrderListKind Side OrderKind TimeInForce StpMode InstrumentStatus KeyKind FeeScope RateLimitKind RateLimitInterval);
word!(AlgoKind MarginType PositionSide PriceMatch ShortSale);

pub(super) fn parse_word<W: Word>(text: &str) -> ParseResult<W> {
    W::parse_text(&text.to_ascii_uppercase())
        .ok_or_else(|| format!("`{text}` is not expected here"))
}

pub(super) fn next_word<W: Word>(words: &mut Words<'_>) -> ParseResult<W> {
    parse_word(words.next("a word")?)
}

pub(super) fn take_restrictions(words: &mut Words<'_>) -> CancelRestrictions {
    match (words.flag("only_new"), words.flag("only_partially_filled")) {
        (true, _) => CancelRestrictions::OnlyNew,
        (_, true) => CancelRestrictions::OnlyPartiallyFilled,
        _ => CancelRestrictions::None,
    }
}

/// The number of `#ID` or `LID`, if the next word has that prefix.
pub(super) fn next_id(words: &mut Words<'_>, prefix: char) -> ParseResult<Option<u64>> {
    let Some(id) = words.peek().strip_prefix(prefix) else { return Ok(None) };
    words.next("an id")?;
    parse_number(id).map(Some)
}

/// `#ID`, or none.
pub(super) fn next_order(words: &mut Words<'_>) -> ParseResult<OrderId> {
    Ok(next_id(words, '#')?.map_or(OrderId::NONE, OrderId))
}

pub(super) fn parse_number<N: std::str::FromStr>(text: &str) -> ParseResult<N> {
    text.parse().map_err(|_| format!("`{text}` is not a number that fits here"))
}

pub(super) fn next_number<N: std::str::FromStr>(words: &mut Words<'_>) -> ParseResult<N> {
    parse_number(words.next("a number")?)
}

pub(super) fn key_number<N: std::str::FromStr>(
    words: &mut Words<'_>,
    key: &str,
    other: N,
) -> ParseResult<N> {
    if words.take(key) { next_number(words) } else { Ok(other) }
}

pub(super) fn key_units(words: &mut Words<'_>, key: &str) -> ParseResult<u64> {
    if !words.take(key) {
        return Err(format!("`{key}` is missing"));
    }
    parse_decimal(words.next("a number")?)
}

pub(super) fn key_rate(words: &mut Words<'_>, key: &str) -> ParseResult<u32> {
    u32::try_from(key_units(words, key)?).map_err(|_| format!("{key}: too large"))
}

/// Parses a bit set: comma-separated names and numbers, or `nothing`.
pub(super) fn parse_set(text: &str, words: &[(u32, &str)]) -> ParseResult<u32> {
    if text == "nothing" {
        return Ok(0);
    }
    let bits = text.split(',').map(|part| {
        let known = words.iter().find(|(_, word)| *word == part);
        known.map_or_else(|| parse_number(part), |(bit, _)| Ok(*bit))
    });
    bits.reduce(|set, bit| Ok(set? | bit?)).unwrap_or(Ok(0))
}

/// The set after `may`, or `all` if that word does not follow.
pub(super) fn next_permissions(
    words: &mut Words<'_>,
    known: &[(u32, &str)],
    all: u8,
) -> ParseResult<u8> {
    if words.take("may") { Ok(parse_set(words.next("a set")?, known)? as u8) } else { Ok(all) }
}

/// Parses a decimal into units of 10^-8, including values too large for a valid command.
pub(super) fn parse_decimal<N: TryFrom<i128>>(text: &str) -> ParseResult<N> {
    N::try_from(parse_signed(text)?).map_err(|_| format!("`{text}` does not fit"))
}

pub(super) fn parse_signed(text: &str) -> ParseResult<i128> {
    let wrong = || format!("`{text}` is not a decimal number");
    let bare = text.strip_prefix('-').unwrap_or(text);
    let (integer, fraction) = bare.split_once('.').unwrap_or((bare, ""));
    if fraction.len() > 8 || !bare.starts_with(|first: char| first.is_ascii_digit()) {
        return Err(wrong());
    }
    let sign = if bare.len() < text.len() { "-" } else { "" };
    format!("{sign}{integer}{fraction:0<8}").parse().map_err(|_| wrong())
}

/// A duration in nanoseconds, which may be negative: `+60s`, `-1ms`.
pub(super) fn parse_time(text: &str) -> ParseResult<i128> {
    match text.strip_prefix('-') {
        Some(past) => parse_duration::<i128>(past, Duration::from_nanos(1)).map(|time_ns| -time_ns),
        None => parse_duration(text.trim_start_matches('+'), Duration::from_nanos(1)),
    }
}

/// A duration as a whole number of `unit`.
pub(super) fn parse_duration<N: TryFrom<u64>>(text: &str, unit: Duration) -> ParseResult<N> {
    let count = user_input::duration::whole(text, unit).and_then(|count| count.try_into().ok());
    count.ok_or_else(|| format!("`{text}` is not a time that fits here, such as 60s"))
}

/// `YYYY-MM-DD` as days since 1970. It must be within the range of log time.
pub(super) fn parse_day(text: &str) -> ParseResult<u32> {
    let day = date::parse_day(text).filter(|day| day.checked_mul(DAY_NS).is_some());
    day.map(|day| day as u32).ok_or_else(|| format!("`{text}` is not a date such as 2027-01-31"))
}

pub(super) fn next_day(words: &mut Words<'_>) -> ParseResult<u32> {
    parse_day(words.next("a date")?)
}

//! Times and numbers as they appear in verdicts and reports, and text that is safe to print.

use std::ffi::OsString;

use protocol::text::write_escaped;

pub use crate::clock::{Millis, now};

/// `40 ms`, `2.3 s`, `25 min` or `3.5 h`.
pub fn duration(ms: Millis) -> String {
    match ms {
        ..1_000 => format!("{ms} ms"),
        600_000..7_200_000 => format!("{} min", ms / 60_000),
        7_200_000.. => {
            format!("{} h", decimal(format!("{}.{}", ms / 3_600_000, ms % 3_600_000 / 360_000)))
        }
        _ if ms % 1_000 < 100 => format!("{} s", ms / 1_000),
        _ => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
    }
}

/// A decimal number without trailing zeros.
pub fn decimal(number: impl ToString) -> String {
    let text = number.to_string();
    match text.contains('.') {
        true => text.trim_end_matches('0').trim_end_matches('.').to_owned(),
        false => text,
    }
}

/// `1 order`, `2 orders`.
pub fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// `-4014 or -4023`.
pub(crate) fn codes(codes: &[i64]) -> String {
    codes.iter().map(i64::to_string).collect::<Vec<_>>().join(" or ")
}

/// At most `length` characters on one line, with control characters escaped.
pub fn one_line(text: &str, length: usize) -> String {
    let end = text.char_indices().nth(length).map_or(text.len(), |(at, _)| at);
    let mut line = String::new();
    // Writing to a string cannot fail.
    let _ = write_escaped(&text[..end], &[], &mut line);
    if end < text.len() { line + "…" } else { line }
}

/// A word as a POSIX shell reads it back.
pub fn shell_word(word: &str) -> String {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "_-+=/.,:@%".contains(it);
    match !word.is_empty() && word.chars().all(is_plain) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}

/// A command, as one would type it.
pub fn command_line(words: &[OsString]) -> String {
    Vec::from_iter(words.iter().map(|word| shell_word(&word.to_string_lossy()))).join(" ")
}

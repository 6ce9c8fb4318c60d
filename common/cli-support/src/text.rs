//! Numbers and commands as messages show them, and text that is safe to print.

use std::ffi::OsString;

use protocol::text::write_escaped;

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

/// The next step for an unknown name: a few of the known ones, with the most similar first.
pub fn choices<'a>(given: &str, known: impl Iterator<Item = &'a str>) -> String {
    const CHOICES_MAX: usize = 5;
    let given = given.to_lowercase();
    let mut known = Vec::from_iter(known);
    known.sort_by_cached_key(|name| {
        let name = name.to_lowercase();
        (!name.starts_with(&given), strsim::damerau_levenshtein(&given, &name))
    });
    match known.len() {
        0 => "there is none".to_owned(),
        1..=CHOICES_MAX => format!("take one of {}", known.join(", ")),
        all => format!(
            "take one of {}, or {} others",
            known[..CHOICES_MAX].join(", "),
            all - CHOICES_MAX
        ),
    }
}

//! Numbers and commands as messages show them, and text that is safe to print.

use std::ffi::OsStr;

pub use protocol::number::decimal;
use user_input::spelling::typos;

use crate::escaped::Escaped;

/// `1 order`, `2 orders`.
pub fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// At most `length` characters on one line, with control characters escaped.
pub fn one_line(text: &str, length: usize) -> String {
    let end = text.char_indices().nth(length).map_or(text.len(), |(at, _)| at);
    let line = Escaped(&text[..end]).to_string();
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

/// A command as one would type it, without its secrets, because messages and reports are passed on.
pub fn command_line(words: &[impl AsRef<OsStr>]) -> String {
    let mut shown = Vec::new();
    let mut follows_secret_flag = false;
    for word in words {
        let word = word.as_ref().to_string_lossy();
        let is_flag = word.starts_with('-');
        let secret_start =
            if follows_secret_flag && !is_flag { Some(0) } else { secret_start(&word) };
        // A variable's name is no secret.
        shown.push(match secret_start.filter(|start| !word[*start..].starts_with('$')) {
            Some(0) => "…".to_owned(),
            Some(start) => shell_word(&word[..start]) + "…",
            None => shell_word(&word),
        });
        follows_secret_flag = is_flag && !word.contains('=') && names_secret(&word);
    }
    shown.join(" ")
}

/// Where a secret begins in a word such as `--env=API_SECRET=x`, `host=a password=x` or `https://user:x@host`.
fn secret_start(word: &str) -> Option<usize> {
    let assigned = word.match_indices('=').map(|(at, _)| at + 1).find(|start| {
        let name = word[..start - 1].rsplit(['=', ' ', '?', '&']).next();
        name.is_some_and(names_secret) && !word[*start..].starts_with('$')
    });
    let in_url = word.find("://").map(|at| at + 3).filter(|start| word[*start..].contains('@'));
    assigned.into_iter().chain(in_url).min()
}

fn names_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let names_file = ["file", "path"].iter().any(|ending| name.ends_with(ending));
    let is_secret_part = |part: &str| {
        ["secret", "passw", "passphrase"].iter().any(|word| part.contains(word))
            || ["key", "apikey", "token", "pass"].contains(&part)
    };
    !names_file && name.split(['-', '_', '.']).any(is_secret_part)
}

/// The next step for an unknown name: a few of the known ones, with the most similar first.
pub fn choices<'a>(given: &str, known: impl Iterator<Item = &'a str>) -> String {
    const CHOICES_MAX: usize = 5;
    let given = given.to_lowercase();
    let mut known = Vec::from_iter(known);
    known
        .sort_by_cached_key(|name| (!name.to_lowercase().starts_with(&given), typos(&given, name)));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_shown_without_its_secrets() {
        for (words, shown) in [
            (&["--env=API_SECRET=s3cr3t", "x"][..], "--env=API_SECRET=… x"),
            (&["--env", "binance_secret=s3cr3t"], "--env binance_secret=…"),
            (&["--database", "host=a.test password=s3cr3t"], "--database 'host=a.test password='…"),
            (&["postgres://bot:s3cr3t@a.test/db"], "postgres://…"),
            (&["bot", "--api-secret", "s3cr3t", "--fast", "5"], "bot --api-secret … --fast 5"),
            (&["bot", "--apiKey=s3cr3t"], "bot --apiKey=…"),
            (&["bot", "--key-file", "a.pem", "--keyword", "b"], "bot --key-file a.pem --keyword b"),
            (&["sh", "-c", "KEY=$KEY_A bot"], "sh -c 'KEY=$KEY_A bot'"),
        ] {
            assert_eq!(command_line(words), shown);
        }
    }
}

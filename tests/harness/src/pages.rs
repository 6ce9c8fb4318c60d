//! Reads the pages of the manual, and compares what they show with real output.

use std::fs;

use test_support::root;

/// A fenced block of a page.
pub struct Block {
    /// The info string after the fence: a language and any attributes.
    pub info: String,
    pub text: String,
    /// The line of the opening fence, counted from 1.
    pub line: usize,
}

pub fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

pub fn blocks(page: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut open: Option<Block> = None;
    for (line, number) in page.lines().zip(1..) {
        match (line.strip_prefix("```"), &mut open) {
            (Some(_), Some(_)) => blocks.extend(open.take()),
            (Some(info), None) => {
                open = Some(Block { info: info.to_owned(), text: String::new(), line: number });
            }
            (None, Some(block)) => block.text += &format!("{line}\n"),
            (None, None) => {}
        }
    }
    assert!(open.is_none(), "a block has no end");
    blocks
}

/// Whether the `output` matches what a page shows. `…` matches anything and white space is ignored. With
/// `is_about`, numbers may differ.
pub fn fits(output: &str, shown: &str, is_about: bool) -> bool {
    let plain = |text: &str| {
        let mut plain = String::new();
        for letter in text.chars().filter(|it| !it.is_whitespace()) {
            match is_about && letter.is_ascii_digit() {
                true if plain.ends_with('0') => {}
                true => plain.push('0'),
                false => plain.push(letter),
            }
        }
        plain
    };
    let (output, shown) = (plain(output), plain(shown));
    let (first, rest) = shown.split_once('…').unwrap_or((&shown, ""));
    let Some(mut left) = output.strip_prefix(first) else { return false };
    if !shown.contains('…') {
        return left.is_empty();
    }
    let (middle, last) = rest.rsplit_once('…').unwrap_or(("", rest));
    for piece in middle.split('…') {
        match left.split_once(piece) {
            Some((_, behind)) => left = behind,
            None => return false,
        }
    }
    left.ends_with(last)
}

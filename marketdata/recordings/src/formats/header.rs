//! The names of a table's columns, compared without regard to letter case, punctuation or decoration.

use super::layout::TIME;

const PRICES: [&str; 4] = ["open", "high", "low", "close"];

pub(super) struct Header {
    /// As the file has them.
    pub(super) written: Vec<String>,
    plain: Vec<String>,
}

impl Header {
    pub(super) fn new(cells: &[&[u8]]) -> Header {
        let written: Vec<String> =
            cells.iter().map(|it| String::from_utf8_lossy(it).into()).collect();
        let mut plain: Vec<String> = written.iter().map(|it| undecorated(it)).collect();
        if let Some((before, after)) = affixes(&plain) {
            for name in &mut plain {
                let bare = name.strip_prefix(&before).and_then(|it| it.strip_suffix(&after));
                if let Some(bare) = bare.filter(|it| PRICES.contains(it) || *it == "volume") {
                    *name = bare.to_owned();
                }
            }
        }
        Header { written, plain }
    }

    /// Hides a column from all searches.
    pub(super) fn hide(&mut self, at: usize) {
        self.plain.get_mut(at).into_iter().for_each(String::clear);
    }

    /// The column with the first of these names that the header has. `|` separates the names.
    pub(super) fn find(&self, names: &str) -> Option<usize> {
        self.find_all(names).next()
    }

    pub(super) fn find_all(&self, names: &str) -> impl Iterator<Item = usize> {
        names.split('|').filter_map(|name| {
            self.plain.iter().position(|it| it.bytes().eq(letters(name.as_bytes())))
        })
    }

    /// The columns whose names begin with a word, each with the rest of its name.
    pub(super) fn beginning_with(&self, word: &str) -> impl Iterator<Item = (usize, &str)> {
        self.plain.iter().enumerate().filter_map(move |(at, it)| Some((at, it.strip_prefix(word)?)))
    }

    pub(super) fn has(&self, names: &str) -> bool {
        self.find(names).is_some()
    }

    /// pandas numbers columns that have no names. Returns the position of the column 0 of such a header.
    pub(super) fn first_numbered(&self) -> Option<usize> {
        let first = self.written.iter().take(2).position(|it| it == "0")?;
        let is_number =
            |(at, it): (usize, &String)| *it == at.to_string() || it.starts_with("__index");
        let numbered = self.written.iter().skip(first);
        (numbered.len() > 2 && numbered.enumerate().all(is_number)).then_some(first)
    }
}

/// Whether a row is a header. Files that were joined have one for each part.
pub(super) fn is_header<'a>(mut cells: impl Iterator<Item = &'a [u8]>) -> bool {
    let names =
        || TIME.split('|').chain(["transaction_time", "open", "price"]).filter(|it| it.len() > 1);
    cells.any(|cell| names().any(|name| letters(cell).eq(letters(name.as_bytes()))))
}

fn letters(text: &[u8]) -> impl Iterator<Item = u8> {
    text.iter().filter(|it| it.is_ascii_alphanumeric()).map(u8::to_ascii_lowercase)
}

/// Reduces `<OPEN>`, `1. open` and `open/开盘` to `open`.
fn undecorated(name: &str) -> String {
    let name =
        name.split_once(". ").filter(|(number, _)| number.len() <= 2).map_or(name, |it| it.1);
    letters(name.split('/').next().unwrap_or(name).as_bytes()).map(char::from).collect()
}

/// The text before and after the names of the four prices, as in `open_price`, `AAPL.Open` or `Open (USD)`.
/// Of bids and asks, the bids are taken, as charts of currencies show them.
fn affixes(names: &[String]) -> Option<(String, String)> {
    let has_all = |(before, after): &(&str, &str)| {
        PRICES.iter().all(|price| names.contains(&format!("{before}{price}{after}")))
    };
    let candidates = names.iter().filter_map(|name| name.split_once("open"));
    let mut complete = Vec::from_iter(candidates.filter(has_all));
    complete.retain(|it| {
        ![it.0, it.1].contains(&"ask") || !names.iter().any(|name| name.contains("bid"))
    });
    // With several sets, as of several symbols, none is chosen.
    let &[(before, after)] = complete.as_slice() else { return None };
    Some((before.to_owned(), after.to_owned()))
}

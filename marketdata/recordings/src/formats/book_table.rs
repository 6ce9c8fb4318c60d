//! Finds the numbered columns of a table of order books, and checks that its rows are snapshots.

use std::collections::BTreeMap;

use cli_support::escaped::Escaped;

/// The maximum number of levels per side in a row.
const LEVELS_MAX: usize = 1_000;
const SIDES: [&str; 2] = ["bid|bids|buy|b", "ask|asks|sell|offer|a|s"];
/// A name with only a side and a number, such as `bid1`, is a price.
const FIELDS: [&str; 2] =
    ["price|prices|prc|px|p|", "size|sizes|quantity|qty|amount|amt|volume|vol|sz|v|q|s"];
/// These may stand before the number.
const LEVEL_WORDS: [&str; 4] = ["", "level", "lvl", "l"];
const MEANINGS: [&str; 4] = ["bid price", "bid size", "ask price", "ask size"];
/// A snapshot may round a tiny size to 0, but not in one row of this many.
const ROWS_PER_REMOVAL: usize = 10;

/// For each level, the positions of bid, bid size, ask and ask size. Empty if the header has no numbered levels.
pub(super) fn levels(names: &[String]) -> Result<Vec<[usize; 4]>, String> {
    let mut found = BTreeMap::<usize, [Option<usize>; 4]>::new();
    // A prefix may name the venue, as in `spot_bid_px_0`. Beside plain names it marks derived values.
    let has_plain_names = names.iter().any(|name| parse(name).is_some());
    for (position, name) in names.iter().enumerate() {
        let bare = if has_plain_names { name } else { without_prefix(name) };
        let Some((number, meaning)) = parse(bare) else { continue };
        if let Some(other) = found.entry(number).or_default()[meaning].replace(position) {
            return Err(format!(
                "the columns `{}` and `{}` are both the {} of level {number}: keep one",
                Escaped(&names[other]),
                Escaped(name),
                MEANINGS[meaning]
            ));
        }
    }
    let Some((&first @ 0..=1, best)) = found.first_key_value() else { return Ok(Vec::new()) };
    if let Some(missing) = best.iter().position(Option::is_none).filter(|_| found.len() > 1) {
        return Err(format!(
            "the header has numbered levels, but no {} for level {first}: a book needs columns such as bid_price_1, \
             bid_size_1, ask_price_1 and ask_size_1",
            MEANINGS[missing]
        ));
    }
    let level = |number| {
        let [bid, bids, ask, asks] = *found.get(&number)?;
        Some([bid?, bids?, ask?, asks?])
    };
    Ok((first..first + LEVELS_MAX).map_while(level).collect())
}

fn without_prefix(name: &str) -> &str {
    let lower = name.to_ascii_lowercase();
    lower.find("bid").or(lower.find("ask")).map_or("", |start| &name[start..])
}

/// Returns the level and the index into [`MEANINGS`] of `bid_price_1`, `asks[0].amount`, `L2-BidSize` or `bv3`.
fn parse(name: &str) -> Option<(usize, usize)> {
    let plain =
        String::from_iter(name.chars().filter(char::is_ascii_alphanumeric)).to_ascii_lowercase();
    let (before, rest) = plain.split_at(plain.find(|letter: char| letter.is_ascii_digit())?);
    let after = rest.trim_start_matches(|letter: char| letter.is_ascii_digit());
    let number = rest[..rest.len() - after.len()].parse().ok()?;
    let before = before.strip_prefix("best").unwrap_or(before);
    let mut words = LEVEL_WORDS
        .iter()
        .filter_map(|word| Some(format!("{}{after}", before.strip_suffix(word)?)));
    Some((number, words.find_map(|words| meaning(&words))?))
}

/// A side and a field, in either order.
fn meaning(words: &str) -> Option<usize> {
    let has_meaning = |meaning: &usize| {
        let sides = SIDES[meaning / 2].split('|');
        let mut rests =
            sides.flat_map(|side| [words.strip_prefix(side), words.strip_suffix(side)]).flatten();
        rests.any(|rest| FIELDS[meaning % 2].split('|').any(|field| field == rest))
    };
    (0..MEANINGS.len()).find(has_meaning)
}

/// Counts the rows of a sample that no snapshot has.
#[derive(Default)]
pub(super) struct RowCheck {
    rows: usize,
    with_removals: usize,
    crossed: usize,
}

impl RowCheck {
    /// Takes bid, bid size, ask and ask size of each level. A missing price is 0.
    pub(super) fn add(&mut self, levels: &[[u128; 4]]) {
        let is_removal =
            |&[bid, bids, ask, asks]: &[u128; 4]| bid > 0 && bids == 0 || ask > 0 && asks == 0;
        let best_bid = levels.iter().map(|level| level[0]).max();
        let best_ask = levels.iter().map(|level| level[2]).filter(|price| *price > 0).min();
        self.rows += 1;
        self.with_removals += usize::from(levels.iter().any(is_removal));
        self.crossed += usize::from(best_ask.is_some() && best_bid >= best_ask);
    }

    pub(super) fn problem(&self) -> Option<String> {
        let RowCheck { rows, with_removals, crossed } = *self;
        if with_removals > rows / ROWS_PER_REMOVAL {
            return Some(format!(
                "{with_removals} of its first {rows} rows have a price with the size 0, so they seem to be changes of a \
                 book, and not snapshots. No book can be built from them: save snapshots, as of Binance's stream \
                 depth20, or use `outcry feed record`. If they are snapshots, leave those prices empty"
            ));
        }
        (crossed > rows / 2).then(|| {
            format!(
                "{crossed} of its first {rows} rows have a bid at or above an ask: check that the names of bids and \
                 asks, or of prices and sizes, are not swapped"
            )
        })
    }
}

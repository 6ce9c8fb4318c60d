//! The levels of a table that has a whole book in each row: in numbered columns, or as lists inside cells.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};

use super::header::Header;
use super::layout::Column;
use super::number::is_missing;
use super::records::shown;
use super::vocabulary::means;

/// The maximum number of numbered levels per side.
const LEVELS_MAX: usize = 1_000;
const MEANINGS: [&str; 4] = ["bid price", "bid size", "ask price", "ask size"];
const NOT_LEVELS: &str = "not a list of levels, such as [[100.5, 2], [100.4, 3]]";

/// By the number of each level, the positions of bid, bid size, ask and ask size.
pub(super) type Levels = BTreeMap<usize, [usize; 4]>;

/// Empty if the header has no numbered levels.
pub(super) fn numbered_levels(header: &Header) -> Result<Levels, String> {
    let mut roles = Vec::from_iter(header.roles());
    roles.sort_by_key(|(.., rank)| rank.rule);
    // Each position is kept with the rule that its name fits.
    let mut found = BTreeMap::<usize, [Option<(usize, usize)>; 4]>::new();
    for (position, role, rank) in roles {
        let field = Column::QUOTE.iter().position(|column| *column == role.column);
        let (Some(number), Some(field)) = (role.level, field) else { continue };
        let fields = found.entry(number).or_default();
        let (other, rule) = *fields[field].get_or_insert((position, rank.rule));
        if other != position && rule == rank.rule {
            return Err(format!(
                "the columns `{}` and `{}` are both the {} of level {number}",
                shown(header.written[other].as_bytes()),
                shown(header.written[position].as_bytes()),
                MEANINGS[field]
            ));
        }
    }
    let Some((&first @ 0..=1, best)) = found.first_key_value() else { return Ok(Levels::new()) };
    if let Some(missing) = best.iter().position(Option::is_none).filter(|_| found.len() > 1) {
        let missing = MEANINGS[missing];
        return Err(format!("the header has numbered levels, but no {missing} for level {first}"));
    }
    let level = |number| {
        let [bid, bids, ask, asks] = *found.get(&number)?;
        Some((number, [bid?, bids?, ask?, asks?].map(|(position, _)| position)))
    };
    Ok((first..first + LEVELS_MAX).map_while(level).collect())
}

pub(super) fn is_list(cell: &[u8]) -> bool {
    cell.starts_with(b"[")
}

/// Reads lists of levels as JSON or Python writes them. It remembers the keys of levels that are objects.
#[derive(Default)]
pub(super) struct ListReader {
    price_key: Option<Vec<u8>>,
    size_key: Option<Vec<u8>>,
}

impl ListReader {
    /// Returns the price and the size of each level. `sizes` is empty unless they are in a list of their own.
    pub(super) fn levels<'a>(
        &mut self,
        cell: &'a [u8],
        sizes: &'a [u8],
    ) -> Result<Vec<[&'a [u8]; 2]>> {
        if is_missing(cell) {
            return Ok(Vec::new());
        }
        let levels = items(cell)?;
        if sizes.is_empty() {
            return levels.into_iter().map(|level| self.level(level)).collect();
        }
        let sizes = items(sizes)?;
        ensure!(levels.len() == sizes.len(), "{} prices have {} sizes", levels.len(), sizes.len());
        Ok(levels.into_iter().zip(sizes).map(|(price, size)| [price, size]).collect())
    }

    fn level<'a>(&mut self, level: &'a [u8]) -> Result<[&'a [u8]; 2]> {
        let fields = items(level)?;
        if !level.starts_with(b"{") {
            // Some venues add a time or the number of orders.
            return fields.first_chunk().copied().context(NOT_LEVELS);
        }
        let price = value(&fields, Column::Price, &mut self.price_key);
        let size = value(&fields, Column::Quantity, &mut self.size_key);
        Ok([price.context("a level has no price")?, size.context("a level has no size")?])
    }
}

fn value<'a>(fields: &[&'a [u8]], column: Column, known: &mut Option<Vec<u8>>) -> Option<&'a [u8]> {
    fields.iter().find_map(|field| {
        let mut parts = field.splitn(2, |byte| *byte == b':').map(unquoted);
        let key = parts.next()?;
        if known.is_none() && means(&String::from_utf8_lossy(key), column) {
            *known = Some(key.to_vec());
        }
        parts.next().filter(|_| known.as_deref() == Some(key))
    })
}

/// The items between a pair of brackets.
fn items(list: &[u8]) -> Result<Vec<&[u8]>> {
    let [b'[' | b'(' | b'{', inner @ .., b']' | b')' | b'}'] = list else {
        bail!(NOT_LEVELS);
    };
    if inner.trim_ascii().is_empty() {
        return Ok(Vec::new());
    }
    let mut depth = 0;
    let is_separator = |byte: &u8| {
        match byte {
            b'[' | b'(' | b'{' => depth += 1,
            b']' | b')' | b'}' => depth -= 1,
            _ => {}
        }
        depth == 0 && *byte == b','
    };
    Ok(inner.split(is_separator).map(unquoted).collect())
}

fn unquoted(text: &[u8]) -> &[u8] {
    let mut text = text.trim_ascii();
    while let [b'"' | b'\'', rest @ ..] | [rest @ .., b'"' | b'\''] = text {
        text = rest;
    }
    text
}

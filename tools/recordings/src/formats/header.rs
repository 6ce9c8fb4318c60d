//! The names of a table's columns, and the roles that each column can have.

use std::collections::BTreeSet;

use super::layout::Column;
use super::number::is_number;
use super::vocabulary::{Rank, Role, means, plain, roles};

/// The messages of Binance and Bybit name their fields by single letters, whose meaning depends on the message and
/// on the letter case. Each entry has the letters that identify a message, and the names that its letters stand for.
const LETTERS: [(&str, &str); 6] = [
    ("pqT", "T=time E=event_time s=symbol t=id a=id p=price q=size m=is_buyer_maker"),
    ("pqm", "E=event_time s=symbol t=id a=id p=price q=size m=is_buyer_maker"),
    ("pvST", "T=time s=symbol S=side p=price v=size"),
    ("bBaA", "T=time E=event_time s=symbol u=id b=bid B=bid_size a=ask A=ask_size"),
    ("bau", "T=time E=event_time s=symbol u=id U=id b=bids a=asks"),
    (
        "tTocs",
        "t=time T=close_time s=symbol o=open h=high l=low c=close v=volume V=taker_buy_volume",
    ),
];

#[derive(Clone)]
pub(super) struct Header {
    /// As the file has them, or as they are assumed for a file without a header.
    pub(super) written: Vec<String>,
    pub(super) is_in_file: bool,
    plain: Vec<String>,
    roles: Vec<Vec<(Role, Rank)>>,
    /// The roles that the user has given to a column, or to none.
    stated: Vec<Column>,
}

impl Header {
    pub(super) fn new(cells: &[&[u8]]) -> Header {
        let written = Vec::from_iter(cells.iter().map(|cell| String::from_utf8_lossy(cell).into()));
        Header::of_names(written, true)
    }

    pub(super) fn of_names(written: Vec<String>, is_in_file: bool) -> Header {
        let mut plain = Vec::from_iter(spelled_out(&written).map(plain));
        remove_affixes_of_candles(&mut plain);
        remove_prefix_of_book(&mut plain);
        let roles = plain.iter().map(|name| roles(name)).collect();
        Header { written, is_in_file, plain, roles, stated: Vec::new() }
    }

    /// Hides a column from all searches.
    pub(super) fn hide(&mut self, position: usize) {
        self.plain.get_mut(position).into_iter().for_each(String::clear);
        self.roles.get_mut(position).into_iter().for_each(Vec::clear);
    }

    /// Gives a role to this column alone, or to none.
    pub(super) fn state(&mut self, stated: Role, position: Option<usize>) {
        for roles in &mut self.roles {
            roles.retain(|(role, _)| *role != stated);
        }
        if let Some(position) = position {
            self.roles.resize(self.roles.len().max(position + 1), Vec::new());
            self.roles[position] = vec![(stated, Rank::default())];
        }
        self.stated.push(stated.column);
    }

    pub(super) fn is_stated(&self, column: Column) -> bool {
        self.stated.contains(&column)
    }

    /// The column that fits a role best.
    pub(super) fn find(&self, column: Column) -> Option<usize> {
        self.find_all(column).next()
    }

    pub(super) fn find_all(&self, column: Column) -> impl Iterator<Item = usize> + use<> {
        let wanted = Role { column, level: None };
        let mut found = Vec::from_iter(self.roles().filter(|(_, role, _)| *role == wanted));
        // Where a table has both `v` and `V`, the small letter has the usual meaning.
        let is_capital = |position: usize| {
            let name = self.written.get(position).map(String::as_bytes);
            matches!(name, Some([b'A'..=b'Z']))
        };
        found.sort_by_key(|&(position, _, rank)| (rank, is_capital(position)));
        found.into_iter().map(|(position, ..)| position)
    }

    /// Each possible role, with the position of its column.
    pub(super) fn roles(&self) -> impl Iterator<Item = (usize, Role, Rank)> {
        let columns = self.roles.iter().enumerate();
        columns
            .flat_map(|(position, all)| all.iter().map(move |&(role, rank)| (position, role, rank)))
    }

    /// The column with the first of these whole names that the header has. `|` separates the names.
    pub(super) fn named(&self, names: &str) -> Option<usize> {
        names.split('|').map(plain).find_map(|name| self.plain.iter().position(|own| *own == name))
    }

    /// The columns whose names begin with a word, each with the rest of its name.
    pub(super) fn beginning_with(&self, word: &str) -> impl Iterator<Item = (usize, &str)> {
        self.plain.iter().enumerate().filter_map(move |(at, it)| Some((at, it.strip_prefix(word)?)))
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
pub(super) fn is_header<'a>(mut cells: impl Iterator<Item = &'a [u8]> + Clone) -> bool {
    let is_name = |cell: &[u8]| {
        let name = String::from_utf8_lossy(cell);
        let usual = [Column::Time, Column::Open, Column::Price, Column::Bid];
        usual.into_iter().any(|column| means(&name, column))
    };
    !cells.clone().any(is_number) && cells.any(is_name)
}

/// Replaces the single letters of a venue's message by names.
fn spelled_out(names: &[String]) -> impl Iterator<Item = &str> {
    let has = |letter: u8| names.iter().any(|name| name.as_bytes() == [letter]);
    let message = LETTERS.iter().find(|(letters, _)| letters.bytes().all(has));
    names.iter().map(move |name| match message {
        Some((_, fields)) if name.len() == 1 => {
            let field = fields.split(' ').find_map(|field| field.strip_prefix(name.as_str()));
            field.unwrap_or_default()
        }
        _ => name,
    })
}

/// Removes the text around the names of the four prices, as in `AAPL.Open` or `Open (USD)`. Of bids and asks, the
/// bids are taken, as charts of currencies show them.
fn remove_affixes_of_candles(names: &mut [String]) {
    const PRICES: [&str; 4] = ["open", "high", "low", "close"];
    let has_all = |(before, after): &(&str, &str)| {
        PRICES.iter().all(|price| names.contains(&format!("{before}{price}{after}")))
    };
    let candidates = names.iter().filter_map(|name| name.split_once("open"));
    let mut complete = Vec::from_iter(candidates.filter(has_all));
    if names.iter().any(|name| name.contains("bid")) {
        complete.retain(|&(before, after)| before != "ask" && after != "ask");
    }
    // With several sets, as of several symbols, none is chosen.
    let &[(before, after)] = complete.as_slice() else { return };
    let [before, after] = [before, after].map(str::to_owned);
    for name in names {
        let bare = name.strip_prefix(&before).and_then(|rest| rest.strip_suffix(&after));
        if let Some(bare) = bare.filter(|bare| PRICES.contains(bare) || *bare == "volume") {
            *name = bare.to_owned();
        }
    }
}

/// Removes a prefix that names the market, as in `spot_bid_px_0`. Beside plain names, a prefix marks derived values.
fn remove_prefix_of_book(names: &mut [String]) {
    let prefixes_of = |column: Column| {
        let split = names.iter().filter_map(|name| Some(name.split_at(name.find("bid")?)));
        let fitting = split.filter(|(_, rest)| means(rest, column));
        fitting.map(|(prefix, _)| prefix.to_owned()).collect::<BTreeSet<_>>()
    };
    let complete = &prefixes_of(Column::Bid) & &prefixes_of(Column::BidSize);
    // With several sets, as of several venues, none is chosen.
    let Some(prefix) = complete.first().filter(|_| complete.len() == 1) else { return };
    if names.iter().any(|name| means(name, Column::BidSize)) {
        return;
    }
    for name in names {
        let bare = name.strip_prefix(prefix);
        if let Some(bare) = bare.filter(|bare| bare.starts_with("bid") || bare.starts_with("ask")) {
            *name = bare.to_owned();
        }
    }
}

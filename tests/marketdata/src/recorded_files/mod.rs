//! Tests from files to market updates. Every update is applied to a naive book that checks its invariants.

mod binance;
mod binary;
mod book_tables;
mod candles;
mod captured;
mod compact;
mod folders;
mod futures;
mod gaps;
mod hftbacktest;
mod random_tables;
mod recognition;
mod tardis;
mod ticks;
mod vendors;
mod venues;

use std::io::Write;
use std::path::PathBuf;

use feed::update::{Change, Listing, MarketUpdate};
use protocol::random::Random;
use protocol::{Price, Quantity, Side, Stamp};
use tempfile::TempDir;

use recordings::{Options, Recording, convert, info};

/// The beginning of 2024.
const MS: u64 = 1_704_067_200_000;

struct Fixture {
    folder: TempDir,
    paths: Vec<PathBuf>,
    options: Options,
}

fn given(name: &str, content: impl AsRef<[u8]>) -> Fixture {
    let folder = tempfile::tempdir().unwrap();
    Fixture { folder, paths: Vec::new(), options: Options::default() }.and(name, content)
}

impl Fixture {
    fn and(mut self, name: &str, content: impl AsRef<[u8]>) -> Fixture {
        self.paths.push(self.folder.path().join(name));
        std::fs::create_dir_all(self.folder.path().join(name).parent().unwrap()).unwrap();
        std::fs::write(self.folder.path().join(name), content).unwrap();
        self
    }

    fn symbol(mut self, symbol: &str) -> Fixture {
        self.options.symbols = vec![symbol.to_owned()];
        self
    }

    fn table(mut self, statement: &str) -> Fixture {
        self.options.tables.push(statement.parse().unwrap());
        self
    }

    fn open(&self) -> Recording {
        Recording::open(&self.paths, &self.options).unwrap()
    }

    fn updates(&self) -> Vec<MarketUpdate> {
        updates(&self.open(), Stamp(0))
    }

    fn described(&self) -> Vec<String> {
        self.updates().iter().map(described).collect()
    }

    /// Returns the valid updates, and the error that ends them.
    fn failure(&self) -> (Vec<MarketUpdate>, String) {
        let mut all: Vec<_> = match Recording::open(&self.paths, &self.options) {
            Ok(recording) => recording.updates(Stamp(0)).unwrap().collect(),
            Err(error) => vec![Err(error)],
        };
        let error = format!("{:#}", all.pop().unwrap().unwrap_err());
        (all.into_iter().map(Result::unwrap).collect(), error)
    }

    fn info(&self) -> String {
        let mut out = Vec::new();
        if let Err(error) = info(&self.paths, &self.options, &|_, _| Ok(()), &mut out) {
            write!(out, "error: {error:#}").unwrap();
        }
        String::from_utf8(out).unwrap()
    }

    fn converted(&self) -> Vec<u8> {
        let to = self.folder.path().join("converted");
        convert(&self.paths, &self.options, &to, &mut Vec::new()).unwrap();
        std::fs::read(to).unwrap()
    }
}

#[track_caller]
fn has(text: &str, part: &str) {
    assert!(text.contains(part), "no `{part}` in: {text}");
}

/// A zip archive with one stored file.
fn zipped(name: &str, content: &[u8]) -> Vec<u8> {
    let shift = |sum: u32, _| (sum >> 1) ^ ((sum & 1) * 0xedb8_8320);
    let sum = !content.iter().fold(!0, |sum, byte| (0..8).fold(sum ^ u32::from(*byte), shift));
    let length = |bytes: &[u8]| (bytes.len() as u32).to_le_bytes();
    let (name, size) = (name.as_bytes(), length(content));
    let entry = [&[0; 10][..], &sum.to_le_bytes(), &size, &size, &length(name)].concat();
    let file = [&b"PK\x03\x04"[..], &entry, name, content].concat();
    let list = [&b"PK\x01\x02\0\0"[..], &entry, &[0; 14], name].concat();
    let end =
        [&b"PK\x05\x06\0\0\0\0\x01\0\x01\0"[..], &length(&list), &length(&file), &[0; 2]].concat();
    [file, list, end].concat()
}

fn updates(recording: &Recording, from: Stamp) -> Vec<MarketUpdate> {
    let updates: Vec<MarketUpdate> = recording.updates(from).unwrap().map(Result::unwrap).collect();
    assert!(updates.is_sorted_by_key(|update| update.time));
    books(recording.listings(), &updates);
    updates
}

/// Side, price, quantity and id, in queue order.
type Naive = Vec<(Side, Price, Quantity, u64)>;

fn books(listings: &[Listing], updates: &[MarketUpdate]) -> Vec<Option<Naive>> {
    let mut books = vec![None; listings.len()];
    for update in updates {
        let book = &mut books[update.listing];
        update.changes.iter().for_each(|change| follow(book, change, &listings[update.listing]));
        let prices = |side| book.iter().flatten().filter(move |it| it.0 == side).map(|it| it.1);
        let best = prices(Side::Buy).max().zip(prices(Side::Sell).min());
        assert!(best.is_none_or(|(bid, ask)| bid < ask), "crossed by {update:?}");
    }
    books.iter_mut().flatten().for_each(|book| book.sort_by_key(|it| (it.0, it.1)));
    books
}

fn follow(book: &mut Option<Naive>, change: &Change, listing: &Listing) {
    if let Change::Level { price, quantity, .. }
    | Change::Trade { price, quantity, .. }
    | Change::Add { price, quantity, .. } = change
    {
        assert_eq!((price.0 % listing.tick.0, quantity.0 % listing.lot.0), (0, 0), "{change:?}");
    }
    match (change.clone(), book.as_mut()) {
        (Change::Snapshot, _) => *book = Some(Vec::new()),
        (Change::Lost { .. }, _) => *book = None,
        (Change::Trade { .. } | Change::Waypoint { .. } | Change::Depth { .. }, _) => {}
        (
            Change::Mark { .. }
            | Change::FundingRate { .. }
            | Change::Volume { .. }
            | Change::Tick { .. }
            | Change::Gap,
            _,
        ) => {}
        (Change::Candle(_) | Change::MarkCandle(_), _) => panic!("a candle is played"),
        (_, None) => panic!("{change:?} without a book"),
        (Change::Level { side, price, quantity }, Some(book)) => {
            book.retain(|it| (it.0, it.1) != (side, price));
            book.push((side, price, quantity, 0));
        }
        (Change::Add { order, side, price, quantity }, Some(book)) => {
            assert!(order != 0 && book.iter().all(|it| it.3 != order));
            book.push((side, price, quantity, order));
        }
        (Change::Reduce { order, left }, Some(book)) => {
            book.iter_mut().find(|it| it.3 == order).unwrap().2 = left
        }
        (Change::Fill { order, quantity }, Some(book)) => {
            book.iter_mut().find(|it| it.3 == order).unwrap().2.0 -= quantity.0
        }
    }
    book.iter_mut().for_each(|book| book.retain(|it| !it.2.is_zero()));
}

/// Formats an update as the milliseconds since [`MS`] and its changes.
fn described(update: &MarketUpdate) -> String {
    let short =
        |count| Price(count).to_string().trim_end_matches('0').trim_end_matches('.').to_owned();
    let at = |side: Side, price: Price, size: Quantity| {
        format!("{side:?} {}@{}", short(size.0), short(price.0))
    };
    let changes = update.changes.iter().map(|change| match *change {
        Change::Snapshot => "whole".to_owned(),
        Change::Gap => "gap".to_owned(),
        Change::Volume { quantity } => format!("volume {}", short(quantity.0)),
        Change::Tick { tick } => format!("tick {}", short(tick.0)),
        Change::Lost { .. } => "lost".to_owned(),
        Change::Candle(_) | Change::MarkCandle(_) => "candle".to_owned(),
        Change::Mark { mark, .. } => format!("mark {}", short(mark.0)),
        Change::FundingRate { rate, time } => {
            format!("rate {rate:?} at {}", (time.0 / 1_000_000).saturating_sub(MS))
        }
        Change::Waypoint { price } => format!("via {}", short(price.0)),
        Change::Depth { quantity } => format!("depth {}", short(quantity.0)),
        Change::Level { side, price, quantity } => at(side, price, quantity),
        Change::Trade { taker, price, quantity } => format!("trade {}", at(taker, price, quantity)),
        Change::Add { order, side, price, quantity } => {
            format!("#{order} {}", at(side, price, quantity))
        }
        Change::Reduce { order, left } => format!("#{order} left {}", short(left.0)),
        Change::Fill { order, quantity } => format!("#{order} fill {}", short(quantity.0)),
    });
    format!("{}: {}", update.time.0 / 1_000_000 - MS, changes.collect::<Vec<_>>().join(", "))
}

//! The first rows of a table, and their values under one reading of its columns.

use std::collections::{BTreeMap, BTreeSet};

use csv::ByteRecord;
use protocol::Side;

use super::book_table::ListReader;
use super::columns::Columns;
use super::layout::{Column, Layout};
use super::number::{self, DecimalMark, is_missing};
use super::records::Records;
use super::sides::SideReader;
use crate::cells::bare;

/// A sample ends at one of the first two limits. For deep books with a row for each level, it goes on until it has
/// a few times, but only up to the last two limits.
const ROWS: usize = 2_000;
const BYTES: usize = 1 << 19;
const TIMES_MIN: usize = 4;
const ROWS_MAX: usize = 50_000;
const BYTES_MAX: usize = 1 << 24;

pub(super) struct Sample {
    records: Vec<ByteRecord>,
}

/// A trade, a level of a book, or the close and the volume of a candle.
#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub(super) side: Option<Side>,
    pub(super) price: u128,
    pub(super) size: u128,
}

/// Values that cannot be read are left out. The reader reports them later, with their line.
pub(super) struct SampleRow<'a> {
    /// The cells that have the time.
    pub(super) time: [&'a [u8]; 3],
    pub(super) entries: Vec<Entry>,
    /// Open, high, low and close.
    pub(super) candle: Option<[u128; 4]>,
}

impl Sample {
    /// An invalid row ends the sample.
    pub(super) fn read(reader: &mut dyn Records, columns: &Columns) -> Sample {
        let mut records: Vec<ByteRecord> = Vec::new();
        let mut record = ByteRecord::new();
        let mut bytes = 0;
        let mut times = 0;
        while reader.read(&mut record, &mut 0).unwrap_or(false) {
            let is_new =
                records.last().is_none_or(|last| time(last, columns) != time(&record, columns));
            let is_enough = times >= TIMES_MIN && (records.len() >= ROWS || bytes >= BYTES);
            if is_new && is_enough || records.len() == ROWS_MAX || bytes >= BYTES_MAX {
                break;
            }
            times += usize::from(is_new);
            bytes += record.as_slice().len() + record.len();
            records.push(record.clone());
        }
        Sample { records }
    }

    /// The cells of a column that have a value.
    pub(super) fn cells(&self, position: usize) -> impl Iterator<Item = &[u8]> {
        let cells = self.records.iter().map(move |record| cell(record, Some(position)));
        cells.filter(|cell| !is_missing(cell))
    }

    /// The cells of some columns in each row.
    pub(super) fn rows<const N: usize>(
        &self,
        positions: [usize; N],
    ) -> impl Iterator<Item = [&[u8]; N]> {
        self.records
            .iter()
            .map(move |record| positions.map(|position| cell(record, Some(position))))
    }

    /// The first few different values of a column: enough to tell whether it has one, two or more.
    pub(super) fn values(&self, position: usize) -> Vec<&[u8]> {
        const VALUES_MAX: usize = 8;
        let mut seen = BTreeSet::new();
        self.cells(position).filter(|cell| seen.insert(*cell)).take(VALUES_MAX).collect()
    }

    /// The rows of each market, in the order of the file.
    pub(super) fn markets(&self, columns: &Columns) -> Vec<Vec<SampleRow<'_>>> {
        let numeric = Column::PRICES.into_iter().chain(Column::QUANTITIES);
        let mut cells =
            numeric.filter_map(|column| columns.position(column)).flat_map(|at| self.cells(at));
        let mut parser = Parser {
            columns,
            mark: if columns.layout == Layout::NestedBooks {
                None
            } else {
                cells.find_map(DecimalMark::of)
            },
            sides: SideReader::new(columns),
            lists: ListReader::default(),
        };
        let mut markets = BTreeMap::<_, Vec<SampleRow>>::new();
        for record in &self.records {
            let market = Column::MARKET.map(|column| cell(record, columns.position(column)));
            markets.entry(market).or_default().push(SampleRow {
                time: time(record, columns),
                entries: parser.entries(record),
                candle: parser.candle(record),
            });
        }
        markets.into_values().collect()
    }
}

/// Whether more than nine in ten cases hold. Real files have single rows of any form.
pub(super) fn is_usual(cases: impl Iterator<Item = bool>) -> bool {
    cases.map(|holds| if holds { 1 } else { -9 }).sum::<i64>() > 0
}

fn cell(record: &ByteRecord, position: Option<usize>) -> &[u8] {
    position.and_then(|position| record.get(position)).map_or(b"", bare)
}

fn time<'a>(record: &'a ByteRecord, columns: &Columns) -> [&'a [u8]; 3] {
    [Column::Time, Column::TimeOfDay, Column::CloseTime]
        .map(|column| cell(record, columns.position(column)))
}

struct Parser<'a> {
    columns: &'a Columns,
    mark: Option<DecimalMark>,
    sides: SideReader,
    lists: ListReader,
}

impl Parser<'_> {
    fn entries(&mut self, record: &ByteRecord) -> Vec<Entry> {
        let columns = self.columns;
        let of = |column| cell(record, columns.position(column));
        let both_sides = |[bid, bids, ask, asks]: [_; 4]| {
            [(Some(Side::Buy), [bid, bids]), (Some(Side::Sell), [ask, asks])]
        };
        let mut written = Vec::new();
        match columns.layout {
            Layout::Candles => written.push((None, [of(Column::Close), of(Column::Volume)])),
            Layout::Quotes | Layout::LevelPairs => {
                written.extend(both_sides(Column::QUOTE.map(of)))
            }
            Layout::BookSnapshots => {
                for positions in columns.levels.values() {
                    written.extend(both_sides(positions.map(|at| cell(record, Some(at)))));
                }
            }
            Layout::NestedBooks => {
                for (side, [prices, sizes]) in both_sides(Column::QUOTE.map(of)) {
                    let levels = self.lists.levels(prices, sizes).unwrap_or_default();
                    written.extend(levels.into_iter().map(|level| (side, level)));
                }
            }
            _ => {
                let side = self.sides.read(of(Column::Side)).unwrap_or_default();
                written.push((side, [of(Column::Price), of(Column::Quantity)]));
            }
        }
        let entries = written.into_iter().filter_map(|(side, [price, size])| {
            Some(Entry {
                side,
                price: self.price(price)?,
                size: number::quantity(size, self.mark).ok()?,
            })
        });
        entries.collect()
    }

    fn candle(&self, record: &ByteRecord) -> Option<[u128; 4]> {
        let [open, high, low, close] =
            Column::OHLC.map(|column| self.price(cell(record, self.columns.position(column))));
        Some([open?, high?, low?, close?])
    }

    fn price(&self, cell: &[u8]) -> Option<u128> {
        if is_missing(cell) {
            return None;
        }
        number::price(cell, self.mark).ok().filter(|price| *price > 0)
    }
}

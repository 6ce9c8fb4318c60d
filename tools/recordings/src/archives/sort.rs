//! An external merge sort of rows by id or by time. Sorted runs go to an anonymous temporary file and are merged
//! when they are read.
//!
//! Many of Binance's futures files interleave rows of different hours, so a sliding window would not suffice.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::vec;

use anyhow::{Context, Error, Result};
use cli_support::progress::Progress;
use protocol::Side;

use crate::formats::row::{Event, Name, Origin, Reader, Row};

/// The number of rows that are sorted in memory, and of rows that are compressed together.
const RUN_ROWS: usize = if cfg!(test) { 700 } else { 1 << 15 };
const BLOCK_ROWS: usize = 64;

/// The sort key; row number and time; name, kind and end time; six numbers. Big-endian, so that the bytes sort
/// by the key.
type Record = [[u8; 16]; 9];
/// Offset and length.
type Block = (u64, usize);

/// The order that rows are brought into.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    ById,
    ByTime,
    /// By time, for a file that has its newest row first. Rows of the same time are reversed too.
    Reversed,
}

pub(super) struct SortedRuns {
    order: Order,
    file: Arc<File>,
    runs: Vec<Vec<Block>>,
}

impl SortedRuns {
    /// Sorts the rows up to the end or the first error. The error is returned with its row number.
    ///
    /// The runs are appended to `file`, which is created if there is none.
    pub(super) fn of(
        reader: &mut dyn Reader,
        order: Order,
        file: &mut Option<Arc<File>>,
    ) -> Result<(SortedRuns, Option<(u64, Error)>)> {
        const FULL: &str = "cannot sort it in the temporary folder: set TMPDIR to one with room";
        let file = match file {
            Some(file) => file,
            None => file.insert(Arc::new(tempfile::tempfile().context(FULL)?)),
        };
        let mut sorted = SortedRuns { order, file: Arc::clone(file), runs: Vec::new() };
        let (mut row, mut run) = (Row::default(), Vec::new());
        let mut progress = Progress::new("sorting", true);
        let damage = loop {
            let above = row.number;
            match reader.read(&mut row) {
                Ok(true) => {}
                end => break end.err().map(|error| (row.number, error)),
            }
            // The events of one row stay in one run.
            if run.len() >= RUN_ROWS && row.number != above {
                sorted.add(&mut run).context(FULL)?;
                progress.count(row.number, "rows");
            }
            run.extend(record(&row, order));
        };
        sorted.add(&mut run).context(FULL)?;
        Ok((sorted, damage))
    }

    fn add(&mut self, run: &mut Vec<Record>) -> Result<()> {
        // The events of one row have one key, and keep their order.
        run.sort_by_key(|record| u128::from_be_bytes(record[0]));
        let (mut offset, mut blocks) = (self.file.metadata()?.len(), Vec::new());
        for block in run.chunks(BLOCK_ROWS) {
            let packed = zstd::bulk::compress(block.as_flattened().as_flattened(), 1)?;
            self.file.write_all(&packed)?;
            blocks.push((offset, packed.len()));
            offset += packed.len() as u64;
        }
        self.runs.push(blocks);
        run.clear();
        Ok(())
    }

    pub(super) fn reader(&self) -> Result<Box<dyn Reader>> {
        let runs =
            self.runs.iter().map(|blocks| (blocks.clone().into_iter(), vec::IntoIter::default()));
        let mut merged = MergingReader {
            order: self.order,
            file: Arc::clone(&self.file),
            runs: runs.collect(),
            firsts: BinaryHeap::new(),
        };
        (0..self.runs.len()).try_for_each(|run| merged.advance(run))?;
        Ok(Box::new(merged))
    }
}

/// The kinds of records after those of trades, whose kind is their taker's side.
const NO_TAKER: u8 = 2;
const TOP: u8 = 3;
const CANDLE: u8 = 4;
const FUNDING: u8 = 5;
const CLEAR: u8 = 6;
const BID: u8 = 7;
const ASK: u8 = 8;

fn record(row: &Row, order: Order) -> Option<Record> {
    let (kind, [a, b, c, d, e, f]) = match row.event {
        Event::Trade { taker, price, quantity } => {
            (taker.map_or(NO_TAKER, |it| it as u8), [price, quantity, 0, 0, 0, 0])
        }
        Event::Top { prices: [bid, ask], quantities: [bids, asks] } => {
            (TOP, [bid, ask, bids, asks, 0, 0])
        }
        Event::Candle { prices: [open, high, low, close], volume, bought, .. } => {
            (CANDLE, [open, high, low, close, volume, bought])
        }
        Event::Funding { rate, interval_ns } => {
            (FUNDING, [rate.cast_unsigned().into(), interval_ns.into(), 0, 0, 0, 0])
        }
        Event::Clear { side: None, until: None } => (CLEAR, [0; 6]),
        Event::Level { side, price, quantity, origin: Origin::Refresh } => {
            (if side == Side::Buy { BID } else { ASK }, [price, quantity, 0, 0, 0, 0])
        }
        _ => return None,
    };
    let pair = |high: u64, low: u64| u128::from(high) << 64 | u128::from(low);
    let key = match order {
        Order::ById => pair(row.id?, row.number),
        Order::ByTime => pair(row.time, row.number),
        Order::Reversed => pair(row.time, !row.number),
    };
    let what = pair((row.name as u64) << 8 | u64::from(kind), row.until());
    Some([key, pair(row.number, row.time), what, a, b, c, d, e, f].map(u128::to_be_bytes))
}

fn row(record: Record, order: Order) -> Row {
    let [key, when, what, a, b, c, d, e, f] = record.map(u128::from_be_bytes);
    let event = match (what >> 64) as u8 {
        TOP => Event::Top { prices: [a, b], quantities: [c, d] },
        CANDLE => Event::Candle { prices: [a, b, c, d], volume: e, bought: f, until: what as u64 },
        FUNDING => Event::Funding { rate: a as i64, interval_ns: b as u64 },
        CLEAR => Event::Clear { side: None, until: None },
        BID => Event::refreshed(Side::Buy, a, b),
        ASK => Event::refreshed(Side::Sell, a, b),
        side => {
            Event::Trade { taker: Side::ALL.get(usize::from(side)).copied(), price: a, quantity: b }
        }
    };
    let id = (order == Order::ById).then_some((key >> 64) as u64);
    Row { number: (when >> 64) as u64, time: when as u64, name: (what >> 72) as usize, id, event }
}

struct MergingReader {
    order: Order,
    file: Arc<File>,
    runs: Vec<(vec::IntoIter<Block>, vec::IntoIter<Record>)>,
    firsts: BinaryHeap<Reverse<(Record, usize)>>,
}

impl MergingReader {
    fn advance(&mut self, run: usize) -> Result<()> {
        let (blocks, records) = &mut self.runs[run];
        if records.len() == 0
            && let Some((offset, length)) = blocks.next()
        {
            let mut packed = vec![0; length];
            self.file.read_exact_at(&mut packed, offset)?;
            let bytes = zstd::bulk::decompress(&packed, BLOCK_ROWS * size_of::<Record>())?;
            *records = Vec::from(bytes.as_chunks().0.as_chunks().0).into_iter();
        }
        self.firsts.extend(records.next().map(|record| Reverse((record, run))));
        Ok(())
    }
}

impl Reader for MergingReader {
    fn read(&mut self, into: &mut Row) -> Result<bool> {
        let Some(Reverse((record, run))) = self.firsts.pop() else { return Ok(false) };
        *into = row(record, self.order);
        self.advance(run).map(|()| true)
    }

    fn names(&self) -> &[Name] {
        &[]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct ShuffledReader(std::ops::Range<u64>);

    fn trade(id: u64) -> Event<u128> {
        Event::Trade {
            taker: Some(Side::ALL[id as usize % 2]),
            price: id.into(),
            quantity: 1 << 90,
        }
    }

    impl Reader for ShuffledReader {
        fn read(&mut self, row: &mut Row) -> Result<bool> {
            let Some(number) = self.0.next() else { return Ok(false) };
            let id = number * 997 % self.0.end;
            *row = Row { number, time: id + 1, name: 0, id: Some(id), event: trade(id) };
            Ok(true)
        }

        fn names(&self) -> &[Name] {
            &[]
        }
    }

    #[test]
    fn rows_of_many_runs_come_back_by_id() {
        let mut reader = SortedRuns::of(&mut ShuffledReader(0..3_000), Order::ById, &mut None)
            .unwrap()
            .0
            .reader()
            .unwrap();
        let mut row = Row::default();
        for id in 0..3_000 {
            assert!(reader.read(&mut row).unwrap());
            assert_eq!((row.id, row.time, row.event), (Some(id), id + 1, trade(id)));
        }
        assert!(!reader.read(&mut row).unwrap());
    }
}

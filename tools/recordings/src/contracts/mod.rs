//! The mark prices and funding rates of futures contracts (docs/reference/futures-markets.md).
//!
//! `files` opens their files and assigns them to listings, `funding` and `prices` convert the rows to updates,
//! and `paths` turns candles of mark prices into `marks` that follow the traded price and reach their `extremes`.

mod coverage;
mod extremes;
mod files;
mod funding;
mod marks;
mod paths;
mod prices;

use std::collections::VecDeque;
use std::iter;

use feed::update::{Change, MarketUpdate};
use protocol::Stamp;

use crate::merge::MergedUpdates;
use crate::part::UpdateIterator;
pub(crate) use coverage::join;
pub use coverage::uncovered;
pub(crate) use files::ContractFiles;
pub(crate) use paths::MarkPaths;

/// A mark candle is played unless more than one part in this many lies outside the recording.
const CANDLE_PARTS: u64 = 10;

/// Limits the data of contracts to the times of the trades and books. Of earlier data, the last update of each
/// kind is played at the start.
pub(crate) fn within(mut updates: MergedUpdates, (start, end): (Stamp, Stamp)) -> UpdateIterator {
    let mut early = VecDeque::<MarketUpdate>::new();
    let mut has_started = false;
    Box::new(iter::from_fn(move || {
        loop {
            if has_started && let Some(update) = early.pop_front() {
                return Some(Ok(MarketUpdate { time: start, ..update }));
            }
            let update = match updates.next()? {
                Ok(update) if update.is_of_contract() => update,
                other => {
                    has_started = true;
                    return Some(other);
                }
            };
            if update.time > end {
                return None;
            }
            if let [Change::MarkCandle(candle)] = update.changes.as_slice() {
                // Its high or low may be of a time that is not played, and could liquidate a position.
                let before_start = start.0.saturating_sub(update.time.0);
                let after_end = candle.until.0.saturating_sub(end.0);
                let length = candle.until.0.saturating_sub(update.time.0);
                if before_start + after_end > length / CANDLE_PARTS {
                    continue;
                }
            }
            if has_started {
                return Some(Ok(update));
            }
            let kind =
                |it: &MarketUpdate| (it.listing, it.changes.first().map(std::mem::discriminant));
            early.retain(|it| kind(it) != kind(&update));
            early.push_back(without_past_funding(update, start));
        }
    }))
}

/// A payment before the start is not made.
fn without_past_funding(mut update: MarketUpdate, start: Stamp) -> MarketUpdate {
    for change in &mut update.changes {
        if let Change::FundingRate { time, .. } = change
            && *time < start
        {
            *time = Stamp(0);
        }
    }
    update
}

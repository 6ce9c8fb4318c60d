//! Converts the rows of tickers and of mark candles to updates.

use anyhow::{Context, Result};
use feed::update::{Candle, Change, MARK_VALID_NS};
use protocol::futures::CONTRACT_PRICE_MAX;
use protocol::{Amount, Price, SCALE, Stamp};

use crate::formats::number::ONE;
use crate::formats::row::{Event, Row};

/// Converts the rows of one listing, which come from any number of files in the order of their times.
#[derive(Clone, Copy, Default)]
pub(super) struct PriceRows {
    multiplier: u64,
    /// The last values of tickers, which an empty cell keeps.
    mark: Price,
    index: Price,
    rate: Option<i64>,
    funding_time: u64,
    /// The close time of the last candle.
    candle_until: u64,
}

impl PriceRows {
    pub(super) fn new(multiplier: u64) -> PriceRows {
        PriceRows { multiplier, ..PriceRows::default() }
    }

    /// Returns no change for a candle that overlaps an earlier one.
    pub(super) fn changes(&mut self, row: &Row) -> Result<Vec<Change>> {
        match row.event {
            Event::Candle { prices: [open, high, low, close], until, .. }
                if row.time > self.candle_until =>
            {
                self.candle_until = until;
                let prices =
                    [self.price(open)?, self.price(high)?, self.price(low)?, self.price(close)?];
                let (volume, bought, until) = (Amount::ZERO, Amount::ZERO, Stamp(until));
                Ok(vec![Change::MarkCandle(Box::new(Candle { prices, volume, bought, until }))])
            }
            Event::Ticker { mark, index, rate, funding_time } => {
                self.mark = if mark == 0 { self.mark } else { self.price(mark)? };
                self.index = if index == 0 { self.index } else { self.price(index)? };
                self.rate = rate.or(self.rate);
                self.funding_time =
                    if funding_time == 0 { self.funding_time } else { funding_time };
                let (mark, index, until) = (self.mark, self.index, Stamp(row.time + MARK_VALID_NS));
                let mark = (!mark.is_zero()).then_some(Change::Mark { mark, index, until });
                let rate = Change::FundingRate { rate: self.rate, time: Stamp(self.funding_time) };
                Ok(mark.into_iter().chain([rate]).collect())
            }
            _ => Ok(Vec::new()),
        }
    }

    /// A mark need not lie on a tick. Places beyond the eighth are cut.
    fn price(&self, price: u128) -> Result<Price> {
        let ours = price.saturating_mul(self.multiplier.into()) / (ONE / u128::from(SCALE));
        let ours = u64::try_from(ours).ok().filter(|it| (1..=CONTRACT_PRICE_MAX.0).contains(it));
        ours.map(Price).with_context(|| {
            format!("a mark price must be above 0 and at most {CONTRACT_PRICE_MAX}: fix or remove the row")
        })
    }
}

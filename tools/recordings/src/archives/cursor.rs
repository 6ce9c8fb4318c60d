//! The read cursor of one archive file. It yields events in our units, except those that a more detailed file
//! covers.

use std::collections::VecDeque;

use anyhow::{Result, anyhow};
use feed::update::{Candle, Change, Detail};
use protocol::{Amount, Price, Quantity, Stamp};

use super::plan::{Archives, Track};
use super::source::Rows;
use crate::formats::row::Event;
use crate::path::CandlePaths;

#[derive(Debug, Clone, Copy)]
pub(super) struct TimedEvent {
    pub(super) time: u64,
    pub(super) listing: usize,
    /// The id of a top-of-book update, and 0 for other events.
    pub(super) update_id: u64,
    pub(super) event: Event<u64>,
}

pub(super) struct Cursor {
    rows: Rows,
    ahead: VecDeque<TimedEvent>,
    paths: CandlePaths,
}

impl Cursor {
    pub(super) fn open(track: &Track, all: &Archives) -> Result<Cursor> {
        let (rows, paths) = (track.source.rows(&all.options)?, CandlePaths::new(all.options.seed));
        Ok(Cursor { rows, ahead: VecDeque::new(), paths })
    }

    /// The time of the next event.
    pub(super) fn peek(&mut self, track: &Track, all: &Archives) -> Result<Option<u64>> {
        while self.ahead.is_empty() {
            if !self.read(track, all).map_err(|it| track.source.at(self.rows.row.number, &it))? {
                return track.source.damage.clone().map_or(Ok(None), |it| Err(anyhow!(it)));
            }
        }
        Ok(self.ahead.front().map(|it| it.time))
    }

    pub(super) fn pop(&mut self) -> Option<TimedEvent> {
        self.ahead.pop_front()
    }

    /// After an error, returns whether the bad row may belong to the message at `time`.
    pub(super) fn is_within(&self, time: u64) -> bool {
        [0, time].contains(&self.rows.row.time)
    }

    fn read(&mut self, track: &Track, all: &Archives) -> Result<bool> {
        if !self.rows.advance()? {
            return Ok(false);
        }
        let row = &self.rows.row;
        let Some(Some(used)) = track.uses.get(row.name) else { return Ok(true) };
        let (time, listing, scale) =
            (row.time.max(track.begin), used.listing, &all.scales[used.listing]);
        if used.hidden.iter().any(|it| it.overlaps(row.event.topic(), (time, row.until()))) {
            return Ok(true);
        }
        let timed = |(time, event)| TimedEvent { time, listing, update_id: 0, event };
        if let Event::Trade { taker, price, quantity } = row.event {
            let price = scale.price(price)?;
            let trades = scale.trade_quantities(quantity)?.map(|Quantity(quantity)| Event::Trade {
                taker,
                price,
                quantity,
            });
            self.ahead.extend(trades.map(|event| timed((time, event))));
            return Ok(true);
        }
        match scale.event(&row.event)? {
            // Other data moves this book, so it needs the trades here.
            event @ Event::Candle { .. } if all.listings[listing].detail != Detail::Trades => {
                let expand =
                    |candle| self.paths.expand(&all.listings, Stamp(time), &[(listing, candle)]);
                for update in candle(event).into_iter().flat_map(expand).flatten() {
                    let trades = update.changes.iter().filter_map(trade);
                    self.ahead.extend(trades.map(|event| timed((update.time.0, event))));
                }
            }
            event @ Event::Top { .. } => self.ahead.push_back(TimedEvent {
                time,
                listing,
                update_id: row.id.unwrap_or(time / 1_000),
                event,
            }),
            event => self.ahead.push_back(timed((time, event))),
        }
        Ok(true)
    }
}

pub(super) fn candle(event: Event<u64>) -> Option<Candle> {
    let Event::Candle { prices, volume, bought, until } = event else { return None };
    let (volume, bought) = (Amount(volume.cast_signed()), Amount(bought.cast_signed()));
    Some(Candle { prices: prices.map(Price), volume, bought, until: Stamp(until) })
}

fn trade(change: &Change) -> Option<Event<u64>> {
    let Change::Trade { taker, price, quantity } = *change else { return None };
    Some(Event::Trade { taker: Some(taker), price: price.0, quantity: quantity.0 })
}

//! The rows of the table `trading_days`, and the trading date to which an instrument's events belong.

use marketdata::Bar;
use protocol::date::{day_text, parse_day};
use protocol::trading_day::{TradingDayEnded, TradingDaySet};
use protocol::{Amount, DAY_NS, InstrumentId, Price, Stamp};
use rustc_hash::FxHashMap;

use crate::database::{BatchWriter, Database};
use crate::error::Error;
use crate::names::{Ids, Names};
use crate::row_cache::RowCache;
use crate::tables::TRADING_DAYS;
use crate::value::Row;

/// The trades of one day. A daily candle has the same columns.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct TradeTotals {
    pub(crate) trades: u64,
    pub(crate) volume: Amount,
    pub(crate) turnover: Amount,
    pub(crate) first_trade: u64,
    pub(crate) last_trade: u64,
}

impl TradeTotals {
    pub(crate) fn read(row: Row<'_>) -> Option<TradeTotals> {
        Some(TradeTotals {
            trades: row.integer("trades")?,
            volume: row.amount("volume")?,
            turnover: row.amount("quote_volume")?,
            first_trade: row.integer("first_trade_id")?,
            last_trade: row.integer("last_trade_id")?,
        })
    }

    fn add(&mut self, bar: &Bar) {
        if self.trades == 0 {
            self.first_trade = bar.first_trade.0;
        }
        self.last_trade = bar.last_trade.0;
        self.trades += bar.trades;
        self.volume += bar.volume;
        self.turnover += bar.quote;
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct TradingDayRow {
    pub(crate) is_current: bool,
    pub(crate) began: Stamp,
    pub(crate) ended: Option<Stamp>,
    pub(crate) open: Option<Price>,
    pub(crate) close: Option<Price>,
    pub(crate) totals: TradeTotals,
}

impl TradingDayRow {
    pub(crate) fn read(row: Row<'_>) -> Option<TradingDayRow> {
        Some(TradingDayRow {
            is_current: row.flag("is_current")?,
            began: Stamp(row.integer("began")?),
            ended: row.maybe_integer("ended")?.map(Stamp),
            open: row.maybe_integer("open")?.map(Price),
            close: row.maybe_integer("close")?.map(Price),
            totals: TradeTotals::read(row)?,
        })
    }
}

#[derive(Debug, Default)]
pub(crate) struct TradingDays {
    /// The current trading date of each instrument that has one.
    dates: FxHashMap<InstrumentId, u64>,
    pub(crate) rows: RowCache<(u64, InstrumentId), TradingDayRow>,
}

impl TradingDays {
    /// The instrument's trading date, or else the date in UTC.
    #[inline]
    pub(crate) fn date_of(&self, instrument: InstrumentId, now: Stamp) -> u64 {
        self.dates.get(&instrument).copied().unwrap_or(now.0 / DAY_NS)
    }

    /// The date for events that name no instrument, on an exchange with this many instruments.
    pub(crate) fn common_date(&self, instruments: usize, now: Stamp) -> u64 {
        let earliest = self.dates.values().min().filter(|_| self.dates.len() == instruments);
        earliest.copied().unwrap_or(now.0 / DAY_NS)
    }

    /// The first date whose rows may still change. A new calendar's date can be a day behind UTC.
    pub(crate) fn first_open_date(&self, now: Stamp) -> u64 {
        self.dates.values().copied().fold((now.0 / DAY_NS).saturating_sub(1), u64::min)
    }

    /// `candle` is the instrument's daily candle of that date in UTC, if it has one.
    pub(crate) fn set(&mut self, set: &TradingDaySet, candle: Option<&Bar>, now: Stamp) {
        let before = self.dates.remove(&set.instrument);
        if let Some(row) = before.and_then(|date| self.rows.change((date, set.instrument))) {
            row.is_current = false;
        }
        let Some(day) = set.current() else { return };
        let date = u64::from(day.date);
        self.dates.insert(set.instrument, date);
        let row = self.rows.change_or((date, set.instrument), || {
            // The closing auction of the day before has the time `now`.
            let mut row =
                TradingDayRow { began: Stamp(now.0.saturating_add(1)), ..TradingDayRow::default() };
            // When trading days are switched on, the accounts' totals of this date continue.
            if before.is_none() {
                row.began = now.min(Stamp(date.saturating_mul(DAY_NS)));
                candle.into_iter().for_each(|candle| row.totals.add(candle));
            }
            row
        });
        row.is_current = true;
        row.ended = None;
        row.open = unless_zero(day.open);
    }

    pub(crate) fn end(&mut self, ended: &TradingDayEnded, now: Stamp) {
        if let Some(row) = self.rows.change((ended.prices.date.into(), ended.instrument)) {
            row.ended = Some(now);
            row.close = unless_zero(ended.prices.close);
        }
    }

    #[inline]
    pub(crate) fn add_trade(&mut self, instrument: InstrumentId, trade: &Bar, now: Stamp) {
        if let Some(row) = self.rows.change((self.date_of(instrument, now), instrument)) {
            row.totals.add(trade);
        }
    }

    pub(crate) fn write(
        &mut self,
        names: &Names,
        batch: &mut BatchWriter<'_>,
    ) -> Result<(), Error> {
        batch.write(&TRADING_DAYS, self.rows.changed(), |((date, instrument), row), put| {
            put(&[
                day_text(date).as_str().into(),
                names.symbol(instrument).into(),
                row.is_current.into(),
                row.began.into(),
                row.ended.into(),
                row.open.into(),
                row.close.into(),
                row.totals.trades.into(),
                row.totals.volume.into(),
                row.totals.turnover.into(),
                row.totals.first_trade.into(),
                row.totals.last_trade.into(),
            ])
        })
    }

    pub(crate) fn load(
        &mut self,
        database: &mut dyn Database,
        ids: &Ids,
        now: Stamp,
    ) -> Result<(), Error> {
        let only = format!("is_current OR day >= '{}'", day_text(self.first_open_date(now)));
        database.read(&TRADING_DAYS, &only, &mut |row| {
            let date = parse_day(row.text("day")?)?;
            let instrument = ids.instrument(row.text("symbol")?)?;
            let day = TradingDayRow::read(row)?;
            if day.is_current {
                self.dates.insert(instrument, date);
            }
            self.rows.load((date, instrument), day);
            Some(())
        })
    }
}

fn unless_zero(price: Price) -> Option<Price> {
    Some(price).filter(|price| !price.is_zero())
}

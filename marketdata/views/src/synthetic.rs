//! A synthetic history: candles for the time before an instrument's first trade, generated when they are read. All
//! intervals and tickers agree, because they summarize the same price path.

use std::ops::Range;
use std::sync::{Arc, OnceLock};

use generator::{GeneratedCandle, PricePath};
use protocol::calendar::TradingCalendar;
use protocol::event::SyntheticHistorySet;
use protocol::instrument::SyntheticHistory;
use protocol::price_model::PriceModel;
use protocol::{Amount, InstrumentDefinition, Price, SCALE, SECOND_NS, Stamp, TradeId};

use crate::bar::Bar;
use crate::hours::Hours;
use crate::interval::Calendar;

const LENGTH_NS: u64 = 1_280 * 86_400 * SECOND_NS;

/// The candles of a synthetic history. It ends at the time of its model.
#[derive(Debug, Clone, Eq)]
pub(crate) struct SyntheticCandles {
    path: PricePath,
    hours: Hours,
    /// The sessions of the whole history. They take milliseconds to compute, and most are never needed.
    sessions: OnceLock<Vec<Range<Stamp>>>,
    /// `None` if it comes from the instrument's price model.
    pub(crate) event: Option<SyntheticHistorySet>,
}

impl PartialEq for SyntheticCandles {
    fn eq(&self, other: &Self) -> bool {
        self.path == other.path && self.hours == other.hours && self.event == other.event
    }
}

impl SyntheticCandles {
    pub(crate) fn of_model(model: PriceModel, definition: &InstrumentDefinition) -> Self {
        SyntheticCandles {
            path: PricePath::new(model, definition),
            hours: Hours::default(),
            sessions: OnceLock::new(),
            event: None,
        }
    }

    pub(crate) fn of_event(event: SyntheticHistorySet, definition: &InstrumentDefinition) -> Self {
        let SyntheticHistory { seed, price, tick, step, volume_per_second } = event.history;
        let model = PriceModel {
            seed,
            origin: event.until,
            price,
            time: event.until,
            tick,
            step,
            volume_per_second,
            volatility: SCALE,
            trend: 0,
            has_book: false,
        };
        SyntheticCandles { event: Some(event), ..Self::of_model(model, definition) }
    }

    pub(crate) fn set_calendar(&mut self, calendar: Option<&Arc<TradingCalendar>>) {
        self.hours = Hours::of(self.path.model(), calendar);
        self.sessions = OnceLock::new();
    }

    /// The numbers of the periods in which the market was closed throughout, ascending.
    pub(crate) fn closed_periods(&self, calendar: &Calendar) -> Vec<Range<u64>> {
        let sessions =
            self.sessions.get_or_init(|| self.hours.sessions(self.begins(), self.ends()).collect());
        let mut closed = Vec::new();
        let mut first = calendar.index(self.begins());
        for session in sessions {
            closed.push(first..calendar.index(session.start));
            first = calendar.index_from(session.end);
        }
        closed.push(first..calendar.index(self.ends()));
        closed.retain(|periods| !periods.is_empty());
        closed
    }

    pub(crate) fn begins(&self) -> Stamp {
        Stamp(self.ends().0.saturating_sub(LENGTH_NS))
    }

    /// The history ends on a full second.
    pub(crate) fn ends(&self) -> Stamp {
        let time = self.path.model().time;
        Stamp(time.0 - time.0 % SECOND_NS)
    }

    /// Returns the last price before `stamp`, which is on a full second.
    pub(crate) fn price_before(&self, stamp: Stamp) -> Price {
        self.path.price(self.hours.last_open(stamp.clamp(self.begins(), self.ends())))
    }

    /// Returns the bar from `open` to `end`, or `None` if the history has no part in that time.
    pub(crate) fn bar(&self, open: Stamp, end: Stamp) -> Option<Bar> {
        let from = open.max(self.begins());
        let until = end.min(self.ends());
        Some(Bar { open_stamp: open, ..generated_bar(&self.path, &self.hours, from, until)? })
    }
}

/// `None` if the market was closed all that time.
pub(crate) fn generated_bar(
    path: &PricePath,
    hours: &Hours,
    from: Stamp,
    until: Stamp,
) -> Option<Bar> {
    Bar::merged(
        hours.sessions(from, until).map(|session| session_bar(path, session.start, session.end)),
    )
}

fn session_bar(path: &PricePath, from: Stamp, until: Stamp) -> Bar {
    let candle = path.candle(from, until);
    let volume = candle.bought + candle.sold;
    Bar {
        open_stamp: from,
        open: candle.open,
        high: candle.high,
        low: candle.low,
        close: candle.close,
        volume,
        quote: value(&candle, volume),
        taker_buy_volume: candle.bought,
        taker_buy_quote: value(&candle, candle.bought),
        trades: candle.trades,
        first_trade: TradeId::NONE,
        last_trade: TradeId::NONE,
    }
}

/// The value of a volume at the mean of the candle's four prices. The exact one would take every second of it.
fn value(candle: &GeneratedCandle, volume: Amount) -> Amount {
    let prices = [candle.open, candle.high, candle.low, candle.close];
    let sum: i128 = prices.iter().map(|price| i128::from(price.0)).sum();
    Amount(volume.0.saturating_mul(sum) / (4 * i128::from(SCALE)))
}

//! A candle, and the form in which it is stored and merged.

use crate::trades::{TradeRow, sum};
use protocol::{Amount, Price, Stamp, TradeId};

/// The trading statistics of one period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candle {
    pub open_stamp: Stamp,
    /// The period's last nanosecond, which may be in the future.
    pub close_stamp: Stamp,
    pub open: Price,
    pub high: Price,
    pub low: Price,
    pub close: Price,
    /// Of the base asset.
    pub volume: Amount,
    /// Of the quote asset.
    pub quote: Amount,
    pub taker_buy_volume: Amount,
    pub taker_buy_quote: Amount,
    pub trades: u64,
    /// 0 if the period has no trade. The trades of a synthetic history have no ids.
    pub first_trade: TradeId,
    pub last_trade: TradeId,
}

part! {
    /// The stored form of a candle. Its end follows from its interval.
    pub struct Bar {
        pub open_stamp: Stamp,
        pub open: Price,
        pub high: Price,
        pub low: Price,
        pub close: Price,
        pub volume: Amount,
        pub quote: Amount,
        pub taker_buy_volume: Amount,
        pub taker_buy_quote: Amount,
        pub trades: u64,
        pub first_trade: TradeId,
        pub last_trade: TradeId,
    }
}

impl history_files::Row for Bar {
    const LENGTH: usize = 128;
}

impl Bar {
    /// Returns the bar of a single trade.
    pub fn of(row: &TradeRow) -> Bar {
        let (volume, quote) = (row.quantity.into(), row.quote);
        let is_taker_buy = !row.buyer_is_maker;
        Bar {
            open_stamp: row.stamp,
            open: row.price,
            high: row.price,
            low: row.price,
            close: row.price,
            volume,
            quote,
            taker_buy_volume: if is_taker_buy { volume } else { Amount::ZERO },
            taker_buy_quote: if is_taker_buy { quote } else { Amount::ZERO },
            trades: 1,
            first_trade: row.id,
            last_trade: row.id,
        }
    }

    /// A period without trades repeats the close before it.
    pub fn without_trades(open_stamp: Stamp, close: Price) -> Bar {
        Bar {
            open_stamp,
            open: close,
            high: close,
            low: close,
            close,
            volume: Amount::ZERO,
            quote: Amount::ZERO,
            taker_buy_volume: Amount::ZERO,
            taker_buy_quote: Amount::ZERO,
            trades: 0,
            first_trade: TradeId::NONE,
            last_trade: TradeId::NONE,
        }
    }

    /// Merges a later bar into this one.
    pub fn merge(&mut self, later: &Bar) {
        self.high = self.high.max(later.high);
        self.low = self.low.min(later.low);
        self.close = later.close;
        self.volume = sum(self.volume, later.volume);
        self.quote = sum(self.quote, later.quote);
        self.taker_buy_volume = sum(self.taker_buy_volume, later.taker_buy_volume);
        self.taker_buy_quote = sum(self.taker_buy_quote, later.taker_buy_quote);
        self.trades = self.trades.saturating_add(later.trades);
        if self.first_trade == TradeId::NONE {
            self.first_trade = later.first_trade;
        }
        self.last_trade = later.last_trade;
    }

    /// Merges all bars into one that begins with the first.
    pub(crate) fn merged(bars: impl Iterator<Item = Bar>) -> Option<Bar> {
        bars.reduce(|mut total, later| {
            total.merge(&later);
            total
        })
    }

    pub(crate) fn candle(&self, open_stamp: Stamp, next_open: Stamp) -> Candle {
        Candle {
            open_stamp,
            close_stamp: Stamp(next_open.0.saturating_sub(1)),
            open: self.open,
            high: self.high,
            low: self.low,
            close: self.close,
            volume: self.volume,
            quote: self.quote,
            taker_buy_volume: self.taker_buy_volume,
            taker_buy_quote: self.taker_buy_quote,
            trades: self.trades,
            first_trade: self.first_trade,
            last_trade: self.last_trade,
        }
    }
}

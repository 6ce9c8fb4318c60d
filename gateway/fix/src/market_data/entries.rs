//! The content of snapshots and updates, before it is encoded.

use protocol::trading_day::TradingDay;
use protocol::{Amount, Price, Quantity, Side, Stamp, TradeId, UpdateId};

/// The prices and quantities of the bids and of the asks, each from the best level outwards.
pub(super) type Levels = [Vec<(Price, Amount)>; 2];

/// The sides in the order of [`Levels`].
pub(super) const SIDES: [Side; 2] = [Side::Buy, Side::Sell];

/// MDUpdateAction (279).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Action {
    New = b'0',
    Change = b'1',
    Delete = b'2',
}

#[derive(Debug, Clone, Copy)]
pub(super) struct LevelChange {
    pub(super) action: Action,
    pub(super) side: Side,
    pub(super) price: Price,
    /// 0 if the level is deleted.
    pub(super) quantity: Amount,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct TradeEntry {
    pub(super) id: TradeId,
    pub(super) price: Price,
    pub(super) quantity: Quantity,
    pub(super) taker_side: Side,
    pub(super) time: Stamp,
}

/// The open or the close of a trading day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct OfficialPrice {
    /// MDEntryType (269).
    pub(super) entry_type: u8,
    pub(super) price: Price,
    pub(super) date: u32,
}

impl OfficialPrice {
    /// Returns the latest open and the latest close, as far as they exist and are requested.
    pub(super) fn latest(
        day: Option<&TradingDay>,
        [has_open, has_close]: [bool; 2],
    ) -> Vec<OfficialPrice> {
        let mut prices = Vec::new();
        let Some(&TradingDay { date, open, previous, .. }) = day else { return prices };
        if has_open && open.is_zero() {
            prices.push(OfficialPrice {
                entry_type: b'4',
                price: previous.open,
                date: previous.date,
            });
        } else if has_open {
            prices.push(OfficialPrice { entry_type: b'4', price: open, date });
        }
        if has_close {
            prices.push(OfficialPrice {
                entry_type: b'5',
                price: previous.close,
                date: previous.date,
            });
        }
        prices.retain(|entry| entry.date != 0 && !entry.price.is_zero());
        prices
    }
}

pub(super) struct Snapshot<'a> {
    pub(super) levels: &'a Levels,
    /// Only in standard FIX.
    pub(super) trades: &'a [TradeEntry],
    pub(super) official_prices: &'a [OfficialPrice],
    pub(super) last_update: UpdateId,
}

pub(super) struct BookUpdate {
    /// Deletions come first. Not empty.
    pub(super) changes: Vec<LevelChange>,
    /// `None` if the subscription is to the best levels only.
    pub(super) first_update: Option<UpdateId>,
    pub(super) last_update: UpdateId,
}

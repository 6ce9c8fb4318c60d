//! The bodies of snapshots (W) and updates (X) as tags and values.
//!
//! FIX engines check the order of the fields in a group against their dictionary, and the two dialects have
//! different orders.

use fix::time::{self, Precision};
use fix::{Fields, tag};
use protocol::Side;

use super::entries::{Action, BookUpdate, OfficialPrice, SIDES, Snapshot, TradeEntry};

/// MDEntryType (269) of a trade.
const TRADE: u8 = b'2';

const fn entry_type(side: Side) -> u8 {
    match side {
        Side::Buy => b'0',
        Side::Sell => b'1',
    }
}

pub(super) struct TextWriter<'a> {
    pub(super) is_standard: bool,
    pub(super) request_id: &'a str,
    pub(super) symbol: &'a str,
}

impl TextWriter<'_> {
    pub(super) fn snapshot(&self, fields: &mut Fields<'_>, snapshot: &Snapshot<'_>) {
        let Snapshot { levels, trades, official_prices, last_update } = *snapshot;
        fields.text(tag::MD_REQ_ID, self.request_id).text(tag::SYMBOL, self.symbol);
        if !self.is_standard {
            fields.number(tag::LAST_BOOK_UPDATE_ID, last_update.0);
        }
        fields.number(
            tag::NO_MD_ENTRIES,
            levels[0].len() + levels[1].len() + trades.len() + official_prices.len(),
        );
        for (side, levels) in SIDES.into_iter().zip(levels) {
            for &(price, quantity) in levels {
                fields.char(tag::MD_ENTRY_TYPE, entry_type(side));
                fields.decimal(tag::MD_ENTRY_PX, price).decimal(tag::MD_ENTRY_SIZE, quantity);
            }
        }
        for trade in trades {
            standard_trade(fields.char(tag::MD_ENTRY_TYPE, TRADE), trade);
        }
        for entry in official_prices {
            official_price(fields.char(tag::MD_ENTRY_TYPE, entry.entry_type), entry);
        }
    }

    pub(super) fn new_official_price(&self, fields: &mut Fields<'_>, entry: &OfficialPrice) {
        fields.text(tag::MD_REQ_ID, self.request_id).number(tag::NO_MD_ENTRIES, 1);
        fields
            .char(tag::MD_UPDATE_ACTION, Action::New as u8)
            .char(tag::MD_ENTRY_TYPE, entry.entry_type);
        official_price(fields.text(tag::SYMBOL, self.symbol), entry);
    }

    pub(super) fn trades(&self, fields: &mut Fields<'_>, trades: &[TradeEntry]) {
        fields.text(tag::MD_REQ_ID, self.request_id).number(tag::NO_MD_ENTRIES, trades.len());
        for (at, trade) in trades.iter().enumerate() {
            fields.char(tag::MD_UPDATE_ACTION, Action::New as u8);
            if self.is_standard {
                fields.char(tag::MD_ENTRY_TYPE, TRADE).number(tag::MD_ENTRY_ID, trade.id.0);
                standard_trade(fields.text(tag::SYMBOL, self.symbol), trade);
                continue;
            }
            fields
                .decimal(tag::MD_ENTRY_PX, trade.price)
                .decimal(tag::MD_ENTRY_SIZE, trade.quantity);
            fields.char(tag::MD_ENTRY_TYPE, TRADE);
            if at == 0 {
                fields.text(tag::SYMBOL, self.symbol);
            }
            fields.time(tag::TRANSACT_TIME, trade.time, Precision::Microseconds);
            fields.number(tag::TRADE_ID, trade.id.0);
            fields
                .char(tag::AGGRESSOR_SIDE, if trade.taker_side == Side::Buy { b'1' } else { b'2' });
        }
    }

    pub(super) fn book_update(&self, fields: &mut Fields<'_>, update: &BookUpdate) {
        fields
            .text(tag::MD_REQ_ID, self.request_id)
            .number(tag::NO_MD_ENTRIES, update.changes.len());
        for (at, change) in update.changes.iter().enumerate() {
            fields.char(tag::MD_UPDATE_ACTION, change.action as u8);
            if self.is_standard {
                fields
                    .char(tag::MD_ENTRY_TYPE, entry_type(change.side))
                    .text(tag::SYMBOL, self.symbol);
            }
            fields.decimal(tag::MD_ENTRY_PX, change.price);
            if change.action != Action::Delete {
                fields.decimal(tag::MD_ENTRY_SIZE, change.quantity);
            }
            if self.is_standard {
                continue;
            }
            fields.char(tag::MD_ENTRY_TYPE, entry_type(change.side));
            // Later entries inherit these fields.
            if at == 0 {
                fields.text(tag::SYMBOL, self.symbol);
                if let Some(first) = update.first_update {
                    fields.number(tag::FIRST_BOOK_UPDATE_ID, first.0);
                }
                fields.number(tag::LAST_BOOK_UPDATE_ID, update.last_update.0);
            }
        }
    }
}

fn official_price(fields: &mut Fields<'_>, entry: &OfficialPrice) {
    fields
        .decimal(tag::MD_ENTRY_PX, entry.price)
        .text(tag::MD_ENTRY_DATE, fix_sessions::date_text(entry.date));
}

/// Writes price, quantity, date and time.
fn standard_trade(fields: &mut Fields<'_>, trade: &TradeEntry) {
    fields.decimal(tag::MD_ENTRY_PX, trade.price).decimal(tag::MD_ENTRY_SIZE, trade.quantity);
    let mut timestamp = Vec::new();
    time::write(trade.time, Precision::Milliseconds, &mut timestamp);
    let parts = timestamp.split(|byte| *byte == b'-');
    for (tag, part) in [tag::MD_ENTRY_DATE, tag::MD_ENTRY_TIME].into_iter().zip(parts) {
        fields.text(tag, part);
    }
}

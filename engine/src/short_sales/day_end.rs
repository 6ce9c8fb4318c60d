//! The end of a stock's day: borrow fees, and whose margin is due (docs/internals/rules-short-sales.md §54).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::order_manager::risk::day_of;
use alloc::vec::Vec;
use protocol::short_sales::{BorrowFeeCharged, StockPosition};
use protocol::*;

impl Engine {
    /// Charges the fees for the days until `next_date`. The margin is checked only after the command, because other
    /// stocks may still have their closing auctions.
    pub(crate) fn end_lending_day(
        &mut self,
        instrument: InstrumentId,
        date: u32,
        next_date: u32,
        out: &mut EventBuffer,
    ) {
        let market = self.venue.market(instrument).expect("the instrument exists");
        if self.short_sales.loans.is_empty() || !market.is_stock {
            return;
        }
        let shares = market.base;
        let currency = market.quote;
        let price = market.last_price().unwrap_or_default();
        let terms = market.lending;
        let days = next_date.saturating_sub(date);
        for account in self.short_sales.borrowers_of(shares) {
            self.short_sales.due_for_check.insert((account, currency));
            let quantity = self.short_quantity(account, shares);
            let fee = terms.fee(StockPosition::new(quantity, price).value(), days);
            let asset = currency;
            let charged =
                BorrowFeeCharged { account, instrument, date, days, quantity, price, fee, asset };
            self.charge_borrow_fee(charged, out);
        }
        for account in self.short_sales.borrowers_of(currency) {
            self.short_sales.due_for_check.insert((account, currency));
        }
    }

    /// A stock without trading days has UTC days. `before` is the time of the previous tick.
    pub(crate) fn end_utc_lending_days(&mut self, before: Stamp, out: &mut EventBuffer) {
        let date = day_of(before);
        let today = day_of(self.now);
        if self.short_sales.loans.is_empty() || before == Stamp(0) || date == today {
            return;
        }
        let without_days = self.venue.markets.iter().filter(|market| market.day().is_none());
        for instrument in Vec::from_iter(without_days.map(|market| market.id)) {
            self.end_lending_day(instrument, date, today, out);
        }
    }

    fn charge_borrow_fee(&mut self, charged: BorrowFeeCharged, out: &mut EventBuffer) {
        let BorrowFeeCharged { account, asset, fee, .. } = charged;
        if fee.is_zero() {
            return;
        }
        let lacking = fee - self.ledger.balance(account, asset).free;
        if lacking > Amount::ZERO {
            self.lend(account, asset, lacking, out);
        }
        out.emit(charged);
        let row = self.ledger.row(account, asset);
        self.credit(row, -fee, out);
        self.track_stock(account, asset);
    }
}

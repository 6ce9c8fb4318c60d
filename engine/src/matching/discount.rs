//! Commission that is paid in BNB, at a discount (docs/internals/rules.md §17).

use crate::engine::Engine;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::Remaining;
use crate::matching::slab::Order;
use crate::order_manager::ledger::Row;
use protocol::event::Trade;
use protocol::rules::DISCOUNT_MULTIPLIER;
use protocol::*;

/// The commission of one fill.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Commission {
    pub(crate) amount: Amount,
    pub(crate) asset: AssetId,
    /// The balance that has paid it. `None` if it is deducted from what the order receives.
    pub(crate) paid_from: Option<Row>,
}

impl Commission {
    /// The part that is deducted from what the order receives.
    #[inline(always)]
    pub(crate) fn deducted(&self) -> Amount {
        if self.paid_from.is_none() { self.amount } else { Amount::ZERO }
    }
}

/// A trade that is not settled yet, with its taker and what that still wants afterwards.
#[derive(Clone, Copy)]
pub(crate) struct Unsettled<'a> {
    pub(crate) trade: &'a Trade,
    pub(crate) taker: OrderIndex,
    pub(crate) unfilled: &'a Remaining,
}

impl Engine {
    /// Charges an order's commission in BNB. Returns `None` and changes nothing if BNB has no price, or the
    /// account has too little of it.
    #[cold]
    #[inline(never)]
    pub(crate) fn charge_in_bnb(
        &mut self,
        index: OrderIndex,
        rate: u32,
        unsettled: Unsettled<'_>,
    ) -> Option<Commission> {
        let Order { account, instrument, side, .. } = *self.orders.get(index);
        let (asset, market) = (self.venue.bnb?, self.venue.market(instrument)?);
        let value = self.value_in_bnb(market, unsettled.trade)?;
        let amount = multiply(multiply(value, rate.into())?, DISCOUNT_MULTIPLIER.into())?;
        if market.paying_asset(side.opposite()) == asset {
            return Some(Commission { amount, asset, paid_from: None });
        }
        // The market buys of an uncross may need all the free cash.
        if market.quote == asset && market.is_collecting() && self.has_stock_auctions(market) {
            return None;
        }
        let row = self.ledger.find(account, asset)?;
        let needed = self.bnb_needed_by_taker(account, market, unsettled);
        let spare = self.ledger.entry(row).balance.free - needed;
        if spare < amount.max(Amount(1)) {
            return None;
        }
        let venue = self.ledger.row(AccountId::VENUE, asset);
        self.ledger.transfer(row, venue, amount);
        Some(Commission { amount, asset, paid_from: Some(row) })
    }

    /// Returns what a trade is worth in BNB, if an instrument gives a price for that.
    fn value_in_bnb(&self, market: &Market, trade: &Trade) -> Option<Amount> {
        let legs = [(market.quote, trade.quote), (market.base, trade.quantity.into())];
        let in_bnb = legs.iter().find(|(asset, _)| Some(*asset) == self.venue.bnb);
        in_bnb.map(|(_, amount)| *amount).or_else(|| {
            legs.iter().find_map(|(asset, amount)| self.convert_to_bnb(*asset, *amount))
        })
    }

    fn convert_to_bnb(&self, asset: AssetId, amount: Amount) -> Option<Amount> {
        let market = self.venue.market(*self.venue.bnb_markets.get(&asset)?)?;
        let price = market.last_price()?;
        match market.base == asset {
            true => multiply(amount, price.0),
            false => Some(Amount(amount.0.checked_mul(SCALE.into())? / i128::from(price.0))),
        }
    }

    /// A taker without a hold pays from the free balance while it matches. Returns the most BNB that it will pay
    /// from this account, in this trade and in later ones.
    fn bnb_needed_by_taker(
        &self,
        account: AccountId,
        market: &Market,
        Unsettled { trade, taker, unfilled }: Unsettled<'_>,
    ) -> Amount {
        let pays_bnb = Some(market.paying_asset(trade.taker_side)) == self.venue.bnb;
        if !pays_bnb || self.orders.get(taker).account != account || self.orders.holds(taker) {
            return Amount::ZERO;
        }
        let wanted = unfilled.at(trade.price);
        match trade.taker_side {
            Side::Sell => Amount::from(trade.quantity) + wanted.into(),
            Side::Buy => {
                let highest_ask = market.book.levels(Side::Sell).last();
                trade.quote + highest_ask.map_or(Amount::ZERO, |it| notional(it.price, wanted))
            }
        }
    }
}

/// Returns `floor(amount × factor)` for a factor in units of 10^-8, or `None` if the product overflows.
fn multiply(amount: Amount, factor: u64) -> Option<Amount> {
    Some(Amount(amount.0.checked_mul(factor.into())? / i128::from(SCALE)))
}

//! The market maker's deep orders: few large ones behind its ladder, so that a large market order is filled. They
//! rest on a fixed grid of prices, and so change only when the price has moved far.

use protocol::{OrderKind, Price, Quantity, Side, TimeInForce};

use super::market::BotSymbol;
use super::state::{BotState, Intent, NewOrder, OwnOrder, Phase};

/// The distance between two deep orders, in gaps of the ladder.
const GAPS: u64 = 20;

/// The quantity of a deep order, in usual orders. No order of the ladder has a quarter of that.
const USUAL_ORDERS: u64 = 400;

/// The number of levels beyond the last one on which an order may stay.
const TAIL_LEVELS: u64 = 3;

/// Whether an order of the market maker is a deep one.
pub(super) fn is_deep(symbol: &BotSymbol, order: &NewOrder) -> bool {
    // The first test is cheaper, and decides for most orders.
    let share = Quantity(order.quantity.0 / (USUAL_ORDERS / 4));
    share >= symbol.order_quantity && share >= usual_quantity(symbol, order.price)
}

/// The minimum notional can raise the quantity of a usual order.
fn usual_quantity(symbol: &BotSymbol, price: Price) -> Quantity {
    symbol.fit(price, symbol.order_quantity).max(symbol.order_quantity)
}

/// The target for the deep orders of one side of one instrument.
pub(super) struct DeepLadder<'a> {
    pub(super) symbol: &'a BotSymbol,
    pub(super) instrument: usize,
    pub(super) side: Side,
    /// An order stays while its price is not better than this.
    pub(super) inner: Price,
    /// New orders are placed behind this price.
    pub(super) outer: Price,
    pub(super) levels: u64,
}

impl DeepLadder<'_> {
    /// Returns the cancel of an order that is too near, too far or half filled.
    pub(super) fn cancel(&self, state: &BotState) -> Option<Intent> {
        let farthest = self.price(self.levels + TAIL_LEVELS);
        let prices = self.inner.min(farthest)..=self.inner.max(farthest);
        let stays = |own: &OwnOrder| {
            prices.contains(&own.order.price) && own.filled.0 < own.order.quantity.0 / 2
        };
        let stale = self.own(state).find(|(_, own)| own.phase == Phase::Open && !stays(own));
        stale.map(|(number, _)| Intent::Cancel { number })
    }

    /// Returns the best order that is missing, if it can be placed.
    pub(super) fn missing(&self, state: &BotState) -> Option<NewOrder> {
        let is_free = |price: &Price| {
            self.own(state).all(|(_, own)| own.order.price.0.abs_diff(price.0) >= self.gap() / 2)
        };
        let price = (0..self.levels).map(|level| self.price(level)).find(is_free)?;
        let wanted = Quantity(usual_quantity(self.symbol, price).0.saturating_mul(USUAL_ORDERS));
        let new = NewOrder {
            instrument: self.instrument,
            side: self.side,
            kind: OrderKind::Limit,
            time_in_force: TimeInForce::Gtc,
            price,
            quantity: self.symbol.fit(price, wanted),
        };
        // The largest quantity may not allow a deep order.
        let is_good = is_deep(self.symbol, &new)
            && !state.crosses_own(self.instrument, self.side, price)
            && state.can_afford(&new);
        is_good.then_some(new)
    }

    fn own<'s>(&'s self, state: &'s BotState) -> impl Iterator<Item = (u64, &'s OwnOrder)> {
        state.own(self.instrument, self.side).filter(|(_, own)| is_deep(self.symbol, &own.order))
    }

    fn gap(&self) -> u64 {
        self.symbol.gap().0.saturating_mul(GAPS)
    }

    /// The price of a level; level 0 is the first price of the grid behind `outer`.
    fn price(&self, level: u64) -> Price {
        let first = match self.side {
            Side::Buy => self.outer.0 / self.gap(),
            Side::Sell => self.outer.0.div_ceil(self.gap()),
        };
        let first = Price(first.saturating_mul(self.gap()));
        self.symbol.away(self.side, first, Price(self.gap().saturating_mul(level)))
    }
}

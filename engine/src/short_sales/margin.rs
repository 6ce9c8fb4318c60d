//! An account's positions in stocks, and the initial margin (docs/internals/rules-short-sales.md §53).

use super::state::{AccountStock, Valuation};
use crate::engine::{CheckResult, Engine, require};
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::order_manager::ledger::Entry;
use protocol::command::OrderRequest;
use protocol::futures::mul_div;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::short_sales::{OrderGroup, StockMargin, StockPosition, own_price};
use protocol::*;

/// A new order, or the new form of an open one.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PlannedOrder {
    pub(crate) account: AccountId,
    pub(crate) side: Side,
    pub(crate) group: OrderGroup,
    /// Its [`own_price`].
    pub(crate) price: Price,
    pub(crate) quantity: Quantity,
    /// It trades now, and then is closed.
    pub(crate) is_immediate: bool,
    /// False for an order that has passed that check earlier.
    pub(crate) needs_margin: bool,
    /// The open order that does not count beside it; `NONE` for a new one.
    pub(crate) replaces: OrderIndex,
}

impl Engine {
    /// `position` is that of the order's stock, without the order.
    pub(super) fn check_initial_margin(
        &self,
        order: &PlannedOrder,
        mut position: StockPosition,
        market: &Market,
    ) -> CheckResult {
        if self.leaves_no_larger(order, &position) {
            return Ok(());
        }
        position.add_order(order.side, order.group, order.price, order.quantity);
        require(self.has_margin_for(order.account, &position, market), RejectReason::InitialMargin)
    }

    /// Whether the equity covers the initial margin, with this position in place of the stock's present one.
    pub(super) fn has_margin_for(
        &self,
        account: AccountId,
        position: &StockPosition,
        market: &Market,
    ) -> bool {
        let mut margin = self.margin_without(account, market.quote, market.id);
        margin.add(position);
        margin.equity() >= margin.initial_margin(&self.short_sales.rates)
    }

    pub(super) fn leaves_no_larger(&self, order: &PlannedOrder, position: &StockPosition) -> bool {
        let closable = position.closable(order.side);
        let others = self.quantity_beside(order, position);
        if self.rules < RULES_BROKER_MARGIN {
            return others.max(order.quantity.into()) <= closable;
        }
        // The account's other orders do not hold it up: §59 checks them when it fills.
        let may_reverse = order.is_immediate || order.group == OrderGroup::Market;
        let quantity_max = if may_reverse { closable + closable } else { closable };
        others + order.quantity.into() <= quantity_max
    }

    /// The quantity of the open orders that count together with this one. None do if it trades at once.
    pub(super) fn quantity_beside(&self, order: &PlannedOrder, position: &StockPosition) -> Amount {
        if order.is_immediate {
            return Amount::ZERO;
        }
        position.open_orders(order.side, order.group).quantity
    }

    /// The margin of an account that may sell short, with a new order on a stock.
    pub fn margin_with_order(&self, request: &OrderRequest) -> Option<StockMargin> {
        let market = self.venue.market(request.instrument).filter(|market| market.is_stock)?;
        let quantity = match request.quantity_unit {
            QuantityUnit::Base => request.quantity,
            QuantityUnit::Quote => self.fit(request, market).ok()?.0.quantity,
        };
        let price = own_price(request.kind, request.price, request.stop_price);
        let mut position = self.stock_position(request.account, market, OrderIndex::NONE);
        position.add_order(request.side, self.order_group(request.kind), price, quantity);
        let mut margin = self.margin_without(request.account, market.quote, market.id);
        margin.add(&position);
        Some(margin)
    }

    /// The margin of an account that may sell short, in one currency.
    pub fn stock_margin(&self, account: AccountId, currency: AssetId) -> StockMargin {
        self.margin_without(account, currency, InstrumentId::NONE)
    }

    fn margin_without(
        &self,
        account: AccountId,
        currency: AssetId,
        left_out: InstrumentId,
    ) -> StockMargin {
        let mut margin = StockMargin::new(self.ledger.entry_or_empty(account, currency).net());
        let mut net_value = Amount::ZERO;
        for stock in self.short_sales.stocks_of(account) {
            let market = self.venue.market(stock.instrument).expect("the stock exists");
            if market.quote == currency && market.id != left_out {
                let Valuation { value, exposure, .. } = self.valuation(stock, market);
                net_value += value;
                margin.long_value += value.max(Amount::ZERO);
                margin.exposure += exposure;
            }
        }
        margin.short_value = margin.long_value - net_value;
        margin
    }

    #[inline(always)]
    pub(super) fn valuation(&self, stock: &AccountStock, market: &Market) -> Valuation {
        let price = market.last_price().unwrap_or_default();
        let quantity = self.ledger.entry(stock.shares).net();
        let open = stock.owner.map_or([Amount::ZERO; 2], |owner| self.orders.owned(owner).open);
        let open_quantity = open[0] + open[1];
        if let Some(cached) = stock.cached.get()
            && cached.price == price
            && cached.quantity == quantity
            && cached.open_quantity == open_quantity
        {
            return cached;
        }
        let position = self.position_of(stock, market, OrderIndex::NONE);
        let value = position.value();
        let valuation =
            Valuation { price, quantity, open_quantity, value, exposure: position.exposure() };
        stock.cached.set(Some(valuation));
        valuation
    }

    pub(super) fn stock_position(
        &self,
        account: AccountId,
        market: &Market,
        left_out: OrderIndex,
    ) -> StockPosition {
        match self.account_stock(account, market) {
            Some(stock) => self.position_of(&stock, market, left_out),
            None => StockPosition::new(Amount::ZERO, market.last_price().unwrap_or_default()),
        }
    }

    #[inline(never)]
    fn position_of(
        &self,
        stock: &AccountStock,
        market: &Market,
        left_out: OrderIndex,
    ) -> StockPosition {
        let price = market.last_price().unwrap_or_default();
        let mut position = StockPosition::new(self.ledger.entry(stock.shares).net(), price);
        let Some(owner) = stock.owner else { return position };
        if let Some(counted) = self.short_sales.counted.get(&owner) {
            counted.fill_in(&mut position, left_out);
        } else if self.rules < RULES_BROKER_MARGIN {
            let others = self.orders.iter_of_owner(owner).filter(|index| *index != left_out);
            for order in others.filter_map(|index| self.counted_order(index)) {
                position.add_order(order.side, order.group, order.price, order.remaining);
            }
        }
        position
    }

    /// What may leave the free balance of an account that may sell short.
    #[cold]
    pub(crate) fn withdrawable_beside_loans(&self, entry: &Entry) -> Amount {
        let Entry { account, asset, balance, borrowed } = *entry;
        let own = (balance.free - borrowed).max(Amount::ZERO);
        let stock = self.stock_of(asset);
        let currency = stock.map_or(asset, |market| market.quote);
        if !self.has_loan_in(account, currency) {
            return own;
        }
        let excess = self.stock_margin(account, currency).excess(&self.short_sales.rates);
        let Some(market) = stock else { return own.min(excess) };
        let Some(price) = market.last_price() else { return own };
        own.min(Amount(mul_div(excess.0, SCALE.into(), price.0.into())))
    }

    /// Whether the account owes this currency, or shares that are quoted in it.
    fn has_loan_in(&self, account: AccountId, currency: AssetId) -> bool {
        let is_owed = |stock: &AccountStock| {
            let market = self.venue.market(stock.instrument).expect("the stock exists");
            market.quote == currency && !self.ledger.entry(stock.shares).borrowed.is_zero()
        };
        !self.ledger.entry_or_empty(account, currency).borrowed.is_zero()
            || self.short_sales.stocks_of(account).iter().any(is_owed)
    }
}

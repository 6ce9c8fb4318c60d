//! The check of an order's funds (docs/internals/rules.md §3.15).

use crate::engine::{Engine, RULES_VALUE, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{FittedQuantity, Remaining};
use crate::matching::slab::{Order, cost, with_commission};
use crate::order_manager::draft::Draft;
use crate::short_sales::margin::PlannedOrder;
use protocol::command::*;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::short_sales::{OrderGroup, own_price};
use protocol::*;

/// The values computed while checking an order's funds.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Funds {
    /// The amount that the order will hold.
    pub(crate) hold: Amount,
    /// The base quantity of an order by quote quantity.
    pub(crate) fitted: FittedQuantity,
    /// What the account borrows before the order is accepted.
    pub(crate) loan: Amount,
}

impl Engine {
    /// Returns the funds that an order needs (§3.15). Not for market orders outside an auction.
    #[inline(always)]
    pub(crate) fn need_of(&self, draft: &Draft<'_>) -> Amount {
        let OrderRequest { kind, side, quantity, .. } = *draft.request;
        if kind.is_limit() || kind == OrderKind::Market || side == Side::Sell {
            with_commission(cost(side, draft.price, quantity), draft.reserved_rate)
        } else {
            Amount::ZERO
        }
    }

    /// Checks the account's free balance (§3.15).
    #[inline(always)]
    pub(crate) fn check_funds(
        &self,
        draft: &Draft<'_>,
        owner: Option<u32>,
        market: &Market,
    ) -> Result<Funds, RejectReason> {
        if self.may_sell_short(draft.request.account) {
            return self.check_funds_with_loan(&{ *draft }, market);
        }
        self.check_own_funds(draft, owner, market)
    }

    /// Like `check_funds`, for an account that may not sell short.
    #[inline(always)]
    pub(crate) fn check_own_funds(
        &self,
        draft: &Draft<'_>,
        owner: Option<u32>,
        market: &Market,
    ) -> Result<Funds, RejectReason> {
        let new = draft.request;
        let row = match owner {
            Some(owner) => Some(self.orders.owned(owner).paying(new.side)),
            None => self.ledger.find(new.account, market.paying_asset(new.side)),
        };
        let free = match row {
            Some(row) => self.ledger.entry(row).balance.free,
            None => Amount::ZERO,
        };
        assert!(free >= Amount::ZERO, "an account owes");
        self.check_balance(draft, market, free)
    }

    #[inline(always)]
    fn check_balance(
        &self,
        draft: &Draft<'_>,
        market: &Market,
        free: Amount,
    ) -> Result<Funds, RejectReason> {
        let new = draft.request;
        if new.kind == OrderKind::Market && !draft.is_market_in_auction(market.rules.status) {
            let fitted = self.check_market_funds(new, draft.reserved_rate, market, free)?;
            return Ok(Funds { hold: Amount::ZERO, fitted, loan: Amount::ZERO });
        }
        let needed = self.need_of(draft);
        require(free >= needed, RejectReason::InsufficientBalance)?;
        // The order holds exactly the funds that it needs.
        Ok(Funds { hold: needed, fitted: FittedQuantity::NONE, loan: Amount::ZERO })
    }

    #[cold]
    fn check_market_funds(
        &self,
        new: &OrderRequest,
        reserved_rate: Option<u32>,
        market: &Market,
        free: Amount,
    ) -> Result<FittedQuantity, RejectReason> {
        let quantity = Amount::from(new.quantity);
        let plan = || self.plan(new, Remaining::of_request(new, market));
        if new.quantity_unit == QuantityUnit::Base {
            let best = market.best_price(new.side.opposite());
            self.check_value(best.into_iter(), new.quantity, Quantity::ZERO)?;
        }
        let checked = match (new.quantity_unit, new.side) {
            (QuantityUnit::Base, Side::Sell) => {
                require(free >= quantity, RejectReason::InsufficientBalance)
            }
            (QuantityUnit::Base, Side::Buy) => {
                let pays = with_commission(plan().pays, reserved_rate);
                require(free >= pays, RejectReason::InsufficientBalance)
            }
            (QuantityUnit::Quote, side) if self.rules >= RULES_VALUE => {
                let affords =
                    side == Side::Sell || free >= with_commission(quantity, reserved_rate);
                require(affords, RejectReason::InsufficientBalance)?;
                let (fitted, sold) = self.fit(new, market)?;
                let has = side == Side::Buy || free >= sold;
                return require(has, RejectReason::InsufficientBalance).map(|()| fitted);
            }
            (QuantityUnit::Quote, side) => {
                let affords = side == Side::Sell || free >= quantity;
                require(affords, RejectReason::InsufficientBalance)?;
                let plan = plan();
                require(!plan.not_one_step, RejectReason::LotSize)?;
                let has = side == Side::Buy || free >= plan.sells;
                require(has, RejectReason::InsufficientBalance)
            }
        };
        checked.map(|()| FittedQuantity::NONE)
    }

    /// Like `check_funds`, for an account that may sell short.
    #[cold]
    #[inline(never)]
    fn check_funds_with_loan(
        &self,
        draft: &Draft<'_>,
        market: &Market,
    ) -> Result<Funds, RejectReason> {
        let new = draft.request;
        let mut funds = self.check_balance(draft, market, Amount::MAX)?;
        let is_immediate =
            new.kind == OrderKind::Market && !draft.is_market_in_auction(market.rules.status);
        let is_by_quote = new.quantity_unit == QuantityUnit::Quote;
        let quantity = if is_by_quote { funds.fitted.quantity } else { new.quantity };
        let needed = match new.side {
            _ if !is_immediate => funds.hold,
            Side::Sell if is_by_quote => self.fit(new, market)?.1,
            Side::Sell => quantity.into(),
            Side::Buy if is_by_quote => with_commission(new.quantity.into(), draft.reserved_rate),
            Side::Buy => {
                let plan = self.plan(new, Remaining::of_request(new, market));
                with_commission(plan.pays, draft.reserved_rate)
            }
        };
        let cannot_rest = matches!(new.time_in_force, TimeInForce::Ioc | TimeInForce::Fok);
        let order = PlannedOrder {
            account: new.account,
            side: new.side,
            group: if draft.is_paired { OrderGroup::Other } else { self.order_group(new.kind) },
            price: own_price(new.kind, draft.price, new.stop_price),
            quantity,
            is_immediate: is_immediate || (new.kind == OrderKind::Limit && cannot_rest),
            needs_margin: !draft.is_restored,
            replaces: OrderIndex::NONE,
        };
        funds.loan = self.check_loan(&order, needed, market)?;
        Ok(funds)
    }

    /// Makes sure that a triggered order finds `needed` in its free balance. Returns false if it cannot.
    pub(crate) fn fund_triggered_order(
        &mut self,
        index: OrderIndex,
        needed: Amount,
        out: &mut EventBuffer,
    ) -> bool {
        let Order { account, instrument, side, kind, price, remaining, paying, .. } =
            *self.orders.get(index);
        if !self.may_sell_short(account) {
            return needed <= self.ledger.entry(paying).balance.free;
        }
        let order = PlannedOrder {
            account,
            side,
            group: OrderGroup::Other,
            price,
            quantity: remaining,
            is_immediate: !kind.is_limit() || self.rules >= RULES_BROKER_MARGIN,
            needs_margin: false,
            replaces: index,
        };
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        let Ok(loan) = self.check_loan(&order, needed, market) else { return false };
        self.lend_for_order(account, instrument, side, loan, out);
        true
    }
}

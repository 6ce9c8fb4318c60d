//! Buy-ins: the market orders with which the exchange closes a short position (docs/internals/rules-short-sales.md §55).

use crate::engine::{EVENTS_PER_COMMAND_MAX, Engine};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use crate::matching::plan::Remaining;
use crate::matching::slab::with_commission;
use crate::order_manager::draft::Draft;
use crate::order_manager::ledger::{Entry, Row};
use crate::order_manager::orders::Owner;
use alloc::format;
use alloc::vec::Vec;
use protocol::command::*;
use protocol::mirror::UpdateMirror;
use protocol::short_sales::{BUY_IN_PREFIX, BuyInCause, BuyInEnded, BuyInSet, RecallShares};
use protocol::synthetic::PlayTrades;
use protocol::trading_day::{LiftHalt, SetPhase};
use protocol::*;

impl Engine {
    /// Runs after the consequences of a command that is no order. `before` is the buffer's count at its start.
    #[inline(never)]
    pub(crate) fn enforce_margins(&mut self, kind: u16, before: u32, out: &mut EventBuffer) {
        if self.short_sales.loans.is_empty() {
            self.short_sales.due_for_check.clear();
            return;
        }
        self.check_maintenance_margins(out);
        self.repay_loans(out);
        // A recorded market may have no tick for hours, so a buy-in must not miss the prices of its source.
        let tries_buy_ins = matches!(
            kind,
            Tick::KIND
                | PlayTrades::KIND
                | UpdateMirror::KIND
                | RecallShares::KIND
                | SetPhase::KIND
                | LiftHalt::KIND
                | SetInstrumentStatus::KIND
        );
        if !tries_buy_ins || self.venue.is_killed {
            return;
        }
        for key in Vec::from_iter(self.short_sales.buy_ins.keys().copied()) {
            if out.count().wrapping_sub(before) > EVENTS_PER_COMMAND_MAX {
                break;
            }
            // An earlier buy-in can have triggered a stop that has completed this one.
            let Some(buy_in) = self.short_sales.buy_ins.get(&key).copied() else { continue };
            if self.orders.find(buy_in.order).is_none() && self.place_buy_in(buy_in, out).is_some()
            {
                self.run_consequences(before, out);
            }
        }
    }

    /// Demands that the account is short at most `short_max`, unless it is already or has to buy in as much.
    pub(super) fn demand_buy_in(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        short_max: Amount,
        cause: BuyInCause,
        out: &mut EventBuffer,
    ) {
        let shares = self.venue.market_mut(instrument).base;
        let earlier = self.short_sales.buy_ins.get(&(account, shares));
        let is_demanded = earlier.is_some_and(|earlier| earlier.short_max <= short_max);
        if is_demanded || self.short_quantity(account, shares) <= short_max {
            return;
        }
        let order = earlier.map_or(OrderId::NONE, |earlier| earlier.order);
        let buy_in = BuyInSet { account, instrument, cause, short_max, order };
        self.short_sales.buy_ins.insert((account, shares), buy_in);
        out.emit(buy_in);
    }

    /// Returns `None` if the stock takes no market order now, or has nothing to buy.
    fn place_buy_in(&mut self, mut buy_in: BuyInSet, out: &mut EventBuffer) -> Option<()> {
        let BuyInSet { account, instrument, .. } = buy_in;
        let market = self.venue.market(instrument).expect("the stock exists");
        if !market.rules.status.accepts_orders() {
            return None;
        }
        let owner = self.orders.find_owner(Owner { account, instrument });
        let request = self.buy_in_request(&buy_in, owner, market);
        let mut draft = Draft::new(&request, OrderTerms::NONE);
        draft.reserved_rate = self.rate_to_reserve(&request, market);
        let needed = if market.rules.status.is_auction() {
            self.limit_market_price(&mut draft, market).ok()?;
            self.need_of(&draft)
        } else {
            let plan = self.plan(&request, Remaining::Base { remaining: request.quantity });
            with_commission(plan.pays, draft.reserved_rate)
        };
        let loan = (needed - self.ledger.balance(account, market.quote).free).max(Amount::ZERO);
        if needed.is_zero() || !self.can_issue(market.quote, loan) {
            return None;
        }
        buy_in.order = self.last_order.next();
        self.short_sales.buy_ins.insert((account, market.base), buy_in);
        out.emit(buy_in);
        self.lend_for_order(account, instrument, Side::Buy, loan, out);
        self.short_sales.forget_valuation(account, instrument);
        let index = self.accept(&draft, owner, OrderListId::NONE, out);
        self.hold_and_begin(index, out);
        Some(())
    }

    fn buy_in_request(
        &self,
        buy_in: &BuyInSet,
        owner: Option<u32>,
        market: &Market,
    ) -> OrderRequest {
        let BuyInSet { account, instrument, short_max, .. } = *buy_in;
        let lacking = self.short_quantity(account, market.base) - short_max;
        assert!(lacking > Amount::ZERO, "{buy_in:?} is complete");
        let whole_lots = lacking.0.unsigned_abs().next_multiple_of(market.rules.lots.unit().into());
        let mut names = (self.last_order.next().0..).map(|number| {
            Text::new(&format!("{BUY_IN_PREFIX}{number}")).expect("it has at most 27 bytes")
        });
        // The account can have given an open order such a name.
        let is_free = |name: &ClientOrderId| {
            owner.is_none_or(|owner| self.orders.find_by_client_id(owner, name).is_none())
        };
        OrderRequest {
            account,
            instrument,
            side: Side::Buy,
            kind: OrderKind::Market,
            quantity: Quantity(whole_lots.min(Quantity::MAX.0.into()) as u64),
            client_order_id: names.find(is_free).expect("an account has fewer orders than names"),
            ..OrderRequest::EMPTY
        }
    }

    pub(super) fn end_completed_buy_in(&mut self, row: Row, out: &mut EventBuffer) {
        let Entry { account, asset, .. } = *self.ledger.entry(row);
        let Some(buy_in) = self.short_sales.buy_ins.get(&(account, asset)).copied() else { return };
        if self.short_quantity(account, asset) > buy_in.short_max {
            return;
        }
        self.short_sales.buy_ins.remove(&(account, asset));
        if let Some(index) = self.orders.find(buy_in.order) {
            self.expire(index, CloseReason::Exchange, out);
        }
        out.emit(BuyInEnded { account, instrument: buy_in.instrument });
    }

    /// Expires an owner's orders of one side or of both, by id, except a buy-in.
    pub(super) fn expire_own_orders(
        &mut self,
        owner: Option<u32>,
        side: Option<Side>,
        reason: CloseReason,
        out: &mut EventBuffer,
    ) {
        let Some(owner) = owner else { return };
        let Entry { account, asset, .. } = *self.ledger.entry(self.orders.owned(owner).base);
        let buy_in = self.short_sales.buy_ins.get(&(account, asset)).map(|buy_in| buy_in.order);
        let mut expiring = Vec::new();
        for index in self.orders.iter_of_owner(owner) {
            let order = self.orders.get(index);
            if side.is_none_or(|side| side == order.side) && Some(order.id) != buy_in {
                expiring.push(order.id);
            }
        }
        for order in expiring {
            // It may have closed with another order of its list.
            if let Some(index) = self.orders.find(order) {
                self.expire(index, reason, out);
            }
        }
    }

    /// The shares that the account has borrowed and sold; 0 if it is not short.
    pub(super) fn short_quantity(&self, account: AccountId, shares: AssetId) -> Amount {
        (-self.ledger.entry_or_empty(account, shares).net()).max(Amount::ZERO)
    }
}

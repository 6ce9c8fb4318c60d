//! Buy-ins: the market orders with which the exchange closes a short position (docs/internals/rules-short-sales.md §55).

use crate::engine::{EVENTS_PER_COMMAND_MAX, Engine};
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::ledger::{Entry, Row};
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use protocol::command::*;
use protocol::mirror::UpdateMirror;
use protocol::rules::{RULES_BROKER_MARGIN, RULES_LIMIT_COVERS};
use protocol::short_sales::{BUY_IN_PREFIX, BuyInCause, BuyInEnded, BuyInSet, RecallShares};
use protocol::synthetic::PlayTrades;
use protocol::trading_day::{LiftHalt, SetPhase};
use protocol::*;

impl Engine {
    /// Runs after the consequences of a command that is no order. `before` is the buffer's count at its start.
    #[inline(never)]
    pub(crate) fn enforce_margins(&mut self, kind: u16, before: u32, out: &mut EventBuffer) {
        if self.short_sales.loans.is_empty() && self.short_sales.calls.is_empty() {
            self.short_sales.due_for_check.clear();
            return;
        }
        self.check_maintenance_margins(out);
        self.repay_loans(out);
        // A recorded market may have no tick for hours, so a buy-in must not miss the prices of its source.
        let may_trade = matches!(
            kind,
            Tick::KIND
                | PlayTrades::KIND
                | UpdateMirror::KIND
                | RecallShares::KIND
                | SetPhase::KIND
                | LiftHalt::KIND
                | SetInstrumentStatus::KIND
        );
        if may_trade && !self.venue.is_killed {
            self.place_buy_ins(before, out);
            self.close_called_positions(before, out);
        }
        self.end_met_calls(out);
    }

    fn place_buy_ins(&mut self, before: u32, out: &mut EventBuffer) {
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
    pub(super) fn place_buy_in(
        &mut self,
        mut buy_in: BuyInSet,
        out: &mut EventBuffer,
    ) -> Option<()> {
        let BuyInSet { account, instrument, short_max, .. } = buy_in;
        let market = self.venue.market(instrument).expect("the stock exists");
        let lacking = self.short_quantity(account, market.base) - short_max;
        assert!(lacking > Amount::ZERO, "{buy_in:?} is complete");
        let quantity = market.whole_lots_for(lacking);
        let request = self.forced_order(account, instrument, Side::Buy, quantity, BUY_IN_PREFIX);
        let (draft, loan) = self.check_forced_order(&request)?;
        buy_in.order = self.last_order.next();
        self.short_sales.buy_ins.insert((account, market.base), buy_in);
        out.emit(buy_in);
        self.place_forced_order(&draft, loan, out);
        Some(())
    }

    /// Must precede an uncross. A buy-in and its account's own market buys would all fill, and open a long position.
    pub(crate) fn reduce_buy_ins(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        if self.rules >= RULES_BROKER_MARGIN {
            self.take_covers_from_buy_ins(instrument, &BTreeSet::new(), out);
        }
    }

    /// The same for the limit buys that would get a fill. Returns whether it has changed a buy-in, after which further
    /// orders may get one.
    pub(crate) fn reduce_buy_ins_by_limit_buys(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) -> bool {
        let mut pending = self.short_sales.buy_ins.values();
        if self.rules < RULES_LIMIT_COVERS || !pending.any(|buy_in| buy_in.instrument == instrument)
        {
            return false;
        }
        let before = out.count();
        let filled = BTreeSet::from_iter(self.buyers_in_uncross(instrument));
        self.take_covers_from_buy_ins(instrument, &filled, out);
        out.count() != before
    }

    /// Takes from each buy-in its account's collected market buys, and its limit buys that are among `filled`.
    ///
    /// A partly filled order counts whole, because it gets the shares that the buy-in gives up.
    fn take_covers_from_buy_ins(
        &mut self,
        instrument: InstrumentId,
        filled: &BTreeSet<OrderIndex>,
        out: &mut EventBuffer,
    ) {
        let pending = self.short_sales.buy_ins.iter();
        let of_stock = pending.filter(|(_, buy_in)| buy_in.instrument == instrument);
        for ((account, shares), buy_in) in Vec::from_iter(of_stock.map(|(key, set)| (*key, *set))) {
            let Some(index) = self.orders.find(buy_in.order) else { continue };
            let mut own_buys = Amount::ZERO;
            for other in self.orders.iter_of_owner(self.orders.get(index).owner) {
                let Order { side, phase, remaining, .. } = *self.orders.get(other);
                let will_trade = phase == Phase::Collected || filled.contains(&other);
                if other != index && side == Side::Buy && will_trade {
                    own_buys += remaining.into();
                }
            }
            if !own_buys.is_zero() {
                let room = self.short_quantity(account, shares) - buy_in.short_max - own_buys;
                self.limit_order_to(index, room.max(Amount::ZERO), CloseReason::Exchange, out);
            }
        }
    }

    pub(super) fn end_completed_buy_in(&mut self, row: Row, out: &mut EventBuffer) {
        let Entry { account, asset, .. } = *self.ledger.entry(row);
        let Some(buy_in) = self.short_sales.buy_ins.get(&(account, asset)) else { return };
        if self.short_quantity(account, asset) <= buy_in.short_max {
            self.end_buy_in(account, asset, out);
        }
    }

    pub(super) fn end_buy_in(
        &mut self,
        account: AccountId,
        shares: AssetId,
        out: &mut EventBuffer,
    ) {
        let buy_in = self.short_sales.buy_ins.remove(&(account, shares)).expect("it is pending");
        if let Some(index) = self.orders.find(buy_in.order) {
            self.expire(index, CloseReason::Exchange, out);
        }
        out.emit(BuyInEnded { account, instrument: buy_in.instrument });
    }

    /// The shares that the account has borrowed and sold; 0 if it is not short.
    pub(crate) fn short_quantity(&self, account: AccountId, shares: AssetId) -> Amount {
        self.closable(account, shares, Side::Buy)
    }
}

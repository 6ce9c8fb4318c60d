//! Self-trade prevention between orders of one account or trade group (docs/internals/rules.md §6).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::book::Level;
use crate::matching::matcher::Match;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{Remaining, Taker};
use crate::matching::settle::Party;
use crate::matching::slab::Order;
use protocol::command::*;
use protocol::event::*;
use protocol::*;

impl Engine {
    #[inline]
    pub(crate) fn prevents(&self, mode: StpMode, taker: AccountId, maker: AccountId) -> bool {
        let group = |account: AccountId| self.venue.accounts[account.0 as usize].trade_group;
        mode != StpMode::None
            && (taker == maker || (group(maker) != 0 && group(taker) == group(maker)))
    }

    /// Returns the mode that applies to a self-trade. TRANSFER applies only if both orders use it and belong to
    /// different accounts.
    pub(crate) fn effective_mode(
        &self,
        mode: StpMode,
        taker: AccountId,
        maker: OrderIndex,
    ) -> StpMode {
        let transfers = || {
            let is_other = self.orders.get(maker).account != taker;
            is_other && self.orders.cold(maker).stp_mode == StpMode::Transfer
        };
        match mode {
            StpMode::Transfer if !transfers() => StpMode::Decrement,
            mode => mode,
        }
    }

    /// Self-trade prevention (§6). Returns whether the taker is still open.
    #[cold]
    pub(crate) fn prevent(
        &mut self,
        meeting: Match,
        unfilled: &mut Remaining,
        out: &mut EventBuffer,
    ) -> bool {
        let Match { taker: Taker { index: taker, stp_mode, .. }, maker, instrument, price } =
            meeting;
        let mode = self.effective_mode(stp_mode, self.orders.get(taker).account, maker);
        let wanted = unfilled.at(price);
        let remaining = self.orders.get(maker).remaining;
        let (maker_prevented, taker_prevented) = match mode {
            StpMode::ExpireTaker => (Quantity::ZERO, wanted),
            StpMode::ExpireMaker => (remaining, Quantity::ZERO),
            StpMode::ExpireBoth => (remaining, wanted),
            StpMode::Decrement | StpMode::Transfer => {
                (wanted.min(remaining), wanted.min(remaining))
            }
            StpMode::None => panic!("mode {mode} prevents nothing"),
        };
        let is_nothing = maker_prevented.is_zero() && taker_prevented.is_zero();
        assert!(!is_nothing, "{mode} prevents nothing, for ever");
        if mode == StpMode::Transfer {
            self.expire_other_of_pair(maker, out);
        }
        self.emit_prevented(meeting, mode, maker_prevented, taker_prevented, out);
        let mut held = self.orders.held(taker);
        if mode == StpMode::Transfer {
            self.transfer_prevented(meeting, maker_prevented, out);
            held = self.orders.held(taker);
        } else {
            if !maker_prevented.is_zero() {
                self.prevent_maker(maker, maker_prevented, out);
            }
            self.orders.prevent(taker, taker_prevented);
        }
        unfilled.take(taker_prevented.min(wanted), notional(price, taker_prevented));
        let maker_side = self.orders.get(taker).side.opposite();
        let is_over = match mode {
            StpMode::ExpireMaker => false,
            StpMode::Decrement | StpMode::Transfer => {
                unfilled.is_complete(self.next_price(instrument, maker_side))
            }
            _ => true,
        };
        if is_over {
            self.close_prevented(taker, held, out);
        } else if self.update_hold(taker, held) {
            self.emit_paying_balance(taker, out);
        }
        !is_over
    }

    fn prevent_maker(&mut self, maker: OrderIndex, prevented: Quantity, out: &mut EventBuffer) {
        let held = self.orders.held(maker);
        let level = self.prevent_resting(maker, prevented);
        self.finish_prevented_maker(maker, held, level, out);
    }

    /// Subtracts the prevented quantity from a resting order and caps its visible part at what remains.
    fn prevent_resting(&mut self, maker: OrderIndex, prevented: Quantity) -> Level {
        let shown = self.orders.shown(maker);
        self.orders.prevent(maker, prevented);
        let left = shown.min(self.orders.get(maker).remaining);
        if let Some(extra) = self.orders.extra_mut(maker) {
            extra.shown = left;
        }
        let order = self.orders.get(maker);
        let book = &mut self.venue.market_mut(order.instrument).book;
        book.reduce(order, Quantity(shown.0 - left.0))
    }

    /// Closes the maker if nothing remains. Otherwise updates its hold and emits its level.
    fn finish_prevented_maker(
        &mut self,
        maker: OrderIndex,
        held: Amount,
        level: Level,
        out: &mut EventBuffer,
    ) {
        let Order { instrument, side, remaining, .. } = *self.orders.get(maker);
        if remaining.is_zero() {
            self.close_prevented(maker, held, out);
            return;
        }
        if self.update_hold(maker, held) {
            self.emit_paying_balance(maker, out);
        }
        out.emit(self.venue.market_mut(instrument).book_changed(side, level));
    }

    /// TRANSFER mode: settles the prevented quantity between the accounts anyway, without commission.
    fn transfer_prevented(&mut self, meeting: Match, quantity: Quantity, out: &mut EventBuffer) {
        let Match { taker: Taker { index: taker, .. }, maker, price, .. } = meeting;
        let parties = [maker, taker].map(|index| {
            let held = self.orders.held(index);
            Party { index, held, commission: Amount::ZERO }
        });
        let level = self.prevent_resting(maker, quantity);
        self.orders.prevent(taker, quantity);
        let Order { side, instrument, account, .. } = *self.orders.get(taker);
        assert!(self.orders.get(maker).account != account, "account {account} transfers to itself");
        self.settle(parties, side, instrument, (quantity, notional(price, quantity)));
        self.emit_trade_balances(maker, taker, out);
        let held = self.orders.held(maker);
        self.finish_prevented_maker(maker, held, level, out);
    }

    fn close_prevented(&mut self, index: OrderIndex, held: Amount, out: &mut EventBuffer) {
        let (status, reason) = (OrderStatus::ExpiredInMatch, CloseReason::SelfTrade);
        self.close(index, held, status, reason, ClientOrderId::EMPTY, out);
    }

    fn emit_prevented(
        &mut self,
        meeting: Match,
        mode: StpMode,
        maker_prevented: Quantity,
        taker_prevented: Quantity,
        out: &mut EventBuffer,
    ) {
        let Match { taker: Taker { index: taker, .. }, maker, instrument, price } = meeting;
        let total = |index, more: Quantity| Quantity(self.orders.cold(index).prevented.0 + more.0);
        let maker_prevented_total = total(maker, maker_prevented);
        let taker_prevented_total = total(taker, taker_prevented);
        let (taker, maker) = (self.orders.get(taker), self.orders.get(maker));
        let trade_group = self.venue.accounts[maker.account.0 as usize].trade_group;
        let market = self.venue.market_mut(instrument);
        let prevented_match = market.counters.next_prevented;
        market.counters.next_prevented.0 += 1;
        out.emit(MatchPrevented {
            instrument,
            prevented_match,
            mode,
            price,
            maker_order: maker.id,
            taker_order: taker.id,
            maker_account: maker.account,
            taker_account: taker.account,
            trade_group,
            taker_execution: market.next_execution(),
            maker_execution: market.next_execution(),
            maker_prevented,
            taker_prevented,
            maker_prevented_total,
            taker_prevented_total,
        });
    }
}

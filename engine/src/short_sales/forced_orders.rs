//! Forced orders after a recall or a margin call. The exchange places market orders for the account, and
//! cancels the account's own orders (docs/internals/rules-short-sales.md §55 and §57).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::Remaining;
use crate::matching::slab::{Order, Phase, with_commission};
use crate::order_manager::draft::Draft;
use crate::order_manager::ledger::Entry;
use crate::order_manager::orders::Owner;
use alloc::format;
use alloc::vec::Vec;
use protocol::command::*;
use protocol::rules::{RULES_BROKER_MARGIN, RULES_TRIGGERED_STOPS_STAY};
use protocol::short_sales::{OrderGroup, StockPosition};
use protocol::*;

/// The order in which exits are kept. Stops protect the position, and a triggered one is already closing it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    TriggeredStop,
    Stop,
    Other,
}

impl Engine {
    /// The exchange's next market order. Its client order id is the prefix and a number.
    pub(super) fn forced_order(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        side: Side,
        quantity: Amount,
        prefix: &str,
    ) -> OrderRequest {
        let owner = self.orders.find_owner(Owner { account, instrument });
        let mut names = (self.last_order.next().0..).map(|number| {
            Text::new(&format!("{prefix}{number}")).expect("it has at most 29 bytes")
        });
        // The account can have given an open order such a name.
        let is_free = |name: &ClientOrderId| {
            owner.is_none_or(|owner| self.orders.find_by_client_id(owner, name).is_none())
        };
        OrderRequest {
            account,
            instrument,
            side,
            kind: OrderKind::Market,
            quantity: Quantity(quantity.min(Quantity::MAX.into()).0 as u64),
            client_order_id: names.find(is_free).expect("an account has fewer orders than names"),
            ..OrderRequest::EMPTY
        }
    }

    /// Returns the order with the loan that it needs. `None` if the stock takes no market order now, or it would trade
    /// nothing.
    pub(super) fn check_forced_order<'a>(
        &self,
        request: &'a OrderRequest,
    ) -> Option<(Draft<'a>, Amount)> {
        let market = self.venue.market(request.instrument).expect("the stock exists");
        if !market.rules.status.accepts_orders() || request.quantity.is_zero() {
            return None;
        }
        let mut draft = Draft::new(request, OrderTerms::NONE);
        draft.reserved_rate = self.rate_to_reserve(request, market);
        let needed = if market.rules.status.is_auction() {
            self.limit_market_price(&mut draft, market).ok()?;
            self.need_of(&draft)
        } else {
            let plan = self.plan(request, Remaining::Base { remaining: request.quantity });
            match request.side {
                Side::Buy => with_commission(plan.pays, draft.reserved_rate),
                Side::Sell if plan.sells.is_zero() => Amount::ZERO,
                Side::Sell => request.quantity.into(),
            }
        };
        let asset = market.paying_asset(request.side);
        let loan = (needed - self.ledger.balance(request.account, asset).free).max(Amount::ZERO);
        (!needed.is_zero() && self.can_issue(asset, loan)).then_some((draft, loan))
    }

    pub(super) fn place_forced_order(
        &mut self,
        draft: &Draft<'_>,
        loan: Amount,
        out: &mut EventBuffer,
    ) {
        let OrderRequest { account, instrument, side, .. } = *draft.request;
        self.lend_for_order(account, instrument, side, loan, out);
        self.short_sales.forget_valuation(account, instrument);
        let owner = self.orders.find_owner(Owner { account, instrument });
        let index = self.accept(draft, owner, OrderListId::NONE, out);
        self.hold_and_begin(index, out);
    }

    /// Takes from an owner's affected orders all that does not reduce its position, of which `taken` shares are
    /// closed otherwise. Older rules take everything. A buy-in stays.
    pub(super) fn withdraw_orders(
        &mut self,
        owner: Option<u32>,
        is_affected: impl Fn(Side, OrderGroup) -> bool,
        taken: Amount,
        reason: CloseReason,
        out: &mut EventBuffer,
    ) {
        let Some(owner) = owner else { return };
        let Entry { account, asset, .. } = *self.ledger.entry(self.orders.owned(owner).base);
        let buy_in = self.short_sales.buy_ins.get(&(account, asset)).map(|buy_in| buy_in.order);
        let mut affected = Vec::new();
        for index in self.orders.iter_of_owner(owner) {
            let order = self.orders.get(index);
            if is_affected(order.side, self.group_of(index)) && Some(order.id) != buy_in {
                affected.push(*order);
            }
        }
        if self.rules >= RULES_BROKER_MARGIN {
            affected.sort_by_key(|order| self.precedence_of(order));
        }
        let mut kept = [[taken; OrderGroup::COUNT]; 2];
        for Order { id, .. } in affected {
            // It may have closed with another order of its list.
            let Some(index) = self.orders.find(id) else { continue };
            if self.rules < RULES_BROKER_MARGIN {
                self.expire(index, reason, out);
            } else if let Some(order) = self.counted_order(index) {
                let kept = &mut kept[order.side as usize][order.group as usize];
                let room = self.closable(account, asset, order.side) - *kept;
                *kept += self.limit_order_to(index, room.max(Amount::ZERO), reason, out);
            }
        }
    }

    fn precedence_of(&self, order: &Order) -> Precedence {
        if OrderGroup::of(order.kind) != OrderGroup::Stop {
            Precedence::Other
        } else if order.phase == Phase::Resting && self.rules >= RULES_TRIGGERED_STOPS_STAY {
            Precedence::TriggeredStop
        } else {
            Precedence::Stop
        }
    }

    /// Amends an order to at most this open quantity, or expires it. Returns what is left.
    pub(super) fn limit_order_to(
        &mut self,
        index: OrderIndex,
        room: Amount,
        reason: CloseReason,
        out: &mut EventBuffer,
    ) -> Amount {
        let order = *self.orders.get(index);
        if room >= order.remaining.into() {
            return order.remaining.into();
        }
        let left = self.venue.market_mut(order.instrument).whole_lots_in(room);
        if left.is_zero() {
            self.expire(index, reason, out);
        } else {
            let quantity = Quantity(self.orders.consumed(index).0 + left.0 as u64);
            self.amend(index, quantity, self.orders.cold(index).client_order_id, out);
        }
        left
    }

    /// The shares of a position that orders of this side can close.
    pub(super) fn closable(&self, account: AccountId, shares: AssetId, side: Side) -> Amount {
        let position = self.ledger.entry_or_empty(account, shares).net();
        StockPosition::new(position, Price::ZERO).closable(side)
    }
}

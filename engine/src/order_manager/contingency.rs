//! Order list logic (OCO, OTO, OPO): the effects of one order of a list on the others (docs/internals/rules.md §12).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::closed_client_ids::ClientIdKey;
use crate::order_manager::draft::{Draft, NewOrderCounts};
use crate::order_manager::lists::{OrderList, Stage};
use crate::order_manager::orders::Owner;
use alloc::vec::Vec;
use protocol::command::*;
use protocol::event::*;
use protocol::instrument::{filter, flag};
use protocol::*;

/// The details of a fill that the order's list needs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListFill {
    pub(crate) quantity: Quantity,
    pub(crate) commission: Amount,
    /// The order is completely filled.
    pub(crate) is_filled: bool,
    /// Against an order of the same account.
    pub(crate) is_own: bool,
}

/// Whether the close was requested. The list's other orders then close with the same status and reason.
fn is_request(reason: CloseReason) -> bool {
    matches!(reason, CloseReason::Requested | CloseReason::Disconnected | CloseReason::Exchange)
}

/// Returns the prices of a pair's two orders: first the one that must be lower, then the one that must be
/// higher. A price is 0 if it is not known yet.
fn pair_prices(stop_loss: &Draft<'_>, other: &Draft<'_>) -> (Price, Price) {
    let stop = stop_loss.request.stop_price;
    let other_price = match other.request.kind {
        OrderKind::LimitMaker => other.price,
        OrderKind::TakeProfitLimit => other.request.price,
        _ => other.request.stop_price,
    };
    match stop_loss.request.side {
        Side::Sell => (stop, other_price),
        Side::Buy => (other_price, stop),
    }
}

impl Engine {
    pub(crate) fn new_order_list(
        &mut self,
        new: &NewOrderList,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let mut drafts = self.check_list_shape(new)?;
        let owner = self.check_list(new, &mut drafts)?;
        let loan = self.check_list_funds(new, &drafts, owner)?;
        self.lend_for_order(new.account, new.instrument, drafts[0].request.side, loan, out);
        self.place_list(new, &drafts, owner, out);
        Ok(())
    }

    /// Checks the shape of a list (§12, checks 1 to 3).
    fn check_list_shape<'a>(&self, new: &'a NewOrderList) -> Result<Vec<Draft<'a>>, RejectReason> {
        let kind = new.kind;
        let market = self.check_identity(new.account, new.instrument)?;
        require(!new.list_client_order_id.is_empty(), RejectReason::InvalidClientOrderId)?;
        let allows = |flag| market.rules.flags & flag != 0;
        let oto = !kind.has_working_order() || allows(flag::OTO);
        require(oto, RejectReason::OtoNotAllowed)?;
        require(!kind.has_pair() || allows(flag::OCO), RejectReason::OcoNotAllowed)?;
        require(!kind.pays() || allows(flag::OPO), RejectReason::OpoNotAllowed)?;
        let (orders, unused) = new.orders.split_at(kind.orders());
        let is_unused = unused.iter().all(|order| *order == ListedOrder::EMPTY);
        let is_ours = |order: &ListedOrder| {
            let request = &order.request;
            request.account == new.account
                && request.instrument == new.instrument
                && request.quantity_unit == QuantityUnit::Base
        };
        let fits = is_unused && orders.iter().all(is_ours) && fits_kind(kind, orders);
        require(fits, RejectReason::InvalidOrderList)?;
        let name = |at: usize| orders[at].request.client_order_id;
        let is_double = (1..orders.len()).any(|at| (0..at).any(|before| name(before) == name(at)));
        require(!is_double, RejectReason::DuplicateClientOrderId)?;
        let is_pending = |at: usize| kind.has_working_order() && at > 0;
        let draft = |(at, order): (usize, &'a ListedOrder)| Draft {
            is_paid: kind.pays() && is_pending(at),
            is_pending: is_pending(at),
            is_listed: true,
            reserved_rate: self.rate_to_reserve(&order.request, market),
            ..Draft::new(&order.request, order.terms)
        };
        Ok(orders.iter().enumerate().map(draft).collect())
    }

    /// Runs checks 4 to 6 of §12. Returns the index of the orders' owner, if it had an order before.
    fn check_list(
        &self,
        new: &NewOrderList,
        drafts: &mut [Draft<'_>],
    ) -> Result<Option<u32>, RejectReason> {
        let market = self.venue.market(new.instrument).expect("the instrument was checked");
        let owner =
            self.orders.find_owner(Owner { account: new.account, instrument: new.instrument });
        for draft in drafts.iter_mut() {
            self.check_fields(draft, market)?;
        }
        for draft in drafts.iter() {
            self.check_filters(draft, owner, market)?;
        }
        let adding =
            drafts.iter().map(Draft::counts).fold(NewOrderCounts::default(), |sum, new| sum + new);
        self.check_counts(new.account, owner, adding, market)?;
        let (all, here) = self.lists.counts(new.account, new.instrument);
        let filters = &market.definition().filters;
        let (bound, bound_here) = (self.venue.limits.order_lists_max, filters.max_num_order_lists);
        let is_full = filters.has(filter::MAX_NUM_ORDER_LISTS) && bound_here != 0;
        require(!is_full || here < bound_here, RejectReason::MaxNumOrderLists)?;
        require(bound == 0 || all < bound, RejectReason::ExchangeMaxNumOrderLists)?;
        for draft in drafts.iter() {
            self.check_risk(draft, adding.orders, owner, market)?;
        }
        let first_of_pair = usize::from(new.kind.has_working_order());
        if new.kind.has_pair() {
            let (low, high) = pair_prices(&drafts[first_of_pair], &drafts[first_of_pair + 1]);
            let last = match new.kind {
                OrderListKind::Oco => market.last_price(),
                _ => None,
            };
            check_pair_prices(low, high, last)?;
        }
        let named =
            self.lists.find_by_client_id(new.account, new.instrument, &new.list_client_order_id);
        require(named.is_none(), RejectReason::DuplicateListClientOrderId)?;
        let placing = Owner { account: new.account, instrument: new.instrument };
        self.check_closed(placing, &new.list_client_order_id, true)?;
        for draft in drafts.iter() {
            self.check_client_id(owner, draft.request)?;
        }
        Ok(owner)
    }

    /// Checks the funds and the triggers of the orders that begin to work at once. Returns the loan that they need.
    fn check_list_funds(
        &self,
        new: &NewOrderList,
        drafts: &[Draft<'_>],
        owner: Option<u32>,
    ) -> Result<Amount, RejectReason> {
        let market = self.venue.market(new.instrument).expect("the instrument was checked");
        let working = if new.kind == OrderListKind::Oco { drafts } else { &drafts[..1] };
        let loan = self.check_shared_funds(working, owner, market).map_err(|(_, reason)| reason)?;
        for draft in working {
            self.check_triggers(draft, market)?;
        }
        Ok(loan)
    }

    /// Checks the funds of one order, or of a pair, and returns the loan. The error identifies the failing order.
    fn check_shared_funds(
        &self,
        drafts: &[Draft<'_>],
        owner: Option<u32>,
        market: &Market,
    ) -> Result<Amount, (usize, RejectReason)> {
        let check = |at: usize| {
            let draft = Draft { is_paired: drafts.len() == 2, ..drafts[at] };
            self.check_funds(&draft, owner, market).map_err(|reason| (at, reason))
        };
        let [first, second] = drafts else { return Ok(check(0)?.loan) };
        let holder = usize::from(self.need_of(second) > self.need_of(first));
        let funds = check(holder)?;
        // The other order can need more margin: a stop that buys holds nothing.
        if self.rules >= rules::RULES_BROKER_MARGIN {
            check(1 - holder)?;
        }
        Ok(funds.loan)
    }

    fn place_list(
        &mut self,
        new: &NewOrderList,
        drafts: &[Draft<'_>],
        owner: Option<u32>,
        out: &mut EventBuffer,
    ) {
        let NewOrderList { account, instrument, kind, list_client_order_id, .. } = *new;
        assert!(drafts.len() == kind.orders(), "{} orders of a list {kind:?}", drafts.len());
        self.last_list = self.last_list.next();
        let list = self.last_list;
        let mut orders = [OrderId::NONE; LISTED_ORDERS_MAX];
        let mut next = self.last_order;
        for order in orders.iter_mut().take(drafts.len()) {
            next = next.next();
            *order = next;
        }
        let accepted =
            OrderListAccepted { list, account, instrument, kind, list_client_order_id, orders };
        out.emit(accepted);
        let owner = owner.unwrap_or_else(|| self.add_owner(Owner { account, instrument }));
        let mut indexes = [OrderIndex::NONE; LISTED_ORDERS_MAX];
        for (index, draft) in indexes.iter_mut().zip(drafts) {
            *index = self.accept(draft, Some(owner), list, out);
        }
        assert!(
            self.last_order == next,
            "list {list} ends with order {next}, not {}",
            self.last_order
        );
        let stage = match kind {
            OrderListKind::Oco => Stage::Pair,
            _ => Stage::Working,
        };
        self.lists.insert(OrderList::new(accepted, stage, OrderId::NONE));
        if kind == OrderListKind::Oco {
            self.begin_pair(list, [indexes[0], indexes[1]], out);
        } else {
            self.hold_and_begin(indexes[0], out);
        }
    }

    /// Activates the two orders of an OCO pair, with one hold for both.
    fn begin_pair(&mut self, list: OrderListId, pair: [OrderIndex; 2], out: &mut EventBuffer) {
        let [first, second] = pair;
        assert!(first != second, "an order is a pair with itself");
        let holder = match self.orders.need(second) > self.orders.need(first) {
            true => second,
            false => first,
        };
        // The funds that the working order bought for them move to the order that has the hold.
        let held: Amount = pair.iter().map(|index| self.orders.held(*index)).sum();
        for index in pair {
            let held = if index == holder { held } else { Amount::ZERO };
            self.orders.extra_mut(index).expect("of a list").held = held;
        }
        let id = self.orders.get(holder).id;
        self.lists.change(list, |list| (list.stage, list.holder) = (Stage::Pair, id));
        if self.update_hold(holder, held) {
            self.emit_paying_balance(holder, out);
        }
        for index in pair {
            self.begin(index, out);
        }
    }

    /// Returns the list that an order belongs to.
    pub(crate) fn list_of(&self, index: OrderIndex) -> Option<&OrderList> {
        let list = self.orders.extra(index)?.list;
        self.lists.get(list)
    }

    /// Returns the other order of this order's OCO pair, whether active or pending.
    pub(crate) fn other_of_pair(&self, index: OrderIndex) -> Option<OrderIndex> {
        let list = self.list_of(index).filter(|list| list.kind.has_pair())?;
        let id = self.orders.get(index).id;
        let is_of_pair = list.pair().contains(&id);
        is_of_pair.then(|| self.orders.find(list.other(id)))?
    }

    /// Removes the list, and reserves its client order id if an idempotency window is set.
    fn remove_list(&mut self, list: OrderListId) -> Option<OrderList> {
        let list = self.lists.remove(list)?;
        if self.closed_client_ids.is_enabled() {
            let owner = Owner { account: list.account, instrument: list.instrument };
            let text = &list.client_order_id;
            let hash = self.orders.client_id_hash(owner, text);
            self.closed_client_ids
                .reserve(&ClientIdKey { owner, hash, text, is_list: true }, self.now);
        }
        Some(list)
    }

    /// Dissolves the list and returns it with its open orders, by id.
    fn dissolve(&mut self, list: OrderListId) -> Option<(OrderList, Vec<OrderIndex>)> {
        let list = self.remove_list(list)?;
        let open: Vec<OrderIndex> =
            list.orders.iter().filter_map(|order| self.orders.find(*order)).collect();
        for index in &open {
            self.orders.extra_mut(*index).expect("of a list").list = OrderListId::NONE;
        }
        Some((list, open))
    }

    fn emit_done(&self, list: &OrderList, out: &mut EventBuffer) {
        let OrderList { id, account, instrument, .. } = *list;
        out.emit(OrderListDone { list: id, account, instrument });
    }

    /// Expires the other order of an OCO pair, because this one trades or was triggered.
    #[cold]
    pub(crate) fn expire_other_of_pair(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let Some(list) = self.list_of(index).filter(|list| list.stage == Stage::Pair) else {
            return;
        };
        let id = list.id;
        let other = self.orders.find(list.other(self.orders.get(index).id));
        self.set_last_stage(id);
        if let Some(other) = other {
            // Detach it from the list, so that closing it closes no other order.
            self.orders.extra_mut(other).expect("of a list").list = OrderListId::NONE;
            let held = self.orders.held(other);
            let (status, reason) = (OrderStatus::Expired, CloseReason::ListTriggered);
            self.close(other, held, status, reason, ClientOrderId::EMPTY, out);
        }
        if self.update_hold(index, self.orders.held(index)) {
            self.emit_paying_balance(index, out);
        }
    }

    /// Marks the list as having one order left, which now has its own hold.
    fn set_last_stage(&mut self, list: OrderListId) {
        self.lists.change(list, |list| (list.stage, list.holder) = (Stage::Last, OrderId::NONE));
    }

    /// Removes a filled order, and its list if it was the last order.
    #[inline]
    pub(crate) fn finish(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let list = self.orders.extra(index).map_or(OrderListId::NONE, |extra| extra.list);
        self.remove_order(index);
        if list != OrderListId::NONE {
            self.filled_last(list, out);
        }
    }

    #[cold]
    fn filled_last(&mut self, list: OrderListId, out: &mut EventBuffer) {
        let is_last = self.lists.get(list).is_some_and(|list| list.stage == Stage::Last);
        if is_last && let Some(list) = self.remove_list(list) {
            self.emit_done(&list, out);
        }
    }

    /// Closes the other orders of a list, by id, after one of them closed unfilled.
    #[cold]
    pub(crate) fn on_list_order_closed(
        &mut self,
        list: OrderListId,
        order: OrderId,
        (status, reason): (OrderStatus, CloseReason),
        out: &mut EventBuffer,
    ) {
        assert!(self.orders.find(order).is_none(), "order {order} is to follow itself");
        let Some((list, others)) = self.dissolve(list) else { return };
        // The end of a trading day can also close a pending order.
        let is_unfilled = list.working() == Some(order) || self.rules >= rules::RULES_TRADING_DAYS;
        let was_working = list.stage == Stage::Working && is_unfilled;
        let (status, reason) = match (is_request(reason), was_working) {
            (true, _) => (status, reason),
            (false, true) => (OrderStatus::Expired, CloseReason::ListExpired),
            (false, false) => (OrderStatus::Expired, CloseReason::ListTriggered),
        };
        for index in others {
            let held = self.orders.held(index);
            self.close(index, held, status, reason, ClientOrderId::EMPTY, out);
        }
        self.emit_done(&list, out);
    }

    /// Handles a fill of an order that may be the working order of a list.
    #[cold]
    pub(crate) fn on_list_order_filled(
        &mut self,
        index: OrderIndex,
        fill: ListFill,
        out: &mut EventBuffer,
    ) {
        let id = self.orders.get(index).id;
        let Some(list) = self.list_of(index).filter(|list| list.working() == Some(id)) else {
            return;
        };
        let (list, pays, pending) = (list.id, list.kind.pays(), list.orders[1]);
        if pays && let Some(paid) = self.orders.find(pending) {
            self.lock_received(paid, fill, out);
        }
        if fill.is_filled {
            self.lists.change(list, |list| list.stage = Stage::Filled);
            self.filled_lists.push(pending);
        }
    }

    /// Holds the quantity that the working order received for the pending order that will sell it (opo.md).
    fn lock_received(&mut self, paid: OrderIndex, fill: ListFill, out: &mut EventBuffer) {
        let ListFill { quantity, commission, is_own, .. } = fill;
        let Order { owner, instrument, .. } = *self.orders.get(paid);
        let row = self.orders.owned(owner).base;
        let received = Amount::from(quantity) - commission;
        assert!(received >= Amount::ZERO, "{quantity} was bought for a commission of {commission}");
        let besides = self.ledger.entry(row).balance.free - received;
        // A market order of the same account pays from free funds as it matches, so do not lock more of them.
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        // When BNB is bought, the commission is always deducted from the quantity received (opo.md).
        let is_short = is_own || Some(market.base) == self.venue.bnb;
        let locked = if besides >= commission && !is_short { quantity.into() } else { received };
        if locked.is_zero() {
            return;
        }
        self.orders.extra_mut(paid).expect("of a list").held += locked;
        self.ledger.hold(row, locked);
        self.emit_balance(row, out);
    }

    /// Activates the pending orders of a list, or rejects them.
    #[cold]
    pub(crate) fn activate(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let Some(list) = self.list_of(index).copied() else { return };
        assert!(list.stage == Stage::Filled, "list {} is {:?}", list.id, list.stage);
        let indexes: Vec<OrderIndex> =
            list.pending().iter().filter_map(|order| self.orders.find(*order)).collect();
        assert!(indexes.len() == list.pending().len(), "orders of list {} are gone", list.id);
        let requests: Vec<OrderRequest> = indexes
            .iter()
            .map(|index| {
                let request = self.orders.request(*index);
                let quantity = match list.kind.pays() {
                    true => self.paid_quantity(indexes[0], &request),
                    false => self.orders.get(*index).remaining,
                };
                OrderRequest { quantity, ..request }
            })
            .collect();
        let mut drafts: Vec<Draft<'_>> = indexes
            .iter()
            .zip(&requests)
            .map(|(index, request)| {
                let extra = self.orders.extra(*index).expect("of a list");
                Draft {
                    is_paid: list.kind.pays(),
                    reserved_rate: extra.reserved_rate,
                    ..Draft::new(request, extra.terms)
                }
            })
            .collect();
        match self.check_activation(&list, &mut drafts) {
            Ok(loan) => {
                self.lend_for_order(list.account, list.instrument, requests[0].side, loan, out);
            }
            Err((at, reason)) => return self.reject(indexes[at], reason, out),
        }
        self.short_sales.forget_valuation(list.account, list.instrument);
        for (index, draft) in indexes.iter().zip(&drafts) {
            self.set_activated(*index, draft, out);
        }
        match indexes[..] {
            [first, second] => self.begin_pair(list.id, [first, second], out),
            [only] => {
                self.set_last_stage(list.id);
                let held = self.orders.held(only);
                if self.update_hold(only, held) {
                    self.emit_paying_balance(only, out);
                }
                self.begin(only, out);
            }
            _ => {}
        }
    }

    /// Returns the quantity that the working order bought for this order, rounded down to its step size.
    fn paid_quantity(&self, holder: OrderIndex, request: &OrderRequest) -> Quantity {
        let market = self.venue.market(request.instrument).expect("the order's instrument exists");
        let held = self.orders.held(holder).0;
        let quantity = Quantity(u64::try_from(held).unwrap_or(u64::MAX)).min(Quantity::MAX);
        let quantity = market.rules.lots.round_down(quantity);
        match request.kind.is_limit() {
            true => quantity,
            false => market.rules.market_lots.round_down(quantity),
        }
    }

    /// Checks the orders for activation, and returns the loan that they need. The error identifies the failing order and the reason.
    fn check_activation(
        &self,
        list: &OrderList,
        drafts: &mut [Draft<'_>],
    ) -> Result<Amount, (usize, RejectReason)> {
        let market = self.venue.market(list.instrument).expect("the list's instrument exists");
        for (at, draft) in drafts.iter_mut().enumerate() {
            let enters = draft.is_pegged() && !draft.request.kind.is_contingent();
            if enters {
                let price = market.peg(draft.request.side, &draft.terms);
                draft.price = price.ok_or((at, RejectReason::NoPegPrice))?;
            }
            self.check_late(draft, enters).map_err(|reason| (at, reason))?;
        }
        if let [first, second] = drafts {
            let (low, high) = pair_prices(first, second);
            let checked = check_pair_prices(low, high, market.last_price());
            checked.map_err(|reason| (0, reason))?;
        }
        let mut loan = Amount::ZERO;
        if !list.kind.pays() {
            let owner = Owner { account: list.account, instrument: list.instrument };
            let owner = self.orders.find_owner(owner);
            loan = self.check_shared_funds(drafts, owner, market)?;
        }
        for (at, draft) in drafts.iter().enumerate() {
            self.check_triggers(draft, market).map_err(|reason| (at, reason))?;
        }
        Ok(loan)
    }

    fn set_activated(&mut self, index: OrderIndex, draft: &Draft<'_>, out: &mut EventBuffer) {
        let is_paid_market = draft.is_paid && draft.request.kind == OrderKind::Market;
        let quantity = draft.request.quantity;
        if draft.is_paid {
            self.orders.set_remaining(index, quantity);
            self.orders.cold_mut(index).quantity = quantity;
        }
        self.orders.start_working(index);
        let order = self.orders.slab.get_mut(index);
        order.phase = Phase::Running;
        order.price = draft.price;
        let Order { id, account, instrument, remaining, .. } = *order;
        assert!(!remaining.is_zero(), "order {id} begins to work for nothing");
        self.orders.extra_mut(index).expect("of a list").is_funded = is_paid_market;
        let pegged = draft.is_pegged() && !draft.request.kind.is_contingent();
        out.emit(OrderActivated {
            order: id,
            account,
            instrument,
            execution: self.venue.market_mut(instrument).next_execution(),
            quantity: remaining,
            pegged_price: if pegged { draft.price } else { Price::ZERO },
        });
    }

    /// Rejects an accepted order that failed a check when it was triggered or activated.
    pub(crate) fn reject(
        &mut self,
        index: OrderIndex,
        reason: RejectReason,
        out: &mut EventBuffer,
    ) {
        let Order { id, account, instrument, .. } = *self.orders.get(index);
        let why = match reason {
            RejectReason::InsufficientBalance => CloseReason::InsufficientBalance,
            _ => {
                out.emit(OrderRefused { order: id, account, instrument, reason });
                CloseReason::Refused
            }
        };
        let (held, status) = (self.orders.held(index), OrderStatus::Rejected);
        self.close(index, held, status, why, ClientOrderId::EMPTY, out);
    }

    pub(crate) fn cancel_order_list(
        &mut self,
        cancel: &CancelOrderList,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let CancelOrderList { account, instrument, list, .. } = *cancel;
        self.check_known(account, instrument)?;
        let name = &cancel.list_client_order_id;
        let found = match list {
            OrderListId::NONE => self.lists.find_by_client_id(account, instrument, name),
            list => Some(list),
        };
        let is_it = |list: &&OrderList| {
            let is_named = name.is_empty() || list.client_order_id == *name;
            list.account == account && list.instrument == instrument && is_named
        };
        let known = found.and_then(|list| self.lists.get(list)).filter(is_it);
        let id = known.ok_or(RejectReason::UnknownOrderList)?.id;
        let Some((list, indexes)) = self.dissolve(id) else { return Ok(()) };
        for index in indexes {
            let (status, reason) = (OrderStatus::Canceled, CloseReason::Requested);
            let held = self.orders.held(index);
            self.close(index, held, status, reason, cancel.cancel_client_order_id, out);
        }
        self.emit_done(&list, out);
        Ok(())
    }
}

/// Whether the orders have the shape that this kind of list requires (§12.3).
fn fits_kind(kind: OrderListKind, orders: &[ListedOrder]) -> bool {
    let working = kind.has_working_order().then(|| &orders[0].request);
    let works = working.is_none_or(|working| {
        let side_fits = !kind.pays() || working.side == Side::Buy;
        matches!(working.kind, OrderKind::Limit | OrderKind::LimitMaker) && side_fits
    });
    let pending = if kind.has_working_order() { &orders[1..] } else { &[] };
    let is_paid =
        |order: &ListedOrder| order.request.side == Side::Sell && order.request.quantity.is_zero();
    let is_paid = !kind.pays() || pending.iter().all(is_paid);
    works && is_paid && (!kind.has_pair() || is_pair(&orders[orders.len() - 2..]))
}

fn is_pair(pair: &[ListedOrder]) -> bool {
    let [stop_loss, other] = pair else { return false };
    let (stop_loss, other) = (&stop_loss.request, &other.request);
    stop_loss.side == other.side
        && stop_loss.quantity == other.quantity
        && matches!(stop_loss.kind, OrderKind::StopLoss | OrderKind::StopLossLimit)
        && matches!(
            other.kind,
            OrderKind::LimitMaker | OrderKind::TakeProfit | OrderKind::TakeProfitLimit
        )
}

/// Checks the price relationship of a pair (§12.5). Unknown prices are not compared.
fn check_pair_prices(low: Price, high: Price, last: Option<Price>) -> CheckResult {
    let below = |one: Price, other: Price| one.is_zero() || other.is_zero() || one < other;
    let fits = below(low, high) && last.is_none_or(|last| below(low, last) && below(last, high));
    require(fits, RejectReason::ListPrices)
}

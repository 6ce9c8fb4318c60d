//! A client's change of an order's id, price and total quantity (docs/internals/rules-venue.md §19), and of its stop
//! price, time in force and details (docs/internals/rules-stocks.md §47).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::cancel::OrderKey;
use crate::order_manager::change::Replacement;
use crate::order_manager::check::would_trigger;
use crate::order_manager::draft::Draft;
use protocol::command::*;
use protocol::event::{OrderDetailsChanged, OrderRenamed};
use protocol::instrument::flag;
use protocol::rules::RULES_STOCK_OPERATIONS;
use protocol::*;

/// The way in which an accepted change is made.
enum Modification {
    /// The order keeps its priority.
    Amend,
    /// The order leaves its level and runs again.
    Replace(Replacement),
}

/// The parts of an order that can change without an effect on its priority or its hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Conditions {
    stop_price: Price,
    time_in_force: TimeInForce,
    details: OrderDetails,
}

impl Engine {
    pub(crate) fn modify_order(
        &mut self,
        modify: &ModifyOrder,
        out: &mut EventBuffer,
    ) -> CheckResult {
        self.modify(modify, None, out)
    }

    pub(crate) fn modify_order_with_details(
        &mut self,
        modify: &ModifyOrderWithDetails,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let ModifyOrderWithDetails { stop_price, time_in_force, details, .. } = *modify;
        self.modify(&modify.plain, Some(Conditions { stop_price, time_in_force, details }), out)
    }

    /// Without `conditions`, the order keeps its own.
    fn modify(
        &mut self,
        modify: &ModifyOrder,
        conditions: Option<Conditions>,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let (index, modification) = self.check_modify(modify, conditions)?;
        let Order { id: order, account, instrument, side, .. } = *self.orders.get(index);
        if let Modification::Replace(replacement) = &modification {
            self.lend_for_order(account, instrument, side, replacement.loan, out);
        }
        if let Some(conditions) = conditions {
            self.set_conditions(index, conditions, out);
        }
        let client_order_id = modify.new_client_order_id;
        match modification {
            Modification::Amend => {
                let mut amended = self.reduce_to(index, modify.quantity);
                self.rename(index, client_order_id);
                amended.client_order_id_after = client_order_id;
                self.emit_amended(&amended, out);
            }
            Modification::Replace(replacement) => {
                let client_order_id_before = self.orders.cold(index).client_order_id;
                if client_order_id != client_order_id_before {
                    self.rename(index, client_order_id);
                    out.emit(OrderRenamed {
                        order,
                        account,
                        instrument,
                        client_order_id,
                        client_order_id_before,
                    });
                }
                self.move_order::<false>(index, replacement, out);
            }
        }
        Ok(())
    }

    fn conditions_of(&self, index: OrderIndex) -> Conditions {
        let cold = self.orders.cold(index);
        Conditions {
            stop_price: cold.stop_price,
            time_in_force: cold.time_in_force,
            details: self.orders.details(index).copied().unwrap_or(OrderDetails::NONE),
        }
    }

    fn set_conditions(&mut self, index: OrderIndex, new: Conditions, out: &mut EventBuffer) {
        let old = self.conditions_of(index);
        if new == old {
            return;
        }
        let Order { id: order, account, instrument, kind, side, .. } = *self.orders.get(index);
        let Conditions { stop_price, time_in_force, details } = new;
        if stop_price != old.stop_price {
            self.short_sales.forget_valuation(account, instrument);
            let stops = &mut self.venue.market_mut(instrument).stops;
            stops.remove(kind.fires_on_rise(side), old.stop_price, order);
            stops.insert(kind.fires_on_rise(side), stop_price, order, index);
        }
        let cold = self.orders.cold_mut(index);
        cold.stop_price = stop_price;
        cold.time_in_force = time_in_force;
        if details != old.details {
            self.orders.ensure_extra(index);
            self.orders.set_details(index, &details);
        }
        self.recount_order(index);
        out.emit(OrderDetailsChanged {
            order,
            account,
            instrument,
            stop_price,
            time_in_force,
            details,
        });
    }

    fn check_modify(
        &mut self,
        modify: &ModifyOrder,
        conditions: Option<Conditions>,
    ) -> Result<(OrderIndex, Modification), RejectReason> {
        let ModifyOrder { account, instrument, order, price, quantity, .. } = *modify;
        let flags = self.check_identity(account, instrument)?.rules.flags;
        let client_order_id = &modify.client_order_id;
        let index = self.find_order(OrderKey { account, instrument, order, client_order_id })?;
        self.check_replaceable(index)?;
        let Order { phase, kind, .. } = *self.orders.get(index);
        let old = self.conditions_of(index);
        let new = conditions.unwrap_or(old);
        check_conditions(&old, &new, phase)?;
        let before = self.orders.request(index);
        let consumed = self.orders.consumed(index);
        let total_before = Quantity(self.orders.get(index).remaining.0 + consumed.0);
        let client_order_id = modify.new_client_order_id;
        let keeps_priority = price == before.price && quantity <= total_before;
        if keeps_priority {
            require(flags & flag::AMEND != 0, RejectReason::AmendNotSupported)?;
            let changes = quantity < total_before || client_order_id != before.client_order_id;
            require(changes || new != old, RejectReason::NoChange)?;
            self.check_amend_count(index)?;
        } else {
            require(flags & flag::CANCEL_REPLACE != 0, RejectReason::CancelReplaceNotSupported)?;
            let may_move = match phase {
                Phase::Resting | Phase::AwaitingClose => kind.is_limit(),
                Phase::Waiting => self.rules >= RULES_STOCK_OPERATIONS,
                _ => false,
            };
            require(may_move, RejectReason::NotInBook)?;
        }
        require(!quantity.is_zero(), RejectReason::InvalidQuantity)?;
        require(quantity > consumed, RejectReason::QuantityNotAboveExecuted)?;
        let Conditions { stop_price, time_in_force, details } = new;
        let request =
            OrderRequest { price, quantity, client_order_id, stop_price, time_in_force, ..before };
        self.check_in_place_of(index, &request, &details)?;
        self.check_new_client_id(index, &client_order_id)?;
        let market = self.venue.market(instrument).expect("the instrument was checked");
        let triggers = stop_price != old.stop_price && would_trigger(&request, market);
        require(!triggers, RejectReason::WouldTriggerImmediately)?;
        let modification = match keeps_priority {
            true => Modification::Amend,
            false => Modification::Replace(self.check_move(index, price, quantity)?),
        };
        Ok((index, modification))
    }

    /// Checks a request like a new order (§3.2 to 13), as if the open order did not exist.
    ///
    /// The order is taken out of its owner's totals for the duration of the checks, so the checks of new orders
    /// need no case for it. Its consumed quantity is subtracted too, because the request's total includes it.
    fn check_in_place_of(
        &mut self,
        index: OrderIndex,
        request: &OrderRequest,
        details: &OrderDetails,
    ) -> CheckResult {
        let Order { owner, kind, side, remaining, .. } = *self.orders.get(index);
        let terms = self.orders.extra(index).map_or(OrderTerms::NONE, |extra| extra.terms);
        let details = Some(details).filter(|details| **details != OrderDetails::NONE);
        let mut draft = Draft { details, ..Draft::new(request, terms) };
        let (counts, consumed) = (draft.counts(), self.orders.consumed(index));

        let owned = self.orders.owned_mut(owner);
        let totals = *owned;
        owned.count -= counts.orders;
        owned.algos -= counts.algos;
        owned.icebergs -= counts.icebergs;
        owned.open[side as usize] -= Quantity(remaining.0 + consumed.0).into();
        self.venue.accounts[request.account.0 as usize].count(kind, terms, -1);

        let market = self.venue.market(request.instrument).expect("the instrument was checked");
        let checked = self.check_request(&mut draft, Some(owner), market);

        self.venue.accounts[request.account.0 as usize].count(kind, terms, 1);
        *self.orders.owned_mut(owner) = totals;
        checked
    }

    /// Checks the open quantity of an order that loses its priority: its value, its funds, and post-only.
    fn check_move(
        &self,
        index: OrderIndex,
        price: Price,
        total: Quantity,
    ) -> Result<Replacement, RejectReason> {
        let order = self.orders.get(index);
        let open = Quantity(total.0 - self.orders.consumed(index).0);
        let iceberg = self.orders.extra(index).map_or(Quantity::ZERO, |extra| extra.terms.iceberg);
        if order.kind.is_limit() {
            self.check_value([price].into_iter(), open, iceberg)?;
        }
        let market = self.venue.market(order.instrument).expect("the instrument was checked");
        let takes = order.phase == Phase::Resting
            && !market.is_collecting()
            && market.is_reached_in_place_of(order, price);
        self.check_replacement::<false>(index, self.orders.held(index), (price, open, total), takes)
    }
}

/// A stop price can change only while the order waits for it, and a time in force only among those that last.
fn check_conditions(old: &Conditions, new: &Conditions, phase: Phase) -> CheckResult {
    if new.stop_price != old.stop_price {
        require(phase == Phase::Waiting, RejectReason::UnsupportedCombination)?;
        require(!new.stop_price.is_zero(), RejectReason::InvalidStopPrice)?;
    }
    let times = [old.time_in_force, new.time_in_force];
    let may_change = times.iter().all(|time| time.may_rest() && !time.is_for_auction());
    require(times[0] == times[1] || may_change, RejectReason::UnsupportedCombination)
}

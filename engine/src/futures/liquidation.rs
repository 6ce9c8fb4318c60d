//! Forced closes. A liquidation trades in the book and hands the rest to insurance, which takes all of a delisted or
//! auto-deleveraged position (docs/internals/rules-futures.md §26 and 31).

use crate::engine::{CheckResult, EVENTS_PER_COMMAND_MAX, Engine, PriceStage, require};
use crate::event_buffer::EventBuffer;
use crate::futures::risk::MarginGroup;
use crate::futures::settle::{Execution, PositionKey};
use crate::futures::state::Holding;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::Taker;
use crate::matching::slab::Order;
use crate::order_manager::orders::Owner;
use alloc::format;
use alloc::vec::Vec;
use protocol::command::{ClientOrderId, OrderRequest};
use protocol::futures::*;
use protocol::synthetic::TradeIdsSkipped;
use protocol::*;

impl Engine {
    pub(crate) fn is_liquidation_due(&mut self, stage: PriceStage) -> bool {
        self.next_liquidation(stage).is_some()
    }

    /// Liquidates until nobody is left or the command reaches its event limit. Runs the trigger queue after each
    /// liquidation. `before` is the buffer's count at the command's start.
    #[inline(never)]
    pub(crate) fn run_liquidations(
        &mut self,
        stage: PriceStage,
        before: u32,
        out: &mut EventBuffer,
    ) {
        while out.count().wrapping_sub(before) <= EVENTS_PER_COMMAND_MAX
            && let Some(group) = self.next_liquidation(stage)
        {
            self.liquidate(&group, out);
            self.run_consequences(before, out);
        }
    }

    fn liquidate(&mut self, group: &MarginGroup, out: &mut EventBuffer) {
        let began: Vec<_> =
            group.positions.iter().map(|key| self.liquidation_of(*key, group)).collect();
        began.iter().for_each(|began| out.emit(*began));
        for index in self.futures.account(began[0].account).holdings.clone() {
            let holding = self.futures.holding(index);
            let is_concerned = match group.margin_type {
                MarginType::Cross => holding.wallet == group.wallet && !holding.is_isolated(),
                MarginType::Isolated => index == group.positions[0].0,
            };
            if is_concerned {
                let algos = holding.algos.clone();
                self.close_orders_of(index, (OrderStatus::Expired, CloseReason::Liquidation), out);
                self.close_algos(algos, AlgoStatus::Expired, out);
            }
        }
        // An isolated position pays the fee only from what it releases.
        let untouched = match group.margin_type {
            MarginType::Cross => Amount::ZERO,
            MarginType::Isolated => self.ledger.entry(group.wallet).balance.free,
        };
        let closed: Vec<_> = (group.positions.iter().zip(&began))
            .map(|(key, began)| self.close_position(*key, began.price, out))
            .collect();
        for ((key, began), closed) in group.positions.iter().zip(&began).zip(closed) {
            let fee =
                scaled(closed, self.contract(began.instrument).definition().liquidation_fee.into());
            let left = self.ledger.entry(group.wallet).balance.free - untouched;
            self.pay_from_insurance(*key, -fee.min(left).max(Amount::ZERO), out);
        }
    }

    fn liquidation_of(
        &self,
        (holding, position_side): PositionKey,
        group: &MarginGroup,
    ) -> LiquidationBegan {
        let holding = self.futures.holding(holding);
        let position = &holding.positions[position_side as usize];
        let mark = self.contract(holding.instrument).prices.mark;
        LiquidationBegan {
            account: holding.account,
            instrument: holding.instrument,
            position_side,
            margin_type: group.margin_type,
            quantity: position.quantity,
            mark,
            price: bankruptcy_price(position, mark, group.equity, group.notional),
            equity: group.equity,
            maintenance_margin: group.maintenance_margin,
        }
    }

    /// Closes a position at this price or better, and returns the notional at which it was closed.
    fn close_position(&mut self, key: PositionKey, price: Price, out: &mut EventBuffer) -> Amount {
        let position = |engine: &Engine| engine.futures.holding(key.0).positions[key.1 as usize];
        let before = position(self);
        let index = self.accept_forced_order(key, OrderSource::Liquidation, (price, None), out);
        if self.match_contract_order(Taker::of(&self.orders, index), out) {
            self.take_over(index, out);
        } else if !position(self).is_flat() {
            // Matching has expired the order, because its next trade would have had no value.
            let index = self.accept_forced_order(key, OrderSource::Liquidation, (price, None), out);
            self.take_over(index, out);
        }
        (before.cost + position(self).realised_total - before.realised_total).abs()
    }

    pub(crate) fn deleverage_position(
        &mut self,
        command: &DeleveragePosition,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let DeleveragePosition { account, instrument, position_side, quantity, price, .. } =
            *command;
        let mark = self.check_holder(account, instrument)?.prices.mark;
        require(!self.futures.account(account).is_house, RejectReason::HouseAccount)?;
        let holding = self.find_holding(account, instrument);
        let size =
            holding.map_or(Amount::ZERO, |it| it.positions[position_side as usize].quantity.abs());
        require(!size.is_zero(), RejectReason::NoPosition)?;
        require(Amount::from(quantity) <= size, RejectReason::InvalidQuantity)?;
        require(price <= CONTRACT_PRICE_MAX, RejectReason::InvalidPrice)?;
        let key = (self.ensure_holding(account, instrument), position_side);
        self.close_orders_of(key.0, (OrderStatus::Expired, CloseReason::Deleveraging), out);
        let terms =
            (if price.is_zero() { mark } else { price }, Some(quantity).filter(|it| !it.is_zero()));
        self.close_against_insurance(key, OrderSource::Deleveraging, terms, out);
        Ok(())
    }

    /// Without a quantity it closes the whole position.
    pub(super) fn close_against_insurance(
        &mut self,
        key: PositionKey,
        source: OrderSource,
        (price, quantity): (Price, Option<Quantity>),
        out: &mut EventBuffer,
    ) {
        let size = |engine: &Engine| {
            engine.futures.holding(key.0).positions[key.1 as usize].quantity.abs()
        };
        let left = quantity.map_or(Amount::ZERO, |it| size(self) - it.into());
        let index = self.accept_forced_order(key, source, (price, quantity), out);
        self.take_over(index, out);
        assert!(size(self) == left, "a close by {source} leaves {}, not {left}", size(self));
    }

    fn accept_forced_order(
        &mut self,
        key: PositionKey,
        source: OrderSource,
        (price, quantity): (Price, Option<Quantity>),
        out: &mut EventBuffer,
    ) -> OrderIndex {
        let holding = self.futures.holding(key.0);
        let Holding { account, instrument, owner, .. } = *holding;
        let position = &holding.positions[key.1 as usize];
        let id = self.last_order.next().0;
        let name = match source {
            OrderSource::Deleveraging => "adl_autoclose".into(),
            OrderSource::Delisting => format!("settlement_autoclose-{}", id % 10_u64.pow(15)),
            _ => format!("autoclose-{id}"),
        };
        let size = u64::try_from(position.quantity.0.abs()).expect("orders limit its size");
        let request = OrderRequest {
            account,
            instrument,
            side: position.closing_side().expect("the position is open"),
            time_in_force: TimeInForce::Ioc,
            price,
            quantity: quantity.unwrap_or(Quantity(size)),
            client_order_id: ClientOrderId::new(&name).expect("it has at most 36 characters"),
            ..OrderRequest::EMPTY
        };
        let terms = ContractTerms {
            position_side: key.1,
            is_reduce_only: true,
            source,
            algo: AlgoId::NONE,
        };
        let hash = self.orders.client_id_hash(Owner::of(&request), &request.client_order_id);
        self.accept_contract_order(&request, terms, (owner, hash), out)
    }

    /// Fills the rest of a forced order at its limit, against the insurance account.
    fn take_over(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let Order { id: order, account, instrument, side, price, remaining: quantity, .. } =
            *self.orders.get(index);
        let market = self.venue.market_mut(instrument);
        let (insurance, counters) = (market.contract().defined.insurance, &mut market.counters);
        (counters.trade, counters.aggregate) = (counters.trade.next(), counters.aggregate.next());
        let (trade, quote) = (counters.trade, notional(price, quantity));
        out.emit(TradeIdsSkipped { instrument, count: 1 });
        out.emit(PositionTakenOver {
            order,
            account,
            instrument,
            insurance,
            trade,
            side,
            price,
            quantity,
        });
        self.orders.execute(index, quantity, quote);
        self.settle_order(
            index,
            &Execution { trade, price, quantity, quote, is_maker: false, is_own: false },
            out,
        );
        self.release_contract_order(index, out);
        self.remove_order(index);
        let key = self.insurance_position(instrument);
        let (side, quantity) = (side.opposite(), quantity.into());
        let fill = PositionFill { side, price, quantity, quote, commission: Amount::ZERO };
        self.fill_position(key, &fill, PositionCause::Takeover, out);
        self.after_position_change(key, Amount::ZERO, out);
        self.cut_reduce_only_orders(key.0, out);
    }
}

//! Liquidation: closing positions in the book, and handing the rest to insurance
//! (docs/internals/rules-futures.md §26).

use crate::engine::{EVENTS_PER_COMMAND_MAX, Engine};
use crate::futures::risk::MarginGroup;
use crate::futures::settle::{Execution, PositionKey};
use crate::futures::state::Holding;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::Taker;
use crate::matching::slab::Order;
use crate::order_manager::orders::Owner;
use crate::sink::EventSink;
use alloc::format;
use alloc::vec::Vec;
use protocol::command::{ClientOrderId, OrderRequest};
use protocol::futures::*;
use protocol::synthetic::TradeIdsSkipped;
use protocol::*;

impl Engine {
    pub(crate) fn is_liquidation_due(&mut self) -> bool {
        self.next_liquidation().is_some()
    }

    /// Liquidates until nobody is left or the command reaches its event limit. Runs the trigger queue after each
    /// liquidation. `before` is the sink's count at the command's start.
    #[inline(never)]
    pub(crate) fn run_liquidations(&mut self, before: u32, out: &mut impl EventSink) {
        while out.count().wrapping_sub(before) <= EVENTS_PER_COMMAND_MAX
            && let Some(group) = self.next_liquidation()
        {
            self.liquidate(&group, out);
            self.run_consequences(before, out);
        }
    }

    fn liquidate(&mut self, group: &MarginGroup, out: &mut impl EventSink) {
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
    fn close_position(
        &mut self,
        key: PositionKey,
        price: Price,
        out: &mut impl EventSink,
    ) -> Amount {
        let position = |engine: &Engine| engine.futures.holding(key.0).positions[key.1 as usize];
        let before = position(self);
        let index = self.accept_liquidation_order(key, price, out);
        if self.match_contract_order(Taker::of(&self.orders, index), out) {
            self.take_over(index, out);
        } else if !position(self).is_flat() {
            // Matching has expired the order, because its next trade would have had no value.
            let index = self.accept_liquidation_order(key, price, out);
            self.take_over(index, out);
        }
        (before.cost + position(self).realised_total - before.realised_total).abs()
    }

    fn accept_liquidation_order(
        &mut self,
        key: PositionKey,
        price: Price,
        out: &mut impl EventSink,
    ) -> OrderIndex {
        let holding = self.futures.holding(key.0);
        let Holding { account, instrument, owner, .. } = *holding;
        let position = &holding.positions[key.1 as usize];
        let name = format!("autoclose-{}", self.last_order.next());
        let request = OrderRequest {
            account,
            instrument,
            side: position.closing_side().expect("the position is open"),
            time_in_force: TimeInForce::Ioc,
            price,
            quantity: Quantity(
                u64::try_from(position.quantity.0.abs()).expect("orders limit its size"),
            ),
            client_order_id: ClientOrderId::new(&name).expect("20 digits fit"),
            ..OrderRequest::EMPTY
        };
        let terms = ContractTerms {
            position_side: key.1,
            is_reduce_only: true,
            source: OrderSource::Liquidation,
            algo: AlgoId::NONE,
        };
        let hash = self.orders.client_id_hash(Owner::of(&request), &request.client_order_id);
        self.accept_contract_order(&request, terms, (owner, hash), out)
    }

    /// Fills the rest of a liquidation order at its limit, against the insurance account.
    fn take_over(&mut self, index: OrderIndex, out: &mut impl EventSink) {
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

//! Liquidation. (§26)

use super::fills::Fill;
use super::margin::times;
use super::orders::contract_order;
use super::*;
use crate::model::matching::MatchOutcome;
use protocol::synthetic::TradeIdsSkipped;

impl Model {
    /// Ends only when nobody can be liquidated, or at the limit of events.
    pub(in crate::model) fn run_liquidations(&mut self) {
        while self.events.len() <= EVENTS_MAX {
            let mut groups = self
                .open_positions(|key| !self.is_house(key.0))
                .into_iter()
                .map(|key| self.group(key));
            let Some(group) = groups.find(|group| self.is_due(group)) else { return };
            self.liquidate(&group);
            self.run_triggers();
        }
    }

    /// The positions that share this one's equity.
    fn group(&self, key: Key) -> Vec<Key> {
        let mut keys = self.keys_in(key.0, self.wallet(key.1));
        keys.retain(|it| self.position(*it).quantity.0 != 0 && !self.is_isolated(*it));
        if self.is_isolated(key) { vec![key] } else { keys }
    }

    fn is_due(&self, group: &[Key]) -> bool {
        let (equity, maintenance) = self.equity_and_maintenance(group);
        let mut moving = Vec::from_iter(group.iter().map(|key| key.1));
        moving.dedup();
        moving.retain(|id| !self.contract(*id).prices.is_pinned);
        let waits =
            moving.len() > 1 && moving.iter().any(|id| self.new_generated_price(*id, 5).is_some());
        equity < maintenance && !waits && group.iter().all(|key| self.is_trading(key.1))
    }

    fn liquidate(&mut self, group: &[Key]) {
        let (first, is_isolated) = (group[0], self.is_isolated(group[0]));
        let (account, wallet) = (first.0, self.wallet(first.1));
        let begun: Vec<LiquidationBegan> =
            group.iter().map(|key| self.liquidation_of(*key, group)).collect();
        begun.iter().for_each(|event| self.emit(*event));
        let mut contracts: Vec<InstrumentId> =
            self.keys_in(account, wallet).iter().map(|key| key.1).collect();
        contracts.dedup();
        contracts.retain(|id| {
            if is_isolated {
                *id == first.1
            } else {
                self.settings(account, *id).1 == MarginType::Cross
            }
        });
        for instrument in contracts {
            self.close_orders(account, instrument, OrderStatus::Expired, CloseReason::Liquidation);
            self.end_algos(AlgoStatus::Expired, |it| {
                (it.account, it.instrument) == (account, instrument)
            });
        }
        let protected = if is_isolated { self.balance(account, wallet).free } else { 0 };
        let closed: Vec<i128> =
            group.iter().zip(&begun).map(|(key, it)| self.close_out(*key, it.price)).collect();
        for (key, notional) in group.iter().zip(closed) {
            let fee = times(notional, self.contract(key.1).definition.liquidation_fee);
            let left = (self.balance(account, wallet).free - protected).max(0);
            self.pay_from_insurance(*key, -fee.min(left));
        }
    }

    /// Step 1.
    fn liquidation_of(&self, key: Key, group: &[Key]) -> LiquidationBegan {
        let (account, instrument, position_side) = key;
        let (equity, maintenance) = self.equity_and_maintenance(group);
        let total: i128 = group.iter().map(|key| self.notional_of(*key).abs()).sum();
        let (quantity, mark) = (self.position(key).quantity, self.mark(instrument));
        let distance = if total == 0 { 0 } else { mul_div(mark.0.into(), equity, total) };
        let price = i128::from(mark.0) - quantity.0.signum() * distance;
        LiquidationBegan {
            account,
            instrument,
            position_side,
            margin_type: self.settings(account, instrument).1,
            quantity,
            mark,
            price: Price(price.clamp(1, Price::MAX.0.into()) as u64),
            equity: Amount(equity),
            maintenance_margin: Amount(maintenance),
        }
    }

    /// Step 3. Returns the closed notional.
    fn close_out(&mut self, key: Key, price: Price) -> i128 {
        let (first_event, id) = (
            self.events.len(),
            self.accept_forced_order(key, OrderSource::Liquidation, price, Quantity::ZERO),
        );
        match self.match_on_contract(id) {
            MatchOutcome::Filled => {}
            MatchOutcome::Continue => self.take_over(id),
            MatchOutcome::Stopped => {
                let second =
                    self.accept_forced_order(key, OrderSource::Liquidation, price, Quantity::ZERO);
                self.take_over(second);
            }
        }
        let notional_of = |event: &Event| match event {
            Event::OrderFilled(it) if it.order >= id => notional(it.price, it.quantity).0,
            _ => 0,
        };
        self.events[first_event..].iter().map(notional_of).sum()
    }

    /// A `part` of 0 is the whole position.
    pub(super) fn accept_forced_order(
        &mut self,
        key: Key,
        source: OrderSource,
        price: Price,
        part: Quantity,
    ) -> OrderId {
        let name = match source {
            OrderSource::Liquidation => format!("autoclose-{}", self.last_order + 1),
            OrderSource::Delisting => {
                format!("settlement_autoclose-{}", (self.last_order + 1) % 10u64.pow(15))
            }
            _ => "adl_autoclose".into(),
        };
        let ((account, instrument, position_side), quantity) = (key, self.position(key).quantity.0);
        let request = OrderRequest {
            account,
            instrument,
            side: if quantity > 0 { Side::Sell } else { Side::Buy },
            time_in_force: TimeInForce::Ioc,
            price,
            quantity: if part.is_zero() { Quantity(quantity.unsigned_abs() as u64) } else { part },
            client_order_id: Text::new(&name).unwrap(),
            ..OrderRequest::EMPTY
        };
        let terms =
            ContractTerms { position_side, is_reduce_only: true, source, algo: AlgoId::NONE };
        self.accept_on_contract(contract_order(request, terms))
    }

    pub(super) fn take_over(&mut self, order: OrderId) {
        let OrderRequest { account, instrument, side, price, .. } = self.order(order).request;
        let (quantity, insurance) =
            (Quantity(self.order(order).remaining()), self.contract(instrument).insurance);
        self.instrument_mut(instrument).trades += 1;
        self.instrument_mut(instrument).aggregates += 1;
        let trade = TradeId(self.instrument(instrument).trades);
        self.emit(TradeIdsSkipped { instrument, count: 1 });
        self.emit(PositionTakenOver {
            order,
            account,
            instrument,
            insurance,
            trade,
            side,
            price,
            quantity,
        });
        self.order_mut(order).executed += quantity.0;
        self.order_mut(order).executed_quote += notional(price, quantity).0;
        self.note_fill(&self.order(order).clone(), quantity.0);
        self.fill_order(order, trade, price, quantity, false);
        let key = (insurance, instrument, PositionSide::Both);
        let fill =
            Fill { side: side.opposite(), price, quantity: quantity.0.into(), commission: 0 };
        self.fill_position(key, fill, PositionCause::Takeover);
        self.expire_closing_algos(key);
        self.cut_reduce_only(insurance, instrument);
    }
}

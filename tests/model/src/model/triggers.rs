//! Effects of trades: the trigger queue, trailing stops and triggered orders. (§8, §4)

use super::*;

impl Model {
    pub(super) fn run_triggers(&mut self) {
        self.process_trades();
        let mut passed_over = VecDeque::new();
        while self.events.len() <= EVENTS_MAX {
            self.withdraw_leftovers();
            let Some(due) = self.queue.pop_front() else { break };
            let instrument = match due {
                DueEntry::Order(id) => self.orders.get(&id).map(|order| order.request.instrument),
                DueEntry::List(id) => self.lists.get(&id).map(|list| list.instrument),
            };
            // Skips orders that were closed in the meantime.
            let Some(instrument) = instrument else { continue };
            let status = self.instrument(instrument).definition.status;
            if status != InstrumentStatus::Trading {
                passed_over.push_back(due);
                continue;
            }
            match due {
                DueEntry::Order(id) => self.run_triggered(id),
                DueEntry::List(id) => self.activate(id),
            }
            self.process_trades();
        }
        passed_over.append(&mut self.queue);
        self.queue = passed_over;
        while self.events.len() <= EVENTS_MAX && self.run_next_algo() {
            self.process_trades();
        }
        self.withdraw_leftovers();
        self.repay_loans();
    }

    fn process_trades(&mut self) {
        while let Some((instrument, price)) = self.trades.pop_front() {
            self.process_trade(instrument, price);
            self.watch(instrument, protocol::futures::WorkingType::LastPrice, price);
        }
    }

    /// Starts trailing orders, queues the due orders by id, and updates the extremes.
    fn process_trade(&mut self, instrument: InstrumentId, price: Price) {
        let waiting: Vec<Order> = self
            .on_instrument(instrument)
            .filter(|order| order.location == OrderLocation::Waiting)
            .filter(|order| !self.queue.contains(&DueEntry::Order(order.id)))
            .cloned()
            .collect();
        for Order { id, request, .. } in waiting.iter().filter(|order| order.starts_at(price)) {
            let OrderRequest { account, instrument, .. } = *request;
            self.order_mut(*id).extreme = Some(price);
            self.emit(TrailingStarted { order: *id, account, instrument, price });
        }
        for order in waiting.iter().filter(|order| order.is_due_at(price)) {
            self.queue.push_back(DueEntry::Order(order.id));
        }
        for order in &waiting {
            if let Some(extreme) = order.extreme {
                self.order_mut(order.id).extreme = Some(match order.request.side {
                    Side::Sell => extreme.max(price),
                    Side::Buy => extreme.min(price),
                });
            }
        }
    }

    fn run_triggered(&mut self, id: OrderId) {
        let OrderRequest { account, instrument, kind, side, .. } = self.order(id).request;
        let execution = self.next_execution(instrument);
        self.emit(OrderTriggered { order: id, account, instrument, execution });
        self.expire_other_of_pair(id);
        self.order_mut(id).location = OrderLocation::Running;
        self.note_closing_fill(&self.order(id).clone());
        if !kind.is_limit() && side == Side::Buy {
            // It held nothing while it waited.
            let check = |model: &Model| {
                let order = model.order(id);
                let needed = order.with_commission(model.dry_run(order).quote);
                model.check_need(order, needed, Occasion::Trigger)
            };
            let Ok(loan) = self.fund_triggered(id, check) else {
                return self.expire(id, OrderStatus::Rejected, CloseReason::InsufficientBalance);
            };
            self.lend_to(&self.order(id).clone(), loan);
        }
        if self.order(id).terms.peg == PegPrice::None || self.peg_triggered(id) {
            self.run(id);
        }
    }

    /// Resolves the price of a triggered pegged order. Returns whether it is still open.
    fn peg_triggered(&mut self, id: OrderId) -> bool {
        let mut order = self.order(id).clone();
        let OrderRequest { account, instrument, .. } = order.request;
        let found = self.peg_price(&order);
        if let Some(price) = found {
            order.pegged_price = price;
            self.emit(OrderPegged { order: id, account, instrument, price });
        }
        let checked = match found {
            Some(_) => self.check_by_pegged_price(&order),
            None => Err(RejectReason::NoPegPrice),
        };
        if let Err(reason) = checked {
            self.emit(OrderRefused { order: id, account, instrument, reason });
            self.expire(id, OrderStatus::Rejected, CloseReason::Refused);
            return false;
        }
        let pegged_price = order.pegged_price;
        let check = |model: &Model| {
            let order = Order { pegged_price, ..model.order(id).clone() };
            model.check_need(&order, order.need() - order.held, Occasion::Trigger)
        };
        let Ok(loan) = self.fund_triggered(id, check) else {
            self.expire(id, OrderStatus::Rejected, CloseReason::InsufficientBalance);
            return false;
        };
        self.order_mut(id).pegged_price = pegged_price;
        self.lend_to(&order, loan);
        self.update_hold_and_emit(id);
        true
    }
}

impl Order {
    /// Whether a trade at this price makes the order start trailing.
    fn starts_at(&self, price: Price) -> bool {
        let has_stop = !self.request.stop_price.is_zero();
        self.is_trailing() && self.extreme.is_none() && (!has_stop || self.is_reached_at(price))
    }

    /// Does a trade at this price trigger the order?
    fn is_due_at(&self, price: Price) -> bool {
        if !self.is_trailing() {
            return self.is_reached_at(price);
        }
        let Some(extreme) = self.extreme else { return false };
        let (price, extreme) = (i128::from(price.0), i128::from(extreme.0));
        let delta = i128::from(self.terms.trailing_delta);
        match self.request.side {
            Side::Sell => delta < 10_000 && price * 10_000 <= extreme * (10_000 - delta),
            Side::Buy => price * 10_000 >= extreme * (10_000 + delta),
        }
    }
}

//! Stops and targets that have lost their position. (§59)

use super::short_sales::{groups_of, total_remaining};
use super::short_sales_state::Closing;
use super::*;

impl Model {
    fn has_leftover_rules(&self, account: AccountId, stock: InstrumentId) -> bool {
        self.rules >= 22 && self.may_sell_short(account) && self.is_stock(stock)
    }

    /// Runs before the fill is settled, or the triggered order runs.
    pub(super) fn note_closing_fill(&mut self, order: &Order) {
        let OrderRequest { account, instrument, side, kind, time_in_force, .. } = order.request;
        if !self.has_leftover_rules(account, instrument) {
            return;
        }
        let closable = self.closable(account, instrument, side);
        let is_buy_in = self.short_sales.buy_ins.values().any(|buy_in| buy_in.order == order.id);
        let is_resting_limit = matches!(kind, OrderKind::Limit | OrderKind::LimitMaker)
            && !matches!(time_in_force, TimeInForce::Ioc | TimeInForce::Fok);
        if closable > 0 {
            let first = Closing { closable, has_buy_in: false, spares_others: true };
            let fills = self.short_sales.closed.entry((account, instrument, side)).or_insert(first);
            fills.has_buy_in |= is_buy_in;
            fills.spares_others &= is_resting_limit;
        }
    }

    pub(super) fn withdraw_leftovers(&mut self) {
        for ((account, stock, side), fills) in std::mem::take(&mut self.short_sales.closed) {
            let currency = self.instrument(stock).quote;
            let is_called = self.short_sales.calls.contains(&(account, currency));
            let takes_all = is_called || self.lacks_margin(account, currency, None);
            let reason = if is_called {
                CloseReason::MarginCall
            } else if fills.has_buy_in {
                CloseReason::Recall
            } else if takes_all {
                CloseReason::ReduceOnly
            } else {
                continue;
            };
            let mut groups = groups_of(side).to_vec();
            groups.retain(|group| {
                let mut orders = self.counted_orders(account, stock, OrderId::NONE);
                orders.retain(|order| self.order_group(order) == *group);
                let quantity = total_remaining(&orders);
                quantity > self.closable(account, stock, side)
                    && !(fills.spares_others && *group == (side, 0))
                    && (takes_all || quantity <= fills.closable)
            });
            self.withdraw_orders(account, stock, &groups, 0, reason);
        }
    }

    /// Takes from each buy-in what the market buys of its account will buy, and its `covers`. (§55)
    pub(super) fn reduce_buy_ins(
        &mut self,
        stock: InstrumentId,
        covers: &BTreeMap<AccountId, i128>,
    ) {
        for buy_in in Vec::from_iter(self.short_sales.buy_ins.values().copied()) {
            let Some(order) = self.orders.get(&buy_in.order).cloned() else { continue };
            let mut own = self.open_orders(buy_in.account, Some(stock));
            own.retain(|other| {
                let is_collected = other.location == OrderLocation::Collected;
                is_collected && other.request.side == Side::Buy && other.id != order.id
            });
            let bought = total_remaining(&own) + covers.get(&buy_in.account).unwrap_or(&0);
            if self.rules < 22 || buy_in.instrument != stock || bought == 0 {
                continue;
            }
            let short = self.closable(buy_in.account, stock, Side::Buy);
            let room = short - buy_in.short_max.0 - bought;
            let lot = i128::from(self.lot_size(stock));
            if room < lot {
                self.expire(order.id, OrderStatus::Expired, CloseReason::Exchange);
            } else if room < order.remaining().into() {
                let quantity = Quantity(order.executed + (room / lot * lot) as u64);
                self.amend_with_pair(order.id, quantity, order.request.client_order_id);
            }
        }
    }

    /// Takes from each buy-in the limit buys of its account that get a fill too. Returns whether it has changed one. (§55)
    pub(super) fn reduce_buy_ins_again(&mut self, stock: InstrumentId) -> bool {
        if self.rules < 23 {
            return false;
        }
        let Indication { price, quantity: mut unsold, .. } = self.indication(stock);
        let mut covers: BTreeMap<AccountId, i128> = BTreeMap::new();
        for buy in self.takers_at(stock, Side::Buy, price) {
            if unsold > 0 && buy.location != OrderLocation::Collected {
                *covers.entry(buy.request.account).or_default() += i128::from(buy.remaining());
            }
            unsold -= i128::from(buy.funded());
        }
        let events_before = self.events.len();
        self.reduce_buy_ins(stock, &covers);
        self.events.len() > events_before
    }

    /// Returns whether it has changed an order.
    pub(super) fn withdraw_before_uncross(&mut self, stock: InstrumentId) -> bool {
        let Indication { price, quantity, .. } = self.indication(stock);
        let is_collected = |order: &&Order| order.location == OrderLocation::Collected;
        let collected = self.on_instrument(stock).filter(is_collected);
        let sides: BTreeSet<(AccountId, Side)> =
            collected.map(|order| (order.request.account, order.request.side)).collect();
        let events_before = self.events.len();
        for (account, side) in sides {
            if quantity == 0 || !self.has_leftover_rules(account, stock) {
                continue;
            }
            let mut at_market = self.open_orders(account, Some(stock));
            at_market.retain(|order| order.request.side == side && is_collected(order));
            let taken = total_remaining(&at_market);
            let mut at_limit = self.book(stock, side);
            at_limit.retain(|order| order.request.account == account && order.crosses(price));
            let closable = self.closable(account, stock, side);
            let opens = closable > 0
                && !at_limit.is_empty()
                && taken + total_remaining(&at_limit) > closable;
            let currency = self.instrument(stock).quote;
            if opens && self.lacks_margin(account, currency, Some((stock, side))) {
                self.withdraw_orders(account, stock, &[(side, 0)], taken, CloseReason::ReduceOnly);
            }
        }
        self.events.len() > events_before
    }

    /// Returns the loan of a triggered order, which is amended to the short position if it cannot be paid otherwise.
    pub(super) fn fund_triggered(
        &mut self,
        id: OrderId,
        check: impl Fn(&Model) -> Result<i128, RejectReason>,
    ) -> Result<i128, RejectReason> {
        let order = self.order(id).clone();
        let OrderRequest { account, instrument, client_order_id, .. } = order.request;
        if check(self).is_err() && self.has_leftover_rules(account, instrument) {
            let lot = i128::from(self.lot_size(instrument));
            let cover = self.closable(account, instrument, Side::Buy) / lot * lot;
            if (1..order.remaining().into()).contains(&cover) {
                self.amend_with_pair(id, Quantity(cover as u64), client_order_id);
            }
        }
        check(self)
    }
}

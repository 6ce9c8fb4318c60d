//! An account's signed positions in stocks, from its balances, debts and open orders.

use protocol::futures::mul_div;
use protocol::short_sales::{OrderGroup, StockPosition, own_price, pair_price};
use protocol::{Amount, AssetId, InstrumentId, OrderStatus, Price, Quantity, SCALE, Side};

use crate::{Account, Accounts, Order};

impl Accounts {
    /// The balance less the debt.
    pub fn net_balance(&self, account: &Account, asset: AssetId) -> Amount {
        let balance = self.balance(account, asset);
        balance.free + balance.locked - self.short_sales.borrowed(account.id, asset)
    }

    /// The position as the engine's margin counts it. A copy without history leaves out the open orders.
    pub fn stock_position(
        &self,
        account: &Account,
        stock: InstrumentId,
        shares: AssetId,
        last_price: Price,
    ) -> StockPosition {
        let mut position = StockPosition::new(self.net_balance(account, shares), last_price);
        let mut at_last = [[Amount::ZERO; OrderGroup::COUNT]; 2];
        let open = account.on(stock).into_iter().flat_map(|activity| activity.open());
        for order in open.filter_map(|id| self.order(id)) {
            let Some(price) = self.counted_price(order) else { continue };
            let remaining = order.quantity.0.saturating_sub(order.executed.0 + order.prevented.0);
            let group = self.group_of(order);
            if price.is_zero() || (order.side == Side::Sell && price <= last_price) {
                at_last[order.side as usize][group as usize] += Quantity(remaining).into();
            } else {
                position.add_order(order.side, group, price, Quantity(remaining));
            }
        }
        // The engine rounds the value of these once for each group.
        for &side in Side::ALL {
            for group in OrderGroup::ALL {
                let quantity = at_last[side as usize][group as usize];
                let sums = position.open_orders_mut(side, group);
                sums.quantity += quantity;
                sums.value += Amount(mul_div(quantity.0, last_price.0.into(), SCALE.into()));
            }
        }
        position
    }

    /// A triggered stop and a pair count with the limit orders.
    fn group_of(&self, order: &Order) -> OrderGroup {
        let is_triggered = order.kind.is_contingent() && order.is_working();
        let is_paired = self.open_pair_of(order).is_some_and(|[stop, _]| stop.id == order.id);
        if is_triggered || is_paired { OrderGroup::Other } else { OrderGroup::of(order.kind) }
    }

    /// `None` for an order that does not count: a pending one, or the second of a pair.
    fn counted_price(&self, order: &Order) -> Option<Price> {
        if order.status == OrderStatus::PendingNew {
            return None;
        }
        match self.open_pair_of(order) {
            Some([_, second]) if second.id == order.id => None,
            Some([stop, second]) if stop.id == order.id => {
                Some(pair_price(order.side, own_price_of(stop), own_price_of(second)))
            }
            _ => Some(own_price_of(order)),
        }
    }

    /// The pair of the order's list, while both of its orders are open.
    fn open_pair_of(&self, order: &Order) -> Option<[&Order; 2]> {
        let list = self.list_of(order).filter(|list| list.kind.has_pair())?;
        let open = |index: usize| self.order(list.legs[index].order).filter(|leg| leg.is_open());
        Some([open(list.kind.orders() - 2)?, open(list.kind.orders() - 1)?])
    }
}

fn own_price_of(order: &Order) -> Price {
    let limit = if order.pegged_price.is_zero() { order.price } else { order.pegged_price };
    own_price(order.kind, limit, order.stop_price)
}

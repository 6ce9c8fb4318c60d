//! An account's signed positions in stocks, from its balances, debts and open orders.

use protocol::futures::mul_div;
use protocol::short_sales::{OrderGroup, StockPosition, own_price};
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
            if order.status == OrderStatus::PendingNew || self.is_second_of_pair(order) {
                continue;
            }
            let limit = if order.pegged_price.is_zero() { order.price } else { order.pegged_price };
            let remaining = order.quantity.0.saturating_sub(order.executed.0 + order.prevented.0);
            let price = own_price(order.kind, limit, order.stop_price);
            let group = OrderGroup::of(order.kind);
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

    fn is_second_of_pair(&self, order: &Order) -> bool {
        let Some(list) = self.list_of(order).filter(|list| list.kind.has_pair()) else {
            return false;
        };
        let first = list.legs[list.kind.orders() - 2].order;
        list.ends_with(order.id) && self.order(first).is_some_and(Order::is_open)
    }
}

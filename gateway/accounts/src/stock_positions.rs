//! An account's signed positions in stocks, from its balances, debts and open orders.

use protocol::short_sales::{StockPosition, own_price};
use protocol::{Amount, AssetId, InstrumentId, OrderStatus, Price, Quantity};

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
        let open = account.on(stock).into_iter().flat_map(|activity| activity.open());
        for order in open.filter_map(|id| self.order(id)) {
            if order.status == OrderStatus::PendingNew || self.is_second_of_pair(order) {
                continue;
            }
            let limit = if order.pegged_price.is_zero() { order.price } else { order.pegged_price };
            let remaining = order.quantity.0.saturating_sub(order.executed.0 + order.prevented.0);
            let price = own_price(order.kind, limit, order.stop_price);
            position.add_order(order.side, price, Quantity(remaining));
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

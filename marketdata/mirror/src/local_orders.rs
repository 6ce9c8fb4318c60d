//! The open local orders of a mirror, by the price at which each one acts. While the source stays away from
//! those prices, a fast replay can send many trades in one command.

use std::collections::{BTreeSet, HashMap};

use protocol::command::OrderRequest;
use protocol::futures::{AlgoAccepted, AlgoKind, AlgoRequest, AlgoStatus};
use protocol::{AccountId, Event, OrderId, OrderStatus, Price, Quantity, Side};

#[derive(Debug, Default)]
pub(crate) struct LocalOrders {
    orders: HashMap<OrderId, LocalOrder>,
    /// Algo ids are apart from order ids.
    algos: HashMap<OrderId, LocalAlgo>,
    /// The orders that act when the price falls to theirs, and when it rises to theirs.
    prices: [BTreeSet<(Price, OrderId)>; 2],
}

#[derive(Debug, Clone, Copy)]
struct LocalAlgo {
    /// Whether it acts on a rising price, and from which price on.
    rises: bool,
    price: Price,
    account: AccountId,
    quantity: Quantity,
}

#[derive(Debug, Clone, Copy)]
struct LocalOrder {
    request: OrderRequest,
    /// It waits for another order of its list.
    is_pending: bool,
    /// It waits for its stop price, or trails the price.
    is_waiting: bool,
    is_trailing: bool,
}

impl LocalOrder {
    /// Returns whether it acts on a rising price, and from which price on.
    fn acts_at(&self) -> (bool, Price) {
        let OrderRequest { kind, side, price, stop_price, .. } = self.request;
        match self {
            LocalOrder { is_pending: true, .. } => (true, Price(u64::MAX)),
            LocalOrder { is_waiting: false, .. } => (side == Side::Sell, price),
            LocalOrder { is_trailing: true, .. } => (true, Price::ZERO),
            _ => (kind.fires_on_rise(side), stop_price),
        }
    }
}

impl LocalOrders {
    /// Whether no order acts while the price stays in this range.
    pub(crate) fn are_outside(&self, (low, high): (Price, Price)) -> bool {
        let [falling, rising] = &self.prices;
        falling.last().is_none_or(|it| it.0 < low) && rising.first().is_none_or(|it| it.0 > high)
    }

    /// The account and the quantity of each order that acts in this range.
    pub(crate) fn inside(&self, (low, high): (Price, Price)) -> Vec<(AccountId, Quantity)> {
        let [falling, rising] = &self.prices;
        let falling = falling.iter().rev().take_while(|(price, _)| *price >= low);
        let rising = rising.iter().take_while(|(price, _)| *price <= high);
        let of_id = |&(_, id): &(Price, OrderId)| {
            let order = self.orders.get(&id).map(|own| (own.request.account, own.request.quantity));
            order.into_iter().chain(self.algos.get(&id).map(|algo| (algo.account, algo.quantity)))
        };
        falling.chain(rising).flat_map(of_id).collect()
    }

    /// Adds an order that was accepted.
    pub(crate) fn add(&mut self, id: OrderId, request: OrderRequest, is_pending: bool) {
        let is_waiting = request.kind.is_contingent();
        let is_trailing = is_waiting && request.stop_price.is_zero();
        self.insert(id, LocalOrder { request, is_pending, is_waiting, is_trailing });
    }

    pub(crate) fn add_algo(&mut self, AlgoAccepted { algo, request }: &AlgoAccepted) {
        let (rises, price) = match request.kind {
            AlgoKind::TrailingStopMarket => (true, Price::ZERO),
            kind => (kind.waits_for_rise(request.side), request.trigger_price),
        };
        self.prices[usize::from(rises)].insert((price, OrderId(algo.0)));
        let AlgoRequest { account, quantity, .. } = *request;
        self.algos.insert(OrderId(algo.0), LocalAlgo { rises, price, account, quantity });
    }

    /// Applies an event about an order that may be one of these.
    pub(crate) fn apply(&mut self, event: &Event) {
        match event {
            Event::OrderFilled(it) if it.status == OrderStatus::Filled => _ = self.remove(it.order),
            Event::OrderClosed(it) => _ = self.remove(it.order),
            Event::AlgoChanged(it) if it.status != AlgoStatus::New => {
                if let Some(LocalAlgo { rises, price, .. }) = self.algos.remove(&OrderId(it.algo.0))
                {
                    self.prices[usize::from(rises)].remove(&(price, OrderId(it.algo.0)));
                }
            }
            Event::OrderTriggered(it) => self.change(it.order, |order| order.is_waiting = false),
            Event::TrailingStarted(it) => self.change(it.order, |order| order.is_trailing = true),
            Event::OrderPegged(it) => self.change(it.order, |order| order.request.price = it.price),
            Event::OrderReplaced(it) => {
                self.change(it.order, |order| order.request.price = it.price)
            }
            Event::OrderDetailsChanged(changed) => {
                self.change(changed.order, |order| order.request.stop_price = changed.stop_price)
            }
            Event::OrderActivated(it) => self.change(it.order, |order| {
                order.is_pending = false;
                order.request.price =
                    Some(it.pegged_price).filter(|it| !it.is_zero()).unwrap_or(order.request.price);
            }),
            _ => {}
        }
    }

    fn change(&mut self, id: OrderId, change: impl FnOnce(&mut LocalOrder)) {
        if let Some(mut order) = self.remove(id) {
            change(&mut order);
            self.insert(id, order);
        }
    }

    fn insert(&mut self, id: OrderId, order: LocalOrder) {
        let (rises, price) = order.acts_at();
        self.prices[usize::from(rises)].insert((price, id));
        self.orders.insert(id, order);
    }

    fn remove(&mut self, id: OrderId) -> Option<LocalOrder> {
        let order = self.orders.remove(&id)?;
        let (rises, price) = order.acts_at();
        self.prices[usize::from(rises)].remove(&(price, id));
        Some(order)
    }
}

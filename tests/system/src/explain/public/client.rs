//! A test client for one instrument. It collects the API's depth, the trades, and the reports of its own orders.
//! Prices and quantities are in units of 10^-8.

use std::collections::BTreeMap;

use marketdata::{History, Market};
use protocol::command::OrderRequest;
use protocol::event::Trade;
use protocol::*;

use super::markets::TRADERS;

/// The public state after a command.
pub(super) struct View {
    /// The bids and the asks, as price and quantity.
    depth: [Vec<(i128, i128)>; 2],
    pub(super) status: InstrumentStatus,
    pub(super) is_collecting: bool,
}

impl View {
    pub(super) fn levels(&self, side: Side) -> &[(i128, i128)] {
        &self.depth[side as usize]
    }

    /// The quantity that an order could take.
    pub(super) fn within(&self, side: Side, limit: i128) -> i128 {
        let levels = self.levels(side.opposite()).iter();
        let within = levels.filter(|(price, _)| limit == 0 || !is_better(side, *price, limit));
        within.map(|(_, quantity)| quantity).sum()
    }

    pub(super) fn better(&self, side: Side, limit: i128) -> Vec<(i128, i128)> {
        let levels = self.levels(side).iter().copied();
        levels.filter(|(price, _)| is_better(side, *price, limit)).collect()
    }
}

/// Whether an order of this side has priority at `price` over one at `other`.
pub(super) fn is_better(side: Side, price: i128, other: i128) -> bool {
    if side == Side::Buy { price > other } else { price < other }
}

pub(super) struct SeenTrade {
    pub(super) price: i128,
    quantity: i128,
    pub(super) is_of_source: bool,
}

pub(super) struct SeenAuction {
    pub(super) price: i128,
    pub(super) quantity: i128,
    /// What the order got, and what its limit was.
    pub(super) filled: i128,
    pub(super) limit: i128,
    /// The aggregate trade of the auction, once that is known.
    aggregate: Option<AggregateTradeId>,
    sequence: u64,
}

pub(super) struct SeenOrder {
    owner: &'static str,
    pub(super) side: Side,
    /// 0 for a market order.
    pub(super) limit: i128,
    pub(super) stop: i128,
    pub(super) filled: i128,
    pub(super) is_working: bool,
    /// The command that closed or filled it.
    ended_at: Option<u64>,
    /// The trades of others since it began to wait or to work at its price.
    pub(super) trades: Vec<SeenTrade>,
    pub(super) auctions: Vec<SeenAuction>,
}

impl SeenOrder {
    fn new(owner: &'static str, request: &OrderRequest) -> SeenOrder {
        SeenOrder {
            owner,
            side: request.side,
            limit: request.price.0.into(),
            stop: request.stop_price.0.into(),
            filled: 0,
            is_working: request.stop_price.is_zero()
                && request.time_in_force != TimeInForce::AtClose,
            ended_at: None,
            trades: Vec::new(),
            auctions: Vec::new(),
        }
    }

    /// The lowest trade for a buy, and the highest for a sell; 0 without trades.
    pub(super) fn extreme(&self, side: Side) -> i128 {
        let prices = self.trades.iter().map(|trade| trade.price);
        if side == Side::Buy { prices.min() } else { prices.max() }.unwrap_or(0)
    }

    pub(super) fn traded_at_limit(&self) -> i128 {
        let trades = self.trades.iter().filter(|trade| trade.price == self.limit);
        trades.map(|trade| trade.quantity).sum()
    }

    pub(super) fn traded_through(&self) -> i128 {
        let is_through = |price| self.limit != 0 && is_better(self.side, self.limit, price);
        let trades = self.trades.iter().filter(|trade| is_through(trade.price));
        trades.map(|trade| trade.quantity).sum()
    }
}

pub(super) struct Client {
    market: Market,
    traders: BTreeMap<AccountId, &'static str>,
    events_read: usize,
    sequence: u64,
    /// By the sequence number of their command.
    pub(super) views: BTreeMap<u64, View>,
    pub(super) orders: BTreeMap<OrderId, SeenOrder>,
}

impl Client {
    pub(super) fn new() -> Client {
        Client {
            market: Market::new(History::default()),
            traders: BTreeMap::new(),
            events_read: 0,
            sequence: 0,
            views: BTreeMap::new(),
            orders: BTreeMap::new(),
        }
    }

    /// Reads the events that it has not seen yet.
    pub(super) fn read(&mut self, events: &[Event]) {
        let mut stamp = Stamp(0);
        for event in &events[self.events_read..] {
            if let Event::CommandBegan(began) = event {
                self.save_view();
                self.sequence = began.sequence.0;
                stamp = began.stamp;
            }
            self.market.apply(event, stamp);
            self.on_event(event);
        }
        self.save_view();
        self.events_read = events.len();
    }

    pub(super) fn open_orders(&self) -> Vec<(OrderId, &'static str)> {
        let open = self.orders.iter().filter(|(_, order)| order.ended_at.is_none());
        open.map(|(id, order)| (*id, order.owner)).collect()
    }

    /// The view after the order's last command, or the newest for an open order.
    pub(super) fn view_at_end(&self, order: &SeenOrder) -> &View {
        &self.views[&order.ended_at.unwrap_or(self.sequence)]
    }

    fn save_view(&mut self) {
        let Some(instrument) = self.market.any_instrument(InstrumentId(1)) else { return };
        let depth = [Side::Buy, Side::Sell].map(|side| {
            let levels = instrument.depth.levels(side);
            levels.map(|level| (level.price.0.into(), level.quantity.0)).collect()
        });
        let status = instrument.definition.status;
        let is_collecting =
            status.is_auction() || instrument.auction.is_some_and(|auction| auction.is_collecting);
        self.views.insert(self.sequence, View { depth, status, is_collecting });
    }

    fn on_event(&mut self, event: &Event) {
        let sequence = self.sequence;
        match event {
            Event::AccountDefined(defined) => {
                let trader = TRADERS.into_iter().find(|name| *name == defined.name.as_str());
                self.traders.extend(trader.map(|name| (defined.account, name)));
            }
            Event::OrderAccepted(accepted) => self.accept(accepted.order, &accepted.request),
            Event::OrderAcceptedWithTerms(accepted) => {
                self.accept(accepted.order, &accepted.request)
            }
            Event::OrderTriggered(triggered) => self.change(triggered.order, |order| {
                order.is_working = true;
                order.trades.clear();
            }),
            Event::OrderReplaced(replaced) => self.change(replaced.order, |order| {
                order.limit = replaced.price.0.into();
                order.trades.clear();
            }),
            Event::OrderFilled(fill) => self.change(fill.order, |order| {
                order.filled = fill.cumulative_quantity.0.into();
                order.ended_at = (fill.status == OrderStatus::Filled).then_some(sequence);
            }),
            Event::OrderClosed(closed) => {
                self.change(closed.order, |order| order.ended_at = Some(sequence))
            }
            Event::Trade(trade) => self.on_trade(trade, false),
            Event::SourceTraded(traded) => {
                traded.each().for_each(|(_, trade)| self.on_trade(&trade, true))
            }
            Event::AuctionUncrossed(uncross) => {
                let orders = self.orders.values_mut();
                for order in orders.filter(|order| order.ended_at.is_none() && order.is_working) {
                    order.auctions.push(SeenAuction {
                        price: uncross.price.0.into(),
                        quantity: uncross.quantity.0,
                        filled: 0,
                        limit: order.limit,
                        aggregate: None,
                        sequence,
                    });
                }
            }
            _ => {}
        }
    }

    fn accept(&mut self, id: OrderId, request: &OrderRequest) {
        if let Some(owner) = self.traders.get(&request.account) {
            self.orders.insert(id, SeenOrder::new(owner, request));
        }
    }

    fn change(&mut self, id: OrderId, change: impl FnOnce(&mut SeenOrder)) {
        if let Some(order) = self.orders.get_mut(&id) {
            change(order);
        }
    }

    fn on_trade(&mut self, trade: &Trade, is_of_source: bool) {
        let price = trade.price.0.into();
        let quantity = trade.quantity.0.into();
        for (id, order) in self.orders.iter_mut().filter(|(_, order)| order.ended_at.is_none()) {
            let is_own = [trade.maker_order, trade.taker_order].contains(id);
            if let Some(auction) = order.auctions.last_mut()
                && auction.sequence == self.sequence
                && *auction.aggregate.get_or_insert(trade.aggregate) == trade.aggregate
                && is_own
            {
                auction.filled += quantity;
            }
            if !is_own {
                order.trades.push(SeenTrade { price, quantity, is_of_source });
            }
        }
    }
}

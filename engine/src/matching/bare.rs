//! A standalone order book: the engine's book and queues without accounts, filters or client order ids.

use crate::event_buffer::EventBuffer;
use crate::matching::book::{Book, crosses};
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{EMPTY_ORDER, Order, Slab};
use protocol::event::{BookChanged, Trade};
use protocol::*;

/// The operations that a book supports. Workload files store the index of the variant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OperationKind {
    /// A limit order whose unfilled quantity rests in the book.
    Limit,
    /// A limit order whose unfilled quantity is discarded.
    ImmediateOrCancel,
    /// Takes the order `id` out of the book.
    Cancel,
    /// Changes the price and open quantity of the order `id`, which loses its priority.
    Replace,
}

/// One operation on a book.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Operation {
    pub kind: OperationKind,
    pub side: Side,
    /// Chosen by the caller; not 0, and not that of an order in the book.
    pub id: u64,
    /// Must not be 0. Ignored by a cancel.
    pub price: Price,
    /// Must not be 0. Ignored by a cancel.
    pub quantity: Quantity,
}

/// One book. Operations on orders that are not in it do nothing.
#[derive(Debug)]
pub struct BareBook {
    book: Book,
    slab: Slab,
    trade: TradeId,
    aggregate: AggregateTradeId,
    update: UpdateId,
}

const INSTRUMENT: InstrumentId = InstrumentId(1);

impl BareBook {
    /// Creates a book that is optimized for prices that are multiples of `tick`. Other prices work too.
    pub fn with_tick(tick: Price) -> BareBook {
        BareBook {
            book: Book::new(tick),
            slab: Slab::default(),
            trade: TradeId::NONE,
            aggregate: AggregateTradeId::NONE,
            update: UpdateId::NONE,
        }
    }

    /// Applies one operation: a [`Trade`] for each trade, a [`BookChanged`] for each change of a level.
    #[inline]
    pub fn apply(&mut self, operation: &Operation, out: &mut EventBuffer) {
        match operation.kind {
            OperationKind::Limit => self.limit(operation, true, out),
            OperationKind::ImmediateOrCancel => self.limit(operation, false, out),
            OperationKind::Cancel => {
                if let Some(index) = self.slab.find(OrderId(operation.id)) {
                    self.take_out(index, out);
                }
            }
            OperationKind::Replace => {
                if let Some(index) = self.slab.find(OrderId(operation.id)) {
                    self.replace(index, operation, out);
                }
            }
        }
    }

    #[inline]
    fn take_out(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let side = self.slab.get(index).side;
        let shown = self.slab.get(index).remaining;
        let level = self.book.remove(&mut self.slab, index, shown);
        self.changed(side, level, out);
        self.slab.remove(index);
    }

    #[inline]
    fn replace(&mut self, index: OrderIndex, operation: &Operation, out: &mut EventBuffer) {
        let side = self.slab.get(index).side;
        let shown = self.slab.get(index).remaining;
        let level = self.book.remove(&mut self.slab, index, shown);
        self.changed(side, level, out);
        let mut remaining = operation.quantity;
        if self.crosses(side, operation.price) {
            remaining = self.match_order(&Operation { side, ..*operation }, out);
            if remaining.is_zero() {
                self.slab.remove(index);
                return;
            }
        }
        let order = self.slab.get_mut(index);
        (order.price, order.remaining) = (operation.price, remaining);
        self.rest(index, out);
    }

    #[inline]
    fn crosses(&self, side: Side, price: Price) -> bool {
        self.book.best(side.opposite()).is_some_and(|best| crosses(side, price, best))
    }

    #[inline]
    fn rest(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let shown = self.slab.get(index).remaining;
        let level = self.book.insert(&mut self.slab, index, shown);
        debug_assert!(!self.book.is_crossed(), "the book is crossed");
        self.changed(self.slab.get(index).side, level, out);
    }

    #[inline]
    fn changed(&mut self, side: Side, level: crate::matching::book::Level, out: &mut EventBuffer) {
        self.update = self.update.next();
        out.emit(BookChanged {
            instrument: INSTRUMENT,
            update: self.update,
            side,
            price: level.price,
            quantity: LevelQuantity::new(level.quantity),
            orders: level.orders,
        });
    }

    #[inline]
    fn limit(&mut self, operation: &Operation, rests: bool, out: &mut EventBuffer) {
        let remaining = match self.crosses(operation.side, operation.price) {
            true => self.match_order(operation, out),
            false => operation.quantity,
        };
        if rests && !remaining.is_zero() {
            let index = self.slab.insert(Order {
                id: OrderId(operation.id),
                price: operation.price,
                remaining,
                account: AccountId(1),
                instrument: INSTRUMENT,
                side: operation.side,
                ..EMPTY_ORDER
            });
            self.rest(index, out);
        }
    }

    /// Trades while the order crosses the book. Returns the remaining quantity.
    fn match_order(&mut self, operation: &Operation, out: &mut EventBuffer) -> Quantity {
        let Operation { side, price, mut quantity, .. } = *operation;
        let mut previous = None;
        while let Some(maker) = self.book.front(side.opposite()) {
            let at = self.slab.get(maker).price;
            if quantity.is_zero() || !crosses(side, price, at) {
                break;
            }
            let same_price = previous.replace(at) == Some(at);
            quantity.0 -= self.trade(operation, quantity, maker, same_price, out).0;
        }
        quantity
    }

    /// One trade at the maker's price. Returns its quantity.
    fn trade(
        &mut self,
        taker: &Operation,
        wanted: Quantity,
        maker: OrderIndex,
        same_price: bool,
        out: &mut EventBuffer,
    ) -> Quantity {
        let Order { id: maker_order, price, remaining, .. } = *self.slab.get(maker);
        let quantity = wanted.min(remaining);
        assert!(!quantity.is_zero(), "a trade of nothing at {price}");
        self.trade = self.trade.next();
        if !same_price {
            self.aggregate = self.aggregate.next();
        }
        out.emit(Trade {
            instrument: INSTRUMENT,
            trade: self.trade,
            aggregate: self.aggregate,
            price,
            quantity,
            quote: notional(price, quantity),
            maker_order,
            taker_order: OrderId(taker.id),
            taker_side: taker.side,
        });
        if quantity == remaining {
            self.take_out(maker, out);
        } else {
            let level = self.book.reduce(self.slab.get(maker), quantity);
            self.slab.get_mut(maker).remaining.0 -= quantity.0;
            self.changed(taker.side.opposite(), level, out);
        }
        quantity
    }
}

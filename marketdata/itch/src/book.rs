//! The order books that ITCH messages build. A receiver keeps one, and the publisher's copy is its snapshot.

use std::collections::BTreeMap;

use protocol::{Amount, Price, Side};
use rustc_hash::FxHashMap;

use crate::message::{Body, Message, Stock, system_event, trading_state};
use crate::scale::Scale;

/// A resting order, in its symbol's scale.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Order {
    pub reference: u64,
    pub locate: u16,
    pub side: Side,
    pub price: u32,
    pub shares: u32,
    /// A lower number arrived earlier.
    arrival: u64,
}

impl Order {
    /// Sorts the best price first, and then by arrival.
    fn key(&self) -> (u32, u64) {
        (if self.side == Side::Buy { !self.price } else { self.price }, self.arrival)
    }
}

/// One symbol of the directory.
#[derive(Debug, Clone)]
pub struct Symbol {
    pub stock: Stock,
    pub scale: Scale,
    /// One of [`trading_state`].
    pub state: u8,
    /// The references of bids and of asks, in priority order.
    queues: [BTreeMap<(u32, u64), u64>; 2],
}

/// A message that contradicts those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{problem}: {message:?}")]
pub struct BookError {
    pub problem: &'static str,
    pub message: Message,
}

/// The books of all symbols. **Invariants:** each order is in its symbol's queue, and has shares.
#[derive(Debug, Clone, Default)]
pub struct Book {
    symbols: BTreeMap<u16, Symbol>,
    orders: FxHashMap<u64, Order>,
    arrivals: u64,
    /// The time of the last message.
    time_ns: u64,
}

impl Book {
    /// Applies the next message. The first message of a session or snapshot empties the book.
    pub fn apply(&mut self, message: &Message) -> Result<(), BookError> {
        self.time_ns = message.time_ns;
        self.change(message.locate, message.body)
            .map_err(|problem| BookError { problem, message: *message })
    }

    fn change(&mut self, locate: u16, body: Body) -> Result<(), &'static str> {
        const UNKNOWN_SYMBOL: &str = "the symbol is not in the directory";
        match body {
            Body::SystemEvent { code } if code == system_event::START[0] => {
                *self = Book { time_ns: self.time_ns, ..Book::default() };
            }
            Body::Directory { stock, shares_per_base, price_decimals } => {
                let scale = Scale::of_directory(shares_per_base, price_decimals)
                    .ok_or("the scale is invalid")?;
                let (state, queues) = (trading_state::HALTED, Default::default());
                let symbol =
                    self.symbols.entry(locate).or_insert(Symbol { stock, scale, state, queues });
                if symbol.queues.iter().any(|queue| !queue.is_empty()) {
                    return Err("the scale changes while orders rest");
                }
                (symbol.stock, symbol.scale) = (stock, scale);
            }
            Body::TradingAction { state, .. } => {
                self.symbols.get_mut(&locate).ok_or(UNKNOWN_SYMBOL)?.state = state;
            }
            Body::Add { reference, side, shares, price, .. } => {
                let symbol = self.symbols.get_mut(&locate).ok_or(UNKNOWN_SYMBOL)?;
                if shares == 0 || self.orders.contains_key(&reference) {
                    return Err("the order is empty, or rests already");
                }
                self.arrivals += 1;
                let order =
                    Order { reference, locate, side, price, shares, arrival: self.arrivals };
                symbol.queues[side as usize].insert(order.key(), reference);
                self.orders.insert(reference, order);
            }
            Body::Executed { reference, shares, .. } | Body::Cancel { reference, shares } => {
                self.reduce(reference, Some(shares))?;
            }
            Body::Delete { reference } => self.reduce(reference, None)?,
            Body::SystemEvent { .. }
            | Body::Trade { .. }
            | Body::Cross { .. }
            | Body::Imbalance { .. } => {}
        }
        Ok(())
    }

    /// Takes shares from an order, or all of them.
    fn reduce(&mut self, reference: u64, shares: Option<u32>) -> Result<(), &'static str> {
        let order = self.orders.get_mut(&reference).ok_or("the order does not rest")?;
        let left = shares.map_or(Some(0), |shares| order.shares.checked_sub(shares));
        order.shares = left.ok_or("the order has fewer shares")?;
        if order.shares == 0 {
            if let Some(symbol) = self.symbols.get_mut(&order.locate) {
                symbol.queues[order.side as usize].remove(&order.key());
            }
            self.orders.remove(&reference);
        }
        Ok(())
    }

    /// Returns the symbols with their locate codes, in ascending order.
    pub fn symbols(&self) -> impl Iterator<Item = (u16, &Symbol)> {
        self.symbols.iter().map(|(locate, symbol)| (*locate, symbol))
    }

    pub fn symbol(&self, locate: u16) -> Option<&Symbol> {
        self.symbols.get(&locate)
    }

    /// Returns the locate code of a symbol, by its full name or by its name in ITCH. `None` if there is none,
    /// or if the name was shortened and several symbols begin alike.
    pub fn locate(&self, name: &str) -> Option<u16> {
        let mut found = self.symbols().filter(|(locate, it)| {
            it.stock == Stock::of(name, *locate) || it.stock.0.trim_ascii_end() == name.as_bytes()
        });
        found.next().filter(|_| found.next().is_none()).map(|(locate, _)| locate)
    }

    pub fn order(&self, reference: u64) -> Option<&Order> {
        self.orders.get(&reference)
    }

    /// Returns the orders of one side, in priority order.
    pub fn orders(&self, locate: u16, side: Side) -> impl Iterator<Item = &Order> {
        let queue =
            self.symbol(locate).into_iter().flat_map(move |it| it.queues[side as usize].values());
        queue.filter_map(|reference| self.order(*reference))
    }

    /// Returns the price levels of one side, the best first, as `GET /api/v3/depth` has them.
    pub fn levels(&self, locate: u16, side: Side) -> impl Iterator<Item = (Price, Amount)> {
        let scale = self.symbol(locate).map(|it| it.scale);
        let mut orders = self.orders(locate, side).peekable();
        std::iter::from_fn(move || {
            let first = orders.next()?;
            let others = std::iter::from_fn(|| orders.next_if(|it| it.price == first.price));
            let shares = others.fold(u64::from(first.shares), |sum, it| sum + u64::from(it.shares));
            scale.map(|scale| (scale.price(first.price), scale.quantity(shares)))
        })
    }

    /// Returns the messages that build this book.
    pub fn snapshot(&self) -> impl Iterator<Item = Message> {
        let start = system_event::START.map(|code| (0, Body::SystemEvent { code }));
        let directory = self.symbols().map(|(locate, it)| (locate, directory(it.stock, it.scale)));
        let states = self.symbols().map(|(locate, &Symbol { stock, state, .. })| {
            (locate, Body::TradingAction { stock, state })
        });
        let orders = self.symbols().flat_map(move |(locate, &Symbol { stock, .. })| {
            let orders = Side::ALL.iter().flat_map(move |side| self.orders(locate, *side));
            orders.map(move |&Order { reference, side, shares, price, .. }| {
                (locate, Body::Add { reference, side, shares, stock, price })
            })
        });
        let all = start.into_iter().chain(directory).chain(states).chain(orders);
        all.map(|(locate, body)| Message { locate, time_ns: self.time_ns, body })
    }
}

pub(crate) fn directory(stock: Stock, scale: Scale) -> Body {
    let (shares_per_base, price_decimals) = (scale.shares_per_base(), scale.price_decimals.into());
    Body::Directory { stock, shares_per_base, price_decimals }
}

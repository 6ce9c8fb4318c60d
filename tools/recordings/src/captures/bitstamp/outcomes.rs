//! The order outcomes that the exchange logged, used to find the two orders behind a printed trade.

use super::format::{Entry, Order, Record};
use marketdata::crosses;
use protocol::{Price, Quantity, Side};
use std::collections::HashMap;

/// The maximum time between a trade and the lines of its two orders, before or after it.
const APART_MS_MAX: u64 = 1_000;
/// An order for a fixed quote amount leaves at most its amount divided by this.
const QUOTE_REMAINDER_PARTS: u64 = 1_000;

/// One line which shows that an order traded.
#[derive(Debug, Clone, Copy)]
pub(super) struct Outcome {
    line: u64,
    received_ms: u64,
    pub(super) id: u64,
    side: Side,
    /// The order's price at that time.
    price: Price,
    traded_quantity: TradedQuantity,
    /// The exchange had changed the order's price before.
    pub(super) is_repriced: bool,
    is_used: bool,
}

/// The traded quantity of an order, as far as its line shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TradedQuantity {
    Exactly(Quantity),
    /// The order's previous amount is not known.
    Unknown,
    /// It was canceled with this remainder. An order for a fixed quote amount trades nearly that much at the
    /// same time, and its line still shows the amount from before the trade.
    CanceledWith(Quantity),
}

#[derive(Debug, Clone, Copy)]
struct LastState {
    /// The price at creation.
    price: Price,
    amount: Quantity,
    is_repriced: bool,
}

impl Outcome {
    fn is_exact(&self) -> bool {
        matches!(self.traded_quantity, TradedQuantity::Exactly(_))
    }

    /// Whether the line is consistent with such a trade. An order that is created later in the log was the
    /// taker; any other order with an unknown amount must have rested at the trade's price.
    fn is_consistent_with(&self, price: Price, quantity: Quantity, is_late: bool) -> bool {
        match self.traded_quantity {
            TradedQuantity::Exactly(traded) => traded == quantity,
            TradedQuantity::Unknown => self.price == price || is_late,
            TradedQuantity::CanceledWith(rest) => {
                let missing = rest.0.checked_sub(quantity.0);
                missing.is_some_and(|missing| missing <= rest.0 / QUOTE_REMAINDER_PARTS)
                    && self.price == price
            }
        }
    }

    /// Whether the line shows the full amount although the order traded.
    pub(super) fn hides_its_trade(&self) -> bool {
        matches!(self.traded_quantity, TradedQuantity::CanceledWith(_))
    }
}

#[derive(Debug, Default)]
pub(super) struct Outcomes {
    list: Vec<Outcome>,
    last: HashMap<u64, LastState>,
    created: HashMap<u64, u64>,
}

impl Outcomes {
    pub(super) fn note(&mut self, record: &Record) {
        match record.entry {
            Entry::Created(order) => {
                self.created.entry(order.id).or_insert(record.line);
                let Order { price, amount, .. } = order;
                self.last.entry(order.id).or_insert(LastState {
                    price,
                    amount,
                    is_repriced: false,
                });
            }
            Entry::Changed(order) => self.changed(order, record, false),
            Entry::Deleted(order) => self.changed(order, record, true),
            Entry::Trade(_) | Entry::Snapshot(_) => (),
        }
    }

    fn changed(&mut self, order: Order, record: &Record, is_deleted: bool) {
        let Order { id, side, price, amount } = order;
        let before = self.last.get(&id).copied();
        let is_repriced = before.is_some_and(|last| last.is_repriced || last.price != price);
        let first_price = before.map_or(price, |last| last.price);
        self.last.insert(id, LastState { price: first_price, amount, is_repriced });
        let traded_quantity = match before {
            _ if is_deleted && !amount.is_zero() => TradedQuantity::CanceledWith(amount),
            Some(last) if last.amount == amount => return,
            Some(last) => TradedQuantity::Exactly(Quantity(last.amount.0.saturating_sub(amount.0))),
            None => TradedQuantity::Unknown,
        };
        let (line, received_ms, is_used) = (record.line, record.received_ms, false);
        let outcome =
            Outcome { line, received_ms, id, side, price, traded_quantity, is_repriced, is_used };
        self.list.push(outcome);
    }

    /// Returns the bid and the ask whose lines match this trade. Each line is used for one trade only.
    pub(super) fn pair(
        &mut self,
        line: u64,
        received_ms: u64,
        price: Price,
        quantity: Quantity,
    ) -> Option<[Outcome; 2]> {
        let from = self.list.partition_point(|it| it.received_ms + APART_MS_MAX < received_ms);
        let fits = |(_, it): &(usize, &Outcome)| {
            let limit_holds = crosses(it.side, it.price.0, price.0);
            let is_late = self.is_before_create(it);
            !it.is_used && limit_holds && it.is_consistent_with(price, quantity, is_late)
        };
        let near = self.list.iter().enumerate().skip(from);
        let near = near.take_while(|(_, it)| it.received_ms <= received_ms + APART_MS_MAX);
        let near: Vec<(usize, &Outcome)> = near.filter(fits).collect();
        let bids = near.iter().filter(|(_, it)| it.side == Side::Buy);
        let asks = || near.iter().filter(|(_, it)| it.side == Side::Sell);
        let pairs = bids.flat_map(|bid| asks().map(move |ask| (bid, ask)));
        // One of the two must have rested at the trade's price, and one must show the exact quantity.
        let pairs = pairs.filter(|((_, bid), (_, ask))| {
            (bid.price == price || ask.price == price) && (bid.is_exact() || ask.is_exact())
        });
        let (bid, ask) = pairs
            .min_by_key(|((_, bid), (_, ask))| {
                let inexact = u8::from(!bid.is_exact()) + u8::from(!ask.is_exact());
                (inexact, bid.line.abs_diff(line) + ask.line.abs_diff(line))
            })
            .map(|(bid, ask)| (bid.0, ask.0))?;
        for at in [bid, ask] {
            self.list.get_mut(at)?.is_used = true;
        }
        Some([*self.list.get(bid)?, *self.list.get(ask)?])
    }

    /// Whether the exchange changes the order's price anywhere in the log.
    pub(super) fn is_repriced(&self, id: u64) -> bool {
        self.last.get(&id).is_some_and(|last| last.is_repriced)
    }

    /// Whether the log has no create for the order.
    pub(super) fn is_from_before(&self, outcome: &Outcome) -> bool {
        !self.created.contains_key(&outcome.id)
    }

    pub(super) fn is_before_create(&self, outcome: &Outcome) -> bool {
        self.created.get(&outcome.id).is_some_and(|line| *line > outcome.line)
    }
}

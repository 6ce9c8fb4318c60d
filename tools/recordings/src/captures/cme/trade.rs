//! Replay of a trade as the aggressor's order. The engine's fills are compared with the exchange's.
//!
//! The engine's fills for a T row must match the F rows that follow it, in sequence: same order, price and
//! quantity. If they do not, the difference needs a cause. The replay then adopts the exchange's fills and
//! re-enters the affected levels in the exchange's sequence, so that the difference does not spread.

use super::super::tap::Trade;
use super::causes::{Cause, Difference, Fill};
use super::format::{Print, RowLocation, quantity};
use super::replay::Replay;
use marketdata::rank;
use protocol::{SCALE, Side};
use std::collections::BTreeSet;

impl Replay {
    /// `fills` are the rows that follow the trade; those on the aggressor's side are its own.
    pub(super) fn trade(&mut self, location: RowLocation, print: Print, fills: &[Print]) {
        let Some(side) = print.side.filter(|_| self.is_entered) else {
            self.tally.without_aggressor += u64::from(self.is_entered);
            self.tally.suspended_trades += u64::from(!self.is_entered);
            self.add_hidden(print, 0);
            return fills.iter().for_each(|fill| self.reduce(fill.id, fill.size));
        };
        let is_own = |fill: &Print| fill.side == Some(side) && [fill.id, 0].contains(&print.id);
        let (own, real): (Vec<Print>, Vec<Print>) = fills.iter().partition(|fill| is_own(fill));
        // An aggressor that was resting stays in the book until a later row.
        for fill in own {
            self.reduce(fill.id, fill.size);
        }
        let fill = |fill: &Print| Fill { id: Some(fill.id), price: fill.price, size: fill.size };
        let real: Vec<Fill> = real.iter().map(fill).collect();
        let made = self.aggress(side, print);
        self.add_hidden(print, made.iter().map(|fill| fill.size).sum());
        self.tally.judged += 1;
        match made == real && !real.is_empty() {
            true => {
                self.tally.exact += 1;
                self.fill(&real);
            }
            false => self.differ(location, print, side, &made, &real),
        }
    }

    /// Passes on the part of a trade that the engine has not filled: that of icebergs, hidden orders and
    /// auctions. Without an aggressor, the taker is a seller if the price is at or below the best bid.
    fn add_hidden(&mut self, print: Print, filled: u64) {
        let Some(size @ 1..) = print.size.checked_sub(filled) else { return };
        let is_at_bid = self.venue.book.best(Side::Buy).is_some_and(|bid| print.price.0 <= bid);
        let taker_side = print.side.unwrap_or(if is_at_bid { Side::Sell } else { Side::Buy });
        self.venue.add_hidden(Trade { taker_side, price: print.price, quantity: quantity(size) });
    }

    /// Enters the aggressor with the trade's price and quantity. None of it rests.
    fn aggress(&mut self, side: Side, print: Print) -> Vec<Fill> {
        self.venue.take(side, print.price, quantity(print.size), |_, _| ());
        let made = self.venue.last_trades().map(|trade| {
            let id = self.ids.get(&trade.maker_order).copied();
            Fill { id, price: trade.price, size: trade.quantity.0 / SCALE }
        });
        made.collect()
    }

    /// Takes the exchange's fills off the queues.
    fn fill(&mut self, fills: &[Fill]) {
        for fill in fills {
            let Some(id) = fill.id else { continue };
            self.touched.extend(self.queues.level_of(id));
            let Some(resting) = self.queues.get_mut(id) else { continue };
            resting.executed += fill.size;
            resting.remaining = resting.remaining.saturating_sub(fill.size);
            let (order, rest) = (resting.order, resting.remaining);
            if rest == 0 {
                self.queues.remove(id);
                self.ids.remove(&order);
            }
        }
    }

    /// Records the causes of a difference, and resets the engine's levels to the exchange's.
    fn differ(
        &mut self,
        location: RowLocation,
        print: Print,
        side: Side,
        made: &[Fill],
        real: &[Fill],
    ) {
        let causes = self.causes(print, side, made, real);
        let sum = |fills: &[Fill]| -> u64 { fills.iter().map(|fill| fill.size).sum() };
        self.tally.same_total += u64::from(sum(made) == sum(real));
        if causes.contains(&Cause::Unexplained) {
            self.tally.unexplained.add(|| {
                let (price, made, real) = (print.price, show(made), show(real));
                format!("{location}: {} at {price}: exchange {real}, engine {made}", print.size)
            });
        }
        let is_self_match = causes.contains(&Cause::SelfMatch);
        *self.tally.causes.entry(causes.into_iter().collect()).or_default() += 1;
        let resting = side.opposite();
        let mut levels: BTreeSet<_> = made.iter().map(|fill| (resting, fill.price.0)).collect();
        levels.extend(real.iter().filter_map(|fill| self.queues.level_of(fill.id?)));
        if is_self_match {
            for id in self.canceled_up_to(resting, print.price) {
                levels.extend(self.queues.level_of(id));
                self.queues.remove(id);
            }
        }
        self.fill(real);
        for (side, price) in levels {
            self.touched.insert((side, price));
            self.enter_level(side, price);
        }
    }

    /// Must be called while the queues are still as they were before the trade.
    fn causes(&self, print: Print, side: Side, made: &[Fill], real: &[Fill]) -> BTreeSet<Cause> {
        let resting = side.opposite();
        let is_better = |price: u64| rank(resting, price) < rank(resting, print.price.0);
        let levels = self.queues.levels(resting).take_while(|level| is_better(level.0));
        let queue = self.queues.queue(resting, print.price.0);
        let filled = real.iter().filter_map(|fill| fill.id);
        Difference {
            size: print.size,
            made,
            real,
            queue: queue.map(|it| (it.id, it.remaining)).collect(),
            better: levels.flat_map(|level| level.1.iter().map(|it| it.id)).collect(),
            never_rested: filled.filter(|id| self.queues.level_of(*id).is_none()).collect(),
            unplaced: &self.unplaced,
            canceled: &self.canceled,
            icebergs: &self.icebergs,
        }
        .causes()
    }
}

fn show(fills: &[Fill]) -> String {
    let fill = |fill: &Fill| {
        let id = fill.id.map_or("?".into(), |id| id.to_string());
        format!("{id} {} at {}", fill.size, fill.price)
    };
    fills.iter().map(fill).collect::<Vec<_>>().join(", ")
}

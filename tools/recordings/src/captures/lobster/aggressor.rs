//! Replay of simultaneous executions as the single aggressor order that must have caused them.
//!
//! Consecutive rows of type 4 count as one aggressor if they have the same time and side, and move away from
//! the best price. The aggressor is entered as one LIMIT IOC on the other side, at the last row's price, for
//! the total quantity. The engine's fills must match these rows in sequence: same order, price and quantity.
//! After each fill, the book must equal that row's book.
//!
//! Where the exchange did not fill the oldest order at the best price, the row is an exception. Its fill is
//! applied by cancel or amend, so the book still matches the exchange's.

use super::format::{OrderChange, Step, price, quantity};
use super::judge::Outcome;
use super::queues::{Fit, Queue};
use super::replay::Replay;
use marketdata::rank;
use protocol::{Event, OrderId, Price, Quantity, Side};
use std::collections::BTreeMap;

/// One row's execution, which the engine must reproduce.
struct ExpectedFill<'a> {
    step: &'a Step,
    maker: OrderId,
    change: OrderChange,
}

impl ExpectedFill<'_> {
    fn fill(&self) -> (OrderId, Price, Quantity) {
        (self.maker, price(self.change.price), quantity(self.change.size))
    }
}

impl Replay {
    /// Rows that follow price-time priority form one aggressor. The others are counted, and the exchange's
    /// fill is applied by a cancel or an amend.
    pub(super) fn run(&mut self, run: &[Step]) {
        self.prepare(run);
        let (mut aggressor, mut outcomes) = (Vec::new(), Vec::new());
        for step in run {
            let Some(change) = step.execution() else { continue };
            let fit = self.fit(step, change);
            let follows = matches!(fit, Fit::Oldest | Fit::OldestUnseen);
            match follows.then(|| self.queues.fill_oldest(change.side, change.price, change.size)) {
                Some(Some(maker)) => aggressor.push(ExpectedFill { step, maker, change }),
                _ => {
                    outcomes.extend(self.enter(std::mem::take(&mut aggressor)));
                    self.reduce(change);
                    outcomes.push(self.checker.row(&self.venue.book, step));
                }
            }
        }
        outcomes.extend(self.enter(aggressor));
        let Some(last) = run.last() else { return };
        if outcomes.contains(&Outcome::Mismatch) {
            return self.seed(last);
        }
        for outcome in outcomes {
            self.settle(last, &outcome);
        }
    }

    /// Classifies the execution against price-time priority, and counts it.
    fn fit(&mut self, step: &Step, change: OrderChange) -> Fit {
        let OrderChange { name, side, price: level, size } = change;
        let fit = self.queues.fit(side, level, name, size);
        let tally = &mut self.tally;
        tally.executions += 1;
        tally.at_best += u64::from(fit != Fit::NotBest);
        tally.seen += u64::from(self.queues.is_seen(side, level, name));
        let why = match fit {
            Fit::Oldest => {
                tally.seen_oldest += 1;
                return fit;
            }
            Fit::OldestUnseen => {
                tally.unseen_oldest += 1;
                return fit;
            }
            Fit::NotBest => "not at the best price",
            Fit::BehindUnseen => "behind quantity that rested there before",
            Fit::BehindSeen => "behind an older order",
            Fit::UnseenShort => "more than rested there unseen",
            Fit::TooLarge => "more than the order had",
        };
        let (price, line) = (price(level), step.line);
        tally.exceptions.add(|| format!("line {line}: order {name}, {size} at {price}: {why}"));
        fit
    }

    /// Prepares unseen quantity to be executed row by row. Quantity that an aggressor takes in several fills
    /// is split into orders of those sizes, and levels that become visible while it matches are entered
    /// before it.
    fn prepare(&mut self, run: &[Step]) {
        let mut pieces: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
        for OrderChange { name, side, price, size } in run.iter().filter_map(Step::execution) {
            if !self.queues.is_seen(side, price, name) {
                pieces.entry(price).or_default().push(size);
            }
        }
        let Some((step, OrderChange { side, .. })) =
            run.first().zip(run.first().and_then(Step::execution))
        else {
            return;
        };
        for (price, sizes) in &pieces {
            if sizes.len() > 1 || self.queues.unseen_head(side, *price).count() > 1 {
                self.cut_level(side, *price, sizes, step);
            }
        }
        for step in run.iter().filter(|step| step.row.is_possible()) {
            for &(price, size) in step.row.side(side) {
                if self.lies_behind_all(side, price) {
                    self.checker.hide(side, price);
                    let sizes = pieces.get(&price).map_or(&[][..], Vec::as_slice);
                    self.add_pieces(side, price, size, sizes, step);
                }
            }
        }
    }

    fn lies_behind_all(&self, side: Side, price: u64) -> bool {
        let worst = self.queues.levels(side).next_back();
        let is_behind = worst.is_none_or(|(worst, _)| rank(side, price) > rank(side, worst));
        is_behind && !self.queues.would_trade(side, price)
    }

    /// Re-enters the level in the same order, with the unseen quantity at its front split into these sizes.
    fn cut_level(&mut self, side: Side, price: u64, sizes: &[u64], step: &Step) {
        let unseen: u64 = self.queues.unseen_head(side, price).map(|it| it.remaining).sum();
        if unseen == 0 {
            return;
        }
        let queue = self.cancel_level(side, price);
        self.add_pieces(side, price, unseen, sizes, step);
        for resting in queue.iter().skip_while(|resting| resting.name.is_none()) {
            let change = OrderChange { name: 0, side, price, size: resting.remaining };
            self.add(change, resting.name, step);
        }
        self.inherit(side, price, &queue);
    }

    /// Maps the level's new orders to those of `before`, from the back. The remaining ones map to its front.
    fn inherit(&mut self, side: Side, level: u64, before: &Queue) {
        let head = before.iter().take_while(|resting| resting.name.is_none()).count();
        let olders = before.iter().skip(head).rev().chain(before.front().into_iter().cycle());
        for ((successor, _), older) in
            self.venue.queue(side, price(level)).into_iter().rev().zip(olders)
        {
            self.venue.inherit(successor, older.order);
        }
    }

    fn add_pieces(&mut self, side: Side, price: u64, size: u64, sizes: &[u64], step: &Step) {
        for size in cut(size, sizes) {
            self.add(OrderChange { name: 0, side, price, size }, None, step);
        }
    }

    /// Enters the aggressor and compares fill by fill, row by row.
    fn enter(&mut self, expected: Vec<ExpectedFill<'_>>) -> Vec<Outcome> {
        let Some(OrderChange { side, price: last, .. }) = expected.last().map(|it| it.change)
        else {
            return Vec::new();
        };
        let total = quantity(expected.iter().map(|fill| fill.change.size).sum());
        let (mut fills, mut outcomes) = (Vec::new(), Vec::new());
        let judge = &mut self.checker;
        self.venue.take(side.opposite(), price(last), total, |book, event| match event {
            Event::Trade(trade) => fills.push((trade.maker_order, trade.price, trade.quantity)),
            // The maker's level after its fill, which is what the execution's row shows.
            Event::BookChanged(_) => {
                let row = fills.len().checked_sub(1).and_then(|at| expected.get(at));
                outcomes.extend(row.map(|row| judge.row(book, row.step)));
            }
            _ => (),
        });
        for row in expected.iter().skip(outcomes.len()) {
            outcomes.push(self.checker.row(&self.venue.book, row.step));
        }
        outcomes.extend(self.compare_fills(&expected, &fills));
        outcomes
    }

    /// If the fills differ, the engine has other orders than the exchange, so the book must be seeded again.
    fn compare_fills(
        &mut self,
        expected: &[ExpectedFill<'_>],
        fills: &[(OrderId, Price, Quantity)],
    ) -> Option<Outcome> {
        let tally = &mut self.tally;
        tally.aggressors += 1;
        tally.fills_expected += expected.len() as u64;
        let equal = expected.iter().zip(fills).filter(|(row, fill)| row.fill() == **fill).count();
        tally.fills_equal += equal as u64;
        if equal == expected.len() && equal == fills.len() {
            return None;
        }
        let lines = expected.first().zip(expected.last());
        let (from, to) = lines.map_or((0, 0), |(from, to)| (from.step.line, to.step.line));
        tally.fills_differ.add(|| {
            let expected: Vec<_> = expected.iter().map(ExpectedFill::fill).collect();
            format!("lines {from} to {to}: expected {expected:?}, engine {fills:?}")
        });
        Some(Outcome::Mismatch)
    }
}

/// Splits a size into these pieces. The last piece also gets the remainder.
fn cut(size: u64, pieces: &[u64]) -> Vec<u64> {
    let mut rest = size;
    let mut cut = Vec::new();
    for &piece in pieces.split_last().map_or(&[][..], |(_, pieces)| pieces) {
        if piece >= rest {
            break;
        }
        cut.push(piece);
        rest -= piece;
    }
    cut.push(rest);
    cut
}

//! The part of a book that one subscriber has, and the changes that bring it up to date.

use std::collections::HashSet;

use marketdata::{Depth, DepthDiff};
use protocol::event::BookChanged;
use protocol::{Amount, Price, Side, UpdateId};

use super::entries::{Action, BookUpdate, LevelChange, Levels, SIDES};
use super::request::Content;

/// Returns the levels that a snapshot has.
pub(super) fn levels(depth: &Depth, content: &Content) -> Levels {
    [0, 1].map(|at| {
        let count = if content.sides[at] { content.depth } else { 0 };
        depth.levels(SIDES[at]).take(count).map(|it| (it.price, it.quantity)).collect()
    })
}

/// A subscription to every change of the book.
pub(super) struct AllLevels {
    /// The prices that the subscriber has, on each side. They tell a new level from a changed one.
    known: [HashSet<Price>; 2],
    diff: DepthDiff,
    /// The id after the last one sent. A synthetic book can take an id without changing a level.
    first_update: UpdateId,
    /// The number of changes in `diff`, some of which may be at the same price.
    pub(super) changes: usize,
}

impl AllLevels {
    pub(super) fn new(snapshot: &Levels, last_update: UpdateId) -> AllLevels {
        let known = snapshot.each_ref().map(|levels| levels.iter().map(|it| it.0).collect());
        AllLevels { known, diff: DepthDiff::new(), first_update: last_update.next(), changes: 0 }
    }

    pub(super) fn add(&mut self, change: &BookChanged) {
        self.diff.add(change);
        self.changes += 1;
    }

    /// Whether the change has the update id of the one before, as the changes of a synthetic book do.
    pub(super) fn is_continued_by(&self, change: &BookChanged) -> bool {
        change.update == self.diff.last_update()
    }

    /// With `deletes_unknown`, a level that the subscriber never had is deleted too, so no update id is missing.
    pub(super) fn take_update(&mut self, deletes_unknown: bool) -> Option<BookUpdate> {
        if std::mem::take(&mut self.changes) == 0 {
            return None;
        }
        let mut changes = Changes::default();
        let sides = SIDES.into_iter().zip([self.diff.bids(), self.diff.asks()]);
        for ((side, levels), known) in sides.zip(&mut self.known) {
            for (price, quantity) in levels {
                if quantity != Amount::ZERO {
                    let action = if known.insert(price) { Action::New } else { Action::Change };
                    changes.set(action, side, (price, quantity));
                } else if known.remove(&price) || deletes_unknown {
                    changes.delete(side, price);
                }
            }
        }
        let (first_update, last_update) = (Some(self.first_update), self.diff.last_update());
        self.first_update = last_update.next();
        self.diff.clear();
        Some(BookUpdate { changes: changes.finish()?, first_update, last_update })
    }
}

/// A subscription to the best levels. They are compared with those that were sent last.
pub(super) struct BestLevels {
    pub(super) sent: Levels,
    /// The book changed since they were compared.
    pub(super) is_stale: bool,
}

impl BestLevels {
    /// Reads the current levels into `sent`. Returns the previous ones if they differ.
    pub(super) fn refresh(&mut self, depth: &Depth, content: &Content) -> Option<Levels> {
        if !std::mem::take(&mut self.is_stale) {
            return None;
        }
        let before = std::mem::replace(&mut self.sent, levels(depth, content));
        (before != self.sent).then_some(before)
    }

    /// With `is_ticker`, a change replaces the best level whatever its price was.
    pub(super) fn take_update(
        &mut self,
        depth: &Depth,
        content: &Content,
        is_ticker: bool,
    ) -> Option<BookUpdate> {
        let before = self.refresh(depth, content)?;
        let mut changes = Changes::default();
        for ((side, before), now) in SIDES.into_iter().zip(&before).zip(&self.sent) {
            match (before.as_slice(), now.as_slice()) {
                ([old], [new]) if is_ticker && old != new => {
                    changes.set(Action::Change, side, *new)
                }
                _ => changes.compare(side, before, now),
            }
        }
        let last_update = depth.last_update();
        Some(BookUpdate { changes: changes.finish()?, first_update: None, last_update })
    }
}

/// The changes of one update. Deletions go first, so that a subscriber's book is not crossed or too deep midway.
#[derive(Default)]
struct Changes {
    deletions: Vec<LevelChange>,
    others: Vec<LevelChange>,
}

impl Changes {
    fn delete(&mut self, side: Side, price: Price) {
        let (action, quantity) = (Action::Delete, Amount::ZERO);
        self.deletions.push(LevelChange { action, side, price, quantity });
    }

    fn set(&mut self, action: Action, side: Side, (price, quantity): (Price, Amount)) {
        self.others.push(LevelChange { action, side, price, quantity });
    }

    /// Adds the differences between two states of one side.
    fn compare(&mut self, side: Side, before: &[(Price, Amount)], now: &[(Price, Amount)]) {
        let is_better = |a: Price, b: Price| if side == Side::Buy { a > b } else { a < b };
        let mut before = before.iter().peekable();
        for level in now {
            while let Some(gone) = before.next_if(|old| is_better(old.0, level.0)) {
                self.delete(side, gone.0);
            }
            match before.next_if(|old| old.0 == level.0) {
                Some(old) if old == level => {}
                Some(_) => self.set(Action::Change, side, *level),
                None => self.set(Action::New, side, *level),
            }
        }
        before.for_each(|gone| self.delete(side, gone.0));
    }

    fn finish(mut self) -> Option<Vec<LevelChange>> {
        self.deletions.append(&mut self.others);
        Some(self.deletions).filter(|all| !all.is_empty())
    }
}

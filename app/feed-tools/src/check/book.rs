//! The comparison of a followed book with that of a new connection, at the same update.
//!
//! The followed feed repairs its book with snapshots, after which that comparison cannot show an earlier error. So each of
//! them is compared with the book that it replaces.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use feed::adapter::Venue;
use marketdata::{FeedBook, FeedSource, LevelBook};
use protocol::feed::FeedState;
use protocol::{FeedEvent, Side};

use super::finding::{Finding, decimal};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Followed,
    Fresh,
}

/// A book at one update.
#[derive(Clone)]
struct KeptBook {
    book: FeedBook,
    scales: (u8, u8),
    received: Instant,
    /// No update has followed its snapshot. Two equal snapshots would prove nothing about a stream.
    is_snapshot: bool,
}

#[derive(Default)]
pub(super) struct BookComparison {
    /// The books of each [`Role`] by update, from the comparison's start until its result or its timeout.
    kept: Option<[BTreeMap<u64, KeptBook>; 2]>,
    /// The followed book as of its last message.
    followed: Option<KeptBook>,
    is_loading_snapshot: bool,
    /// The followed feed has asked for a snapshot of its idle book, which has not come yet.
    pub(super) is_resubscribed: bool,
    /// The updates that reset the followed book only to widen its scales, until they are applied.
    pub(super) widening_updates: BTreeSet<u64>,
    /// The first update of the followed book that a snapshot of another update has replaced with other levels.
    replaced: Option<u64>,
    result: Option<Finding>,
    /// The last reason why a feed was out of sync.
    problem: Option<String>,
}

impl BookComparison {
    pub(super) fn has_snapshot(&self) -> bool {
        self.followed.is_some()
    }

    pub(super) fn begin(&mut self) {
        if let Some(followed) = self.followed.clone().filter(|_| self.result.is_none()) {
            self.kept = Some(Default::default());
            // A quiet book may get no update during its comparison.
            self.offer(Role::Followed, followed);
        }
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.kept.is_some()
    }

    /// Call it after `change` was applied to `source`.
    pub(super) fn apply(
        &mut self,
        role: Role,
        change: &FeedEvent,
        source: &FeedSource,
        venue: &dyn Venue,
    ) {
        match change {
            FeedEvent::FeedStatusChanged(status) if !status.reason.is_empty() => {
                self.problem = Some(status.reason.as_str().to_owned());
            }
            FeedEvent::FeedBookReset(_) if role == Role::Followed => {
                // On a channel of snapshots, those that the feed has not asked for are the updates.
                let is_requested = std::mem::take(&mut self.is_resubscribed) || !has_book(source);
                self.is_loading_snapshot = is_requested || !venue.has_only_snapshots();
            }
            FeedEvent::FeedBookCommitted(_) => {
                let Some(book) = source.book().cloned() else { return };
                let scales = source.scales();
                let book = KeptBook { book, scales, received: Instant::now(), is_snapshot: false };
                match role {
                    Role::Followed => self.follow(book),
                    Role::Fresh => self.offer(role, book),
                }
            }
            _ => {}
        }
    }

    fn follow(&mut self, mut new: KeptBook) {
        let is_widened = self.widening_updates.remove(&new.book.update);
        new.is_snapshot = std::mem::take(&mut self.is_loading_snapshot) && !is_widened;
        if let Some(old) = self.followed.take() {
            let update = old.book.update;
            if update != 0 && update == new.book.update {
                // It was reloaded, or a snapshot was merged into it.
                new.is_snapshot = old.is_snapshot;
                if let Err(difference) = compare(&old, &new) {
                    self.differs(update, &difference);
                }
            } else if new.is_snapshot && compare(&old, &new).is_err() {
                self.replaced.get_or_insert(update);
            }
        }
        // A snapshot would hide that the stream has stopped.
        if !new.is_snapshot {
            self.offer(Role::Followed, new.clone());
        }
        self.followed = Some(new);
    }

    /// Keeps a book, and compares it if the other feed has had the same update.
    fn offer(&mut self, role: Role, book: KeptBook) {
        let update = book.book.update;
        let Some(kept) = self.kept.as_mut().filter(|_| update != 0) else { return };
        kept[role as usize].entry(update).or_insert(book);
        let [Some(followed), Some(fresh)] = kept.each_ref().map(|books| books.get(&update)) else {
            return;
        };
        match compare(followed, fresh) {
            Ok(levels) if levels == 0 || followed.is_snapshot => {}
            Ok(levels) => self.end(self.agreement(levels, update)),
            Err(difference) => self.differs(update, &difference),
        }
    }

    fn agreement(&self, levels: usize, update: u64) -> Finding {
        if let Some(replaced) = self.replaced {
            return Finding::NotChecked(format!(
                "it was resynchronized after update {replaced}, so only the later updates were compared: check again"
            ));
        }
        Finding::Right(format!("{levels} levels at update {update}"))
    }

    fn differs(&mut self, update: u64, difference: &str) {
        self.end(Finding::Differs(format!("at update {update}, {difference}")));
    }

    pub(super) fn end(&mut self, finding: Finding) {
        self.result = Some(finding);
        self.kept = None;
    }

    pub(super) fn finding(&self, delay_max: Duration) -> Finding {
        if let Some(finding) = self.result.clone().or_else(|| self.missed_change(delay_max)) {
            return finding;
        }
        let reason = match (&self.problem, &self.followed) {
            (Some(problem), _) => problem,
            (None, None) => "the venue has sent no book",
            (None, Some(followed)) if followed.is_snapshot => {
                "no update has followed the snapshot: check for longer, or a busier symbol"
            }
            (None, Some(_)) => "no fresh snapshot could be compared at the same update",
        };
        Finding::NotChecked(reason.to_owned())
    }

    /// A change that the venue has shown to the new connection, and that is overdue at the followed one.
    fn missed_change(&self, delay_max: Duration) -> Option<Finding> {
        let [followed, fresh] = self.kept.as_ref()?;
        let (&last, followed) = followed.last_key_value()?;
        let mut overdue = fresh
            .values()
            .filter(|fresh| fresh.book.update > last && fresh.received.elapsed() > delay_max);
        overdue.find_map(|fresh| {
            let difference = compare(followed, fresh).err()?;
            let update = fresh.book.update;
            Some(Finding::Missing(format!("update {update} has not come in time, so {difference}")))
        })
    }
}

fn has_book(source: &FeedSource) -> bool {
    matches!(source.state(), FeedState::Synced | FeedState::Stale)
}

/// Returns the number of levels that both books know, or the first difference.
fn compare(followed: &KeptBook, fresh: &KeptBook) -> Result<usize, String> {
    let mut compared = 0;
    for (side, name) in [(Side::Buy, "bid"), (Side::Sell, "ask")] {
        let levels = followed.known_levels(side).zip(fresh.known_levels(side));
        for (rank, (ours, theirs)) in (1..).zip(levels) {
            if ours != theirs {
                let [ours, theirs] =
                    [ours, theirs].map(|level| level.unwrap_or("missing".to_owned()));
                return Err(format!(
                    "{name} {rank} is {ours} in the feed, and {theirs} at the venue"
                ));
            }
            compared += usize::from(ours.is_some());
        }
    }
    Ok(compared)
}

impl KeptBook {
    /// The levels down to where the book is complete, and then `None` if the venue has no others. They are text,
    /// because two books may have different scales.
    fn known_levels(&self, side: Side) -> impl Iterator<Item = Option<String>> {
        let end = self.book.complete_to(side);
        let is_known = move |price: u64| {
            end.is_none_or(|end| if side == Side::Buy { price >= end } else { price <= end })
        };
        let (price_scale, quantity_scale) = self.scales;
        let levels = self.book.levels(side).take_while(move |(price, _)| is_known(*price));
        let texts = levels.map(move |(price, quantity)| {
            let price = decimal(price.into(), price_scale);
            Some(format!("{} at {price}", decimal(quantity, quantity_scale)))
        });
        texts.chain(end.is_none().then_some(None))
    }
}

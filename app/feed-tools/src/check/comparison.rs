//! The comparison of one followed book with fresh ones, and its verdict.

use std::collections::BTreeMap;

use feed::adapter::is_proof_of_wrong_book;
use feed::decimal::write_count;
use marketdata::{FeedBook, FeedSource, LevelBook};
use protocol::feed::FeedState;
use protocol::{FeedEvent, Side};

/// One feed may be this many updates ahead of the other.
const KEPT_UPDATES_MAX: usize = 64;

/// From best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    Agrees,
    NotChecked,
    Differs,
}

impl Verdict {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Verdict::Agrees => "agrees",
            Verdict::NotChecked => "NOT CHECKED",
            Verdict::Differs => "DIFFERS",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Followed,
    Fresh,
}

/// A book at one update.
struct KeptBook {
    book: FeedBook,
    scales: (u8, u8),
}

#[derive(Default)]
pub(super) struct Comparison {
    pub(super) name: String,
    /// During a round, the books of each [`Role`] by update, until both have the same update.
    round: Option<[BTreeMap<u64, KeptBook>; 2]>,
    /// The updates that the followed book has had since its snapshot. `None` without a snapshot.
    updates: Option<u64>,
    snapshots: u64,
    agreed: u32,
    /// The fewest levels that a comparison has covered.
    levels_min: Option<usize>,
    difference: Option<String>,
    /// The last reason why a feed was out of sync.
    problem: Option<String>,
}

impl Comparison {
    pub(super) fn new(name: String) -> Comparison {
        Comparison { name, ..Comparison::default() }
    }

    pub(super) fn begin_round(&mut self) {
        self.round = Some(Default::default());
    }

    pub(super) fn end_round(&mut self) {
        self.round = None;
    }

    pub(super) fn is_in_round(&self) -> bool {
        self.round.is_some()
    }

    /// Call it after `change` was applied to `source`.
    pub(super) fn apply(&mut self, role: Role, change: &FeedEvent, source: &FeedSource) {
        match change {
            FeedEvent::FeedStatusChanged(status)
                if status.state != FeedState::Synced && !status.reason.is_empty() =>
            {
                let reason = status.reason.as_str();
                self.problem = Some(reason.to_owned());
                // The feed repairs such a book, so no later comparison would show it.
                if is_proof_of_wrong_book(reason) {
                    self.difference.get_or_insert_with(|| reason.to_owned());
                }
            }
            FeedEvent::FeedBookReset(_) if role == Role::Followed => {
                self.updates = None;
                self.snapshots += 1;
            }
            FeedEvent::FeedBookCommitted(_) => {
                if role == Role::Followed {
                    self.updates = Some(self.updates.map_or(0, |count| count + 1));
                }
                // Comparing one snapshot with another proves nothing.
                let has_followed = role == Role::Fresh || self.updates > Some(0);
                if let Some(book) = source.book().filter(|book| has_followed && book.update != 0) {
                    self.offer(role, book, source.scales());
                }
            }
            _ => {}
        }
    }

    fn offer(&mut self, role: Role, book: &FeedBook, scales: (u8, u8)) {
        let Some(round) = &mut self.round else { return };
        let kept = &mut round[role as usize];
        kept.insert(book.update, KeptBook { book: book.clone(), scales });
        if kept.len() > KEPT_UPDATES_MAX {
            kept.pop_first();
        }
        let [Some(followed), Some(fresh)] = round.each_ref().map(|kept| kept.get(&book.update))
        else {
            return;
        };
        match compare(followed, fresh) {
            Ok(0) => {}
            Ok(levels) => {
                self.agreed += 1;
                self.levels_min = Some(levels.min(self.levels_min.unwrap_or(levels)));
            }
            Err(difference) => {
                self.difference.get_or_insert(format!("at update {}, {difference}", book.update));
            }
        }
        self.end_round();
    }

    pub(super) fn verdict(&self) -> (Verdict, String) {
        if let Some(difference) = &self.difference {
            return (Verdict::Differs, difference.clone());
        }
        let Some(levels) = self.levels_min else {
            let reason = match (&self.problem, self.updates) {
                (Some(problem), _) => problem,
                (None, None) => "the venue has sent no book",
                (None, Some(0)) => "no update has followed the snapshot",
                (None, Some(_)) => "no fresh snapshot could be compared at the same update",
            };
            return (Verdict::NotChecked, reason.to_owned());
        };
        let mut details = format!("with {} snapshots, in {levels} levels or more", self.agreed);
        if let (2.., Some(problem)) = (self.snapshots, &self.problem) {
            details += &format!("; it needed {} snapshots itself ({problem})", self.snapshots);
        }
        (Verdict::Agrees, details)
    }
}

/// Returns the number of levels that both books know, or the first difference.
fn compare(followed: &KeptBook, fresh: &KeptBook) -> Result<usize, String> {
    let mut compared = 0;
    for (side, name) in [(Side::Buy, "bid"), (Side::Sell, "ask")] {
        let ours = followed.known_levels(side);
        let theirs = fresh.known_levels(side);
        for rank in 0..ours.len().max(theirs.len()) {
            let (Some(our), Some(their)) =
                (followed.level_at(&ours, rank, side), fresh.level_at(&theirs, rank, side))
            else {
                break;
            };
            if our != their {
                let rank = rank + 1;
                return Err(format!(
                    "{name} {rank} is {our} in the feed, and {their} at the venue"
                ));
            }
            compared += 1;
        }
    }
    Ok(compared)
}

impl KeptBook {
    /// The levels down to where the book is complete. They are text, because two books may have different scales.
    fn known_levels(&self, side: Side) -> Vec<String> {
        let end = self.book.complete_to(side);
        let is_known = |price: u64| {
            end.is_none_or(|end| if side == Side::Buy { price >= end } else { price <= end })
        };
        let (price_scale, quantity_scale) = self.scales;
        let levels = self.book.levels(side).take_while(|(price, _)| is_known(*price));
        Vec::from_iter(levels.map(|(price, quantity)| {
            format!(
                "{} at {}",
                decimal(quantity, quantity_scale),
                decimal(price.into(), price_scale)
            )
        }))
    }

    /// `None` if the book does not know that level.
    fn level_at<'a>(&self, levels: &'a [String], rank: usize, side: Side) -> Option<&'a str> {
        let is_complete = self.book.complete_to(side).is_none();
        levels.get(rank).map(String::as_str).or(is_complete.then_some("missing"))
    }
}

fn decimal(mut count: u128, mut places: u8) -> String {
    while places > 0 && count.is_multiple_of(10) {
        (count, places) = (count / 10, places - 1);
    }
    let mut text = String::new();
    // Writing into a string does not fail.
    let _ = write_count(&mut text, count, places);
    text
}

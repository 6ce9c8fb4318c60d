//! The comparison of one followed book with fresh ones, and its verdict.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use feed::adapter::is_proof_of_wrong_book;
use feed::decimal::write_count;
use marketdata::{FeedBook, FeedSource, LevelBook};
use protocol::feed::FeedState;
use protocol::{FeedEvent, Side};

use super::usability::Usability;

/// One feed may be this many updates ahead of the other.
const KEPT_UPDATES_MAX: usize = 64;

/// From best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    Agrees,
    NotChecked,
    Unusable,
    Differs,
}

impl Verdict {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Verdict::Agrees => "agrees",
            Verdict::NotChecked => "NOT CHECKED",
            Verdict::Unusable => "UNUSABLE",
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
    received: Instant,
}

#[derive(Default)]
pub(super) struct Comparison {
    pub(super) name: String,
    /// During a round, the books of each [`Role`] by update, until both have the same update.
    round: Option<[BTreeMap<u64, KeptBook>; 2]>,
    pub(super) usability: Usability,
    /// The id of the followed book's last update. `None` before its first snapshot.
    update: Option<u64>,
    /// Whether its stream has changed it. Until then a comparison is one of two snapshots, which proves nothing.
    has_followed: bool,
    snapshots: u64,
    agreed: u32,
    /// The fewest levels that a comparison has covered.
    levels_min: Option<usize>,
    difference: Option<String>,
    /// How the venue's book differed after the followed one had got no update for a whole round.
    missed_change: Option<String>,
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

    /// Ends a round in which the books never had the same update: the market is quiet, or the stream has stopped.
    /// An update that is younger than `delay_max` may still be on its way to the followed feed.
    pub(super) fn time_out(&mut self, delay_max: Duration) {
        let Some([mut followed, mut fresh]) = self.round.take() else { return };
        let Some((_, followed)) = followed.pop_last() else { return };
        let Some((_, oldest)) = fresh.pop_first() else { return };
        if followed.book.update >= oldest.book.update {
            return;
        }
        fresh.retain(|_, later| later.received.elapsed() > delay_max);
        // A book can return to an earlier state, so one equal book does not show that nothing was missed.
        let later_difference = fresh.values().find_map(|later| compare(&followed, later).err());
        match (compare(&followed, &oldest), later_difference) {
            (Ok(levels), None) => self.agree(levels),
            (Err(difference), _) | (_, Some(difference)) => self.missed_change = Some(difference),
        }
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
            FeedEvent::FeedBookReset(_) if role == Role::Followed => self.snapshots += 1,
            FeedEvent::FeedBookCommitted(committed) => {
                if role == Role::Followed {
                    // A channel of snapshots changes a book just as updates do.
                    let has_changed =
                        self.update.replace(committed.update) != Some(committed.update);
                    self.has_followed |= has_changed && has_book(source);
                }
                self.offer(role, source);
            }
            _ => {}
        }
    }

    /// Call it from time to time.
    pub(super) fn tick(&mut self, role: Role, source: &FeedSource) {
        let has_reason = source.status().is_some_and(|status| !status.reason.is_empty());
        let is_unreachable =
            role == Role::Followed && source.state() == FeedState::Connecting && has_reason;
        if is_unreachable || source.state() == FeedState::Down {
            self.round = None;
        } else if role == Role::Followed && has_book(source) {
            // A quiet book may get no update during the round.
            self.offer(role, source);
        }
    }

    fn offer(&mut self, role: Role, source: &FeedSource) {
        let Some(round) = &mut self.round else { return };
        let Some(book) = source.book().filter(|book| book.update != 0) else { return };
        let kept = &mut round[role as usize];
        kept.insert(
            book.update,
            KeptBook { book: book.clone(), scales: source.scales(), received: Instant::now() },
        );
        if kept.len() > KEPT_UPDATES_MAX {
            kept.pop_first();
        }
        let [Some(followed), Some(fresh)] = round.each_ref().map(|kept| kept.get(&book.update))
        else {
            return;
        };
        match compare(followed, fresh) {
            Ok(_) if !self.has_followed => return,
            Ok(levels) => self.agree(levels),
            Err(difference) => {
                self.difference.get_or_insert(format!("at update {}, {difference}", book.update));
            }
        }
        self.round = None;
    }

    fn agree(&mut self, levels: usize) {
        if self.has_followed && levels > 0 {
            self.agreed += 1;
            self.levels_min = Some(levels.min(self.levels_min.unwrap_or(levels)));
        }
    }

    pub(super) fn verdict(&self) -> (Verdict, String) {
        if let Some(difference) = &self.difference {
            return (Verdict::Differs, difference.clone());
        }
        let mut faults = self.usability.faults();
        if let Some(difference) = &self.missed_change {
            faults.push(format!("book: its updates have stopped, and {difference}"));
        }
        if self.update.is_some() && !faults.is_empty() {
            return (Verdict::Unusable, faults.join("; "));
        }
        let Some(levels) = self.levels_min else {
            let reason = match (&self.problem, self.update) {
                (Some(problem), _) => problem,
                (None, None) => "the venue has sent no book",
                (None, Some(_)) if !self.has_followed => {
                    "no update has followed the snapshot: check for longer, or a busier symbol"
                }
                (None, Some(_)) => "no fresh snapshot could be compared at the same update",
            };
            return (Verdict::NotChecked, reason.to_owned());
        };
        if let Some(awaited) = self.usability.awaited() {
            return (Verdict::Unusable, awaited);
        }
        let mut details = format!("with {} snapshots, in {levels} levels or more", self.agreed);
        if let (2.., Some(problem)) = (self.snapshots, &self.problem) {
            details += &format!("; it needed {} snapshots itself ({problem})", self.snapshots);
        }
        if let Some(error) = &self.usability.trade_request_error {
            let reason = format!(
                "no trade came at the end, and the request for the venue's last trade failed: {error}"
            );
            return (Verdict::NotChecked, reason);
        }
        if !self.usability.has_trades() {
            details += "; no trade came";
        }
        (Verdict::Agrees, details)
    }
}

fn has_book(source: &FeedSource) -> bool {
    matches!(source.state(), FeedState::Synced | FeedState::Stale)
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

//! Snapshots that arrive while their book is in sync. They bring the levels that were beyond the depth
//! of the first snapshot and have not changed since.
//!
//! A snapshot is usually a little older than the book, so the updates since then are applied to it first.

use super::sync::SyncContext;
use crate::adapter::Sink;
use crate::book::Book;
use crate::message::ParsedMessage;
use crate::source::{BufferedUpdate, Source};
use crate::venue::{Continuity, LastUpdate};
use protocol::feed::{FeedBookCommitted, FeedEvent};
use protocol::{SECOND_NS, Side};

/// Limits on the applied updates that are kept for one symbol: age and bytes.
const RECENT_NS_MAX: u64 = 30 * SECOND_NS;
const RECENT_BYTES_MAX: usize = 4 << 20;

impl SyncContext<'_> {
    /// Keeps an update that was applied, for a snapshot that arrives after it.
    pub(super) fn keep_recent(&self, source: &mut Source, bytes: &[u8]) {
        if !self.merges_snapshots(source) || self.connection.streams_snapshots {
            return;
        }
        source.recent_bytes += bytes.len();
        source.recent.push_back(BufferedUpdate { receive_ns: self.now, bytes: bytes.into() });
        let oldest_ns = self.now.saturating_sub(RECENT_NS_MAX);
        while let Some(first) = source
            .recent
            .pop_front_if(|it| it.receive_ns < oldest_ns || source.recent_bytes > RECENT_BYTES_MAX)
        {
            source.recent_bytes -= first.bytes.len();
        }
    }

    /// Merges the offered snapshot into the book once the stream has reached it. The differences are published
    /// as changes of levels, so that a mirror keeps its queues.
    pub(super) fn merge_offered<S: Sink>(&mut self, source: &mut Source, sink: &mut S) {
        let Some(committed) = source.committed.filter(|_| source.is_synced()) else { return };
        if source.unmerged.take_if(|snapshot| *snapshot <= committed.update).is_none() {
            return;
        }
        let Some((book, ends)) = self.offered_book(source, committed.update) else { return };
        self.changes.clear();
        for (side, end) in ends {
            source.book.merge(side, &book, end, self.changes);
        }
        if source.refill_ns.take().is_some() {
            source.book.take_known_depth(&book);
            (source.recent, source.recent_bytes, source.offered) = Default::default();
        }
        source.book.trim(self.changes);
        self.publish_changes(source, sink);
        self.publish_known_depth(source, sink);
        if !self.changes.is_empty() {
            sink.change(FeedEvent::FeedBookCommitted(FeedBookCommitted {
                receive_ns: self.now,
                ..committed
            }));
        }
    }

    /// The offered snapshot as of the book's update, and the last price of each side that it has. `None` if the
    /// updates in between are no longer kept, or if it does not fit the book.
    fn offered_book(&mut self, source: &Source, update: u64) -> Option<(Book, Vec<(Side, u64)>)> {
        let (mut book, mut parsed) = (Book::new(source.book.scales(), 0), ParsedMessage::default());
        self.connection.venue.parse_snapshot(source.offered.as_ref()?, &mut parsed).ok()?;
        let snapshot = parsed.depths().next()?;
        let mut last = LastUpdate { update: snapshot.last, is_snapshot: true };
        self.set(&mut book, snapshot, &parsed, &mut 0).ok()?;
        Side::ALL.iter().for_each(|it| book.ends_at_snapshot(*it, self.connection.snapshot_levels));
        let ends = Side::ALL
            .iter()
            .filter_map(|&side| Some((side, book.levels(side).last()?.0)))
            .collect();
        for recent in &source.recent {
            self.connection.venue.parse(&recent.bytes, &mut parsed).ok()?;
            for depth in parsed.depths() {
                match self.connection.venue.continuity(last, depth) {
                    Continuity::Old => continue,
                    Continuity::Next => self.set(&mut book, depth, &parsed, &mut 0).ok()?,
                    Continuity::Gap { .. } | Continuity::Restart { .. } => return None,
                }
                last = LastUpdate { update: depth.last, is_snapshot: false };
            }
        }
        (last.update == update && book.crossed().is_none()).then_some((book, ends))
    }
}

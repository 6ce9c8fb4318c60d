//! Book synchronization: buffering, applying, reverting and publishing depth updates.

use super::connection::Connection;
use super::status::set_state;
use crate::adapter::{Cause, Note, Sink};
use crate::book::{Book, LevelChange};
use crate::decimal::{Decimal, ScaleError};
use crate::message::{Depth, Item, ParsedMessage};
use crate::source::{BufferedUpdate, Source};
use crate::venue::{Continuity, LastUpdate};
use crate::window::Window;
use protocol::feed::{
    FeedBookCommitted, FeedBookReset, FeedDepthChanged, FeedEvent, FeedLevelChanged, FeedState,
};
use protocol::{SECOND_NS, Side};

/// The number of best levels that a checksum covers.
pub const CHECKSUM_LEVELS: usize = 25;
/// After this many updates a book counts as stable, and its next resync requests a snapshot without delay.
const STABLE_AFTER_UPDATES: u32 = 10;
/// This many repeated ids in a row show that the venue has restarted its sequence.
const REPEATS_MAX: u32 = 5;
/// Limits on the updates that are buffered for one symbol until its snapshot arrives: count and bytes.
const BUFFERED_MAX: usize = 10_000;
const BUFFERED_BYTES_MAX: usize = 32 << 20;

/// No venue is assumed to cut a snapshot shorter than this without saying so.
const CUT_LEVELS_MIN: usize = 20;

/// A snapshot that has not completed the deeper levels by then is requested again.
const REFILL_RETRY_NS: u64 = 10 * SECOND_NS;

/// The current time and the session state that are needed to update a source.
pub(super) struct SyncContext<'a> {
    pub(super) connection: &'a mut Connection,
    pub(super) changes: &'a mut Vec<LevelChange>,
    pub(super) now: u64,
}

impl SyncContext<'_> {
    /// Handles a depth update from the stream.
    pub(super) fn update<S: Sink>(
        &mut self,
        source: &mut Source,
        depth: &Depth,
        parsed: &ParsedMessage,
        bytes: &[u8],
        sink: &mut S,
    ) {
        source.counts.before_snapshot += u64::from(source.counts.responses == 0);
        let continuity = self.continuity_in_stream(source, depth);
        match continuity {
            Continuity::Next => {}
            Continuity::Old if source.overlaps => {
                source.counts.stale += 1;
                return;
            }
            Continuity::Old => {
                source.counts.repeated += 1;
                return sink.note(Some(source.id), Note::Repeated { update: depth.last });
            }
            Continuity::Gap { expected, found } => {
                source.counts.gaps += 1;
                sink.note(Some(source.id), Note::Gap { expected, found });
            }
            Continuity::Restart { found } => sink.note(Some(source.id), Note::Restarted { found }),
        }
        (source.seen, source.seen_event_ns) = (Some(depth.last), depth.event_ns);
        source.overlaps = false;
        match (source.is_synced(), continuity) {
            (true, Continuity::Next) => self.follow(source, depth, parsed, bytes, sink),
            (true, Continuity::Gap { expected, found }) => {
                let reason = format!("gap: expected {expected}, found {found}");
                self.connection.resync(source, self.now, &reason, sink);
                self.buffer(source, bytes);
            }
            (true, _) => {
                source.seen = None;
                self.connection.resync(source, self.now, "the venue restarted its sequence", sink);
            }
            (false, _)
                if source.state == FeedState::Buffering && self.connection.streams_snapshots =>
            {
                source.counts.gaps += 1;
                sink.note(Some(source.id), Note::NoSnapshot { found: depth.last });
                self.connection.resync(source, self.now, "no snapshot came", sink);
            }
            (false, Continuity::Next) => self.buffer(source, bytes),
            (false, _) => {
                source.clear_buffer();
                self.buffer(source, bytes);
            }
        }
    }

    /// Classifies an update relative to the previous message of its stream.
    fn continuity_in_stream(&self, source: &mut Source, depth: &Depth) -> Continuity {
        let Some(update) = source.seen else { return Continuity::Next };
        let is_by_stream = self.connection.streams_snapshots;
        let is_snapshot =
            is_by_stream && source.last == Some(LastUpdate { update, is_snapshot: true });
        let continuity =
            self.connection.venue.continuity(LastUpdate { update, is_snapshot }, depth);
        // A duplicate has an old event time too. Two servers may differ a little in the time of one update.
        let margin_ns = if source.overlaps { SECOND_NS } else { 0 };
        let is_newer = depth.event_ns > source.seen_event_ns.saturating_add(margin_ns);
        if !is_by_stream && depth.last < update && is_newer {
            return Continuity::Restart { found: depth.last };
        }
        let Some(book) = source.committed.filter(|_| is_by_stream && continuity == Continuity::Old)
        else {
            source.repeats = 0;
            return continuity;
        };
        // Bitget's ids may drop without notice during maintenance. A real duplicate also has an old event time.
        let is_suspect = depth.last < update && depth.event_ns >= book.event_ns;
        source.repeats = source.repeats.saturating_add(is_suspect.into());
        let has_fallen = !is_snapshot && depth.last < update && depth.event_ns > book.event_ns;
        if source.is_synced() && (has_fallen || source.repeats >= REPEATS_MAX) {
            return Continuity::Restart { found: depth.last };
        }
        continuity
    }

    /// Handles an update that is next in the stream. The first after a snapshot must also connect to it.
    fn follow<S: Sink>(
        &mut self,
        source: &mut Source,
        depth: &Depth,
        parsed: &ParsedMessage,
        bytes: &[u8],
        sink: &mut S,
    ) {
        let Some(last) = source.last else { return };
        match self.connection.venue.continuity(last, depth) {
            Continuity::Next => {
                if self.apply(source, depth, parsed, sink) {
                    self.keep_recent(source, bytes);
                }
            }
            Continuity::Old => source.counts.stale += 1,
            Continuity::Restart { found } => {
                sink.note(Some(source.id), Note::Restarted { found });
                source.seen = None;
                self.connection.resync(source, self.now, "the venue restarted its sequence", sink);
            }
            Continuity::Gap { expected, found } => {
                source.counts.gaps += 1;
                sink.note(Some(source.id), Note::Gap { expected, found });
                let reason = format!("gap: expected {expected}, found {found}");
                self.connection.resync(source, self.now, &reason, sink);
                self.buffer(source, bytes);
            }
        }
    }

    /// After a gap, loads the snapshot that was offered earlier, if it covers the gap.
    pub(super) fn take_offered<S: Sink>(&mut self, source: &mut Source, sink: &mut S) {
        if source.is_synced() || source.buffered.is_empty() {
            return;
        }
        let Some(body) = source.offered.take() else { return };
        let mut parsed = ParsedMessage::default();
        let is_read = self.connection.venue.parse_snapshot(&body, &mut parsed).is_ok();
        let Some(Item::Depth(depth)) = parsed.items.first().filter(|_| is_read).cloned() else {
            return;
        };
        if self.gap_after_snapshot(source, depth.last).is_none() {
            self.requested_snapshot(source, &depth, &mut parsed, sink);
        }
    }

    /// Buffers an update until a snapshot arrives. If snapshots come in the stream, earlier updates are
    /// useless and are dropped.
    fn buffer(&mut self, source: &mut Source, bytes: &[u8]) {
        let is_given_up = source.request.is_none() && source.retry_at.is_none();
        if self.connection.streams_snapshots || (source.state == FeedState::Down && is_given_up) {
            return;
        }
        source.buffered_bytes += bytes.len();
        source.buffered.push_back(BufferedUpdate { receive_ns: self.now, bytes: bytes.into() });
        while source.buffered.len() > BUFFERED_MAX || source.buffered_bytes > BUFFERED_BYTES_MAX {
            let Some(first) = source.buffered.pop_front() else { return };
            source.buffered_bytes -= first.bytes.len();
        }
    }

    /// Handles a snapshot that was requested.
    pub(super) fn requested_snapshot<S: Sink>(
        &mut self,
        source: &mut Source,
        depth: &Depth,
        parsed: &mut ParsedMessage,
        sink: &mut S,
    ) {
        if source.is_synced() {
            source.attempts = 0;
            source.retry_at = self.connection.refresh_at(self.now);
            source.unmerged = self.merges_snapshots(source).then_some(depth.last);
            return;
        }
        if let Some(first) = self.gap_after_snapshot(source, depth.last) {
            sink.note(Some(source.id), Note::SnapshotTooOld { snapshot: depth.last, first });
            self.connection.retry_later(source, self.now);
            let reason = format!("snapshot {} does not reach {first}", depth.last);
            return set_state(source, source.state, &reason, sink);
        }
        if !self.load(source, depth, parsed, sink) {
            return;
        }
        source.first_applied = None;
        let buffered = std::mem::take(&mut source.buffered);
        source.buffered_bytes = 0;
        let now = self.now;
        for BufferedUpdate { receive_ns, bytes } in buffered {
            self.now = receive_ns;
            if !source.is_synced() {
                self.buffer(source, &bytes);
            } else if self.connection.venue.parse(&bytes, parsed).is_ok() {
                for depth in parsed.depths() {
                    self.follow(source, depth, parsed, &bytes, sink);
                }
            }
        }
        self.now = now;
    }

    /// If there is a gap between the snapshot with this id and the buffered updates, returns the id after it.
    fn gap_after_snapshot(&self, source: &Source, snapshot: u64) -> Option<u64> {
        let last = LastUpdate { update: snapshot, is_snapshot: true };
        let mut parsed = ParsedMessage::default();
        for buffered in &source.buffered {
            self.connection.venue.parse(&buffered.bytes, &mut parsed).ok()?;
            for depth in parsed.depths() {
                match self.connection.venue.continuity(last, depth) {
                    Continuity::Old => {}
                    Continuity::Gap { .. } => return Some(depth.first),
                    _ => return None,
                }
            }
        }
        source.seen.filter(|&seen| seen > snapshot)
    }

    pub(super) fn stream_snapshot<S: Sink>(
        &mut self,
        source: &mut Source,
        depth: &Depth,
        parsed: &ParsedMessage,
        sink: &mut S,
    ) {
        (source.seen, source.snapshot_due, source.repeats) = (Some(depth.last), None, 0);
        self.load(source, depth, parsed, sink);
    }

    /// Replaces the book with a snapshot. Returns false if the snapshot is unusable.
    fn load<S: Sink>(
        &mut self,
        source: &mut Source,
        depth: &Depth,
        parsed: &ParsedMessage,
        sink: &mut S,
    ) -> bool {
        let mut book = Book::new(source.book.scales(), source.book.depth_max());
        self.changes.clear();
        while let Err(error) = self.set(&mut book, depth, parsed, &mut 0) {
            // Levels that were already set are set again. That is safe, because snapshot quantities are absolute.
            self.changes.clear();
            if let Err(error) = widen(&mut book, error, depth, parsed) {
                self.give_up(source, error, sink);
                return false;
            }
        }
        if let Some((sent, computed)) = checksum(&book, depth) {
            sink.note(Some(source.id), Note::Checksum { sent, computed });
            source.counts.gaps += 1;
            self.resync_wrong_book(source, "the snapshot's checksum is wrong", sink);
            return false;
        }
        let cut = self.undeclared_cut(depth);
        let levels_max = cut.or(depth.levels_max).unwrap_or(self.connection.snapshot_levels);
        for side in [Side::Buy, Side::Sell] {
            book.ends_at_snapshot(side, levels_max);
        }
        source.snapshot_levels = depth.levels_max;
        source.snapshot_cut = cut;
        source.window =
            self.connection.streams_snapshots.then(|| Window::of_snapshot(&book, levels_max));
        book.trim(self.changes);
        source.counts.checksums += u64::from(depth.checksum.is_some());
        source.counts.snapshots += 1;
        source.applied_since_snapshot = 0;
        source.recent.clear();
        (source.recent_bytes, source.refill_ns) = (0, None);
        source.retry_at = self.connection.refresh_at(self.now);
        source.record_snapshot(
            self.now,
            self.connection.options.idle_times(),
            self.connection.streams_snapshots,
        );
        source.last = Some(LastUpdate { update: depth.last, is_snapshot: true });
        let widened = book.scales() != source.book.scales();
        source.book = book;
        if widened {
            self.connection.define(source, sink);
        }
        publish_levels(source, sink);
        self.commit(source, depth, parsed, sink);
        set_state(source, FeedState::Synced, "", sink);
        true
    }

    /// Returns the length from which a side of a live snapshot counts as cut, if that is less than the venue states.
    fn undeclared_cut(&self, depth: &Depth) -> Option<usize> {
        if !self.connection.options.refills || depth.levels_max.is_some() {
            return None;
        }
        let lengths = [depth.bids.len(), depth.asks.len()];
        let cut = if self.connection.streams_snapshots {
            // Bitget cuts at lengths that vary by symbol, so no long side can be taken as complete.
            lengths.into_iter().filter(|length| *length >= CUT_LEVELS_MIN).min()
        } else {
            // A server that caps the requested depth does so at a round number.
            lengths.into_iter().max().filter(|length| *length > 0 && length.is_multiple_of(100))
        };
        cut.filter(|length| *length < self.connection.snapshot_levels)
    }

    /// Sets the levels of both sides. Fails if a number needs wider scales.
    pub(super) fn set(
        &mut self,
        book: &mut Book,
        depth: &Depth,
        parsed: &ParsedMessage,
        absent: &mut u64,
    ) -> Result<(), ScaleError> {
        let sides = [(Side::Buy, &depth.bids), (Side::Sell, &depth.asks)];
        for (side, range) in sides {
            *absent += book.set(side, parsed.levels(range), self.changes)?;
        }
        Ok(())
    }

    /// Applies an update and commits it. Returns false, with the book unchanged, if it is invalid.
    fn apply<S: Sink>(
        &mut self,
        source: &mut Source,
        depth: &Depth,
        parsed: &ParsedMessage,
        sink: &mut S,
    ) -> bool {
        self.changes.clear();
        let was_crossed =
            self.connection.options.rejects_crossed && source.book.crossed().is_some();
        let mut absent = 0;
        let mut widened = false;
        while let Err(error) = self.set(&mut source.book, depth, parsed, &mut absent) {
            source.book.undo(self.changes);
            self.changes.clear();
            absent = 0;
            if let Err(error) = widen(&mut source.book, error, depth, parsed) {
                if widened {
                    self.republish_book(source, sink);
                }
                self.give_up(source, error, sink);
                return false;
            }
            widened = true;
        }
        let crossed = source.book.crossed();
        let rejected = match (checksum(&source.book, depth), crossed) {
            (Some((sent, computed)), _) => Some(Note::Checksum { sent, computed }),
            (None, Some(prices)) => {
                let places = source.book.scales().price;
                let [bid, ask] =
                    <[u64; 2]>::from(prices).map(|it| Decimal { digits: it.into(), places });
                sink.note(Some(source.id), Note::Crossed { bid, ask });
                let rejects = self.connection.options.rejects_crossed && !was_crossed;
                rejects.then_some(Note::Crossed { bid, ask })
            }
            (None, None) => None,
        };
        if let Some(note) = rejected {
            self.revert(source, note, widened, sink);
            return false;
        }
        if let Some(window) = &mut source.window {
            window.follow(&mut source.book, self.changes, absent);
        }
        source.book.trim(self.changes);
        let last = LastUpdate { update: depth.last, is_snapshot: false };
        if source.last.is_some_and(|it| it.is_snapshot) {
            source.first_applied = Some((depth.first, depth.last));
        }
        source.last = Some(last);
        source.counts.applied += 1;
        source.applied_since_snapshot = source.applied_since_snapshot.saturating_add(1);
        if source.applied_since_snapshot == STABLE_AFTER_UPDATES {
            source.attempts = 0;
        }
        source.counts.absent += absent;
        source.counts.crossed += u64::from(crossed.is_some());
        source.counts.checksums += u64::from(depth.checksum.is_some());
        if widened {
            sink.cause(source.id, Cause::WiderScales { update: depth.last });
            self.connection.define(source, sink);
            publish_levels(source, sink);
        } else {
            self.publish_changes(source, sink);
        }
        self.commit(source, depth, parsed, sink);
        let was_dead = source.idle.is_dead;
        source.record_update(
            self.now,
            self.connection.options.idle_times(),
            self.connection.streams_snapshots,
        );
        if was_dead || source.suspect_until.is_some() {
            set_state(source, FeedState::Synced, "", sink);
        }
        self.check_known(source, sink);
        true
    }

    /// Reverts an update that revealed or caused a wrong book, and starts a resync.
    fn revert<S: Sink>(
        &mut self,
        source: &mut Source,
        note: Note<'_>,
        widened: bool,
        sink: &mut S,
    ) {
        source.book.undo(self.changes);
        if widened {
            self.republish_book(source, sink);
        }
        if let Note::Checksum { .. } = note {
            source.counts.gaps += 1;
            sink.note(Some(source.id), note);
        }
        self.resync_wrong_book(source, &note.to_string(), sink);
    }

    fn resync_wrong_book<S: Sink>(&mut self, source: &mut Source, evidence: &str, sink: &mut S) {
        sink.cause(source.id, Cause::WrongBook { evidence: evidence.to_owned() });
        self.connection.resync(source, self.now, evidence, sink);
    }

    /// Publishes wider scales, and the full book again as of the last committed message.
    fn republish_book<S: Sink>(&mut self, source: &mut Source, sink: &mut S) {
        self.connection.define(source, sink);
        let Some(committed) = source.committed else { return };
        publish_levels(source, sink);
        sink.change(FeedEvent::FeedBookCommitted(committed));
    }

    #[inline]
    pub(super) fn publish_changes<S: Sink>(&self, source: &mut Source, sink: &mut S) {
        if let Some(published) = &mut source.published_levels {
            return published.publish(source.id, &source.book, |level| sink.change(level.into()));
        }
        for change in self.changes.iter() {
            let LevelChange { side, price, after: quantity, .. } = *change;
            let level = FeedLevelChanged { source: source.id, side, price, quantity };
            sink.change(FeedEvent::FeedLevelChanged(level));
        }
    }

    fn commit<S: Sink>(
        &mut self,
        source: &mut Source,
        depth: &Depth,
        parsed: &ParsedMessage,
        sink: &mut S,
    ) {
        let committed = FeedBookCommitted {
            source: source.id,
            update: depth.last,
            event_ns: depth.event_ns,
            receive_ns: self.now,
        };
        source.committed = Some(committed);
        self.publish_known_depth(source, sink);
        sink.applied(source, depth, parsed);
        sink.change(FeedEvent::FeedBookCommitted(committed));
    }

    /// Publishes how far a live book is complete, if that has changed.
    pub(super) fn publish_known_depth<S: Sink>(&self, source: &mut Source, sink: &mut S) {
        if !self.connection.options.refills {
            return;
        }
        let published = source.published_levels.as_ref();
        let known_to = |side| match published {
            Some(published) => published.known_to(&source.book, side),
            None => source.book.known_to(side),
        };
        let [bid, ask] = [Side::Buy, Side::Sell].map(|side| known_to(side).unwrap_or(0));
        let count_max = published.map_or(usize::MAX, |published| published.count_max);
        let levels_max = self.connection.levels_kept(source).min(count_max);
        let levels_max = u32::try_from(levels_max).unwrap_or(u32::MAX);
        let depth = FeedDepthChanged { source: source.id, levels_max, bid, ask };
        if source.published_depth.replace(depth) != Some(depth) {
            sink.change(depth.into());
        }
    }

    /// Requests a new snapshot if too few levels are known to be correct.
    fn check_known<S: Sink>(&mut self, source: &mut Source, sink: &mut S) {
        // A shallow book must not count as used up at its first update.
        let sent = source.snapshot_cut.unwrap_or(usize::MAX);
        let half = self.connection.levels_kept(source).min(sent).div_ceil(2);
        let least = self.connection.options.known_levels_min.min(half);
        if least == 0 {
            return;
        }
        let known = [Side::Buy, Side::Sell].map(|side| source.book.known_levels(side));
        let Some(known) = known.into_iter().flatten().min() else { return };
        let may_refill = self.connection.options.refills
            && !self.connection.streams_snapshots
            && source.refill_ns.is_none_or(|it| self.now.saturating_sub(it) > REFILL_RETRY_NS);
        if known < least {
            self.connection.resync(source, self.now, "the snapshot is used up", sink);
        } else if known < half && may_refill {
            source.refill_ns = Some(self.now);
            self.connection.request_snapshot(source, self.now, sink);
        }
    }

    pub(super) fn merges_snapshots(&self, source: &Source) -> bool {
        self.connection.options.merges_snapshots || source.refill_ns.is_some()
    }

    /// Marks the symbol as down, because its numbers do not fit a book.
    fn give_up<S: Sink>(&mut self, source: &mut Source, error: ScaleError, sink: &mut S) {
        source.last = None;
        source.counts.rejected += 1;
        source.clear_buffer();
        if error != ScaleError::TooLarge {
            sink.cause(source.id, Cause::TooManyDecimals);
        }
        let reason = error.to_string();
        sink.note(Some(source.id), Note::Unreadable { reason: &reason });
        set_state(source, FeedState::Down, &reason, sink);
    }
}

/// Widens the book to scales that fit all numbers of a message.
fn widen(
    book: &mut Book,
    error: ScaleError,
    depth: &Depth,
    parsed: &ParsedMessage,
) -> Result<(), ScaleError> {
    let ScaleError::Wider(_) = error else { return Err(error) };
    let mut wanted = book.scales();
    for level in [&depth.bids, &depth.asks].into_iter().flat_map(|range| parsed.levels(range)) {
        wanted.price = wanted.price.max(needed(level.price.at_scale(wanted.price))?);
        wanted.quantity = wanted.quantity.max(needed(level.quantity.at_scale(wanted.quantity))?);
    }
    book.widen(wanted)
}

/// Returns the decimal places that a number needs, or 0 if it fits the current scale.
pub(super) fn needed(count: Result<u128, ScaleError>) -> Result<u8, ScaleError> {
    match count {
        Ok(_) => Ok(0),
        Err(ScaleError::Wider(places)) => Ok(places),
        Err(error) => Err(error),
    }
}

/// Publishes a reset and all levels of the book.
fn publish_levels(source: &mut Source, sink: &mut impl Sink) {
    sink.change(FeedEvent::FeedBookReset(FeedBookReset { source: source.id }));
    source.published_depth = None;
    if let Some(published) = &mut source.published_levels {
        published.clear();
        return published.publish(source.id, &source.book, |level| sink.change(level.into()));
    }
    for side in [Side::Buy, Side::Sell] {
        for (price, quantity) in source.book.levels(side) {
            let level = FeedLevelChanged { source: source.id, side, price, quantity };
            sink.change(FeedEvent::FeedLevelChanged(level));
        }
    }
}

/// Returns the received and the computed checksum, if they differ.
fn checksum(book: &Book, depth: &Depth) -> Option<(i32, i32)> {
    let sent = depth.checksum?;
    let computed = book.checksum(CHECKSUM_LEVELS);
    (sent != computed).then_some((sent, computed))
}

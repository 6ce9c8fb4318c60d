//! Books of which nothing comes: is the market quiet, or is the stream dead?
//!
//! The line says nothing of that: a server answers pings and has forgotten a subscription. So a book
//! that was silent for a while is compared with a small snapshot; where there are none to be asked
//! for, it is subscribed to anew. Where a snapshot is cheap, a book that is never silent is looked at
//! sooner than one that often is. What is found wrong twice, with no update between, is stale, and
//! the connection is replaced.

use super::follow::At;
use super::{Line, SECOND_NS, Source, turn};
use crate::adapter::{Depth, Item, Note, Order, Read, Sink, SnapshotBy};
use crate::book::Book;
use protocol::Side;
use protocol::feed::FeedState;

/// So often the wait between two looks is doubled.
const DOUBLED_MAX: u32 = 5;
/// The second look comes after this part of the silence.
const SECOND_LOOK: u64 = 5;
/// Updates after which a book that needs a subscription for each look counts as busy again.
const BUSY: u32 = 100;
/// Subscriptions that looks leave to books that have a gap.
const SUBSCRIPTIONS_SPARED: u32 = 60;

/// A book is silent when it says nothing for so many times its longest pause of late.
const PAUSES: u64 = 4;
/// With each update so much of the longest pause is forgotten: one part of this many.
const FORGOTTEN: u64 = 256;

/// How long the pauses between the updates of a book are.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Pace {
    heard_ns: u64,
    longest_ns: u64,
}

impl Pace {
    /// An update is in the book. Gives after what silence it is looked at: `quiet_ns`, or sooner.
    #[inline]
    fn heard(&mut self, now: u64, quiet_ns: u64) -> u64 {
        // Before the first there was as good as an endless one.
        let pause = now.saturating_sub(self.heard_ns).min(quiet_ns);
        self.heard_ns = now;
        self.longest_ns = pause.max(self.longest_ns - self.longest_ns / FORGOTTEN);
        (PAUSES * self.longest_ns).clamp(quiet_ns / SECOND_LOOK, quiet_ns)
    }
}

/// What is known of a source's silence.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Quiet {
    /// When the book is looked at, unless something comes before; 0: never.
    due_ns: u64,
    /// A snapshot that is on its way to be compared.
    request: Option<u64>,
    /// Looks in a row that found the book right.
    agreed: u32,
    /// The last look found it wrong, or brought nothing.
    is_suspected: bool,
    /// The stream says nothing of what happens.
    pub(super) is_dead: bool,
    /// It said nothing on the connection before, and not yet anything on this one.
    is_doubted: bool,
}

impl Quiet {
    /// An update or a snapshot has come, and so many looks in a row have found nothing wrong.
    #[inline]
    fn heard(&mut self, now: u64, quiet_ns: u64, agreed: u32) {
        let wait_ns = quiet_ns << agreed.min(DOUBLED_MAX);
        let due_ns = if quiet_ns == 0 { 0 } else { now.saturating_add(wait_ns) };
        *self = Quiet { due_ns, agreed, ..Quiet::default() };
    }

    /// The connection is another.
    pub(super) fn go_over(&mut self, now: u64, quiet_ns: u64) {
        self.is_doubted |= std::mem::take(&mut self.is_dead);
        self.hurry(now, quiet_ns);
    }

    /// The next look comes soon.
    fn hurry(&mut self, now: u64, quiet_ns: u64) {
        if quiet_ns > 0 {
            self.due_ns = now.saturating_add(quiet_ns / SECOND_LOOK);
        }
    }

    fn is_asked(&self, id: u64) -> bool {
        self.request == Some(id)
    }
}

impl Source {
    /// An update is in the book.
    #[inline]
    pub(super) fn heard(&mut self, now: u64, line: &Line) {
        // A quiet market is no busy one for a single update, where a look costs a subscription.
        let is_quiet = line.is_by_stream && self.applied_since_snapshot < BUSY;
        let agreed = if is_quiet { self.quiet.agreed } else { 0 };
        let quiet_ns = match line.is_by_stream {
            true => line.options.quiet_ns,
            false => self.pace.heard(now, line.options.quiet_ns),
        };
        self.quiet.heard(now, quiet_ns, agreed);
    }

    /// A snapshot is the book. One that a look has asked for in the stream found nothing wrong.
    pub(super) fn heard_whole(&mut self, now: u64, line: &Line) {
        let Quiet { agreed, is_suspected, is_doubted, .. } = self.quiet;
        let agreed = match line.is_by_stream {
            // The next look is twice as far as it would be for a snapshot.
            true if is_suspected => agreed.saturating_add(1).max(2),
            true => agreed,
            false => 0,
        };
        self.quiet.heard(now, line.options.quiet_ns, agreed);
        if is_doubted && !line.is_by_stream {
            self.quiet.hurry(now, line.options.quiet_ns);
        }
    }

    /// When it is to be looked at.
    pub(super) fn look_ns(&self) -> Option<u64> {
        let Quiet { due_ns, request, .. } = self.quiet;
        let is_looked_at = self.state == FeedState::Synced && due_ns > 0 && request.is_none();
        is_looked_at.then_some(due_ns)
    }
}

/// The source that a look with this request is for.
pub(super) fn looked_at(sources: &mut [Source], id: u64) -> Option<&mut Source> {
    let source = sources.iter_mut().find(|source| source.quiet.is_asked(id))?;
    source.quiet.request = None;
    Some(source)
}

impl Line {
    /// Asks for what shows whether a silent book is right.
    pub(super) fn look<S: Sink>(&mut self, source: &mut Source, now: u64, sink: &mut S) {
        match self.venue.look(source.symbol()) {
            SnapshotBy::Url { .. } if now < self.blocked_until => {
                source.quiet.due_ns = self.blocked_until;
            }
            SnapshotBy::Url { url, weight, .. } => {
                let id = self.next_request;
                self.next_request += 1;
                source.quiet.request = Some(id);
                sink.order(Order::Look { id, url, weight });
            }
            SnapshotBy::Stream { .. } if source.quiet.is_suspected => {
                self.is_dead(source, now, "no snapshot comes", sink);
            }
            SnapshotBy::Stream { texts, .. } => {
                let quiet_ns = self.options.quiet_ns;
                if self.subscriptions.left(now) < SUBSCRIPTIONS_SPARED
                    || self.subscriptions.spend(now, 1).is_err()
                {
                    source.quiet.due_ns = now.saturating_add(quiet_ns);
                    return;
                }
                texts.into_iter().for_each(|text| sink.order(Order::Send { text }));
                source.quiet.is_suspected = true;
                source.quiet.hurry(now, quiet_ns);
            }
        }
    }

    /// A look brought no answer: another one later.
    pub(super) fn look_later(&self, source: &mut Source, now: u64) {
        source.quiet.due_ns = now.saturating_add(self.options.quiet_ns.max(1));
    }

    fn is_dead<S: Sink>(&mut self, source: &mut Source, now: u64, found: &str, sink: &mut S) {
        source.quiet.is_dead = true;
        let since = source.committed.map_or(now, |it| it.receive_ns);
        let seconds = now.saturating_sub(since) / SECOND_NS;
        let note = Note::Silent { seconds, found };
        sink.note(Some(source.id), note);
        turn(source, FeedState::Stale, note, sink);
        self.wish("a stream is silent");
    }
}

impl At<'_> {
    /// Compares a silent book with what the venue has.
    pub(super) fn looked<S: Sink>(
        &mut self,
        source: &mut Source,
        body: &[u8],
        read: &mut Read,
        sink: &mut S,
    ) {
        let quiet_ns = self.line.options.quiet_ns;
        let is_read = self.line.venue.read_snapshot(body, read).is_ok();
        match read.items.first() {
            Some(Item::Depth(depth)) if is_read => {
                if self.agrees(source, depth, read) {
                    let agreed = source.quiet.agreed.saturating_add(1);
                    source.quiet.heard(self.now, quiet_ns, agreed);
                } else if source.quiet.is_suspected {
                    let found = "the venue's book has changed";
                    self.line.is_dead(source, self.now, found, sink);
                } else {
                    // The update may be on its way.
                    source.quiet.is_suspected = true;
                    source.quiet.hurry(self.now, quiet_ns);
                }
            }
            _ => self.line.look_later(source, self.now),
        }
    }

    /// Whether a snapshot shows what the book has, as far as both go.
    fn agrees(&mut self, source: &Source, depth: &Depth, read: &Read) -> bool {
        let mut seen = Book::new(source.book.scales(), 0);
        self.changes.clear();
        // What needs a longer decimal than the book has is not in it.
        if self.set(&mut seen, depth, read, &mut 0).is_err() {
            return false;
        }
        let (SnapshotBy::Url { levels_max, .. } | SnapshotBy::Stream { levels_max, .. }) =
            self.line.venue.look(source.symbol());
        for side in [Side::Buy, Side::Sell] {
            seen.ends_at_snapshot(side, levels_max);
        }
        source.book.agrees(&seen)
    }
}

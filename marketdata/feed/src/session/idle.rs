//! Idle checks, which distinguish a quiet market from a dead stream.
//!
//! Keep-alives cannot do that, because a server may reply to pings after it has lost a subscription. So a
//! book that has been idle for a while is compared with a small snapshot. If the venue has no snapshot
//! endpoint, the book is resubscribed instead. Where snapshots are cheap, a busy book is checked sooner than
//! one that is often idle. A book that fails two checks with no update between them is marked stale, and the
//! connection is replaced.

use super::connection::Connection;
use super::status::set_state;
use super::sync::SyncContext;
use crate::adapter::{Action, Cause, Note, Sink};
use crate::book::Book;
use crate::message::{Depth, Item, ParsedMessage};
use crate::source::Source;
use crate::venue::SnapshotMethod;
use protocol::feed::FeedState;
use protocol::{SECOND_NS, Side};

/// The part of the subscription budget that idle checks leave for books with a gap.
const SUBSCRIPTIONS_RESERVED: u32 = 60;

/// Returns the source whose idle check sent this request, and clears the request.
pub(super) fn take_check_request(sources: &mut [Source], id: u64) -> Option<&mut Source> {
    let source = sources.iter_mut().find(|source| source.idle.awaits(id))?;
    source.idle.request = None;
    Some(source)
}

impl Connection {
    /// Starts the check of an idle book.
    pub(super) fn start_check<S: Sink>(&mut self, source: &mut Source, now: u64, sink: &mut S) {
        match self.venue.check_snapshot(source.symbol()) {
            SnapshotMethod::Url { .. } if now < self.blocked_until => {
                source.idle.due_ns = self.blocked_until;
            }
            SnapshotMethod::Url { url, weight, .. } => {
                let id = self.next_request;
                self.next_request += 1;
                source.idle.request = Some(id);
                sink.action(Action::CheckBook { id, url, weight });
            }
            SnapshotMethod::Stream { .. } if source.idle.is_suspected => {
                self.mark_dead(source, now, "no snapshot comes", sink);
            }
            SnapshotMethod::Stream { texts, .. } => {
                let quiet_ns = self.options.quiet_ns;
                if self.subscriptions.remaining(now) < SUBSCRIPTIONS_RESERVED
                    || self.subscriptions.spend(now, 1).is_err()
                {
                    source.idle.due_ns = now.saturating_add(quiet_ns);
                    return;
                }
                texts.into_iter().for_each(|text| sink.action(Action::Send { text }));
                sink.cause(source.id, Cause::Resubscribed);
                source.idle.is_suspected = true;
                source.idle.check_soon(now, self.options.idle_times());
            }
        }
    }

    /// Schedules another check, after one that got no usable response.
    pub(super) fn check_later(&self, source: &mut Source, now: u64) {
        source.idle.due_ns = now.saturating_add(self.options.quiet_ns.max(1));
    }

    fn mark_dead<S: Sink>(&mut self, source: &mut Source, now: u64, found: &str, sink: &mut S) {
        source.idle.is_dead = true;
        let since = source.committed.map_or(now, |it| it.receive_ns);
        let seconds = now.saturating_sub(since) / SECOND_NS;
        let note = Note::Silent { seconds, found };
        sink.note(Some(source.id), note);
        set_state(source, FeedState::Stale, note, sink);
        self.request_renewal("a stream is silent");
    }
}

impl SyncContext<'_> {
    /// Compares an idle book with the venue's snapshot.
    pub(super) fn finish_check<S: Sink>(
        &mut self,
        source: &mut Source,
        body: &[u8],
        parsed: &mut ParsedMessage,
        sink: &mut S,
    ) {
        let quiet_ns = self.connection.options.quiet_ns;
        let is_read = self.connection.venue.parse_snapshot(body, parsed).is_ok();
        match parsed.items.first() {
            Some(Item::Depth(depth)) if is_read => {
                if self.agrees(source, depth, parsed) {
                    let agreed = source.idle.agreed.saturating_add(1);
                    source.idle.record_update(self.now, quiet_ns, agreed);
                } else if source.idle.is_suspected {
                    let found = "the venue's book has changed";
                    self.connection.mark_dead(source, self.now, found, sink);
                } else {
                    // The update may still be in flight.
                    source.idle.is_suspected = true;
                    source.idle.check_soon(self.now, self.connection.options.idle_times());
                }
            }
            _ => self.connection.check_later(source, self.now),
        }
    }

    /// Whether a snapshot matches the book, over the depth that both cover.
    fn agrees(&mut self, source: &Source, depth: &Depth, parsed: &ParsedMessage) -> bool {
        let mut seen = Book::new(source.book.scales(), 0);
        self.changes.clear();
        // A number with more decimal places than the book's scale cannot be in the book.
        if self.set(&mut seen, depth, parsed, &mut 0).is_err() {
            return false;
        }
        let (SnapshotMethod::Url { levels_max, .. } | SnapshotMethod::Stream { levels_max, .. }) =
            self.connection.venue.check_snapshot(source.symbol());
        for side in [Side::Buy, Side::Sell] {
            seen.ends_at_snapshot(side, levels_max);
        }
        source.book.agrees(&seen)
    }
}

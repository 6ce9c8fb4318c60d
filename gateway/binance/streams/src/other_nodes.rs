//! Subscribers over HTTP that move between the nodes of a cluster. Each node announces the streams that are read
//! from it, and the others keep their messages too.

use std::collections::BTreeMap;
use std::sync::Arc;

use gateway_core::json::TimeUnit;
use marketdata::Market;
use protocol::Sequence;

use super::history::{EventId, MessageKind, SentMessage, short_hash};
use super::missed::Backlog;
use super::name::{Name, Stream};
use super::position::{BOOKS_MAX, ClusterPosition};
use super::registry::Streams;
use super::source::source_of;
use super::subscribers::{Sink, combined};

/// For each book of another venue, the ordinal of the last message that a subscriber has had.
pub(super) type SeenBooks = BTreeMap<u32, u64>;

impl Streams {
    /// The first word of a line of the announcement.
    fn prefix(&self, unit: TimeUnit) -> String {
        let market = if self.publisher.dialect.is_futures { "futures" } else { "spot" };
        format!("{market}-{} ", if unit == TimeUnit::Microsecond { "us" } else { "ms" })
    }

    /// Announces these streams until the result is dropped. Also returns whether one of them was not announced yet.
    pub(super) fn announce(&mut self, names: &[Name], unit: TimeUnit) -> (Vec<Arc<str>>, bool) {
        let (prefix, before) = (self.prefix(unit), self.announced.len());
        let lines = Vec::from_iter(names.iter().map(|name| {
            let line = Arc::from(format!("{prefix}{}\n", name.text));
            self.announced.insert(Arc::clone(&line));
            self.announced.get(&line).cloned().unwrap_or(line)
        }));
        (lines, self.announced.len() > before)
    }

    /// Appends a line for each stream that is read over HTTP.
    pub fn write_announcement(&mut self, text: &mut String) {
        self.announced.retain(|line| Arc::strong_count(line) > 1);
        text.extend(self.announced.iter().map(|it| &**it));
    }

    /// In a cluster, tells the queues how far this node is.
    pub(super) fn report_progress(&self) {
        if self.announced.is_empty() {
            return;
        }
        for connection in self.connections.values() {
            if let Sink::Events(queue) = &connection.sink {
                queue.set_reached(self.publisher.sequence);
            }
        }
    }

    /// Keeps the messages of the streams that another node has announced.
    pub fn keep_announced(&mut self, text: &str, market: &Market) {
        let (dialect, sequence, now) = (self.publisher.dialect, self.publisher.sequence, self.now);
        for unit in [TimeUnit::Millisecond, TimeUnit::Microsecond] {
            let prefix = self.prefix(unit);
            for name in
                text.lines().filter_map(|line| Name::parse(line.strip_prefix(&prefix)?).ok())
            {
                let source = source_of((dialect.stream_of)(&name).as_ref(), dialect, market);
                if let Some(subscribers) = self.open_stream(&source, None, market) {
                    subscribers.keep_messages(unit, sequence, now);
                }
            }
        }
    }

    /// Finds the position of a subscriber from another node among the messages here. Returns an id from before all
    /// that it lacks, or `None` if some of those are not kept.
    pub(super) fn locate(
        &self,
        position: &ClusterPosition,
        (names, unit): (&[Name], TimeUnit),
        market: &Market,
    ) -> Option<(EventId, SeenBooks)> {
        let streams = names.iter().filter_map(|it| it.stream.as_ref());
        let sources = streams
            .filter(|it| matches!(it, Stream::Venues { .. }))
            .map(|it| source_of(Some(it), self.publisher.dialect, market));
        let buffers = sources.filter_map(|it| self.subscribers(&it)?.replay_buffer(unit));
        let (mut seen, mut first_lacking) = (SeenBooks::new(), BTreeMap::new());
        for message in buffers.flat_map(|it| it.from(Sequence::NONE)) {
            let MessageKind::Venue { book, update } = message.kind else { continue };
            let Some(&last) = position.books.get(&book) else { continue };
            let (is_passed, first) = first_lacking.entry(book).or_insert((false, None));
            if !*is_passed && (1..=last).contains(&update) {
                seen.insert(book, message.ordinal);
                *first = None;
            } else {
                first.get_or_insert(message.sequence);
            }
            *is_passed |= update >= last;
        }
        let sequence =
            first_lacking.into_values().filter_map(|it| it.1).fold(position.sequence, Ord::min);
        let is_complete = seen.len() == position.books.len() && seen.len() <= BOOKS_MAX;
        is_complete.then_some((EventId { sequence, count: 0 }, seen))
    }
}

/// Removes the messages that a subscriber has had.
pub(super) fn remove_seen(backlog: &mut Backlog, position: &ClusterPosition, books: &SeenBooks) {
    let is_last = |name: &str, it: &SentMessage| {
        position.hash == 0 || short_hash(&*combined(name, &it.payload)) == position.hash
    };
    let of_sequence = backlog.iter().filter(|it| it.2.sequence == position.sequence);
    let last = of_sequence.rev().find(|it| is_last(&it.1, &it.2)).map_or(0, |it| it.2.ordinal);
    backlog.retain(|(.., it)| match it.kind {
        MessageKind::Log => (it.sequence, it.ordinal) > (position.sequence, last),
        MessageKind::Venue { book, .. } => books.get(&book).is_none_or(|seen| it.ordinal > *seen),
        MessageKind::Local => it.sequence >= position.sequence,
    });
}

//! One connection to a venue and the books of its symbols: a pure state machine.
//!
//! For each symbol, updates are buffered until a snapshot arrives. The snapshot is accepted if there is no
//! gap between it and them, and from then on each update must follow the previous one. Gaps are detected by
//! update ids, or by checksum if there are no ids. After a gap the book stays unchanged, in state
//! `resyncing`, until a new snapshot arrives. A book that may be wrong is never committed.

mod connection;
mod idle;
mod lateness;
mod later_snapshot;
mod options;
mod status;
mod sync;
mod trades;

use crate::adapter::{Action, Cause, Input, Mark, Note, Sink};
use crate::book::LevelChange;
use crate::budget::{is_ip_block, retry_at_ns};
use crate::idle::IdleCheck;
use crate::message::{Item, ParsedMessage, Symbol};
use crate::venue::{Venue, regional_advice};
use protocol::SECOND_NS;
use protocol::feed::{FeedChannel, FeedChannelChanged, FeedEvent, FeedState};
use rustc_hash::FxHashMap;
use std::sync::Arc;

use connection::{Connection, names};
use idle::take_check_request;
use status::set_state;
use sync::SyncContext;
use trades::{count_missed, emit_quote, emit_trade};

pub use crate::source::{Counts, Source};
pub use options::SessionOptions;
pub use sync::CHECKSUM_LEVELS;

/// The delay before a rejected subscription is retried.
const REJECTED_RETRY_NS: u64 = 600 * SECOND_NS;
const RATE_LIMITED: &str = "waits for request weight: lower feed.levels_max, or drop books";
const UNREADABLE: &str = "a message could not be read";
const RENAMED: &str = "the venue may have renamed the symbol";
/// Bitget accepts a subscription to a symbol that it has renamed, and then sends nothing.
const NO_SNAPSHOT: &str = "no snapshot came: check the symbol's name at the venue";
/// The maximum number of sources in one session.
pub const SOURCES_MAX: usize = 10_000;

/// The state machine of one connection.
#[derive(Debug)]
pub struct Session {
    connection: Connection,
    sources: Vec<Source>,
    by_symbol: FxHashMap<Symbol, usize>,
    /// The symbols whose books have come without a subscription. There is at most one for each source.
    new_names: Vec<Symbol>,
    next_source: u32,
    parsed: ParsedMessage,
    changes: Vec<LevelChange>,
}

impl Session {
    /// `symbols` are in the venue's spelling; their sources are numbered from `first_source`. A name that is
    /// too long for a [`Symbol`] exists at no venue, and gets no source.
    pub fn new(
        venue: Arc<dyn Venue>,
        symbols: &[String],
        first_source: u32,
        options: SessionOptions,
    ) -> Session {
        let mut session = Session {
            connection: Connection::new(venue, options),
            sources: Vec::new(),
            by_symbol: FxHashMap::default(),
            new_names: Vec::new(),
            next_source: first_source,
            parsed: ParsedMessage::default(),
            changes: Vec::new(),
        };
        for (id, symbol) in (first_source..).zip(symbols) {
            if let Ok(symbol) = Symbol::new(symbol) {
                session.add(id, symbol);
            }
        }
        session
    }

    fn add(&mut self, id: u32, symbol: Symbol) -> usize {
        let index = self.sources.len();
        self.next_source = id.saturating_add(1);
        self.by_symbol.insert(symbol, index);
        let SessionOptions { depth_max, refills, .. } = self.connection.options;
        self.sources.push(Source::new(id, symbol, depth_max, refills));
        index
    }

    /// Defines the sources and requests the connection. Call it once, before any input.
    pub fn start<S: Sink>(&mut self, sink: &mut S) {
        for source in &self.sources {
            self.connection.define(source, sink);
            sink.change(FeedEvent::FeedStatusChanged(source.status()));
        }
        sink.action(self.connection.connect(&self.sources));
    }

    pub fn venue(&self) -> &dyn Venue {
        &*self.connection.venue
    }

    /// Returns the messages to send on a new connection.
    pub fn subscriptions(&self) -> Vec<String> {
        self.connection.venue.subscribe(&names(&self.sources))
    }

    pub fn sources(&self) -> &[Source] {
        &self.sources
    }

    pub fn source(&self, symbol: &str) -> Option<&Source> {
        self.sources.get(*self.by_symbol.get(&Symbol::new(symbol).ok()?)?)
    }

    /// Returns the freshness of each channel of each source.
    pub fn channels(&self, now: u64) -> impl Iterator<Item = FeedChannelChanged> {
        self.sources.iter().flat_map(move |source| {
            FeedChannel::ALL.iter().filter_map(move |it| self.connection.channel(source, *it, now))
        })
    }

    /// Returns the number of unparsable messages that belong to no source.
    pub fn rejected(&self) -> u64 {
        self.connection.rejected
    }

    /// Returns the deadline for the next [`Input::Tick`] if no other input comes first, or `u64::MAX` if
    /// there is none.
    pub fn wake_ns(&self) -> u64 {
        let retries = self.sources.iter().filter_map(|source| source.retry_at);
        let retries = retries.map(|context| context.max(self.connection.blocked_until));
        let checks = self.sources.iter().filter_map(Source::check_ns);
        let suspect_deadlines = self.sources.iter().filter_map(|source| source.suspect_until);
        let snapshots = self.sources.iter().filter_map(|source| source.snapshot_due);
        retries
            .chain(checks)
            .chain(suspect_deadlines)
            .chain(snapshots)
            .chain(self.connection.wake_ns())
            .min()
            .unwrap_or(u64::MAX)
    }

    /// Handles an input that occurred at `now` (nanoseconds since 1970).
    pub fn input<S: Sink>(&mut self, now: u64, input: Input<'_>, sink: &mut S) {
        match input {
            Input::Opened => self.opened(now, sink),
            Input::Closed { reason } => self.closed(FeedState::Connecting, reason, sink),
            Input::Blocked { reason } => self.closed(FeedState::Down, reason, sink),
            Input::Renewed => self.renewed(now, sink),
            Input::Text(bytes) => {
                self.mark_alive(now, sink);
                let rejected = self.connection.rejected;
                self.text(now, bytes, sink);
                if self.connection.rejected > rejected && self.connection.options.is_traded {
                    self.mark_stale(now, UNREADABLE, sink);
                }
                self.connection.review_lateness(&mut self.sources, now, sink);
            }
            Input::Secondary(bytes) => self.text(now, bytes, sink),
            Input::Ping => {
                self.mark_alive(now, sink);
                self.connection.review_lateness(&mut self.sources, now, sink);
            }
            Input::VenueTime { sent_ns, venue_ns } => {
                self.connection.lowest_lag.confirm(sent_ns, now, venue_ns)
            }
            Input::RateLimited => {
                for source in
                    self.sources.iter_mut().filter(|it| it.request.is_some() && !it.is_synced())
                {
                    set_state(source, source.state, RATE_LIMITED, sink);
                }
            }
            Input::Response { id, status, retry_after_s, body } => {
                self.response(now, id, status, retry_after_s, body, sink);
            }
            Input::Failed { id, reason } => match take_check_request(&mut self.sources, id) {
                Some(source) => self.connection.check_later(source, now),
                None => {
                    if let Some(index) = self.take_request(id) {
                        self.retry_later(index, now, reason, sink);
                    }
                }
            },
            Input::Tick => self.tick(now, sink),
        }
        if self.connection.renews_at().is_some_and(|context| context <= now) {
            self.connection.renew(&self.sources, now, sink);
        }
    }

    /// Adds a source for a symbol of the venue, as the option `adopts` does. `None` if there are too many
    /// sources.
    pub fn adopt<S: Sink>(&mut self, now: u64, symbol: Symbol, sink: &mut S) -> Option<&Source> {
        let index = match self.by_symbol.get(&symbol) {
            Some(&index) => index,
            None if self.sources.len() >= SOURCES_MAX => return None,
            None => {
                let index = self.add(self.next_source, symbol);
                let source = self.sources.get_mut(index)?;
                self.connection.define(source, sink);
                if self.connection.is_open {
                    self.connection.begin_source(source, now, sink);
                }
                index
            }
        };
        self.sources.get(index)
    }

    /// Handles an unrequested snapshot, such as one in a recording. The recorder may have seen a gap that we
    /// detect only at the next update, so a snapshot of a synced book is also kept until then.
    pub fn offer<S: Sink>(&mut self, now: u64, symbol: &str, body: &[u8], sink: &mut S) {
        let index = Symbol::new(symbol).ok().and_then(|it| self.source_index(now, &it, sink));
        let Some(index) = index else { return };
        if let Some(source) = self.sources.get_mut(index) {
            source.request = None;
            source.offered = source.is_synced().then(|| body.into());
            source.unmerged = None;
        }
        self.handle_snapshot(index, now, body, sink);
    }

    fn opened<S: Sink>(&mut self, now: u64, sink: &mut S) {
        let connection = &mut self.connection;
        connection.is_open = true;
        connection.is_stale = false;
        connection.begin(now, self.sources.len());
        let symbols = names(&self.sources);
        for text in connection.venue.subscribe(&symbols) {
            sink.action(Action::Send { text });
        }
        for source in &mut self.sources {
            connection.begin_source(source, now, sink);
        }
    }

    /// After a renewal, books continue unchanged; only those whose stream was dead are resynchronized.
    fn renewed<S: Sink>(&mut self, now: u64, sink: &mut S) {
        self.mark_alive(now, sink);
        self.connection.begin(now, self.sources.len());
        for source in &mut self.sources {
            self.connection.switch_connection(source, now, sink);
        }
    }

    fn closed<S: Sink>(&mut self, state: FeedState, reason: &str, sink: &mut S) {
        self.connection.is_open = false;
        self.connection.closing = false;
        (self.connection.renewal_reason, self.connection.is_renewing) = (None, false);
        for source in &mut self.sources {
            source.last = None;
            source.seen = None;
            source.retry_at = None;
            source.snapshot_due = None;
            source.offered = None;
            source.idle = IdleCheck::default();
            source.clear_buffer();
            if let Some(id) = source.request.take() {
                sink.action(Action::CancelRequest { id });
            }
            set_state(source, state, reason, sink);
        }
        sink.action(self.connection.connect(&self.sources));
    }

    fn mark_alive<S: Sink>(&mut self, now: u64, sink: &mut S) {
        self.connection.received_ns = self.connection.received_ns.max(now);
        if !std::mem::take(&mut self.connection.is_stale) {
            return;
        }
        // What comes first after a silence may have been held up for all that time.
        if self.connection.options.delay_max_ns > 0 {
            self.connection.mark_late(&mut self.sources, now, sink);
        }
        let are_stale = |it: &&mut Source| {
            it.state == FeedState::Stale && !it.idle.is_dead && it.suspect_until.is_none()
        };
        for source in self.sources.iter_mut().filter(are_stale) {
            set_state(source, FeedState::Synced, "", sink);
        }
    }

    /// Each synced book may have missed an update. It is stale until its next one, and is resynchronized if none comes soon.
    fn mark_stale<S: Sink>(&mut self, now: u64, reason: &str, sink: &mut S) {
        for source in self.sources.iter_mut().filter(|it| it.state == FeedState::Synced) {
            set_state(source, FeedState::Stale, reason, sink);
            source.suspect_until = Some(now.saturating_add(self.connection.options.retry_first_ns));
        }
    }

    fn tick<S: Sink>(&mut self, now: u64, sink: &mut S) {
        let connection = &mut self.connection;
        for source in &mut self.sources {
            if source.suspect_until.is_some_and(|context| context <= now) {
                let reason = source.reason;
                connection.resync(source, now, reason.as_str(), sink);
            }
            if source.snapshot_due.take_if(|context| *context <= now).is_some()
                && matches!(source.state, FeedState::Buffering | FeedState::Resyncing)
            {
                sink.note(Some(source.id), Note::Rejected { reason: NO_SNAPSHOT });
                sink.cause(source.id, Cause::NoSnapshot);
                set_state(source, FeedState::Down, NO_SNAPSHOT, sink);
            }
            if source.retry_at.is_some_and(|context| context.max(connection.blocked_until) <= now) {
                connection.request_snapshot(source, now, sink);
            }
            if connection.is_open && source.check_ns().is_some_and(|context| context <= now) {
                connection.start_check(source, now, sink);
            }
        }
        if !connection.is_open || connection.closing {
            return;
        }
        connection.probe(now, sink);
        let silence = now.saturating_sub(connection.received_ns);
        if silence >= connection.options.stale_ns && !connection.is_stale {
            connection.is_stale = true;
            let reason = format!("nothing for at least {} s", silence / SECOND_NS);
            for source in self.sources.iter_mut().filter(|it| it.state == FeedState::Synced) {
                set_state(source, FeedState::Stale, &reason, sink);
            }
        }
        connection.end_when_due(now, sink);
    }

    fn text<S: Sink>(&mut self, now: u64, bytes: &[u8], sink: &mut S) {
        let mut parsed = std::mem::take(&mut self.parsed);
        match self.connection.venue.parse(bytes, &mut parsed) {
            Ok(()) => {
                for item in &parsed.items {
                    self.item(now, bytes, item, &parsed, sink);
                }
            }
            Err(error) => {
                self.connection.rejected += 1;
                sink.note(None, Note::Unreadable { reason: &error.to_string() });
            }
        }
        self.parsed = parsed;
    }

    fn item<S: Sink>(
        &mut self,
        now: u64,
        bytes: &[u8],
        item: &Item,
        parsed: &ParsedMessage,
        sink: &mut S,
    ) {
        let symbol = match item {
            Item::Depth(depth) => &depth.symbol,
            Item::Trade(trade) => &trade.symbol,
            Item::Quote(quote) => &quote.symbol,
            Item::Mark(mark) => &mark.symbol,
            Item::OffBookTrade { symbol, .. } | Item::Other { symbol } => symbol,
            Item::Ack => return,
            Item::Rejected { symbol, is_book, reason } => {
                return self.rejected_by_venue(now, *symbol, *is_book, reason, sink);
            }
            Item::ServerShutdown => {
                return self.connection.force_renewal("the venue shuts its server down");
            }
        };
        let Some(index) = self.source_index(now, symbol, sink) else {
            if matches!(item, Item::Depth(_)) {
                self.suspect_rename(now, *symbol, sink);
            }
            return;
        };
        let is_late = self.connection.measure((&mut self.sources, index), item, now, sink);
        let Some(source) = self.sources.get_mut(index) else { return };
        source.counts.messages += 1;
        // Bitget begins a subscription with earlier trades, which are `Other`.
        if matches!(item, Item::Trade(_) | Item::Other { .. }) {
            source.trades_rejection = None;
        }
        match item {
            Item::Depth(depth) => {
                source.counts.depths += 1;

                let mut context = SyncContext {
                    connection: &mut self.connection,
                    changes: &mut self.changes,
                    now,
                };
                match depth.is_snapshot {
                    true => context.stream_snapshot(source, depth, parsed, sink),
                    false => {
                        context.update(source, depth, parsed, bytes, sink);
                        context.take_offered(source, sink);
                        context.merge_offered(source, sink);
                    }
                }
            }
            _ if is_late => source.counts.rejected += 1,
            Item::Trade(trade) => emit_trade(&*self.connection.venue, source, now, trade, sink),
            Item::OffBookTrade { id, .. } => count_missed(&*self.connection.venue, source, *id),
            Item::Quote(quote) => emit_quote(source, now, quote, sink),
            &Item::Mark(prices) => sink.mark(&Mark { source: source.id, prices, receive_ns: now }),
            _ => {}
        }
    }

    /// Bitget goes on with the subscription of a renamed symbol under its new name, which does not show the old one.
    fn suspect_rename<S: Sink>(&mut self, now: u64, new_name: Symbol, sink: &mut S) {
        let is_new =
            self.new_names.len() < self.sources.len() && !self.new_names.contains(&new_name);
        if self.connection.options.detects_renames && is_new {
            self.new_names.push(new_name);
            sink.note(None, Note::Renamed { symbol: new_name.as_str() });
            self.mark_stale(now, RENAMED, sink);
        }
    }

    /// Handles a rejected subscription. If it was for a book, the symbol is down. It is retried rarely,
    /// because the response is likely to be the same. Rejected trades are down until another connection has them.
    fn rejected_by_venue<S: Sink>(
        &mut self,
        now: u64,
        symbol: Option<Symbol>,
        is_book: bool,
        reason: &str,
        sink: &mut S,
    ) {
        let index = symbol.and_then(|it| self.source_index(now, &it, sink));
        let source = index.and_then(|index| self.sources.get_mut(index));
        sink.note(source.as_ref().map(|it| it.id), Note::Rejected { reason });
        let Some(source) = source else { return };
        if !is_book {
            source.trades_rejection = Some(reason.to_owned());
            return;
        }
        source.last = None;
        source.clear_buffer();
        source.retry_at = Some(now.saturating_add(REJECTED_RETRY_NS));
        set_state(source, FeedState::Down, reason, sink);
    }

    fn source_index<S: Sink>(&mut self, now: u64, symbol: &Symbol, sink: &mut S) -> Option<usize> {
        if let Some(&index) = self.by_symbol.get(symbol) {
            return Some(index);
        }
        if !self.connection.options.adopts {
            return None;
        }
        self.adopt(now, *symbol, sink)?;
        self.by_symbol.get(symbol).copied()
    }

    fn take_request(&mut self, id: u64) -> Option<usize> {
        let index = self.sources.iter().position(|source| source.request == Some(id))?;
        self.sources.get_mut(index)?.request = None;
        Some(index)
    }

    fn response<S: Sink>(
        &mut self,
        now: u64,
        id: u64,
        status: u16,
        retry_after_s: Option<u64>,
        body: &[u8],
        sink: &mut S,
    ) {
        let until = retry_at_ns(now, status, retry_after_s);
        self.connection.blocked_until = self.connection.blocked_until.max(until);
        // These apply to our IP address, not the symbol.
        let is_blocked = status == 429 || is_ip_block(status);
        let is_permanent =
            matches!(status, 400..=499) && !is_blocked && !matches!(status, 408 | 425);
        if let Some(source) = take_check_request(&mut self.sources, id) {
            // The check was for a synced book. Other states have their own recovery.
            if source.state != FeedState::Synced {
                return;
            }
            let mut context =
                SyncContext { connection: &mut self.connection, changes: &mut self.changes, now };
            return match status {
                200 => context.finish_check(source, body, &mut self.parsed, sink),
                // A request for a full snapshot would get the same response.
                _ if is_permanent => {
                    context.connection.resync(source, now, "the venue has no such book", sink)
                }
                _ => context.connection.check_later(source, now),
            };
        }
        let Some(index) = self.take_request(id) else { return };
        if status == 200 {
            return self.handle_snapshot(index, now, body, sink);
        }
        let text = String::from_utf8_lossy(body.get(..body.len().min(80)).unwrap_or(&[]));
        let reason = format!("HTTP {status} {text}");
        let advice = regional_advice(&*self.connection.venue, status);
        let note =
            advice.as_ref().map_or(reason.clone(), |advice| format!("HTTP {status}: {advice}"));
        sink.note(self.sources.get(index).map(|it| it.id), Note::Rejected { reason: &note });
        self.retry_later(index, now, &reason, sink);
        let unsynced = self.sources.get_mut(index).filter(|source| !source.is_synced());
        if let Some(source) = unsynced.filter(|_| advice.is_some()) {
            set_state(source, FeedState::Down, &reason, sink);
        }
        if let (true, Some(source)) = (is_permanent, self.sources.get_mut(index)) {
            // The response will be the same next time, so retry rarely.
            source.retry_at = Some(now.saturating_add(self.connection.options.retry_max_ns));
            set_state(source, FeedState::Down, &reason, sink);
        }
    }

    fn retry_later<S: Sink>(&mut self, index: usize, now: u64, reason: &str, sink: &mut S) {
        let Some(source) = self.sources.get_mut(index) else { return };
        self.connection.retry_later(source, now);
        // A failed refresh does not affect a synced book.
        if !source.is_synced() {
            set_state(source, source.state, reason, sink);
        }
    }

    fn handle_snapshot<S: Sink>(&mut self, index: usize, now: u64, body: &[u8], sink: &mut S) {
        let Some(source) = self.sources.get_mut(index) else { return };
        source.counts.responses += 1;
        if source.refill_ns.is_some() && source.is_synced() {
            source.offered = Some(body.into());
        }
        let mut parsed = std::mem::take(&mut self.parsed);
        let mut context =
            SyncContext { connection: &mut self.connection, changes: &mut self.changes, now };
        match (context.connection.venue.parse_snapshot(body, &mut parsed), parsed.items.first()) {
            (Ok(()), Some(Item::Depth(depth))) => {
                let depth = depth.clone();
                context.requested_snapshot(source, &depth, &mut parsed, sink);
                context.merge_offered(source, sink);
            }
            (result, _) => {
                let error = result.err().map_or_else(|| "no snapshot".into(), |it| it.to_string());
                source.counts.rejected += 1;
                sink.note(Some(source.id), Note::Unreadable { reason: &error });
                context.connection.retry_later(source, now);
                set_state(source, source.state, format!("snapshot: {error}"), sink);
            }
        }
        self.parsed = parsed;
    }
}

//! The registry of stream connections and their subscriptions, which publishes each event to them.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use gateway_core::StopNotice;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::latency::{LatencyReport, LatencySelection, report};
use gateway_core::options::Options;
use gateway_core::state::publishers::{LatencyPublisher, MarketDataPublisher};
use gateway_core::wire::outbox::{Close, Outbox};
use marketdata::mirror::Fidelity;
use marketdata::{Instrument, Market};
use protocol::event::InstrumentDefined;
use protocol::{ApiKey, Event, InstrumentId, MILLISECOND_NS, SECOND_NS, Sequence, Stamp};

use super::control::{self, Control, Request};
use super::dialect::{Dialect, ExtraStreams, Publish, SPOT, shown_symbol};
use super::elapsed::{Elapsed, next_boundary};
use super::history::MessageKind;
use super::market_stream::MarketStream;
use super::name::{MarketTopic, Name, Stream, Topic, VenueTopic};
use super::sbe_stream::{DEPTH_INTERVAL_NS, SNAPSHOT_INTERVAL_NS};
use super::source::{Source, id_of, index_of, source_of, streams_mut, subscribers_mut};
use super::subscribers::{ConnectionId, MessageFormat, Publisher, Sink, Subscribers};
use super::symbol_stream::SymbolStream;
use super::venue_stream::VenueStream;
use crate::venues::VenueBooks;

/// The interval of each periodic stream is a multiple of this.
const INTERVAL_MIN_NS: u64 = 10 * MILLISECOND_NS;
const _: () = assert!(
    DEPTH_INTERVAL_NS.is_multiple_of(INTERVAL_MIN_NS)
        && SNAPSHOT_INTERVAL_NS.is_multiple_of(INTERVAL_MIN_NS)
);
/// The same for JSON streams alone.
const JSON_INTERVAL_MIN_NS: u64 = 50 * MILLISECOND_NS;

/// One connection and its subscriptions.
#[derive(Debug)]
pub(super) struct Connection {
    pub(super) sink: Sink,
    pub(super) unit: TimeUnit,
    pub(super) is_combined: bool,
    /// The key of a connection with SBE. One with JSON needs none.
    pub(super) sbe_key: Option<ApiKey>,
    /// Returns the stream that a name stands for on this connection.
    stream_of: fn(&Name) -> Option<Stream>,
    /// Each with its position in the order of subscribing.
    pub(super) names: HashMap<Arc<str>, (u64, Source)>,
    subscribed: u64,
}

impl Connection {
    fn form(&self, name: &Arc<str>) -> MessageFormat {
        MessageFormat { name: Arc::clone(name), is_combined: self.is_combined, unit: self.unit }
    }
}

/// A connection would exceed its limit of streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooManyStreams;

/// All subscriptions of a gateway, and the state of their streams.
#[derive(Debug)]
pub struct Streams {
    streams_max: usize,
    /// Log time of the newest command.
    pub(super) now: Stamp,
    /// The time of the instruments whose trades are ahead of `now`.
    ahead: BTreeMap<InstrumentId, Stamp>,
    pub(super) publisher: Publisher,
    pub(super) connections: BTreeMap<ConnectionId, Connection>,
    connections_made: u64,
    sbe_connections: usize,
    /// Indexed by instrument id, then by topic. A stream without subscribers is dropped within a second.
    pub(super) symbol_streams: Vec<Vec<SymbolStream>>,
    /// The indexes in `symbol_streams` that have streams.
    active: BTreeSet<usize>,
    market_streams: Vec<MarketStream>,
    /// By symbol and topic, which each stream stores itself.
    pub(super) venue_streams: Vec<VenueStream>,
    /// Instruments whose books changed since the cross-venue streams were last checked.
    own_changed: BTreeSet<InstrumentId>,
    /// The newest time of the feed.
    pub(super) feed_now: Stamp,
    /// The lines that tell other nodes which streams are read here over HTTP. Each reader holds its own.
    pub(super) announced: BTreeSet<Arc<str>>,
    /// Subscriptions to instruments that are not defined yet, by symbol.
    pub(super) awaited: HashMap<Box<str>, Vec<(ConnectionId, Arc<str>)>>,
    /// Instruments of this command's events.
    touched: Vec<InstrumentId>,
    /// Instruments whose `@orders` stream got a subscriber, or collected changes, since the command began.
    pub(super) new_order_streams: BTreeSet<InstrumentId>,
    pub(super) changed_order_streams: BTreeSet<InstrumentId>,
    /// Set once a stop is announced.
    pub(super) notice: Option<StopNotice>,
    pub(super) is_stopped: bool,
}

impl Publish for Streams {
    fn awaits_prices(&self, instrument: &Instrument, time: Stamp) -> bool {
        self.publisher.awaits_prices(instrument, time)
    }

    fn publish(&mut self, id: InstrumentId, topic: Topic, write: &dyn Fn(&mut Json)) {
        let mut streams = streams_mut(&mut self.symbol_streams, id).into_iter().flatten();
        if let Some(stream) = streams.find(|it| it.topic == topic) {
            self.publisher.publish_value(MessageKind::Log, &mut stream.subscribers, write);
        }
    }

    fn publish_to_market(&mut self, topic: MarketTopic, write: &dyn Fn(&mut Json)) {
        if let Some(stream) = self.market_streams.iter_mut().find(|it| it.topic == topic) {
            // These two follow the gateway's clock.
            let is_local = matches!(topic, MarketTopic::State | MarketTopic::Latency);
            let kind = if is_local { MessageKind::Local } else { MessageKind::Log };
            self.publisher.publish_value(kind, &mut stream.subscribers, write);
        }
    }
}

impl MarketDataPublisher for Streams {
    fn wake_subscribers(&mut self) {
        self.publisher.wake_list.wake_all();
    }

    fn next_message(&self, next_update: Stamp) -> Stamp {
        let streams = self.symbol_streams.iter().flatten();
        let times =
            streams.map(|it| it.next_message(self.now, next_update, self.publisher.dialect));
        let has_others = !self.market_streams.is_empty() || !self.venue_streams.is_empty();
        let of_others = has_others.then(|| next_update.min(next_boundary(self.now, SECOND_NS)));
        times.chain(of_others).min().unwrap_or(Stamp::NEVER)
    }

    fn uses_order_books(&mut self) -> bool {
        self.symbol_streams.iter_mut().flatten().any(|stream| stream.orders().is_some())
    }

    fn has_subscribers_of(&self, id: InstrumentId, market: &Market) -> bool {
        let has_prices = |stream: &MarketStream| {
            use MarketTopic::{BookTickers, MarkPrices, Tickers};
            matches!(stream.topic, BookTickers | Tickers(_) | MarkPrices(_))
        };
        let Some(instrument) = self.publisher.dialect.instrument(market, id) else { return false };
        let symbol = shown_symbol(instrument);
        index_of(id).is_some_and(|index| self.active.contains(&index))
            || self.market_streams.iter().any(has_prices)
            || self.venue_streams.iter().any(|stream| stream.symbol.eq_ignore_ascii_case(symbol))
    }

    fn subscriber_count(&self) -> usize {
        self.connections.values().filter(|connection| !connection.names.is_empty()).count()
    }
}

impl LatencyPublisher for Streams {
    fn wants_latency(&self) -> LatencySelection {
        let all = self.market_streams.iter().any(|stream| stream.topic == MarketTopic::Latency);
        LatencySelection { all, accounts: Vec::new() }
    }

    fn publish_latency(&mut self, latencies: &LatencyReport, now: (Stamp, u64)) {
        if let Some(stats) = &latencies.all {
            self.publish_to_market(MarketTopic::Latency, &|json| {
                json.object(|json| report::event(json, stats, now));
            });
        }
    }
}

impl Streams {
    /// Creates the streams of spot.
    pub fn new(options: &Options) -> Streams {
        Streams::with_dialect(options, &SPOT)
    }

    pub fn with_dialect(options: &Options, dialect: &'static Dialect) -> Streams {
        Streams {
            streams_max: options.streams_max,
            now: Stamp(0),
            ahead: BTreeMap::new(),
            publisher: Publisher::new(options, dialect),
            connections: BTreeMap::new(),
            connections_made: 0,
            sbe_connections: 0,
            symbol_streams: Vec::new(),
            active: BTreeSet::new(),
            market_streams: Vec::new(),
            venue_streams: Vec::new(),
            own_changed: BTreeSet::new(),
            feed_now: Stamp(0),
            announced: BTreeSet::new(),
            awaited: HashMap::new(),
            touched: Vec::new(),
            new_order_streams: BTreeSet::new(),
            changed_order_streams: BTreeSet::new(),
            notice: None,
            is_stopped: false,
        }
    }

    // Following the event log.

    /// Starts after a market that was rebuilt up to this command without publishing its events. Nothing is
    /// sent for the time before it, and no subscriber can resume from there.
    pub fn begin(&mut self, now: Stamp, sequence: Sequence) {
        (self.now, self.publisher.sequence) = (now, sequence);
        let streams =
            self.symbol_streams.iter_mut().flatten().map(|stream| &mut stream.subscribers);
        let all_subscribers = streams
            .chain(self.market_streams.iter_mut().map(|stream| &mut stream.subscribers))
            .chain(self.venue_streams.iter_mut().map(|stream| &mut stream.subscribers));
        all_subscribers.for_each(|subscribers| subscribers.begin(sequence));
    }

    /// Called when a command begins, before its events are in the market. Sends what was due at every
    /// interval boundary up to `now`, as of that boundary.
    pub fn advance<'a>(
        &mut self,
        now: Stamp,
        sequence: Sequence,
        market: &Market,
        view: impl Into<VenueBooks<'a>> + Copy,
    ) {
        if self.publisher.sequence == Sequence::NONE {
            self.begin(now, Sequence(sequence.0.saturating_sub(1)));
        }
        self.publisher.sequence = sequence;
        let elapsed = Elapsed { before: self.now, now: now.max(self.now) };
        self.now = elapsed.now;
        let is_due = || match self.sbe_connections {
            0 => elapsed.first(JSON_INTERVAL_MIN_NS).is_some(),
            _ => elapsed.first(INTERVAL_MIN_NS).is_some(),
        };
        if self.is_idle() || !is_due() {
            return;
        }
        for index in &self.active {
            let Some(instrument) = self.publisher.dialect.instrument(market, id_of(*index)) else {
                continue;
            };
            let before =
                self.ahead.get(&instrument.id).map_or(elapsed.before, |it| elapsed.before.max(*it));
            let elapsed = Elapsed { before, now: elapsed.now.max(before) };
            let awaits_prices = self.publisher.awaits_prices(instrument, before);
            for stream in self.symbol_streams.get_mut(*index).into_iter().flatten() {
                if awaits_prices {
                    stream.send_due_changes(elapsed, instrument, &mut self.publisher);
                } else {
                    stream.send_due(elapsed, instrument, &mut self.publisher);
                }
            }
        }
        for stream in &mut self.market_streams {
            stream.send_due(elapsed, market, &mut self.publisher);
        }

        for stream in &mut self.venue_streams {
            let own = self.publisher.dialect.find(&stream.symbol, market);
            stream.send_due_own(elapsed, own, view.into(), &mut self.publisher);
        }
        if elapsed.first(SECOND_NS).is_some() {
            self.drop_unused();
        }
    }

    /// Like [`Streams::advance`] for one instrument, before a trade that is later than its command.
    pub fn advance_instrument(&mut self, id: InstrumentId, now: Stamp, market: &Market) {
        let (Some(streams), Some(instrument)) = (
            streams_mut(&mut self.symbol_streams, id),
            self.publisher.dialect.instrument(market, id),
        ) else {
            return;
        };
        let before = self.ahead.get(&id).map_or(self.now, |it| self.now.max(*it));
        if now > before {
            self.ahead.insert(id, now);
            for stream in streams {
                stream.settle(instrument, &mut self.publisher);
                stream.send_due(Elapsed { before, now }, instrument, &mut self.publisher);
            }
        }
    }

    /// Handles one event of the command, after the market has applied it.
    pub fn apply(&mut self, event: &Event, stamp: Stamp, sequence: Sequence, market: &Market) {
        self.publisher.sequence = sequence;
        match event {
            Event::InstrumentDefined(defined) => self.instrument_defined(defined, market),
            Event::KeyRemoved(removed) => self.key_removed(removed.key),
            _ if self.is_idle() => {}
            Event::Trade(trade) => {
                let id = trade.instrument;
                self.market_streams.iter_mut().for_each(|stream| stream.trade(id));
                let (Some(streams), Some(instrument)) = (
                    streams_mut(&mut self.symbol_streams, id),
                    self.publisher.dialect.instrument(market, id),
                ) else {
                    return;
                };
                for stream in streams {
                    stream.trade(trade, stamp, instrument, &mut self.publisher);
                }
                self.touch(id);
            }
            Event::BookChanged(change) => {
                self.book_changed(change.instrument, stamp, market, |depth| {
                    [depth.published(change)]
                });
            }
            Event::SyntheticBookSet(set) => {
                self.book_changed(set.instrument, stamp, market, |depth| {
                    depth.synthetic_changes(set)
                });
            }
            Event::IndicativeChanged(changed) => {
                self.auction_changed(changed.instrument, stamp, market);
            }
            Event::AuctionUncrossed(uncrossed) => {
                self.auction_changed(uncrossed.instrument, stamp, market);
            }
            _ => {}
        }
    }

    fn book_changed<C: AsRef<[protocol::event::BookChanged]>>(
        &mut self,
        id: InstrumentId,
        stamp: Stamp,
        market: &Market,
        changes: impl FnOnce(&marketdata::Depth) -> C,
    ) {
        if !self.venue_streams.is_empty() {
            self.own_changed.insert(id);
        }
        self.market_streams.iter_mut().for_each(|stream| stream.book_changed(id));
        if let (Some(streams), Some(instrument)) = (
            streams_mut(&mut self.symbol_streams, id),
            self.publisher.dialect.instrument(market, id),
        ) {
            for change in changes(&instrument.depth).as_ref() {
                for stream in streams.iter_mut() {
                    stream.book_changed(change, stamp, instrument, &mut self.publisher);
                }
            }
            self.touch(id);
        }
    }

    fn auction_changed(&mut self, id: InstrumentId, stamp: Stamp, market: &Market) {
        if let (Some(streams), Some(instrument)) = (
            streams_mut(&mut self.symbol_streams, id),
            self.publisher.dialect.instrument(market, id),
        ) {
            for stream in streams {
                stream.auction_changed(stamp, instrument, &mut self.publisher);
            }
        }
    }

    /// Sends the messages that wait for the end of a command. Called when its events are complete.
    pub fn settle(&mut self, stamp: Stamp, sequence: Sequence, market: &Market) {
        self.publisher.sequence = sequence;
        self.now = self.now.max(stamp);
        while let Some(id) = self.own_changed.pop_first() {
            let Some(own) = self.publisher.dialect.instrument(market, id) else { continue };
            let symbol = shown_symbol(own).to_lowercase();
            for stream in self.venue_streams.iter_mut().filter(|stream| *stream.symbol == *symbol) {
                stream.own_changed(own, stamp, &mut self.publisher);
            }
        }
        for id in self.touched.drain(..) {
            let (Some(streams), Some(instrument)) = (
                streams_mut(&mut self.symbol_streams, id),
                self.publisher.dialect.instrument(market, id),
            ) else {
                continue;
            };
            for stream in streams {
                stream.settle(instrument, &mut self.publisher);
            }
        }
        for stream in &mut self.market_streams {
            stream.settle(stamp, market, &mut self.publisher);
        }
    }

    /// Publishes the exchange's status to `!state`. This follows the system clock, so it also works without a
    /// leader.
    pub fn publish_state(&mut self, write: impl Fn(&mut Json)) {
        self.publish_to_market(MarketTopic::State, &write);
    }

    /// Publishes the fidelity of the mirrors, if it has subscribers.
    pub fn publish_mirrors(&mut self, mirrors: impl FnOnce() -> Vec<Fidelity>) {
        let mirrors = std::cell::LazyCell::new(mirrors);
        for stream in self.venue_streams.iter_mut().filter(|it| it.topic == VenueTopic::Mirror) {
            stream.publish_mirror(&mirrors, self.now, &mut self.publisher);
        }
    }

    /// Returns the number of connections so far. If it has changed, a new connection has not had the status
    /// yet.
    pub const fn connections_made(&self) -> u64 {
        self.connections_made
    }

    /// Whether no stream has a subscriber.
    #[inline]
    pub fn is_idle(&self) -> bool {
        self.active.is_empty() && self.market_streams.is_empty() && self.venue_streams.is_empty()
    }

    /// Whether it needs no events: it has no streams, and no connection that could wait for a symbol.
    pub fn is_unused(&self) -> bool {
        self.connections.is_empty() && self.is_idle()
    }

    /// Returns the dialect's further streams, if any stream has a subscriber.
    pub(super) fn extra_streams(&self) -> Option<&'static ExtraStreams> {
        self.publisher.dialect.extra_streams.as_ref().filter(|_| !self.is_idle())
    }

    fn touch(&mut self, id: InstrumentId) {
        if !self.touched.contains(&id) {
            self.touched.push(id);
        }
    }

    /// Drops expired replay buffers, and streams without subscribers.
    fn drop_unused(&mut self) {
        let mut is_wanted = |subscribers: &mut Subscribers| {
            self.publisher.drop_expired(subscribers, self.now);
            !subscribers.is_empty()
        };
        self.active.retain(|index| {
            let Some(streams) = self.symbol_streams.get_mut(*index) else { return false };
            streams.retain_mut(|stream| is_wanted(&mut stream.subscribers));
            !streams.is_empty()
        });
        self.market_streams.retain_mut(|stream| is_wanted(&mut stream.subscribers));
        self.venue_streams.retain_mut(|stream| is_wanted(&mut stream.subscribers));
    }

    fn instrument_defined(&mut self, defined: &InstrumentDefined, market: &Market) {
        if self.awaited.is_empty() {
            return;
        }
        let Some(instrument) = self.publisher.dialect.instrument(market, defined.instrument) else {
            return;
        };
        let symbol = shown_symbol(instrument).to_lowercase();
        for (id, name) in self.awaited.remove(symbol.as_str()).unwrap_or_default() {
            if let Ok(name) = Name::parse(&name) {
                self.leave(id, &name.text);
                self.join(id, &name, market);
            }
        }
    }

    // Connections.

    /// Adds a WebSocket connection, without subscriptions.
    pub fn connect(
        &mut self,
        outbox: Arc<Outbox>,
        unit: TimeUnit,
        is_combined: bool,
    ) -> ConnectionId {
        self.add(Sink::Socket(outbox), unit, is_combined)
    }

    /// Adds a WebSocket connection that gets SBE streams, without subscriptions.
    pub fn connect_sbe(
        &mut self,
        outbox: Arc<Outbox>,
        key: ApiKey,
        unit: TimeUnit,
        is_combined: bool,
    ) -> ConnectionId {
        let id = self.connect(outbox, unit, is_combined);
        self.connections.entry(id).and_modify(|connection| connection.sbe_key = Some(key));
        self.read_names_with(id, Name::sbe_stream);
        self.sbe_connections += 1;
        id
    }

    /// Sets which streams a new connection has, and by which names.
    pub fn read_names_with(&mut self, id: ConnectionId, stream_of: fn(&Name) -> Option<Stream>) {
        self.connections.entry(id).and_modify(|connection| connection.stream_of = stream_of);
    }

    pub(super) fn add(&mut self, sink: Sink, unit: TimeUnit, is_combined: bool) -> ConnectionId {
        self.connections_made += 1;
        let id = ConnectionId(self.connections_made);
        let names = HashMap::new();
        let connection = Connection {
            sink,
            unit,
            is_combined,
            sbe_key: None,
            stream_of: |name| name.stream.clone(),
            names,
            subscribed: 0,
        };
        self.tell_of_stop(&connection);
        self.connections.insert(id, connection);
        id
    }

    /// Removes a connection.
    pub fn disconnect(&mut self, id: ConnectionId) {
        for name in self.list(id) {
            self.leave(id, &name);
        }
        if self.connections.remove(&id).is_some_and(|connection| connection.sbe_key.is_some()) {
            self.sbe_connections -= 1;
        }
    }

    fn key_removed(&self, key: ApiKey) {
        for connection in
            self.connections.values().filter(|connection| connection.sbe_key == Some(key))
        {
            if let Sink::Socket(outbox) = &connection.sink {
                outbox.close(Close::KeyRevoked);
            }
        }
    }

    /// Executes a client's control message. Returns the response, which must be sent before any later stream
    /// message.
    pub fn control(
        &mut self,
        id: ConnectionId,
        control: &Control<'_>,
        market: &Market,
    ) -> Result<String, TooManyStreams> {
        let result = match &control.request {
            Request::Subscribe(names) => {
                self.subscribe(id, names, market)?;
                "null".to_owned()
            }
            Request::Unsubscribe(names) => {
                names.iter().for_each(|name| self.leave(id, &name.text));
                "null".to_owned()
            }
            Request::List => Json::list(TimeUnit::Millisecond, |json| {
                self.list(id).iter().for_each(|name| json.text(name));
            }),
            Request::SetCombined(is_combined) => {
                self.set_combined(id, *is_combined);
                "null".to_owned()
            }
            Request::GetCombined => self.is_combined(id).to_string(),
        };
        Ok(control::success_response(control.id, &result))
    }

    /// Adds streams; those that are subscribed to already stay as they are.
    ///
    /// Errors: there would be too many; none was added.
    pub fn subscribe(
        &mut self,
        id: ConnectionId,
        names: &[Name],
        market: &Market,
    ) -> Result<(), TooManyStreams> {
        let Some(connection) = self.connections.get(&id) else { return Ok(()) };
        let is_new = |name: &&Name| !connection.names.contains_key(&name.text);
        let added: BTreeSet<&str> = names.iter().filter(is_new).map(|name| &*name.text).collect();
        if connection.names.len() + added.len() > self.streams_max {
            return Err(TooManyStreams);
        }
        names.iter().for_each(|name| self.join(id, name, market));
        Ok(())
    }

    /// Names in the order of subscribing.
    pub fn list(&self, id: ConnectionId) -> Vec<Arc<str>> {
        let Some(connection) = self.connections.get(&id) else { return Vec::new() };
        let mut names: Vec<_> = connection.names.iter().map(|(name, it)| (it.0, name)).collect();
        names.sort_unstable();
        names.into_iter().map(|(_, name)| Arc::clone(name)).collect()
    }

    /// Whether this connection's messages use the combined wrapper.
    pub fn is_combined(&self, id: ConnectionId) -> bool {
        self.connections.get(&id).is_some_and(|connection| connection.is_combined)
    }

    /// Turns the combined wrapper on or off for this connection. The streams are kept, so changes since their
    /// last message are not lost.
    fn set_combined(&mut self, id: ConnectionId, is_combined: bool) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        if connection.is_combined == is_combined {
            return;
        }
        for (name, (_, source)) in &connection.names {
            let streams =
                (&mut *self.symbol_streams, &mut *self.market_streams, &mut *self.venue_streams);
            let Some(subscribers) = subscribers_mut(streams, source) else { continue };
            let before = connection.form(name);
            let form = MessageFormat { is_combined, ..before.clone() };
            subscribers.join(form, id, connection.sink.clone(), self.publisher.sequence);
            subscribers.leave(&before, id, self.now);
        }
        connection.is_combined = is_combined;
    }

    pub(super) fn join(&mut self, id: ConnectionId, name: &Name, market: &Market) {
        let sequence = self.publisher.sequence;
        let Some(connection) = self.connections.get_mut(&id) else { return };
        if connection.names.contains_key(&name.text) {
            return;
        }
        let dialect = self.publisher.dialect;
        let source = source_of((connection.stream_of)(name).as_ref(), dialect, market);
        connection.subscribed += 1;
        connection.names.insert(Arc::clone(&name.text), (connection.subscribed, source.clone()));
        let (form, sink) = (connection.form(&name.text), connection.sink.clone());
        if let Source::Awaited(symbol) = source {
            self.awaited.entry(symbol).or_default().push((id, form.name));
        } else if let Some(subscribers) = self.open_stream(&source, Some(id), market) {
            subscribers.join(form, id, sink, sequence);
        }
    }

    /// Returns the subscribers of a stream, which is started if need be. `subscriber` is about to join it.
    pub(super) fn open_stream(
        &mut self,
        source: &Source,
        subscriber: Option<ConnectionId>,
        market: &Market,
    ) -> Option<&mut Subscribers> {
        match *source {
            Source::Silent | Source::Awaited(_) => None,
            Source::Of(instrument, topic) => {
                let instrument = self.publisher.dialect.instrument(market, instrument)?;
                if topic == Topic::Orders {
                    self.new_order_streams.insert(instrument.id);
                }
                let stream = self.stream(instrument, topic)?;
                subscriber.iter().for_each(|_| stream.on_subscribe());
                Some(&mut stream.subscribers)
            }
            Source::Market(topic) => {
                let streams = &mut self.market_streams;
                let at = streams.binary_search_by_key(&topic, |stream| stream.topic);
                let at = at.unwrap_or_else(|at| {
                    streams.insert(at, MarketStream::new(topic, market, self.now));
                    at
                });
                streams.get_mut(at).map(|it| &mut it.subscribers)
            }
            Source::Venues(ref symbol, topic) => {
                let streams = &mut self.venue_streams;
                let at =
                    streams.binary_search_by(|it| (&it.symbol, it.topic).cmp(&(symbol, topic)));
                let at = at.unwrap_or_else(|at| {
                    streams.insert(at, VenueStream::new(symbol, topic));
                    at
                });
                let stream = streams.get_mut(at)?;
                subscriber.into_iter().for_each(|id| stream.on_subscribe(id));
                Some(&mut stream.subscribers)
            }
        }
    }

    fn stream(&mut self, instrument: &Instrument, topic: Topic) -> Option<&mut SymbolStream> {
        let index = index_of(instrument.id)?;
        if index >= self.symbol_streams.len() {
            self.symbol_streams.resize_with(index + 1, Vec::new);
        }
        self.active.insert(index);
        let streams = self.symbol_streams.get_mut(index)?;
        let at = streams.binary_search_by_key(&topic, |stream| stream.topic).unwrap_or_else(|at| {
            streams.insert(at, SymbolStream::new(topic, instrument));
            at
        });
        streams.get_mut(at)
    }

    fn leave(&mut self, id: ConnectionId, name: &Arc<str>) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let Some((_, source)) = connection.names.remove(name) else { return };
        if let Source::Awaited(symbol) = &source
            && let Some(waiting) = self.awaited.get_mut(symbol)
        {
            waiting.retain(|it| *it != (id, Arc::clone(name)));
            if waiting.is_empty() {
                self.awaited.remove(symbol);
            }
        }
        let form = connection.form(name);
        let streams =
            (&mut *self.symbol_streams, &mut *self.market_streams, &mut *self.venue_streams);
        if let Some(subscribers) = subscribers_mut(streams, &source) {
            subscribers.leave(&form, id, self.now);
            if subscribers.is_empty() {
                self.remove(&source);
            }
        }
    }

    /// Drops a stream that has no subscribers, with all its state.
    fn remove(&mut self, source: &Source) {
        match source {
            Source::Silent | Source::Awaited(_) => {}
            Source::Of(id, topic) => {
                let Some(index) = index_of(*id) else { return };
                let Some(streams) = self.symbol_streams.get_mut(index) else { return };
                streams.retain(|stream| stream.topic != *topic);
                if streams.is_empty() {
                    self.active.remove(&index);
                }
            }
            Source::Market(topic) => self.market_streams.retain(|stream| stream.topic != *topic),
            Source::Venues(symbol, topic) => {
                self.venue_streams
                    .retain(|stream| (&stream.symbol, &stream.topic) != (symbol, topic));
            }
        }
    }

    pub(super) fn subscribers(&self, source: &Source) -> Option<&Subscribers> {
        match source {
            Source::Silent | Source::Awaited(_) => None,
            Source::Of(id, topic) => {
                let streams = self.symbol_streams.get(index_of(*id)?)?;
                streams
                    .iter()
                    .find(|stream| stream.topic == *topic)
                    .map(|stream| &stream.subscribers)
            }
            Source::Market(topic) => {
                let stream = self.market_streams.iter().find(|stream| stream.topic == *topic)?;
                Some(&stream.subscribers)
            }
            Source::Venues(symbol, topic) => {
                let is_it =
                    |stream: &&VenueStream| (&stream.symbol, &stream.topic) == (symbol, topic);
                self.venue_streams.iter().find(is_it).map(|stream| &stream.subscribers)
            }
        }
    }
}

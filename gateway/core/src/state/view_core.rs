//! The work of the view thread: it applies the event log to the [`Views`], publishes market data, and runs queries.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::thread;

use marketdata::CandleState;
use marketdata::orders::OrderBooks;
use parking_lot::Mutex;
use protocol::{FeedEvent, InstrumentId, Sequence, Stamp};
use tokio::sync::Notify;
use tracing::{error, info};

use super::apis::{Apis, ClientApi, publish_event};
use super::checkpoints::Checkpoint;
use super::job_queue::{Job, JobQueue};
use super::link::{
    EventLink, EventLogError, FeedLink, FeedPollResult, OrderBookSource, with_commands,
};
use super::price_readers::PriceReaders;
use super::publishers::{FeedPublisher, LatencyPublisher, MarketDataPublisher, Publishers};
use super::response_cache::ResponseCache;
use super::shared::SharedState;
use super::stale::StaleViews;
use super::sweep::Sweep;
use super::venues::LogState;
use super::views::Views;
use crate::options::Time;

/// The number of feed records that are applied before other tasks get to run.
const RECORDS_PER_POLL: usize = 4_096;
/// The order-by-order books are dropped after this many commands during which nothing has used them.
pub const ORDER_BOOKS_UNUSED_MAX: u64 = 100_000;

/// Applying more commands takes longer than waking the view thread.
const QUICK_COMMANDS_MAX: u64 = 16;

pub type ViewQueue = JobQueue<ViewCore>;

pub struct ViewCore {
    pub shared: Arc<SharedState>,
    pub queue: Arc<ViewQueue>,
    pub views: Views,
    pub apis: Apis,
    pub market_data_publishers: Publishers<dyn MarketDataPublisher>,
    pub price_readers: PriceReaders,
    /// The queries that wait until generated prices are current, and the signal for the task that plays them.
    pub awaiting_prices: Vec<Job<ViewCore>>,
    pub prices_awaited: Arc<Notify>,
    pub responses: ResponseCache,
    pub feed_publishers: Publishers<dyn FeedPublisher>,
    pub latency_publishers: Publishers<dyn LatencyPublisher>,
    /// The copies of the views for fault rules.
    pub stale_views: Arc<Mutex<StaleViews>>,
    /// Checkpoints by name. They are not in the log.
    pub checkpoints: BTreeMap<String, Checkpoint>,
    /// `None` if no feed is followed.
    pub feed_link: Option<Box<dyn FeedLink>>,
    /// `None` if the order-by-order books are always kept.
    pub order_book_source: Option<Arc<OrderBookSource>>,
    /// The queries that wait for a mirror's candles. They run again when some arrive, and once a second.
    pub awaiting_candles: Vec<Job<ViewCore>>,
    /// The next slices of the queries that are running.
    continuations: VecDeque<Job<ViewCore>>,
    link: Box<dyn EventLink>,
    /// The end of the events that are all applied, and of those that are being applied.
    position: u64,
    target: u64,
    was_read: bool,
    sweep: Sweep,
    order_books_used: Sequence,
    /// Not empty while the order-by-order books are being rebuilt.
    awaiting_order_books: Vec<Job<ViewCore>>,
    /// The instruments whose wrong order-by-order book has been logged.
    wrong_order_books: BTreeSet<InstrumentId>,
}

impl ViewCore {
    /// Whether a client of any API subscribes to this instrument's market data.
    pub fn has_subscribers_of(&self, instrument: protocol::InstrumentId) -> bool {
        let mut publishers = self.market_data_publishers.each();
        publishers.any(|api| api.has_subscribers_of(instrument, &self.views.market))
    }

    /// The number of connections that only receive market data.
    pub fn subscriber_count(&self) -> usize {
        self.market_data_publishers.each().map(|api| api.subscriber_count()).sum()
    }

    /// The views and `link` are at this position of the event log.
    pub fn new(
        shared: Arc<SharedState>,
        views: Views,
        link: Box<dyn EventLink>,
        position: u64,
    ) -> ViewCore {
        let mut apis = Apis::default();
        ViewCore {
            queue: Arc::new(JobQueue::new(shared.options.order_threads, position, views.sequence)),
            stale_views: apis.register(StaleViews::default(), &views),
            market_data_publishers: Publishers::default(),
            price_readers: PriceReaders::default(),
            awaiting_prices: Vec::new(),
            prices_awaited: Arc::default(),
            responses: ResponseCache::default(),
            feed_publishers: Publishers::default(),
            latency_publishers: Publishers::default(),
            checkpoints: BTreeMap::new(),
            feed_link: None,
            order_book_source: None,
            awaiting_candles: Vec::new(),
            continuations: VecDeque::new(),
            link,
            position,
            target: position,
            was_read: false,
            sweep: Sweep::default(),
            order_books_used: views.sequence,
            awaiting_order_books: Vec::new(),
            wrong_order_books: BTreeSet::new(),
            shared,
            views,
            apis,
        }
    }

    pub fn register<A: ClientApi + 'static>(&mut self, api: A) -> Arc<Mutex<A>> {
        self.apis.register(api, &self.views)
    }

    /// The end of the events that are applied. While a job runs, the views have no later event.
    pub const fn position(&self) -> u64 {
        self.position
    }

    /// The last command of which the views have all events.
    pub const fn complete_sequence(&self) -> Sequence {
        let is_inside_command = self.target != self.position;
        Sequence(self.views.sequence.0.saturating_sub(is_inside_command as u64))
    }

    /// Returns the exchange's time.
    pub fn now(&self) -> Stamp {
        self.shared.time_at(self.views.stamp.max(self.views.latest_trade))
    }

    /// The time on the clients' clocks, by which listen keys expire.
    pub fn client_time(&self) -> Stamp {
        if self.shared.options.clients_have_recorded_time {
            self.now()
        } else {
            self.shared.system_time()
        }
    }

    /// Whether [`ViewCore::pump`] has work to do.
    pub fn has_work(&self) -> bool {
        self.queue.readable() > self.position || self.queue.has_due(self.position)
    }

    /// Runs a job that is due, or else applies a batch of events. Returns `false` if there was neither.
    pub fn pump(&mut self) -> Result<bool, EventLogError> {
        if self.target == self.position {
            if let Some(job) = self.queue.pop_due(self.position) {
                self.was_read = true;
                job(self);
                return Ok(true);
            }
            self.target = self.queue.next_stop().max(self.position);
            if self.target == self.position {
                return Ok(false);
            }
        }
        let (views, mut active) = (&mut self.views, self.apis.lock());
        let apis = &mut active;
        let events_max = self.shared.options.sizes().events_per_poll;
        let is_done = self.link.poll(self.target, events_max, &mut |events, first| {
            views.accounts.look_ahead(events);
            with_commands(events, first)
                .for_each(|(event, command)| publish_event(views, apis, event, command));
            views.store_history(events.len());
        })?;
        // Otherwise the last command may be incomplete, and its rest comes with the next poll.
        if is_done {
            self.position = self.target;
            assert!(
                self.position <= self.queue.readable(),
                "the views are ahead of an order thread"
            );
            apis.end_command(views);
            apis.end_batch(views);
            views.settle();
            views.host.served(views.sequence);
        }
        drop(active);
        self.apis.skip_idle(views);
        self.queue.set_sequence(views.sequence);
        Ok(true)
    }

    /// Queues the next slice of a query. All events and new queries go first, so it must have copied what it shows.
    pub fn continue_later(&mut self, job: Job<ViewCore>) {
        self.continuations.push_back(job);
        // The first slice may have run on an order thread.
        self.queue.job_added.notify_one();
    }

    /// Runs one such slice, so that many such queries delay the others no more than one does. Returns whether more wait.
    pub fn continue_one(&mut self) -> bool {
        if let Some(job) = self.continuations.pop_front() {
            job(self);
        }
        !self.continuations.is_empty()
    }

    /// Whether a client waits for what the views publish.
    pub fn has_subscribers(&self) -> bool {
        self.apis.each().any(|api| api.has_subscribers())
    }

    /// Whether a request has waited for the views since the last call.
    pub fn take_was_read(&mut self) -> bool {
        std::mem::take(&mut self.was_read)
    }

    /// Brings the views to an order thread's position and command, if that is quick: no job waits, and at most a few
    /// commands are missing, which nobody subscribes to. Returns whether they are there.
    pub(crate) fn reach_quickly(&mut self, position: u64, sequence: Sequence) -> bool {
        if self.queue.job_count() > 0 {
            return false;
        }
        if self.position < position
            && self.queue.lag(sequence) <= QUICK_COMMANDS_MAX
            && !self.has_subscribers()
        {
            // If the log cannot be read, the gateway stops.
            let _ = self.pump();
        }
        self.position == position
    }

    /// Applies everything that the order threads have read.
    pub fn catch_up(&mut self) -> Result<(), EventLogError> {
        self.was_read = true;
        let end = self.queue.readable();
        while self.position < end.min(self.queue.readable()) {
            self.pump()?;
        }
        while self.pump_feed() {}
        Ok(())
    }

    /// Applies a batch of feed records. Returns `true` if more remain.
    pub fn pump_feed(&mut self) -> bool {
        let now = self.shared.system_time();
        let ViewCore { feed_link: Some(link), views, feed_publishers, .. } = self else {
            return false;
        };
        let mut publishers = Vec::from_iter(feed_publishers.each());
        publishers.iter_mut().for_each(|publisher| publisher.feeds_began(views));
        let polled = link.poll(now, RECORDS_PER_POLL, &mut |event: &FeedEvent, stamp| {
            // The timers of a recording must not depend on when its log is read.
            if views.venues.recorded_time.is_some_and(|it| it != stamp) {
                views.venues.recorded_time = Some(stamp);
                publishers.iter_mut().for_each(|publisher| publisher.feeds_settled(stamp, views));
            }
            views.venues.feeds.apply(event, stamp, |source| {
                publishers.iter_mut().for_each(|publisher| publisher.source_changed(source, true))
            });
        });
        let log = match polled {
            FeedPollResult { is_live: true, .. } => LogState::Live,
            FeedPollResult { exists: true, .. } => LogState::Silent,
            _ => LogState::Absent,
        };
        let problem = link.problem();
        if views.venues.problem.as_deref() != problem {
            views.venues.problem = problem.map(str::to_owned);
        }
        views.venues.has_been_live |= polled.is_live;
        views.venues.is_exchange_recorded = self.shared.options.time != Time::Machine;
        if log != views.venues.log && !polled.has_more {
            views.venues.log = log;
            // The state of every source depends on the state of the log.
            views.venues.feeds.sources().for_each(|source| {
                publishers
                    .iter_mut()
                    .for_each(|publisher| publisher.source_changed(source, polled.is_live))
            });
        }
        if !polled.has_more || polled.recorded_time.is_none() {
            views.venues.recorded_time = polled.recorded_time;
            let now = polled.recorded_time.unwrap_or(now);
            views.venues.history.sample(
                &views.venues.feeds,
                polled.is_live && !polled.has_more,
                now,
            );
            publishers.iter_mut().for_each(|publisher| publisher.feeds_settled(now, views));
        }
        polled.has_more
    }

    /// Must be called at least once a second.
    pub fn sweep(&mut self) {
        let now = self.now();
        if !self.sweep.run(&self.shared, &self.apis, &self.views, || now) {
            return;
        }
        history_files::begin_round();
        self.responses.advance(self.position);
        self.retry_candle_queries();
        self.log_wrong_order_books();
        if self.market_data_publishers.each().any(|mut publisher| publisher.uses_order_books()) {
            self.with_order_books(Box::new(|_| {}));
        } else if self.order_book_source.is_some()
            && self.views.sequence.0 > self.order_books_used.0 + ORDER_BOOKS_UNUSED_MAX
            && self.views.order_books.take().is_some()
        {
            info!(
                "the order-by-order books are unused, and are dropped until a client asks for one"
            );
        }
    }

    /// Runs a job when the generated prices that are [read](PriceReaders) have been played, or cannot be.
    pub fn with_played_prices(&mut self, job: Job<ViewCore>) {
        self.awaiting_prices.push(job);
        self.prices_awaited.notify_one();
    }

    /// Replaces the history of a mirrored symbol.
    pub fn set_past(&mut self, symbol: &str, state: CandleState) {
        if let Some(past) = &state.past {
            self.stale_views.lock().set_past(symbol, past);
        }
        self.views.set_past(symbol, state);
        // This is the only change of the market that is no event.
        self.responses.suspend(self.position);
        self.retry_candle_queries();
    }

    fn retry_candle_queries(&mut self) {
        for job in self.awaiting_candles.drain(..) {
            self.queue.push(self.queue.readable(), job);
        }
    }

    /// Logs each order-by-order book that is no longer published, once.
    fn log_wrong_order_books(&mut self) {
        for instrument in self.views.market.all_instruments() {
            if self.views.has_wrong_order_book(instrument.id)
                && self.wrong_order_books.insert(instrument.id)
            {
                error!(
                    "the order-by-order book of {} differs from the engine's, so its `@orders` stream and \
                     snapshot are off; trading and `depth` are not affected. This is a bug: please report it",
                    instrument.symbol()
                );
            }
        }
    }

    /// Runs a job that needs the order-by-order books. If they were dropped, it waits until another thread has
    /// rebuilt them, or has failed to.
    pub fn with_order_books(&mut self, job: Job<ViewCore>) {
        self.order_books_used = self.views.sequence;
        let (None, Some(source)) = (&self.views.order_books, self.order_book_source.clone()) else {
            return job(self);
        };
        self.awaiting_order_books.push(job);
        if self.awaiting_order_books.len() > 1 {
            return;
        }
        info!("the order-by-order books are in use again, and are rebuilt from the log");
        let queue = Arc::clone(&self.queue);
        let started = thread::Builder::new().name("order books".to_owned()).spawn(move || {
            platform::cores::unpin_thread();
            // The second pass reads what was published during the first, so that little is left for the view thread.
            let rebuilt = source()
                .and_then(|it| replay(it, queue.readable()))
                .and_then(|it| replay(it, queue.readable()));
            queue.push(queue.readable(), Box::new(|core| core.install_order_books(rebuilt)));
        });
        if let Err(error) = started {
            self.install_order_books(Err(EventLogError(error.to_string())));
        }
    }

    fn install_order_books(&mut self, rebuilt: Result<RebuiltBooks, EventLogError>) {
        match rebuilt.and_then(|it| replay(it, self.position)) {
            Ok((books, loaded_to, _)) => {
                (self.views.order_books, self.views.order_books_loaded_to) =
                    (Some(books), loaded_to)
            }
            Err(error) => error!("the order-by-order books cannot be rebuilt: {error}"),
        }
        self.order_books_used = self.views.sequence;
        std::mem::take(&mut self.awaiting_order_books).into_iter().for_each(|job| job(self));
    }
}

/// As an [`OrderBookSource`] returns them.
type RebuiltBooks = (OrderBooks, Sequence, Box<dyn EventLink>);

fn replay(
    (mut books, loaded_to, mut link): RebuiltBooks,
    end: u64,
) -> Result<RebuiltBooks, EventLogError> {
    link.poll(end, usize::MAX, &mut |events, first| {
        with_commands(events, first)
            .filter(|it| it.1.sequence > loaded_to)
            .for_each(|it| books.apply(it.0));
    })?;
    Ok((books, loaded_to, link))
}

//! The traits through which the gateway reaches the node's logs. `app` implements them.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering, fence};
use std::time::Duration;

use accounts::{Fill, Order, OrderList, Owner, Page};
use marketdata::orders::OrderBooks;
use marketdata::{AggregateTrade, Bar, Interval, TradeRow};
use protocol::command::AccountName;
use protocol::event::CommandBegan;
use protocol::instrument::Symbol;
use protocol::{AccountId, Command, Event, FeedEvent, Origin, Sequence, Stamp};
use tokio::sync::Notify;

/// A reader of the event log.
pub trait EventLink: Send {
    /// Returns the position up to which events are published. It is always the end of a command.
    fn published(&self) -> u64;

    /// Passes the next events to the callback, in order, with their commands. It stops at `end`, an earlier result
    /// of [`EventLink::published`], or shortly after `events_max`. Returns whether it has reached `end`.
    fn poll(
        &mut self,
        end: u64,
        events_max: usize,
        callback: &mut EventCallback<'_>,
    ) -> Result<bool, EventLogError>;
}

/// Returns order-by-order books, the last command that they include, and a reader that continues at or before
/// that command. It may block.
pub type OrderBookSource =
    dyn Fn() -> Result<(OrderBooks, Sequence, Box<dyn EventLink>), EventLogError> + Send + Sync;

/// An order thread's end of the gateway's slot. It sends commands and receives every published event.
pub trait Link: EventLink {
    /// Queues the gateway's next command. It sets the origin and keeps the rest of the envelope. The command
    /// may be buffered until [`Link::deliver`].
    ///
    /// Errors: the ring has no room for it; nothing was sent.
    fn send(&mut self, command: &mut Command) -> Result<(), RingFull>;

    /// Flushes the queued commands; call it once per batch. They may be executed by the time this returns.
    fn deliver(&mut self);

    /// Called when idle. Returns `true` if the next request is expected so soon that spinning beats sleeping.
    fn should_spin(&mut self) -> bool;

    /// Moves the node's stages to the calling thread. Returns `None` if they cannot run there.
    fn take_over_stages(&mut self) -> Option<Box<dyn NodeStages>> {
        None
    }

    /// Returns the origin that the gateway's current attachment puts into its commands. Its number field is
    /// not meaningful.
    fn origin(&self) -> Origin;

    /// Returns how far log time is ahead of the system clock, in milliseconds; negative if it is behind.
    fn clock_apart_ms(&self) -> i64;
}

/// The sequencer and the engine of the node, on an order thread. The node gets them back when this is dropped.
pub trait NodeStages: Send {
    /// Executes the commands in all rings, and publishes their events.
    fn poll(&mut self);
}

/// The callback for a batch of events. It also gets the command of the first one.
pub type EventCallback<'a> = dyn FnMut(&[Event], &CommandBegan) + 'a;

/// Returns each event of a batch with its command.
#[inline]
pub fn with_commands<'a>(
    events: &'a [Event],
    mut command: &'a CommandBegan,
) -> impl Iterator<Item = (&'a Event, &'a CommandBegan)> {
    events.iter().map(move |event| {
        if let Event::CommandBegan(began) = event {
            command = began;
        }
        (event, command)
    })
}

/// A reader of the feed log, which has the data of other venues. The log may be absent, appear later, or be
/// replaced.
pub trait FeedLink: Send {
    /// Passes the records published since the last call to the callback, in order, each with the stamp of its
    /// frame. It stops when there are no more, or at the first end of a message after `records_max`. Reading
    /// starts, and restarts, at a checkpoint.
    fn poll(
        &mut self,
        now: Stamp,
        records_max: usize,
        callback: &mut FeedCallback<'_>,
    ) -> FeedPollResult;

    /// Returns the error if the log exists but cannot be read.
    fn problem(&self) -> Option<&str>;
}

/// The callback for each record of a feed.
pub type FeedCallback<'a> = dyn FnMut(&FeedEvent, Stamp) + 'a;

/// The result of polling a feed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FeedPollResult {
    /// The log exists.
    pub exists: bool,
    /// A process is writing it.
    pub is_live: bool,
    /// More records are ready to be read.
    pub has_more: bool,
    /// The time up to which a recording has been played into it; `None` for a live feed.
    pub recorded_time: Option<Stamp>,
}

/// Access to the history that the views no longer keep.
pub trait HistoryLink: Send + Sync {
    /// Whether the exchange has such a history now. Another node or process may be its writer.
    fn exists(&self) -> bool {
        true
    }

    /// Calls `reader` exactly once: on a thread that may block, after the readers queued before it. If the
    /// queue is full, it calls it at once with an error. The store waits this long for rows that are not written yet.
    fn read(&self, timeout: Duration, reader: HistoryCallback);
}

/// A callback that gets the history store, or the reason why it is not available.
pub type HistoryCallback = Box<dyn FnOnce(Result<&mut dyn HistoryStore, HistoryError>) + Send>;

/// The exchange's long-term history. Every call may block.
///
/// Rows are sorted by ascending id.
pub trait HistoryStore {
    /// Waits, with a timeout, until the store has the rows of all commands up to this point.
    fn wait_for(&mut self, moment: HistoryPoint) -> Result<(), HistoryError>;

    /// Returns the point that the store has reached, if that is known.
    fn written(&mut self) -> Result<Option<HistoryPoint>, HistoryError> {
        Ok(None)
    }

    /// Returns an account's orders on an instrument. The page's times refer to when they were placed.
    fn orders(&mut self, of: &Owner, page: &Page) -> Result<Vec<Order>, HistoryError>;

    /// Returns an account's order lists, with their symbols. The page's times refer to their latest change.
    fn order_lists(
        &mut self,
        of: (AccountId, AccountName),
        page: &Page,
    ) -> Result<Vec<(OrderList, Symbol)>, HistoryError>;

    /// Returns an account's fills on an instrument, only those of `order` unless it is 0. The page's ids are
    /// trade ids.
    fn fills(&mut self, of: &Owner, order: u64, page: &Page) -> Result<Vec<Fill>, HistoryError>;

    fn trades(&mut self, of: Symbol, page: &Page) -> Result<Vec<TradeRow>, HistoryError>;

    fn aggregate_trades(
        &mut self,
        of: Symbol,
        page: &Page,
    ) -> Result<Vec<AggregateTrade>, HistoryError>;

    /// When an instrument was first traded, as far as it is known.
    fn first_trade(&mut self, of: Symbol) -> Result<Option<Stamp>, HistoryError>;

    /// Returns the last price before a span, and the bars in it, of this interval or a finer one. The end of
    /// the span is excluded.
    fn bars(
        &mut self,
        of: Symbol,
        interval: Interval,
        span: (Stamp, Stamp),
    ) -> Result<(Option<protocol::Price>, Vec<Bar>), HistoryError>;
}

/// A point in the log. It covers all commands with earlier stamps, or all up to the sequence, whichever is
/// less.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HistoryPoint {
    pub before: Stamp,
    pub sequence: Sequence,
}

/// The reason why history cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HistoryError {
    /// Too many reads are queued.
    Busy,
    /// The history writer has not reached that point yet.
    Behind,
    /// It cannot be read.
    Unreadable(String),
}

/// The ring has no room for the command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RingFull;

/// Reading the event log has failed; the gateway stops.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct EventLogError(pub String);

thread_local! {
    static IS_MUTED: Cell<bool> = const { Cell::new(false) };
}

/// Wakes a thread of the gateway when it has events to read.
#[derive(Default)]
pub struct WakeSignal {
    /// Notifies a node in another process that the gateway is about to sleep.
    request_wake: Option<Box<dyn Fn() + Send + Sync>>,
    is_waiting: AtomicBool,
    notify: Notify,
}

impl WakeSignal {
    /// Creates a signal that fires only after `request_wake` was called.
    pub fn with_wake_request(request_wake: impl Fn() + Send + Sync + 'static) -> WakeSignal {
        WakeSignal { request_wake: Some(Box::new(request_wake)), ..WakeSignal::default() }
    }

    /// Drops the signals that this thread gives during `work`. The caller must then wake the threads that have work left.
    pub(crate) fn muted(work: impl FnOnce()) {
        IS_MUTED.set(true);
        work();
        IS_MUTED.set(false);
    }

    /// Signals that events were published. Costs a fence and a load unless the gateway sleeps.
    #[inline]
    pub fn wake(&self) {
        fence(Ordering::SeqCst);
        if self.is_waiting.load(Ordering::Relaxed)
            && !IS_MUTED.get()
            && self.is_waiting.swap(false, Ordering::AcqRel)
        {
            self.notify.notify_one();
        }
    }

    /// Sleeps until the next signal, unless `has_new_events` is already true.
    pub async fn wait(&self, has_new_events: impl Fn() -> bool) {
        self.is_waiting.store(true, Ordering::Relaxed);
        self.request_wake.iter().for_each(|request_wake| request_wake());
        fence(Ordering::SeqCst);
        if has_new_events() {
            self.is_waiting.store(false, Ordering::Relaxed);
            return;
        }
        self.notify.notified().await;
    }
}

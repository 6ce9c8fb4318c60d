//! The traits through which the gateway reaches the node's logs. `app` implements them.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering, fence};

use accounts::{Fill, Order, OrderList};
use marketdata::{AggregateTrade, Bar, Interval, TradeRow};
use protocol::command::AccountName;
use protocol::event::CommandBegan;
use protocol::instrument::Symbol;
use protocol::{AccountId, Command, Event, FeedEvent, InstrumentId, Origin, Sequence, Stamp};
use tokio::sync::Notify;

/// The gateway's end of its slot: commands out, every published event in.
pub trait Link: Send {
    /// Sends a command as this gateway's next; sets its origin, keeps the rest of the envelope. It may
    /// lie until [`Link::deliver`].
    ///
    /// Errors: the ring has no room for it; nothing was sent.
    fn send(&mut self, command: Command) -> Result<(), Full>;

    /// Whatever was sent goes on its way: called once after many commands. It may be executed by the time
    /// this returns.
    fn deliver(&mut self);

    /// There is nothing to do. True: the next request is so near that looking for it beats sleeping.
    fn lingers(&mut self) -> bool;

    /// Hands over events that were published since the last call, with their commands, in order: all
    /// of them, or a little more than `events_max`.
    fn poll(&mut self, events_max: usize, see: &mut Seer<'_>) -> Result<Polled, Broken>;

    /// Is there anything left to poll?
    fn has_news(&self) -> bool;

    /// What this gateway's present attachment puts into its commands; the number does not matter.
    fn origin(&self) -> Origin;

    /// The machine's clock, which requests are checked against.
    fn now(&self) -> Stamp;

    /// How far stored time is ahead of that clock, in milliseconds; below 0 it is behind.
    fn clock_apart_ms(&self) -> i64;
}

/// What is called for each event.
pub type Seer<'a> = dyn FnMut(&Event, &CommandBegan) + 'a;

/// How far a poll came.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Polled {
    /// There was nothing.
    Nothing,
    /// There is more; the last command may be cut.
    Some,
    /// All that was published; the last command is whole.
    All,
}

/// The way to what a feed knows of other venues. The log behind it may be absent, come later, and be
/// another one after a while.
pub trait FeedLink: Send {
    /// Hands over what was published since the last call, in order, each record with the stamp of
    /// its frame: all of it, or a little more than `records_max`, up to the end of a message.
    /// Begins, and begins anew, with a checkpoint.
    fn poll(&mut self, now: Stamp, records_max: usize, see: &mut FeedSeer<'_>) -> FeedPolled;

    /// Why the log cannot be read, if it is there and cannot.
    fn problem(&self) -> Option<&str>;
}

/// What is called for each record of a feed.
pub type FeedSeer<'a> = dyn FnMut(&FeedEvent, Stamp) + 'a;

/// What a poll of a feed found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FeedPolled {
    /// There is a log.
    pub is_there: bool,
    /// Somebody writes it.
    pub is_live: bool,
    /// There is more to be read at once.
    pub has_more: bool,
}

/// The way to what the views keep no more.
pub trait PastLink: Send + Sync {
    /// Calls the reader once: on a thread that may wait, after those before it; or at once, with the
    /// reason, when too many wait.
    fn read(&self, reader: PastReader);
}

/// Reads rows of the past, or learns why it cannot.
pub type PastReader = Box<dyn FnOnce(Result<&mut dyn Past, Unread>) + Send>;

/// What the exchange did, also long ago. Every call may wait.
///
/// Rows are by rising id.
pub trait Past {
    /// Waits a while for the rows of all commands up to a moment.
    fn reach(&mut self, moment: Moment) -> Result<(), Unread>;

    /// Of an account on an instrument; times are those of their placing.
    fn orders(&mut self, of: &Owner, page: &Page) -> Result<Vec<Order>, Unread>;

    /// Of an account, with their symbols; times are those of their latest change.
    fn order_lists(
        &mut self,
        of: (AccountId, AccountName),
        page: &Page,
    ) -> Result<Vec<(OrderList, Symbol)>, Unread>;

    /// Of an account on an instrument; of one order, if it is not 0. Ids are those of trades.
    fn fills(&mut self, of: &Owner, order: u64, page: &Page) -> Result<Vec<Fill>, Unread>;

    fn trades(&mut self, of: Symbol, page: &Page) -> Result<Vec<TradeRow>, Unread>;

    fn aggregate_trades(&mut self, of: Symbol, page: &Page) -> Result<Vec<AggregateTrade>, Unread>;

    /// When an instrument was first traded, as far as it is known.
    fn first_trade(&mut self, of: Symbol) -> Result<Option<Stamp>, Unread>;

    /// The last price before a span, and what was traded in it: in periods of this interval or of finer
    /// ones. The end of the span is excluded.
    fn bars(
        &mut self,
        of: Symbol,
        interval: Interval,
        span: (Stamp, Stamp),
    ) -> Result<(Option<protocol::Price>, Vec<Bar>), Unread>;
}

/// An account on an instrument.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner {
    pub account: AccountId,
    pub name: AccountName,
    pub instrument: InstrumentId,
    pub symbol: Symbol,
}

/// Some rows of a list that is by rising id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Page {
    /// The lowest id; 0: any.
    pub from: u64,
    /// The first and the last moment.
    pub start: Stamp,
    pub end: Stamp,
    /// The first ones count, else the last ones.
    pub is_from_start: bool,
    pub limit: usize,
}

impl Page {
    pub fn holds(&self, id: u64, stamp: Stamp) -> bool {
        id >= self.from && stamp >= self.start && stamp <= self.end
    }
}

/// A place in the log: all commands with earlier stamps, or all up to the sequence, whichever is less.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moment {
    pub before: Stamp,
    pub sequence: Sequence,
}

/// Why the past is not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unread {
    /// Too many wait.
    Busy,
    /// Whoever writes it down has not come as far.
    Behind,
    /// It cannot be read.
    Unreadable(String),
}

/// No room in the ring.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Full;

/// The event log cannot be read on; the gateway ends.
#[derive(Debug)]
pub struct Broken(pub String);

impl fmt::Display for Broken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Broken {}

/// Wakes the gateway when events were published; the node's thread rings it.
#[derive(Default)]
pub struct Alarm {
    /// Tells a node in another process that the gateway is about to sleep.
    ask: Option<Box<dyn Fn() + Send + Sync>>,
    is_waiting: AtomicBool,
    notify: Notify,
}

impl Alarm {
    /// One that is rung only when `ask` was called.
    pub fn asking(ask: impl Fn() + Send + Sync + 'static) -> Alarm {
        Alarm { ask: Some(Box::new(ask)), ..Alarm::default() }
    }

    /// Something was published. Costs a fence and a load unless the gateway sleeps.
    #[inline]
    pub fn ring(&self) {
        fence(Ordering::SeqCst);
        if self.is_waiting.load(Ordering::Relaxed) && self.is_waiting.swap(false, Ordering::AcqRel)
        {
            self.notify.notify_one();
        }
    }

    /// Sleeps until the next ring, unless `has_news` says that it came already.
    pub async fn wait(&self, has_news: impl Fn() -> bool) {
        self.is_waiting.store(true, Ordering::Relaxed);
        self.ask.iter().for_each(|ask| ask());
        fence(Ordering::SeqCst);
        if has_news() {
            self.is_waiting.store(false, Ordering::Relaxed);
            return;
        }
        self.notify.notified().await;
    }
}

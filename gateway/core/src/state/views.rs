//! The read models that are built from the event logs: the market, accounts and their keys, operator
//! settings, and books of other venues.
//!
//! **Invariants:** the views apply an event before any API is notified of it.

use std::collections::BTreeMap;
use std::sync::Arc;

use accounts::limits::{OrderCounts, Rules};
use accounts::{Accounts, Kept};
use history_files::SavedFiles;
use marketdata::orders::OrderBooks;
use marketdata::{CandleState, History, Market, MissingCandles};
use protocol::event::CommandBegan;
use protocol::ids::SECOND_NS;
use protocol::saved::LoadError;
use protocol::{Event, InstrumentId, Sequence, Stamp};

use super::Host;
use super::controls::Controls;
use super::counts::Counts;
use super::history_storage::{HistoryStorage, SavedHistory};
use super::limits::Limits;
use super::signature::Verifiers;
use super::venues::Venues;
use crate::options::Options;

/// "Not found" is final this long after a request's `recvWindow` has ended.
const FINAL_AFTER_NS: u64 = 2 * SECOND_NS;

/// The read models from which queries and market data are served.
pub struct Views {
    pub host: Arc<Host>,
    pub market: Market,
    /// By the symbol of each mirror that lacks them.
    pub missing_candles: BTreeMap<String, MissingCandles>,
    /// The order-by-order books; `None` while nothing uses them.
    pub order_books: Option<OrderBooks>,
    pub accounts: Accounts,
    /// `None` if the history stays on the heap.
    pub history_storage: Option<HistoryStorage>,
    /// The venue's rate limits, and the orders in the log that count toward them. A gateway's [`Limits`] begin with
    /// these, and snapshots save them.
    pub rate_limits: Rules,
    pub order_counts: OrderCounts,
    /// The signature verifiers of the accounts' keys.
    pub verifiers: Verifiers,
    pub controls: Controls,
    pub counts: Counts,
    /// Books of other venues.
    pub venues: Venues,
    /// The sequence and the stamp of the newest applied command.
    pub sequence: Sequence,
    pub stamp: Stamp,
    /// The time of the newest trade of a source, which can be ahead of `stamp` during a fast replay.
    pub latest_trade: Stamp,
    /// The newest command that traded or closed something. No later command has history rows.
    pub last_history_command: Sequence,
    /// The command at which the API keys last changed.
    pub keys_changed: Sequence,
    /// The sequence and the hash of the newest `StateHashed`.
    pub state_hash: (Sequence, u64),
    /// The market was loaded from a snapshot that includes the commands up to this one.
    pub market_loaded_to: Sequence,
    /// Like `market_loaded_to`, for the accounts.
    pub accounts_loaded_to: Sequence,
    /// Like `market_loaded_to`, for the order-by-order books.
    pub order_books_loaded_to: Sequence,
    /// Retention limits of the public history.
    pub history: History,
    /// Retention limits of the private history.
    pub retention: Kept,
}

impl Views {
    /// Empty views.
    pub fn new(options: &Options, host: Arc<Host>) -> Views {
        let retention =
            Kept { closed_orders_max: options.closed_orders_max, fills_max: options.fills_max };
        let mut seed = [0; size_of::<usize>()];
        // Without randomness the seed stays 0. An API that needs randomness then fails to start.
        let _ = host.secrets.random(&mut seed);
        let seed = usize::from_le_bytes(seed);
        Views {
            host,
            market: Market::new(options.history),
            missing_candles: BTreeMap::new(),
            order_books: Some(OrderBooks::default()),
            accounts: Accounts::new(retention, seed),
            history_storage: None,
            rate_limits: Rules::new(),
            order_counts: OrderCounts::new(),
            verifiers: Verifiers::new(seed),
            controls: Controls::default(),
            counts: Counts::default(),
            venues: Venues::default(),
            sequence: Sequence(0),
            stamp: Stamp(0),
            latest_trade: Stamp(0),
            last_history_command: Sequence(0),
            keys_changed: Sequence(0),
            state_hash: (Sequence(0), 0),
            market_loaded_to: Sequence(0),
            accounts_loaded_to: Sequence(0),
            order_books_loaded_to: Sequence(0),
            history: options.history,
            retention,
        }
    }

    pub fn set_past(&mut self, symbol: &str, state: CandleState) {
        if let Some(past) = state.past {
            self.market.set_past(symbol, past);
        }
        if state.missing.before.is_empty() {
            self.missing_candles.remove(symbol);
        } else {
            self.missing_candles.insert(symbol.to_owned(), state.missing);
        }
    }

    /// Loads saved accounts, with the retention limits of these views.
    pub fn load_accounts(&self, saved: &[u8], files: &SavedFiles) -> Result<Accounts, LoadError> {
        let mut seed = [0; size_of::<usize>()];
        let _ = self.host.secrets.random(&mut seed);
        Accounts::load(saved, files, self.retention, usize::from_le_bytes(seed))
    }

    /// Call it after applying this many events. From time to time it writes the new history to its files.
    pub fn store_history(&mut self, events: usize) {
        if let Some(storage) = &mut self.history_storage {
            storage.store_when_due(events, &mut self.market, &mut self.accounts);
        }
    }

    /// Writes history to its files, and freezes the rest for a snapshot. Call it between commands. History that cannot
    /// be written is frozen too.
    pub fn save_history(&mut self) -> SavedHistory {
        let Views { history_storage, market, accounts, .. } = self;
        let files = history_storage.as_mut().map(|storage| storage.store_all(market, accounts));
        SavedHistory { market: market.freeze(), accounts: accounts.freeze(), files }
    }

    /// Applies one event of a command.
    #[inline(always)]
    pub fn apply(&mut self, event: &Event, command: &CommandBegan) {
        let stamp = command.stamp;
        if let Some(books) = &mut self.order_books
            && command.sequence > self.order_books_loaded_to
        {
            books.apply(event);
        }
        // The most frequent events go only to the read models that they concern.
        match event {
            Event::CommandBegan(began) => {
                self.counts.apply(event);
                self.accounts.apply(event, stamp);
                self.began(began);
            }
            Event::CommandAnswered(_) => {}
            Event::BalanceChanged(_) if command.sequence > self.accounts_loaded_to => {
                self.accounts.apply(event, stamp);
            }
            Event::BookChanged(change) if command.sequence > self.market_loaded_to => {
                self.keep_book(change.instrument, stamp);
                self.market.apply(event, stamp);
            }
            Event::OrderAccepted(_) | Event::OrderFilled(_) => self.apply_to_orders(event, command),
            Event::OrderClosed(_) => {
                self.last_history_command = command.sequence;
                self.apply_to_orders(event, command);
            }
            _ => self.apply_to_all(event, command),
        }
    }

    #[inline(always)]
    fn apply_to_orders(&mut self, event: &Event, command: &CommandBegan) {
        if Limits::needs(event, &self.accounts) {
            self.order_counts.apply(&self.rate_limits, event, command.stamp);
        }
        if command.sequence > self.accounts_loaded_to {
            self.accounts.apply(event, command.stamp);
        }
    }

    fn apply_to_all(&mut self, event: &Event, command: &CommandBegan) {
        self.counts.apply(event);
        match event {
            Event::RateLimitSet(limit) => _ = self.rate_limits.set(limit),
            Event::StateHashed(it) => self.state_hash = (it.sequence, it.state_hash),

            Event::Trade(_) | Event::OrderListDone(_) => {
                self.last_history_command = command.sequence;
            }
            Event::KeyAdded(it) => {
                self.verifiers.add(it, self.host.as_ref());
                self.keys_changed = command.sequence;
            }
            Event::KeyRemoved(it) => {
                self.verifiers.remove(&it.key);
                self.keys_changed = command.sequence;
            }
            Event::SyntheticBookSet(set) if command.sequence > self.market_loaded_to => {
                self.keep_book(set.instrument, command.stamp);
            }
            // Views that begin at a snapshot begin with this event.
            Event::RulesSet(_) => self.keys_changed = command.sequence,
            _ => {}
        }
        if command.sequence > self.market_loaded_to {
            self.market.apply(event, command.stamp);
        }
        self.apply_to_orders(event, command);
        self.controls.apply(event);
    }

    #[inline]
    fn began(&mut self, began: &CommandBegan) {
        self.settle();
        self.sequence = began.sequence;
        self.stamp = began.stamp;
        if began.sequence > self.market_loaded_to {
            self.venues.history.command_began(began.stamp);
        }
    }

    /// Keeps a book that is about to change for the history of its imbalance.
    #[inline]
    fn keep_book(&mut self, instrument: InstrumentId, stamp: Stamp) {
        self.venues.history.before_change(&self.market, instrument, stamp.max(self.latest_trade));
    }

    /// Evicts old entries. Called when a command is complete and its response is built.
    #[inline]
    pub fn settle(&mut self) {
        self.accounts.settle();
    }

    /// Whether an instrument's order-by-order book has differed from the engine's, and so is not published.
    pub fn has_wrong_order_book(&self, instrument: InstrumentId) -> bool {
        self.order_books
            .as_ref()
            .and_then(|it| it.book(instrument))
            .is_some_and(|book| book.is_wrong())
    }

    /// Whether an order that the views lack, and whose `recvWindow` ended two seconds before `now`, can never
    /// enter the log. That is so once log time has reached that point, because log time never goes back.
    pub fn is_absence_final(&self, now: Stamp) -> bool {
        self.stamp.0.saturating_add(FINAL_AFTER_NS) >= now.0
    }
}

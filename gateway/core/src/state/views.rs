//! The read models that are built from the event logs: the market, accounts and their keys, limits, operator
//! settings, and books of other venues.
//!
//! **Invariants:** the views apply an event before any API is notified of it.

use std::sync::Arc;

use accounts::{Accounts, Kept};
use marketdata::orders::OrderBooks;
use marketdata::{History, Market};
use protocol::event::CommandBegan;
use protocol::saved::LoadError;
use protocol::{AccountId, Event, InstrumentId, Sequence, Stamp};

use super::Host;
use super::controls::Controls;
use super::counts::Counts;
use super::limits::{
    ClientId, ConnectLimiter, FuturesLimits, LimitScope, OrderCounts, Rules, Statuses, Usage,
};
use super::rejections::Rejections;
use super::signature::Verifiers;
use super::venues::Venues;
use crate::options::Options;

/// Rate limits and their usage.
#[derive(Debug, Default)]
pub struct Limits {
    /// The venue's limits, from the log.
    pub rules: Rules,
    pub usage: Usage,
    pub orders: OrderCounts,
    pub connects: ConnectLimiter,
    pub futures: FuturesLimits,
}

impl Limits {
    #[inline]
    const fn of(&self, scope: LimitScope) -> (&Rules, &Usage, &OrderCounts) {
        match scope {
            LimitScope::Spot => (&self.rules, &self.usage, &self.orders),
            LimitScope::Futures => (&self.futures.rules, &self.futures.usage, &self.futures.orders),
        }
    }

    /// Returns the clients that either API has banned, each with the end of its last ban.
    pub fn bans(&self, now: Stamp) -> Vec<(ClientId, Stamp)> {
        let mut bans = [self.usage.bans(now), self.futures.usage.bans(now)].concat();
        bans.sort_unstable();
        let has_later = |at: usize| bans.get(at + 1).is_some_and(|next| next.0 == bans[at].0);
        (0..bans.len()).filter(|at| !has_later(*at)).map(|at| bans[at]).collect()
    }

    /// Lifts a client's bans in both APIs.
    pub fn lift_ban(&mut self, client: &ClientId) {
        self.usage.lift(client);
        self.futures.usage.lift(client);
    }

    pub fn lift_all_bans(&mut self) {
        self.usage.lift_all();
        self.futures.usage.lift_all();
    }

    /// Serializes the accounts' unfilled-order counts.
    pub fn save_orders(&self) -> Vec<u8> {
        self.orders.save(&self.rules)
    }

    /// Loads the saved counts. The rules must be known already.
    pub fn load_orders(&mut self, saved: &[u8]) -> Result<(), LoadError> {
        self.orders = OrderCounts::load(saved, &self.rules)?;
        Ok(())
    }
}

/// All read models of a gateway.
pub struct Views {
    pub host: Arc<Host>,
    pub market: Market,
    /// The order-by-order books.
    pub order_books: OrderBooks,
    pub accounts: Accounts,
    /// The standard FIX sessions of all gateways.
    pub fix_sessions: fix_sessions::Store,
    /// The signature verifiers of the accounts' keys.
    pub verifiers: Verifiers,
    pub controls: Controls,
    pub counts: Counts,
    pub limits: Limits,
    /// The requests that this gateway has rejected. They do not come from the log.
    pub rejections: Rejections,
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
    /// Like `market_loaded_to`, for the FIX sessions.
    pub fix_sessions_loaded_to: Sequence,
    /// Retention limits of the public history.
    pub history: History,
    /// Retention limits of the private history.
    pub retention: Kept,
    /// Whether the current command's result events are complete.
    pub(super) is_result_complete: bool,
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
        let connects =
            ConnectLimiter::new(options.connects_per_five_minutes, options.connects_count_local);
        Views {
            host,
            market: Market::new(options.history),
            order_books: OrderBooks::default(),
            accounts: Accounts::new(retention, seed),
            fix_sessions: fix_sessions::Store::new(options.fix.resend_messages),
            verifiers: Verifiers::new(seed),
            controls: Controls::default(),
            counts: Counts::default(),
            limits: Limits { connects, ..Limits::default() },
            rejections: Rejections::default(),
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
            fix_sessions_loaded_to: Sequence(0),
            history: options.history,
            retention,
            is_result_complete: true,
        }
    }

    /// Loads saved accounts, with the retention limits of these views.
    pub fn load_accounts(&self, saved: &[u8]) -> Result<Accounts, LoadError> {
        let mut seed = [0; size_of::<usize>()];
        let _ = self.host.secrets.random(&mut seed);
        Accounts::load(saved, self.retention, usize::from_le_bytes(seed))
    }

    /// Applies one event of a command.
    pub fn apply(&mut self, event: &Event, command: &CommandBegan) {
        let stamp = command.stamp;
        self.counts.apply(event);
        if command.sequence > self.order_books_loaded_to {
            self.order_books.apply(event);
        }
        match event {
            Event::CommandBegan(began) => {
                self.accounts.apply(event, stamp);
                return self.began(began);
            }
            Event::CommandAnswered(_) => self.is_result_complete = true,
            Event::StateHashed(it) => self.state_hash = (it.sequence, it.state_hash),
            Event::RateLimitSet(it) => {
                self.limits.rules.set(it);
            }
            Event::Trade(_) | Event::OrderClosed(_) | Event::OrderListDone(_) => {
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
            // Views that begin at a snapshot begin with this event.
            Event::RulesSet(_) => self.keys_changed = command.sequence,
            _ => {}
        }
        if !self.accounts.is_of_contract_order(event) {
            self.limits.orders.apply(&self.limits.rules, event, stamp);
        }
        if command.sequence > self.market_loaded_to {
            self.market.apply(event, stamp);
        }
        if command.sequence > self.accounts_loaded_to {
            self.accounts.apply(event, stamp);
        }
        if command.sequence > self.fix_sessions_loaded_to {
            self.fix_sessions.apply(event, command, &self.accounts, &self.market);
        }
        self.controls.apply(event);
    }

    fn began(&mut self, began: &CommandBegan) {
        self.settle();
        self.sequence = began.sequence;
        self.stamp = began.stamp;
        self.is_result_complete = false;
    }

    /// Evicts old entries. Called when a command is complete and its response is built.
    #[inline]
    pub fn settle(&mut self) {
        self.accounts.settle();
    }

    /// Whether an instrument's order-by-order book has differed from the engine's, and so is not published.
    pub fn has_wrong_order_book(&self, instrument: InstrumentId) -> bool {
        self.order_books.book(instrument).is_some_and(|book| book.is_wrong())
    }

    /// An account's unfilled-order counts.
    #[inline]
    pub fn order_counts(&self, account: AccountId, now: Stamp) -> Statuses {
        self.order_counts_in(LimitScope::Spot, account, now)
    }

    /// An account's order counts in one API.
    #[inline]
    pub fn order_counts_in(&self, scope: LimitScope, account: AccountId, now: Stamp) -> Statuses {
        let (rules, _, orders) = self.limits.of(scope);
        orders.counts(rules, account, now)
    }

    /// The request weights that a client has used in one API.
    #[inline]
    pub fn weights_used_in(&self, scope: LimitScope, client: &ClientId, now: Stamp) -> Statuses {
        let (rules, usage, _) = self.limits.of(scope);
        usage.used(rules, client, now)
    }

    pub const fn rate_limits(&self, scope: LimitScope) -> &Rules {
        self.limits.of(scope).0
    }
}

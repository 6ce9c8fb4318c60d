//! Injected faults that act inside a request: a rejection, a shifted clock, and reads from views that lag behind.

use std::collections::{BTreeMap, VecDeque};
use std::mem::swap;

use accounts::Accounts;
use marketdata::orders::OrderBooks;
use marketdata::{Market, Past};
use protocol::event::CommandBegan;
use protocol::{Event, Stamp};

use super::apis::ClientApi;
use super::views::Views;
use crate::error::ApiError;

/// The number of events that one copy holds back. With more, it lags less than it was asked to.
pub const HELD_EVENTS_MAX: usize = 200_000;

/// The faults that apply to the request that is being run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RequestFaults {
    /// The request gets this error and is not executed. It is for FIX, where only the session can write and
    /// number a rejection.
    pub rejection: Option<Box<ApiError>>,
    /// How far ahead the clock is that checks the request's timestamp.
    pub clock_ns: i64,
    /// The copy in [`StaleViews`] from which a query reads.
    pub stale: Option<u64>,
    /// The client will not get the response, so the request log lists the fault in its place.
    pub replaces_response: bool,
}

/// Copies of the accounts and the market that get each event late.
#[derive(Default)]
pub struct StaleViews {
    copies: BTreeMap<u64, LaggingCopy>,
}

struct LaggingCopy {
    lag_ns: u64,
    accounts: Accounts,
    market: Market,
    order_books: Option<OrderBooks>,
    held: VecDeque<(Stamp, Event)>,
    /// Events that the order-by-order books get when the rest of their command is due.
    incomplete_command: Vec<Event>,
}

impl StaleViews {
    /// Adds a copy of the views as they are now.
    pub fn add(&mut self, id: u64, lag_ns: u64, views: &Views) {
        let copy = LaggingCopy {
            lag_ns,
            accounts: views.accounts.clone(),
            market: views.market.clone(),
            order_books: views.order_books.clone(),
            held: VecDeque::new(),
            incomplete_command: Vec::new(),
        };
        self.copies.insert(id, copy);
    }

    pub fn remove(&mut self, id: u64) {
        self.copies.remove(&id);
    }

    /// Swaps the views with a copy. The caller must swap them back before the next event.
    pub fn swap(&mut self, id: u64, views: &mut Views) {
        if let Some(copy) = self.copies.get_mut(&id) {
            swap(&mut copy.accounts, &mut views.accounts);
            swap(&mut copy.market, &mut views.market);
            swap(&mut copy.order_books, &mut views.order_books);
        }
    }

    /// A mirror's history is in no event, so the copies would never get it.
    pub(super) fn set_past(&mut self, symbol: &str, past: &Past) {
        for copy in self.copies.values_mut() {
            copy.market.set_past(symbol, past.clone());
        }
    }

    /// Applies to each copy the events that are older than its lag.
    pub fn advance(&mut self, now: Stamp) {
        for copy in self.copies.values_mut() {
            copy.apply_up_to(Stamp(now.0.saturating_sub(copy.lag_ns)));
        }
    }
}

impl LaggingCopy {
    /// The events of a command have one stamp, except for the trades of a source, which have their own.
    fn apply_up_to(&mut self, last: Stamp) {
        while let Some((stamp, event)) = self.held.pop_front_if(|it| it.0 <= last) {
            self.market.apply(&event, stamp);
            self.accounts.apply(&event, stamp);
            self.incomplete_command.push(event);
            if self.held.front().is_none_or(|next| matches!(next.1, Event::CommandBegan(_))) {
                for event in self.incomplete_command.drain(..) {
                    self.order_books.iter_mut().for_each(|books| books.apply(&event));
                }
            }
        }
        self.accounts.settle();
    }
}

impl ClientApi for StaleViews {
    fn is_idle(&self) -> bool {
        self.copies.is_empty()
    }

    fn began(&mut self, command: &CommandBegan, _: &Views) {
        self.advance(command.stamp);
        for copy in self.copies.values_mut().filter(|it| it.held.len() > HELD_EVENTS_MAX) {
            copy.apply_up_to(copy.held[copy.held.len() - HELD_EVENTS_MAX].0);
        }
        for copy in self.copies.values_mut() {
            copy.held.push_back((command.stamp, (*command).into()));
        }
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, _: &Views) {
        for copy in self.copies.values_mut() {
            copy.held.push_back((command.stamp, event.clone()));
        }
    }
}

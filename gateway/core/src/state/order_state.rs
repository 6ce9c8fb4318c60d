//! The state of an order thread, used to check requests and to build responses and user data.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use accounts::{Accounts, Key};
use marketdata::Market;
use protocol::event::CommandBegan;
use protocol::ids::SECOND_NS;
use protocol::{ApiKey, Event, Sequence, Stamp};

use super::controls::Calendars;
use super::limits::Limits;
use super::shared::SharedState;
use super::signature::Verifiers;
use super::view_core::ViewQueue;
use super::views::Views;
use crate::json::Json;
use crate::options::Time;

/// A command that has no `recvWindow` expires this long after the gateway got it.
const COMMAND_TTL_NS: u64 = 5 * SECOND_NS;

pub struct OrderState {
    pub shared: Arc<SharedState>,
    pub view_queue: Arc<ViewQueue>,
    /// Only [the definitions](Market::definitions).
    pub market: Market,
    /// Keys, balances and open orders, [without history](Accounts::without_history).
    pub accounts: Accounts,
    pub calendars: Calendars,
    pub verifiers: Verifiers,
    /// The keys that stand for the tokens of this thread's operator sessions, by connection. Their names contain a
    /// space, so they cannot equal a real key.
    pub operator_keys: BTreeMap<u64, (ApiKey, Key)>,
    pub rules_version: u32,
    /// The sequence and the stamp of the newest applied command.
    pub sequence: Sequence,
    pub stamp: Stamp,
    /// A buffer that is reused for each response.
    pub scratch: RefCell<Json>,
    /// As in the [`Views`].
    latest_trade: Stamp,
    pub(super) keys_changed: Sequence,
    /// The number of events that this thread has passed to the rate limits.
    limit_events: u64,
}

impl OrderState {
    /// Begins where the views are.
    pub fn new(views: &Views, shared: Arc<SharedState>, view_queue: Arc<ViewQueue>) -> OrderState {
        OrderState {
            shared,
            view_queue,
            market: views.market.definitions(),
            accounts: views.accounts.without_history(),
            calendars: views.controls.calendars.clone(),
            verifiers: views.verifiers.clone(),
            operator_keys: BTreeMap::new(),
            rules_version: views.controls.rules_version,
            sequence: views.sequence,
            stamp: views.stamp,
            scratch: RefCell::default(),
            latest_trade: views.latest_trade,
            keys_changed: views.keys_changed,
            limit_events: 0,
        }
    }

    /// Returns the exchange's time.
    #[inline]
    pub fn now(&self) -> Stamp {
        self.shared.time_at(self.stamp.max(self.latest_trade))
    }

    /// Returns the deadline of a command that has no `recvWindow`, such as an operator's. In a recorded
    /// market hours may pass while a command is in flight, so there it has no deadline.
    pub fn own_deadline(&self) -> Stamp {
        self.own_deadline_at(self.now())
    }

    /// Like [`OrderState::own_deadline`], for a caller that has read the time.
    #[inline]
    pub fn own_deadline_at(&self, now: Stamp) -> Stamp {
        match self.shared.options.time {
            Time::Machine => Stamp(now.0.saturating_add(COMMAND_TTL_NS)),
            Time::Recorded { .. } => Stamp::NEVER,
        }
    }

    /// Applies one event. `is_own`: this gateway has sent its command.
    #[inline(always)]
    pub fn apply(&mut self, event: &Event, command: &CommandBegan, is_own: bool) {
        match event {
            Event::CommandBegan(began) => {
                self.accounts.settle();
                (self.sequence, self.stamp) = (began.sequence, began.stamp);
            }
            Event::CommandAnswered(_) if is_own && self.shared.options.order_threads > 1 => {
                return self.apply_to_limits(event, command, is_own);
            }
            Event::CommandAnswered(_) => return,
            Event::BalanceChanged(_) => return self.accounts.apply(event, command.stamp),
            Event::OrderAccepted(_) | Event::OrderFilled(_) | Event::OrderClosed(_) => {}
            _ => self.apply_to_venue(event, command),
        }
        if Limits::needs(event, &self.accounts) {
            self.apply_to_limits(event, command, is_own);
        }
        self.accounts.apply(event, command.stamp);
    }

    fn apply_to_limits(&mut self, event: &Event, command: &CommandBegan, is_own: bool) {
        self.limit_events += 1;
        let request = is_own.then_some((command.session, command.request));
        self.shared.limits().apply_once(self.limit_events, event, command.stamp, request);
    }

    fn apply_to_venue(&mut self, event: &Event, command: &CommandBegan) {
        self.market.apply_to_definitions(event, command.stamp);
        self.calendars.apply(event);
        match event {
            Event::KeyAdded(it) => self.verifiers.add(it, &self.shared.host),
            Event::KeyRemoved(it) => self.verifiers.remove(&it.key),
            Event::RulesSet(it) => self.rules_version = it.rules,
            Event::SourceTraded(it) => {
                self.latest_trade = it.each().fold(self.latest_trade, |time, it| time.max(it.0));
            }
            _ => {}
        }
        if matches!(event, Event::KeyAdded(_) | Event::KeyRemoved(_) | Event::RulesSet(_)) {
            self.keys_changed = command.sequence;
        }
    }
}

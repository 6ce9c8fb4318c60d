//! The rate limits of both APIs and their usage, which all order threads share.

use protocol::{AccountId, Event, Stamp};
use rustc_hash::FxHashMap;

use super::{
    ClientId, ConnectLimiter, FuturesLimits, LimitScope, OrderCounts, RateLimitExceeded, Rules,
    Statuses, TooManyOrders, Usage,
};
use crate::options::Options;
use crate::state::request_ids::RequestId;

/// Rate limits and their usage.
#[derive(Debug, Default)]
pub struct Limits {
    /// The venue's limits, from the log.
    pub rules: Rules,
    pub usage: Usage,
    pub orders: OrderCounts,
    pub connects: ConnectLimiter,
    pub futures: FuturesLimits,
    /// If not, usage is reported but nothing is rejected.
    is_enforced: bool,
    /// The orders that are sent and not yet accepted: per account, and by the id of their pending request.
    in_flight: FxHashMap<AccountId, u32>,
    reservations: FxHashMap<RequestId, (AccountId, u32)>,
    /// The order counts at the end of a reserved request's result, until its own thread has got there.
    counts_at_result: FxHashMap<RequestId, Statuses>,
    /// The number of events that [`Limits::apply_once`] has applied.
    applied: u64,
}

impl Limits {
    pub fn new(options: &Options) -> Limits {
        let connects =
            ConnectLimiter::new(options.connects_per_five_minutes, options.connects_count_local);
        Limits { connects, is_enforced: options.rate_limits, ..Limits::default() }
    }

    /// Continues with the limits and the order counts of the views.
    pub fn after(options: &Options, rules: &Rules, orders: &OrderCounts) -> Limits {
        Limits { rules: rules.clone(), orders: orders.clone(), ..Limits::new(options) }
    }

    /// Whether [`Limits::apply`] must get this event.
    #[inline(always)]
    pub fn needs(event: &Event, accounts: &accounts::Accounts) -> bool {
        let counts = event.opened_order().is_some()
            || matches!(
                event,
                Event::OrderFilled(_) | Event::OrderRenamed(_) | Event::RateLimitSet(_)
            );
        counts && !accounts.is_exempt_from_order_limits(event)
    }

    pub fn apply(&mut self, event: &Event, stamp: Stamp) {
        match event {
            Event::RateLimitSet(it) => _ = self.rules.set(it),
            _ => self.orders.apply(&self.rules, event, stamp),
        }
    }

    /// Every order thread passes in the same events, numbered from 1, and the first thread's call counts. `request`
    /// is the id of the pending request, if this gateway has sent the event's command.
    pub(crate) fn apply_once(
        &mut self,
        number: u64,
        event: &Event,
        stamp: Stamp,
        request: Option<RequestId>,
    ) {
        if number <= self.applied {
            return;
        }
        self.applied = number;
        self.apply(event, stamp);
        let owner =
            match event {
                _ if let Some(opened) = event.opened_order() => opened.request.account,
                Event::CommandAnswered(_) => {
                    let reserved = request.and_then(|id| Some((id, self.reservations.get(&id)?.0)));
                    return self.counts_at_result.extend(reserved.map(|(id, account)| {
                        (id, self.orders.counts(&self.rules, account, stamp))
                    }));
                }
                _ => return,
            };
        // The order must not count twice while its own thread has yet to read this event.
        let reservation = request.and_then(|it| self.reservations.get_mut(&it));
        if let Some((_, orders @ 1..)) = reservation.filter(|it| it.0 == owner) {
            *orders -= 1;
            self.in_flight.entry(owner).and_modify(|it| *it -= 1);
        }
    }

    /// Checks that the account may place `more` spot orders, and counts them until they are accepted or released.
    pub(crate) fn reserve_orders(
        &mut self,
        request: RequestId,
        account: AccountId,
        more: u32,
        now: Stamp,
    ) -> Result<(), TooManyOrders> {
        let in_flight = self.in_flight.entry(account).or_default();
        if self.is_enforced {
            self.orders.may_place(&self.rules, account, more, *in_flight, now)?;
        }
        *in_flight += more;
        self.reservations.insert(request, (account, more));
        Ok(())
    }

    /// Ends a reservation. Returns the order counts at the end of its result, if they were recorded.
    pub(crate) fn release_orders(&mut self, request: RequestId) -> Option<Statuses> {
        let (account, orders) = self.reservations.remove(&request)?;
        self.in_flight.entry(account).and_modify(|it| *it -= orders);
        self.counts_at_result.remove(&request)
    }

    /// Counts `more` futures orders of an account, before they are sent. If they exceed a limit, none counts.
    pub fn count_futures_orders(
        &mut self,
        account: AccountId,
        more: u32,
        now: Stamp,
    ) -> Result<(), TooManyOrders> {
        let FuturesLimits { rules, orders, .. } = &mut self.futures;
        if self.is_enforced {
            orders.may_place(rules, account, more, 0, now)?;
        }
        (0..more).for_each(|_| orders.accepted(rules, account, now));
        Ok(())
    }

    /// Charges request weight to a client. If rate limits are off, it only returns the client's usage.
    pub fn charge(
        &mut self,
        scope: LimitScope,
        client: &ClientId,
        weight: u32,
        now: Stamp,
    ) -> Result<Statuses, RateLimitExceeded> {
        let (rules, usage) = match scope {
            LimitScope::Spot => (&self.rules, &mut self.usage),
            LimitScope::Futures => (&self.futures.rules, &mut self.futures.usage),
        };
        match self.is_enforced {
            true => usage.charge(rules, client, weight, now),
            false => Ok(usage.used(rules, client, now)),
        }
    }

    pub fn order_counts(&self, scope: LimitScope, account: AccountId, now: Stamp) -> Statuses {
        let (rules, _, orders) = self.of(scope);
        orders.counts(rules, account, now)
    }

    pub fn weights_used(&self, scope: LimitScope, client: &ClientId, now: Stamp) -> Statuses {
        let (rules, usage, _) = self.of(scope);
        usage.used(rules, client, now)
    }

    pub fn rules(&self, scope: LimitScope) -> Rules {
        self.of(scope).0.clone()
    }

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
}

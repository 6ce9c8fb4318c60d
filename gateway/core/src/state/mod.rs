//! The gateway's core state, shared by all client APIs. It applies the event log to the [`Views`], sends
//! commands, tracks the pending requests, and counts rate limit usage.
//!
//! The core passes events and views to each registered [`ClientApi`], which encodes them for its clients. The
//! core knows no error codes, no JSON and no sockets. Views, rate limits, bans and pending requests are
//! shared by all APIs. One lock guards the core; code that holds it never blocks.

pub mod access;
mod apis;
pub mod checkpoints;
pub mod cluster;
pub mod controls;
pub mod counts;
pub mod disconnect;
mod futures_checkpoint;
pub mod host;
pub mod limits;
pub mod link;
pub mod pending;
mod reads;
pub mod rejections;
pub mod signature;
pub mod stale;
#[cfg(test)]
mod tests;
pub mod venues;
pub mod views;

pub use apis::{Apis, ClientApi, publish_event};
pub use host::{ExplainError, Host, NodeFaults, NodeState};
pub use link::{
    EventLogError, FeedLink, FeedPollResult, HistoryError, HistoryLink, HistoryStore, Link,
    PollProgress, RingFull, WakeSignal,
};
pub use pending::{CommandSender, ExecutedCommand, Failure, PendingRequest};
pub use views::Views;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use protocol::command::{AcknowledgeKeys, MassCancel, SetRules};
use protocol::event::CommandBegan;
use protocol::ids::SECOND_NS;
use protocol::rules::RULES_OPERATIONS;
use protocol::{
    AccountId, Command, Event, FeedEvent, InstrumentId, OrderId, Origin, Record, RejectReason,
    Sequence, Stamp,
};
use rustc_hash::FxHashMap;
use tracing::{error, warn};

use crate::latency::{Latency, RequestTiming};
use crate::options::{Options, Time};
use checkpoints::Checkpoint;
use disconnect::{DisconnectCancels, DisconnectProtection};
use limits::{ClientId, FuturesLimits, LimitScope, RateLimitExceeded, Statuses, TooManyOrders};
use pending::{NO_REQUEST, PendingEntry, PendingRequests};
use reads::Reads;
use stale::RequestFaults;
use venues::LogState;
use views::Limits;

/// The number of events that are applied before other tasks get to run.
const EVENTS_PER_POLL: usize = 512;

/// A pending request times out after this long.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// A command that has no `recvWindow` expires this long after the gateway got it.
const COMMAND_TTL_NS: u64 = 5 * SECOND_NS;

/// "Not found" is final this long after a request's `recvWindow` has ended.
const FINAL_AFTER_NS: u64 = 2 * SECOND_NS;

/// The number of feed records that are applied before other tasks get to run.
const RECORDS_PER_POLL: usize = 4_096;

/// The callback of a deferred read. It gets the core once it has caught up, or an error.
pub type Reader = reads::Reader<GatewayCore>;

/// The state that requests, streams and the event log reader share.
pub struct GatewayCore {
    pub link: Box<dyn Link>,
    /// `None` if no feed is followed.
    feed_link: Option<Box<dyn FeedLink>>,
    /// `None` if there is no history beyond the views.
    pub history: Option<Box<dyn HistoryLink>>,
    pub views: Views,
    pub apis: Apis,
    pub pending: PendingRequests,
    /// Checkpoints by name. They are not in the log.
    pub checkpoints: BTreeMap<String, Checkpoint>,
    /// Reads that wait for a read index. Used only in a cluster.
    reads: Reads<GatewayCore>,
    /// The number of orders that are sent and not yet responded to, per account.
    in_flight: FxHashMap<AccountId, u32>,
    result_events: Vec<Event>,
    disconnect_cancels: DisconnectCancels,
    pub latency: Arc<Latency>,
    pub options: Options,
    /// The exchange is about to stop, and accepts no new commands.
    pub is_draining: bool,
    /// Set only while a request that a fault rule has hit is run.
    pub request_faults: RequestFaults,
    /// Set only while a standard FIX connection sends a command: its id, and the last MsgSeqNum that it received.
    pub fix_envelope: Option<(u32, u32)>,
    swept: Stamp,
    /// The last change of API keys that this gateway has acknowledged to the engine.
    keys_acknowledged: Sequence,
    /// Since when this node has not been able to follow the others.
    cut_off_since: Option<Instant>,
    /// The instruments whose wrong order-by-order book has been logged.
    wrong_order_books: BTreeSet<InstrumentId>,
}

impl GatewayCore {
    /// Creates a core over rebuilt views. It has no API yet.
    pub fn new(link: Box<dyn Link>, views: Views, options: Options) -> GatewayCore {
        let host = Arc::clone(&views.host);
        let since = host.stage_timer.as_ref().map(|timer| timer.times_since());
        let node = Box::new(move |sequence| {
            host.stage_timer
                .as_ref()
                .map(|timer| timer.stage_times(Sequence(sequence)))
                .unwrap_or_default()
        });
        let latency = Latency::new(since, node, options.traced_orders);
        GatewayCore {
            link,
            feed_link: None,
            history: None,
            views,
            apis: Apis::default(),
            pending: PendingRequests::default(),
            checkpoints: BTreeMap::new(),
            reads: Reads::default(),
            in_flight: FxHashMap::default(),
            result_events: Vec::new(),
            disconnect_cancels: DisconnectCancels::default(),
            latency: Arc::new(latency),
            options,
            is_draining: false,
            request_faults: RequestFaults::default(),
            fix_envelope: None,
            swept: Stamp(0),
            keys_acknowledged: Sequence(0),
            cut_off_since: None,
            wrong_order_books: BTreeSet::new(),
        }
    }

    /// Adds an API. Its state is then in [`GatewayCore::apis`], by its type.
    pub fn register(&mut self, api: impl ClientApi) {
        self.apis.register(api, &self.views);
    }

    /// Returns the exchange's time.
    #[inline]
    pub fn now(&self) -> Stamp {
        match self.options.time {
            Time::Machine => self.link.now(),
            Time::Recorded { .. } => self.views.stamp.max(self.views.latest_trade),
        }
    }

    /// Returns how far stored time is ahead of the exchange's time, in milliseconds.
    pub fn clock_apart_ms(&self) -> i64 {
        if self.options.time == Time::Machine { self.link.clock_apart_ms() } else { 0 }
    }

    /// Returns the deadline of a command that has no `recvWindow`, such as an operator's. In a recorded
    /// market hours may pass while a command is in flight, so there it has no deadline.
    pub fn own_deadline(&self) -> Stamp {
        match self.options.time {
            Time::Machine => Stamp(self.link.now().0.saturating_add(COMMAND_TTL_NS)),
            Time::Recorded { .. } => Stamp::NEVER,
        }
    }

    /// Whether an order that the views lack, and whose `recvWindow` ended two seconds before `now`, can never
    /// enter the log. That is so once log time has reached that point, because log time never goes back.
    pub fn is_absence_final(&self, now: Stamp) -> bool {
        self.views.stamp.0.saturating_add(FINAL_AFTER_NS) >= now.0
    }

    /// Applies all published events, for a query that must not miss any.
    pub fn catch_up(&mut self) -> Result<(), EventLogError> {
        while self.link.has_new_events() && self.pump()? {}
        while self.pump_feed() {}
        Ok(())
    }

    /// Starts to follow a feed.
    pub fn follow_feed(&mut self, link: Box<dyn FeedLink>) {
        self.feed_link = Some(link);
    }

    /// Whether a feed is followed.
    pub fn follows_feed(&self) -> bool {
        self.feed_link.is_some()
    }

    /// Applies a batch of feed records. Returns `true` if more remain.
    pub fn pump_feed(&mut self) -> bool {
        let now = self.link.now();
        let GatewayCore { feed_link: Some(link), views, apis, .. } = self else { return false };
        let polled = link.poll(now, RECORDS_PER_POLL, &mut |event: &FeedEvent, stamp| {
            views.venues.feeds.apply(event, stamp, |source| apis.source_changed(source));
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
        if log != views.venues.log {
            views.venues.log = log;
            // The state of every source depends on the state of the log.
            views.venues.feeds.sources().for_each(|source| apis.source_changed(source));
        }
        apis.each().for_each(|api| api.feeds_settled(now, views));
        polled.has_more
    }

    /// Applies a batch of published events, and responds to the requests that they complete. Returns `true`
    /// if there were any. The batch is limited so that connections can write in between; otherwise their
    /// queues would fill as if the clients were slow.
    pub fn pump(&mut self) -> Result<bool, EventLogError> {
        self.send_disconnect_cancels();
        let ready = self.reads.count_ready(self.views.host.cluster.as_deref());
        let origin = self.link.origin();
        let GatewayCore { link, views, apis, pending, in_flight, result_events, .. } = self;
        let mut pass = EventPass { origin, views, apis, pending, in_flight, result_events };
        let polled =
            link.poll(EVENTS_PER_POLL, &mut |event, command| pass.apply(event, command))?;
        // Otherwise the last command may be incomplete, and its rest comes with the next poll.
        if polled == PollProgress::All {
            self.apis.end_command(&self.views);
            self.views.settle();
            self.views.host.served(self.views.sequence);
        }
        if polled != PollProgress::Some {
            self.reads.take(ready).into_iter().for_each(|read| (read.reader)(Ok(self)));
        }
        Ok(polled != PollProgress::Nothing)
    }

    /// Whether [`GatewayCore::pump`] has work to do.
    pub fn has_work(&self) -> bool {
        self.link.has_new_events() || self.reads.count_ready(self.views.host.cluster.as_deref()) > 0
    }

    /// Sends a command, and registers the request that waits for its result.
    ///
    /// Errors: nothing was sent. Returns the reason and the request.
    pub fn send<Q: PendingRequest + 'static>(
        &mut self,
        mut command: Command,
        sender: CommandSender,
        request: Q,
    ) -> Result<(), (Failure, Q)> {
        let CommandSender { account, orders, received_at } = sender;
        if self.is_draining {
            return Err((Failure::Stopping, request));
        }
        // Without disk space or a leader the command would get no response until that changes.
        let must_wait = self.views.host.node.is_stalled() || self.views.host.node.is_leaderless();
        if self.pending.len() >= self.options.pending_max || must_wait {
            return Err((Failure::Busy, request));
        }
        if let Err(RingFull) = self.acknowledge_keys() {
            return Err((Failure::Busy, request));
        }
        let (kind, envelope) = (command.kind(), command.envelope_mut());
        (envelope.session, envelope.request) = self.fix_envelope.unwrap_or(self.pending.next());
        let since = Instant::now();
        if let Err(RingFull) = self.link.send(command) {
            return Err((Failure::Busy, request));
        }
        if let Some((connection, received)) = self.fix_envelope {
            self.pending.expect_fix_command((connection, received, kind));
        }
        let trace_start =
            received_at.and_then(|received_at| self.latency.sent(account, received_at, since));
        let request = Box::new(request);
        self.pending.insert(PendingEntry { account, orders, since, trace_start, request });
        if orders > 0 {
            *self.in_flight.entry(account).or_default() += orders;
        }
        Ok(())
    }

    /// Calls `reader` once this node has applied everything that the read index request with this id covers.
    pub fn read_later(&mut self, request: u64, reader: Reader) {
        self.reads.push(request, reader);
    }

    /// Cancels the orders that a closed connection protects. It does nothing while the exchange stops,
    /// because then every connection closes.
    pub fn cancel_on_disconnect(&mut self, protection: &mut DisconnectProtection) {
        let accounts = protection.take();
        if !self.is_draining && !accounts.is_empty() {
            self.disconnect_cancels.add(accounts, self.own_deadline());
            self.send_disconnect_cancels();
        }
    }

    /// Retries the cancels that the ring had no room for.
    pub fn send_disconnect_cancels(&mut self) {
        self.disconnect_cancels.send(self.link.as_mut());
    }

    /// Checks whether the account may place `more` orders.
    #[inline]
    pub fn may_place(
        &self,
        account: AccountId,
        more: u32,
        now: Stamp,
    ) -> Result<(), TooManyOrders> {
        if !self.options.rate_limits {
            return Ok(());
        }
        let in_flight = self.in_flight.get(&account).copied().unwrap_or(0);
        let Limits { rules, orders, .. } = &self.views.limits;
        orders.may_place(rules, account, more, in_flight, now)
    }

    /// Counts `more` futures orders of an account, before they are sent. If they exceed a limit, none counts.
    pub fn count_futures_orders(
        &mut self,
        account: AccountId,
        more: u32,
        now: Stamp,
    ) -> Result<(), TooManyOrders> {
        let FuturesLimits { rules, orders, .. } = &mut self.views.limits.futures;
        if self.options.rate_limits {
            orders.may_place(rules, account, more, 0, now)?;
        }
        (0..more).for_each(|_| orders.accepted(rules, account, now));
        Ok(())
    }

    /// Charges a client of the spot API. If rate limits are off, it only returns the client's usage.
    #[inline]
    pub fn charge(
        &mut self,
        client: &ClientId,
        weight: u32,
        now: Stamp,
    ) -> Result<Statuses, RateLimitExceeded> {
        self.charge_in(LimitScope::Spot, client, weight, now)
    }

    /// Like [`GatewayCore::charge`], for either API.
    #[inline]
    pub fn charge_in(
        &mut self,
        scope: LimitScope,
        client: &ClientId,
        weight: u32,
        now: Stamp,
    ) -> Result<Statuses, RateLimitExceeded> {
        let Limits { rules, usage, futures, .. } = &mut self.views.limits;
        let (rules, usage) = match scope {
            LimitScope::Spot => (rules, usage),
            LimitScope::Futures => (&mut futures.rules, &mut futures.usage),
        };
        match self.options.rate_limits {
            true => usage.charge(rules, client, weight, now),
            false => Ok(usage.used(rules, client, now)),
        }
    }

    /// Returns the request weights that a client has used, and charges nothing.
    pub fn weights_used_in(&self, scope: LimitScope, client: &ClientId, now: Stamp) -> Statuses {
        self.views.weights_used_in(scope, client, now)
    }

    /// Once a second, fails the requests that have timed out, with "outcome unknown". Without a leader it
    /// fails them at once.
    pub fn sweep(&mut self) {
        let now = self.link.now();
        if self.views.host.node.is_leaderless() {
            self.time_out(Duration::ZERO);
        }
        // The clock may have been set back, too.
        if now.0.abs_diff(self.swept.0) < SECOND_NS {
            return;
        }
        self.swept = now;
        self.follow_cluster();
        self.log_wrong_order_books();
        self.apis.each().for_each(|api| api.sweep(now, &self.views));
        self.time_out(RESPONSE_TIMEOUT);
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

    /// Fails the requests that have waited for this long, with "outcome unknown".
    fn time_out(&mut self, after: Duration) {
        self.reads.time_out(after);
        for entry in self.pending.take_expired(after) {
            forget_in_flight(&mut self.in_flight, &entry);
            entry.request.fail(Failure::Unknown);
        }
    }

    /// Stops sending commands, and notifies every client that the exchange stops.
    pub fn shut_down(&mut self) {
        let now = self.now();
        self.is_draining = true;
        self.apis.each().for_each(|api| api.shut_down(now));
    }
}

/// The gateway's tasks in a cluster.
impl GatewayCore {
    /// Whether other nodes could be trading without this one.
    pub fn is_cut_off(&self) -> bool {
        let Host { cluster, node, .. } = self.views.host.as_ref();
        cluster.is_some() && (node.is_leaderless() || node.is_stalled())
    }

    /// Reports to the engine which version of the API keys the following commands were checked against. These
    /// views may lag behind another node's, so the engine rejects commands that were checked against old
    /// keys.
    #[inline]
    fn acknowledge_keys(&mut self) -> Result<(), RingFull> {
        let Views { host, controls, keys_changed: sequence, .. } = &self.views;
        if host.cluster.is_some()
            && *sequence != self.keys_acknowledged
            && controls.rules_version >= RULES_OPERATIONS
        {
            self.link.send(AcknowledgeKeys { envelope: NO_REQUEST, sequence: *sequence }.into())?;
            self.keys_acknowledged = *sequence;
        }
        Ok(())
    }

    /// Once a second, ends user streams that may miss fills, and switches the cluster to newer rules when its
    /// last node has been upgraded.
    fn follow_cluster(&mut self) {
        let now = Instant::now();
        self.cut_off_since = self.is_cut_off().then(|| self.cut_off_since.unwrap_or(now));
        if self.cut_off_since.is_some_and(|since| since < now) {
            let now = self.now();
            self.apis.each().for_each(|api| api.end_user_streams(now));
        }
        let Some(cluster) = &self.views.host.cluster else { return };
        let rules = cluster.common_rules();
        let leads = || cluster.state().is_some_and(|it| it.leader == Some(it.node));
        if rules > self.views.controls.rules_version && !self.is_draining && leads() {
            // If the ring is full, this is retried in a second.
            let _ = self.link.send(SetRules { envelope: NO_REQUEST, rules }.into());
        }
    }
}

fn is_gap(event: &Event) -> bool {
    matches!(event, Event::CommandRefused(it) if it.reason == RejectReason::NumberGap)
}

fn forget_in_flight(in_flight: &mut FxHashMap<AccountId, u32>, entry: &PendingEntry) {
    if entry.orders > 0
        && let Some(count) = in_flight.get_mut(&entry.account)
    {
        *count = count.saturating_sub(entry.orders);
    }
}

/// One pass over the published events.
struct EventPass<'a> {
    origin: Origin,
    views: &'a mut Views,
    apis: &'a mut Apis,
    pending: &'a mut PendingRequests,
    in_flight: &'a mut FxHashMap<AccountId, u32>,
    /// The result events so far of this gateway's current command.
    result_events: &'a mut Vec<Event>,
}

impl EventPass<'_> {
    fn apply(&mut self, event: &Event, command: &CommandBegan) {
        let Origin { node, slot, incarnation, .. } = command.origin;
        let is_own = (node, slot, incarnation)
            == (self.origin.node, self.origin.slot, self.origin.incarnation);
        if is_own {
            match event {
                Event::CommandBegan(_) => self.result_events.clear(),
                Event::BookChanged(_) | Event::BalanceChanged(_) | Event::Trade(_) => {}
                // Events after `CommandAnswered` belong to no request.
                _ if self.views.is_result_complete => {}
                event => self.result_events.push(event.clone()),
            }
        }
        publish_event(self.views, self.apis, event, command);
        if is_own && matches!(event, Event::CommandAnswered(_)) {
            self.complete(command);
        }
    }

    fn complete(&mut self, command: &CommandBegan) {
        // An earlier command was lost. Both are sent again, and the response follows then.
        if self.result_events.iter().any(is_gap) {
            return;
        }
        let Some(entry) = self.pending.take_completed(command) else {
            let is_expired = |it: &Event| matches!(it, Event::CommandRefused(it) if it.reason == RejectReason::DeadlinePassed);
            if (command.kind, command.session) == (MassCancel::KIND, NO_REQUEST.session)
                && self.result_events.iter().any(is_expired)
            {
                warn!(
                    "a cancel on disconnect expired before it was executed: that account's orders stay open"
                );
            }
            return;
        };
        forget_in_flight(self.in_flight, &entry);
        let measured = entry.trace_start.map(|trace_start| {
            RequestTiming::new(
                trace_start,
                entry.account,
                placed(self.result_events),
                command.sequence.0,
            )
        });
        let executed = ExecutedCommand { events: self.result_events, command, measured };
        entry.request.respond(executed, self.views);
    }
}

/// Returns the orders that a command has placed for its sender. The makers of a synthetic book are left out.
pub fn placed_orders(events: &[Event]) -> impl Iterator<Item = OrderId> + '_ {
    let mut sender = None;
    events.iter().filter_map(move |event| {
        let (order, account) = match event {
            Event::OrderAccepted(it) => (it.order, it.request.account),
            Event::OrderAcceptedWithTerms(it) => (it.order, it.request.account),
            _ => return None,
        };
        (*sender.get_or_insert(account) == account).then_some(order)
    })
}

/// Returns the first order that a command has placed, and the number of orders. Their ids are consecutive.
fn placed(events: &[Event]) -> (u64, u32) {
    let mut orders = placed_orders(events);
    match orders.next() {
        None => (OrderId::NONE.0, 0),
        Some(first) => (first.0, 1 + orders.count() as u32),
    }
}

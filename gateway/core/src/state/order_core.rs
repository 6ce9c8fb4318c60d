//! The work of an order thread: it sends commands, and turns their events into responses and user data.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use protocol::command::{AcknowledgeKeys, MassCancel, SetRules};
use protocol::event::CommandBegan;
use protocol::{AccountId, ApiKey, Command, Event, OrderId, Origin, Record, RejectReason, Stamp};
use status::SiteRole;
use tracing::warn;

use super::apis::{ActiveApis, Apis, ClientApi};
use super::cluster_cancels::ClusterCancels;
use super::disconnect::{DisconnectCancels, DisconnectProtection};
use super::failure::Failure;
use super::host::Host;
use super::job_queue::Job;
use super::limits::{Statuses, TooManyOrders};
use super::link::{EventLogError, Link, RingFull, with_commands};
use super::order_state::OrderState;
use super::pending::{
    CommandSender, ExecutedCommand, NO_REQUEST, PendingEntry, PendingRequest, PendingRequests,
};
use super::publishers::{LatencyPublisher, Publishers};
use super::reads::{Reader, Reads};
use super::request_ids::RequestId;
use super::shared::SharedState;
use super::stale::RequestFaults;
use super::sweep::Sweep;
use super::view_core::ViewCore;
use crate::latency::RequestTiming;

/// A pending request times out after this long.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

pub struct OrderCore {
    /// The index of its thread.
    pub index: usize,
    pub link: Box<dyn Link>,
    pub state: OrderState,
    pub apis: Apis<OrderState>,
    pub latency_publishers: Publishers<dyn LatencyPublisher>,
    pub pending: PendingRequests,
    /// When a request last sent a command.
    pub last_sent: Option<Instant>,
    /// Set only while a request that a fault rule has hit is run.
    pub request_faults: RequestFaults,
    /// The end of the events that are all applied, of those that are being applied, and of those for which the view
    /// thread was woken.
    pub(crate) position: u64,
    target: u64,
    announced: u64,
    /// Reads that wait for a read index. Used only in a cluster.
    reads: Reads<OrderCore>,
    /// How many of them can be served at `target`.
    ready_reads: usize,
    /// The result events so far of the current command, while this gateway awaits its result.
    result_events: Vec<Event>,
    awaits_result: bool,
    disconnect_cancels: DisconnectCancels,
    /// `None` outside of a cluster.
    cluster_cancels: Option<ClusterCancels>,
    sweep: Sweep,
}

impl OrderCore {
    /// Creates the core of the order thread with this index. `link` is at the position of the views.
    pub fn new(index: usize, link: Box<dyn Link>, views: &ViewCore) -> OrderCore {
        let position = views.queue.readable();
        OrderCore {
            index,
            link,
            state: OrderState::new(
                &views.views,
                Arc::clone(&views.shared),
                Arc::clone(&views.queue),
            ),
            apis: Apis::default(),
            latency_publishers: Publishers::default(),
            pending: PendingRequests::default(),
            last_sent: None,
            request_faults: RequestFaults::default(),
            position,
            target: position,
            announced: position,
            reads: Reads::default(),
            ready_reads: 0,
            result_events: Vec::new(),
            awaits_result: false,
            disconnect_cancels: DisconnectCancels::default(),
            cluster_cancels: views
                .shared
                .host
                .cluster
                .is_some()
                .then(|| ClusterCancels::new(views.views.accounts.newest_open_order())),
            sweep: Sweep::default(),
        }
    }

    pub fn register<A: ClientApi<OrderState> + 'static>(&mut self, api: A) -> Arc<Mutex<A>> {
        self.apis.register(api, &self.state)
    }

    /// Checks that the account may place `more` orders, and counts them. The result must go to [`OrderCore::send`].
    pub fn reserve_orders(
        &self,
        account: AccountId,
        more: u32,
        now: Stamp,
    ) -> Result<RequestId, TooManyOrders> {
        let shared = &self.state.shared;
        let id = shared.request_ids.lock().take();
        let reserved = shared.limits().reserve_orders(id, account, more, now);
        reserved.map(|()| id).inspect_err(|_| shared.request_ids.lock().put_back(id))
    }

    /// Sends a command, and registers the request that waits for its result.
    ///
    /// Errors: nothing was sent. Returns the reason and the request.
    pub fn send<Q: PendingRequest + 'static>(
        &mut self,
        mut command: Command,
        sender: CommandSender,
        request: Box<Q>,
    ) -> Result<RequestId, (Failure, Box<Q>)> {
        let CommandSender { account, reservation, numbers, received_at } = sender;
        let mut ids = self.state.shared.request_ids.lock();
        let id = reservation.unwrap_or_else(|| ids.take());
        let is_too_many = ids.in_use() > self.state.shared.options.pending_max;
        drop(ids);
        let (kind, envelope) = (command.kind(), command.envelope_mut());
        (envelope.session, envelope.request) = numbers.unwrap_or(id);
        // During a peak the clock is read only for the requests that are timed.
        let known = received_at.filter(|_| self.state.shared.latency.is_peak());
        let since = *self.last_sent.insert(known.unwrap_or_else(Instant::now));
        if let Err(why) = self.push(&mut command, is_too_many) {
            self.state.shared.limits().release_orders(id);
            self.state.shared.request_ids.lock().put_back(id);
            return Err((why, request));
        }
        let trace_start =
            received_at.and_then(|it| self.state.shared.latency.sent(account, it, since));
        let has_reservation = reservation.is_some();
        let entry = PendingEntry { account, id, has_reservation, since, trace_start, request };
        self.pending.insert(entry, numbers.map(|(session, number)| (session, number, kind)));
        Ok(id)
    }

    #[inline(always)]
    fn push(&mut self, command: &mut Command, is_too_many: bool) -> Result<(), Failure> {
        let OrderState { ref shared, keys_changed: sequence, rules_version, .. } = self.state;
        let SharedState { host, .. } = shared.as_ref();
        // A FIX session closes when an update fails, and its pending orders would get no reports.
        if shared.is_draining()
            && !matches!(command, Command::UpdateFixSession(_) | Command::TimedFixLogon(_))
        {
            return Err(Failure::Stopping);
        }
        match host.node.site_role() {
            SiteRole::Primary => {}
            SiteRole::Standby => return Err(Failure::Standby),
            SiteRole::Fenced => return Err(Failure::Fenced),
        }
        // Without disk space or a leader the command would get no response until that changes.
        let must_wait = host.node.is_stalled() || host.node.is_leaderless();
        if is_too_many || must_wait {
            return Err(Failure::Busy);
        }
        if let Some(missed_prices) = shared.missed_prices.get()
            && let Some(instrument) = command.places_order_on()
        {
            for mut prices in missed_prices(instrument, &|| self.state.now()) {
                *prices.envelope_mut() =
                    protocol::Envelope { deadline: self.state.own_deadline(), ..NO_REQUEST };
                self.link.send(&mut prices).map_err(|RingFull| Failure::Busy)?;
            }
        }
        let is_cluster = host.cluster.is_some();
        // The engine would reject it too, but a node that is not upgraded yet could not read it.
        if is_cluster && command.first_rules() > rules_version {
            return Err(Failure::NotUpgraded);
        }
        // This thread may lag behind another node, so the engine rejects commands that were checked against old
        // keys. The lock keeps other threads' acknowledgments from coming between this one and its command.
        let mut acknowledged = is_cluster.then(|| shared.keys_acknowledged.lock());
        if let Some(acknowledged) = acknowledged.as_deref_mut().filter(|it| **it != sequence) {
            let keys = AcknowledgeKeys { envelope: NO_REQUEST, sequence };
            self.link.send(&mut keys.into()).map_err(|RingFull| Failure::Busy)?;
            *acknowledged = sequence;
        }
        self.link.send(command).map_err(|RingFull| Failure::Busy)
    }

    /// Applies a batch of published events, and responds to the requests that they complete. Returns `true`
    /// if there were any. The batch is limited so that connections can write in between; otherwise their
    /// queues would fill as if the clients were slow.
    pub fn pump(&mut self) -> Result<bool, EventLogError> {
        self.disconnect_cancels.send(self.link.as_mut());
        if self.target == self.position {
            self.ready_reads = self.reads.count_ready(self.state.shared.host.cluster.as_deref());
            self.target = self.link.published();
        }
        let has_events = self.target != self.position;
        if has_events {
            self.apply_events()?;
        }
        if let Some(cancels) = &mut self.cluster_cancels {
            cancels.send(self.link.as_mut());
        }
        if self.target == self.position && self.ready_reads > 0 {
            let ready = self.reads.take(std::mem::take(&mut self.ready_reads));
            ready.into_iter().for_each(|read| (read.reader)(Ok(self)));
        }
        Ok(has_events)
    }

    fn apply_events(&mut self) -> Result<(), EventLogError> {
        let (origin, position) = (self.link.origin(), self.target);
        let events_max = self.state.shared.options.sizes().events_per_poll;
        let OrderCore { link, state, apis, pending, result_events, awaits_result, .. } = self;
        let mut pass = EventPass {
            origin,
            is_first_thread: self.index == 0,
            position,
            state,
            apis: apis.lock(),
            pending,
            result_events,
            awaits_result,
            cluster_cancels: self.cluster_cancels.as_mut(),
        };
        // Until the target is reached the last command may be incomplete, and its rest comes with the next poll.
        if link.poll(position, events_max, &mut |events, first| pass.apply_all(events, first))? {
            pass.apis.settle(pass.state);
            pass.state.accounts.settle();
            pass.state.view_queue.set_position(self.index, position);
            self.position = position;
        }
        pass.apis.end_batch(pass.state);
        Ok(())
    }

    /// The end of the events that are applied.
    #[inline]
    pub const fn position(&self) -> u64 {
        self.position
    }

    /// Applies all events that are published now.
    pub fn catch_up(&mut self) -> Result<(), EventLogError> {
        let end = self.link.published();
        while self.position < end && self.pump()? {}
        Ok(())
    }

    /// Whether [`OrderCore::pump`] or [`OrderCore::wake_view_thread`] has work to do.
    pub fn has_work(&self) -> bool {
        self.link.published() != self.announced
            || self.reads.count_ready(self.state.shared.host.cluster.as_deref()) > 0
    }

    /// Call it after the responses are written, because it may take a system call.
    pub fn wake_view_thread(&mut self) {
        if std::mem::replace(&mut self.announced, self.position) != self.position {
            self.state.view_queue.events.wake();
        }
    }

    /// Runs a job on the view thread, with the views at exactly the event that this thread has applied last. Call
    /// [`OrderCore::catch_up`] first.
    pub fn query(&self, job: Job<ViewCore>) {
        let position = self.position;
        let checked = move |core: &mut ViewCore| {
            assert_eq!(core.position(), position, "the views have passed a waiting query");
            job(core);
        };
        self.state.view_queue.push(position, Box::new(checked));
    }

    /// Returns `true` if new orders must wait for the views. Then it keeps the guard until they may go on.
    #[inline]
    pub fn hold_back<G: Send + 'static>(&self, guard: impl FnOnce() -> G) -> bool {
        let OrderState { view_queue, sequence, .. } = &self.state;
        let must_wait = view_queue.holds_back(*sequence);
        if must_wait {
            view_queue.hold_back(*sequence, guard());
        }
        must_wait
    }

    /// Calls `reader` once this node has applied everything that the read index request with this id covers.
    pub fn read_later(&mut self, request: u64, reader: Reader<OrderCore>) {
        self.reads.push(request, reader);
    }

    /// Returns `true` in a cluster if the key is unknown here, because another node may have just added it.
    pub fn may_lack_key(&self, key: Option<&str>) -> bool {
        let is_unknown = |key| !self.state.accounts.keys.contains_key(&key);
        self.state.shared.host.cluster.is_some()
            && key.and_then(|key| ApiKey::new(key).ok()).is_some_and(is_unknown)
    }

    /// Keeps the guard until this node has applied everything that any node has acknowledged, or cannot find that out.
    pub fn hold_until_caught_up(&mut self, guard: impl Send + 'static) {
        let Host { cluster, node, .. } = &*self.state.shared.host;
        if let Some(cluster) = cluster.as_ref().filter(|_| !node.is_leaderless()) {
            self.reads.push(cluster.request_read_index(), Box::new(|_| drop(guard)));
        }
    }

    /// Cancels the orders that a closed connection protects. It does nothing once a stop is announced,
    /// because then every client has to leave.
    pub fn cancel_on_disconnect(&mut self, protection: &mut DisconnectProtection) {
        let accounts = protection.take();
        let is_primary = self.state.shared.host.node.site_role() == SiteRole::Primary;
        if !is_primary || self.state.shared.is_stopping() {
            return;
        }
        if let Some(cancels) = &mut self.cluster_cancels {
            for account in accounts {
                cancels.add(account, self.state.now());
            }
            cancels.send(self.link.as_mut());
        } else if !accounts.is_empty() {
            self.disconnect_cancels.add(accounts, self.state.own_deadline());
            self.disconnect_cancels.send(self.link.as_mut());
        }
    }

    /// Whether this node has just hung or been cut off, so that a cancel on disconnect spares the orders of that time.
    pub fn has_just_stalled(&self) -> bool {
        self.cluster_cancels
            .as_ref()
            .is_some_and(|cancels| cancels.late.is_recovering(Instant::now()))
    }

    /// Once a second, fails the requests that have timed out, with "outcome unknown". Without a leader it
    /// fails them at once.
    pub fn sweep(&mut self) {
        if self.state.shared.host.node.is_leaderless() {
            self.time_out(Duration::ZERO);
        }
        if self.sweep.run(&self.state.shared, &self.apis, &self.state, || self.state.now()) {
            self.upgrade_rules();
            self.time_out(RESPONSE_TIMEOUT);
        }
    }

    /// Fails the requests that have waited for this long, with "outcome unknown".
    pub(crate) fn time_out(&mut self, after: Duration) {
        self.reads.time_out(after);
        self.ready_reads = 0;
        for entry in self.pending.take_expired(after) {
            release(&self.state.shared, &entry);
            entry.request.fail(Failure::Unknown);
        }
    }

    /// Switches the cluster to newer rules when its last node has been upgraded.
    fn upgrade_rules(&mut self) {
        let (0, Some(cluster)) = (self.index, &self.state.shared.host.cluster) else { return };
        let rules = cluster.common_rules();
        let leads = || cluster.state().is_some_and(|it| it.leader == Some(it.node));
        let may_send = !self.state.shared.is_draining()
            && self.state.shared.host.node.site_role() == SiteRole::Primary;
        if rules > self.state.rules_version && may_send && leads() {
            // If the ring is full, this is retried in a second.
            let _ = self.link.send(&mut SetRules { envelope: NO_REQUEST, rules }.into());
        }
    }
}

fn is_gap(event: &Event) -> bool {
    matches!(event, Event::CommandRefused(it) if it.reason == RejectReason::NumberGap)
}

/// Frees a request's id and its reservation. Returns the order counts at its result, if they were recorded.
#[inline]
fn release(shared: &SharedState, entry: &PendingEntry) -> Option<Statuses> {
    shared.request_ids.lock().retire(entry.id);
    entry.has_reservation.then(|| shared.limits().release_orders(entry.id))?
}

/// One pass over the published events.
struct EventPass<'a> {
    origin: Origin,
    is_first_thread: bool,
    /// Where it ends.
    position: u64,
    state: &'a mut OrderState,
    apis: ActiveApis<'a, OrderState>,
    pending: &'a mut PendingRequests,
    result_events: &'a mut Vec<Event>,
    awaits_result: &'a mut bool,
    cluster_cancels: Option<&'a mut ClusterCancels>,
}

impl EventPass<'_> {
    fn apply_all(&mut self, events: &[Event], first: &CommandBegan) {
        self.state.accounts.look_ahead(events);
        with_commands(events, first).for_each(|(event, command)| self.apply(event, command));
        if let Some(cancels) = &mut self.cluster_cancels {
            cancels.apply_all(events, first, self.origin);
        }
    }

    #[inline]
    fn apply(&mut self, event: &Event, command: &CommandBegan) {
        match event {
            Event::BookChanged(_) => return,
            Event::CommandBegan(_) => return self.begin(event, command),
            Event::BalanceChanged(_) | Event::Trade(_) | Event::CommandAnswered(_) => {}
            // A clone would copy as many bytes as the largest event has, and do so twice.
            Event::OrderAccepted(accepted) if *self.awaits_result => {
                self.result_events.push(Event::OrderAccepted(*accepted))
            }
            Event::OrderFilled(filled) if *self.awaits_result => {
                self.result_events.push(Event::OrderFilled(*filled))
            }
            Event::OrderClosed(closed) if *self.awaits_result => {
                self.result_events.push(Event::OrderClosed(*closed))
            }
            _ if *self.awaits_result => self.result_events.push(event.clone()),
            _ => {}
        }
        self.state.apply(event, command, *self.awaits_result);
        self.apis.each().for_each(|api| api.apply(event, command, self.state));
        if matches!(event, Event::CommandAnswered(_)) {
            self.apis.settle(self.state);
            // Later events of the command belong to no request.
            if std::mem::take(self.awaits_result) {
                self.complete(command);
            }
        }
    }

    fn begin(&mut self, event: &Event, command: &CommandBegan) {
        self.apis.settle(self.state);
        self.apis.each().for_each(|api| api.began(command, self.state));
        let sender = |it: Origin| (it.node, it.slot, it.incarnation);
        *self.awaits_result = sender(command.origin) == sender(self.origin);
        self.result_events.clear();
        self.state.apply(event, command, *self.awaits_result);
    }

    fn complete(&mut self, command: &CommandBegan) {
        // An earlier command was lost. Both are sent again, and the response follows then.
        if self.result_events.iter().any(is_gap) {
            return;
        }
        let Some(entry) = self.pending.take_completed(command) else {
            let is_expired = |it: &Event| matches!(it, Event::CommandRefused(it) if it.reason == RejectReason::DeadlinePassed);
            if (command.kind, command.session) == (MassCancel::KIND, NO_REQUEST.session)
                && self.is_first_thread
                && self.result_events.iter().any(is_expired)
            {
                warn!(
                    "a cancel on disconnect expired before it was executed: that account's orders stay open"
                );
            }
            return;
        };
        let order_counts = release(&self.state.shared, &entry);
        let measured = entry.trace_start.map(|trace_start| {
            RequestTiming::new(
                trace_start,
                entry.account,
                placed(self.result_events),
                command.sequence.0,
            )
        });
        let executed = ExecutedCommand {
            events: self.result_events,
            command,
            position: self.position,
            order_counts: order_counts.as_ref(),
            measured,
        };
        entry.request.respond(executed, self.state);
        self.state.shared.console.publish(&self.state.accounts);
    }
}

/// Returns the orders that a command has placed for its sender. The makers of a synthetic book are left out.
pub fn placed_orders(events: &[Event]) -> impl Iterator<Item = OrderId> + '_ {
    let mut sender = None;
    events.iter().filter_map(Event::opened_order).filter_map(move |opened| {
        let account = opened.request.account;
        (*sender.get_or_insert(account) == account).then_some(opened.order)
    })
}

/// Returns the first order that a command has placed, and the number of orders. Their ids are consecutive.
pub(super) fn placed(events: &[Event]) -> (u64, u32) {
    let mut orders = placed_orders(events);
    match orders.next() {
        None => (OrderId::NONE.0, 0),
        Some(first) => (first.0, 1 + orders.count() as u32),
    }
}

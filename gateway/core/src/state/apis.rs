//! The APIs that are registered with the gateway core, and the order in which events reach them.

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use protocol::event::CommandBegan;
use protocol::synthetic::SourceTraded;
use protocol::{Event, Stamp};

use super::views::Views;
use crate::wire::outbox::Close;

/// The announcement of a stop, in the exchange's time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StopNotice {
    pub sent: Stamp,
    /// The latest time at which connections close.
    pub closes: Stamp,
}

impl StopNotice {
    /// The notice of a connection that closes at once.
    pub const fn immediate(now: Stamp) -> StopNotice {
        StopNotice { sent: now, closes: now }
    }
}

/// The subscribers of a client-facing API. It is notified of each event after its thread's state `S` has applied it:
/// the views, or the state of an order thread. The traits of [`publishers`](super::publishers) add further duties.
pub trait ClientApi<S = Views>: Send {
    /// Whether it needs no events at present.
    fn is_idle(&self) -> bool {
        false
    }

    /// Whether a client waits for what it publishes. If none does, the views are updated in larger batches.
    fn has_subscribers(&self) -> bool {
        !self.is_idle()
    }

    /// Called when the views have advanced without notifications: at registration, and while it is idle.
    fn start(&mut self, _state: &S) {}

    /// Called when a command begins, before the views have applied any of it.
    fn began(&mut self, _command: &CommandBegan, _state: &S) {}

    /// Called before a trade of a source that has its own time, which is the stamp of `command` here. It
    /// then arrives as an ordinary trade.
    fn trade_began(
        &mut self,
        _instrument: protocol::InstrumentId,
        _command: &CommandBegan,
        _state: &S,
    ) {
    }

    fn apply(&mut self, _event: &Event, _command: &CommandBegan, _state: &S) {}

    /// Called when a group of events that belong together is complete.
    fn settle(&mut self, _state: &S) {}

    /// Called after `settle` when all events of a command are in the views, including those that follow its
    /// result. It may be called again for the same command.
    fn ended(&mut self, _state: &S) {}

    /// Called after the events that were read together. On the view thread that is always the end of a command.
    fn batch_ended(&mut self, _state: &S) {}

    /// Called about once a second, with the system time.
    fn sweep(&mut self, _now: Stamp, _state: &S) {}

    /// Closes its user data streams. Other nodes may be trading without this one, so the streams would miss
    /// fills.
    fn end_user_streams(&mut self, _now: Stamp, _reason: Close) {}

    /// Closes its streams of this exchange's market data. The node is not current, so they would be silent or late.
    fn end_market_streams(&mut self, _now: Stamp, _reason: Close) {}

    /// Whether a request that it has read still waits for its response. A planned stop waits for these.
    fn has_pending_responses(&self) -> bool {
        false
    }

    /// Tells its clients to move to another node. They are served until `shut_down`.
    fn announce_stop(&mut self, _notice: StopNotice) {}

    /// Closes its connections, with a notice if they have had none.
    fn shut_down(&mut self, _now: Stamp) {}
}

/// The APIs of one thread. Each notification goes to all of them, in registration order.
pub struct Apis<S = Views>(Vec<Arc<Mutex<dyn ClientApi<S>>>>);

impl<S> Default for Apis<S> {
    fn default() -> Apis<S> {
        Apis(Vec::new())
    }
}

impl<S: 'static> Apis<S> {
    /// Adds an API, which receives the events that follow this state. Its connections reach it through the returned
    /// handle. They must not hold its lock while they apply events or lock a thread's state.
    pub fn register<A: ClientApi<S> + 'static>(&mut self, mut api: A, state: &S) -> Arc<Mutex<A>> {
        api.start(state);
        let api = Arc::new(Mutex::new(api));
        self.0.push(api.clone());
        api
    }

    /// Locks one API after the other.
    pub fn each(&self) -> impl Iterator<Item = MutexGuard<'_, dyn ClientApi<S> + 'static>> {
        self.0.iter().map(|api| api.lock())
    }

    /// Locks the APIs that need events, for one batch of them.
    pub fn lock(&self) -> ActiveApis<'_, S> {
        ActiveApis(self.each().filter(|api| !api.is_idle()).collect())
    }

    /// Brings the APIs that were left out of a batch up to this state.
    pub fn skip_idle(&self, state: &S) {
        self.each().filter(|api| api.is_idle()).for_each(|mut api| api.start(state));
    }
}

/// The APIs that receive a batch of events.
pub struct ActiveApis<'a, S = Views>(Vec<MutexGuard<'a, dyn ClientApi<S> + 'static>>);

impl<S: 'static> ActiveApis<'_, S> {
    #[inline]
    pub(super) fn each(&mut self) -> impl Iterator<Item = &mut (dyn ClientApi<S> + 'static)> {
        self.0.iter_mut().map(|api| &mut **api)
    }

    #[inline]
    pub(super) fn settle(&mut self, state: &S) {
        self.each().for_each(|api| api.settle(state));
    }

    pub(super) fn end_batch(&mut self, state: &S) {
        self.each().for_each(|api| api.batch_ended(state));
    }

    /// Notifies each API that the newest command has no more events.
    #[inline]
    pub fn end_command(&mut self, state: &S) {
        self.settle(state);
        self.each().for_each(|api| api.ended(state));
    }
}

/// Applies an event to the views, then publishes it to every API.
#[inline(always)]
pub fn publish_event(
    views: &mut Views,
    apis: &mut ActiveApis<'_>,
    event: &Event,
    command: &CommandBegan,
) {
    match event {
        Event::CommandBegan(began) => {
            apis.end_command(views);
            apis.each().for_each(|api| api.began(began, views));
            views.apply(event, command);
        }
        Event::SourceTraded(traded) => publish_source_trades(views, apis, traded, command),
        _ => {
            views.apply(event, command);
            apis.each().for_each(|api| api.apply(event, command, views));
            if matches!(event, Event::CommandAnswered(_)) {
                // The command's result is published as a unit.
                apis.settle(views);
            }
        }
    }
}

#[inline(never)]
fn publish_source_trades(
    views: &mut Views,
    apis: &mut ActiveApis<'_>,
    traded: &SourceTraded,
    command: &CommandBegan,
) {
    for (stamp, trade) in traded.each() {
        let command = &CommandBegan { stamp, ..*command };
        apis.each().for_each(|api| api.trade_began(trade.instrument, command, views));
        views.latest_trade = views.latest_trade.max(stamp);
        publish_event(views, apis, &trade.into(), command);
    }
}

//! The state of the Binance API, and its handling of the core's notifications.

use std::cell::Cell;
use std::collections::HashMap;
use std::sync::Arc;

use gateway_core::latency::{LatencyReport, LatencySelection};
use gateway_core::options::Options;
use gateway_core::state::{ClientApi, Host, Views};
use gateway_core::wire::outbox::Outbox;
use marketdata::FeedSource;
use protocol::command::ClientOrderId;
use protocol::event::CommandBegan;
use protocol::{Event, Stamp};
use tokio::sync::Semaphore;

use crate::binary::Sbe;
use crate::operators::Console;
use crate::shutdown;
use crate::streams::Streams;
use crate::users::Users;

/// The most order-by-order snapshots that are encoded at a time.
const SNAPSHOTS_MAX: usize = 64;

/// The state of the Binance API, guarded by the core's lock.
pub struct Binance {
    pub streams: Streams,
    pub(crate) users: Users,
    /// Open connections of the WebSocket API, by number, with their formats.
    pub(crate) sessions: HashMap<u64, (Arc<Outbox>, Option<Sbe>)>,
    pub(crate) console: Console,
    pub(crate) audit_trail_permit: AuditTrailPermit,
    /// One permit for each order-by-order snapshot that is being encoded.
    pub(crate) snapshot_permits: Arc<Semaphore>,
    ids: Cell<(u64, u64)>,
}

impl Binance {
    /// Errors: there is no randomness for the ids that it generates.
    pub fn new(options: &Options, host: &Host) -> Result<Binance, String> {
        let mut seed = [0u8; 8];
        host.secrets.random(&mut seed)?;
        Ok(Binance {
            streams: Streams::new(options),
            users: Users::default(),
            sessions: HashMap::new(),
            console: Console::default(),
            audit_trail_permit: AuditTrailPermit::default(),
            snapshot_permits: Arc::new(Semaphore::new(SNAPSHOTS_MAX)),
            ids: Cell::new((options.seed.unwrap_or(u64::from_le_bytes(seed)), 0)),
        })
    }

    /// Generates a client order id for an order that has none.
    pub fn generate_client_order_id(&self) -> ClientOrderId {
        let (seed, count) = self.ids.get();
        self.ids.set((seed, count.wrapping_add(1)));
        accounts::ids::id_from(seed, count)
    }
}

impl ClientApi for Binance {
    fn start(&mut self, views: &Views) {
        self.streams.begin(views.stamp, views.sequence);
    }

    fn began(&mut self, command: &CommandBegan, views: &Views) {
        self.streams.advance(command.stamp, command.sequence, &views.market, &views.venues);
        self.streams.start_orders(&views.order_books);
    }

    fn trade_began(
        &mut self,
        instrument: protocol::InstrumentId,
        command: &CommandBegan,
        views: &Views,
    ) {
        self.streams.advance_instrument(instrument, command.stamp, &views.market);
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        let (sequence, stamp) = (command.sequence, command.stamp);
        self.streams.apply(event, stamp, sequence, &views.market);
        self.streams.collect_orders(&views.order_books, stamp);
        self.users.apply(event, (sequence, stamp), &views.accounts, &views.market);
    }

    fn settle(&mut self, views: &Views) {
        self.streams.settle(views.stamp, views.sequence, &views.market);
        self.users.settle(views.stamp, &views.accounts, &views.market);
        self.console.publish(views);
    }

    fn ended(&mut self, views: &Views) {
        self.streams.send_orders(&views.order_books, &views.market);
    }

    fn source_changed(&mut self, source: &FeedSource) {
        self.streams.source_changed(source);
    }

    fn feeds_settled(&mut self, now: Stamp, views: &Views) {
        self.streams.advance_feeds(now, &views.market, &views.venues);
    }

    fn wake_subscribers(&mut self) {
        self.streams.wake_subscribers();
    }

    fn sweep(&mut self, now: Stamp, views: &Views) {
        self.users.end_listen_keys(now);
        self.streams.publish_mirrors(|| views.host.fidelity());
    }

    fn wants_latency(&self) -> LatencySelection {
        LatencySelection { all: self.streams.wants_latency(), accounts: self.users.want_latency() }
    }

    fn publish_latency(&mut self, latencies: &LatencyReport, now: (Stamp, u64)) {
        if let Some(stats) = &latencies.all {
            self.streams.publish_latency(stats, now);
        }
        for (account, stats) in &latencies.accounts {
            self.users.publish_latency(*account, stats, now);
        }
    }

    fn end_user_streams(&mut self, now: Stamp) {
        self.users.close_all(now);
    }

    fn shut_down(&mut self, now: Stamp) {
        self.streams.shut_down(now);
        for (outbox, sbe) in self.sessions.values() {
            shutdown::shut_down(outbox, sbe.is_some(), now);
        }
    }
}

/// A single permit to read the log for an order's audit trail.
#[derive(Debug)]
pub(crate) struct AuditTrailPermit(pub(crate) Arc<Semaphore>);

impl Default for AuditTrailPermit {
    fn default() -> AuditTrailPermit {
        AuditTrailPermit(Arc::new(Semaphore::new(1)))
    }
}

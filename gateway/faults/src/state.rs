//! The state of fault injection that all connections share.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use accounts::Accounts;
use gateway_core::Gateway;
use gateway_core::json::Json;
use parking_lot::{Mutex, MutexGuard};
use protocol::ApiKey;
use protocol::command::key_permission;
use tokio::sync::{Notify, Semaphore};
use tokio::time::Instant;
use tracing::warn;

use crate::hits::{HitDetails, HitFile, LogPosition};
use crate::lane::Lane;
use crate::latency::OrderLatency;
use crate::rule::types::{Api, Via};
use crate::rule_set::{ALL_ACTIONS, Kind, Plan, RuleSet, Subject};

/// The number of requests that rules may hold back at a time. Further ones get -1008.
const WAITING_MAX: usize = 10_000;

pub(crate) struct State {
    pub(crate) gateway: Arc<Gateway>,
    pub(crate) spot: Arc<binance_api::Api>,
    pub(crate) futures: Arc<binance_api::Api>,
    /// A delay before a request moves the clock of the recorded market.
    pub(crate) is_lockstep: bool,
    pub(crate) latency: Option<OrderLatency>,
    /// Whether a rule or the latency applies to clients that use no lane.
    pub(crate) covers_main_port: AtomicBool,
    /// Signaled at each hit, and when a rule is removed.
    pub(crate) changed: Notify,
    pub(crate) waiting: Arc<Semaphore>,
    rules: Mutex<RuleSet>,
    file: HitFile,
    has_lost_hits: AtomicBool,
}

/// The connection on which a request or an event travels.
#[derive(Debug, Clone)]
pub(crate) struct Client {
    pub(crate) lane: Option<Arc<Lane>>,
    pub(crate) connection: u64,
    pub(crate) via: Via,
    pub(crate) api: Api,
    /// It gets the responses of the WebSocket API in SBE.
    pub(crate) is_sbe: bool,
}

impl Client {
    pub(crate) fn lane_name(&self) -> Option<&str> {
        self.lane.as_ref().map(|it| it.name.as_str())
    }

    pub(crate) fn is_of_futures(&self) -> bool {
        self.api == Api::Futures
    }

    /// Adds an entry to the lane's record if it has one, and returns the entry's number.
    pub(crate) fn record(&self, kind: &str, fields: impl FnOnce(&mut Json)) -> Option<u64> {
        let record = self.lane.as_ref()?.record.as_ref()?;
        Some(record.add(self.connection, kind, |json| {
            if self.is_of_futures() {
                json.text_field("api", "futures");
            }
            fields(json);
        }))
    }

    /// Records that the client got a message that cannot be decoded, so that the record does not seem complete.
    pub(crate) fn record_unreadable(&self) {
        self.record("unreadable", |_| {});
    }

    pub(crate) fn subject<'a>(&'a self, kind: Kind<'a>, accounts: &'a [String]) -> Subject<'a> {
        Subject {
            kind,
            via: self.via,
            api: self.api,
            lane: self.lane_name(),
            accounts,
            symbols: &[],
            params: None,
            opened: None,
            allows: ALL_ACTIONS,
        }
    }
}

/// The owner of an API key.
#[derive(Debug, Clone, Default)]
pub(crate) struct Owner {
    pub(crate) account: Option<String>,
    /// The key is an operator's, which no rule hits.
    pub(crate) is_exempt: bool,
}

impl Owner {
    pub(crate) fn of(accounts: &Accounts, key: Option<ApiKey>) -> Owner {
        let Some(key) = key.and_then(|key| accounts.keys.get(&key)) else {
            return Owner::default();
        };
        let account = accounts.account(key.account).map(|it| it.name.to_string());
        Owner { account, is_exempt: key.may(key_permission::UNLIMITED) }
    }
}

impl State {
    pub(crate) fn new(
        (spot, futures): (Arc<binance_api::Api>, Arc<binance_api::Api>),
        seed: u64,
        is_lockstep: bool,
        latency: Option<OrderLatency>,
        file: HitFile,
    ) -> State {
        State {
            gateway: Arc::clone(&spot.gateway),
            spot,
            futures,
            is_lockstep,
            covers_main_port: AtomicBool::new(latency.is_some()),
            latency,
            changed: Notify::new(),
            waiting: Arc::new(Semaphore::new(WAITING_MAX)),
            rules: Mutex::new(RuleSet::new(seed)),
            file,
            has_lost_hits: AtomicBool::new(false),
        }
    }

    pub(crate) fn rules(&self) -> MutexGuard<'_, RuleSet> {
        self.rules.lock()
    }

    pub(crate) fn decide(&self, subject: &Subject<'_>) -> Plan {
        self.rules().decide(subject, None, Instant::now())
    }

    /// The core must not be locked.
    pub(crate) fn position(&self) -> LogPosition {
        LogPosition::of(&self.gateway.orders(0).state)
    }

    /// Adds the plan's hits to their rules and to the file.
    pub(crate) fn log(&self, plan: &Plan, details: &HitDetails<'_>) {
        let mut rules = self.rules();
        for hit in &plan.hits {
            // The rule may have been removed while the request ran.
            let entry = rules.entries.iter_mut().find(|it| it.id == hit.id);
            let number = entry.as_ref().map_or(0, |entry| entry.hits.newest()) + 1;
            let line = details.to_json(hit, number);
            if let Some(entry) = entry {
                entry.hits.push(line.clone());
            }
            self.log_to_file(line);
        }
        self.changed.notify_waiters();
    }

    pub(crate) fn log_to_file(&self, line: String) {
        if !self.file.append(line) && !self.has_lost_hits.swap(true, Ordering::Relaxed) {
            warn!(
                "the disk is too slow for the hits of fault rules: `explain` will not show all of them"
            );
        }
    }
}

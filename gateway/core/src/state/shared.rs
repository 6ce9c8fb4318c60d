//! The state that all threads of a gateway share. Each of its locks is held only for a moment.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, MutexGuard};
use protocol::command::ClientOrderId;
use protocol::{Command, InstrumentId, Sequence, Stamp};
use status::SiteRole;
use tokio::sync::Semaphore;

use super::console::Console;
use super::host::Host;
use super::limits::Limits;
use super::link::HistoryLink;
use super::long_queries::LongQueries;
use super::request_ids::RequestIds;
use crate::error::ApiError;
use crate::latency::Latency;
use crate::options::{Options, Time};
use crate::request_log::RequestLog;
use crate::secret_filter::SECRETS;

/// Returns the commands that bring an instrument's generated prices up to date. It reads the time only if there are such
/// prices.
type MissedPrices = Box<dyn Fn(InstrumentId, &dyn Fn() -> Stamp) -> Vec<Command> + Send + Sync>;

pub struct SharedState {
    pub options: Options,
    pub host: Arc<Host>,
    /// `None` if there is no history beyond the views.
    pub history: Option<Box<dyn HistoryLink>>,
    pub latency: Arc<Latency>,
    pub console: Console,
    /// `None` unless `server.request_log` is on.
    pub request_log: Option<Arc<RequestLog>>,
    /// A single permit to read the log for an order's audit trail.
    pub audit_trail_permit: Arc<Semaphore>,
    pub long_queries: LongQueries,
    /// Set if this gateway plays generated markets. A symbol that nobody uses is played only once a minute.
    pub missed_prices: OnceLock<MissedPrices>,
    /// What the start still waits for, while the gateway serves already.
    pub start_condition: Mutex<Option<Box<dyn Fn() -> bool + Send>>>,
    /// The change of API keys that this gateway has last acknowledged to the engine.
    pub(super) keys_acknowledged: Mutex<Sequence>,
    pub(super) request_ids: Mutex<RequestIds>,
    limits: Mutex<Limits>,
    clock: fn() -> Stamp,
    is_stopping: AtomicBool,
    requests_since_notice: AtomicU64,
    is_draining: AtomicBool,
    id_seed: u64,
    generated_ids: AtomicU64,
}

impl SharedState {
    /// `clock` returns the system time.
    ///
    /// Errors: there is no randomness for the ids that it generates.
    pub fn new(
        options: Options,
        host: Arc<Host>,
        limits: Limits,
        clock: fn() -> Stamp,
    ) -> Result<SharedState, String> {
        let mut seed = [0u8; 8];
        host.secrets.random(&mut seed)?;
        if let Some(token) = &options.admin_token {
            SECRETS.add(token.as_bytes());
        }
        let (node, since) =
            (Arc::clone(&host), host.stage_timer.as_ref().map(|it| it.times_since()));
        let stage_times = Box::new(move |sequence| {
            node.stage_timer
                .as_ref()
                .map(|it| it.stage_times(Sequence(sequence)))
                .unwrap_or_default()
        });
        Ok(SharedState {
            history: None,
            missed_prices: OnceLock::new(),
            start_condition: Mutex::new(None),
            latency: Arc::new(Latency::new(since, stage_times, options.traced_orders)),
            console: Console::default(),
            request_log: RequestLog::new(&options),
            audit_trail_permit: Arc::new(Semaphore::new(1)),
            long_queries: LongQueries::new(options.sizes().long_queries_max),
            keys_acknowledged: Mutex::default(),
            request_ids: Mutex::default(),
            limits: Mutex::new(limits),
            clock,
            is_stopping: AtomicBool::new(false),
            requests_since_notice: AtomicU64::new(0),
            is_draining: AtomicBool::new(false),
            id_seed: options.seed.unwrap_or(u64::from_le_bytes(seed)),
            generated_ids: AtomicU64::new(0),
            options,
            host,
        })
    }

    #[inline]
    pub fn limits(&self) -> MutexGuard<'_, Limits> {
        self.limits.lock()
    }

    #[inline]
    /// Whether there is history beyond the views.
    pub fn has_history(&self) -> bool {
        self.history.as_ref().is_some_and(|it| it.exists())
    }

    pub fn system_time(&self) -> Stamp {
        (self.clock)()
    }

    /// Returns the exchange's time, for a thread that has read the log up to this time.
    #[inline]
    pub fn time_at(&self, stored: Stamp) -> Stamp {
        match self.options.time {
            Time::Machine => self.system_time(),
            Time::Recorded { .. } => stored,
        }
    }

    /// Whether a stop is announced or has begun. No new session is accepted then.
    #[inline]
    pub fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Acquire)
    }

    pub(crate) fn begin_stopping(&self) {
        self.is_stopping.store(true, Ordering::Release);
    }

    /// Counts an HTTP request of a client that has not moved yet.
    pub fn count_request_since_notice(&self) {
        self.requests_since_notice.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn requests_since_notice(&self) -> u64 {
        self.requests_since_notice.load(Ordering::Relaxed)
    }

    /// Whether the exchange is about to stop, and accepts no new commands.
    #[inline]
    pub fn is_draining(&self) -> bool {
        self.is_draining.load(Ordering::Acquire)
    }

    /// From now on requests get -1016.
    pub fn begin_draining(&self) {
        self.begin_stopping();
        self.is_draining.store(true, Ordering::Release);
    }

    /// Fails unless this site takes orders.
    pub fn check_is_primary(&self) -> Result<(), ApiError> {
        match self.host.node.site_role() {
            SiteRole::Primary => Ok(()),
            SiteRole::Standby => Err(ApiError::standby()),
            SiteRole::Fenced => Err(ApiError::fenced()),
        }
    }

    /// Generates a client order id for an order that has none.
    pub fn generate_client_order_id(&self) -> ClientOrderId {
        accounts::ids::id_from(self.id_seed, self.generated_ids.fetch_add(1, Ordering::Relaxed))
    }
}

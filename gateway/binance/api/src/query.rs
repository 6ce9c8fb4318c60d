//! Queries: an order thread checks the request, and the view thread responds.
//!
//! The views answer at the position that the order thread had reached, and the response takes that place among the
//! connection's messages. So a client cannot tell that two threads serve it. A query that has to wait gives up its
//! place, and later begins again at a new position.

mod cached_rows;
mod generated_prices;
mod long;
mod state;

use std::fmt::Write;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::options::{Time, WaitStrategy};
use gateway_core::state::history_storage::read_checked;
use gateway_core::state::limits::RateLimitUsage;
use gateway_core::state::lists::Sliced;
use gateway_core::state::long_queries::{QueryPermit, Requester, UnfinishedQuery};
use gateway_core::state::response_cache::ResponseKey;
use gateway_core::state::{
    Failure, OrderCore, OrderState, SharedState, Staleness, ViewCore, Views,
};
use methods::{Kind, Method};
use protocol::command::key_permission;
use protocol::{ApiKey, SECOND_NS, Stamp};
use tokio::runtime::Handle;

use gateway_core::state::limits::LimitScope;

use self::cached_rows::CachedRows;
use self::state::State;
use crate::api::Api;
use crate::console;
use crate::credentials::{Credentials, session_key};
use crate::endpoint::{Call, Caller, Endpoint, Handler};
use crate::history_query::HistoryResponse;
use crate::params::Params;
use crate::reply::{ApiResponse, Reply};
use binance_streams::{ListenKeyAction, ListenKeyRequest};

/// For this long after an order, its thread runs no query for market data inline.
const TRADING_FOR: Duration = Duration::from_secs(1);

/// The lag is measured a few times a second, so a node that keeps up shows at most this.
const USUAL_LAG_MAX: Duration = Duration::from_millis(500);

/// A checked request, on its way to the view thread.
struct Query {
    endpoint: &'static Endpoint,
    params: Params<'static>,
    unit: TimeUnit,
    now: Stamp,
    caller: Option<Caller>,
    is_socket: bool,
    scope: LimitScope,
    /// The copy of the views that a `lag` fault rule has selected.
    stale: Option<u64>,
    /// When it began to wait for a mirror's candles, the order-by-order books or the history database.
    waits_since: Option<Instant>,
    /// What it has read from the history database for an earlier moment.
    cached_rows: Option<Box<CachedRows>>,
    /// Whether such rows were not enough for a later moment.
    has_missed_cache: bool,
    has_awaited_prices: bool,
    /// Set if its response may be cached.
    response_key: Option<ResponseKey>,
    order_thread: OrderThread,
    requester: Requester,
    /// Set while it runs as a long query.
    permit: Option<QueryPermit>,
    reply: Reply,
    used: RateLimitUsage,
    _unfinished: UnfinishedQuery,
}

/// The thread of a query's connection.
struct OrderThread {
    /// The gateway owns the queries that wait.
    gateway: Weak<Gateway>,
    index: usize,
    runtime: Handle,
}

/// Passes a query to the view thread, or runs it inline. `reply` is called only if this succeeds.
pub(crate) fn submit(
    core: &mut OrderCore,
    api: &Api,
    endpoint: &'static Endpoint,
    call: &Call<'_>,
    requester: Requester,
    used: RateLimitUsage,
    reply: impl FnOnce() -> Reply,
) -> Result<(), ApiError> {
    let unfinished = prepare(core)?;
    let (Call { unit, now, caller, is_socket, .. }, host) = (*call, &call.shared.host);
    let (params, stale) = (call.params.to_owned(), core.request_faults.stale);
    // Account data must include what other nodes have acknowledged. Market data may be slightly stale.
    let is_account_data = caller.is_some()
        && stale.is_none()
        && matches!(endpoint.handler, Handler::Query(_) | Handler::History(_));
    if is_account_data && host.node.is_leaderless() {
        return Err(ApiError::busy());
    }
    if (is_account_data || shows_markets(endpoint.method))
        && let Some(staleness) = host.staleness()
    {
        // A standby marks its HTTP responses with its lag.
        let is_marked = staleness == Staleness::StandbyBehind && !is_account_data && !is_socket;
        if !is_marked {
            return Err(staleness.error());
        }
    }
    let mut query = Query {
        endpoint,
        params,
        unit,
        now,
        caller,
        is_socket,
        scope: api.table.scope,
        stale,
        waits_since: None,
        cached_rows: None,
        has_missed_cache: false,
        has_awaited_prices: false,
        response_key: None,
        order_thread: OrderThread {
            gateway: Arc::downgrade(&api.gateway),
            index: core.index,
            runtime: Handle::current(),
        },
        requester,
        permit: None,
        reply: reply(),
        used,
        _unfinished: unfinished,
    };
    if let Some(cluster) = host.cluster.as_ref().filter(|_| is_account_data) {
        let enqueue = move |core: Result<&mut OrderCore, Failure>| match core {
            Ok(core) => query.enqueue_if_permitted(core),
            Err(failure) => query.finish(Err(failure.into())),
        };
        core.read_later(cluster.request_read_index(), Box::new(enqueue));
        return Ok(());
    }
    if let Some(socket) = query.reply.on_socket() {
        socket.pause_reading(true);
    }
    match query.may_run_inline(core, api).then(|| api.gateway.idle_views(core)).flatten() {
        Some(mut views) => {
            query.enter(State::Running);
            query.respond(&mut views);
        }
        None => query.enqueue(core),
    }
    Ok(())
}

/// Whether its response changes with the trading of this exchange.
fn shows_markets(method: Method) -> bool {
    let shows_rules = matches!(
        method,
        Method::ExchangeInfo
            | Method::ExecutionRules
            | Method::ReferencePriceCalculation
            | Method::DelistSchedule
            | Method::FundingInfo
    );
    let shows_other_venues = matches!(
        method,
        Method::FeedStatus
            | Method::FeedImbalance
            | Method::FeedBook
            | Method::FeedHistory
            | Method::FeedMirror
    );
    matches!(method.kind(), Kind::PriceQuery | Kind::PublicQuery)
        && !shows_rules
        && !shows_other_venues
}

/// Applies all events that were published before the request arrived, so that the response includes them.
fn prepare(core: &mut OrderCore) -> Result<UnfinishedQuery, ApiError> {
    if core.state.shared.is_draining() || core.catch_up().is_err() {
        return Err(ApiError::shutting_down());
    }
    core.state.shared.long_queries.begin()
}

impl Query {
    fn may_run_inline(&self, core: &OrderCore, api: &Api) -> bool {
        // In a recorded market no order is in a hurry.
        let is_trading = || {
            api.gateway.options.time == Time::Machine
                && core.last_sent.is_some_and(|sent| sent.elapsed() < TRADING_FOR)
        };
        // A thread that polls does so for the sake of orders, which would wait for the query.
        api.gateway.options.waiting == WaitStrategy::Park
            && !matches!(self.endpoint.handler, Handler::Snapshot(_))
            && (self.caller.is_some() || !is_trading())
            && !api.gateway.scheduler.is_under_load()
    }

    /// Its key may have been deleted while it waited, or by another node before it arrived.
    fn enqueue_if_permitted(self, core: &OrderCore) {
        match self.caller.map(|caller| session_key(&core.state, caller)) {
            Some(Err(error)) => self.finish(Err(error)),
            _ => self.enqueue(core),
        }
    }

    fn enqueue(mut self, core: &OrderCore) {
        self.enter(State::Running);
        core.query(Box::new(|core| match self.endpoint.handler {
            Handler::Snapshot(_) => self.respond_with_order_books(core),
            _ => self.respond(core),
        }));
    }

    fn finish(self, result: Result<String, ApiError>) {
        self.reply.send_with_permit(ApiResponse { result, used: self.used }, self.permit);
    }

    /// Candles and tickers reach up to the time of the query. A node that lags does not know that nothing has traded
    /// until then.
    fn limit_to_known_time(&mut self, core: &ViewCore) {
        if shows_markets(self.endpoint.method)
            && let Some(lag) = core.shared.host.lag().filter(|lag| lag.time > USUAL_LAG_MAX)
        {
            let lag_ns = u64::try_from(lag.time.as_nanos()).unwrap_or(u64::MAX);
            self.now = core.views.stamp.max(Stamp(self.now.0.saturating_sub(lag_ns))).min(self.now);
        }
    }

    fn respond(mut self, core: &mut ViewCore) {
        self.limit_to_known_time(core);
        while self.caller.is_none() && core.pump_feed() {}
        if self.note_read_prices(core) && !self.has_awaited_prices {
            return self.wait_for_prices(core);
        }
        self.response_key = self.response_key(core);
        if let Some(body) = self.response_key.as_ref().and_then(|key| core.responses.get(key)) {
            return self.finish(Ok(body.to_owned()));
        }
        let outcome = self.run_on_stale_views(core).or_else(|| self.run_with_index_slice(core));
        let Some(outcome) = outcome else { return self.continue_indexing() };
        match outcome {
            Ok(HistoryResponse::Complete(body)) => self.finish_and_cache(core, Ok(body)),
            Ok(HistoryResponse::List(list)) => self.write_list(core, list),
            Ok(HistoryResponse::Candles(work)) => self.run_in_slices(core, work, 0),
            Ok(HistoryResponse::Blocking(build)) => self.build_on_other_thread(build),
            Ok(HistoryResponse::Older(older)) => self.read_history(core, older),
            Ok(HistoryResponse::AwaitsCandles) => self.wait_for_candles(core),
            Err(error) => self.reject(core, error),
        }
    }

    fn reject(self, core: &ViewCore, error: ApiError) {
        let Query { endpoint, ref params, now, caller, .. } = self;
        if let Some(caller) = caller.filter(|_| !matches!(endpoint.handler, Handler::Query(_))) {
            let rejection =
                console::rejection(now, caller.account, endpoint.name(), params, &error);
            core.shared.console.rejections.lock().record(rejection);
            core.shared.console.publish(&core.views.accounts);
        }
        self.finish(Err(error));
    }

    /// `None` unless the same request gets the same response until an event comes or its time passes.
    fn response_key(&self, core: &ViewCore) -> Option<ResponseKey> {
        let Query { endpoint, unit, now, is_socket, scope, .. } = *self;
        let time = match endpoint.handler {
            _ if self.caller.is_some() || self.stale.is_some() => return None,
            Handler::Rows(_) => unit.of(now),
            // Candles and trades show the time only by their periods.
            Handler::History(_) => now.0 / SECOND_NS,
            _ => return None,
        };
        let mut request = format!("{scope:?} {:?} {unit:?} {is_socket}", endpoint.method);
        for (name, _) in self.params.pairs() {
            let _ = write!(request, " {name:?} {:?}", self.params.get(name));
        }
        Some(ResponseKey { request, position: core.position(), time })
    }

    fn finish_and_cache(mut self, core: &mut ViewCore, result: Result<String, ApiError>) {
        if let (Some(key), Ok(body)) = (self.response_key.take(), &result) {
            core.responses.insert(key, body, core.shared.options.sizes().cached_bytes_max);
        }
        self.finish(result);
    }

    /// Returns `None` if an index that it needs is not complete yet.
    fn run_with_index_slice(&self, core: &ViewCore) -> Option<Result<HistoryResponse, ApiError>> {
        let run = || accounts::with_index_slice(|| self.run_handler(&core.shared, &core.views));
        // Damage ends the query at once, because no number of slices can index damaged rows.
        read_checked(run).unwrap_or_else(|damage| Some(Err(damage)))
    }

    fn run(&self, shared: &SharedState, views: &Views) -> Result<HistoryResponse, ApiError> {
        read_checked(|| self.run_handler(shared, views))?
    }

    fn run_handler(
        &self,
        shared: &SharedState,
        views: &Views,
    ) -> Result<HistoryResponse, ApiError> {
        let Query { ref params, unit, now, caller, is_socket, .. } = *self;
        let call = &Call { shared, params, unit, now, deadline: Stamp::NEVER, caller, is_socket };
        Ok(match self.endpoint.handler {
            Handler::Query(query) => HistoryResponse::Complete(query(views, call)?),
            Handler::History(query) => query(views, call)?,
            Handler::Rows(query) => HistoryResponse::List(query(views, call)?),
            Handler::Blocking(query) | Handler::Snapshot(query) => {
                HistoryResponse::Blocking(query(views, call)?)
            }
            Handler::Immediate(_) | Handler::Command(_) | Handler::ListenKey(_) => {
                return Err(ApiError::not_supported());
            }
        })
    }

    /// Returns `None` without a `lag` fault, or if the response needs the history database.
    fn run_on_stale_views(&self, core: &mut ViewCore) -> Option<Result<HistoryResponse, ApiError>> {
        let (copy, mut stale) = (self.stale?, core.stale_views.lock());
        stale.advance(self.now);
        stale.swap(copy, &mut core.views);
        let outcome = match self.run(&core.shared, &core.views) {
            Ok(HistoryResponse::Older(_)) => None,
            Ok(HistoryResponse::List(list)) => {
                let work = read_checked(|| (list.copy)(&core.views));
                Some(work.and_then(|work| complete_at_once(work, &core.views)))
            }
            Ok(HistoryResponse::Candles(work)) => Some(complete_at_once(work, &core.views)),
            outcome => Some(outcome),
        };
        stale.swap(copy, &mut core.views);
        outcome
    }
}

fn complete_at_once(mut work: Sliced, views: &Views) -> Result<HistoryResponse, ApiError> {
    read_checked(|| work(views, Duration::MAX))?
        .map(HistoryResponse::Complete)
        .ok_or_else(ApiError::busy)
}

/// Passes a request about a listen key to the view thread, which publishes to the key's subscribers. `reply` is
/// called only if this succeeds.
pub(crate) fn submit_listen_key(
    core: &mut OrderCore,
    api: &Api,
    (action, credentials, params): (ListenKeyAction, &Credentials<'_>, &Params<'_>),
    used: RateLimitUsage,
    reply: impl FnOnce() -> Reply,
) -> Result<(), ApiError> {
    let unfinished = prepare(core)?;
    let request = listen_key_request(&core.state, action, credentials, params)?;
    let streams = Arc::clone(&api.streams.users);
    let mut reply = reply();
    if let Some(socket) = reply.on_socket() {
        socket.pause_reading(true);
        socket.reserve_place();
    }
    core.query(Box::new(move |core| {
        let result = streams.lock().handle_listen_key(core, &request);
        reply.send(ApiResponse { result, used });
        drop(unfinished);
    }));
    Ok(())
}

/// An API key is enough: nothing is signed.
fn listen_key_request(
    state: &OrderState,
    action: ListenKeyAction,
    credentials: &Credentials<'_>,
    params: &Params<'_>,
) -> Result<ListenKeyRequest, ApiError> {
    let api_key =
        credentials.key.map_or(credentials.session.map(|it| it.key), |it| ApiKey::new(it).ok());
    let api_key = api_key.ok_or_else(ApiError::key_format)?;
    // The key of a web UI's session has no secret name, so only that session may use it.
    let key = match credentials.session.filter(|it| it.key == api_key) {
        Some(session) => Some(session_key(state, session)?),
        None => {
            state.accounts.keys.get(&api_key).filter(|key| !key.may(key_permission::SIGNED_ONLY))
        }
    };
    let key = key.filter(|it| it.may(key_permission::USER_DATA)).ok_or_else(ApiError::key)?;
    let (is_operator, listen_key) =
        (key.may(key_permission::UNLIMITED), params.get("listenKey").map(str::to_owned));
    Ok(ListenKeyRequest { action, account: key.account, api_key, is_operator, listen_key })
}

/// Returns what a method does with a listen key, if it is about one.
pub(crate) fn listen_key_action(method: Method) -> Option<ListenKeyAction> {
    match method {
        Method::StartListenKey => Some(ListenKeyAction::Start),
        Method::KeepListenKey => Some(ListenKeyAction::Keep),
        Method::CloseListenKey => Some(ListenKeyAction::Close),
        _ => None,
    }
}

//! Queries: an order thread checks the request, and the view thread responds.
//!
//! The views answer at the position that the order thread had reached, and the response takes that place among the
//! connection's messages. So a client cannot tell that two threads serve it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::options::{Time, WaitStrategy};
use gateway_core::state::history_storage::read_checked;
use gateway_core::state::limits::RateLimitUsage;
use gateway_core::state::{OrderCore, OrderState, SharedState, Staleness, ViewCore, Views};
use gateway_core::wire::fairness::TIME_SLICE;
use methods::{Kind, Method};
use protocol::command::key_permission;
use protocol::{ApiKey, Stamp};

use gateway_core::state::limits::LimitScope;

use crate::api::Api;
use crate::console;
use crate::credentials::{Credentials, session_key};
use crate::endpoint::{Blocking, Call, Caller, Endpoint, Handler};
use crate::history_query::{HistoryResponse, Older, Sliced};
use crate::params::Params;
use crate::reply::{ApiResponse, Reply};
use binance_streams::{ListenKeyAction, ListenKeyRequest};

/// The most queries that wait for the view thread. Further ones get -1008.
const QUERIES_MAX: usize = 65_536;

/// How long a query waits for a mirror's candles, and how many may wait. Common clients give up after ten seconds.
const CANDLES_TIMEOUT: Duration = Duration::from_secs(8);
const CANDLE_QUERIES_MAX: usize = 1_024;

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
    /// When it began to wait for a mirror's candles.
    waits_since: Option<Instant>,
    reply: Reply,
    used: RateLimitUsage,
}

/// What a handler has made of a query.
enum Outcome {
    Complete(String),
    Older(Older),
    AwaitsCandles,
    Sliced(Sliced),
    Blocking(Blocking),
}

/// Passes a query to the view thread, or runs it inline. `reply` is called only if this succeeds.
pub(crate) fn submit(
    core: &mut OrderCore,
    api: &Api,
    endpoint: &'static Endpoint,
    call: &Call<'_>,
    used: RateLimitUsage,
    reply: impl FnOnce() -> Reply,
) -> Result<(), ApiError> {
    prepare(core)?;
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
        reply: reply(),
        used,
    };
    let Some((cluster, caller)) = host.cluster.as_ref().zip(caller).filter(|_| is_account_data)
    else {
        query.reply.on_socket().into_iter().for_each(|it| it.pause_reading(true));
        match query.may_run_inline(core, api).then(|| api.gateway.idle_views(core)).flatten() {
            Some(mut views) => query.respond(&mut views),
            None => query.enqueue(core),
        }
        return Ok(());
    };
    core.read_later(
        cluster.request_read_index(),
        Box::new(move |core| {
            // Another node may have deleted the key before this request arrived.
            match core
                .map_err(ApiError::from)
                .and_then(|it| session_key(&it.state, caller).map(|_| &*it))
            {
                Ok(core) => query.enqueue(core),
                Err(error) => query.reply.send(ApiResponse { result: Err(error), used }),
            }
        }),
    );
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
fn prepare(core: &mut OrderCore) -> Result<(), ApiError> {
    if core.state.shared.is_draining() || core.catch_up().is_err() {
        return Err(ApiError::shutting_down());
    }
    let has_room = core.state.view_queue.job_count() < QUERIES_MAX;
    has_room.then_some(()).ok_or_else(ApiError::busy)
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

    fn enqueue(mut self, core: &OrderCore) {
        self.reply.on_socket().into_iter().for_each(|it| it.reserve_place());
        core.query(Box::new(|core| match self.endpoint.handler {
            Handler::Snapshot(_) => {
                if core.views.order_books.is_none() {
                    let_others_pass(&mut self.reply);
                }
                core.with_order_books(Box::new(|core| self.respond(core)));
            }
            _ => self.respond(core),
        }));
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
        self.note_read_prices(core);
        let outcome =
            self.run_on_stale_views(core).unwrap_or_else(|| self.run(&core.shared, &core.views));
        if matches!(outcome, Ok(Outcome::AwaitsCandles)) && self.may_wait(core) {
            return self.wait_for_candles(core);
        }
        let Query { endpoint, params, now, caller, mut reply, used, .. } = self;
        match (outcome, &core.shared.history) {
            (Ok(Outcome::Complete(body)), _) => reply.send(ApiResponse { result: Ok(body), used }),
            (Ok(Outcome::Sliced(work)), _) => run_slice(core, work, reply, used, caller.is_some()),
            (Ok(Outcome::Blocking(build)), _) => {
                let_others_pass(&mut reply);
                tokio::task::spawn_blocking(move || {
                    reply.send(ApiResponse { result: read_checked(build).flatten(), used })
                });
            }
            (Ok(Outcome::Older(older)), Some(history)) => {
                let_others_pass(&mut reply);
                history.read(Box::new(move |store| {
                    reply.send(ApiResponse {
                        result: store.map_err(ApiError::from).and_then(older),
                        used,
                    });
                }));
            }
            (Ok(Outcome::Older(_)), None) => {
                reply.send(ApiResponse { result: Err(ApiError::busy()), used })
            }
            (Ok(Outcome::AwaitsCandles), _) => {
                reply.send(ApiResponse { result: Err(ApiError::missing_candles()), used })
            }
            (Err(error), _) => {
                if let Some(caller) =
                    caller.filter(|_| !matches!(endpoint.handler, Handler::Query(_)))
                {
                    let rejection =
                        console::rejection(now, caller.account, endpoint.name(), &params, &error);
                    core.shared.console.rejections.lock().record(rejection);
                    core.shared.console.publish(&core.views.accounts);
                }
                reply.send(ApiResponse { result: Err(error), used });
            }
        }
    }

    fn note_read_prices(&self, core: &mut ViewCore) {
        if core.views.controls.mirrors.is_empty() {
            return;
        }
        if matches!(self.endpoint.method, Method::FeedImbalance | Method::FeedBook) {
            // These routes serve both markets, and accept lower case.
            let symbol = self.params.get("symbol").unwrap_or_default().to_uppercase();
            let contract = core.views.market.contract_by_symbol(&symbol).map(|(found, _)| found);
            for instrument in core.views.market.by_symbol(&symbol).into_iter().chain(contract) {
                core.price_readers.note(instrument.id);
            }
        }
        if self.endpoint.method.kind() != Kind::PriceQuery {
            return;
        }
        let named =
            ["symbol", "symbols", "pair"].into_iter().find_map(|name| self.params.get(name));
        let Some(symbols) = named else { return core.price_readers.note_all() };
        for symbol in symbols.split(['[', '"', ',', ']']) {
            let instrument = self.instrument(&core.views, symbol);
            instrument.into_iter().for_each(|instrument| core.price_readers.note(instrument.id));
        }
    }

    fn instrument<'v>(&self, views: &'v Views, symbol: &str) -> Option<&'v marketdata::Instrument> {
        match self.scope {
            LimitScope::Spot => views.market.by_symbol(symbol),
            LimitScope::Futures => views.market.contract_by_symbol(symbol).map(|(found, _)| found),
        }
    }

    fn may_wait(&self, core: &ViewCore) -> bool {
        self.waits_since.is_none_or(|since| since.elapsed() < CANDLES_TIMEOUT)
            && core.awaiting_candles.len() < CANDLE_QUERIES_MAX
            && !core.shared.is_draining()
    }

    fn wait_for_candles(mut self, core: &mut ViewCore) {
        self.waits_since.get_or_insert_with(Instant::now);
        let_others_pass(&mut self.reply);
        core.awaiting_candles.push(Box::new(move |core| {
            self.now = core.now();
            self.respond(core);
        }));
    }

    fn run(&self, shared: &SharedState, views: &Views) -> Result<Outcome, ApiError> {
        read_checked(|| self.run_handler(shared, views))?
    }

    fn run_handler(&self, shared: &SharedState, views: &Views) -> Result<Outcome, ApiError> {
        let Query { ref params, unit, now, caller, is_socket, .. } = *self;
        let call = &Call { shared, params, unit, now, deadline: Stamp::NEVER, caller, is_socket };
        Ok(match self.endpoint.handler {
            Handler::Query(query) => Outcome::Complete(query(views, call)?),
            Handler::History(query) => match query(views, call)? {
                HistoryResponse::Complete(body) => Outcome::Complete(body),
                HistoryResponse::Sliced(work) => Outcome::Sliced(work),
                HistoryResponse::Older(older) => Outcome::Older(older),
                HistoryResponse::AwaitsCandles => Outcome::AwaitsCandles,
            },
            Handler::Rows(query) => {
                let mut rows = query(views, call)?;
                Outcome::Sliced(Box::new(move |views, time| rows.write(&views.market, time)))
            }
            Handler::Blocking(query) | Handler::Snapshot(query) => {
                Outcome::Blocking(query(views, call)?)
            }
            Handler::Immediate(_) | Handler::Command(_) | Handler::ListenKey(_) => {
                return Err(ApiError::new(-1020, "This operation is not supported."));
            }
        })
    }

    /// Returns `None` without a `lag` fault, or if the response needs the history database.
    fn run_on_stale_views(&self, core: &mut ViewCore) -> Option<Result<Outcome, ApiError>> {
        let (copy, mut stale) = (self.stale?, core.stale_views.lock());
        stale.advance(self.now);
        stale.swap(copy, &mut core.views);
        let outcome = match self.run(&core.shared, &core.views) {
            Ok(Outcome::Older(_)) => None,
            Ok(Outcome::Sliced(mut work)) => {
                work(&core.views, Duration::MAX).map(|body| Ok(Outcome::Complete(body)))
            }
            outcome => Some(outcome),
        };
        stale.swap(copy, &mut core.views);
        outcome
    }
}

/// The response takes long, so the connection goes on without it.
fn let_others_pass(reply: &mut Reply) {
    if let Some(socket) = reply.on_socket() {
        socket.release_place();
        socket.pause_reading(false);
    }
}

/// Works for one time slice, and continues after the events and queries that have come meanwhile. Account data
/// keeps its place in the send queue, so that no later execution report overtakes it.
fn run_slice(
    core: &mut ViewCore,
    mut work: Sliced,
    mut reply: Reply,
    used: RateLimitUsage,
    keeps_place: bool,
) {
    if let Some(result) = read_checked(|| work(&core.views, TIME_SLICE)).transpose() {
        return reply.send(ApiResponse { result, used });
    }
    if reply.is_abandoned() {
        return;
    }
    if !keeps_place && let Some(socket) = reply.on_socket() {
        socket.release_place();
    }
    core.continue_later(Box::new(move |core| run_slice(core, work, reply, used, keeps_place)));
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
    prepare(core)?;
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
    let api_key = api_key.ok_or_else(|| ApiError::new(-2014, "API-key format invalid."))?;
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

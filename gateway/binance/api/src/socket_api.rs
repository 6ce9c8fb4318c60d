//! The WebSocket API: it receives requests in text frames, and sends responses and user data events.
//!
//! There is one task per connection. It reads all available requests, runs them under one lock, and writes
//! all queued output with one flush.

use std::cell::Cell;
use std::net::IpAddr;
use std::sync::Arc;

use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::gateway::{ConnectionPermit, is_slice_over};
use gateway_core::json::{Json, TimeUnit};
use gateway_core::options::Time;
use gateway_core::request_log::{LoggedRequest, Received, Unparsed, Via};
use gateway_core::state::OrderCore;
use gateway_core::state::disconnect::DisconnectProtection;
use gateway_core::state::limits::{LimitScope, PeerId, RateLimitUsage};
use gateway_core::state::stale::RequestFaults;
use gateway_core::wire::fairness::{Fairness, Fault};
use gateway_core::wire::intercept::Interceptor;
use gateway_core::wire::outbox::{Close, Outbox, PendingResponse, ReadPause};
use gateway_core::wire::socket::{
    EndReason, Liveness, ReadProgress, close_handshake, run_connection,
};
use gateway_core::wire::websocket::ClientSocket;
use methods::Method;
use parking_lot::{Mutex, MutexGuard};
use protocol::command::key_permission;
use protocol::{AccountId, ApiKey, Stamp};
use tokio::time::Instant;
use websocket::{Codec, InvalidFrame, Message};

use crate::api::Api;
use crate::binary::Sbe;
use crate::credentials::{Credentials, session_key};
use crate::endpoint::{Caller, Endpoint};
use crate::params::Params;
use crate::payload::payload_of_ws;
use crate::rate_limit_key::rate_limit_key;
use crate::reply::{self, ApiResponse, Reply, SbeReply, socket_response};
use crate::request::{
    Dispatch, LOGON, Request, SUBSCRIBE, charge_weight, check_session_names, session_methods,
    sign_in,
};
use crate::socket_frame::{Frame, checked_id, logged_params, parse_frame};
use crate::subscriptions::{Subscription, UserSubscriptions};
use crate::usual_order::{UsualCall, UsualOrder};
use crate::{clock, console, query};

/// The request weight of opening a connection (web-socket-api.md).
pub const CONNECT_WEIGHT: u32 = 2;
/// The request weight of a session method.
const SESSION_WEIGHT: u32 = 2;

/// The parameters with which a connection was opened.
#[derive(Clone, Copy)]
pub struct ConnectParams {
    /// The index of its order thread.
    pub thread: usize,
    pub peer: PeerId,
    pub unit: TimeUnit,
    /// `None` for JSON.
    pub sbe: Option<Sbe>,
    pub return_rate_limits: bool,
    /// Number of the connection.
    pub connection: u64,
    /// Open orders are canceled when the connection ends.
    pub cancel_on_disconnect: bool,
    /// The client's address, if operators may connect from there.
    pub operator_address: Option<IpAddr>,
    pub is_of_web_ui: bool,
}

/// Serves one connection until it ends.
pub async fn serve(
    api: &Api,
    mut socket: ClientSocket,
    connect_params: ConnectParams,
    fairness: &Fairness,
    admitted: ConnectionPermit,
) {
    let (gateway, ConnectParams { thread, connection, sbe, .. }) = (&api.gateway, connect_params);
    let (outbox, sessions) = (Arc::new(gateway.outbox()), &*api.sessions[thread]);
    let connected = gateway.orders(thread).state.now();
    let mut session = Session {
        api,
        subscriptions: api.subscriptions.get(thread).map(Arc::as_ref),
        connect_params,
        outbox: Arc::clone(&outbox),
        fairness,
        has_fault: true,
        has_queried: false,
        is_unidentified: fairness.interceptor().is_some(),
        end: None,
        sbe,
        connected,
        logged_on: None,
        logged: Cell::new(None),
        next_subscription: 0,
        awaiting_key: None,
        has_awaited_key: false,
        slice_began: None,
        protection: DisconnectProtection::new(connect_params.cancel_on_disconnect),
    };
    sessions.lock().add(connection, Arc::clone(&outbox), sbe);
    let mut protected = None;
    let read = |codec: &mut Codec, liveness: &mut Liveness, now| {
        let progress = read(gateway, codec, &mut session, liveness, now);
        if protected.is_none() && session.protection.is_enabled() {
            protected = fairness.protect();
        }
        progress.map_err(|ended| gateway.delay_close(ended, codec))
    };
    let ended = run_connection(&mut socket, &outbox, &gateway.options, fairness, read).await;
    if ended == Some(Close::Moved) {
        gateway.catch_up_for_move().await;
    }
    // Clean up first, because the close handshake takes time.
    {
        let mut core = gateway.orders(thread);
        if !fairness.interceptor().is_some_and(|faults| faults.has_announced_stop()) {
            core.cancel_on_disconnect(&mut session.protection);
        }
        console::log_off(&mut core.state, connection);
        if let Some(subscriptions) = session.subscriptions {
            subscriptions.lock().disconnected(connection);
        }
        sessions.lock().connections.remove(&connection);
    }
    drop(protected);
    close_handshake(&mut socket, &outbox, ended).await;
    drop(admitted);
}

/// Runs the received requests until the time slice ends or too many responses are queued.
///
/// Errors: the connection has ended; with a reason if the server ends it.
fn read(
    gateway: &Gateway,
    codec: &mut Codec,
    session: &mut Session<'_>,
    liveness: &mut Liveness,
    began: Instant,
) -> Result<ReadProgress, EndReason> {
    let mut core = gateway.orders(session.connect_params.thread);
    let (mut progress, mut requests) = (ReadProgress::Some, 0);
    let interceptor = session.fairness.engaged_interceptor();
    let is_live = gateway.options.time == Time::Machine;
    session.slice_began = is_live.then(|| gateway.shared.system_time());
    while progress == ReadProgress::Some {
        if core.must_pause(&session.outbox) {
            progress = ReadProgress::Paused;
            break;
        }
        if std::mem::take(&mut session.has_queried) {
            session.record_validity(session.outbox.take_query_fault());
            if session.end.is_some() {
                return Err(session.end);
            }
        }
        let awaiting_key = session.awaiting_key.take();
        session.has_awaited_key = awaiting_key.is_some();
        if let Some((text, faults)) =
            awaiting_key.or_else(|| interceptor.and_then(Interceptor::next_request))
        {
            core.request_faults = faults;
            session.run(&mut core, &text, began);
            core.request_faults = RequestFaults::default();
            if session.end.is_some() {
                return Err(session.end);
            }
            continue;
        }
        match codec.next_message() {
            Ok(Some(Message::Text(text))) => {
                requests += 1;
                // A stop rejects it at once, and must not wait for its delay.
                match interceptor.filter(|_| !core.state.shared.is_draining()) {
                    None => session.run(&mut core, text, liveness.received_at),
                    Some(it) => it.request(&core.state, text, session.logged_on.map(|it| it.0.key)),
                }
            }
            Ok(Some(Message::Pong(payload))) => {
                if !liveness.pong(payload, began) {
                    return Err(Some(Close::WrongPong));
                }
                session.record_validity(Some(Fault::Invalid));
            }
            Ok(Some(Message::Ping(_))) => session.record_validity(Some(Fault::Invalid)),
            Ok(Some(Message::Close)) => return Err(None),
            Ok(None) => progress = ReadProgress::All,
            // Not a valid text frame, or above the size limit.
            Ok(Some(Message::Binary(_))) | Err(InvalidFrame) => {
                return Err(Some(Close::Unreadable));
            }
        }
        if session.end.is_some() {
            return Err(session.end);
        }
        // The valid requests of a session are quick, so the clock is not read after each.
        let is_quick = session.logged_on.is_some() && !session.has_fault && requests % 8 != 0;
        if !is_quick && is_slice_over(began, &session.outbox) {
            break;
        }
    }
    core.end_slice(session.fairness, session.connect_params.connection, requests, began);
    // After that there may be no pending request left to wait for.
    let may_go_on = progress == ReadProgress::Paused && !core.must_pause(&session.outbox);
    Ok(if may_go_on { ReadProgress::Some } else { progress })
}

/// Cancel on disconnect covers only spot orders. Ignoring it would let a futures client believe that it is protected.
pub(crate) fn no_cancel_on_disconnect() -> ApiError {
    ApiError::new(
        -1020,
        "Futures have no cancelOnDisconnect: use POST /fapi/v1/countdownCancelAll.",
    )
}

/// At Binance the two kinds of connection have different hosts, so its text has no need to name the other.
#[cold]
fn naming_stream_path(error: ApiError, scope: LimitScope) -> ApiError {
    let path = if scope == LimitScope::Futures { "/market/ws or /public/ws" } else { "/ws" };
    let message = format!("{} For market streams, connect to {path}.", error.message).into();
    ApiError { message, ..error }.with_advice(&format!("for market streams, connect to {path}"))
}

/// One connection's state.
struct Session<'a> {
    api: &'a Api,
    /// `None` if user data goes only to listen keys.
    subscriptions: Option<&'a Mutex<dyn UserSubscriptions>>,
    connect_params: ConnectParams,
    outbox: Arc<Outbox>,
    fairness: &'a Fairness,
    /// Whether the last request was invalid. It starts as `true`, because the upgrade request may have been.
    has_fault: bool,
    /// The last request went to the view thread, which reports whether it was valid.
    has_queried: bool,
    /// It has an interceptor that does not know any of its keys yet.
    is_unidentified: bool,
    /// The reason to close the connection after the queued responses.
    end: Option<Close>,
    /// The format for the result of the current request; `None` for JSON.
    sbe: Option<Sbe>,
    connected: Stamp,
    /// The key it is logged on with, and since when.
    logged_on: Option<(Caller, Stamp)>,
    /// The current request, until it has its response or a [`Reply`].
    logged: Cell<Option<Box<LoggedRequest>>>,
    next_subscription: u32,
    /// A request whose key is unknown here. It runs when this node has caught up with the cluster.
    awaiting_key: Option<(String, RequestFaults)>,
    has_awaited_key: bool,
    /// The system time at the start of the time slice, as long as all its requests were commands.
    slice_began: Option<Stamp>,
    protection: DisconnectProtection,
}

impl Session<'_> {
    /// Records whether a request was valid. A valid request after a valid one changes nothing.
    fn record_validity(&mut self, fault: Option<Fault>) {
        let had_fault = std::mem::replace(&mut self.has_fault, fault.is_some());
        if fault.is_none() && !had_fault {
            return;
        }
        self.end = self.end.or(self.fairness.record_validity(fault, Instant::now()));
    }

    fn respond(&mut self, id: &str, response: ApiResponse, with_limits: bool) {
        self.record_validity(response.result.as_ref().err().and_then(Fault::of));
        match self.sbe {
            None => {
                reply::log(self.logged.take(), response.result.as_deref());
                self.outbox.push(&[socket_response(id, &response, with_limits).bytes()]);
            }
            Some(sbe) => self.sbe_reply(id, with_limits, sbe).send(response, None, None),
        }
    }

    /// The destination of a response that has to wait.
    fn reply(&self, id: &str, with_limits: bool) -> Reply {
        match self.sbe {
            Some(sbe) => Reply::SbeSocket(self.sbe_reply(id, with_limits, sbe)),
            None => {
                let outbox = PendingResponse::of(&self.outbox);
                Reply::Socket { outbox, id: id.into(), with_limits, logged: self.logged.take() }
            }
        }
    }

    fn sbe_reply(&self, id: &str, with_limits: bool, sbe: Sbe) -> SbeReply {
        SbeReply {
            outbox: PendingResponse::of(&self.outbox),
            id: id.into(),
            with_limits,
            sbe,
            sizes: self.api.gateway.options.sizes(),
            logged: self.logged.take(),
        }
    }

    /// Charges the sender of a request, unless it is exempt from rate limits.
    fn charge(
        &self,
        core: &OrderCore,
        credentials: &Credentials<'_>,
        weight: u32,
    ) -> Result<RateLimitUsage, ApiError> {
        let (client, is_exempt) =
            rate_limit_key(&core.state, self.connect_params.peer, credentials);
        let mut used = RateLimitUsage::NOTHING;
        if !is_exempt {
            charge_weight(
                core,
                self.api.table.scope,
                &client,
                weight,
                core.state.now(),
                &mut used,
            )?;
        }
        Ok(used)
    }

    /// Rejects a request that cannot be parsed, and charges the minimum weight.
    fn reject(&mut self, core: &mut OrderCore, id: &str, error: ApiError) {
        self.begin_logging(core, "an unreadable request", None, None, None, std::iter::empty());
        let error = self.charge(core, &self.session_credentials(), 1).err().unwrap_or(error);
        self.respond(id, error.into(), false);
    }

    #[inline]
    fn begin_logging<'p>(
        &self,
        core: &OrderCore,
        name: &str,
        method: Option<Method>,
        key: Option<&str>,
        unparsed: Option<Unparsed<'_>>,
        params: impl Iterator<Item = (&'p str, &'p str)>,
    ) {
        let log = core.state.shared.request_log.as_ref();
        let Some(log) = log.filter(|_| !self.connect_params.is_of_web_ui) else { return };
        let received = Received {
            via: Via::Socket,
            is_futures: self.api.table.scope == LimitScope::Futures,
            name,
            method,
            key,
            session: self.logged_on.map(|(caller, _)| caller.key),
            unparsed,
            is_faulted: core.request_faults.replaces_response,
        };
        let state = &core.state;
        self.logged.set(log.begin(&state.accounts, &state.market, state.now(), &received, params));
    }

    /// Returns the session's credentials, for a request that has none of its own.
    fn session_credentials(&self) -> Credentials<'static> {
        let session = self.logged_on.map(|(caller, _)| caller);
        Credentials { session, ..Credentials::none() }
    }

    fn run(&mut self, core: &mut OrderCore, text: &str, received_at: Instant) {
        if self.run_usual_order(core, text, received_at).is_none() {
            self.run_any(core, text, received_at);
        }
    }

    /// Returns `None` if the request must take the general path.
    fn run_usual_order(
        &mut self,
        core: &mut OrderCore,
        text: &str,
        received_at: Instant,
    ) -> Option<()> {
        let handler = self.api.usual_orders?;
        let (caller, _) = self.logged_on.as_ref()?;
        let mut order = UsualOrder::default();
        order.read(text)?;
        let method = order.method?;
        let id = checked_id(order.id).ok()?;
        let with_limits = order.with_limits.unwrap_or(self.connect_params.return_rate_limits);
        self.sbe = self.sbe.map(|sbe| sbe.for_method(Some(method), &Params::default()));
        if core.state.shared.request_log.is_some() {
            let unparsed = Some(Unparsed { text, params_of: logged_params });
            let params = order.params_to_judge();
            self.begin_logging(core, method.name()?, Some(method), None, unparsed, params);
        }
        let mut call = UsualCall {
            caller,
            peer: self.connect_params.peer,
            unit: self.connect_params.unit,
            now: self.slice_began.unwrap_or_else(|| core.state.now()),
            received_at: received_at.into_std(),
            reply: &mut || self.reply(id, with_limits),
        };
        let account = caller.account;
        let Some(sent) = handler(core, &order, &mut call) else {
            // The general path logs it anew.
            self.logged.set(None);
            return None;
        };
        let Err(response) = sent else {
            self.record_validity(None);
            if self.protection.covers_all() {
                self.protection.sent(account);
            }
            return Some(());
        };
        if let (Ok(Frame { params: Ok(params), .. }), Err(error)) =
            (parse_frame(text), &response.result)
        {
            console::record_rejection(&core.state, method.label(), &params, account, error);
        }
        self.respond(id, *response, with_limits);
        Some(())
    }

    #[inline(never)]
    fn run_any(&mut self, core: &mut OrderCore, text: &str, received_at: Instant) {
        let frame = match parse_frame(text) {
            Ok(frame) => frame,
            Err(error) => return self.reject(core, "null", error),
        };
        let id = match checked_id(frame.id) {
            Ok(id) => id,
            Err(error) => return self.reject(core, "null", error),
        };
        let mut params = match frame.params {
            Ok(params) => params,
            // Its parameters are a list.
            Err(error) if matches!(frame.method.as_deref(), Some("SUBSCRIBE" | "UNSUBSCRIBE")) => {
                return self.reject(core, id, naming_stream_path(error, self.api.table.scope));
            }
            Err(error) => return self.reject(core, id, error),
        };
        params.set_api(self.api.table.scope);
        let with_limits = match params.boolean("returnRateLimits") {
            Ok(requested) => requested.unwrap_or(self.connect_params.return_rate_limits),
            Err(error) => return self.reject(core, id, error),
        };
        let Some(name) = frame.method.as_deref() else {
            return self.reject(core, id, ApiError::mandatory("method"));
        };
        if core.state.shared.host.cluster.is_some()
            && !self.has_awaited_key
            && core.may_lack_key(params.get("apiKey"))
        {
            self.awaiting_key = Some((text.to_owned(), core.request_faults.clone()));
            return core.hold_until_caught_up(ReadPause::of(&self.outbox));
        }
        let table = self.api.table;
        let name = table.without_version(name);
        let endpoint = table.of_name(name);
        let method = match endpoint {
            Some(endpoint) => Some(endpoint.method),
            None => session_methods().find(|method| method.name() == Some(name)),
        };
        self.sbe = self.sbe.map(|sbe| sbe.for_method(method, &params));
        // Other responses may show the time, which must not lie before that of an earlier order.
        self.slice_began.take_if(|_| !endpoint.is_some_and(Endpoint::is_command));
        if method == Some(Method::MoveClock) {
            return self.move_clock(core, id, &params);
        }
        let payload = || payload_of_ws(&params.pairs().collect::<Vec<_>>());
        let credentials = Credentials {
            key: params.get("apiKey"),
            payload: &payload,
            signature: params.get("signature"),
            ..self.session_credentials()
        };
        self.begin_logging(core, name, method, credentials.key, None, params.pairs());
        if self.is_unidentified
            && let Some(key) = credentials.key.and_then(|key| ApiKey::new(key).ok())
        {
            self.is_unidentified = false;
            self.fairness
                .interceptor()
                .into_iter()
                .for_each(|it| it.identify(&core.state.accounts, key, None));
        }
        if let Some(endpoint) = endpoint
            && (!table.is_console_method(endpoint.method) || self.is_console(core))
        {
            let request = Request {
                scope: table.scope,
                endpoint,
                params: &params,
                credentials,
                unit: self.connect_params.unit,
                peer: self.connect_params.peer,
                is_socket: true,
                received_at: received_at.into_std(),
                now: self.slice_began,
            };
            match request.run(core, self.api, || self.reply(id, with_limits)) {
                Dispatch::Now(response) => {
                    self.log_off_if_key_revoked(core, &response);
                    self.respond(id, response, with_limits);
                }
                Dispatch::AwaitsCommand if self.protection.covers_all() => {
                    self.record_validity(None);
                    // A command was sent, so the signer is verified.
                    if let Some(account) = request.credentials.account(&core.state) {
                        self.protection.sent(account);
                    }
                }
                Dispatch::AwaitsCommand => self.record_validity(None),
                Dispatch::AwaitsQuery => self.has_queried = true,
            }
            return;
        }
        self.run_session_request(core, id, method, &params, credentials, with_limits);
    }

    /// Runs a request that is no endpoint: a session method, one for a listen key, or an unknown one.
    fn run_session_request(
        &mut self,
        core: &mut OrderCore,
        id: &str,
        method: Option<Method>,
        params: &Params<'_>,
        credentials: Credentials<'_>,
        with_limits: bool,
    ) {
        let used = match self.charge(core, &credentials, SESSION_WEIGHT) {
            Ok(used) => used,
            Err(error) => return self.respond(id, error.into(), with_limits),
        };

        let Some(method) = method else {
            let result = Err(ApiError::not_supported());
            return self.respond(id, ApiResponse { result, used }, with_limits);
        };
        if let Some(action) = query::listen_key_action(method)
            && core.state.shared.options.listen_keys
        {
            let request =
                (action, &Credentials { key: credentials.key, ..Credentials::none() }, params);
            let submit = |()| {
                query::submit_listen_key(core, self.api, request, used, || {
                    self.reply(id, with_limits)
                })
            };
            return match check_session_names(method, params).and_then(submit) {
                Ok(()) => self.has_queried = true,
                Err(error) => {
                    self.respond(id, ApiResponse { result: Err(error), used }, with_limits)
                }
            };
        }
        let result = self.session_method(core, method, params, credentials);
        if let Err(error) = &result
            && [LOGON.method, SUBSCRIBE.method].contains(&method)
        {
            let named = Credentials { key: params.get("apiKey"), ..Credentials::none() };
            let account = named.account(&core.state).unwrap_or(AccountId::NONE);
            console::record_rejection(&core.state, method.label(), params, account, error);
        }
        self.respond(id, ApiResponse { result, used }, with_limits);
    }

    /// Whether the session is that of the web UI or of another tool with an unlimited key.
    fn is_console(&self, core: &OrderCore) -> bool {
        let key = self.logged_on.and_then(|(caller, _)| session_key(&core.state, caller).ok());
        key.is_some_and(|key| key.may(key_permission::UNLIMITED))
    }

    fn move_clock(&mut self, core: &mut OrderCore, id: &str, params: &Params<'_>) {
        let reply = || self.reply(id, false);
        let from = self.connect_params.operator_address;
        match clock::move_clock(&self.api.gateway, from, params, reply) {
            Ok(()) => self.record_validity(None),
            Err(error) => self.reject(core, id, error),
        }
    }

    /// Logs the session off if its key was deleted or replaced.
    fn log_off_if_key_revoked(&mut self, core: &OrderCore, response: &ApiResponse) {
        let is_rejected = response.result.as_ref().is_err_and(|error| error.code == -2015);
        if is_rejected
            && self.logged_on.is_some_and(|(caller, _)| session_key(&core.state, caller).is_err())
        {
            self.logged_on = None;
        }
    }

    /// Runs a session method.
    fn session_method(
        &mut self,
        core: &mut OrderCore,
        method: Method,
        params: &Params<'_>,
        credentials: Credentials<'_>,
    ) -> Result<String, ApiError> {
        let is_about_subscriptions = matches!(
            method,
            Method::Subscribe
                | Method::SubscribeWithSignature
                | Method::Unsubscribe
                | Method::SessionSubscriptions
        );
        if self.subscriptions.is_none() && is_about_subscriptions {
            return Err(ApiError::not_supported());
        }
        check_session_names(method, params)?;
        core.catch_up().map_err(|_| ApiError::shutting_down())?;
        let now = core.state.now();
        match method {
            Method::Logon => {
                let requested = params.boolean("cancelOnDisconnect")?;
                if requested == Some(true) && self.api.table.scope == LimitScope::Futures {
                    return Err(no_cancel_on_disconnect());
                }
                let caller = sign_in(core, &LOGON, params, credentials)?;
                if session_key(&core.state, caller)?.may(key_permission::TRADE) {
                    self.protection.logged_on(caller.account, requested);
                } else if requested == Some(true) {
                    return Err(ApiError::key());
                }
                self.logged_on = Some((caller, now));
                Ok(self.status(core))
            }
            // Its notices exist only in JSON.
            Method::ConsoleLogon if self.sbe.is_none() => {
                let ConnectParams { connection, operator_address: from, .. } = self.connect_params;
                let caller =
                    console::log_on(&mut core.state, connection, from, &self.outbox, params)?;
                self.logged_on = Some((caller, now));
                Ok(self.status(core))
            }
            Method::ClockStatus => gateway_core::mirror::clock(core.state.shared.host.as_ref()),
            Method::SessionStatus => Ok(self.status(core)),
            Method::Logout => {
                self.logged_on = None;
                if let Some(subscriptions) = self.subscriptions {
                    subscriptions.lock().logged_out(self.connect_params.connection, now);
                }
                console::log_off(&mut core.state, self.connect_params.connection);
                Ok(self.status(core))
            }
            Method::SessionSubscriptions => {
                let ids = self.subscription_ids();
                Ok(Json::objects(self.connect_params.unit, ids, |json, id| {
                    json.number_field("subscriptionId", id)
                }))
            }
            Method::Subscribe => {
                let caller = self.logged_on.map(|(caller, _)| caller);
                let caller = caller.ok_or_else(|| {
                    ApiError::new(-1002, "You are not authorized to execute this request.")
                        .with_status(401)
                        .with_advice(
                            "send session.logon first, or use userDataStream.subscribe.signature",
                        )
                })?;
                self.subscribe(core, caller, params, true)
            }
            Method::SubscribeWithSignature => {
                let caller = sign_in(core, &SUBSCRIBE, params, credentials)?;
                self.subscribe(core, caller, params, false)
            }
            Method::Unsubscribe => {
                let id = params.integer("subscriptionId")?;
                let id = id.map(|id| u32::try_from(id).unwrap_or(u32::MAX));
                self.subscriptions()?.unsubscribe(self.connect_params.connection, id, now)?;
                Ok("{}".to_owned())
            }
            _ => Err(ApiError::not_supported()),
        }
    }

    fn subscribe(
        &mut self,
        core: &mut OrderCore,
        caller: Caller,
        params: &Params<'_>,
        is_of_logon: bool,
    ) -> Result<String, ApiError> {
        let id = self.next_subscription;
        let subscription = Subscription {
            outbox: Arc::clone(&self.outbox),
            connection: self.connect_params.connection,
            id,
            unit: self.connect_params.unit,
            sbe: self.sbe,
            caller,
            is_of_logon,
        };
        self.subscriptions()?.subscribe(subscription, params, &core.state)?;
        self.next_subscription += 1;
        if let Some(interceptor) = self.fairness.interceptor() {
            interceptor.identify(&core.state.accounts, caller.key, Some(id));
        }
        Ok(Json::of(self.connect_params.unit, |json| json.number_field("subscriptionId", id)))
    }

    fn subscriptions(&self) -> Result<MutexGuard<'_, dyn UserSubscriptions + 'static>, ApiError> {
        self.subscriptions.map(Mutex::lock).ok_or_else(ApiError::not_supported)
    }

    fn subscription_ids(&self) -> Vec<u32> {
        let connection = self.connect_params.connection;
        self.subscriptions
            .map_or_else(Vec::new, |subscriptions| subscriptions.lock().ids(connection))
    }

    fn status(&self, core: &OrderCore) -> String {
        Json::of(self.connect_params.unit, |json| {
            let key = self.logged_on.as_ref().map(|(caller, _)| caller.key.as_str());
            let since = self.logged_on.map(|(_, since)| since);
            json.field_or_null("apiKey", key, Json::text_field);
            json.field_or_null("authorizedSince", since, Json::time_field);
            json.time_field("connectedSince", self.connected);
            json.flag_field("returnRateLimits", self.connect_params.return_rate_limits);
            // Ours: shown only if the client enabled it.
            let caller = self.logged_on.map(|(caller, _)| caller.account);
            if caller.is_some_and(|account| self.protection.covers(account)) {
                json.flag_field("cancelOnDisconnect", true);
            }
            json.time_field("serverTime", core.state.now());
            json.flag_field("userDataStream", !self.subscription_ids().is_empty());
        })
    }
}

//! Request handling that REST and the WebSocket API share: endpoint lookup, validation and dispatch. It is
//! independent of the transport.
//!
//! The checks run in this order: weight, key format, mandatory parameters, unknown parameters, timestamp,
//! key, signature, permission, and then the endpoint's own checks.

use std::time::Instant;

use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::request_log::signature_advice;
use gateway_core::state::OrderCore;
use gateway_core::state::limits::{ClientId, LimitScope, PeerId, RateLimitUsage};
use gateway_core::state::long_queries::Requester;
use methods::Method;
use protocol::command::{ApiKey, key_permission};
use protocol::{AccountId, Stamp};

use crate::api::Api;
use crate::console;
use crate::credentials::{Credentials, is_unlimited};
use crate::endpoint::{
    COMMON, Call, Caller, CommandRequest, Endpoint, Handler, Names, SIGNED, Security, public,
    signed, weight,
};
use crate::params::Params;
use crate::query;
use crate::rate_limit_key::{over_the_limit, rate_limit_key};
use crate::reply::{ApiResponse, Reply};
use crate::window::{Clocks, Window};

/// The maximum length of an API key.
const KEY_LENGTH_MAX: usize = 64;

/// One request, ready to be run.
pub struct Request<'a> {
    pub scope: LimitScope,
    pub endpoint: &'static Endpoint,
    pub params: &'a Params<'a>,
    pub credentials: Credentials<'a>,
    pub unit: TimeUnit,
    pub peer: PeerId,
    pub is_socket: bool,
    /// When it was completely received.
    pub received_at: Instant,
    /// The exchange's time, if the caller has just read it.
    pub now: Option<Stamp>,
}

/// The outcome of running a request.
#[expect(clippy::large_enum_variant, reason = "it is only returned, never stored")]
pub enum Dispatch {
    /// The response is ready.
    Now(ApiResponse),
    /// A command is in flight; the response will be sent through the `Reply`.
    AwaitsCommand,
    /// The view thread has the query; the response will be sent through the `Reply`.
    AwaitsQuery,
}

impl Request<'_> {
    /// Runs the request. `reply` is called only if the response has to wait.
    pub fn run(&self, core: &mut OrderCore, api: &Api, reply: impl FnOnce() -> Reply) -> Dispatch {
        // Another gateway may have just confirmed that the key was created or deleted.
        if self.credentials.key.is_some() && core.catch_up().is_err() {
            return Dispatch::Now(ApiError::shutting_down().into());
        }
        let now = self.now.unwrap_or_else(|| core.state.now());
        let (client, is_exempt) = self.client(core);
        let weight = (self.endpoint.weight)(self.params);
        let client = (!is_exempt).then_some(client);
        let mut used = RateLimitUsage::NOTHING;
        if let Some(client) = &client
            && let Err(error) = charge_weight(core, self.scope, client, weight, now, &mut used)
        {
            if self.endpoint.is_command() {
                record_rejection(core, self, &error);
            }
            return Dispatch::Now(ApiResponse { result: Err(error), used });
        }
        match self.check_and_run(core, api, now, client, &mut used, reply) {
            Ok(dispatch) => dispatch,
            Err(error) => {
                record_rejection(core, self, &error);
                Dispatch::Now(ApiResponse { result: Err(error), used })
            }
        }
    }

    /// Returns the rate-limit key, and whether it is exempt from limits. An API key is ignored on an endpoint
    /// that needs no signature, because it proves nothing there.
    fn client(&self, core: &OrderCore) -> (ClientId, bool) {
        match self.endpoint.security {
            Security::None => {
                let session = self.credentials.session;
                rate_limit_key(
                    &core.state,
                    self.peer,
                    &Credentials { session, ..Credentials::none() },
                )
            }
            _ => rate_limit_key(&core.state, self.peer, &self.credentials),
        }
    }

    fn check_and_run(
        &self,
        core: &mut OrderCore,
        api: &Api,
        now: Stamp,
        client: Option<ClientId>,
        used: &mut RateLimitUsage,
        reply: impl FnOnce() -> Reply,
    ) -> Result<Dispatch, ApiError> {
        if self.endpoint.security != Security::None {
            self.credentials.check_key(self.is_socket)?;
        }
        match self.scope {
            LimitScope::Spot => check_names(self.endpoint, self.params, self.is_socket)?,
            LimitScope::Futures => {
                self.params.check_spellings()?;
                check_mandatory(self.endpoint, self.params)?;
            }
        }
        let (caller, deadline) = match self.endpoint.security {
            Security::None => (None, Stamp::NEVER),
            security => {
                let (caller, deadline) =
                    self.credentials.authenticate(core, self.params, security, now)?;
                (Some(caller), deadline)
            }
        };
        let Request { params, unit, is_socket, .. } = *self;
        let call =
            Call { shared: &api.gateway.shared, params, unit, now, deadline, caller, is_socket };
        match self.endpoint.handler {
            Handler::Immediate(handler) => {
                // A client may take the response as a sign that it has all earlier user data.
                core.catch_up().map_err(|_| ApiError::shutting_down())?;
                Ok(Dispatch::Now(ApiResponse { result: Ok(handler(&call)), used: *used }))
            }
            Handler::Command(handler) => {
                let mut reply = Some(reply);
                let request = CommandRequest {
                    call: &call,
                    name: self.endpoint.name(),
                    client,
                    received_at: self.received_at,
                    used,
                    reply: &mut || reply.take().expect("a request has one response")(),
                };
                handler.send(core, request).map(|()| Dispatch::AwaitsCommand)
            }
            Handler::ListenKey(action) => query::submit_listen_key(
                core,
                api,
                (action, &self.credentials, params),
                *used,
                reply,
            )
            .map(|()| Dispatch::AwaitsQuery),
            Handler::Query(_)
            | Handler::History(_)
            | Handler::Rows(_)
            | Handler::Blocking(_)
            | Handler::Snapshot(_) => {
                let address = Requester::Address(self.peer.address);
                let requester =
                    self.credentials.account(&core.state).map_or(address, Requester::Account);
                query::submit(core, api, self.endpoint, &call, requester, *used, reply)
                    .map(|()| Dispatch::AwaitsQuery)
            }
        }
    }
}

impl Credentials<'_> {
    /// Checks that the request has a well-formed key, or that its session has a key.
    fn check_key(&self, is_socket: bool) -> Result<(), ApiError> {
        let Credentials { key, signature, session, .. } = self;
        match key {
            None if session.is_some() && signature.is_none() => Ok(()),
            // In the WebSocket API the key is an ordinary parameter.
            None if is_socket => Err(ApiError::mandatory("apiKey")),
            None => Err(ApiError::key_format()),
            Some(text) => {
                // Without an early end, the bytes are checked many at once.
                let is_plain = text.bytes().fold(true, |all, byte| all & byte.is_ascii_graphic());
                let fits = !text.is_empty() && text.len() <= KEY_LENGTH_MAX;
                if fits && is_plain { Ok(()) } else { Err(ApiError::key_format()) }
            }
        }
    }

    /// Call it after `check_key`.
    fn authenticate(
        &self,
        core: &OrderCore,
        params: &Params<'_>,
        security: Security,
        now: Stamp,
    ) -> Result<(Caller, Stamp), ApiError> {
        if let (None, None, Some(session)) = (self.key, self.signature, self.session) {
            let permissions = self.session_permissions(&core.state);
            let deadline = self.deadline(core, params, permissions, now)?;
            permitted(permissions.ok_or_else(ApiError::key)?, security)?;
            return Ok((session, deadline));
        }
        let signature = self.signature.filter(|text| !text.is_empty());
        signature.ok_or_else(|| ApiError::mandatory("signature"))?;
        let key = ApiKey::new(self.key.unwrap_or("")).map_err(|_| ApiError::key_format())?;
        let known = core.state.accounts.keys.get(&key);
        let deadline = self.deadline(core, params, known.map(|known| known.permissions), now)?;
        let known = known.ok_or_else(ApiError::key)?;
        if !self.is_signed_with(&key, &core.state.verifiers) {
            return Err(wrong_signature(core, self));
        }
        permitted(known.permissions, security)?;
        Ok((Caller { account: known.account, key, since: known.added }, deadline))
    }

    /// `permissions` are those of the request's key, if it exists.
    #[inline]
    fn deadline(
        &self,
        core: &OrderCore,
        params: &Params<'_>,
        permissions: Option<u8>,
        now: Stamp,
    ) -> Result<Stamp, ApiError> {
        let is_tool = is_unlimited(permissions);
        let window = Window::read(params)?;
        window.deadline(core, now, || match (is_tool, self.signature) {
            // The web UI cannot keep up with a fast clock, and a session's requests cannot be replayed.
            (true, None) => Clocks::Any,
            // Unlimited keys belong to the operator's tools, which know only the system clock.
            (true, Some(_)) => Clocks::ExchangeOrMachine,
            (false, _) => Clocks::Exchange,
        })
    }
}

/// Charges the weight of a request. Its response shows `used`, also if the client is over the limit.
pub fn charge_weight(
    core: &OrderCore,
    scope: LimitScope,
    client: &ClientId,
    weight: u32,
    now: Stamp,
    used: &mut RateLimitUsage,
) -> Result<(), ApiError> {
    let mut limits = core.state.shared.limits();
    let charged = limits.charge(scope, client, weight, now);
    used.weights =
        charged.as_ref().copied().unwrap_or_else(|_| limits.weights_used(scope, client, now));
    charged.map(drop).map_err(|exceeded| over_the_limit(scope, exceeded))
}

/// Records that a signed request was rejected before it became a command, and notifies the operators.
fn record_rejection(core: &OrderCore, request: &Request<'_>, error: &ApiError) {
    if request.endpoint.security == Security::None {
        return;
    }
    let account = request.credentials.account(&core.state).unwrap_or(AccountId::NONE);
    console::record_rejection(&core.state, request.endpoint.name(), request.params, account, error);
}

fn check_mandatory(endpoint: &Endpoint, params: &Params<'_>) -> Result<(), ApiError> {
    endpoint.mandatory.iter().try_for_each(|name| params.required(name).map(drop))
}

/// Checks that all mandatory parameters are present, that there are no more parameters than the endpoint has,
/// and that none is unknown.
pub fn check_names(
    endpoint: &Endpoint,
    params: &Params<'_>,
    is_socket: bool,
) -> Result<(), ApiError> {
    let Endpoint { mandatory, optional, security, .. } = endpoint;
    check_mandatory(endpoint, params)?;
    let (read, sent) = (params.count_of(&[mandatory, SIGNED, optional, COMMON]), params.len());
    if read == sent {
        return Ok(());
    }
    // An endpoint without a signature ignores the signature parameters.
    let (signed, ignored): (&[&str], _) = match security {
        Security::None => (&[], params.count_of(&[SIGNED, COMMON])),
        _ => (SIGNED, params.count_of(&[COMMON])),
    };
    let is_extra = |name: &&&str| {
        // Over REST the key is a header.
        let is_there = is_socket || **name != "apiKey";
        is_there && !mandatory.contains(*name) && !optional.contains(*name)
    };
    let expected = mandatory.len() + optional.len() + signed.iter().filter(is_extra).count();
    let error = if sent - ignored > expected {
        ApiError::too_many(expected, sent)
    } else {
        let text = format!(
            "Not all sent parameters were read; read '{read}' parameter(s) but was sent '{sent}'."
        );
        ApiError::new(-1104, text)
    };
    Err(naming_unknown_parameter(error, endpoint, params))
}

/// Binance's texts only count the parameters. The advice names the unknown one, and on our own routes the response
/// does too.
#[cold]
fn naming_unknown_parameter(error: ApiError, endpoint: &Endpoint, params: &Params<'_>) -> ApiError {
    let known = [endpoint.mandatory, endpoint.optional].concat();
    let is_known =
        |name: &&str| [&known[..], SIGNED, COMMON].iter().any(|list| list.contains(name));
    let Some(unknown) = params.pairs().map(|(name, _)| name).find(|name| !is_known(name)) else {
        return error;
    };
    let taken = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
    let cause = format!("has no parameter '{unknown}'; it takes {taken}");
    let mut error = error.with_advice(&format!("the request {cause}"));
    if endpoint.method.spot_route().is_some_and(|route| route.path.starts_with("/feed/")) {
        error.message = format!("{} This route {cause}.", error.message).into();
    }
    error
}

#[cold]
fn wrong_signature(core: &OrderCore, credentials: &Credentials<'_>) -> ApiError {
    let error = ApiError::new(-1022, "Signature for this request is not valid.");
    if core.state.shared.request_log.is_none() {
        return error;
    }
    error.with_advice(&signature_advice(&(credentials.payload)()))
}

/// Errors: a key with these permissions may not call such an endpoint.
#[inline]
pub fn permitted(permissions: u8, security: Security) -> Result<(), ApiError> {
    let needed = match security {
        Security::Trade => key_permission::TRADE,
        Security::UserData => key_permission::USER_DATA,
        Security::None => return Ok(()),
    };
    if permissions & needed != 0 { Ok(()) } else { Err(ApiError::key()) }
}

/// Returns the deadline of a signed request: its timestamp plus its `recvWindow`.
pub fn deadline(params: &Params<'_>, now: Stamp) -> Result<Stamp, ApiError> {
    Window::read(params)?.check(now)
}

/// Session methods that need a signature.
pub static LOGON: Endpoint =
    signed(Method::Logon, &["apiKey"], &["cancelOnDisconnect"], weight::<2>, BY_CONNECTION);
pub static SUBSCRIBE: Endpoint =
    signed(Method::SubscribeWithSignature, &["apiKey"], &["filter"], weight::<2>, BY_CONNECTION);

/// Session methods that need no signature.
static SESSION_ENDPOINTS: [Endpoint; 11] = [
    unsigned(Method::ClockStatus, &[], &[]),
    unsigned(Method::MoveClock, &["token", "action"], &["speed", "for", "until"]),
    unsigned(Method::ConsoleLogon, &["token", "account"], &[]),
    unsigned(Method::SessionStatus, &[], &[]),
    unsigned(Method::Logout, &[], &[]),
    unsigned(Method::SessionSubscriptions, &[], &[]),
    unsigned(Method::Subscribe, &[], &["filter"]),
    unsigned(Method::Unsubscribe, &[], &["subscriptionId"]),
    unsigned(Method::StartListenKey, &[], &[]),
    unsigned(Method::KeepListenKey, &[], &["listenKey"]),
    unsigned(Method::CloseListenKey, &[], &["listenKey"]),
];

/// The connection runs a session method itself, so its endpoint only lists its parameters.
const BY_CONNECTION: Handler = Handler::Query(|_, _| Ok(String::new()));

const fn unsigned(method: Method, mandatory: Names, optional: Names) -> Endpoint {
    public(method, mandatory, optional, weight::<2>, BY_CONNECTION)
}

/// Returns the methods that a connection of the WebSocket API runs itself.
pub fn session_methods() -> impl Iterator<Item = Method> {
    [&LOGON, &SUBSCRIBE].into_iter().chain(&SESSION_ENDPOINTS).map(|endpoint| endpoint.method)
}

/// Errors: the request has parameters that this session method does not read.
pub fn check_session_names(method: Method, params: &Params<'_>) -> Result<(), ApiError> {
    let found = SESSION_ENDPOINTS.iter().find(|it| it.method == method);
    found.map_or(Ok(()), |endpoint| check_names(endpoint, params, true))
}

/// Authenticates a session method (log on, subscribe), which must be signed by a key that may read user data.
pub fn sign_in(
    core: &OrderCore,
    endpoint: &'static Endpoint,
    params: &Params<'_>,
    credentials: Credentials<'_>,
) -> Result<Caller, ApiError> {
    check_names(endpoint, params, true)?;
    let security = match core.state.accounts.keys.get(&key_of(params)?) {
        // A key that may only trade may log on, too.
        Some(key) if !key.may(key_permission::USER_DATA) => Security::Trade,
        _ => Security::UserData,
    };
    credentials.check_key(true)?;
    credentials.authenticate(core, params, security, core.state.now()).map(|(caller, _)| caller)
}

fn key_of(params: &Params<'_>) -> Result<ApiKey, ApiError> {
    ApiKey::new(params.required("apiKey")?).map_err(|_| ApiError::key_format())
}

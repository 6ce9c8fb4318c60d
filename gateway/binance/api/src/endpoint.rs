//! Endpoint definitions, shared by REST and the WebSocket API: name, parameters, request weight and handler.

use std::any::Any;
use std::time::Instant;

use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::state::limits::{ClientId, RateLimitUsage};
use gateway_core::state::lists::List;
use gateway_core::state::{OrderCore, SharedState, Views};
use methods::Method;
use protocol::{AccountId, ApiKey, Envelope, Stamp};

pub use crate::history_query::Blocking;
use crate::history_query::HistoryResponse;
use crate::params::Params;
use crate::reply::Reply;
use binance_streams::ListenKeyAction;

/// The sender of a request: an API key and its account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Caller {
    pub account: AccountId,
    pub key: ApiKey,
    /// Since when the key has belonged to this account with this secret. This distinguishes it from a later
    /// key with the same text.
    pub since: Stamp,
}

/// A request whose parameters are known and whose signature was checked.
#[derive(Clone, Copy)]
pub struct Call<'a> {
    pub shared: &'a SharedState,
    pub params: &'a Params<'a>,
    pub unit: TimeUnit,
    /// The exchange's time when it arrived.
    pub now: Stamp,
    /// An order command is rejected after this time.
    pub deadline: Stamp,
    /// Set for signed requests.
    pub caller: Option<Caller>,
    /// Whether it came over the WebSocket API.
    pub is_socket: bool,
}

impl Call<'_> {
    /// Returns an envelope with the call's deadline. The core fills in origin, session and request when it sends.
    pub fn envelope(&self) -> Envelope {
        Envelope { deadline: self.deadline, ..Envelope::INTERNAL }
    }

    /// Returns the account that signed. An endpoint that requires a signature always has one.
    pub fn account(&self) -> Result<AccountId, ApiError> {
        self.caller.map(|caller| caller.account).ok_or_else(ApiError::key)
    }
}

/// The authentication that an endpoint requires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Security {
    /// None; a key that is sent is ignored.
    None,
    /// A signed request of a key with the permission USER_DATA.
    UserData,
    /// A signed request of a key with the permission TRADE.
    Trade,
}

/// A handler that returns the JSON result from the views.
pub type Query = fn(&Views, &Call<'_>) -> Result<String, ApiError>;

/// A handler of a history query.
pub type HistoryQuery = fn(&Views, &Call<'_>) -> Result<HistoryResponse, ApiError>;

/// A checked request that sends commands.
pub struct CommandRequest<'a> {
    pub call: &'a Call<'a>,
    /// Its name in the list of rejected requests.
    pub name: &'static str,
    /// The rate-limit key that was charged; `None` for an unlimited key.
    pub client: Option<ClientId>,
    /// When it was completely received.
    pub received_at: Instant,
    /// The usage that its response shows.
    pub used: &'a mut RateLimitUsage,
    /// Returns the destination of the response. It may be called once.
    pub reply: &'a mut dyn FnMut() -> Reply,
}

/// A product's way to build the commands of a request, send them, and respond from their events.
pub trait CommandHandler: Any + Sync {
    /// Errors: nothing was sent, and `reply` was not called.
    fn send(&self, core: &mut OrderCore, request: CommandRequest<'_>) -> Result<(), ApiError>;
}

/// The handler of an endpoint. Those that take the views run on the view thread.
#[derive(Clone, Copy)]
pub enum Handler {
    /// Responds on the order thread, without any state.
    Immediate(fn(&Call<'_>) -> String),
    /// Responds from the views.
    Query(Query),
    /// Responds from the views, and reads older rows from the history store.
    History(HistoryQuery),
    /// Responds from the views, for so many symbols that the response is written in pieces.
    Rows(fn(&Views, &Call<'_>) -> Result<List, ApiError>),
    /// Responds on a blocking thread, because the work would delay other requests.
    Blocking(fn(&Views, &Call<'_>) -> Result<Blocking, ApiError>),
    /// Copies from the order-by-order books, and encodes the copy on a blocking thread.
    Snapshot(fn(&Views, &Call<'_>) -> Result<Blocking, ApiError>),
    /// Sends commands, and responds from their events.
    Command(&'static dyn CommandHandler),
    /// Needs an API key but no signature.
    ListenKey(ListenKeyAction),
}

/// Names of parameters.
pub type Names = &'static [&'static str];
pub type Weight = fn(&Params<'_>) -> u32;

/// One endpoint of the API.
pub struct Endpoint {
    pub method: Method,
    pub security: Security,
    /// Mandatory parameters. They are checked first, before the signature.
    pub mandatory: Names,
    /// Optional parameters. Spot rejects a parameter that is in neither list (-1104), and futures ignore it.
    pub optional: Names,
    pub weight: Weight,
    pub handler: Handler,
}

/// Defines an endpoint that needs no key.
pub const fn public(
    method: Method,
    mandatory: Names,
    optional: Names,
    weight: Weight,
    handler: Handler,
) -> Endpoint {
    Endpoint { method, security: Security::None, mandatory, optional, weight, handler }
}

/// Defines an endpoint that needs a signature. One that sends a command needs the permission to trade.
pub const fn signed(
    method: Method,
    mandatory: Names,
    optional: Names,
    weight: Weight,
    handler: Handler,
) -> Endpoint {
    let security =
        if matches!(handler, Handler::Command(_)) { Security::Trade } else { Security::UserData };
    Endpoint { method, security, mandatory, optional, weight, handler }
}

impl Endpoint {
    /// Returns its name in the list of rejected requests. Of those without a name, only the commands of futures
    /// show their path.
    pub fn name(&self) -> &'static str {
        match (self.method.name(), self.method.futures_route()) {
            (Some(name), _) => name,
            (None, Some(route)) if self.is_command() => route.path,
            (None, _) => "",
        }
    }

    /// Defines a public endpoint without parameters, of weight 1.
    pub const fn immediate(method: Method, handler: fn(&Call<'_>) -> String) -> Endpoint {
        public(method, &[], &[], weight::<1>, Handler::Immediate(handler))
    }

    /// Whether it sends commands.
    pub const fn is_command(&self) -> bool {
        matches!(self.handler, Handler::Command(_))
    }

    /// Defines an endpoint that sends a command. Its weight is 1.
    pub const fn command(
        method: Method,
        mandatory: Names,
        optional: Names,
        handler: &'static dyn CommandHandler,
    ) -> Endpoint {
        signed(method, mandatory, optional, weight::<1>, Handler::Command(handler))
    }
}

/// Parameters that any signed request may carry.
pub const SIGNED: &[&str] = &["timestamp", "recvWindow", "signature", "apiKey"];
/// Parameters that any request may carry without effect on its result.
pub const COMMON: &[&str] =
    &["returnRateLimits", "responseFormat", "sbeSchemaId", "sbeSchemaVersion"];

/// A constant request weight, as most endpoints have.
pub fn weight<const W: u32>(_: &Params<'_>) -> u32 {
    W
}

//! Order requests of another API's logged-on session. They run an endpoint of REST with all its checks, and get a
//! typed result instead of JSON.

use std::time::Instant;

use accounts::Key;
use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::state::CommandSender;
use gateway_core::state::limits::{ClientId, PeerId, RateLimitUsage};
use gateway_core::state::{ExecutedCommand, Failure, OrderCore, OrderState, PendingRequest};
use methods::Method;
use protocol::command::{ModifyOrder, OrderRequest, key_permission};
use protocol::{Command, CommandPart, Envelope, Event, QuantityUnit, Stamp};

use crate::executions::ResponseKind;
use crate::expect::CommandResult;
use crate::expect::Expect;
use crate::order_fields::TypedFields;
use crate::order_handler::OrderHandler;
use crate::sent_command::SentCommand;
use crate::trading::order_params::{OrderOwner, validate};
use crate::trading::orders::{new_order, validate_cancel};
use crate::trading::precision::has_precision;
use binance_api::console;
use binance_api::credentials::session_key;
use binance_api::endpoint::{Call, Caller, Endpoint, Security};
use binance_api::params::Params;
use binance_api::rejection::{RequestKind, rejection};
use binance_api::request::{check_names, permitted};
use binance_api::window::{Clocks, Window};

/// A request that sends a command. It has no request weight, but the unfilled order count applies.
#[derive(Clone, Copy)]
pub struct SessionRequest<'a> {
    /// One of [`SPOT`](crate::SPOT), or of [`Endpoint::command`].
    pub endpoint: &'static Endpoint,
    pub params: &'a Params<'a>,
    pub caller: Caller,
    pub peer: PeerId,
    pub timing: Timing,
    /// As in [`CommandSender`].
    pub numbers: Option<CommandId>,
    /// The API's own last check of the command.
    pub check: &'a dyn Fn((Command, Expect)) -> CommandResult,
    /// When it was completely received.
    pub received_at: Instant,
}

/// The time limit of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Timing {
    /// The engine rejects its command after this time.
    Deadline(Stamp),
    /// The client's timestamp is checked. In a recorded market it may be from the machine's clock.
    Window(Window),
}

/// The receiver of a request's result. Exactly one of its methods is called, under the core's lock.
pub trait Responder: Send + 'static {
    /// The command was executed, and `state` has applied all its events.
    fn executed(self, executed: ExecutedCommand<'_>, errors: &CommandErrors, state: &OrderState);

    /// The command was sent, and its outcome is unknown.
    fn failed(self, why: Failure);
}

/// The engine's rejections of a command. All are `None` if it succeeded.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CommandErrors {
    /// Nothing was done.
    pub whole: Option<ApiError>,
    /// The cancel of a cancel-replace failed.
    pub cancel: Option<ApiError>,
    /// The new order of a cancel-replace was attempted and failed.
    pub new_order: Option<ApiError>,
}

/// The numbers that the `CommandBegan` of a request's command has: `session` and `request`.
pub type CommandId = (u32, u32);

impl SessionRequest<'_> {
    /// Checks the request and sends its command.
    ///
    /// Errors: nothing was sent, and `responder` is dropped.
    pub fn send(
        &self,
        core: &mut OrderCore,
        responder: impl Responder,
    ) -> Result<CommandId, ApiError> {
        let (command, sent) = self.prepare(core)?;
        let sender = CommandSender { numbers: self.numbers, ..sent.sender(self.received_at) };
        core.send(command, sender, Box::new(Pending { sent, responder }))
            .map_err(|(why, _)| why.into())
    }

    fn prepare(&self, core: &mut OrderCore) -> Result<(Command, SentCommand), ApiError> {
        self.check_and_build(core).inspect_err(|error| {
            let name = self.endpoint.name();
            console::record_rejection(&core.state, name, self.params, self.caller.account, error);
        })
    }

    fn check_and_build(&self, core: &mut OrderCore) -> Result<(Command, SentCommand), ApiError> {
        core.request_faults.rejection.take().map_or(Ok(()), |injected| Err(*injected))?;
        let SessionRequest { endpoint, params, caller, .. } = *self;
        let Some(handler) = OrderHandler::of(endpoint) else {
            return Err(ApiError::new(-1020, "This operation is not supported."));
        };
        let (now, key) = (core.state.now(), session_key(&core.state, caller)?);
        permitted(key.permissions, endpoint.security)?;
        let client = limited_client(key, self.peer, caller);
        check_names(endpoint, params, false)?;
        let deadline = self.timing.deadline(core, now)?;
        let (unit, caller) = (TimeUnit::Microsecond, Some(caller));
        let call = Call {
            shared: &core.state.shared,
            params,
            unit,
            now,
            deadline,
            caller,
            is_socket: false,
        };
        let mut used = RateLimitUsage::NOTHING;
        let (mut command, expect) = handler.build(&core.state, &call).and_then(self.check)?;
        let mut sent = SentCommand::build(
            core,
            endpoint.name(),
            (&mut command, expect),
            call.account()?,
            now,
            client,
            &mut used,
        )?;
        // A session's message limit takes the place of request weight, so none is refunded.
        sent.client = None;
        Ok((command, sent))
    }
}

/// A request whose fields a protocol has decoded itself, without text parameters in between.
pub struct TypedRequest<'a> {
    pub symbol: &'a str,
    pub fields: TypedFields,
    pub caller: Caller,
    pub peer: PeerId,
    pub timing: Timing,
    /// As in [`CommandSender`].
    pub numbers: Option<CommandId>,
    /// The exchange's time.
    pub now: Stamp,
    pub received_at: Instant,
}

impl TypedRequest<'_> {
    /// Like [`SessionRequest::send`] for a request without weight. If a check fails, nothing has happened, and it
    /// returns `None`. The caller then runs a [`SessionRequest`], whose parameters are needed to record the error.
    #[inline(always)]
    pub fn try_send<R: Responder>(
        self,
        core: &mut OrderCore,
        responder: impl FnOnce() -> R,
    ) -> Option<CommandId> {
        let TypedRequest { symbol, fields, caller, peer, timing, numbers, now, received_at } = self;
        if core.request_faults.rejection.is_some() {
            return None;
        }
        let key = session_key(&core.state, caller).ok()?;
        permitted(key.permissions, Security::Trade).ok()?;
        let client = limited_client(key, peer, caller);
        let envelope =
            Envelope { deadline: timing.deadline(core, now).ok()?, ..Envelope::INTERNAL };
        let instrument = core.state.market.by_symbol(symbol)?;
        let owner = OrderOwner { state: &core.state, account: caller.account, instrument };
        let (method, (mut command, expect)) = fields.validate(owner, envelope)?;
        let mut used = RateLimitUsage::NOTHING;
        let built = SentCommand::build(
            core,
            method.name()?,
            (&mut command, expect),
            caller.account,
            now,
            client,
            &mut used,
        );
        let mut sent = built.ok()?;
        sent.client = None;
        let sender = CommandSender { numbers, ..sent.sender(received_at) };
        core.send(command, sender, Box::new(Pending { sent, responder: responder() })).ok()
    }
}

impl TypedFields {
    #[inline(always)]
    fn validate(
        self,
        owner: OrderOwner<'_>,
        envelope: Envelope,
    ) -> Option<(Method, (Command, Expect))> {
        let definition = &owner.instrument.definition;
        match self {
            TypedFields::Cancel(fields) => {
                let command = validate_cancel(fields, envelope, owner.account, owner.instrument.id);
                Some((Method::CancelOrder, command.ok()?))
            }
            TypedFields::NewOrder(fields, details) => {
                let order = validate(fields, owner).ok()?;
                let OrderRequest { kind, quantity, quantity_unit, .. } = order.request;
                let precision = match quantity_unit {
                    QuantityUnit::Base => definition.base_precision,
                    QuantityUnit::Quote => definition.quote_precision,
                };
                if !has_precision(quantity.0.into(), precision)
                    || !has_precision(order.terms.iceberg.0.into(), definition.base_precision)
                {
                    return None;
                }
                // A session's responder does not depend on the kind of response.
                let expect = Expect::Place { kind, response: ResponseKind::Ack };
                Some((Method::PlaceOrder, (new_order(envelope, order, details, false), expect)))
            }
            TypedFields::Modify { command, is_reduction } => {
                if command.instrument != owner.instrument.id
                    || !has_precision(command.quantity.0.into(), definition.base_precision)
                {
                    return None;
                }
                let command = ModifyOrder { envelope, ..command }.into();
                Some((Method::ModifyOrder, (command, Expect::of_modification(is_reduction))))
            }
        }
    }
}

impl Timing {
    fn deadline(self, core: &OrderCore, now: Stamp) -> Result<Stamp, ApiError> {
        match self {
            Timing::Deadline(deadline) => Ok(deadline),
            Timing::Window(window) => window.deadline(core, now, || Clocks::ExchangeOrMachine),
        }
    }
}

/// Returns the rate-limit key, or `None` for an unlimited API key.
fn limited_client(key: &Key, peer: PeerId, caller: Caller) -> Option<ClientId> {
    if key.may(key_permission::UNLIMITED) {
        None
    } else {
        Some(ClientId::of(peer, Some(caller.key)))
    }
}

struct Pending<R> {
    sent: SentCommand,
    responder: R,
}

impl<R: Responder> PendingRequest for Pending<R> {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, state: &OrderState) {
        let errors = CommandErrors::of(&self.sent.expect, executed.events);
        self.sent.record(&executed, errors.first(), state);
        self.responder.executed(executed, &errors, state);
    }

    fn fail(self: Box<Self>, why: Failure) {
        self.responder.failed(why);
    }
}

impl CommandErrors {
    #[inline]
    fn of(expect: &Expect, events: &[Event]) -> CommandErrors {
        let has_any = matches!(expect, Expect::CancelInstead { .. })
            || events.iter().any(|event| matches!(event, Event::CommandRefused(_)));
        if has_any { CommandErrors::find(expect, events) } else { CommandErrors::default() }
    }

    #[cold]
    fn find(expect: &Expect, events: &[Event]) -> CommandErrors {
        let error = |part: CommandPart, kind: RequestKind| {
            events.iter().find_map(|event| match event {
                Event::CommandRefused(it) if it.part == part => Some(rejection(it.reason, kind)),
                _ => None,
            })
        };
        let kind = match *expect {
            Expect::Place { kind, .. }
            | Expect::PlaceList { kind, .. }
            | Expect::Test { kind, .. }
            | Expect::CancelReplace { kind, .. } => RequestKind::Place(kind),
            Expect::Cancel | Expect::CancelAll => RequestKind::Cancel,
            Expect::Amend | Expect::BnbBurn { .. } => RequestKind::Amend,
            Expect::CancelInstead { ref rejected, stops } => {
                let cancel = error(CommandPart::Whole, RequestKind::Cancel);
                let new_order = (cancel.is_none() || !stops).then(|| (**rejected).clone());
                return CommandErrors { whole: None, cancel, new_order };
            }
        };
        CommandErrors {
            whole: error(CommandPart::Whole, kind),
            cancel: events.iter().find_map(CommandErrors::of_cancel),
            new_order: error(CommandPart::New, kind),
        }
    }

    /// Returns the error of an event that rejects the cancel of a cancel-replace.
    pub fn of_cancel(event: &Event) -> Option<ApiError> {
        match event {
            Event::CommandRefused(it) if it.part == CommandPart::Cancel => {
                Some(rejection(it.reason, RequestKind::Cancel))
            }
            _ => None,
        }
    }

    /// Returns the error of the first part that failed.
    pub fn first(&self) -> Option<&ApiError> {
        self.whole.as_ref().or(self.cancel.as_ref()).or(self.new_order.as_ref())
    }
}

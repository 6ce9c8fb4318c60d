//! The handler of requests that send one command: it sends the command, and responds once that is executed.

use std::any::Any;
use std::time::Instant;

use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::state::limits::{LimitScope, RateLimitUsage};
use gateway_core::state::{ExecutedCommand, Failure, OrderCore, OrderState, PendingRequest};
use protocol::Command;

use crate::expect::CommandResult;
use crate::responses::{ResponseBuilder, sbe_result};
use crate::sent_command::SentCommand;
use binance_api::endpoint::{Call, CommandHandler, CommandRequest, Endpoint, Handler};
use binance_api::reply::{ApiResponse, Reply, RestResponse};

/// The function that builds the command of an endpoint.
pub struct OrderHandler(pub fn(&OrderState, &Call<'_>) -> CommandResult);

impl OrderHandler {
    /// Returns the handler of an endpoint of spot, if it sends a command.
    pub(crate) fn of(endpoint: &Endpoint) -> Option<&'static OrderHandler> {
        let Handler::Command(handler) = endpoint.handler else { return None };
        (handler as &dyn Any).downcast_ref()
    }

    #[inline]
    pub(crate) fn build(&self, state: &OrderState, call: &Call<'_>) -> CommandResult {
        (self.0)(state, call)
    }
}

impl CommandHandler for OrderHandler {
    fn send(&self, core: &mut OrderCore, request: CommandRequest<'_>) -> Result<(), ApiError> {
        let CommandRequest { call, name, client, received_at, used, reply } = request;
        let (mut command, expect) = self.build(&core.state, call)?;
        let built = (&mut command, expect);
        let sent = SentCommand::build(core, name, built, call.account()?, call.now, client, used)?;
        send_command(core, command, sent, reply(), call.unit, received_at, used);
        Ok(())
    }
}

/// Sends a request's command. If that fails, it responds at once, and shows `used`.
#[inline(always)]
pub(crate) fn send_command(
    core: &mut OrderCore,
    command: Command,
    sent: SentCommand,
    reply: Reply,
    unit: TimeUnit,
    received_at: Instant,
    used: &RateLimitUsage,
) {
    let sender = sent.sender(received_at);
    let pending = Box::new(PendingOrderRequest { reply, unit, sent });
    if let Err((why, pending)) = core.send(command, sender, pending) {
        pending.reply.send(ApiResponse { result: Err(why.into()), used: *used });
    }
}

/// A request whose command is in flight.
#[derive(Debug)]
struct PendingOrderRequest {
    reply: Reply,
    unit: TimeUnit,
    sent: SentCommand,
}

impl PendingRequest for PendingOrderRequest {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, state: &OrderState) {
        let ExecutedCommand { events, command, measured, .. } = executed;
        let OrderState { market, accounts, shared, .. } = state;
        let SentCommand { ref expect, account, ref client, .. } = self.sent;
        let (now, sequence, unit) = (command.stamp, command.sequence, self.unit);
        let facts = ResponseBuilder { events, accounts, market, unit, sequence };
        let in_sbe = if self.reply.is_sbe() { sbe_result(&facts, expect) } else { None };
        let mut json = state.scratch.borrow_mut();
        let error = if in_sbe.is_none() { facts.write(expect, &mut json).err() } else { None };
        self.sent.record(&executed, error.as_ref(), state);
        let mut used = RateLimitUsage::NOTHING;
        if self.reply.shows_limits() {
            let limits = shared.limits();
            if expect.orders_placed() > 0 {
                let recorded = executed.order_counts.filter(|_| !expect.is_not_attempted(events));
                used.orders = recorded
                    .copied()
                    .unwrap_or_else(|| limits.order_counts(LimitScope::Spot, account, now));
            }
            if let Some(client) = client {
                used.weights = limits.weights_used(LimitScope::Spot, client, now);
            }
        }
        if let Some(error) = error {
            let error = self.sent.with_advice(error, events, state);
            return self.reply.send_measured(ApiResponse { result: Err(error), used }, measured);
        }
        let Some(result) = in_sbe else {
            return self.reply.send_result(json.bytes(), &used, measured);
        };
        match self.reply {
            Reply::SbeSocket(reply) => reply.send_encoded(&result, &used, measured),
            // The client may have disconnected.
            Reply::Rest { sender, .. } => {
                _ = sender.send((RestResponse::Sbe(result, used), measured))
            }
            Reply::Socket { .. } => unreachable!("only a reply in SBE gets a result in SBE"),
        }
    }

    fn fail(self: Box<Self>, why: Failure) {
        self.reply.send(ApiResponse { result: Err(why.into()), used: RateLimitUsage::NOTHING });
    }
}

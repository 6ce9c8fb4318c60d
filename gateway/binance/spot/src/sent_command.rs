//! The accounting of a request's command: the order count before it is sent, and rate limits and the list of
//! rejected requests after it was executed.

use std::time::Instant;

use gateway_core::error::ApiError;
use gateway_core::state::limits::{ClientId, LimitScope, RateLimitUsage};
use gateway_core::state::rejections::RequestSummary;
use gateway_core::state::request_ids::RequestId;
use gateway_core::state::{CommandSender, ExecutedCommand, OrderCore, OrderState};
use protocol::command::CancelNamedOrder;
use protocol::{AccountId, CancelReplaceMode, Command, Event, Stamp};

use crate::expect::{CommandResult, Expect};
use crate::funds_advice::funds_advice;
use binance_api::console::record_failed_command;

/// The facts about a command that are needed when its result arrives.
#[derive(Debug)]
pub(crate) struct SentCommand {
    pub expect: Expect,
    /// Recorded if the request is rejected.
    summary: RequestSummary,
    pub account: AccountId,
    /// The rate-limit key that was charged, and that gets any refund.
    pub client: Option<ClientId>,
    since: Stamp,
    reservation: Option<RequestId>,
}

impl SentCommand {
    /// Reserves the command's orders in the account's unfilled order count, so it must be sent. `client` is
    /// `None` for an unlimited key.
    // Inlined, because the result is large, and a call would copy it.
    #[inline(always)]
    pub(crate) fn build(
        core: &OrderCore,
        method: &'static str,
        (command, mut expect): (&mut Command, Expect),
        account: AccountId,
        since: Stamp,
        client: Option<ClientId>,
        used: &mut RateLimitUsage,
    ) -> Result<SentCommand, ApiError> {
        let orders = expect.orders_placed();
        let reserved =
            (orders > 0 && client.is_some()).then(|| core.reserve_orders(account, orders, since));
        if let Some(Err(rejected)) = reserved {
            used.orders = core.state.shared.limits().order_counts(LimitScope::Spot, account, since);
            (*command, expect) = over_the_limit(command, &expect, rejected.into())?;
        }
        let summary = RequestSummary::of(method, command);
        let reservation = reserved.and_then(Result::ok);
        Ok(SentCommand { reservation, expect, summary, account, client, since })
    }

    pub(crate) const fn sender(&self, received_at: Instant) -> CommandSender {
        let SentCommand { account, reservation, .. } = *self;
        CommandSender { account, reservation, numbers: None, received_at: Some(received_at) }
    }

    /// Adds the engine's reason, and the advice that depends on the order and on its account.
    pub(crate) fn with_advice(
        &self,
        error: ApiError,
        events: &[Event],
        state: &OrderState,
    ) -> ApiError {
        if state.shared.request_log.is_none() {
            return error;
        }
        let instrument = state.market.instrument(self.summary.instrument());
        let instrument_status = instrument.map(|instrument| instrument.definition.status);
        // In a cancel-replace, the rejection of the new order comes last.
        let reason = events.iter().rev().find_map(|event| match event {
            Event::CommandRefused(rejected) => Some(rejected.reason),
            _ => None,
        });
        let error = ApiError { reason, instrument_status, ..error };
        match reason.and_then(|reason| funds_advice(&self.summary, self.account, reason, state)) {
            Some(advice) => error.with_advice(&advice),
            None => error,
        }
    }

    /// Records the result. `error` is that of the response, if the request failed.
    #[inline]
    pub(crate) fn record(
        &self,
        executed: &ExecutedCommand<'_>,
        error: Option<&ApiError>,
        state: &OrderState,
    ) {
        let (events, now) = (executed.events, executed.command.stamp);
        let SentCommand { ref expect, ref summary, account, ref client, since, .. } = *self;
        if let Some(error) = error {
            record_failed_command(summary, account, executed, error, state);
        }

        if expect.is_not_attempted(events) {
            let limits = &mut *state.shared.limits();
            limits.orders.accepted(&limits.rules, account, now);
        }
        let refund = if error.is_none() { expect.refund(events) } else { 0 };
        if let Some(client) = client.as_ref().filter(|_| refund > 0) {
            let limits = &mut *state.shared.limits();
            limits.usage.refund(&limits.rules, client, refund, since);
        }
    }
}

/// Handles a request whose new order exceeds the account's limit. A cancel-replace with CANCEL_ONLY becomes a
/// cancel; any other request is rejected.
fn over_the_limit(command: &Command, expect: &Expect, rejected: ApiError) -> CommandResult {
    match (command.plain().as_ref().unwrap_or(command), expect) {
        (Command::CancelReplace(it), Expect::CancelReplace { cancels_anyway: true, .. }) => {
            let cancel = CancelNamedOrder {
                envelope: it.envelope,
                account: it.request.account,
                instrument: it.request.instrument,
                order: it.cancel_order,
                client_order_id: it.cancel_original_client_order_id,
                cancel_client_order_id: it.cancel_client_order_id,
                restrictions: it.restrictions,
            };
            let stops = it.mode == CancelReplaceMode::StopOnFailure;
            Ok((cancel.into(), Expect::CancelInstead { rejected: Box::new(rejected), stops }))
        }
        _ => Err(rejected),
    }
}

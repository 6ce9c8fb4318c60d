//! The accounting of a request's command: the order count before it is sent, and rate limits and the list of
//! rejected requests after it was executed.

use std::time::Instant;

use gateway_core::error::ApiError;
use gateway_core::state::limits::{ClientId, RateLimitUsage};
use gateway_core::state::rejections::{Rejection, RequestSummary};
use gateway_core::state::{CommandSender, ExecutedCommand, GatewayCore, Views};
use protocol::{AccountId, Command, Event, Stamp};

use crate::endpoint::{Call, CommandResult};
use crate::expect::Expect;
use crate::trading;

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
}

impl SentCommand {
    /// Runs an endpoint's handler, and checks the account's unfilled order count. `client` is `None` for an
    /// unlimited key.
    pub(crate) fn build(
        core: &GatewayCore,
        method: &'static str,
        handler: fn(&GatewayCore, &Call<'_>) -> CommandResult,
        call: &Call<'_>,
        client: Option<ClientId>,
        used: &mut RateLimitUsage,
    ) -> Result<(Command, SentCommand), ApiError> {
        let (account, since) = (call.account()?, call.now);
        let (mut command, mut expect) = handler(core, call)?;
        let orders = expect.orders_placed();
        if orders > 0
            && client.is_some()
            && let Err(rejected) = core.may_place(account, orders, since)
        {
            used.orders = core.views.order_counts(account, since);
            (command, expect) = trading::over_the_limit(&command, &expect, rejected.into())?;
        }
        let summary = RequestSummary::of(method, &command);
        Ok((command, SentCommand { expect, summary, account, client, since }))
    }

    pub(crate) const fn sender(&self, received_at: Instant) -> CommandSender {
        let orders = self.expect.orders_placed();
        CommandSender { account: self.account, orders, received_at: Some(received_at) }
    }

    /// Records the result. `error` is that of the response, if the request failed.
    pub(crate) fn record(
        &self,
        executed: ExecutedCommand<'_>,
        error: Option<&ApiError>,
        views: &mut Views,
    ) {
        let (events, now) = (executed.events, executed.command.stamp);
        let SentCommand { ref expect, ref summary, account, ref client, since } = *self;
        if let Some(error) = error {
            record_failed_command(summary, account, &executed, error, views);
        }
        let limits = &mut views.limits;
        if expect.is_not_attempted(events) {
            limits.orders.accepted(&limits.rules, account, now);
        }
        let refund = if error.is_none() { expect.refund(events) } else { 0 };
        if let Some(client) = client.as_ref().filter(|_| refund > 0) {
            limits.usage.refund(&limits.rules, client, refund, since);
        }
    }
}

/// Adds a request whose command was executed to the list of rejected requests.
pub(crate) fn record_failed_command(
    summary: &RequestSummary,
    account: AccountId,
    executed: &ExecutedCommand<'_>,
    error: &ApiError,
    views: &mut Views,
) {
    let symbol = views.market.any_instrument(summary.instrument()).map(|it| it.symbol());
    let check = executed.events.iter().find_map(|event| match event {
        Event::CommandRefused(it) => Some(it.reason),
        _ => None,
    });
    views.rejections.record(Rejection {
        number: 0,
        stamp: executed.command.stamp,
        account,
        method: summary.method,
        params: summary.parameters(symbol),
        code: error.code,
        text: error.message.to_string(),
        check,
    });
}

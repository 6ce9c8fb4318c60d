//! Requests whose command is in flight, and their responses once it is executed.

use gateway_core::json::TimeUnit;
use gateway_core::state::limits::{ClientId, RateLimitUsage};
use gateway_core::state::rejections::{Rejection, RequestSummary};
use gateway_core::state::{ExecutedCommand, Failure, PendingRequest, Views};
use protocol::{AccountId, Event, Stamp};

use super::deferred::OrderResponse;
use super::expect::Expect;
use super::reply::{ApiResponse, Reply, RestResponse};
use super::responses::ResponseBuilder;

/// A request whose command is in flight.
#[derive(Debug)]
pub(crate) struct PendingOrderRequest {
    pub reply: Reply,
    pub expect: Expect,
    /// Recorded if the request is rejected.
    pub summary: RequestSummary,
    pub unit: TimeUnit,
    pub account: AccountId,
    /// The rate-limit key that was charged, and that gets any refund.
    pub client: Option<ClientId>,
    pub since: Stamp,
}

impl PendingRequest for PendingOrderRequest {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, views: &mut Views) {
        let ExecutedCommand { events, command, measured } = executed;
        let Views { market, accounts, limits, rejections, .. } = views;
        let PendingOrderRequest { reply, expect, summary, unit, account, client, since } = *self;
        let (now, sequence) = (command.stamp, command.sequence);
        let facts = ResponseBuilder { events, accounts, market, unit, sequence };
        let deferred = if reply.wants_order_result() { facts.order_result(&expect) } else { None };
        // A deferred result is a success, and is encoded later.
        let result = if deferred.is_some() { Ok(String::new()) } else { facts.build(&expect) };
        if let Err(error) = &result {
            let symbol = market.instrument(summary.instrument()).map(|it| it.symbol());
            let check = events.iter().find_map(|event| match event {
                Event::CommandRefused(it) => Some(it.reason),
                _ => None,
            });
            rejections.record(Rejection {
                number: 0,
                stamp: now,
                account,
                method: summary.method,
                params: summary.parameters(symbol),
                code: error.code,
                text: error.message.to_string(),
                check,
            });
        }
        if expect.is_not_attempted(events) {
            limits.orders.accepted(&limits.rules, account, now);
        }
        let refund = if result.is_ok() { expect.refund(events) } else { 0 };
        if let Some(client) = client.as_ref().filter(|_| refund > 0) {
            limits.usage.refund(&limits.rules, client, refund, since);
        }
        let mut used = RateLimitUsage::NOTHING;
        if reply.shows_limits() {
            if expect.orders_placed() > 0 {
                used.orders = limits.orders.counts(&limits.rules, account, now);
            }
            if let Some(client) = &client {
                used.weights = limits.usage.used(&limits.rules, client, now);
            }
        }
        match (reply, deferred) {
            (Reply::Socket { outbox, id, with_limits }, Some(result)) => {
                let response =
                    OrderResponse { id, unit, result, used: with_limits.then_some(used) };
                outbox.defer_response(Box::new(response), measured);
            }
            (Reply::SbeSocket(reply), Some(result)) => reply.send_order(&result, &used, measured),
            (Reply::Rest { sender, .. }, Some(result)) => {
                // The client may have disconnected.
                drop(sender.send((RestResponse::of_order(&result, used), measured)));
            }
            (reply, _) => reply.send_measured(ApiResponse { result, used }, measured),
        }
    }

    fn fail(self: Box<Self>, why: Failure) {
        self.reply.send(ApiResponse { result: Err(why.into()), used: RateLimitUsage::NOTHING });
    }
}

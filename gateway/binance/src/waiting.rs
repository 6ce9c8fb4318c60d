//! Requests whose command is in flight, and their responses once it is executed.

use gateway_core::json::TimeUnit;
use gateway_core::state::limits::RateLimitUsage;
use gateway_core::state::{ExecutedCommand, Failure, PendingRequest, Views};

use super::deferred::OrderResponse;
use super::reply::{ApiResponse, Reply, RestResponse};
use super::responses::{ResponseBuilder, sbe_result};
use super::sent_command::SentCommand;

/// A request whose command is in flight.
#[derive(Debug)]
pub(crate) struct PendingOrderRequest {
    pub reply: Reply,
    pub unit: TimeUnit,
    pub sent: SentCommand,
}

impl PendingRequest for PendingOrderRequest {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, views: &mut Views) {
        let ExecutedCommand { events, command, measured } = executed;
        let Views { market, accounts, .. } = views;
        let PendingOrderRequest { reply, unit, sent } = *self;
        let SentCommand { ref expect, account, ref client, .. } = sent;
        let (now, sequence) = (command.stamp, command.sequence);
        let facts = ResponseBuilder { events, accounts, market, unit, sequence };
        let may_defer = matches!(&reply, Reply::Socket { outbox, .. } if outbox.prefers_deferred());
        let deferred = if may_defer { facts.order_result(expect) } else { None };
        let in_sbe = if reply.is_sbe() { sbe_result(&facts, expect) } else { None };
        // Both are successes, and need no JSON now.
        let needs_json = deferred.is_none() && in_sbe.is_none();
        let result = if needs_json { facts.build(expect) } else { Ok(String::new()) };
        sent.record(executed, result.as_ref().err(), views);
        let limits = &mut views.limits;
        let mut used = RateLimitUsage::NOTHING;
        if reply.shows_limits() {
            if expect.orders_placed() > 0 {
                used.orders = limits.orders.counts(&limits.rules, account, now);
            }
            if let Some(client) = &client {
                used.weights = limits.usage.used(&limits.rules, client, now);
            }
        }
        match (reply, deferred, in_sbe) {
            (Reply::Socket { outbox, id, with_limits }, Some(result), _) => {
                let response =
                    OrderResponse { id, unit, result, used: with_limits.then_some(used) };
                outbox.defer_response(Box::new(response), measured);
            }
            (Reply::SbeSocket(reply), _, Some(result)) => {
                reply.send_encoded(&result, &used, measured)
            }
            (Reply::Rest { sender, .. }, _, Some(result)) => {
                // The client may have disconnected.
                drop(sender.send((RestResponse::Sbe(result, used), measured)));
            }
            (reply, ..) => reply.send_measured(ApiResponse { result, used }, measured),
        }
    }

    fn fail(self: Box<Self>, why: Failure) {
        self.reply.send(ApiResponse { result: Err(why.into()), used: RateLimitUsage::NOTHING });
    }
}

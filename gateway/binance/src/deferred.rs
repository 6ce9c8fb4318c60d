//! The frequent messages of the WebSocket API as unencoded data, which a writer thread encodes.
//!
//! They use the same encoders as messages that are encoded at once, and produce the same bytes.

use gateway_core::facts::{BalanceFacts, Encode, FillFacts, OrderFacts};
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::limits::RateLimitUsage;
use gateway_core::wire::websocket::codec::push_text;
use protocol::command::ClientOrderId;
use protocol::instrument::Symbol;
use protocol::{ExecutionId, Stamp};

use super::executions::{self, Execution, OrderResult};
use super::reply::{RequestId, limits};

/// The subscription that a user data event goes to.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Subscription {
    pub id: u32,
    pub unit: TimeUnit,
}

impl Subscription {
    fn encode(self, json: &mut Json, out: &mut Vec<u8>, event: impl FnOnce(&mut Json)) {
        json.reset(self.unit);
        json.object(|json| {
            json.number_field("subscriptionId", self.id);
            json.object_field("event", event);
        });
        push_text(out, &[json.bytes()]);
    }
}

/// An `executionReport` that is not about a prevented match.
#[derive(Debug)]
pub(crate) struct ExecutionReport {
    to: Subscription,
    facts: OrderFacts,
    execution: ExecutionId,
    kind: &'static str,
    client_order_id: ClientOrderId,
    original_client_order_id: ClientOrderId,
    fill: Option<FillFacts>,
    stamp: Stamp,
}

impl ExecutionReport {
    pub(crate) fn of(
        to: Subscription,
        report: &Execution<'_>,
        symbol: Symbol,
    ) -> Option<Box<dyn Encode>> {
        if report.prevention.is_some() {
            return None;
        }
        Some(Box::new(ExecutionReport {
            to,
            facts: OrderFacts { symbol, order: report.order.clone() },
            execution: report.execution,
            kind: report.kind,
            client_order_id: *report.client_order_id,
            original_client_order_id: *report.original_client_order_id,
            fill: report.fill.copied(),
            stamp: report.stamp,
        }))
    }
}

impl Encode for ExecutionReport {
    fn encode(&self, json: &mut Json, out: &mut Vec<u8>) {
        let report = Execution {
            order: &self.facts.order,
            execution: self.execution,
            kind: self.kind,
            client_order_id: &self.client_order_id,
            original_client_order_id: &self.original_client_order_id,
            fill: self.fill.as_ref(),
            prevention: None,
            stamp: self.stamp,
        };
        self.to.encode(json, out, |json| executions::execution(json, &report, &self.facts.symbol));
    }
}

/// An `outboundAccountPosition` of the two assets of one symbol.
#[derive(Debug)]
pub(crate) struct AccountPosition {
    pub to: Subscription,
    pub stamp: Stamp,
    pub updated: Stamp,
    pub balances: [BalanceFacts; 2],
}

impl Encode for AccountPosition {
    fn encode(&self, json: &mut Json, out: &mut Vec<u8>) {
        let AccountPosition { to, stamp, updated, balances } = *self;
        to.encode(json, out, |json| {
            executions::account_position(json, stamp, updated, balances.into_iter())
        });
    }
}

/// The response to a request that placed or canceled one order.
#[derive(Debug)]
pub(crate) struct OrderResponse {
    pub id: RequestId,
    pub unit: TimeUnit,
    pub result: OrderResult,
    /// `None` if the client wants no `rateLimits`.
    pub used: Option<RateLimitUsage>,
}

impl Encode for OrderResponse {
    fn encode(&self, json: &mut Json, out: &mut Vec<u8>) {
        json.reset(self.unit);
        json.object(|json| {
            json.raw_field("id", self.id.as_str());
            json.raw_field("status", "200");
            json.object_field("result", |json| match &self.result {
                OrderResult::Placed(OrderFacts { symbol, order }, kind, fills) => {
                    executions::new_order(json, symbol, order, *kind, fills);
                }
                OrderResult::Canceled(OrderFacts { symbol, order }, id) => {
                    executions::canceled(json, symbol, order, id);
                }
            });
            if let Some(used) = &self.used {
                json.array_field("rateLimits", |json| limits(json, used.iter()));
            }
        });
        push_text(out, &[json.bytes()]);
    }
}

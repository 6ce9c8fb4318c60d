//! The query for an order, and its result.

use anyhow::{Result, bail};
use protocol::command::ClientOrderId;
use protocol::futures::ALGO_ID_BASE;
use protocol::{AlgoId, OrderId};
use serde_json::Value;

use super::faults::concerns;
use super::timeline::CommandPosition;
use super::trail::AuditTrail;

/// The order to explain.
#[derive(Debug, Clone, Copy)]
pub(super) enum OrderQuery {
    Order(OrderId),
    /// An algo order, and the order that it has placed.
    Algo(AlgoId),
    /// By client order id: every order that ever had it, and rejected commands.
    Named(ClientOrderId),
}

impl OrderQuery {
    /// Parses an order id or an algo id, also in its printed form (`#7`). Any other text is a client order id, and the prefix
    /// `id:` makes a number one.
    pub(super) fn parse(text: &str) -> Result<OrderQuery> {
        let number = text.strip_prefix('#').filter(|it| it.bytes().all(|it| it.is_ascii_digit()));
        let text = number.unwrap_or(text);
        let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        if is_number {
            let id = text.parse().ok().filter(|id| *id > 0);
            let Some(id) = id else { bail!("{text} is no order id: they count from 1") };
            return Ok(match (ALGO_ID_BASE.0 + 1..2 * ALGO_ID_BASE.0).contains(&id) {
                true => OrderQuery::Algo(AlgoId(id)),
                false => OrderQuery::Order(OrderId(id)),
            });
        }
        let name = text.strip_prefix("id:").unwrap_or(text);
        match ClientOrderId::new(name) {
            Ok(name) if !name.is_empty() => Ok(OrderQuery::Named(name)),
            Ok(_) => bail!("an order id or a client order id is expected"),
            Err(error) => bail!("{name} is no client order id: {error}"),
        }
    }
}

/// The result of a query.
pub(super) struct Explanation {
    pub(super) query: String,
    /// In the order of the log.
    pub(super) trails: Vec<AuditTrail>,
    /// The number of older matches that are left out.
    pub(super) older: u64,
    /// The search covered the commands after `after`, up to and including `up_to`.
    pub(super) after: u64,
    pub(super) up_to: CommandPosition,
    /// The hits of fault rules that concern these orders, or requests that never became one.
    pub(super) fault_hits: Vec<Value>,
}

impl Explanation {
    /// Returns the hits that concern this order, or with `None` those that concern none of the orders.
    pub(super) fn hits_of(&self, trail: Option<&AuditTrail>) -> Vec<&Value> {
        let is_meant = |hit: &&Value| match trail {
            Some(trail) => concerns(hit, trail),
            None => !self.trails.iter().any(|trail| concerns(hit, trail)),
        };
        self.fault_hits.iter().filter(is_meant).collect()
    }
}

/// The log has no such order, or no longer has the command that placed it.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct NoSuchOrder(pub(super) String);

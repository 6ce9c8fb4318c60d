//! Admin routes for latency: overall, per account and per order. It is computed on a thread that may block.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::latency::{Latency, report};
use protocol::Stamp;

use super::orders::order_id;
use super::request::{Admin, AdminResult, find, object, rejection};
use super::venue::write_engine_placement;

impl Admin<'_> {
    /// Runs the query on a blocking thread. Returns its result and the current time, for converting its
    /// times.
    async fn measured<T: Send + 'static>(
        &self,
        query: impl FnOnce(&Latency) -> T + Send + 'static,
    ) -> Result<(T, (Stamp, u64)), ApiError> {
        let latency = Arc::clone(&self.gateway.scheduler.latency);
        if !latency.is_on() {
            let text = "latency is not measured: set latency.measure in the configuration";
            return Err(rejection(404, text));
        }
        let now = (self.gateway.views().now(), latency.now());
        let result = tokio::task::spawn_blocking(move || query(&latency)).await;
        Ok((result.map_err(|_| rejection(500, "the statistics could not be computed"))?, now))
    }

    /// Returns the statistics of all accounts, or of one.
    pub(super) async fn latency(&self, account: Option<&str>) -> AdminResult {
        let account = match account {
            None => None,
            Some(name) => Some(find(&self.core()?.views, name)?.id),
        };
        let query = move |latency: &Latency| match account {
            None => Some(latency.stats()),
            Some(account) => latency.stats_of(account),
        };
        let (stats, now) = self.measured(query).await?;
        let stats = stats.ok_or_else(|| rejection(404, report::TOO_MANY))?;
        let node = self.gateway.host.node.state();
        Ok(object(|json| {
            report::write_stats(json, &stats, now);
            write_engine_placement(json, node.engine.as_ref());
        }))
    }

    /// Returns when the request for an order passed each stage.
    pub(super) async fn trace(&self, id: &str) -> AdminResult {
        let id = order_id(id)?;
        let query = move |latency: &Latency| (latency.trace(id), latency.orders_max());
        let ((trace, orders_max), now) = self.measured(query).await?;
        let trace = trace.ok_or_else(|| {
            let text = format!(
                "not one of the newest {orders_max} orders, or not sent through this node since its \
                 start: see latency.traced_orders"
            );
            rejection(404, text)
        })?;
        let core = self.core()?;
        let account = core.views.accounts.account(trace.account);
        Ok(object(|json| {
            json.number_field("orderId", id.0);
            json.text_field("account", account.map_or("", |it| it.name.as_str()));
            report::write_trace(json, &trace, now);
        }))
    }
}

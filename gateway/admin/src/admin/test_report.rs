//! The admin route with the text of a failed test: what the bot sent, what was rejected, and what happened to its orders.

use std::sync::Arc;

use accounts::Page;
use gateway_core::error::ApiError;
use gateway_core::secret_filter::SECRETS;
use gateway_core::state::ExplainError;
use gateway_core::state::rejections::Rejection;
use gateway_faults::{Faults, handle_admin};
use protocol::instrument::Symbol;
use protocol::number::decimal;
use serde::Deserialize;
use serde_json::Value;

use super::request::{Admin, AdminResult, find, object, rejection};
use crate::test_report::language::Language;
use crate::test_report::requests::Requests;
use crate::test_report::section::section;
use crate::test_report::stream_advice::StreamAdvice;
use crate::test_report::subscriptions::Subscriptions;

const ORDERS_EXPLAINED: usize = 10;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct WantedReport {
    language: Language,
    lane: Option<String>,
    /// The account that makes the test's market.
    counterparty: String,
    #[serde(default)]
    with_orders: bool,
    /// The lane then lacks the earlier requests.
    #[serde(default)]
    was_restarted: bool,
}

impl Admin<'_> {
    pub(super) async fn test_report(
        &self,
        faults: Option<&Arc<Faults>>,
        account: &str,
    ) -> AdminResult {
        let wanted: WantedReport = self.read()?;
        self.wait_for_other_nodes().await?;
        let mut activity = match faults.zip(wanted.lane.as_deref()) {
            Some((faults, lane)) => self.traffic(faults, lane, &wanted).await?,
            None => Vec::new(),
        };
        activity.extend(self.rejected_orders(account)?);
        let mut orders = Vec::new();
        if wanted.with_orders {
            orders.extend(self.borrowed(account)?);
            orders.extend(self.explained_orders(account).await?);
        }
        Ok(object(|json| {
            json.texts_field("activity", &activity);
            json.texts_field("orders", &orders);
        }))
    }

    async fn traffic(
        &self,
        faults: &Arc<Faults>,
        lane: &str,
        wanted: &WantedReport,
    ) -> Result<Vec<String>, ApiError> {
        let lanes = get(faults, &["lanes"], "").await?;
        let own = lanes.as_array().into_iter().flatten().find(|known| known["name"] == lane);
        let url = own.and_then(|own| own["http"].as_str()).unwrap_or_default();
        let (requests, subscriptions) = read_record(faults, lane).await?;
        let recorded = self.recorded_symbols();
        let core = self.core()?;
        let mut lines = vec![requests.summary(url, wanted.was_restarted)];
        let has_book = find(&core.views, &wanted.counterparty)?.all_open_count() > 0;
        if requests.reads_market() && recorded.is_empty() && !has_book {
            let call = wanted.language.name("set_price");
            lines.push(format!("the test has no orders in the book: {call}() gives the bot a price, a bid and an ask"));
        }
        lines.extend(requests.errors());
        // Each one is named, because any of them may be what the bot waits for.
        if !subscriptions.silent.is_empty() {
            let advice = StreamAdvice {
                market: &core.views.market,
                recorded: &recorded,
                language: wanted.language,
            };
            lines.push("streams that have sent nothing:".to_owned());
            lines.extend(subscriptions.silent.iter().map(|subscription| advice.line(subscription)));
        }
        Ok(lines)
    }

    fn recorded_symbols(&self) -> Vec<Symbol> {
        let player = self.gateway.host.mirrors.as_ref().filter(|mirrors| mirrors.clock().is_some());
        player
            .into_iter()
            .flat_map(|mirrors| mirrors.fidelity())
            .map(|mirror| mirror.symbol)
            .collect()
    }

    fn rejected_orders(&self, account: &str) -> Result<Vec<String>, ApiError> {
        let core = self.core()?;
        let account = find(&core.views, account)?.id;
        let rejections = core.shared.console.rejections.lock();
        let mut lines = Vec::from_iter(rejections.newest(Some(account)).map(rejection_line));
        lines.reverse();
        Ok(section("rejected orders", &lines))
    }

    fn borrowed(&self, account: &str) -> Result<Option<String>, ApiError> {
        let core = self.core()?;
        let account = find(&core.views, account)?.id;
        let mut debts = Vec::new();
        for (asset, amount) in core.views.accounts.short_sales.debts_of(account) {
            if let Some(name) = core.views.market.asset(asset).filter(|_| !amount.is_zero()) {
                debts.push(format!("{} {name}", decimal(amount)));
            }
        }
        Ok((!debts.is_empty()).then(|| format!("the account has borrowed {}", debts.join(", "))))
    }

    async fn explained_orders(&self, account: &str) -> Result<Vec<String>, ApiError> {
        let mut lines = Vec::new();
        for (kind, mut ids) in self.order_ids(account)? {
            ids.sort_unstable();
            lines.push(match ids.len() {
                0 => continue,
                1..=ORDERS_EXPLAINED => format!("{kind}:"),
                count => format!("the last {ORDERS_EXPLAINED} of {count} {kind}:"),
            });
            for id in ids.split_off(ids.len().saturating_sub(ORDERS_EXPLAINED)) {
                // It reads the log, so it must not run on the view thread.
                let host = Arc::clone(&self.gateway.host);
                let read = tokio::task::spawn_blocking(move || {
                    host.store.explain_as_text(&id.to_string())
                });
                let (Ok(text)
                | Err(ExplainError::NoSuchOrder(text) | ExplainError::Unreadable(text))) =
                    read.await.map_err(|_| rejection(500, "the reader of the log failed"))?;
                lines.push(format!("\n{}", text.trim()));
            }
            lines.push(String::new());
        }
        if lines.is_empty() {
            lines.push("the account has no orders".to_owned());
        }
        Ok(lines)
    }

    fn order_ids(&self, account: &str) -> Result<[(&'static str, Vec<u64>); 2], ApiError> {
        let core = self.core()?;
        let account = find(&core.views, account)?;
        let mut orders = Vec::new();
        for instrument in core.views.market.all_instruments() {
            let kept =
                core.views.accounts.orders_in(account.id, instrument.id, &Page::newest(usize::MAX));
            orders.extend(kept.iter().map(|order| order.id.0));
        }
        let algos = account.futures.algos().map(|algo| algo.id.0).collect();
        Ok([("orders", orders), ("algo orders", algos)])
    }
}

fn rejection_line(rejected: &Rejection) -> String {
    let asked =
        Vec::from_iter(rejected.params.iter().map(|(name, value)| format!("{name}={value}")));
    let check = rejected.check.map(|reason| format!(" ({})", reason.as_str())).unwrap_or_default();
    let line = format!(
        "{} {}: {} {}{check}",
        rejected.method,
        asked.join(" "),
        rejected.code,
        rejected.text
    );
    SECRETS.hide(&line).into_owned()
}

async fn read_record(
    faults: &Arc<Faults>,
    lane: &str,
) -> Result<(Requests, Subscriptions), ApiError> {
    let began_ms = platform::now_ns() / protocol::MILLISECOND_NS;
    let mut requests = Requests::default();
    let mut subscriptions = Subscriptions::default();
    let mut after = 0;
    loop {
        let page = get(faults, &["lanes", lane, "record"], &format!("after={after}")).await?;
        // In a gap of the record, any stream may have sent.
        if page["lost"] != 0 {
            subscriptions.silent.clear();
        }
        let entries = page["entries"].as_array().map_or(&[][..], Vec::as_slice);
        for entry in entries {
            requests.read(entry);
            subscriptions.read(entry);
        }
        // The record of a busy bot has no end.
        let Some(last) = entries.last().filter(|last| last["time"].as_u64() <= Some(began_ms))
        else {
            return Ok((requests, subscriptions));
        };
        after = last["number"].as_u64().unwrap_or(u64::MAX);
    }
}

async fn get(faults: &Arc<Faults>, path: &[&str], query: &str) -> Result<Value, ApiError> {
    let text = handle_admin(faults, "GET", path, query, &[]).await?;
    // A page can have megabytes, which must not hold up the view thread.
    let parsed = tokio::task::spawn_blocking(move || serde_json::from_str::<Value>(&text)).await;
    parsed
        .ok()
        .and_then(Result::ok)
        .ok_or_else(|| rejection(500, "the record of the lane is unreadable"))
}

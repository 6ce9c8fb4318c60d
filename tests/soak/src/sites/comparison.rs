//! After a takeover: compares the new primary, its readers and the list of losses with the clients' record.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use test_support::nats::Nats;

use super::machines::Machines;
use super::takeover::Takeover;
use super::trading::{Acknowledged, BUYER, Trading, items};
use crate::client::{FUTURES_SYMBOL, NOT_FOUND};
use crate::nats::{delete_stream, stored_trades};
use crate::verdicts::Check;

const NATS_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) fn compare(
    machines: &mut Machines,
    trading: &mut Trading,
    primary: usize,
    takeover: Takeover,
    promotion: &Value,
    lost: &Value,
) -> Result<()> {
    let client = &machines.client;
    let names_gap = |cause: &str| lost["gaps"].to_string().contains(cause);
    let may_lack_entries = match takeover {
        Takeover::PowerFailure => names_gap("restarted without a clean stop"),
        Takeover::Retention => names_gap("retention"),
        Takeover::Switchover | Takeover::Forced | Takeover::Reboot => false,
    };
    let mut kept = BTreeSet::new();
    for order in std::mem::take(&mut trading.orders) {
        let is_kept = has_order(machines, primary, &order)?;
        let listed = items(&lost["accounts"][&order.account]["orders"]);
        let is_listed = listed.iter().any(|entry| entry["clientOrderId"] == order.name.as_str());
        let holds = if is_kept { !is_listed } else { is_listed || may_lack_entries };
        client.expect(Check::SitesLosses, holds, || {
            format!(
                "{takeover:?}: order {} is kept: {is_kept}, and listed: {is_listed}",
                order.name
            )
        });
        if is_kept {
            kept.insert(order.id);
        } else {
            let is_in_time =
                promotion["completeUntil"].as_u64().is_some_and(|time| time <= order.time_ms);
            client.expect(
                Check::SitesLosses,
                is_in_time && takeover != Takeover::Switchover,
                || {
                    format!(
                        "{takeover:?}: order {} of {} is lost, and the promotion is {promotion}",
                        order.name, order.time_ms
                    )
                },
            );
        }
    }
    for change in std::mem::take(&mut trading.changes) {
        let list = &lost["accounts"][change.account][change.list];
        client.expect(
            Check::SitesLosses,
            list.to_string().contains(&change.text) || may_lack_entries,
            || {
                format!(
                    "{takeover:?}: the {} of {} lack {}: {list}",
                    change.list, change.account, change.text
                )
            },
        );
    }
    compare_database(machines, primary, &kept)?;
    compare_fan_out(machines, primary, takeover, lost)
}

/// A bot asks for candles as soon as the new primary is ready.
pub(super) fn check_mirror(machines: &Machines, node: usize) -> Result<()> {
    let get =
        |route: &str| machines.client.get(node, &format!("/api/v3/{route}&symbol=SOLUSDT")).body;
    let candles = items(&get("klines?interval=1m&limit=500")).len();
    let first = get("depth?limit=5")["lastUpdateId"].take();
    let has_moved = || {
        let depth = get("depth?limit=5");
        (depth["lastUpdateId"] != first && !items(&depth["bids"]).is_empty()).then_some(())
    };
    let has_moved = machines.within(has_moved)?.is_some();
    machines.client.expect(Check::SitesMirror, candles == 500 && has_moved, || {
        format!("node {node} has {candles} candles, and its book moves: {has_moved}")
    });
    Ok(())
}

fn has_order(machines: &Machines, node: usize, order: &Acknowledged) -> Result<bool> {
    let path = if order.symbol == FUTURES_SYMBOL { "/fapi/v1/order" } else { "/api/v3/order" };
    let parameters = json!({ "symbol": order.symbol, "origClientOrderId": order.name });
    let found = machines.within(|| {
        let response = machines.client.signed(node, ("GET", path), &order.account, &parameters);
        (response.is_ok() || response.code() == Some(NOT_FOUND)).then(|| response.is_ok())
    })?;
    found.with_context(|| format!("node {node} does not say whether it has order {}", order.name))
}

/// A standby that has fetched a snapshot has a gap, and must then say so.
fn compare_database(machines: &Machines, node: usize, kept: &BTreeSet<u64>) -> Result<()> {
    let sql =
        format!("SELECT order_id FROM orders WHERE order_id >= {}", kept.first().unwrap_or(&0));
    let is_complete = || {
        let csv = machines
            .node(node)
            .tool(&["report", "--csv", "--sql", &sql, "--data"])
            .unwrap_or_default();
        kept.is_subset(&csv.lines().filter_map(|line| line.parse().ok()).collect())
    };
    let holds =
        machines.within(|| (is_complete() || names(machines, node, "report")).then_some(()))?;
    machines.client.expect(Check::SitesDatabase, holds.is_some(), || {
        format!("the database of node {node} lacks orders, and /readyz does not say so")
    });
    Ok(())
}

fn compare_fan_out(
    machines: &mut Machines,
    node: usize,
    takeover: Takeover,
    lost: &Value,
) -> Result<()> {
    let Some(nats) = machines.nats.as_ref().map(Nats::address) else { return Ok(()) };
    let fills = machines.client.fills(node, BUYER, None).context("no fills")?;
    let newest = fills.last().context("no fills")?.trade;
    let stored = || stored_trades(nats, newest, NATS_TIMEOUT).unwrap_or_default();
    let has_newest = || stored().last() == Some(&newest);
    let has_stopped = || takeover != Takeover::Switchover && names(machines, node, "fan-out");
    let holds = machines.within(|| (has_newest() || has_stopped()).then_some(()))?;
    machines.client.expect(Check::SitesFanOut, holds.is_some(), || {
        format!(
            "{takeover:?}: NATS lacks trade {newest}; /readyz: {}",
            machines.client.get(node, "/readyz").body
        )
    });
    if !has_newest() {
        // NATS 2.9 removes the files later, and with them those of a new stream of that name.
        machines.while_paused(node, || delete_stream(nats))?;
        let has_resumed = machines.within(|| has_newest().then_some(()))?.is_some();
        machines.client.expect(Check::SitesFanOut, has_resumed, || {
            "nothing is published after the stream was deleted".to_owned()
        });
    }
    let stored = stored();
    let lost_fills = items(&lost["accounts"][BUYER]["fills"]).iter();
    let exported =
        lost_fills.filter_map(|fill| fill["tradeId"].as_u64()).find(|id| stored.contains(id));
    machines.client.expect(Check::SitesFanOut, exported.is_none(), || {
        format!("{takeover:?}: the stream goes on, and has the lost trade {exported:?}")
    });
    Ok(())
}

/// Whether `/readyz` has a problem with this reader.
fn names(machines: &Machines, node: usize, reader: &str) -> bool {
    machines.client.get(node, "/readyz").body["problems"].to_string().contains(reader)
}

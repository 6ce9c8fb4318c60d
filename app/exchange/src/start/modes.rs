//! The settings and features that each kind of process has (docs/operate/modes.md).
//!
//! A setting without effect gives a warning and not an error, because a node and its gateways usually share one file.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use bus::Bus;
use store::runtime::StatusWord;
use tracing::warn;

use crate::run_state::RunState;
use crate::start::Startup;

/// The market of a node, as the control block numbers it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MarketKind {
    Own,
    Live,
    Recorded,
}

impl MarketKind {
    pub(crate) fn of(start: &Startup<'_>) -> MarketKind {
        match start.sources.as_ref().map(|it| it.recorded_from) {
            None => MarketKind::Own,
            Some(None) => MarketKind::Live,
            Some(Some(_)) => MarketKind::Recorded,
        }
    }
}

/// The part of the exchange that uses a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Part {
    Node,
    Gateway,
    Both,
}

/// The first row whose prefix matches a key counts.
const PARTS: [(Part, &[&str]); 4] = [
    (
        Part::Node,
        &["server.idempotency_window_s", "data.runtime_directory", "history.past_candles"],
    ),
    (
        Part::Gateway,
        &[
            "server.",
            "admin.",
            "faults.",
            "fix.order_entry",
            "fix.drop_copy",
            "fix.market_data",
            "fix.comp_id",
            "fix.reset_time",
            "history.resume_messages",
            "history.replay_bytes_max",
            "latency.traced_orders",
            "threads.orders",
            "threads.writers",
            "[[fault]]",
        ],
    ),
    (
        Part::Both,
        &[
            "data.directory",
            "demo.",
            "fix.resend_messages",
            "history.",
            "latency.measure",
            "limits.ring_bytes",
            "log.format",
            "report.",
            "threads.waiting",
            "tls.",
        ],
    ),
    (
        Part::Node,
        &[
            "cluster.",
            "data.private",
            "fanout.",
            "feed.",
            "itch.",
            "limits.",
            "log.",
            "standby.",
            "synthetic.",
            "threads.",
            "[[mirror]]",
        ],
    ),
];

fn part_of(key: &str) -> Option<Part> {
    PARTS.iter().find(|it| it.1.iter().any(|prefix| key.starts_with(prefix))).map(|it| it.0)
}

/// Logs the settings that have no effect in this process, with the reason.
pub(crate) fn warn_of_unused_settings(start: &Startup<'_>, run: &RunState, has_node: bool) {
    let tables = [
        ("[[fault]]", start.config.fault_rules.len()),
        ("[[mirror]]", start.config.venue.mirrors.len()),
    ];
    let tables = tables.into_iter().filter(|it| it.1 > 0).map(|it| it.0);
    let mut unused = BTreeMap::<_, Vec<_>>::new();
    for key in start.config.changed_settings().chain(tables) {
        let reason = match part_of(key) {
            Some(Part::Node) if !has_node => Some("in `run gateway`, only in its node"),
            Some(Part::Gateway) if !start.has_gateway => Some(ONLY_IN_GATEWAYS),
            _ => missing_condition(start, run, key),
        };
        reason.into_iter().for_each(|reason| unused.entry(reason).or_default().push(key));
    }
    for (reason, keys) in unused {
        warn!("no effect {reason}: {}", keys.join(", "));
    }
}

const ONLY_IN_GATEWAYS: &str = "in `run node`, only in its gateways";

/// What else a setting needs to have an effect.
fn missing_condition(start: &Startup<'_>, run: &RunState, key: &str) -> Option<&'static str> {
    let (local, market) = (&start.config.local, MarketKind::of(start));
    let is_other_role = |name| {
        gateway_fix::Role::ALL
            .iter()
            .any(|it| it.as_str() == name && !it.belongs_to(local.gateway.role))
    };
    Some(match key.split_once('.').unwrap_or((key, "")) {
        ("cluster", _) if start.is_single_node() => "without cluster.node",
        ("fanout", _) if start.fanout.is_none() => "without fanout.url",
        ("feed", _) if local.feed.sources.is_empty() => "without feed.sources or --mirror",
        ("itch", _) if run.itch.is_none() => "without itch.groups",
        ("tls", _) if !start.has_gateway && run.itch.is_none() => ONLY_IN_GATEWAYS,
        ("tls", _) if !start.has_tls() => "without tls.mode",
        ("fix", name) if is_other_role(name) => "with this --role",
        ("faults", _) if !local.injects_faults => "without faults.enabled",
        ("log", "archive") | ("limits", "reader_behind_bytes_max")
            if local.retention_bytes_max == 0 =>
        {
            "without limits.retention_bytes_max"
        }
        ("demo", _) | ("server", "demo_remote") if start.demo.is_none() => "without --demo",
        ("synthetic", _) | ("history", "past_candles") if market != MarketKind::Recorded => {
            "without --market"
        }
        ("[[mirror]]", _) if market == MarketKind::Own => "without --mirror or --market",
        _ => return None,
    })
}

/// Checks that a gateway in another process can serve the market of this node.
pub(crate) fn check_attachment(bus: &Bus) -> Result<()> {
    let market = bus.control.read(StatusWord::Market);
    ensure!(
        market != MarketKind::Recorded as u64,
        "`run gateway` cannot serve a recorded market: only the process of `serve --market` has its clock and its \
         history, so connect to that"
    );
    if market == MarketKind::Live as u64 {
        warn!(
            "`run gateway` has neither /feed/v1/mirror and its stream nor the downloaded candles of a mirror: ask \
             `serve --mirror` for those"
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_setting_belongs_to_a_part() {
        for setting in config::SETTINGS.iter() {
            assert!(part_of(setting.key).is_some(), "{}", setting.key);
        }
    }
}

//! The settings and flags that decide how a site trades, and that no log records. A standby compares them with its
//! primary's. The tests list all others, so a new one must be declared.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use cli_support::text::decimal;
use config::{Config, EffectiveValue};
use protocol::Amount;

use crate::arguments::{DEFAULT_SEED, Serve};
use crate::market_flags::Markets;

const SETTINGS: &[&str] = &[
    "server.connections_max",
    "server.connects_per_five_minutes",
    "server.streams_max",
    "server.stream_messages_per_second",
    "server.request_bytes_max",
    "server.idle_timeout_ms",
    "server.ping_interval_ms",
    "server.pong_timeout_ms",
    "server.connection_age_max_s",
    "server.rate_limits",
    "server.limits_by",
    "server.idempotency_window_s",
    "server.listen_keys",
    "server.removed_fields",
    "feed.generated",
    "feed.bitget_version",
    "feed.bitget_channel",
    "feed.levels_max",
    "feed.delay_max_ms",
    "fix.comp_id",
    "fix.reset_time",
    "faults.seed",
    "demo.extras",
];

/// Each site has its own addresses for these, but clients need them on at both.
const SERVICES: &[&str] =
    &["fix.order_entry", "fix.drop_copy", "fix.market_data", "itch.groups", "fanout.url"];

const ON: &str = "on";

/// By name. Defaults are left out, so that a release with further settings can follow an older one.
pub(crate) fn values(args: &Serve, markets: &Markets, config: &Config) -> BTreeMap<String, String> {
    let mut values = BTreeMap::<String, BTreeSet<String>>::new();
    let mut add = |name: &str, value: &str| {
        values.entry(name.to_owned()).or_default().insert(value.to_owned());
    };
    for (flag, value) in flags(args, markets) {
        // The books of `--feed` are among `feed.sources`.
        if flag != "feed" {
            add(&format!("--{flag}"), value.as_deref().unwrap_or(ON));
        }
    }
    let changed = Vec::from_iter(config.changed_settings());
    for EffectiveValue { key, value, .. } in config.effective() {
        let is_changed_among =
            |keys: &[&str]| keys.contains(&key.as_str()) && changed.contains(&key.as_str());
        if is_changed_among(SETTINGS) || key.starts_with("mirror.") {
            // The order within a list does not matter.
            value.trim_matches(['[', ']']).split(", ").for_each(|item| add(key, item));
        } else if is_changed_among(SERVICES) {
            add(key, ON);
        }
    }
    // Flags change these three, so the values in force count.
    let local = &config.local;
    local.feed.sources.iter().for_each(|source| add("feed.sources or --feed", source));
    if local.tls.mode != tls::Mode::Off {
        add("tls.mode", ON);
    }
    if local.injects_faults {
        add("faults.enabled", ON);
    }
    for (name, rule) in &config.fault_rules {
        add(&format!("the fault rule {name}"), &format!("`{}`", rule.summary()));
    }
    for instrument in &config.venue.instruments {
        if let Some(prices) = instrument.prices.generated() {
            let name = format!("the price generator of {}", instrument.definition.symbol);
            add(&name, &format!("seed {}", prices.seed));
            add(&name, &format!("volatility {}", decimal(Amount(prices.volatility.into()))));
            add(&name, &format!("trend {}", decimal(Amount(prices.trend.into()))));
            add(&name, &format!("book {}", prices.has_book));
        }
    }
    values.into_iter().map(|(name, items)| (name, Vec::from_iter(items).join(", "))).collect()
}

/// The compared flags that are given, with values that their parsers accept.
pub(crate) fn flags(args: &Serve, markets: &Markets) -> Vec<(&'static str, Option<String>)> {
    let account = &args.account;
    let switches = [
        ("demo", args.demo),
        ("stocks", args.stocks),
        ("no-bots", args.no_bots),
        ("fee-in-bnb", account.fee_in_bnb),
        ("hedge-mode", account.hedge_mode),
        // Without the demo, it only shapes a new `stocks.toml`.
        ("short-sales", account.short_sales && args.demo),
        ("futures", markets.futures),
        ("intraday", markets.prices.intraday),
        ("mirror-bots", markets.mirror_bots),
    ];
    let mut values = Vec::from_iter(markets.prices.values());
    if args.seed() != DEFAULT_SEED {
        values.push(("seed", args.seed().to_string()));
    }
    values.extend(args.scenario.clone().map(|name| ("scenario", name)));
    values.extend(args.latency.map(|latency| ("latency", format!("{}ms", latency.as_millis()))));
    values.extend(account.fee.map(|rates| ("fee", rates.fractions().join(","))));
    values.extend(account.borrow_fee_text().map(|rate| ("borrow-fee", rate)));
    for (asset, amount) in &account.funds {
        values.push(("funds", format!("{asset}={}", decimal(amount))));
    }
    let lists =
        [("feed", &markets.feed), ("mirror", &markets.mirror), ("symbols", &markets.read.symbols)];
    for (flag, items) in lists {
        values.extend(items.iter().map(|item| (flag, item.clone())));
    }
    let switches = switches.into_iter().filter(|(_, is_on)| *is_on).map(|(flag, _)| (flag, None));
    switches.chain(values.into_iter().map(|(flag, value)| (flag, Some(value)))).collect()
}

//! Trading rules and risk limits: their parsing from the file, and their text in a plan.

use super::reader::{Item, Result, Section};
use gateway_core::calendar::{parse_status, settable_words};
use gateway_core::exchange_info::shape::{Kind, decimal_text};
use protocol::command::*;
use protocol::{Amount, InstrumentStatus, Price};

/// Limits of multiples and of the band (docs/internals/rules.md §2).
const MULTIPLE_MAX: u64 = (1 << 32) * protocol::SCALE;
const VOLATILITY_MINUTES_MAX: u32 = 60;

/// `[instrument.trading]`; a key that is left out is no rule.
pub(crate) fn trading(mut section: Section<'_, '_>) -> Result<TradingRules> {
    if section.is_removed()? {
        return Ok(TradingRules::default());
    }
    let rules = TradingRules {
        bid_limit_up: multiple(&mut section, "bid_limit_up")?,
        bid_limit_down: multiple(&mut section, "bid_limit_down")?,
        ask_limit_up: multiple(&mut section, "ask_limit_up")?,
        ask_limit_down: multiple(&mut section, "ask_limit_down")?,
        external_reference: Price(decimal(&mut section, "reference_price")?),
        bucket_width_ms: count(&mut section, "bucket_width_ms", BUCKET_WIDTH_MS_MAX)?,
        bucket_count: count(&mut section, "bucket_count", REFERENCE_BUCKETS_MAX)?,
        volatility_band: multiple(&mut section, "volatility_band")?,
        volatility_minutes: count(&mut section, "volatility_minutes", VOLATILITY_MINUTES_MAX)?,
        volatility_auction_s: count(
            &mut section,
            "volatility_auction_s",
            VOLATILITY_AUCTION_S_MAX,
        )?,
    };
    if (rules.bucket_width_ms == 0) != (rules.bucket_count == 0) {
        let what = format!("[{}] has one of bucket_width_ms and bucket_count", section.path);
        return Err(section.error(what, "both, or neither"));
    }
    if rules.volatility_band != 0 && rules.volatility_auction_s == 0 {
        let what = format!("[{}] has a volatility_band without an auction", section.path);
        return Err(section.error(what, "volatility_auction_s = 120"));
    }
    section.finish()?;
    Ok(rules)
}

fn decimal(section: &mut Section<'_, '_>, key: &str) -> Result<u64> {
    let units = section.value(key, 0, "0", |item| item.number(Kind::Decimal))?;
    Ok(u64::try_from(units).unwrap_or(u64::MAX))
}

fn multiple(section: &mut Section<'_, '_>, key: &str) -> Result<u64> {
    let in_range = |item: &Item<'_, '_>| match item.number(Kind::Decimal)? {
        units if units <= u128::from(MULTIPLE_MAX) => Ok(units),
        _ => Err(item.error(format!("`{}` is out of range", item.path), "0 to 4294967296")),
    };
    let units = section.value(key, 0, "0", in_range)?;
    Ok(u64::try_from(units).unwrap_or(u64::MAX))
}

fn count(section: &mut Section<'_, '_>, key: &str, max: u32) -> Result<u32> {
    section.value(key, 0, "0", |item| item.integer(0, max))
}

/// A status that the file may set.
pub(crate) fn status(item: &Item<'_, '_>) -> Result<InstrumentStatus> {
    let allowed = settable_words();
    let text = item.text(&allowed)?;
    let unknown = || item.error(format!("`{}`: {text:?} is unknown", item.path), allowed.clone());
    parse_status(text).ok_or_else(unknown)
}

/// The limits of a `[[risk]]`; one that is left out is no limit.
pub(crate) fn risk_limits(section: &mut Section<'_, '_>) -> Result<RiskLimits> {
    let amount = |section: &mut Section<'_, '_>, key: &str| {
        let units = section.value(key, 0, "0", |item| item.number(Kind::Amount))?;
        Ok(i128::try_from(units).map_or(Amount::MAX, Amount))
    };
    Ok(RiskLimits {
        order_notional_max: amount(section, "order_notional_max")?,
        open_orders_max: count(section, "open_orders_max", u32::MAX)?,
        day_quantity_max: amount(section, "day_quantity_max")?,
        collar: decimal(section, "collar")?,
    })
}

/// Every rule with its key, always in the same order.
pub(crate) fn rules_fields(rules: &TradingRules) -> Vec<(&'static str, String)> {
    let decimal = |units: u64| decimal_text(u128::from(units));
    vec![
        ("bid_limit_up", decimal(rules.bid_limit_up)),
        ("bid_limit_down", decimal(rules.bid_limit_down)),
        ("ask_limit_up", decimal(rules.ask_limit_up)),
        ("ask_limit_down", decimal(rules.ask_limit_down)),
        ("reference_price", decimal(rules.external_reference.0)),
        ("bucket_width_ms", rules.bucket_width_ms.to_string()),
        ("bucket_count", rules.bucket_count.to_string()),
        ("volatility_band", decimal(rules.volatility_band)),
        ("volatility_minutes", rules.volatility_minutes.to_string()),
        ("volatility_auction_s", rules.volatility_auction_s.to_string()),
    ]
}

/// The limits that are set, as text.
pub(crate) fn risk_text(limits: &RiskLimits) -> String {
    let amount = |amount: Amount| decimal_text(amount.0.unsigned_abs());
    let fields = [
        ("order_notional_max", amount(limits.order_notional_max)),
        ("open_orders_max", limits.open_orders_max.to_string()),
        ("day_quantity_max", amount(limits.day_quantity_max)),
        ("collar", decimal_text(u128::from(limits.collar))),
    ];
    let some = fields.into_iter().filter(|(_, value)| value != "0");
    match some.map(|(key, value)| format!("{key} {value}")).collect::<Vec<_>>().join(" ") {
        text if text.is_empty() => "none".to_string(),
        text => text,
    }
}

//! Endpoints for execution rules, reference prices and auctions.

use gateway_core::calendar::write_trading_day;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::lists::List;
use marketdata::{Instrument, Market};
use protocol::command::TradingRules;

use super::read::{self, SymbolSelection};
use binance_api::endpoint::Call;
use binance_api::market_data::PriceClock;
use binance_api::params::Params;
use binance_api::rows;

/// Weight of a request for the execution rules of many symbols.
const WEIGHT_MAX: u32 = 40;
/// The calculation type of an external reference price: an operator sets it (price_range_execution_rules.md).
const SET_BY_HAND: u32 = 0;
/// Multipliers are shown with four decimals unless they need more, as in Binance's examples.
const MULTIPLIER_DIGITS: usize = 4;
const MULTIPLIER_UNITS: u64 = 10_000;

/// 2 for each symbol.
pub(super) fn execution_rules_weight(params: &Params<'_>) -> u32 {
    match read::symbols_count(params) {
        Some(count) => count.clamp(1, WEIGHT_MAX / 2) * 2,
        None => WEIGHT_MAX,
    }
}

/// `executionRules`: lists the symbols that have rules.
pub(super) fn execution_rules(views: &Views, call: &Call<'_>) -> Result<List, ApiError> {
    let is_named = call.params.has("symbol") || call.params.has("symbols");
    if is_named && call.params.has("symbolStatus") {
        return Err(ApiError::bad_combination());
    }
    let selection = SymbolSelection::of(&views.market, call.params)?;
    let has_some = |it: &&Instrument| multipliers(it.reference.rules()).iter().any(|it| it.1 != 0);
    let instruments = selection.list().iter().copied().filter(has_some);
    let around = "{\"symbolRules\":[]}".to_owned();
    Ok(rows::list(call.unit, around, "]}".len(), instruments, |instrument| {
        let symbol = instrument.definition.symbol;
        let multipliers = multipliers(instrument.reference.rules());
        move |json: &mut Json| {
            json.text_field("symbol", symbol.as_str());
            json.array_field("rules", |json| price_range(json, &multipliers));
        }
    }))
}

fn multipliers(rules: &TradingRules) -> [(&'static str, u64); 4] {
    [
        ("bidLimitMultUp", rules.bid_limit_up),
        ("bidLimitMultDown", rules.bid_limit_down),
        ("askLimitMultUp", rules.ask_limit_up),
        ("askLimitMultDown", rules.ask_limit_down),
    ]
}

/// A multiplier of 0 is no rule and not shown.
fn price_range(json: &mut Json, multipliers: &[(&'static str, u64)]) {
    json.object(|json| {
        json.text_field("ruleType", "PRICE_RANGE");
        for (name, multiplier) in multipliers.iter().filter(|(_, multiplier)| *multiplier != 0) {
            match multiplier % MULTIPLIER_UNITS {
                0 => {
                    let short = i128::from(multiplier / MULTIPLIER_UNITS);
                    json.fixed_field(name, short, MULTIPLIER_DIGITS);
                }
                _ => json.fixed_field(name, i128::from(*multiplier), 8),
            }
        }
    });
}

/// Returns the requested instrument, if it has a source for a reference price.
fn with_reference_price<'m>(
    market: &'m Market,
    call: &Call<'_>,
) -> Result<&'m Instrument, ApiError> {
    let status = read::status(call.params)?;
    let instrument = read::instrument(market, call.params)?;
    read::matches(instrument, status)?;
    let none = || ApiError::new(-2043, "This symbol doesn't have a reference price.");
    if instrument.reference.is_defined() { Ok(instrument) } else { Err(none()) }
}

/// `referencePrice`.
pub(super) fn reference_price(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let instrument = with_reference_price(&views.market, call)?;
    let time = PriceClock::of(call).time(instrument);
    Ok(Json::of(call.unit, |json| {
        json.text_field("symbol", instrument.symbol());
        json.field_or_null("referencePrice", instrument.reference_price(time), Json::decimal_field);
        json.time_field("timestamp", time);
    }))
}

/// `referencePrice.calculation`.
pub(super) fn calculation(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let instrument = with_reference_price(&views.market, call)?;
    let rules = instrument.reference.rules();
    Ok(Json::of(call.unit, |json| {
        json.text_field("symbol", instrument.symbol());
        if rules.external_reference.is_zero() {
            json.text_field("calculationType", "ARITHMETIC_MEAN");
            json.number_field("bucketCount", rules.bucket_count);
            json.number_field("bucketWidthMs", rules.bucket_width_ms);
        } else {
            json.text_field("calculationType", "EXTERNAL");
            json.number_field("externalCalculationId", SET_BY_HAND);
        }
    }))
}

/// `auction` (*ours*): the trading day, and the running auction or the last one.
pub(super) fn auction(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let instrument = read::instrument(&views.market, call.params)?;
    Ok(Json::of(call.unit, |json| {
        json.text_field("symbol", instrument.symbol());
        json.text_field("status", instrument.definition.status.as_str());
        if let Some(day) = &instrument.day {
            write_trading_day(json, day);
        }
        let Some(auction) = &instrument.auction else {
            return json.null_field("auction");
        };
        json.object_field("auction", |json| {
            json.flag_field("isRunning", auction.is_collecting);
            json.decimal_field("price", auction.price);
            json.decimal_field("quantity", auction.quantity);
            json.text_field("surplusSide", auction.surplus_side.as_str());
            json.decimal_field("surplus", auction.surplus);
            json.decimal_field("reference", auction.reference);
            json.time_field("time", auction.stamp);
        });
    }))
}

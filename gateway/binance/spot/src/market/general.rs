//! General endpoints: `ping`, `time` and `exchangeInfo`.

use gateway_core::error::ApiError;
use gateway_core::exchange_info::shape::permission_bit;
use gateway_core::exchange_info::{DisplayOptions, exchange_filters, symbol};
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::limits::LimitScope;
use gateway_core::state::lists::List;
use marketdata::{Instrument, Market};
use protocol::RateLimitKind;
use protocol::instrument::flag;

use super::read;
use binance_api::endpoint::Call;
use binance_api::market_data::rate_limit;
use binance_api::params::Params;
use binance_api::rows;

/// Features that are not implemented. They are never shown as allowed, whatever a definition says.
const UNSUPPORTED: u32 = flag::MARGIN;

/// The default filter on symbol permissions.
const DEFAULT_PERMISSIONS: &[&str] = &["SPOT", "MARGIN", "LEVERAGED"];

/// `ping`.
pub(super) fn ping() -> String {
    "{}".to_owned()
}

/// `time`.
pub(super) fn time(call: &Call<'_>) -> String {
    Json::of(call.unit, |json| json.time_field("serverTime", call.now))
}

/// The WebSocket API shows the limit of connections in place of that of raw requests.
fn rate_limits(json: &mut Json, call: &Call<'_>) {
    let rules = call.shared.limits().rules(LimitScope::Spot);
    let shown = |kind| !call.is_socket || kind != RateLimitKind::RawRequests;
    for rule in rules.iter().filter(|rule| shown(rule.kind)) {
        let kind = rule.kind.as_str();
        let interval = rule.interval.as_str();
        json.object(|json| rate_limit(json, kind, interval, rule.interval_count, rule.limit));
    }
    let connects_max = call.shared.options.connects_per_five_minutes;
    if call.is_socket && connects_max > 0 {
        json.object(|json| rate_limit(json, "CONNECTIONS", "MINUTE", 5, connects_max));
    }
}

/// `exchangeInfo`.
pub(super) fn exchange_info(views: &Views, call: &Call<'_>) -> Result<List, ApiError> {
    let permission_sets = call.params.boolean("showPermissionSets")?.unwrap_or(true);
    let shown = DisplayOptions { flags: !UNSUPPORTED, permission_sets };
    let symbols = symbols(&views.market, call.params)?;
    let around = Json::of(call.unit, |json| {
        json.text_field("timezone", "UTC");
        json.time_field("serverTime", call.now);
        json.array_field("rateLimits", |json| rate_limits(json, call));
        json.array_field("exchangeFilters", |json| exchange_filters(json, &views.accounts.limits));
        json.array_field("symbols", |_| {});
    });
    Ok(rows::list(call.unit, around, "]}".len(), symbols.into_iter(), move |instrument| {
        let definition = instrument.definition;
        move |json: &mut Json| symbol(json, &definition, shown)
    }))
}

/// Selects symbols by name, or by permission and status.
fn symbols<'a>(market: &'a Market, params: &Params<'_>) -> Result<Vec<&'a Instrument>, ApiError> {
    let is_named = params.has("symbol") || params.has("symbols");
    if is_named && (params.has("permissions") || params.has("symbolStatus")) {
        return Err(ApiError::bad_combination());
    }
    if let Some(requested) = read::named_by(market, params)? {
        return Ok(requested.list().to_vec());
    }
    let (permissions, status) = (permissions(params)?, read::status(params)?);
    let is_shown = |it: &&Instrument| {
        it.definition.permissions & permissions != 0 && read::matches(it, status).is_ok()
    };
    Ok(market.instruments().filter(is_shown).collect())
}

/// `permissions`: one, or a list.
fn permissions(params: &Params<'_>) -> Result<u32, ApiError> {
    let set = |names: &[&str]| {
        let bits = names.iter().map(|name| permission_bit(name));
        bits.reduce(|set, bit| Some(set? | bit?)).flatten()
    };
    let set = match params.get("permissions") {
        None => set(DEFAULT_PERMISSIONS),
        Some(list) if list.starts_with('[') => {
            let names = params.list("permissions")?.unwrap_or_default();
            set(&names.iter().map(String::as_str).collect::<Vec<_>>())
        }
        Some(name) => set(&[name]),
    };
    set.ok_or_else(|| ApiError::invalid("permissions"))
}

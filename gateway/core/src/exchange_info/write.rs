//! Definitions as the `symbols` of exchangeInfo, in today's layout.

use protocol::command::VenueLimits;
use protocol::instrument::{filter, flag};
use protocol::{InstrumentDefinition, InstrumentStatus, OrderKind, StpMode};
use serde_json::Value;

use super::shape::{
    CAPABILITIES, FILTERS, Field, FilterShape, Kind, NOT_OFFERED, Word, permission_names,
};
use crate::json::{Json, TimeUnit};

/// The order of Binance's responses, which differs from that of its documents. Many bots read a filter by its position.
const FILTER_ORDER: [u32; FILTERS.len()] = [
    filter::PRICE,
    filter::PERCENT_PRICE,
    filter::LOT_SIZE,
    filter::MIN_NOTIONAL,
    filter::ICEBERG_PARTS,
    filter::MARKET_LOT_SIZE,
    filter::TRAILING_DELTA,
    filter::PERCENT_PRICE_BY_SIDE,
    filter::NOTIONAL,
    filter::MAX_NUM_ORDERS,
    filter::MAX_POSITION,
    filter::MAX_NUM_ORDER_LISTS,
    filter::MAX_NUM_ALGO_ORDERS,
    filter::MAX_NUM_ICEBERG_ORDERS,
    filter::MAX_NUM_ORDER_AMENDS,
];

/// Options for writing definitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DisplayOptions {
    /// Capabilities that may be shown as allowed: bits of `protocol::instrument::flag`.
    pub flags: u32,
    /// Whether the permissions are listed, or omitted to save space.
    pub permission_sets: bool,
}

impl DisplayOptions {
    /// As they were defined.
    pub const AS_DEFINED: DisplayOptions =
        DisplayOptions { flags: u32::MAX, permission_sets: true };
}

/// The `symbols` array of exchangeInfo, with Binance's names, as defined.
pub fn to_json(definitions: &[InstrumentDefinition]) -> Value {
    let text = Json::objects(TimeUnit::Millisecond, definitions, |json, definition| {
        symbol(json, definition, DisplayOptions::AS_DEFINED)
    });
    // The text is valid JSON, because `other_filters` validates what it writes.
    serde_json::from_str(&text).unwrap_or_default()
}

/// Every status that a symbol may show.
pub const STATUS_WORDS: &[&str] =
    &["TRADING", "HALT", "CANCEL_ONLY", "BREAK", "END_OF_DAY", "AUCTION_MATCH"];

/// Returns Binance's name for a status. Phases that Binance does not have use names that it once had
/// (*ours*).
pub const fn status_word(status: InstrumentStatus) -> &'static str {
    match status {
        InstrumentStatus::Trading
        | InstrumentStatus::Halt
        | InstrumentStatus::Break
        | InstrumentStatus::CancelOnly => status.as_str(),
        InstrumentStatus::Closed => "END_OF_DAY",
        InstrumentStatus::OpeningAuction
        | InstrumentStatus::VolatilityAuction
        | InstrumentStatus::ClosingAuction => "AUCTION_MATCH",
    }
}

/// Writes the fields of one symbol, in the order of Binance's document.
pub fn symbol(json: &mut Json, it: &InstrumentDefinition, shown: DisplayOptions) {
    json.text_field("symbol", it.symbol.as_str());
    json.text_field("status", status_word(it.status));
    json.text_field("baseAsset", it.base.as_str());
    json.number_field("baseAssetPrecision", it.base_precision);
    json.text_field("quoteAsset", it.quote.as_str());
    json.number_field("quotePrecision", it.quote_precision);
    json.number_field("quoteAssetPrecision", it.quote_precision);
    json.number_field("baseCommissionPrecision", it.base_commission_precision);
    json.number_field("quoteCommissionPrecision", it.quote_commission_precision);
    json.texts_field("orderTypes", OrderKind::names(it.order_kinds));
    for capability in CAPABILITIES {
        json.flag_field(capability.json, it.flags & shown.flags & capability.bit != 0);
        if capability.bit == flag::PEGGED {
            NOT_OFFERED.iter().for_each(|name| json.flag_field(name, false));
        }
    }
    json.array_field("filters", |json| {
        filters(json, it, u32::MAX);
        other_filters(json, it);
    });
    json.array_field("permissions", |_| {});
    json.array_field("permissionSets", |json| {
        if shown.permission_sets {
            json.array(|json| {
                permission_names(it.permissions).iter().for_each(|name| json.text(name))
            });
        }
    });
    json.text_field("defaultSelfTradePreventionMode", it.default_stp_mode.as_str());
    json.texts_field("allowedSelfTradePreventionModes", StpMode::names(it.allowed_stp_modes));
}

/// Writes the venue-wide filters that set a limit, as `exchangeFilters`.
pub fn exchange_filters(json: &mut Json, limits: &VenueLimits) {
    let filters = [
        ("EXCHANGE_MAX_NUM_ORDERS", "maxNumOrders", limits.open_orders_max),
        ("EXCHANGE_MAX_NUM_ALGO_ORDERS", "maxNumAlgoOrders", limits.algo_orders_max),
        ("EXCHANGE_MAX_NUM_ICEBERG_ORDERS", "maxNumIcebergOrders", limits.iceberg_orders_max),
        ("EXCHANGE_MAX_NUM_ORDER_LISTS", "maxNumOrderLists", limits.order_lists_max),
    ];
    for (name, field, bound) in filters.into_iter().filter(|(_, _, bound)| *bound > 0) {
        json.object(|json| {
            json.text_field("filterType", name);
            json.number_field(field, bound);
        });
    }
}

/// Writes those filters of an instrument that are in `set`, a set of bits of `protocol::instrument::filter`.
pub fn filters(json: &mut Json, definition: &InstrumentDefinition, set: u32) {
    let bits = FILTER_ORDER.into_iter().filter(|bit| definition.filters.has(bit & set));
    for shape in bits.filter_map(|bit| FILTERS.iter().find(|shape| shape.bit == bit)) {
        json.object(|json| filter(json, shape, definition));
    }
}

fn filter(json: &mut Json, shape: &FilterShape, definition: &InstrumentDefinition) {
    json.text_field("filterType", shape.name());
    for field in shape.fields {
        number(json, field, (field.get)(&definition.filters));
    }
}

fn number(json: &mut Json, field: &Field, value: u128) {
    // Nothing that is shown comes near 2^127.
    let units = i128::try_from(value).unwrap_or(i128::MAX);
    match field.kind {
        // Binance writes multipliers short and everything else with eight digits.
        Kind::Decimal if field.is_multiplier() => {
            json.text_field(field.json, &field.kind.text(value));
        }
        Kind::Decimal | Kind::Amount => json.fixed_field(field.json, units, 8),
        Kind::Minutes | Kind::Count => json.number_field(field.json, units),
        Kind::Flag => json.flag_field(field.json, value != 0),
    }
}

/// Writes the unknown filters that were kept verbatim. Invalid JSON is omitted, because a log may hold
/// anything.
fn other_filters(json: &mut Json, definition: &InstrumentDefinition) {
    let Ok(kept) = str::from_utf8(definition.other_filters.as_bytes()) else { return };
    let is_json = |text: &str| serde_json::from_str::<Vec<Value>>(text).is_ok();
    // Validate it alone, so that it cannot close the enclosing array, and at the nesting depth of the output.
    let is_list = is_json(&format!("[{kept}]")) && is_json(&format!("[[[[[{kept}]]]]]"));
    if is_list && !kept.trim_ascii().is_empty() {
        json.raw(kept);
    }
}

//! The descriptions of contracts: `exchangeInfo`, `fundingInfo` and `leverageBracket`.

use std::collections::BTreeSet;

use accounts::limits::Rule;
use binance_api::endpoint::Call;
use binance_api::market_data::rate_limit;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::limits::LimitScope;
use marketdata::Instrument;
use protocol::futures::{AlgoKind, FUNDING_RATE_MAX, TRIGGER_PROTECT};
use protocol::instrument::{Filters, LotSize};
use protocol::{HOUR_NS, InstrumentStatus, MILLISECOND_NS, SCALE, Stamp};

use crate::fields::Fields;
use crate::read::{self, Listed, places};

/// The delivery date that Binance shows for a perpetual contract, in December 2100.
const NO_DELIVERY: Stamp = Stamp(4_133_404_800_000 * MILLISECOND_NS);

pub(crate) fn exchange_info(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let contracts = || views.market.contracts();
    let assets: BTreeSet<&str> =
        contracts().map(|(_, it)| it.definition.margin_asset.as_str()).collect();
    Ok(Json::of(call.unit, |json| {
        json.text_field("timezone", "UTC");
        json.time_field("serverTime", call.now);
        json.text_field("futuresType", "U_MARGINED");
        let rules = call.shared.limits().rules(LimitScope::Futures);
        json.objects_field("rateLimits", rules.iter(), rate_limit_rule);
        json.array_field("exchangeFilters", |_| {});
        json.objects_field("assets", assets, |json, asset| {
            json.text_field("asset", asset);
            json.flag_field("marginAvailable", true);
            json.text_field("autoAssetExchange", "0");
        });
        json.objects_field("symbols", contracts(), symbol);
    }))
}

fn symbol(json: &mut Json, (instrument, contract): Listed<'_>) {
    let (definition, terms) = (&instrument.definition, &contract.definition);
    let first_rate = terms.brackets[0].rate;
    json.text_field("symbol", contract.symbol());
    json.text_field("pair", contract.symbol());
    json.text_field("contractType", "PERPETUAL");
    json.time_field("deliveryDate", delivery_date(instrument));
    json.time_field("onboardDate", contract.listed);
    json.text_field("status", status(instrument));
    json.trimmed_field("maintMarginPercent", u64::from(first_rate) * 100);
    json.trimmed_field(
        "requiredMarginPercent",
        100 * SCALE / u64::from(terms.default_leverage().max(1)),
    );
    json.text_field("baseAsset", definition.base.as_str());
    json.text_field("quoteAsset", terms.margin_asset.as_str());
    json.text_field("marginAsset", terms.margin_asset.as_str());
    json.number_field("pricePrecision", read::price_places(instrument));
    json.number_field("quantityPrecision", places(definition.filters.lot_size.step.0));
    json.number_field("baseAssetPrecision", 8);
    json.number_field("quotePrecision", 8);
    json.text_field("underlyingType", "COIN");
    json.array_field("underlyingSubType", |_| {});
    json.number_field("settlePlan", 0);
    json.trimmed_field("triggerProtect", TRIGGER_PROTECT);
    json.trimmed_field("liquidationFee", terms.liquidation_fee);
    json.trimmed_field("marketTakeBound", terms.take_bound);
    json.array_field("filters", |json| filters(json, &definition.filters));
    let conditional = AlgoKind::ALL.iter().map(|kind| kind.as_str());
    json.texts_field("orderTypes", ["LIMIT", "MARKET"].into_iter().chain(conditional));
    json.texts_field("timeInForce", ["GTC", "IOC", "FOK", "GTX", "GTD"]);
}

pub(crate) fn delivery_date(instrument: &Instrument) -> Stamp {
    instrument.delists_at.or(instrument.delisted_since()).unwrap_or(NO_DELIVERY)
}

/// A mirrored contract pays when its source does, so the time since its last payment tells the interval.
fn funding_hours(views: &Views, (instrument, contract): Listed<'_>) -> u64 {
    let (defined, next) = (
        u64::from(contract.definition.funding_interval_s.div_ceil(3_600)),
        contract.next_funding.0,
    );
    if !views.controls.mirrors.contains_key(&instrument.id) {
        return defined;
    }
    let mut passed = contract.fundings.iter().rev().filter_map(|it| next.checked_sub(it.time.0));
    let measured = passed.find(|it| *it > 0 && it.is_multiple_of(HOUR_NS)).map(|it| it / HOUR_NS);
    // Before the first payment, it is the longest usual interval that has the next one.
    let usual = || [defined, 4, 2, 1].into_iter().find(|it| next.is_multiple_of(it * HOUR_NS));
    measured.filter(|it| *it <= defined.max(8)).or_else(usual).unwrap_or(defined)
}

pub(crate) fn status(instrument: &Instrument) -> &'static str {
    match instrument.definition.status {
        _ if instrument.is_delisted => "SETTLING",
        InstrumentStatus::Trading => "TRADING",
        _ => "TRADING_HALT",
    }
}

fn filters(json: &mut Json, filters: &Filters) {
    let mut filter = |name: &str, fields: &dyn Fn(&mut Json)| {
        json.object(|json| {
            json.text_field("filterType", name);
            fields(json);
        });
    };
    let lot_size = |json: &mut Json, filter: &LotSize| {
        json.trimmed_field("minQty", filter.min.0);
        json.trimmed_field("maxQty", filter.max.0);
        json.trimmed_field("stepSize", filter.step.0.max(filters.lot_size.step.0));
    };
    filter("PRICE_FILTER", &|json| {
        json.trimmed_field("minPrice", filters.price.min.0);
        json.trimmed_field("maxPrice", filters.price.max.0);
        json.trimmed_field("tickSize", filters.price.tick.0);
    });
    filter("LOT_SIZE", &|json| lot_size(json, &filters.lot_size));
    // Clients expect this filter on every contract. Without it, only LOT_SIZE limits a market order.
    let of_market = Some(&filters.market_lot_size).filter(|it| !it.max.is_zero());
    filter("MARKET_LOT_SIZE", &|json| lot_size(json, of_market.unwrap_or(&filters.lot_size)));
    if filters.max_num_orders > 0 {
        filter("MAX_NUM_ORDERS", &|json| json.number_field("limit", filters.max_num_orders));
    }
    filter("MIN_NOTIONAL", &|json| json.trimmed_field("notional", filters.min_notional.min.0));
    if filters.percent_price.multiplier_up > 0 {
        filter("PERCENT_PRICE", &|json| {
            json.trimmed_field("multiplierUp", filters.percent_price.multiplier_up);
            json.trimmed_field("multiplierDown", filters.percent_price.multiplier_down);
            json.text_field("multiplierDecimal", "4");
        });
    }
}

pub(crate) fn funding_info(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    Ok(Json::objects(call.unit, views.market.contracts(), |json, listed @ (_, contract)| {
        json.text_field("symbol", contract.symbol());
        json.rate_field("adjustedFundingRateCap", FUNDING_RATE_MAX);
        json.rate_field("adjustedFundingRateFloor", -FUNDING_RATE_MAX);
        json.number_field("fundingIntervalHours", funding_hours(views, listed));
        json.flag_field("disclaimer", false);
    }))
}

pub(crate) fn leverage_brackets(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    Ok(Json::objects(call.unit, read::contracts(views, call.params)?, |json, (_, contract)| {
        json.text_field("symbol", contract.symbol());
        json.number_field("notionalCoef", 1_u32);
        let brackets = (1..).zip(contract.definition.ranges());
        json.objects_field("brackets", brackets, |json, (number, range)| {
            json.number_field("bracket", number);
            json.number_field("initialLeverage", range.bracket.leverage);
            json.trimmed_number_field("notionalCap", range.bracket.cap.0);
            json.trimmed_number_field("notionalFloor", range.floor.0);
            json.trimmed_number_field("maintMarginRatio", range.bracket.rate);
            json.trimmed_number_field("cum", range.deduction.0);
        });
    }))
}

pub(crate) fn rate_limit_rule(json: &mut Json, rule: &Rule) {
    rate_limit(json, rule.kind.as_str(), rule.interval.as_str(), rule.interval_count, rule.limit);
}

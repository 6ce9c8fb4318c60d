//! Account endpoints: balances, commissions, rate limits and filters.

use gateway_core::error::ApiError;
use gateway_core::exchange_info::{exchange_filters, filters};
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::limits::LimitScope;
use protocol::command::account_permission;
use protocol::{AssetId, instrument::filter};

use super::identifiers::instrument;
use crate::responses::discount;
use accounts::{Balance, Rates};
use binance_api::endpoint::Call;
use binance_api::reply::limits;

type QueryResult = Result<String, ApiError>;

/// `makerCommission` is in basis points, and rates are in units of 10^-8.
const UNITS_PER_BASIS_POINT: u32 = 10_000;

/// `GET /api/v3/account`
pub(super) fn account(views: &Views, call: &Call<'_>) -> QueryResult {
    let id = call.account()?;
    let account = views.accounts.account(id).ok_or_else(ApiError::key)?;
    let omits_zero = call.params.boolean("omitZeroBalances")?.unwrap_or(false);
    let rates = views.accounts.rates_anywhere(id);
    let balance = |asset: AssetId| account.balances.get(&asset).copied().unwrap_or_default();
    Ok(Json::of(call.unit, |json| {
        json.number_field("makerCommission", rates.maker / UNITS_PER_BASIS_POINT);
        json.number_field("takerCommission", rates.taker / UNITS_PER_BASIS_POINT);
        json.number_field("buyerCommission", 0);
        json.number_field("sellerCommission", 0);
        json.object_field("commissionRates", |json| four_rates(json, rates));
        json.flag_field("canTrade", account.may(account_permission::TRADE));
        json.flag_field("canWithdraw", account.may(account_permission::WITHDRAW));
        json.flag_field("canDeposit", account.may(account_permission::DEPOSIT));
        json.flag_field("brokered", false);
        json.flag_field("requireSelfTradePrevention", false);
        json.flag_field("preventSor", false);
        json.time_field("updateTime", account.updated);
        json.text_field("accountType", "SPOT");
        json.array_field("balances", |json| {
            for (asset, name) in views.market.assets() {
                let balance = balance(asset);
                let borrowed = views.accounts.short_sales.borrowed(id, asset);
                if omits_zero && balance == Balance::default() && borrowed.is_zero() {
                    continue;
                }
                json.object(|json| {
                    json.text_field("asset", name.as_str());
                    json.decimal_field("free", balance.free);
                    json.decimal_field("locked", balance.locked);
                    if account.may(account_permission::SHORT_SALES) {
                        json.decimal_field("borrowed", borrowed);
                    }
                });
            }
        });
        json.array_field("permissions", |json| json.text("SPOT"));
        json.number_field("uid", id.0);
    }))
}

fn four_rates(json: &mut Json, rates: Rates) {
    json.fixed_field("maker", i128::from(rates.maker), 8);
    json.fixed_field("taker", i128::from(rates.taker), 8);
    json.fixed_field("buyer", 0, 8);
    json.fixed_field("seller", 0, 8);
}

/// `GET /api/v3/account/commission`
pub(super) fn commission(views: &Views, call: &Call<'_>) -> QueryResult {
    let (account, instrument) = (call.account()?, instrument(&views.market, call.params)?);
    let rates = views.accounts.rates(account, instrument.id);
    Ok(Json::of(call.unit, |json| {
        json.text_field("symbol", instrument.definition.symbol.as_str());
        json.object_field("standardCommission", |json| four_rates(json, rates));
        json.object_field("specialCommission", |json| four_rates(json, Rates::default()));
        json.object_field("taxCommission", |json| four_rates(json, Rates::default()));
        discount(json, &views.accounts, account, &views.market, instrument.id);
    }))
}

/// `GET /api/v3/rateLimit/order`
pub(super) fn order_rate_limits(_: &Views, call: &Call<'_>) -> QueryResult {
    let counts = call.shared.limits().order_counts(LimitScope::Spot, call.account()?, call.now);
    Ok(Json::list(call.unit, |json| limits(json, counts.iter())))
}

/// The filters that depend on an account's other orders, balances or activity.
const ACCOUNT_FILTERS: u32 = filter::MAX_NUM_ORDERS
    | filter::MAX_NUM_ALGO_ORDERS
    | filter::MAX_NUM_ICEBERG_ORDERS
    | filter::MAX_NUM_ORDER_AMENDS
    | filter::MAX_NUM_ORDER_LISTS
    | filter::MAX_POSITION;

/// `GET /api/v3/myFilters`
pub(super) fn my_filters(views: &Views, call: &Call<'_>) -> QueryResult {
    call.account()?;
    let definition = &instrument(&views.market, call.params)?.definition;
    Ok(Json::of(call.unit, |json| {
        json.array_field("exchangeFilters", |json| exchange_filters(json, &views.accounts.limits));
        json.array_field("symbolFilters", |json| filters(json, definition, ACCOUNT_FILTERS));
        json.array_field("assetFilters", |_| {});
    }))
}

/// `GET /api/v3/myAllocations`: always empty, because there is no smart order routing.
pub(super) fn allocations(views: &Views, call: &Call<'_>) -> QueryResult {
    instrument(&views.market, call.params)?;
    call.account()?;
    Ok("[]".to_owned())
}

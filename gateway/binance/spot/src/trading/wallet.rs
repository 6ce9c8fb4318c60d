//! The routes of Binance's wallet API that spot bots call when they start.

use std::collections::BTreeMap;

use gateway_core::error::ApiError;
use gateway_core::exchange_info::shape::decimal_text;
use gateway_core::json::Json;
use gateway_core::state::OrderState;
use gateway_core::state::Views;
use methods::Method;
use protocol::Stamp;
use protocol::command::{SetBnbBurn, key_permission};

use super::holdings::{user_assets, wallet_balances};
use super::identifiers::instrument;
use super::margin::margin_account;
use crate::expect::CommandResult;
use crate::expect::Expect;
use crate::order_handler::OrderHandler;
use crate::responses::bnb_burn_status;
use binance_api::endpoint::{Call, Endpoint, Handler, Query, signed, weight};

pub(crate) const WALLET_ENDPOINTS: &[Endpoint] = &[
    signed_query(Method::TradeFees, &["symbol"], trade_fees),
    signed_query(Method::ApiRestrictions, &[], api_restrictions),
    signed_query(Method::BnbBurn, &[], bnb_burn),
    Endpoint::command(
        Method::SetBnbBurn,
        &[],
        &["spotBNBBurn", "interestBNBBurn"],
        &OrderHandler(set_bnb_burn),
    ),
    crate::market::query(Method::DelistSchedule, &[], &[], weight::<1>, delist_schedule),
    signed_query(Method::FundingAssets, &["asset", "needBtcValuation"], funding_assets),
    signed_query(Method::UserAssets, &["asset", "needBtcValuation"], user_assets),
    signed_query(Method::WalletBalances, &["quoteAsset"], wallet_balances),
    signed(Method::MarginAccount, &[], &[], weight::<10>, Handler::Query(margin_account)),
    signed_query(Method::AccountStanding, &[], account_standing),
    signed_query(Method::EarnProducts, &["asset", "current", "size"], earn_rows),
    signed_query(Method::EarnPositions, &["asset", "productId", "current", "size"], earn_rows),
];

const fn signed_query(method: Method, optional: &'static [&'static str], query: Query) -> Endpoint {
    signed(method, &[], optional, weight::<1>, Handler::Query(query))
}

/// The caller's rates on one symbol or on all, as decimals without trailing zeros.
fn trade_fees(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let account = call.account()?;
    let named =
        call.params.has("symbol").then(|| instrument(&views.market, call.params)).transpose()?;
    let instruments = match named {
        Some(instrument) => vec![instrument],
        None => views.market.instruments().collect(),
    };
    Ok(Json::objects(call.unit, instruments, |json, instrument| {
        let rates = views.accounts.rates(account, instrument.id);
        json.text_field("symbol", instrument.symbol());
        json.text_field("makerCommission", &decimal_text(rates.maker.into()));
        json.text_field("takerCommission", &decimal_text(rates.taker.into()));
    }))
}

/// The permissions of the key that signed. Funds can move only between the spot and the futures wallet.
fn api_restrictions(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let key = call.caller.and_then(|caller| views.accounts.keys.get(&caller.key));
    let key = key.ok_or_else(ApiError::key)?;
    Ok(Json::of(call.unit, |json| {
        json.flag_field("ipRestrict", false);
        json.time_field("createTime", key.added);
        json.flag_field("enableReading", key.may(key_permission::USER_DATA));
        json.flag_field("enableSpotAndMarginTrading", key.may(key_permission::TRADE));
        let has_contracts = views.market.contracts().next().is_some();
        for name in ["enableFutures", "permitsUniversalTransfer"] {
            json.flag_field(name, has_contracts && key.may(key_permission::TRADE));
        }
        for never in [
            "enableWithdrawals",
            "enableInternalTransfer",
            "enableMargin",
            "enableVanillaOptions",
            "enablePortfolioMarginTrading",
            "enableFixApiTrade",
            "enableFixReadOnly",
        ] {
            json.flag_field(never, false);
        }
    }))
}

/// Whether the caller pays commission in BNB.
fn bnb_burn(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    Ok(bnb_burn_status(views.accounts.burns_bnb(call.account()?)))
}

/// No loan is paid for in BNB, so `interestBNBBurn` has no effect.
fn set_bnb_burn(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let account = state.accounts.account(call.account()?).ok_or_else(ApiError::key)?;
    let spot = call.params.boolean("spotBNBBurn")?;
    if spot.is_none() && call.params.boolean("interestBNBBurn")?.is_none() {
        return Err(ApiError::either("spotBNBBurn", "interestBNBBurn"));
    }
    let is_enabled = spot.unwrap_or_else(|| state.accounts.burns_bnb(account.id));
    let command = SetBnbBurn { envelope: call.envelope(), account: account.name, is_enabled };
    Ok((command.into(), Expect::BnbBurn { is_enabled }))
}

/// The scheduled delistings, the earliest first.
fn delist_schedule(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let mut schedule: BTreeMap<Stamp, Vec<&str>> = BTreeMap::new();
    for instrument in views.market.instruments() {
        if let Some(at) = instrument.delists_at {
            schedule.entry(at).or_default().push(instrument.symbol());
        }
    }
    Ok(Json::objects(call.unit, &schedule, |json, (at, symbols)| {
        json.time_field("delistTime", *at);
        json.texts_field("symbols", symbols);
    }))
}

/// No account is ever suspected of abuse.
fn account_standing(_: &Views, _: &Call<'_>) -> Result<String, ApiError> {
    Ok(r#"{"data":"Normal"}"#.to_owned())
}

/// All funds are in the spot wallet.
fn funding_assets(_: &Views, _: &Call<'_>) -> Result<String, ApiError> {
    Ok("[]".to_owned())
}

/// There are no savings products, so no funds are in one.
fn earn_rows(_: &Views, _: &Call<'_>) -> Result<String, ApiError> {
    Ok(r#"{"rows":[],"total":0}"#.to_owned())
}

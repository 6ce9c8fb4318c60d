//! Queries of an account's wallets, positions, settings and income.

use accounts::{Account, IncomeKind, MarginSummary, PositionFigures};
use binance_api::endpoint::Call;
use binance_api::history_query::range_too_old;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::limits::LimitScope;
use marketdata::Contract;
use protocol::command::account_permission;
use protocol::futures::{MarginType, PositionSide};
use protocol::{Amount, RateLimitKind};

use crate::exchange_info::rate_limit_rule;
use crate::fields::Fields;
use crate::order_json::symbol;
use crate::read::{self, LIMIT_MAX};
use crate::{names, statistics};

type QueryResult = Result<String, ApiError>;
type PositionRow<'a> = (&'a Contract, PositionFigures);

/// The totals of an account are those of this wallet, as in Binance's single-asset mode.
const MAIN_WALLET: &str = "USDT";

/// Version 2 lists all contracts. Version 3 lists those with a position or an order, and has fewer settings.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Version {
    V2,
    V3,
}

/// Returns the name and the margin of each wallet.
fn wallets<'a>(views: &'a Views, account: &Account) -> Vec<(&'a str, MarginSummary)> {
    let margin = |wallet| views.accounts.margin(account.id, wallet);
    views.market.wallets().map(|(wallet, name)| (name, margin(wallet))).collect()
}

/// Returns the account's positions on these contracts.
fn positions<'a>(
    views: &Views,
    account: &Account,
    wallets: &[(&str, MarginSummary)],
    contracts: Vec<read::Listed<'a>>,
    version: Version,
) -> Vec<PositionRow<'a>> {
    let mut rows = Vec::new();
    for (instrument, contract) in contracts {
        for &side in PositionSide::of_mode(account.futures.is_hedged) {
            let mut in_use = wallets.iter().flat_map(|(_, margin)| &margin.positions);
            let figures = in_use.find(|it| (it.instrument, it.side) == (instrument.id, side));
            let figures = figures.cloned().or_else(|| match version {
                Version::V2 => views.accounts.position_figures(account.id, instrument.id, side),
                Version::V3 => None,
            });
            rows.extend(figures.map(|figures| (contract, figures)));
        }
    }
    rows
}

pub(crate) fn status_v2(views: &Views, call: &Call<'_>) -> QueryResult {
    status(views, call, Version::V2)
}

pub(crate) fn status_v3(views: &Views, call: &Call<'_>) -> QueryResult {
    status(views, call, Version::V3)
}

fn status(views: &Views, call: &Call<'_>, version: Version) -> QueryResult {
    let account = read::account(views, call)?;
    let wallets = wallets(views, account);
    let main = wallets.iter().find(|(name, _)| *name == MAIN_WALLET).or(wallets.first());
    let rows = positions(views, account, &wallets, views.market.contracts().collect(), version);
    Ok(Json::of(call.unit, |json| {
        if version == Version::V2 {
            permissions(json, account);
        }
        wallet_fields(json, main.map_or(&MarginSummary::default(), |(_, margin)| margin), true);
        json.objects_field("assets", &wallets, |json, (name, margin)| {
            json.text_field("asset", name);
            wallet_fields(json, margin, false);
            if version == Version::V2 {
                json.flag_field("marginAvailable", true);
            }
            json.time_field("updateTime", margin.updated);
        });
        json.objects_field("positions", &rows, |json, row| account_position(json, row, version));
    }))
}

fn permissions(json: &mut Json, account: &Account) {
    json.number_field("feeTier", 0);
    json.flag_field("canTrade", account.may(account_permission::TRADE));
    json.flag_field("canDeposit", account.may(account_permission::DEPOSIT));
    json.flag_field("canWithdraw", account.may(account_permission::WITHDRAW));
    json.flag_field("feeBurn", false);
    json.flag_field("multiAssetsMargin", false);
    json.number_field(
        "tradeGroupId",
        if account.trade_group == 0 { -1 } else { i64::from(account.trade_group) },
    );
    json.number_field("updateTime", 0);
}

fn wallet_fields(json: &mut Json, margin: &MarginSummary, is_total: bool) {
    let fields = [
        ("initialMargin", "totalInitialMargin", margin.initial_margin),
        ("maintMargin", "totalMaintMargin", margin.maintenance_margin),
        ("walletBalance", "totalWalletBalance", margin.wallet_balance),
        ("unrealizedProfit", "totalUnrealizedProfit", margin.unrealised),
        ("marginBalance", "totalMarginBalance", margin.margin_balance),
        ("positionInitialMargin", "totalPositionInitialMargin", margin.position_margin),
        ("openOrderInitialMargin", "totalOpenOrderInitialMargin", margin.order_margin),
        ("crossWalletBalance", "totalCrossWalletBalance", margin.cross_wallet),
        ("crossUnPnl", "totalCrossUnPnl", margin.cross_unrealised),
    ];
    for (name, total_name, value) in fields {
        json.decimal_field(if is_total { total_name } else { name }, value);
    }
    json.decimal_field("availableBalance", margin.available);
    json.decimal_field("maxWithdrawAmount", margin.withdrawable);
}

/// Writes the fields that every form of a position has.
fn position_fields(json: &mut Json, (contract, figures): &PositionRow<'_>) {
    json.text_field("symbol", contract.symbol());
    json.text_field("positionSide", figures.side.as_str());
    json.decimal_field("positionAmt", figures.position.quantity);
    json.decimal_field("notional", figures.notional);
    json.decimal_field("isolatedWallet", figures.position.wallet);
    json.time_field("updateTime", figures.updated);
}

fn margin_fields(json: &mut Json, figures: &PositionFigures, has_details: bool) {
    json.decimal_field("initialMargin", figures.initial_margin);
    json.decimal_field("maintMargin", figures.maintenance_margin);
    if has_details {
        json.decimal_field("positionInitialMargin", figures.position_margin);
        json.decimal_field("openOrderInitialMargin", figures.order_margin);
        json.decimal_field("bidNotional", figures.bids);
        json.decimal_field("askNotional", figures.asks);
    }
}

fn account_position(json: &mut Json, row: &PositionRow<'_>, version: Version) {
    let figures = &row.1;
    position_fields(json, row);
    json.decimal_field("unrealizedProfit", figures.unrealised);
    margin_fields(json, figures, version == Version::V2);
    match version {
        Version::V2 => {
            json.text_field("leverage", &figures.leverage.to_string());
            json.flag_field("isolated", figures.margin_type == MarginType::Isolated);
            json.decimal_field("entryPrice", figures.entry_price);
            json.decimal_field("breakEvenPrice", figures.break_even_price);
            json.trimmed_field("maxNotional", figures.notional_max.0);
        }
        Version::V3 => json.decimal_field("isolatedMargin", figures.isolated_margin),
    }
}

pub(crate) fn balances(views: &Views, call: &Call<'_>) -> QueryResult {
    let account = read::account(views, call)?;
    Ok(Json::objects(call.unit, wallets(views, account), |json, (name, margin)| {
        json.text_field("accountAlias", account.name.as_str());
        json.text_field("asset", name);
        json.decimal_field("balance", margin.wallet_balance);
        json.decimal_field("crossWalletBalance", margin.cross_wallet);
        json.decimal_field("crossUnPnl", margin.cross_unrealised);
        json.decimal_field("availableBalance", margin.available);
        json.decimal_field("maxWithdrawAmount", margin.withdrawable);
        json.flag_field("marginAvailable", true);
        json.time_field("updateTime", margin.updated);
    }))
}

/// No account is ever restricted for its share of canceled or unfilled orders.
pub(crate) fn trading_status(views: &Views, call: &Call<'_>) -> QueryResult {
    read::contracts(views, call.params)?;
    Ok(Json::of(call.unit, |json| {
        json.object_field("indicators", |_| ());
        json.time_field("updateTime", call.now);
    }))
}

pub(crate) fn positions_v2(views: &Views, call: &Call<'_>) -> QueryResult {
    position_risk(views, call, Version::V2)
}

pub(crate) fn positions_v3(views: &Views, call: &Call<'_>) -> QueryResult {
    position_risk(views, call, Version::V3)
}

fn position_risk(views: &Views, call: &Call<'_>, version: Version) -> QueryResult {
    let (account, contracts) = (read::account(views, call)?, read::contracts(views, call.params)?);
    let rows = positions(views, account, &wallets(views, account), contracts, version);
    Ok(Json::objects(call.unit, &rows, |json, row| {
        let (contract, figures) = row;
        position_fields(json, row);
        json.decimal_field("entryPrice", figures.entry_price);
        json.decimal_field("breakEvenPrice", figures.break_even_price);
        json.decimal_field("markPrice", figures.mark);
        json.decimal_field("unRealizedProfit", figures.unrealised);
        json.decimal_field("liquidationPrice", figures.liquidation_price);
        json.decimal_field("isolatedMargin", figures.isolated_margin);
        match version {
            Version::V2 => {
                json.text_field("marginType", names::margin_type(figures.margin_type));
                json.text_field("isAutoAddMargin", "false");
                json.text_field("leverage", &figures.leverage.to_string());
                json.trimmed_field("maxNotionalValue", figures.notional_max.0);
            }
            Version::V3 => {
                json.text_field("marginAsset", contract.margin_asset());
                margin_fields(json, figures, true);
                json.number_field(
                    "adl",
                    statistics::adl_quantile(views, contract, account.id, figures.side),
                );
            }
        }
    }))
}

pub(crate) fn symbol_config(views: &Views, call: &Call<'_>) -> QueryResult {
    let account = call.account()?;
    let rows =
        read::contracts(views, call.params)?.into_iter().filter_map(|(instrument, contract)| {
            Some((contract, views.accounts.settings(account, instrument.id)?))
        });
    Ok(Json::objects(call.unit, rows, |json, (contract, settings)| {
        json.text_field("symbol", contract.symbol());
        json.text_field("marginType", settings.margin_type.as_str());
        json.flag_field("isAutoAddMargin", false);
        json.number_field("leverage", settings.leverage);
        json.trimmed_field(
            "maxNotionalValue",
            contract.definition.notional_max(settings.leverage).0,
        );
    }))
}

pub(crate) fn account_config(views: &Views, call: &Call<'_>) -> QueryResult {
    let account = read::account(views, call)?;
    Ok(Json::of(call.unit, |json| {
        permissions(json, account);
        json.flag_field("dualSidePosition", account.futures.is_hedged);
    }))
}

pub(crate) fn position_mode(views: &Views, call: &Call<'_>) -> QueryResult {
    let is_hedged = read::account(views, call)?.futures.is_hedged;
    Ok(Json::of(call.unit, |json| json.flag_field("dualSidePosition", is_hedged)))
}

pub(crate) fn commission_rates(views: &Views, call: &Call<'_>) -> QueryResult {
    let (instrument, contract) = read::contract(&views.market, call.params)?;
    let rates = views.accounts.rates(call.account()?, instrument.id);
    Ok(Json::of(call.unit, |json| {
        json.text_field("symbol", contract.symbol());
        json.rate_field("makerCommissionRate", rates.maker);
        json.rate_field("takerCommissionRate", rates.taker);
        json.rate_field("rpiCommissionRate", 0_u32);
    }))
}

pub(crate) fn order_limits(_: &Views, call: &Call<'_>) -> QueryResult {
    let rules = call.shared.limits().rules(LimitScope::Futures);
    let rules = rules.of(RateLimitKind::Orders);
    Ok(Json::objects(call.unit, rules, rate_limit_rule))
}

const fn income_type(kind: IncomeKind) -> &'static str {
    match kind {
        IncomeKind::Transfer => "TRANSFER",
        IncomeKind::RealisedProfit => "REALIZED_PNL",
        IncomeKind::Commission => "COMMISSION",
        IncomeKind::Funding => "FUNDING_FEE",
        IncomeKind::Insurance => "INSURANCE_CLEAR",
    }
}

/// The income types that Binance has beside ours. They select nothing.
const OTHER_INCOME_TYPES: &str = "WELCOME_BONUS REFERRAL_KICKBACK COMMISSION_REBATE API_REBATE CONTEST_REWARD \
    CROSS_COLLATERAL_TRANSFER OPTIONS_PREMIUM_FEE OPTIONS_SETTLE_PROFIT INTERNAL_TRANSFER AUTO_EXCHANGE \
    DELIVERED_SETTELMENT COIN_SWAP_DEPOSIT COIN_SWAP_WITHDRAW POSITION_LIMIT_INCREASE_FEE \
    STRATEGY_UMFUTURES_TRANSFER FEE_RETURN BFUSD_REWARD SPECIAL_FUNDING_FEE";

pub(crate) fn income(views: &Views, call: &Call<'_>) -> QueryResult {
    let (params, mut types) =
        (call.params, OTHER_INCOME_TYPES.split(' ').chain(IncomeKind::ALL.map(income_type)));
    if params.get("incomeType").is_some_and(|sent| types.all(|it| it != sent)) {
        return Err(ApiError::invalid("incomeType"));
    }
    let named = params.has("symbol").then(|| read::contract(&views.market, params)).transpose()?;
    let page = read::recent_page(call, None, read::limit(params, 100, LIMIT_MAX)?)?;
    let futures = &read::account(views, call)?.futures;
    let wanted_type = params.get("incomeType");
    // Binance has removed the parameter `page`, so it has no effect here either.
    let rows = futures.income_in(&page, |instrument, kind| {
        named.is_none_or(|(named, _)| named.id == instrument)
            && wanted_type.is_none_or(|wanted| wanted == income_type(kind))
    });
    let income = &futures.income;
    let reaches_evicted = income.len() >= views.retention.income_max()
        && income.front().is_some_and(|oldest| page.start <= oldest.stamp)
        && (page.is_from_start || rows.len() < page.limit);
    if reaches_evicted {
        return Err(range_too_old("income rows"));
    }
    Ok(Json::objects(call.unit, rows, |json, row| {
        let wallet = views.market.wallets().find(|(wallet, _)| *wallet == row.asset);
        let trade = if row.trade.0 == 0 { String::new() } else { row.trade.0.to_string() };
        json.text_field("symbol", symbol(&views.market, row.instrument));
        json.text_field("incomeType", income_type(row.kind));
        json.decimal_field("income", row.amount);
        json.text_field("asset", wallet.map_or("", |(_, name)| name));
        json.text_field("info", if trade.is_empty() { income_type(row.kind) } else { &trade });
        json.time_field("time", row.stamp);
        json.number_field("tranId", row.id);
        json.text_field("tradeId", &trade);
    }))
}

pub(crate) fn margin_changes(views: &Views, call: &Call<'_>) -> QueryResult {
    let (params, (instrument, contract)) =
        (call.params, read::contract(&views.market, call.params)?);
    let (page, wanted) =
        (read::page(params, None, read::limit(params, 500, LIMIT_MAX)?)?, params.integer("type")?);
    if wanted.is_some_and(|it| !(1..=2).contains(&it)) {
        return Err(ApiError::invalid("type"));
    }
    let type_of = |amount: Amount| if amount > Amount::ZERO { 1 } else { 2 };
    let rows = read::account(views, call)?.futures.margin_changes.iter().filter(|row| {
        row.instrument == instrument.id
            && page.holds(0, row.stamp)
            && wanted.is_none_or(|it| it == type_of(row.amount))
    });
    Ok(Json::objects(call.unit, page.cut(rows), |json, row| {
        json.text_field("symbol", contract.symbol());
        json.number_field("type", type_of(row.amount));
        json.text_field("deltaType", "USER_ADJUST");
        json.decimal_field("amount", row.amount.abs());
        json.text_field("asset", contract.margin_asset());
        json.time_field("time", row.stamp);
        json.text_field("positionSide", row.position_side.as_str());
    }))
}

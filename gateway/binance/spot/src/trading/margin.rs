//! The one route of Binance's margin API: the wallet of an account that may sell short, with its debts and its equity.

use std::collections::BTreeSet;

use accounts::Account;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use protocol::command::account_permission;
use protocol::futures::mul_div;
use protocol::{Amount, SCALE};

use super::holdings::{BITCOIN, Totals};
use crate::stock_account::write_stock_accounts;
use binance_api::endpoint::Call;

/// Binance shows this margin level for an account without debts.
const LEVEL_MAX: Amount = Amount(999 * SCALE as i128);

/// `GET /sapi/v1/margin/account`
pub(super) fn margin_account(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let account = views.accounts.account(call.account()?).ok_or_else(ApiError::key)?;
    if !account.may(account_permission::SHORT_SALES) {
        return Err(ApiError::new(-3003, "Margin account does not exist.").with_advice(
            "only an account that may sell stocks short has one: start with --short-sales, or give the account \
             `short_sales = true`. Otherwise let the bot read GET /api/v3/account",
        ));
    }
    let in_bitcoin = Totals::of(views, account, BITCOIN);
    let level = margin_level(views, account);
    Ok(Json::of(call.unit, |json| {
        json.flag_field("created", true);
        json.flag_field("borrowEnabled", true);
        json.decimal_field("marginLevel", level);
        // Every asset counts as collateral with its whole value.
        json.decimal_field("collateralMarginLevel", level);
        json.decimal_field("TotalCollateralValueInUSDT", Totals::of(views, account, "USDT").assets);
        json.decimal_field("totalAssetOfBtc", in_bitcoin.assets);
        json.decimal_field("totalLiabilityOfBtc", in_bitcoin.debts);
        json.decimal_field("totalNetAssetOfBtc", in_bitcoin.assets - in_bitcoin.debts);
        json.flag_field("tradeEnabled", account.may(account_permission::TRADE));
        // It is the spot wallet itself.
        for never in ["transferEnabled", "transferInEnabled", "transferOutEnabled"] {
            json.flag_field(never, false);
        }
        json.text_field("accountType", "MARGIN_1");
        write_assets(json, views, account);
        json.array_field("stockAccounts", |json| write_stock_accounts(json, views, account));
    }))
}

fn write_assets(json: &mut Json, views: &Views, account: &Account) {
    let accounts = &views.accounts;
    json.objects_field("userAssets", views.market.assets(), |json, (asset, name)| {
        let balance = accounts.balance(account, asset);
        json.text_field("asset", name.as_str());
        json.decimal_field("free", balance.free);
        json.decimal_field("locked", balance.locked);
        json.decimal_field("borrowed", accounts.short_sales.borrowed(account.id, asset));
        // A fee is paid when it is charged.
        json.decimal_field("interest", Amount::ZERO);
        json.decimal_field("netAsset", accounts.net_balance(account, asset));
    });
}

/// The value of the assets divided by that of the debts. Two currencies may have no rate, so the lowest level counts.
fn margin_level(views: &Views, account: &Account) -> Amount {
    let stocks = views.market.instruments().filter(|instrument| instrument.is_stock());
    let currencies = BTreeSet::from_iter(stocks.map(|stock| stock.definition.quote.as_str()));
    let mut lowest = LEVEL_MAX;
    for currency in currencies {
        let Totals { assets, debts } = Totals::of(views, account, currency);
        if !debts.is_zero() {
            lowest = lowest.min(Amount(mul_div(assets.0, SCALE.into(), debts.0)));
        }
    }
    lowest
}

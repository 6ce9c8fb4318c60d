//! The routes of Binance's wallet API that list what an account holds, and what that is worth.

use std::collections::BTreeMap;

use accounts::Account;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::{Instrument, Market};
use protocol::command::account_permission;
use protocol::number::decimal;
use protocol::short_sales::StockPosition;
use protocol::{Amount, SCALE};

use binance_api::endpoint::Call;

pub(super) const BITCOIN: &str = "BTC";
/// Two assets without a pair are compared through this one.
const BRIDGE: &str = "USDT";

/// `POST /sapi/v3/asset/getUserAsset`: the spot balances that are not zero.
pub(super) fn user_assets(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let account = views.accounts.account(call.account()?).ok_or_else(ApiError::key)?;
    let needs_value = call.params.boolean("needBtcValuation")?.unwrap_or(false);
    Ok(Json::list(call.unit, |json| {
        for (asset, name) in views.market.assets() {
            let balance = account.balances.get(&asset).copied().unwrap_or_default();
            let total = balance.free + balance.locked;
            let is_wanted = call.params.get("asset").is_none_or(|wanted| wanted == name.as_str());
            if total.is_zero() || !is_wanted {
                continue;
            }
            let valued = if needs_value { total } else { Amount(0) };
            json.object(|json| {
                json.text_field("asset", name.as_str());
                json.text_field("free", &decimal(balance.free));
                json.text_field("locked", &decimal(balance.locked));
                for never in ["freeze", "withdrawing", "ipoable"] {
                    json.text_field(never, "0");
                }
                json.text_field(
                    "btcValuation",
                    &decimal(value(&views.market, valued, name.as_str(), BITCOIN)),
                );
            });
        }
    }))
}

/// `GET /sapi/v1/asset/wallet/balance`: the value of the spot and the futures wallet, without open positions.
pub(super) fn wallet_balances(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let account = views.accounts.account(call.account()?).ok_or_else(ApiError::key)?;
    let quote = call.params.get("quoteAsset").unwrap_or(BITCOIN);
    let balances = BTreeMap::from_iter(account.all_balances());
    let value_of = |asset, name: &str| {
        let balance = balances.get(&asset).copied().unwrap_or_default();
        value(&views.market, balance.free + balance.locked, name, quote)
    };
    let spot = if account.may(account_permission::SHORT_SALES) {
        // The cash includes the proceeds of short sales, so the debts must count too.
        let totals = Totals::of(views, account, quote);
        totals.assets - totals.debts
    } else {
        views.market.assets().map(|(asset, name)| value_of(asset, name.as_str())).sum::<Amount>()
    };
    let futures = views.market.wallets().map(|(asset, name)| value_of(asset, name)).sum::<Amount>();
    let wallets = [("Spot", spot), ("USDⓈ-M Futures", futures)];
    Ok(Json::objects(call.unit, wallets, |json, (name, total)| {
        json.flag_field("activate", true);
        json.text_field("balance", &decimal(total));
        json.text_field("walletName", name);
    }))
}

/// The value of what an account holds and of what it owes, in one asset.
#[derive(Default)]
pub(super) struct Totals {
    pub(super) assets: Amount,
    pub(super) debts: Amount,
}

impl Totals {
    pub(super) fn of(views: &Views, account: &Account, quote: &str) -> Totals {
        let market = &views.market;
        let stocks = market.instruments().filter(|instrument| instrument.is_stock());
        let stocks = BTreeMap::from_iter(stocks.map(|stock| (stock.base, stock)));
        let mut totals = Totals::default();
        for (asset, name) in market.assets() {
            let stock = stocks.get(&asset);
            let value_of = |amount| match stock {
                _ if amount == Amount::ZERO => Amount::ZERO,
                Some(stock) => {
                    let in_currency = shares_value(stock, amount);
                    value(market, in_currency, stock.definition.quote.as_str(), quote)
                }
                None => value(market, amount, name.as_str(), quote),
            };
            let balance = views.accounts.balance(account, asset);
            totals.assets += value_of(balance.free + balance.locked);
            totals.debts += value_of(views.accounts.short_sales.borrowed(account.id, asset));
        }
        totals
    }
}

/// In the stock's currency, at the price that margin uses.
fn shares_value(stock: &Instrument, shares: Amount) -> Amount {
    StockPosition::new(shares, stock.margin_price()).value()
}

/// What has no price is worth 0.
fn value(market: &Market, amount: Amount, asset: &str, quote: &str) -> Amount {
    let bridged = || converted(market, converted(market, amount, asset, BRIDGE)?, BRIDGE, quote);
    converted(market, amount, asset, quote).or_else(bridged).unwrap_or_default()
}

fn converted(market: &Market, amount: Amount, from: &str, to: &str) -> Option<Amount> {
    let price_of = |base, quote| {
        let price = market.by_symbol(&format!("{base}{quote}"))?.ticker_price()?;
        Some(i128::from(price.0))
    };
    if from == to {
        return Some(amount);
    }
    let units = match price_of(from, to) {
        Some(price) => amount.0.checked_mul(price)? / i128::from(SCALE),
        None => amount.0.checked_mul(SCALE.into())?.checked_div(price_of(to, from)?)?,
    };
    Some(Amount(units))
}

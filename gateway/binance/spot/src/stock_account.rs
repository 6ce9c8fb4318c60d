//! An account as a stock broker shows it: cash, equity, buying power and positions. The admin API shows it too.

use std::collections::BTreeMap;

use accounts::{Account, Accounts};
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::Instrument;
use protocol::command::account_permission::SHORT_SALES;
use protocol::short_sales::{StockMargin, StockPosition};
use protocol::{Amount, AssetId};

/// Writes one object for each currency of stocks, because each has its own margin.
pub fn write_stock_accounts(json: &mut Json, views: &Views, account: &Account) {
    let mut by_currency: BTreeMap<AssetId, Vec<&Instrument>> = BTreeMap::new();
    for stock in views.market.instruments().filter(|instrument| instrument.is_stock()) {
        by_currency.entry(stock.quote).or_default().push(stock);
    }
    let accounts = &views.accounts;
    for (currency, stocks) in by_currency {
        let has_margin_call = views.controls.margin_calls.contains(&(account.id, currency));
        let stock_account = StockAccount { accounts, account, currency, has_margin_call };
        json.object(|json| stock_account.write(json, &stocks));
    }
}

/// An account's cash in one currency, and its stocks that are quoted in that currency.
struct StockAccount<'a> {
    accounts: &'a Accounts,
    account: &'a Account,
    currency: AssetId,
    has_margin_call: bool,
}

impl StockAccount<'_> {
    /// `stocks` is not empty.
    fn write(&self, json: &mut Json, stocks: &[&Instrument]) {
        let StockAccount { accounts, account, currency, .. } = *self;
        let mut margin = StockMargin::new(accounts.net_balance(account, currency));
        json.text_field("currency", stocks[0].definition.quote.as_str());
        json.array_field("positions", |json| {
            for stock in stocks {
                let price = stock.margin_price();
                let position = accounts.stock_position(account, stock.id, stock.base, price);
                // Open orders need margin, even without a position.
                margin.add(&position);
                if !position.quantity.is_zero() {
                    json.object(|json| self.write_position(json, stock, &position));
                }
            }
        });
        self.write_totals(json, &margin);
    }

    fn write_totals(&self, json: &mut Json, margin: &StockMargin) {
        let StockAccount { accounts, account, currency, .. } = *self;
        let free = accounts.balance(account, currency).free;
        json.decimal_field("cash", margin.cash);
        json.decimal_field("longValue", margin.long_value);
        json.decimal_field("equity", margin.equity());
        if !account.may(SHORT_SALES) {
            json.decimal_field("buyingPower", free);
            return;
        }
        let rates = &accounts.short_sales.rates;
        let debt = accounts.short_sales.borrowed(account.id, currency);
        // No cash is lent for purchases.
        let spendable = (free - debt).max(Amount::ZERO);
        json.decimal_field("buyingPower", margin.buying_power(rates).min(spendable));
        json.object_field("shortSales", |json| {
            json.decimal_field("shortValue", margin.short_value);
            json.decimal_field("sellingPower", margin.buying_power(rates));
            json.decimal_field("initialMargin", margin.initial_margin(rates));
            json.decimal_field("maintenanceMargin", margin.maintenance_margin(rates));
            json.decimal_field("cashDebt", debt);
            json.flag_field("hasMarginCall", self.has_margin_call);
        });
    }

    fn write_position(&self, json: &mut Json, stock: &Instrument, position: &StockPosition) {
        json.text_field("symbol", stock.symbol());
        json.decimal_field("quantity", position.quantity);
        json.decimal_field("locked", self.accounts.balance(self.account, stock.base).locked);
        json.decimal_field("lastPrice", position.price);
        json.decimal_field("value", position.value());
        if let Some(buy_in) = self.accounts.short_sales.buy_in(self.account.id, stock.id) {
            json.object_field("buyIn", |json| {
                json.text_field("cause", buy_in.cause.as_str());
                json.decimal_field("quantity", -position.quantity - buy_in.short_max);
            });
        }
    }
}

//! Admin routes for short sales: the margin rates, a stock's lending terms, and recalls.

use gateway_core::error::ApiError;
use gateway_core::exchange_info::shape::decimal_text;
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::lending::{BORROW_FEE_MAX, UNLIMITED, borrowable_text};
use marketdata::Instrument;
use protocol::command::AccountName;
use protocol::short_sales::{RecallShares, SetLendingTerms, SetMarginRates};
use protocol::{Envelope, OrderId, Quantity, RejectReason, SCALE};
use serde::Deserialize;

use super::request::{Admin, AdminResult, decimal, find, find_instrument, object, rejection};

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewRates {
    initial: Option<String>,
    maintenance_long: Option<String>,
    maintenance_short: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewTerms {
    borrow_fee: Option<String>,
    borrowable: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Recall {
    account: Option<String>,
    quantity: Option<String>,
}

impl Admin<'_> {
    pub(super) fn margin_rates(&self) -> AdminResult {
        let rates = self.core()?.views.accounts.short_sales.rates;
        Ok(object(|json| {
            json.text_field("initial", &decimal_text(rates.initial.into()));
            json.text_field("maintenanceLong", &decimal_text(rates.maintenance_long.into()));
            json.text_field("maintenanceShort", &decimal_text(rates.maintenance_short.into()));
        }))
    }

    pub(super) async fn set_margin_rates(&self) -> AdminResult {
        let requested: NewRates = self.read()?;
        let mut rates = self.core()?.views.accounts.short_sales.rates;
        for (name, text, value) in [
            ("initial", requested.initial, &mut rates.initial),
            ("maintenanceLong", requested.maintenance_long, &mut rates.maintenance_long),
            ("maintenanceShort", requested.maintenance_short, &mut rates.maintenance_short),
        ] {
            if let Some(text) = text {
                *value = rate(name, &text, SCALE as u32)?;
            }
        }
        if !rates.is_valid() {
            return Err(rejection(400, "initial: must be above 0"));
        }
        self.ensure(SetMarginRates { envelope: Envelope::INTERNAL, rates }).await?;
        self.margin_rates()
    }

    pub(super) fn lending(&self, symbol: &str) -> AdminResult {
        let core = self.core()?;
        let stock = find_stock(&core.views, symbol)?;
        let short_sales = &core.views.accounts.short_sales;
        let terms = short_sales.terms(stock.id);
        Ok(object(|json| {
            json.text_field("symbol", stock.symbol());
            json.text_field("borrowFee", &decimal_text(terms.fee_rate.into()));
            json.text_field("borrowable", &borrowable_text(terms.borrowable));
            json.decimal_field("lent", short_sales.lent(stock.base));
            write_loans(json, &core.views, stock);
        }))
    }

    pub(super) async fn set_lending(&self, symbol: &str) -> AdminResult {
        let requested: NewTerms = self.read()?;
        let mut command = {
            let core = self.core()?;
            let stock = find_stock(&core.views, symbol)?;
            let terms = core.views.accounts.short_sales.terms(stock.id);
            SetLendingTerms { envelope: Envelope::INTERNAL, symbol: stock.definition.symbol, terms }
        };
        if let Some(text) = &requested.borrow_fee {
            command.terms.fee_rate = rate("borrowFee", text, BORROW_FEE_MAX)?;
        }
        if let Some(text) = &requested.borrowable {
            command.terms.borrowable = borrowable(text)?;
        }
        self.ensure(command).await?;
        self.lending(symbol)
    }

    pub(super) async fn recall(&self, symbol: &str) -> AdminResult {
        let requested: Recall = self.read()?;
        let quantity = requested.quantity.map(|text| decimal("quantity", &text)).transpose()?;
        if quantity == Some(0) {
            return Err(rejection(400, "quantity: above 0; leave it out to recall all shares"));
        }
        let quantity = Quantity(quantity.unwrap_or(0));
        let symbol = find_stock(&self.core()?.views, symbol)?.definition.symbol;
        let account = match &requested.account {
            Some(name) => find(&self.core()?.views, name)?.name,
            None => AccountName::EMPTY,
        };
        let recall = RecallShares { envelope: Envelope::INTERNAL, symbol, account, quantity };
        match self.submit(recall).await {
            Ok(_) => self.lending(symbol.as_str()),
            Err(error) if error != ApiError::plain(RejectReason::NoLoan) => Err(error),
            Err(_) if account.is_empty() => {
                Err(rejection(409, format!("no account has borrowed {symbol}")))
            }
            Err(_) => Err(rejection(409, format!("{account} has not borrowed {symbol}"))),
        }
    }
}

fn write_loans(json: &mut Json, views: &Views, stock: &Instrument) {
    let short_sales = &views.accounts.short_sales;
    let borrowers = views
        .accounts
        .iter()
        .filter(|account| !short_sales.borrowed(account.id, stock.base).is_zero());
    json.objects_field("loans", borrowers, |json, account| {
        json.text_field("account", account.name.as_str());
        json.decimal_field("borrowed", short_sales.borrowed(account.id, stock.base));
        let Some(buy_in) = short_sales.buy_in(account.id, stock.id) else { return };
        json.object_field("buyIn", |json| {
            json.text_field("cause", buy_in.cause.as_str());
            let short = -views.accounts.net_balance(account, stock.base);
            json.decimal_field("quantity", short - buy_in.short_max);
            if buy_in.order != OrderId::NONE {
                json.number_field("orderId", buy_in.order.0);
            }
        });
    });
}

fn find_stock<'c>(views: &'c Views, symbol: &str) -> Result<&'c Instrument, ApiError> {
    let instrument = find_instrument(views, symbol)?;
    if !instrument.is_stock() || instrument.contract.is_some() {
        let text = format!(
            "{symbol} is no stock: if it is one, set stock = true in its [[instrument]], or play its recording with \
             --stocks --short-sales"
        );
        return Err(rejection(400, text));
    }
    Ok(instrument)
}

fn rate(name: &str, text: &str, highest: u32) -> Result<u32, ApiError> {
    let units = decimal(name, text).ok().and_then(|units| u32::try_from(units).ok());
    units.filter(|units| *units <= highest).ok_or_else(|| {
        let highest = decimal_text(highest.into());
        rejection(400, format!("{name}: a decimal from 0 to {highest}; 0.05 is 5 %"))
    })
}

fn borrowable(text: &str) -> Result<Quantity, ApiError> {
    if text == UNLIMITED {
        return Ok(Quantity::MAX);
    }
    let units = decimal("borrowable", text)
        .map_err(|_| rejection(400, "borrowable: a number of shares, or \"unlimited\""))?;
    Ok(Quantity(units))
}

//! Admin routes for the terms on which instruments trade: filters, commission rates and delistings.

use std::collections::BTreeMap;

use gateway_core::error::ApiError;
use gateway_core::exchange_info::Adjustable;
use gateway_core::exchange_info::shape::decimal_text;
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::Instrument;
use protocol::command::{COMMISSION_RATE_MAX, DefineInstrument, DelistInstrument, SetFees};
use protocol::futures::DefineContract;
use protocol::instrument::filter;
use protocol::{
    Command, Envelope, FeeScope, Filters, InstrumentDefinition, InstrumentStatus, MILLISECOND_NS,
    Stamp, Text,
};
use serde::Deserialize;

use super::futures::write_contract;
use super::request::{Admin, AdminResult, decimal, find, find_instrument, object, rejection};

/// A smaller time is probably in seconds: as milliseconds it would be before March 1973.
const MILLISECONDS_MIN: u64 = 100_000_000_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewFees {
    maker: String,
    taker: String,
    symbol: Option<String>,
    account: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Delisting {
    /// In milliseconds; absent for at once.
    at: Option<u64>,
}

impl Admin<'_> {
    pub(super) fn instrument(&self, symbol: &str) -> AdminResult {
        let core = self.core()?;
        let instrument = find_instrument(&core.views, symbol)?;
        Ok(object(|json| {
            json.text_field("symbol", instrument.symbol());
            json.text_field("status", instrument.definition.status.as_str());
            for value in Adjustable::ALL {
                let text = decimal_text(value.get(&instrument.definition.filters));
                json.text_field(value.as_str(), &text);
            }
            json.flag_field("delisted", instrument.is_delisted);
            json.field_or_null("delistTime", instrument.delists_at, Json::time_field);
            write_contract(json, instrument);
        }))
    }

    /// Changes filters. Open orders stay as they are.
    pub(super) async fn set_filters(&self, symbol: &str) -> AdminResult {
        let requested: BTreeMap<String, String> = self.read()?;
        let mut definition = find_instrument(&self.core()?.views, symbol)?.definition;
        if definition.status == InstrumentStatus::VolatilityAuction {
            return Err(rejection(
                409,
                "the symbol is in a volatility auction: try again after it",
            ));
        }
        adjust(&mut definition.filters, &requested)?;
        let command = redefinition(&self.core()?.views, definition);
        self.ensure(command).await?;
        self.instrument(symbol)
    }

    pub(super) async fn set_fees(&self) -> AdminResult {
        let requested: NewFees = self.read()?;
        let (maker, taker) = (rate("maker", &requested.maker)?, rate("taker", &requested.taker)?);
        let (scope, name) = fee_scope(&self.core()?.views, &requested)?;
        self.ensure(SetFees { envelope: Envelope::INTERNAL, scope, name, maker, taker }).await?;
        Ok(object(|json| {
            json.optional_field("symbol", requested.symbol.as_deref(), Json::text_field);
            json.optional_field("account", requested.account.as_deref(), Json::text_field);
            json.text_field("maker", &decimal_text(maker.into()));
            json.text_field("taker", &decimal_text(taker.into()));
        }))
    }

    pub(super) async fn delist(&self, symbol: &str) -> AdminResult {
        let Delisting { at } = self.read()?;
        let stamp = |at: u64| at.checked_mul(MILLISECOND_NS).filter(|_| at >= MILLISECONDS_MIN);
        let at = at.map_or(Some(0), stamp).ok_or_else(|| {
            rejection(400, "at: a time in milliseconds since 1970; leave it out to delist at once")
        })?;
        self.delist_at(symbol, Stamp(at)).await
    }

    pub(super) async fn withdraw_delisting(&self, symbol: &str) -> AdminResult {
        self.delist_at(symbol, Stamp::NEVER).await
    }

    async fn delist_at(&self, symbol: &str, at: Stamp) -> AdminResult {
        let command = {
            let core = self.core()?;
            let instrument = find_instrument(&core.views, symbol)?;
            check_delisting(&core.views, instrument)?;
            let symbol = instrument.definition.symbol;
            DelistInstrument { envelope: Envelope::INTERNAL, symbol, at }
        };
        self.ensure(command).await?;
        self.instrument(symbol)
    }
}

fn redefinition(views: &Views, definition: InstrumentDefinition) -> Command {
    let (envelope, current) =
        (Envelope::INTERNAL, views.market.any_by_symbol(definition.symbol.as_str()));
    let Some(contract) = current.and_then(|it| it.contract.as_deref()) else {
        return DefineInstrument { envelope, definition }.into();
    };
    let insurance =
        views.accounts.account(contract.insurance).map(|it| it.name).unwrap_or_default();
    DefineContract { envelope, definition, contract: contract.definition, insurance }.into()
}

fn adjust(filters: &mut Filters, requested: &BTreeMap<String, String>) -> Result<(), ApiError> {
    let allowed = Adjustable::ALL.map(Adjustable::as_str).join(", ");
    if requested.is_empty() {
        return Err(rejection(400, format!("body: no field; send any of {allowed}")));
    }
    for (name, text) in requested {
        let value = Adjustable::parse(name).ok_or_else(|| {
            rejection(400, format!("body: unknown field {name:?}; send any of {allowed}"))
        })?;
        value.set(filters, decimal(name, text)?.into());
    }
    check_bounds(filters)
}

/// Rejects filters that no order could pass. A maximum of 0 is no limit.
fn check_bounds(filters: &Filters) -> Result<(), ApiError> {
    use Adjustable::*;
    let named = |value: Adjustable| (value.as_str(), value.get(filters));
    let has_notional = filters.has(filter::NOTIONAL);
    let max_notional = if has_notional { filters.notional.max.0.unsigned_abs() } else { 0 };
    for (low, (name, max)) in [
        (MinPrice, named(MaxPrice)),
        (TickSize, named(MaxPrice)),
        (MinQty, named(MaxQty)),
        (StepSize, named(MaxQty)),
        (MinNotional, ("maxNotional", max_notional)),
    ] {
        if max > 0 && low.get(filters) > max {
            let (low, max) = (low.as_str(), decimal_text(max));
            let text = format!("{low} is above {name}, so no order could pass: send at most {max}");
            return Err(rejection(400, text));
        }
    }
    Ok(())
}

fn rate(name: &str, text: &str) -> Result<u32, ApiError> {
    let rate = u32::try_from(decimal(name, text)?).ok().filter(|it| *it <= COMMISSION_RATE_MAX);
    rate.ok_or_else(|| {
        rejection(400, format!("{name}: a decimal from 0 to 1; 0.001 is a tenth of a percent"))
    })
}

fn fee_scope(views: &Views, requested: &NewFees) -> Result<(FeeScope, Text<32>), ApiError> {
    Ok(match (&requested.symbol, &requested.account) {
        (None, None) => (FeeScope::Venue, Text::EMPTY),
        (Some(symbol), None) => {
            (FeeScope::Instrument, find_instrument(views, symbol)?.definition.symbol)
        }
        (None, Some(account)) => (FeeScope::Account, find(views, account)?.name),
        (Some(_), Some(_)) => {
            let text = "send symbol or account, not both: an account's rates apply on all symbols";
            return Err(rejection(400, text));
        }
    })
}

fn check_delisting(views: &Views, instrument: &Instrument) -> Result<(), ApiError> {
    let text = if views.controls.mirrors.contains_key(&instrument.id) {
        "the symbol mirrors another market, which keeps its book filled: set its status instead"
    } else if instrument.is_delisted {
        "the symbol is delisted already: the status TRADING lists it again"
    } else {
        return Ok(());
    };
    Err(rejection(409, text))
}

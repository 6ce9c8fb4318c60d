//! Admin routes for risk limits and kill switches.

use accounts::Account;
use gateway_core::error::ApiError;
use gateway_core::exchange_info::shape::decimal_text;
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::Instrument;
use protocol::command::{AccountName, RiskLimits, SetKillSwitch, SetRiskLimits};
use protocol::instrument::Symbol;
use protocol::{AccountId, Envelope, InstrumentId};
use serde::Deserialize;

use super::request::{Admin, AdminResult, amount, decimal, find, find_instrument, object, objects};

/// An omitted field means no limit.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewLimits {
    account: Option<String>,
    symbol: Option<String>,
    order_notional_max: Option<String>,
    #[serde(default)]
    open_orders_max: u32,
    day_quantity_max: Option<String>,
    collar: Option<String>,
}

impl NewLimits {
    fn limits(&self) -> Result<RiskLimits, ApiError> {
        let of = |name: &str, requested: &Option<String>| match requested {
            Some(text) => amount(name, text),
            None => Ok(protocol::Amount::ZERO),
        };
        Ok(RiskLimits {
            order_notional_max: of("orderNotionalMax", &self.order_notional_max)?,
            open_orders_max: self.open_orders_max,
            day_quantity_max: of("dayQuantityMax", &self.day_quantity_max)?,
            collar: self.collar.as_ref().map_or(Ok(0), |text| decimal("collar", text))?,
        })
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewSwitch {
    engaged: bool,
}

/// The account and the symbol that limits apply to, as sent; empty means all.
struct Entry {
    account: AccountName,
    symbol: Symbol,
    ids: (AccountId, InstrumentId),
}

impl Entry {
    fn of(views: &Views, account: Option<&str>, symbol: Option<&str>) -> Result<Entry, ApiError> {
        let account = account.map(|name| find(views, name)).transpose()?;
        let instrument = symbol.map(|symbol| find_instrument(views, symbol)).transpose()?;
        Ok(Entry::new(account, instrument))
    }

    fn new(account: Option<&Account>, instrument: Option<&Instrument>) -> Entry {
        Entry {
            account: account.map_or(AccountName::EMPTY, |it| it.name),
            symbol: instrument.map_or(Symbol::EMPTY, |it| it.definition.symbol),
            ids: (
                account.map_or(AccountId::NONE, |it| it.id),
                instrument.map_or(InstrumentId::NONE, |it| it.id),
            ),
        }
    }
}

fn write_limits(json: &mut Json, entry: &Entry, limits: &RiskLimits) {
    for (field, name) in [("account", entry.account.as_str()), ("symbol", entry.symbol.as_str())] {
        json.field_or_null(field, Some(name).filter(|name| !name.is_empty()), Json::text_field);
    }
    json.decimal_field("orderNotionalMax", limits.order_notional_max);
    json.number_field("openOrdersMax", limits.open_orders_max);
    json.decimal_field("dayQuantityMax", limits.day_quantity_max);
    json.text_field("collar", &decimal_text(u128::from(limits.collar)));
}

impl Admin<'_> {
    pub(super) fn risk(&self) -> AdminResult {
        let views = &self.core()?.views;
        Ok(objects(views.controls.risk(), |json, (account, instrument, limits)| {
            let account = views.accounts.account(account);
            let entry = Entry::new(account, views.market.any_instrument(instrument));
            write_limits(json, &entry, limits);
        }))
    }

    /// Replaces the whole entry. Limits that are not sent are removed.
    pub(super) async fn set_risk(&self) -> AdminResult {
        let requested: NewLimits = self.read()?;
        let limits = requested.limits()?;
        let entry = Entry::of(
            &self.core()?.views,
            requested.account.as_deref(),
            requested.symbol.as_deref(),
        )?;
        self.limit(entry, limits).await
    }

    pub(super) async fn remove_risk(&self) -> AdminResult {
        self.allow_only(&["account", "symbol"])?;
        let (account, symbol) = (self.query_param("account")?, self.query_param("symbol")?);
        let entry = Entry::of(&self.core()?.views, account.as_deref(), symbol.as_deref())?;
        self.limit(entry, RiskLimits::default()).await
    }

    async fn limit(&self, entry: Entry, limits: RiskLimits) -> AdminResult {
        let (account, symbol, envelope) = (entry.account, entry.symbol, Envelope::INTERNAL);
        self.execute(SetRiskLimits { envelope, account, symbol, limits }).await?;
        let core = self.core()?;
        let current = core.views.controls.risk_of(entry.ids.0, entry.ids.1);
        Ok(object(|json| write_limits(json, &entry, &current)))
    }

    /// `GET kill-switch`: the venue's kill switch, and the accounts whose switch is engaged.
    pub(super) fn kill_switches(&self) -> AdminResult {
        let core = self.core()?;
        Ok(object(|json| {
            json.flag_field("engaged", core.views.controls.is_venue_stopped);
            let stopped = core.views.controls.stopped.iter();
            let accounts = stopped.filter_map(|id| core.views.accounts.account(*id));
            json.texts_field("accounts", accounts.map(|account| account.name.as_str()));
        }))
    }

    pub(super) fn kill_switch(&self, name: &str) -> AdminResult {
        let core = self.core()?;
        let engaged = core.views.controls.stopped.contains(&find(&core.views, name)?.id);
        Ok(object(|json| json.flag_field("engaged", engaged)))
    }

    /// Sets the kill switch of an account, or of the venue.
    pub(super) async fn set_kill_switch(&self, name: Option<&str>) -> AdminResult {
        let NewSwitch { engaged } = self.read()?;
        let account = match name {
            Some(name) => find(&self.core()?.views, name)?.name,
            None => AccountName::EMPTY,
        };
        self.execute(SetKillSwitch { envelope: Envelope::INTERNAL, account, engaged }).await?;
        match name {
            Some(name) => self.kill_switch(name),
            None => self.kill_switches(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_that_are_left_out_are_none() {
        let limits = |text: &str| serde_json::from_str::<NewLimits>(text).unwrap().limits();
        assert_eq!(limits("{}"), Ok(RiskLimits::default()));
        let some = limits("{\"account\":\"a\",\"openOrdersMax\":7,\"collar\":\"0.05\"}").unwrap();
        let expected =
            RiskLimits { open_orders_max: 7, collar: 5_000_000, ..RiskLimits::default() };
        assert_eq!(some, expected);
        let error = limits("{\"dayQuantityMax\":\"-1\"}").unwrap_err();
        assert!(error.message.starts_with("dayQuantityMax: "), "{}", error.message);
        assert!(serde_json::from_str::<NewLimits>("{\"openOrdersMax\":-1}").is_err());
    }
}

//! Admin routes for instruments that have trading days: the phase, the end of a halt, the last close, and the end of
//! the day.

use accounts::Order;
use gateway_core::calendar::{DATE_ALLOWED, parse_date, parse_status, settable_words};
use gateway_core::error::ApiError;
use protocol::date::day_text;
use protocol::instrument::Symbol;
use protocol::trading_day::{EndTradingDay, LiftHalt, SetLastClose, SetPhase};
use protocol::{AccountId, Envelope, InstrumentId, InstrumentStatus, Price, Side};
use serde::Deserialize;

use super::orders::mass_cancel;
use super::request::{Admin, AdminResult, decimal, find_instrument, object, rejection};

const ADVICE: &str = "set trading_days = true in the calendar";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewPhase {
    phase: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewClose {
    price: String,
    /// Required if open orders cross the price.
    cancel_orders: Option<bool>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct EndOfDay {
    symbol: Option<String>,
    /// With it, a repeated request cannot end a second day.
    date: Option<String>,
}

impl Admin<'_> {
    pub(super) async fn set_phase(&self, symbol: &str) -> AdminResult {
        let requested: NewPhase = self.read()?;
        let phase = parse_status(&requested.phase).filter(|phase| *phase != InstrumentStatus::Halt);
        let phase = phase.ok_or_else(|| {
            rejection(400, format!("phase: one of {}", settable_words().replace("HALT, ", "")))
        })?;
        self.catch_up_prices(Some(symbol)).await?;
        let (symbol, _) = self.trading_date(Some(symbol))?;
        self.execute(SetPhase { envelope: Envelope::INTERNAL, symbol, phase }).await
    }

    pub(super) async fn lift_halt(&self, symbol: &str) -> AdminResult {
        let (symbol, _) = self.trading_date(Some(symbol))?;
        self.execute(LiftHalt { envelope: Envelope::INTERNAL, symbol }).await
    }

    pub(super) async fn set_last_close(&self, symbol: &str) -> AdminResult {
        let requested: NewClose = self.read()?;
        let price = Price(decimal("price", &requested.price)?);
        if price.is_zero() {
            return Err(rejection(400, "price: must be above 0"));
        }
        let (symbol, _) = self.trading_date(Some(symbol))?;
        let envelope = Envelope::INTERNAL;
        let instrument = find_instrument(&self.core()?.views, symbol.as_str())?.id;
        let set = SetLastClose { envelope, symbol, price };
        let mut canceled = 0;
        if requested.cancel_orders.is_none() {
            self.check_crossing_orders(instrument, price)?;
        }
        if requested.cancel_orders == Some(true) {
            canceled = self.submit(mass_cancel(AccountId::NONE, instrument)).await?;
            // An earlier request may have set this price, and kept the orders.
            self.ensure(set).await?;
        } else {
            self.submit(set).await?;
        }
        let open = self.open_orders(instrument)?;
        Ok(object(|json| {
            json.number_field("canceled", canceled);
            json.number_field("openOrders", open);
        }))
    }

    /// After a split, orders at the old prices would trade or trigger at once.
    fn check_crossing_orders(
        &self,
        instrument: InstrumentId,
        close: Price,
    ) -> Result<(), ApiError> {
        let core = self.core()?;
        let accounts = &core.views.accounts;
        let activities = accounts.iter().filter_map(|account| account.on(instrument));
        let open =
            activities.flat_map(|activity| activity.open()).filter_map(|id| accounts.order(id));
        let count = open.filter(|order| crosses(order, close)).count();
        if count == 0 {
            return Ok(());
        }
        Err(rejection(
            409,
            format!(
                "open orders would trade or trigger at this price ({count}): add \"cancelOrders\": true to cancel all \
                 orders of the symbol, or false to keep them"
            ),
        ))
    }

    fn open_orders(&self, instrument: InstrumentId) -> Result<u64, ApiError> {
        let core = self.core()?;
        let activities = core.views.accounts.iter().filter_map(|account| account.on(instrument));
        Ok(activities.map(|activity| activity.open_count() as u64).sum())
    }

    pub(super) async fn end_day(&self) -> AdminResult {
        let requested: EndOfDay = self.read()?;
        let (symbol, mut date) = self.trading_date(requested.symbol.as_deref())?;
        if let Some(text) = &requested.date {
            date = parse_date(text)
                .ok_or_else(|| rejection(400, format!("date: {DATE_ALLOWED}")))?
                .into();
        }
        self.catch_up_prices(requested.symbol.as_deref()).await?;
        let had_begun = self.has_begun(symbol, date)?;
        self.execute(EndTradingDay { envelope: Envelope::INTERNAL, symbol, date }).await?;
        let (_, next) = self.trading_date(requested.symbol.as_deref())?;
        Ok(object(|json| {
            json.text_field("date", &day_text(date.into()));
            json.text_field("nextDate", &day_text(next.into()));
            json.flag_field("hadBegun", had_begun);
        }))
    }

    /// Whether this symbol has accepted orders on this date. An empty symbol stands for any.
    fn has_begun(&self, symbol: Symbol, date: u32) -> Result<bool, ApiError> {
        let core = self.core()?;
        let all = core.views.market.instruments();
        let chosen =
            all.filter(|instrument| symbol.is_empty() || instrument.definition.symbol == symbol);
        let has_begun = chosen
            .filter_map(|instrument| instrument.day)
            .any(|day| day.date == date && day.has_opened);
        Ok(has_begun)
    }

    /// Returns a symbol and its trading date. Without a symbol, it returns an empty one and the earliest date.
    fn trading_date(&self, symbol: Option<&str>) -> Result<(Symbol, u32), ApiError> {
        let core = self.core()?;
        let Some(symbol) = symbol else {
            let days = core.views.market.instruments().filter_map(|instrument| instrument.day);
            let date = days
                .map(|day| day.date)
                .min()
                .ok_or_else(|| rejection(409, format!("no symbol has trading days: {ADVICE}")))?;
            return Ok((Symbol::EMPTY, date));
        };
        let instrument = find_instrument(&core.views, symbol)?;
        let day = instrument
            .day
            .ok_or_else(|| rejection(409, format!("{symbol} has no trading days: {ADVICE}")))?;
        Ok((instrument.definition.symbol, day.date))
    }
}

/// Whether this price triggers an open order, or is better than its limit.
fn crosses(order: &Order, price: Price) -> bool {
    if order.kind.is_contingent() && order.working.is_none() {
        // The views do not know the price that a trailing stop has reached.
        if order.is_trailing() {
            return true;
        }
        let rises = order.kind.fires_on_rise(order.side);
        return if rises { price >= order.stop_price } else { price <= order.stop_price };
    }
    let limit = if order.pegged_price.is_zero() { order.price } else { order.pegged_price };
    !limit.is_zero() && if order.side == Side::Buy { price < limit } else { price > limit }
}

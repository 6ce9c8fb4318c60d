//! Writes the state of a trading day, and the details of an order.

use protocol::command::OrderDetails;
use protocol::date::day_text;
use protocol::trading_day::{DayPrices, TradingDay};
use protocol::{Price, ShortSale, TimeInForce};
use std::fmt::{self, Write};

use super::values::units;
use super::wording::CommandFormatter;

impl CommandFormatter<'_> {
    pub(super) fn write_details(
        &self,
        details: &OrderDetails,
        out: &mut impl Write,
    ) -> fmt::Result {
        out.write_str(" details")?;
        if details.expire_date != 0 {
            write!(out, " until={}", day_text(details.expire_date.into()))?;
        }
        if details.short_sale != ShortSale::None {
            write!(out, " mark={}", details.short_sale.as_str().to_ascii_lowercase())?;
        }
        if !details.customer_account.is_empty() {
            write!(out, " customer={}", self.named(&details.customer_account))?;
        }
        Ok(())
    }
}

pub(super) fn write_conditions(
    stop_price: Price,
    time_in_force: TimeInForce,
    out: &mut impl Write,
) -> fmt::Result {
    if !stop_price.is_zero() {
        write!(out, " stop={}", units(stop_price.0))?;
    }
    write!(out, " lasts={}", time_in_force.as_str().to_ascii_lowercase())
}

pub(super) fn write_day(day: &TradingDay, out: &mut impl Write) -> fmt::Result {
    if *day == TradingDay::NONE {
        return out.write_str(" none");
    }
    write_day_prices(&DayPrices { date: day.date, open: day.open, close: day.close }, out)?;
    write!(out, " {}{}", day.phase, if day.is_halted { " halted" } else { "" })?;
    if !day.highest_price.is_zero() {
        write!(out, " from {} to {}", units(day.lowest_price.0), units(day.highest_price.0))?;
    }
    Ok(())
}

pub(super) fn write_day_prices(prices: &DayPrices, out: &mut impl Write) -> fmt::Result {
    write!(out, " {}", day_text(prices.date.into()))?;
    for (name, price) in [("open", prices.open), ("close", prices.close)] {
        if !price.is_zero() {
            write!(out, " {name} {}", units(price.0))?;
        }
    }
    Ok(())
}

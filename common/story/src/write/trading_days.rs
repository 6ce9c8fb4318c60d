//! Writes the state of a trading day, and the details of an order.

use protocol::command::OrderDetails;
use protocol::date::day_text;
use protocol::trading_day::{DayPrices, TradingDay};
use protocol::{Price, ShortSale, TimeInForce};
use std::fmt::{self, Write};

use super::values::{lower, units, write_nonzero};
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
            write!(out, " mark={}", lower(details.short_sale))?;
        }
        self.write_name("customer", &details.customer_account, out)
    }
}

pub(super) fn write_conditions(
    stop_price: Price,
    time_in_force: TimeInForce,
    out: &mut impl Write,
) -> fmt::Result {
    write_nonzero(" stop=", stop_price, out)?;
    write!(out, " lasts={}", lower(time_in_force))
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
    write_nonzero(" open ", prices.open, out)?;
    write_nonzero(" close ", prices.close, out)
}

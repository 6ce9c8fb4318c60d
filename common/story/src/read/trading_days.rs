//! Parses lines about trading days. An account may be called `day`, so the second word identifies these lines.
//!
//! ```text
//! day limit 0.1 hours SYMBOL …
//! day end SYMBOL|all 2027-02-02
//! day phase SYMBOL TRADING
//! day resume SYMBOL
//! day close SYMBOL 20
//! ACCOUNT modify #1 to 1 @ 100 details [stop=90] [lasts=gtd] [until=2027-02-03] …
//! ACCOUNT sell 1 @ 100 gtd details [until=2027-02-03] [mark=short] [customer=NAME] [restored]
//! ```

use protocol::command::*;
use protocol::trading_day::*;
use protocol::*;

use super::settings::*;
use super::words::*;

pub(super) fn is_day_line(words: &Words<'_>) -> bool {
    ["limit", "end", "phase", "resume", "close"].contains(&words.peek())
}

pub(super) fn parse_day_line(words: &mut Words<'_>) -> ParseResult<Command> {
    let envelope = Envelope::INTERNAL;
    if words.take("end") {
        let symbol = name_or(words, "all")?;
        return Ok(EndTradingDay { envelope, symbol, date: next_day(words)? }.into());
    }
    if words.take("phase") {
        return Ok(
            SetPhase { envelope, symbol: next_name(words)?, phase: next_word(words)? }.into()
        );
    }
    if words.take("resume") {
        return Ok(LiftHalt { envelope, symbol: next_name(words)? }.into());
    }
    if words.take("close") {
        let symbol = next_name(words)?;
        let price = Price(parse_decimal(words.next("a price")?)?);
        return Ok(SetLastClose { envelope, symbol, price }.into());
    }
    let price_limit = key_rate(words, "limit")?;
    words.take("hours");
    Ok(SetTradingDays { plain: parse_hours(words)?, price_limit }.into())
}

pub(super) fn parse_hours(words: &mut Words<'_>) -> ParseResult<calendar::SetTradingCalendar> {
    Ok(calendar::SetTradingCalendar {
        envelope: Envelope::INTERNAL,
        symbol: next_name(words)?,
        enters_phase: words.take("now"),
        calendar: parse_trading_calendar(words)?,
    })
}

/// Takes the details from the words of an order.
pub(super) fn take_details(words: &mut Words<'_>) -> ParseResult<Option<OrderDetails>> {
    if !words.flag("details") {
        return Ok(None);
    }
    Ok(Some(OrderDetails {
        expire_date: words.option("until").map_or(Ok(0), parse_day)?,
        short_sale: words.option("mark").map_or(Ok(ShortSale::None), parse_word)?,
        customer_account: name_or_empty(words, "customer")?,
    }))
}

/// Takes what a modification changes besides id, price and quantity.
pub(super) fn take_conditions(
    words: &mut Words<'_>,
) -> ParseResult<Option<(Price, TimeInForce, OrderDetails)>> {
    let Some(details) = take_details(words)? else { return Ok(None) };
    let stop_price = Price(words.option("stop").map_or(Ok(0), parse_decimal)?);
    let time_in_force = words.option("lasts").map_or(Ok(TimeInForce::Gtc), parse_word)?;
    Ok(Some((stop_price, time_in_force, details)))
}

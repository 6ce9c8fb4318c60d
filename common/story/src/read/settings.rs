//! Parses venue settings: instruments and their filters, limits, trading rules and calendars.

use protocol::calendar::TradingCalendar;
use protocol::command::*;
use protocol::instrument::{
    InstrumentDefinition, LotSize, PriceFilter, Symbol, SyntheticHistory, filter,
};
use protocol::price_model::PriceModel;
use protocol::*;
use std::time::Duration;

use super::words::*;
use crate::words::*;

pub(super) fn parse_risk(words: &mut Words<'_>) -> ParseResult<RiskLimits> {
    let mut limits = RiskLimits::default();
    words.take("none");
    while let Ok(key) = words.next("a limit") {
        let value = words.next("a value")?;
        match key {
            "notional" => limits.order_notional_max = Amount(parse_signed(value)?),
            "orders" => limits.open_orders_max = parse_number(value)?,
            "day" => limits.day_quantity_max = Amount(parse_signed(value)?),
            "collar" => limits.collar = parse_decimal(value)?,
            _ => return Err(format!("`{key}` is not a risk limit")),
        }
    }
    Ok(limits)
}

pub(super) fn parse_trading_rules(words: &mut Words<'_>) -> ParseResult<TradingRules> {
    let mut rules = TradingRules::default();
    words.take("none");
    while let Ok(key) = words.next("a rule") {
        let value = words.next("a value")?;
        match key {
            "range" => {
                let (bid, ask) = value.split_once(',').unwrap_or((value, value));
                (rules.bid_limit_down, rules.bid_limit_up, _) = parse_grid(bid)?;
                (rules.ask_limit_down, rules.ask_limit_up, _) = parse_grid(ask)?;
            }
            "reference" => rules.external_reference = Price(parse_decimal(value)?),
            "band" => rules.volatility_band = parse_decimal(value)?,
            "over" => rules.volatility_minutes = parse_number(value)?,
            "auction" => {
                rules.volatility_auction_s = parse_duration(value, Duration::from_secs(1))?
            }
            "buckets" => {
                let (count, width) = value.split_once('x').ok_or("buckets: COUNTxWIDTHms")?;
                rules.bucket_count = parse_number(count)?;
                rules.bucket_width_ms = parse_duration(width, Duration::from_millis(1))?;
            }
            _ => return Err(format!("`{key}` is not a trading rule")),
        }
    }
    Ok(rules)
}

pub(super) fn parse_calendar(words: &mut Words<'_>) -> ParseResult<Calendar> {
    let mut entries = [CalendarEntry::NONE; CALENDAR_ENTRIES_MAX];
    words.take("none");
    let mut unused = entries.iter_mut();
    while let Ok(days) = words.next("days") {
        let weekdays = match WEEKS.iter().find(|(_, word)| *word == days) {
            Some((days, _)) => *days,
            None => parse_set(days, WEEKDAYS)? as u8,
        };
        let second = parse_second(words.next("a time")?)?;
        let status = next_word(words)?;
        let entry = unused.next().ok_or("too many entries")?;
        *entry = CalendarEntry { weekdays, second, status };
    }
    Ok(entries)
}

pub(super) fn parse_trading_calendar(words: &mut Words<'_>) -> ParseResult<TradingCalendar> {
    let mut calendar = TradingCalendar::NONE;
    if words.take("zone") {
        calendar.zone = next_name(words)?;
    }
    calendar.offsets[0].minutes = key_number(words, "offset", 0)?;
    let mut offsets = calendar.offsets[1..].iter_mut();
    while words.take("from") {
        let from =
            u64::from(next_day(words)?) * 86_400 + u64::from(parse_second(words.next("a time")?)?);
        let offset = offsets.next().ok_or("too many offsets")?;
        offset.from = u32::try_from(from).map_err(|_| "the date is too late")?;
        offset.minutes = key_number(words, "offset", 0)?;
    }
    let mut closures = calendar.closures.iter_mut();
    while words.take("closed") {
        let closure = closures.next().ok_or("too many closures")?;
        closure.day = u16::try_from(next_day(words)?).map_err(|_| "the date is too late")?;
        closure.second = parse_second(words.next("a time")?)?;
    }
    if words.take("nyse") {
        if calendar.used_closures().len() == calendar.closures.len() {
            return Err("too many closures".into());
        }
        calendar = calendar.with_nyse_holidays();
    }
    calendar.entries = parse_calendar(words)?;
    Ok(calendar)
}

pub(super) fn next_switch(words: &mut Words<'_>) -> ParseResult<bool> {
    match words.next("on or off")? {
        "on" => Ok(true),
        "off" => Ok(false),
        other => Err(format!("`{other}`: on or off")),
    }
}

/// Whether a symbol and a time follow. Otherwise `delist` is the name of an account.
pub(super) fn is_delisting(words: &Words<'_>) -> bool {
    matches!(words.0.get(1).copied(), Some("now" | "never" | "at"))
}

pub(super) fn parse_delisting(words: &mut Words<'_>) -> ParseResult<Stamp> {
    Ok(match words.next("now, never or at")? {
        "now" => Stamp(0),
        "never" => Stamp::NEVER,
        _ => Stamp(next_number(words)?),
    })
}

pub(super) fn parse_history(words: &mut Words<'_>) -> ParseResult<SyntheticHistory> {
    Ok(SyntheticHistory {
        seed: key_number(words, "seed", 0)?,
        price: Price(key_units(words, "price")?),
        tick: Price(key_units(words, "tick")?),
        step: Quantity(key_units(words, "step")?),
        volume_per_second: Quantity(key_units(words, "volume")?),
    })
}

pub(super) fn parse_price_model(words: &mut Words<'_>) -> ParseResult<PriceModel> {
    let SyntheticHistory { seed, price, tick, step, volume_per_second } = parse_history(words)?;
    Ok(PriceModel {
        seed,
        price,
        tick,
        step,
        volume_per_second,
        origin: Stamp(key_number(words, "origin", 0)?),
        time: Stamp(key_number(words, "time", 0)?),
        volatility: key_number(words, "volatility", 0)?,
        trend: key_number(words, "trend", 0)?,
        has_book: words.take("book"),
    })
}

/// `HH:MM:SS`
pub(super) fn parse_second(text: &str) -> ParseResult<u32> {
    let parts: Vec<u32> = text.split(':').map(parse_number).collect::<ParseResult<_>>()?;
    let second = match parts[..] {
        [hours, minutes, seconds] => {
            let minutes = hours.checked_mul(60).and_then(|it| it.checked_add(minutes));
            minutes.and_then(|it| it.checked_mul(60)?.checked_add(seconds))
        }
        _ => None,
    };
    second.ok_or_else(|| format!("`{text}` is not a time of day such as 09:30:00"))
}

pub(super) fn name_or<const N: usize>(
    words: &mut Words<'_>,
    keyword: &str,
) -> ParseResult<Text<N>> {
    if words.take(keyword) { Ok(Text::EMPTY) } else { next_name(words) }
}

pub(super) fn parse_definition(
    words: &mut Words<'_>,
    plain: BaseDefinition,
) -> ParseResult<InstrumentDefinition> {
    let symbol: Symbol = next_name(words)?;
    let (base, quote) = match words.peek().split_once('/') {
        Some(pair) => {
            words.next("a pair")?;
            pair
        }
        None => ["USDT", "BTC", "BNB"]
            .iter()
            .find_map(|quote| Some((symbol.as_str().strip_suffix(quote)?, *quote)))
            .ok_or("cannot infer the assets: write BASE/QUOTE after the symbol")?,
    };
    let mut definition = plain(symbol, name(base)?, name(quote)?);
    while let Ok(key) = words.next("a setting") {
        let value = words.next("a value")?;
        parse_setting(&mut definition, key, value, words).map_err(|it| format!("{key}: {it}"))?;
    }
    Ok(definition)
}

pub(super) fn parse_setting(
    definition: &mut InstrumentDefinition,
    key: &str,
    value: &str,
    words: &mut Words<'_>,
) -> ParseResult<()> {
    let filters = &mut definition.filters;
    match key {
        "status" => definition.status = parse_word(value)?,
        "kinds" => {
            let all: Vec<_> =
                OrderKind::ALL.iter().map(|it| (it.bit().into(), it.as_str())).collect();
            definition.order_kinds = parse_set(value, &all)? as u16;
        }
        "flags" => definition.flags = parse_set(value, FLAGS)?,
        "stp" => {
            let all: Vec<_> =
                StpMode::ALL.iter().map(|it| (it.bit().into(), it.as_str())).collect();
            definition.allowed_stp_modes = parse_set(value, &all)? as u16;
        }
        "default_stp" => definition.default_stp_mode = parse_word(value)?,
        "reference" => definition.reference_price = Price(parse_decimal(value)?),
        "precision" => definition.base_precision = parse_number(value)?,
        "quote_precision" => definition.quote_precision = parse_number(value)?,
        "base_commission_precision" => definition.base_commission_precision = parse_number(value)?,
        "quote_commission_precision" => {
            definition.quote_commission_precision = parse_number(value)?;
        }
        "permissions" => definition.permissions = parse_number(value)?,
        "other_filters" => {
            let text = unquoted(value);
            definition.other_filters = Bytes::new(text.as_bytes()).map_err(|it| it.to_string())?;
        }
        "price" => {
            let (min, max, tick) = parse_grid(value)?;
            filters.price = PriceFilter { min: Price(min), max: Price(max), tick: Price(tick) };
            filters.present |= filter::PRICE;
        }
        "tick" => {
            filters.price.tick = Price(parse_decimal(value)?);
            filters.present |= filter::PRICE;
        }
        "lot" => {
            filters.lot_size = parse_lot(value)?;
            filters.present |= filter::LOT_SIZE;
        }
        "step" => {
            filters.lot_size.step = Quantity(parse_decimal(value)?);
            filters.present |= filter::LOT_SIZE;
        }
        "market_lot" => {
            filters.market_lot_size = parse_lot(value)?;
            filters.present |= filter::MARKET_LOT_SIZE;
        }
        "percent_price" => {
            let band = &mut filters.percent_price;
            (band.multiplier_down, band.multiplier_up, _) = parse_grid(value)?;
            band.average_minutes = key_number(words, "over", 0)?;
            filters.present |= filter::PERCENT_PRICE;
        }
        "trailing_delta" => {
            let (above, below) =
                value.split_once(',').ok_or("MIN..MAX,MIN..MAX above and below")?;
            let delta = &mut filters.trailing_delta;
            (delta.min_above, delta.max_above) = parse_range(above)?;
            (delta.min_below, delta.max_below) = parse_range(below)?;
            filters.present |= filter::TRAILING_DELTA;
        }
        "percent" => {
            let (bid, ask) = value.split_once(',').ok_or("DOWN..UP,DOWN..UP of bids and asks")?;
            let band = &mut filters.percent_price_by_side;
            (band.bid_multiplier_down, band.bid_multiplier_up, _) = parse_grid(bid)?;
            (band.ask_multiplier_down, band.ask_multiplier_up, _) = parse_grid(ask)?;
            band.average_minutes = key_number(words, "over", 0)?;
            filters.present |= filter::PERCENT_PRICE_BY_SIDE;
        }
        "min_notional" => {
            let (min, to_market) = parse_bound(value)?;
            (filters.min_notional.min, filters.min_notional.apply_to_market) = (min, to_market);
            filters.min_notional.average_minutes = key_number(words, "over", 0)?;
            filters.present |= filter::MIN_NOTIONAL;
        }
        "notional" => {
            let (min, max) = value.split_once("..").ok_or("MIN..MAX")?;
            let rule = &mut filters.notional;
            (rule.min, rule.apply_min_to_market) = parse_bound(min)?;
            (rule.max, rule.apply_max_to_market) = parse_bound(max)?;
            rule.average_minutes = key_number(words, "over", 0)?;
            filters.present |= filter::NOTIONAL;
        }
        "max_position" => {
            filters.max_position = Amount(parse_signed(value)?);
            filters.present |= filter::MAX_POSITION;
        }
        "max_orders" => {
            filters.max_num_orders = parse_number(value)?;
            filters.present |= filter::MAX_NUM_ORDERS;
        }
        "max_amends" => {
            filters.max_num_order_amends = parse_number(value)?;
            filters.present |= filter::MAX_NUM_ORDER_AMENDS;
        }
        "iceberg_parts" => {
            filters.iceberg_parts = parse_number(value)?;
            filters.present |= filter::ICEBERG_PARTS;
        }
        "max_algo_orders" => {
            filters.max_num_algo_orders = parse_number(value)?;
            filters.present |= filter::MAX_NUM_ALGO_ORDERS;
        }
        "max_iceberg_orders" => {
            filters.max_num_iceberg_orders = parse_number(value)?;
            filters.present |= filter::MAX_NUM_ICEBERG_ORDERS;
        }
        "max_lists" => {
            filters.max_num_order_lists = parse_number(value)?;
            filters.present |= filter::MAX_NUM_ORDER_LISTS;
        }
        "filters" => filters.present |= parse_number::<u32>(value)?,
        "off" => filters.present &= !parse_set(value, filter::ALL)?,
        _ => return Err("no such setting of an instrument".into()),
    }
    Ok(())
}

/// `[MIN]..[MAX][/STEP]`
pub(super) fn parse_grid(text: &str) -> ParseResult<(u64, u64, u64)> {
    let (bounds, step) = text.split_once('/').unwrap_or((text, ""));
    let (min, max) = bounds.split_once("..").ok_or("MIN..MAX")?;
    let number = |text: &str| if text.is_empty() { Ok(0) } else { parse_decimal(text) };
    Ok((number(min)?, number(max)?, number(step)?))
}

/// `MIN..MAX`, both integers.
pub(super) fn parse_range(text: &str) -> ParseResult<(u32, u32)> {
    let (min, max) = text.split_once("..").ok_or("MIN..MAX")?;
    Ok((parse_number(min)?, parse_number(max)?))
}

pub(super) fn parse_lot(text: &str) -> ParseResult<LotSize> {
    let (min, max, step) = parse_grid(text)?;
    Ok(LotSize { min: Quantity(min), max: Quantity(max), step: Quantity(step) })
}

/// `NUMBER[+market]`
pub(super) fn parse_bound(text: &str) -> ParseResult<(Amount, bool)> {
    let number = text.strip_suffix("+market");
    let bare = number.unwrap_or(text);
    let amount = if bare.is_empty() { 0 } else { parse_signed(bare)? };
    Ok((Amount(amount), number.is_some()))
}

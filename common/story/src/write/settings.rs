//! Writes venue settings: instruments and their filters, limits, trading rules, calendars and permissions.

use protocol::calendar::TradingCalendar;
use protocol::command::*;
use protocol::instrument::{InstrumentDefinition, LotSize, PriceFilter, filter};
use protocol::*;
use std::fmt::{self, Write};

use super::values::{short, units, write_nonzero};
use super::wording::{CommandFormatter, Form};
use crate::words::*;

pub(super) fn write_venue_limits(limits: &VenueLimits, out: &mut impl Write) -> fmt::Result {
    write!(out, "open_orders_max {}", limits.open_orders_max)?;
    write_nonzero(" algo_orders_max ", limits.algo_orders_max, out)?;
    write_nonzero(" iceberg_orders_max ", limits.iceberg_orders_max, out)?;
    write_nonzero(" order_lists_max ", limits.order_lists_max, out)
}

pub(super) fn write_risk_limits(limits: &RiskLimits, out: &mut impl Write) -> fmt::Result {
    if *limits == RiskLimits::default() {
        return out.write_str(" none");
    }
    write_nonzero(" notional ", limits.order_notional_max, out)?;
    write_nonzero(" orders ", limits.open_orders_max, out)?;
    write_nonzero(" day ", limits.day_quantity_max, out)?;
    write_nonzero(" collar ", Price(limits.collar), out)
}

/// Writes `range DOWN..UP`, separately for bids and asks if they differ.
pub(super) fn write_trading_rules(rules: &TradingRules, out: &mut impl Write) -> fmt::Result {
    if *rules == TradingRules::default() {
        return out.write_str(" none");
    }
    let bid = (rules.bid_limit_down, rules.bid_limit_up);
    let ask = (rules.ask_limit_down, rules.ask_limit_up);
    if (bid, ask) != ((0, 0), (0, 0)) {
        write!(out, " range {}..{}", units(bid.0), units(bid.1))?;
        if bid != ask {
            write!(out, ",{}..{}", units(ask.0), units(ask.1))?;
        }
    }
    write_nonzero(" reference ", rules.external_reference, out)?;
    write_nonzero(" band ", Price(rules.volatility_band), out)?;
    write_nonzero(" over ", rules.volatility_minutes, out)?;
    if rules.volatility_auction_s != 0 {
        write!(out, " auction {}s", rules.volatility_auction_s)?;
    }
    match (rules.bucket_count, rules.bucket_width_ms) {
        (0, 0) => Ok(()),
        (count, width) => write!(out, " buckets {count}x{width}ms"),
    }
}

pub(super) fn write_calendar(entries: &Calendar, out: &mut impl Write) -> fmt::Result {
    let used = entries.iter().rposition(|it| *it != CalendarEntry::NONE).map_or(0, |at| at + 1);
    if used == 0 {
        return out.write_str(" none");
    }
    for CalendarEntry { weekdays, second, status } in &entries[..used] {
        match WEEKS.iter().find(|(days, _)| days == weekdays) {
            Some((_, word)) => write!(out, " {word}")?,
            None => write_set(out, "", (*weekdays).into(), WEEKDAYS)?,
        }
        out.write_char(' ')?;
        write_second((*second).into(), out)?;
        write!(out, " {status}")?;
    }
    Ok(())
}

pub(super) fn write_trading_calendar(
    calendar: &TradingCalendar,
    out: &mut impl Write,
) -> fmt::Result {
    if !calendar.zone.is_empty() {
        write!(out, " zone {}", quoted(calendar.zone.as_str()))?;
    }
    for offset in calendar.used_offsets() {
        if offset.from != 0 {
            write!(out, " from {}", date::second_text(offset.from.into()).replace('T', " "))?;
        }
        write!(out, " offset {}", offset.minutes)?;
    }
    for closure in calendar.used_closures() {
        write!(out, " closed {} ", date::day_text(closure.day.into()))?;
        write_second(closure.second.into(), out)?;
    }
    if calendar.has_nyse_holidays() {
        out.write_str(" nyse")?;
    }
    write_calendar(&calendar.entries, out)
}

pub(super) fn commission_asset(is_quote: bool) -> &'static str {
    if is_quote { "commission in quote" } else { "commission in received" }
}

/// `HH:MM:SS` of the second of a day.
pub(super) fn write_second(second: u64, out: &mut impl Write) -> fmt::Result {
    write!(out, "{:02}:{:02}:{:02}", second / 3_600, second / 60 % 60, second % 60)
}

pub(super) fn on_or_off(engaged: bool) -> &'static str {
    if engaged { "on" } else { "off" }
}

/// ` name word,word`; bits without a word as a number, no bit as `nothing`.
pub(super) fn write_set(
    out: &mut impl Write,
    name: &str,
    set: u32,
    words: &[(u32, &str)],
) -> fmt::Result {
    write!(out, "{name} ")?;
    let mut rest = set;
    let mut comma = "";
    for (bit, word) in words.iter().filter(|(bit, _)| set & bit != 0) {
        write!(out, "{comma}{word}")?;
        (rest, comma) = (rest & !bit, ",");
    }
    match (rest, set) {
        (_, 0) => write!(out, "nothing"),
        (0, _) => Ok(()),
        _ => write!(out, "{comma}{rest}"),
    }
}

pub(super) fn write_account_settings(
    group: u32,
    permissions: u8,
    out: &mut impl Write,
) -> fmt::Result {
    write_nonzero(" group ", group, out)?;
    match permissions {
        account_permission::ALL => Ok(()),
        _ => write_set(out, " may", permissions.into(), ACCOUNT_PERMISSIONS),
    }
}

impl CommandFormatter<'_> {
    /// Writes the differences from an unrestricted definition. The short form omits fields that no rule uses.
    pub(super) fn write_definition(
        &self,
        definition: &InstrumentDefinition,
        out: &mut impl Write,
    ) -> fmt::Result {
        out.write_str("instrument ")?;
        self.write_differences(definition, InstrumentDefinition::open, out)
    }

    /// Writes the symbol, the assets, and the differences from the plain definition.
    pub(super) fn write_differences(
        &self,
        definition: &InstrumentDefinition,
        plain: BaseDefinition,
        out: &mut impl Write,
    ) -> fmt::Result {
        let InstrumentDefinition { symbol, base, quote, .. } = *definition;
        let open = plain(symbol, base, quote);
        write!(out, "{} ", self.named(&symbol))?;
        write!(out, "{}/{}", self.named(&base), self.named(&quote))?;
        if definition.status != open.status {
            write!(out, " status {}", definition.status)?;
        }
        write_permitted(definition, &open, out)?;
        write_nonzero(" reference ", definition.reference_price, out)?;
        if definition.base_precision != open.base_precision {
            write!(out, " precision {}", definition.base_precision)?;
        }
        if self.form == Form::Short {
            return write_filters(&definition.filters, out);
        }
        write_shown(definition, &open, out)?;
        write_all_filters(&definition.filters, out)
    }
}

/// Kinds of orders, capabilities and modes.
fn write_permitted(
    definition: &InstrumentDefinition,
    open: &InstrumentDefinition,
    out: &mut impl Write,
) -> fmt::Result {
    if definition.order_kinds != open.order_kinds {
        let words: Vec<_> =
            OrderKind::ALL.iter().map(|it| (it.bit().into(), it.as_str())).collect();
        write_set(out, " kinds", definition.order_kinds.into(), &words)?;
    }
    if definition.flags != open.flags {
        write_set(out, " flags", definition.flags, FLAGS)?;
    }
    if definition.allowed_stp_modes != open.allowed_stp_modes {
        let words: Vec<_> = StpMode::ALL.iter().map(|it| (it.bit().into(), it.as_str())).collect();
        write_set(out, " stp", definition.allowed_stp_modes.into(), &words)?;
    }
    if definition.default_stp_mode != open.default_stp_mode {
        write!(out, " default_stp {}", definition.default_stp_mode)?;
    }
    Ok(())
}

/// Writes the fields that are shown to clients but used by no rule.
fn write_shown(
    definition: &InstrumentDefinition,
    open: &InstrumentDefinition,
    out: &mut impl Write,
) -> fmt::Result {
    for (name, number, usual) in [
        ("quote_precision", definition.quote_precision, open.quote_precision),
        (
            "base_commission_precision",
            definition.base_commission_precision,
            open.base_commission_precision,
        ),
        (
            "quote_commission_precision",
            definition.quote_commission_precision,
            open.quote_commission_precision,
        ),
    ] {
        if number != usual {
            write!(out, " {name} {number}")?;
        }
    }
    if definition.permissions != open.permissions {
        write!(out, " permissions {}", definition.permissions)?;
    }
    match std::str::from_utf8(definition.other_filters.as_bytes()) {
        Ok("") | Err(_) => Ok(()),
        Ok(text) => write!(out, " other_filters {}", quoted(text)),
    }
}

/// Writes all filters, including disabled ones, and then lists which are disabled.
fn write_all_filters(filters: &Filters, out: &mut impl Write) -> fmt::Result {
    let off = held_filters(filters) & !filters.present;
    write_filters(&Filters { present: filters.present | off, ..*filters }, out)?;
    if off == 0 { Ok(()) } else { write_set(out, " off", off, filter::ALL) }
}

/// Returns the filters that have a value, whether enabled or not.
fn held_filters(filters: &Filters) -> u32 {
    let none = Filters::default();
    let held = [
        (filter::PRICE, filters.price != none.price),
        (filter::PERCENT_PRICE, filters.percent_price != none.percent_price),
        (
            filter::PERCENT_PRICE_BY_SIDE,
            filters.percent_price_by_side != none.percent_price_by_side,
        ),
        (filter::LOT_SIZE, filters.lot_size != none.lot_size),
        (filter::MARKET_LOT_SIZE, filters.market_lot_size != none.market_lot_size),
        (filter::MIN_NOTIONAL, filters.min_notional != none.min_notional),
        (filter::NOTIONAL, filters.notional != none.notional),
        (filter::ICEBERG_PARTS, filters.iceberg_parts != 0),
        (filter::MAX_NUM_ORDERS, filters.max_num_orders != 0),
        (filter::MAX_NUM_ALGO_ORDERS, filters.max_num_algo_orders != 0),
        (filter::MAX_NUM_ICEBERG_ORDERS, filters.max_num_iceberg_orders != 0),
        (filter::MAX_POSITION, !filters.max_position.is_zero()),
        (filter::TRAILING_DELTA, filters.trailing_delta != none.trailing_delta),
        (filter::MAX_NUM_ORDER_AMENDS, filters.max_num_order_amends != 0),
        (filter::MAX_NUM_ORDER_LISTS, filters.max_num_order_lists != 0),
    ];
    held.iter().filter(|(_, is_held)| *is_held).fold(0, |set, (bit, _)| set | bit)
}

pub(super) fn write_filters(filters: &Filters, out: &mut impl Write) -> fmt::Result {
    if filters.has(filter::PRICE) {
        let PriceFilter { min, max, tick } = filters.price;
        write_grid(out, " price", min.0, max.0, tick.0)?;
    }
    for (bit, name, LotSize { min, max, step }) in [
        (filter::LOT_SIZE, " lot", filters.lot_size),
        (filter::MARKET_LOT_SIZE, " market_lot", filters.market_lot_size),
    ] {
        if filters.has(bit) {
            write_grid(out, name, min.0, max.0, step.0)?;
        }
    }
    if filters.has(filter::PERCENT_PRICE) {
        let band = filters.percent_price;
        write_grid(out, " percent_price", band.multiplier_down, band.multiplier_up, 0)?;
        write!(out, " over {}", band.average_minutes)?;
    }
    if filters.has(filter::TRAILING_DELTA) {
        let delta = filters.trailing_delta;
        write!(out, " trailing_delta {}..{}", delta.min_above, delta.max_above)?;
        write!(out, ",{}..{}", delta.min_below, delta.max_below)?;
    }
    if filters.has(filter::PERCENT_PRICE_BY_SIDE) {
        let band = filters.percent_price_by_side;
        write!(
            out,
            " percent {}..{}",
            units(band.bid_multiplier_down),
            units(band.bid_multiplier_up)
        )?;
        write!(out, ",{}..{}", units(band.ask_multiplier_down), units(band.ask_multiplier_up))?;
        write!(out, " over {}", band.average_minutes)?;
    }
    if filters.has(filter::MIN_NOTIONAL) {
        let rule = filters.min_notional;
        write!(out, " min_notional {}{}", short(rule.min), market_mark(rule.apply_to_market))?;
        write!(out, " over {}", rule.average_minutes)?;
    }
    if filters.has(filter::NOTIONAL) {
        let rule = filters.notional;
        let (min, max) = (short(rule.min), short(rule.max));
        write!(out, " notional {min}{}", market_mark(rule.apply_min_to_market))?;
        write!(out, "..{max}{}", market_mark(rule.apply_max_to_market))?;
        write!(out, " over {}", rule.average_minutes)?;
    }
    if filters.has(filter::MAX_POSITION) {
        write!(out, " max_position {}", short(filters.max_position))?;
    }
    for (bit, name, max) in [
        (filter::MAX_NUM_ORDERS, "max_orders", filters.max_num_orders),
        (filter::MAX_NUM_ORDER_AMENDS, "max_amends", filters.max_num_order_amends),
        (filter::ICEBERG_PARTS, "iceberg_parts", filters.iceberg_parts),
        (filter::MAX_NUM_ALGO_ORDERS, "max_algo_orders", filters.max_num_algo_orders),
        (filter::MAX_NUM_ICEBERG_ORDERS, "max_iceberg_orders", filters.max_num_iceberg_orders),
        (filter::MAX_NUM_ORDER_LISTS, "max_lists", filters.max_num_order_lists),
    ] {
        if filters.has(bit) {
            write!(out, " {name} {max}")?;
        }
    }
    // Bits that no filter has.
    write_nonzero(" filters ", filters.present & !filter::KNOWN, out)
}

/// ` name min..max/step`, without what is 0.
pub(super) fn write_grid(
    out: &mut impl Write,
    name: &str,
    min: u64,
    max: u64,
    step: u64,
) -> fmt::Result {
    let bound = |bound: u64| if bound == 0 { String::new() } else { units(bound) };
    write!(out, "{name} {}..{}", bound(min), bound(max))?;
    write_nonzero("/", Price(step), out)
}

/// The suffix of a filter that also applies to market orders.
pub(super) fn market_mark(applies: bool) -> &'static str {
    if applies { "+market" } else { "" }
}

pub(super) fn write_delisting(at: Stamp, out: &mut impl Write) -> fmt::Result {
    match at {
        Stamp(0) => out.write_str(" now"),
        Stamp::NEVER => out.write_str(" never"),
        Stamp(nanoseconds) => write!(out, " at {nanoseconds}"),
    }
}

pub(super) fn write_history(
    history: &instrument::SyntheticHistory,
    out: &mut impl Write,
) -> fmt::Result {
    let (price, tick) = (short(history.price), short(history.tick));
    write!(out, " seed {} price {price} tick {tick}", history.seed)?;
    write!(out, " step {} volume {}", short(history.step), short(history.volume_per_second))
}

pub(super) fn write_price_model(
    model: &price_model::PriceModel,
    out: &mut impl Write,
) -> fmt::Result {
    let price_model::PriceModel { seed, price, tick, step, volume_per_second, .. } = *model;
    let history = instrument::SyntheticHistory { seed, price, tick, step, volume_per_second };
    write_history(&history, out)?;
    write!(out, " origin {} time {}", model.origin.0, model.time.0)?;
    write!(out, " volatility {} trend {}", model.volatility, model.trend)?;
    out.write_str(if model.has_book { " book" } else { "" })
}

//! The valid ranges of the fields of definitions. (§2)
//!
//! Each numeric field has one row with its path and its maximum. A test sets each field to its maximum and
//! one above, which finds any wrong limit in the engine.

use super::*;
use protocol::instrument::filter;

/// The maximum of prices and quantities.
const UNITS_MAX: i128 = (1 << 63) - 1;
const AMOUNT_MAX: i128 = 10i128.pow(36);
const MINUTES_MAX: i128 = 60;
const DIGITS_MAX: i128 = 8;
/// The maximum of multipliers and bands, in units of 10^-8.
const MULTIPLE_MAX: i128 = (1 << 32) * 100_000_000;

/// The limit of one numeric field of a definition.
pub struct FieldLimit<T> {
    pub name: &'static str,
    pub highest: i128,
    read: fn(&T) -> i128,
    pub write: fn(&mut T, i128),
}

/// `Type { field <= highest, … }`
macro_rules! bounds {
    ($type:ty { $($($field:tt).+ <= $highest:expr,)* }) => {
        &[$(FieldLimit::<$type> {
            name: stringify!($($field).+),
            highest: $highest as i128,
            read: |it| it.$($field).+ as i128,
            write: |it, number| it.$($field).+ = number as _,
        },)*]
    };
}

pub const OF_INSTRUMENTS: &[FieldLimit<InstrumentDefinition>] = bounds!(InstrumentDefinition {
    reference_price.0 <= UNITS_MAX,
    filters.price.min.0 <= UNITS_MAX,
    filters.price.max.0 <= UNITS_MAX,
    filters.price.tick.0 <= UNITS_MAX,
    filters.lot_size.min.0 <= UNITS_MAX,
    filters.lot_size.max.0 <= UNITS_MAX,
    filters.lot_size.step.0 <= UNITS_MAX,
    filters.market_lot_size.min.0 <= UNITS_MAX,
    filters.market_lot_size.max.0 <= UNITS_MAX,
    filters.market_lot_size.step.0 <= UNITS_MAX,
    filters.min_notional.min.0 <= AMOUNT_MAX,
    filters.notional.min.0 <= AMOUNT_MAX,
    filters.notional.max.0 <= AMOUNT_MAX,
    filters.max_position.0 <= AMOUNT_MAX,
    filters.min_notional.average_minutes <= MINUTES_MAX,
    filters.notional.average_minutes <= MINUTES_MAX,
    filters.percent_price.average_minutes <= MINUTES_MAX,
    filters.percent_price_by_side.average_minutes <= MINUTES_MAX,
    base_precision <= DIGITS_MAX,
    quote_precision <= DIGITS_MAX,
    base_commission_precision <= DIGITS_MAX,
    quote_commission_precision <= DIGITS_MAX,
});

pub const OF_TRADING_RULES: &[FieldLimit<TradingRules>] = bounds!(TradingRules {
    external_reference.0 <= UNITS_MAX,
    bucket_width_ms <= BUCKET_WIDTH_MS_MAX,
    bucket_count <= REFERENCE_BUCKETS_MAX,
    bid_limit_up <= MULTIPLE_MAX,
    bid_limit_down <= MULTIPLE_MAX,
    ask_limit_up <= MULTIPLE_MAX,
    ask_limit_down <= MULTIPLE_MAX,
    volatility_band <= MULTIPLE_MAX,
    volatility_minutes <= MINUTES_MAX,
    volatility_auction_s <= VOLATILITY_AUCTION_S_MAX,
});

pub const OF_RISK_LIMITS: &[FieldLimit<RiskLimits>] = bounds!(RiskLimits {
    order_notional_max.0 <= AMOUNT_MAX,
    day_quantity_max.0 <= AMOUNT_MAX,
});

/// The first number that is negative or too high.
fn beyond<T>(bounds: &[FieldLimit<T>], of: &T) -> Option<&'static str> {
    let is_beyond = |limit: &&FieldLimit<T>| !(0..=limit.highest).contains(&(limit.read)(of));
    bounds.iter().find(is_beyond).map(|limit| limit.name)
}

/// Rejects a definition if a field is out of range or any of the `wrong` conditions from the rules is true.
fn reject_any<const N: usize>(wrong: [bool; N], beyond: Option<&'static str>) -> CheckResult {
    match beyond.is_some() || wrong.contains(&true) {
        true => Err(RejectReason::InvalidDefinition),
        false => Ok(()),
    }
}

pub(super) fn check_instrument(it: &InstrumentDefinition) -> CheckResult {
    let is_filter = |bit: u32| filter::ALL.iter().any(|(known, _)| *known == bit);
    let set_bits = (0..u32::BITS).map(|at| 1 << at).filter(|bit| it.filters.present & bit != 0);
    let wrong = [
        it.symbol.is_empty(),
        it.base.is_empty(),
        it.quote.is_empty(),
        it.base == it.quote,
        !set_bits.into_iter().all(is_filter),
        it.default_stp_mode.bit() & it.allowed_stp_modes == 0,
        it.status == InstrumentStatus::VolatilityAuction,
    ];
    reject_any(wrong, beyond(OF_INSTRUMENTS, it))
}

pub(super) fn check_trading_rules(it: &TradingRules) -> CheckResult {
    let has_band = it.volatility_band > 0;
    let wrong = [
        it.bucket_width_ms > 0 && it.bucket_count == 0,
        it.bucket_width_ms == 0 && it.bucket_count > 0,
        has_band && it.volatility_auction_s == 0,
    ];
    reject_any(wrong, beyond(OF_TRADING_RULES, it))
}

pub(super) fn check_risk_limits(it: &RiskLimits) -> CheckResult {
    reject_any([], beyond(OF_RISK_LIMITS, it))
}

pub(super) fn check_calendar(calendar: &Calendar) -> CheckResult {
    let is_free = |entry: &CalendarEntry| *entry == CalendarEntry::NONE;
    let is_moment = |entry: &CalendarEntry| {
        (1..=127).contains(&entry.weekdays)
            && entry.second < 24 * 60 * 60
            && entry.status != InstrumentStatus::VolatilityAuction
    };
    let wrong = [
        calendar.iter().any(|entry| !is_free(entry) && !is_moment(entry)),
        calendar.windows(2).any(|pair| is_free(&pair[0]) && !is_free(&pair[1])),
    ];
    reject_any(wrong, None)
}

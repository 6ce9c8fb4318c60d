//! The starting price of a pair, and the filters that Binance gives to pairs of such a price.

use protocol::{Amount, InstrumentDefinition, Price, Quantity, SCALE};

use crate::assets::{Asset, is_dollar};

/// A tick is at least this part of the price, unless that is more than a cent.
const TICK_SHARE_MIN: f64 = 0.000_04;
const TICK_MAX: u64 = SCALE / 100;
/// A contract's prices have at most 7 decimal places.
const CONTRACT_TICK_MIN: u64 = 10;
/// In dollars: the least that a step below 1 is worth on spot. On a contract it is ten times as much.
const STEP_VALUE_MIN: f64 = 0.061;
/// In dollars: the smallest order, an order that is still allowed, and the volume of an average second.
const ORDER_VALUE_MIN: f64 = 5.0;
const ORDER_VALUE_MAX: f64 = 10_000_000.0;
const VALUE_PER_SECOND: f64 = 2_000.0;
const STEPS_PER_SECOND_MIN: u64 = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Listing {
    /// The ratio of the assets' starting prices. It need not be on a tick.
    pub price: Price,
    pub tick: Price,
    pub step: Quantity,
    /// The value of the smallest order, in the quote asset.
    pub notional_min: Price,
    pub price_max: Price,
    pub quantity_max: Quantity,
}

impl Listing {
    pub fn of(base: &str, quote: &str, is_contract: bool) -> Listing {
        let base_price = Asset::named(base).price;
        let quote_price = Asset::named(quote).price;
        let price = base_price / quote_price;
        let tick_min = if is_contract { CONTRACT_TICK_MIN } else { 1 };
        let step_value = if is_contract { 10.0 * STEP_VALUE_MIN } else { STEP_VALUE_MIN };
        let notional_min = if is_dollar(quote) {
            units(ORDER_VALUE_MIN)
        } else {
            // The nearest power of ten.
            power_of_ten_from(ORDER_VALUE_MIN / quote_price / 3.0)
        };
        Listing {
            price: Price(units(price)),
            tick: Price(power_of_ten_from(price * TICK_SHARE_MIN).clamp(tick_min, TICK_MAX)),
            step: Quantity(power_of_ten_from(step_value / base_price).min(SCALE)),
            notional_min: Price(notional_min),
            price_max: Price(power_of_ten_from((price * 1_000.0).clamp(1.0, 1e9))),
            quantity_max: Quantity(9 * power_of_ten_from((ORDER_VALUE_MAX / base_price).min(1e10))),
        }
    }
}

/// The volume of an average second, at the instrument's reference price.
pub fn volume_per_second(definition: &InstrumentDefinition) -> Quantity {
    let price = definition.reference_price.0.max(1) as f64 / SCALE as f64;
    let dollars = price * Asset::named(definition.quote.as_str()).price;
    let least = definition.filters.lot_size.step.0.max(1).saturating_mul(STEPS_PER_SECOND_MIN);
    Quantity(units(VALUE_PER_SECOND / dollars).max(least)).min(Quantity::MAX)
}

/// Round amounts of the base asset and of the quote asset. Each is worth from these dollars to ten times as much, at
/// the instrument's reference price.
pub fn amounts_worth(dollars: u32, definition: &InstrumentDefinition) -> [Amount; 2] {
    let quote_price = Asset::named(definition.quote.as_str()).price;
    let base_price = definition.reference_price.0.max(1) as f64 / SCALE as f64 * quote_price;
    [base_price, quote_price].map(|price| {
        let exponent = libm::log10(f64::from(dollars) / price * SCALE as f64).ceil();
        Amount(10_i128.pow(exponent as u32))
    })
}

fn units(number: f64) -> u64 {
    (number * SCALE as f64).round() as u64
}

/// The smallest power of ten that is not below the number, in units of 10^-8.
fn power_of_ten_from(number: f64) -> u64 {
    let least = units(number);
    (0..19).map(|exponent| 10_u64.pow(exponent)).find(|power| *power >= least).unwrap_or(least)
}

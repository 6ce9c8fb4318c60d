//! The synthetic history of an instrument: its setting, and the values that follow from the definition.

use protocol::hash::hash_bytes;
use protocol::instrument::SyntheticHistory;
use protocol::{InstrumentDefinition, Price, Quantity, SCALE};

use super::reader::{Result, Section};

pub const SEED_KEY: &str = "history_seed";

/// The volume of an average second is worth this many of the smallest orders, and has at least so many steps.
const ORDERS_PER_SECOND: u128 = 400;
const STEPS_PER_SECOND_MIN: u64 = 1_000;

pub(super) fn seed(
    section: &mut Section<'_, '_>,
    definition: &InstrumentDefinition,
) -> Result<Option<u32>> {
    let Some(item) = section.take(SEED_KEY) else { return Ok(None) };
    if definition.reference_price.is_zero() {
        let what = format!("`{}` without `reference_price`", item.path);
        return Err(item.error(what, "a reference price, at which the history ends"));
    }
    item.noted(|item| item.integer(0, u32::MAX)).map(Some)
}

/// Reduces the value of `--seed` to the range of the setting.
pub fn seed_of_flag(seed: u64) -> u32 {
    (seed ^ (seed >> 32)) as u32
}

/// Instruments with the same seed get different histories, but a contract gets that of its spot symbol.
pub(super) fn of(definition: &InstrumentDefinition, seed: u32) -> SyntheticHistory {
    let (filters, price) = (&definition.filters, definition.reference_price);
    let step = filters.lot_size.step.0.max(1);
    let smallest = filters.notional.min.max(filters.min_notional.min).0.unsigned_abs();
    let notional = smallest.max(SCALE.into()).saturating_mul(ORDERS_PER_SECOND);
    let volume = notional.saturating_mul(SCALE.into()) / u128::from(price.0.max(1));
    let volume = u64::try_from(volume).unwrap_or(u64::MAX);
    let volume = volume.max(step.saturating_mul(STEPS_PER_SECOND_MIN));
    SyntheticHistory {
        seed: hash_bytes(definition.symbol.as_str().trim_end_matches(".P").as_bytes(), seed.into()),
        price,
        tick: filters.price.tick.max(Price(1)),
        step: Quantity(step),
        volume_per_second: Quantity(volume).min(Quantity::MAX),
    }
}

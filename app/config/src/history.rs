//! The synthetic history of an instrument: its setting, and the values that follow from the definition.

use protocol::instrument::SyntheticHistory;
use protocol::{InstrumentDefinition, Price, Quantity};

use super::reader::{Result, Section};

pub const SEED_KEY: &str = "history_seed";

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

/// Instruments with the same seed move together, as their assets do.
pub fn of(definition: &InstrumentDefinition, seed: u32) -> SyntheticHistory {
    let filters = &definition.filters;
    SyntheticHistory {
        seed: seed.into(),
        price: definition.reference_price,
        tick: filters.price.tick.max(Price(1)),
        step: filters.lot_size.step.max(Quantity(1)),
        volume_per_second: generator::volume_per_second(definition),
    }
}

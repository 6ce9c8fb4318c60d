//! The margin rates and a stock's lending terms: their parsing from the file, and their text in a plan.

use gateway_core::exchange_info::shape::{Kind, decimal_text};
use gateway_core::state::lending::{BORROW_FEE_MAX, UNLIMITED, borrowable_text};
use protocol::short_sales::{LendingTerms, MarginRates};
use protocol::{InstrumentDefinition, Quantity, SCALE};

use super::fee_values::{rate, rate_units};
use super::reader::{Item, Result, Section};
use super::source::Source;

/// The `[margin]` table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Margin {
    pub rates: MarginRates,
    pub source: Source,
}

pub(crate) fn read_margin(mut section: Section<'_, '_>) -> Result<Option<Margin>> {
    if section.is_absent() {
        return Ok(None);
    }
    let mut rates = MarginRates::default();
    for (key, value) in [
        ("initial", &mut rates.initial),
        ("maintenance_long", &mut rates.maintenance_long),
        ("maintenance_short", &mut rates.maintenance_short),
    ] {
        if let Some(item) = section.take(key) {
            *value = rate(&item)?;
        }
    }
    if !rates.is_valid() {
        return Err(section.error("`margin.initial` is 0", "a rate above 0, as in \"50%\""));
    }
    let source = section.source();
    section.finish()?;
    Ok(Some(Margin { rates, source }))
}

/// Reads the keys of an instrument. `None` if it has neither.
pub(crate) fn read_lending(
    section: &mut Section<'_, '_>,
    definition: &InstrumentDefinition,
) -> Result<Option<LendingTerms>> {
    let fee = section.take("borrow_fee");
    let limit = section.take("borrowable");
    let Some(first) = fee.as_ref().or(limit.as_ref()) else { return Ok(None) };
    if !definition.is_stock() {
        let what = format!("`{}`: {} is no stock", first.path, definition.symbol);
        let allowed = "this key only for a stock: one of `symbols`, or one with `stock = true`";
        return Err(first.error(what, allowed));
    }
    let mut terms = LendingTerms::default();
    if let Some(item) = fee {
        terms.fee_rate = item.noted(borrow_fee)?;
    }
    if let Some(item) = limit {
        terms.borrowable = item.noted(borrowable)?;
    }
    Ok(Some(terms))
}

fn borrow_fee(item: &Item<'_, '_>) -> Result<u32> {
    // A plain 5 is more likely meant as 5 % than as 500 %.
    let is_percentage = item.text("").is_ok_and(|text| text.ends_with('%'));
    let highest = if is_percentage { BORROW_FEE_MAX } else { SCALE as u32 };
    let fee_rate = u32::try_from(rate_units(item)?).ok().filter(|units| *units <= highest);
    fee_rate.ok_or_else(|| {
        let allowed = "a yearly rate up to \"1000%\", or a fraction up to 1: \"5%\" or \"0.05\"";
        item.error(format!("`{}` is too high", item.path), allowed)
    })
}

fn borrowable(item: &Item<'_, '_>) -> Result<Quantity> {
    if item.text("").is_ok_and(|text| text == UNLIMITED) {
        return Ok(Quantity::MAX);
    }
    let units = item.number(Kind::Decimal).ok().and_then(|units| u64::try_from(units).ok());
    units.map(Quantity).ok_or_else(|| {
        let allowed = "a number of shares, as in 5000 or 0, or \"unlimited\"";
        item.error(format!("`{}` is no quantity", item.path), allowed)
    })
}

pub(crate) fn margin_text(rates: MarginRates) -> String {
    format!(
        "initial {} maintenance_long {} maintenance_short {}",
        decimal_text(rates.initial.into()),
        decimal_text(rates.maintenance_long.into()),
        decimal_text(rates.maintenance_short.into())
    )
}

pub(crate) fn lending_text(terms: LendingTerms) -> String {
    let fee = decimal_text(terms.fee_rate.into());
    format!("borrow_fee {fee} borrowable {}", borrowable_text(terms.borrowable))
}

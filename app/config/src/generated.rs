//! The key `generated` of an instrument or a contract (docs/concepts/generated-market.md).

use cli_support::rate;
use gateway_core::calendar::Schedule;
use generator::Session;
use protocol::price_model::PriceModel;
use protocol::{InstrumentDefinition, SCALE};

use super::reader::{Item, Result, Section};

pub const KEY: &str = "generated";
const SEED_DEFAULT: u32 = 7;

/// What the configuration says about an instrument's prices.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Prices {
    /// Generated prices go on if it has them.
    #[default]
    NotGiven,
    /// Only orders move them.
    Still,
    Generated(Generated),
}

/// The fields are those of a `PriceModel`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Generated {
    pub seed: u32,
    pub volatility: u64,
    pub trend: i64,
    pub has_book: bool,
    pub is_stock: bool,
    /// The bits of [`PriceModel::SESSION`]. With `None`, existing prices keep theirs, and new ones have none.
    pub session: Option<u64>,
}

/// The bits of [`PriceModel::SESSION`] for a stock with these trading days.
pub fn session_of(schedule: Option<&Schedule>) -> Option<u64> {
    let schedule = schedule.filter(|schedule| schedule.has_trading_days)?;
    Some(Session::of_calendar(&schedule.calendar)?.seed_bits())
}

impl Generated {
    /// The seed of its model, without a series.
    pub fn model_seed(&self) -> u64 {
        let stock = if self.is_stock { PriceModel::STOCK } else { 0 };
        u64::from(self.seed) | self.session.unwrap_or(0) | stock
    }
}

impl Prices {
    pub fn generated(self) -> Option<Generated> {
        match self {
            Prices::Generated(generated) => Some(generated),
            Prices::NotGiven | Prices::Still => None,
        }
    }
}

pub(super) fn read(
    section: &mut Section<'_, '_>,
    definition: &InstrumentDefinition,
    schedule: Option<&Schedule>,
) -> Result<Prices> {
    let is_stock = schedule.is_some_and(|schedule| schedule.has_trading_days);
    let Some(item) = section.take(KEY) else { return Ok(Prices::NotGiven) };
    let mut generated = Generated {
        seed: SEED_DEFAULT,
        volatility: SCALE,
        trend: 0,
        has_book: true,
        is_stock,
        session: None,
    };
    if let Ok(mut table) = item.section() {
        generated.seed =
            table.value("seed", SEED_DEFAULT, "7", |item| item.integer(0, u32::MAX))?;
        generated.volatility = table.value("volatility", SCALE, "1", |item| {
            parsed(item, rate::VOLATILITIES, rate::volatility)
        })?;
        generated.trend =
            table.value("trend", 0, "0", |item| parsed(item, rate::TRENDS, rate::trend))?;
        generated.has_book = table.value("book", true, "true", Item::flag)?;
        if let Some(flag) = table.take("intraday") {
            let session = if flag.noted(Item::flag)? { session_of(schedule) } else { Some(0) };
            let what = format!("`{}` without trading days", flag.path);
            let allowed = "a calendar that opens and closes, with trading_days = true";
            generated.session = Some(session.ok_or_else(|| flag.error(what, allowed))?);
        }
        table.finish()?;
    } else if !item.noted(Item::flag)? {
        return Ok(Prices::Still);
    }
    if definition.reference_price.is_zero() {
        let what = format!("`{}` without `reference_price`", item.path);
        return Err(item.error(what, "a reference price, at which the generated prices begin"));
    }
    Ok(Prices::Generated(generated))
}

fn parsed<T>(item: &Item<'_, '_>, allowed: &str, parse: fn(&str) -> Option<T>) -> Result<T> {
    let text = item.scalar(allowed)?;
    parse(&text).ok_or_else(|| item.error(format!("`{}` cannot be {text:?}", item.path), allowed))
}

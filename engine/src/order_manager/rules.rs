//! An instrument's definition, precomputed for order checks: limits, and step sizes that need no division.

use crate::matching::reference::DailyRange;
use crate::order_manager::divisor::{Divisor, gcd};
use protocol::instrument::{LotSize, PriceFilter, filter};
use protocol::{InstrumentDefinition, InstrumentStatus, Price, Quantity, TimeInForce};

/// The minimum, maximum and step of a price or quantity. A disabled check accepts everything.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Grid {
    min: u64,
    max: u64,
    step: Divisor,
}

impl Grid {
    fn new(present: bool, (min, max, step): (u64, u64, u64)) -> Grid {
        match present {
            false => Grid { min: 0, max: u64::MAX, step: Divisor::EVERYTHING },
            true => {
                Grid { min, max: if max == 0 { u64::MAX } else { max }, step: Divisor::new(step) }
            }
        }
    }

    fn of_lots(present: bool, rule: &LotSize) -> Grid {
        Grid::new(present, (rule.min.0, rule.max.0, rule.step.0))
    }

    #[inline]
    fn fits(&self, number: u64) -> bool {
        number >= self.min && number <= self.max && self.step.divides(number)
    }

    #[inline]
    pub(crate) fn fits_price(&self, price: Price) -> bool {
        self.fits(price.0)
    }

    #[inline]
    pub(crate) fn fits_quantity(&self, quantity: Quantity) -> bool {
        self.fits(quantity.0)
    }

    /// Caps the quantity at the maximum and rounds it down to the step.
    pub(crate) fn round_down(&self, quantity: Quantity) -> Quantity {
        let most = quantity.0.min(self.max);
        Quantity(most - most % self.unit())
    }

    /// The grid's unit; 1 without one.
    pub(crate) fn unit(&self) -> u64 {
        self.step.unit().max(1)
    }

    /// Whether the quantity is below the minimum.
    pub(crate) fn is_below(&self, quantity: Quantity) -> bool {
        quantity.0 < self.min
    }

    /// Returns the largest quantity up to this one that fits both grids, ignoring their minimums.
    pub(crate) fn round_down_to_both(&self, other: &Grid, quantity: Quantity) -> Quantity {
        let most = quantity.0.min(self.max).min(other.max);
        let divisor = gcd(self.unit(), other.unit());
        let unit = (self.unit() / divisor).saturating_mul(other.unit());
        Quantity(most - most % unit)
    }
}

/// **Invariants:** always matches the market's definition, trading rules and trading day.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rules {
    pub(crate) status: InstrumentStatus,
    /// The allowed order kinds, as a bit set.
    pub(crate) order_kinds: u16,
    /// The allowed self-trade prevention modes, as a bit set.
    pub(crate) stp_modes: u16,
    pub(crate) flags: u32,
    /// Set of filters that are present.
    pub(crate) filters: u32,
    pub(crate) price: Grid,
    pub(crate) lots: Grid,
    pub(crate) market_lots: Grid,
    /// A price range, a volatility band or the daily limit restricts the prices at which orders execute.
    pub(crate) has_price_limits: bool,
    pub(crate) daily_range: DailyRange,
    /// The times in force up to this one need no further check.
    pub(crate) last_usual_time_in_force: TimeInForce,
}

impl Rules {
    pub(crate) fn of(definition: &InstrumentDefinition) -> Rules {
        let filters = &definition.filters;
        let PriceFilter { min, max, tick } = filters.price;
        Rules {
            status: definition.status,
            order_kinds: definition.order_kinds,
            stp_modes: definition.allowed_stp_modes,
            flags: definition.flags,
            filters: filters.present,
            price: Grid::new(filters.has(filter::PRICE), (min.0, max.0, tick.0)),
            lots: Grid::of_lots(filters.has(filter::LOT_SIZE), &filters.lot_size),
            market_lots: Grid::of_lots(
                filters.has(filter::MARKET_LOT_SIZE),
                &filters.market_lot_size,
            ),
            has_price_limits: false,
            daily_range: DailyRange::default(),
            last_usual_time_in_force: TimeInForce::Fok,
        }
    }

    #[inline]
    pub(crate) fn has(&self, filter: u32) -> bool {
        self.filters & filter != 0
    }
}

//! The values of filters that an operator can change while the exchange runs.

use protocol::instrument::filter;
use protocol::{Amount, Filters, Price, Quantity};

/// Binance's window of the average price, for a NOTIONAL filter that is added.
const AVERAGE_MINUTES: u32 = 5;

protocol::text_enum! {
    /// One value of an instrument's filters, in units of 10^-8.
    ///
    /// The texts are the names in exchangeInfo. The log records a checksum of each value in this order, so a new one
    /// goes last.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Adjustable {
        TickSize = "tickSize",
        StepSize = "stepSize",
        MinQty = "minQty",
        MaxQty = "maxQty",
        MinPrice = "minPrice",
        MaxPrice = "maxPrice",
        MinNotional = "minNotional",
    }
}

impl Adjustable {
    /// Returns the value in force; 0 if its filter is absent.
    pub fn get(self, filters: &Filters) -> u128 {
        let of = |bit: u32, value: u128| if filters.has(bit) { value } else { 0 };
        match self {
            Adjustable::TickSize => of(filter::PRICE, filters.price.tick.0.into()),
            Adjustable::MinPrice => of(filter::PRICE, filters.price.min.0.into()),
            Adjustable::MaxPrice => of(filter::PRICE, filters.price.max.0.into()),
            Adjustable::StepSize => of(filter::LOT_SIZE, filters.lot_size.step.0.into()),
            Adjustable::MinQty => of(filter::LOT_SIZE, filters.lot_size.min.0.into()),
            Adjustable::MaxQty => of(filter::LOT_SIZE, filters.lot_size.max.0.into()),
            Adjustable::MinNotional => {
                let older = of(filter::MIN_NOTIONAL, filters.min_notional.min.0.unsigned_abs());
                older.max(of(filter::NOTIONAL, filters.notional.min.0.unsigned_abs()))
            }
        }
    }

    /// Sets the value, and adds its filter if that is absent. A value that is too large for its field becomes
    /// one that the engine rejects.
    pub fn set(self, filters: &mut Filters, value: u128) {
        if self.get(filters) == value {
            return;
        }
        let number = u64::try_from(value).unwrap_or(u64::MAX);
        match self {
            Adjustable::TickSize => filters.price.tick = Price(number),
            Adjustable::MinPrice => filters.price.min = Price(number),
            Adjustable::MaxPrice => filters.price.max = Price(number),
            Adjustable::StepSize => filters.lot_size.step = Quantity(number),
            Adjustable::MinQty => filters.lot_size.min = Quantity(number),
            Adjustable::MaxQty => filters.lot_size.max = Quantity(number),
            Adjustable::MinNotional => {
                set_min_notional(filters, Amount(value.try_into().unwrap_or(i128::MAX)));
            }
        }
        filters.present |= match self {
            Adjustable::TickSize | Adjustable::MinPrice | Adjustable::MaxPrice => filter::PRICE,
            Adjustable::StepSize | Adjustable::MinQty | Adjustable::MaxQty => filter::LOT_SIZE,
            Adjustable::MinNotional => 0,
        };
    }
}

/// Sets the minimum in whichever of the two notional filters are present.
fn set_min_notional(filters: &mut Filters, min: Amount) {
    if !filters.has(filter::MIN_NOTIONAL | filter::NOTIONAL) {
        filters.present |= filter::NOTIONAL;
        filters.notional.apply_min_to_market = true;
        filters.notional.average_minutes = AVERAGE_MINUTES;
    }
    if filters.has(filter::MIN_NOTIONAL) {
        filters.min_notional.min = min;
    }
    if filters.has(filter::NOTIONAL) {
        filters.notional.min = min;
    }
}

//! The check of a request's quantities against the precision of its symbol.

use gateway_core::error::ApiError;
use protocol::InstrumentDefinition;
use protocol::number::parse_decimal;

use binance_api::params::Params;

/// The decimals of every amount in the engine.
const DECIMALS: u8 = 8;

/// Errors: a quantity has more decimals than its asset. Trailing zeros do not count.
pub fn check_precision(params: &Params<'_>, symbol: &InstrumentDefinition) -> Result<(), ApiError> {
    if symbol.base_precision.min(symbol.quote_precision) >= DECIMALS {
        return Ok(());
    }
    for (name, value) in params.pairs() {
        let precision = match name {
            "quoteOrderQty" => symbol.quote_precision,
            _ if name == "quantity" || name.ends_with("Qty") || name.ends_with("Quantity") => {
                symbol.base_precision
            }
            _ => continue,
        };
        if parse_decimal(value).is_ok_and(|units| !has_precision(units, precision)) {
            return Err(ApiError::too_precise(name));
        }
    }
    Ok(())
}

/// Whether a number in units of 10^-8 has at most this many decimals.
#[inline]
pub(crate) fn has_precision(units: u128, precision: u8) -> bool {
    precision >= DECIMALS || units.is_multiple_of(10u128.pow((DECIMALS - precision).into()))
}

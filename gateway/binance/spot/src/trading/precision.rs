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
        let step = 10u128.pow(DECIMALS.saturating_sub(precision).into());
        if parse_decimal(value).is_ok_and(|units| !units.is_multiple_of(step)) {
            return Err(ApiError::too_precise(name));
        }
    }
    Ok(())
}

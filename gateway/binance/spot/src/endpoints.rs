//! The table of all spot endpoints.

use gateway_core::state::limits::LimitScope;

use crate::{feeds, market, trading};
use binance_api::table::EndpointTable;

pub static SPOT: EndpointTable = EndpointTable::new(
    LimitScope::Spot,
    &[trading::ENDPOINTS, trading::WALLET_ENDPOINTS, market::ENDPOINTS, feeds::ENDPOINTS],
    &[],
);

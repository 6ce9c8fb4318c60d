//! The table of all spot endpoints.

use gateway_core::state::limits::LimitScope;

use crate::table::EndpointTable;
use crate::{feeds, market, trading};

pub static SPOT: EndpointTable = EndpointTable::new(
    LimitScope::Spot,
    &[trading::ENDPOINTS, trading::WALLET_ENDPOINTS, market::ENDPOINTS, feeds::ENDPOINTS],
    &[],
);

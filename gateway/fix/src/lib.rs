//! The FIX API of the gateway.

pub mod market_data;

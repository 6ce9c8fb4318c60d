//! Market data and orders for the tests of the gateway's APIs.

pub mod feed;
pub mod market;
pub mod random_orders;

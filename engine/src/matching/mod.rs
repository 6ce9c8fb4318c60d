//! The matching engine: one order book per instrument, matched by price and time, continuously or in auctions.
//! Orders arrive here after [`crate::order_manager`] has accepted them.
//!
//! Start with `matcher` (the matching loop) and `book`.
//!
//! | files | purpose |
//! |---|---|
//! | `matcher`, `plan`, `prevent`, `settle`, `discount`, `quote_commission` | matching, dry runs, self-trade prevention, settlement, fees |
//! | `phases`, `collection`, `auction` | trading phases and call auctions |
//! | `market`, `average`, `reference` | the state of one instrument; average price, reference price, price bands |
//! | `book`, `ladder`, `slab`, `order_index` | the order book, its price levels, the storage of open orders |
//! | `bare` | the order book without accounts or checks, for benchmarks |

pub(crate) mod auction;
pub(crate) mod average;
pub(crate) mod bare;
pub(crate) mod book;
mod collection;
mod discount;
mod ladder;
pub(crate) mod market;
mod market_buys;
pub(crate) mod matcher;
pub(crate) mod order_index;
mod phases;
pub(crate) mod plan;
mod prevent;
pub(crate) mod quote_commission;
pub(crate) mod reference;
mod settle;
pub(crate) mod slab;

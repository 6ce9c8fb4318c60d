//! The market mirror: another market's order book, kept as the orders of one account (docs/concepts/fills.md).
//!
//! Start with `commands`. `levels` applies book updates, `trades` repeats the source's trades, and `orders`
//! has the operations on one order that both use. `mirrored` is the state; `load` reads it from a snapshot.
//! A source without a book has a `synthetic` one, which `play` moves, and which takes part in an `auction`.
//! Generated `stocks` also obey the price limits, and `recorded_stocks` have auctions at their source's prices.

mod auction;
mod commands;
mod levels;
mod load;
pub(crate) mod mirrored;
mod orders;
mod play;
mod recorded_stocks;
mod stocks;
mod synthetic;
mod trades;

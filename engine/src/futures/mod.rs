//! USD-M perpetual futures (docs/internals/rules-futures.md). A contract has the same order book and matching as
//! a spot symbol; only its checks and its settlement differ. The formulas are in `protocol::futures`.
//!
//! | files | purpose |
//! |---|---|
//! | `state`, `define` | contracts, and each account's positions and settings |
//! | `check`, `orders`, `reduce_only`, `algos` | validation, the order lifecycle, conditional orders |
//! | `settle`, `funds`, `settings` | fills, wallets and margin, leverage and modes |
//! | `prices`, `mark_path` | mark price and funding; the mark in a synthetic book |
//! | `risk`, `liquidation` | finding the positions below their maintenance margin, and closing them |
//! | `records`, `snapshot`, `invariants`, `describe` | saving, checking and showing the state |

mod algos;
mod check;
mod define;
pub(crate) mod describe;
mod funds;
mod invariants;
mod liquidation;
pub(crate) mod mark_path;
mod options;
mod orders;
mod prices;
pub(crate) mod records;
mod reduce_only;
mod risk;
mod settings;
mod settle;
mod snapshot;
pub(crate) mod state;

//! USD-M perpetual futures: their records, and the formulas that the engine and the read models share.
//! docs/internals/rules-futures.md has the rules.
//!
//! A contract is an instrument with the same order book and order events as a spot symbol. Its quote asset is
//! its *wallet*. The free balance of that asset is the cross wallet, and the locked balance is the sum of the
//! isolated wallets. Only `ContractDefined` tells that an instrument is a contract; its name does not.

mod arithmetic;
pub(crate) mod commands;
mod contract;
mod enums;
pub(crate) mod events;
mod margin;
mod orders;
mod position;
#[cfg(test)]
mod tests;

pub use arithmetic::*;
pub use commands::*;
pub use contract::*;
pub use enums::*;
pub use events::*;
pub use margin::*;
pub use orders::*;
pub use position::*;

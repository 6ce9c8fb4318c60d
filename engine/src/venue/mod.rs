//! The venue: reference data (assets, instruments, accounts, API keys, fees, limits) and the administrative
//! commands that change it.
//!
//! `reference_data` holds the data, partly in the maps of `registry`. `define` has the commands that create
//! it, `regulation` those that set trading rules and risk limits, and `listing` those that give an instrument
//! a history or delist it.

pub(crate) mod define;
pub(crate) mod key_changes;
mod listing;
pub(crate) mod reference_data;
pub(crate) mod registry;
mod regulation;

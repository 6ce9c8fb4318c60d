//! Trading days (docs/internals/rules-trading-days.md).
//!
//! `schedule` begins and ends the days, `phases` has halts and changes of phase, `price_limit` has the daily limit, and
//! `orders` has the times in force.

pub(crate) mod orders;
mod phases;
mod price_limit;
mod schedule;

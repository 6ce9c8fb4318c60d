//! Short sales of stocks (docs/internals/rules-short-sales.md).
//!
//! A loan is credited to the free balance before an order holds it, so matching and settlement know nothing of loans.

mod buy_ins;
mod commands;
mod counted_orders;
mod counting;
mod day_end;
mod forced_orders;
mod leftover_exits;
mod loans;
pub(crate) mod margin;
mod margin_calls;
mod snapshot;
pub(crate) mod state;
mod stocks;

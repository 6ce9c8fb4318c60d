//! The reporter: reads the event log and writes orders, trades, balances and the rest to the tables of
//! a database.

mod buffer;
mod database;
pub mod ddl;
mod error;
mod follow;
mod futures;
mod initial_state;
mod migrate;
mod names;
mod pacer;
mod postgres;
pub mod read;
mod rejected;
mod row_cache;
mod rows;
mod save;
mod short_sales;
pub mod sqlite;
pub mod tables;
mod target;
#[cfg(test)]
mod tests;
mod trading_days;
mod value;

pub use error::Error;
pub use follow::{Directive, ReportHost, ReportStats, Source, follow};
pub use initial_state::InitialState;
pub use postgres::is_connection_string;
pub use save::Progress;
pub use target::Target;
pub use value::Value;

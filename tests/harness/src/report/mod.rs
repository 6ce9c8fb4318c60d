//! Exchanges whose reports are checked in both SQLite and PostgreSQL.

pub mod futures;
pub mod killed;
pub mod short_sales;
pub mod simulated;

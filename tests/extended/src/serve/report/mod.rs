//! Tests of reports that need PostgreSQL or a full disk.

mod behind;
mod connections;
mod continuity;
mod futures;
mod killed;
mod postgres;
mod short_sales;

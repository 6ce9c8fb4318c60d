//! Tests of reports. Whichever process is killed, the tables must match the log.

mod behind;
mod connections;
mod continuity;
mod futures;
mod killed;
mod moved;
mod postgres;
mod serving;
mod short_sales;
mod tables;

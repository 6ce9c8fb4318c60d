//! Tests of reports. Whichever process is killed, the tables must match the log.

mod behind;
mod continuity;
mod futures;
mod killed;
mod moved;
mod serving;
mod short_sales;

use harness::tables;

//! Tests of the engine's rules: the engine against a naive model, and the golden stories. They need no disk,
//! thread or socket.
#![cfg(test)]
#![allow(clippy::unwrap_used, reason = "everything here is test code")]

mod document;
mod epochs;
mod fix;
mod futures;
mod golden;
mod limits;
mod model_equals_engine;
mod short_sales;
mod simulated_market;
mod trading_days;

//! Tests of mirrors in the engine: against a naive model of docs/concepts/fills.md, against recordings, and rule by
//! rule.

mod exchange;
mod failover;
mod fill_rules;
mod full_disk;
mod itch_sizes;
mod model;
mod order_stream;
mod policies;
mod recordings;
mod rules;
mod synthetic;

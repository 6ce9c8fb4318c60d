//! Tests of mirrors in the engine: against a naive model of docs/concepts/fills.md, and rule by rule.

mod failover;
mod fill_rules;
mod full_disk;
mod itch_sizes;
mod order_stream;
mod policies;
mod rules;
mod synthetic;

use harness::mirror::exchange;

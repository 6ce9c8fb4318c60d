//! Tests of the store's public API, on a simulated disk and on a real one.
#![cfg(not(loom))]
#![allow(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

mod bench;
mod caching;
mod durability;
mod model;
mod reading;
mod real_disk;
mod recovery;
mod replacing;
mod writing;

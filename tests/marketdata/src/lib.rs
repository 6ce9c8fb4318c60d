//! Tests of `feed` and `recordings` through their public API. As unit tests they would compile those crates with
//! optimization a second time.
#![cfg(test)]
#![allow(clippy::unwrap_used, reason = "everything here is test code")]

mod feed_connections;
mod feed_sessions;
mod recorded_files;

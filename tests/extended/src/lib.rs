//! The system tests that need more than a plain container has: another program, a recording, namespaces, multicast,
//! `cachestat` or a second core. `cargo xtask test` runs them, and plain `cargo test` does not.
#![cfg(test)]
// Clippy exempts only functions that are marked as tests, but this entire crate is test code.
#![allow(clippy::unwrap_used, clippy::print_stdout, clippy::print_stderr)]

mod capture;
mod deploy;
mod drill;
mod exchange_info;
mod feed_captures;
mod mirror;
mod nats;
mod openssl;
mod recordings;
mod serve;
mod small_disk;

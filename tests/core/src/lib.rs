//! Tests of one node and its data folder: determinism, crashes, power cuts and old formats. They build without the
//! gateway. The system tests use the public modules too.
#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "everything here is test code"
)]

pub mod child;
pub mod released;
pub mod support;

#[cfg(test)]
mod background_snapshots;
#[cfg(test)]
mod cascade;
#[cfg(test)]
mod crash;
#[cfg(test)]
mod determinism;
#[cfg(test)]
mod faults;
#[cfg(test)]
mod format;
#[cfg(test)]
mod hung_disk;
#[cfg(test)]
mod inline_execution;
#[cfg(test)]
mod power;
#[cfg(test)]
mod retention;
#[cfg(test)]
mod story;

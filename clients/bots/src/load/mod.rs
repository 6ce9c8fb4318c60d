//! An open-loop order generator: orders are sent when they are due, whatever became of the ones
//! before, and their latency counts from the moment at which they were due. One thread, plain
//! sockets, a few hundred nanoseconds per order of its own work.

mod drive;
mod error;
mod flow;
mod options;
mod report;
mod schedule;

#[cfg(test)]
mod tests;

use std::sync::atomic::AtomicBool;

pub use error::LoadError;
pub use flow::{LoadSymbol, Mix};
pub use options::{IN_FLIGHT_MAX, LoadOptions, OPEN_ORDERS_MAX, POLL};
pub use report::{LoadReport, Progress};

/// Connects, logs on, cancels old orders, sends the flow, waits for the last answers.
///
/// `progress` is called about once a second. `stop` ends the sending early; what was sent is
/// still waited for.
pub fn run(
    options: LoadOptions,
    progress: impl FnMut(&Progress),
    stop: &AtomicBool,
) -> Result<LoadReport, LoadError> {
    options.check()?;
    drive::Drive::open(options)?.run(progress, stop)
}

//! An open-loop load generator. Orders are sent when they are due, regardless of the responses to earlier
//! ones, and their latency counts from the time at which they were due. It uses one thread and plain sockets,
//! and spends a few hundred nanoseconds per order.
//!
//! [`probe`] measures single round trips instead, and [`fix_client`] is the FIX client that the drills use too.

mod drive;
mod error;
pub mod fix_client;
mod fix_link;
mod flow;
mod latency;
mod options;
mod pauses;
pub mod probe;
mod report;
mod sbe_messages;
mod schedule;
mod session;
mod subscriber;
mod usage;

#[cfg(test)]
mod tests;

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

pub use drive::{Batches, failover};
pub use error::LoadError;
pub use latency::{Latencies, Percentiles, PercentilesHeading};
pub use options::{FixOptions, IN_FLIGHT_MAX, LoadOptions, LoadSymbol, OPEN_ORDERS_MAX};
pub use pauses::{PausedTime, Pauses};
pub use report::{Executed, LoadReport, Progress};
pub use schedule::Peaks;
pub use session::{MESSAGE_BYTES_MAX, SessionError, log_on};
pub use subscriber::Subscriber;
pub use usage::CpuTime;

/// Connects, logs on, cancels old orders, sends the flow, and waits for the last responses.
///
/// `progress` is called about once a second. `stop` ends the sending early; the responses to orders that were
/// already sent are still awaited.
pub fn run(
    options: LoadOptions,
    progress: impl FnMut(&Progress),
    stop: &AtomicBool,
) -> Result<LoadReport, LoadError> {
    drive::LoadDriver::open(options)?.run(progress, stop)
}

/// Like [`run`], beside a subscriber of the trades. Also returns their [delays](Subscriber::time_trades) after the warm-up.
pub fn run_with_subscriber(
    options: LoadOptions,
    progress: impl FnMut(&Progress),
    stop: &AtomicBool,
) -> Result<(LoadReport, Percentiles), LoadError> {
    // Before the subscriber connects, so that wrong options are reported as such.
    options.check()?;
    let subscriber = Subscriber::open(&options.ws, &options.symbols, &["trade"])
        .map_err(LoadError::Subscriber)?;
    let warm_up_us = options.warm_up.as_micros() as u64;
    let driver = drive::LoadDriver::open(options)?;
    let from_us = sdk::unix_us() + warm_up_us;
    let is_over = &AtomicBool::new(false);
    thread::scope(|scope| {
        let listening = scope.spawn(move || subscriber.time_trades(from_us, is_over));
        let report = driver.run(progress, stop);
        is_over.store(true, Ordering::Release);
        let delays = listening.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        Ok((report?, delays.map_err(LoadError::Subscriber)?.percentiles()))
    })
}

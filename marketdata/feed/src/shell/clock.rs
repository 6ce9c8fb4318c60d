//! The wall clock. No other module of this crate reads it.

use std::time::Duration;

pub use platform::now_ns;

/// The longest single sleep, because the wall clock may be adjusted meanwhile.
const SLEEP_MAX_NS: u64 = 1_000_000_000;

/// Sleeps until `until_ns` at most. It may return earlier, so the caller must check the time again.
pub(crate) async fn sleep_until_ns(until_ns: u64) {
    let left_ns = until_ns.saturating_sub(now_ns()).min(SLEEP_MAX_NS);
    tokio::time::sleep(Duration::from_nanos(left_ns)).await;
}

//! A stop that is requested while the process starts.

use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Result, ensure};

/// Ends a wait during the start with an error, once a stop is requested.
pub fn may_go_on_starting(stop: &AtomicBool) -> Result<()> {
    ensure!(!stop.load(Ordering::Acquire), "stopped while it was starting");
    Ok(())
}

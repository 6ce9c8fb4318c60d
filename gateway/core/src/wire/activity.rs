//! Counts of the requests of all clients, for a program that runs the exchange for one bot and watches it.

use std::fmt;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

type Callback = Box<dyn Fn() + Send + Sync>;

/// Counts nothing until [`Activity::watch`] is called.
#[derive(Default)]
pub struct Activity {
    on_first_request: OnceLock<Callback>,
    requests: AtomicU64,
    has_admin_requests: AtomicBool,
}

impl Activity {
    /// Starts to count. The callback runs on the connection's thread, before the first request is handled.
    pub fn watch(&self, on_first_request: Callback) {
        self.on_first_request.get_or_init(|| on_first_request);
    }

    /// HTTP requests, and requests of the WebSocket API.
    pub fn requests(&self) -> u64 {
        self.requests.load(Ordering::Relaxed)
    }

    pub fn has_admin_requests(&self) -> bool {
        self.has_admin_requests.load(Ordering::Relaxed)
    }

    pub fn record_admin_request(&self) {
        self.has_admin_requests.store(true, Ordering::Relaxed);
    }

    #[inline]
    pub(crate) fn record(&self, requests: u64) {
        if let Some(on_first_request) = self.on_first_request.get().filter(|_| requests > 0)
            && self.requests.fetch_add(requests, Ordering::Relaxed) == 0
        {
            on_first_request();
        }
    }
}

impl fmt::Debug for Activity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Activity").field("requests", &self.requests).finish_non_exhaustive()
    }
}

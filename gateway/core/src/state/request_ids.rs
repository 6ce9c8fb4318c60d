//! The ids by which commands name their pending requests. They enter the log, so all order threads take them from
//! one source: the same requests then give the same log on any number of threads.

use protocol::fix_session::FIX_CONNECTION_IDS;

/// The `session` and `request` of a command: a generation and an index.
pub type RequestId = (u32, u32);

/// **Invariants:** an index is reused only after its response, and then with a new generation, so a late result
/// matches no request.
#[derive(Debug, Default)]
pub(super) struct RequestIds {
    free: Vec<RequestId>,
    count: u32,
}

impl RequestIds {
    #[inline]
    pub(super) fn take(&mut self) -> RequestId {
        self.free.pop().unwrap_or_else(|| {
            self.count += 1;
            (0, self.count - 1)
        })
    }

    /// The number of requests on all threads that hold an id.
    #[inline]
    pub(super) fn in_use(&self) -> usize {
        self.count as usize - self.free.len()
    }

    /// Returns an id that no command has carried.
    pub(super) fn put_back(&mut self, id: RequestId) {
        self.free.push(id);
    }

    #[inline]
    pub(super) fn retire(&mut self, (generation, index): RequestId) {
        self.free.push(((generation + 1) % FIX_CONNECTION_IDS.start, index));
    }
}

//! The sizes at which the gateway takes another path through its code. No response depends on them, and tests make
//! them tiny to reach those paths with little data.

use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sizes {
    /// The events that a thread applies before other tasks get to run.
    pub events_per_poll: usize,
    /// How long a query works before events and other queries get to run.
    pub query_slice: Duration,
    /// A list with more items is a long query. So many orders take about a millisecond.
    pub short_list_max: usize,
    /// A query that takes more slices is long too.
    pub short_slices_max: u32,
    /// The long queries of one kind that run at a time.
    pub long_queries_max: usize,
    /// A longer JSON result is translated to SBE on a thread that may block, because it would delay other clients.
    pub sbe_inline_bytes_max: usize,
    /// The size of all cached responses.
    pub cached_bytes_max: usize,
}

impl Sizes {
    pub const USUAL: Sizes = Sizes {
        events_per_poll: 2_048,
        query_slice: Duration::from_micros(250),
        short_list_max: 1_000,
        short_slices_max: 20,
        long_queries_max: 4,
        sbe_inline_bytes_max: 8 * 1024,
        cached_bytes_max: 32 << 20,
    };

    pub const TINY: Sizes = Sizes {
        events_per_poll: 3,
        query_slice: Duration::ZERO,
        short_list_max: 2,
        short_slices_max: 2,
        long_queries_max: 2,
        sbe_inline_bytes_max: 64,
        cached_bytes_max: 4 * 1024,
    };
}

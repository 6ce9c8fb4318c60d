//! Chunks of operations, and the interface of their sources.

use super::error::Error;
use super::operation::Operation;

/// Operations that are prepared before the clock runs.
pub const CHUNK: usize = 1_024;

/// Operations in a row.
#[derive(Debug, Clone, Copy)]
pub struct Chunk<'a> {
    /// At most [`CHUNK`].
    pub operations: &'a [Operation],
    /// The number of the first, from 0, prefill included.
    pub first: u64,
    /// Not prefill.
    pub is_timed: bool,
}

/// Takes chunks until it fails.
pub type See<'a> = &'a mut dyn FnMut(Chunk<'_>) -> Result<(), Error>;

/// Where operations come from.
pub trait Operations {
    /// Gives all of them in order, the prefill's first.
    fn each_chunk(&mut self, see: See<'_>) -> Result<(), Error>;
}

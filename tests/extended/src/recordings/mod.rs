//! Tests of the crate `recordings` with real captures.

mod conversion;
mod updates;

//! Snapshots and log retention.
//!
//! `keeper` writes a snapshot, and `shadow` runs the second engine that takes one without stopping the
//! pipeline. `retention` then removes old segments, which `archive` can keep in compressed form.

pub(crate) mod archive;
pub(crate) mod keeper;
mod retention;
pub(crate) mod shadow;

//! Snapshots and log retention.
//!
//! `writer` writes a snapshot, and `snapshot_engine` runs the second engine that takes one without
//! stopping the pipeline, at the pace of `pacer`. `retention` then removes old segments, which `archive` can
//! keep in compressed form.

pub(crate) mod archive;
pub(crate) mod archived;
pub(crate) mod files;
pub(crate) mod pacer;
pub(crate) mod retention;
pub(crate) mod snapshot_engine;
pub(crate) mod unarchive;
pub(crate) mod writer;

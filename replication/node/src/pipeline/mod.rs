//! The pipeline: the two stages that every command passes, and the threads that run them.
//!
//! | files | purpose |
//! |---|---|
//! | `ingest`, `external_rings`, `executed` | the first stage: from the producers' rings to the command log |
//! | `apply`, `frames`, `event_log`, `hashing`, `background_sync` | the second stage: from the command log through the engine to the event log |
//! | `sync_gate`, `simulated` | events that wait for the disk, and those that need not |
//! | `threads`, `stage`, `fused`, `idle` | thread layout and wait strategies |
//! | `handle`, `watchdog` | access from other threads; a disk that hangs |
//! | `panics`, `halt`, `skips` | a command that makes the engine panic |
//! | `disk_full`, `times` | used by both stages: stalling on a full disk, latency timestamps |

pub(crate) mod apply;
mod background_sync;
mod cluster_state;
mod disk_full;
pub(crate) mod event_log;
pub(crate) mod executed;
pub(crate) mod external_rings;
mod folder_watch;
pub(crate) mod frames;
pub(crate) mod fused;
pub(crate) mod halt;
pub(crate) mod handle;
pub(crate) mod hashing;
pub(crate) mod idle;
pub(crate) mod ingest;
pub(crate) mod panics;
mod simulated;
pub(crate) mod skips;
mod snapshot_thread;
pub(crate) mod stage;
mod sync_gate;
pub(crate) mod threads;
pub(crate) mod times;
mod watchdog;

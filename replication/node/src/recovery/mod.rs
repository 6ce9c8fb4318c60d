//! Recovery: brings a data folder back to a consistent state when a node starts.
//!
//! `files` opens the folder and `command_log` its command log. `recover` loads the newest snapshot and replays
//! the commands after it, while `comparison` checks the replayed events against the event log. `set_aside`
//! moves damaged logs away.

pub(crate) mod command_log;
pub(crate) mod comparison;
pub(crate) mod files;
pub(crate) mod recover;
pub(crate) mod set_aside;

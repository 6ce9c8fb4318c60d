//! Tools that inspect a data folder: replay it, verify it, or explain an order. They need no configuration,
//! and work while a node runs on the folder.

pub mod diff;
pub mod explain;
pub mod fault_hits;
pub mod follow;
pub mod lost;
pub mod point_in_time;
pub mod replay;
pub mod state;
pub mod verify;

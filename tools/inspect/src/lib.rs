//! What happened, from a data folder: replay it, check it, explain an order. It works without a
//! configuration, and beside a node that runs on the folder.

pub mod diff;
pub mod explain;
pub mod moment;
pub mod replay;
pub mod state;
pub mod verify;

//! Runs a user's bot for `exec`, `certify`, `backtest` and the drills: its key, its process, its isolation, its
//! files, its simulated clock, and the list of its problems.

pub mod blocked;
pub mod changed_files;
pub mod clock_control;
pub mod folder_view;
pub mod image;
pub mod isolation;
pub mod key;
mod notice;
pub mod problems;
pub mod process;
pub mod read_only;
pub mod run_container;
pub mod run_files;
pub mod start_advice;
mod supervisors;
pub mod view_command;

pub use notice::notice;

//! The binary `outcry`: command line, wiring of threads, and subcommands. It depends on every crate, and
//! contains no domain logic.

pub mod admin;
pub mod arguments;
pub mod backtest;
pub mod bench_colo;
pub mod bundle;
pub mod cli;
pub mod cluster;
pub mod commands;
mod contact;
pub mod copies;
pub mod data_folder;
mod demo_account;
pub mod doctor;
pub mod exec;
pub mod feed;
pub mod generated;
mod help;
pub mod image;
pub mod itch;
pub mod load;
pub mod logging;
pub mod markets;
pub mod repair;
pub mod repair_clock;
pub mod report;
mod report_check;
pub mod report_query;
mod running;
mod scenario_rules;
pub mod serve;
pub mod snapshot_state;
pub mod standby;
pub mod steer;
pub mod top;
mod trust_files;
pub mod verify;

//! One node: the stages of the one-way path, wired together.
//!
//! ```text
//! rings → [ ingest: sequencer, replication ] → command log → [ apply: engine ] → event log
//! ```
//! [`Ingest`] and [`Apply`] are `poll` functions; `threads` runs both on one thread (fused) or each
//! on its own. Everybody else reads the event log through a [`bus::EventReader`].
//!
//! Start with `node`. `pipeline` has the stages, `recovery` the start, `snapshot` snapshots and retention,
//! `cluster` everything that concerns other nodes, and `standby` everything that concerns other sites.

mod cluster;
mod copy;
mod engine_copy;
mod flags;
mod gitignore;
mod node;
pub mod offline;
mod options;
mod pipeline;
mod recovery;
mod rewrite;
pub mod seal;
mod shared;
mod snapshot;
mod stand_ins;
mod standby;
mod swap;
pub mod venue;

pub use bus::{DataDir, Fingerprint, LogMatch, NodeFile, runtime_folder};
pub use cluster::config::ClusterConfig;
pub use cluster::health::{Health, NodeStatus};
pub use cluster::links::Links;
pub use cluster::snapshot_receiver::LogGap;
pub use cluster::view::ClusterView;
pub use copy::{CopyRange, copy};
pub use engine_copy::EngineCopy;
pub use gitignore::{ignore_in_git, is_empty_folder};
pub use node::Node;
pub use options::NodeOptions;
pub use pipeline::apply::Apply;
pub use pipeline::event_log::EventLog;
pub use pipeline::frames::{apply_each, commands_in, each_command};
pub use pipeline::fused::PolledStages;
pub use pipeline::handle::{HeldCommands, NodeHandle};
pub use pipeline::hashing::EventsHash;
pub use pipeline::idle::IdleWaiter;
pub use pipeline::ingest::Ingest;
pub use pipeline::skips::Skips;
pub use pipeline::stage::{EngineThread, OnPublished, SnapshotObserver, Threads};
pub use pipeline::threads::RunningNode;
pub use pipeline::times::StageTimes;
pub use recovery::command_log::begin_cluster;
pub use recovery::comparison::Divergence;
pub use recovery::recover::RecoveryReport;
pub use recovery::set_aside::{is_event_log_damage, with_advice_for_cluster};
pub use rewrite::{renumber, restart_from_snapshot};
pub use snapshot::archive::Archive;
pub use snapshot::archived::verify_archive;
pub use snapshot::pacer::Pacer;
pub use snapshot::snapshot_engine::ReplayMismatch;
pub use snapshot::unarchive::unarchive;
pub use stand_ins::{KeyStandIns, copy_with_stand_ins};
pub use standby::folder::prepare_folder;
pub use standby::links::{PreparedLinks, StandbyLinks};
pub use standby::rejoin::{FormerPrimary, LOST_NAME, Rejoined, rejoin};
pub use standby::role_file::leave_standby_role;
pub use standby::site::{Site, StandbyConfig};
pub use status::WaitStrategy;
pub use swap::BEFORE_REPAIR_NAME;

//! The snapshot writer.

use anyhow::{Context, Result};
use engine::Engine;
use replication::CommandLogSyncer;
use store::{CursorKind, SnapshotFacts, Snapshots, Syncer};

use super::files::{SnapshotFiles, state};
use super::retention::Retention;
use crate::options::NodeOptions;
use crate::shared::Shared;

/// The folder, next to the snapshots, for two states that should be equal but differ.
pub(crate) const DIFFERS_FOLDER: &str = "differs";

/// Writes snapshots. Clones share their state.
#[derive(Clone)]
pub(crate) struct SnapshotWriter {
    pub(crate) files: SnapshotFiles,
    log_syncer: CommandLogSyncer,
    /// Syncs the event log.
    syncer: Syncer,
    pub(crate) retention: Retention,
}

impl SnapshotWriter {
    pub(crate) fn new(
        shared: &Shared,
        snapshots: Snapshots,
        log_syncer: CommandLogSyncer,
        syncer: Syncer,
        options: &NodeOptions,
    ) -> SnapshotWriter {
        let files = SnapshotFiles::new(shared, snapshots);
        SnapshotWriter {
            retention: Retention::new(files.clone(), options),
            files,
            log_syncer,
            syncer,
        }
    }

    /// Writes a snapshot once both logs are durable up to it.
    pub(crate) fn write(&self, facts: &SnapshotFacts, engine: &Engine) -> Result<()> {
        let events_position = self.syncer.sync()?;
        self.log_syncer.make_durable(events_position)?;
        self.files.shared.cursors.publish(CursorKind::EventsDurable, events_position, 0);
        self.files.save(facts, engine).context("snapshot")
    }

    /// Saves a state that differs from another one, for diagnosis.
    pub(crate) fn save_for_diagnosis(
        &self,
        whose: &str,
        facts: &SnapshotFacts,
        engine: &Engine,
    ) -> Result<()> {
        let folder = self.files.shared.data_dir.snapshots.with_file_name(DIFFERS_FOLDER);
        self.files.shared.storage.create_directory(&folder).context("cannot keep what differs")?;
        let kept = self.files.shared.snapshots_in(&folder.join(whose))?;
        Ok(kept.write(facts, &state(engine))?)
    }
}

//! The node: opens a data folder, recovers, connects the stages, and shuts down.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use bus::{DataDir, NodeFile, Readers};
use protocol::Stamp;
use protocol::rules::RULES_ID_SKIPS;
use replication::{Clock, Durability};
use store::activity::MonitoredStorage;
use store::runtime::{ControlBlock, StatusWord, Watch};
use store::segment::{Identity, LogKind};
use store::{CursorKind, Cursors, FrameCache, Lock, SnapshotFacts};
use tracing::warn;

use crate::cluster::links::Links;
use crate::cluster::received_snapshot;
use crate::flags::Flags;
use crate::options::NodeOptions;
use crate::pipeline::apply::Apply;
use crate::pipeline::executed::ExecutedSlots;
use crate::pipeline::external_rings::ExternalRings;
use crate::pipeline::ingest::Ingest;
use crate::pipeline::panics;
use crate::recovery::command_log::CommandLog;
use crate::recovery::files;
use crate::recovery::recover::{self, RecoveryReport};
use crate::recovery::set_aside::{self, is_event_log_damage};
use crate::shared::Shared;
use crate::snapshot::files::SnapshotFiles;
use crate::snapshot::retention::{Retention, Urgency};
use crate::standby::reboots;
use crate::standby::role_file::RoleFile;

/// So small that the frame caches of a simulated node wrap and fill up all the time.
const SIMULATED_CACHE_BYTES: usize = 8 << 10;

/// A node that has recovered and is ready to run.
pub struct Node {
    pub ingest: Ingest,
    pub apply: Apply,
    pub(crate) shared: Shared,
}

impl Node {
    /// Opens a data folder, recovers its state, and reports what it found.
    ///
    /// Errors name the file, the offset and what to do; nothing is lost by trying again.
    pub fn open(options: &NodeOptions, clock: Box<dyn Clock>) -> Result<(Node, RecoveryReport)> {
        Node::open_with_early_readers(options, None, clock, &mut drop)
    }

    /// As [`Node::open`]. A node of a cluster replicates its log over `links`.
    ///
    /// Before the replay, `on_events` may get readers, to read the existing events in parallel. What they read is
    /// valid only if the opened node's log has the same hash at that position.
    pub fn open_with_early_readers(
        options: &NodeOptions,
        mut links: Option<Links>,
        clock: Box<dyn Clock>,
        on_events: &mut dyn FnMut(Readers),
    ) -> Result<(Node, RecoveryReport)> {
        let lock = match options.is_simulated {
            true => None,
            false => Some(Lock::acquire_soon(&options.data)?),
        };
        if lock.is_some() {
            crate::ignore_in_git(&options.data);
        }
        if let Some(links) = &mut links {
            links.resolve_encryption(&options.data)?;
        }
        let storage = &options.storage;
        let has_lost_its_log =
            NodeFile::exists(&options.data) && DataDir::existing(&options.data).is_err();
        let files::OpenedFolder { file, runtime, is_new, log_lock } =
            files::open(storage.as_ref(), options)?;
        let identity = file.identity;
        let data_dir = DataDir::of(&options.data, &file);
        let simulated_cache = || FrameCache::anonymous(SIMULATED_CACHE_BYTES);
        let (cursors, command_cache, event_cache) = match &runtime {
            Some(runtime) => (runtime.cursors()?, runtime.command_cache()?, runtime.event_cache()?),
            None => (Cursors::anonymous()?, simulated_cache()?, simulated_cache()?),
        };
        let mut has_new_memory = false;
        if let Some(runtime) = &runtime {
            let control = ControlBlock::open(runtime.directory())?;
            has_new_memory = control.read(StatusWord::Starts) == 0;
            control.put(StatusWord::IsOpen, 0);
            control.put(StatusWord::Starts, control.read(StatusWord::Starts).wrapping_add(1));
        }
        panics::install_hook();
        let flags = Arc::new(Flags::default());
        let (folder, activity) = (data_dir.durable.clone(), Arc::clone(&flags.disk));
        let shared = Shared {
            storage: Arc::new(MonitoredStorage { storage: Arc::clone(storage), folder, activity }),
            data: (!options.is_simulated).then(|| Arc::from(options.data.as_path())),
            flags,
            data_dir,
            identity,
            cursors,
            command_cache,
            event_cache,
            executed: ExecutedSlots::of(number_of(&identity)?),
            _locks: Arc::new([log_lock, lock]),
            runtime,
        };
        received_snapshot::install(&shared, options)?;
        free_full_disk(&shared, options).unwrap_or_else(|error| warn!("retention: {error:#}"));
        let set_aside = |why: &str| -> Result<()> {
            let folder = set_aside::move_away(&shared, &[LogKind::Events])?;
            warn!(
                "{why}: the event log is set aside in {} and made anew from the commands",
                folder.display()
            );
            Ok(())
        };
        if options.regenerates_events {
            set_aside("it is damaged")?;
        }
        let mut open = || {
            let snapshots = shared.snapshots_in(&shared.data_dir.snapshots)?;
            let start = recover::find_start(&snapshots, &shared, options, is_new)?;
            let (mut log, found) = CommandLog::open(&shared, options, start.commands, clock.read())
                .context("command log")?;
            let (apply, recovered) =
                recover::recover(start, found, &mut log, &shared, snapshots, options, on_events)?;
            anyhow::Ok((log, apply, recovered))
        };
        let (log, apply, recovered) = match open() {
            Err(error) if is_event_log_damage(&error) => {
                set_aside(&format!("{error:#}"))?;
                open()?
            }
            // A log in memory may be lost. The node then starts from the newest snapshot.
            Err(error)
                if shared.data_dir.in_memory && set_aside::is_truncated_command_log(&error) =>
            {
                warn!("{error:#}");
                set_aside::move_away(&shared, &[LogKind::Commands, LogKind::Events])?;
                open()?
            }
            opened => opened?,
        };
        let role = shared.data.as_deref().map(RoleFile::read).transpose()?.flatten();
        let standby = role.filter(|role| !apply.engine().epochs().contains(role.id));
        if let Some(role) = standby {
            shared.flags.site.standby_id.store(role.id, Ordering::Release);
        }
        let has_lost_unsynced =
            has_new_memory && recovered.replayed > 0 && options.durability != Durability::Sync;
        if let Some(data) = &shared.data
            && (has_lost_its_log || has_lost_unsynced)
            && let Err(error) = reboots::record(storage.as_ref(), data, Stamp(clock.read().wall))
        {
            warn!("cannot record the reboot in {}: {error}", data.display());
        }
        let (cursors, executed) = (shared.cursors.clone(), shared.executed.clone());
        let mut replication = log.into_replication(clock.recorded_from(), standby.is_some());
        if apply.engine().rules() >= RULES_ID_SKIPS {
            replication.enable_id_skips();
        }
        let mut ingest =
            Ingest::new(replication, links, clock, cursors, executed, Arc::clone(&shared.flags));
        shared.cursors.publish(CursorKind::Committed, apply.position(), recovered.sequence);
        ingest.publish();
        // This also tells the links where the log ends.
        ingest.deliver_from_site()?;
        received_snapshot::remove(storage.as_ref(), &options.data)?;
        Ok((Node { ingest, apply, shared }, RecoveryReport { has_new_memory, ..recovered }))
    }

    /// Runs one iteration of both stages on this thread. Returns true if there was work.
    pub fn poll(&mut self) -> Result<bool> {
        let ingested = self.ingest.poll()?;
        let applied = self.apply.poll()?;
        Ok(ingested || applied)
    }

    /// Whether it follows a primary. It then takes no commands from producers.
    pub fn is_standby(&self) -> bool {
        self.shared.flags.site.role() == status::SiteRole::Standby
    }

    /// For readers of the logs in this process.
    pub fn readers(&self) -> Readers {
        self.shared.readers()
    }

    /// The folder that the node shares with other processes. `None` on a simulated disk.
    pub fn runtime_folder(&self) -> Option<&Path> {
        self.shared.runtime.as_ref().map(|runtime| runtime.directory())
    }

    /// Starts to accept commands from external producers. Returns a watch on the files shared with them.
    pub fn accept_external_producers(&mut self) -> Result<Watch> {
        let runtime =
            self.runtime_folder().context("a simulated node has no external producers")?;
        let watch = Watch::of(runtime)?;
        self.ingest.attach_external_rings(ExternalRings::new(runtime, watch.clone())?);
        Ok(watch)
    }

    /// The first step of a clean shutdown: applies everything that was proposed, and takes a snapshot.
    pub fn drain(&mut self) -> Result<SnapshotFacts> {
        self.shared.flags.site.close_inbox();
        match self.ingest.links() {
            None => {
                self.ingest.detach_external_rings();
                while self.poll()? {}
            }
            Some(_) => self.drain_in_cluster()?,
        }
        self.apply.snapshot()
    }

    /// Drains a cluster member while the other nodes keep running. It applies its own proposals and what is
    /// committed now, and does not wait for later commands.
    fn drain_in_cluster(&mut self) -> Result<()> {
        let began = Instant::now();
        while self.ingest.has_pending() && began.elapsed() < DRAIN_TIMEOUT {
            self.poll()?;
        }
        let end = self.ingest.committed().position;
        while self.apply.position() < end
            && !self.apply.is_stalled()
            && self.apply.halted_at().is_none()
        {
            self.poll()?;
        }
        Ok(())
    }

    /// The last step of a clean shutdown: removes the cursors, unless a reader still uses them.
    pub fn close(self) -> Result<()> {
        let Node { mut ingest, apply, shared } = self;
        ingest.close()?;
        drop((ingest, apply));
        // Readers that are left in this process hold maps, not the folder.
        if let Some(runtime) = shared.runtime.and_then(Arc::into_inner) {
            runtime.close()?;
        }
        Ok(())
    }
}

/// The node's number, as commands carry it.
fn number_of(identity: &Identity) -> Result<u8> {
    u8::try_from(identity.node).context("a node's number is 255 at most")
}

/// How long a shutdown waits for proposals. One sent to a lost leader may never be executed.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);

/// Applies retention if recovery may lack the room for a segment of each log.
fn free_full_disk(shared: &Shared, options: &NodeOptions) -> Result<()> {
    let free = options.storage.free_bytes(&shared.data_dir.log).unwrap_or(u64::MAX);
    if options.retention_bytes_max > 0 && free < 2 * options.segment_bytes {
        let snapshots = shared.snapshots_in(&shared.data_dir.snapshots)?;
        Retention::new(SnapshotFiles::new(shared, snapshots), options)
            .run(Urgency::DiskFull, &false.into())?;
    }
    Ok(())
}

//! One node: the stages of the one-way path, wired together.
//!
//! ```text
//! rings → [ ingest: sequencer, replication ] → command log → [ apply: engine ] → event log
//! ```
//! [`Ingest`] and [`Apply`] are `poll` functions; `threads` runs both on one thread (fused) or each
//! on its own. Everybody else reads the event log through a [`bus::EventReader`].

mod apply;
mod archive;
mod command_log;
mod comparison;
mod copy;
mod event_log;
mod executed;
mod fetch;
mod fetched;
mod files;
mod fused;
mod guest_rings;
mod hashing;
mod health;
mod idle;
mod ingest;
mod keeper;
mod links;
mod notices;
pub mod offline;
mod recover;
mod retention;
pub mod seal;
mod set_aside;
mod shadow;
mod stage;
mod standing;
mod threads;
mod times;
pub mod venue;

pub use apply::Apply;
pub use apply::{apply_each, commands_in, each_command};
pub use archive::{Archive, unarchive};
pub use bus::{NodeFile, Place, runtime_folder};
pub use command_log::begin_cluster;
pub use comparison::Divergence;
pub use copy::{Part, copy};
pub use event_log::EventLog;
pub use fetch::Behind;
pub use hashing::EventsHash;
pub use health::Health;
pub use idle::{Idle, Waiting};
pub use ingest::Ingest;
pub use links::{Links, Seat};
pub use recover::Recovered;
pub use set_aside::is_of_events;
pub use shadow::Differs;
pub use stage::{OnPublished, OnSnapshot, Threads};
pub use standing::{Standing, View};
pub use threads::{NodeHandle, Running, lower_priority};
pub use times::{CommandTimes, StageTimes};

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use bus::Readers;
use replication::{Clock, Durability};
use store::runtime::{Board, Notice, Watch};
use store::segment::{Identity, LogKind};
use store::{Cursors, Lock, Runtime, SnapshotFacts, Snapshots, Storage};

use command_log::CommandLog;
use executed::ExecutedSlots;
use guest_rings::GuestRings;

/// Where a node lives and how it writes. Nothing here influences an event.
#[derive(Clone)]
pub struct NodeOptions {
    pub data: PathBuf,
    pub durability: Durability,
    pub async_interval: Duration,
    pub segment_bytes: u64,
    pub frame_bytes_max: usize,
    pub uncommitted_bytes_max: u64,
    pub snapshots_kept: usize,
    /// Segments below the oldest kept snapshot go when the logs take more than this; 0 keeps all.
    pub retention_bytes_max: u64,
    /// Retention does not wait for a reader that is further behind than this.
    pub reader_behind_bytes_max: u64,
    pub archive: Archive,
    /// Given to a log that does not exist yet.
    pub cluster: u128,
    /// Among other nodes with the same log; none: the node is alone.
    pub seat: Option<Seat>,
    pub storage: Arc<dyn Storage>,
    /// A tmpfs for the runtime folder and for logs in memory.
    pub shared_memory: PathBuf,
    /// The event log is damaged: it is made anew.
    pub makes_events: bool,
    /// On a disk of a test: no lock, no runtime folder, no threads.
    pub is_simulated: bool,
}

impl NodeOptions {
    /// What is to be done with a folder that is not whole.
    fn way_out(&self) -> &'static str {
        match self.seat {
            None => "copy the whole folder again or restore it from a backup",
            // A backup would come back without what it has promised since.
            Some(_) => {
                "empty the folder, but for secret.key, and start again: the others have it all"
            }
        }
    }

    fn payload_length_max(&self) -> usize {
        self.frame_bytes_max.saturating_sub(store::frame::FRAME_HEADER_LENGTH)
    }
}

/// A node that has recovered and is ready to run.
pub struct Node {
    pub ingest: Ingest,
    pub apply: Apply,
    shared: Shared,
}

/// What both stages and every reader need to know.
#[derive(Clone)]
pub(crate) struct Shared {
    pub(crate) storage: Arc<dyn Storage>,
    pub(crate) place: Place,
    pub(crate) identity: Identity,
    pub(crate) cursors: Cursors,
    durability: Durability,
    executed: ExecutedSlots,
    /// Held for life; the last clone frees it.
    _lock: Option<Arc<Lock>>,
    runtime: Option<Arc<Runtime>>,
}

impl Node {
    /// Opens a data folder, recovers what is there, and says what it found.
    ///
    /// Errors name the file, the offset and what to do; nothing is lost by trying again.
    pub fn open(options: &NodeOptions, clock: Box<dyn Clock>) -> Result<(Node, Recovered)> {
        Node::open_linked(options, None, clock)
    }

    /// The same for a node that shares its log over links to others.
    pub fn open_linked(
        options: &NodeOptions,
        links: Option<Links>,
        clock: Box<dyn Clock>,
    ) -> Result<(Node, Recovered)> {
        Node::open_showing(options, links, clock, &mut drop)
    }

    /// The same. Before the replay `on_events` may get readers of the events that are there, to read them
    /// meanwhile. What they read counts only if the opened node's log has the same hash at that position.
    pub fn open_showing(
        options: &NodeOptions,
        links: Option<Links>,
        clock: Box<dyn Clock>,
        on_events: &mut dyn FnMut(Readers),
    ) -> Result<(Node, Recovered)> {
        let lock = match options.is_simulated {
            true => None,
            false => Some(Arc::new(Lock::acquire_soon(&options.data)?)),
        };
        let storage = &options.storage;
        let files::Opened { file, runtime, is_new } = files::open(storage.as_ref(), options)?;
        let identity = file.identity;
        let place = Place::of(&options.data, &file);
        let cursors = match &runtime {
            Some(runtime) => runtime.cursors()?,
            None => Cursors::anonymous()?,
        };
        if let Some(runtime) = &runtime {
            let board = Board::open(runtime.directory())?;
            board.put(Notice::IsOpen, 0);
            board.put(Notice::Starts, board.read(Notice::Starts).wrapping_add(1));
        }
        let shared = Shared {
            storage: Arc::clone(storage),
            place,
            identity,
            cursors,
            durability: options.durability,
            executed: ExecutedSlots::of(number_of(&identity)?),
            _lock: lock,
            runtime,
        };
        if options.seat.is_some() {
            fetched::install(&shared, options)?;
        }
        let set_aside = |why: &str| -> Result<()> {
            let folder = set_aside::move_away(&shared, &[LogKind::Events])?;
            eprintln!(
                "outcry: {why}: the event log is set aside in {} and made anew from the commands",
                folder.display()
            );
            Ok(())
        };
        if options.makes_events {
            set_aside("it is damaged")?;
        }
        let mut open = || {
            let snapshots =
                Snapshots::open(Arc::clone(storage), &shared.place.snapshots, identity)?;
            let start = recover::find_start(&snapshots, &shared, options, is_new)?;
            let (mut log, found) = CommandLog::open(&shared, options, start.commands, clock.read())
                .context("command log")?;
            let (apply, recovered) =
                recover::recover(start, found, &mut log, &shared, snapshots, options, on_events)?;
            anyhow::Ok((log, apply, recovered))
        };
        let (log, apply, recovered) = match open() {
            Err(error) if is_of_events(&error) => {
                set_aside(&format!("{error:#}"))?;
                open()?
            }
            // What lies in memory may be gone: then a start begins at the newest snapshot.
            Err(error) if shared.place.in_memory && set_aside::is_cut_short(&error) => {
                eprintln!("outcry: {error:#}");
                set_aside::move_away(&shared, &[LogKind::Commands, LogKind::Events])?;
                open()?
            }
            opened => opened?,
        };
        let (cursors, executed) = (shared.cursors.clone(), shared.executed.clone());
        let ingest = Ingest::new(
            log.into_replication(clock.recorded_from()),
            links,
            clock,
            cursors,
            executed,
        );
        ingest.publish();
        fetched::done(storage.as_ref(), &options.data)?;
        Ok((Node { ingest, apply, shared }, recovered))
    }

    /// One turn of both stages on this thread; true when there was something to do.
    pub fn poll(&mut self) -> Result<bool> {
        let ingested = self.ingest.poll()?;
        let applied = self.apply.poll()?;
        Ok(ingested || applied)
    }

    /// For readers of the logs in this process.
    pub fn readers(&self) -> Readers {
        self.shared.readers()
    }

    /// The folder that it shares with other processes; none on the disk of a test.
    pub fn runtime_folder(&self) -> Option<&Path> {
        self.shared.runtime.as_ref().map(|runtime| runtime.directory())
    }

    /// From here on processes beside this node may send commands, too. Gives the files that it shares
    /// with them.
    pub fn take_guests(&mut self) -> Result<Watch> {
        let runtime = self.runtime_folder().context("a simulated node has no guests")?;
        let watch = Watch::of(runtime)?;
        self.ingest.take_guests(GuestRings::new(runtime, watch.clone())?);
        Ok(watch)
    }

    /// The first part of a clean end: everything proposed is applied, a snapshot is taken.
    pub fn settle(&mut self) -> Result<SnapshotFacts> {
        match self.ingest.links() {
            None => {
                self.ingest.leave_guests();
                while self.poll()? {}
            }
            Some(_) => self.settle_among_others()?,
        }
        self.apply.snapshot()
    }

    /// The others go on: what was asked here and what is committed now is applied, the rest is not
    /// waited for.
    fn settle_among_others(&mut self) -> Result<()> {
        let began = Instant::now();
        while self.ingest.awaits() && began.elapsed() < SETTLE {
            self.poll()?;
        }
        let end = self.ingest.committed().position;
        while self.apply.position() < end && !self.apply.is_stalled() {
            self.poll()?;
        }
        Ok(())
    }

    /// The last part: cursors are removed unless somebody still reads.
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

/// What was asked of a leader that is gone may be answered by the next one, or never.
const SETTLE: Duration = Duration::from_millis(500);

impl Shared {
    fn readers(&self) -> Readers {
        Readers {
            name: "node".to_owned(),
            storage: Arc::clone(&self.storage),
            log: self.place.log.clone(),
            cursors: self.cursors.reader(),
            node: self.executed.node(),
            slots: self.runtime.as_ref().and_then(|it| it.readers().ok()).map(Arc::new),
        }
    }

    fn runtime_warning(&self) -> Option<String> {
        self.runtime.as_ref()?.warning().map(ToString::to_string)
    }
}

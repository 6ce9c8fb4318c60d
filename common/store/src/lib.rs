//! The event store: crash-safe, append-only logs of opaque records. Each log has one writer and any number of
//! readers in any process.
//!
//! The store deals in frames, not orders. It does not interpret records.
//!
//! ```text
//! DIR/lock                            one process at a time           lock
//! DIR/log/commands-00000000000000000001.seg                           segment, frame
//! DIR/log/events-00000000000000000001.seg
//! DIR/log/commands.spare              the next segment, zero-filled   spare
//! DIR/log/durable                     durable and committed positions  durable
//! DIR/log/promises                    member id, Raft term and vote   hard_state
//! DIR/reporters/<id>/position         position of a reader that retention waits for  reporters
//! DIR/feed/feed-00000000000000000001.seg   a feed's log, with lock, spare and run of its own
//! DIR/snapshots/snapshot-00000000000000004096                         snapshot
//! /dev/shm/outcry-<id>/run/cursors    live cursors, unused in recovery  runtime
//! /dev/shm/outcry-<id>/run/readers    64 reader slots                 runtime
//! /dev/shm/outcry-<id>/run/board      control block: sleepers, rings  runtime
//! /dev/shm/outcry-<id>/run/events     the newest frames; also `commands`  cache
//! /dev/shm/outcry-<id>/run/ring-2     commands of another process     ring
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | [`frame`] | the 64 bytes that start every frame, and the chain of checksums |
//! | [`segment`] | the header of a segment file, its name |
//! | [`options`] | the options of a log |
//! | [`writer`] | builds frames, writes batches, rolls over, syncs |
//! | [`cache`] | the newest frames of a log, in shared memory |
//! | [`spare`] | makes the next segment ahead of its use |
//! | [`reader`] | a cursor over a log, in any process |
//! | [`recovery`] | crash recovery: scans a log, then truncates a torn tail or reports corruption |
//! | [`facts_file`] | small crash-safe metadata files |
//! | [`durable`] | the durable positions of the logs, and the commit position |
//! | [`hard_state`] | a cluster node's member id and Raft hard state |
//! | [`reporters`] | readers that retention waits for |
//! | [`runtime`] | the folder of live cursors and reader slots |
//! | [`leftovers`] | cleanup of shared memory whose data folder was removed |
//! | [`ring`] | single-producer single-consumer rings of records |
//! | [`times`] | the times at which the newest batches passed a stage |
//! | [`snapshot`] | snapshots as files, opaque too |
//! | [`mod@inspect`] | inspection and verification of a log folder |
//! | [`lock`] | one writer per data folder |
//! | [`storage`] | the file operations that all of it uses; [`sim`] cuts the power in tests |
//! | [`Replacement`] | replaces a file atomically and durably |
//! | [`activity`] | notices a disk that hangs |
//! | [`descriptors`] | a reserve of file descriptors |
//! | [`memory`] | the shared memory interface of rings and cursors, and its loom model |
//! | [`map`] | the one module that maps memory |
//! | [`error`] | errors, with file, offset and the next step |
//!
//! **Positions** count the bytes of frames since the log began. Headers of segments and the unused
//! end of a segment do not count: the position after a segment's last frame is the position of the
//! next segment's first. **Index** counts frames and **sequence** counts commands; neither can be derived
//! from the other.
//!
//! **Readers stop at cursors**: a reader never passes the position that the writer has published. Only
//! recovery relies on frame lengths to find the end of a log.

pub mod activity;
mod bytes;
pub mod cache;
mod claim;
pub mod descriptors;
pub mod durable;
pub mod error;
pub mod facts_file;
pub mod frame;
pub mod hard_state;
pub mod inspect;
pub mod leftovers;
pub mod lock;
pub mod map;
mod memory;
pub mod options;
pub mod reader;
pub mod recovery;
mod replace;
pub mod reporters;
pub mod ring;
pub mod runtime;
pub mod segment;
pub mod sim;
pub mod snapshot;
pub mod spare;
pub mod storage;
pub mod times;
mod unmap;
pub mod writer;

pub use bytes::Fields;
pub use cache::{CacheReader, FrameCache};
pub use durable::{ClusterFacts, Durable, DurableFacts, Members};
pub use error::Error;
pub use frame::{Frame, FrameFlags, FrameHeader, FrameKind, FrameMeta};
pub use hard_state::{HardStateFacts, HardStateFile, ProcessStart};
pub use inspect::{Inspection, Verification, inspect, verify, verify_each};
pub use lock::Lock;
pub use options::{Backing, Caching, LogOptions, Spares};
pub use reader::{Cursor, ReadFrom, Reader};
pub use recovery::{Recovery, retire};
pub use replace::{Replacement, UnfinishedFile};
pub use reporters::{Reporter, ReporterPosition};
pub use ring::{Class, Consumer, Full, Producer};
pub use runtime::{CursorKind, Cursors, CursorsReader, ReaderSlot, ReaderSlots, Runtime};
pub use segment::{Identity, LogKind, SegmentHeader, Tail};
pub use sim::SimDisk;
pub use snapshot::{SnapshotFacts, Snapshots};
pub use storage::{Disk, Storage, StorageFile};
pub use times::Times;
pub use writer::{FrameBuilder, Syncer, Writer};

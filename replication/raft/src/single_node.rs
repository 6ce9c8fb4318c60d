//! Replication for a single node: the same code path as in a cluster, without peers.

use std::path::Path;
use std::sync::Arc;

use protocol::command::{SkipAllIds, Tick};
use protocol::{Records, Stamp};
use store::recovery::Recovery;
use store::{Error, Storage};

use crate::clock::ClockReading;
use crate::command_log::{CommandLog, CommandLogOptions, CommandLogSyncer, begins_second};
use crate::flush::FrameEnd;
use crate::{ElectionStatus, Leadership, NodeId, ProposeError, ReadIndex, Replication, Status};

/// No election has been held.
pub(crate) const TERM: u64 = 0;

/// **Invariants:** `committed ≤ written ≤ appended`. With `Durability::Sync`, the caller shows the effects of a command only
/// after [`CommandLogSyncer::sync`].
pub struct SingleNode {
    pub(crate) log: CommandLog,
    node: NodeId,
    uncommitted_bytes_max: u64,
    committed: FrameEnd,
    /// Log time, if it follows a recording.
    recorded: Option<u64>,
    /// Log time stands still until ids have skipped ahead.
    awaits_skip: bool,
}

impl SingleNode {
    /// Opens the command log. `log_directory` holds its segments, and `durable_directory` the durable facts.
    pub fn open(
        storage: Arc<dyn Storage>,
        log_directory: &Path,
        durable_directory: &Path,
        options: &CommandLogOptions,
        now: ClockReading,
    ) -> Result<(SingleNode, Recovery), Error> {
        let (log, recovery) =
            CommandLog::open(storage, log_directory, durable_directory, options, now)?;
        if log.facts().cluster.is_some() {
            let what = "this folder belongs to a node of a cluster: serve it as one";
            return Err(Error::Cluster { what });
        }
        let single_node = SingleNode {
            log,
            node: NodeId(options.identity.node),
            uncommitted_bytes_max: options.uncommitted_bytes_max,
            committed: FrameEnd::of(&recovery.tail),
            recorded: None,
            awaits_skip: false,
        };
        Ok((single_node, recovery))
    }

    /// A handle with which the snapshot writer syncs the log from any thread.
    pub fn log_syncer(&self) -> CommandLogSyncer {
        self.log.log_syncer()
    }

    /// Sets log time to `from`. From then on only a tick moves it, to the time in the tick's deadline.
    pub fn follow_recording(&mut self, from: u64) {
        self.recorded = Some(from.max(self.log.tail().stamp));
    }

    /// A frame has one stamp, so each tick that moves the time starts a new frame. Returns the resulting time.
    fn append_recorded(&mut self, records: &[u8], mut stamp: u64) -> u64 {
        let (mut from, mut count) = (0, 0);
        for view in Records::new(records).flatten() {
            let time = view.decode::<Tick>().map(|tick| tick.envelope.deadline);
            if let Some(time) = time.ok().filter(|time| time.0 > stamp && *time != Stamp::NEVER) {
                if count > 0 {
                    self.log.append_commands(&records[from..view.offset], count, TERM, stamp);
                }
                (from, count, stamp) = (view.offset, 0, time.0);
            }
            count += 1;
        }
        self.log.append_commands(&records[from..], count, TERM, stamp);
        stamp
    }
}

impl Replication for SingleNode {
    fn payload_length_max(&self) -> usize {
        self.log.payload_length_max()
    }

    fn is_lossless(&self) -> bool {
        true
    }

    fn is_low_on_space(&self) -> bool {
        self.log.is_low_on_space()
    }

    fn tick(&mut self, now: ClockReading) -> Result<(), Error> {
        self.log.set_time(now)?;
        if self.recorded.is_none()
            && !self.awaits_skip
            && let Some(stamp) = self.log.stamp_tick(self.log.tail().stamp)
        {
            self.log.append_tick(TERM, stamp);
        }
        Ok(())
    }

    fn propose(&mut self, records: &[u8], count: u32) -> Result<(), ProposeError> {
        if self.log.is_stopped() {
            return Err(ProposeError::Failed(Error::Stopped));
        }
        let tail = self.log.tail();
        assert!(self.committed.position <= tail.position, "more is committed than there is");
        let uncommitted = tail.position - self.committed.position;
        if uncommitted > self.uncommitted_bytes_max {
            return Err(ProposeError::Full);
        }
        if self.awaits_skip {
            self.awaits_skip = !Records::new(records).flatten().any(|view| view.is::<SkipAllIds>());
            self.log.append_commands(records, count, TERM, tail.stamp);
            return Ok(());
        }
        if let Some(stamp) = self.recorded {
            self.recorded = Some(self.append_recorded(records, stamp));
            return Ok(());
        }
        let stamp = self.log.stamp_batch();
        if begins_second(self.log.tail().stamp, stamp) {
            self.log.append_tick(TERM, stamp);
        }
        self.log.append_commands(records, count, TERM, stamp);
        Ok(())
    }

    fn hold_time_until_skip(&mut self) {
        self.awaits_skip = true;
    }

    /// A single node receives no messages.
    fn step(&mut self, _: NodeId, _: &[u8]) -> Result<(), Error> {
        Ok(())
    }

    fn advance(&mut self, _: &mut dyn FnMut(NodeId, &[u8])) -> Result<(), Error> {
        self.log.write()?;
        let end = FrameEnd::of(self.log.tail());
        assert!(end.index >= self.committed.index, "what is committed stays committed");
        assert_eq!(self.log.written_position(), end.position, "what is committed is written");
        self.committed = end;
        self.log.flush_inline()
    }

    #[inline]
    fn status(&self) -> Status {
        let committed = self.committed;
        Status {
            leadership: Leadership { term: TERM, leader: Some(self.node), link: 0 },
            is_leader: true,
            has_vote: true,
            committed,
            tail: FrameEnd::of(self.log.tail()),
            tail_term: TERM,
            tail_stamp: self.log.tail().stamp,
            first_index: 0,
            is_damaged: false,
            is_catching_up: false,
            read: ReadIndex::default(),
            election: ElectionStatus::default(),
            clock_steps: self.log.clock_steps(),
        }
    }

    fn durable_position(&self) -> u64 {
        self.log.durable_position()
    }

    fn close(&mut self) -> Result<(), Error> {
        Ok(())
    }
}

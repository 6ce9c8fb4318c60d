//! The first stage: rings → sequencer → replication → command log.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::{Result, bail};
use bus::Waker;
use protocol::command::SkipCommand;
use protocol::{Envelope, Sequence};
use replication::{Clock, Leadership, ProposeError, Replication, Status};
use sequencer::Sequencer;
use status::SiteRole;
use store::ring::Consumer;
use store::runtime::CursorPosition;
use store::{CursorKind, Cursors};
use tracing::warn;

use super::disk_full::stalls;
use super::executed::ExecutedSlots;
use super::external_rings::ExternalRings;
use super::times::{IngestTimes, StageTimes};
use crate::cluster::links::Links;
use crate::cluster::outgoing_snapshot::SnapshotSource;
use crate::cluster::status::ClusterStatus;
use crate::cluster::status_publisher::StatusPublisher;
use crate::flags::Flags;
use crate::venue;

/// The most batches to propose before they are written.
const BATCHES_PER_POLL_MAX: usize = 16;
/// The same in a cluster, whose batches have at most 31 commands.
const CLUSTER_BATCHES_PER_POLL_MAX: usize = 128;
/// Proposals count as lost when none was executed for this long, or for an election timeout if that is
/// longer.
const LOST_AFTER_NS: u64 = 300_000_000;
/// Lost commands are proposed again at most this often.
const RETRY_INTERVAL_NS: u64 = 10_000_000;

/// Takes commands in and commits them.
pub struct Ingest {
    sequencer: Sequencer,
    /// `None` if only this process sends commands.
    external_rings: Option<ExternalRings>,
    replication: Box<dyn Replication>,
    /// The links to the other nodes of the cluster.
    links: Option<Links>,
    status_publisher: Option<StatusPublisher>,
    /// The last iteration published a change of cluster status that another thread may be waiting for.
    has_status_change: bool,
    clock: Box<dyn Clock>,
    cursors: Cursors,
    executed: ExecutedSlots,
    flags: Arc<Flags>,
    /// When the decision to skip a command is proposed next.
    skip_at: u64,
    losses: LossDetector,
    clock_steps: u64,
    /// The last logged count of records that were dropped because they were not commands.
    unreadable: u64,
    /// The disk is full: nothing new is taken until what was taken can be written.
    is_stalled: bool,
    /// The collected batch is held back until there is a leader, or room for it.
    is_held_back: bool,
    /// Only the commands of the venue's set-up are proposed.
    is_set_up_exclusive: bool,
    /// Records stage times. `None` if latency is not measured.
    times: Option<IngestTimes>,
}

/// The state used to detect that commands were lost on their way into the log.
#[derive(Default)]
struct LossDetector {
    /// The last time that a command was executed or none was outstanding.
    progress_at: u64,
    rewound_at: u64,
    /// The gap count and the leadership when the rings were last rewound.
    gaps: u64,
    leadership: Leadership,
}

impl Ingest {
    pub(crate) fn new(
        replication: Box<dyn Replication>,
        links: Option<Links>,
        clock: Box<dyn Clock>,
        cursors: Cursors,
        executed: ExecutedSlots,
        flags: Arc<Flags>,
    ) -> Ingest {
        let sequencer = Sequencer::new(replication.payload_length_max());
        let losses =
            LossDetector { leadership: replication.status().leadership, ..LossDetector::default() };
        Ingest {
            sequencer,
            external_rings: None,
            replication,
            links,
            status_publisher: None,
            has_status_change: false,
            clock,
            cursors,
            executed,
            flags,
            skip_at: 0,
            losses,
            clock_steps: 0,
            unreadable: 0,
            is_stalled: false,
            is_held_back: false,
            is_set_up_exclusive: false,
            times: None,
        }
    }

    /// Starts to record stage times in `times`.
    pub(crate) fn record_times_in(&mut self, times: &StageTimes) {
        self.times =
            Some(IngestTimes::new(times, &self.replication.status(), self.clock.read().monotonic));
    }

    /// Adds a producer's ring.
    pub fn attach(&mut self, consumer: Consumer) {
        assert!(self.external_rings.is_none(), "the rings of external producers come last");
        // A command of its own would end a standby's copy of the log.
        if self.flags.site.role() != SiteRole::Standby {
            self.sequencer.attach(consumer);
        }
    }

    /// See [`Replication::hold_time_until_skip`].
    pub fn hold_time_until_skip(&mut self) {
        self.replication.hold_time_until_skip();
    }

    /// Moves the frames of the primary, a fence or a promotion into the log.
    pub(crate) fn deliver_from_site(&mut self) -> Result<()> {
        self.flags.site.deliver(self.replication.as_mut())
    }

    pub(crate) fn attach_external_rings(&mut self, external_rings: ExternalRings) {
        assert!(self.links.is_none(), "an external producer cannot wake a cluster node");
        self.external_rings = Some(external_rings);
    }

    /// Detaches the external producers. They keep running, and their later commands wait for the next start.
    pub(crate) fn detach_external_rings(&mut self) {
        self.sequencer
            .detach(self.external_rings.take().map_or(0, |external_rings| external_rings.count()));
    }

    /// The waker of this stage.
    pub(crate) fn waker(&self) -> Waker {
        self.external_rings
            .as_ref()
            .map_or_else(Waker::default, |it| Waker::of_node(it.control.clone()))
    }

    /// Does it wait for room on the disk?
    pub fn is_stalled(&self) -> bool {
        self.is_stalled
    }

    /// Whether the remaining disk space is reserved for cancels.
    pub(crate) fn is_low_on_space(&self) -> bool {
        self.replication.is_low_on_space()
    }

    /// Runs one iteration. Returns true if there was work.
    pub fn poll(&mut self) -> Result<bool> {
        let mut proposed = false;
        if let Some(links) = &mut self.links {
            let executed = self.cursors.load(CursorKind::Applied).sequence;
            links.receive(self.replication.as_mut(), &self.flags, executed)?;
            if let Some(status_publisher) = &mut self.status_publisher {
                status_publisher.forward_requests(self.replication.as_mut(), &self.flags, links)?;
            }
        }
        if let Some(external_rings) =
            self.external_rings.as_mut().filter(|external_rings| external_rings.has_new())
        {
            external_rings.open_new(|ring| self.sequencer.attach(ring));
        }
        let mut now = self.clock.read();
        if let Some(links) = &mut self.links {
            now.wall = links.majority_time(now.wall, self.replication.status().tail_stamp);
        }
        if !self.is_stalled {
            self.replication.tick(now)?;
            if self.flags.site.has_work() {
                self.deliver_from_site()?;
                proposed = true;
            }
            if self.flags.is_skip_requested.load(Ordering::Acquire) {
                self.propose_skip(now.monotonic)?;
            }
            for _ in 0..self.batches_max() {
                self.follow_exclusive_request();
                if !self.propose()? {
                    break;
                }
                proposed = true;
            }
        }
        // The last batch may have a command that was sent after the request. No forwarded one may follow it.
        self.follow_exclusive_request();
        if let Some(times) = &mut self.times {
            times.sequenced(&self.replication.status(), now.monotonic);
        }
        let advanced = match &mut self.links {
            None => self.replication.advance(&mut |_, _| ()),
            Some(links) => self.replication.advance(&mut |to, message| links.send(to, message)),
        };
        self.is_stalled = stalls(advanced, self.is_stalled)?;
        self.release_or_rewind(now.monotonic);
        if let Some(times) = &mut self.times {
            times.committed(&self.replication.status());
        }
        self.publish();
        if let (Some(status_publisher), Some(links)) = (&mut self.status_publisher, &mut self.links)
        {
            let executed = self.cursors.load(CursorKind::Applied).sequence;
            self.has_status_change =
                status_publisher.publish(self.replication.as_ref(), links, executed);
            if let Some(gap) = status_publisher.gap() {
                bail!(gap);
            }
        }
        self.report_clock();
        self.report_unreadable();
        Ok(proposed)
    }

    /// See [`crate::NodeHandle::hold_other_commands`].
    fn follow_exclusive_request(&mut self) {
        let is_requested = self.flags.is_set_up_exclusive.load(Ordering::Acquire);
        if is_requested != self.is_set_up_exclusive {
            self.is_set_up_exclusive = is_requested;
            self.sequencer.set_exclusive(is_requested);
            self.replication.set_exclusive_slot(is_requested.then_some(venue::SLOT));
        }
    }

    fn batches_max(&self) -> usize {
        match self.links {
            None => BATCHES_PER_POLL_MAX,
            Some(_) if self.batch_delay().is_zero() => CLUSTER_BATCHES_PER_POLL_MAX,
            Some(_) => 0,
        }
    }

    pub(crate) fn enable_batch_delay(&mut self) {
        self.replication.enable_batch_delay();
    }

    /// For how long after the start of the last iteration it takes no commands.
    pub(crate) fn batch_delay(&self) -> Duration {
        Duration::from_nanos(self.replication.batch_delay_ns())
    }

    /// The links to other nodes, if there are any.
    pub(crate) fn links(&self) -> Option<&Links> {
        self.links.as_ref()
    }

    /// Whether the last iteration published a change of cluster status that another thread may be waiting for.
    pub(crate) fn has_status_change(&self) -> bool {
        self.has_status_change
    }

    /// In a cluster, starts to publish the status to `cluster_status` and to serve snapshot requests.
    pub(crate) fn report_to(
        &mut self,
        cluster_status: &Arc<ClusterStatus>,
        snapshots: SnapshotSource,
    ) {
        if let Some(links) = &mut self.links {
            links.report_to(cluster_status, snapshots);
            self.status_publisher =
                Some(StatusPublisher::new(cluster_status.clone(), links.config()));
        }
    }

    /// Shuts down cleanly: nothing that was acknowledged can be missing at the next start.
    pub(crate) fn close(&mut self) -> Result<()> {
        Ok(self.replication.close()?)
    }

    /// Whether a ring has commands. A batch that is held back in a cluster does not count: it waits for messages
    /// from other nodes.
    pub(crate) fn has_work(&self) -> bool {
        let waits_for_others = self.is_held_back && self.links.is_some();
        self.sequencer.has_work() && !waits_for_others
            || self.flags.is_set_up_exclusive.load(Ordering::Acquire) != self.is_set_up_exclusive
            || self.flags.site.has_work() && !self.is_stalled
            || self.external_rings.as_ref().is_some_and(ExternalRings::has_new)
    }

    /// Whether any command submitted on this node is not executed yet.
    pub(crate) fn has_pending(&self) -> bool {
        self.sequencer.has_unreleased() || self.sequencer.has_work()
    }

    /// How far the engine may go.
    pub(crate) fn committed(&self) -> CursorPosition {
        self.cursors.load(CursorKind::Committed)
    }

    /// Proposes what the rings hold; false when there is nothing or it has to wait.
    fn propose(&mut self) -> Result<bool> {
        let collected = self.sequencer.collect().map_err(|error| match &self.external_rings {
            Some(external_rings) => external_rings.remove_if_corrupt(error),
            None => error,
        });
        let Some(batch) = collected? else { return Ok(false) };
        let proposed = self.replication.propose(batch.records, batch.count);
        self.is_held_back = proposed.is_err();
        match proposed {
            Ok(()) => {
                self.sequencer.mark_proposed();
                Ok(true)
            }
            Err(ProposeError::Full | ProposeError::NoLeader) => Ok(false),
            Err(ProposeError::Failed(error)) => bail!(error),
        }
    }

    /// The decision may be lost on its way, so it is repeated until the engine goes on.
    fn propose_skip(&mut self, now: u64) -> Result<()> {
        let sequence = Sequence(self.flags.halted_at.load(Ordering::Acquire));
        if sequence.0 == 0 {
            self.flags.is_skip_requested.store(false, Ordering::Release);
        } else if now >= self.skip_at {
            self.skip_at = now + self.lost_after();
            let mut record = Vec::new();
            protocol::record::encode(
                &SkipCommand { envelope: Envelope::INTERNAL, sequence },
                &mut record,
            );
            if let Err(ProposeError::Failed(error)) = self.replication.propose(&record, 1) {
                bail!(error);
            }
        }
        Ok(())
    }

    fn lost_after(&self) -> u64 {
        LOST_AFTER_NS.max(self.replication.status().election.timeout_ns)
    }

    /// Releases executed commands from the rings, and rewinds the rings if commands were lost on their way. The
    /// engine drops the duplicates of those that were not lost.
    fn release_or_rewind(&mut self, now: u64) {
        if self.replication.is_lossless() {
            // On a full disk the commands stay in the rings.
            if !self.is_stalled {
                self.sequencer.release_all();
            }
            return;
        }
        let has_progressed = self.sequencer.release(|slot| self.executed.slot(slot));
        let Status { leadership, committed, .. } = self.replication.status();
        let gaps = self.executed.gaps();
        if !self.sequencer.has_unreleased() {
            self.losses = LossDetector { progress_at: now, gaps, leadership, ..self.losses };
            return;
        }
        if has_progressed || self.is_stalled {
            self.losses.progress_at = now;
        }
        let LossDetector { progress_at, rewound_at, .. } = self.losses;
        // An engine that is still catching up may yet reach the commands.
        let is_late = now.saturating_sub(progress_at) >= self.lost_after()
            && self.cursors.position(CursorKind::Applied) == committed.position;
        let is_new_leadership = leadership != self.losses.leadership && leadership.leader.is_some();
        let is_lost = is_late || is_new_leadership || gaps != self.losses.gaps;
        if is_lost && now.saturating_sub(rewound_at) >= RETRY_INTERVAL_NS {
            self.sequencer.rewind();
            self.losses = LossDetector { progress_at: now, rewound_at: now, gaps, leadership };
        }
    }

    pub(crate) fn publish(&self) {
        let Status { tail, committed, is_catching_up, .. } = self.replication.status();
        let cursors = &self.cursors;
        cursors.publish(CursorKind::Appended, tail.position, tail.sequence);
        // The rest of the leader's log may have the decision to skip one of these commands.
        if !is_catching_up {
            cursors.publish(CursorKind::Committed, committed.position, committed.sequence);
        }
        cursors.publish(CursorKind::Durable, self.replication.durable_position(), 0);
    }

    fn report_unreadable(&mut self) {
        let unreadable = self.sequencer.unreadable();
        if unreadable != self.unreadable {
            self.unreadable = unreadable;
            warn!("{unreadable} records in rings were not commands and are dropped");
        }
    }

    fn report_clock(&mut self) {
        let steps = self.replication.status().clock_steps;
        if steps != self.clock_steps {
            self.clock_steps = steps;
            warn!(
                "log time is more than 1 s ahead of the clock, and approaches it by 5 ms a \
                 second; if the clock is right, `outcry repair --clock` sets log time back at once"
            );
        }
    }
}

#[cfg(test)]
mod tests;

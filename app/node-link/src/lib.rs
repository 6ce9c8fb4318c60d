//! The gateway's connection to the node, through a slot. Every order passes it, so it is a crate of its own, which is
//! optimized for speed while `app` is not.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Instant;

use bus::{Bus, EventReader, FeedReader, Slot};
use gateway_core::state::link::{EventCallback, FeedCallback, NodeStages};
use gateway_core::wire::fairness::has_busy_connections;
use gateway_core::{EventLink, EventLogError, FeedLink, FeedPollResult, Link, RingFull};
use node::{IdleWaiter, NodeHandle, PolledStages, WaitStrategy};
use parking_lot::Mutex;
use protocol::{Command, Event, Origin, Stamp};
use status::SiteRole;
use store::CursorsReader;
use store::runtime::StatusWord;

/// The most commands that a busy order thread executes inline. For so few, waking the node costs more.
const BUSY_INLINE_MAX: u64 = 8;

/// The gateway's node, in this process or in another one.
#[derive(Clone)]
pub enum NodeLink {
    InProcess(NodeHandle),
    /// A single node in another process.
    External {
        bus: Arc<Bus>,
        is_long_down: Arc<AtomicBool>,
    },
}

impl NodeLink {
    pub fn cursors(&self) -> &CursorsReader {
        match self {
            NodeLink::InProcess(node) => &node.cursors,
            NodeLink::External { bus, .. } => &bus.readers.cursors,
        }
    }

    pub fn is_running(&self) -> bool {
        match self {
            NodeLink::InProcess(node) => node.is_running(),
            NodeLink::External { bus, .. } => bus.is_open(),
        }
    }

    /// Whether the node of an attached gateway, or another node of the cluster, writes a history database.
    pub fn has_history_database(&self) -> bool {
        match self {
            NodeLink::InProcess(node) => {
                node.cluster_view().is_some_and(|it| !it.history_databases.is_empty())
            }
            NodeLink::External { bus, .. } => bus.control.read(StatusWord::History) != 0,
        }
    }

    #[inline]
    pub fn site_role(&self) -> SiteRole {
        match self {
            NodeLink::InProcess(node) => node.site_role(),
            NodeLink::External { bus, .. } if bus.control.read(StatusWord::Fenced) != 0 => {
                SiteRole::Fenced
            }
            NodeLink::External { .. } => SiteRole::Primary,
        }
    }

    /// After a split, the orders of one side are going to be lost.
    fn accepts_only_cancels(&self) -> bool {
        self.is_low_on_space() || matches!(self, NodeLink::InProcess(node) if node.is_split())
    }

    pub fn is_low_on_space(&self) -> bool {
        match self {
            NodeLink::InProcess(node) => node.is_low_on_space(),
            NodeLink::External { bus, .. } => bus.is_low_on_space(),
        }
    }
}

/// A reader of the event log, as a thread of the gateway sees it.
pub struct EventLog(pub EventReader);

impl EventLink for EventLog {
    fn published(&self) -> u64 {
        self.0.published()
    }

    fn poll(
        &mut self,
        end: u64,
        events_max: usize,
        callback: &mut EventCallback<'_>,
    ) -> Result<bool, EventLogError> {
        let polled = self.0.poll_batches(end, events_max, callback);
        polled.map_err(|error| EventLogError(format!("{error:#}")))?;
        Ok(self.0.is_drained())
    }
}

/// The gateway's slot, as one order thread sees it. All of them share the slot, so the log does not depend on their
/// number.
pub struct SlotLink {
    /// Whether it passes state hashes to the node, which compares them with those of other nodes.
    pub reports_hashes: bool,
    slot: Arc<Mutex<Slot<()>>>,
    origin: Origin,
    events: EventLog,
    node: NodeLink,
    time: LogTime,
    /// How far log time was ahead at the first command since the last delivery. `None` if there was no command.
    sending: Option<i128>,
    /// The number of commands since the last delivery.
    undelivered: u64,
    /// A gateway that runs the node inline also spins for the next command, as the node would.
    idle: IdleWaiter,
}

impl SlotLink {
    /// `stamp` is that of the newest command that was read.
    pub fn new(
        slot: Arc<Mutex<Slot<()>>>,
        events: EventLog,
        node: NodeLink,
        stamp: Stamp,
    ) -> SlotLink {
        let time = LogTime { stamp, seen: Instant::now() };
        let (origin, idle) = (slot.lock().origin(), IdleWaiter::new(WaitStrategy::Park, true));
        SlotLink {
            reports_hashes: false,
            slot,
            origin,
            events,
            node,
            time,
            sending: None,
            undelivered: 0,
            idle,
        }
    }
}

impl EventLink for SlotLink {
    fn published(&self) -> u64 {
        self.events.published()
    }

    fn poll(
        &mut self,
        end: u64,
        events_max: usize,
        callback: &mut EventCallback<'_>,
    ) -> Result<bool, EventLogError> {
        let mut last = None;
        let is_done = self.events.poll(end, events_max, &mut |events, first| {
            callback(events, first);
            let began = events.iter().rev().find_map(|event| match event {
                Event::CommandBegan(it) => Some(it),
                _ => None,
            });
            last = Some(began.unwrap_or(first).stamp);
            let (true, NodeLink::InProcess(node)) = (self.reports_hashes, &self.node) else {
                return;
            };
            for event in events {
                if let Event::StateHashed(it) = event {
                    node.record_state_hash(it.sequence.0, it.state_hash);
                }
            }
        })?;
        if let Some(stamp) = last.filter(|_| is_done) {
            self.time = LogTime { stamp, seen: Instant::now() };
        }
        Ok(is_done)
    }
}

impl Link for SlotLink {
    fn send(&mut self, command: &mut Command) -> Result<(), RingFull> {
        if !command.may_use_reserve() && self.node.accepts_only_cancels() {
            return Err(RingFull);
        }
        let ahead = *self.sending.get_or_insert_with(|| self.time.ahead(Instant::now(), now()));
        let deadline = in_log_time(command.envelope().deadline, ahead);
        self.undelivered += 1;
        self.slot.lock().add(command, deadline).map_err(|_| RingFull)
    }

    fn deliver(&mut self) {
        let commands = std::mem::take(&mut self.undelivered);
        if self.sending.take().is_none() {
            return;
        }
        // While more requests wait to be read, the node works on these in parallel.
        if commands > BUSY_INLINE_MAX && has_busy_connections() {
            self.slot.lock().wake();
        } else if self.slot.lock().deliver() {
            self.idle.busy();
            self.idle.record_commands(commands);
        }
    }

    fn should_spin(&mut self) -> bool {
        !self.idle.wait()
    }

    fn take_over_stages(&mut self) -> Option<Box<dyn NodeStages>> {
        let NodeLink::InProcess(node) = &self.node else { return None };
        Some(Box::new(Stages(node.take_over_stages()?)))
    }

    fn origin(&self) -> Origin {
        self.origin
    }

    fn clock_apart_ms(&self) -> i64 {
        let apart = self.time.ahead(Instant::now(), now()) / 1_000_000;
        i64::try_from(apart).unwrap_or(i64::MAX)
    }
}

struct Stages(PolledStages);

impl NodeStages for Stages {
    fn poll(&mut self) {
        self.0.poll();
    }
}

/// Log time, which may differ from the local clock: another machine stamps it, or the clock was set back.
/// Requests are checked against the clock, and their deadlines against log time.
#[derive(Debug, Clone, Copy)]
struct LogTime {
    stamp: Stamp,
    /// When `stamp` was read as the newest one.
    seen: Instant,
}

/// A smaller offset is just a command's transit time, and is ignored.
const OFFSET_MIN_NS: i128 = 500_000_000;

impl LogTime {
    /// How far it is ahead of the clock, in nanoseconds.
    fn ahead(self, now: Instant, clock: Stamp) -> i128 {
        let passed = now.saturating_duration_since(self.seen).as_nanos() as i128;
        let ahead = i128::from(self.stamp.0) + passed - i128::from(clock.0);
        if ahead.abs() < OFFSET_MIN_NS { 0 } else { ahead }
    }
}

/// Converts a deadline from the local clock to log time, which is this many nanoseconds ahead.
fn in_log_time(deadline: Stamp, ahead: i128) -> Stamp {
    if deadline == Stamp::NEVER || ahead == 0 {
        return deadline;
    }
    let moved = i128::from(deadline.0) + ahead;
    Stamp(u64::try_from(moved.max(0)).unwrap_or(u64::MAX))
}

/// The log of a feed in the same data folder, whichever process writes it.
pub struct FeedLog(pub FeedReader);

impl FeedLink for FeedLog {
    fn poll(
        &mut self,
        now: Stamp,
        records_max: usize,
        callback: &mut FeedCallback<'_>,
    ) -> FeedPollResult {
        let polled = self.0.poll(now.0, records_max, callback);
        let bus::FeedPoll { exists, is_live, has_more, recorded_time, .. } = polled;
        FeedPollResult { exists, is_live, has_more, recorded_time }
    }

    fn problem(&self) -> Option<&str> {
        self.0.problem()
    }
}

/// The wall clock, which log time follows.
pub fn now() -> Stamp {
    Stamp(platform::now_ns())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const SECOND: u64 = 1_000_000_000;

    #[test]
    fn a_deadline_is_as_far_away_in_the_log_as_by_the_clock() {
        let (seen, clock) = (Instant::now(), Stamp(1_000 * SECOND));
        let deadline = Stamp(1_005 * SECOND);
        for (log, expected) in [
            (clock, deadline),
            (Stamp(clock.0 - SECOND / 10), deadline),
            (Stamp(997 * SECOND), Stamp(1_002 * SECOND)),
            (Stamp(4_600 * SECOND), Stamp(4_605 * SECOND)),
        ] {
            let time = LogTime { stamp: log, seen };
            assert_eq!(in_log_time(deadline, time.ahead(seen, clock)), expected);
            assert_eq!(in_log_time(Stamp::NEVER, time.ahead(seen, clock)), Stamp::NEVER);
        }
        // Nothing has come for a minute, and the clock was set back by ten seconds.
        let (time, later) = (LogTime { stamp: clock, seen }, seen + Duration::from_secs(60));
        let back = Stamp(1_050 * SECOND);
        assert_eq!(
            in_log_time(Stamp(1_055 * SECOND), time.ahead(later, back)),
            Stamp(1_065 * SECOND)
        );
    }
}

//! Timestamps of commands at each stage of this node, for latency reports. They are stored in the runtime
//! folder, outside the logs, and affect no command, event or hash.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use replication::Status;
use rustix::time::{ClockId, clock_gettime};
use status::CommandTimes;
use store::Times;
use store::runtime::times;

const CLOCK_TRIES: u32 = 4;

/// The origin of these timestamps is that of this clock, which is the same in all processes.
fn monotonic_ns() -> u64 {
    let now = clock_gettime(ClockId::Monotonic);
    now.tv_sec.unsigned_abs() * protocol::SECOND_NS + now.tv_nsec.unsigned_abs()
}

/// The timestamps of every stage, per batch. Clones share the data.
#[derive(Clone)]
pub struct StageTimes(Arc<Stages>);

struct Stages {
    /// The origin of the reported times, which are in nanoseconds; and the same instant in [`monotonic_ns`].
    zero: Instant,
    zero_ns: u64,
    sequenced: Times<1>,
    committed: Times<1>,
    /// When commands were applied, and when they were published.
    applied: Times<2>,
}

impl StageTimes {
    /// Opens the timestamps in a runtime folder, from any process.
    pub fn open(runtime: &Path) -> Result<StageTimes, store::Error> {
        let (sequenced, committed, applied) =
            (times(runtime, 0)?, times(runtime, 1)?, times(runtime, 2)?);
        // The process may be interrupted between the two readings, so the fastest of several tries is used.
        let read = |_| {
            let (zero, zero_ns) = (Instant::now(), monotonic_ns());
            (zero.elapsed(), zero, zero_ns)
        };
        let (_, zero, zero_ns) = (1..CLOCK_TRIES).map(read).fold(read(0), Ord::min);
        // The statistics count their seconds from here. Beginning at a full second aligns them with the clock's.
        let past_second = UNIX_EPOCH.elapsed().unwrap_or_default().subsec_nanos();
        let past_second = zero_ns.min(past_second.into());
        let zero = zero - Duration::from_nanos(past_second);
        let zero_ns = zero_ns - past_second;
        Ok(StageTimes(Arc::new(Stages { zero, zero_ns, sequenced, committed, applied })))
    }

    pub fn zero(&self) -> Instant {
        self.0.zero
    }

    /// The current timestamp. Unlike [`monotonic_ns`] it follows a virtual clock, as the gateway's times do.
    fn now(&self) -> u64 {
        self.0.zero_ns + self.0.zero.elapsed().as_nanos() as u64
    }

    /// The timestamps of the command with this sequence number, if it is recent.
    pub fn of(&self, sequence: u64) -> CommandTimes {
        let Stages { sequenced, committed, applied, zero_ns, .. } = &*self.0;
        let relative = |recorded: u64| recorded.saturating_sub(*zero_ns);
        let at = |times: &Times<1>| times.find(sequence).map(|it| relative(it.at[0]));
        let batch = applied.find(sequence);
        CommandTimes {
            sequenced: at(sequenced),
            committed: at(committed),
            applied: batch.map(|it| relative(it.at[0])),
            published: batch.map(|it| relative(it.at[1])),
            ahead: batch.map_or(0, |it| sequence - it.first),
        }
    }
}

/// Records the timestamps of the first stage.
pub(crate) struct IngestTimes {
    times: StageTimes,
    /// How far [`StageTimes::now`] is ahead of the clock that is read at the start of each iteration.
    ahead: u64,
    /// The last commands that were recorded.
    sequenced: u64,
    committed: u64,
    leads: bool,
}

impl IngestTimes {
    /// `monotonic` is the current value of the clock that is read at the start of each iteration.
    pub(crate) fn new(times: &StageTimes, status: &Status, monotonic: u64) -> IngestTimes {
        let (sequenced, committed) = (status.tail.sequence, status.committed.sequence);
        times.0.committed.begin();
        let ahead = times.now().wrapping_sub(monotonic);
        IngestTimes { times: times.clone(), ahead, sequenced, committed, leads: false }
    }

    /// On the leader, records the proposals that have sequence numbers but are not written yet. `began` is the
    /// start of the iteration, by its clock.
    pub(crate) fn sequenced(&mut self, status: &Status, began: u64) {
        let tail = status.tail.sequence;
        if self.leads != status.is_leader {
            // Another leader may give the same numbers to other commands.
            self.times.0.sequenced.begin();
            (self.leads, self.sequenced) = (status.is_leader, tail);
        }
        if self.leads && tail > self.sequenced {
            self.times.0.sequenced.record(
                self.sequenced + 1,
                tail,
                [began.wrapping_add(self.ahead)],
            );
            self.sequenced = tail;
        }
    }

    /// Records newly committed commands. Call it before the commit position is published.
    pub(crate) fn committed(&mut self, status: &Status) {
        let committed = status.committed.sequence;
        if committed > self.committed {
            self.times.0.committed.record(self.committed + 1, committed, [self.times.now()]);
            self.committed = committed;
        }
    }
}

/// Records the timestamps of the second stage.
pub(crate) struct ApplyTimes {
    times: StageTimes,
    /// The last command that was recorded.
    published: u64,
}

impl ApplyTimes {
    pub(crate) fn new(times: &StageTimes, published: u64) -> ApplyTimes {
        times.0.applied.begin();
        ApplyTimes { times: times.clone(), published }
    }

    pub(crate) fn now(&self) -> u64 {
        self.times.now()
    }

    /// Events of commands up to `last` are written, and readers will see them next. Those commands were
    /// executed at `applied`.
    pub(crate) fn published(&mut self, last: u64, applied: u64) {
        if last > self.published {
            let first = self.published + 1;
            self.times.0.applied.record(first, last, [applied, self.times.now()]);
            self.published = last;
        }
    }
}

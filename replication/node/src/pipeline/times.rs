//! When commands passed the stages of this node. Notes for people: they lie beside the logs, in the
//! runtime folder, and no command, event or hash knows of them.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use replication::Status;
use rustix::time::{ClockId, clock_gettime};
use store::Times;
use store::runtime::times;

const CLOCK_TRIES: u32 = 4;

/// The clock by which times are noted: all processes have the same.
pub(crate) fn monotonic_ns() -> u64 {
    let now = clock_gettime(ClockId::Monotonic);
    now.tv_sec.unsigned_abs() * protocol::SECOND_NS + now.tv_nsec.unsigned_abs()
}

/// Of every stage, by batches. Clones are the same.
#[derive(Clone)]
pub struct StageTimes(Arc<Stages>);

struct Stages {
    /// Times are told from here on, in nanoseconds; and the same moment as they are noted.
    zero: Instant,
    zero_ns: u64,
    sequenced: Times<1>,
    committed: Times<1>,
    /// And when they were published.
    applied: Times<2>,
}

/// When one command passed, as far as this node knows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CommandTimes {
    /// Only the node that leads gives numbers.
    pub sequenced: Option<u64>,
    pub committed: Option<u64>,
    pub applied: Option<u64>,
    pub published: Option<u64>,
    /// Commands before it that were published together with it.
    pub ahead: u64,
}

impl StageTimes {
    /// Those of a runtime folder, in any process.
    pub fn open(runtime: &Path) -> Result<StageTimes, store::Error> {
        let (sequenced, committed, applied) =
            (times(runtime, 0)?, times(runtime, 1)?, times(runtime, 2)?);
        // A process may be interrupted between two readings: of some tries the quickest counts.
        let read = |_| {
            let (zero, zero_ns) = (Instant::now(), monotonic_ns());
            (zero.elapsed(), zero, zero_ns)
        };
        let (_, zero, zero_ns) = (1..CLOCK_TRIES).map(read).fold(read(0), Ord::min);
        Ok(StageTimes(Arc::new(Stages { zero, zero_ns, sequenced, committed, applied })))
    }

    pub fn zero(&self) -> Instant {
        self.0.zero
    }

    /// Of the command with this number, if it passed a moment ago.
    pub fn of(&self, sequence: u64) -> CommandTimes {
        let Stages { sequenced, committed, applied, zero_ns, .. } = &*self.0;
        let told = |noted: u64| noted.saturating_sub(*zero_ns);
        let at = |times: &Times<1>| times.find(sequence).map(|it| told(it.at[0]));
        let batch = applied.find(sequence);
        CommandTimes {
            sequenced: at(sequenced),
            committed: at(committed),
            applied: batch.map(|it| told(it.at[0])),
            published: batch.map(|it| told(it.at[1])),
            ahead: batch.map_or(0, |it| sequence - it.first),
        }
    }
}

/// What the first stage has noted.
pub(crate) struct Ingested {
    times: StageTimes,
    /// How far these times are ahead of the clock that begins each turn.
    ahead: u64,
    /// The last commands that were noted.
    sequenced: u64,
    committed: u64,
    leads: bool,
}

impl Ingested {
    /// `monotonic`: the clock that begins each turn, now.
    pub(crate) fn new(times: &StageTimes, status: &Status, monotonic: u64) -> Ingested {
        let (sequenced, committed) = (status.tail.sequence, status.committed.sequence);
        times.0.committed.begin();
        let ahead = monotonic_ns().wrapping_sub(monotonic);
        Ingested { times: times.clone(), ahead, sequenced, committed, leads: false }
    }

    /// What was proposed has its numbers, if this node leads; it is not written yet. `began`: when the
    /// turn did, by its clock.
    pub(crate) fn sequenced(&mut self, status: &Status, began: u64) {
        let tail = status.tail.sequence;
        if self.leads != status.is_leader {
            // Another leader may give the same numbers to other commands.
            self.times.0.sequenced.begin();
            (self.leads, self.sequenced) = (status.is_leader, tail);
        }
        if self.leads && tail > self.sequenced {
            self.times.0.sequenced.note(self.sequenced + 1, tail, [began.wrapping_add(self.ahead)]);
            self.sequenced = tail;
        }
    }

    /// Before anybody is told how far the log is committed.
    pub(crate) fn committed(&mut self, status: &Status) {
        let committed = status.committed.sequence;
        if committed > self.committed {
            self.times.0.committed.note(self.committed + 1, committed, [monotonic_ns()]);
            self.committed = committed;
        }
    }
}

/// What the second stage has noted.
pub(crate) struct Applied {
    times: StageTimes,
    /// The last command that was noted.
    published: u64,
}

impl Applied {
    pub(crate) fn new(times: &StageTimes, published: u64) -> Applied {
        times.0.applied.begin();
        Applied { times: times.clone(), published }
    }

    /// Events of commands up to `last` are written, and readers will see them next. Those commands were
    /// executed at `applied`.
    pub(crate) fn published(&mut self, last: u64, applied: u64) {
        if last > self.published {
            let first = self.published + 1;
            self.times.0.applied.note(first, last, [applied, monotonic_ns()]);
            self.published = last;
        }
    }
}

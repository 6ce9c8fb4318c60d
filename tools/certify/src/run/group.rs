//! The runs that share their control runs.
//!
//! The first control run is short. It tells a run what the bot still has to do, and so when it can end. The last
//! control runs last as long as the group's runs. In real time they run beside them. On simulated time one starts when a
//! verdict needs it, and is repeated if a later verdict needs a longer one.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

use crate::judge::{TIMING_NOISE, Trace};
use crate::text::Millis;
use crate::truth::CLOCK_STEP;

/// A control run lasts this much longer than a run. The times of orders can be two steps of the clock late.
const CONTROL_LEAD: Millis = TIMING_NOISE + 2 * CLOCK_STEP;
/// With this much more, a control run is long enough for most of the runs that end later.
const RESERVE: Millis = 90_000;

/// The time for which a run has lasted with some number of market steps.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Length {
    pub(super) since_start: Millis,
    pub(super) since_step: Millis,
}

impl Length {
    pub(super) fn extend_to(&mut self, other: Length) {
        self.since_start = self.since_start.max(other.since_start);
        self.since_step = self.since_step.max(other.since_step);
    }

    pub(super) fn covers(self, other: Length) -> bool {
        self.since_start >= other.since_start && self.since_step >= other.since_step
    }

    /// Whether a control run of this length is long enough for a run of the other.
    pub(super) fn outlasts(self, other: Length) -> bool {
        self.covers(other.plus(CONTROL_LEAD))
    }

    /// The time at which a control run outlasts a run of this length.
    pub(super) fn end_in(self, control: &Trace) -> Millis {
        let last_step = control.stage(control.steps.len()).start;
        (control.start + self.since_start).max(last_step + self.since_step) + CONTROL_LEAD
    }

    fn plus(self, time: Millis) -> Length {
        Length { since_start: self.since_start + time, since_step: self.since_step + time }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GroupId {
    /// The runs with the market steps of `calm`.
    Shared,
    /// The runs that need no last control run.
    Uncompared,
    /// One run with market steps of its own.
    Own(usize),
}

pub(super) struct Group {
    pub(super) id: GroupId,
    /// `None` if the first control run could not be completed.
    pub(super) first_control: OnceLock<Option<Trace>>,
    unfinished_runs: AtomicUsize,
    /// The longest of the runs, by the number of the steps of `calm` that a control run takes.
    lengths: Mutex<BTreeMap<usize, Length>>,
}

impl Group {
    pub(super) fn new(id: GroupId) -> Group {
        Group {
            id,
            first_control: OnceLock::new(),
            unfinished_runs: AtomicUsize::new(0),
            lengths: Mutex::default(),
        }
    }

    pub(super) fn with_first_control(id: GroupId, trace: Trace) -> Group {
        Group { first_control: OnceLock::from(Some(trace)), ..Group::new(id) }
    }

    pub(super) fn add_run(&self) {
        self.unfinished_runs.fetch_add(1, Ordering::SeqCst);
    }

    fn has_unfinished_runs(&self) -> bool {
        self.unfinished_runs.load(Ordering::SeqCst) > 0
    }

    pub(super) fn finish_run(&self, lengths: &[(usize, Length)]) {
        let mut longest = self.lengths.lock().unwrap_or_else(PoisonError::into_inner);
        for (steps, length) in lengths {
            longest.entry(*steps).or_default().extend_to(*length);
        }
        self.unfinished_runs.fetch_sub(1, Ordering::SeqCst);
    }

    /// Whether a last control run with this many steps, and of this length, has to go on.
    pub(super) fn needs_more(&self, steps: usize, length: Length) -> bool {
        let longest = self.lengths.lock().unwrap_or_else(PoisonError::into_inner);
        self.has_unfinished_runs()
            || longest.get(&steps).is_some_and(|longest| !length.outlasts(*longest))
    }

    /// The length for a last control run that starts now.
    pub(super) fn length_with_reserve(&self, steps: usize) -> Length {
        let lengths = self.lengths.lock().unwrap_or_else(PoisonError::into_inner);
        let longest = lengths.get(&steps).copied().unwrap_or_default();
        if self.has_unfinished_runs() { longest.plus(RESERVE) } else { longest }
    }
}

//! The runs that share their control runs.
//!
//! The first control run is short. It tells a run what the bot still has to do, and so when it can end. The last
//! control runs continue until the group's runs have ended, and until they have lasted as long as each of them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

use crate::judge::{TIMING_NOISE, Trace};
use crate::text::Millis;

/// The time for which a run has lasted with some number of market steps.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Length {
    pub(super) since_start: Millis,
    pub(super) since_step: Millis,
}

#[derive(Default)]
pub(super) struct Group {
    /// `None` if the first control run could not be completed.
    pub(super) first_control: OnceLock<Option<Trace>>,
    unfinished_runs: AtomicUsize,
    /// The longest of the runs, by the number of the steps of `calm` that a control run takes.
    lengths: Mutex<BTreeMap<usize, Length>>,
}

impl Group {
    pub(super) fn with_first_control(trace: Trace) -> Group {
        Group { first_control: OnceLock::from(Some(trace)), ..Group::default() }
    }

    /// A new group with the same first control run.
    pub(super) fn after(other: &Group) -> Group {
        Group { first_control: other.first_control.clone(), ..Group::default() }
    }

    pub(super) fn add_run(&self) {
        self.unfinished_runs.fetch_add(1, Ordering::SeqCst);
    }

    pub(super) fn has_unfinished_runs(&self) -> bool {
        self.unfinished_runs.load(Ordering::SeqCst) > 0
    }

    pub(super) fn finish_run(&self, lengths: &[(usize, Length)]) {
        let mut longest = self.lengths.lock().unwrap_or_else(PoisonError::into_inner);
        for (steps, length) in lengths {
            let longest = longest.entry(*steps).or_default();
            longest.since_start = longest.since_start.max(length.since_start);
            longest.since_step = longest.since_step.max(length.since_step);
        }
        self.unfinished_runs.fetch_sub(1, Ordering::SeqCst);
    }

    /// Whether a last control run with this many steps, and of this length, has to go on.
    pub(super) fn needs_more(&self, steps: usize, length: Length) -> bool {
        let longest = self.lengths.lock().unwrap_or_else(PoisonError::into_inner);
        self.has_unfinished_runs()
            || longest.get(&steps).is_some_and(|it| {
                length.since_start < it.since_start + TIMING_NOISE
                    || length.since_step < it.since_step + TIMING_NOISE
            })
    }
}

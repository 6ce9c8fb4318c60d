//! The description of one run of a scenario (`Job`), and the settings that all runs share (`Plan`).

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};

use bot_runner::blocked;
use bot_runner::problems::Problem;
use bot_runner::run_files::RunFiles;

use super::group::{Group, Length};
use super::timing::Timing;
use crate::expectations::Expectations;
use crate::judge::Habits;
use crate::options::{Certify, SEED_DEFAULT};
use crate::scenario::Scenario;
use crate::variants::Controls;

#[derive(Clone, Copy)]
pub(super) struct Plan<'a> {
    pub(super) options: &'a Certify,
    /// The options with a market that moves.
    pub(super) moving: &'a Certify,
    pub(super) timing: Timing,
    pub(super) folder: &'a Path,
    pub(super) habits: &'a Habits,
    /// Those of `--expect`, or else those of `calm` once it has run.
    pub(super) expectations: Option<Expectations>,
    pub(super) stop: &'a Arc<AtomicBool>,
    pub(super) seed: u64,
    /// The bot's problems in `calm`, where no fault is to blame, and what it could not reach in any run.
    pub(super) problems: &'a Mutex<Vec<Problem>>,
    pub(super) files: &'a RunFiles,
}

impl<'a> Plan<'a> {
    /// Each further seed moves the faults to later requests and times.
    pub(super) fn moment(self) -> usize {
        self.seed.abs_diff(SEED_DEFAULT) as usize
    }

    /// Whether the bot has lacked a server of this machine, which makes all runs void.
    pub(super) fn has_lacked_server(self) -> bool {
        blocked::lack(&self.problems.lock().unwrap_or_else(PoisonError::into_inner)).is_some()
    }

    pub(super) fn searching(self, patience_factor: u64) -> Plan<'a> {
        Plan { options: self.moving, timing: Timing::Search { patience_factor }, ..self }
    }

    /// A scenario that needs a sale gets a moving market, if the bot has only bought at a standing price.
    pub(super) fn for_job(self, job: Job<'_>) -> Plan<'a> {
        let needs_exit = job.scenario.without_base && job.scenario.controls() == Controls::None;
        let may_search =
            matches!(self.timing, Timing::Simulated { .. }) && self.options.market_time > 0;
        if needs_exit && may_search && !self.habits.has_exit { self.searching(1) } else { self }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// It is judged, and is also the first control run of most scenarios.
    Calm,
    Fault,
    FirstControl,
    /// It takes this many steps of `calm` after those of its scenario.
    LastControl(usize),
}

#[derive(Clone, Copy)]
pub(super) struct Job<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) role: Role,
    pub(super) group: &'a Group,
    /// The run that a last control run must outlast. `None` if it runs beside its group.
    pub(super) length: Option<Length>,
}

impl<'a> Job<'a> {
    pub(super) fn new(scenario: &'a Scenario, role: Role, group: &'a Group) -> Job<'a> {
        Job { scenario, role, group, length: None }
    }

    /// False for a last control run once it is certain that no run has had its market steps.
    pub(super) fn is_needed(&self) -> bool {
        !matches!(self.role, Role::LastControl(steps) if !self.group.needs_more(steps, Length::default()))
    }

    pub(super) fn awaits_first_control(&self) -> bool {
        self.role == Role::Fault && self.group.first_control.get().is_none()
    }

    pub(super) fn name(&self) -> String {
        match (self.role, &self.scenario.target) {
            (Role::FirstControl | Role::LastControl(_), _) => "control".to_owned(),
            (_, Some(target)) => format!("{}-{}", self.scenario.name, target.kind.name()),
            (_, None) => self.scenario.name.clone(),
        }
    }
}

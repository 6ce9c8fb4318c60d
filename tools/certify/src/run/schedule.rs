//! Runs the scenarios that follow `calm` with their control runs, and gives each verdict as soon as it is known.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use anyhow::Result;

use super::calm_steps::CALM_STEPS;
use super::finished::FinishedRun;
use super::group::{Group, GroupId, Length};
use super::job::{Job, Plan, Role};
use super::pool::{self, Queue};
use super::progress::Progress;
use crate::judge::{Outcome, Trace};
use crate::request_kind::{RequestKind, Target};
use crate::scenario::Scenario;
use crate::truth::Orders;
use crate::variants::Controls;
use crate::verdict::Verdict;

/// What the other scenarios need of the run of `calm`.
pub(super) struct Calm<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) verdict: Verdict,
    pub(super) trace: Trace,
    pub(super) orders: Orders,
    pub(super) targets: Vec<Target>,
    pub(super) is_repeatable: bool,
}

/// One run with a fault, and its control runs unless it shares those of `calm`.
struct Variant {
    scenario: Scenario,
    own_controls: Option<(Scenario, Group)>,
}

/// A group, and the number of the steps of `calm` that a last control run of it takes.
type ControlKey = (GroupId, usize);

struct LastControl<'a> {
    /// With the length that was asked for.
    job: Job<'a>,
    state: ControlState,
}

enum ControlState {
    NotStarted,
    Running,
    /// It has no trace if it could not be completed.
    Ended(Option<Trace>),
}

/// A scenario that has no verdict yet.
struct Undecided<'a> {
    scenario: &'a Scenario,
    jobs: Vec<Job<'a>>,
    runs: Vec<(Job<'a>, Result<FinishedRun>)>,
}

struct Schedule<'a> {
    plan: Plan<'a>,
    calm: &'a Calm<'a>,
    undecided: Vec<Undecided<'a>>,
    controls: BTreeMap<ControlKey, LastControl<'a>>,
    /// The kinds of request that the bot sends without a fault.
    used: BTreeSet<RequestKind>,
    is_random: bool,
}

pub(super) fn run(
    plan: Plan<'_>,
    calm: &Calm<'_>,
    scenarios: &[Scenario],
    progress: &mut Progress,
    finished: &mut dyn FnMut(Verdict) -> Result<()>,
) -> Result<()> {
    let variants = variants(plan, calm, scenarios);
    let [shared, uncompared] = [GroupId::Shared, GroupId::Uncompared]
        .map(|id| Group::with_first_control(id, calm.trace.clone()));
    let (mut queue, controls) = jobs(calm.scenario, &variants, &shared, &uncompared);
    let mut schedule = Schedule {
        plan,
        calm,
        undecided: scenarios.iter().map(|scenario| Undecided::new(scenario, &queue)).collect(),
        controls,
        used: calm.targets.iter().map(|target| target.kind).collect(),
        is_random: false,
    };
    if !plan.timing.is_simulated() {
        schedule.start_controls_beside_runs(&mut queue);
    }
    schedule.take_verdicts(&mut queue).into_iter().try_for_each(&mut *finished)?;
    queue.expected = schedule.expected_controls();
    pool::run(plan, queue, progress, &mut |job, result, queue| {
        schedule.add_result(job, result);
        let verdicts = schedule.take_verdicts(queue);
        queue.expected = schedule.expected_controls();
        verdicts.into_iter().try_for_each(&mut *finished)
    })
}

fn variants(plan: Plan<'_>, calm: &Calm<'_>, scenarios: &[Scenario]) -> Vec<Variant> {
    let possible = scenarios.iter().filter(|scenario| scenario.obstacle(plan.habits).is_none());
    let aimed = possible.flat_map(|scenario| scenario.variants(&calm.targets, plan.moment()));
    let aimed = aimed.flat_map(|scenario| scenario.by_resting_order(plan.habits));
    let variants = aimed.enumerate().map(|(number, scenario)| {
        let own_controls = (scenario.controls() == Controls::Own)
            .then(|| (scenario.without_fault(), Group::new(GroupId::Own(number))));
        Variant { scenario, own_controls }
    });
    variants.collect()
}

/// The jobs in the order in which they start, and the last control runs that they may need. The longest tend to come first.
fn jobs<'a>(
    calm: &'a Scenario,
    variants: &'a [Variant],
    shared: &'a Group,
    uncompared: &'a Group,
) -> (Queue<'a>, BTreeMap<ControlKey, LastControl<'a>>) {
    let mut controls = BTreeMap::new();
    let mut add_control = |scenario, group: &'a Group, steps| {
        let job = Job::new(scenario, Role::LastControl(steps), group);
        controls.insert((group.id, steps), LastControl { job, state: ControlState::NotStarted });
    };
    (0..=CALM_STEPS).for_each(|steps| add_control(calm, shared, steps));
    let mut early = VecDeque::new();
    let mut late = VecDeque::new();
    for Variant { scenario, own_controls } in variants {
        let (group, part) = match own_controls {
            Some((control, group)) => {
                early.push_back(Job::new(control, Role::FirstControl, group));
                add_control(control, group, 0);
                (group, &mut early)
            }
            None if scenario.controls() == Controls::None => (uncompared, &mut early),
            None if scenario.target.is_none() => (shared, &mut early),
            None => (shared, &mut late),
        };
        group.add_run();
        part.push_back(Job::new(scenario, Role::Fault, group));
    }
    early.append(&mut late);
    (Queue { jobs: early, expected: 0 }, controls)
}

impl<'a> Undecided<'a> {
    fn new(scenario: &'a Scenario, queue: &Queue<'a>) -> Undecided<'a> {
        let is_own = |job: &Job<'_>| job.role == Role::Fault && job.scenario.name == scenario.name;
        Undecided {
            scenario,
            jobs: queue.jobs.iter().copied().filter(is_own).collect(),
            runs: Vec::new(),
        }
    }

    /// How long each last control run must be. `None` until all runs have ended.
    fn needs(&self) -> Option<BTreeMap<ControlKey, Length>> {
        if self.runs.len() < self.jobs.len() {
            return None;
        }
        let mut needs: BTreeMap<ControlKey, Length> = BTreeMap::new();
        for (job, run) in &self.runs {
            for (steps, length) in run.iter().flat_map(|run| run.lengths(job.scenario.controls())) {
                needs.entry((job.group.id, steps)).or_default().extend_to(length);
            }
        }
        Some(needs)
    }
}

impl<'a> Schedule<'a> {
    /// In real time, a last control run lasts until the runs of its group have ended. So it may start before them only
    /// if workers remain.
    fn start_controls_beside_runs(&mut self, queue: &mut Queue<'a>) {
        let remaining_workers = pool::workers(self.plan).saturating_sub(self.controls.len());
        let position = queue.jobs.len().saturating_sub(remaining_workers);
        for control in self.controls.values_mut().filter(|control| control.job.is_needed()) {
            control.state = ControlState::Running;
            queue.jobs.insert(position, control.job);
        }
    }

    /// The number of last control runs that are likely to start later.
    fn expected_controls(&self) -> usize {
        let is_expected = |control: &&LastControl<'_>| {
            matches!(control.state, ControlState::NotStarted) && control.job.is_needed()
        };
        self.controls.values().filter(is_expected).count()
    }

    fn add_result(&mut self, job: Job<'a>, result: Result<FinishedRun>) {
        if job.role == Role::Fault {
            let mut undecided = self.undecided.iter_mut();
            if let Some(own) = undecided.find(|own| own.scenario.name == job.scenario.name) {
                own.runs.push((job, result));
            }
            return;
        }
        if let Ok(run) = &result {
            self.used.extend(run.requests().kinds().map(|(_, kind)| kind));
            let repeats_calm =
                job.group.id == GroupId::Shared && self.calm.is_repeatable && run.is_repeatable;
            self.is_random |= repeats_calm && run.differs_from(&self.calm.trace, &self.calm.orders);
        }
        if let Role::LastControl(steps) = job.role {
            let state = ControlState::Ended(result.ok().map(|run| run.trace));
            self.controls.insert((job.group.id, steps), LastControl { job, state });
        }
    }

    /// Returns the verdicts that are known now, and queues the control runs that the others lack.
    fn take_verdicts(&mut self, queue: &mut Queue<'a>) -> Vec<Verdict> {
        let mut verdicts = Vec::new();
        for scenario in std::mem::take(&mut self.undecided) {
            match scenario.needs() {
                Some(needs)
                    if needs.iter().all(|(key, length)| self.controls[key].covers(*length)) =>
                {
                    verdicts.push(self.verdict(scenario, &needs));
                }
                _ => self.undecided.push(scenario),
            }
        }
        for (key @ (_, steps), needed) in
            self.undecided.iter().filter_map(Undecided::needs).flatten()
        {
            let Some(control) = self.controls.get_mut(&key) else { continue };
            if !control.covers(needed) && !matches!(control.state, ControlState::Running) {
                control.job.length = Some(control.job.group.length_with_reserve(steps));
                control.state = ControlState::Running;
                queue.jobs.push_front(control.job);
            }
        }
        verdicts
    }

    /// A group's last control runs, cut to what one scenario needs. So its verdict does not depend on the other scenarios.
    fn last_controls(&self, group: GroupId, needs: &BTreeMap<ControlKey, Length>) -> Vec<Trace> {
        let own = needs.range((group, 0)..=(group, CALM_STEPS));
        let traces = own.filter_map(|(key, length)| {
            let ControlState::Ended(Some(trace)) = &self.controls[key].state else { return None };
            Some(trace.until(length.end_in(trace).max(self.plan.timing.earliest_end())))
        });
        traces.collect()
    }

    fn verdict(&self, undecided: Undecided<'_>, needs: &BTreeMap<ControlKey, Length>) -> Verdict {
        let Undecided { scenario, jobs, mut runs } = undecided;
        let habits = self.plan.habits;
        let patience = self.plan.timing.patience(self.plan.options);
        runs.sort_by_key(|(job, _)| {
            jobs.iter().position(|other| std::ptr::eq(other.scenario, job.scenario))
        });
        let mut verdicts = Vec::new();
        for (job, run) in runs {
            let last = self.last_controls(job.group.id, needs);
            let first = job.group.first_control.get().into_iter().flatten();
            let controls = Vec::from_iter(first.chain(&last));
            let verdict =
                run.and_then(|run| run.verdict(job.scenario, habits, &controls, patience));
            let verdict = verdict.unwrap_or_else(|error| Verdict::broken(job.scenario, &error));
            verdicts.push(verdict.compared_with(&self.calm.verdict, scenario));
        }
        if let Some(obstacle) = scenario.obstacle(habits) {
            verdicts.push(Verdict::without_run(scenario, Outcome::NotTried, &obstacle));
        }
        Verdict { is_random: self.is_random, ..Verdict::merged(verdicts, scenario, &self.used) }
    }
}

impl LastControl<'_> {
    fn covers(&self, needed: Length) -> bool {
        matches!(self.state, ControlState::Ended(_))
            && self.job.length.is_none_or(|length| length.covers(needed))
    }
}

//! Runs many copies of the bot side by side, each with its own exchange.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use protocol::MILLISECOND_NS;

use super::finished::FinishedRun;
use super::job::{Job, Plan, Role};
use super::progress::Progress;
use super::trial::{SIMULATED_START, Trial};
use crate::clock::{self, Millis};
use crate::simulation::Simulation;

/// A bot mostly waits, so many can share a core.
const JOBS_PER_CORE: usize = 13;
/// On simulated time it hardly waits.
const SIMULATED_JOBS_PER_CORE: usize = 2;
const JOBS_DEFAULT_MAX: usize = 40;
/// A usual run lasts this many times as long as `calm`.
const RUN_TO_CALM: u32 = 2;
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A bot that has not connected after this time no longer holds up the start of the next. It has more time on a
/// busy machine, where more starts would only slow it down further.
const START_TIME: Duration = Duration::from_secs(5);
const BUSY_START_TIME: Duration = Duration::from_secs(30);

fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// The number of jobs that run at once.
pub(super) fn workers(plan: Plan<'_>) -> usize {
    let options = plan.options;
    let per_core = if plan.timing.is_simulated() { SIMULATED_JOBS_PER_CORE } else { JOBS_PER_CORE };
    let shares_ports = options.port.is_some() || options.isolation.reason_for_one_job().is_some();
    let wanted = shares_ports.then_some(1).or(options.jobs).map(usize::from);
    wanted.unwrap_or((cores() * per_core).min(JOBS_DEFAULT_MAX))
}

/// The real time that these jobs take, in whole seconds, if `calm` has taken `calm_time`.
pub(super) fn estimate(plan: Plan<'_>, jobs: &[Job<'_>], calm_time: Duration) -> Millis {
    let at_once =
        if plan.timing.is_simulated() { workers(plan).min(cores()) } else { workers(plan) };
    // In a moving market all runs last equally long. Otherwise they watch the bot for longer than `calm` does.
    let factor = if plan.timing.is_standing() { RUN_TO_CALM } else { 1 };
    let rounds = jobs.len().div_ceil(at_once) as u32;
    (calm_time * factor * rounds).as_secs().max(1) * 1_000
}

/// Starts the jobs in their order. A job has no result if the run was stopped before its end.
pub(super) fn run(
    plan: Plan<'_>,
    jobs: &[Job<'_>],
    progress: &mut Progress,
) -> Vec<Option<Result<FinishedRun>>> {
    let (next, starts) =
        (&AtomicUsize::new(0), &Starts { limit: cores(), began: Mutex::default() });
    let is_stopped = || plan.stop.load(Ordering::Acquire);
    let take = || {
        Some(next.fetch_add(1, Ordering::Relaxed)).filter(|it| *it < jobs.len() && !is_stopped())
    };
    let (sender, messages) = mpsc::channel();
    let mut results = Vec::from_iter(jobs.iter().map(|_| None));
    progress.add(jobs.len());
    thread::scope(|scope| {
        for sender in vec![sender; workers(plan)] {
            scope.spawn(move || {
                while let Some(index) = take() {
                    let _ = sender.send((index, None));
                    let _ = sender.send((index, Some(run_one(plan, jobs[index], starts))));
                }
            });
        }
        loop {
            match messages.recv_timeout(POLL_INTERVAL) {
                Ok((index, None)) => progress.start(&jobs[index].name()),
                Ok((index, result)) => {
                    progress.finish(&jobs[index].name());
                    results[index] = result.filter(|_| !is_stopped());
                }
                Err(mpsc::RecvTimeoutError::Timeout) => progress.show(),
                Err(mpsc::RecvTimeoutError::Disconnected) => break,
            }
        }
    });
    results
}

fn run_one(plan: Plan<'_>, job: Job<'_>, starts: &Starts) -> Result<FinishedRun> {
    // On simulated time, a run that waited for another while it runs would last for a random time.
    while plan.timing.is_simulated() && job.awaits_others() && !plan.stop.load(Ordering::Acquire) {
        thread::sleep(POLL_INTERVAL / 10);
    }
    ensure_needed(job)?;
    let result = run_trial(plan.for_job(job), job, starts);
    let run = result.as_ref().ok();
    match job.role {
        Role::Calm | Role::FirstControl => {
            _ = job.group.first_control.set(run.map(|it| it.trace.clone()))
        }
        Role::Fault => job
            .group
            .finish_run(&run.map(|it| it.lengths(job.scenario.controls())).unwrap_or_default()),
        // It may have been cut short, and would then look like a bot that does nothing.
        Role::LastControl(_) => ensure_needed(job)?,
    }
    result
}

fn run_trial(plan: Plan<'_>, job: Job<'_>, starts: &Starts) -> Result<FinishedRun> {
    if plan.timing.is_simulated() {
        let simulation = Simulation::new(plan.folder, SIMULATED_START * MILLISECOND_NS, plan.stop)?;
        return clock::run_with(Some(simulation), || Trial::start(plan, job)?.run(|| ()));
    }
    let turn = starts.wait_for_turn(plan.stop)?;
    Trial::start(plan, job)?.run(|| starts.end_turn(turn))
}

fn ensure_needed(job: Job<'_>) -> Result<()> {
    ensure!(job.is_needed(), "no run needs this control run");
    Ok(())
}

/// Lets only a few bots start at once. A start takes much CPU time, which the running bots would lack.
struct Starts {
    limit: usize,
    began: Mutex<Vec<Instant>>,
}

impl Starts {
    fn wait_for_turn(&self, stop: &AtomicBool) -> Result<Instant> {
        loop {
            ensure!(!stop.load(Ordering::Acquire), "stopped");
            let mut began = self.began.lock().unwrap_or_else(PoisonError::into_inner);
            began.retain(|it| {
                it.elapsed() < START_TIME
                    || it.elapsed() < BUSY_START_TIME && (platform::load_average() > cores())
            });
            if began.len() < self.limit {
                let turn = Instant::now();
                began.push(turn);
                return Ok(turn);
            }
            drop(began);
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn end_turn(&self, turn: Instant) {
        self.began.lock().unwrap_or_else(PoisonError::into_inner).retain(|it| *it != turn);
    }
}

//! Runs many copies of the bot side by side, each with its own exchange.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use protocol::MILLISECOND_NS;

use super::estimate::Estimate;
use super::finished::FinishedRun;
use super::job::{Job, Plan, Role};
use super::progress::{Progress, RunProgress};
use super::trial::{SIMULATED_START, Trial};
use crate::clock;
use crate::simulation::Simulation;
use crate::text::duration;

/// A bot mostly waits, so many can share a core.
const JOBS_PER_CORE: usize = 13;
/// On simulated time it hardly waits.
const SIMULATED_JOBS_PER_CORE: usize = 2;
const JOBS_DEFAULT_MAX: usize = 40;
/// In real time, a usual run lasts for the patience and this much more.
const REAL_TIME_BESIDE_PATIENCE: Duration = Duration::from_secs(20);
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

pub(super) struct Queue<'a> {
    pub(super) jobs: VecDeque<Job<'a>>,
    /// The number of jobs that are likely to be added.
    pub(super) expected: usize,
}

impl<'a> Queue<'a> {
    fn take_next(&mut self, plan: Plan<'_>) -> Option<Job<'a>> {
        // On simulated time, a run that waited for another while it runs would last for a random time.
        let can_start = |job: &Job<'_>| !plan.timing.is_simulated() || !job.awaits_first_control();
        self.jobs.remove(self.jobs.iter().position(can_start)?)
    }
}

/// Gets the result of a job, and may add jobs.
type OnResult<'a, 'b> = dyn FnMut(Job<'a>, Result<FinishedRun>, &mut Queue<'a>) -> Result<()> + 'b;

/// Starts the jobs in their order. A job has no result if the run was stopped before its end.
pub(super) fn run<'a>(
    plan: Plan<'_>,
    mut queue: Queue<'a>,
    progress: &mut Progress,
    on_result: &mut OnResult<'a, '_>,
) -> Result<()> {
    let starts = &Starts { limit: cores(), began: Mutex::default() };
    let is_stopped = || plan.stop.load(Ordering::Acquire);
    let has_faults = queue.jobs.iter().any(|job| job.role == Role::Fault);
    let workers = workers(plan);
    let real_run_time = plan.options.patience + REAL_TIME_BESIDE_PATIENCE;
    let mut estimate =
        Estimate::new(workers, (!plan.timing.is_simulated()).then_some(real_run_time));
    // A bot that has only bought so far is likely to use up the real time of the search for its sale.
    if queue.jobs.iter().any(|job| plan.for_job(*job).timing != plan.timing) {
        estimate.longest = plan.options.patience;
    }
    let began = Instant::now();
    let (sender, results) = mpsc::channel();
    let mut running = Vec::new();
    thread::scope(|scope| {
        loop {
            while running.len() < workers
                && !is_stopped()
                && let Some(job) = queue.take_next(plan)
            {
                let run = Arc::new(RunProgress::new(job.name()));
                let sender = sender.clone();
                running.push(Arc::clone(&run));
                scope
                    .spawn(move || drop(sender.send((job, run_one(plan, job, starts, &run), run))));
            }
            if running.is_empty() {
                return Ok(());
            }
            let waiting = queue.jobs.len() + queue.expected;
            let times = Vec::from_iter(running.iter().map(|run| run.began.elapsed()));
            if has_faults && let Some(total) = estimate.poll(began.elapsed(), &times, waiting) {
                let runs = estimate.ended_runs() + running.len() + waiting;
                let total = duration(total.as_secs().max(1) * 1_000);
                progress.notice(&format!("the other scenarios take about {total}, in {runs} runs"));
            }
            progress.show(&running, waiting);
            let Ok((job, result, run)) = results.recv_timeout(POLL_INTERVAL) else { continue };
            running.retain(|other| !Arc::ptr_eq(other, &run));
            estimate.add_run(run.began.elapsed());
            progress.finish(&run);
            if !is_stopped() {
                on_result(job, result, &mut queue)
                    .inspect_err(|_| plan.stop.store(true, Ordering::Release))?;
            }
        }
    })
}

fn run_one(
    plan: Plan<'_>,
    job: Job<'_>,
    starts: &Starts,
    progress: &RunProgress,
) -> Result<FinishedRun> {
    ensure_needed(job)?;
    let result = run_trial(plan.for_job(job), job, starts, progress);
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

fn run_trial(
    plan: Plan<'_>,
    job: Job<'_>,
    starts: &Starts,
    progress: &RunProgress,
) -> Result<FinishedRun> {
    if plan.timing.is_simulated() {
        let simulation = Simulation::new(plan.folder, SIMULATED_START * MILLISECOND_NS, plan.stop)?;
        return clock::run_with(Some(simulation), || Trial::start(plan, job, progress)?.run(|| ()));
    }
    let turn = starts.wait_for_turn(plan.stop)?;
    Trial::start(plan, job, progress)?.run(|| starts.end_turn(turn))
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

//! Runs the scenarios: `calm` first, and then the others side by side.

mod belief;
mod exchange;
mod futures;
mod market;
mod observer;
mod progress;
mod setup;
mod socket;
mod steps;
mod trial;
mod venue;

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::judge::{Habits, Outcome};
use crate::options::Certify;
use crate::scenario::{Scenario, rule_name};
use crate::verdict::Verdict;
use exchange::Exchange;
use progress::Progress;
use trial::{Plan, Trial};

/// A bot mostly waits, so many can share a core.
const JOBS_PER_CORE: usize = 7;
const JOBS_DEFAULT_MAX: usize = 26;
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A bot that has not connected after this time no longer holds up the start of the next.
const START_TIME: Duration = Duration::from_secs(5);

/// Runs all scenarios, and calls `finished` with each verdict. After `stop` the running ones get none.
///
/// Fails if a scenario's rules are wrong, or if the bot cannot be run even in `calm`.
pub(crate) fn run_all(
    options: &Certify,
    scenarios: &[Scenario],
    folder: &Path,
    stop: &AtomicBool,
    finished: &mut dyn FnMut(Verdict) -> Result<()>,
) -> Result<()> {
    check_user_rules(options, scenarios, folder, stop)?;
    let seeds = options.seed..options.seed + options.runs;
    let all: Vec<Job<'_>> =
        seeds.flat_map(|seed| scenarios.iter().map(move |it| (it, seed))).collect();
    let (calm, others) = all.split_at(1);
    let mut progress = Progress::new(all.len());
    let mut baseline = (Verdict::default(), Habits::default());
    let plan = Plan { options, folder, habits: &Habits::default(), stop };
    side_by_side(plan, calm, &mut progress, &mut |_, result| {
        baseline = result?;
        finished(baseline.0.clone())
    })?;
    let (calm, habits) = &baseline;
    side_by_side(Plan { habits, ..plan }, others, &mut progress, &mut |(scenario, seed), result| {
        let verdict = result.map_or_else(|error| Verdict::broken(scenario, &error), |it| it.0);
        finished(Verdict { seed, ..verdict.compared_with(calm) })
    })
}

/// Shows the rules of users' files to an exchange, so that a mistake in them appears at once.
fn check_user_rules(
    options: &Certify,
    scenarios: &[Scenario],
    folder: &Path,
    stop: &AtomicBool,
) -> Result<()> {
    let files: Vec<_> =
        scenarios.iter().filter_map(|it| Some((it.file.as_ref()?, &it.rules))).collect();
    if files.is_empty() {
        return Ok(());
    }
    let exchange = Exchange::start(options, &folder.join("rules"), options.seed, stop)?;
    let instruments = venue::instruments(&exchange, options)?;
    venue::bot_accounts(&exchange, &instruments, false)?;
    exchange.open_lane(None, &instruments[0].symbol)?;
    for (file, rules) in files {
        for rule in rules {
            exchange
                .add_rule(rule, instruments[0].name())
                .with_context(|| format!("scenario {file}"))?;
            exchange.remove_rule(rule_name(rule))?;
        }
    }
    Ok(())
}

/// A scenario and its seed.
type Job<'a> = (&'a Scenario, u64);
type Finished<'a> = &'a mut dyn FnMut(Job<'_>, Result<(Verdict, Habits)>) -> Result<()>;

fn side_by_side(
    plan: Plan<'_>,
    jobs: &[Job<'_>],
    progress: &mut Progress,
    finished: Finished<'_>,
) -> Result<()> {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let wanted = plan.options.port.map(|_| 1).or(plan.options.jobs).map(usize::from);
    let workers = wanted.unwrap_or((cores * JOBS_PER_CORE).min(JOBS_DEFAULT_MAX));
    let (next, starts) = (&AtomicUsize::new(0), &Starts { limit: cores, began: Mutex::default() });
    let is_stopped = || plan.stop.load(Ordering::Acquire);
    let (sender, messages) = mpsc::channel();
    thread::scope(|scope| {
        for sender in vec![sender; workers] {
            scope.spawn(move || {
                while let Some(&job) =
                    jobs.get(next.fetch_add(1, Ordering::Relaxed)).filter(|_| !is_stopped())
                {
                    let _ = sender.send((job, None));
                    let _ = sender.send((job, Some(run_one(plan, job, starts))));
                }
            });
        }
        loop {
            match messages.recv_timeout(POLL_INTERVAL) {
                Ok((job, None)) => progress.start(&job.0.name),
                Ok((_, Some(_))) if is_stopped() => {}
                Ok((job, Some(result))) => {
                    progress.finish(&job.0.name);
                    finished(job, result)
                        .inspect_err(|_| plan.stop.store(true, Ordering::Release))?;
                }
                Err(mpsc::RecvTimeoutError::Timeout) => progress.show(),
                Err(mpsc::RecvTimeoutError::Disconnected) => return Ok(()),
            }
        }
    })
}

fn run_one(
    plan: Plan<'_>,
    (scenario, seed): Job<'_>,
    starts: &Starts,
) -> Result<(Verdict, Habits)> {
    if let Some(reason) = scenario.obstacle(plan.habits) {
        return Ok((Verdict::without_run(scenario, Outcome::NotTried, &reason), Habits::default()));
    }
    let turn = starts.wait_for_turn(plan.stop)?;
    Trial::start(plan, scenario, seed)?.run(|| starts.end_turn(turn))
}

/// Lets only a few bots start at once. A start takes much CPU time, which the running bots would lack.
struct Starts {
    limit: usize,
    began: Mutex<Vec<Instant>>,
}

impl Starts {
    fn wait_for_turn(&self, stop: &AtomicBool) -> Result<Instant> {
        loop {
            anyhow::ensure!(!stop.load(Ordering::Acquire), "stopped");
            let mut began = self.began.lock().unwrap_or_else(PoisonError::into_inner);
            began.retain(|it| it.elapsed() < START_TIME);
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

//! One run of one scenario, from the start of its exchange to the end of its bot.

mod ending;
mod final_moves;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use bot_runner::blocked;
use bot_runner::clock_control::Uncontrolled;
use bot_runner::folder_view::FolderView;
use bot_runner::problems::{self, Problem};
use bot_runner::process::BotProcess;
use bot_runner::read_only::ReadOnlyErrors;
use bot_runner::run_container::RunContainer;
use cli_support::text::one_line;
use tempfile::TempDir;

use super::belief;
use super::finished::{FinalMoves, FinishedRun};
use super::job::{Job, Plan, Role};
use super::pace::Pace;
use super::progress::RunProgress;
use super::setup::Setup;
use super::signals::{has_order, orders};
use super::skipping::Skipping;
use super::steps::Steps;
use super::timing::Timing;
use crate::bot::{self, Output};
use crate::clock;
use crate::judge::{Belief, Check};
use crate::options::ClockChoice;
use crate::scenario::Action;
use crate::simulation::{Simulation, Stops};
use crate::text::{Millis, duration, now};

/// When a simulated exchange starts: 2025-01-06 11:59:00 UTC. The bot starts 7.3 s later.
pub(super) const SIMULATED_START: Millis = 1_736_164_740_000;
const SIMULATED_BOT_START: Millis = SIMULATED_START + 7_300;
const POLL_INTERVAL: Millis = 100;
/// The interval while no step has to react to the bot at once.
const IDLE_POLL_INTERVAL: Millis = 250;
const RESTART_PAUSE: Millis = 1_000;
/// The time that a bot has to exit after SIGTERM.
const END_TIMEOUT: Duration = Duration::from_secs(3);
/// Runnable threads per core.
const OVERLOAD: usize = 8;
const NEVER_WAITED: &str =
    "The clock followed real time while the bot did not wait, so another run may differ.";
const SHARING_ADVICE: &str = "if its copies share a file or a port, use BOT_DIR or --jobs 1";

pub(super) struct Trial<'a> {
    // The bot ends before its exchange does.
    bot: Option<BotProcess>,
    obstacles: Obstacles<'a>,
    view: Option<FolderView>,
    container: Option<RunContainer>,
    setup: Setup,
    plan: Plan<'a>,
    job: Job<'a>,
    folder: TempDir,
    steps: Steps<'a>,
    skipping: Skipping,
    output: Output,
    progress: &'a RunProgress,
    started: Millis,
    patience: Millis,
    /// When a bot that has ended is started again.
    restart: Option<Millis>,
    next_judgment: Millis,
    /// Since when no check has been waiting for the bot.
    decided: Option<Millis>,
    /// Set from the bot's first request on.
    connected: Option<Pace>,
    is_known_as_slow: bool,
    next_failure_check: Millis,
    has_ended_early: bool,
    warnings: BTreeSet<String>,
}

/// Adds what the bot could not reach or write to the problems on drop, because a run has many ways to end.
struct Obstacles<'a> {
    bot_folder: PathBuf,
    read_only: ReadOnlyErrors,
    problems: &'a Mutex<Vec<Problem>>,
}

impl Drop for Obstacles<'_> {
    fn drop(&mut self) {
        let mut of_run = blocked::of_ended_bot(&self.bot_folder);
        of_run.extend(self.read_only.problem());
        blocked::add_new(&mut self.problems.lock().unwrap_or_else(PoisonError::into_inner), of_run);
    }
}

impl<'a> Trial<'a> {
    /// Starts the exchange and the bot.
    pub(super) fn start(
        plan: Plan<'a>,
        job: Job<'a>,
        progress: &'a RunProgress,
    ) -> Result<Trial<'a>> {
        let Plan { options, seed, .. } = plan;
        let folder = TempDir::with_prefix_in(format!("{}-{seed}-", job.name()), plan.folder)?;
        let mut setup = Setup::start(plan, job.scenario, folder.path())?;
        let patience = plan.timing.patience(options);
        let mut steps = Steps::new(job.scenario, plan.habits, plan.timing.step_timeout(options));
        steps.add_initial_rules(0, &mut setup)?;
        let container = options.isolation.open_container(&setup.environment)?;
        for process in container.iter().flat_map(RunContainer::processes) {
            clock::with_simulation(|simulation| simulation.control.tree.add_root(process));
        }
        let name = folder.path().file_name().unwrap_or_default().to_string_lossy();
        let view = plan.files.open_view(&name, plan.folder)?;
        let bot_folder = setup.environment.bot_folder().context("no BOT_DIR")?.to_owned();
        let read_only = ReadOnlyErrors::in_view(view.as_ref());
        let mut trial = Trial {
            bot: None,
            obstacles: Obstacles { bot_folder, read_only, problems: plan.problems },
            view,
            container,
            setup,
            plan,
            job,
            folder,
            steps,
            skipping: Skipping::default(),
            output: Output::default(),
            progress,
            started: now(),
            patience,
            restart: None,
            next_judgment: 0,
            decided: None,
            connected: None,
            is_known_as_slow: false,
            next_failure_check: 0,
            has_ended_early: false,
            warnings: BTreeSet::new(),
        };
        if let Some(script) = &options.before {
            trial.shell(script).context("--before failed")?;
        }
        if plan.timing.is_simulated() {
            let start = SIMULATED_BOT_START + plan.timing.history();
            clock::sleep_with(start.saturating_sub(now()), Stops::None)?;
            let start_time = options.patience;
            clock::with_simulation(|simulation| simulation.computing_max = start_time);
        }
        trial.started = now();
        trial.start_bot()?;
        Ok(trial)
    }

    fn start_bot(&mut self) -> Result<()> {
        let options = self.plan.options;
        let command = options.isolation.command(
            &options.command,
            &self.setup.environment,
            self.view.as_ref(),
        )?;
        let command = &RunContainer::command(self.container.as_ref(), command);
        let read_only = &self.obstacles.read_only;
        self.bot = Some(bot::start(command, &self.setup.environment, &self.output, read_only)?);
        Ok(())
    }

    /// Runs a shell command in the bot's environment, and returns its output.
    fn shell(&mut self, script: &str) -> Result<String> {
        let (words, output) = (["sh", "-c", script].map(OsString::from), Output::default());
        let isolation = &self.plan.options.isolation;
        let words = isolation.helper_command(
            &words,
            &self.setup.environment,
            self.view.as_ref(),
            self.bot.is_some(),
        )?;
        let words = RunContainer::command(self.container.as_ref(), words);
        let read_only = &self.obstacles.read_only;
        let mut process = bot::start(&words, &self.setup.environment, &output, read_only)?;
        process.close_input();
        let end = now() + self.patience;
        let status = loop {
            clock::sleep(POLL_INTERVAL)?;
            if let Some(status) = process.exit_status()? {
                break status;
            }
            ensure!(now() < end, "it did not end in {}", duration(self.patience));
            self.observe()?;
        };
        drop(process);
        ensure!(status.success(), "it ended with {status}{}", last_words(&output));
        Ok(output.lines().into_iter().map(|it| it.1).collect())
    }

    fn observe(&mut self) -> Result<()> {
        ensure!(!self.plan.stop.load(Ordering::Acquire), "stopped");
        self.setup.observer.update(&self.setup.exchange)
    }

    /// Runs until there is nothing left to wait for. `connected` is called once the bot has sent something.
    pub(super) fn run(mut self, connected: impl FnOnce()) -> Result<FinishedRun> {
        let (output, stop) = (self.output.clone(), self.plan.stop);
        let is_judged = matches!(self.job.role, Role::Calm | Role::Fault);
        let followed = self.follow(connected);
        if self.job.role == Role::Calm {
            self.replace_problems_of_requests();
            if stop.load(Ordering::Acquire)
                && let Some(file) = saved(&output, 1)
            {
                self.progress.notice(format!("the bot's output is in {}", file.display()));
            }
        }
        followed.and_then(|()| self.finish()).map_err(|error| {
            let is_of_bot = !stop.load(Ordering::Acquire) && !error.is::<Uncontrolled>();
            match (is_judged && is_of_bot).then(|| saved(&output, 2)).flatten() {
                Some(file) => anyhow!("{error:#}; the bot's output is in {}", file.display()),
                None => error,
            }
        })
    }

    fn replace_problems_of_requests(&self) {
        let of_requests = problems::of_exchange(&self.setup.exchange.admin);
        let mut all = self.plan.problems.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|problem| problem.blocked_host().is_some() || problem.is_read_only_error());
        all.extend(of_requests);
    }

    fn follow(&mut self, connected: impl FnOnce()) -> Result<()> {
        let mut connected = Some(connected);
        loop {
            let has_ended = self.watch_process()?;
            self.observe()?;
            if self.setup.observer.record.is_empty() {
                self.ensure_may_connect(has_ended)?;
            } else {
                connected.take().into_iter().for_each(|it| it());
                self.connected.get_or_insert_with(Pace::start);
                clock::with_simulation(Simulation::bot_has_started);
                self.steps.advance(&mut self.setup)?;
            }
            self.kill_or_start_bot();
            if has_ended || self.setup.observer.gap.is_some() || self.has_ended()? {
                return Ok(());
            }
            self.report_progress();
            self.setup.keep_market_alive()?;
            self.let_time_pass()?;
        }
    }

    fn kill_or_start_bot(&mut self) {
        let is_killed = self.restart == Some(Millis::MAX);
        // The remaining steps may have been abandoned.
        let action =
            self.setup.process_action.take().or(self.steps.are_over().then_some(Action::Start));
        let (restart, text) = match action {
            Some(Action::Restart) => {
                (now() + RESTART_PAUSE, "the bot is killed, and is started again")
            }
            Some(Action::Kill) => (Millis::MAX, "the bot is killed"),
            Some(Action::Start) if is_killed => (now(), "the bot is started again"),
            _ => return,
        };
        self.bot = None;
        self.restart = Some(restart);
        self.setup.note(now(), text.to_owned());
    }

    fn report_progress(&mut self) {
        self.progress.set_market_time(now() - self.started);
        // The other runs share the machine, so their speed says little about the bot.
        if self.job.role == Role::Calm
            && !self.is_known_as_slow
            && let Some(pace) = self.connected
            && let Some(notice) = pace.slowness(self.setup.observer.record.len())
        {
            self.is_known_as_slow = true;
            self.progress.notice(notice);
        }
    }

    fn let_time_pass(&mut self) -> Result<()> {
        let is_fault_run = self.job.role == Role::Fault && self.steps.began.is_some();
        let is_in_fault =
            is_fault_run && !self.steps.are_over() && !self.steps.has_waited(self.patience);
        if !self.plan.timing.is_standing() && self.connected.is_some() && !is_in_fault {
            // A bot that still has to react needs all its turns.
            let is_reacting = is_fault_run && self.is_watched() || !self.setup.has_had_turn();
            let until = match self.plan.timing {
                Timing::Moving(replay) if !is_reacting && now() >= replay.fast_forward_from => {
                    replay.fast_forward_until
                }
                _ => 0,
            };
            let record = &self.setup.observer.record;
            if let Some((span, stops)) = self.skipping.next(record, self.steps.last, until) {
                if stops == Stops::Held {
                    self.setup.facts.fast_forwards.push(now()..now() + span);
                }
                return clock::sleep_with(span, stops);
            }
        }
        clock::sleep(if self.steps.is_urgent() { POLL_INTERVAL } else { IDLE_POLL_INTERVAL })
    }

    /// Notes an exit, and starts the bot again if that is wanted. Returns true if it has ended for good.
    fn watch_process(&mut self) -> Result<bool> {
        if let Some(status) = self.bot.as_mut().map(BotProcess::exit_status).transpose()?.flatten()
        {
            self.bot = None;
            self.setup.facts.exits.push((now(), format!("{status}{}", last_words(&self.output))));
            self.restart = self.plan.options.restarts.then(|| now() + RESTART_PAUSE);
        }
        if self.restart.take_if(|it| now() >= *it).is_some() {
            self.start_bot()?;
        }
        Ok(self.bot.is_none() && self.restart.is_none())
    }

    fn ensure_may_connect(&self, has_ended: bool) -> Result<()> {
        let is_overloaded = platform::load_average()
            > OVERLOAD * thread::available_parallelism().map_or(1, usize::from);
        let advice = if is_overloaded && !has_ended && !self.plan.timing.is_simulated() {
            "this machine is overloaded: use fewer --jobs, or stop other work"
        } else if self.job.role != Role::Calm {
            SHARING_ADVICE
        } else {
            self.plan.options.isolation.advice_without_requests()
        };
        // A bot that has started alone in `calm` may need longer beside its copies.
        let limit = if self.job.role == Role::Calm { self.patience } else { 3 * self.patience };
        let is_first_try =
            self.job.role == Role::Calm && self.plan.options.clock == ClockChoice::Auto;
        if is_first_try
            && self.plan.timing.is_simulated()
            && (has_ended || now() >= self.started + limit)
        {
            bail!(Uncontrolled("the bot sent no request on simulated time".to_owned()));
        }
        match self.setup.facts.exits.last().filter(|_| has_ended) {
            Some((_, status)) => {
                bail!("the bot ended before it sent a request ({status}); {advice}")
            }
            None if now() >= self.started + limit => {
                bail!(
                    "the bot sent no request in {}{}; {advice}; a slow start needs more --patience",
                    duration(limit),
                    last_words(&self.output)
                )
            }
            None => Ok(()),
        }
    }

    /// Asks the bot until it is right or its time is up, because it may not have heard of the newest fill yet.
    fn ask(&mut self) -> Result<()> {
        let is_checked = self.job.scenario.all_checks().contains(&Check::Belief);
        let Some(script) = self.plan.options.ask.as_ref().filter(|_| is_checked) else {
            return Ok(());
        };
        let end = now() + self.patience;
        while now() < end
            && !matches!(self.setup.facts.belief, Belief::Right(_) | Belief::WithoutPositions)
            && !self.watch_process()?
        {
            let printed = self.shell(script);
            self.observe()?;
            let balances = self.setup.observer.balances(&self.setup.exchange)?;
            self.setup.facts.belief = match printed {
                Ok(printed) => belief::compare(
                    &printed,
                    &self.setup.observer.orders,
                    &balances,
                    &self.job.scenario.checks,
                ),
                Err(error) => Belief::Unreadable(format!("--ask failed: {error:#}")),
            };
            self.setup.keep_market_alive()?;
            clock::sleep(3 * POLL_INTERVAL)?;
        }
        Ok(())
    }

    /// The end of the fault. `calm` is judged as if its market steps were one.
    fn over(&self) -> Millis {
        match self.steps.calm.begun.last() {
            _ if !self.steps.are_over() => self.setup.observer.now,
            Some(last) if self.job.role == Role::Calm => *last,
            _ => self.steps.last,
        }
    }

    fn finish(mut self) -> Result<FinishedRun> {
        let Setup { observer, facts, .. } = &self.setup;
        if let Some((_, status)) =
            facts.exits.first().filter(|_| self.steps.began.is_none() && !facts.restarts)
        {
            bail!("the bot ended before the fault began ({status}); {SHARING_ADVICE}");
        }
        self.ensure_right_api()?;
        let (symbol, mut orders) = (&self.setup.market.instrument.symbol, observer.orders.values());
        if let Some(other) = orders
            .clone()
            .next()
            .filter(|_| orders.all(|it| it.symbol != *symbol))
            .map(|it| &it.symbol)
        {
            bail!(
                "the bot trades {other}, but the scenarios happen in {symbol}: add --symbol {other}"
            );
        }
        let trace = self.setup.trace();
        let over = self.over();
        let record = observer.record.clone();
        let orders = observer.orders.clone();
        let conditional_orders = observer.conditional_orders.clone();
        let facts = facts.clone();
        let mut final_moves = None;
        let checks = self.take_final_steps()?;
        if !checks.is_empty() {
            final_moves = Some(FinalMoves {
                checks,
                trace: self.setup.trace(),
                record: self.setup.observer.record,
                orders: self.setup.observer.orders,
                conditional_orders: self.setup.observer.conditional_orders,
                exits: self.setup.facts.exits,
            });
        }
        let output = self.output.lines();
        if let Some(process) = self.bot.take() {
            bot::end(process, END_TIMEOUT, self.plan.stop);
        }
        clock::with_simulation(|simulation| self.warnings.extend(simulation.control.warnings()));
        let is_repeatable = clock::with_simulation(|simulation| !simulation.has_followed_real_time);
        if is_repeatable == Some(false) {
            self.warnings.insert(NEVER_WAITED.to_owned());
        }
        Ok(FinishedRun {
            record,
            orders,
            conditional_orders,
            final_moves,
            gap: self.setup.observer.gap,
            trace,
            facts,
            actions: self.setup.actions,
            output,
            started: self.started,
            began: self.steps.began,
            over,
            calm_steps: self.steps.calm.begun,
            abandoned: self.steps.abandoned,
            warnings: self.warnings,
            is_repeatable: is_repeatable.unwrap_or(false),
            frequent_wakeups: self.connected.and_then(|pace| pace.frequent_wakeups()),
            has_ended_early: self.has_ended_early,
            folder: self.folder,
        })
    }

    /// Fails if the bot sends all its orders to spot in a run for futures, or the reverse.
    fn ensure_right_api(&self) -> Result<()> {
        let is_futures = self.plan.options.futures;
        let record = &self.setup.observer.record;
        if has_order(record) && orders(record).all(|(_, order)| order.api.is_some() != is_futures) {
            match is_futures {
                true => bail!("the bot trades spot: leave out --futures"),
                false => bail!("the bot trades futures: add --futures"),
            }
        }
        Ok(())
    }
}

/// Writes the output to a file that stays, unless it has fewer lines. A message shows a single line by itself.
fn saved(output: &Output, lines_min: usize) -> Option<PathBuf> {
    let lines: Vec<String> =
        output.lines().into_iter().map(|it| one_line(&it.1, usize::MAX) + "\n").collect();
    if lines.len() < lines_min {
        return None;
    }
    let file = tempfile::Builder::new().prefix("outcry-bot-").suffix(".log").tempfile().ok()?;
    fs::write(&file, lines.concat()).ok()?;
    Some(file.keep().ok()?.1)
}

fn last_words(output: &Output) -> String {
    output
        .last_line()
        .map(|it| format!(", last output: {}", one_line(it.trim(), 160)))
        .unwrap_or_default()
}

//! One run of one scenario, from the start of its exchange to its verdict.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};

use super::belief;
use super::setup::Setup;
use super::steps::Steps;
use crate::bot::{BotProcess, Output};
use crate::catalog::CALM;
use crate::judge::{Belief, Case, Check, Finding, Habits, Outcome, judge, rejections};
use crate::options::Certify;
use crate::record::Kind;
use crate::scenario::Scenario;
use crate::text::{Millis, count, duration, now, one_line};
use crate::timeline;
use crate::verdict::Verdict;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const JUDGE_INTERVAL: Millis = 1_000;
/// The bot runs on for this long after all checks are decided, because a mistake or a crash may follow.
const SETTLE_TIME: Millis = 4_000;
const RESTART_PAUSE: Millis = 1_000;
/// The time that a bot has to exit after SIGTERM.
const END_TIMEOUT: Duration = Duration::from_secs(3);
const SHARING_ADVICE: &str = "if its copies share a file or a port, use BOT_DIR or --jobs 1";

/// What all runs have in common.
#[derive(Clone, Copy)]
pub(super) struct Plan<'a> {
    pub(super) options: &'a Certify,
    pub(super) folder: &'a Path,
    pub(super) habits: &'a Habits,
    pub(super) stop: &'a AtomicBool,
}

pub(super) struct Trial<'a> {
    // The bot ends before its exchange does.
    bot: Option<BotProcess>,
    setup: Setup,
    plan: Plan<'a>,
    scenario: &'a Scenario,
    seed: u64,
    folder: PathBuf,
    steps: Steps<'a>,
    output: Output,
    started: Millis,
    patience: Millis,
}

impl<'a> Trial<'a> {
    /// Starts the exchange and the bot.
    pub(super) fn start(plan: Plan<'a>, scenario: &'a Scenario, seed: u64) -> Result<Trial<'a>> {
        let Plan { options, stop, .. } = plan;
        let folder = plan.folder.join(format!("{}-{seed}", scenario.name));
        let setup = Setup::start(options, scenario, seed, &folder, stop)?;
        let patience = options.patience * 1_000;
        let steps = Steps::new(scenario, plan.habits, patience);
        let (output, started) = (Output::default(), now());
        let mut trial = Trial {
            bot: None,
            setup,
            plan,
            scenario,
            seed,
            folder,
            steps,
            output,
            started,
            patience,
        };
        if let Some(script) = &options.before {
            trial.shell(script).context("--before failed")?;
        }
        trial.started = now();
        trial.start_bot()?;
        Ok(trial)
    }

    fn start_bot(&mut self) -> Result<()> {
        let command = &self.plan.options.command;
        self.bot = Some(BotProcess::start(command, &self.setup.environment, Some(&self.output))?);
        Ok(())
    }

    /// Runs a shell command in the bot's environment, and returns its output.
    fn shell(&mut self, script: &str) -> Result<String> {
        let (words, output) = (["sh", "-c", script].map(OsString::from), Output::default());
        let mut process = BotProcess::start(&words, &self.setup.environment, Some(&output))?;
        let end = now() + self.patience;
        let status = loop {
            if let Some(status) = process.wait(POLL_INTERVAL, self.plan.stop)? {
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

    /// Runs until the verdict is known. `connected` is called once the bot has sent something.
    pub(super) fn run(mut self, connected: impl FnOnce()) -> Result<(Verdict, Habits)> {
        let (output, stop) = (self.output.clone(), self.plan.stop);
        let result = self.follow(connected).and_then(|()| self.finish());
        result.map_err(|error| {
            match (!stop.load(Ordering::Acquire)).then(|| saved(&output)).flatten() {
                Some(file) => anyhow!("{error:#}; the bot's output is in {}", file.display()),
                None => error,
            }
        })
    }

    fn follow(&mut self, connected: impl FnOnce()) -> Result<()> {
        let mut connected = Some(connected);
        let (mut next_judgment, mut decided) = (0, None);
        loop {
            let has_ended = self.watch_process()?;
            self.observe()?;
            if self.setup.observer.record.is_empty() {
                self.ensure_may_connect(has_ended)?;
            } else {
                connected.take().into_iter().for_each(|it| it());
                self.steps.advance(&mut self.setup)?;
            }
            let is_late = now() > self.steps.last + 2 * self.patience + SETTLE_TIME;
            if has_ended
                || self.setup.observer.gap.is_some()
                || self.steps.are_over() && (is_late || self.steps.began.is_none())
            {
                break;
            }
            if self.steps.are_over() && now() >= next_judgment {
                let began = now();
                let is_pending = self.findings().iter().any(|it| it.1.outcome == Outcome::Pending);
                decided = (!is_pending).then(|| decided.unwrap_or(began));
                if decided.is_some_and(|it| began >= it + SETTLE_TIME) {
                    self.ask()?;
                    self.watch_process()?;
                    break;
                }
                // A long record must not take all the CPU time.
                next_judgment = now() + JUDGE_INTERVAL.max(5 * now().saturating_sub(began));
            }
            self.setup.market.keep_alive()?;
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Notes an exit, and starts the bot again if that is wanted. Returns true if it has ended for good.
    fn watch_process(&mut self) -> Result<bool> {
        if let Some(status) = self.bot.as_mut().map(BotProcess::exit_status).transpose()?.flatten()
        {
            self.bot = None;
            self.setup.facts.exits.push((now(), format!("{status}{}", last_words(&self.output))));
        }
        let Some((ended, _)) = self.setup.facts.exits.last().filter(|_| self.bot.is_none()) else {
            return Ok(false);
        };
        if self.plan.options.restarts && now() >= ended + RESTART_PAUSE {
            self.start_bot()?;
        }
        Ok(!self.plan.options.restarts)
    }

    fn ensure_may_connect(&self, has_ended: bool) -> Result<()> {
        let advice = match self.scenario.name == CALM {
            true => {
                "it must connect to BASE_HTTP, BASE_WS or FIX_OE from its environment, or to the --port that you give"
            }
            false => SHARING_ADVICE,
        };
        // A bot that has started alone in `calm` may need longer beside its copies.
        let limit = if self.scenario.name == CALM { self.patience } else { 3 * self.patience };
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
        let is_checked = self.scenario.checks.contains(&Check::Belief);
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
                    &self.scenario.checks,
                ),
                Err(error) => Belief::Unreadable(format!("--ask failed: {error:#}")),
            };
            self.setup.market.keep_alive()?;
            thread::sleep(3 * POLL_INTERVAL);
        }
        Ok(())
    }

    fn findings(&self) -> Vec<(Check, Finding)> {
        let Some(began) = self.steps.began else { return Vec::new() };
        let Setup { observer, facts, .. } = &self.setup;
        let case = Case {
            record: &observer.record,
            orders: &observer.orders,
            conditional_orders: &observer.conditional_orders,
            habits: self.plan.habits,
            began,
            over: if self.steps.are_over() { self.steps.last } else { observer.now },
            now: observer.now,
            patience: self.patience,
            is_calm: self.scenario.name == CALM,
            facts,
        };
        let mut checks = self.scenario.checks.clone();
        checks.extend((!checks.contains(&Check::Exit)).then_some(Check::Exit));
        judge(case, &checks)
    }

    fn finish(mut self) -> Result<(Verdict, Habits)> {
        let Setup { observer, facts, .. } = &self.setup;
        if let Some((_, status)) =
            facts.exits.first().filter(|_| self.steps.began.is_none() && !facts.restarts)
        {
            bail!("the bot ended before the fault began ({status}); {SHARING_ADVICE}");
        }
        self.ensure_right_api()?;
        let gap = observer.gap;
        let mut verdict =
            Verdict::of(self.scenario, self.findings(), self.steps.abandoned.as_deref(), gap);
        let habits = Habits::of(&observer.record, &observer.orders, observer.now);
        let symbol = &self.setup.market.instrument.symbol;
        if let Some(other) = habits.symbols.first().filter(|_| !habits.symbols.contains(symbol)) {
            bail!(
                "the bot trades {other}, but the scenarios happen in {symbol}: add --symbol {other}"
            );
        }
        verdict.seed = self.seed;
        verdict.duration = now().saturating_sub(self.started);
        verdict.notes = self.notes();
        verdict.output = self
            .output
            .lines()
            .into_iter()
            .map(|(at, line)| (at.saturating_sub(self.started), line))
            .collect();
        let history = timeline::History {
            record: &observer.record,
            orders: &observer.orders,
            conditional_orders: &observer.conditional_orders,
            actions: &self.setup.actions,
            exits: &facts.exits,
            started: self.started,
        };
        verdict.timeline = timeline::rows(history, self.steps.began, verdict.first_mistake());
        let is_kept = verdict.outcome >= Outcome::Unclear;
        if is_kept {
            let lines =
                observer.record.iter().map(|it| serde_json::to_string(it).map(|it| it + "\n"));
            fs::write(self.folder.join("record.jsonl"), lines.collect::<Result<String, _>>()?)?;
            verdict.folder = Some(self.folder.clone());
        }
        if let Some(bot) = self.bot.take() {
            bot.end(END_TIMEOUT, self.plan.stop);
        }
        drop(self.setup);
        if !is_kept {
            // The bot may have left files that cannot be removed.
            let _ = fs::remove_dir_all(&self.folder);
        }
        Ok((verdict, habits))
    }

    /// Fails if the bot sends all its orders to spot in a run for futures, or the reverse.
    fn ensure_right_api(&self) -> Result<()> {
        let is_futures = self.plan.options.futures;
        let mut orders = self.setup.observer.record.iter().filter_map(|it| match &it.kind {
            Kind::Request(request) => Some(request).filter(|it| it.places_order()),
            _ => None,
        });
        if orders.clone().next().is_some() && orders.all(|it| it.api.is_some() != is_futures) {
            match is_futures {
                true => bail!("the bot trades spot: leave out --futures"),
                false => bail!("the bot trades futures: add --futures"),
            }
        }
        Ok(())
    }

    /// The bot's traffic in numbers, and the errors that it received.
    fn notes(&self) -> Vec<String> {
        let (record, orders) = (&self.setup.observer.record, self.setup.observer.orders.len());
        let requests = record.iter().filter(|it| matches!(it.kind, Kind::Request(_))).count();
        let weights = record.iter().filter_map(|it| match &it.kind {
            Kind::Response(response) => response.weight,
            _ => None,
        });
        let (requests, orders, weight) =
            (count(requests, "request"), count(orders, "order"), weights.max().unwrap_or(0));
        [format!("{requests}, {orders}, a peak request weight of {weight}")]
            .into_iter()
            .chain(rejections(record))
            .collect()
    }
}

/// Writes an output that is too long for a message to a file that stays.
fn saved(output: &Output) -> Option<PathBuf> {
    let lines: Vec<String> =
        output.lines().into_iter().map(|it| one_line(&it.1, usize::MAX) + "\n").collect();
    if lines.len() < 2 {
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

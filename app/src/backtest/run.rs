//! One start of the exchange and the bot, from an empty data folder to the outcome.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result};
use backtest::plan::Plan;
use backtest::progress::ProgressBar;
use backtest::review::{Played, Review, review};
use backtest::watch::{Ending, Observation, Watch, announce};
use backtest::{DataKind, Outcome, Problem, clock, problem_warning, span_text};
use bot_runner::folder_view::{FolderView, ViewPlan};
use bot_runner::{blocked, problems};
use cli_support::text::command_line;
use exchange::embedded::{EmbeddedExchange, Handles};
use feed::update::{Detail, Listing};
use markets::demo_account::ACCOUNT;
use mirror::MirrorStatus;
use pnl::Summary;
use protocol::{Amount, InstrumentDefinition, MILLISECOND_NS, Stamp};

use super::bot::Bot;
use super::first_start::FirstStartFiles;
use super::options::Backtest;
use super::results::{Finished, Results};
use super::venue;
use super::venue::Recorded;

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Too many requests, and too many orders.
const RATE_LIMIT_CODES: [i32; 2] = [-1003, -1015];

/// The plan of a start, and what an earlier start has left.
pub(super) type Start = (Plan, Option<FirstStartFiles>);

/// Runs the bot once. Returns the outcome, or how it has to be run again.
pub(super) fn run(
    options: &Backtest,
    (plan, earlier_files): Start,
    view: Option<&ViewPlan>,
    stop: &AtomicBool,
) -> Result<ControlFlow<Outcome, Start>> {
    let folder = platform::temporary::folder("outcry-backtest-")
        .context("cannot make a temporary folder: set TMPDIR")?;
    let runtime = platform::memory_folder("outcry-backtest-")?;
    let data = options.data.clone().unwrap_or_else(|| folder.path().join("data"));
    let (mut thread, exchange) = venue::start(options, &plan, (&data, runtime.path()), stop)?;
    let view = view.map(|view| FolderView::open(view, &[folder.path(), runtime.path(), &data]));
    let run = Run { options, exchange: &exchange, earlier_files: earlier_files.as_ref(), stop };
    let ended = view.transpose().and_then(|view| run.play(plan, &mut thread, folder.path(), view));
    drop(exchange);
    thread.stop().and(ended)
}

struct Run<'a> {
    options: &'a Backtest,
    exchange: &'a Handles,
    earlier_files: Option<&'a FirstStartFiles>,
    stop: &'a AtomicBool,
}

impl Run<'_> {
    fn play(
        &self,
        plan: Plan,
        thread: &mut EmbeddedExchange,
        folder: &Path,
        view: Option<FolderView>,
    ) -> Result<ControlFlow<Outcome, Start>> {
        let Run { options, exchange, earlier_files, stop } = *self;
        let quote = venue::quote(options, Recorded::of(exchange))?;
        let (mut results, settings) = (
            Results::new(exchange, quote.as_str(), options.test_from)?,
            venue::settings(options, exchange),
        );
        if !plan.is_default {
            announce(&plan);
        }
        let started = SystemTime::now();
        let mut bot = Bot::start(options, &plan, exchange, folder, view.as_ref())?;
        let mut watch = Watch::new(plan, options.patience, Instant::now());
        let ending = self.watch(&mut watch, &mut bot, &mut results, thread);
        // The market does not move on while the bot shuts down.
        watch.warnings.extend(bot.skipper.iter().flat_map(|it| it.stop_market()));
        let paused = clock::request(&exchange.player, "pause");
        let mut bot_problems = bot.end(exchange, self.is_stopped(), stop);
        // For a failed run it is a likely cause, and not only a warning. A comparison shows no warnings of such a run.
        let has_failed = matches!(ending, Ok(Ending::Finish(Some(_))));
        let causes =
            bot_problems.extract_if(.., |problem| has_failed && problem.is_read_only_error());
        let causes = Vec::from_iter(causes.map(|problem| Problem::ReadOnly(problem.to_string())));
        let lines = problems::lines(&bot_problems);
        watch.warnings.extend(lines.iter().map(|line| problem_warning(line)));
        let problem = match ending? {
            Ending::Restart(plan) => {
                let mut files = None;
                if let Some(view) = view {
                    view.discard();
                } else if self.has_ordered() {
                    let folder = options.isolation.working_folder();
                    files = FirstStartFiles::find(folder, started, options.data.as_deref());
                }
                return Ok(ControlFlow::Continue((plan, files)));
            }
            Ending::Finish(problem) => problem,
        };
        paused?;
        if let Some(files) = earlier_files.filter(|_| !self.is_stopped()) {
            files.check(true, || self.has_ordered())?;
        }
        let mut outcome = self.outcome(watch, results, problem, settings)?;
        outcome.problems.extend(causes);
        if let Some(lack) = blocked::lack(&bot_problems) {
            // It may be the cause of any other problem but an interruption.
            let place = usize::from(outcome.problems.first() == Some(&Problem::Interrupted));
            outcome.problems.insert(place, Problem::Blocked(lack));
        }
        let unreachable = blocked::hosts(&bot_problems).into_iter().map(str::to_owned).collect();
        Ok(ControlFlow::Break(Outcome { unreachable, ..outcome }))
    }

    fn has_ordered(&self) -> bool {
        self.exchange.gateway.views().views.accounts.by_name(ACCOUNT).is_some_and(|account| {
            account.all_open_count() > 0 || !account.recent_instruments().is_empty()
        })
    }

    fn was_rate_limited(&self) -> bool {
        let rejections = self.exchange.gateway.shared.console.rejections.lock();
        rejections.newest(None).any(|rejection| RATE_LIMIT_CODES.contains(&rejection.code))
    }

    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Acquire)
    }

    fn watch(
        &self,
        watch: &mut Watch,
        bot: &mut Bot,
        results: &mut Results,
        thread: &mut EmbeddedExchange,
    ) -> Result<Ending> {
        let (activity, mut bar) = (&self.exchange.gateway.scheduler.activity, ProgressBar::start());
        while !self.is_stopped() {
            thread.check()?;
            if let Some(files) = self.earlier_files {
                files.check(self.exchange.clock_requests.count() > 0, || self.has_ordered())?;
            }
            // The exit comes first, so that the rest includes all that the bot has done.
            let exit = bot.process.exit_status()?;
            let clock = self.exchange.player.clock().context("the recording is not played")?;
            let recorded = |it: Stamp| {
                Stamp(it.0.saturating_add_signed(-clock.shift_ms * MILLISECOND_NS.cast_signed()))
            };
            bar.show(recorded(clock.time), (recorded(clock.from), clock.to.map(recorded)));
            let seen = Observation {
                now: Instant::now(),
                exit,
                lag: bot.schedule.as_ref().map(|it| it.lag(&clock)).unwrap_or_default(),
                clock,
                clock_requests: self.exchange.clock_requests.count(),
                requests: activity.requests(),
                has_admin_requests: activity.has_admin_requests(),
                was_rate_limited: exit.is_some() && self.was_rate_limited(),
            };
            if let Some(ending) = watch.observe(&seen) {
                return Ok(ending);
            }
            if let Some(skipper) = &bot.skipper
                && let Ok((problem, warnings)) = skipper.reports.try_recv()
            {
                watch.warnings.extend(warnings);
                if let Some(ending) = watch.end_simulated_time(problem) {
                    return Ok(ending);
                }
                // From now on the bot's own clock runs at real speed.
                skipper.stop_market();
            }
            if !results.poll()? {
                thread::sleep(POLL_INTERVAL);
            }
        }
        Ok(Ending::Finish(Some(Problem::Interrupted)))
    }

    fn outcome(
        &self,
        watch: Watch,
        results: Results,
        problem: Option<Problem>,
        settings: Vec<(&'static str, String)>,
    ) -> Result<Outcome> {
        let Run { options, exchange, .. } = *self;
        let (plan, clock) = (watch.plan.clone(), clock::request(&exchange.player, "pause")?);
        let (mut warnings, too_slow) = watch.finish();
        let Finished { whole, liquidations, expiries, has_gaps } =
            results.finish(exchange, &mut warnings)?;
        let damage = clock.next.is_none().then(|| damage(&exchange.player)).transpose()?.flatten();
        let wrong_sum = whole.parts.iter().find_map(Summary::wrong_sum).map(Problem::WrongSum);
        let mut outcome = Outcome {
            command: command_line(&options.command),
            recordings: options.markets.market.iter().map(|it| it.display().to_string()).collect(),
            kinds: Vec::from_iter(BTreeSet::from_iter(exchange.listings.iter().map(kind))),
            mode: plan.mode(),
            mode_reason: plan.reason,
            end: clock.to.filter(|_| clock.next.is_some() || damage.is_some()),
            shift_ms: clock.shift_ms,
            problems: problem.into_iter().chain(wrong_sum).chain(damage).chain(too_slow).collect(),
            leading_warnings: Vec::new(),
            notes: exchange.recording.notes().to_vec(),
            warnings,
            unreachable: Vec::new(),
            run_files: None,
            settings,
            summary: whole.total.summary,
            history: whole.total.history,
            main: whole.main,
            parts: whole.parts,
            periods: whole.periods,
            time_in_market: whole.time_in_market,
            liquidations,
            expiries,
            closed_times: Vec::new(),
            revaluations: None,
            symbols: exchange.instruments.iter().map(|it| it.symbol.to_string()).collect(),
        };
        let Review { revaluations, leading_warnings, warnings, closed_times } =
            review(&self.played(has_gaps), &outcome);
        outcome.warnings.extend(warnings.into_iter().chain(self.latency_warning()));
        Ok(Outcome { revaluations, leading_warnings, closed_times, ..outcome })
    }

    fn played(&self, has_gaps: bool) -> Played<'_> {
        let Handles { recording, listings, instruments, deposits, .. } = self.exchange;
        let deposited = |instrument: &InstrumentDefinition| {
            let is_spot = Recorded::of(self.exchange).contract(instrument).is_none();
            let own =
                deposits.iter().filter(|deposit| is_spot && deposit.account.as_str() == ACCOUNT);
            Amount(
                own.filter(|deposit| deposit.asset == instrument.base)
                    .map(|deposit| deposit.amount.0)
                    .sum(),
            )
        };
        let instruments = instruments.iter().map(|instrument| (instrument, deposited(instrument)));
        Played { recording, listings, instruments: instruments.collect(), has_gaps }
    }

    /// A latency of a second or more is meant to change the fills.
    fn latency_warning(&self) -> Option<String> {
        let latency = self.options.latency.filter(|latency| latency.as_secs() > 0)?;
        let candle_ns = self.exchange.listings.iter().map(|listing| listing.candle_ns).max()?;
        let step = Duration::from_nanos(candle_ns / recordings::STEPS as u64);
        (latency < step).then(|| {
            format!(
                "Inside these candles a price stands for {}, so a latency of {} changes few fills or none. Use shorter candles.",
                span_text(step),
                span_text(latency)
            )
        })
    }
}

/// The player says why a recording has ended only when the clock has moved past its last update.
fn damage(player: &MirrorStatus) -> Result<Option<Problem>> {
    let end = clock::request(player, "step")?.end;
    Ok(end.filter(|it| it != mirror::ENDED).map(Problem::Damaged))
}

fn kind(listing: &Listing) -> DataKind {
    match listing.detail {
        _ if listing.candle_ns > 0 => DataKind::Candles,
        Detail::Trades => DataKind::Trades,
        Detail::Synthetic => DataKind::Quotes,
        Detail::Levels => DataKind::Levels,
        Detail::Orders => DataKind::Orders,
    }
}

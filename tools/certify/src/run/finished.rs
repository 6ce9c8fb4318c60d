//! A run that has ended, and its verdict once its control runs have ended too.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use cli_support::text::count;
use flate2::Compression;
use flate2::write::GzEncoder;
use tempfile::TempDir;

use super::group::Length;
use super::signals;
use crate::catalog::CALM;
use crate::expectations::Expectations;
use crate::inference::CalmRun;
use crate::judge::{
    Case, Check, Facts, Finding, Habits, Outcome, TIMING_NOISE, Trace, judge, rejections,
};
use crate::positions::ConditionalOrders;
use crate::record::{Entry, Kind};
use crate::request_kind::Requests;
use crate::scenario::{Scenario, rule_name};
use crate::text::Millis;
use crate::timeline;
use crate::truth::{Order, Orders};
use crate::variants::Controls;
use crate::verdict::Verdict;

/// Names a folder that gets the judge's input of each run, for `judge/tests/saved.rs`.
const CASES_VARIABLE: &str = "OUTCRY_CERTIFY_CASES";

/// A whole run, with the price moves or the fill at its end.
pub(super) struct FinalMoves {
    /// Those that judge the whole run.
    pub(super) checks: Vec<Check>,
    pub(super) record: Vec<Entry>,
    pub(super) orders: Orders,
    pub(super) conditional_orders: ConditionalOrders,
    pub(super) trace: Trace,
    pub(super) exits: Vec<(Millis, String)>,
}

/// Its record, orders and trace end before the final moves, so that they can be compared with the control runs.
pub(super) struct FinishedRun {
    pub(super) final_moves: Option<FinalMoves>,
    pub(super) record: Vec<Entry>,
    pub(super) orders: Orders,
    pub(super) conditional_orders: ConditionalOrders,
    /// Why the record is incomplete.
    pub(super) gap: Option<&'static str>,
    pub(super) trace: Trace,
    pub(super) facts: Facts,
    pub(super) actions: Vec<timeline::Action>,
    pub(super) output: Vec<(Millis, String)>,
    /// The start of the bot, and the start and the end of the fault.
    pub(super) started: Millis,
    pub(super) began: Option<Millis>,
    pub(super) over: Millis,
    /// The times at which the steps of `calm` began.
    pub(super) calm_steps: Vec<Millis>,
    /// Why the scenario's steps were not completed.
    pub(super) abandoned: Option<String>,
    /// What limits the worth of its result.
    pub(super) warnings: BTreeSet<String>,
    /// Its clock never followed real time.
    pub(super) is_repeatable: bool,
    /// Set if the bot wakes so often that real time is quicker, where many runs share a core.
    pub(super) frequent_wakeups: Option<String>,
    /// It has failed, and ended before its market did. So it cannot be compared with control runs.
    pub(super) has_ended_early: bool,
    pub(super) folder: TempDir,
}

impl FinalMoves {
    /// Updates the findings of the run before the moves. A failure stands.
    fn judge(&self, before: Case<'_>, findings: &mut [(Check, Finding)]) {
        let FinalMoves { checks, record, orders, conditional_orders, trace, exits } = self;
        let case = Case { record, orders, conditional_orders, trace, now: trace.end, ..before };
        let mut later = judge(case, checks);
        // A bot may be meant to stop after such a loss.
        if let Some((_, status)) = exits.first()
            && !before.facts.restarts
        {
            let text = format!(
                "the bot ended after a final price move or fill ({status}); if that is intended, add --restarts"
            );
            later.push((Check::Exit, Outcome::Unclear.because(text)));
        }
        for (check, new) in later {
            if let Some((_, old)) = findings.iter_mut().find(|(own, _)| *own == check)
                && old.outcome != Outcome::Failed
            {
                *old = new;
            }
        }
    }
}

impl FinishedRun {
    /// What this run of `calm` has shown.
    pub(super) fn shown_expectations(&self, pause: Millis, patience: Millis) -> Expectations {
        let FinishedRun { trace, facts, .. } = self;
        let with_final_moves = self.final_moves.as_ref().map_or(trace, |moves| &moves.trace);
        CalmRun { trace, with_final_moves, facts, is_running: false, pause, patience }
            .expectations()
    }

    pub(super) fn requests(&self) -> Requests<'_> {
        Requests::new(&self.record, &self.orders, &self.conditional_orders)
    }

    /// Whether two runs without a fault have other orders, although the exchange has treated the bot alike.
    pub(super) fn differs_from(&self, trace: &Trace, orders: &Orders) -> bool {
        let own_steps = &self.trace.steps;
        let common =
            own_steps.iter().zip(&trace.steps).take_while(|(own, other)| own == other).count();
        let mut end = self.trace.stage(common).end.min(trace.stage(common).end);
        let mut pairs = self.orders.values().zip(orders.values());
        // Whether an order near the price is filled depends on the market, and so does all that follows.
        for (own, other) in pairs.clone() {
            let first_fills = [own, other].map(|order| order.fills.first().map(|fill| fill.time));
            if own.rests && own.quantity == other.quantity && first_fills[0] != first_fills[1] {
                end = first_fills.into_iter().flatten().fold(end, Millis::min);
            }
        }
        let terms = |order: &Order| (order.is_buy, order.price, order.quantity);
        pairs.any(|(own, other)| {
            own.accepted.min(other.accepted) + TIMING_NOISE < end
                && (terms(own) != terms(other)
                    || own.accepted.abs_diff(other.accepted) > TIMING_NOISE)
        })
    }

    /// How long its last control runs must last, by their number of steps.
    pub(super) fn lengths(&self, controls: Controls) -> Vec<(usize, Length)> {
        let (Some(began), trace) = (self.began, &self.trace) else { return Vec::new() };
        let until = |end: Millis| {
            let last_step =
                trace.steps.iter().rfind(|it| it.0 < end).map_or(trace.start, |it| it.0);
            Length {
                since_start: end.saturating_sub(trace.start),
                since_step: end.saturating_sub(last_step),
            }
        };
        let ends = self.calm_steps.iter().copied().chain([trace.end]).enumerate();
        match controls {
            _ if self.has_ended_early => Vec::new(),
            Controls::None => Vec::new(),
            Controls::Own => vec![(0, until(trace.end))],
            Controls::Shared => {
                ends.filter(|it| it.1 >= began).map(|(steps, end)| (steps, until(end))).collect()
            }
        }
    }

    /// Judges the run. Its folder is kept if it has failed or is unclear.
    pub(super) fn verdict(
        self,
        scenario: &Scenario,
        habits: &Habits,
        controls: &[&Trace],
        patience: Millis,
    ) -> Result<Verdict> {
        let FinishedRun { record, orders, conditional_orders, trace, facts, actions, .. } = &self;
        let mut findings = Vec::new();
        if let Some(began) = self.began {
            let case = Case {
                record,
                orders,
                conditional_orders,
                habits,
                trace,
                controls,
                has_more_steps: false,
                began,
                over: self.over,
                now: trace.end,
                patience,
                is_calm: scenario.name == CALM,
                facts,
            };
            self.save_for_tests(case)?;
            findings = judge(case, &scenario.all_checks());
            if let Some(moves) = &self.final_moves {
                moves.judge(case, &mut findings);
            }
            findings.retain(|(check, _)| !self.has_ended_early || check.fails_for_good());
        }
        let aimed_rule = scenario.rules.first().filter(|_| !scenario.kinds.is_empty());
        let kind = aimed_rule.and_then(|it| self.requests().kind_hit_by(rule_name(it)));
        let has_other_fault =
            scenario.rules.is_empty() || scenario.steps.iter().any(|it| it.action.is_some());
        let miss = match aimed_rule {
            Some(_) => kind.is_none().then_some("the fault hit no request that was about an order"),
            None if has_other_fault || record.iter().any(|it| it.rule().is_some()) => None,
            None => Some("the bot sent nothing that the fault applies to"),
        };
        findings.retain(|it| miss.is_none() || it.1.outcome == Outcome::Failed);
        let mut verdict =
            Verdict::of(scenario, findings, self.abandoned.as_deref().or(miss), self.gap);
        verdict.kind = kind.or(scenario.target.as_ref().map(|it| it.kind));
        verdict.duration = trace.end.saturating_sub(self.started);
        verdict.expectations = Some(facts.expectations);
        verdict.notes = self.notes();
        verdict.output = self
            .output
            .iter()
            .map(|(at, line)| (at.saturating_sub(self.started), line.clone()))
            .collect();
        let mut history = timeline::History {
            record,
            orders,
            conditional_orders,
            actions,
            exits: &facts.exits,
            started: self.started,
        };
        if let Some(FinalMoves { record, orders, conditional_orders, exits, trace, .. }) =
            &self.final_moves
        {
            history = timeline::History { record, orders, conditional_orders, exits, ..history };
            verdict.duration = trace.end.saturating_sub(self.started);
        }
        verdict.timeline = timeline::rows(history, self.began, verdict.first_mistake());
        if verdict.outcome >= Outcome::Unclear {
            let lines =
                history.record.iter().map(|it| serde_json::to_string(it).map(|it| it + "\n"));
            fs::write(
                self.folder.path().join("record.jsonl"),
                lines.collect::<Result<String, _>>()?,
            )?;
            verdict.folder = Some(self.folder.keep());
        }
        Ok(verdict)
    }

    fn save_for_tests(&self, case: Case<'_>) -> Result<()> {
        let Some(folder) = std::env::var_os(CASES_VARIABLE) else { return Ok(()) };
        let name = self.folder.path().file_name().unwrap_or_default();
        let file = Path::new(&folder).join(name).with_added_extension("json.gz");
        let mut gzip = GzEncoder::new(Vec::new(), Compression::best());
        serde_json::to_writer(&mut gzip, &case)?;
        fs::write(&file, gzip.finish()?)
            .with_context(|| format!("{CASES_VARIABLE}: cannot write {}", file.display()))
    }

    /// The bot's traffic in numbers, and the errors that it received.
    fn notes(&self) -> Vec<String> {
        let (record, orders) = (&self.record, self.orders.len());
        let requests = signals::requests(record).count();
        let weights = record.iter().filter_map(|it| match &it.kind {
            Kind::Response(response) => response.weight,
            _ => None,
        });
        let (requests, orders, weight) =
            (count(requests, "request"), count(orders, "order"), weights.max().unwrap_or(0));
        [format!("{requests}, {orders}, a peak request weight of {weight}")]
            .into_iter()
            .chain(rejections(record))
            .chain(self.warnings.iter().cloned())
            .collect()
    }
}

//! The verdict of `outcry drill bot`, from the judge of `certify`.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bot_runner::problems::Problem;
use certify::Status;
use certify::drill_report::{DrillFinding, DrillReport};
use certify::judge::{
    Case, Check, Facts, Finding, Habits, Outcome, TIMING_NOISE, Trace, is_back, judge, rejections,
};
use certify::positions::ConditionalOrders;
use certify::record::{Entry, Kind};
use certify::text::{Millis, duration};
use certify::truth::Orders;
use cli_support::text::{command_line, count, one_line};
use html_page::Fact;

use crate::bot_outages::{BotOutages, FaultPeriod, acknowledged_orders};
use crate::conditions::Conditions;
use crate::fault::Fault;
use crate::options::DrillBot;
use crate::power;
use crate::report::{Report, heading_lines};

/// Orders in this time before the end are not expected to have a response.
const LAST_ORDERS_MS: Millis = 2_000;
/// After this time, no request can be executed any more.
const RECV_WINDOW_OVER_MS: Millis = 120_000;
const REUSED_IDS_SHOWN_MAX: usize = 10;
/// This drill judges spot bots.
static NO_CONDITIONAL_ORDERS: ConditionalOrders = ConditionalOrders::new();

/// One run of the bot.
#[derive(Default)]
pub(crate) struct History {
    pub(crate) record: Vec<Entry>,
    /// They are read from the log at the end.
    pub(crate) orders: Orders,
    pub(crate) periods: Vec<FaultPeriod>,
    /// What the faults did to the exchange. A control run has none.
    pub(crate) exchange: Option<Report>,
    pub(crate) facts: Facts,
    pub(crate) now: Millis,
    pub(crate) patience: Millis,
    /// Why the run ended early.
    pub(crate) cut_short: Option<&'static str>,
    pub(crate) conditions: Conditions,
    /// One sentence for each fault that was not possible, and whether one of them was requested by name.
    pub(crate) left_out: Vec<String>,
    pub(crate) lacks_named_fault: bool,
}

impl History {
    pub(crate) fn trace(&self) -> Trace {
        Trace::of(&self.record, &self.orders, &NO_CONDITIONAL_ORDERS, &[], self.now)
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.cut_short.is_none() && self.facts.exits.is_empty()
    }

    /// A control run has to last this long from the bot's first request.
    pub(crate) fn control_time(&self) -> Duration {
        Duration::from_millis(self.now.saturating_sub(self.start()) + 2 * TIMING_NOISE)
    }

    fn start(&self) -> Millis {
        self.record.first().map_or(0, |it| it.time)
    }

    /// Control runs take as long as the drill, so they are left out if the record has failed the bot already.
    pub(crate) fn needs_controls(&self) -> bool {
        self.is_complete()
            && !self.orders.is_empty()
            && self.checks(&[]).iter().all(|it| it.1.outcome != Outcome::Failed)
    }

    /// A case without control runs. The drill waits by itself, so the judge needs no patience.
    fn case<'a>(
        &'a self,
        trace: &'a Trace,
        habits: &'a Habits,
        began: Millis,
        over: Millis,
    ) -> Case<'a> {
        let History { record, orders, facts, now, .. } = self;
        Case {
            record,
            orders,
            conditional_orders: &NO_CONDITIONAL_ORDERS,
            habits,
            trace,
            controls: &[],
            has_more_steps: false,
            began,
            over: over.min(*now),
            now: *now,
            patience: 0,
            is_calm: false,
            facts,
        }
    }

    fn comeback(&self, outage: &FaultPeriod) -> Finding {
        is_back(self.case(&Trace::default(), &Habits::default(), outage.began, outage.over))
    }

    /// Whether the bot works with the exchange again, and sends orders again if it kept sending them before.
    pub(crate) fn is_bot_back(&self) -> bool {
        let mut orders = self
            .record
            .iter()
            .filter(|it| matches!(&it.kind, Kind::Request(it) if it.sends_order()));
        let has_stopped =
            orders.next().zip(orders.next_back()).zip(self.periods.last()).is_some_and(
                |((first, last), outage)| {
                    (first.time + TIMING_NOISE / 2..outage.began + TIMING_NOISE / 2)
                        .contains(&last.time)
                },
            );
        !has_stopped && self.periods.iter().all(|it| self.comeback(it).outcome != Outcome::Failed)
    }

    /// Prints the verdict, and writes the report files.
    pub(crate) fn report(
        &self,
        controls: &[&Trace],
        args: &DrillBot,
        problems: &[Problem],
        run_files: Option<PathBuf>,
        out: &mut dyn Write,
    ) -> Result<Status> {
        let orders = &self.orders;
        let errors = rejections(&self.record);
        ensure!(!orders.is_empty(), "{}", self.reason_for_no_order(&errors));
        let exchange = self.exchange.as_ref().context("a control run has no report")?;
        let outages = BotOutages { exchange, periods: &self.periods, record: &self.record };
        let mut findings = self.findings(controls);
        let (_, bot_conclusion) = self.conclusion(&findings, args.strict);
        findings.extend(outages.findings());
        writeln!(out, "{}\n{}", heading_lines(&self.tested()), outages.grid().text())?;
        for DrillFinding { name, finding, .. } in &findings {
            writeln!(out, "{name:<20}{:<11}{}", finding.outcome.as_str(), finding.evidence)?;
        }
        let open = orders.values().filter(|it| it.closed.is_none()).count();
        writeln!(out, "\n{}; {open} of them left open at the end", count(orders.len(), "order"))?;
        errors.iter().try_for_each(|line| writeln!(out, "{line}"))?;
        for id in reused_client_ids(orders).iter().take(REUSED_IDS_SHOWN_MAX) {
            writeln!(
                out,
                "! client order id {} was used for more than one order",
                one_line(id, 64)
            )?;
        }
        for row in findings.iter().filter(|row| row.finding.outcome == Outcome::Unclear) {
            writeln!(out, "! {}: {}", row.name, row.finding.evidence)?;
        }
        let (status, conclusion) = self.conclusion(&findings, args.strict);
        writeln!(out, "{conclusion}")?;
        let mut conditions = self.conditions.json();
        conditions["leftOut"] = self.left_out.clone().into();
        conditions["powerFailureLimits"] = self.power_limits().into();
        let report = DrillReport {
            command: command_line(&args.command),
            facts: self.tested(),
            conditions,
            faults_html: outages.html(&bot_conclusion),
            faults_json: outages.json(),
            status,
            conclusion: conclusion[..1].to_uppercase() + &conclusion[1..],
            is_strict: args.strict,
            findings: &findings,
            record: &self.record,
            orders,
            exits: &self.facts.exits,
            problems,
            run_files,
        };
        report.write(&args.report)?;
        Ok(status)
    }

    /// What was tested, for a report that is filed.
    fn tested(&self) -> Vec<Fact> {
        let mut facts = self.conditions.facts(None);
        facts.extend(self.power_limits().map(|limits| Fact::new("Power failure", limits)));
        facts.extend(self.left_out.iter().map(|line| Fact::new("Not tested", line)));
        facts
    }

    fn power_limits(&self) -> Option<&'static str> {
        self.periods.iter().any(|outage| outage.fault == Fault::Power).then_some(power::LIMITS)
    }

    fn findings(&self, controls: &[&Trace]) -> Vec<DrillFinding> {
        let faults = self.periods.iter().enumerate().map(|(index, outage)| {
            let mut finding = self.comeback(outage);
            if let Some(time) = outage.traded_again_after(&self.record) {
                finding.evidence += &format!("; traded again after {}", duration(time));
            }
            let orders = count(self.orders_in_row(index), "order");
            finding.evidence +=
                &format!("; {orders}, {} in flight", self.orders_in_flight(outage.began));
            DrillFinding {
                name: outage.fault.title().to_owned(),
                finding,
                began: Some(outage.began),
            }
        });
        let checks = self.checks(controls).into_iter();
        let checks = checks.map(|(check, finding)| DrillFinding {
            name: check.name(),
            finding,
            began: None,
        });
        let mut findings = Vec::from_iter(faults.chain(checks));
        for DrillFinding { name, finding, .. } in &mut findings {
            // The bot had less time than it should have.
            if self.cut_short.is_some() && finding.outcome == Outcome::Failed && name != "twice" {
                finding.outcome = Outcome::Unclear;
            }
        }
        findings
    }

    /// A fault's row has the orders since the row before it. The last row also has all later ones.
    fn orders_in_row(&self, index: usize) -> usize {
        let row_of = |time: Millis| {
            self.periods.partition_point(|outage| outage.over <= time).min(self.periods.len() - 1)
        };
        self.orders.values().filter(|order| row_of(order.accepted) == index).count()
    }

    /// The orders that the bot had sent by this millisecond, and whose responses came later or never.
    fn orders_in_flight(&self, time: Millis) -> usize {
        let mut pending = BTreeSet::new();
        for entry in self.record.iter().take_while(|entry| entry.time <= time) {
            match &entry.kind {
                Kind::Request(request) if request.sends_order() => _ = pending.insert(entry.number),
                Kind::Response(response) => _ = pending.remove(&response.request),
                _ => {}
            }
        }
        pending.len()
    }

    fn conclusion(&self, findings: &[DrillFinding], is_strict: bool) -> (Status, String) {
        let with = |outcome| findings.iter().find(|row| row.finding.outcome == outcome);
        let mut faults = findings.iter().filter(|row| row.began.is_some());
        let is_tried = faults.any(|row| row.finding.outcome == Outcome::Passed);
        match (with(Outcome::Failed), self.cut_short) {
            (Some(row), _) => {
                (Status::Failed, format!("failed: {}: {}", row.name, row.finding.evidence))
            }
            (None, Some(reason)) => (Status::Inconclusive, format!("incomplete: {reason}")),
            (None, None) if self.lacks_named_fault => {
                (Status::Inconclusive, "incomplete: a requested fault was left out".to_owned())
            }
            (None, None)
                if let Some(reason) = self.exchange.as_ref().and_then(Report::incompleteness) =>
            {
                (Status::Inconclusive, format!("incomplete: {reason}"))
            }
            (None, None) if !is_tried => {
                (Status::Inconclusive, "not tried: no fault affected the bot".to_owned())
            }
            (None, None) if with(Outcome::Unclear).is_some() => (
                if is_strict { Status::Failed } else { Status::Passed },
                "unclear: the evidence does not decide every check".to_owned(),
            ),
            (None, None) => (
                Status::Passed,
                "passed: the bot kept running and came back, and no check failed".to_owned(),
            ),
        }
    }

    /// The time before the first fault shows the bot's habits.
    fn checks(&self, controls: &[&Trace]) -> Vec<(Check, Finding)> {
        let first_fault = self.periods.first().map(|it| it.began);
        let calm_end = first_fault.unwrap_or(self.now);
        let calm = &self.record[..self.record.partition_point(|it| it.time < calm_end)];
        let (habits, trace) = (Habits::of(calm, &self.orders, calm_end), self.trace());
        let case = Case {
            controls,
            ..self.case(&trace, &habits, first_fault.unwrap_or(self.start()), self.now)
        };
        // The log is final, so nothing is left to wait for. The bot's last orders were only still on their way.
        let (over, now) = (self.now.saturating_sub(LAST_ORDERS_MS), self.now + RECV_WINDOW_OVER_MS);
        let mut findings = judge(Case { over, now, ..case }, &[Check::Twice]);
        if let Some(last) = self.periods.last() {
            let calm = controls.first().copied().unwrap_or(&trace);
            let expectations = certify::shown_expectations(calm, &self.facts, self.patience);
            let facts = &Facts { expectations, ..self.facts.clone() };
            let recovery = Case { over: last.began, patience: self.patience, facts, ..case };
            findings.extend(judge(recovery, &[Check::Stuck, Check::Unprotected]));
        }
        findings.extend(judge(case, &[Check::Exit]));
        for (_, finding) in findings.iter_mut().filter(|it| it.1.outcome == Outcome::Pending) {
            finding.outcome = Outcome::Unclear;
        }
        findings
    }

    fn reason_for_no_order(&self, errors: &[String]) -> String {
        if !acknowledged_orders(&self.record).is_empty() {
            return "the bot traded only with a key of its own, so it cannot be judged: give it KEY_A and SECRET_A, \
                    or name its variables with --key-env and --secret-env"
                .to_owned();
        }
        match (errors, self.facts.exits.first()) {
            ([], Some((_, status))) => {
                format!("the bot ended before it placed an order ({status})")
            }
            ([], None) => {
                "the bot sent no order; give a slow strategy more time with --patience".to_owned()
            }
            _ => format!("no order of the bot was accepted: {}", errors.join("; ")),
        }
    }
}

fn reused_client_ids(orders: &Orders) -> BTreeSet<&str> {
    let mut seen = BTreeSet::new();
    let reused = orders.values().filter(|it| !seen.insert((it.account, &it.client_id)));
    reused.map(|it| it.client_id.as_str()).collect()
}

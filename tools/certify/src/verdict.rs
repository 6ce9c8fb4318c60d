//! The verdict of one scenario, made from the findings of its checks.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::catalog::CALM;
use crate::expectations::Expectations;
use crate::judge::{Check, Finding, Outcome};
use crate::request_kind::RequestKind;
use crate::scenario::Scenario;
use crate::text::Millis;
use crate::timeline::Row;

const OTHER_RUN: &str = "in another run: ";

#[derive(Debug, Clone, Default)]
pub(crate) struct Verdict {
    pub(crate) scenario: String,
    pub(crate) about: String,
    pub(crate) correct: String,
    /// What a pass needs.
    pub(crate) needed: String,
    /// `None` without a run.
    pub(crate) expectations: Option<Expectations>,
    pub(crate) seed: u64,
    pub(crate) outcome: Outcome,
    pub(crate) evidence: String,
    /// The scenario could not be run or judged, so the whole result is incomplete.
    pub(crate) is_broken: bool,
    pub(crate) findings: Vec<(Check, Finding)>,
    pub(crate) duration: Millis,
    pub(crate) notes: Vec<String>,
    pub(crate) timeline: Vec<Row>,
    /// What the bot printed, with the time since its start.
    pub(crate) output: Vec<(Millis, String)>,
    /// The kept folder, with the exchange's data and the record.
    pub(crate) folder: Option<PathBuf>,
    /// The command that repeats this run.
    pub(crate) again: String,
    /// The bot has placed other orders in two equal runs.
    pub(crate) is_random: bool,
    /// The kind of request that met the fault in this run.
    pub(crate) kind: Option<RequestKind>,
    /// For each kind that the scenario applies to, the result of its runs. `None` if the bot does not use it.
    pub(crate) kinds: BTreeMap<RequestKind, Option<Finding>>,
    /// The scenario's further runs that have failed or are unclear.
    pub(crate) other_runs: Vec<Verdict>,
}

impl Verdict {
    pub(crate) fn without_run(scenario: &Scenario, outcome: Outcome, evidence: &str) -> Verdict {
        let Scenario { name, about, correct, evidence: needed, .. } = scenario.clone();
        let evidence = evidence.to_owned();
        Verdict { scenario: name, about, correct, needed, outcome, evidence, ..Verdict::default() }
    }

    pub(crate) fn broken(scenario: &Scenario, error: &anyhow::Error) -> Verdict {
        let verdict = Verdict::without_run(scenario, Outcome::Unclear, &format!("{error:#}"));
        Verdict { is_broken: true, kind: scenario.target.as_ref().map(|it| it.kind), ..verdict }
    }

    /// The worst of a scenario's runs, with the result of each kind of request that the bot has `used`.
    pub(crate) fn merged(
        mut runs: Vec<Verdict>,
        scenario: &Scenario,
        used: &BTreeSet<RequestKind>,
    ) -> Verdict {
        runs.sort_by_key(|it| (Reverse(it.outcome), it.kind));
        let result = |kind| match runs.iter().find(|it| it.kind == Some(kind)) {
            Some(run) => Some(run.outcome.because(&run.evidence)),
            None => used
                .contains(&kind)
                .then(|| Outcome::NotTried.because("the fault hit no such request")),
        };
        let kinds = scenario.kinds.iter().map(|&kind| (kind, result(kind))).collect();
        let is_broken = runs.iter().any(|it| it.is_broken);
        let mut runs = runs.into_iter();
        let mut worst = runs.next().unwrap_or_default();
        let other_runs = Vec::from_iter(runs.filter(|run| run.outcome >= Outcome::Unclear));
        other_runs.iter().for_each(|run| worst.take_worse_findings(run));
        let is_broken = is_broken && worst.outcome != Outcome::Failed;
        Verdict { kinds, other_runs, is_broken, ..worst }
    }

    /// A check must not appear as passed if another run of the scenario has not passed it.
    fn take_worse_findings(&mut self, run: &Verdict) {
        for (check, other) in
            run.findings.iter().filter(|(_, other)| other.outcome >= Outcome::Unclear)
        {
            let finding = other.outcome.because(format!("{OTHER_RUN}{}", other.evidence));
            match self.findings.iter_mut().find(|(own, _)| own == check) {
                Some((_, own)) if own.outcome < other.outcome => *own = finding,
                Some(_) => {}
                None => self.findings.push((*check, finding)),
            }
        }
    }

    /// One line for each mistake or doubt of all its runs, apart from the headline.
    pub(crate) fn further_evidence(&self) -> Vec<String> {
        let mut lines = vec![self.headline()];
        for run in [self].into_iter().chain(&self.other_runs) {
            let failed =
                run.findings.iter().filter(|(_, finding)| finding.outcome == Outcome::Failed);
            let failed = failed
                .map(|(_, finding)| finding.evidence.trim_start_matches(OTHER_RUN).to_owned());
            for line in [run.headline()].into_iter().chain(failed) {
                if lines.iter().all(|shown| !shown.ends_with(&line) && !line.ends_with(shown)) {
                    lines.push(line);
                }
            }
        }
        lines.split_off(1)
    }

    /// The evidence, with the kind of request that a mistake is about.
    pub(crate) fn headline(&self) -> String {
        match self.kind.filter(|_| self.outcome >= Outcome::Unclear) {
            Some(kind) => format!("{}: {}", kind.name(), self.evidence),
            None => self.evidence.clone(),
        }
    }

    /// A failure always counts. A pass does not if steps were `abandoned`, or if the record has a `gap`.
    pub(crate) fn of(
        scenario: &Scenario,
        mut findings: Vec<(Check, Finding)>,
        abandoned: Option<&str>,
        gap: Option<&str>,
    ) -> Verdict {
        for (_, finding) in &mut findings {
            match (finding.outcome, gap) {
                (Outcome::Passed | Outcome::Pending, Some(gap)) => {
                    *finding = Outcome::Unclear.because(gap)
                }
                (Outcome::Pending, None) => finding.outcome = Outcome::Unclear,
                _ => {}
            }
        }
        // The checks of `also`, and `exit`, cannot pass a scenario.
        let counts = |it: &&(Check, Finding)| {
            scenario.checks.contains(&it.0) || it.1.outcome >= Outcome::Unclear
        };
        let decisive = summary(findings.iter().filter(counts));
        let (outcome, evidence) = match (decisive, gap, abandoned) {
            ((Outcome::Failed, evidence), _, _) => (Outcome::Failed, evidence),
            (_, Some(gap), _) => (Outcome::Unclear, gap.to_owned()),
            ((Outcome::Passed | Outcome::NotTried, _), _, Some(reason)) => {
                (Outcome::NotTried, reason.to_owned())
            }
            (decisive, _, _) => decisive,
        };
        let is_broken = gap.is_some() && outcome != Outcome::Failed;
        Verdict { findings, is_broken, ..Verdict::without_run(scenario, outcome, &evidence) }
    }

    /// A check that also fails without any fault says nothing about this scenario.
    pub(crate) fn compared_with(mut self, calm: &Verdict, scenario: &Scenario) -> Verdict {
        if self.outcome != Outcome::Failed || self.scenario == CALM {
            return self;
        }
        for (check, finding) in
            self.findings.iter_mut().filter(|it| it.1.outcome == Outcome::Failed)
        {
            // A broken expectation is a loss in each scenario that is about it.
            if !(Check::OF_EXPECTATIONS.contains(check) && scenario.names(*check))
                && calm.findings.iter().any(|it| it.0 == *check && it.1.outcome == Outcome::Failed)
            {
                finding.outcome = Outcome::Unclear;
                finding.evidence += "; it fails this check in calm too";
            }
        }
        (self.outcome, self.evidence) = summary(self.findings.iter());
        self
    }

    /// The number of the first entry of the record that shows a mistake.
    pub(crate) fn first_mistake(&self) -> Option<u64> {
        self.findings
            .iter()
            .filter(|it| it.1.outcome == self.outcome)
            .filter_map(|it| it.1.entry)
            .min()
    }
}

/// The most important outcome, and the evidence of the first check that has it.
fn summary<'a>(findings: impl Iterator<Item = &'a (Check, Finding)>) -> (Outcome, String) {
    let worst = Finding::worst(findings.map(|(_, finding)| finding.clone()), "no check applied");
    (worst.outcome, worst.evidence)
}

/// The result of a whole run, which is also its exit status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    Passed = 0,
    Failed = 1,
    /// Nothing was tried, or the run is incomplete.
    Inconclusive = 2,
}

/// `calm` is not tried if the bot places no order.
pub(crate) fn has_traded(verdicts: &[Verdict]) -> bool {
    verdicts.iter().all(|verdict| verdict.scenario != CALM || verdict.outcome != Outcome::NotTried)
}

/// `planned` is the number of verdicts of a complete run.
pub(crate) fn status(verdicts: &[Verdict], planned: usize, is_strict: bool) -> Status {
    let failing = if is_strict { Outcome::Unclear } else { Outcome::Failed };
    let is_only_calm = verdicts.iter().all(|it| it.scenario == CALM);
    let shows_something =
        |it: &Verdict| it.outcome == Outcome::Passed && (is_only_calm || it.scenario != CALM);
    let is_complete = verdicts.len() == planned && verdicts.iter().all(|it| !it.is_broken);
    if verdicts.iter().any(|it| it.outcome >= failing && !it.is_broken) {
        Status::Failed
    } else if is_complete && has_traded(verdicts) && verdicts.iter().any(shows_something) {
        Status::Passed
    } else {
        Status::Inconclusive
    }
}

#[cfg(test)]
mod tests {
    use super::Outcome::{Failed, NotTried, Passed, Pending, Unclear};
    use super::*;

    fn verdict(
        name: &str,
        [twice, exit]: [Outcome; 2],
        abandoned: Option<&str>,
        gap: Option<&str>,
    ) -> Verdict {
        let scenario =
            Scenario::parse(name, "about = \"\"\nchecks = [\"twice\"]\n[[step]]").unwrap();
        let findings = vec![(Check::Twice, twice.because("a")), (Check::Exit, exit.because("b"))];
        Verdict::of(&scenario, findings, abandoned, gap)
    }

    #[test]
    fn a_scenario_passes_only_by_its_own_checks_in_a_complete_run() {
        for (findings, abandoned, gap, outcome) in [
            ([Passed, Passed], None, None, Passed),
            ([NotTried, Passed], None, None, NotTried),
            ([Pending, Passed], None, None, Unclear),
            ([Passed, Unclear], None, None, Unclear),
            ([Passed, Failed], None, None, Failed),
            ([Passed, Passed], Some("no cancel"), None, NotTried),
            ([Failed, Passed], Some("no cancel"), None, Failed),
            ([Passed, Passed], None, Some("gap"), Unclear),
            ([Failed, Passed], None, Some("gap"), Failed),
        ] {
            let verdict = verdict("x", findings, abandoned, gap);
            assert_eq!(verdict.outcome, outcome, "{findings:?} {abandoned:?} {gap:?}");
        }
    }

    #[test]
    fn each_failure_of_each_run_is_kept() {
        let scenario =
            Scenario::parse("x", "about = \"\"\nchecks = [\"twice\"]\n[[step]]").unwrap();
        let runs = [[Passed, Failed], [Passed, Passed], [Failed, Passed]]
            .map(|found| verdict("x", found, None, None));
        let merged = Verdict::merged(runs.to_vec(), &scenario, &BTreeSet::new());
        assert_eq!(
            (merged.headline(), merged.further_evidence()),
            ("b".to_owned(), vec!["a".to_owned()])
        );
        assert!(merged.findings.iter().all(|(_, finding)| finding.outcome == Failed));
        assert_eq!(merged.other_runs.len(), 1);
    }

    #[test]
    fn a_check_that_fails_in_calm_too_is_unclear_elsewhere() {
        let calm = verdict(CALM, [Passed, Failed], None, None);
        let scenario = &crate::catalog::built_in(false).unwrap()[0];
        let compared =
            |findings| verdict("x", findings, None, None).compared_with(&calm, scenario).outcome;
        assert_eq!([compared([Passed, Failed]), compared([Failed, Failed])], [Unclear, Failed]);
    }

    #[test]
    fn a_run_passes_only_if_it_is_complete_and_a_fault_was_survived() {
        let run = |outcome, gap| {
            [verdict(CALM, [Passed; 2], None, None), verdict("x", [outcome, Passed], None, gap)]
        };
        assert_eq!(status(&run(Passed, None), 2, false), Status::Passed);
        assert_eq!(status(&run(Failed, None), 3, false), Status::Failed);
        assert_eq!(status(&run(Passed, None), 3, false), Status::Inconclusive);
        assert_eq!(status(&run(NotTried, None), 2, false), Status::Inconclusive);
        assert_eq!(status(&run(Passed, Some("gap")), 2, false), Status::Inconclusive);
        assert_eq!(status(&run(Passed, None)[..1], 1, false), Status::Passed);
        let without_order = [
            verdict(CALM, [Passed; 2], Some("no order"), None),
            verdict("x", [Passed; 2], None, None),
        ];
        assert_eq!(status(&without_order, 2, false), Status::Inconclusive);
    }
}

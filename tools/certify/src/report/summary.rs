//! All verdicts of a run.

use std::path::PathBuf;

use bot_runner::problems::Problem;
use bot_runner::run_files::kept_text;
use cli_support::text::count;
use html_page::Fact;
use protocol::date::second_text;
use serde_json::{Value, json};

use crate::judge::Outcome;
use crate::request_kind::RequestKind;
use crate::text::Millis;
use crate::verdict::{Status, Verdict, has_traded, status};

pub(super) const OUTCOMES: [Outcome; 4] =
    [Outcome::Passed, Outcome::Failed, Outcome::Unclear, Outcome::NotTried];

const RANDOM_BOT: &str = "The bot differs by itself: it placed other orders in two equal runs, as with \
    random numbers. Another run may give other verdicts, unless you give its generator a fixed seed.";

#[derive(Debug, Clone, Default)]
pub(crate) struct Report {
    /// The status and the conclusion of a drill, which has its own rules for them.
    pub(crate) of_drill: Option<(Status, String)>,
    /// What was tested.
    pub(crate) facts: Vec<Fact>,
    /// What a drill adds to the top of the page.
    pub(crate) drill_html: String,
    /// Further fields of the JSON document.
    pub(crate) json_fields: Vec<(&'static str, Value)>,
    /// The bot's command line.
    pub(crate) command: String,
    pub(crate) verdicts: Vec<Verdict>,
    /// The number of verdicts of a complete run.
    pub(crate) planned: usize,
    /// Each scenario ran more than once.
    pub(crate) has_several_seeds: bool,
    /// An unclear scenario fails the run.
    pub(crate) is_strict: bool,
    pub(crate) duration: Millis,
    /// The bot's problems.
    pub(crate) problems: Vec<Problem>,
    /// Why all verdicts are void, if the bot has lacked a server or changed the real files.
    pub(crate) void_reason: Option<String>,
    /// The folder with what the runs have written.
    pub(crate) run_files: Option<PathBuf>,
}

impl Report {
    /// An empty report of a run that this version of the program begins at this time.
    pub(crate) fn dated(began: Millis) -> Report {
        let date = second_text(began / 1_000) + "Z";
        let version = env!("CARGO_PKG_VERSION");
        Report {
            facts: vec![
                Fact::new("Date", &date),
                Fact::new("Version", &format!("outcry {version}")),
            ],
            json_fields: vec![("conditions", json!({ "date": date, "version": version }))],
            ..Report::default()
        }
    }

    pub(crate) fn status(&self) -> Status {
        match self.of_drill {
            Some((status, _)) => status,
            None if self.void_reason.is_some() => Status::Inconclusive,
            None => status(&self.verdicts, self.planned, self.is_strict),
        }
    }

    /// Whether the run has passed and nothing is unclear.
    pub(super) fn is_clean(&self) -> bool {
        self.status() == Status::Passed && self.count(Outcome::Unclear) == 0
    }

    /// The failed scenario with the lowest seed.
    pub(super) fn first_failure(&self) -> Option<&Verdict> {
        let first = |outcome| {
            self.verdicts.iter().filter(|it| it.outcome == outcome).min_by_key(|it| it.seed)
        };
        first(Outcome::Failed).or(first(Outcome::Unclear).filter(|_| self.is_strict))
    }

    /// The scenarios that have failed with several seeds, grouped by the checks that failed.
    fn equal_failures(&self) -> Vec<String> {
        let mut groups: Vec<(&Verdict, Vec<String>)> = Vec::new();
        for verdict in self.verdicts.iter().filter(|verdict| verdict.outcome == Outcome::Failed) {
            let is_equal = |first: &Verdict| {
                first.scenario == verdict.scenario && failed_checks(first) == failed_checks(verdict)
            };
            match groups.iter_mut().find(|(first, _)| is_equal(first)) {
                Some((_, seeds)) => seeds.push(verdict.seed.to_string()),
                None => groups.push((verdict, vec![verdict.seed.to_string()])),
            }
        }
        let line = |(first, seeds): &(&Verdict, Vec<String>)| {
            let noun = if seeds.len() > 1 { "seeds" } else { "seed" };
            let checks = failed_checks(first).join(", ");
            format!(
                "With {noun} {}, {} fails the check: {checks}.",
                seeds.join(", "),
                first.scenario
            )
        };
        groups.iter().map(line).collect()
    }

    /// Sentences about the run as a whole.
    pub(super) fn remarks(&self) -> Vec<String> {
        let mut remarks = if self.has_several_seeds { self.equal_failures() } else { Vec::new() };
        if self.verdicts.iter().any(|verdict| verdict.is_random) {
            remarks.push(RANDOM_BOT.to_owned());
        }
        remarks.extend(self.run_files.as_deref().map(kept_text));
        remarks
    }

    /// The columns of the table of kinds against faults: the kinds of request that the bot has sent.
    pub(super) fn used_kinds(&self) -> Vec<RequestKind> {
        let is_used = |kind: &RequestKind| {
            self.verdicts.iter().any(|it| it.kinds.get(kind).is_some_and(Option::is_some))
        };
        RequestKind::ALL.into_iter().filter(is_used).collect()
    }

    /// Its rows. A cell is `None` if the scenario does not apply to the kind.
    pub(super) fn kind_rows(&self) -> Vec<(String, Vec<Option<Outcome>>)> {
        let used = self.used_kinds();
        let rows = self.verdicts.iter().map(|verdict| {
            let cell = |kind| {
                Some(verdict.kinds.get(kind)?.as_ref().map_or(Outcome::NotTried, |it| it.outcome))
            };
            (self.name(verdict), Vec::from_iter(used.iter().map(cell)))
        });
        rows.filter(|it| it.1.iter().any(Option::is_some)).collect()
    }

    /// The sentence below the table, which may be empty.
    pub(super) fn unused_kinds(&self) -> String {
        let used = self.used_kinds();
        let unused = RequestKind::ALL.into_iter().filter(|kind| {
            !used.contains(kind) && self.verdicts.iter().any(|it| it.kinds.contains_key(kind))
        });
        match Vec::from_iter(unused.map(RequestKind::name)).join(", ").as_str() {
            "" => String::new(),
            names => format!("Not tried, because the bot sent none without a fault: {names}."),
        }
    }

    pub(super) fn count(&self, outcome: Outcome) -> usize {
        self.verdicts.iter().filter(|it| it.outcome == outcome).count()
    }

    /// Tells the runs of one scenario apart.
    pub(super) fn name(&self, verdict: &Verdict) -> String {
        match self.has_several_seeds {
            true => format!("{}, seed {}", verdict.scenario, verdict.seed),
            false => verdict.scenario.clone(),
        }
    }

    /// The result as one sentence, without a full stop.
    pub(super) fn conclusion(&self) -> String {
        if let Some((_, conclusion)) = &self.of_drill {
            return conclusion.clone();
        }
        if let Some(failure) = &self.void_reason {
            return failure.clone();
        }
        let (all, passed) = (count(self.planned, "scenario"), self.count(Outcome::Passed));
        let broken = self.verdicts.iter().filter(|it| it.is_broken).count();
        let unclear = self.count(Outcome::Unclear);
        let has_traded = has_traded(&self.verdicts);
        match self.status() {
            Status::Passed | Status::Failed if unclear > 0 && self.count(Outcome::Failed) == 0 => {
                format!("The result is unclear in {unclear} of {all}")
            }
            Status::Failed => format!("The bot failed {} of {all}", self.count(Outcome::Failed)),
            Status::Passed if passed == self.planned => format!("The bot passed {passed} of {all}"),
            Status::Passed => format!("The bot passed {passed} of {all}, and failed none"),
            Status::Inconclusive if self.verdicts.len() < self.planned => {
                format!("The run was stopped after {} of {all}", self.verdicts.len())
            }
            Status::Inconclusive if broken > 0 => format!("{broken} of {all} could not be judged"),
            Status::Inconclusive if passed > 0 && !has_traded => {
                "The bot placed no order, so no fault met one".to_owned()
            }
            Status::Inconclusive => "No fault was tried on the bot with a clear result".to_owned(),
        }
    }
}

fn failed_checks(verdict: &Verdict) -> Vec<String> {
    let failed = verdict.findings.iter().filter(|(_, finding)| finding.outcome == Outcome::Failed);
    failed.map(|(check, _)| format!("{} ({})", check.title(), check.name())).collect()
}

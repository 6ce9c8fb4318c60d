//! The report files of `outcry drill bot`. They have the formats of `certify`, with an entry for each fault and each check.

use std::path::PathBuf;

use anyhow::Result;
use bot_runner::problems::Problem;
use cli_support::report_file::ReportFile;
use html_page::Fact;
use serde_json::Value;

use crate::judge::Finding;
use crate::positions::ConditionalOrders;
use crate::record::Entry;
use crate::report::{self, Report};
use crate::text::Millis;
use crate::timeline;
use crate::truth::Orders;
use crate::verdict::{Status, Verdict};

/// The result of one fault or one check.
pub struct DrillFinding {
    pub name: String,
    pub finding: Finding,
    /// When the fault began; `None` for a check.
    pub began: Option<Millis>,
}

pub struct DrillReport<'a> {
    /// The bot's command line.
    pub command: String,
    /// What was tested: for people, and as JSON.
    pub facts: Vec<Fact>,
    pub conditions: Value,
    /// The exchange's outages and losses: as a section of the page, and as JSON.
    pub faults_html: String,
    pub faults_json: Value,
    pub status: Status,
    pub conclusion: String,
    pub is_strict: bool,
    pub findings: &'a [DrillFinding],
    pub record: &'a [Entry],
    pub orders: &'a Orders,
    pub exits: &'a [(Millis, String)],
    pub problems: &'a [Problem],
    /// The folder with what the runs have written.
    pub run_files: Option<PathBuf>,
}

impl DrillReport<'_> {
    pub fn write(self, files: &[ReportFile]) -> Result<()> {
        let faults = self.findings.iter().filter_map(|row| {
            Some(timeline::Action { time: row.began?, text: row.name.clone(), earlier_entries: 0 })
        });
        let history = timeline::History {
            record: self.record,
            orders: self.orders,
            conditional_orders: &ConditionalOrders::new(),
            actions: &Vec::from_iter(faults),
            exits: self.exits,
            started: self.record.first().map_or(0, |entry| entry.time),
        };
        let verdict = |DrillFinding { name, finding, began }: &DrillFinding| Verdict {
            scenario: name.clone(),
            outcome: finding.outcome,
            evidence: finding.evidence.clone(),
            timeline: match (began, finding.entry) {
                (None, None) => Vec::new(),
                _ => timeline::rows(history, *began, finding.entry),
            },
            ..Verdict::default()
        };
        let report = Report {
            of_drill: Some((self.status, self.conclusion)),
            facts: self.facts,
            drill_html: self.faults_html,
            json_fields: vec![("conditions", self.conditions), ("faults", self.faults_json)],
            command: self.command,
            verdicts: self.findings.iter().map(verdict).collect(),
            is_strict: self.is_strict,
            problems: self.problems.to_vec(),
            run_files: self.run_files,
            duration: self
                .record
                .last()
                .map_or(0, |last| last.time.saturating_sub(history.started)),
            ..Report::default()
        };
        files.iter().try_for_each(|file| report::write(&report, file))
    }
}

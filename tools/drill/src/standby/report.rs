//! The report of the standby drill, as text, HTML, JSON and JUnit.

use std::ops::Range;

use anyhow::Result;
use cli_support::report_file::{ReportFile, ReportFormat};
use html_page::html_page;
use serde_json::json;

use super::checks::{Evidence, Loss, Takeover};
use crate::options::DrillStandby;
use crate::report::{OrderCounts, Timeline, html, json, junit, milliseconds, percentile};
use crate::traders::Load;
use crate::verdict::Check;

pub(super) struct Report {
    nodes: u8,
    delay_ms: u64,
    orders: usize,
    load: Load,
    /// The orders that were sent before, during and after the return of the old primary.
    counts: [OrderCounts; 3],
    /// The median and the p99 before the first fault.
    lag_ms: [u64; 2],
    disaster: Takeover,
    switchover: Takeover,
    loss: Loss,
    /// Of the forced promotion, and of the switchover.
    timelines: [Timeline; 2],
    checks: Vec<Check>,
}

/// A timeline goes on for this long after the first order on the new primary.
const SHOWN_AFTER_US: u64 = 500_000;
const HEADINGS: [&str; 8] = [
    "Takeover",
    "Recovery time",
    "Acknowledged orders lost",
    "Trading lost",
    "Orders",
    "No response",
    "Rejected",
    "p99 latency",
];
const NOTES: &str = "\
    <dt>Recovery time<dd>From the fault or the request to the first order that the new primary accepted. The drill \
    promotes at once, so add the time that an operator needs to decide.\
    <dt>Trading lost<dd>From the last command that the standby had to the last order of the lost site.";

impl Report {
    pub(super) fn of(
        args: &DrillStandby,
        load: Load,
        mut lags_ms: Vec<u64>,
        [disaster, switchover]: [Takeover; 2],
        return_us: Range<u64>,
        evidence: &Evidence,
    ) -> Report {
        lags_ms.sort_unstable();
        let no_roles = vec![Vec::new(); usize::from(args.nodes) + 1];
        let timeline = |takeover: Takeover| {
            let fault = takeover.began_us..takeover.began_us + takeover.recovery_us;
            Timeline::around(
                fault.clone(),
                fault.end + SHOWN_AFTER_US,
                &evidence.requests,
                &no_roles,
            )
        };
        let Evidence { requests, findings, .. } = evidence;
        let times = [0..return_us.start, return_us.clone(), return_us.end..u64::MAX];
        Report {
            load,
            counts: times.map(|time| OrderCounts::of(requests.sent_in(time), requests, findings)),
            nodes: args.nodes,
            delay_ms: args.delay,
            orders: requests.count(),
            lag_ms: [50, 99].map(|percent| percentile(&lags_ms, percent)),
            disaster,
            switchover,
            timelines: [disaster, switchover].map(timeline),
            loss: evidence.loss(&disaster),
            checks: evidence.checks(&disaster),
        }
    }

    pub(super) fn has_passed(&self) -> bool {
        self.checks.iter().all(|check| check.verdict.failures().is_empty())
    }

    fn rows(&self) -> [[String; 8]; 3] {
        let time = |us: u64| format!("{} ms", milliseconds(us));
        let row = |name: &str, recovery: &str, span: &str, counts: &OrderCounts| {
            [
                name.to_owned(),
                recovery.to_owned(),
                counts.lost.to_string(),
                span.to_owned(),
                counts.orders.to_string(),
                counts.unknown.to_string(),
                counts.rejected().to_string(),
                time(counts.latency_us[1]),
            ]
        };
        let [forced, returned, planned] = &self.counts;
        let span = format!("{} ms", self.loss.span_ms);
        [
            row("Lost site, forced", &time(self.disaster.recovery_us), &span, forced),
            row("Return, until fenced", "-", "-", returned),
            row("Planned switchover", &time(self.switchover.recovery_us), "0 ms", planned),
        ]
    }

    fn return_text(&self) -> String {
        format!(
            "Of {} orders and cancels, {} were acknowledged and lost. lost.json also lists {} that got no response.",
            self.orders,
            self.counts.iter().map(|counts| counts.lost).sum::<u64>(),
            self.loss.unacknowledged,
        )
    }

    pub(super) fn text(&self) -> String {
        let [median, p99] = self.lag_ms;
        let mut text = format!(
            "With {} ms of delay each way, the standby's lag before the fault was {median} ms (median) and {p99} ms (p99).\n\n",
            self.delay_ms
        );
        for [name, cells @ ..] in [HEADINGS.map(str::to_owned)].into_iter().chain(self.rows()) {
            text += &format!("{name:<20}");
            for (heading, cell) in HEADINGS[1..].iter().zip(cells) {
                text += &format!("{cell:>0$}", heading.len() + 3);
            }
            text += "\n";
        }
        text += &format!("\n{}\n\n", self.return_text());
        for Check { name, verdict } in &self.checks {
            text += &format!("{name:<15}{}: {}\n", verdict.as_str(), verdict.details().join("; "));
        }
        text += if self.has_passed() { "\npassed" } else { "\nFAILED: a guarantee was violated" };
        if let Some(shortfall) = self.load.shortfall() {
            text += &format!("; {shortfall}");
        }
        text + "\n"
    }

    pub(super) fn write(&self, file: &ReportFile) -> Result<()> {
        file.write(&match file.format {
            ReportFormat::Html => self.page(),
            ReportFormat::Json => self.document(),
            ReportFormat::Junit => {
                junit::of_checks("outcry drill standby", &self.checks, &self.text())
            }
        })
    }

    fn page(&self) -> String {
        let (class, word, sentence) = if self.has_passed() {
            ("good", "Passed", "Every lost order is listed, and no id was used twice.")
        } else {
            ("bad", "Failed", "A guarantee was violated.")
        };
        let Report { nodes, delay_ms, orders, lag_ms: [median, p99], .. } = self;
        let mut body = format!(
            "<p class=\"state {class}\">{word}</p>\n<h1>{sentence}{}</h1>\n<dl class=\"totals\">\
             <div><dt>Nodes of the primary<dd>{nodes}</div><div><dt>Delay each way<dd>{delay_ms} ms</div>\
             <div><dt>Lag before the fault, median / p99<dd>{median} / {p99} ms</div><div><dt>Orders<dd>{orders}</div></dl>\n\
             <h2>Results</h2>\n<table><thead><tr>{}</thead>\n",
            html::shortfall(&self.load),
            HEADINGS.map(|heading| format!("<th scope=\"col\">{heading}")).concat()
        );
        for [name, cells @ ..] in self.rows() {
            body += &format!("<tr><th scope=\"row\">{name}");
            for (heading, cell) in HEADINGS[1..].iter().zip(cells) {
                body += &format!("<td data-label=\"{heading}\">{cell}");
            }
        }
        body += &format!(
            "</table>\n<dl class=\"notes\">{NOTES}<dt>Orders<dd>{}</dl>\n<h2>Checks</h2>\n{}",
            self.return_text(),
            html::check_list(&self.checks)
        );
        body += &format!(
            "<h2>Accepted orders and latency</h2>\n<p>Node {} is the second site. The shaded time is the recovery.</p>\n",
            nodes + 1
        );
        let [forced, _, planned] = self.rows();
        for ([name, recovery, ..], timeline) in [forced, planned].iter().zip(&self.timelines) {
            body += &html::figure(name, &format!("recovery {recovery}"), timeline);
        }
        html_page("Standby drill", html::STYLE, &body)
    }

    fn document(&self) -> String {
        let [forced, returned, planned] = &self.counts;
        let document = json!({
            "isPassed": self.has_passed(),
            "nodes": self.nodes,
            "delayMs": self.delay_ms,
            "orders": self.orders,
            "lagMs": { "p50": self.lag_ms[0], "p99": self.lag_ms[1] },
            "load": json::load(&self.load),
            "forced": json::with_counts(json!({
                "recoveryUs": self.disaster.recovery_us,
                "lostMs": self.loss.span_ms,
                "reportedLagMs": self.disaster.reported_lag_ms,
                "lostWithoutResponse": self.loss.unacknowledged,
                "lostBeforeFence": returned.lost,
            }), forced),
            "return": json::with_counts(json!({}), returned),
            "switchover": json::with_counts(json!({ "recoveryUs": self.switchover.recovery_us }), planned),
            "checks": Vec::from_iter(self.checks.iter().map(json::check)),
        });
        format!("{document:#}\n")
    }
}

//! The files of `outcry load --report`: latency against rate.

use cli_support::build_profile;
use cli_support::report_file::ReportFormat;
use html_page::chart::{self, Axis, Chart, Series, Shape, Unit, list};
use html_page::junit::{Case, Status, Suite};
use html_page::{Fact, escaped, notice};
use load::Percentiles;
use serde_json::{Map, Value, json};

use super::problems::problem_of;
use super::sweep::{PERCENTILES, RESPONSES, Run, TRADES, latency_cells, microseconds};

const STYLE: &str = "
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 420px), 1fr)); gap: 0 24px; }
.line0 { --paint: var(--buy); }
.line1 { --paint: var(--warn); --dashes: 8 3; --border: dashed; }
.line2 { --paint: var(--sell); --dashes: 4 3; --border: dashed; }
.line3 { --paint: var(--ink3); --dashes: 1 3; --border: dotted; }
table { width: 100%; margin-top: 12px; border-collapse: collapse; font-size: 12px; }
th, td { padding: 4px 2px; text-align: right; border-bottom: 1px solid var(--line); }
td.state { white-space: normal; }
";

pub(super) struct Report {
    /// When it ran, against what, and how the orders were sent.
    pub(super) method: String,
    pub(super) build: &'static str,
    pub(super) runs: Vec<Run>,
    /// A stop signal has kept some rates from running.
    pub(super) is_interrupted: bool,
}

impl Report {
    pub(super) fn is_passed(&self) -> bool {
        !self.is_interrupted && self.runs.iter().all(|run| problem_of(&run.report).is_none())
    }

    pub(super) fn text(&self, format: ReportFormat) -> String {
        match format {
            ReportFormat::Html => self.page(),
            ReportFormat::Json => self.document(),
            ReportFormat::Junit => self.suite(),
        }
    }

    fn page(&self) -> String {
        let mut runs = Vec::from_iter(&self.runs);
        runs.sort_by_key(|run| run.rate);
        let rates = Vec::from_iter(runs.iter().map(|run| run.rate));
        let responses = column("Responses", RESPONSES, &runs, |run| &run.report.latency);
        let trades = column("Trades", TRADES, &runs, |run| &run.trades);
        let body = format!(
            "<h1>Latency against the rate of orders and cancels</h1>\n<p>{}</p>\n{}{}",
            escaped(&self.method),
            notice("plain", "Build", build_profile::NOTICE),
            chart::group(&Axis::Rates(&rates), &(responses + &trades))
        );
        chart::page("Load test", STYLE, &body)
    }

    fn document(&self) -> String {
        let percentiles = |times: &Percentiles| {
            let names = PERCENTILES.map(str::to_owned).into_iter();
            microseconds(times).map(|values| Map::from_iter(names.zip(values.map(Value::from))))
        };
        let runs = self.runs.iter().map(|run| {
            json!({
                "rate": run.rate,
                "answered": run.report.throughput,
                "responsesUs": percentiles(&run.report.latency),
                "tradesUs": percentiles(&run.trades),
                "problem": problem_of(&run.report),
            })
        });
        let runs = Vec::from_iter(runs);
        let document = json!({
            "isPassed": self.is_passed(),
            "build": self.build,
            "method": self.method,
            "runs": runs,
        });
        format!("{document:#}\n")
    }

    fn suite(&self) -> String {
        let case = |run: &Run| {
            let status = problem_of(&run.report).map_or(Status::Passed, Status::Failed);
            Case { output: run.report.to_string(), ..Case::new(&format!("{}/s", run.rate), status) }
        };
        let mut cases = Vec::from_iter(self.runs.iter().map(case));
        if self.is_interrupted {
            cases.push(Case::new("all rates", Status::Failed("interrupted".to_owned())));
        }
        let mut facts = vec![Fact::new("Method", &self.method)];
        facts.extend(build_profile::NOTICE.map(|notice| Fact::new("Build", notice)));
        Suite { command: "load", facts: &facts, cases, ..Suite::default() }.to_string()
    }
}

/// The chart and the table of one latency.
fn column(title: &str, meaning: &str, runs: &[&Run], times: fn(&Run) -> &Percentiles) -> String {
    let measured = runs.iter().filter_map(|run| Some((run.rate, microseconds(times(run))?)));
    let measured = Vec::from_iter(measured);
    let table = table(runs, times);
    if measured.is_empty() {
        return format!("<div><h2>{title}</h2><small>None was timed.</small>{table}</div>\n");
    }
    let series = PERCENTILES.iter().enumerate().map(|(index, name)| {
        let rows = measured.iter().map(|(rate, values)| list([*rate, values[index]]));
        Series::new(Shape::Points, &format!("line{index}"), name, &list(rows))
    });
    // Both charts have the same axis, so that they can be compared.
    let all = runs.iter().flat_map(|run| [&run.report.latency, &run.trades]);
    let chart = Chart {
        title,
        description: "Latency against rate. The table has the values",
        unit: Unit::LogMicroseconds,
        axis_values: &Vec::from_iter(all.filter_map(microseconds).flatten()),
        series: series.collect(),
        ..Chart::default()
    };
    format!("<div>{}<small>Measured {meaning}.</small>{table}</div>\n", chart.html())
}

/// Six columns fit the screen of a phone.
fn table(runs: &[&Run], times: fn(&Run) -> &Percentiles) -> String {
    let names = ["rate", "answered"].iter().chain(&PERCENTILES);
    let heading = String::from_iter(names.map(|name| format!("<th>{name}")));
    let mut rows = String::new();
    for run in runs {
        rows += &format!("<tr><td>{}<td>{}", run.rate, run.report.throughput);
        rows.extend(latency_cells(times(run)).map(|cell| format!("<td>{cell}")));
        if let Some(problem) = problem_of(&run.report) {
            rows += &format!(
                "<tr><td colspan=\"6\" class=\"state bad\">at {}: {}",
                run.rate,
                escaped(&problem)
            );
        }
        rows += "\n";
    }
    format!(
        "<table>\n<tr><th colspan=\"2\">per second<th colspan=\"4\">microseconds\n<tr>{heading}\n{rows}</table>"
    )
}

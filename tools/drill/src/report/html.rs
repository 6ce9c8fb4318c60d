//! The report as one self-contained page in the web UI's design: verdict, table, and a timeline for each
//! fault.

use html_page::{chart, escaped, fact_list, notice};

use super::summary::Report;
use super::table::{Column, grid, results};
use crate::recovery::time_text;
use crate::verdict::{Check, Verdict};

pub(crate) const STYLE: &str = include_str!("page.css");

const UNCHECKED: Column = ("Unchecked", |row| row.counts.unchecked.to_string());
const DETAIL_COLUMNS: [Column; 8] = [
    ("Longest failover", |row| time_text(row.first_us[2])),
    ("Executed twice", |row| row.counts.twice.to_string()),
    ("Rejected but executed", |row| row.counts.denied.to_string()),
    ("No response", |row| row.counts.unknown.to_string()),
    ("No response, executed", |row| row.counts.executed.to_string()),
    ("Elections", |row| row.elections.to_string()),
    ("Usual wait", |row| time_text(row.usual_wait_us)),
    ("Downtime budget", |row| format!("{}.{} %", row.budget_share() / 10, row.budget_share() % 10)),
];

const CLIENT_COLUMNS: [Column; 7] = [
    ("Orders", |row| row.counts.orders.to_string()),
    ("Rejected", |row| row.counts.rejected().to_string()),
    ("Median latency", |row| time_text(row.counts.latency_us[0])),
    ("p99 latency", |row| time_text(row.counts.latency_us[1])),
    ("Longest latency", |row| time_text(row.counts.latency_us[2])),
    ("Backlog answered after", |row| {
        row.backlog_us.map_or_else(|| "not answered".to_owned(), time_text)
    }),
    ("Killed node ready after", |row| row.ready_us.map_or_else(|| "–".to_owned(), time_text)),
];

const CLIENT_NOTES: &str = "\
    <dt>Orders<dd>Orders and cancels, with those before and after each fault. Each is in one row.\
    <dt>Latency<dd>From an order's time in the schedule to its response.\
    <dt>Backlog<dd>From the fault until the waiting orders were answered, and no response took 100&nbsp;ms more than the fastest.";

const RESULT_NOTES: &str = "\
    <dt>Failover<dd>The time from the fault to the first response to a new order at another node.\
    <dt>Outage, RTO<dd>The longest time in which no node served an order, and the most that is allowed. A wait that \
    was usual before the fault is no outage.\
    <dt>Downtime<dd>All outages of the worst run together. Without --rto, the RTO limits this sum too.\
    <dt>Lost orders<dd>Acknowledged orders and cancels that a log lacks, in all runs.\
    <dt>Lost time, RPO<dd>From the oldest lost order of a run to its fault, and the most that is allowed.\
    <dt>Marks<dd>A dot: all is well. A triangle: a target was missed. A ring: it was not checked, or only in part. \
    A square: a guarantee was violated.";

const DETAIL_NOTES: &str = "\
    <dt>No response<dd>The trader queried the order by its client order id, and never sent it again.\
    <dt>Usual wait<dd>How long no node served an order, at least twice, before a fault. An outage is over half as long \
    again, or a response was lost in it.\
    <dt>Downtime budget<dd>The downtime, as a share of the 8.64&nbsp;s a day that an \
    availability of 99.99&nbsp;% allows.";

pub(super) fn page(report: &Report, enforce_targets: bool) -> String {
    let verdict = verdict(report, enforce_targets);
    let tables = tables(report, enforce_targets);
    chart::page(
        "Failover drill",
        STYLE,
        &[verdict, tables, checks(report), timelines(report)].concat(),
    )
}

fn verdict(report: &Report, enforce_targets: bool) -> String {
    let totals = format!(
        "<dl class=\"totals\">\
         <div><dt>Nodes<dd>{}</div><div><dt>Duration<dd>{} s</div><div><dt>Orders<dd>{}</div>\
         <div><dt>Orders a second<dd>{}</div><div><dt>Commands in every log<dd>{}</div></dl>\n",
        report.nodes, report.seconds, report.total.orders, report.load.reached, report.commands
    );
    [
        report.conclusion(enforce_targets).heading(&report.load),
        totals,
        notice("bad", "Violated guarantees", report.all_violations()),
        notice("late", "Missed targets", report.all_missed(enforce_targets)),
        notice("plain", "Not tested", &report.left_out),
    ]
    .concat()
}

fn tables(report: &Report, enforce_targets: bool) -> String {
    let mut details = DETAIL_COLUMNS.to_vec();
    if report.total.unchecked > 0 {
        details.push(UNCHECKED);
    }
    let rejections = match report.total.rejected() {
        0 => String::new(),
        _ => format!("<dt>Rejected<dd>{}.", report.total.rejections_text()),
    };
    format!(
        "<h2>Results by fault</h2>\n{}<dl class=\"notes\">{RESULT_NOTES}</dl>\n{}\
         <h2>Details</h2>\n{}<dl class=\"notes\">{DETAIL_NOTES}</dl>\n\
         <h2>What the clients saw</h2>\n{}<dl class=\"notes\">{CLIENT_NOTES}{rejections}</dl>\n",
        results(report, enforce_targets).html(),
        fact_list(&report.facts()),
        grid(report, &details, enforce_targets).html(),
        grid(report, &CLIENT_COLUMNS, enforce_targets).html(),
    )
}

fn checks(report: &Report) -> String {
    if report.checks.is_empty() {
        return String::new();
    }
    format!("<h2>Other checks</h2>\n{}", check_list(&report.checks))
}

pub(crate) fn check_list(checks: &[Check]) -> String {
    let item = |Check { name, verdict }: &Check| {
        let class = match verdict {
            Verdict::Passed(_) => "good",
            Verdict::Failed(_) => "bad",
            Verdict::LeftOut(_) => "plain",
        };
        let (result, details) = (verdict.as_str(), escaped(&verdict.details().join("; ")));
        format!("<dt><span class=\"state {class}\">{name}: {result}</span><dd>{details}")
    };
    format!("<dl class=\"checks\">{}</dl>\n", String::from_iter(checks.iter().map(item)))
}

fn timelines(report: &Report) -> String {
    let mut html =
        "<h2>The worst run of each fault</h2>\n<p>The shaded time is the fault. The axis counts from its start.</p>\n".to_owned();
    for row in &report.rows {
        for timeline in [&row.slowest].into_iter().chain(&row.with_longest_outage) {
            let downtime = time_text(timeline.outages.total_us());
            let outage = time_text(timeline.outages.longest_us());
            html += &timeline
                .html(row.fault.title(), &format!("downtime {downtime}, longest outage {outage}"));
        }
    }
    html
}

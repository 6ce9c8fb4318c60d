//! The report as one self-contained page in the web UI's design: verdict, table, and a timeline for each
//! fault.

use cli_support::text::count;
use html_page::{escaped, html_page};

use super::summary::{Report, Row, milliseconds};
use super::timeline::Timeline;
use crate::fault::FailoverTarget;
use crate::roles::Role;
use crate::traders::Load;
use crate::verdict::{Check, Verdict};

pub(crate) const STYLE: &str = include_str!("page.css");
/// This many labels of the time axis fit on a phone.
const TICKS_MAX: u64 = 5;
const ROLES: [Role; 4] = [Role::Leader, Role::Follower, Role::Learner, Role::Unreachable];

/// A heading, and the text of its cells.
type Column = (&'static str, fn(&Row) -> String);

const P99_HEADING: &str = "p99 failover";
const TARGET_HEADING: &str = "Target, median / p99";
const UNCHECKED_HEADING: &str = "Unchecked";
const COLUMNS: [Column; 14] = [
    ("Runs", |row| row.runs.to_string()),
    ("Median failover", |row| format!("{} ms", milliseconds(row.first_us[0]))),
    (P99_HEADING, |row| format!("{} ms", milliseconds(row.first_us[1]))),
    ("Longest failover", |row| format!("{} ms", milliseconds(row.first_us[2]))),
    (TARGET_HEADING, |row| {
        let target =
            |it: FailoverTarget| format!("{} / {} ms", it.p50_us / 1_000, it.p99_us / 1_000);
        row.target.map_or_else(|| "none".to_owned(), target)
    }),
    ("Lost", |row| row.counts.lost.to_string()),
    ("Executed twice", |row| row.counts.twice.to_string()),
    ("Rejected but executed", |row| row.counts.denied.to_string()),
    (UNCHECKED_HEADING, |row| row.counts.unchecked.to_string()),
    ("No response", |row| row.counts.unknown.to_string()),
    ("No response, executed", |row| row.counts.executed.to_string()),
    ("Elections", |row| row.elections.to_string()),
    ("Downtime", |row| time(row.downtime.total_us)),
    ("Downtime budget", |row| format!("{}.{} %", row.budget_share() / 10, row.budget_share() % 10)),
];

const CLIENT_COLUMNS: [Column; 7] = [
    ("Orders", |row| row.counts.orders.to_string()),
    ("Rejected", |row| row.counts.rejected().to_string()),
    ("Median latency", |row| time(row.counts.latency_us[0])),
    ("p99 latency", |row| time(row.counts.latency_us[1])),
    ("Longest latency", |row| time(row.counts.latency_us[2])),
    ("Backlog answered after", |row| {
        row.backlog_us.map_or_else(|| "not answered".to_owned(), time)
    }),
    ("Killed node ready after", |row| row.ready_us.map_or_else(|| "–".to_owned(), time)),
];

const CLIENT_NOTES: &str = "\
    <dt>Orders<dd>Orders and cancels, with those before and after each fault. Each is in one row.\
    <dt>Latency<dd>From an order's time in the schedule to its response.\
    <dt>Backlog<dd>From the fault until the waiting orders were answered, and no response was 100&nbsp;ms late.";

const NOTES: &str = "\
    <dt>Failover<dd>The time from the fault to the first response to a new order at another node.\
    <dt>No response<dd>The trader queried the order by its client order id, and never sent it again.\
    <dt>Downtime<dd>All times of the worst run in which no node served an order.\
    <dt>Downtime budget<dd>The downtime, as a share of the 8.64&nbsp;s a day that an \
    availability of 99.99&nbsp;% allows.";

pub(super) fn page(report: &Report, enforce_targets: bool) -> String {
    let verdict = verdict(report, enforce_targets);
    let tables = tables(report, enforce_targets);
    html_page(
        "Failover drill",
        STYLE,
        &[verdict, tables, checks(report), timelines(report)].concat(),
    )
}

fn verdict(report: &Report, enforce_targets: bool) -> String {
    let incomplete = report
        .incompleteness()
        .map(|reason| format!("What was checked violated no guarantee, but {reason}."));
    let (class, word, sentence) = if !report.has_kept_guarantees() {
        ("bad", "Failed", "A guarantee was violated.")
    } else if let Some(sentence) = &incomplete {
        ("late", "Incomplete", sentence.as_str())
    } else if enforce_targets && !report.missed().is_empty() {
        ("late", "Failed", "Nothing was lost, but a target was missed.")
    } else {
        ("good", "Passed", "No acknowledged order is missing, and none was executed twice.")
    };
    let mut text = format!(
        "<p class=\"state {class}\">{word}</p>\n<h1>{sentence}{}</h1>\n<dl class=\"totals\">\
         <div><dt>Nodes<dd>{}</div><div><dt>Duration<dd>{} s</div><div><dt>Orders<dd>{}</div>\
         <div><dt>Orders a second<dd>{}</div><div><dt>Symbols<dd>{}</div>\
         <div><dt>Commands in every log<dd>{}</div></dl>\n",
        shortfall(&report.load),
        report.nodes,
        report.seconds,
        report.total.orders,
        report.load.reached,
        report.load.symbols,
        report.commands
    );
    let missed = if enforce_targets { report.missed() } else { Vec::new() };
    for (class, heading, lines) in [
        ("bad", "Violated guarantees", &report.all_violations()),
        ("late", "Missed targets", &missed),
        ("plain", "Not tested", &report.left_out),
    ] {
        // A unit stays with its number.
        let item = |line: &String| format!("<li>{}", escaped(line).replace(" ms", "&nbsp;ms"));
        if !lines.is_empty() {
            let items: String = lines.iter().map(item).collect();
            text += &format!(
                "<section class=\"list {class}\"><h2>{heading}</h2><ul>{items}</ul></section>\n"
            );
        }
    }
    text
}

/// A further sentence for the heading, if the load was not reached.
pub(crate) fn shortfall(load: &Load) -> String {
    load.shortfall().map(|shortfall| format!(" But {shortfall}.")).unwrap_or_default()
}

fn time(us: u64) -> String {
    if us < 1_000_000 {
        format!("{} ms", milliseconds(us))
    } else {
        format!("{} s", milliseconds(us / 1_000))
    }
}

fn tables(report: &Report, enforce_targets: bool) -> String {
    let mut columns = COLUMNS.to_vec();
    columns.retain(|(name, _)| enforce_targets || *name != TARGET_HEADING);
    columns.retain(|(name, _)| enforce_targets || report.has_p99() || *name != P99_HEADING);
    columns.retain(|(name, _)| report.total.unchecked > 0 || *name != UNCHECKED_HEADING);
    let triangle = if enforce_targets { "A triangle: a target was missed. " } else { "" };
    let rejections = match report.total.rejected() {
        0 => String::new(),
        _ => format!("<dt>Rejected<dd>{}.", report.total.rejections_text()),
    };
    format!(
        "<h2>Results by fault</h2>\n{}<dl class=\"notes\"><dt>Marks<dd>A dot: all is well. {triangle}\
         A ring: it was not checked, or only in part. A square: a guarantee was violated.{NOTES}</dl>\n\
         <h2>What the clients saw</h2>\n{}<dl class=\"notes\">{CLIENT_NOTES}{rejections}</dl>\n",
        table(report, &columns, enforce_targets),
        table(report, &CLIENT_COLUMNS, enforce_targets),
    )
}

fn table(report: &Report, columns: &[Column], enforce_targets: bool) -> String {
    let headings: String =
        columns.iter().map(|(name, _)| format!("<th scope=\"col\">{name}")).collect();
    let mut text = format!("<table><thead><tr><th scope=\"col\">Fault{headings}</thead>\n");
    for row in &report.rows {
        let is_in_time = !enforce_targets || row.missed().is_empty();
        let class = match (row.has_passed() && row.violations().is_empty(), is_in_time) {
            (false, _) => "state bad",
            (true, false) => "state late",
            (true, true) if row.counts.unchecked > 0 => "state plain",
            (true, true) => "state good",
        };
        // A narrow screen shows each label beside its cell.
        let cell = |(name, value): Column| format!("<td data-label=\"{name}\">{}", value(row));
        let (title, cells) =
            (escaped(row.fault.title()), columns.iter().copied().map(cell).collect::<String>());
        text += &format!("<tr><th scope=\"row\"><span class=\"{class}\">{title}</span>{cells}\n");
    }
    text + "</table>\n"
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
    let key = |role: Role| format!("<li><i class=\"{}\"></i>{}", role.as_str(), role_name(role));
    let mut text = format!(
        "<h2>The worst run of each fault</h2>\n<ul class=\"legend\">\
         <li><i class=\"orders\"></i>accepted orders<li><i class=\"latency\"></i>longest latency\
         <li><i class=\"failed\"></i>rejected or without a response<li><i class=\"fault\"></i>fault{}</ul>\n",
        ROLES.map(key).concat()
    );
    for row in &report.rows {
        let note = format!("downtime {}", time(row.downtime.total_us));
        text += &figure(row.fault.title(), &note, &row.slowest);
    }
    text
}

pub(crate) fn figure(title: &str, note: &str, timeline: &Timeline) -> String {
    let mut lanes: String =
        (0..timeline.responses.len()).map(|node| lane(timeline, node)).collect();
    let longest = timeline.latencies_us.iter().copied().max().unwrap_or(0);
    lanes += &client_lane(
        timeline,
        "latency",
        &format!("up to {}", time(longest)),
        &timeline.latencies_us,
    );
    if let failed @ 1.. = timeline.failures.iter().sum::<u64>() {
        lanes +=
            &client_lane(timeline, "failed", &count(failed as usize, "order"), &timeline.failures);
    }
    format!(
        "<figure><figcaption><h3>{}</h3><span>{note}</span>\
         <span>one bar is {} ms</span></figcaption>\n{lanes}{}</figure>\n",
        escaped(title),
        timeline.bar_us / 1_000,
        axis(timeline),
    )
}

const fn role_name(role: Role) -> &'static str {
    match role {
        Role::Leader => "leader",
        Role::Follower => "follower",
        Role::Learner => "joining",
        Role::Unreachable => "no response",
    }
}

fn bars(timeline: &Timeline) -> usize {
    timeline.responses.iter().map(Vec::len).max().unwrap_or(0).max(1)
}

/// The time of the fault, and a bar for each value. `most` fills the height.
fn bar_shapes(timeline: &Timeline, class: &str, values: &[u64], most: u64) -> String {
    let counted = values.iter().enumerate().filter(|(_, value)| **value > 0);
    let bar =
        |(at, value): (usize, &u64)| format!("M{at} 40v-{}h.8V40z", (value * 36).div_ceil(most));
    format!(
        "<rect class=\"fault\" x=\"{}\" width=\"{}\" height=\"40\"/><path class=\"{class}\" d=\"{}\"/>",
        timeline.signal_bar,
        timeline.healed_bar.saturating_sub(timeline.signal_bar).max(1),
        counted.map(bar).collect::<String>()
    )
}

/// A value of all clients together. `name` is also its class.
fn client_lane(timeline: &Timeline, name: &str, scale: &str, values: &[u64]) -> String {
    format!(
        "<div class=\"lane\"><span>{name}<small>{scale}</small></span><svg viewBox=\"0 0 {} 48\" \
         preserveAspectRatio=\"none\" role=\"img\" aria-label=\"{name}: {scale}\">{}</svg></div>\n",
        bars(timeline),
        bar_shapes(timeline, name, values, values.iter().copied().max().unwrap_or(0)),
    )
}

/// One node: its accepted orders as bars, and its role as a line below them. The drawing stretches with
/// the page, so it holds no text.
fn lane(timeline: &Timeline, node: usize) -> String {
    let most = timeline.responses.iter().flatten().copied().max().unwrap_or(0).max(1);
    let bars = bars(timeline);
    let mut shapes = bar_shapes(timeline, "orders", &timeline.responses[node], most);
    let roles = timeline.roles.get(node).map_or(&[][..], Vec::as_slice);
    for (index, (at, role)) in roles.iter().enumerate() {
        let end = roles.get(index + 1).map_or(bars, |next| next.0);
        let (class, name) = (role.as_str(), role_name(*role));
        shapes +=
            &format!("<path class=\"{class}\" d=\"M{at} 45H{end}\"><title>{name}</title></path>");
    }
    let number = node + 1;
    let hit = if timeline.victim == number { "<small>fault here</small>" } else { "" };
    let story = roles.iter().map(|it| role_name(it.1)).collect::<Vec<_>>().join(", then ");
    format!(
        "<div class=\"lane\"><span>node {number}{hit}</span><svg viewBox=\"0 0 {bars} 48\" \
         preserveAspectRatio=\"none\" role=\"img\" aria-label=\"{story}\">{shapes}</svg></div>\n"
    )
}

/// The time since the fault, in steps of 1, 2 or 5 times a power of ten.
fn axis(timeline: &Timeline) -> String {
    let bar_ms = (timeline.bar_us / 1_000).max(1);
    let (total_ms, fault_ms) =
        (bars(timeline) as u64 * bar_ms, timeline.signal_bar as u64 * bar_ms);
    let after_ms = total_ms.saturating_sub(fault_ms);
    let mut steps = (1..10).flat_map(|power| [1, 2, 5].map(|it| it * 10_u64.pow(power)));
    let step_ms = steps.find(|step| total_ms / step <= TICKS_MAX).unwrap_or(total_ms);
    let tick = |ms: u64| {
        let label = match step_ms < 1_000 {
            true => format!("{ms} ms"),
            false => format!("{} s", ms / 1_000),
        };
        let permille = (fault_ms + ms) * 1_000 / total_ms;
        format!("<span style=\"left:{}.{}%\">{label}</span>", permille / 10, permille % 10)
    };
    // No label is so close to the end that it would leave the page.
    let times = (0..after_ms.saturating_sub(total_ms / 20)).step_by(step_ms as usize);
    let ticks: String = times.map(tick).collect();
    format!(
        "<div class=\"lane\"><small>since the fault</small><div class=\"axis\">{ticks}</div></div>"
    )
}

//! The report as one self-contained page in the web UI's design: verdict, table, and a timeline for each
//! fault.

use html_page::{escaped, html_page};

use super::summary::{Report, Row, Timeline, milliseconds};
use crate::fault::FailoverTarget;
use crate::roles::Role;
use crate::verdict::{Check, Verdict};

pub(crate) const STYLE: &str = include_str!("page.css");
/// This many labels of the time axis fit on a phone.
const TICKS_MAX: u64 = 5;
const ROLES: [Role; 4] = [Role::Leader, Role::Follower, Role::Learner, Role::Unreachable];

/// A heading, and the text of its cells.
type Column = (&'static str, fn(&Row) -> String);

const TARGET_HEADING: &str = "Target, median / p99";
const COLUMNS: [Column; 13] = [
    ("Runs", |row| row.runs.to_string()),
    ("Median failover", |row| format!("{} ms", milliseconds(row.first_us[0]))),
    ("p99 failover", |row| format!("{} ms", milliseconds(row.first_us[1]))),
    ("Longest failover", |row| format!("{} ms", milliseconds(row.first_us[2]))),
    (TARGET_HEADING, |row| {
        let target =
            |it: FailoverTarget| format!("{} / {} ms", it.p50_us / 1_000, it.p99_us / 1_000);
        row.target.map_or_else(|| "none".to_owned(), target)
    }),
    ("Orders", |row| row.orders.to_string()),
    ("Lost", |row| row.lost.to_string()),
    ("Executed twice", |row| row.twice.to_string()),
    ("Rejected but executed", |row| row.denied.to_string()),
    ("No response", |row| row.unknown.to_string()),
    ("No response, executed", |row| row.executed.to_string()),
    ("Elections", |row| row.elections.to_string()),
    ("Downtime budget", |row| format!("{}.{} %", row.budget_share() / 10, row.budget_share() % 10)),
];

const NOTES: &str = "\
    <dt>Failover<dd>The time from the fault to the first response to a new order at another node.\
    <dt>No response<dd>The trader queried the order by its client order id, and never sent it again.\
    <dt>Downtime budget<dd>The longest failover, as a share of the 8.64&nbsp;s a day that an \
    availability of 99.99&nbsp;% allows.";

pub(super) fn page(report: &Report, enforce_targets: bool) -> String {
    let (verdict, table) = (verdict(report, enforce_targets), table(report, enforce_targets));
    html_page(
        "Failover drill",
        STYLE,
        &[verdict, table, checks(report), timelines(report)].concat(),
    )
}

fn verdict(report: &Report, enforce_targets: bool) -> String {
    let (class, word, sentence) = if !report.has_kept_guarantees() {
        ("bad", "Failed", "A guarantee was violated.")
    } else if report.is_interrupted {
        (
            "late",
            "Incomplete",
            "The drill was interrupted. The runs until then violated no guarantee.",
        )
    } else {
        ("good", "Passed", "No acknowledged order is missing, and none was executed twice.")
    };
    let mut text = format!(
        "<p class=\"state {class}\">{word}</p>\n<h1>{sentence}</h1>\n<dl class=\"totals\">\
         <div><dt>Nodes<dd>{}</div><div><dt>Duration<dd>{} s</div><div><dt>Orders<dd>{}</div>\
         <div><dt>Commands in every log<dd>{}</div></dl>\n",
        report.nodes, report.seconds, report.orders, report.commands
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

fn table(report: &Report, enforce_targets: bool) -> String {
    let columns = || COLUMNS.into_iter().filter(|it| enforce_targets || it.0 != TARGET_HEADING);
    let headings: String = columns().map(|(name, _)| format!("<th scope=\"col\">{name}")).collect();
    let mut text = format!(
        "<h2>Results by fault</h2>\n<table><thead><tr><th scope=\"col\">Fault{headings}</thead>\n"
    );
    for row in &report.rows {
        let is_in_time = !enforce_targets || row.missed().is_empty();
        let class = match (row.has_passed() && row.time_error().is_none(), is_in_time) {
            (false, _) => "state bad",
            (true, false) => "state late",
            (true, true) => "state good",
        };
        // A narrow screen shows each label beside its cell.
        let cell = |(name, value): Column| format!("<td data-label=\"{name}\">{}", value(row));
        let (title, cells) = (escaped(row.fault.title()), columns().map(cell).collect::<String>());
        text += &format!("<tr><th scope=\"row\"><span class=\"{class}\">{title}</span>{cells}\n");
    }
    let triangle = if enforce_targets { "A triangle: a target was missed. " } else { "" };
    format!(
        "{text}</table>\n<dl class=\"notes\"><dt>Marks<dd>A dot: all is well. {triangle}\
         A square: a guarantee was violated.{NOTES}</dl>\n"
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
    let key = |role: Role| format!("<li><i class=\"{}\"></i>{}", role.as_str(), role_name(role));
    let mut text = format!(
        "<h2>The slowest run of each fault</h2>\n<ul class=\"legend\">\
         <li><i class=\"orders\"></i>accepted orders<li><i class=\"fault\"></i>fault{}</ul>\n",
        ROLES.map(key).concat()
    );
    for row in &report.rows {
        let note = format!("failover {} ms", milliseconds(row.first_us[2]));
        text += &figure(row.fault.title(), &note, &row.slowest);
    }
    text
}

pub(crate) fn figure(title: &str, note: &str, timeline: &Timeline) -> String {
    let lanes: String = (0..timeline.responses.len()).map(|node| lane(timeline, node)).collect();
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

/// One node: its accepted orders as bars, and its role as a line below them. The drawing stretches with
/// the page, so it holds no text.
fn lane(timeline: &Timeline, node: usize) -> String {
    let most = timeline.responses.iter().flatten().copied().max().unwrap_or(0).max(1);
    let (bars, responses) = (bars(timeline), &timeline.responses[node]);
    let counted = responses.iter().enumerate().filter(|(_, count)| **count > 0);
    let bar =
        |(at, count): (usize, &u32)| format!("M{at} 40v-{}h.8V40z", (count * 36).div_ceil(most));
    let (from, length) =
        (timeline.signal_bar, timeline.healed_bar.saturating_sub(timeline.signal_bar));
    let mut shapes = format!(
        "<rect class=\"fault\" x=\"{from}\" width=\"{}\" height=\"40\"/><path class=\"orders\" d=\"{}\"/>",
        length.max(1),
        counted.map(bar).collect::<String>()
    );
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

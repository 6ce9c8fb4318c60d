//! The report as one page without scripts: a line for each scenario, which opens to its checks and timeline.

use super::summary::{OUTCOMES, Report};
use crate::judge::Outcome;
use crate::text::{Millis, duration};
use crate::timeline::Row;
use crate::verdict::{Status, Verdict};
use bot_runner::problems;
use html_page::{escaped, fact_list, html_page};

const STYLE: &str = include_str!("page.css");

pub(super) fn page(report: &Report) -> String {
    let (class, word) = match report.status() {
        Status::Passed if report.is_clean() => ("good", "Passed"),
        Status::Passed => ("late", "Unclear"),
        Status::Failed => ("bad", "Failed"),
        Status::Inconclusive => ("late", "Inconclusive"),
    };
    let total =
        |it: Outcome| format!("<div><dt>{}<dd>{}</div>", class_and_label(it).1, report.count(it));
    let remarks = String::from_iter(
        report.remarks().iter().map(|text| format!("<p>{}</p>\n", escaped(text))),
    );
    let (title, list) = match report.of_drill {
        Some(_) => ("Failover drill of a bot", "Faults and checks"),
        None => ("Bot certification", "Scenarios"),
    };
    let mut body = format!(
        "<p class=\"state {class}\">{word}</p>\n<h1>{}.</h1>\n<p class=\"command\"><code>{}</code></p>\n\
         <dl class=\"totals\">{}<div><dt>Duration<dd>{} s</div></dl>\n{remarks}{}<h2>{list}</h2>\n",
        escaped(&report.conclusion()),
        escaped(&report.command),
        OUTCOMES.map(total).concat(),
        report.duration / 1_000,
        kind_table(report) + &report.drill_html
    );
    let mut verdicts: Vec<&Verdict> = report.verdicts.iter().collect();
    verdicts.sort_by_key(|it| std::cmp::Reverse(it.outcome));
    for (index, verdict) in verdicts.into_iter().enumerate() {
        body += &scenario(report, verdict, index == 0 && verdict.outcome >= Outcome::Unclear);
    }
    body += &fact_list(&report.facts);
    if !report.problems.is_empty() {
        let lines = problems::lines(&report.problems);
        let items = String::from_iter(lines.iter().map(|line| format!("<li>{}", escaped(line))));
        body += &format!("<h2>The bot's problems</h2>\n<ul>{items}</ul>\n");
    }
    html_page(title, STYLE, &body)
}

const fn class_and_label(outcome: Outcome) -> (&'static str, &'static str) {
    match outcome {
        Outcome::Passed => ("good", "Passed"),
        Outcome::Failed => ("bad", "Failed"),
        Outcome::Unclear => ("late", "Unclear"),
        Outcome::NotTried | Outcome::Pending => ("plain", "Not tried"),
    }
}

fn state(outcome: Outcome) -> String {
    let (class, label) = class_and_label(outcome);
    format!("<span class=\"state {class}\">{label}</span>")
}

fn kind_table(report: &Report) -> String {
    let rows = report.kind_rows();
    if rows.is_empty() {
        return String::new();
    }
    let head: String =
        report.used_kinds().iter().map(|it| format!("<th scope=\"col\">{}", it.name())).collect();
    let row = |(name, cells): &(String, Vec<Option<Outcome>>)| {
        let cells: String =
            cells.iter().map(|it| format!("<td>{}", it.map_or("–".to_owned(), state))).collect();
        format!("<tr><th scope=\"row\">{}{cells}\n", escaped(name))
    };
    format!(
        "<h2>Kinds of request</h2>\n<div class=\"kinds\" tabindex=\"0\"><table><thead><tr><th scope=\"col\">Fault{head}\
         </thead>\n{}</table></div>\n<p class=\"command\">{}</p>\n",
        rows.iter().map(row).collect::<String>(),
        report.unused_kinds()
    )
}

fn scenario(report: &Report, verdict: &Verdict, is_open: bool) -> String {
    let code = |text: &str| format!("<code>{}</code>", escaped(text));
    let facts = [
        ("What happens", escaped(&verdict.about)),
        ("A correct bot", escaped(&verdict.correct)),
        ("A pass needs", escaped(&verdict.needed)),
        (
            "Checked with",
            verdict.expectations.iter().map(|all| code(&format!("--expect {all}"))).collect(),
        ),
        ("Request", verdict.kind.iter().map(|it| it.name()).collect()),
        ("Traffic", verdict.notes.iter().map(|it| escaped(it)).collect::<Vec<_>>().join("<br>")),
        (
            "Run it again",
            if verdict.again.is_empty() { String::new() } else { code(&verdict.again) },
        ),
        ("Kept folder", verdict.folder.iter().map(|it| code(&it.to_string_lossy())).collect()),
    ];
    let facts =
        facts.iter().filter(|it| !it.1.is_empty()).map(|(name, it)| format!("<dt>{name}<dd>{it}"));
    let checks = verdict
        .findings
        .iter()
        .map(|(check, it)| (format!("{} ({})", check.title(), check.name()), it));
    let other_runs = verdict.kinds.iter().filter(|it| Some(*it.0) != verdict.kind);
    let other_runs = other_runs
        .filter_map(|(kind, it)| Some((format!("run for {}", kind.name()), it.as_ref()?)));
    let checks = checks.chain(other_runs).map(|(name, it)| {
        format!("<li>{}<b>{name}</b><span>{}</span>", state(it.outcome), escaped(&it.evidence))
    });
    format!(
        "<details class=\"scenario\"{}><summary>{}<b>{}</b><span>{}</span></summary>\n\
         <div><dl class=\"facts\">{}</dl>\n<ul class=\"checks\">{}</ul>\n{}{}{}</div></details>\n",
        if is_open { " open" } else { "" },
        state(verdict.outcome),
        escaped(&report.name(verdict)),
        escaped(&verdict.headline()),
        facts.collect::<String>(),
        checks.collect::<String>(),
        timeline(&verdict.timeline),
        output(verdict),
        String::from_iter(verdict.other_runs.iter().map(|run| scenario(report, run, false)))
    )
}

fn timeline(rows: &[Row]) -> String {
    if rows.is_empty() {
        return String::new();
    }
    format!(
        "<table><thead><tr><th scope=\"col\">Time<th scope=\"col\">What happened\
         <th scope=\"col\">What the bot sent (→) and was told (←)</thead>\n{}</table>\n",
        rows.iter().map(row).collect::<String>()
    )
}

fn row(row: &Row) -> String {
    let class = match (row.is_mistake, row.is_fault) {
        (true, _) => " class=\"mistake\"",
        (false, true) => " class=\"fault\"",
        (false, false) => "",
    };
    let mark = match (row.is_mistake, row.sent.is_empty()) {
        (false, _) => "",
        (true, false) => "<strong>The request that the verdict is about</strong>",
        (true, true) => "<strong>The bot did not react to this</strong>",
    };
    let part = |class: &str, text: &str| match text.is_empty() {
        true => String::new(),
        false => format!("<p class=\"{class}\">{}</p>", escaped(text)),
    };
    let repeats = if row.repeats > 0 {
        format!("<small>{} times</small>", row.repeats + 1)
    } else {
        String::new()
    };
    format!(
        "<tr{class}><th scope=\"row\">{}{repeats}<td>{}<td>{}{}{}\n",
        seconds(row.time),
        escaped(&row.happened),
        mark,
        part("sent", &row.sent),
        part("told", &row.told),
    )
}

fn output(verdict: &Verdict) -> String {
    if verdict.output.is_empty() {
        return String::new();
    }
    let line = |(time, text): &(Millis, String)| {
        format!("<i>{:>8}</i>  {}\n", seconds(*time), escaped(text))
    };
    format!(
        "<details><summary>The bot's output in {}</summary><pre tabindex=\"0\">{}</pre></details>\n",
        duration(verdict.duration),
        verdict.output.iter().map(line).collect::<String>()
    )
}

/// `12.34 s`, and from ten minutes on `1:05:12`.
fn seconds(ms: Millis) -> String {
    if ms >= 600_000 {
        return format!("{}:{:02}:{:02}", ms / 3_600_000, ms / 60_000 % 60, ms / 1_000 % 60);
    }
    format!("{}.{:02} s", ms / 1_000, ms % 1_000 / 10)
}

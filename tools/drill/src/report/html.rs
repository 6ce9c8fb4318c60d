//! The report as a page that needs nothing else: verdict, table, and a picture for each fault.

use super::summary::{BAR_US, Picture, Report, Row, milliseconds};
use crate::fault::Aim;

const STYLE: &str = include_str!("page.css");
/// Of one bar, and of the strip of a node.
const BAR_WIDTH: usize = 5;
const STRIP_HEIGHT: usize = 70;
const BARS_HEIGHT: u32 = 44;

/// Text as it may stand in HTML and XML, in attributes too.
pub(super) fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => safe += "&amp;",
            '<' => safe += "&lt;",
            '>' => safe += "&gt;",
            '"' => safe += "&quot;",
            '\'' => safe += "&#39;",
            // XML has no way to write the others.
            it if it.is_control() && !matches!(it, '\n' | '\t') => safe.push('\u{fffd}'),
            it => safe.push(it),
        }
    }
    safe
}

pub(super) fn page(report: &Report) -> String {
    let (class, verdict) = match report.is_kept() {
        true => ("good", "No acknowledged order is missing, and none was executed twice."),
        false => ("bad", "A promise was broken."),
    };
    let (nodes, orders, commands) = (report.nodes, report.orders, report.commands);
    let mut text = format!(
        "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>Failover drill</title>\n\
         <style>{STYLE}</style>\n<h1>Failover drill</h1>\n<p class=\"verdict {class}\">{verdict}</p>\n\
         <p>{orders} orders on {nodes} nodes in {} s; {commands} commands in every log.</p>\n",
        report.seconds
    );
    for (class, lines) in [("bad", &report.broken), ("late", &report.missed())] {
        for line in lines {
            text += &format!("<p class=\"{class}\">{}</p>\n", escaped(line));
        }
    }
    text += "<table><tr><th>What happened<th>Runs<th>First new answer, p50<th>p99<th>slowest\
             <th>Aim<th>Orders<th>Lost<th>Executed twice<th>Unknown at first<th>Elections\
             <th>Of a day&#39;s 8.64 s</tr>\n";
    report.rows.iter().for_each(|row| text += &line(row));
    text += "</table>\n<p class=\"note\">Unknown at first: no answer came. The trader asked for the \
             order by its own id and found it executed, or not; it sent none again. 8.64 s are what \
             99.99 % leave of a day.</p>\n";
    for row in &report.rows {
        text += &format!("<h2>{}: the slowest run</h2>\n", escaped(row.fault.title()));
        text += &picture(&row.slowest);
    }
    text + "</html>\n"
}

fn line(row: &Row) -> String {
    let [p50, p99, max] = row.first_us.map(milliseconds);
    let aim = |it: Aim| format!("{} / {} ms", it.p50_us / 1_000, it.p99_us / 1_000);
    let aim = row.aim.map_or_else(|| "–".to_owned(), aim);
    let class = if row.missed().is_empty() { "" } else { " class=\"late\"" };
    let share = row.day_share();
    format!(
        "<tr{class}><td>{}<td>{}<td>{p50} ms<td>{p99} ms<td>{max} ms<td>{aim}<td>{}<td>{}<td>{}\
         <td>{} ({} executed, {} not)<td>{}<td>{}.{} %</tr>\n",
        escaped(row.fault.title()),
        row.runs,
        row.orders,
        row.lost,
        row.twice + row.denied,
        row.unknown,
        row.executed,
        row.not_executed,
        row.elections,
        share / 10,
        share % 10
    )
}

/// A strip for each node: its role as a line, its answers as bars.
fn picture(picture: &Picture) -> String {
    let bars = picture.answers.iter().map(Vec::len).max().unwrap_or(0);
    let (width, height) = (bars * BAR_WIDTH, picture.answers.len() * STRIP_HEIGHT);
    let most = picture.answers.iter().flatten().copied().max().unwrap_or(0).max(1);
    let mut text = format!("<svg viewBox=\"0 0 {width} {}\" role=\"img\">\n", height + 20);
    let (from, to) = (picture.signal_bar * BAR_WIDTH, picture.healed_bar * BAR_WIDTH);
    let fault = to.saturating_sub(from).max(2);
    text +=
        &format!("<rect class=\"fault\" x=\"{from}\" width=\"{fault}\" height=\"{height}\"/>\n");
    for (node, answers) in picture.answers.iter().enumerate() {
        let bottom = (node + 1) * STRIP_HEIGHT - 10;
        for (at, count) in answers.iter().enumerate().filter(|(_, count)| **count > 0) {
            let (x, high) = (at * BAR_WIDTH, (count * BARS_HEIGHT).div_ceil(most) as usize);
            let (y, wide) = (bottom - high, BAR_WIDTH - 1);
            text += &format!("<rect x=\"{x}\" y=\"{y}\" width=\"{wide}\" height=\"{high}\"/>\n");
        }
        let roles = picture.roles.get(node).map_or(&[][..], Vec::as_slice);
        for (index, (at, role)) in roles.iter().enumerate() {
            let end = roles.get(index + 1).map_or(bars, |next| next.0);
            let (x, wide) = (at * BAR_WIDTH, end.saturating_sub(*at) * BAR_WIDTH);
            let role = role.as_str();
            text += &format!(
                "<rect class=\"{role}\" x=\"{x}\" y=\"{}\" width=\"{wide}\" height=\"4\">\
                 <title>{role}</title></rect>\n",
                bottom + 1
            );
        }
        let hit = if picture.victim == node + 1 { ", hit by the fault" } else { "" };
        let top = node * STRIP_HEIGHT + 12;
        text += &format!("<text x=\"4\" y=\"{top}\">node {}{hit}</text>\n", node + 1);
    }
    let bar_ms = BAR_US / 1_000;
    text += &format!(
        "<text x=\"4\" y=\"{}\">answers per {bar_ms} ms; the line below them: \
         <tspan class=\"leads\">leads</tspan> <tspan class=\"follows\">follows</tspan> \
         <tspan class=\"away\">away</tspan></text>\n</svg>\n",
        height + 14
    );
    text
}

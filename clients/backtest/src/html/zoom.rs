//! Zoom without scripts: the page has the charts of the whole run and of each part, and radio buttons select one.

use pnl::text::time;
use protocol::Stamp;

use super::charts::View;
use crate::Outcome;

const PARTS: u64 = 8;
/// A run with fewer intervals needs no zoom.
const INTERVALS_MIN: u64 = 4 * PARTS;
/// The most markers of fills in a chart of the whole run, and of a part.
const MARKERS_MAX: [usize; 2] = [1_002, 160];

pub(super) fn charts(outcome: &Outcome) -> String {
    let (from, to) = (outcome.summary.from, outcome.summary.to);
    let whole =
        View { outcome, history: &outcome.history, span: from..=to, markers_max: MARKERS_MAX[0] }
            .charts();
    let fine = outcome.history.fine.as_deref();
    let Some(history) = fine.filter(|it| (to.0 - from.0) / it.interval_ns >= INTERVALS_MIN) else {
        return whole;
    };
    let length = (to.0 - from.0) / PARTS + 1;
    let start = |part: u64| match part {
        0 => from,
        _ => Stamp((from.0 + part * length).next_multiple_of(history.interval_ns)),
    };
    let parts = (0..PARTS).map(|part| {
        let span = start(part)..=to.min(Stamp(start(part + 1).0 - 1));
        let text = time(outcome.recorded(start(part)));
        let label = text.trim_end_matches(" 00:00:00");
        let charts = View { outcome, history, span, markers_max: MARKERS_MAX[1] }.charts();
        choice(label.strip_suffix(":00").unwrap_or(label), "", &charts)
    });
    format!(
        "<div class=\"zoom\"><span>Zoom</span>{}{}</div>\n",
        choice("All", " checked", &whole),
        parts.collect::<String>()
    )
}

fn choice(label: &str, attributes: &str, charts: &str) -> String {
    format!(
        "<label><input type=\"radio\" name=\"zoom\"{attributes}>{label}</label><div>{charts}</div>\n"
    )
}

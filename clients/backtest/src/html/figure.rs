//! The markup that `charts.js` turns into charts. Their data is JSON in an attribute, and has only numbers.

use std::ops::Range;

use protocol::{Amount, MILLISECOND_NS, Stamp};

const SCRIPT: &str = include_str!("charts.js");

/// Puts figures on one time axis, and adds the script that draws them. The times are those of the recording.
/// `closed` is a list of the [`span`]s that the axis leaves out.
pub(crate) fn charts(
    from: Stamp,
    to: Stamp,
    test_from: Option<Stamp>,
    closed: &str,
    figures: &str,
) -> String {
    let test = test_from.map(|time| format!(" data-test=\"{}\"", ms(time))).unwrap_or_default();
    format!(
        "<section class=\"charts\" data-from=\"{}\" data-to=\"{}\"{test} data-closed=\"{closed}\">\n\
         <noscript><p class=\"none\">The charts need JavaScript.</p></noscript>\n{figures}</section>\n\
         <script type=\"module\">\n{SCRIPT}</script>\n",
        ms(from),
        ms(to)
    )
}

/// `title`, `legend` and `label` are HTML. `data` has the fields of the script's type `Chart`.
pub(crate) fn figure(class: &str, title: &str, legend: &str, label: &str, data: &str) -> String {
    format!(
        "<figure class=\"{class}\"><figcaption><h2>{title}</h2>{legend}</figcaption>\n\
         <svg class=\"plot\" role=\"img\" aria-label=\"{label}\" data-chart='{{{data}}}'></svg></figure>\n"
    )
}

/// An entry of a chart's `lines`. `points` is a list of [`row`]s.
pub(crate) fn line(class: &str, points: &str) -> String {
    format!("{{\"class\":\"{class}\",\"points\":{points}}}")
}

pub(crate) fn list(entries: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", Vec::from_iter(entries).join(","))
}

/// A time with its values, as in `[1709251200000,61130.98]`.
pub(crate) fn row(time: Stamp, values: &[Amount]) -> String {
    let values = values.iter().map(|value| pnl::text::exact(*value).replace(',', ""));
    list([ms(time).to_string()].into_iter().chain(values))
}

pub(crate) fn span(times: &Range<Stamp>) -> String {
    format!("[{},{}]", ms(times.start), ms(times.end))
}

fn ms(time: Stamp) -> u64 {
    time.0 / MILLISECOND_NS
}

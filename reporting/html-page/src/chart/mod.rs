//! The charts of reports. This writes their data into the page, and the scripts beside it draw them, and show their
//! values under the pointer or a finger.

use std::ops::Range;

use protocol::{MILLISECOND_NS, Stamp};

use crate::{escaped, html_page};

const STYLE: &str = include_str!("chart.css");
/// The files are one module in the page, so they share their names without imports.
const SCRIPT: &str =
    concat!(include_str!("axes.js"), include_str!("candles.js"), include_str!("chart.js"));

/// The horizontal axis of a [`group`] of charts.
#[derive(Debug)]
pub enum Axis<'a> {
    /// Unix time in milliseconds. The reader can zoom in. `closed` is a [`list`] of the spans that take no room.
    Dates { from: Stamp, to: Stamp, test_from: Option<Stamp>, closed: &'a str, interval_ms: u64 },
    /// The time since an event.
    Elapsed { span_ms: Range<i64>, shaded_ms: Range<i64>, interval_ms: u64 },
    /// These numbers of requests per second, in ascending order on a logarithmic axis.
    Rates(&'a [u64]),
}

#[derive(Debug, Default)]
pub struct Chart<'a> {
    /// `low` has less height. `lane` has the least, and only the last of a group labels the horizontal axis.
    pub class: &'a str,
    pub title: &'a str,
    /// For a reader who cannot see it.
    pub description: &'a str,
    pub unit: Unit,
    /// Values that the vertical axis has in any case: zero, or those of a chart that this one is compared with.
    pub axis_values: &'a [u64],
    /// In the order of the legend. The first is drawn on top.
    pub series: Vec<Series>,
}

protocol::text_enum! {
    /// The unit of the vertical axis.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub enum Unit {
        #[default]
        Number = "number",
        Percent = "percent",
        Orders = "orders",
        Microseconds = "microseconds",
        /// On a logarithmic axis.
        LogMicroseconds = "logMicroseconds",
    }
}

protocol::text_enum! {
    /// How a series is drawn. Each of its rows begins with its place on the horizontal axis, and most have one value.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Shape {
        Line = "line",
        /// A line that is filled up to zero.
        Area = "area",
        /// Single measurements, which a line connects.
        Points = "points",
        /// Each is as wide as the interval of the axis.
        Bars = "bars",
        /// Lines below the chart. The value is the place at which a line ends.
        Spans = "spans",
        /// The values are the open, high, low and close.
        Candles = "candles",
        /// The values are the price, the quantity and the number of fills. The class is `buy` or `sell`.
        Fills = "fills",
    }
}

/// The entry of a series in the legend, which also has its data.
#[derive(Debug)]
pub struct Series(String);

impl Series {
    /// The page's style gives `class` its `--paint`. `rows` is a [`list`] of lists of numbers. Without a name, the
    /// legend does not show the series.
    pub fn new(shape: Shape, class: &str, name: &str, rows: &str) -> Series {
        Series(format!(
            "<span class=\"key {class} {0}\" data-style=\"{class}\" data-shape=\"{0}\" data-rows=\"{rows}\">{1}</span>",
            shape.as_str(),
            escaped(name)
        ))
    }
}

impl Chart<'_> {
    pub fn html(&self) -> String {
        format!(
            "<figure class=\"{}\" data-unit=\"{}\" data-axis-values=\"{}\"><figcaption><h2>{}</h2>{}</figcaption>\n\
             <svg class=\"plot\" role=\"img\" aria-label=\"{}\"></svg></figure>\n",
            self.class,
            self.unit.as_str(),
            list(self.axis_values),
            escaped(self.title),
            String::from_iter(self.series.iter().map(|series| series.0.as_str())),
            escaped(self.description)
        )
    }
}

/// Puts the charts in this HTML on one horizontal axis.
pub fn group(axis: &Axis<'_>, charts: &str) -> String {
    let ms = |time: &Stamp| time.0 / MILLISECOND_NS;
    let attributes = match axis {
        Axis::Dates { from, to, test_from, closed, interval_ms } => format!(
            "data-axis=\"dates\" data-ends=\"{}\" data-shaded=\"{}\" data-closed=\"{closed}\" data-interval=\"{interval_ms}\"",
            list([ms(from), ms(to)]),
            list(test_from.iter().flat_map(|test_from| [ms(test_from), ms(to)]))
        ),
        Axis::Elapsed { span_ms, shaded_ms, interval_ms } => format!(
            "data-axis=\"elapsed\" data-ends=\"{}\" data-shaded=\"{}\" data-interval=\"{interval_ms}\"",
            list([span_ms.start, span_ms.end]),
            list([shaded_ms.start, shaded_ms.end])
        ),
        Axis::Rates(rates) => format!("data-axis=\"rates\" data-rates=\"{}\"", list(*rates)),
    };
    format!(
        "<section class=\"charts\" {attributes}>\n<noscript><p>The charts need JavaScript.</p></noscript>\n{charts}</section>\n"
    )
}

/// Like [`html_page`], for a body with charts.
pub fn page(title: &str, style: &str, body: &str) -> String {
    let body = format!("{body}<script type=\"module\">\n{SCRIPT}</script>\n");
    html_page(title, &format!("{STYLE}{style}"), &body)
}

/// A JSON array of numbers, or of other lists.
pub fn list(entries: impl IntoIterator<Item = impl ToString>) -> String {
    format!("[{}]", Vec::from_iter(entries.into_iter().map(|entry| entry.to_string())).join(","))
}

//! A timeline as charts: one for each node, and the latencies and failures of all clients.

use html_page::chart::{Axis, Chart, Series, Shape, Unit, group, list};
use html_page::escaped;

use super::timeline::Timeline;
use crate::roles::Role;

const ROLE_NAMES: [(Role, &str); 4] = [
    (Role::Leader, "leader"),
    (Role::Follower, "follower"),
    (Role::Learner, "joining"),
    (Role::Unreachable, "no response"),
];

impl Timeline {
    pub(crate) fn html(&self, title: &str, note: &str) -> String {
        let mut charts = String::from_iter((0..self.responses.len()).map(|node| self.node(node)));
        charts +=
            &self.clients("Longest latency", "latency", Unit::Microseconds, &self.latencies_us);
        if !self.outages.times_us.is_empty() {
            charts +=
                &self.clients("Outage", "outage", Unit::Microseconds, &self.outages_by_bar_us);
        }
        if let failed @ 1.. = self.failures.iter().sum::<u64>() {
            let title = format!("Rejected or without a response: {failed}");
            charts += &self.clients(&title, "failed", Unit::Orders, &self.failures);
        }
        let interval_ms = self.bar_us / 1_000;
        let axis = Axis::Elapsed {
            span_ms: self.start_ms(0)..self.start_ms(self.latencies_us.len()),
            shaded_ms: 0..self.start_ms(self.healed_bar.max(self.signal_bar + 1)),
            interval_ms,
        };
        format!(
            "<div class=\"timeline\"><h3>{} <span>{note}, one bar is {interval_ms} ms</span></h3>\n{}</div>\n",
            escaped(title),
            group(&axis, &charts)
        )
    }

    /// Its accepted orders as bars, and its roles as lines below them.
    fn node(&self, node: usize) -> String {
        let changes = self.roles.get(node).map_or(&[][..], Vec::as_slice);
        let mut series = vec![self.bars("orders", &self.responses[node])];
        for (role, name) in ROLE_NAMES {
            let ends = changes.iter().skip(1).map(|(bar, _)| *bar).chain([self.latencies_us.len()]);
            let spans = changes.iter().zip(ends).filter(|((_, shown), _)| *shown == role);
            let spans =
                spans.map(|((bar, _), end)| list([self.start_ms(*bar), self.start_ms(end)]));
            let spans = Vec::from_iter(spans);
            if !spans.is_empty() {
                series.push(Series::new(Shape::Spans, role.as_str(), name, &list(spans)));
            }
        }
        let number = node + 1;
        let fault = if self.victim == number { ", fault here" } else { "" };
        let most = self.responses.iter().flatten().copied().max().unwrap_or(0);
        let chart = Chart {
            class: "lane",
            title: &format!("Accepted at node {number}{fault}"),
            description: "The orders that the node accepted, and its roles",
            unit: Unit::Orders,
            axis_values: &[0, most],
            series,
        };
        chart.html()
    }

    fn clients(&self, title: &str, class: &str, unit: Unit, values: &[u64]) -> String {
        let series = vec![self.bars(class, values)];
        Chart { class: "lane", title, description: title, unit, axis_values: &[0], series }.html()
    }

    fn bars(&self, class: &str, values: &[u64]) -> Series {
        let row = |(bar, value): (usize, &u64)| list([self.start_ms(bar), value.cast_signed()]);
        Series::new(Shape::Bars, class, "", &list(values.iter().enumerate().map(row)))
    }

    /// The time from the fault to the start of a bar.
    fn start_ms(&self, bar: usize) -> i64 {
        (bar as i64 - self.signal_bar as i64) * (self.bar_us / 1_000).cast_signed()
    }
}

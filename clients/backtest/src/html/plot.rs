//! The frame of a chart: its scales, axes and grid. It fills any width, and its text keeps its size.

use pnl::mul_div;
use pnl::text::{rounded, time};
use protocol::{Amount, SECOND_NS, Stamp};

/// The width and the height of the coordinates in which shapes are drawn.
const SIZE: i128 = 10_000;
const VALUE_TICKS_MAX: i128 = 5;
const TIME_TICKS_MAX: u64 = 7;
/// The distances between the labels of the time axis, in seconds. Beyond the last they double.
const TIME_STEPS_S: [u64; 18] = [
    1,
    2,
    5,
    15,
    30,
    60,
    120,
    300,
    900,
    1_800,
    3_600,
    7_200,
    21_600,
    43_200,
    DAY_S,
    2 * DAY_S,
    4 * DAY_S,
    7 * DAY_S,
];
const DAY_S: u64 = 86_400;

pub(super) struct Plot {
    /// In recorded time.
    times: (Stamp, Stamp),
    /// In units of 10^-8: the lowest and the highest line of the grid, and the distance between lines.
    low: i128,
    high: i128,
    step: i128,
}

impl Plot {
    /// A frame that contains all these values. Its grid is no finer than `step_min`.
    pub(super) fn new(
        times: (Stamp, Stamp),
        values: impl Iterator<Item = i128> + Clone,
        step_min: i128,
    ) -> Plot {
        let (low, high) = (values.clone().min().unwrap_or(0), values.max().unwrap_or(0));
        let steps = (0..32).flat_map(|power| [1, 2, 5].map(|it| it * 10i128.pow(power)));
        let mut steps = steps.filter(|it| *it >= step_min && (high - low) / it < VALUE_TICKS_MAX);
        let step = steps.next().unwrap_or(i128::MAX / 4);
        let (low, high) = (low.div_euclid(step) * step, -(-high).div_euclid(step) * step);
        Plot { times, low: low.min(high - step), high, step }
    }

    pub(super) fn x(&self, time: Stamp) -> i128 {
        let (from, to) = (i128::from(self.times.0.0), i128::from(self.times.1.0));
        mul_div(i128::from(time.0) - from, SIZE, to - from).clamp(0, SIZE)
    }

    pub(super) fn y(&self, value: i128) -> i128 {
        mul_div(self.high - value, SIZE, self.high - self.low)
    }

    /// The path through these points.
    pub(super) fn line(&self, points: impl Iterator<Item = (Stamp, i128)>) -> String {
        let points = points.map(|(time, value)| format!("{} {}", self.x(time), self.y(value)));
        format!("M{}", Vec::from_iter(points).join(" "))
    }

    /// An element that keeps its size, at this point.
    pub(super) fn marker(&self, time: Stamp, value: i128, shape: &str) -> String {
        format!("<svg x=\"{}\" y=\"{}\">{shape}</svg>", share(self.x(time)), share(self.y(value)))
    }

    /// Draws the chart. `shapes` are stretched with it, and `markers` are not.
    pub(super) fn draw(&self, label: &str, unit: &str, shapes: &str, markers: &str) -> String {
        let decimals = 8u32.saturating_sub(self.step.ilog10());
        let values = (0..=(self.high - self.low) / self.step).map(|at| {
            let value = self.low + at * self.step;
            let (y, text) = (share(self.y(value)), rounded(Amount(value), decimals));
            format!(
                "<line x2=\"100%\" y1=\"{y}\" y2=\"{y}\"/><text x=\"100%\" y=\"{y}\" dx=\"8\" dy=\"4\">\
                 {text}{unit}</text>"
            )
        });
        format!(
            "<svg class=\"plot\" role=\"img\" aria-label=\"{label}\"><g class=\"axis\">{}</g>\
             <g class=\"axis times\">{}</g>\n<svg viewBox=\"0 0 {SIZE} {SIZE}\" \
             preserveAspectRatio=\"none\">{shapes}</svg>\n{markers}</svg>",
            values.collect::<String>(),
            self.time_labels()
        )
    }

    fn time_labels(&self) -> String {
        let (from, to) = (self.times.0.0.div_ceil(SECOND_NS), self.times.1.0 / SECOND_NS);
        let mut steps = TIME_STEPS_S.into_iter().chain((1..20).map(|it| (7 * DAY_S) << it));
        let step =
            steps.find(|it| to.saturating_sub(from) / it < TIME_TICKS_MAX).unwrap_or(u64::MAX);
        let label = |second: u64| {
            let stamp = Stamp(second * SECOND_NS);
            let text = time(stamp);
            let shown = match step {
                _ if second.is_multiple_of(DAY_S) => text.get(..10),
                60.. => text.get(11..16),
                _ => text.get(11..),
            };
            // A label at the left edge would be cut off.
            let anchor = if self.x(stamp) < SIZE / 12 { "start" } else { "middle" };
            format!(
                "<text x=\"{}\" y=\"100%\" dy=\"18\" text-anchor=\"{anchor}\">{}</text>",
                share(self.x(stamp)),
                shown.unwrap_or_default()
            )
        };
        (from.div_ceil(step)..=to / step).map(|it| label(it * step)).collect()
    }
}

/// A coordinate as a percentage.
fn share(coordinate: i128) -> String {
    format!("{}.{:02}%", coordinate / 100, coordinate.abs() % 100)
}

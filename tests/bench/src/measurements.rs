//! Throughput and latency measurements, and their formatting.

use std::fmt;

use hdrhistogram::Histogram;
use protocol::text::grouped;
use serde_json::{Value, json};

use crate::Result;

/// Quantiles that are printed.
const QUANTILES: [f64; 4] = [0.5, 0.99, 0.999, 0.9999];

/// A histogram for times in nanoseconds, up to an hour, with three significant digits.
pub fn histogram() -> Result<Histogram<u64>> {
    Ok(Histogram::new_with_bounds(1, 3_600_000_000_000, 3)?)
}

/// The results of all rounds of one benchmark.
#[derive(Debug, Clone, Default)]
pub struct Measurements {
    per_second: Vec<f64>,
    quantiles: [Vec<u64>; 4],
}

impl Measurements {
    pub fn add_rate(&mut self, per_second: f64) {
        self.per_second.push(per_second);
    }

    pub fn add_times(&mut self, histogram: &Histogram<u64>) {
        self.add_quantiles(QUANTILES.map(|quantile| histogram.value_at_quantile(quantile)));
    }

    /// p50, p99, p99.9 and p99.99 of one round.
    pub fn add_quantiles(&mut self, quantiles: [u64; 4]) {
        for (values, value) in self.quantiles.iter_mut().zip(quantiles) {
            values.push(value);
        }
    }

    /// The median of the rounds.
    pub fn per_second(&self) -> f64 {
        let mut sorted = self.per_second.clone();
        sorted.sort_unstable_by(f64::total_cmp);
        sorted.get(sorted.len() / 2).copied().unwrap_or(0.0)
    }

    /// The fastest round minus the slowest, as a share of the median. `None` with fewer than two rounds.
    pub fn spread(&self) -> Option<f64> {
        let rounds = || self.per_second.iter().copied();
        let range = rounds().reduce(f64::max)? - rounds().reduce(f64::min)?;
        (self.per_second.len() > 1).then(|| range / self.per_second())
    }

    /// The results of each round, as a JSON object.
    pub fn as_json(&self) -> Value {
        let [p50, p99, p999, p9999] = &self.quantiles;
        let speeds = Vec::from_iter(self.per_second.iter().map(|speed| *speed as u64));
        json!({
            "operations_per_second": speeds,
            "p50_ns": p50,
            "p99_ns": p99,
            "p99_9_ns": p999,
            "p99_99_ns": p9999,
        })
    }

    /// The medians of the rounds, in nanoseconds.
    pub fn quantiles(&self) -> [u64; 4] {
        self.quantiles.each_ref().map(|values| median(values))
    }
}

/// The median of the values, or 0 if there are none.
pub fn median(values: &[u64]) -> u64 {
    let mut sorted = values.to_vec();
    sorted.sort_unstable();
    sorted.get(sorted.len() / 2).copied().unwrap_or(0)
}

/// The digits that follow `prefix`. A timed client has no time to parse JSON.
pub(crate) fn number_after(text: &str, prefix: &str) -> Option<u64> {
    text.split_once(prefix)?.1.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// A line of the report: name, operations per second, percentiles in nanoseconds.
impl fmt::Display for Measurements {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>14}", grouped(self.per_second() as u64))?;
        self.quantiles().iter().try_for_each(|value| write!(f, " {:>11}", grouped(*value)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_middle_round_counts() {
        let mut measurements = Measurements::default();
        for (rate, time) in [(3.0, 30_000_000), (1.0, 10_000_000), (2.0, 20_000_000)] {
            let mut histogram = histogram().unwrap();
            histogram.record(time).unwrap();
            measurements.add_rate(rate);
            measurements.add_times(&histogram);
        }
        assert_eq!(measurements.per_second(), 2.0);
        let three_digits = |time: u64| (19_980_000..20_020_000).contains(&time);
        assert!(measurements.quantiles().into_iter().all(three_digits), "{measurements:?}");
    }

    #[test]
    fn digits_are_grouped_in_threes() {
        for (number, text) in [(0, "0"), (999, "999"), (1_000, "1,000"), (1 << 20, "1,048,576")] {
            assert_eq!(grouped(number), text);
        }
    }
}

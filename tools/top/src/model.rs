//! The state of the dashboard: the data of the exchange, and the user's view settings.

use std::time::{Duration, Instant};

use super::poll::{PollResult, Sample};

/// The latency windows, by their names in the admin API.
const WINDOWS: [&str; 4] = ["1s", "10s", "1m", "start"];

/// Counts per second.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Rates {
    pub(super) commands: u64,
    pub(super) trades: u64,
    pub(super) rejections: u64,
}

#[derive(Default)]
pub(super) struct Model {
    /// The address.
    pub(super) base: String,
    /// The newest sample, which is kept while the server is silent.
    pub(super) sample: Sample,
    pub(super) rates: Option<Rates>,
    sampled_at: Option<Instant>,
    /// The reason why there is no response, and the time of the first failure.
    silence: Option<(String, Instant)>,
    window: usize,
    /// The first book that is shown.
    pub(super) first_book: usize,
}

impl Model {
    pub(super) fn new(base: &str) -> Model {
        Model { base: base.to_owned(), ..Model::default() }
    }

    pub(super) fn update(&mut self, result: PollResult, now: Instant) {
        match result {
            Ok(sample) => {
                let since = self.sampled_at.filter(|_| self.silence.is_none());
                let passed = since.map(|since| now.duration_since(since));
                self.rates = passed.and_then(|passed| rates(&self.sample, &sample, passed));
                (self.sample, self.sampled_at, self.silence) = (sample, Some(now), None);
            }
            Err(why) => {
                let since = self.silence.take().map_or(now, |(_, since)| since);
                (self.silence, self.rates) = (Some((why, since)), None);
            }
        }
    }

    /// Whether any poll has succeeded.
    pub(super) fn has_sample(&self) -> bool {
        self.sampled_at.is_some()
    }

    pub(super) fn silence(&self) -> Option<&(String, Instant)> {
        self.silence.as_ref()
    }

    pub(super) fn window(&self) -> &'static str {
        WINDOWS[self.window]
    }

    pub(super) fn next_window(&mut self) {
        self.window = (self.window + 1) % WINDOWS.len();
    }

    pub(super) fn scroll(&mut self, by: isize) {
        let books = self.sample.books.as_array().map_or(0, Vec::len);
        self.first_book = self.first_book.saturating_add_signed(by).min(books.saturating_sub(1));
    }
}

/// `None` if the exchange was restarted, or if no time has passed.
fn rates(before: &Sample, now: &Sample, passed: Duration) -> Option<Rates> {
    let passed = u64::try_from(passed.as_millis()).ok().filter(|passed| *passed > 0)?;
    let sum = |sample: &Sample, name: &str| -> u64 {
        let of_it = sample.metrics.iter().filter(|(it, _)| it.starts_with(name));
        of_it.map(|(_, count)| count).sum()
    };
    let rate = |name: &str| {
        let more = sum(now, name).checked_sub(sum(before, name))?;
        Some((more * 1_000 + passed / 2) / passed)
    };
    Some(Rates {
        commands: rate("commands_total")?,
        trades: rate("trades_total")?,
        rejections: rate("refusals_total")?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(trades: u64) -> Sample {
        let metrics = [("trades_total{symbol=\"A\"}", trades), ("trades_total{symbol=\"B\"}", 5)];
        let metrics = metrics.map(|(name, count)| (name.to_owned(), count)).into();
        Sample { metrics, ..Sample::default() }
    }

    #[test]
    fn a_rate_needs_two_samples_of_the_same_process() {
        let (mut model, start) = (Model::new(""), Instant::now());
        let at = |ms| start + Duration::from_millis(ms);
        model.update(Ok(sample(10)), at(0));
        assert_eq!(model.rates, None);
        model.update(Ok(sample(30)), at(500));
        assert_eq!(model.rates.unwrap().trades, 40);
        model.update(Err("gone".to_owned()), at(1_500));
        model.update(Err("still gone".to_owned()), at(2_500));
        assert_eq!(model.silence(), Some(&("still gone".to_owned(), at(1_500))));
        model.update(Ok(sample(1)), at(3_500));
        assert!(model.silence().is_none() && model.rates.is_none());
        model.update(Ok(sample(0)), at(4_500));
        assert_eq!(model.rates, None, "it has begun to count anew");
    }
}

//! The progress bar of a backtest, and the lines that are printed above it.

use std::io::{BufRead, BufReader, Read};
use std::time::{Duration, Instant};

use cli_support::progress::bar;
use cli_support::progress_line::{ProgressLine, write_above};
use pnl::text::time;
use protocol::Stamp;

use crate::outcome::span_text;

const LOG_INTERVAL: Duration = Duration::from_secs(15);
/// A longer line of the bot is passed on in pieces.
const LINE_BYTES_MAX: u64 = 1 << 20;

pub struct ProgressBar {
    began: Instant,
    line: ProgressLine,
}

impl ProgressBar {
    pub fn start() -> ProgressBar {
        ProgressBar { began: Instant::now(), line: ProgressLine::new(LOG_INTERVAL) }
    }

    /// Shows that the clock is at `now`. The recording's end may be unknown.
    pub fn show(&mut self, now: Stamp, (from, to): (Stamp, Option<Stamp>)) {
        if self.line.poll_due() {
            self.line.show(line(now, (from, to), self.began.elapsed()));
        }
    }

    /// Shows the progress of a comparison.
    pub fn show_runs(&mut self, done: u32, runs: u32) {
        if self.line.poll_due() {
            let left = (self.began.elapsed() * (runs - done)).checked_div(done);
            let left = left.map(|left| format!(", {} left", span_text(left))).unwrap_or_default();
            let bar = bar(done.into(), runs.into());
            self.line.show(format!("{bar}  {done} of {runs} runs{left}"));
        }
    }
}

fn line(now: Stamp, (from, to): (Stamp, Option<Stamp>), elapsed: Duration) -> String {
    let Some(to) = to else { return format!("the clock is at {}", time(now)) };
    let all = to.0.saturating_sub(from.0).max(1);
    let done = now.0.saturating_sub(from.0).min(all);
    let left = (elapsed.as_millis() * u128::from(all - done)).checked_div(done.into());
    let left = left.and_then(|ms| ms.try_into().ok());
    let left = left.map(|ms| format!(", {} left", span_text(Duration::from_millis(ms))));
    format!("{}  {}{}", bar(done, all), time(now.min(to)), left.unwrap_or_default())
}

/// Prints the bot's lines above the bar, until the pipe closes.
pub fn forward_output(pipe: impl Read) {
    let (mut reader, mut line) = (BufReader::new(pipe), Vec::new());
    while let Ok(1..) = reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line) {
        line.extend((!line.ends_with(b"\n")).then_some(b'\n'));
        write_above(&line);
        line.clear();
    }
}

#[cfg(test)]
mod tests {
    use protocol::SECOND_NS;

    use super::*;

    #[test]
    fn the_bar_shows_share_date_and_remaining_time() {
        let (span, minute) = ((Stamp(0), Some(Stamp(400 * SECOND_NS))), Duration::from_secs(60));
        let expected = "[#####---------------]  25 %  1970-01-01 00:01:40, 3 min left";
        assert_eq!(line(Stamp(100 * SECOND_NS), span, minute), expected);
        assert!(line(Stamp(0), span, minute).ends_with("  0 %  1970-01-01 00:00:00"));
        assert!(line(Stamp::NEVER, span, minute).starts_with("[####################] 100 %"));
    }
}

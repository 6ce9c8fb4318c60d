//! Converts `--from`, `--to`, `--now` and `--loop` to the part of a recording that is played, and when.

use anyhow::{Result, ensure};
use inspect::point_in_time::utc;
use marketdata::mirror::Speed;
use mirror::Schedule;
use protocol::{DAY_NS, MILLISECOND_NS, MINUTE_NS, SECOND_NS, Stamp};
use tracing::warn;

/// The beginning of 1980. A number in another unit or format, such as 20240301, is read as an earlier time.
const PLAUSIBLE_FROM: Stamp = Stamp(3_652 * DAY_NS);
/// Every time zone differs from UTC by a multiple of this.
const ZONE_STEP_NS: u64 = 15 * MINUTE_NS;

/// The part of a recording that the user asks for, and how it is played.
#[derive(Debug, Default)]
pub struct Playback {
    pub from: Option<Stamp>,
    pub to: Option<Stamp>,
    /// Shift it to the system time.
    pub now: bool,
    pub loops: bool,
    pub speed: Option<Speed>,
}

/// What the schedule needs to know of a recording.
pub(crate) struct Extent {
    pub(crate) start: Stamp,
    /// `None` if it is known only after playing the recording.
    pub(crate) end: Option<Stamp>,
    /// For each listing, the length of its candles, or 0.
    pub(crate) candles_ns: Vec<u64>,
}

/// `now` is the system time.
pub(crate) fn schedule(playback: &Playback, extent: &Extent, now: Stamp) -> Result<Schedule> {
    let requested = first_time(playback.from, extent)?;
    let last = last_time(playback.to, requested, extent)?;
    let step_ns = shift_step(&extent.candles_ns);
    let (mut from, mut shift_ns) = (requested, 0);
    if playback.now {
        // The replay begins as far into a candle as the system time is.
        let distance = now.0.cast_signed() - requested.0.cast_signed();
        let into_candle = distance.rem_euclid(step_ns.max(MILLISECOND_NS).cast_signed());
        shift_ns = distance - into_candle;
        from.0 += if step_ns == 0 { 0 } else { into_candle.cast_unsigned() };
        ensure!(
            last.is_none_or(|last| from <= last),
            "--now shifts by whole candles, and less than one candle is left to play: take an \
             earlier --from, or leave --now out"
        );
    }
    let repeats_from = playback.loops.then(|| candle_open(requested, extent.start, step_ns));
    Ok(Schedule { from, last, repeats_from, step_ns, shift_ns })
}

fn first_time(from: Option<Stamp>, &Extent { start, end, .. }: &Extent) -> Result<Stamp> {
    let Some(from) = from.filter(|from| from.0 > 0) else { return Ok(start) };
    ensure!(
        from >= start || from >= PLAUSIBLE_FROM,
        "--from is read as {}, but the recording begins at {}: write it as a date, as in \
         2024-08-08T13:43",
        utc(from),
        utc(start)
    );
    if let Some(end) = end {
        ensure!(
            from <= end,
            "--from is {}, and the recording has ended by then: it lasts from {} to {}",
            utc(from),
            utc(start),
            utc(end)
        );
    }
    // The first day of a stock begins with its session.
    if from < start && (start.0 / DAY_NS != from.0 / DAY_NS || !from.0.is_multiple_of(DAY_NS)) {
        warn!("--from is before the recording, so the replay begins at its start, {}", utc(start));
    }
    Ok(from.max(start))
}

/// `--to` itself is not played, so that a range of whole days ends with a whole candle.
fn last_time(to: Option<Stamp>, from: Stamp, extent: &Extent) -> Result<Option<Stamp>> {
    let Some(to) = to else { return Ok(extent.end) };
    ensure!(
        to > from,
        "--to is {}, but the replay begins at {}: take a later time",
        utc(to),
        utc(from)
    );
    let last = Stamp(to.0 - 1);
    if let Some(end) = extent.end.filter(|end| end.0 + MILLISECOND_NS < to.0) {
        warn!("--to is after the recording, so the replay ends with it, at {}", utc(end));
    }
    Ok(Some(extent.end.map_or(last, |end| end.min(last))))
}

/// Returns the smallest shift that keeps all candles whole, or 0 if there are no candles. Months differ in
/// length, so candles that are longer than a week are shifted by whole days.
fn shift_step(candles_ns: &[u64]) -> u64 {
    let lengths = candles_ns.iter().filter(|length| **length > 0);
    let lengths = lengths.map(|&length| match length {
        ..SECOND_NS => length,
        _ if length > 7 * DAY_NS + SECOND_NS => DAY_NS,
        // Some files give the next candle's open as the close time.
        _ => length - length % SECOND_NS,
    });
    lengths.reduce(common_multiple).unwrap_or(0)
}

/// Returns the least common multiple, or the larger length if that multiple is more than a month.
fn common_multiple(one: u64, other: u64) -> u64 {
    let (shorter, longer) = (one.min(other), one.max(other));
    let mut multiples = (longer..31 * DAY_NS).step_by(longer as usize);
    multiples.find(|multiple| multiple.is_multiple_of(shorter)).unwrap_or(longer)
}

/// Returns the start of the candle that contains `time`. Candles of a week or of a local day do not begin at
/// a multiple of their length, so they are counted from the recording's start if a candle can begin then.
fn candle_open(time: Stamp, start: Stamp, step_ns: u64) -> Stamp {
    let origin = if start.0.is_multiple_of(step_ns.min(ZONE_STEP_NS)) { start.0 } else { 0 };
    Stamp(time.0 - (time.0 - origin).checked_rem(step_ns).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::parse;

    const HOUR_NS: u64 = 60 * MINUTE_NS;

    fn at(text: &str) -> Stamp {
        parse(text).unwrap()
    }

    /// A recording that begins on a Monday.
    fn of(playback: &Playback, candles_ns: &[u64]) -> Result<Schedule> {
        let (start, end) = (at("2024-03-04"), Some(at("2024-05-31T23:59:59.999")));
        let extent = Extent { start, end, candles_ns: candles_ns.to_vec() };
        schedule(playback, &extent, at("2026-01-01T10:37:20"))
    }

    #[test]
    fn now_begins_at_the_system_time_and_both_shifts_keep_candles_whole() {
        let from = Some(at("2024-03-13T05:02:10"));
        let playback = Playback { from, now: true, loops: true, ..Playback::default() };
        for (candles_ns, first, repeated) in [
            (&[0][..], "2024-03-13T05:02:10", "2024-03-13T05:02:10"),
            (&[MINUTE_NS], "2024-03-13T05:02:20", "2024-03-13T05:02"),
            (&[3 * MINUTE_NS, 0, 5 * MINUTE_NS], "2024-03-13T05:07:20", "2024-03-13T05:00"),
            (&[HOUR_NS + MILLISECOND_NS], "2024-03-13T05:37:20", "2024-03-13T05:00"),
            (&[7 * DAY_NS], "2024-03-14T10:37:20", "2024-03-11"),
        ] {
            let it = of(&playback, candles_ns).unwrap();
            assert_eq!((it.from, it.repeats_from), (at(first), Some(at(repeated))), "{first}");
            assert_eq!(it.from.0 + it.shift_ns.cast_unsigned(), at("2026-01-01T10:37:20").0);
        }
    }

    #[test]
    fn times_outside_the_recording_are_limited_or_rejected() {
        let span = |from: &str, to: &str| {
            let playback =
                Playback { from: Some(at(from)), to: Some(at(to)), ..Playback::default() };
            let it = of(&playback, &[HOUR_NS]).map_err(|error| error.to_string())?;
            Ok::<_, String>((it.from, it.last.unwrap()))
        };
        let whole = (at("2024-03-04"), at("2024-05-31T23:59:59.999"));
        assert_eq!(span("2020-01-01", "2030-01-01"), Ok(whole));
        let day = (at("2024-04-01"), at("2024-04-01T23:59:59.999999999"));
        assert_eq!(span("2024-04-01", "2024-04-02"), Ok(day));
        for (from, to, expected) in [
            ("20240401", "2024-05-01", "--from is read as 1970-01-01T05:37"),
            ("202404011200", "2024-05-01", "--from is read as 1976"),
            ("2024-06-01", "2024-07-01", "has ended by then"),
            ("2024-04-01", "2024-04-01", "--to is 2024-04-01"),
            ("2024-04-01", "20240501", "--to is 1970"),
        ] {
            let error = span(from, to).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}

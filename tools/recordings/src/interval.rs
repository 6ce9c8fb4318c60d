//! The interval of candles: its text, and its inference from a file's name or from the times of its rows.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use crate::captures::listing::divisor;
use protocol::date::{day_of_month, month_of_day};
use protocol::{DAY_NS, HOUR_NS, MILLISECOND_NS, MINUTE_NS, SECOND_NS};

/// The longest month. It stands for a month of the calendar.
const MONTH_NS: u64 = 31 * DAY_NS;
const INTERVAL_NS_MAX: u64 = 366 * DAY_NS;
/// With fewer steps between rows than this, the file's name is better evidence than they are.
const STEPS_MIN: usize = 5;

/// Each unit with its names, of which the first is printed.
const UNITS: [(u64, &[&str]); 7] = [
    (MONTH_NS, &["M", "mo", "mon", "month", "monthly"]),
    (7 * DAY_NS, &["w", "wk", "week", "weekly"]),
    (DAY_NS, &["d", "day", "daily"]),
    (HOUR_NS, &["h", "hr", "hour", "hourly"]),
    (MINUTE_NS, &["m", "min", "minute"]),
    (SECOND_NS, &["s", "sec"]),
    (MILLISECOND_NS, &["ms"]),
];

/// The length of a candle, written as in `1m`, `4h`, `1d` or `1M`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Interval(pub(crate) u64);

impl FromStr for Interval {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Interval, &'static str> {
        let (count, name) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
        let name = if name == "M" { name.to_owned() } else { name.to_ascii_lowercase() };
        let unit = UNITS.iter().find(|(_, names)| names.contains(&name.as_str()));
        let length = unit.and_then(|(unit, _)| unit.checked_mul(count.parse().ok()?));
        let length = length.filter(|it| (1..=INTERVAL_NS_MAX).contains(it));
        length.map(Interval).ok_or("expected an interval as in 1s, 1m, 4h, 1d, 1w or 1M")
    }
}

impl fmt::Display for Interval {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match UNITS.iter().find(|(unit, _)| self.0.is_multiple_of(*unit)) {
            Some((unit, names)) => write!(out, "{}{}", self.0 / unit, names[0]),
            None => write!(out, "{}ns", self.0),
        }
    }
}

impl Interval {
    /// The interval of a candle of this length. A close time may be the end, or up to a second before it.
    pub(crate) fn of_length(length: u64) -> Interval {
        let seconds = length.div_ceil(SECOND_NS);
        match seconds * SECOND_NS {
            _ if length < SECOND_NS / 2 => Interval(length.next_multiple_of(MILLISECOND_NS)),
            whole if (28 * DAY_NS - HOUR_NS..=MONTH_NS + HOUR_NS).contains(&whole) => {
                Interval(MONTH_NS)
            }
            whole if seconds % 60 == 59 => Interval(whole + SECOND_NS),
            whole => Interval(whole),
        }
    }

    /// The interval in `BTCUSDT-1m.csv`, `EURUSD_H4.csv` or `AAPL_daily.csv`.
    pub(crate) fn in_name(name: &str) -> Option<Interval> {
        let name = name.to_ascii_lowercase();
        name.split(|it: char| !it.is_ascii_alphanumeric()).find_map(|word| {
            let (unit, count) =
                word.split_at(word.bytes().take_while(u8::is_ascii_alphabetic).count());
            match (unit.len(), count) {
                (0, _) => word.parse().ok(),
                (1, _) => format!("{count}{unit}").parse().ok(),
                (5.., "") => format!("1{unit}").parse().ok(),
                _ => None,
            }
        })
    }

    /// Infers the interval from the steps between the times of consecutive candles, none of which is 0. Files
    /// leave out nights, weekends and candles without trades, so most steps are multiples of the interval.
    pub(crate) fn of_steps(steps: &[u64], named: Option<Interval>) -> Option<Interval> {
        let mut counts: BTreeMap<u64, usize> = BTreeMap::new();
        for &step in steps {
            let is_month = Interval::of_length(step).0 == MONTH_NS;
            *counts.entry(if is_month { MONTH_NS } else { step }).or_default() += 1;
        }
        let divides_most = |length: &u64| {
            let multiples = counts.iter().filter(|(step, _)| step.is_multiple_of(*length));
            10 * multiples.map(|(_, count)| count).sum::<usize>() >= 9 * steps.len()
        };
        let usual = counts.iter().find(|(_, count)| 2 * **count > steps.len()).map(|it| *it.0);
        let named = named.map(|it| it.0).filter(divides_most);
        let named = named.filter(|_| steps.len() < STEPS_MIN || usual.is_none());
        let length = named.or_else(|| step_within_days(steps));
        let length = length.or_else(|| counts.keys().rev().copied().find(divides_most)).or(usual);
        let common = counts.keys().fold(0, |all, step| divisor(all, (*step).into())) as u64;
        let length =
            length.or((steps.len() >= 4 * STEPS_MIN && common >= SECOND_NS).then_some(common));
        length.filter(|it| (MILLISECOND_NS..=INTERVAL_NS_MAX).contains(it)).map(Interval)
    }

    /// Whether Binance has a candle of this interval that opens at this time, or has no such interval.
    pub(crate) fn is_on_grid(self, time: u64) -> bool {
        const WEEK_NS: u64 = 7 * DAY_NS;
        const FIRST_MONDAY_NS: u64 = 4 * DAY_NS;
        match self.0 {
            WEEK_NS => time % WEEK_NS == FIRST_MONDAY_NS,
            DAY_NS.. => time.is_multiple_of(DAY_NS),
            length => !DAY_NS.is_multiple_of(length) || time.is_multiple_of(length),
        }
    }

    /// The start of the candle after the one that starts at `time`.
    pub(crate) fn after(self, time: u64) -> u64 {
        let day = (time / DAY_NS).cast_signed();
        let month = month_of_day(day);
        match self.0 == MONTH_NS && day == day_of_month(month) {
            true => time + (day_of_month(month + 1) - day).cast_unsigned() * DAY_NS,
            false => time + self.0,
        }
    }

    /// The start of the candle before the one that starts at `time`. `None` if that is before 1970.
    pub(crate) fn before(self, time: u64) -> Option<u64> {
        let day = (time / DAY_NS).cast_signed();
        let month = month_of_day(day);
        if self.0 == MONTH_NS && day == day_of_month(month) {
            return time.checked_sub((day - day_of_month(month - 1)).cast_unsigned() * DAY_NS);
        }
        time.checked_sub(self.0)
    }
}

/// The usual step within a day, if most days have the same times and a night between them. A stock's open and its
/// breaks need not lie on the grid of its candles, as with hours that begin at 09:30, 10:00 and 11:00.
fn step_within_days(steps: &[u64]) -> Option<u64> {
    let mut counts = BTreeMap::<&[u64], usize>::new();
    for day in steps.split(|step| *step > DAY_NS / 2) {
        *counts.entry(day).or_default() += 1;
    }
    let days: usize = counts.values().sum();
    let (usual, _) = counts.into_iter().find(|(_, count)| *count > 1 && 2 * count > days)?;
    let frequency = |step: u64| usual.iter().filter(|other| **other == step).count();
    usual.iter().copied().max_by_key(|step| (frequency(*step), *step))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_interval_is_the_step_that_others_are_multiples_of() {
        let check = |minutes: &[u64], name: &str, expected: Option<&str>| {
            let steps: Vec<u64> = minutes.iter().map(|it| it * MINUTE_NS).collect();
            let found = Interval::of_steps(&steps, Interval::in_name(name));
            assert_eq!(found.map(|it| it.to_string()).as_deref(), expected, "{minutes:?} {name}");
        };
        check(&[5, 5, 15, 5], "", Some("5m"));
        check(&[7, 30, 1, 12, 7], "", Some("1m"));
        check(&[1_440, 1_440, 4_260, 1_440], "", Some("1d"));
        check(&[44_640, 41_760, 44_640, 43_200], "", Some("1M"));
        check(&[60, 60, 60, 60, 60, 60, 60, 60, 60, 60, 1], "", Some("1h"));
        check(&[60, 60, 60, 60, 60], "BTCUSDT_1m.csv", Some("1h"));
        check(&[8, 12], "EURUSD_M1.csv", Some("1m"));
        check(&[], "AAPL_daily.csv", Some("1d"));
        check(&[8, 12], "BTCUSDT.csv", None);
        check(&[], "", None);
        check(&[30, 60, 60, 60, 60, 60, 1_110].repeat(4), "", Some("1h"));
        check(&[60, 150, 60, 1_170].repeat(6), "", Some("1h"));
        check(&Vec::from_iter((20..50).map(|it| it * 5)), "", Some("5m"));
    }
}

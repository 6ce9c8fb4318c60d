//! Finds the column with the time of day by its values, and parts of a time that no reading has.

use protocol::DAY_NS;

use super::columns::{Columns, is_time_of_day};
use super::description::flag;
use super::layout::{Column, Layout};
use super::records::{shown, time_in};
use super::sample::{Sample, is_usual};
use super::vocabulary::{is_one_of, plain};
use crate::date::spreadsheet_day;

const TIME_WORDS: [&str; 6] = ["time", "hour", "minute", "seconds", "clock", "ofday"];
const AT_MIDNIGHT: &str = "its rows have no time of day, so they play at midnight. If a column has it, state \
     that as `time-of-day` with --table";

/// Errors: a column has a part of the time, and cannot be read.
pub(super) fn complete(reading: &mut Columns, sample: &Sample) -> Result<(), String> {
    let has_repeats = repeats_times(reading, sample);
    // Beside daily candles, a time of day has another meaning, such as that of the high.
    let needs_clock =
        has_only_dates(reading, sample) && (has_repeats || reading.layout != Layout::Candles);
    if needs_clock {
        find_clock(reading, sample);
    }
    let lacks_clock = needs_clock && has_repeats && !reading.has(Column::TimeOfDay);
    for position in reading.unexplained() {
        let name = plain(&reading.names[position]);
        let values = sample.values(position);
        let may_be_part = has_repeats && values.len() > 1;
        if lacks_clock && may_be_part && names_time(&name)
            || may_be_part
                && name.starts_with("minute")
                && varies_at_one_time(reading, sample, position)
            || is_afternoon_unread(reading, sample, position)
        {
            return Err(unreadable(reading, position, values[0]));
        }
        let is_fraction =
            ["second", "millis", "micros", "nanos"].iter().any(|word| name.contains(word));
        if may_be_part && is_fraction && varies_at_one_time(reading, sample, position) {
            let name = reading.reference(position);
            reading.notes.push(format!(
                "`{name}` is not added to the time: save the whole time in one column"
            ));
        }
    }
    if lacks_clock && reading.layout != Layout::Candles {
        reading.warnings.push(AT_MIDNIGHT.to_owned());
    }
    Ok(())
}

/// pandas and spreadsheets write a date as its midnight.
fn has_only_dates(reading: &Columns, sample: &Sample) -> bool {
    let Some(position) = reading.position(Column::Time) else { return false };
    let is_date = |cell| {
        let time = spreadsheet_day(cell).or_else(|| time_in(cell));
        time.is_some_and(|time| time.as_utc().is_multiple_of(DAY_NS))
    };
    !reading.has(Column::TimeOfDay) && is_usual(sample.cells(position).map(is_date))
}

fn repeats_times(reading: &Columns, sample: &Sample) -> bool {
    let markets = sample.markets(reading);
    let pairs = markets.iter().flat_map(|rows| rows.windows(2));
    4 * pairs.clone().filter(|pair| pair[0].time == pair[1].time).count() > pairs.count()
}

/// A column that is only computed from the time does not.
fn varies_at_one_time(reading: &Columns, sample: &Sample, position: usize) -> bool {
    let Some(time) = reading.position(Column::Time) else { return false };
    let clock = reading.position(Column::TimeOfDay).unwrap_or(time);
    let rows = Vec::from_iter(sample.rows([time, clock, position]));
    rows.windows(2).any(|pair| pair[0][..2] == pair[1][..2] && pair[0][2] != pair[1][2])
}

fn is_afternoon_unread(reading: &Columns, sample: &Sample, position: usize) -> bool {
    let Some(clock) = reading.position(Column::TimeOfDay) else { return false };
    sample.rows([clock, position]).any(|[clock, half]| {
        let hour = shown(clock).split(':').next().and_then(|hour| hour.parse::<u8>().ok());
        is_one_of(half, &["pm"]) && matches!(hour, Some(1..12)) && !clock.ends_with(half)
    })
}

fn find_clock(reading: &mut Columns, sample: &Sample) {
    let is_clock = |position: &usize| {
        // Digits alone may be any number, such as the seconds since midnight.
        let is_named = plain(&reading.names[*position]).contains("time");
        let fits = |cell: &[u8]| {
            is_time_of_day(cell) && (cell.contains(&b':') || is_named && cell.len() > 2)
        };
        is_usual(sample.cells(*position).map(fits))
    };
    if let Some(position) = reading.unexplained().into_iter().find(is_clock) {
        reading.set(Column::TimeOfDay, Some(position));
        let name = reading.reference(position);
        reading.guesses.push(format!("`{name}` is the time of day, by its values"));
    }
}

fn names_time(name: &str) -> bool {
    TIME_WORDS.iter().any(|word| name.contains(word)) && name != "timeframe"
}

fn unreadable(reading: &Columns, position: usize, value: &[u8]) -> String {
    let mut without = reading.clone();
    without.dismissed.push(position);
    format!(
        "the column `{}` seems to be a part of the time, but `{}` is no time of day: save the whole time of day in one \
         column, as in 14:30:00.5. If it has another meaning, give {}",
        reading.reference(position),
        shown(value),
        flag(&without)
    )
}

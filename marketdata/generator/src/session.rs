//! The intraday model of a stock: its walk runs fast while the market is open, and fastest near the open and the close.
//!
//! A week has as many seconds of the walk as without the model, so the yearly volatility is the same.

use protocol::calendar::TradingCalendar;
use protocol::date::{date, weekday};
use protocol::price_model::PriceModel;
use protocol::{DAY_NS, InstrumentStatus, Stamp};

const DAY_S: i64 = 86_400;
const HOUR_S: i64 = 3_600;
/// The hours of a session are rounded to multiples of this.
const UNIT_S: i64 = 1_800;
/// The earliest opening, from midnight UTC of its local date.
const OPENS_MIN_S: i64 = -4 * HOUR_S;
/// The part of a day's variance that falls into a session with a night.
const SESSION_SHARE: f64 = 0.8;
const WEEKEND: u8 = 0b110_0000;
/// Noon of 1 January and of 1 July 2025, at which a zone's two offsets are read.
const SEASONS: [Stamp; 2] =
    [Stamp(20_089 * DAY_NS + DAY_NS / 2), Stamp(20_270 * DAY_NS + DAY_NS / 2)];

/// The usual hours of a market. They are stored in a model, so that an edited calendar changes no past price.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Session {
    /// From midnight UTC, outside summer time.
    opens_s: i64,
    length_s: i64,
    has_weekends: bool,
    has_us_summer_time: bool,
}

impl Session {
    /// From the first opening to the last end of continuous trading. `None` if the calendar never opens.
    pub fn of_calendar(calendar: &TradingCalendar) -> Option<Session> {
        let entries = calendar.used_entries();
        let openings = entries.iter().filter(|entry| entry.status == InstrumentStatus::Trading);
        let opens = openings.clone().map(|entry| entry.second).min()?;
        let last_opening = openings.clone().map(|entry| entry.second).max()?;
        let ends = entries.iter().filter(|entry| entry.status != InstrumentStatus::Trading);
        let pause = |second: u32| (i64::from(second) - i64::from(last_opening)).rem_euclid(DAY_S);
        let last_length_s = ends.map(|entry| pause(entry.second)).min().unwrap_or(DAY_S);

        let offsets = SEASONS.map(|time| i64::from(calendar.offset_minutes_at(time)) * 60);
        let summer_s = (offsets[0] - offsets[1]).abs();
        let has_weekends = openings.clone().all(|entry| entry.weekdays & WEEKEND == 0);
        let has_us_summer_time = has_weekends
            && offsets[1] > offsets[0]
            && calendar.zone.as_str().starts_with("America/");
        // Other zones change on other dates, so their session covers the hours of both seasons.
        let earlier_s = if has_us_summer_time { 0 } else { summer_s };
        let opens_s = i64::from(opens) - offsets[0].min(offsets[1]) - earlier_s;
        let length_s = i64::from(last_opening - opens) + last_length_s + earlier_s;
        let rounded = |seconds: i64| (seconds + UNIT_S / 2).div_euclid(UNIT_S) * UNIT_S;
        Some(Session {
            opens_s: rounded(opens_s).clamp(OPENS_MIN_S, DAY_S),
            length_s: rounded(length_s).clamp(UNIT_S, DAY_S),
            has_weekends,
            has_us_summer_time,
        })
    }

    pub(crate) fn of_model(model: &PriceModel) -> Option<Session> {
        let bits = (model.seed >> PriceModel::SESSION.trailing_zeros()).cast_signed();
        model.has_session().then(|| Session {
            opens_s: (bits & 63) * UNIT_S + OPENS_MIN_S,
            length_s: ((bits >> 6 & 63) * UNIT_S).clamp(UNIT_S, DAY_S),
            has_weekends: bits >> 12 & 1 == 1,
            has_us_summer_time: bits >> 13 & 1 == 1,
        })
    }

    /// Its part of a model's seed.
    pub fn seed_bits(&self) -> u64 {
        let bits = ((self.opens_s - OPENS_MIN_S) / UNIT_S)
            | (self.length_s / UNIT_S) << 6
            | i64::from(self.has_weekends) << 12
            | i64::from(self.has_us_summer_time) << 13;
        bits.cast_unsigned() << PriceModel::SESSION.trailing_zeros()
    }

    /// Converts seconds since 1970 to seconds of the walk. The result never decreases.
    pub(crate) fn walked(&self, second: i64) -> i64 {
        // Summer time changes on a Sunday, when the walk stands still.
        let is_summer = self.has_us_summer_time && is_us_summer_time(second.max(0) / DAY_S);
        let shifted = second - self.opens_s + if is_summer { HOUR_S } else { 0 };
        let day = shifted.div_euclid(DAY_S);
        let share = self.share_of_day(shifted.rem_euclid(DAY_S));
        if !self.has_weekends {
            return day * DAY_S + (share * DAY_S as f64) as i64;
        }
        const WEEKDAY_S: i64 = DAY_S * 7 / 5;
        let since_monday = day + weekday(0).cast_signed();
        let in_week = match since_monday.rem_euclid(7) {
            days @ ..5 => days * WEEKDAY_S + (share * WEEKDAY_S as f64) as i64,
            _ => 5 * WEEKDAY_S,
        };
        since_monday.div_euclid(7) * 7 * DAY_S + in_week
    }

    /// The part of a day's walk that is done this long after the opening.
    fn share_of_day(&self, since_open_s: i64) -> f64 {
        let session_share = if self.length_s == DAY_S { 1.0 } else { SESSION_SHARE };
        if since_open_s >= self.length_s {
            let night = (since_open_s - self.length_s) as f64 / (DAY_S - self.length_s) as f64;
            return session_share + (1.0 - session_share) * night;
        }
        // The speed is a parabola, three times as high at both ends as in the middle. This is its integral.
        let passed = since_open_s as f64 / self.length_s as f64;
        let from_middle = 2.0 * passed - 1.0;
        session_share * (3.0 * passed + from_middle * from_middle * from_middle + 1.0) / 5.0
    }
}

/// From the second Sunday of March to the first Sunday of November.
fn is_us_summer_time(day: i64) -> bool {
    let (_, month, day_of_month) = date(day.cast_unsigned());
    let last_sunday =
        day_of_month.cast_signed() - ((weekday(day.cast_unsigned()) + 1) % 7).cast_signed();
    match month {
        3 => last_sunday >= 8,
        4..=10 => true,
        11 => last_sunday < 1,
        _ => false,
    }
}

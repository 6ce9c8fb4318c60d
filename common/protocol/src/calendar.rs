//! Trading calendars: weekly status changes in a time zone, with holidays and early closes
//! (docs/internals/rules-venue.md §37).
//!
//! A calendar carries the offsets of its zone. So no reader of a log needs a time zone database, and a newer
//! database cannot change a replay.

use core::ops::Range;

use crate::date::weekday;
use crate::envelope::Envelope;
use crate::holidays::{EARLY_CLOSE_S, is_nyse_early_close, is_nyse_holiday};
use crate::ids::{InstrumentId, SECOND_NS, Stamp};
use crate::instrument::Symbol;
use crate::text::Text;
use crate::words::InstrumentStatus;

pub const OFFSETS_MAX: usize = 112;
pub const CLOSURES_MAX: usize = 192;

const DAY_S: u64 = 86_400;
const WEEK_DAYS: u64 = 7;
/// In the last entry of the closures, this turns on the holiday rules. Older rules reject it, and the layout of the
/// calendar stays as it was released.
const NYSE_HOLIDAYS: Closure = Closure { day: 0, second: 1 };
const EVERY_DAY: u8 = 0b111_1111;
const OFFSET_MINUTES_MAX: u16 = 18 * 60;
/// Longer than any change of an offset, so a repeated hour is over before the next change.
const OFFSET_DURATION_MIN_S: u64 = 2 * DAY_S;

pub type ZoneName = Text<40>;

part! {
    /// A scheduled status change: on these weekdays, at this second, the instrument enters this status.
    pub struct CalendarEntry {
        /// Bit 0 is Monday; 0 marks an unused entry.
        pub weekdays: u8,
        /// Seconds since midnight.
        pub second: u32,
        pub status: InstrumentStatus,
    }
}

pub const CALENDAR_ENTRIES_MAX: usize = 16;

impl CalendarEntry {
    pub const NONE: CalendarEntry =
        CalendarEntry { weekdays: 0, second: 0, status: InstrumentStatus::Trading };
}

pub type Calendar = [CalendarEntry; CALENDAR_ENTRIES_MAX];

part! {
    /// The offset of local time from UTC, from a moment on.
    #[derive(Default)]
    pub struct UtcOffset {
        /// Seconds since 1970, UTC. It is 0 in the first entry and in unused ones.
        pub from: u32,
        pub minutes: i16,
    }
}

part! {
    /// A holiday or an early close: the instrument is closed for the rest of this local date.
    #[derive(Default)]
    pub struct Closure {
        /// Days since 1970; 0 marks an unused entry.
        pub day: u16,
        /// Seconds since local midnight; 0 for a holiday.
        pub second: u32,
    }
}

part! {
    /// In each list the unused entries come last. Offsets and closures are sorted by time.
    pub struct TradingCalendar {
        /// Their weekdays and times are local.
        pub entries: Calendar,
        /// The IANA name of the time zone, which is only shown. Empty for UTC.
        pub zone: ZoneName,
        pub offsets: [UtcOffset; OFFSETS_MAX],
        pub closures: [Closure; CLOSURES_MAX],
    }
}

record! { 0x011c, length 159,
    /// Replaces the instrument's calendar with a weekly one in UTC.
    pub struct SetCalendar {
        pub envelope: Envelope,
        pub symbol: Symbol,
        /// Unused entries come last.
        pub entries: Calendar,
    }
}

record! { 0x0146, length 2025,
    /// Replaces an instrument's calendar.
    pub struct SetTradingCalendar {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub calendar: TradingCalendar,
        /// The instrument takes the status that the calendar has now. Otherwise it keeps its own until the next entry.
        pub enters_phase: bool,
    }
}

record! { 0x0268, length 1965,
    pub struct TradingCalendarSet {
        pub instrument: InstrumentId,
        pub calendar: TradingCalendar,
    }
}

/// A change of status, at a time of the local clock.
#[derive(Debug, Clone, Copy)]
struct LocalChange {
    /// Seconds since 1970 on the local clock.
    time: u64,
    status: InstrumentStatus,
}

/// A change of status that a calendar will make.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScheduledChange {
    pub at: Stamp,
    pub status: InstrumentStatus,
}

/// The times of one trading date (docs/internals/rules-trading-days.md §38).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScheduledDay {
    pub date: u32,
    /// When its last closing auction begins; 0 if it has none.
    pub final_auction: Stamp,
    pub ends: Stamp,
}

impl TradingCalendar {
    /// The calendar of an instrument that has none.
    pub const NONE: TradingCalendar =
        TradingCalendar::weekly_in_utc([CalendarEntry::NONE; CALENDAR_ENTRIES_MAX]);

    pub const fn weekly_in_utc(entries: Calendar) -> TradingCalendar {
        TradingCalendar {
            entries,
            zone: ZoneName::EMPTY,
            offsets: [UtcOffset { from: 0, minutes: 0 }; OFFSETS_MAX],
            closures: [Closure { day: 0, second: 0 }; CLOSURES_MAX],
        }
    }

    /// Whether it has nothing but its entries, like the calendars of older rules.
    pub fn is_weekly_in_utc(&self) -> bool {
        *self == TradingCalendar::weekly_in_utc(self.entries)
    }

    pub fn used_entries(&self) -> &[CalendarEntry] {
        let used = self.entries.iter().take_while(|entry| entry.weekdays != 0).count();
        &self.entries[..used]
    }

    /// There is at least one.
    pub fn used_offsets(&self) -> &[UtcOffset] {
        let changes = self.offsets[1..].partition_point(|offset| offset.from != 0);
        &self.offsets[..=changes]
    }

    pub fn used_closures(&self) -> &[Closure] {
        &self.closures[..self.closures.partition_point(|closure| closure.day != 0)]
    }

    /// Whether it also has the holidays and early closes of the New York Stock Exchange.
    pub fn has_nyse_holidays(&self) -> bool {
        self.closures[CLOSURES_MAX - 1] == NYSE_HOLIDAYS
    }

    /// This takes the room of one closure.
    pub fn with_nyse_holidays(mut self) -> TradingCalendar {
        assert!(self.used_closures().len() < CLOSURES_MAX, "the closures leave no room");
        self.closures[CLOSURES_MAX - 1] = NYSE_HOLIDAYS;
        self
    }

    /// The second at which a local date closes early; 0 for a holiday. A listed closure overrides the holiday rules.
    pub fn closure_on(&self, day: u64) -> Option<u32> {
        let listed = self.used_closures();
        if let Ok(index) = listed.binary_search_by_key(&day, |closure| closure.day.into()) {
            return Some(listed[index].second);
        }
        if !self.has_nyse_holidays() {
            return None;
        }
        if is_nyse_holiday(day) {
            return Some(0);
        }
        if !is_nyse_early_close(day) {
            return None;
        }
        let closes = self.entries_on(day).filter(|entry| entry.status == InstrumentStatus::Closed);
        closes.map(|entry| entry.second.saturating_sub(EARLY_CLOSE_S)).max()
    }

    /// Whether the market opens and closes, as that of a stock does.
    pub fn has_sessions(&self) -> bool {
        self.has_status(InstrumentStatus::Trading) && self.has_status(InstrumentStatus::Closed)
    }

    /// Whether an entry has another date in UTC than locally, at any time of the year.
    pub fn spans_midnight_in_utc(&self) -> bool {
        self.used_offsets().iter().any(|offset| {
            self.used_entries().iter().any(|entry| {
                !(0..DAY_S.cast_signed()).contains(&(i64::from(entry.second) - offset.seconds()))
            })
        })
    }

    /// Whether one of its entries sets this status.
    pub fn has_status(&self, status: InstrumentStatus) -> bool {
        self.used_entries().iter().any(|entry| entry.status == status)
    }

    pub fn is_valid(&self) -> bool {
        if self.used_entries().is_empty() {
            return *self == TradingCalendar::NONE;
        }
        self.has_valid_entries() && self.has_valid_offsets() && self.has_valid_closures()
    }

    fn has_valid_entries(&self) -> bool {
        let (used, unused) = self.entries.split_at(self.used_entries().len());
        let is_valid = |entry: &CalendarEntry| {
            entry.weekdays <= EVERY_DAY
                && u64::from(entry.second) < DAY_S
                && entry.status != InstrumentStatus::VolatilityAuction
        };
        used.iter().all(is_valid) && unused.iter().all(|entry| *entry == CalendarEntry::NONE)
    }

    fn has_valid_offsets(&self) -> bool {
        let (used, unused) = self.offsets.split_at(self.used_offsets().len());
        let lasts = |offset: &UtcOffset, next: &UtcOffset| {
            u64::from(offset.from) + OFFSET_DURATION_MIN_S <= u64::from(next.from)
        };
        self.offsets[0].from == 0
            && used.is_sorted_by(lasts)
            && used.iter().all(|offset| offset.minutes.unsigned_abs() <= OFFSET_MINUTES_MAX)
            && unused.iter().all(|offset| *offset == UtcOffset::default())
    }

    fn has_valid_closures(&self) -> bool {
        let listed = &self.closures[..CLOSURES_MAX - usize::from(self.has_nyse_holidays())];
        let (used, unused) = listed.split_at(listed.partition_point(|closure| closure.day != 0));
        used.is_sorted_by(|closure, next| closure.day < next.day)
            && used.iter().all(|closure| closure.day != 0 && u64::from(closure.second) < DAY_S)
            && unused.iter().all(|closure| *closure == Closure::default())
    }

    /// The status of the last change up to `now`.
    pub fn status_at(&self, now: Stamp) -> Option<InstrumentStatus> {
        self.last_change(self.local_time(now)).map(|change| change.status)
    }

    /// The status of the last change after `before` and up to `now`, if there is one.
    pub fn status_due(&self, before: Stamp, now: Stamp) -> Option<InstrumentStatus> {
        assert!(before <= now, "{before} is after {now}");
        // Most ticks end here, because changes fall on whole seconds.
        if before.0 / SECOND_NS == now.0 / SECOND_NS {
            return None;
        }
        let change = self.last_change(self.local_time(now))?;
        (change.time > self.local_time(before)).then_some(change.status)
    }

    /// The first change after `now` to a status that is wanted.
    pub fn next_change(
        &self,
        now: Stamp,
        is_wanted: impl Fn(InstrumentStatus) -> bool,
    ) -> Option<ScheduledChange> {
        let mut after = self.local_time(now);
        // Each closure can delay a weekly entry by one week. The holiday rules never affect four weeks in a row.
        let days = (self.used_closures().len() as u64 + 5) * WEEK_DAYS;
        let today = after / DAY_S;
        for day in today..=today + days {
            while let Some(time) =
                self.changes_on(day).map(|change| change.time).filter(|time| *time > after).min()
            {
                // Of several changes at one moment, only the last takes effect.
                let at = self.first_moment_at(time);
                let status = self.status_at(at)?;
                if is_wanted(status) {
                    return Some(ScheduledChange { at, status });
                }
                after = time;
            }
        }
        None
    }

    /// The parts of this time with continuous trading.
    pub fn sessions(&self, mut from: Stamp, until: Stamp) -> impl Iterator<Item = Range<Stamp>> {
        core::iter::from_fn(move || {
            let start = self.first_moment(from, true).filter(|start| *start < until)?;
            from = self.first_moment(start, false).map_or(until, |end| end.min(until));
            Some(start..from)
        })
    }

    pub fn is_trading_at(&self, moment: Stamp) -> bool {
        self.status_at(moment) == Some(InstrumentStatus::Trading)
    }

    fn first_moment(&self, from: Stamp, is_trading: bool) -> Option<Stamp> {
        if self.is_trading_at(from) == is_trading {
            return Some(from);
        }
        let is_wanted = |status| (status == InstrumentStatus::Trading) == is_trading;
        Some(self.next_change(from, is_wanted)?.at)
    }

    /// Whether an entry stops the acceptance of orders. Nothing tells whether a BREAK or a HALT is a day's end.
    pub fn closes(&self) -> bool {
        self.used_entries().iter().any(|entry| !entry.status.accepts_orders())
    }

    /// Whether the weekly entries change to CLOSED from another status, which trading days need.
    pub fn has_day_ends(&self) -> bool {
        let weekly = TradingCalendar::weekly_in_utc(self.entries);
        // The first week of 1970 has no week before it.
        (7..14).any(|date| weekly.trading_day(date).is_some())
    }

    /// The first trading day after `previous_date` that ends after `moment`.
    pub fn next_trading_day(&self, previous_date: u32, moment: Stamp) -> ScheduledDay {
        let first = self.local_date(moment).max(previous_date.saturating_add(1));
        // Each closure can remove the only trading day of a week.
        let days = (CLOSURES_MAX as u32 + 2) * WEEK_DAYS as u32;
        let mut scheduled =
            (first..first.saturating_add(days)).filter_map(|date| self.trading_day(date));
        // There is none only where log time itself ends.
        let endless = ScheduledDay { date: first, final_auction: Stamp(0), ends: Stamp::NEVER };
        scheduled.find(|day| day.ends > moment).unwrap_or(endless)
    }

    /// Returns `None` if this is no trading date.
    pub fn trading_day(&self, date: u32) -> Option<ScheduledDay> {
        if self.closure_on(date.into()) == Some(0) {
            return None;
        }
        let ends = self.beginnings_of(InstrumentStatus::Closed, date).max()?;
        let auctions = self.beginnings_of(InstrumentStatus::ClosingAuction, date);
        let final_auction = auctions.filter(|time| *time < ends).max();
        Some(ScheduledDay {
            date,
            final_auction: final_auction.map_or(Stamp(0), |time| self.first_moment_at(time)),
            ends: self.first_moment_at(ends),
        })
    }

    /// The local times on a date at which another status changes to this one.
    fn beginnings_of(&self, status: InstrumentStatus, date: u32) -> impl Iterator<Item = u64> {
        let holds = move |time| self.last_change(time).is_some_and(|last| last.status == status);
        let times = self.changes_on(date.into()).map(|change| change.time);
        times.filter(move |time| holds(*time) && !holds(time.saturating_sub(1)))
    }

    /// The date in the calendar's zone, in days since 1970.
    pub fn local_date(&self, moment: Stamp) -> u32 {
        (self.local_time(moment) / DAY_S) as u32
    }

    /// The offset from UTC at this moment.
    pub fn offset_minutes_at(&self, moment: Stamp) -> i16 {
        self.offsets[self.offset_index(moment.0 / SECOND_NS)].minutes
    }

    fn offset_index(&self, second: u64) -> usize {
        self.used_offsets()[1..].partition_point(|offset| u64::from(offset.from) <= second)
    }

    /// The latest time that the local clock has shown. It stands still while an hour is repeated, so that no change
    /// happens twice.
    fn local_time(&self, moment: Stamp) -> u64 {
        let second = moment.0 / SECOND_NS;
        let index = self.offset_index(second);
        let current = self.offsets[index];
        let shown = second.saturating_add_signed(current.seconds());
        if index == 0 {
            return shown;
        }
        let before_change = u64::from(current.from) - 1;
        shown.max(before_change.saturating_add_signed(self.offsets[index - 1].seconds()))
    }

    /// The first moment at which the local clock shows this time or a later one.
    fn first_moment_at(&self, local_time: u64) -> Stamp {
        let mut second = 0;
        for offset in self.used_offsets() {
            let from = u64::from(offset.from);
            if from > second {
                break;
            }
            second = local_time.saturating_add_signed(-offset.seconds()).max(from);
        }
        Stamp(second.saturating_mul(SECOND_NS))
    }

    /// In a tie, the entry that is listed later wins.
    fn last_change(&self, local_time: u64) -> Option<LocalChange> {
        let today = local_time / DAY_S;
        (today.saturating_sub(WEEK_DAYS)..=today).rev().find_map(|day| {
            let past = self.changes_on(day).filter(|change| change.time <= local_time);
            past.max_by_key(|change| change.time)
        })
    }

    /// The changes of a local date. A closure moves the closing auction with the close, and cancels all other
    /// entries from there on.
    fn changes_on(&self, day: u64) -> impl Iterator<Item = LocalChange> + '_ {
        let change = move |second: u32, status| LocalChange {
            time: day * DAY_S + u64::from(second),
            status,
        };
        let mut regular_until = u32::MAX;
        let mut closing = [None, None];
        if let Some(close) = self.closure_on(day) {
            regular_until = close.saturating_sub(self.closing_auction_s(day));
            // Without an auction both fall on one second, and the close wins.
            closing = [
                Some(change(regular_until, InstrumentStatus::ClosingAuction)),
                Some(change(close, InstrumentStatus::Closed)),
            ];
        }
        let regular = self.entries_on(day).filter(move |entry| entry.second < regular_until);
        let regular = regular.map(move |entry| change(entry.second, entry.status));
        regular.chain(closing.into_iter().flatten())
    }

    /// The weekly entries that apply to a local date, whatever its closure.
    pub fn entries_on(&self, day: u64) -> impl Iterator<Item = &CalendarEntry> + '_ {
        self.used_entries().iter().filter(move |entry| entry.weekdays >> weekday(day) & 1 == 1)
    }

    /// The time from a day's last closing auction to the close after it; 0 if one of them is missing.
    fn closing_auction_s(&self, day: u64) -> u32 {
        let times_of = |status| {
            let entries = self.entries_on(day).filter(move |entry| entry.status == status);
            entries.map(|entry| entry.second)
        };
        let Some(begins) = times_of(InstrumentStatus::ClosingAuction).max() else { return 0 };
        let ends = times_of(InstrumentStatus::Closed).filter(|second| *second >= begins).min();
        ends.map_or(0, |ends| ends - begins)
    }
}

impl UtcOffset {
    fn seconds(&self) -> i64 {
        i64::from(self.minutes) * 60
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use InstrumentStatus::{Closed, ClosingAuction, Halt, OpeningAuction, Trading};
    use alloc::vec::Vec;

    const WEEKDAYS: u8 = 0b1_1111;

    fn day(month: u64, day: u64) -> u64 {
        crate::date::days((2027, month, day)).unwrap()
    }

    fn clock(hour: u32, minute: u32) -> u32 {
        hour * 3_600 + minute * 60
    }

    fn utc(day: u64, hour: u32, minute: u32) -> Stamp {
        Stamp((day * DAY_S + u64::from(clock(hour, minute))) * SECOND_NS)
    }

    /// New York in 2027: the clocks go forward on 14 March, and back on 7 November.
    fn new_york(weekdays: u8, entries: &[(u32, InstrumentStatus)]) -> TradingCalendar {
        let mut calendar = TradingCalendar::NONE;
        for (entry, &(second, status)) in calendar.entries.iter_mut().zip(entries) {
            *entry = CalendarEntry { weekdays, second, status };
        }
        let from = |moment: Stamp| (moment.0 / SECOND_NS) as u32;
        calendar.offsets[..3].copy_from_slice(&[
            UtcOffset { from: 0, minutes: -300 },
            UtcOffset { from: from(utc(day(3, 14), 7, 0)), minutes: -240 },
            UtcOffset { from: from(utc(day(11, 7), 6, 0)), minutes: -300 },
        ]);
        assert!(calendar.is_valid());
        calendar
    }

    fn stock_hours() -> TradingCalendar {
        let entries = [
            (clock(9, 0), OpeningAuction),
            (clock(9, 30), Trading),
            (clock(15, 50), ClosingAuction),
            (clock(16, 0), Closed),
        ];
        new_york(WEEKDAYS, &entries)
    }

    /// Ticks through the days, and asserts that each change was announced by `next_change`.
    fn changes(
        calendar: &TradingCalendar,
        first: u64,
        days: u64,
    ) -> Vec<(Stamp, InstrumentStatus)> {
        let mut found = Vec::new();
        for minute in 0..days * 1_440 {
            let now = Stamp(utc(first, 0, 0).0 + minute * 60 * SECOND_NS);
            let before = Stamp(now.0 - 60 * SECOND_NS);
            let next = calendar.next_change(before, |_| true).unwrap();
            let due = calendar.status_due(before, now);
            assert_eq!(due, (next.at == now).then_some(next.status), "at {now}");
            found.extend(due.map(|status| (now, status)));
        }
        found
    }

    #[test]
    fn the_opening_keeps_its_local_time_over_both_changes_of_the_clock() {
        let calendar = stock_hours();
        let openings = |friday| {
            let all = changes(&calendar, friday, 4).into_iter();
            Vec::from_iter(all.filter(|(_, status)| *status == Trading).map(|(at, _)| at))
        };
        assert_eq!(openings(day(3, 12)), [utc(day(3, 12), 14, 30), utc(day(3, 15), 13, 30)]);
        assert_eq!(openings(day(11, 5)), [utc(day(11, 5), 13, 30), utc(day(11, 8), 14, 30)]);
    }

    #[test]
    fn a_skipped_time_comes_with_the_change_and_a_repeated_time_comes_once() {
        let calendar = new_york(EVERY_DAY, &[(clock(1, 30), Halt), (clock(2, 30), Trading)]);
        let spring = day(3, 14);
        let expected = [(utc(spring, 6, 30), Halt), (utc(spring, 7, 0), Trading)];
        assert_eq!(changes(&calendar, spring, 1), expected);
        let autumn = day(11, 7);
        let expected = [(utc(autumn, 5, 30), Halt), (utc(autumn, 7, 30), Trading)];
        assert_eq!(changes(&calendar, autumn, 1), expected);
    }

    #[test]
    fn a_holiday_stays_closed_and_an_early_close_moves_the_auction() {
        let mut calendar = stock_hours();
        let holiday = day(11, 25);
        let friday = day(11, 26);
        calendar.closures[0] = Closure { day: holiday as u16, second: 0 };
        calendar.closures[1] = Closure { day: friday as u16, second: clock(13, 0) };
        let expected = [
            (utc(holiday, 5, 0), Closed),
            (utc(friday, 14, 0), OpeningAuction),
            (utc(friday, 14, 30), Trading),
            (utc(friday, 17, 50), ClosingAuction),
            (utc(friday, 18, 0), Closed),
        ];
        assert_eq!(changes(&calendar, holiday, 4), expected);
    }

    #[test]
    fn the_holiday_rules_act_like_listed_closures_which_override_them() {
        let mut listed = stock_hours();
        listed.closures[0] = Closure { day: day(11, 25) as u16, second: 0 };
        listed.closures[1] = Closure { day: day(11, 26) as u16, second: clock(13, 0) };
        let mut by_rule = stock_hours().with_nyse_holidays();
        assert!(by_rule.is_valid());
        assert_eq!(changes(&by_rule, day(11, 22), 9), changes(&listed, day(11, 22), 9));
        assert_eq!(by_rule.trading_day(day(11, 25) as u32), None);
        by_rule.closures[0] = Closure { day: day(11, 25) as u16, second: clock(12, 0) };
        let ends = by_rule.trading_day(day(11, 25) as u32).unwrap().ends;
        assert_eq!(ends, utc(day(11, 25), 17, 0));
    }

    #[test]
    fn after_a_long_stop_only_the_last_change_counts() {
        let calendar = stock_hours();
        let stopped = utc(day(1, 4), 15, 0);
        assert_eq!(calendar.status_due(stopped, utc(day(6, 5), 15, 0)), Some(Closed));
        assert_eq!(calendar.status_due(stopped, utc(day(6, 7), 13, 10)), Some(OpeningAuction));
        assert_eq!(calendar.status_due(stopped, utc(day(1, 4), 16, 0)), None);
    }

    #[test]
    fn the_next_opening_may_follow_weeks_of_holidays() {
        let mut calendar = stock_hours();
        for (closure, day) in calendar.closures.iter_mut().zip(day(6, 1)..day(7, 1)) {
            closure.day = day as u16;
        }
        let now = utc(day(6, 20), 15, 0);
        assert_eq!(calendar.status_at(now), Some(Closed));
        let opening = calendar.next_change(now, |status| status == Trading);
        assert_eq!(opening.unwrap().at, utc(day(7, 1), 13, 30));
        assert_eq!(calendar.next_change(now, |status| status == Halt), None);
    }
}

//! Trading calendars. Each change is converted to UTC, whereas the engine converts its clock to local time. (§11, §37)

use super::limits::check_calendar;
use super::*;
use protocol::calendar::{
    CLOSURES_MAX, Closure, ScheduledDay, SetTradingCalendar, TradingCalendarSet, UtcOffset,
};
use protocol::holidays::{is_nyse_early_close, is_nyse_holiday};

const DAY_S: i128 = 86_400;
/// A week, and a day for the offset.
const DAYS_BACK: i128 = 9;

impl Model {
    pub(super) fn set_calendar(&mut self, command: &SetCalendar) -> CheckResult {
        let calendar = TradingCalendar { entries: command.entries, ..TradingCalendar::NONE };
        let instrument = self.replace_calendar(&command.symbol, &calendar)?;
        self.emit(CalendarSet { instrument, entries: command.entries });
        self.remove_days(instrument);
        Ok(())
    }

    pub(super) fn set_trading_calendar(&mut self, command: &SetTradingCalendar) -> CheckResult {
        if self.rules < 18 {
            return Err(RejectReason::UnknownRules);
        }
        let id = self.replace_calendar(&command.symbol, &command.calendar)?;
        self.emit(TradingCalendarSet { instrument: id, calendar: command.calendar });
        self.remove_days(id);
        self.start_calendar(id, command);
        Ok(())
    }

    pub(super) fn start_calendar(&mut self, id: InstrumentId, command: &SetTradingCalendar) {
        self.last_tick.get_or_insert(self.now);
        let Some(due) = self.status_by_calendar(id, i128::MIN) else { return };
        let Instrument { definition, is_delisted, .. } = self.instrument(id);
        let is_in_phase = definition.status == due
            || due == InstrumentStatus::Trading
                && definition.status == InstrumentStatus::VolatilityAuction;
        if command.enters_phase && !is_delisted && !is_in_phase {
            self.change_phase(id, due);
        }
    }

    pub(super) fn check_new_calendar(
        &self,
        symbol: &instrument::Symbol,
        calendar: &TradingCalendar,
    ) -> Result<InstrumentId, RejectReason> {
        let at = self.find_instrument(symbol).ok_or(RejectReason::UnknownInstrument)?;
        self.check_spot(at)?;
        check_calendar(&calendar.entries)?;
        let mut listed = *calendar;
        if self.rules >= 20 && has_holiday_rules(calendar) && calendar.entries[0].weekdays != 0 {
            listed.closures[CLOSURES_MAX - 1] = Closure::default();
        }
        if !has_valid_zone_and_closures(&listed) {
            return Err(RejectReason::InvalidDefinition);
        }
        Ok(self.instruments[at].id)
    }

    fn replace_calendar(
        &mut self,
        symbol: &instrument::Symbol,
        calendar: &TradingCalendar,
    ) -> Result<InstrumentId, RejectReason> {
        let instrument = self.instrument_mut(self.check_new_calendar(symbol, calendar)?);
        if instrument.calendar == *calendar && instrument.day.is_none() {
            return Err(RejectReason::NoChange);
        }
        instrument.calendar = *calendar;
        Ok(instrument.id)
    }

    /// Returns the status of the latest change that came due after this time, in nanoseconds.
    pub(super) fn status_by_calendar(
        &self,
        id: InstrumentId,
        last: i128,
    ) -> Option<InstrumentStatus> {
        status_between(&self.instrument(id).calendar, last, self.now)
    }
}

pub(super) fn status_between(
    calendar: &TradingCalendar,
    last: i128,
    now: u64,
) -> Option<InstrumentStatus> {
    if calendar.entries[0] == CalendarEntry::NONE {
        return None;
    }
    let today = i128::from(now / DAY_NS);
    let mut latest = None;
    for day in today - DAYS_BACK..=today + 1 {
        for (second, status) in changes_on(calendar, day) {
            let moment = in_utc(calendar, day * DAY_S + second) * i128::from(SECOND_NS);
            if last < moment && moment <= now.into() {
                latest = Some(status);
            }
        }
    }
    latest
}

/// The times of a date, if it is a trading date. (§38)
pub(super) fn times_of(calendar: &TradingCalendar, date: u32) -> Option<ScheduledDay> {
    if date == 0 || closure_on(calendar, date.into()) == Some(0) {
        return None;
    }
    let day = i128::from(date);
    let earlier = (day - 7..day).flat_map(|day| changes_on(calendar, day));
    let mut current = earlier.last().map(|(_, status)| status);
    let mut final_auction = Stamp(0);
    let mut times = None;
    // The map keeps the last of several changes at one second.
    for (second, status) in BTreeMap::from_iter(changes_on(calendar, day)) {
        let at = Stamp(in_utc(calendar, day * DAY_S + second) as u64 * SECOND_NS);
        match status {
            _ if current == Some(status) => {}
            InstrumentStatus::ClosingAuction => final_auction = at,
            InstrumentStatus::Closed => {
                times = Some(ScheduledDay { date, final_auction, ends: at })
            }
            _ => {}
        }
        current = Some(status);
    }
    times
}

fn has_holiday_rules(calendar: &TradingCalendar) -> bool {
    calendar.closures.last() == Some(&Closure { day: 0, second: 1 })
}

/// The dates of the holiday rules are tested against the published ones. (§49)
fn closure_on(calendar: &TradingCalendar, day: i128) -> Option<i128> {
    let listed = calendar.closures.iter().find(|closure| i128::from(closure.day) == day);
    if listed.is_some() || !has_holiday_rules(calendar) {
        return listed.map(|closure| closure.second.into());
    }
    if is_nyse_holiday(day as u64) {
        return Some(0);
    }
    let is_close = |entry: &&CalendarEntry| {
        entry.weekdays & (1 << ((day + 3) % 7)) != 0 && entry.status == InstrumentStatus::Closed
    };
    let usual = calendar.entries.iter().filter(is_close).map(|entry| entry.second).max()?;
    is_nyse_early_close(day as u64).then_some((i128::from(usual) - 3 * 3_600).max(0))
}

/// The seconds of a local date at which the status changes, in their order.
fn changes_on(calendar: &TradingCalendar, day: i128) -> Vec<(i128, InstrumentStatus)> {
    // The first day of 1970 was a Thursday.
    let weekday = (day + 3) % 7;
    let entries = calendar.entries.iter().filter(|entry| entry.weekdays & (1 << weekday) != 0);
    let mut changes = Vec::from_iter(entries.map(|entry| (i128::from(entry.second), entry.status)));
    changes.sort_by_key(|(second, _)| *second);
    let Some(close) = closure_on(calendar, day) else { return changes };
    let auction = changes.iter().rfind(|(_, status)| *status == InstrumentStatus::ClosingAuction);
    let length = auction.and_then(|(begins, _)| {
        let mut later = changes.iter().filter(|(second, _)| second >= begins);
        let (ends, _) = later.find(|(_, status)| *status == InstrumentStatus::Closed)?;
        Some(ends - begins)
    });
    let begins = (close - length.unwrap_or(0)).max(0);
    changes.retain(|(second, _)| *second < begins);
    changes.extend([(begins, InstrumentStatus::ClosingAuction), (close, InstrumentStatus::Closed)]);
    changes
}

/// The first second at which the local clock shows this time or a later one.
fn in_utc(calendar: &TradingCalendar, local: i128) -> i128 {
    let offsets = used_offsets(calendar);
    let moments = offsets.iter().enumerate().filter_map(|(index, offset)| {
        let moment = (local - i128::from(offset.minutes) * 60).max(offset.from.into());
        offsets.get(index + 1).is_none_or(|next| moment < next.from.into()).then_some(moment)
    });
    moments.min().expect("the last offset never ends")
}

fn used_offsets(calendar: &TradingCalendar) -> &[UtcOffset] {
    let last = calendar.offsets.iter().rposition(|offset| *offset != UtcOffset::default());
    &calendar.offsets[..=last.unwrap_or(0)]
}

fn has_valid_zone_and_closures(calendar: &TradingCalendar) -> bool {
    let offsets = used_offsets(calendar);
    let last = calendar.closures.iter().rposition(|closure| *closure != Closure::default());
    let closures = &calendar.closures[..last.map_or(0, |last| last + 1)];
    let has_entries = calendar.entries[0] != CalendarEntry::NONE;
    (has_entries || *calendar == TradingCalendar::NONE)
        && offsets[0].from == 0
        && offsets.iter().all(|offset| (-1_080..=1_080).contains(&offset.minutes))
        && offsets
            .windows(2)
            .all(|two| i128::from(two[1].from) - i128::from(two[0].from) >= 2 * DAY_S)
        && closures.iter().all(|closure| closure.day > 0 && closure.second < 86_400)
        && closures.windows(2).all(|two| two[0].day < two[1].day)
}

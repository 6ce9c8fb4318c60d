//! Trading calendars: their parsing from the file, and their text in a plan.

use gateway_core::calendar::{
    DATE_ALLOWED, DAYS_ALLOWED, HOLIDAY_RULES_ALLOWED, LOCAL_TIME_ALLOWED, Schedule, ZONE_ALLOWED,
    calendar_of, days_text, parse_date, parse_days, parse_holiday_rules, parse_status, parse_time,
    set_closures, set_zone, settable_words, time_text,
};
use gateway_core::exchange_info::shape::{Kind, decimal_text};
use protocol::calendar::{Closure, TradingCalendar};
use protocol::command::{CALENDAR_ENTRIES_MAX, CalendarEntry};
use protocol::date::day_text;
use protocol::instrument::InstrumentDefinition;

use super::reader::{Item, Result, Section};

const ENTRIES_ALLOWED: &str =
    "a list of { days = \"mon-fri\", time = \"09:30:00\", status = \"TRADING\" }";
const EARLY_CLOSES_ALLOWED: &str = "a list of { date = \"2027-11-26\", time = \"13:00\" }";

/// Reads a list of entries in UTC, or a table with `entries` and further keys.
pub(crate) fn read(item: &Item<'_, '_>, definition: &InstrumentDefinition) -> Result<Schedule> {
    let Ok(mut section) = item.section() else {
        return Ok(Schedule::usual(entries(item)?, definition));
    };
    if section.is_removed()? {
        return Ok(Schedule::of(None, None));
    }
    let list = section.take("entries");
    let zone = section.take("time_zone");
    let holiday_rules = section.take("holiday_rules");
    let holidays = section.take("holidays");
    let early_closes = section.take("early_closes");
    let trading_days = section.take("trading_days");
    let price_limit = section.take("daily_price_limit");
    section.finish()?;
    let mut calendar = list.as_ref().map_or(Ok(TradingCalendar::NONE), entries)?;
    if calendar == TradingCalendar::NONE {
        let what = format!("`{}` has no entries", item.path);
        return Err(item.error(what, format!("entries = {ENTRIES_ALLOWED}")));
    }
    if let Some(zone) = zone {
        let name = zone.noted(|zone| zone.text(ZONE_ALLOWED))?;
        set_zone(&mut calendar, name)
            .map_err(|why| zone.error(format!("`{}`: {why}", zone.path), ZONE_ALLOWED))?;
    }
    let mut closures = Vec::new();
    if let Some(holidays) = holidays {
        for holiday in holidays.noted(|list| list.list("a list of dates"))? {
            closures.push(Closure { day: parsed(&holiday, DATE_ALLOWED, parse_date)?, second: 0 });
        }
    }
    if let Some(early_closes) = early_closes {
        for close in early_closes.noted(|list| list.list(EARLY_CLOSES_ALLOWED))? {
            closures.push(early_close(close.section()?)?);
        }
    }
    let has_nyse_holidays = match holiday_rules {
        Some(name) => {
            name.noted(|name| parsed(name, HOLIDAY_RULES_ALLOWED, parse_holiday_rules))?
        }
        None => false,
    };
    set_closures(&mut calendar, closures, has_nyse_holidays)
        .map_err(|why| item.error(format!("`{}`: {why}", item.path), ""))?;
    let mut schedule = Schedule::usual(calendar, definition);
    if let Some(flag) = trading_days {
        schedule.has_trading_days = flag.noted(Item::flag)?;
    }
    if let Some(limit) = price_limit {
        let units = limit.noted(|limit| limit.number(Kind::Decimal))?;
        schedule.price_limit = units.try_into().unwrap_or(u32::MAX);
    }
    schedule.check().map_err(|why| item.error(format!("`{}`: {why}", item.path), ""))?;
    Ok(schedule)
}

fn entries(list: &Item<'_, '_>) -> Result<TradingCalendar> {
    let items = list.noted(|list| list.list(ENTRIES_ALLOWED))?;
    let read = items.iter().map(|item| entry(item.section()?)).collect::<Result<Vec<_>>>()?;
    let what = format!("`{}`: {} entries", list.path, read.len());
    let entries = calendar_of(&read)
        .ok_or_else(|| list.error(what, format!("at most {CALENDAR_ENTRIES_MAX} entries")))?;
    Ok(TradingCalendar::weekly_in_utc(entries))
}

fn entry(mut section: Section<'_, '_>) -> Result<CalendarEntry> {
    let weekdays = parsed(&section.need("days", "\"mon-fri\"")?, DAYS_ALLOWED, parse_days)?;
    let second = parsed(&section.need("time", "\"09:30:00\"")?, LOCAL_TIME_ALLOWED, parse_time)?;
    let status = parsed(&section.need("status", "\"TRADING\"")?, &settable_words(), parse_status)?;
    section.finish()?;
    Ok(CalendarEntry { weekdays, second, status })
}

fn early_close(mut section: Section<'_, '_>) -> Result<Closure> {
    let day = parsed(&section.need("date", "\"2027-11-26\"")?, DATE_ALLOWED, parse_date)?;
    let second = parsed(&section.need("time", "\"13:00\"")?, LOCAL_TIME_ALLOWED, parse_time)?;
    section.finish()?;
    Ok(Closure { day, second })
}

fn parsed<T>(item: &Item<'_, '_>, allowed: &str, parse: fn(&str) -> Option<T>) -> Result<T> {
    let text = item.text_or_date(allowed)?;
    parse(text).ok_or_else(|| item.error(format!("`{}`: {text:?} is not that", item.path), allowed))
}

/// Returns `OLD → NEW`. With the same weekly entries, it leaves out all that both have.
pub(crate) fn change_text(old: &Schedule, new: &Schedule) -> String {
    let text = |schedule: &Schedule, other: &Schedule| {
        let mut own = parts(schedule);
        if schedule.calendar.entries == other.calendar.entries {
            let others = parts(other);
            own.retain(|part| !others.contains(part));
        }
        if own.is_empty() { "none".to_owned() } else { own.join(", ") }
    };
    format!("{} → {}", text(old, new), text(new, old))
}

fn parts(Schedule { calendar, has_trading_days, price_limit }: &Schedule) -> Vec<String> {
    let mut parts = Vec::new();
    for CalendarEntry { weekdays, second, status } in calendar.used_entries() {
        parts.push(format!("{} {} {status}", days_text(*weekdays), time_text(*second)));
    }
    if !calendar.zone.is_empty() {
        parts.push(format!("in {}", calendar.zone));
    }
    if calendar.has_nyse_holidays() {
        parts.push("NYSE holidays".to_owned());
    }
    for Closure { day, second } in calendar.used_closures() {
        parts.push(match second {
            0 => format!("closed {}", day_text((*day).into())),
            _ => format!("closed {} from {}", day_text((*day).into()), time_text(*second)),
        });
    }
    if *has_trading_days {
        parts.push("trading days".to_owned());
    }
    if *price_limit != 0 {
        parts.push(format!("daily price limit {}", decimal_text((*price_limit).into())));
    }
    parts
}

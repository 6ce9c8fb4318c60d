//! Admin routes for an instrument's execution rules, reference price, volatility band and calendar.

use gateway_core::calendar::{
    DATE_ALLOWED, DAYS_ALLOWED, HOLIDAY_RULES_ALLOWED, LOCAL_TIME_ALLOWED, Schedule, calendar_of,
    days_text, parse_date, parse_days, parse_holiday_rules, parse_status, parse_time, set_closures,
    set_zone, settable_words, time_text,
};
use gateway_core::error::ApiError;
use gateway_core::exchange_info::shape::decimal_text;
use gateway_core::json::Json;
use protocol::calendar::{Closure, TradingCalendar};
use protocol::command::{Calendar, CalendarEntry, SetTradingRules, TradingRules};
use protocol::date::day_text;
use protocol::instrument::InstrumentDefinition;
use protocol::{Command, Envelope};
use serde::Deserialize;

use super::request::{Admin, AdminResult, decimal, find_instrument, object, rejection};

/// Omitted fields keep their values.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewRules {
    bid_limit_mult_up: Option<String>,
    bid_limit_mult_down: Option<String>,
    ask_limit_mult_up: Option<String>,
    ask_limit_mult_down: Option<String>,
    reference_price: Option<String>,
    bucket_width_ms: Option<u32>,
    bucket_count: Option<u32>,
    volatility_band: Option<String>,
    volatility_minutes: Option<u32>,
    volatility_auction_seconds: Option<u32>,
}

impl NewRules {
    fn apply_to(self, current: &TradingRules) -> Result<TradingRules, ApiError> {
        let mut rules = *current;
        for (name, text, units) in [
            ("bidLimitMultUp", self.bid_limit_mult_up, &mut rules.bid_limit_up),
            ("bidLimitMultDown", self.bid_limit_mult_down, &mut rules.bid_limit_down),
            ("askLimitMultUp", self.ask_limit_mult_up, &mut rules.ask_limit_up),
            ("askLimitMultDown", self.ask_limit_mult_down, &mut rules.ask_limit_down),
            ("referencePrice", self.reference_price, &mut rules.external_reference.0),
            ("volatilityBand", self.volatility_band, &mut rules.volatility_band),
        ] {
            if let Some(text) = text {
                *units = decimal(name, &text)?;
            }
        }
        rules.bucket_width_ms = self.bucket_width_ms.unwrap_or(rules.bucket_width_ms);
        rules.bucket_count = self.bucket_count.unwrap_or(rules.bucket_count);
        rules.volatility_minutes = self.volatility_minutes.unwrap_or(rules.volatility_minutes);
        rules.volatility_auction_s =
            self.volatility_auction_seconds.unwrap_or(rules.volatility_auction_s);
        Ok(rules)
    }
}

fn write_rules(json: &mut Json, rules: &TradingRules) {
    let mut decimal =
        |name: &str, units: u64| json.text_field(name, &decimal_text(u128::from(units)));
    decimal("bidLimitMultUp", rules.bid_limit_up);
    decimal("bidLimitMultDown", rules.bid_limit_down);
    decimal("askLimitMultUp", rules.ask_limit_up);
    decimal("askLimitMultDown", rules.ask_limit_down);
    decimal("referencePrice", rules.external_reference.0);
    json.number_field("bucketWidthMs", rules.bucket_width_ms);
    json.number_field("bucketCount", rules.bucket_count);
    json.text_field("volatilityBand", &decimal_text(u128::from(rules.volatility_band)));
    json.number_field("volatilityMinutes", rules.volatility_minutes);
    json.number_field("volatilityAuctionSeconds", rules.volatility_auction_s);
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewCalendar {
    entries: Vec<NewEntry>,
    time_zone: Option<String>,
    #[serde(default)]
    holidays: Vec<String>,
    #[serde(default)]
    early_closes: Vec<NewEarlyClose>,
    holiday_rules: Option<String>,
    /// These two keep their values if they are omitted, because a program may not know them.
    trading_days: Option<bool>,
    daily_price_limit: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewEarlyClose {
    date: String,
    time: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewEntry {
    days: String,
    time: String,
    status: String,
}

impl NewCalendar {
    fn schedule(
        &self,
        current: &Schedule,
        definition: &InstrumentDefinition,
    ) -> Result<Schedule, ApiError> {
        let calendar = self.calendar()?;
        let unstated = if current.calendar.has_day_ends() {
            current.has_trading_days && calendar.has_day_ends()
        } else {
            Schedule::usual(calendar, definition).has_trading_days
        };
        let has_trading_days = self.trading_days.unwrap_or(unstated);
        let price_limit = match &self.daily_price_limit {
            Some(text) => decimal("dailyPriceLimit", text)?.try_into().unwrap_or(u32::MAX),
            None if has_trading_days => current.price_limit,
            None => 0,
        };
        let schedule = Schedule { calendar, has_trading_days, price_limit };
        schedule.check().map_err(|why| rejection(400, why))?;
        Ok(schedule)
    }

    fn calendar(&self) -> Result<TradingCalendar, ApiError> {
        let mut calendar = TradingCalendar::weekly_in_utc(self.entries()?);
        if let Some(name) = &self.time_zone {
            set_zone(&mut calendar, name)
                .map_err(|why| rejection(400, format!("timeZone: {why}")))?;
        }
        let has_nyse_holidays = match &self.holiday_rules {
            Some(name) => parse_holiday_rules(name)
                .ok_or_else(|| rejection(400, format!("holidayRules: {HOLIDAY_RULES_ALLOWED}")))?,
            None => false,
        };
        set_closures(&mut calendar, self.closures()?, has_nyse_holidays)
            .map_err(|why| rejection(400, why))?;
        if self.entries.is_empty() && calendar != TradingCalendar::NONE {
            return Err(rejection(
                400,
                "entries: a calendar with a time zone or holidays needs some",
            ));
        }
        Ok(calendar)
    }

    fn closures(&self) -> Result<Vec<Closure>, ApiError> {
        let day = |field: &str, text: &str| {
            let message = format!("{field}: {text:?}; allowed: {DATE_ALLOWED}");
            parse_date(text).ok_or_else(|| rejection(400, message))
        };
        let mut closures = Vec::new();
        for holiday in &self.holidays {
            closures.push(Closure { day: day("holidays", holiday)?, second: 0 });
        }
        for NewEarlyClose { date, time } in &self.early_closes {
            let message = format!("earlyCloses: {time:?}; allowed: {LOCAL_TIME_ALLOWED}");
            let second = parse_time(time).ok_or_else(|| rejection(400, message))?;
            closures.push(Closure { day: day("earlyCloses", date)?, second });
        }
        Ok(closures)
    }

    fn entries(&self) -> Result<Calendar, ApiError> {
        let entries = self.entries.iter().enumerate().map(|(at, it)| {
            let not = |field: &str, text: &str, allowed: &str| {
                rejection(400, format!("entries[{at}].{field}: {text:?}; allowed: {allowed}"))
            };
            let weekdays = parse_days(&it.days).ok_or_else(|| not("days", &it.days, DAYS_ALLOWED));
            let second =
                parse_time(&it.time).ok_or_else(|| not("time", &it.time, LOCAL_TIME_ALLOWED));
            let status = parse_status(&it.status)
                .ok_or_else(|| not("status", &it.status, &settable_words()));
            Ok(CalendarEntry { weekdays: weekdays?, second: second?, status: status? })
        });
        let entries = entries.collect::<Result<Vec<_>, ApiError>>()?;
        let max = protocol::command::CALENDAR_ENTRIES_MAX;
        calendar_of(&entries).ok_or_else(|| rejection(400, format!("entries: at most {max}")))
    }
}

impl Admin<'_> {
    pub(super) fn rules(&self, symbol: &str) -> AdminResult {
        let core = self.core()?;
        let instrument = find_instrument(&core.views, symbol)?;
        Ok(object(|json| write_rules(json, instrument.reference.rules())))
    }

    pub(super) async fn set_rules(&self, symbol: &str) -> AdminResult {
        let requested: NewRules = self.read()?;
        let command = {
            let core = self.core()?;
            let instrument = find_instrument(&core.views, symbol)?;
            let rules = requested.apply_to(instrument.reference.rules())?;
            let symbol = instrument.definition.symbol;
            SetTradingRules { envelope: Envelope::INTERNAL, symbol, rules }
        };
        self.execute(command).await?;
        self.rules(symbol)
    }

    pub(super) fn calendar(&self, symbol: &str) -> AdminResult {
        let core = self.core()?;
        let instrument = find_instrument(&core.views, symbol)?;
        Ok(object(|json| {
            write_calendar(json, core.views.controls.calendar(instrument.id));
            if let Some(day) = instrument.day {
                json.flag_field("tradingDays", true);
                json.text_field("dailyPriceLimit", &decimal_text(day.price_limit.into()));
            }
        }))
    }

    pub(super) async fn set_calendar(&self, symbol: &str) -> AdminResult {
        let command = self.calendar_command(symbol, &self.read()?)?;
        self.execute(command).await?;
        self.calendar(symbol)
    }

    fn calendar_command(&self, symbol: &str, requested: &NewCalendar) -> Result<Command, ApiError> {
        let core = self.core()?;
        let instrument = find_instrument(&core.views, symbol)?;
        let current = Schedule::of(
            Some(core.views.controls.calendar(instrument.id)),
            instrument.day.as_ref(),
        );
        let wanted = requested.schedule(&current, &instrument.definition)?;
        let enters_phase = wanted.enters_phase(instrument.definition.status, &current);
        Ok(wanted.command(instrument.definition.symbol, enters_phase))
    }
}

/// A weekly calendar in UTC has only `entries`.
fn write_calendar(json: &mut Json, calendar: &TradingCalendar) {
    json.objects_field("entries", calendar.used_entries(), |json, entry| {
        json.text_field("days", &days_text(entry.weekdays));
        json.text_field("time", &time_text(entry.second));
        json.text_field("status", entry.status.as_str());
    });
    if !calendar.zone.is_empty() {
        json.text_field("timeZone", calendar.zone.as_str());
    }
    if calendar.has_nyse_holidays() {
        json.text_field("holidayRules", "NYSE");
    }
    let closures = calendar.used_closures();
    if closures.is_empty() {
        return;
    }
    let holidays = closures.iter().filter(|closure| closure.second == 0);
    json.texts_field("holidays", holidays.map(|holiday| day_text(holiday.day.into())));
    let early_closes = closures.iter().filter(|closure| closure.second != 0);
    json.objects_field("earlyCloses", early_closes, |json, close| {
        json.text_field("date", &day_text(close.day.into()));
        json.text_field("time", &time_text(close.second));
    });
}

#[cfg(test)]
mod tests {
    use protocol::Price;

    use super::*;

    #[test]
    fn rules_that_are_left_out_stay() {
        let current = TradingRules {
            bid_limit_up: 200_000_000,
            external_reference: Price(7),
            bucket_count: 10,
            ..TradingRules::default()
        };
        let over = |text: &str| serde_json::from_str::<NewRules>(text).unwrap().apply_to(&current);
        assert_eq!(over("{}"), Ok(current));
        let requested =
            "{\"referencePrice\":\"0\",\"askLimitMultDown\":\"0.5\",\"bucketCount\":20}";
        let expected = TradingRules {
            external_reference: Price::ZERO,
            ask_limit_down: 50_000_000,
            bucket_count: 20,
            ..current
        };
        assert_eq!(over(requested), Ok(expected));
        let error = over("{\"volatilityBand\":\"a lot\"}").unwrap_err();
        assert!(error.message.starts_with("volatilityBand: "), "{}", error.message);
        assert!(serde_json::from_str::<NewRules>("{\"band\":\"1\"}").is_err());
        let shown = object(|json| write_rules(json, &expected));
        assert_eq!(over(&shown), Ok(expected), "what is shown can be sent back");
    }

    #[test]
    fn a_calendar_is_read_or_rejected_with_its_position() {
        let calendar = |text: &str| serde_json::from_str::<NewCalendar>(text).unwrap().entries();
        let one = "{\"days\":\"mon-fri\",\"time\":\"09:30\",\"status\":\"OPENING_AUCTION\"}";
        let read = calendar(&format!("{{\"entries\":[{one}]}}")).unwrap();
        assert_eq!((read[0].weekdays, read[0].second, read[1]), (31, 34_200, CalendarEntry::NONE));
        let wrong = one.replace("OPENING", "VOLATILITY");
        let error = calendar(&format!("{{\"entries\":[{one},{wrong}]}}")).unwrap_err();
        assert_eq!(
            error.message,
            "entries[1].status: \"VOLATILITY_AUCTION\"; allowed: TRADING, HALT, CANCEL_ONLY, \
             BREAK, CLOSED, OPENING_AUCTION, CLOSING_AUCTION"
        );
        let many = [one; 17].join(",");
        assert_eq!(calendar(&format!("{{\"entries\":[{many}]}}")).unwrap_err().status, 400);
        assert!(calendar("{\"entries\":[]}").is_ok());
    }
}

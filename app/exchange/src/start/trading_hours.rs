//! The operator's notices about calendars: when a closed market opens, and what a calendar lacks.

use gateway_core::calendar::{next_opening, opening_text};
use gateway_core::state::views::Views;
use protocol::calendar::TradingCalendar;
use protocol::date::day_text;
use protocol::{InstrumentStatus, Stamp};
use tracing::warn;

use crate::addresses::data_flag;
use crate::logging::banner;
use crate::start::Startup;

/// The warning begins this many days before the last holiday of a calendar.
const HOLIDAY_NOTICE_DAYS: u32 = 60;
const YEAR_DAYS: u32 = 366;

pub(crate) fn announce(start: &Startup<'_>, views: &Views, now: Stamp) {
    announce_opening(start, views, now);
    let has_market = start.demo.is_some() || !views.controls.mirrors.is_empty();
    if start.config.local.gateway.example_stock.is_some() && !has_market {
        banner!(
            "  other traders  none; set generated = true for the stocks, or run outcry serve --demo --stocks"
        );
    }
    let without_days = views.market.instruments().filter(|instrument| {
        instrument.day.is_none() && views.controls.calendar(instrument.id).has_day_ends()
    });
    if without_days.count() > 0 {
        banner!(
            "  trading days   off; for day orders and lasting halts, set trading_days = true in the calendar"
        );
    }
}

/// Warns if a calendar lists holidays, but not those of the present time.
pub(crate) fn warn_of_missing_holidays(views: &Views, now: Stamp) {
    for instrument in views.market.instruments().filter(|instrument| !instrument.is_delisted) {
        if let Some(time) = time_without_holidays(views.controls.calendar(instrument.id), now) {
            let symbol = instrument.symbol();
            warn!(
                "the calendar of {symbol} lists no holiday {time}, so the market opens on them: add them to \
                 `holidays`, or for New York set holiday_rules = \"NYSE\""
            );
            return;
        }
    }
}

fn time_without_holidays(calendar: &TradingCalendar, now: Stamp) -> Option<String> {
    if calendar.has_nyse_holidays() {
        return None;
    }
    let mut holidays = calendar.used_closures().iter().filter(|closure| closure.second == 0);
    let first = holidays.next()?.day;
    let last = holidays.next_back().map_or(first, |closure| closure.day);
    let today = calendar.local_date(now);
    if u32::from(last) < today + HOLIDAY_NOTICE_DAYS {
        return Some(format!("after {}", day_text(last.into())));
    }
    (today + YEAR_DAYS < first.into()).then(|| format!("before {}", day_text(first.into())))
}

fn announce_opening(start: &Startup<'_>, views: &Views, now: Stamp) {
    let mut closed = Vec::new();
    for instrument in views.market.all_instruments() {
        let calendar = views.controls.calendar(instrument.id);
        let status = instrument.definition.status;
        let opening = next_opening(calendar, instrument.day, now);
        let is_before_opening =
            matches!(status, InstrumentStatus::Closed | InstrumentStatus::OpeningAuction);
        if let Some(opening) = opening.filter(|_| is_before_opening) {
            closed.push((opening, calendar, instrument.day, status));
        }
    }
    let Some((_, calendar, day, status)) = closed.iter().min_by_key(|(opening, ..)| *opening)
    else {
        return;
    };
    let phase =
        if *status == InstrumentStatus::Closed { "closed" } else { "in the opening auction" };
    let symbols = views.market.all_instruments().count();
    let part = if closed.len() < symbols {
        format!(" for {} of {symbols} symbols", closed.len())
    } else {
        String::new()
    };
    let opening = opening_text(calendar, *day, now).unwrap_or_default();
    banner!("  market         {phase}{part}; opens {opening}");
    let first = if start.admin_token.get().is_some() {
        ""
    } else {
        "start with --set admin.generate_token=true, then "
    };
    banner!("  open it now    {first}outcry phase trading {}", data_flag(start.data()));
}

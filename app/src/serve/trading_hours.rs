//! What the operator is told about calendars: when a closed market opens, and what a calendar lacks.

use gateway_core::calendar::{next_opening, opening_text};
use gateway_core::state::views::Views;
use protocol::date::day_text;
use protocol::{InstrumentStatus, Stamp};
use tracing::warn;

use super::start::Startup;
use crate::logging::banner;
use crate::which_exchange::data_flag;

/// The warning begins this many days before the last holiday of a calendar.
const HOLIDAY_NOTICE_DAYS: u32 = 60;

pub(super) fn announce(start: &Startup<'_>, views: &Views, now: Stamp) {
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

pub(super) fn warn_of_last_holiday(views: &Views, now: Stamp) {
    let ending = views
        .market
        .instruments()
        .filter(|instrument| !instrument.is_delisted)
        .filter_map(|instrument| {
            let calendar = views.controls.calendar(instrument.id);
            let last = calendar.used_closures().iter().rfind(|closure| closure.second == 0)?.day;
            let is_near = u32::from(last) < calendar.local_date(now) + HOLIDAY_NOTICE_DAYS;
            is_near.then_some((last, instrument.symbol()))
        });
    if let Some((last, symbol)) = ending.min() {
        warn!(
            "the calendar of {symbol} lists no holiday after {}, so the market will open on later ones: add them \
             to `holidays`",
            day_text(last.into())
        );
    }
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

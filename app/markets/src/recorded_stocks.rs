//! Gives the stocks of a recording their trading hours (docs/concepts/fills.md).

use std::sync::Arc;

use anyhow::{Context, Result, bail};
use cli_support::escaped::Escaped;
use config::{Config, Instrument, Schedule};
use feed::update::{Detail, Listing};
use protocol::calendar::TradingCalendar;
use protocol::date::second_text;
use protocol::{SECOND_NS, Stamp};
use recordings::{DatedBy, Recording, Reopen, SessionFit, local_time};

use crate::demo_stocks::CONFIGURATION;
use crate::replay::Replay;

const CUT_CANDLES: &str = "Some candles reach beyond the open or the close, so the sessions have prices of the \
                           extended hours. Use shorter candles.";

/// Gives the calendars the offsets of their zones in the years of a replay.
pub fn cover_year(instruments: &mut [Instrument], start: Stamp) {
    for schedule in instruments.iter_mut().filter_map(|instrument| instrument.calendar.as_mut()) {
        schedule.cover_time(start);
    }
}

/// The hours of `--stocks`: those of the first configured stock, or else New York's. Recorded prices have no daily limit.
pub fn usual_schedule(config: Option<&Config>) -> Result<Schedule> {
    let first_of = |config: &Config| {
        config.venue.instruments.iter().find(|stock| stock.has_trading_days())?.calendar
    };
    let schedule = match config.and_then(first_of) {
        Some(schedule) => schedule,
        None => first_of(&config::parse(CONFIGURATION, "stocks.toml")?).context("no stock")?,
    };
    Ok(Schedule { price_limit: 0, ..schedule })
}

/// What the user has said about the stocks of a recording.
pub struct StockFlags<'a> {
    /// The schedule of the listings that the configuration lacks.
    pub usual: Option<Schedule>,
    pub dated_by: Option<DatedBy>,
    pub reopen: Reopen<'a>,
}

type Calendars = [Option<Arc<TradingCalendar>>];

/// Plays the listings that have a calendar inside its sessions, and the candles of all in their own periods. `defined`
/// has the instrument of each listing. Returns the schedule of each that has got the usual one.
pub fn fit_to_sessions(
    recording: &mut Recording,
    defined: &[Instrument],
    config: &mut Config,
    StockFlags { mut usual, dated_by, reopen }: StockFlags<'_>,
) -> Result<Vec<Option<Schedule>>> {
    cover_year(&mut config.venue.instruments, recording.start());
    let configured = Vec::from_iter(defined.iter().map(|own| {
        let mut instruments = config.venue.instruments.iter();
        instruments.find(|other| other.definition.symbol == own.definition.symbol)
    }));
    let is_played = Vec::from_iter(recording.listings().iter().map(can_follow_hours));
    usual.iter_mut().for_each(|schedule| schedule.cover_time(recording.start()));
    let added = Vec::from_iter(
        (0..defined.len())
            .map(|index| usual.filter(|_| is_played[index] && configured[index].is_none())),
    );
    let calendars = Vec::from_iter((0..defined.len()).map(|index| {
        let schedule = configured[index].map_or(added[index], |instrument| instrument.calendar)?;
        (is_played[index] && schedule.calendar.has_sessions()).then(|| Arc::new(schedule.calendar))
    }));
    let is_configured = |index: usize| configured[index].is_some();
    fit_to_calendars(recording, &calendars, &is_configured, dated_by, reopen)?;
    let mut always_open = configured.iter().flatten().filter(|own| own.calendar.is_none());
    if let Some(first) = always_open.next().filter(|_| usual.is_some()) {
        recording.add_caveat(format!(
            "{} trades at all hours, because the configuration defines it without a calendar: give it one, or remove it there.",
            first.definition.symbol
        ));
    }
    Ok(added)
}

/// Like [`fit_to_sessions`], for a recording that no exchange plays.
pub fn fit_to_usual_hours(
    recording: &mut Recording,
    StockFlags { mut usual, dated_by, reopen }: StockFlags<'_>,
) -> Result<()> {
    usual.iter_mut().for_each(|schedule| schedule.cover_time(recording.start()));
    let calendar = usual.map(|schedule| Arc::new(schedule.calendar));
    let of_listing = |listing| calendar.clone().filter(|_| can_follow_hours(listing));
    let calendars = Vec::from_iter(recording.listings().iter().map(of_listing));
    fit_to_calendars(recording, &calendars, &|_| false, dated_by, reopen)
}

/// A recorded book brings its own auctions.
fn can_follow_hours(listing: &Listing) -> bool {
    matches!(listing.detail, Detail::Trades | Detail::Synthetic)
}

fn fit_to_calendars(
    recording: &mut Recording,
    calendars: &Calendars,
    is_configured: &dyn Fn(usize) -> bool,
    dated_by: Option<DatedBy>,
    reopen: Reopen<'_>,
) -> Result<()> {
    if calendars.iter().all(Option::is_none) {
        return recording.set_times(vec![None; calendars.len()], dated_by);
    }
    let mut fits = recording.fit(calendars)?;
    if recording.has_local_times() {
        choose_zone(recording, &mut fits, calendars, reopen)?;
    }
    for (index, fit) in fits.iter().enumerate() {
        let Some(fit) = fit.as_ref().filter(|fit| fit.has_other_hours()) else { continue };
        let symbol = Escaped(&recording.listings()[index].symbol);
        bail!("{symbol}: {}", other_hours(fit, is_configured(index)));
    }
    let fits = recording.date_candles(fits, dated_by)?;
    describe(recording, &fits);
    recording.set_times(fits, dated_by)
}

/// Gives each stock the days of its rows: the calendar of the replay's start, and then the later ones.
pub fn set_calendars(replay: &mut Replay, defined: &mut [Instrument], config: &mut Config) {
    let mut later = Vec::new();
    for (listing, own) in defined.iter_mut().enumerate() {
        let Some(sessions) = replay.recording.sessions(listing) else { continue };
        let symbol = own.definition.symbol;
        let mut instruments = config.venue.instruments.iter_mut();
        let configured = instruments.find(|other| other.definition.symbol == symbol);
        let Some(schedule) = &mut configured.unwrap_or(own).calendar else { continue };
        schedule.calendar = *sessions.days.calendar_at(replay.span.0);
        for &(from, calendar) in sessions.days.calendars_after(replay.span.0) {
            later.push((from, Schedule { calendar, ..*schedule }.command(symbol, false)));
        }
    }
    later.sort_by_key(|(from, _)| *from);
    replay.rounds.calendars = later.into();
}

/// Times of day without a zone get the one zone in which all rows lie in the sessions: UTC, or that of the exchange.
fn choose_zone(
    recording: &mut Recording,
    fits: &mut Vec<Option<SessionFit>>,
    calendars: &Calendars,
    reopen: Reopen<'_>,
) -> Result<()> {
    let with_times = fits.iter().flatten().find_map(|fit| Some((&fit.calendar, fit.first?)));
    let Some((calendar, first)) = with_times.filter(|(calendar, _)| zone_of(calendar) != "UTC")
    else {
        return Ok(());
    };
    let zone = zone_of(calendar);
    let mut local = reopen(zone.parse().map_err(anyhow::Error::msg)?)?;
    let local_fits = local.fit(calendars)?;
    let is_inside = |fits: &[Option<SessionFit>]| fits.iter().flatten().all(|fit| fit.outside == 0);
    let both_or_neither = match (is_inside(fits), is_inside(&local_fits)) {
        (true, false) => return Ok(()),
        (false, true) => {
            local.add_note(format!(
                "times without a zone are read in {zone}, where all lie in the sessions"
            ));
            *recording = local;
            *fits = local_fits;
            return Ok(());
        }
        // In winter, London's time is UTC.
        _ if (local.start(), local.end()) == (recording.start(), recording.end())
            && *fits == local_fits =>
        {
            return Ok(());
        }
        (true, true) => "both in UTC and in",
        (false, false) => "neither in UTC nor in",
    };
    bail!(
        "the times have no zone, and all rows lie in the sessions {both_or_neither} {zone}: give their zone. At the \
         exchange, the first row is at {} with `--timezone {zone}`, and at {} with `--timezone UTC`. If the stock is \
         of another exchange, give its --hours too",
        clock_text(first.0),
        clock_text(local_time(calendar, first)),
    )
}

fn other_hours(fit: &SessionFit, is_configured: bool) -> String {
    let calendar = &fit.calendar;
    let step = if is_configured {
        "correct its calendar in the configuration"
    } else {
        "give the zone and the sessions of its exchange, as in `--hours Europe/Berlin,09:00-17:30`, or correct --timezone"
    };
    format!(
        "its rows do not cover the trading hours: {} of {} lie outside, and the first is at {} in {}: {step}",
        fit.outside,
        fit.inside + fit.outside,
        clock_text(local_time(calendar, fit.first.unwrap_or_default())),
        zone_of(calendar)
    )
}

/// Says what is left out.
fn describe(recording: &mut Recording, fits: &[Option<SessionFit>]) {
    let stocks = || fits.iter().flatten();
    let outside: u64 = stocks().map(|fit| fit.outside).sum();
    let inside: u64 = stocks().map(|fit| fit.inside).sum();
    if outside > 0 {
        let percent = (100 * outside).div_ceil(inside + outside);
        recording.add_note(format!("the extended hours are left out: {percent} % of the data"));
    }
    if stocks().any(|fit| fit.has_cut_candles && fit.outside > 0) {
        recording.add_caveat(CUT_CANDLES.to_owned());
    }
}

fn zone_of(calendar: &TradingCalendar) -> &str {
    if calendar.zone.is_empty() { "UTC" } else { calendar.zone.as_str() }
}

/// A time on a local clock, as in `2024-03-01 09:30:00`.
fn clock_text(time: u64) -> String {
    second_text(time / SECOND_NS).trim_end_matches('Z').replace('T', " ")
}

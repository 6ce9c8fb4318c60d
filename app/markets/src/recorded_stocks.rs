//! Gives the stocks of a recording their trading hours (docs/concepts/fills.md).

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use cli_support::text::count;
use config::{Config, Instrument, Schedule};
use feed::update::Detail;
use protocol::Stamp;
use protocol::date::day_text;
use recordings::{Recording, SessionFit};

use crate::demo_stocks::CONFIGURATION;
use crate::trading_hours::{OUTSIDE_PERCENT_MAX, fit_percent, suggest};

/// With less of its data inside, a recording has other hours or a wrong time zone. New York's extended hours give 40,
/// and less with a half day. A market that never closes gives at most 27.
const INSIDE_PERCENT_MIN: u64 = 40;
const EXTENDED_INSIDE_PERCENT_MIN: u64 = 30;
/// The most days that a warning names.
const DAYS_NAMED_MAX: usize = 30;

/// Gives the calendars the offsets of their zones in the years of a replay.
pub fn cover_year(instruments: &mut [Instrument], start: Stamp) {
    for schedule in instruments.iter_mut().filter_map(|instrument| instrument.calendar.as_mut()) {
        schedule.cover_time(start);
    }
}

/// The hours of `--stocks`: those of the first configured stock, or else New York's. Recorded prices have no daily limit.
pub fn usual_schedule(config: &Config) -> Result<Schedule> {
    let first_of = |config: &Config| {
        config.venue.instruments.iter().find(|stock| stock.has_trading_days())?.calendar
    };
    let schedule = match first_of(config) {
        Some(schedule) => schedule,
        None => first_of(&config::parse(CONFIGURATION, "stocks.toml")?).context("no stock")?,
    };
    Ok(Schedule { price_limit: 0, ..schedule })
}

/// Plays the listings that have a calendar inside its sessions. `defined` has the instrument of each listing. Those
/// that the configuration lacks get `usual`, if their data fits it. Returns the schedule that each has got in that way.
/// With `has_own_hours`, `usual` comes from `--hours`.
pub fn fit_to_sessions(
    recording: &mut Recording,
    defined: &[Instrument],
    config: &mut Config,
    mut usual: Option<Schedule>,
    has_own_hours: bool,
) -> Result<Vec<Option<Schedule>>> {
    cover_year(&mut config.venue.instruments, recording.start());
    let configured = Vec::from_iter(defined.iter().map(|own| {
        let mut instruments = config.venue.instruments.iter();
        instruments.find(|other| other.definition.symbol == own.definition.symbol)
    }));
    // A recorded book brings its own auctions.
    let is_played = Vec::from_iter(
        recording
            .listings()
            .iter()
            .map(|listing| matches!(listing.detail, Detail::Trades | Detail::Synthetic)),
    );
    usual.iter_mut().for_each(|schedule| schedule.cover_time(recording.start()));
    let mut added = Vec::from_iter(
        (0..defined.len())
            .map(|index| usual.filter(|_| is_played[index] && configured[index].is_none())),
    );
    let calendars = Vec::from_iter((0..defined.len()).map(|index| {
        let schedule = configured[index].map_or(added[index], |instrument| instrument.calendar)?;
        (is_played[index] && schedule.calendar.has_sessions()).then(|| Arc::new(schedule.calendar))
    }));
    let mut always_open = configured.iter().flatten().filter(|own| own.calendar.is_none());
    if let Some(first) = always_open.next().filter(|_| usual.is_some()) {
        recording.add_caveat(format!(
            "{} trades at all hours, because the configuration defines it without a calendar: give it one, or remove it there.",
            first.definition.symbol
        ));
    }
    if calendars.iter().all(Option::is_none) {
        return Ok(added);
    }
    let mut fits = recording.fit(&calendars)?;
    let has_local_times = recording.has_local_times();
    let mut caveats = Vec::new();
    let origin = if has_own_hours { Origin::Hours } else { Origin::Stocks };
    let of_usual = Stocks::of(&fits, |index| added[index].is_some(), has_local_times, origin);
    if let Some(caveat) = of_usual.misfit() {
        caveats.push(caveat);
        for (fit, schedule) in fits.iter_mut().zip(&mut added) {
            fit.take_if(|_| schedule.take().is_some());
        }
    } else {
        caveats.extend(of_usual.caveats());
    }
    let of_configured =
        Stocks::of(&fits, |index| added[index].is_none(), has_local_times, Origin::Configuration);
    caveats.extend(of_configured.caveats());
    if fits.iter().any(Option::is_some) {
        ensure!(
            fits.iter().any(|fit| fit.as_ref().is_none_or(|fit| fit.inside > 0)),
            "no data lies in the trading hours. {}",
            caveats.join(" ")
        );
        recording.set_sessions(&fits)?;
    }
    caveats.into_iter().for_each(|caveat| recording.add_caveat(caveat));
    Ok(added)
}

/// Where a calendar comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Stocks,
    Hours,
    /// `--hours` does not replace it.
    Configuration,
}

/// Stocks that share their warnings.
struct Stocks<'a> {
    fits: Vec<&'a SessionFit>,
    has_local_times: bool,
    origin: Origin,
}

impl<'a> Stocks<'a> {
    fn of(
        fits: &'a [Option<SessionFit>],
        is_chosen: impl Fn(usize) -> bool,
        has_local_times: bool,
        origin: Origin,
    ) -> Stocks<'a> {
        let chosen = fits.iter().enumerate().filter(|(index, _)| is_chosen(*index));
        let fits = chosen.filter_map(|(_, fit)| fit.as_ref()).collect();
        Stocks { fits, has_local_times, origin }
    }

    /// The share of all data that `part` counts, rounded up.
    fn percent(&self, part: impl Fn(&SessionFit) -> u64) -> u64 {
        let all: u64 =
            self.fits.iter().map(|fit| fit.inside + fit.outside + fit.on_closed_days).sum();
        (100 * self.fits.iter().map(|fit| part(fit)).sum::<u64>()).div_ceil(all.max(1))
    }

    /// The warning if the data is not that of these hours.
    fn misfit(&self) -> Option<String> {
        let percent = 100 - self.percent(|fit| fit.outside + fit.on_closed_days);
        let is_extended = self.fits.iter().any(|fit| fit.has_extended_hours);
        if percent >= if is_extended { EXTENDED_INSIDE_PERCENT_MIN } else { INSIDE_PERCENT_MIN } {
            return None;
        }
        Some(format!(
            "Only {percent} % of the data lies in the trading hours of --stocks, so the market is always open and has \
             no auctions.{}",
            self.next_step(true)
        ))
    }

    fn caveats(&self) -> Vec<String> {
        let mut caveats = Vec::new();
        if self.fits.iter().any(|fit| fit.sessions.has_foreign_dates) {
            caveats.push("The candles begin in another time zone than the calendar's. They are played on their dates, in its hours.".to_owned());
        }
        let closed = BTreeSet::from_iter(self.fits.iter().flat_map(|fit| &fit.closed_days));
        if !closed.is_empty() {
            let named = closed.iter().take(DAYS_NAMED_MAX).map(|date| day_text((**date).into()));
            let more = if closed.len() > DAYS_NAMED_MAX { " and later ones" } else { "" };
            caveats.push(format!(
                "The data of {} is left out, because the calendar is closed then: {}{more}.",
                count(closed.len(), "day"),
                Vec::from_iter(named).join(", ")
            ));
        }
        let outside = self.percent(|fit| fit.outside);
        let is_extended = self.fits.iter().any(|fit| fit.has_extended_hours);
        let is_other_exchange =
            !caveats.is_empty() || outside > OUTSIDE_PERCENT_MAX && !is_extended;
        if outside > 0 {
            caveats.push(format!(
                "{outside} % of the data lies outside the trading hours, and is left out."
            ));
        }
        if let Some(last) = caveats.last_mut() {
            *last += &self.next_step(is_other_exchange);
        }
        if self.fits.iter().any(|fit| fit.has_cut_candles && fit.has_extended_hours) {
            caveats.push(
                "Some candles reach beyond the open or the close, so the sessions have prices of the extended hours. \
                 Use shorter candles."
                    .to_owned(),
            );
        }
        caveats
    }

    /// Sentences that begin with a space. Without `is_other_exchange`, the calendar may well be right.
    fn next_step(&self, is_other_exchange: bool) -> String {
        let Some(worst) = self.fits.iter().max_by_key(|fit| fit.outside + fit.on_closed_days)
        else {
            return String::new();
        };
        let calendar = &worst.sessions.calendar;
        let own_zone = if calendar.zone.is_empty() { "UTC" } else { calendar.zone.as_str() };
        let own_percent = fit_percent(calendar, &worst.sample);
        let needs_hours = is_other_exchange && self.origin == Origin::Stocks;
        let suggestion = suggest(&worst.sample, self.has_local_times)
            .filter(|suggestion| needs_hours || suggestion.percent > own_percent);
        if let Some(suggestion) = suggestion.filter(|_| self.origin != Origin::Configuration) {
            let hours = suggestion.hours;
            let zone = hours.split(',').next().unwrap_or_default();
            return if !suggestion.needs_timezone {
                format!(" The times fit `--hours {hours}`, which has no holidays.")
            } else if zone == own_zone {
                format!(" The times fit `--timezone {zone}`.")
            } else {
                format!(" The times fit `--timezone {zone} --hours {hours}`.")
            };
        }
        let mut step = String::new();
        if self.has_local_times {
            step += &format!(
                " If the times are local, name their zone, as in `--timezone {own_zone}`."
            );
        }
        if !is_other_exchange {
            return step;
        }
        step + match self.origin {
            Origin::Stocks => {
                " For another exchange, give its zone and hours, as in `--hours Europe/Berlin,09:00-17:30`. These have no holidays."
            }
            Origin::Hours if worst.closed_days.is_empty() => {
                " Check the zone and the sessions of --hours."
            }
            Origin::Hours => {
                " --hours trades from Monday to Friday. For other days, give the symbol a calendar in the configuration: see `outcry docs reference/configuration`."
            }
            Origin::Configuration => " Check the calendar in the configuration.",
        }
    }
}

//! Gives the stocks of a recording their trading hours (docs/concepts/fills.md).

use std::sync::Arc;

use anyhow::{Context, Result};
use config::{Config, Instrument, Schedule};
use feed::update::Detail;
use protocol::Stamp;
use recordings::{Calendars, Recording};

use crate::demo_stocks::CONFIGURATION;

/// With less of its data inside, a recording has other hours or a wrong time zone. New York's extended hours give 40.
const INSIDE_PERCENT_MIN: usize = 40;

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
pub fn fit_to_sessions(
    recording: &mut Recording,
    defined: &[Instrument],
    config: &mut Config,
    mut usual: Option<Schedule>,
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
    let takes_usual = |index: usize| is_played[index] && configured[index].is_none();
    if let Some(schedule) = &mut usual {
        schedule.cover_time(recording.start());
        let percent = recording.percent_in_sessions(&schedule.calendar, takes_usual)?;
        if percent < INSIDE_PERCENT_MIN {
            recording.add_caveat(format!(
                "Only {percent} % of the data lies in the trading hours of --stocks, so the market is always open and \
                 has no auctions. If the times are local, name their zone with --timezone. For another exchange, give \
                 the symbols a calendar with --config."
            ));
            usual = None;
        }
    }
    let added =
        Vec::from_iter((0..defined.len()).map(|index| usual.filter(|_| takes_usual(index))));
    let calendars = Calendars::from_iter((0..defined.len()).map(|index| {
        let schedule = configured[index].map_or(added[index], |instrument| instrument.calendar)?;
        (is_played[index] && schedule.calendar.has_sessions()).then(|| Arc::new(schedule.calendar))
    }));
    let Some(first) = calendars.iter().flatten().next() else { return Ok(added) };
    let percent =
        recording.percent_in_sessions(first, |index| calendars[index].as_ref() == Some(first))?;
    if percent < 100 {
        recording.add_caveat(format!(
            "{} % of the data lies outside the trading hours, where no order fills. If the times are local, name their \
             zone with --timezone.",
            100 - percent
        ));
    }
    recording.set_calendars(calendars)?;
    Ok(added)
}

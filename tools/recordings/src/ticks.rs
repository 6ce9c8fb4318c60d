//! Infers the tick of each time from trades and candles (docs/internals/recordings.md). Venues change their ticks.
//!
//! Orders from before a change stay open, so a few prices lie between the new ticks for months. Each power of ten
//! therefore has a score that sums up the evidence for a change, and the change is dated to where that sum began.

use cli_support::escaped::Escaped;
use cli_support::text::decimal;
use feed::description::Catalog;
use feed::update::{Change, Listing, MarketUpdate};
use protocol::{Price, SCALE, Stamp};

use crate::formats::number::divisor;
use crate::time::shown;

/// The score that proves a change. This many changes of the price also show that a file's finest tick is no guess.
const PROOF: u64 = 60;
/// While a tick is not in force, each price on it adds 1, and each other price takes this much. While it is, each
/// other price adds this much, and each price on it takes 1.
const OFF_TICK_WEIGHT: u64 = 6;
/// A tick that lasts for fewer changes of the price is part of a change by several powers of ten.
const CHANGES_MIN: u64 = 20;
/// No venue has a larger tick. Candles on it are more likely to have been rounded when they were saved.
const WHOLE: u64 = SCALE;
const TICK_OF_ROUNDED: u64 = SCALE / 100;
/// The most symbols that get a warning each.
const WARNINGS_MAX: usize = 5;

/// A place in the sequence of prices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    changes: u64,
    time: Stamp,
}

/// The evidence about one possible tick.
struct Candidate {
    tick: u64,
    is_in_force: bool,
    score: u64,
    since: Place,
}

pub(crate) struct TickFinder {
    /// From the finest on.
    candidates: Vec<Candidate>,
    /// Where each candidate has come into force or gone out of it.
    switches: Vec<(Place, u64)>,
    changes: u64,
    last_price: Price,
    common_divisor: u128,
}

impl TickFinder {
    pub(crate) fn new(listing: &Listing) -> TickFinder {
        let ticks = std::iter::successors(Some(listing.tick.0.max(1)), |tick| tick.checked_mul(10));
        let ticks = ticks.skip(1).take_while(|tick| *tick / listing.multiplier <= WHOLE);
        let since = Place { changes: 0, time: Stamp(0) };
        TickFinder {
            candidates: ticks
                .map(|tick| Candidate { tick, is_in_force: false, score: 0, since })
                .collect(),
            switches: Vec::new(),
            changes: 0,
            last_price: Price::ZERO,
            common_divisor: 0,
        }
    }

    /// For a listing whose many prices are known to have one tick.
    pub(crate) fn with_one_tick(listing: &Listing) -> TickFinder {
        let common_divisor = listing.tick.0.into();
        TickFinder { changes: PROOF, common_divisor, ..TickFinder::new(listing) }
    }

    pub(crate) fn follow(&mut self, update: &MarketUpdate) {
        for change in &update.changes {
            match change {
                Change::Trade { price, .. } => self.add(*price, update.time),
                Change::Candle(candle) => {
                    candle.prices.iter().for_each(|price| self.add(*price, update.time))
                }
                _ => {}
            }
        }
    }

    fn add(&mut self, price: Price, time: Stamp) {
        if std::mem::replace(&mut self.last_price, price) == price {
            return;
        }
        self.common_divisor = divisor(self.common_divisor, price.0.into());
        let place = Place { changes: self.changes, time };
        self.changes += 1;
        for candidate in &mut self.candidates {
            if candidate.score == 0 {
                candidate.since = place;
            }
            let is_on_tick = price.0.is_multiple_of(candidate.tick);
            let weight = if is_on_tick { 1 } else { OFF_TICK_WEIGHT };
            if is_on_tick == candidate.is_in_force {
                candidate.score = candidate.score.saturating_sub(weight);
            } else {
                candidate.score += weight;
            }
            if candidate.score >= PROOF {
                candidate.is_in_force = is_on_tick;
                candidate.score = 0;
                self.switches.push((candidate.since, candidate.tick));
            }
        }
    }

    /// Returns the value of [`Listing::ticks`].
    pub(crate) fn finish(mut self, listing: &Listing) -> Vec<(Stamp, Price)> {
        self.switches.sort_unstable();
        let mut in_force = std::collections::BTreeSet::new();
        let mut found = vec![(Place { changes: 0, time: Stamp(0) }, listing.tick.0)];
        for &(place, tick) in &self.switches {
            if !in_force.remove(&tick) {
                in_force.insert(tick);
            }
            let coarsest = in_force.last().copied().unwrap_or(listing.tick.0);
            let short = found.pop_if(|(from, _)| place.changes - from.changes < CHANGES_MIN);
            found.push((short.map_or(place, |(from, _)| from), coarsest));
        }
        let stated = stated_tick(listing);
        let ticks =
            found.iter().map(|&(from, tick)| (from.time, self.choose(tick, stated, listing)));
        let mut ticks = Vec::from_iter(ticks);
        ticks.dedup_by_key(|(_, tick)| *tick);
        ticks
    }

    /// The tick of an exchangeInfo file counts only where the prices do not contradict it.
    fn choose(&self, found: u64, stated: Option<Price>, listing: &Listing) -> Price {
        if listing.candle_ns > 0 && found / listing.multiplier >= WHOLE {
            let usual = Price(listing.tick.0.max(TICK_OF_ROUNDED * listing.multiplier));
            return stated.filter(|stated| found.is_multiple_of(stated.0)).unwrap_or(usual);
        }
        let fits = |stated: &Price| {
            let is_guessed = self.changes < PROOF;
            self.common_divisor.is_multiple_of(stated.0.into()) && (stated.0 > found || is_guessed)
        };
        stated.filter(fits).unwrap_or(Price(found))
    }
}

fn stated_tick(listing: &Listing) -> Option<Price> {
    let catalog = Catalog::read(listing.exchange_info.as_ref()?.as_bytes())?;
    let symbol = format!("{}{}", listing.base, listing.quote);
    let description = catalog.find(["binance", &listing.market, &symbol]).ok()??;
    Some(description.listing(listing.multiplier, 0)?.tick)
}

/// Adds [`Change::Tick`] to the first update of each listing whose tick changes, and to the first after each change.
pub(crate) struct TickChanges {
    listings: Vec<Listing>,
    announced: Vec<Option<Price>>,
}

impl TickChanges {
    /// Returns `None` if no tick changes.
    pub(crate) fn of(listings: &[Listing]) -> Option<TickChanges> {
        let changes = listings.iter().any(|listing| listing.ticks.len() > 1);
        changes.then(|| TickChanges {
            listings: listings.to_vec(),
            announced: vec![None; listings.len()],
        })
    }

    pub(crate) fn add_to(&mut self, update: &mut MarketUpdate) {
        let listing = &self.listings[update.listing];
        let is_without_prices = update.is_of_contract()
            || matches!(update.changes.first(), None | Some(Change::Gap | Change::Lost { .. }));
        if listing.ticks.len() < 2 || is_without_prices {
            return;
        }
        let tick = listing.tick_at(update.time);
        if self.announced[update.listing].replace(tick) != Some(tick) {
            update.changes.push(Change::Tick { tick });
        }
    }
}

/// Returns whole sentences about the ticks that a bot does not expect from the first to the last recorded time.
pub fn tick_warnings(listings: &[Listing], span: (Stamp, Stamp)) -> Vec<String> {
    let mut warnings =
        Vec::from_iter(listings.iter().filter_map(|listing| tick_warning(listing, span)));
    if warnings.len() > WARNINGS_MAX {
        let more = warnings.drain(WARNINGS_MAX..).len();
        warnings.push(format!(
            "The same holds for {more} more symbols: `outcry market info` lists their ticks."
        ));
    }
    warnings
}

fn tick_warning(listing: &Listing, (first, last): (Stamp, Stamp)) -> Option<String> {
    let symbol = Escaped(&listing.symbol);
    let first_tick = listing.tick_at(first);
    let mut changes = listing.ticks.iter().filter(|(from, _)| first < *from && *from <= last);
    if let Some((from, tick)) = changes.next() {
        let again = if changes.next().is_some() { ", and again later" } else { "" };
        return Some(format!(
            "The tick of {symbol} changes from {} to {} at {}{again}. A bot must read exchangeInfo again then, or \
             its orders may be rejected.",
            decimal(first_tick),
            decimal(*tick),
            shown(from.0)
        ));
    }
    let stated =
        stated_tick(listing).filter(|stated| !listing.ticks.is_empty() && *stated != first_tick)?;
    Some(format!(
        "The exchangeInfo of {symbol} is of another time: its tick is {}, and that of the prices is {}. The tick and \
         the lot are those of the prices.",
        decimal(stated),
        decimal(first_tick)
    ))
}

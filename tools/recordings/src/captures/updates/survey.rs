//! The listings of recorded feeds: the venue's metadata, with a finer tick or lot if the recording needs one.
//! Numbers here are in units of 10^-12.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, Result, anyhow};
use cli_support::escaped::Escaped;
use feed::book::Scales;
use feed::decimal::Decimal;
use feed::description::{Catalog, Description};
use feed::multiplier;
use feed::update::{ContractCoverage, Listing, MARK_VALID_NS};
use protocol::Stamp;
use protocol::feed::{FEED_SCALE_MAX, FeedEvent, FeedLevelChanged, FeedSourceDefined};

use super::feeds::{FeedReplay, SessionOutput, is_description, name};
use crate::captures::flow::Scan;
use crate::captures::listing::{divisor, split_symbol};
use crate::filters::read_catalog;
use crate::input::Input;

/// The largest tick and lot that are inferred from the data.
const ONE: u128 = 10_u128.pow(FEED_SCALE_MAX as u32);
/// With this many levels and trades, a common divisor of their numbers is no coincidence.
const NUMBERS_MIN: u64 = 1_000;

pub(super) fn listings(paths: &[PathBuf], scan: &mut Scan) -> Result<Vec<Listing>> {
    let named = paths.iter().filter(|path| is_description(path));
    let named = named.map(|path| read_catalog(&Input { path: path.clone(), member: None }));
    let named: Vec<Catalog> = named.collect::<Result<_>>()?;
    let (mut feeds, mut survey) = (FeedReplay::open(paths)?, Survey::default());
    survey.read(&mut feeds, scan)?;
    let first = paths.first().map(|it| it.display().to_string()).unwrap_or_default();
    if !survey.symbols.values().any(|it| it.has_book) {
        let no_book =
            || anyhow!("{first}: holds no book; name the files with its snapshot and its updates");
        return Err(survey.damage.unwrap_or_else(no_book));
    }
    let recorded = Vec::from_iter(feeds.recordings.descriptions().filter_map(Catalog::read));
    let listed = survey.symbols.iter().filter(|(_, it)| it.has_book || it.is_too_fine);
    let listings = listed.map(|(name, numbers)| {
        let listing = numbers.listing(name.each_ref().map(String::as_str), &recorded, &named);
        listing.with_context(|| {
            format!(
                "{first}: {}: prices and quantities together have more than 16 decimal places",
                Escaped(&name[2])
            )
        })
    });
    listings.collect()
}

#[derive(Default)]
struct Survey {
    /// By venue, market and symbol.
    symbols: BTreeMap<[String; 3], SymbolStats>,
    /// The definitions as of the current change, because one message may widen the scales.
    sources: BTreeMap<u32, FeedSourceDefined>,
    /// The first error.
    damage: Option<anyhow::Error>,
}

impl Survey {
    fn read(&mut self, feeds: &mut FeedReplay, scan: &mut Scan) -> Result<()> {
        while let Ok(Some(recorded)) = feeds.next().map_err(|error| self.note(error)) {
            if !feeds.output.changes.is_empty() || !feeds.output.trades.is_empty() {
                scan.add(recorded.receive_ns);
            }
            let connection = feeds.recordings.connections().get(recorded.connection);
            let is_us = connection
                .is_some_and(|it| it.name.ends_with(" us") || it.name.contains("binance.us"));
            self.take(&feeds.output, is_us).map_err(|what| feeds.recordings.error(what))?;
            if let Some((source, error)) = feeds.too_fine() {
                self.of(source).is_too_fine = true;
                self.note(error);
            }
        }
        Ok(())
    }

    fn note(&mut self, damage: anyhow::Error) {
        self.damage.get_or_insert(damage);
    }

    fn of(&mut self, source: &FeedSourceDefined) -> &mut SymbolStats {
        self.symbols.entry(name(source).map(str::to_owned)).or_default()
    }

    fn take(&mut self, output: &SessionOutput, is_us: bool) -> Result<(), String> {
        let mut levels = Vec::new();
        for change in &output.changes {
            match change {
                FeedEvent::FeedSourceDefined(source) => {
                    self.sources.insert(source.source, *source);
                }
                FeedEvent::FeedLevelChanged(level) => levels.push(level),
                FeedEvent::FeedBookCommitted(book) => {
                    self.take_book(book.source, &std::mem::take(&mut levels), is_us)?
                }
                _ => (),
            }
        }
        for trade in &output.trades {
            if let Some(source) = output.sources.get(&trade.source) {
                self.of(source).take(trade.scales, trade.price, trade.quantity);
            }
        }
        for mark in &output.marks {
            if let Some(source) = output.sources.get(&mark.source) {
                self.of(source).take_mark(mark.receive_ns);
            }
        }
        Ok(())
    }

    fn take_book(
        &mut self,
        source: u32,
        levels: &[&FeedLevelChanged],
        is_us: bool,
    ) -> Result<(), String> {
        let Some(&source) = self.sources.get(&source) else { return Ok(()) };
        let numbers = self.of(&source);
        if *numbers.is_us.get_or_insert(is_us) != is_us {
            return Err(format!(
                "{} of both Binance and Binance.US; name the files of one",
                source.symbol
            ));
        }
        let scales = Scales { price: source.price_scale, quantity: source.quantity_scale };
        levels.iter().for_each(|level| numbers.take(scales, level.price, level.quantity));
        numbers.has_book = true;
        Ok(())
    }
}

/// Statistics of the numbers seen for one symbol.
#[derive(Default)]
struct SymbolStats {
    /// The greatest common divisors of all prices, and of all quantities.
    tick: u128,
    lot: u128,
    quantity_max: u128,
    count: u64,
    /// The price of the first trade, or the best price of the first snapshot.
    first_price: u128,
    has_book: bool,
    is_too_fine: bool,
    is_us: Option<bool>,
    /// The times that have mark prices.
    marks: Vec<(Stamp, Stamp)>,
}

impl SymbolStats {
    fn take(&mut self, scales: Scales, price: u64, quantity: u128) {
        let count =
            |digits, places| Decimal { digits, places }.at_scale(FEED_SCALE_MAX).unwrap_or(0);
        let (price, quantity) =
            (count(price.into(), scales.price), count(quantity, scales.quantity));
        (self.tick, self.lot) = (divisor(self.tick, price), divisor(self.lot, quantity));
        self.quantity_max = self.quantity_max.max(quantity);
        self.count += 1;
        if self.first_price == 0 {
            self.first_price = price;
        }
    }

    fn take_mark(&mut self, time_ns: u64) {
        let until = Stamp(time_ns.saturating_add(MARK_VALID_NS));
        match self.marks.last_mut().filter(|last| time_ns <= last.1.0) {
            Some(last) => last.1 = last.1.max(until),
            None => self.marks.push((Stamp(time_ns), until)),
        }
    }

    /// Returns the listing with the smallest multiplier that fits all quantities, if there is one.
    fn listing(&self, name: [&str; 3], recorded: &[Catalog], named: &[Catalog]) -> Option<Listing> {
        let find =
            |catalogs: &[Catalog]| catalogs.iter().find_map(|catalog| catalog.find(name).ok()?);
        let described = find(recorded);
        // Orders outlive a change of the filters, so filters that were recorded with the book hold, as in a live mirror.
        // Those of another file may be from another day.
        let is_current = described.is_some();
        let mut description =
            described.or_else(|| find(named)).unwrap_or_else(|| guessed(name, self));
        let finer = (divisor(self.tick, description.tick), divisor(self.lot, description.lot));
        if !is_current && finer != (description.tick, description.lot) {
            ((description.tick, description.lot), description.exchange_info) = (finer, None);
        }
        let has_room = |it: &Listing| {
            multiplier::quantity(self.quantity_max, FEED_SCALE_MAX, it.multiplier).is_some()
        };
        let listing = description.listings(self.first_price).min_by_key(|it| !has_room(it))?;
        // The last rate is paid while the messages pause, so no funding is missing.
        let funding = Vec::from_iter(self.marks.first().map(|_| (Stamp(0), Stamp::NEVER)));
        let contract = ContractCoverage { marks: self.marks.clone(), mark_candle_ns: 0, funding };
        Some(Listing { contract, ..listing })
    }
}

/// The tick and lot are the largest that may be inferred. Few or whole numbers must not make them too coarse.
fn guessed(name: [&str; 3], stats: &SymbolStats) -> Description {
    let [venue, market, symbol] = name.map(str::to_owned);
    let (base, quote) =
        split_symbol(&symbol).unwrap_or_else(|| (symbol.clone(), "QUOTE".to_owned()));
    Description {
        venue,
        market,
        symbol,
        base,
        quote,
        tick: if stats.count < NUMBERS_MIN { ONE / 100 } else { ONE },
        lot: if stats.lot.is_multiple_of(ONE) || stats.count < NUMBERS_MIN {
            ONE / 100_000
        } else {
            ONE
        },
        ..Description::default()
    }
}

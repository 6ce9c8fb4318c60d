//! A recorded market: a set of files that are played together.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use cli_support::escaped::Escaped;
use cli_support::progress::Progress;
use feed::update::{Detail, Listing, MarketUpdate};
use protocol::calendar::TradingCalendar;
use protocol::synthetic::BookShape;
use protocol::{Price, Stamp};

use crate::adjustment::{ADJUSTED_TICK, Adjust, Adjustment};
use crate::archives::Archives;
use crate::candle_dates::{self, DatedBy, Dating, Period, SEVERAL_DAYS_NS_MIN, is_daily_or_longer};
use crate::captured::CaptureFiles;
use crate::caveats;
use crate::compact::CompactFile;
use crate::contracts::{self, ContractFiles, MarkPaths};
use crate::corporate_actions::{self, FileDays};
use crate::end_dated::EndDated;
use crate::files::Files;
use crate::filters;
use crate::formats::number::divisor;
use crate::gaps::WithGaps;
use crate::generated::{GeneratedPrices, GeneratedTrades};
use crate::in_sessions::InSessions;
use crate::merge::{Lane, MergedUpdates};
use crate::part::{Findings, Part, Reading, UpdateIterator};
use crate::path::{Expanded, step_time, step_time_in, with_depth};
use crate::session_fit::{SessionFit, last_time};
use crate::sessions::{self, Sessions};
use crate::symbol::{Options, bare, is_same, multiplier_in};
use crate::ticks::{TickChanges, TickFinder};

/// The maximum number of symbols that an error message lists.
const NAMED_MAX: usize = 20;

/// A recorded market. Its files must stay as they are while it is in use.
#[derive(Default)]
pub struct Recording {
    parts: Vec<NamedPart>,
    listings: Vec<Listing>,
    start: Stamp,
    seed: u64,
    shape: BookShape,
    /// A listing has generated levels in one part, and only trades or candles in another.
    has_mixed_books: bool,
    /// `None` unless mark prices and funding rates are played.
    contracts: Option<Arc<ContractFiles>>,
    /// Empty unless a listing is a stock.
    sessions: Vec<Option<Sessions>>,
    /// For each listing without sessions, its candles that are dated by their end. Empty until they are dated.
    end_dated: Vec<Option<EndDated>>,
    /// The last time that is played, if such candles make it another than that of the files.
    moved_end: Option<Stamp>,
    /// For each listing of generated prices, the calendar that they follow.
    generated_calendars: Vec<Option<TradingCalendar>>,
    has_local_times: bool,
    has_bad_rows: bool,
    /// For each listing of files, how its recorded prices are scaled.
    adjustments: Arc<Vec<Adjustment>>,
    /// For each listing of files, its finest tick before that.
    recorded_ticks: Vec<Price>,
    /// For each listing, what a converted file says about its originals.
    pub(crate) readings: Vec<Reading>,
    warnings: Vec<String>,
    notes: Vec<String>,
    caveats: Vec<String>,
    /// The sessions decide this one.
    grid_caveat: Option<String>,
}

struct NamedPart {
    name: String,
    part: Arc<dyn Part>,
    listing_indices: Vec<Option<usize>>,
}

impl Recording {
    /// Scans public archives once to their end, to infer ticks and lots. A file that is damaged after some
    /// valid rows still opens; see [`Recording::warnings`].
    pub fn open(paths: &[PathBuf], options: &Options) -> Result<Recording> {
        let mut findings = Findings::default();
        let recording = Recording::of_good_files(paths, options, &mut findings);
        findings.rejections.into_iter().next().map_or(recording, Err)
    }

    /// A recording of generated prices. `prices` has those of each listing, and `span` is not empty.
    pub fn generated(
        listings: Vec<Listing>,
        prices: Vec<GeneratedPrices>,
        span: Range<Stamp>,
        shape: BookShape,
    ) -> Recording {
        Recording {
            listings: listings.clone(),
            start: span.start,
            shape,
            generated_calendars: prices.iter().map(|listing| listing.calendar).collect(),
            readings: vec![Reading::default(); listings.len()],
            caveats: caveats::of(&listings),
            parts: vec![NamedPart {
                name: "generated prices".to_owned(),
                listing_indices: (0..listings.len()).map(Some).collect(),
                part: Arc::new(GeneratedTrades { listings, prices, span }),
            }],
            ..Recording::default()
        }
    }

    pub fn listings(&self) -> &[Listing] {
        &self.listings
    }

    /// Returns the time of the first update.
    pub fn start(&self) -> Stamp {
        self.start
    }

    /// Returns the last time that the files cover, if that is known without playing them.
    pub fn end(&self) -> Option<Stamp> {
        let ends = self.parts.iter().map(|it| it.part.end());
        let recorded_end = Stamp(ends.collect::<Option<Vec<_>>>()?.into_iter().max()?);
        let mut end = self.moved_end.unwrap_or(recorded_end);
        let stocks = Vec::from_iter(self.sessions.iter().flatten());
        if stocks.len() == self.listings.len()
            && stocks.iter().any(|own| own.ends_with_long_candle())
        {
            end = Stamp(0);
        }
        let closes = stocks.iter().filter_map(|sessions| {
            let last = sessions.last?;
            Some(sessions.close_after(last, end).unwrap_or(last))
        });
        Some(closes.fold(end, Stamp::max))
    }

    /// Reads all data, and compares each listing that has a calendar with it. Call it before [`Recording::set_times`].
    pub fn fit(
        &self,
        calendars: &[Option<Arc<TradingCalendar>>],
    ) -> Result<Vec<Option<SessionFit>>> {
        self.follow(calendars.iter().map(|own| own.clone().map(SessionFit::new)).collect())
    }

    /// Compares the listings again if their candles are dated by their end. The rows alone cannot show that: a stock
    /// that opens late and has a row for its official close looks the same.
    pub fn date_candles(
        &self,
        fits: Vec<Option<SessionFit>>,
        dated_by: Option<DatedBy>,
    ) -> Result<Vec<Option<SessionFit>>> {
        if dated_by == Some(DatedBy::Last) {
            let has_periods = fits.iter().flatten().any(SessionFit::has_weeks_or_months);
            let dated = fits.into_iter().map(|fit| Some(fit?.with_end_dating(has_periods)));
            return self.follow(dated.collect());
        }
        for (listing, fit) in self.listings.iter().zip(&fits) {
            ensure!(
                dated_by.is_some() || !fit.as_ref().is_some_and(SessionFit::suggests_end_dating),
                "{}: a session has a candle at its end, but none at its beginning: give `--dated-by last` if the time \
                 of a candle is its end, or `--dated-by first` if it is its start",
                Escaped(&listing.symbol)
            );
        }
        Ok(fits)
    }

    fn follow(&self, mut fits: Vec<Option<SessionFit>>) -> Result<Vec<Option<SessionFit>>> {
        self.scan("finding the sessions", |update| {
            fits[update.listing].iter_mut().for_each(|fit| fit.follow(update));
        })?;
        fits.iter_mut().flatten().for_each(SessionFit::end_session);
        Ok(fits)
    }

    /// Passes all updates to `follow`, with whole candles. Damage ends this where it will end the replay.
    pub(crate) fn scan(
        &self,
        purpose: &'static str,
        mut follow: impl FnMut(&MarketUpdate),
    ) -> Result<()> {
        let mut progress = Progress::new(purpose, true);
        let updates = MergedUpdates::new(self.lanes(Stamp(0), None)?, self.listings.len());
        for (update, count) in updates.flatten().zip(1..) {
            progress.count(count, "steps");
            follow(&update);
        }
        Ok(())
    }

    /// Plays each week and month in its own period. The listings that have a fit play only in their sessions, and have
    /// the last closing auction after them. Call it once.
    pub fn set_times(
        &mut self,
        fits: Vec<Option<SessionFit>>,
        dated_by: Option<DatedBy>,
    ) -> Result<()> {
        assert_eq!(fits.len(), self.listings.len());
        let periods = self.periods(&fits, dated_by)?;
        let has_stocks = fits.iter().any(Option::is_some);
        // The rows of a coin do not show which end they have, so they follow the flag only if it can mean nothing else.
        let moves_shorter_candles = dated_by == Some(DatedBy::Last)
            && !has_stocks
            && !periods.iter().flatten().any(|period| period.is_long);
        self.end_dated = Vec::from_iter((0..fits.len()).map(|index| {
            let is_shorter = moves_shorter_candles && self.readings[index].lacks_close_times;
            EndDated::new(&periods[index], is_shorter).filter(|_| fits[index].is_none())
        }));
        if has_stocks {
            self.sessions = sessions::of_fits(fits, periods);
        }
        if self.end_dated.iter().any(Option::is_some) {
            self.follow_moved_candles()?;
        } else if !has_stocks {
            return Ok(());
        }
        let first = self.open_parts(Stamp(0), None)?.next();
        self.start = first.transpose()?.map_or(self.start, |update| update.time);
        self.check_grid()
    }

    /// The dates of each listing's candles of a day or more. They are left out where no candle can move.
    fn periods(
        &self,
        fits: &[Option<SessionFit>],
        dated_by: Option<DatedBy>,
    ) -> Result<Vec<Vec<Period>>> {
        let may_move = |index: usize| {
            fits[index].is_none()
                && self.readings[index].lacks_close_times
                && self.listings[index].candle_ns >= SEVERAL_DAYS_NS_MIN
        };
        let mut of_coins = vec![Vec::new(); fits.len()];
        if (0..fits.len()).any(may_move) {
            self.scan("finding the periods", |update| {
                if may_move(update.listing) && is_daily_or_longer(update.time, last_time(update)) {
                    of_coins[update.listing].push(update.time..last_time(update));
                }
            })?;
        }
        let datings = Vec::from_iter(fits.iter().enumerate().map(|(index, fit)| Dating {
            symbol: &self.listings[index].symbol,
            candles: fit.as_ref().map_or(&of_coins[index], |fit| &fit.long_candles),
            calendar: fit.as_ref().map(|fit| &*fit.calendar),
            has_local_times: self.has_local_times,
            reading: &self.readings[index],
        }));
        let moves_shorter_candles = fits.iter().flatten().any(|fit| fit.end_dating.is_some());
        candle_dates::periods_of_all(&datings, dated_by, moves_shorter_candles)
    }

    /// The end and the changes of the ticks move with the candles.
    fn follow_moved_candles(&mut self) -> Result<()> {
        let mut end = None;
        self.scan("finding the end", |update| {
            if !update.is_of_contract() {
                end = end.max(Some(last_time(update)));
            }
        })?;
        self.moved_end = end;
        let moved = self.listings.iter().zip(&self.end_dated).filter(|(_, dated)| dated.is_some());
        if let Some(symbols) = first_and_others(moved.map(|(listing, _)| &listing.symbol)) {
            self.notes.push(format!(
                "the candles of {symbols} are dated by their end, so each begins before its date"
            ));
        }
        self.find_ticks()
    }

    /// `None` unless the listing is played as a stock.
    pub fn sessions(&self, listing: usize) -> Option<&Sessions> {
        self.sessions.get(listing)?.as_ref()
    }

    /// The sessions of all listings within this time, in any order. `None` unless all are stocks.
    pub fn all_sessions(&self, from: Stamp, until: Stamp) -> Option<Vec<Range<Stamp>>> {
        let mut recorded = Vec::new();
        let mut generated = Vec::new();
        for listing in 0..self.listings.len() {
            match self.sessions(listing) {
                Some(sessions) => recorded.push(&sessions.days),
                None => generated.push(self.generated_calendars.get(listing)?.as_ref()?),
            }
        }
        recorded.dedup();
        generated.dedup();
        let recorded = recorded.iter().flat_map(|days| days.sessions(from, until));
        let generated = generated.iter().flat_map(|calendar| calendar.sessions(from, until));
        Some(recorded.chain(generated).collect())
    }

    /// The time from which a candle of [`Recording::recorded_updates`] has generated prices.
    pub fn first_step(&self, listing: usize, open: Stamp, until: Stamp) -> Stamp {
        match self.sessions(listing) {
            Some(sessions) => step_time_in(&sessions.of_candle(open, until), 1),
            None => step_time(open, until, 1),
        }
    }

    /// Whether times of day are read as UTC, because neither their file nor the user has named a zone.
    pub fn has_local_times(&self) -> bool {
        self.has_local_times
    }

    fn check_grid(&mut self) -> Result<()> {
        let updates = self.recorded_updates()?.flatten();
        self.grid_caveat =
            caveats::off_grid(&self.listings, &self.sessions, self.has_local_times, updates);
        Ok(())
    }

    /// Adds a warning about what a bot will see, as whole sentences.
    pub fn add_caveat(&mut self, caveat: String) {
        self.caveats.push(caveat);
    }

    pub fn add_note(&mut self, note: String) {
        self.notes.push(note);
    }

    /// Returns sentences on how the data was read, which need no action.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Returns warnings for the user: data that was sorted or left out, and damage that will end the replay.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns warnings about what a bot will see, as whole sentences.
    pub fn caveats(&self) -> Vec<String> {
        self.grid_caveat.iter().chain(&self.caveats).cloned().collect()
    }

    /// Whether a converted file gives the same results and warnings. It does not if candles stand beside data with a
    /// book, because [`Recording::recorded_updates`] then depend on the seed.
    pub fn converts_without_loss(&self) -> bool {
        let has_both =
            |listing: &Listing| listing.candle_ns > 0 && listing.detail != Detail::Trades;
        let keeps_times =
            self.readings.iter().all(|reading| reading.has_local_times == self.has_local_times);
        keeps_times
            && !(self.has_bad_rows || self.has_mixed_books || self.listings.iter().any(has_both))
    }

    /// Returns the updates from a time on, starting with snapshots of the books that are valid then. Only the
    /// compact format can seek without reading all earlier data. Fails if there is damage on the way.
    ///
    /// What is generated, such as the path inside a candle, does not depend on the data before that time.
    pub fn updates(&self, from: Stamp) -> Result<MergedUpdates> {
        self.played(self.open_parts(from, Some(from))?, from, &mut |_| Ok(()))
    }

    /// Like [`Recording::updates`], but first passes all earlier updates to `on_past`. An error of `on_past`
    /// ends the reading.
    pub fn updates_with_past(
        &self,
        from: Stamp,
        mut on_past: impl FnMut(&MarketUpdate) -> Result<()>,
    ) -> Result<MergedUpdates> {
        self.played(self.open_parts(self.start, Some(from))?, from, &mut on_past)
    }

    fn played(
        &self,
        mut updates: MergedUpdates,
        from: Stamp,
        on_past: &mut dyn FnMut(&MarketUpdate) -> Result<()>,
    ) -> Result<MergedUpdates> {
        updates.skip_to(from, on_past)?;
        updates.tick_changes = TickChanges::of(&self.listings);
        Ok(updates)
    }

    /// Returns all updates, with candles as they were recorded if the kinds of book allow that.
    pub fn recorded_updates(&self) -> Result<MergedUpdates> {
        let mut updates =
            self.open_parts(self.start, self.has_mixed_books.then_some(self.start))?;
        updates.skip_to(self.start, &mut |_| Ok(()))?;
        Ok(updates)
    }

    /// The result may begin earlier than `from`. Without `played_from`, candles stay as they were recorded.
    fn open_parts(&self, from: Stamp, played_from: Option<Stamp>) -> Result<MergedUpdates> {
        let count = self.listings.len();
        // The funding rate at a time depends on earlier data, so no part can seek.
        let from = if self.contracts.is_some() { Stamp(0) } else { from };
        let mut updates: UpdateIterator =
            Box::new(MergedUpdates::new(self.lanes(from, played_from)?, count));
        // The depth follows the volume across all parts, as it does across the files of one part.
        if let Some(played_from) = played_from.filter(|_| !self.has_mixed_books) {
            let listings = (0..count).map(|index| self.with_recorded_tick(index));
            updates = with_depth(updates, listings, self.shape, played_from);
        }
        updates = Box::new(WithGaps::new(updates, &self.listings));
        if let Some(played_from) = played_from
            && self.listings.iter().any(|it| it.candle_ns > 0)
        {
            updates = Box::new(Expanded::new(
                updates,
                &self.listings,
                self.sessions.clone(),
                self.seed,
                played_from,
            ));
        }
        if let Some(time) = self.end().filter(|_| !self.sessions.is_empty()) {
            // An update without changes keeps the market going until its closing auction has ended.
            updates =
                Box::new(updates.chain([Ok(MarketUpdate { time, ..MarketUpdate::default() })]));
        }
        let mut lanes = vec![Lane::of_all(updates, count)];
        let Some(contracts) = &self.contracts else { return Ok(MergedUpdates::new(lanes, count)) };
        lanes.extend(contracts.updates().into_iter().map(|it| Lane::of_all(it, count)));
        let span = (self.start, self.end().unwrap_or(Stamp::NEVER));
        let mut updates = contracts::within(MergedUpdates::new(lanes, count), span);
        if let Some(played_from) = played_from {
            updates = Box::new(MarkPaths::new(updates, &self.listings, self.seed, played_from));
        }
        Ok(MergedUpdates::new(vec![Lane::of_all(updates, count)], count))
    }

    /// A listing with the tick that it has before its prices are adjusted.
    fn with_recorded_tick(&self, index: usize) -> Listing {
        let listing = &self.listings[index];
        let recorded = self.recorded_ticks.get(index).copied();
        Listing { tick: recorded.unwrap_or(listing.tick), ..listing.clone() }
    }

    fn lanes(&self, from: Stamp, played_from: Option<Stamp>) -> Result<Vec<Lane>> {
        let is_futures = self.contracts.is_some();
        let lanes = self.parts.iter().map(|it| {
            let listings = it.part.listings();
            let has_trades = listings.iter().any(|listing| listing.detail == Detail::Trades);
            let sessions_of = |index: &Option<usize>| self.sessions((*index)?).cloned();
            let sessions = Vec::from_iter(it.listing_indices.iter().map(sessions_of));
            let end_dated_of = |index: &Option<usize>| self.end_dated.get((*index)?)?.clone();
            let end_dated = Vec::from_iter(it.listing_indices.iter().map(end_dated_of));
            let updates_from = |from| {
                let recorded = self.adjusted(Arc::clone(&it.part).updates(from)?, it);
                anyhow::Ok(InSessions::wrap(recorded, listings, sessions, end_dated))
            };
            // No part can seek to the candle that is open at a time.
            let flow: UpdateIterator = match played_from.filter(|_| has_trades) {
                // Only the part knows whether its book is computed.
                Some(played_from) if self.has_mixed_books => {
                    let with_ticks =
                        listings.iter().zip(&it.listing_indices).map(|(own, index)| Listing {
                            ticks: index
                                .map_or(Vec::new(), |index| self.listings[index].ticks.clone()),
                            ..own.clone()
                        });
                    with_depth(updates_from(0)?, with_ticks, self.shape, played_from)
                }
                Some(_) => updates_from(0)?,
                None => updates_from(from.0)?,
            };
            let is_played = move |it: &Result<MarketUpdate>| {
                is_futures || !it.as_ref().is_ok_and(MarketUpdate::is_of_contract)
            };
            Ok(Lane {
                name: it.name.clone(),
                updates: Box::new(flow.filter(is_played)),
                listing_indices: it.listing_indices.clone(),
                ahead: MarketUpdate::default(),
            })
        });
        lanes.collect()
    }

    fn adjusted(&self, updates: UpdateIterator, part: &NamedPart) -> UpdateIterator {
        if self.adjustments.iter().all(Adjustment::is_empty) {
            return updates;
        }
        let adjustments = Arc::clone(&self.adjustments);
        let with_lot = |index: &Option<usize>| index.map(|index| (index, self.listings[index].lot));
        let listings = Vec::from_iter(part.listing_indices.iter().map(with_lot));
        Box::new(updates.map(move |update| {
            let mut update = update?;
            if let Some(&Some((index, lot))) = listings.get(update.listing) {
                adjustments[index].apply(&mut update, lot);
            }
            Ok(update)
        }))
    }

    fn find_adjustments(&mut self, options: &Options, findings: &mut Findings) -> Result<()> {
        let mut adjustments = Vec::new();
        let mut adjusted_symbols = Vec::new();
        for index in 0..self.listings.len() {
            let mut reading = self.reading(index, options, findings);
            let mut adjustment = Adjustment::new(corporate_actions::find(&mut reading.files)?);
            let listing = &mut self.listings[index];
            self.recorded_ticks.push(listing.tick);
            let has_actions =
                !adjustment.is_empty() || corporate_actions::are_named(&reading.files);
            ensure!(
                !(reading.lacks_originals && has_actions),
                "{} has dividends or splits, and a file that an earlier release has converted without them: convert its \
                 originals again, or add --no-adjust",
                Escaped(&listing.symbol)
            );
            if !adjustment.is_empty() {
                adjusted_symbols.push(listing.symbol.clone());
            }
            if options.is_for_conversion {
                adjustment = Adjustment::default();
            } else {
                reading.files = Vec::new();
            }
            if !adjustment.is_empty() {
                listing.price = adjustment.first_price(listing.price);
                listing.tick.0 = divisor(listing.tick.0.into(), ADJUSTED_TICK.0.into()) as u64;
                listing.ticks.clear();
            }
            self.readings.push(reading);
            adjustments.push(adjustment);
        }
        self.adjustments = Arc::new(adjustments);
        if let Some(symbols) = first_and_others(adjusted_symbols.iter()) {
            self.notes.push(format!(
                "the prices of {symbols} are adjusted for dividends and splits; --no-adjust plays them as traded"
            ));
        }
        Ok(())
    }

    /// What the original files of a listing say, also those that were converted.
    fn reading(&self, index: usize, options: &Options, findings: &mut Findings) -> Reading {
        let listing = &self.listings[index];
        let mut files = findings.days.remove(&bare(&listing.symbol)).unwrap_or_default();
        let mut has_vendor_weeks = findings.with_vendor_weeks.contains(&bare(&listing.symbol));
        let mut lacks_close_times = findings.without_close_times.contains(&bare(&listing.symbol));
        let mut lacks_originals = false;
        for (part, named) in self.parts.iter().enumerate() {
            let mut indices = named.listing_indices.iter();
            let Some(own) = indices.position(|own| *own == Some(index)) else { continue };
            let converted = named.part.reading(own);
            has_vendor_weeks |= converted.has_vendor_weeks;
            lacks_close_times |= converted.lacks_close_times;
            lacks_originals |= converted.lacks_originals;
            for file in converted.files {
                files.push(FileDays { name: named.name.clone(), converted_to: Some(part), ..file });
            }
        }
        let can_be_scaled = listing.detail == Detail::Trades && listing.multiplier == 1;
        if !can_be_scaled || options.adjust == Adjust::Never {
            files.clear();
            lacks_originals = false;
        }
        for file in &mut files {
            file.may_be_raw |= options.adjust == Adjust::AlsoByJumps;
        }
        Reading {
            has_local_times: findings.has_local_times && !findings.has_other_times,
            lacks_originals,
            has_vendor_weeks,
            lacks_close_times,
            files,
        }
    }

    pub(crate) fn of_good_files(
        paths: &[PathBuf],
        options: &Options,
        findings: &mut Findings,
    ) -> Result<Recording> {
        let selected = Recording::of_selected(paths, options, findings);
        match (&selected, options.only_symbol(), Vec::from_iter(&findings.symbols).as_slice()) {
            (Err(_), Ok(given), &[found]) if !options.wants(found) => {
                let multiplier = multiplier_in(&given, found);
                let own = Options { symbols: vec![found.clone()], multiplier, ..options.clone() };
                let note = format!(
                    "the files name {found}: played as {}, as --symbols says",
                    Escaped(&given)
                );
                *findings = Findings { notes: vec![note], ..Findings::default() };
                let recording = Recording::of_selected(paths, &own, findings)?;
                let is_scaled =
                    recording.listings.iter().all(|listing| Some(listing.multiplier) == multiplier);
                Ok(if is_scaled { recording } else { recording.renamed(&given, options) })
            }
            _ => selected,
        }
    }

    fn renamed(mut self, symbol: &str, options: &Options) -> Recording {
        for listing in &mut self.listings {
            (listing.base, listing.quote) =
                options.assets(symbol).unwrap_or_else(|| options.usual_assets(symbol));
            (listing.symbol, listing.exchange_info) = (symbol.to_owned(), None);
        }
        self
    }

    fn of_selected(
        paths: &[PathBuf],
        options: &Options,
        findings: &mut Findings,
    ) -> Result<Recording> {
        let mut indices = BTreeMap::new();
        let mut files = Files::of(paths, options, findings);
        let contract_files = std::mem::take(&mut files.contracts);
        let exchange_infos = std::mem::take(&mut files.exchange_infos);
        let parts = parts(files, options, findings);
        let mut recording = Recording {
            seed: options.seed,
            shape: options.shape,
            has_local_times: findings.has_local_times,
            has_bad_rows: findings.has_bad_rows,
            ..Recording::default()
        };
        for (name, part) in parts {
            findings
                .symbols
                .extend(part.listings().iter().map(|it| Escaped(&it.symbol).to_string()));
            let listing_indices = part
                .listings()
                .iter()
                .map(|listing| recording.list(listing, options, &mut indices));
            let listing_indices: Vec<_> =
                listing_indices.collect::<Result<_>>().context(name.clone())?;
            if listing_indices.iter().any(Option::is_some) {
                recording.parts.push(NamedPart { name, part, listing_indices });
            }
        }
        for listing in &mut recording.listings {
            if recording.has_mixed_books && listing.detail == Detail::Trades {
                listing.detail = Detail::Synthetic;
            }
        }
        let contracts =
            ContractFiles::open(contract_files, &mut recording.listings, options, findings);
        filters::add(&exchange_infos, &mut recording.listings, options.is_futures, findings)?;
        recording.warnings = [findings.notes.as_slice(), &findings.damage].concat();
        if !findings.symbols.is_empty() {
            recording.check_symbols(options, findings)?;
        }
        let first = recording.recorded_updates()?.next().with_context(|| {
            format!(
                "{}: neither a book nor a trade is in it: name a recording that has some",
                named(paths)
            )
        })?;
        recording.find_ticks()?;
        recording.find_adjustments(options, findings)?;
        recording.check_grid()?;
        recording.caveats = caveats::of(&recording.listings);
        recording.caveats.extend_from_slice(&findings.caveats);
        let contracts = options.is_futures.then(|| Arc::new(contracts));
        Ok(Recording { start: first?.time, contracts, ..recording })
    }

    /// Sets the ticks of the listings that have only trades or candles. A recorded book keeps its finest tick.
    fn find_ticks(&mut self) -> Result<()> {
        let is_constant = matches!(self.parts.as_slice(), [only] if only.part.has_constant_ticks());
        let new_finder = if is_constant { TickFinder::with_one_tick } else { TickFinder::new };
        let finders = self.listings.iter().enumerate().map(|(index, listing)| {
            let is_adjusted = self.adjustments.get(index).is_some_and(|own| !own.is_empty());
            (listing.detail == Detail::Trades && !is_adjusted).then(|| new_finder(listing))
        });
        let mut finders = Vec::from_iter(finders);
        if !is_constant && finders.iter().any(Option::is_some) {
            self.scan("finding the ticks", |update| {
                finders[update.listing].iter_mut().for_each(|finder| finder.follow(update));
            })?;
        }
        for (listing, finder) in self.listings.iter_mut().zip(finders) {
            listing.ticks = finder.map_or(Vec::new(), |finder| finder.finish(listing));
        }
        Ok(())
    }

    /// Returns the index of a listing if it is selected. All days of one symbol share it. `indices` has
    /// those of the listings so far, by symbol, venue and market.
    fn list(
        &mut self,
        listing: &Listing,
        options: &Options,
        indices: &mut BTreeMap<[String; 3], usize>,
    ) -> Result<Option<usize>> {
        if !options.wants(&listing.symbol) {
            return Ok(None);
        }
        let name = [&listing.symbol, &listing.venue, &listing.market].map(String::clone);
        let at = *indices.entry(name).or_insert(self.listings.len());
        if at == self.listings.len() {
            let mut listing = listing.clone();
            if let Some(assets) = options.assets(&listing.symbol) {
                (listing.base, listing.quote) = assets;
            }
            self.listings.push(listing);
            return Ok(Some(at));
        }
        let known = &mut self.listings[at];
        let kind =
            |it: &Listing| if it.detail == Detail::Trades { Detail::Synthetic } else { it.detail };
        known.candle_ns = known.candle_ns.max(listing.candle_ns);
        ensure!(
            (known.multiplier, kind(known)) == (listing.multiplier, kind(listing)),
            "another file has {} in other units or with another kind of book: name only one of them",
            Escaped(&listing.symbol)
        );
        contracts::join(&mut known.contract, &listing.contract);
        self.has_mixed_books |= known.detail != listing.detail;
        if (known.tick, known.lot) != (listing.tick, listing.lot) {
            known.tick.0 = divisor(known.tick.0.into(), listing.tick.0.into()) as u64;
            known.lot.0 = divisor(known.lot.0.into(), listing.lot.0.into()) as u64;
            known.exchange_info = None;
        }
        Ok(Some(at))
    }

    fn check_symbols(&self, options: &Options, findings: &Findings) -> Result<()> {
        let is_missing =
            |given: &&String| !self.listings.iter().any(|it| is_same(given, &it.symbol));
        let Some(missing) = options.symbols.iter().find(is_missing) else { return Ok(()) };
        let there: Vec<&str> =
            findings.symbols.iter().take(NAMED_MAX).map(String::as_str).collect();
        let more = if findings.symbols.len() > NAMED_MAX { ", …" } else { "" };
        bail!(
            "the files have nothing of {}: give --symbols one of {}{more}",
            Escaped(missing),
            there.join(", ")
        )
    }
}

fn parts(files: Files, options: &Options, findings: &mut Findings) -> Vec<(String, Arc<dyn Part>)> {
    fn shared(part: impl Part + 'static) -> Arc<dyn Part> {
        Arc::new(part)
    }
    let is_only_input = files.archives.len() + files.compact.len() + files.captures.len() == 1;
    let paths: Vec<PathBuf> = files.archives.iter().map(|(input, _)| input.path.clone()).collect();
    let mut parts =
        vec![(named(&paths), Archives::open(files.archives, options, findings).map(shared))];
    for input in files.compact {
        findings.files.push(format!("{input}: outcry's compact format"));
        let name = input.to_string();
        let file = CompactFile::open(input, options.timezone.as_ref());
        let has_local_times = file.as_ref().is_ok_and(CompactFile::has_local_times);
        findings.has_local_times |= has_local_times;
        findings.has_other_times |= !has_local_times;
        parts.push((name, file.map(shared)));
    }
    for (kind, paths) in files.captures {
        findings.has_other_times = true;
        parts.push((
            named(&paths),
            CaptureFiles::open(kind, paths, is_only_input, options, findings).map(shared),
        ));
    }
    let good = parts.into_iter().filter_map(|(name, part)| {
        Some((name, part.map_err(|error| findings.rejections.push(error)).ok()?))
    });
    good.collect()
}

/// `ACME`, or `ACME and other symbols`.
fn first_and_others<'a>(mut symbols: impl Iterator<Item = &'a String>) -> Option<String> {
    let first = Escaped(symbols.next()?);
    let others = if symbols.next().is_some() { " and other symbols" } else { "" };
    Some(format!("{first}{others}"))
}

fn named(paths: &[PathBuf]) -> String {
    let first = paths.first().map_or("no file".into(), |path| path.to_string_lossy());
    format!("{}{}", Escaped(&first), if paths.len() > 1 { ", …" } else { "" })
}

//! The files of mark prices and funding rates, and the listings that they belong to.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::iter;
use std::sync::Arc;

use anyhow::{Result, anyhow, ensure};
use cli_support::escaped::Escaped;
use feed::update::{ContractCoverage, Listing, MARK_VALID_NS, MarketUpdate};
use protocol::{MINUTE_NS, SECOND_NS, Stamp};

use super::coverage::join;
use super::funding::Payments;
use super::prices::PriceRows;
use crate::archives::{Rows, Scan, Source};
use crate::formats::row::{Event, Name};
use crate::formats::{ContractData, Format};
use crate::input::Input;
use crate::part::{Findings, UpdateIterator};
use crate::symbol::{Options, bare};
use crate::time::span;

/// A file of tickers may begin or end this much within the day that it covers.
const TICKER_SLACK_NS: u64 = 10 * MINUTE_NS;

#[derive(Default)]
pub(crate) struct ContractFiles {
    options: Options,
    /// The files of tickers and of mark candles, the most detailed first.
    tracks: Vec<Track>,
    /// For each listing.
    multipliers: Vec<u64>,
    /// By listing.
    payments: BTreeMap<usize, Payments>,
}

struct Track {
    source: Source,
    begin: u64,
    /// The listing of each of the file's symbols.
    listings: Vec<Option<usize>>,
}

impl ContractFiles {
    /// Reads the files once, and adds what they cover to the listings.
    pub(crate) fn open(
        files: Vec<(Input, Format, ContractData)>,
        listings: &mut [Listing],
        options: &Options,
        findings: &mut Findings,
    ) -> ContractFiles {
        let (mut sources, mut scan) = (Vec::new(), Scan::new());
        for (input, format, data) in files {
            let (described, damaged) = (findings.files.len(), findings.damage.len());
            // --interval is the length of the traded candles.
            let options = Options { interval: None, ..options.clone() };
            match Source::open(input, format, &options, &mut scan, findings) {
                Ok(source)
                    if source.count == 0
                        && source.names.iter().all(|it| options.wants(&it.symbol)) =>
                {
                    findings
                        .rejections
                        .push(anyhow!("{}: no row is in it: download it again", source.input))
                }
                Ok(source) => sources.push((data, source)),
                Err(error) => findings.rejections.push(error),
            }
            if data == ContractData::MarkCandles {
                findings.files[described..].iter_mut().for_each(|it| *it += ", as mark prices");
            }
            // Playing on without the rest of such a file would give a wrong result.
            findings.rejections.extend(findings.damage.drain(damaged..).map(|it| anyhow!(it)));
        }
        findings.contract_files = sources.len();
        sources.sort_by_key(|(data, source)| (*data, source.format.coarseness()));
        let multipliers = listings.iter().map(|it| it.multiplier).collect();
        let mut all = ContractFiles { options: options.clone(), multipliers, ..Default::default() };
        let mut sources = sources.into_iter().peekable();
        for kind in [ContractData::Tickers, ContractData::MarkCandles, ContractData::FundingRates] {
            let has_better = Vec::from_iter(listings.iter().map(|it| match kind {
                ContractData::FundingRates => !it.contract.funding.is_empty(),
                _ => !it.contract.marks.is_empty(),
            }));
            while let Some((_, source)) = sources.next_if(|it| it.0 == kind) {
                let track = Track::new(source, listings, &has_better, findings);
                findings.rejections.extend(all.add(track, kind, listings).err());
            }
        }
        for (listing, payments) in &all.payments {
            listings[*listing].contract.funding = payments.coverage();
            if payments.skips_midnight() {
                findings.notes.push(format!(
                    "{}: its funding is not paid at 00:00 UTC, unlike Binance's: if the file has local \
                     times, name their zone with --timezone",
                    Escaped(&listings[*listing].symbol)
                ));
            }
        }
        all
    }

    fn add(&mut self, track: Track, kind: ContractData, listings: &mut [Listing]) -> Result<()> {
        if kind == ContractData::FundingRates {
            return self.add_payments(&track);
        }
        let mut candles = self.candle_ranges(&track.source)?;
        for (name, listing) in track.listings.iter().enumerate() {
            let Some((listing, (first, last))) = listing.zip(track.source.span(name)) else {
                continue;
            };
            let covered = match track.source.format.interval() {
                Some(interval) => ContractCoverage {
                    marks: candles.remove(&name).unwrap_or_default(),
                    mark_candle_ns: interval.0,
                    funding: Vec::new(),
                },
                None => ContractCoverage {
                    marks: vec![(Stamp(first), Stamp(last + MARK_VALID_NS))],
                    mark_candle_ns: 0,
                    funding: vec![(
                        Stamp(first.saturating_sub(TICKER_SLACK_NS)),
                        Stamp(last + TICKER_SLACK_NS),
                    )],
                },
            };
            join(&mut listings[listing].contract, &covered);
        }
        if track.listings.iter().any(Option::is_some) {
            self.tracks.push(track);
        }
        Ok(())
    }

    /// Returns for each of a file's symbols the times that have candles. Binance's files lack some.
    fn candle_ranges(&self, source: &Source) -> Result<BTreeMap<usize, Vec<(Stamp, Stamp)>>> {
        let mut all = BTreeMap::<usize, Vec<(Stamp, Stamp)>>::new();
        if source.format.interval().is_none() || source.count == 0 || source.damage.is_some() {
            return Ok(all);
        }
        let mut rows = source.rows(&self.options)?;
        while rows.advance().map_err(|it| source.at(rows.row.number, &it))? {
            let (first, last) = (Stamp(rows.row.time), Stamp(rows.row.until()));
            let ranges = all.entry(rows.row.name).or_default();
            match ranges.last_mut().filter(|it| first.0 <= it.1.0.saturating_add(SECOND_NS)) {
                Some(range) => range.1 = range.1.max(last),
                None => ranges.push((first, last)),
            }
        }
        Ok(all)
    }

    fn add_payments(&mut self, Track { source, listings, .. }: &Track) -> Result<()> {
        if source.damage.is_some() || listings.iter().all(Option::is_none) {
            return Ok(());
        }
        let mut rows = source.rows(&self.options)?;
        while rows.advance().map_err(|it| source.at(rows.row.number, &it))? {
            if let Event::Funding { rate, interval_ns } = rows.row.event
                && let Some(&Some(listing)) = listings.get(rows.row.name)
            {
                let added =
                    self.payments.entry(listing).or_default().add(rows.row.time, rate, interval_ns);
                added.map_err(|it| source.at(rows.row.number, &it))?;
            }
        }
        Ok(())
    }

    /// Returns sequences of updates, each in time order. Marks come first, because funding is paid at the mark.
    pub(crate) fn updates(self: &Arc<Self>) -> Vec<UpdateIterator> {
        let mut reader = PriceReader {
            rows: self.tracks.iter().map(|_| None).collect(),
            due: self.tracks.iter().enumerate().map(|(at, it)| Reverse((it.begin, at))).collect(),
            listings: self.multipliers.iter().copied().map(PriceRows::new).collect(),
            files: Arc::clone(self),
        };
        let prices: UpdateIterator = Box::new(iter::from_fn(move || reader.next().transpose()));
        let payments = self.payments.iter().map(|(listing, payments)| -> UpdateIterator {
            Box::new(payments.updates(*listing).into_iter().map(Ok))
        });
        iter::once(prices).chain(payments).collect()
    }
}

impl Track {
    /// `has_better` tells the listings that have this kind of data from a more detailed source.
    fn new(source: Source, all: &[Listing], has_better: &[bool], findings: &mut Findings) -> Track {
        let mut listing_of = |(at, name): (usize, &Name)| {
            let (first, last) = source.span(at)?;
            let why = match find(name, all) {
                Some(listing) if !has_better[listing] => return Some(listing),
                Some(_) => "another file has more detail",
                None => "no file has its trades or its book",
            };
            let (input, symbol, when) = (&source.input, Escaped(&name.symbol), span(first, last));
            findings.notes.push(format!("{input}: {symbol} from {when} is left out: {why}"));
            None
        };
        let listings = source.names.iter().enumerate().map(&mut listing_of).collect();
        let firsts = (0..source.names.len()).filter_map(|at| source.span(at));
        Track { begin: firsts.min().map_or(0, |it| it.0), listings, source }
    }
}

/// Of several listings of a symbol, this prefers that of the same market, and then any but a spot market.
fn find(name: &Name, listings: &[Listing]) -> Option<usize> {
    let symbol = pair(&name.symbol);
    let same = listings.iter().enumerate().filter(|(_, it)| pair(&it.symbol) == symbol);
    let rank =
        |it: &Listing| (it.market == "spot", it.venue != name.venue, it.market != name.market);
    same.min_by_key(|(_, it)| rank(it)).map(|(at, _)| at)
}

/// A bare symbol, without the margin asset that ccxt appends in `BTC/USDT:USDT`.
fn pair(symbol: &str) -> String {
    let parts = symbol.split_once(':').filter(|it| it.0.rsplit('/').next() == Some(it.1));
    bare(parts.map_or(symbol, |it| it.0))
}

/// Merges the tracks by time.
struct PriceReader {
    files: Arc<ContractFiles>,
    /// For each track; a file is open only while it is played.
    rows: Vec<Option<Rows>>,
    due: BinaryHeap<Reverse<(u64, usize)>>,
    listings: Vec<PriceRows>,
}

impl PriceReader {
    fn next(&mut self) -> Result<Option<MarketUpdate>> {
        while let Some(Reverse((time, at))) = self.due.pop() {
            let Track { source, listings, .. } = &self.files.tracks[at];
            let (row, mut rows) = match self.rows[at].take() {
                Some(rows) => (Some(rows.row), rows),
                None => (None, source.rows(&self.files.options)?),
            };
            if rows.advance().map_err(|it| source.at(rows.row.number, &it))? {
                ensure!(
                    rows.row.time >= time,
                    "{}: it has changed since it was opened",
                    source.input
                );
                self.due.push(Reverse((rows.row.time, at)));
                self.rows[at] = Some(rows);
            }
            let Some((row, listing)) = row.and_then(|it| Some((it, (*listings.get(it.name)?)?)))
            else {
                continue;
            };
            let changes =
                self.listings[listing].changes(&row).map_err(|it| source.at(row.number, &it))?;
            if !changes.is_empty() {
                return Ok(Some(MarketUpdate {
                    listing,
                    time: Stamp(time),
                    update_id: 0,
                    changes,
                }));
            }
        }
        Ok(None)
    }
}

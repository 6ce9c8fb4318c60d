//! The replay plan of a set of archives: their listings, and which file supplies which data at which time.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Result, ensure};
use cli_support::escaped::Escaped;
use feed::update::{Detail, Listing};
use protocol::{Amount, MINUTE_NS, Price, Quantity};

use super::overlap::{check_venues, have_other_closes, have_other_rows, may_be_scaled};
use super::scale::Scale;
use super::source::{Scan, Source};
use super::survey::{Span, Survey};
use crate::formats::Format;
use crate::formats::row::{Name, Origin, Topic, UNKNOWN_VENUE};
use crate::input::Input;
use crate::part::Findings;
use crate::symbol::{Options, SYMBOLS_MAX, bare};
use crate::time::span;

/// The time for which a recorded book stays valid after its file has ended.
const BOOK_EXPIRY_NS: u64 = 10 * MINUTE_NS;

/// The price ranges of two files of one market for the same time are at most this far apart.
const PRICE_DISTANCE_PERCENT: u128 = 5;

#[derive(Default)]
pub(crate) struct Archives {
    pub(super) options: Options,
    /// Sorted by start time.
    pub(super) tracks: Vec<Track>,
    pub(super) listings: Vec<Listing>,
    /// For each listing.
    pub(super) scales: Vec<Scale>,
    pub(super) markets: Vec<Market>,
    /// The indices of the markets of each symbol, written without separators.
    by_symbol: BTreeMap<String, Vec<usize>>,
}

/// One file and its role in the replay.
pub(super) struct Track {
    pub(super) source: Source,
    pub(super) begin: u64,
    /// One entry for each of the file's symbols.
    pub(super) uses: Vec<Option<SymbolUse>>,
}

pub(super) struct SymbolUse {
    pub(super) listing: usize,
    /// The topics and time ranges that more detailed files cover.
    pub(super) hidden: Vec<Coverage>,
}

/// The combined information of all files about one listing.
pub(super) struct Market {
    name: Name,
    pub(super) survey: Survey,
    coverage: Vec<Coverage>,
}

/// A topic and a time range that a track covers.
#[derive(Clone)]
pub(super) struct Coverage {
    topic: Topic,
    span: Span,
    holes: Arc<Vec<Span>>,
    traded: Option<(u128, u128)>,
    coarseness: u64,
    track: usize,
}

impl Coverage {
    /// Whether it has data of this topic at any moment of this time.
    pub(super) fn overlaps(&self, topic: Topic, (from, to): Span) -> bool {
        let is_in_hole = || {
            self.holes[..self.holes.partition_point(|it| it.0 < from)]
                .last()
                .is_some_and(|it| to < it.1)
        };
        topic == self.topic && from <= self.span.1 && to >= self.span.0 && !is_in_hole()
    }

    /// Whether the prices of a file for the same time are so far from its own that they are of another market.
    fn contradicts(&self, survey: &Survey) -> bool {
        self.traded.zip(survey.traded).is_some_and(|(own, other)| {
            let (low, high) = (own.0.max(other.0), own.1.min(other.1));
            low > high + high / 100 * PRICE_DISTANCE_PERCENT
        })
    }
}

impl Archives {
    pub(crate) fn open(
        files: Vec<(Input, Format)>,
        options: &Options,
        findings: &mut Findings,
    ) -> Result<Archives> {
        let (mut sources, mut scan) = (Vec::new(), Scan::new());
        for (input, format) in files {
            match Source::open(input, format, options, &mut scan, findings) {
                Ok(source) => sources.extend((source.count > 0).then_some(source)),
                Err(error) => findings.rejections.push(error),
            }
        }
        check_venues(&sources)?;
        let mut archives = Archives { options: options.clone(), ..Archives::default() };
        sources.sort_by_key(|it| {
            let rank = Reverse((adjusted_until(it), it.count));
            (begin(it).is_none(), is_untraded(it), it.format.coarseness(), rank)
        });
        // Snapshots without a time are tried in reverse order of their names.
        let timed = sources.partition_point(|it| begin(it).is_some());
        sources[timed..].sort_by(|one, other| other.input.path.cmp(&one.input.path));
        for source in sources {
            match begin(&source).or_else(|| archives.begin_of_snapshot(&source)) {
                Some(begin) => archives.add(source, begin, findings)?,
                None => findings.notes.push(format!(
                    "{}: a snapshot without a time that the first day does not follow, left out",
                    source.input
                )),
            }
        }
        archives.tracks.sort_by_key(|track| (track.begin, begin(&track.source)));
        archives.scales =
            archives.markets.iter().map(|it| Scale::of(&it.survey, options.multiplier)).collect();
        archives.listings = archives
            .markets
            .iter()
            .zip(&archives.scales)
            .map(|(it, scale)| it.listing(scale, options))
            .collect();
        findings.notes.extend(
            archives.markets.iter().zip(&archives.scales).filter_map(|(it, scale)| it.note(scale)),
        );
        findings.snapshots =
            archives.markets.iter().map(|market| market.survey.snapshots).collect();
        Ok(archives)
    }

    /// Returns the time of an hftbacktest snapshot, which has none itself. It is placed at the start of the
    /// first day, unless its name marks it as the end of that day or of a later one.
    fn begin_of_snapshot(&self, snapshot: &Source) -> Option<u64> {
        let tracks = self.tracks.iter().filter(|it| it.source.names == snapshot.names);
        let first = &tracks.min_by_key(|it| begin(&it.source))?.source;
        let (name, first_name) = (snapshot.input.names().last()?, first.input.names().last()?);
        begin(first).filter(|_| !name.contains("_eod") || name < first_name)
    }

    fn add(&mut self, source: Source, begin: u64, findings: &mut Findings) -> Result<()> {
        let mut uses = Vec::new();
        let mut noted = Vec::new();
        for (name, survey) in source.names.iter().zip(&source.surveys) {
            if survey.total_span().is_none() && !survey.has_levels {
                uses.push(None);
                continue;
            }
            let listing = self.market(name, &source.format)?;
            let (input, known) = (&source.input, &self.markets[listing].survey);
            if is_untraded(&source) && known.volumes.count + known.quantities.count > 0 {
                findings.notes.push(format!(
                    "{input}: left out: it has no volume, like Binance's index and mark prices"
                ));
                uses.push(None);
                continue;
            }
            let hidden =
                self.markets[listing].add(survey, source.format.coarseness(), self.tracks.len());
            for better in &hidden {
                let Some(other) = self.tracks.get(better.track).map(|it| &it.source) else {
                    continue;
                };
                // Between equally detailed files, the choice would be arbitrary.
                let is_as_detailed = better.coarseness == source.format.coarseness();
                let may_be_scaled =
                    is_as_detailed && may_be_scaled([&source, other], &self.options);
                let differs = (better.contradicts(survey) && !may_be_scaled)
                    || is_as_detailed
                        && !noted.contains(&better.track)
                        && (have_other_closes([&source, other], name, &self.options)
                            || have_other_rows(
                                [&source, other],
                                name,
                                better.topic,
                                &self.options,
                            ));
                let other = &other.input;
                ensure!(
                    !differs || !is_as_detailed,
                    "{input} and {other} are both read as {}, but have different prices for the same time: \
                     begin each file's name with its symbol, add `spot` or `futures` to it, put each venue's files into a \
                     folder such as `venue=binance`, or name only one of them",
                    Escaped(&name.symbol)
                );
                if !noted.contains(&better.track) {
                    let what = match (differs, is_as_detailed) {
                        (true, _) => "very different prices",
                        (false, true) => "the same data",
                        (false, false) => "more detailed data",
                    };
                    let when = span(better.span.0, better.span.1);
                    findings
                        .notes
                        .push(format!("{input}: left out where {other} has {what}, from {when}"));
                    noted.push(better.track);
                }
            }
            uses.push(Some(SymbolUse { listing, hidden }));
        }
        self.tracks.push(Track { source, begin, uses });
        Ok(())
    }

    fn market(&mut self, name: &Name, format: &Format) -> Result<usize> {
        let known = self.by_symbol.entry(bare(&name.symbol)).or_default();
        let find = |is_meant: &dyn Fn(&Name) -> bool| {
            known.iter().copied().find(|at| is_meant(&self.markets[*at].name))
        };
        // A file that does not show its venue continues another of its symbol, unless it names the other market.
        let continues =
            |known: &Name| (known.venue == UNKNOWN_VENUE) != (name.venue == UNKNOWN_VENUE);
        let is_open = |own: &Name| own.venue == UNKNOWN_VENUE && own.is_market_guessed;
        // Binance's klines look the same for spot and futures. In a column, `binance` and `binance-usdm` differ.
        let is_guessed_at_venue = name.is_market_guessed && !format.is_of_unknown_origin();
        let found = find(&|it| (&it.venue, &it.market) == (&name.venue, &name.market))
            .or_else(|| find(&|it| it.venue == name.venue && is_guessed_at_venue))
            .or_else(|| {
                find(&|it| continues(it) && (it.market == "spot") == (name.market == "spot"))
            })
            .or_else(|| find(&|it| continues(it) && (is_open(it) || is_open(name))));
        if let Some(at) = found {
            if self.markets[at].name.venue == UNKNOWN_VENUE && name.venue != UNKNOWN_VENUE {
                self.markets[at].name = name.clone();
            }
            return Ok(at);
        }
        known.push(self.markets.len());
        ensure!(
            self.markets.len() < SYMBOLS_MAX,
            "more than {SYMBOLS_MAX} symbols: pick some with --symbols"
        );
        self.markets.push(Market {
            name: name.clone(),
            survey: Survey::default(),
            coverage: Vec::new(),
        });
        Ok(self.markets.len() - 1)
    }
}

fn begin(source: &Source) -> Option<u64> {
    source.surveys.iter().filter_map(Survey::total_span).map(|(first, _)| first).min()
}

/// The end of a file with dividends or splits. Of two such downloads, the later one knows more of them.
fn adjusted_until(source: &Source) -> Option<u64> {
    let ends = source.surveys.iter().filter_map(Survey::total_span).map(|(_, last)| last);
    ends.max().filter(|_| source.format.has_action_columns())
}

/// Binance's index and mark prices have the names and the columns of its traded candles.
fn is_untraded(source: &Source) -> bool {
    source.format.is_candles()
        && !source.format.is_of_unknown_origin()
        && source.surveys.iter().all(|it| it.volumes.count == 0)
}

impl Market {
    /// Adds a file's coverage, and returns the earlier coverage that overlaps it. A file may start at the
    /// exact time at which an equally detailed one ends.
    fn add(&mut self, survey: &Survey, coarseness: u64, track: usize) -> Vec<Coverage> {
        let overlaps = |coverage: &&Coverage| {
            let (Some(own), other) = (survey.span(coverage.topic), coverage.span) else {
                return false;
            };
            let touch = u64::from(coverage.coarseness != coarseness || own == other);
            own.0 < other.1 + touch
                && other.0 < own.1 + touch
                && coverage.overlaps(coverage.topic, own)
        };
        let better = self.coverage.iter().filter(overlaps).cloned().collect();
        self.coverage.extend(Topic::ALL.iter().filter_map(|&topic| {
            let (holes, traded) = match topic {
                Topic::Trades => (Arc::clone(&survey.holes), survey.traded),
                _ => Default::default(),
            };
            Some(Coverage { topic, span: survey.span(topic)?, holes, traded, coarseness, track })
        }));
        self.survey.join(survey);
        better
    }

    /// Returns the times at which the book expires because its files have ended while other data continues.
    pub(super) fn gaps(&self) -> Vec<u64> {
        let books = || self.coverage.iter().filter(|it| it.topic == Topic::Book).map(|it| it.span);
        let last = self.survey.total_span().map_or(0, |(_, last)| last);
        let is_continued = |end: u64| books().any(|it| it.1 > end && it.0 <= end + BOOK_EXPIRY_NS);
        let ends = books().map(|(_, end)| end).filter(|end| !is_continued(*end));
        ends.map(|end| end + BOOK_EXPIRY_NS).filter(|time| *time < last).collect()
    }

    fn note(&self, scale: &Scale) -> Option<String> {
        let symbol = Escaped(&self.name.symbol);
        if let Some(limit) = scale.volume_limit(&self.survey) {
            return Some(format!(
                "{symbol}: volumes above {limit} are cut to that; they may be in the quote asset"
            ));
        }
        let is_partial = self.survey.has_levels && self.survey.origin == Origin::Update;
        is_partial
            .then(|| format!("{symbol}: no snapshot: the book has only the levels that change"))
    }

    fn listing(&self, scale: &Scale, options: &Options) -> Listing {
        let Name { venue, market, symbol, .. } = self.name.clone();
        let (base, quote) = options.usual_assets(&symbol);
        let price = self.survey.price.and_then(|(_, price)| scale.price(price).ok()).unwrap_or(0);
        Listing {
            venue,
            market,
            symbol,
            base,
            quote,
            multiplier: scale.multiplier,
            tick: Price(scale.tick),
            lot: Quantity(scale.lot),
            notional_min: Amount::ZERO,
            price: Price(price / scale.tick * scale.tick),
            detail: match self.survey {
                Survey { has_orders: true, .. } => Detail::Orders,
                Survey { has_levels: true, .. } => Detail::Levels,
                _ if self.survey.span(Topic::Top).or(self.survey.span(Topic::Bands)).is_some() => {
                    Detail::Synthetic
                }
                _ => Detail::Trades,
            },
            ticks: Vec::new(),
            candle_ns: self.survey.candle_ns,
            exchange_info: None,
            contract: Default::default(),
        }
    }
}

//! The markets that `serve` mirrors or plays. They are resolved before the data folder is touched.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::mpsc::{self, Receiver};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use config::generated::Prices;
use config::{Config, Instrument, Source};
use feed::update::{Detail, Listing};
use gateway_core::options::Time;
use inspect::point_in_time::utc;
use live_feed::known_sources::KnownSources;
use live_feed::rules::{self, WatchedSymbol};
use live_feed::{history, mirroring};
use marketdata::{CandleState, ContractPast, Past, PastLimits};
use markets::contracts::{self, MirroredContract};
use markets::demo::DemoMarket;
use markets::instruments;
use markets::replay::Replay;
use mirror::{MirrorStatus, Rounds};
use node::offline::Folder;
use protocol::instrument::Symbol;
use protocol::price_model::PriceModel;
use protocol::{InstrumentDefinition, Stamp};
use recordings::Recording;
use tracing::{info, warn};

use crate::arguments;
use crate::logging::banner;
use crate::markets::Markets;

/// The most numbered names to try for a new folder next to the default data folder.
const FOLDERS_MAX: u32 = 10_000;

pub(super) struct Sources {
    pub(super) requested: Markets,
    pub(super) recording: Option<Arc<Recording>>,
    pub(super) listings: Vec<Listing>,
    /// The instrument for each listing.
    pub(super) instruments: Vec<InstrumentDefinition>,
    /// One entry for each instrument that is a contract.
    pub(super) contracts: Vec<MirroredContract>,
    /// Whole sentences about ticks that change, or that differ from those of an exchangeInfo file.
    pub(super) tick_warnings: Vec<String>,
    pub(super) mirror_status: Arc<MirrorStatus>,
    /// The number of requests of clients to move the clock of a recorded market.
    pub(super) clock_requests: Arc<AtomicU64>,
    /// The start time of a recording. `None` for live markets.
    pub(super) recorded_from: Option<Stamp>,
    /// The settings of synthetic books.
    pub(super) shape: protocol::synthetic::BookShape,
    /// Held here until the player takes them.
    pub(super) rounds: Cell<Option<Rounds>>,
    /// For each listing of a recording, the number of trades before the replay.
    pub(super) past_trades: Vec<u64>,
    /// The histories that the views do not have yet, with the index of their listing.
    pasts: Receiver<(usize, CandleState)>,
    /// The newest history of each live listing. A restart within this process needs it again.
    downloaded: RefCell<BTreeMap<usize, CandleState>>,
    /// For each listing of a recording.
    pub(super) contract_pasts: Vec<ContractPast>,
    /// For each listing of generated prices, the model of its history.
    pub(super) models: Vec<PriceModel>,
    /// `None` for a recording.
    pub(super) known: Option<KnownSources>,
    /// The live mirrors that followed another venue at the last start.
    pub(super) replaced: BTreeSet<Symbol>,
}

impl Sources {
    /// Adds the markets' instruments to the demo, or else to the configuration. Configured definitions are kept,
    /// except that a recording sets their reference price.
    pub(super) fn open(
        (args, markets): (&arguments::Serve, &Markets),
        config: &mut Config,
        demo: Option<&mut Config>,
        demo_market: &DemoMarket,
        signals: &Signals,
    ) -> Result<Option<Sources>> {
        ensure!(
            (!markets.market.is_empty() && !markets.is_generated()) || !markets.read.is_given(),
            "--timezone and the other flags about files need a recording: add --market FILE"
        );
        ensure!(
            markets.futures || markets.read.mark.is_empty(),
            "only futures have mark prices: add --futures, or leave --mark out"
        );
        if markets.is_empty() {
            return Ok(None);
        }
        let is_single_node = config.local.cluster.node == 0;
        ensure!(
            is_single_node || markets.market.is_empty(),
            "--market runs on one node alone: leave cluster.node out"
        );
        let (is_live, shape) =
            (markets.market.is_empty(), markets.shape.over(config.local.book_shape));
        let (sender, pasts) = mpsc::channel();
        let mut contract_pasts = Vec::new();
        let (mut venues, mut rounds, mut past_trades) = (None, None, Vec::new());
        let (mut span, mut recording, mut first_marks) = (None, None, Vec::new());
        let mut models = Vec::new();
        let mut generated_instruments = None;
        let mut first_time = Stamp(0);
        let known_before = KnownSources::read(&config.local.data_directory);
        let mut known = None;
        let mut is_reachable = true;
        let mut listings: Vec<Listing> = if is_live {
            let options = mirroring::add_sources(&markets.mirror, &mut config.local.feed)?;
            let described = mirroring::listings(&markets.mirror, &options).or_else(|error| {
                let Some(known) = known_before.listings(&options) else { return Err(error) };
                warn!("{error:#}. The exchange starts with the rules of its last start, and keeps trying");
                is_reachable = false;
                Ok(known)
            })?;
            venues.insert((options, described)).1.iter().map(|it| it.0.clone()).collect()
        } else {
            prepare_recorded(args, markets, config)?;
            let replay = if markets.is_generated() {
                let generated = markets.generate(demo_market, shape, config)?;
                let mut replay = prepare_replay(generated.recording, markets, config, signals)?;
                // The models give the history, which ends where the clock begins.
                let time = replay.rounds.start();
                let shifted = |model: PriceModel| {
                    let origin = Stamp((model.origin.0 + time.0).saturating_sub(model.time.0));
                    PriceModel { origin, time, ..model }
                };
                models = generated.models.into_iter().map(shifted).collect();
                replay.pasts.clear();
                replay.contract_pasts.clear();
                generated_instruments = Some(generated.instruments);
                replay
            } else {
                let options = markets.recording_options(args.seed, shape);
                prepare_replay(
                    Recording::open(&markets.market, &options)?,
                    markets,
                    config,
                    signals,
                )?
            };
            first_time = replay.span.0;
            contract_pasts = replay.contract_pasts;
            past_trades = replay.pasts.iter().map(Past::trade_count).collect();
            for (listing, past) in replay.pasts.into_iter().enumerate() {
                sender.send((listing, CandleState::from(past)))?;
            }
            (rounds, span) = (Some(replay.rounds), Some(replay.span));
            (recording, first_marks) = (Some(replay.recording), replay.first_marks);
            replay.listings
        };
        for listing in &listings {
            mirroring::check_size_unit(listing, is_live.then_some(&config.local.feed))?;
        }
        let mut defined = match generated_instruments {
            Some(generated) => generated,
            None => instruments::define(&listings, &markets.mirror, markets.futures)?,
        };
        for (instrument, listing) in defined.iter_mut().zip(&listings) {
            instruments::set_tick_of_time(&mut instrument.definition, listing, first_time);
        }
        // The mark of a contract starts at its reference price.
        for (it, mark) in defined.iter_mut().zip(first_marks).filter(|it| it.0.contract.is_some()) {
            it.definition.reference_price = mark;
        }
        if !is_live && (!markets.is_generated() || markets.funding_rate.is_some()) {
            contracts::set_fixed_rates(&listings, &mut defined, markets.funding_rate, config)?;
        }
        add_instruments(&mut defined, !is_live, config, demo)?;
        // A configured definition keeps its tick.
        for (listing, _) in listings.iter_mut().zip(&defined).filter(|(_, own)| !is_mirrored(own)) {
            listing.ticks.clear();
        }
        let tick_warnings =
            span.map_or(Vec::new(), |span| recordings::tick_warnings(&listings, span));
        tick_warnings.iter().for_each(|warning| warn!("{warning}"));
        let contracts = listings.iter().zip(&defined).filter_map(|(listing, it)| {
            let (symbol, terms) = (it.definition.symbol, it.contract.as_ref()?);
            if markets.is_generated() {
                return Some(Ok(MirroredContract::generated(symbol, terms)));
            }
            let recorded = |span| MirroredContract::recorded(listing, (symbol, terms), span);
            Some(span.map_or_else(|| Ok(MirroredContract::live(symbol, terms)), recorded))
        });
        let mut contracts: Vec<_> = contracts.collect::<Result<_>>()?;
        contracts::warn_of_spot_fees(&mut contracts, &config.venue.fees);
        let instruments = Vec::from_iter(defined.iter().map(|it| it.definition));
        let listed: Vec<_> = instruments.iter().map(|it| it.symbol).zip(listings.clone()).collect();
        for table in config.venue.mirrors.iter().filter(|it| !it.symbol.is_empty()) {
            if listed.iter().all(|it| it.0 != table.symbol) {
                warn!("{}: {} is not mirrored", table.source, table.symbol);
            }
        }
        let mirror_status = Arc::new(MirrorStatus::new(&listed, is_live)?);
        mark_samples(
            markets,
            &markets.recording_options(args.seed, shape),
            &listings,
            &mirror_status,
        );
        if let Some((venues, described)) = venues {
            known = Some(KnownSources::of(&described, &instruments));
            let watched = described.into_iter().zip(&defined).map(|(described, it)| {
                WatchedSymbol::new(described, it.contract.is_some(), !is_mirrored(it))
            });
            rules::watch(
                venues.clone(),
                watched.collect::<Result<_>>()?,
                Arc::clone(&mirror_status),
                is_single_node,
            )?;
            let outputs = (Arc::clone(&mirror_status), sender);
            history::download(venues, listings.clone(), outputs, is_reachable, signals)?;
        }
        let is_replaced = |symbol: &Symbol| {
            known.as_ref().is_some_and(|known| known.has_replaced(&known_before, symbol.as_str()))
        };
        let symbols = instruments.iter().map(|instrument| instrument.symbol);
        let replaced = symbols.filter(is_replaced).filter(|_| is_single_node).collect();
        Ok(Some(Sources {
            known,
            replaced,
            requested: markets.clone(),
            recording,
            listings,
            instruments,
            contracts,
            tick_warnings,
            mirror_status,
            clock_requests: Arc::default(),
            recorded_from: rounds.as_ref().map(Rounds::start),
            shape,
            rounds: Cell::new(rounds),
            past_trades,
            pasts,
            downloaded: RefCell::default(),
            contract_pasts,
            models,
        }))
    }

    /// Returns the histories that have become available since the last call, with their symbols.
    pub(super) fn new_pasts(&self) -> impl Iterator<Item = (&str, CandleState)> {
        self.pasts.try_iter().filter_map(|(index, past)| {
            if self.recorded_from.is_none() {
                self.downloaded.borrow_mut().insert(index, past.clone());
            }
            self.with_symbol(index, past)
        })
    }

    /// Returns the histories for views that are built anew.
    pub(super) fn all_pasts(&self) -> impl Iterator<Item = (&str, CandleState)> {
        let downloaded = self.downloaded.borrow().clone();
        let earlier =
            downloaded.into_iter().filter_map(|(index, past)| self.with_symbol(index, past));
        earlier.chain(self.new_pasts())
    }

    fn with_symbol(&self, index: usize, past: CandleState) -> Option<(&str, CandleState)> {
        Some((self.instruments.get(index)?.symbol.as_str(), past))
    }

    /// Lines of the banner.
    pub(super) fn announce(&self, has_admin_api: bool) {
        for (it, instrument) in self.listings.iter().zip(&self.instruments) {
            let made_up = if matches!(it.detail, Detail::Synthetic | Detail::Trades) {
                ", with a synthetic book"
            } else {
                ""
            };
            let line = format!("{} is {}/{} {}", instrument.symbol, it.venue, it.market, it.symbol);
            banner!("  mirror         {}{made_up}", Escaped(&line));
        }
        for MirroredContract { symbol, mark, funding, .. } in &self.contracts {
            banner!("  futures        {symbol}: mark price: {mark}; funding: {funding}");
        }
        if self.contracts.is_empty() && self.listings.iter().any(|it| it.market == contracts::USDM)
        {
            banner!(
                "  futures        trade as spot here; --futures adds margin, funding and /fapi"
            );
        }
        self.contracts.iter().flat_map(|it| &it.warnings).for_each(|it| warn!("{it}"));
        if let Some(from) = self.recorded_from {
            let does = if self.requested.lockstep { "is paused at" } else { "runs from" };
            let first = if has_admin_api { "" } else { "with admin.token set, " };
            banner!("  clock          {does} {}; {first}POST /admin/v1/clock moves it", utc(from));
        }
    }
}

/// Whether the instrument was added by `--mirror` or `--market`.
pub(super) fn is_mirrored(instrument: &Instrument) -> bool {
    matches!(instrument.source, Source::Flag(_))
}

fn add_instruments(
    all: &mut [Instrument],
    is_recorded: bool,
    config: &mut Config,
    mut demo: Option<&mut Config>,
) -> Result<()> {
    if let Some(demo) = demo.as_mut().filter(|_| all.iter().any(|it| it.contract.is_some())) {
        demo.venue.remove_contracts(|_| true);
    }
    let mut new = Vec::new();
    for wanted in all {
        let InstrumentDefinition { symbol, reference_price, .. } = wanted.definition;
        let mut instruments = config.venue.instruments.iter_mut();
        let Some(configured) = instruments.find(|it| it.definition.symbol == symbol) else {
            new.push(wanted.clone());
            continue;
        };
        ensure!(
            configured.contract.is_some() == wanted.contract.is_some(),
            "{}: {symbol} cannot be both a contract and a spot symbol: give it another name there",
            configured.source
        );
        if is_recorded && !reference_price.is_zero() {
            configured.definition.reference_price = reference_price;
        }
        configured.history_seed = None;
        configured.prices = Prices::Still;
        (wanted.definition, wanted.contract) = (configured.definition, configured.contract);
        wanted.source = configured.source.clone();
    }
    let instruments = &mut demo.unwrap_or(config).venue.instruments;
    instruments.retain(|old| new.iter().all(|it| it.definition.symbol != old.definition.symbol));
    // They go first, where the web UI and `outcry top` look.
    instruments.splice(0..0, new);
    Ok(())
}

fn prepare_replay(
    recording: Recording,
    markets: &Markets,
    config: &Config,
    signals: &Signals,
) -> Result<Replay> {
    recording
        .warnings()
        .iter()
        .chain(recording.caveats())
        .for_each(|warning| warn!("{}", Escaped(warning)));
    let (trades, candles) = (config.local.gateway.history.trades, config.local.past_candles);
    Replay::prepare(recording, &markets.playback(), PastLimits { trades, candles }, signals)
}

fn prepare_recorded(args: &arguments::Serve, markets: &Markets, config: &mut Config) -> Result<()> {
    let is_named = config.is_given("data.directory");
    let local = &mut config.local;
    let is_used = |data: &Path| Folder::open(data).is_ok();
    if is_used(&local.data_directory) {
        let data = local.data_directory.display();
        let candidates = (2..FOLDERS_MAX).map(|number| format!("{data}-{number}"));
        let new = candidates.take_while(|_| !is_named).find(|it| !Path::new(it).exists());
        let new = new.with_context(|| {
            format!("{data} has a log, and --market takes a new folder: name one with --data")
        })?;
        info!("{data} has a log, so this recorded market is in {new}");
        local.data_directory = new.into();
    }
    local.gateway.time = Time::Recorded { own_clock: markets.own_clock };
    if markets.lockstep {
        let can_move = args.demo || local.admin_token.is_some() || local.generates_admin_token;
        ensure!(can_move, "with --lockstep the admin token moves the clock: set admin.token");
        local.gateway.seed = Some(args.seed);
    }
    Ok(())
}

/// Marks the listings that come from the sample candles, so that no result calls their prices recorded.
fn mark_samples(
    markets: &Markets,
    options: &recordings::Options,
    listings: &[Listing],
    status: &MirrorStatus,
) {
    for path in markets.market.iter().filter(|path| backtest::sample::is_sample(path)) {
        // That fails if the options select only symbols of other files.
        let Ok(sample) = Recording::open(std::slice::from_ref(path), options) else { continue };
        for (index, listing) in listings.iter().enumerate() {
            if sample.listings().iter().any(|own| own.name() == listing.name()) {
                status.mark_as_sample(index);
            }
        }
    }
}

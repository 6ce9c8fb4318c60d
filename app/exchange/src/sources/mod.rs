//! The markets that `serve` mirrors or plays. They are resolved before the data folder is touched.

pub(crate) mod clock_requests;
pub(crate) mod kept_mirrors;
pub(crate) mod live_sources;
pub(crate) mod mirroring;
pub(crate) mod recorded_sources;
pub(crate) mod source_change;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use anyhow::{Result, ensure};
use cli_support::escaped::Escaped;
use config::generated::Prices;
use config::{Config, Instrument, Source};
use feed::update::{Detail, Listing};
use inspect::point_in_time::utc;
use live_feed::known_sources::KnownSources;
use marketdata::{CandleState, ContractPast};
use markets::contracts::{self, MirroredContract};
use mirror::{MirrorStatus, Rounds};
use protocol::instrument::Symbol;
use protocol::price_model::PriceModel;
use protocol::{InstrumentDefinition, Stamp};
use recordings::Recording;
use tracing::warn;

use crate::logging::banner;
use crate::market_flags::Markets;
use clock_requests::ClockRequests;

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
    pub(super) clock_requests: Arc<ClockRequests>,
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
    /// Has what live and recorded markets have in common. `defined` has the instrument of each listing.
    pub(super) fn new(
        markets: &Markets,
        (listings, defined): (Vec<Listing>, &[Instrument]),
        mut contracts: Vec<MirroredContract>,
        pasts: Receiver<(usize, CandleState)>,
        config: &Config,
    ) -> Result<Sources> {
        contracts::warn_of_spot_fees(&mut contracts, &config.venue.fees);
        let instruments = Vec::from_iter(defined.iter().map(|instrument| instrument.definition));
        let symbols = instruments.iter().map(|instrument| instrument.symbol);
        let listed = Vec::from_iter(symbols.zip(listings.clone()));
        for table in config.venue.mirrors.iter().filter(|table| !table.symbol.is_empty()) {
            if listed.iter().all(|(symbol, _)| *symbol != table.symbol) {
                warn!("{}: {} is not mirrored", table.source, table.symbol);
            }
        }
        Ok(Sources {
            requested: markets.clone(),
            recording: None,
            listings,
            instruments,
            contracts,
            tick_warnings: Vec::new(),
            mirror_status: Arc::new(MirrorStatus::new(&listed, markets.market.is_empty())?),
            clock_requests: Arc::default(),
            recorded_from: None,
            shape: markets.shape.over(config.local.book_shape),
            rounds: Cell::new(None),
            past_trades: Vec::new(),
            pasts,
            downloaded: RefCell::default(),
            contract_pasts: Vec::new(),
            models: Vec::new(),
            known: None,
            replaced: BTreeSet::new(),
        })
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

/// Adds the markets' instruments to the demo, or else to the configuration. `all` has the instrument of each listing.
/// Configured definitions are kept, except that a recording sets their reference price.
pub(super) fn add_instruments(
    (listings, all): (&mut [Listing], &mut [Instrument]),
    is_recorded: bool,
    config: &mut Config,
    mut demo: Option<&mut Config>,
) -> Result<()> {
    if let Some(demo) = demo.as_mut().filter(|_| all.iter().any(|it| it.contract.is_some())) {
        demo.venue.remove_contracts(|_| true);
    }
    let mut new = Vec::new();
    for (wanted, listing) in all.iter_mut().zip(listings) {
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
        configured.definition.flags |= wanted.definition.flags & protocol::instrument::flag::STOCK;
        // A configured definition keeps its tick.
        listing.ticks.clear();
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

//! `--market generated`: generated prices that are played like a recording.

use std::collections::BTreeMap;
use std::ops::Range;

use anyhow::{Result, ensure};
use config::{Config, Instrument, Source};
use feed::update::{ContractCoverage, Detail, Listing};
use generator::{PricePath, RECORDED_ORIGIN, RECORDED_SERIES};
use marketdata::names::Pair;
use protocol::price_model::PriceModel;
use protocol::synthetic::BookShape;
use protocol::{MINUTE_NS, SECOND_NS, Stamp};
use recordings::Recording;

use crate::contracts::USDM;
use crate::demo::DemoMarket;
use crate::price_models::first_model;

const LENGTH_DEFAULT_NS: u64 = 7 * 24 * 60 * MINUTE_NS;
pub const SYMBOL_DEFAULT: &str = "BTCUSDT";

pub struct GeneratedRecording {
    pub recording: Recording,
    /// For each listing. The models are in recorded time.
    pub instruments: Vec<Instrument>,
    pub models: Vec<PriceModel>,
}

/// The time that `--from` and `--to` ask for.
pub fn span(from: Option<Stamp>, to: Option<Stamp>) -> Result<Range<Stamp>> {
    let from = from.map_or(RECORDED_ORIGIN, |from| Stamp(from.0 - from.0 % SECOND_NS));
    let until = to.unwrap_or(Stamp(from.0 + LENGTH_DEFAULT_NS));
    ensure!(
        until > from,
        "--to is not after the start, which is 2025-01-01 unless --from names another"
    );
    Ok(from..until)
}

/// A symbol that `config` defines keeps that definition, and its reference price if it has one.
pub fn open(
    market: &DemoMarket,
    span: Range<Stamp>,
    funding_rate: Option<i64>,
    shape: BookShape,
    config: &Config,
) -> Result<GeneratedRecording> {
    let known = market.configuration()?.venue.instruments.into_iter();
    let mut known =
        BTreeMap::from_iter(known.map(|known| (known.definition.symbol.to_string(), known)));
    let mut instruments = Vec::new();
    let mut listings = Vec::new();
    let mut models = Vec::new();
    let mut paths = Vec::new();
    for pair in &market.named {
        let is_meant = |other: &Instrument| other.definition.symbol.as_str() == pair.symbol();
        // A symbol that is named twice is gone the second time.
        let Some(instrument) = known.remove(&pair.symbol()) else { continue };
        let instrument = with_flags(instrument, funding_rate);
        let configured = config.venue.instruments.iter().find(|other| is_meant(other));
        let mut definition = configured.unwrap_or(&instrument).definition;
        if definition.reference_price.is_zero() {
            definition.reference_price = instrument.definition.reference_price;
        }
        let model = first_model(&definition, market.generated(false), span.start);
        let model = PriceModel { origin: RECORDED_ORIGIN, ..model.in_series(RECORDED_SERIES) };
        let path = PricePath::new(model, &definition);
        listings.push(listing(pair, &path, &instrument));
        instruments.push(Instrument { definition, ..instrument });
        models.push(model);
        paths.push(path);
    }
    let recording = Recording::generated(listings, paths, span, shape);
    Ok(GeneratedRecording { recording, instruments, models })
}

fn with_flags(mut instrument: Instrument, funding_rate: Option<i64>) -> Instrument {
    if let Some(terms) = &mut instrument.contract {
        terms.index_symbol = protocol::instrument::Symbol::EMPTY;
        terms.funding_rate = funding_rate.unwrap_or(terms.funding_rate);
    }
    Instrument { history_seed: None, source: Source::Flag("mirror".to_owned()), ..instrument }
}

fn listing(pair: &Pair, path: &PricePath, instrument: &Instrument) -> Listing {
    let model = path.model();
    Listing {
        venue: "generated".to_owned(),
        market: if pair.is_contract { USDM } else { "spot" }.to_owned(),
        symbol: pair.name(),
        base: pair.base.clone(),
        quote: pair.quote.clone(),
        multiplier: 1,
        tick: model.tick,
        lot: model.step,
        notional_min: instrument.definition.filters.notional.min,
        price: path.price(model.time),
        detail: Detail::Trades,
        ticks: Vec::new(),
        candle_ns: 0,
        exchange_info: None,
        contract: ContractCoverage::default(),
    }
}

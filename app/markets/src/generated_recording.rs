//! `--market generated`: generated prices that are played like a recording.

use std::collections::BTreeMap;
use std::ops::Range;

use anyhow::{Result, ensure};
use config::generated::{Generated, session_of};
use config::{Config, Instrument, Source};
use feed::update::{ContractCoverage, Detail, Listing};
use generator::{PricePath, RECORDED_ORIGIN, RECORDED_SERIES};
use protocol::calendar::TradingCalendar;
use protocol::price_model::PriceModel;
use protocol::synthetic::BookShape;
use protocol::{DAY_NS, InstrumentDefinition, InstrumentStatus, MINUTE_NS, SECOND_NS, Stamp};
use recordings::{GeneratedPrices, Recording};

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

/// The time that `--from` and `--to` ask for. By default, stocks begin when they first open.
pub fn span(
    from: Option<Stamp>,
    to: Option<Stamp>,
    instruments: &[Instrument],
) -> Result<Range<Stamp>> {
    // A calendar that lists its holidays may lack New Year's Day of that year.
    let after_new_year = Stamp(RECORDED_ORIGIN.0 + DAY_NS);
    let calendars = instruments.iter().filter_map(trading_calendar);
    let openings = calendars.filter_map(|calendar| {
        calendar.next_change(after_new_year, |status| status == InstrumentStatus::Trading)
    });
    let from = from.or(openings.map(|opening| opening.at).min());
    let from = from.map_or(RECORDED_ORIGIN, |from| Stamp(from.0 - from.0 % SECOND_NS));
    let until = to.unwrap_or(Stamp(from.0 + LENGTH_DEFAULT_NS));
    ensure!(
        until > from,
        "--to is not after the start, which is 2025-01-01 unless --from names another"
    );
    Ok(from..until)
}

fn trading_calendar(instrument: &Instrument) -> Option<TradingCalendar> {
    Some(instrument.calendar.filter(|schedule| schedule.has_trading_days)?.calendar)
}

/// The stocks of the configuration that `--symbols` names, or without it all that have trading days. `None` if it is
/// about other symbols.
pub fn configured_stocks(symbols: &[String], config: &Config) -> Option<Vec<Instrument>> {
    let is_named = |stock: &Instrument, name: &String| {
        stock.definition.symbol.as_str().eq_ignore_ascii_case(name.trim())
    };
    let mut stocks = config.venue.instruments.clone();
    stocks.retain(|stock| stock.is_stock() && !stock.definition.reference_price.is_zero());
    if symbols.is_empty() {
        stocks.retain(Instrument::has_trading_days);
    } else {
        stocks.retain(|stock| symbols.iter().any(|name| is_named(stock, name)));
    }
    let has_all = symbols.iter().all(|name| stocks.iter().any(|stock| is_named(stock, name)));
    (has_all && !stocks.is_empty()).then_some(stocks)
}

/// The instruments that the command line names. A symbol that `config` defines keeps that definition, and its
/// reference price if it has one.
pub fn named(
    market: &DemoMarket,
    funding_rate: Option<i64>,
    config: &Config,
) -> Result<Vec<Instrument>> {
    let mut instruments = market.configuration()?.venue.instruments;
    if market.stocks.is_none() {
        let mut known = BTreeMap::from_iter(
            instruments.drain(..).map(|known| (known.definition.symbol.to_string(), known)),
        );
        // A symbol that is named twice is gone the second time.
        instruments.extend(market.named.iter().filter_map(|pair| known.remove(&pair.symbol())));
    }
    for instrument in &mut instruments {
        let InstrumentDefinition { symbol, reference_price, .. } = instrument.definition;
        if let Some(configured) =
            config.venue.instruments.iter().find(|other| other.definition.symbol == symbol)
        {
            instrument.definition = configured.definition;
            instrument.calendar = configured.calendar;
            if configured.definition.reference_price.is_zero() {
                instrument.definition.reference_price = reference_price;
            }
        }
    }
    Ok(instruments.into_iter().map(|instrument| with_flags(instrument, funding_rate)).collect())
}

/// `is_shifted`: the clock shows other times than those of `span`, so their phases are not known.
pub fn open(
    instruments: Vec<Instrument>,
    market: &DemoMarket,
    span: Range<Stamp>,
    is_shifted: bool,
    shape: BookShape,
) -> Result<GeneratedRecording> {
    let has_sessions = !is_shifted && instruments.iter().any(Instrument::has_trading_days);
    ensure!(
        has_sessions || !market.prices.intraday,
        "--intraday needs stocks in their own hours: add --stocks, and leave --now and --loop out"
    );
    let mut listings = Vec::new();
    let mut models = Vec::new();
    let mut prices = Vec::new();
    for instrument in &instruments {
        let session = if market.prices.intraday {
            session_of(instrument.calendar.as_ref())
        } else {
            instrument.prices.generated().and_then(|configured| configured.session)
        };
        let generated = Generated {
            is_stock: instrument.has_trading_days(),
            session: session.filter(|_| has_sessions),
            ..market.generated(false)
        };
        let model = first_model(&instrument.definition, generated, span.start);
        let model = PriceModel { origin: RECORDED_ORIGIN, ..model.in_series(RECORDED_SERIES) };
        let path = PricePath::new(model, &instrument.definition);
        listings.push(listing(&path, instrument));
        models.push(model);
        prices.push(GeneratedPrices {
            path,
            calendar: trading_calendar(instrument).filter(|_| !is_shifted),
        });
    }
    let recording = Recording::generated(listings, prices, span, shape);
    Ok(GeneratedRecording { recording, instruments, models })
}

fn with_flags(mut instrument: Instrument, funding_rate: Option<i64>) -> Instrument {
    if let Some(terms) = &mut instrument.contract {
        terms.index_symbol = protocol::instrument::Symbol::EMPTY;
        terms.funding_rate = funding_rate.unwrap_or(terms.funding_rate);
    }
    Instrument { history_seed: None, source: Source::Flag("mirror".to_owned()), ..instrument }
}

fn listing(path: &PricePath, instrument: &Instrument) -> Listing {
    let model = path.model();
    let Instrument { definition, contract, .. } = instrument;
    Listing {
        venue: "generated".to_owned(),
        market: if contract.is_some() { USDM } else { "spot" }.to_owned(),
        symbol: contract.map_or(definition.symbol, |terms| terms.name).to_string(),
        base: definition.base.to_string(),
        quote: contract.map_or(definition.quote, |terms| terms.margin_asset).to_string(),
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

//! `--market`: opens the files or generates the prices, and prepares their replay.

use std::path::Path;
use std::sync::mpsc;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use config::{Config, Instrument};
use feed::update::Listing;
use gateway_core::options::Time;
use live_feed::mirroring;
use marketdata::{CandleState, Past, PastLimits};
use markets::contracts::{self, MirroredContract};
use markets::demo::DemoMarket;
use markets::recorded_stocks::StockFlags;
use markets::replay::Replay;
use markets::trading_hours::TradingHours;
use markets::{instruments, recorded_stocks};
use mirror::MirrorStatus;
use node::offline::Folder;
use protocol::Stamp;
use protocol::price_model::PriceModel;
use protocol::synthetic::BookShape;
use recordings::Recording;
use tracing::{info, warn};

use crate::arguments;
use crate::market_flags::Markets;
use crate::sources::{Sources, add_instruments};

/// The most numbered names to try for a new folder next to the default data folder.
const FOLDERS_MAX: u32 = 10_000;

struct Opened {
    replay: Replay,
    /// The instrument of each listing.
    defined: Vec<Instrument>,
    /// For each listing of generated prices, the model of its history.
    models: Vec<PriceModel>,
}

pub(crate) fn open(
    (args, markets): (&arguments::Serve, &Markets),
    config: &mut Config,
    demo: Option<&mut Config>,
    demo_market: &DemoMarket,
    signals: &Signals,
) -> Result<Sources> {
    ensure!(
        config.local.cluster.node == 0,
        "--market runs on one node alone: leave cluster.node out"
    );
    prepare_recorded(args, markets, config)?;
    let shape = markets.shape.over(config.local.book_shape);
    let options =
        markets.recording_options(args.seed(), shape, args.stocks || args.has_stocks_file);
    let Opened { mut replay, mut defined, models } = if markets.is_generated() {
        open_generated(markets, demo_market, shape, config, signals)?
    } else {
        open_files(&options, args, markets, config, signals)?
    };
    for ((instrument, listing), mark) in
        defined.iter_mut().zip(&replay.listings).zip(replay.first_marks)
    {
        instruments::set_tick_of_time(&mut instrument.definition, listing, replay.span.0);
        // The mark of a contract starts at its reference price.
        if instrument.contract.is_some() {
            instrument.definition.reference_price = mark;
        }
    }
    if !markets.is_generated() || markets.funding_rate.is_some() {
        contracts::set_fixed_rates(&replay.listings, &mut defined, markets.funding_rate, config)?;
    }
    add_instruments((&mut replay.listings, &mut defined), true, config, demo)?;
    let tick_warnings = recordings::tick_warnings(&replay.listings, replay.span);
    tick_warnings.iter().for_each(|warning| warn!("{warning}"));
    let mut contracts = Vec::new();
    for (listing, instrument) in replay.listings.iter().zip(&defined) {
        let Some(terms) = &instrument.contract else { continue };
        let symbol = instrument.definition.symbol;
        contracts.push(if markets.is_generated() {
            MirroredContract::generated(symbol, terms)
        } else {
            MirroredContract::recorded(listing, (symbol, terms), replay.span)?
        });
    }
    let (sender, pasts) = mpsc::channel();
    let mut sources = Sources::new(markets, (replay.listings, &defined), contracts, pasts, config)?;
    mark_samples(markets, &options, &sources.listings, &sources.mirror_status);
    sources.past_trades = replay.pasts.iter().map(Past::trade_count).collect();
    for (listing, past) in replay.pasts.into_iter().enumerate() {
        sender.send((listing, CandleState::from(past)))?;
    }
    sources.recording = Some(replay.recording);
    sources.tick_warnings = tick_warnings;
    sources.recorded_from = Some(replay.rounds.start());
    sources.rounds.set(Some(replay.rounds));
    sources.contract_pasts = replay.contract_pasts;
    sources.models = models;
    Ok(sources)
}

fn open_generated(
    markets: &Markets,
    demo_market: &DemoMarket,
    shape: BookShape,
    config: &mut Config,
    signals: &Signals,
) -> Result<Opened> {
    let generated = markets.generate(demo_market, shape, config)?;
    if !markets.is_shifted() {
        recorded_stocks::cover_year(&mut config.venue.instruments, generated.recording.start());
    }
    let mut replay = prepare_replay(generated.recording, markets, config, signals)?;
    // The models give the history, which ends where the clock begins.
    let time = replay.rounds.start();
    let shifted = |model: PriceModel| {
        let origin = Stamp((model.origin.0 + time.0).saturating_sub(model.time.0));
        PriceModel { origin, time, ..model }
    };
    let models = generated.models.into_iter().map(shifted).collect();
    replay.pasts.clear();
    replay.contract_pasts.clear();
    Ok(Opened { replay, defined: generated.instruments, models })
}

fn open_files(
    options: &recordings::Options,
    args: &arguments::Serve,
    markets: &Markets,
    config: &mut Config,
    signals: &Signals,
) -> Result<Opened> {
    let mut recording = Recording::open(&markets.market, options)?;
    let are_stocks = args.stocks || args.has_stocks_file;
    for listing in recording.listings() {
        mirroring::check_size_unit(listing, None)?;
    }
    let has_short_sales = args.account.short_sales || config.venue.has_short_seller();
    let plays_stocks = are_stocks || markets.hours.is_some();
    if plays_stocks {
        // A recorded stock is defined as a pair, which would pay its commission in shares.
        config.venue.charges_in_quote.get_or_insert(true);
    }
    let define = |listings: &[Listing], config: &Config| {
        let mut defined = instruments::define(listings, &[], markets.futures)?;
        if has_short_sales {
            instruments::mark_stocks(&mut defined, plays_stocks, &config.venue);
        }
        anyhow::Ok(defined)
    };
    let mut schedules = Vec::new();
    if !markets.is_shifted() {
        let usual = match &markets.hours {
            Some(TradingHours(schedule)) => Some(**schedule),
            None => {
                are_stocks.then(|| recorded_stocks::usual_schedule(Some(config))).transpose()?
            }
        };
        let defined = define(recording.listings(), config)?;
        let reopen = &|zone| {
            let options = recordings::Options { timezone: Some(zone), ..options.clone() };
            Recording::open(&markets.market, &options)
        };
        let flags = StockFlags { usual, dated_by: markets.dated_by, reopen };
        schedules = recorded_stocks::fit_to_sessions(&mut recording, &defined, config, flags)?;
    } else {
        recording.set_times(vec![None; recording.listings().len()], markets.dated_by)?;
        if plays_stocks {
            let caveat = "The recording is shifted in time, so its stocks have no trading hours and no auctions.";
            recording.add_caveat(caveat.to_owned());
        }
    }
    recordings::check_dividends(&recording, plays_stocks)?;
    let mut replay = prepare_replay(recording, markets, config, signals)?;
    // The listings now have the prices at which the replay begins.
    let mut defined = define(&replay.listings, config)?;
    for (instrument, schedule) in defined.iter_mut().zip(schedules) {
        instrument.calendar = schedule;
        instrument.begins_in_phase = schedule.is_some();
    }
    recorded_stocks::set_calendars(&mut replay, &mut defined, config);
    Ok(Opened { replay, defined, models: Vec::new() })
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
        .chain(&recording.caveats())
        .for_each(|warning| warn!("{}", Escaped(warning)));
    recording.notes().iter().for_each(|note| info!("{note}"));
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
        local.gateway.seed = Some(args.seed());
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
    for path in markets.market.iter().filter(|path| recordings::sample::is_sample(path)) {
        // That fails if the options select only symbols of other files.
        let Ok(sample) = Recording::open(std::slice::from_ref(path), options) else { continue };
        for (index, listing) in listings.iter().enumerate() {
            if sample.listings().iter().any(|own| own.name() == listing.name()) {
                status.mark_as_sample(index);
            }
        }
    }
}

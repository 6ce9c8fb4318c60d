//! `--mirror`: asks the venues for their symbols, and starts to follow their rules and download their history.

use std::sync::{Arc, mpsc};

use anyhow::Result;
use cli_support::Signals;
use config::Config;
use live_feed::known_sources::{KnownSources, MirrorFlags};
use live_feed::rules::{self, WatchedSymbol};
use live_feed::{history, mirroring};
use markets::contracts::MirroredContract;
use markets::instruments;
use protocol::Stamp;
use protocol::instrument::Symbol;
use tracing::warn;

use super::kept_mirrors;
use crate::market_flags::Markets;
use crate::sources::{Sources, add_instruments, is_mirrored};

pub(crate) fn open(
    markets: &Markets,
    config: &mut Config,
    demo: Option<&mut Config>,
    signals: &Signals,
) -> Result<Sources> {
    let is_single_node = config.local.cluster.node == 0;
    let known_before = KnownSources::read(&config.local.data_directory);
    let venues = mirroring::add_sources(&markets.mirror, &mut config.local.feed)?;
    let mut is_reachable = true;
    let described = mirroring::listings(&markets.mirror, &venues).or_else(|error| {
        let Some(known) = known_before.listings(&venues) else { return Err(error) };
        warn!("{error:#}. The exchange starts with the rules of its last start, and keeps trying");
        is_reachable = false;
        Ok(known)
    })?;
    let mut listings = Vec::from_iter(described.iter().map(|(listing, _)| listing.clone()));
    for listing in &listings {
        mirroring::check_size_unit(listing, Some(&config.local.feed))?;
    }
    let mut defined = instruments::define(&listings, &markets.mirror, markets.futures)?;
    for (instrument, listing) in defined.iter_mut().zip(&listings) {
        instruments::set_tick_of_time(&mut instrument.definition, listing, Stamp(0));
    }
    add_instruments((&mut listings, &mut defined), false, config, demo)?;
    let contracts = Vec::from_iter(defined.iter().filter_map(|instrument| {
        Some(MirroredContract::live(instrument.definition.symbol, instrument.contract.as_ref()?))
    }));
    let (sender, pasts) = mpsc::channel();
    let mut sources = Sources::new(markets, (listings, &defined), contracts, pasts, config)?;

    let flags = MirrorFlags { mirror: markets.mirror.clone(), futures: markets.futures };
    let known = KnownSources::of(&described, &sources.instruments, flags);
    // A standby follows its primary's log, whatever its own flags are.
    if config.local.standby.of.is_empty() {
        kept_mirrors::check_sources_stay(&known, &config.local.data_directory)?;
    }
    if is_single_node {
        let now = known.by_symbol();
        let before = known_before.by_symbol();
        let is_replaced = |symbol: &Symbol| {
            before
                .get(symbol.as_str())
                .is_some_and(|source| now.get(symbol.as_str()) != Some(source))
        };
        let symbols = sources.instruments.iter().map(|instrument| instrument.symbol);
        sources.replaced = symbols.filter(is_replaced).collect();
    }
    sources.known = Some(known);
    let watched = described.into_iter().zip(&defined).map(|(described, instrument)| {
        WatchedSymbol::new(described, instrument.contract.is_some(), !is_mirrored(instrument))
    });
    let status = &sources.mirror_status;
    rules::watch(
        venues.clone(),
        watched.collect::<Result<_>>()?,
        Arc::clone(status),
        is_single_node,
    )?;
    let outputs = (Arc::clone(status), sender);
    history::download(venues, sources.listings.clone(), outputs, is_reachable, signals)?;
    Ok(sources)
}

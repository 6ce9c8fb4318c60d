//! The demo's bots. They run on their own thread and connect over the network like any other client.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::Result;
use bots::{BotOptions, BotSymbol, FairPrices, IsWatched, Rates};
use config::{Config, Instrument};
use markets::demo::QUIET_SYMBOL;
use protocol::{Quantity, SCALE};
use tokio::sync::watch;
use tracing::warn;

use crate::demo;
use crate::sources::is_mirrored;
use crate::threads::{joined, runtime, spawn};

/// Requests per second of each bot, which give about 200 book changes per second in total.
const RATES: Rates = Rates { maker: 120, noise: 40, taker: 40 };
/// The bots slow down by this factor in the symbols that nobody watches, unless a client may send requests. That keeps
/// an idle demo's log small.
const IDLE_SLOWDOWN: u64 = 25;
/// They keep their full rate for this long after the last client has disconnected.
const IDLE_AFTER: Duration = Duration::from_secs(1);
/// The number of connections of the bots of spot, and of those of futures.
const CONNECTIONS: u64 = 3;
const FUTURES_CONNECTIONS: u64 = 2;
/// Notional of the usual order, in the quote asset.
const NOTIONAL: u64 = 500;
/// The start waits at most this long for the market maker to fill the books.
const OPENING_TIMEOUT: Duration = Duration::from_secs(2);

/// Bots that trade.
pub struct Bots {
    thread: JoinHandle<Result<()>>,
    stop: watch::Sender<bool>,
    slower: Arc<AtomicU64>,
    /// The number of the bots' own connections.
    connections: u64,
    /// The total number of connections so far, and when another client was last connected.
    connections_total: u64,
    client_seen_at: Instant,
}

impl Bots {
    /// Returns when the books are filled. `ws`: the addresses of the venue's nodes.
    pub fn start(
        demo: &Config,
        ws: Vec<String>,
        keys: &demo::Keys,
        seed: u64,
        fair_prices: FairPrices,
        is_watched: IsWatched,
    ) -> Result<Bots> {
        let instruments = demo.venue.instruments.iter();
        let traded = instruments.filter(|instrument| {
            let has_book = instrument.prices.generated().is_some_and(|prices| prices.has_book);
            !has_book && api_symbol(instrument) != QUIET_SYMBOL
        });
        let (contracts, spot): (Vec<_>, Vec<_>) = traded.partition(|it| it.contract.is_some());
        let contracts = contracts.into_iter().filter(|it| !is_mirrored(it));
        let contracts: Vec<_> = contracts.map(symbol).collect();
        let connections = CONNECTIONS + if contracts.is_empty() { 0 } else { FUTURES_CONNECTIONS };
        // The makers of spot and of futures each report when their books are filled.
        let makers = 1 + usize::from(!contracts.is_empty());
        let slower = Arc::new(AtomicU64::new(1));
        let (opened, has_opened) = std::sync::mpsc::sync_channel(makers);
        let options = BotOptions {
            ws,
            symbols: spot.into_iter().map(symbol).collect(),
            contracts,
            fair_prices,
            maker: keys.maker.clone(),
            noise: keys.noise.clone(),
            taker: keys.taker.clone(),
            seed,
            rates: RATES,
            slowdown: Arc::clone(&slower),
            is_watched,
            deep_levels: bots::DEEP_LEVELS_MAX,
            opened: Some(opened),
        };
        let (stop, stopping) = watch::channel(false);
        let thread = spawn("bots", move || {
            let report = |line: &str| warn!("the demo's own bots: {line}");
            runtime()?.block_on(bots::run(options, stopping, report));
            Ok(())
        })?;
        // If the bots cannot trade, they say why, and the exchange runs without them.
        let began = Instant::now();
        for _ in 0..makers {
            let _ = has_opened.recv_timeout(OPENING_TIMEOUT.saturating_sub(began.elapsed()));
        }
        let client_seen_at = Instant::now();
        Ok(Bots { thread, stop, slower, connections, connections_total: 0, client_seen_at })
    }

    /// Adjusts the bots' rate to whether other clients are connected. `all` counts all connections so far, and `open`
    /// the open ones without those that only receive market data.
    pub fn adjust_rate(&mut self, all: u64, open: u64) {
        if open > self.connections || std::mem::replace(&mut self.connections_total, all) != all {
            self.client_seen_at = Instant::now();
        }
        let slower = if self.client_seen_at.elapsed() < IDLE_AFTER { 1 } else { IDLE_SLOWDOWN };
        self.slower.store(slower, Ordering::Relaxed);
    }

    pub fn stop(self) -> Result<()> {
        self.stop.send_replace(true);
        joined(self.thread)
    }
}

fn api_symbol(instrument: &Instrument) -> &str {
    let contract = instrument.contract.as_ref();
    contract.map_or(&instrument.definition.symbol, |it| &it.name).as_str()
}

fn symbol(instrument: &Instrument) -> BotSymbol {
    let definition = &instrument.definition;
    let (price, step) = (definition.reference_price, definition.filters.lot_size.step);
    // The usual notional, rounded down to a multiple of the step.
    let units = u128::from(NOTIONAL) * u128::from(SCALE) * u128::from(SCALE);
    let quantity = units / u128::from(price.0.max(1));
    let steps = quantity / u128::from(step.0.max(1));
    let quantity = u64::try_from(steps).unwrap_or(1).max(1).saturating_mul(step.0.max(1));
    BotSymbol {
        symbol: api_symbol(instrument).to_owned(),
        base: definition.base.as_str().to_owned(),
        quote: definition.quote.as_str().to_owned(),
        reference_price: price,
        spacing: instrument
            .prices
            .generated()
            .map_or(1, |prices| (prices.volatility / SCALE).max(1)),
        tick: definition.filters.price.tick,
        step,
        order_quantity: Quantity(quantity),
        max_quantity: Quantity::MAX,
        min_notional: definition.filters.notional.min.max(definition.filters.min_notional.min),
        is_mirror: is_mirrored(instrument),
    }
}

//! Three bots that generate activity for the demo: a market maker, a noise trader and a taker. The maker and
//! the taker also trade perpetual contracts.
//!
//! A bot's decisions depend only on its seed, the fair prices and the server's messages. The strategies ([`Trader`]) use no
//! sockets or clocks. Each bot has its own connection and account.

mod back_off;
mod connection;
mod deep;
mod futures;
mod maker;
mod market;
mod message;
mod noise;
mod options;
mod pace;
mod state;
mod taker;
mod trader;
mod trading;

#[cfg(test)]
mod tests;

use std::sync::atomic::{AtomicU32, Ordering};

use sdk::Endpoint;
use tokio::sync::watch;

pub use connection::open_socket;
pub use market::BotSymbol;
pub use options::{BotOptions, FairPrices, IsWatched, Rates, unwatched};
pub use trading::Tally;

use back_off::BackOff;
use futures::Role;
use maker::Maker;
use noise::Noise;
use pace::{Pace, TAKER_SLOWDOWN};
use taker::Taker;
use trader::Trader;
use trading::Bot;

/// The number of the market maker's levels per side.
const LEVELS: u64 = 15;

/// The maximum number of the market maker's deep orders per side.
pub const DEEP_LEVELS_MAX: u64 = 12;

/// The maximum number of lines that one run reports.
const LINES_MAX: u32 = 100;

/// The statistics of one run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BotsReport {
    pub maker: Tally,
    pub noise: Tally,
    pub taker: Tally,
}

/// Runs the three bots until `stop` is true or its sender is dropped, then returns immediately; open orders
/// stay. They reconnect while the server is unreachable. `report` gets at most 100 lines.
pub async fn run(
    options: BotOptions,
    mut stop: watch::Receiver<bool>,
    report: impl Fn(&str),
) -> BotsReport {
    let lines = AtomicU32::new(0);
    let report = |line: &str| {
        if lines.fetch_add(1, Ordering::Relaxed) < LINES_MAX {
            report(line);
        }
    };
    let endpoints = match options.ws.iter().map(|ws| Endpoint::parse(ws)).collect() {
        Ok::<Vec<_>, _>(endpoints) => endpoints,
        Err(error) => {
            report(&error.to_string());
            return BotsReport::default();
        }
    };
    let symbols = usable(&options.symbols, &report);
    if symbols.is_empty() || endpoints.is_empty() {
        return BotsReport::default();
    }
    // Each bot starts on a different node, if there are enough.
    let nodes = |first| endpoints.iter().cycle().skip(first % endpoints.len());
    let seed = |lane| protocol::random::Random::lane(options.seed, lane).number();
    let made: Vec<_> = symbols.iter().filter(|symbol| !symbol.is_mirror).cloned().collect();
    let mut maker = Maker::new(&made, LEVELS, seed(0));
    maker.source = Some(options.fair_prices.clone());
    maker.deep_levels = options.deep_levels.min(DEEP_LEVELS_MAX);
    let rates = options.rates;
    let mut maker = Bot::new("maker", maker, options.maker.clone(), &made, rates.maker);
    let mut noise =
        Bot::new("noise", Noise::new(seed(1)), options.noise.clone(), &symbols, rates.noise);
    let mut taker =
        Bot::new("taker", Taker::new(seed(2)), options.taker.clone(), &symbols, rates.taker);
    maker.pace = Pace::of(&options, 1);
    noise.pace = Pace::of(&options, TAKER_SLOWDOWN);
    taker.pace = Pace::of(&options, TAKER_SLOWDOWN);
    maker.opened = options.opened.clone();
    noise.polls_touches = true;
    taker.polls_touches = true;
    noise.state.fair_prices = Some(options.fair_prices.clone());
    taker.state.fair_prices = Some(options.fair_prices.clone());
    let trading = async {
        tokio::join!(
            run_bot(&mut maker, nodes(0), &report),
            run_bot(&mut noise, nodes(1), &report),
            run_bot(&mut taker, nodes(2), &report),
            futures::run(Role::Maker, &options, &report),
            futures::run(Role::Taker, &options, &report),
        )
    };
    tokio::select! {
        biased;
        _ = stop.wait_for(|&is_stopped| is_stopped) => {}
        _ = trading => {}
    }
    BotsReport { maker: maker.tally, noise: noise.tally, taker: taker.tally }
}

/// Returns the symbols for which valid prices and quantities can be generated.
fn usable(symbols: &[BotSymbol], report: &impl Fn(&str)) -> Vec<BotSymbol> {
    let (good, bad): (Vec<_>, Vec<_>) = symbols.iter().cloned().partition(BotSymbol::is_usable);
    for symbol in bad {
        report(&format!("{} has no usable price, tick, step or quantity", symbol.symbol));
    }
    good
}

/// Runs one bot, and reconnects to the next node whenever its connection is lost.
async fn run_bot<'a, T: Trader>(
    bot: &mut Bot<T>,
    nodes: impl Iterator<Item = &'a Endpoint>,
    report: &impl Fn(&str),
) {
    let mut back_off = BackOff::default();
    for endpoint in nodes {
        let connections = bot.tally.connections;
        let Err(lost) = bot.trade(endpoint).await;
        let report_failure = || report(&format!("{}: {lost}; trying again", bot.name));
        back_off.wait(bot.tally.connections > connections, report_failure).await;
    }
}

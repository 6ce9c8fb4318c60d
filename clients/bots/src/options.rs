//! Options of the demo's bots: symbols, addresses and order rates.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::mpsc::SyncSender;

use protocol::Price;
use sdk::Credentials;

use super::market::BotSymbol;

/// The maximum requests per second of each bot, over all symbols.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rates {
    pub maker: u32,
    pub noise: u32,
    pub taker: u32,
}

/// Returns the price around which the maker has to quote a symbol now. With `None` it keeps the last one.
pub type FairPrices = Arc<dyn Fn(&str) -> Option<Price> + Send + Sync>;

/// Returns whether somebody watches a symbol. The flag says that the contract of this name is meant.
pub type IsWatched = Arc<dyn Fn(&str, bool) -> bool + Send + Sync>;

/// For a caller that cannot tell the symbols apart.
pub fn unwatched() -> IsWatched {
    Arc::new(|_, _| false)
}

#[derive(Clone)]
pub struct BotOptions {
    /// `ws://host:port` of each node of the venue. A bot whose node is down moves to the next.
    pub ws: Vec<String>,
    pub symbols: Vec<BotSymbol>,
    /// Perpetual contracts, by their symbols on `/fapi`. The maker and the taker trade them.
    pub contracts: Vec<BotSymbol>,
    pub fair_prices: FairPrices,
    pub maker: Credentials,
    pub noise: Credentials,
    pub taker: Credentials,
    pub seed: u64,
    pub rates: Rates,
    /// The slowdown factor in symbols that nobody watches; 1 is full speed. The caller may change it while the bots run.
    pub slowdown: Arc<AtomicU64>,
    pub is_watched: IsWatched,
    /// Large orders of the market maker behind its ladder, per side, at most
    /// [`DEEP_LEVELS_MAX`](super::DEEP_LEVELS_MAX). If there are any, it fills its books at once after connecting.
    pub deep_levels: u64,
    /// Receives a message whenever the maker of spot or of futures has connected and filled its books.
    pub opened: Option<SyncSender<()>>,
}

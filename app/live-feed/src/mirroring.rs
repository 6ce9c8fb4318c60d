//! The feed of `serve` as the source of mirrors.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use config::local::FeedSettings;
use feed::adapter::{Mark, Trade};
use feed::description::Description;
use feed::normalizer::Normalizer;
use feed::shell::FeedOptions;
use feed::shell::clock::now_ns;
use feed::shell::venues::VENUE_NAMES;
use feed::update::{Listing, MarketUpdate};
use mirror::LiveMirrors;
use protocol::mirror::SourceMessage;
use protocol::{FeedEvent, Stamp};
use tracing::info;

use crate::venues::{Venues, is_symbol, symbols_of, venues_in};

/// The `VENUE:SYMBOL` of a `--mirror`, without its local name.
pub(crate) fn source_of(flag: &str) -> &str {
    flag.split_once('=').map_or(flag, |(source, _)| source)
}

/// Adds the sources to the feed, and returns the options for requests about them alone.
pub fn add_sources(flags: &[String], settings: &mut FeedSettings) -> Result<FeedOptions> {
    let sources = Vec::from_iter(flags.iter().map(|flag| source_of(flag).to_owned()));
    for source in &sources {
        let is_good = |(venue, symbol)| VENUE_NAMES.contains(&venue) && is_symbol(symbol);
        ensure!(
            source.split_once(':').is_some_and(is_good),
            "--mirror {source}: expected VENUE:SYMBOL as in binance:BTCUSDT, of {}",
            VENUE_NAMES.join(", ")
        );
    }
    settings.sources.extend_from_slice(&sources);
    let mut options = Venues::configured(settings).options().context("[feed]")?;
    for (market, venue) in options.markets.iter_mut().zip(venues_in(&settings.sources)) {
        market.symbols = symbols_of(&venue, &sources);
    }
    Ok(options)
}

/// Fetches the listings of the sources from their venues.
pub fn listings(sources: &[String], options: &FeedOptions) -> Result<Vec<(Listing, Description)>> {
    // Only a real venue can take a while.
    if options.markets.iter().any(|market| crate::generated::api_of(market.venue.name()).is_none())
    {
        info!("asking for the filters of {}", sources.join(", "));
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(feed::shell::listings(options)).map_err(|cause| {
        anyhow!("cannot mirror {cause}; [feed] in `outcry docs reference/configuration` has addresses and a proxy. Without a network, start with --mirror generated-a:BTCUSDT")
    })
}

/// Rejects a market whose sizes are in the quote asset, because a mirror would offer them as coins. `live` has the
/// settings of the feed, unless the market is recorded.
pub fn check_size_unit(listing: &Listing, live: Option<&FeedSettings>) -> Result<()> {
    let name = listing.name();
    // A recording shows the version only in the symbol.
    let is_v3 = listing.symbol.ends_with("_CM")
        || live.is_some_and(|settings| settings.bitget_version.as_deref() == Some("v3"));
    ensure!(
        !(is_v3 && name.starts_with("bitget-coin-futures:")),
        "cannot mirror {}: Bitget's v3 gives its sizes in dollars, not in coins. Choose a symbol of bitget-usdt-futures",
        cli_support::escaped::Escaped(&name)
    );
    Ok(())
}

/// Converts feed events into market updates for the mirrors. Dropping it suspends the mirrors.
pub struct MirrorFeed {
    stepper: Normalizer,
    updates: Vec<MarketUpdate>,
    live: LiveMirrors,
}

impl MirrorFeed {
    pub fn new(listings: Vec<Listing>, live: LiveMirrors) -> MirrorFeed {
        MirrorFeed { stepper: Normalizer::new(listings), updates: Vec::new(), live }
    }

    /// Sets the time after which the middle of the book replaces a mark price that has had no successor.
    pub(crate) fn set_mark_timeout(&mut self, timeout_ns: u64) {
        self.stepper.mark_valid_ns = timeout_ns;
    }

    pub(crate) fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<()> {
        self.stepper.changes(receive_ns, changes, &mut self.updates);
        self.send(receive_ns, |update| {
            let event_ns = changes.iter().rev().find_map(|change| match change {
                FeedEvent::FeedBookCommitted(book) if book.update == update.update_id => {
                    Some(book.event_ns)
                }
                _ => None,
            });
            SourceMessage { id: update.update_id, time: Stamp(event_ns.unwrap_or(0)) }
        })
    }

    pub(crate) fn trade(&mut self, trade: &Trade) -> Result<()> {
        self.stepper.trade(trade, &mut self.updates);
        self.send(trade.receive_ns, |_| SourceMessage { id: trade.id, time: Stamp(trade.event_ns) })
    }

    pub(crate) fn mark(&mut self, mark: &Mark) -> Result<()> {
        self.stepper.mark(mark, &mut self.updates);
        self.send(mark.receive_ns, |_| SourceMessage::default())
    }

    fn send(
        &mut self,
        receive_ns: u64,
        message_of: impl Fn(&MarketUpdate) -> SourceMessage,
    ) -> Result<()> {
        if !self.updates.is_empty() {
            let (now, ago) = (Instant::now(), now_ns().saturating_sub(receive_ns));
            let received = now.checked_sub(Duration::from_nanos(ago)).unwrap_or(now);
            self.live.follow(&self.updates, message_of, received)?;
            self.updates.clear();
        }
        Ok(())
    }
}

impl Drop for MirrorFeed {
    fn drop(&mut self) {
        // If the node no longer accepts commands, it suspends the mirrors at its next start.
        let _ = self.live.end("the feed has ended");
    }
}

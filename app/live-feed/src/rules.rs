//! A thread that follows the venues' changes to the rules and the status of live mirrors.

use std::cell::RefCell;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow};
use cli_support::escaped::Escaped;
use feed::description::Description;
use feed::shell::{FeedOptions, watch_descriptions};
use feed::update::Listing;
use markets::instruments;
use mirror::{MirrorStatus, VenueRules};
use protocol::instrument::InstrumentDefinition;
use tracing::{info, warn};

/// A mirrored symbol, and what its venue last said about it.
pub struct WatchedSymbol {
    listing: Listing,
    is_contract: bool,
    /// The configuration defines it, so only its status is followed.
    is_configured: bool,
    rules: VenueRules,
    /// The last error, which is logged once.
    error: String,
}

impl WatchedSymbol {
    pub fn new(
        (listing, description): (Listing, Description),
        is_contract: bool,
        is_configured: bool,
    ) -> Result<WatchedSymbol> {
        let mut symbol = WatchedSymbol {
            listing,
            is_contract,
            is_configured,
            rules: VenueRules::default(),
            error: String::new(),
        };
        symbol.rules = symbol.rules_of(&description)?;
        Ok(symbol)
    }

    fn rules_of(&self, description: &Description) -> Result<VenueRules> {
        let definition = (!self.is_configured).then(|| self.definition(description)).transpose()?;
        Ok(VenueRules { definition, halt: description.halt })
    }

    fn definition(&self, description: &Description) -> Result<InstrumentDefinition> {
        let listing = description.listing(self.listing.multiplier, 0);
        let listing =
            listing.context("its tick or lot needs another multiplier: restart the exchange")?;
        let listing = Listing { price: self.listing.price, ..listing };
        Ok(instruments::define_one(&listing, "", self.is_contract)?.definition)
    }

    /// Returns what has changed.
    fn update(&mut self, described: Result<Description, String>) -> Option<VenueRules> {
        let Listing { venue, market, symbol, .. } = &self.listing;
        let name = Escaped(&format!("{venue}/{market} {symbol}")).to_string();
        let rules = match described.map_err(|why| anyhow!(why)).and_then(|it| self.rules_of(&it)) {
            Ok(rules) => rules,
            Err(error) => {
                if std::mem::replace(&mut self.error, format!("{error:#}")) != self.error {
                    warn!("{name} keeps its last known rules: {}", Escaped(&self.error));
                }
                return None;
            }
        };
        self.error.clear();
        let before = Some(std::mem::replace(&mut self.rules, rules)).filter(|it| *it != rules)?;
        let definition = rules.definition.filter(|_| rules.definition != before.definition);
        info!(
            "{name}: the venue has changed its {}",
            if definition.is_some() { "rules" } else { "status" }
        );
        Some(VenueRules { definition, ..rules })
    }
}

/// `symbols` must be in the order of the options. The start of a single node has applied their current rules already.
pub fn watch(
    options: FeedOptions,
    symbols: Vec<WatchedSymbol>,
    status: Arc<MirrorStatus>,
    is_single_node: bool,
) -> Result<()> {
    for (listing, WatchedSymbol { rules, .. }) in symbols.iter().enumerate() {
        status.set_venue_rules(
            listing,
            VenueRules { definition: rules.definition.filter(|_| !is_single_node), ..*rules },
        );
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let symbols = RefCell::new(symbols);
    let run = move || {
        runtime.block_on(watch_descriptions(&options, |listing, described| {
            if let Some(rules) = symbols.borrow_mut()[listing].update(described) {
                status.set_venue_rules(listing, rules);
            }
        }))
    };
    // The thread has nothing to save, so nobody waits for it when the exchange stops.
    std::thread::Builder::new()
        .name("venue rules".to_owned())
        .spawn(run)
        .context("cannot start a thread")?;
    Ok(())
}

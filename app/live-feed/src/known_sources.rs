//! `DIR/mirrors.json`: what the venues said about the mirrored symbols at the last start. With it a node starts while a
//! venue is unreachable, and notices that a symbol follows another venue than before.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use feed::description::Description;
use feed::shell::FeedOptions;
use feed::update::Listing;
use protocol::{InstrumentDefinition, Price};
use serde::{Deserialize, Serialize};
use store::{Replacement, Storage};

const FILE: &str = "mirrors.json";
const VERSION: u32 = 1;

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct KnownSources {
    version: u32,
    sources: Vec<KnownSource>,
}

#[derive(Debug, Serialize, Deserialize)]
struct KnownSource {
    local_symbol: String,
    multiplier: u64,
    price: u64,
    description: Description,
}

impl KnownSources {
    pub fn of(
        described: &[(Listing, Description)],
        instruments: &[InstrumentDefinition],
    ) -> KnownSources {
        let sources =
            described.iter().zip(instruments).map(|((listing, description), instrument)| {
                KnownSource {
                    local_symbol: instrument.symbol.to_string(),
                    multiplier: listing.multiplier,
                    price: listing.price.0,
                    description: description.clone(),
                }
            });
        KnownSources { version: VERSION, sources: sources.collect() }
    }

    /// The venues can give all of it again, so a file that is missing, damaged or newer counts as empty.
    pub fn read(data: &Path) -> KnownSources {
        let bytes = fs::read(data.join(FILE)).unwrap_or_default();
        let known = serde_json::from_slice::<KnownSources>(&bytes).ok();
        known.filter(|known| known.version == VERSION).unwrap_or_default()
    }

    pub fn write(&self, storage: &dyn Storage, data: &Path) -> Result<()> {
        let path = data.join(FILE);
        let json = serde_json::to_vec(self)?;
        let written = Replacement::of(&path).public().write(storage, json);
        written.with_context(|| format!("cannot write {}", path.display()))
    }

    /// Returns the sources in the order of the options, if all of them are known.
    pub fn listings(&self, options: &FeedOptions) -> Option<Vec<(Listing, Description)>> {
        let mut listings = Vec::new();
        for market in &options.markets {
            for symbol in &market.symbols {
                let name = [market.venue.name(), market.venue.market(), symbol];
                let known = self.sources.iter().find(|known| known.name() == name)?;
                let listing = known.description.listing(known.multiplier, 0)?;
                listings.push((
                    Listing { price: Price(known.price), ..listing },
                    known.description.clone(),
                ));
            }
        }
        Some(listings)
    }

    /// Whether this local symbol had another source `before`.
    pub fn has_replaced(&self, before: &KnownSources, local_symbol: &str) -> bool {
        let [now, earlier] = [self, before].map(|known| {
            known
                .sources
                .iter()
                .find(|source| source.local_symbol == local_symbol)
                .map(KnownSource::name)
        });
        earlier.is_some() && now != earlier
    }
}

impl KnownSource {
    fn name(&self) -> [&str; 3] {
        let Description { venue, market, symbol, .. } = &self.description;
        [venue, market, symbol]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_sources() {
        let data = Path::new("/data");
        let sources = KnownSources::of(&[], &[]);
        store::sim::check_replacement(&data.join(FILE), |disk| sources.write(disk, data));
    }
}

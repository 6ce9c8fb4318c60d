//! `DIR/mirrors.json`: the mirrors of the last start, and what their venues said about them. With it a node starts
//! without `--mirror` or while a venue is unreachable, and notices that a symbol follows another venue than before.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use feed::description::Description;
use feed::shell::FeedOptions;
use feed::update::Listing;
use protocol::{InstrumentDefinition, Price};
use serde::{Deserialize, Serialize};
use store::{Disk, Replacement, Storage};

const FILE: &str = "mirrors.json";
const VERSION: u32 = 1;

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct KnownSources {
    version: u32,
    sources: Vec<KnownSource>,
    /// Empty in the files of 0.11 and earlier.
    #[serde(default)]
    pub flags: MirrorFlags,
}

/// The values of `--mirror` and `--futures`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct MirrorFlags {
    pub mirror: Vec<String>,
    pub futures: bool,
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
        flags: MirrorFlags,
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
        KnownSources { version: VERSION, sources: sources.collect(), flags }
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

    /// Copies the file of one data folder into another, if there is one.
    pub fn copy(data: &Path, into: &Path) -> Result<()> {
        if !data.join(FILE).exists() {
            return Ok(());
        }
        KnownSources::read(data).write(&Disk, into)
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

    /// The source of each local symbol, as `VENUE:SYMBOL`.
    pub fn by_symbol(&self) -> BTreeMap<&str, String> {
        let sources = self.sources.iter().map(|source| {
            let [venue, market, symbol] = source.name();
            let venue = marketdata::venue_name(venue, market, symbol);
            (source.local_symbol.as_str(), format!("{venue}:{symbol}"))
        });
        sources.collect()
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
        let sources = KnownSources::of(&[], &[], MirrorFlags::default());
        store::sim::check_replacement(&data.join(FILE), |disk| sources.write(disk, data));
    }
}

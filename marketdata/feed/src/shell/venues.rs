//! Lookup of venues by the names that users and configuration files use.

use std::sync::Arc;

use crate::binance::Binance;
use crate::bitget::{Bitget, Channel, Product, Version};
use crate::venue::{BINANCE_US, GENERATED_A, GENERATED_B, Venue};

pub use marketdata::names::VENUE_NAMES;

/// Bitget's depth channels, of both versions.
pub const BITGET_CHANNELS: [&str; 5] = ["books", "books1", "books5", "books15", "books50"];

/// Overrides of a venue's default settings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VenueSettings {
    pub ws_url: Option<String>,
    pub rest_url: Option<String>,
    /// Binance: the levels per side of a snapshot.
    pub snapshot_levels: Option<u32>,
    /// The levels that are kept per side (0 is all), and the number of books. They decide its default.
    pub levels_kept: usize,
    pub books: usize,
    /// Binance: also subscribe to the best bid and ask.
    pub has_quotes: bool,
    /// Bitget: `v2` or `v3`.
    pub version: Option<String>,
    /// Bitget: one of [`BITGET_CHANNELS`].
    pub channel: Option<String>,
}

/// An unknown venue name or setting value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{what} `{found}` is none of {known}")]
pub struct UnknownVenue {
    what: &'static str,
    found: String,
    known: String,
}

/// Finds a venue.
pub fn venue(name: &str, settings: &VenueSettings) -> Result<Arc<dyn Venue>, UnknownVenue> {
    let binance = |market: Binance| -> Result<Arc<dyn Venue>, UnknownVenue> {
        let market = market.at(settings.ws_url.as_deref(), settings.rest_url.as_deref());
        let market = market.with_quotes(settings.has_quotes);
        Ok(match settings.snapshot_levels {
            Some(levels) => Arc::new(market.with_snapshot_levels(levels)),
            None => Arc::new(market.with_snapshots_for(settings.levels_kept, settings.books)),
        })
    };
    match name {
        "binance" => binance(Binance::spot()),
        BINANCE_US => binance(Binance::us()),
        "binance-usdm" => binance(Binance::usdm()),
        "bitget" => bitget(Product::Spot, settings),
        "bitget-usdt-futures" => bitget(Product::UsdtFutures, settings),
        "bitget-coin-futures" => bitget(Product::CoinFutures, settings),
        "bitget-usdc-futures" => bitget(Product::UsdcFutures, settings),
        GENERATED_A => binance(Binance::generated()),
        GENERATED_B => {
            let venue = Bitget::generated().at(settings.ws_url.as_deref());
            Ok(Arc::new(venue.with_rest_url(settings.rest_url.as_deref())))
        }
        _ => Err(unknown("venue", name, &VENUE_NAMES)),
    }
}

fn bitget(product: Product, settings: &VenueSettings) -> Result<Arc<dyn Venue>, UnknownVenue> {
    let name = settings.version.as_deref().unwrap_or("v2");
    let version = Version::parse(name).ok_or_else(|| unknown("version", name, &["v2", "v3"]))?;
    let (of_other_version, deepest) = match version {
        Version::V2 => (Channel::Books50, "books15, the channels of v2"),
        Version::V3 => (Channel::Books15, "books50, the channels of v3"),
    };
    let name = settings.channel.as_deref().unwrap_or("books");
    let Some(channel) = Channel::parse(name).filter(|channel| *channel != of_other_version) else {
        return Err(unknown("channel", name, &["books", "books1", "books5", deepest]));
    };
    let venue = Bitget::new(version, product, channel).at(settings.ws_url.as_deref());
    Ok(Arc::new(venue.with_rest_url(settings.rest_url.as_deref())))
}

fn unknown(what: &'static str, found: &str, known: &[&str]) -> UnknownVenue {
    UnknownVenue { what, found: found.to_owned(), known: known.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_a_venue_and_another_is_rejected() {
        for name in VENUE_NAMES {
            let venue = venue(name, &VenueSettings::default()).unwrap();
            assert!(name.starts_with(venue.name()));
        }
        let wrong = |name, settings: &VenueSettings| venue(name, settings).unwrap_err().to_string();
        let none = VenueSettings::default();
        assert!(wrong("kraken", &none).starts_with("venue `kraken` is none of binance, "));
        let version = VenueSettings { version: Some("v4".into()), ..none.clone() };
        assert_eq!(wrong("bitget", &version), "version `v4` is none of v2, v3");
        let channel = VenueSettings { channel: Some("books7".into()), ..none };
        assert!(wrong("bitget", &channel).starts_with("channel `books7` is none of books, "));
        let of = |version: &str, channel: &str| VenueSettings {
            version: Some(version.into()),
            channel: Some(channel.into()),
            ..VenueSettings::default()
        };
        assert!(venue("bitget", &of("v3", "books50")).is_ok());
        assert!(wrong("bitget", &of("v3", "books15")).ends_with("books50, the channels of v3"));
        assert!(wrong("bitget", &of("v2", "books50")).ends_with("books15, the channels of v2"));
    }

    #[test]
    fn addresses_can_be_others() {
        let (ws_url, rest_url) =
            (Some("ws://127.0.0.1:1".into()), Some("http://127.0.0.1:1".into()));
        let settings = VenueSettings { ws_url, rest_url, ..VenueSettings::default() };
        let venue = venue("binance", &settings).unwrap();
        assert!(venue.connect_url(&["BTCUSDT".into()]).starts_with("ws://127.0.0.1:1/stream"));
    }
}

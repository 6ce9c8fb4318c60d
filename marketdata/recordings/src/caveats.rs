//! Warnings about prices that are generated, and about filters and candles that cannot be played as they were recorded.

use cli_support::escaped::Escaped;
use feed::adapter::{GENERATED_A, GENERATED_B};
use feed::update::{Change, Listing, MarketUpdate};

use crate::interval::Interval;
use crate::time::shown;

/// The number of updates at the start of a recording whose times are checked.
const CHECKED_MAX: usize = 2_000;
const GENERATED: &str = "The prices are generated and cannot be predicted, so a profit says nothing about a real market.";

/// Returns whole sentences.
pub(crate) fn of(listings: &[Listing], updates: impl Iterator<Item = MarketUpdate>) -> Vec<String> {
    let is_generated = |listing: &Listing| {
        ["generated", GENERATED_A, GENERATED_B].contains(&listing.venue.as_str())
    };
    let generated = listings.iter().any(is_generated).then_some(GENERATED.to_owned());
    // Only exchangeInfo gives a book of Binance a minimum value.
    let has_lost_filters = |listing: &&Listing| {
        listing.venue.starts_with("binance")
            && listing.multiplier == 1
            && !listing.notional_min.is_zero()
            && listing.exchange_info.is_none()
    };
    let of_filters = listings.iter().find(has_lost_filters).map(|listing| {
        format!(
            "The filters in exchangeInfo do not fit the data of {}, so its tick and lot are inferred. Binance may reject orders that pass here.",
            Escaped(&listing.symbol)
        )
    });
    generated.into_iter().chain(of_filters).chain(of_candles(listings, updates)).collect()
}

fn of_candles(listings: &[Listing], updates: impl Iterator<Item = MarketUpdate>) -> Vec<String> {
    let longest = listings.iter().filter(|it| it.candle_ns > 0).max_by_key(|it| it.candle_ns);
    let Some(longest) = longest else { return Vec::new() };
    let off_grid = updates.take(CHECKED_MAX).find_map(|it| off_grid(&listings[it.listing], &it));
    let finer = listings.iter().find(|it| it.candle_ns < longest.candle_ns / 10 * 9).map(|it| {
        format!(
            "{} has finer data than {}, so they do not move together inside its candles. A bot that \
             compares them sees price differences that never existed: take the same interval for all symbols.",
            Escaped(&it.symbol),
            Escaped(&longest.symbol)
        )
    });
    off_grid.into_iter().chain(finer).collect()
}

fn off_grid(listing: &Listing, update: &MarketUpdate) -> Option<String> {
    let Some(Change::Candle(candle)) = update.changes.last() else { return None };
    let interval = Interval::of_length(candle.until.0.saturating_sub(update.time.0));
    (!interval.is_on_grid(update.time.0)).then(|| {
        format!(
            "{} has a candle of {interval} that opens at {}, which is not on the UTC grid. Klines in UTC then \
             mix two candles, and have generated prices. If the times are local, name their zone with --timezone.",
            Escaped(&listing.symbol),
            shown(update.time.0)
        )
    })
}

//! Warnings about prices that are generated, and about filters and candles that cannot be played as they were recorded.

use cli_support::escaped::Escaped;
use feed::adapter::{GENERATED_A, GENERATED_B};
use feed::update::{Change, Listing, MarketUpdate};
use protocol::DAY_NS;

use crate::candle_dates::DAILY_NS_MIN;
use crate::interval::Interval;
use crate::sessions::Sessions;
use crate::time::shown;

/// The number of updates at the start of a recording whose times are checked.
const CHECKED_MAX: usize = 2_000;
const GENERATED: &str = "The prices are generated and cannot be predicted, so a profit says nothing about a real market.";

/// Returns whole sentences.
pub(crate) fn of(listings: &[Listing]) -> Vec<String> {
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
    generated.into_iter().chain(of_filters).chain(finer_data(listings)).collect()
}

fn finer_data(listings: &[Listing]) -> Option<String> {
    let longest = listings.iter().max_by_key(|listing| listing.candle_ns)?;
    let finer = listings.iter().find(|listing| listing.candle_ns < longest.candle_ns / 10 * 9)?;
    Some(format!(
        "{} has finer data than {}, so they do not move together inside its candles. A bot that \
         compares them sees price differences that never existed: take the same interval for all symbols.",
        Escaped(&finer.symbol),
        Escaped(&longest.symbol)
    ))
}

/// Warns of the first candle that is played in two klines. `sessions` is empty unless a listing is a stock.
pub(crate) fn off_grid(
    listings: &[Listing],
    sessions: &[Option<Sessions>],
    has_local_times: bool,
    updates: impl Iterator<Item = MarketUpdate>,
) -> Option<String> {
    if listings.iter().all(|listing| listing.candle_ns == 0) {
        return None;
    }
    updates.take(CHECKED_MAX).find_map(|update| {
        let Some(Change::Candle(candle)) = update.changes.last() else { return None };
        let listing = &listings[update.listing];
        let is_stock = sessions.get(update.listing).is_some_and(Option::is_some);
        let length_ns = if is_stock { listing.candle_ns } else { candle.until.0.saturating_sub(update.time.0) };
        let interval = Interval::of_length(length_ns);
        let is_on_grid = if is_stock {
            !DAY_NS.is_multiple_of(interval.0) || update.time.0 / interval.0 == candle.until.0 / interval.0
        } else {
            interval.is_on_grid(update.time.0)
        };
        if is_on_grid {
            return None;
        }
        let advice = if is_stock {
            " Ask for klines with a `timeZone` in which they begin with the candles."
        } else if has_local_times {
            " If the times are local, name their zone with --timezone."
        } else if length_ns >= DAILY_NS_MIN {
            " If it is a stock, add --stocks."
        } else {
            ""
        };
        Some(format!(
            "{} has a candle of {interval} that opens at {}, which is not on the UTC grid. Klines in UTC then \
             mix two candles, and have generated prices.{advice}",
            Escaped(&listing.symbol),
            shown(update.time.0)
        ))
    })
}

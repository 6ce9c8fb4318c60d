//! Finds the stocks in converted files of version 4 or older, which have lost their dividends and splits.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use cli_support::escaped::Escaped;
use feed::update::Listing;
use protocol::DAY_NS;

use crate::candle_dates::SEVERAL_DAYS_NS_MIN;
use crate::recording::Recording;
use crate::symbol::is_quote;
use crate::trading_days::trades_all_week;

/// Their files have no columns of dividends or splits.
const VENUES_WITHOUT_DIVIDENDS: [&str; 2] = ["binance", "databento"];

/// Fails if the recording has such a stock. `are_stocks` says that the user has called all listings stocks. Call it
/// after [`Recording::set_times`].
pub fn check_dividends(recording: &Recording, are_stocks: bool) -> Result<()> {
    let listings = recording.listings();
    let may_lack_dividends = |index: &usize| {
        let Listing { candle_ns, venue, .. } = &listings[*index];
        recording.readings[*index].lacks_originals
            && *candle_ns > 0
            && !VENUES_WITHOUT_DIVIDENDS.contains(&venue.as_str())
    };
    let doubtful = Vec::from_iter((0..listings.len()).filter(may_lack_dividends));
    let mut dates = vec![BTreeSet::new(); listings.len()];
    if !doubtful.is_empty() && !are_stocks {
        recording.scan("finding the trading days", |update| {
            dates[update.listing].insert(update.time.0 / DAY_NS);
        })?;
    }
    for index in doubtful {
        let listing = &listings[index];
        // Currencies do not trade all week either.
        let has_days_of_stock = listing.candle_ns < SEVERAL_DAYS_NS_MIN
            && trades_all_week(&dates[index]) == Some(false)
            && !is_quote(&listing.base);
        ensure!(
            !(are_stocks || recording.sessions(index).is_some() || has_days_of_stock),
            "{} is in a file that an earlier release has converted without its dividends and splits: convert its \
             originals again, or add --no-adjust",
            Escaped(&listing.symbol)
        );
    }
    Ok(())
}

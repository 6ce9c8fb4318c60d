//! Binance's real filters for recorded symbols, from exchangeInfo files beside the recordings.

use std::io::Read;

use anyhow::{Context, Result, anyhow};
use cli_support::escaped::Escaped;
use feed::description::Catalog;
use feed::update::{Detail, Listing};

use crate::input::Input;
use crate::part::Findings;

/// Binance's whole response has about 20 MB.
const FILE_BYTES_MAX: u64 = 256 << 20;

/// Gives each listing without filters those that one of the files has. `ticks` decides whether their tick counts.
pub(crate) fn add(
    files: &[Input],
    listings: &mut [Listing],
    is_futures: bool,
    findings: &mut Findings,
) -> Result<()> {
    let catalogs = files.iter().map(read_catalog).collect::<Result<Vec<_>>>()?;
    if catalogs.is_empty() {
        return Ok(());
    }
    let contracts =
        Vec::from_iter(listings.iter().filter(|listing| listing.market != "spot").map(pair));
    for listing in listings.iter_mut().filter(|listing| listing.exchange_info.is_none()) {
        let is_contract =
            listing.market != "spot" || is_futures && !contracts.contains(&pair(listing));
        let market = if is_contract { "usdm" } else { "spot" };
        if let Some(reason) = add_to(listing, market, &catalogs)? {
            findings
                .notes
                .push(format!("{} keeps its inferred filters: {reason}", Escaped(&listing.symbol)));
        }
    }
    Ok(())
}

pub(crate) fn read_catalog(file: &Input) -> Result<Catalog> {
    let mut json = Vec::new();
    let read =
        file.stream().and_then(|stream| Ok(stream.take(FILE_BYTES_MAX).read_to_end(&mut json)?));
    read.with_context(|| file.to_string())?;
    Catalog::read(&json).with_context(|| {
        format!("{file}: no complete response of Binance's exchangeInfo or Bitget's symbols; download it again")
    })
}

fn pair(listing: &Listing) -> String {
    format!("{}{}", listing.base, listing.quote)
}

/// Returns the reason if it cannot get them.
fn add_to(listing: &mut Listing, market: &str, catalogs: &[Catalog]) -> Result<Option<String>> {
    let symbol = pair(listing);
    let mut found = catalogs
        .iter()
        .filter_map(|catalog| catalog.find(["binance", market, &symbol]).transpose());
    let found = found
        .next()
        .transpose()
        .map_err(|error| anyhow!("exchangeInfo of {}: {error}", Escaped(&symbol)))?;
    let Some(description) = found else {
        return Ok(Some(format!("no exchangeInfo file of {market} has it")));
    };
    let Some(real) =
        description.listing(listing.multiplier, 0).filter(|real| real.exchange_info.is_some())
    else {
        return Ok(Some("its unit is not Binance's".to_owned()));
    };
    let is_on_grid =
        listing.tick.0.is_multiple_of(real.tick.0) && listing.lot.0.is_multiple_of(real.lot.0);
    if listing.detail != Detail::Trades && !is_on_grid {
        return Ok(Some(
            "its recorded book may have finer prices or quantities than exchangeInfo allows"
                .to_owned(),
        ));
    }
    listing.notional_min = real.notional_min;
    listing.exchange_info = real.exchange_info;
    if listing.market != "coinm" {
        market.clone_into(&mut listing.market);
    }
    Ok(None)
}

//! Inference of a listing from its name and its prices, for recordings without symbol metadata.

use std::path::Path;

use feed::description::asset;
use feed::update::{Detail, Listing};
use protocol::{Amount, Price, Quantity, SCALE};

/// Returns base and quote of `BTCUSDT`, `btcusdt` or `BTCUSDT_210625`. `None` if the quote asset is unknown.
pub fn split_symbol(symbol: &str) -> Option<(String, String)> {
    let symbol = symbol.split('_').next()?.to_ascii_uppercase();
    let (base, quote) = marketdata::names::split_at_quote(&symbol)?;
    Some((asset(base), quote.to_owned()))
}

/// The words of a file's name, in capitals.
pub(super) fn words_of(path: &Path) -> Vec<String> {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_uppercase();
    let words = name.split(|it: char| !it.is_ascii_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// The greatest common divisor; 0 has every divisor.
pub(crate) fn divisor(mut one: u128, mut other: u128) -> u128 {
    while one > 0 {
        (one, other) = (other % one, one);
    }
    other
}

/// Statistics of the prices in a recording of orders.
#[derive(Debug, Default)]
pub(super) struct PriceStats {
    divisor: u128,
    first: Option<Price>,
    first_traded: Option<Price>,
}

impl PriceStats {
    pub(super) fn rests(&mut self, price: Price) {
        self.divisor = divisor(self.divisor, price.0.into());
        self.first.get_or_insert(price);
    }

    pub(super) fn trades(&mut self, price: Price) {
        self.first_traded.get_or_insert(price);
    }

    /// Returns a listing of whole units against dollars, with a tick that divides `tick_max`. `None` if no
    /// order has rested.
    pub(super) fn listing(&self, name: [&str; 3], tick_max: Price) -> Option<Listing> {
        let [venue, market, symbol] = name.map(str::to_owned);
        let tick = u64::try_from(divisor(self.divisor, tick_max.0.into())).ok()?;
        let Price(price) = self.first_traded.unwrap_or(self.first?);
        Some(Listing {
            base: asset(&symbol),
            quote: "USD".to_owned(),
            venue,
            market,
            symbol,
            multiplier: 1,
            tick: Price(tick),
            lot: Quantity(SCALE),
            notional_min: Amount::ZERO,
            price: Price(price - price.checked_rem(tick)?),
            detail: Detail::Orders,
            ticks: Vec::new(),
            candle_ns: 0,
            exchange_info: None,
            contract: Default::default(),
        })
    }
}

/// The largest tick of shares and coins.
pub(super) const CENT: Price = Price(SCALE / 100);

/// Returns the listings found before the end of the files or their damage. If there are none, returns the
/// error of the damage.
pub(super) fn found(
    listings: Vec<Listing>,
    read: anyhow::Result<()>,
) -> anyhow::Result<Vec<Listing>> {
    if listings.is_empty() {
        read?;
    }
    Ok(listings)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_symbol_is_split_before_its_quote_asset() {
        for pair in [
            "BTC/USDT",
            "ETH/BTC",
            "BTC/BUSD",
            "BNB/USD",
            "BNB/BUSD",
            "USDT/USD",
            "BTC/TUSD",
            "1INCH/FDUSD",
        ] {
            let (base, quote) = split_symbol(&pair.replace('/', "").to_lowercase()).unwrap();
            assert_eq!(format!("{base}/{quote}"), pair);
        }
        assert_eq!(split_symbol("BTCUSDT_210625"), split_symbol("BTCUSDT"));
        assert_eq!(["USDT", "AAPL", ""].map(split_symbol), [None, None, None]);
    }
}

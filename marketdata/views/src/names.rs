//! The names of symbols and venues on the command line. Advice about `--symbols`, `--feed` and `--mirror` is built from
//! these types, so that it proposes only values that the flags accept.

use std::fmt;

use generator::Listing;

/// A name without a market means the venue's spot market.
pub const VENUE_NAMES: [&str; 9] = [
    "binance",
    "binance-us",
    "binance-usdm",
    "bitget",
    "bitget-usdt-futures",
    "bitget-coin-futures",
    "bitget-usdc-futures",
    "generated-a",
    "generated-b",
];
/// In `--symbols`, it stands for the demo's default symbols.
pub const DEFAULT_SYMBOLS_WORD: &str = "default";
pub const CONTRACT_SUFFIX: &str = ".P";
/// A generated price of fewer ticks would hardly ever move.
const PRICE_TICKS_MIN: u64 = 20;

/// Known quote assets. An asset that ends with another one comes before it.
const QUOTES: &[&str] = &[
    "FDUSD", "RLUSD", "PYUSD", "EURI", "EURC", "USDS", "BUSD", "TUSD", "USDT", "USDC", "USDP",
    "USDE", "USD1", "USD", "BIDR", "IDRT", "IDR", "BVND", "DAI", "PAX", "BTC", "ETH", "BNB", "BGB",
    "SOL", "XRP", "TRX", "DOGE", "EUR", "GBP", "AUD", "BRL", "TRY", "RUB", "UAH", "NGN", "ZAR",
    "JPY", "KRW", "PLN", "RON", "ARS", "MXN", "COP", "CZK", "CAD", "CHF", "NZD", "HKD", "SGD",
    "CNY", "CNH", "INR",
];
/// Assets whose last letter and `USD` read like another quote asset.
const BEFORE_USD: &[&str] = &[
    "BNB", "SHIB", "ARB", "DGB", "BGB", "TRB", "XBT", "USDT", "DOT", "BAT", "VET", "ONT", "OXT",
    "HNT", "GRT", "APT", "FET", "GMT", "QNT", "LPT", "FTT", "QRL",
];

/// Returns the base and the quote of a symbol in capitals. `None` if the quote asset is unknown.
pub fn split_at_quote(symbol: &str) -> Option<(&str, &'static str)> {
    let split = |quote: &'static str| {
        Some((symbol.strip_suffix(quote).filter(|base| !base.is_empty())?, quote))
    };
    let in_dollars = split("USD").filter(|(base, _)| BEFORE_USD.contains(base));
    in_dollars.or_else(|| QUOTES.iter().copied().find_map(split))
}

/// A symbol as `--symbols` names it. [`Pair::parse`] reads its displayed form back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pair {
    pub base: String,
    pub quote: String,
    pub is_contract: bool,
}

impl Pair {
    /// Reads `SOLUSDT`, `sol/usdt` and `SOL-USDT`, and for a contract `SOLUSDT.P` and ccxt's `SOL/USDT:USDT`.
    pub fn parse(text: &str) -> Result<Pair, &'static str> {
        let upper = text.trim().to_uppercase();
        let is_date =
            |text: &str| text.len() == 6 && text.bytes().all(|byte| byte.is_ascii_digit());
        if upper.rsplit_once(['_', '-']).is_some_and(|(_, last)| is_date(last)) {
            return Err(
                "a contract with a delivery date is not supported: take the perpetual one, as in BTCUSDT.P",
            );
        }
        let suffixed = [CONTRACT_SUFFIX, "_PERP"].iter().find_map(|end| upper.strip_suffix(end));
        let contract = suffixed.or(upper.split_once(':').unzip().0);
        let name = contract.unwrap_or(&upper);
        let is_asset = |name: &str| {
            (1..=14).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphanumeric())
        };
        let assets = name.split_once(['/', '-', '_']).or_else(|| split_at_quote(name));
        let assets =
            assets.filter(|(base, quote)| is_asset(base) && is_asset(quote) && base != quote);
        let (base, quote) = assets.ok_or(
            "expected two assets of up to 14 letters and digits, as in SOLUSDT or SOL/USDT, and for a contract SOLUSDT.P",
        )?;
        Ok(Pair { base: base.to_owned(), quote: quote.to_owned(), is_contract: contract.is_some() })
    }

    /// For advice: the pair that a wrong name may mean. A coin alone, such as `BTC`, means its pair with USDT.
    pub fn meant_by(text: &str) -> Option<Pair> {
        /// A longer word is more likely a symbol with a mistake in its quote asset.
        const COIN_LENGTH_MAX: usize = 5;
        match Pair::parse(text) {
            Err(_) if text.len() <= COIN_LENGTH_MAX => Pair::parse(&format!("{text}/USDT")).ok(),
            parsed => parsed.ok(),
        }
    }

    /// The symbol in the APIs and at other venues.
    pub fn name(&self) -> String {
        format!("{}{}", self.base, self.quote)
    }

    /// The stored symbol.
    pub fn symbol(&self) -> String {
        self.name() + self.suffix()
    }

    /// Its generated price and filters. `None` if the price would not fit into 8 decimal places.
    pub fn listing(&self) -> Option<Listing> {
        let listing = Listing::of(&self.base, &self.quote, self.is_contract);
        let fits = listing.price.0 / listing.tick.0 >= PRICE_TICKS_MIN
            && listing.price < listing.price_max;
        fits.then_some(listing)
    }

    fn suffix(&self) -> &'static str {
        if self.is_contract { CONTRACT_SUFFIX } else { "" }
    }
}

impl fmt::Display for Pair {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_clear = Pair::parse(&self.symbol()).as_ref() == Ok(self);
        let separator = if is_clear { "" } else { "/" };
        write!(f, "{}{separator}{}{}", self.base, self.quote, self.suffix())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pair_is_read_back_from_its_displayed_form() {
        let assets = [QUOTES, BEFORE_USD, &["B", "1000PEPE", "FD", "XYZ"]].concat();
        for base in &assets {
            for quote in assets.iter().filter(|quote| *quote != base) {
                for suffix in ["", CONTRACT_SUFFIX] {
                    let pair = Pair::parse(&format!("{base}/{quote}{suffix}")).unwrap();
                    assert_eq!(Pair::parse(&pair.to_string()), Ok(pair));
                }
            }
        }
    }
}

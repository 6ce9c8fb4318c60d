//! The options for reading files, the symbol in a file's path, and its base and quote assets.

use crate::captures::listing::split_symbol;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use protocol::Stamp;

use crate::adjustment::Adjust;
use crate::date::{DateOrder, Zone};
use crate::formats::statement::TableStatement;
use crate::interval::Interval;

/// The maximum number of symbols in one recording.
pub(crate) const SYMBOLS_MAX: usize = 20_000;
/// Words in the names of files that are neither a ticker nor a base asset.
const COMMON_WORDS: &[&str] = &[
    "ALL",
    "BARS",
    "BINANCE",
    "BITFINEX",
    "BITSTAMP",
    "BYBIT",
    "CANDLES",
    "COINBASE",
    "CSV",
    "DAILY",
    "DATA",
    "EXPORT",
    "FUTURES",
    "GEMINI",
    "HISTORICAL",
    "HISTORY",
    "HOURLY",
    "KLINES",
    "KRAKEN",
    "KUCOIN",
    "MINUTE",
    "MONTHLY",
    "MY",
    "NEW",
    "OHLC",
    "OHLCV",
    "OKX",
    "OLD",
    "PART",
    "PRICE",
    "PRICES",
    "QUOTES",
    "RAW",
    "SAMPLE",
    "SPOT",
    "STOCKS",
    "TEST",
    "TICKS",
    "TRADES",
    "TRAIN",
    "WEEKLY",
];
/// Quote assets that English words end in.
const WORD_ENDINGS: [&str; 6] = ["ARS", "CAD", "COP", "RON", "RUB", "TRY"];
/// Quote assets in which no stock is priced.
const COIN_QUOTES: [&str; 10] =
    ["BGB", "BNB", "BTC", "DAI", "DOGE", "ETH", "PAX", "SOL", "TRX", "XRP"];
/// The longest tickers are those of India.
const TICKER_LETTERS_MAX: usize = 12;
/// How many folders above a file may have its symbol as their name.
const FOLDERS_MAX: usize = 3;

/// Options that supply what cannot be read from the files.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// Selects among the files' symbols; empty selects all. A single symbol also names the market of files
    /// that name none, or that all name one other. The form `BTC/USDT` specifies base and quote.
    pub symbols: Vec<String>,
    /// The zone of times that have none; the default is UTC.
    pub timezone: Option<Zone>,
    /// The length of candles that have no close time; by default it is inferred.
    pub interval: Option<Interval>,
    /// The order of day and month; by default it is inferred.
    pub date_order: Option<DateOrder>,
    /// The kinds and columns of tables; by default they are recognized.
    pub tables: Vec<TableStatement>,
    /// The user has said that the files are of stocks.
    pub are_stocks: bool,
    pub adjust: Adjust,
    /// The recording will only be converted. It keeps its dividends and splits apart from its prices.
    pub is_for_conversion: bool,
    /// The first time that is played, and the time after the last one. A bad row outside of them is left out.
    pub from: Option<Stamp>,
    pub to: Option<Stamp>,
    /// The seed of the price path inside candles.
    pub seed: u64,
    /// The settings of a book that is generated around quotes or depth bands.
    pub shape: protocol::synthetic::BookShape,
    /// Whether mark prices and funding rates are read.
    pub is_futures: bool,
    /// Files and folders whose candles are mark prices.
    pub marks: Vec<PathBuf>,
    /// The multiplier in a given symbol such as `100PEPEUSDT`, for files that have it without.
    pub multiplier: Option<u64>,
}

impl Options {
    pub(crate) fn wants(&self, symbol: &str) -> bool {
        self.symbols.is_empty() || self.symbols.iter().any(|given| is_same(given, symbol))
    }

    /// The symbol of a file that names none.
    pub(crate) fn only_symbol(&self) -> Result<String> {
        match self.symbols.as_slice() {
            [given] if !normalized(given).is_empty() => {
                Ok(pair(given).replace('/', "").to_uppercase())
            }
            _ => bail!(
                "neither the file nor its name says the symbol: give exactly one, as in \
                 `--symbols BTC/USDT`, or begin the file's name with it"
            ),
        }
    }

    /// Base and quote, if they were given.
    pub(crate) fn assets(&self, symbol: &str) -> Option<(String, String)> {
        let mut given = self.symbols.iter().filter(|given| is_same(given, symbol));
        let (base, quote) = given.find_map(|given| pair(given).split_once('/'))?;
        Some((normalized(base), normalized(quote)))
            .filter(|it| !it.0.is_empty() && !it.1.is_empty())
    }

    /// Base and quote as the symbol shows them. Tickers such as GBTC, IRON and HYUNDAI only look like pairs.
    pub(crate) fn usual_assets(&self, symbol: &str) -> (String, String) {
        let (base, quote) = assets(symbol);
        if !self.are_stocks || symbol != format!("{base}{quote}") {
            return (base, quote);
        }
        let is_priced_in_coin = COIN_QUOTES.contains(&quote.as_str()) && !is_quote(&base);
        if is_priced_in_coin || one_word(&[symbol]).is_none() {
            return (symbol.to_owned(), "USD".to_owned());
        }
        (base, quote)
    }
}

/// Whether a given symbol means one of a file. `AAPL/USD` also means `AAPL`, whose quote is the default.
pub(crate) fn is_same(given: &str, symbol: &str) -> bool {
    let (given, symbol) = (bare(given), bare(symbol));
    given == symbol || given.strip_suffix("USD") == Some(&symbol) && split_symbol(&symbol).is_none()
}

/// The power of ten by which a given symbol differs from that of a file.
pub(crate) fn multiplier_in(given: &str, symbol: &str) -> Option<u64> {
    let multiplier: u64 = bare(given).strip_suffix(&bare(symbol))?.parse().ok()?;
    (1..=9).any(|exponent| 10u64.pow(exponent) == multiplier).then_some(multiplier)
}

/// A symbol in capitals, and without the separator between its assets.
pub(crate) fn bare(symbol: &str) -> String {
    pair(symbol).replace(['/', '-', '_'], "").to_uppercase()
}

/// ccxt spells a contract `BTC/USDT:USDT`, with the asset in which it settles.
fn pair(symbol: &str) -> &str {
    symbol
        .split_once(':')
        .filter(|(pair, asset)| pair.ends_with(&format!("/{asset}")))
        .map_or(symbol, |it| it.0)
}

fn normalized(text: &str) -> String {
    text.chars().filter(|it| it.is_alphanumeric()).map(|it| it.to_ascii_uppercase()).collect()
}

/// Returns base and quote of `BTCUSDT`, `BTC-USDT-SWAP` or `BTCUSD_PERP`. The default quote is USD.
pub(crate) fn assets(symbol: &str) -> (String, String) {
    let words: Vec<String> = symbol.split(['-', '_', '/', ':']).map(normalized).collect();
    let apart = match words.as_slice() {
        [quote, base] if symbol.contains('-') && is_reversed(quote, base) => {
            Some((base.clone(), quote.clone()))
        }
        [base, quote, ..]
            if !base.is_empty()
                && (is_quote(quote) || symbol.contains('/') && !quote.is_empty()) =>
        {
            Some((base.clone(), quote.clone()))
        }
        _ => None,
    };
    apart.or_else(|| words.iter().find_map(|word| split_word(word))).unwrap_or_else(|| {
        let base =
            Some(normalized(symbol.trim_end_matches("-PERPETUAL"))).filter(|it| !it.is_empty());
        (base.unwrap_or_else(|| "BASE".to_owned()), "USD".to_owned())
    })
}

/// Upbit and Bittrex write the quote asset first, as in `KRW-BTC`. This recognizes the pairs that no venue has the other way.
fn is_reversed(first: &str, second: &str) -> bool {
    match first {
        "KRW" => !["USD", "EUR", "JPY"].contains(&second),
        "USDT" | "USD" => ["BTC", "ETH", "BNB", "SOL", "XRP"].contains(&second),
        "BTC" => ["ETH", "BNB", "SOL", "XRP"].contains(&second),
        _ => false,
    }
}

/// The pair in `KRW-BTC.csv`, with its base first.
fn reversed_in_name(name: &str) -> Option<String> {
    let mut words = name.split(|letter: char| !letter.is_alphanumeric() && letter != '-');
    words.find_map(|word| {
        let [quote, base, rest @ ..] = &Vec::from_iter(word.split('-'))[..] else { return None };
        let is_asset = base.len() > 1
            && base.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
            && base.bytes().any(|byte| byte.is_ascii_uppercase())
            && base.parse::<Interval>().is_err()
            && !COMMON_WORDS.contains(base);
        let is_last = rest.first().is_none_or(|next| !is_quote(next));
        (is_asset && is_last && is_reversed(quote, base)).then(|| format!("{base}_{quote}"))
    })
}

/// Like `split_symbol`, but a base asset keeps letters of any script.
fn split_word(word: &str) -> Option<(String, String)> {
    let (_, quote) = split_symbol(word)?;
    Some((word.strip_suffix(&quote)?.to_owned(), quote))
}

pub(crate) fn is_quote(word: &str) -> bool {
    split_symbol(&format!("XX{word}")).is_some_and(|(_, quote)| quote == word)
}

pub(crate) fn in_path(path: &Path) -> Option<String> {
    in_name(path.file_name()?.to_str()?)
}

/// The pair in `BTCUSD_PERP-trades-2024-01.csv`, `usdm_btcusdt_20240808.npz` or `WBTC_USDT-1m.feather`.
pub(crate) fn in_name(name: &str) -> Option<String> {
    let words: Vec<&str> = name.split(|it: char| !it.is_alphanumeric()).collect();
    let is_pair = |at: usize| words.get(at..).and_then(two_words);
    let in_words =
        || (0..words.len()).find_map(|at| is_pair(at).or_else(|| one_word(&words[at..])));
    reversed_in_name(name).or_else(|| is_pair(0)).or_else(|| of_binance(name)).or_else(in_words)
}

/// Binance's public data begins with the symbol, whatever its quote asset is.
fn of_binance(name: &str) -> Option<String> {
    let is_year = |word: &str| word.len() == 4 && word.starts_with("20");
    let is_symbol =
        |word: &str| word.chars().all(|it| it == '_' || it.is_alphanumeric() && !it.is_lowercase());
    let [symbol, _, year, _, ..] = *name.split('-').collect::<Vec<_>>() else { return None };
    (is_year(year) && is_symbol(symbol) && symbol.len() > 4).then(|| symbol.to_owned())
}

/// A base and a quote asset as the first two words.
fn two_words(words: &[&str]) -> Option<String> {
    let [base, quote, rest @ ..] = words else { return None };
    let is_capitals = |word: &str| !word.chars().any(char::is_lowercase);
    let is_alike = is_capitals(base) == is_capitals(quote);
    // It is a common word too, but Binance has this coin.
    let is_coin = *base == "DATA";
    let (base, quote) = (base.to_uppercase(), quote.to_uppercase());
    // The pair is the last two of `X_BTC_USDT`. freqtrade's futures repeat one asset, in which they settle.
    let next = rest.first().map(|it| it.to_uppercase());
    let is_last = next.is_none_or(|it| !is_quote(&it) || it == base || it == quote);
    let is_base = base.chars().any(char::is_alphabetic)
        && (is_coin || !COMMON_WORDS.contains(&base.as_str()))
        && base.to_lowercase().parse::<Interval>().is_err()
        // WBTC and STETH are assets, but BTCUSDT is a pair.
        && split_symbol(&base).is_none_or(|(before, _)| before.len() < 3);
    (is_alike && is_last && is_base && is_quote(&quote)).then(|| format!("{base}_{quote}"))
}

/// A pair as the first word. Bybit appends the year to it, and MetaTrader the interval.
fn one_word(words: &[&str]) -> Option<String> {
    let word = words.first()?.to_uppercase();
    let letters = word.trim_end_matches(|it: char| it.is_ascii_digit());
    let without_unit = letters.strip_suffix(['M', 'H', 'D']).filter(|_| letters.len() < word.len());
    let is_pair = |text: &&str| match split_symbol(text) {
        Some((_, quote)) if quote.starts_with("USD") => true,
        // Words such as ENTRY and YEARS end in an asset, but are not symbols.
        Some((base, quote)) if WORD_ENDINGS.contains(&quote.as_str()) => {
            base.len() > 2 && words[0] == word
        }
        other => other.is_some_and(|(base, _)| base.len() > 1),
    };
    let symbol = [word.as_str(), letters].into_iter().chain(without_unit).find(is_pair)?;
    let is_perpetual = words.get(1).is_some_and(|it| it.eq_ignore_ascii_case("PERP"));
    Some(if is_perpetual { format!("{symbol}_PERP") } else { symbol.to_owned() })
}

/// The pair in `BTCUSDT/1m/2024.csv`.
pub(crate) fn in_folders(path: &Path) -> Option<String> {
    let names =
        path.ancestors().skip(1).take(FOLDERS_MAX).filter_map(|it| it.file_name()?.to_str());
    names.filter(|name| !name.chars().any(char::is_lowercase)).find_map(in_name)
}

/// The ticker in `AAPL.csv` or `SPY_1d.parquet`.
pub(crate) fn ticker_in_name(name: &str) -> Option<String> {
    let word = name.split(|it: char| !it.is_alphanumeric()).next()?;
    let is_ticker = (2..=5).contains(&word.len()) && word.bytes().all(|it| it.is_ascii_uppercase());
    (is_ticker && !COMMON_WORDS.contains(&word)).then(|| word.to_owned())
}

/// The less usual tickers in `T.csv`, `MARUTI_1d.csv`, `^GSPC.csv`, `M&M.NS.csv` or `7203.T.csv`.
pub(crate) fn any_ticker_in_name(name: &str) -> Option<String> {
    let is_capitals = |word: &str, others: &str| {
        (1..=TICKER_LETTERS_MAX).contains(&word.len())
            && word.chars().all(|letter| letter.is_ascii_uppercase() || others.contains(letter))
    };
    let name = name.trim_start_matches('^');
    // Before Yahoo's code of an exchange, a ticker may have digits.
    if let Some((ticker, rest)) = name.split_once('.')
        && let Some((exchange, _)) = rest.split_once(['.', '_', '-', ' '])
        && exchange.len() <= 3
        && exchange != "CSV"
        && is_capitals(exchange, "")
        && is_capitals(ticker, "&-0123456789")
    {
        return Some(normalized(ticker)).filter(|ticker| !ticker.is_empty());
    }
    let word = name.split(|letter: char| !letter.is_alphanumeric() && letter != '&').next()?;
    let is_ticker = is_capitals(word, "&") && !COMMON_WORDS.contains(&word);
    Some(normalized(word)).filter(|ticker| is_ticker && !ticker.is_empty())
}

/// The ticker in `aapl.us.txt`, `PETR4.csv` or `ALL.csv`, for a stock of which nothing else says the symbol. A number may be a
/// year, and in `yahoo_aapl.csv` either word may be the ticker, so those names have none.
pub(crate) fn first_word_of_name(name: &str) -> Option<String> {
    let stem = name.split('.').next()?;
    let mut words = stem.split(|letter: char| !letter.is_ascii_alphanumeric());
    let word = words.next()?;
    let ticker = word.to_ascii_uppercase();
    let is_common = word != ticker && COMMON_WORDS.contains(&ticker.as_str());
    let is_possible = ticker.len() <= TICKER_LETTERS_MAX && has_letter(word) && !is_common;
    let is_no_ticker = |other: &str| {
        !has_letter(other)
            || COMMON_WORDS.contains(&other.to_ascii_uppercase().as_str())
            || other.to_ascii_lowercase().parse::<Interval>().is_ok()
    };
    (is_possible && words.all(is_no_ticker)).then_some(ticker)
}

fn has_letter(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_alphabetic())
}

/// The coin in `Bitcoin Cash_1_1_2024-2_1_2024_historical_data_coinmarketcap.csv`. Its rows do not have its ticker.
pub(crate) fn coin_in_name(name: &str) -> Option<String> {
    let (start, _) = name.split_once("_historical_data_coinmarketcap")?;
    let coin = normalized(start.split('_').next()?);
    if coin.is_empty() {
        return None;
    }
    // TRON is not T priced in RON.
    Some(if split_symbol(&coin).is_some() { format!("{coin}_USD") } else { coin })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_contract_may_be_spelled_as_in_ccxt() {
        let options = Options { symbols: vec!["SOL/USDT:USDT".to_owned()], ..Options::default() };
        assert!(options.wants("SOLUSDT"));
        assert_eq!(options.only_symbol().unwrap(), "SOLUSDT");
        assert_eq!(options.assets("SOLUSDT"), Some(("SOL".to_owned(), "USDT".to_owned())));
    }

    #[test]
    fn a_first_word_is_a_ticker_only_if_no_other_word_could_be() {
        for (name, expected) in [
            ("aapl.us.txt", "AAPL"),
            ("PETR4.csv", "PETR4"),
            ("msft_daily_2024-01.csv", "MSFT"),
            ("msft_1d.csv", "MSFT"),
            ("2024.csv", ""),
            ("yahoo_aapl.csv", ""),
            ("prices.csv", ""),
        ] {
            assert_eq!(first_word_of_name(name).unwrap_or_default(), expected, "{name}");
        }
    }

    #[test]
    fn the_pair_is_found_in_the_usual_names() {
        for (name, expected) in [
            ("BTCUSDT_1h.csv", "BTC/USDT"),
            ("WBTC_USDT-1m.feather", "WBTC/USDT"),
            ("WBTC_BTC-1m.feather", "WBTC/BTC"),
            ("STETH-USDT-2024-03.csv", "STETH/USDT"),
            ("BTC_FDUSD-1m.json", "BTC/FDUSD"),
            ("ETH_BTC_BTC-1h-futures.feather", "ETH/BTC"),
            ("binance_btc_usdt_1h.csv", "BTC/USDT"),
            ("ftx_btc_usd.csv", "BTC/USD"),
            ("Binance_ETHBTC_d.csv", "ETH/BTC"),
            ("BTCUSDT_USDT.csv", "BTC/USDT"),
            ("BTCEURI-1m-2024-03.csv", "BTC/EURI"),
            ("BTCTRY_1h.csv", "BTC/TRY"),
            ("BTCUSDT2024-03-01.csv.gz", "BTC/USDT"),
            ("EURUSDH1.csv", "EUR/USD"),
            ("BINANCE_SOLUSDT, 60.csv", "SOL/USDT"),
            ("data_btc.csv", ""),
            ("1h_btc.csv", ""),
            ("entry.csv", ""),
            ("1min_bars_ten_years.csv", ""),
        ] {
            let found =
                in_name(name).map(|it| assets(&it)).map(|(base, quote)| format!("{base}/{quote}"));
            assert_eq!(found.unwrap_or_default(), expected, "{name}");
        }
    }
}

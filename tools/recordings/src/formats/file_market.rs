//! Infers a file's venue and market, spot or futures, from its name and its folders.

use feed::url;

use super::layout::Column;
use super::vocabulary::means;
use crate::input::Input;
use crate::symbol::is_quote;

const FUTURES_WORDS: [&str; 6] = ["futures", "future", "perp", "perps", "perpetual", "usdm"];
const SPOT_WORD: &str = "spot";
/// Binance's public data has the market five folders above a file, as in `futures/um/daily/klines/BTCUSDT/1h`.
const FOLDERS_MAX: usize = 6;

/// The parts of a name such as `BINANCE_BTCUSDT.P, 60.csv` or `CME_MINI_MES1!, 5.csv`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct TradingViewName {
    pub(super) venue: String,
    pub(super) symbol: String,
    pub(super) is_perpetual: bool,
}

impl TradingViewName {
    pub(super) fn of(input: &Input) -> Option<TradingViewName> {
        input.names().find_map(TradingViewName::parse)
    }

    fn parse(name: &str) -> Option<TradingViewName> {
        let (market, interval) = name.split_once(',')?;
        let (venue, ticker) = market.rsplit_once('_')?;
        let has_interval = interval.trim_start().starts_with(|first: char| first.is_ascii_digit());
        // In `BTC_USDT, 60.csv`, somebody has renamed the file.
        if !has_interval || market.chars().any(char::is_lowercase) || is_quote(ticker) {
            return None;
        }
        let perpetual = ticker.strip_suffix(".P").or_else(|| ticker.strip_suffix("PERP"));
        let symbol =
            perpetual.unwrap_or(ticker).replace(|letter: char| !letter.is_alphanumeric(), "");
        let name = TradingViewName {
            venue: venue.to_lowercase(),
            symbol,
            is_perpetual: perpetual.is_some(),
        };
        (!name.symbol.is_empty() && !name.venue.is_empty()).then_some(name)
    }

    pub(super) fn market(&self) -> &'static str {
        match self.venue.as_str() {
            _ if !self.is_perpetual => "spot",
            "binance" if self.symbol.ends_with("USD") => "coinm",
            "binance" => "usdm",
            _ => "futures",
        }
    }
}

/// Whether a word means spot, or a kind of futures.
pub(super) fn is_market_word(word: &str) -> bool {
    let word = word.to_lowercase();
    [SPOT_WORD, "swap", "linear", "inverse"]
        .iter()
        .chain(&FUTURES_WORDS)
        .any(|known| *known == word)
}

/// The value in `symbol=ETHUSDT/year=2024/part-0.parquet`, as Arrow, Spark and DuckDB partition a table.
pub(super) fn in_partition(input: &Input, column: Column) -> Option<String> {
    let path = std::path::absolute(&input.path).ok()?;
    path.ancestors().skip(1).find_map(|folder| {
        let (name, value) = folder.file_name()?.to_str()?.split_once('=')?;
        let value = url::decoded(value)?;
        (means(name, column) && !value.is_empty()).then(|| value.to_uppercase())
    })
}

/// Whether the file is of futures or of spot; `None` unless a word in its name or a whole folder name says so.
pub(super) fn is_of_futures(input: &Input) -> Option<bool> {
    let words = input.names().flat_map(|name| name.split(|letter: char| !letter.is_alphanumeric()));
    let folders = input.path.ancestors().skip(1).take(FOLDERS_MAX);
    let folders = folders.filter_map(|folder| folder.file_name()?.to_str());
    words.chain(folders).map(str::to_lowercase).find_map(|word| {
        let is_futures = FUTURES_WORDS.contains(&word.as_str());
        (is_futures || word == SPOT_WORD).then_some(is_futures)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_of_tradingview_has_the_venue_and_the_market() {
        for (name, expected) in [
            ("BINANCE_BTCUSDT, 60.csv", "binance spot BTCUSDT"),
            ("BINANCE_BTCUSDT.P, 60_a1b2c.csv", "binance usdm BTCUSDT"),
            ("BINANCE_BNBUSDTPERP, 1D.csv", "binance usdm BNBUSDT"),
            ("BYBIT_ETHUSDT.P, 15 (1).csv", "bybit futures ETHUSDT"),
            ("BATS_BRK.B, 1D.csv", "bats spot BRKB"),
            ("CME_MINI_MES1!, 5.csv", "cme_mini spot MES1"),
            ("BTC_USDT, 60.csv", ""),
            ("my_prices, 2024.csv", ""),
        ] {
            let found = TradingViewName::parse(name)
                .map(|found| format!("{} {} {}", found.venue, found.market(), found.symbol));
            assert_eq!(found.unwrap_or_default(), expected, "{name}");
        }
    }
}

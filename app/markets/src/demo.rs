//! Adds symbols with generated prices to the demo's venue, as tables of a configuration file.

use std::collections::BTreeSet;

use anyhow::{Context, Result, anyhow, ensure};
use cli_support::escaped::Escaped;
use cli_support::text::decimal;
use config::generated::{self, Generated};
use config::{Config, history};
use demo_flags::generated::PriceFlags;
use marketdata::names::{CONTRACT_SUFFIX, DEFAULT_SYMBOLS_WORD, Pair};
use protocol::{Price, SCALE};
use toml::{Table, Value, toml};

use crate::demo_stocks::DemoStocks;

/// The symbols and accounts that every demo has, as a configuration file.
pub const VENUE: &str = include_str!("demo.toml");
/// The symbol that no bot trades, on spot and on `/fapi`.
pub const QUIET_SYMBOL: &str = "LTCUSDT";
/// What the demo has beside the symbols of its file, unless `--symbols` names others.
const DEFAULT_SYMBOLS: &str = "SOLUSDT XRPUSDT DOGEUSDT ADAUSDT TRXUSDT LINKUSDT AVAXUSDT DOTUSDT SUIUSDT PEPEUSDT \
    BTCUSDC USDCUSDT ETHBTC BNBBTC BNBETH SOLBTC ETHUSDT.P BNBUSDT.P SOLUSDT.P XRPUSDT.P DOGEUSDT.P";
const LISTS: [&str; 2] = ["instrument", "contract"];
const SYMBOLS_MAX: usize = 5_000;

/// Reads the values of `--symbols`.
pub fn parse_pairs(texts: &[String]) -> Result<Vec<Pair>> {
    ensure!(texts.len() <= SYMBOLS_MAX, "--symbols takes at most {SYMBOLS_MAX} symbols");
    let mut pairs = Vec::new();
    for text in texts.iter().filter(|text| !text.trim().is_empty()) {
        if text.trim() == DEFAULT_SYMBOLS_WORD {
            pairs.extend(default_pairs());
        } else {
            pairs.push(
                Pair::parse(text)
                    .map_err(|cause| anyhow!("--symbols {}: {cause}", Escaped(text)))?,
            );
        }
    }
    Ok(pairs)
}

fn default_pairs() -> impl Iterator<Item = Pair> {
    DEFAULT_SYMBOLS.split_whitespace().flat_map(Pair::parse)
}

fn list_name(pair: &Pair) -> &'static str {
    if pair.is_contract { "contract" } else { "instrument" }
}

/// Everything that does not depend on the price is as in the first table of its kind in `demo`.
fn table_of(pair: &Pair, demo: &Table) -> Result<Table> {
    let listing = pair.listing().with_context(|| {
        format!("--symbols {pair}: its price would not fit into 8 decimal places: take another quote asset")
    })?;
    let first = demo.get(list_name(pair)).and_then(|tables| tables.get(0)?.as_table());
    let mut table = first.context("the demo has no symbol of this kind")?.clone();
    table.remove("index");
    let tick = decimal(listing.tick);
    let step = decimal(listing.step);
    let market_max = decimal(Price(listing.quantity_max.0 / 10));
    let market_step = if pair.is_contract { step.as_str() } else { "0" };
    table.extend(toml! {
        symbol = (pair.symbol())
        base = (pair.base.as_str())
        quote = (pair.quote.as_str())
        reference_price = (decimal(listing.price))
        price_filter = { min_price = (tick.as_str()), max_price = (decimal(listing.price_max)), tick_size = (tick.as_str()) }
        lot_size = { min_qty = (step.as_str()), max_qty = (decimal(listing.quantity_max)), step_size = (step.as_str()) }
        market_lot_size = { min_qty = market_step, max_qty = market_max, step_size = market_step }
    });
    let filter = if pair.is_contract { "min_notional" } else { "notional" };
    table[filter]["min_notional"] = decimal(listing.notional_min).into();
    Ok(table)
}

/// What the command line says about the demo's prices.
#[derive(Debug, Clone, Default)]
pub struct DemoMarket {
    /// They replace all pairs and contracts.
    pub stocks: Option<DemoStocks>,
    pub named: Vec<Pair>,
    pub has_default_symbols: bool,
    pub prices: PriceFlags,
    pub seed: u64,
    /// Otherwise the symbols have only a history.
    pub moves: bool,
}

impl DemoMarket {
    pub fn generated(&self, has_book: bool) -> Generated {
        Generated {
            seed: history::seed_of_flag(self.seed),
            volatility: self.prices.volatility.unwrap_or(SCALE),
            trend: self.prices.trend.unwrap_or(0),
            has_book,
            is_stock: false,
            session: None,
        }
    }

    pub fn adds_default_symbols(&self) -> bool {
        self.has_default_symbols && self.named.is_empty() && self.stocks.is_none()
    }

    /// The stored symbols that the command line names.
    pub fn named_symbols(&self) -> BTreeSet<String> {
        let stocks = self.stocks.iter().flat_map(DemoStocks::instruments).filter_map(symbol_of);
        self.named.iter().map(Pair::symbol).chain(stocks).collect()
    }

    /// The symbols and accounts with which a new demo begins.
    pub fn venue(&self) -> Result<Table> {
        let usual = VENUE.parse().context("the demo's venue")?;
        match &self.stocks {
            Some(stocks) => stocks.venue(usual),
            None => Ok(usual),
        }
    }

    /// The configuration of the demo's venue. Its local settings are the defaults.
    pub fn configuration(&self) -> Result<Config> {
        let mut venue = self.venue()?;
        self.add_to(&mut venue)?;
        Ok(config::parse(&config::text_of(&venue)?, "the demo's venue")?)
    }

    /// Adds the symbols that `venue` lacks, and says for each of its symbols where its prices come from.
    pub fn add_to(&self, venue: &mut Table) -> Result<()> {
        let demo: Table = VENUE.parse().context("the demo's venue")?;
        let defaults =
            if self.adds_default_symbols() { default_pairs().collect() } else { Vec::new() };
        let named = self.named_symbols();
        let of_demo = symbols(&demo);
        let mut present = symbols(venue);
        for pair in self.named.iter().chain(&defaults) {
            if present.insert(pair.symbol()) {
                let tables = venue.entry(list_name(pair)).or_insert(Value::Array(Vec::new()));
                tables
                    .as_array_mut()
                    .context("a list of tables")?
                    .push(table_of(pair, &demo)?.into());
            }
        }
        if let Some((stocks, Value::Array(tables))) =
            self.stocks.as_ref().zip(venue.get_mut("instrument"))
        {
            let is_new =
                |stock: &&Table| symbol_of(stock).is_some_and(|symbol| !present.contains(&symbol));
            tables.extend(stocks.instruments().iter().filter(is_new).cloned().map(Value::from));
        }
        for list in LISTS {
            let tables = venue.get_mut(list).and_then(Value::as_array_mut);
            for table in tables.into_iter().flatten().filter_map(Value::as_table_mut) {
                let symbol = table.get("symbol").and_then(Value::as_str).unwrap_or_default();
                let is_quiet = symbol.trim_end_matches(CONTRACT_SUFFIX) == QUIET_SYMBOL;
                let is_still = !self.moves || (is_quiet && !named.contains(symbol));
                // The demo's bots make the books of the others in its file.
                let has_book = is_quiet || !of_demo.contains(symbol);
                table.insert(history::SEED_KEY.to_owned(), history::seed_of_flag(self.seed).into());
                table.remove(generated::KEY);
                if !is_still {
                    table.insert(generated::KEY.to_owned(), self.generated_table(has_book).into());
                }
            }
        }
        Ok(())
    }

    fn generated_table(&self, has_book: bool) -> Table {
        let mut table = toml! {
            seed = (history::seed_of_flag(self.seed))
            book = has_book
        };
        table.extend(self.prices.values().map(|(key, value)| (key.to_owned(), value.into())));
        if self.prices.intraday {
            table.insert("intraday".to_owned(), true.into());
        }
        table
    }
}

fn symbols(venue: &Table) -> BTreeSet<String> {
    let tables = LISTS.iter().filter_map(|list| venue.get(*list)?.as_array()).flatten();
    tables.filter_map(Value::as_table).filter_map(symbol_of).collect()
}

fn symbol_of(table: &Table) -> Option<String> {
    Some(table.get("symbol")?.as_str()?.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_symbol_can_be_written_as_the_usual_clients_write_it() {
        for text in ["SOLUSDT", " solusdt ", "SOL/USDT", "SOL-USDT", "sol_usdt"] {
            assert_eq!(Pair::parse(text).unwrap().symbol(), "SOLUSDT", "{text}");
        }
        for text in ["1000PEPEUSDT.P", "1000PEPE/USDT:USDT", "1000pepeusdt.p", "1000PEPEUSDT_PERP"]
        {
            assert_eq!(Pair::parse(text).unwrap().symbol(), "1000PEPEUSDT.P", "{text}");
        }
        for text in
            ["SOL", "USDT", "USDT/USDT", "SOL/", "S\"OLUSDT", "A/B/C", "SOL USDT", "BTCUSDT_250627"]
        {
            assert!(Pair::parse(text).is_err(), "{text}");
        }
    }
}

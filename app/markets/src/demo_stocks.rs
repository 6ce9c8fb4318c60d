//! The demo's venue with `--stocks`: the stocks of a configuration file, and the demo's own accounts.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use cli_support::escaped::Escaped;
use demo_flags::generated::hours_around_the_clock;
use marketdata::names::DEFAULT_SYMBOLS_WORD;
use toml::{Table, Value, toml};

/// The stock exchange that is part of the program.
pub const CONFIGURATION: &str = include_str!("../../../docs/reference/stocks.toml");
/// The price of a stock that only `--symbols` names.
const OTHER_PRICE: &str = "100";
pub const SYMBOL_LENGTH_MAX: usize = 14;
/// Shorter than at a real exchange, so that nobody has to wait for it.
pub const VOLATILITY_AUCTION_S: i64 = 30;
const CASH: &str = "100000000";
const SHARES: &str = "100000";
/// The two words of the made-up names. The lengths have no common divisor, so no name occurs twice.
const BRANDS: [&str; 17] = [
    "Avrelo", "Brondal", "Calvorn", "Dunmarr", "Elvikon", "Fenrova", "Galdrin", "Halvexa",
    "Istrone", "Jorvana", "Kelmor", "Lunvard", "Mervato", "Norbrio", "Orlavin", "Pelgrova",
    "Quorvex",
];
const SECTORS: [&str; 11] = [
    "Foods", "Energy", "Motors", "Bank", "Health", "Systems", "Mining", "Freight", "Media",
    "Retail", "Telecom",
];

/// **Invariants:** there is at least one table, and each has a `symbol` and a `base`.
#[derive(Debug, Clone)]
pub struct DemoStocks {
    instruments: Vec<Table>,
    /// The fees and the rate limits.
    terms: Table,
}

impl DemoStocks {
    /// The stocks that `--symbols` names, or else all of the shipped file.
    pub fn shipped(symbols: &[String]) -> Result<DemoStocks> {
        let mut stocks = DemoStocks::of_file(CONFIGURATION)?;
        for (index, stock) in stocks.instruments.iter_mut().enumerate() {
            let name =
                format!("{} {}", BRANDS[index % BRANDS.len()], SECTORS[index % SECTORS.len()]);
            stock.insert("name".to_owned(), name.into());
            // Tests move prices faster than this filter's average follows. The daily limit remains.
            stock.remove("percent_price");
            stock["trading"]["volatility_auction_s"] = VOLATILITY_AUCTION_S.into();
        }
        let mut named = Vec::new();
        for symbol in symbols.iter().map(|symbol| symbol.trim()).filter(|symbol| !symbol.is_empty())
        {
            if symbol == DEFAULT_SYMBOLS_WORD {
                named.extend_from_slice(&stocks.instruments);
            } else {
                named.push(stocks.table_of(&symbol.to_uppercase())?);
            }
        }
        let mut seen = BTreeSet::new();
        named.retain(|stock| seen.insert(stock["symbol"].to_string()));
        if !named.is_empty() {
            stocks.instruments = named;
        }
        Ok(stocks)
    }

    /// The spot instruments of a valid configuration.
    pub fn of_file(text: &str) -> Result<DemoStocks> {
        let mut file: Table = text.parse()?;
        let defaults = file.get("instrument_defaults").and_then(Value::as_table);
        let tables = file.get("instrument").and_then(Value::as_array).into_iter().flatten();
        let mut instruments = Vec::new();
        for own in tables.filter_map(Value::as_table) {
            let mut table = defaults.cloned().unwrap_or_default();
            table.extend(own.clone());
            table.remove("names");
            match table.remove("symbols") {
                Some(Value::Array(symbols)) => {
                    instruments.extend(symbols.into_iter().map(|symbol| renamed(&table, symbol)))
                }
                _ => instruments.push(table),
            }
        }
        ensure!(!instruments.is_empty(), "the file has no [[instrument]]");
        if let Some(Value::Table(fees)) = file.get_mut("fees") {
            // The file's accounts are left out.
            fees.remove("account");
        }
        file.retain(|key, _| ["fees", "rate_limit"].contains(&key));
        Ok(DemoStocks { instruments, terms: file })
    }

    fn table_of(&self, symbol: &str) -> Result<Table> {
        if let Some(known) =
            self.instruments.iter().find(|stock| stock["symbol"].as_str() == Some(symbol))
        {
            return Ok(known.clone());
        }
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
        ensure!(
            symbol.len() <= SYMBOL_LENGTH_MAX && symbol.bytes().all(is_allowed),
            "--symbols {}: a stock has up to {SYMBOL_LENGTH_MAX} letters, digits, `.` and `-`, as in ACME",
            Escaped(symbol)
        );
        let mut table = renamed(&self.instruments[0], symbol.into());
        table["reference_price"] = OTHER_PRICE.into();
        table.remove("name");
        Ok(table)
    }

    pub fn first(mut self, count: usize) -> DemoStocks {
        self.instruments.truncate(count.max(1));
        self
    }

    /// Replaces the trading hours, so that the market is open but for some seconds around this second of the UTC day.
    pub fn around_the_clock(mut self, day_end: u64) -> DemoStocks {
        let entries = hours_around_the_clock(day_end).map(|(time, status)| {
            toml! {
                days = "mon-sun"
                time = time
                status = status
            }
        });
        for calendar in self.instruments.iter_mut().filter_map(|stock| stock.get_mut("calendar")) {
            let mut kept = calendar.as_table().cloned().unwrap_or_default();
            kept.retain(|key, _| ["trading_days", "daily_price_limit"].contains(&key));
            kept.insert("entries".to_owned(), entries.to_vec().into());
            *calendar = kept.into();
        }
        self
    }

    pub(crate) fn instruments(&self) -> &[Table] {
        &self.instruments
    }

    /// Gives the accounts of the usual demo these stocks in place of its symbols.
    pub(crate) fn venue(&self, mut usual: Table) -> Result<Table> {
        let mut balances = Table::new();
        for (field, amount) in [("base", SHARES), ("quote", CASH)] {
            let assets = self.instruments.iter().filter_map(|stock| stock.get(field)?.as_str());
            balances.extend(assets.map(|asset| (asset.to_owned(), amount.into())));
        }
        let mut accounts = usual.remove("account").context("the demo has no accounts")?;
        for account in accounts.as_array_mut().into_iter().flatten() {
            account["balances"] = balances.clone().into();
        }
        let mut venue = self.terms.clone();
        venue.insert("instrument".to_owned(), self.instruments.clone().into());
        venue.insert("account".to_owned(), accounts);
        Ok(venue)
    }
}

fn renamed(table: &Table, symbol: Value) -> Table {
    let mut table = table.clone();
    table.insert("base".to_owned(), symbol.clone());
    table.insert("symbol".to_owned(), symbol);
    table
}

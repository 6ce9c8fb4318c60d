//! The venue, market and symbol of a table's rows.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};

use super::columns::Columns;
use super::file_market::{TradingViewName, in_partition, is_of_futures};
use super::layout::{Column, Layout, Publisher};
use super::number::is_missing;
use super::row::{Name, UNKNOWN_VENUE};
use super::table::Table;
use crate::input::Input;
use crate::symbol::{Options, SYMBOLS_MAX};

const NAME_BYTES_MAX: usize = 100;
/// As in OKX's `BTC-USDT-SWAP`.
const SWAP_SUFFIX: &str = "-SWAP";

/// The symbols of one table.
pub(super) struct Names {
    pub(super) all: Vec<Name>,
    options: Options,
    /// The name of every row, apart from what its own cells say.
    common: Name,
    has_columns: bool,
    /// By the cells of venue, market and symbol, and by their normal form: the index in `all`, if it is selected.
    indices: BTreeMap<Vec<u8>, Option<usize>>,
    key: Vec<u8>,
}

impl Names {
    /// `symbol` is that of the whole table; it is `None` if a column has it.
    pub(super) fn new(
        input: &Input,
        columns: &Columns,
        symbol: Option<String>,
        options: &Options,
    ) -> Names {
        let is_futures = is_of_futures(input);
        let is_guessed = is_futures.is_none();
        let of_tradingview = TradingViewName::of(input);
        let (venue, market, is_market_guessed) = match (columns.publisher, &of_tradingview) {
            (Publisher::Binance, _) => {
                let market =
                    binance_market(columns, symbol.as_deref().unwrap_or_default(), is_futures);
                ("binance", market, is_guessed && columns.layout == Layout::Candles)
            }
            (Publisher::Databento, _) => ("databento", "dbn", false),
            (_, Some(name)) => (name.venue.as_str(), name.market(), false),
            _ if is_guessed && input.names().any(|name| name.contains(SWAP_SUFFIX)) => {
                (UNKNOWN_VENUE, "swap", false)
            }
            _ => (
                UNKNOWN_VENUE,
                if is_futures == Some(true) { "futures" } else { "spot" },
                is_guessed,
            ),
        };
        let mut common = Name {
            venue: venue.into(),
            market: market.into(),
            symbol: symbol.clone().unwrap_or_default(),
            is_market_guessed,
        };
        if let Some(venue) = columns.venue.clone().or_else(|| in_partition(input, Column::Venue)) {
            set_venue(&mut common, &venue, columns.publisher);
        }
        let has_columns = Column::MARKET.into_iter().any(|column| columns.has(column));
        let all = if has_columns { Vec::new() } else { vec![common.clone()] };
        Names {
            all,
            options: options.clone(),
            common,
            has_columns,
            indices: BTreeMap::new(),
            key: Vec::new(),
        }
    }

    /// The index of the row's name, or `None` if its symbol is not selected.
    pub(super) fn of_row(&mut self, table: &Table) -> Result<Option<usize>> {
        if !self.has_columns {
            return Ok(Some(0));
        }
        self.key.clear();
        for column in Column::MARKET {
            self.key.extend_from_slice(table.cell(column));
            self.key.push(0xff);
        }
        if let Some(index) = self.indices.get(&self.key) {
            return Ok(*index);
        }
        let name = self.read(table)?;
        let normal =
            [&name.venue, &name.market, &name.symbol].map(|it| it.as_bytes()).join(&b"\xfe"[..]);
        let index = match self.indices.get(&normal) {
            Some(index) => *index,
            None => self.add(name)?,
        };
        ensure!(
            self.indices.len() < 4 * SYMBOLS_MAX,
            "too many spellings of symbols: split the file"
        );
        self.indices.extend([(self.key.clone(), index), (normal, index)]);
        Ok(index)
    }

    fn read(&self, table: &Table) -> Result<Name> {
        let mut name = self.common.clone();
        if table.has(Column::Symbol) {
            name.symbol = table.read(Column::Symbol, word)?.to_uppercase();
        }
        if name.is_market_guessed && name.symbol.ends_with(SWAP_SUFFIX) {
            "swap".clone_into(&mut name.market);
            name.is_market_guessed = false;
        }
        if !is_missing(table.cell(Column::Venue)) {
            set_venue(&mut name, &table.read(Column::Venue, word)?, table.shape.columns.publisher);
        }
        if table.has(Column::Market) {
            name.market = table.read(Column::Market, word)?.to_lowercase();
            name.is_market_guessed = false;
        }
        Ok(name)
    }

    fn add(&mut self, name: Name) -> Result<Option<usize>> {
        ensure!(self.all.len() < SYMBOLS_MAX, "more than {SYMBOLS_MAX} symbols: split the file");
        let index = self.options.wants(&name.symbol).then_some(self.all.len());
        self.all.push(name);
        Ok(index)
    }
}

fn word(cell: &[u8]) -> Result<String> {
    let text = str::from_utf8(cell).ok().map(str::trim);
    let text = text.filter(|it| (1..=NAME_BYTES_MAX).contains(&it.len()));
    text.map(str::to_owned).with_context(|| format!("not 1 to {NAME_BYTES_MAX} bytes of UTF-8"))
}

fn binance_market(columns: &Columns, symbol: &str, is_futures: Option<bool>) -> &'static str {
    let is_delivered_in_coin =
        symbol.split_once("USD_").is_some_and(|it| it.1 == "PERP" || it.1.starts_with('2'));
    // Only the trades of spot have this column.
    let has_best_match = columns.names.iter().any(|name| name.to_lowercase().ends_with("match"));
    match columns.layout {
        _ if is_delivered_in_coin => "coinm",
        Layout::Trades | Layout::AggregateTrades if has_best_match => "spot",
        Layout::Candles if !is_futures.unwrap_or(columns.has_header) => "spot",
        _ => "usdm",
    }
}

/// Sets the venue, and the market if the venue's name has it, as those of Tardis and of our own exports do.
fn set_venue(name: &mut Name, written: &str, publisher: Publisher) {
    let written = written.to_lowercase();
    let is_tardis = publisher == Publisher::Tardis;
    let (venue, market) = match (written.as_str(), written.rsplit_once('-')) {
        ("binance-futures", _) => ("binance", "usdm"),
        ("binance-delivery", _) => ("binance", "coinm"),
        (_, Some(("bitget" | "bitget-usdt" | "bitget-usdc" | "bitget-coin", "futures"))) => {
            ("bitget", "mix")
        }
        (venue @ ("bitmex" | "bybit" | "cryptofacilities" | "deribit" | "hyperliquid"), _)
            if is_tardis =>
        {
            (venue, "futures")
        }
        (_, Some((venue, "dm" | "derivatives"))) => (venue, "futures"),
        (
            _,
            Some(both @ (_, "spot" | "futures" | "swap" | "options" | "usdm" | "coinm" | "dbn")),
        ) => both,
        (venue, _) if is_tardis => (venue, "spot"),
        (venue, _) => return venue.clone_into(&mut name.venue),
    };
    name.venue = venue.to_owned();
    name.market = market.to_owned();
    name.is_market_guessed = false;
}

//! Advice that proposes `--symbols`, `--feed` or `--mirror`. It parses the client's text as these flags do, and
//! proposes a flag only for a value that they accept.

use std::collections::BTreeMap;

use marketdata::names::{Pair, VENUE_NAMES};

use crate::options::{Options, Time};
use crate::state::Views;
use crate::state::venues::Venues;

/// A longer list is not repeated. The advice still works, because `--symbols` may be given twice.
const REPEATED_SYMBOLS_MAX: usize = 12;
const SYMBOL_FORM: &str = "a symbol has two assets, in capital letters and digits, as in BTCUSDT";

/// The flags of this start that matter for a missing symbol.
#[derive(Debug)]
pub(super) struct StartFlags {
    pub(super) is_recorded: bool,
    generated_symbols: Vec<String>,
    pub(super) example_stock: Option<String>,
    stock_symbols: BTreeMap<String, String>,
}

impl StartFlags {
    pub(super) fn of(options: &Options) -> StartFlags {
        StartFlags {
            is_recorded: options.time != Time::Machine,
            generated_symbols: options.generated_symbols.clone(),
            example_stock: options.example_stock.clone(),
            stock_symbols: options.stock_symbols.clone(),
        }
    }

    pub(super) fn missing_symbol(&self, symbol: &str, is_futures: bool) -> String {
        if symbol.starts_with('[') {
            return "one of these is missing: compare them with exchangeInfo".to_owned();
        }
        if let Some(listed) = self.stock_symbols.get(&symbol.to_uppercase()) {
            return format!("write the symbol as {listed}");
        }
        if let Some(stock) = &self.example_stock {
            return other_stock(symbol, stock);
        }
        let pair = match written_correctly(symbol) {
            Ok(pair) => Pair { is_contract: is_futures, ..pair },
            Err(advice) => return advice,
        };
        if self.is_recorded && self.generated_symbols.is_empty() {
            return format!("add its recording{}", if is_futures { " and --futures" } else { "" });
        }
        if pair.listing().is_none() {
            return "its price would not fit into 8 decimal places: take another quote asset"
                .to_owned();
        }
        // The flag replaces the default symbols, which the bot may need too.
        let mut symbols = vec![pair.to_string()];
        if self.generated_symbols.len() <= REPEATED_SYMBOLS_MAX {
            symbols.extend_from_slice(&self.generated_symbols);
        }
        format!("start again, and add --symbols {}", symbols.join(","))
    }
}

fn other_stock(symbol: &str, example: &str) -> String {
    if symbol.eq_ignore_ascii_case(example) {
        return format!("write the symbol as {example}");
    }
    format!("take a stock of /api/v3/exchangeInfo, such as {example}")
}

/// Errors: the advice for a symbol that no venue writes like this.
pub(super) fn written_correctly(symbol: &str) -> Result<Pair, String> {
    match Pair::meant_by(symbol) {
        Some(pair) if pair.name() == symbol => Ok(pair),
        _ if let Some(Ok(pair)) = symbol.strip_suffix("_BITGET").map(Pair::parse) => {
            Err(format!("it is the name of a mirror: start with --mirror bitget:{}", pair.name()))
        }
        _ if let Some(name) = corrected_name(symbol) => Err(format!("write the symbol as {name}")),
        _ => Err(SYMBOL_FORM.to_owned()),
    }
}

/// The name that the symbol may mean. Its quote asset is a known one, so `BTC-PERP` has none.
pub(super) fn corrected_name(symbol: &str) -> Option<String> {
    let name = Pair::meant_by(symbol)?.name();
    Pair::parse(&name).is_ok().then_some(name)
}

/// The advice for a book that no feed has. Without a venue, any will do.
pub fn missing_feed(symbol: &str, venue: Option<&str>, views: &Views) -> String {
    let venues = &views.venues;
    if let Some(stock) = views.market.instruments().next().filter(|first| first.is_stock())
        && Pair::parse(symbol).is_err()
    {
        return format!(
            "other venues have no stocks; take a stock of this exchange, such as {}",
            stock.symbol()
        );
    }
    let name = match written_correctly(&symbol.to_uppercase()) {
        Ok(pair) => pair.name(),
        Err(advice) => return advice,
    };
    match venue {
        Some(venue) if VENUE_NAMES.contains(&venue) => format!("start with --feed {venue}:{name}"),
        Some(venue) => format!("there is no venue {venue}: take one of {}", VENUE_NAMES.join(", ")),
        None if are_generated(venues) => format!("start with --feed generated:{name}"),
        None => format!("start with --feed {name}"),
    }
}

/// The advice for a symbol that is not mirrored.
pub fn missing_mirror(symbol: &str, venues: &Venues) -> String {
    let venue = if are_generated(venues) { "generated-a" } else { "binance" };
    match written_correctly(&symbol.to_uppercase()) {
        Ok(pair) => format!("start with --mirror {venue}:{}", pair.name()),
        Err(advice) => advice,
    }
}

/// One feed cannot follow both generated and real venues.
fn are_generated(venues: &Venues) -> bool {
    venues.feeds.sources().any(|source| source.definition().venue.as_str().starts_with("generated"))
}

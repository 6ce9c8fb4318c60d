//! Checks of the names in a rule against the venue.

use marketdata::Interval;

use super::fields::suggestion;
use super::target::{Target, fits};
use super::types::{Action, Api, Rule, Via};

const NAME_LENGTH_MAX: usize = 64;
/// The streams of a symbol, other than candles and books.
const SYMBOL_STREAMS: &str = "trade aggTrade bookTicker bestBidAsk ticker miniTicker ticker_1h ticker_4h ticker_1d \
                              avgPrice referencePrice auction orders mirror";
/// Streams about other venues, whose symbols need not be ours.
const VENUE_STREAMS: [&str; 2] = ["obi", "consolidated"];
const MARKET_STREAMS: &str =
    "!bookTicker !miniTicker@arr !ticker@arr !ticker_1h@arr !ticker_4h@arr !ticker_1d@arr";

/// The streams of a contract, other than candles and books, and those of all contracts.
const CONTRACT_STREAMS: &str =
    "trade aggTrade bookTicker ticker miniTicker markPrice markPrice@1s markPrice@3s forceOrder";
const FUTURES_MARKET_STREAMS: &str = "!bookTicker !miniTicker@arr !ticker@arr !markPrice@arr \
                                      !markPrice@arr@1s !markPrice@arr@3s !forceOrder@arr";

/// The accounts and symbols that exist.
#[derive(Debug, Clone, Default)]
pub struct VenueNames {
    pub accounts: Vec<String>,
    /// Of spot.
    pub symbols: Vec<String>,
    /// The stored symbol of each contract, and the one that the futures API shows.
    pub contracts: Vec<(String, String)>,
}

/// Checks the name of a rule or a lane.
pub fn check_name(name: &str) -> Result<(), String> {
    let is_plain = name.bytes().all(|it| it.is_ascii_alphanumeric() || b"._-".contains(&it));
    let is_valid = is_plain && (1..=NAME_LENGTH_MAX).contains(&name.len());
    is_valid.then_some(()).ok_or_else(|| {
        format!(
            "a name has 1 to {NAME_LENGTH_MAX} letters, digits, `.`, `_` or `-`: choose another"
        )
    })
}

impl Rule {
    /// Checks the names in the rule. If it has a symbol, it then has the API of that symbol, and the symbol as that
    /// API shows it.
    ///
    /// Errors: the rule names something that does not exist, so it can never match.
    pub(crate) fn resolve_names(&mut self, venue: &VenueNames) -> Result<(), String> {
        if let Some(account) = self.account.as_ref().filter(|it| !venue.accounts.contains(it)) {
            return Err(unknown("account", account, venue.accounts.iter()));
        }
        if let Some(symbol) = &self.symbol {
            let (api, shown) = self.resolve_symbol(symbol, venue)?;
            (self.api, self.symbol) = (Some(api), Some(shown));
        }
        let is_named = |it: &&String| self.symbol.as_ref().is_none_or(|symbol| symbol == *it);
        let symbols: Vec<&String> = venue.symbols.iter().filter(is_named).collect();
        let contracts: Vec<&String> =
            venue.contracts.iter().map(|it| &it.1).filter(is_named).collect();
        let fits_any = |pattern| {
            self.api != Some(Api::Futures) && fits_spot_stream(pattern, &symbols)
                || self.api != Some(Api::Spot) && fits_futures_stream(pattern, &contracts)
        };
        let unknown = self.on.iter().find(|target| match target {
            Target::Stream(pattern) => !fits_any(pattern),
            _ => false,
        });
        unknown.map_or(Ok(()), |target| {
            Err(format!(
                "the rule can never match, because no stream fits {target}: use a pattern such as stream:*@depth*"
            ))
        })
    }

    /// A symbol that spot and futures both have is spot's, unless the rule can only be about futures.
    fn resolve_symbol(&self, symbol: &str, venue: &VenueNames) -> Result<(Api, String), String> {
        let allows = |api| {
            self.api.is_none_or(|it| it == api)
                && self.on.iter().any(|it| it.exists_in(api))
                && (api, self.via) != (Api::Futures, Some(Via::Fix))
        };
        let spot = venue.symbols.iter().filter(|_| allows(Api::Spot));
        if spot.clone().any(|it| it == symbol) {
            return Ok((Api::Spot, symbol.to_owned()));
        }
        let contracts = venue.contracts.iter().filter(|_| allows(Api::Futures));
        match contracts.clone().find(|(stored, shown)| stored == symbol || shown == symbol) {
            Some((_, shown)) => Ok((Api::Futures, shown.clone())),
            None => Err(unknown("symbol", symbol, spot.chain(contracts.map(|it| &it.0)))),
        }
    }

    /// Errors: the rule cannot match if it is added at the start of the exchange.
    pub fn check_at_start(&self) -> Result<(), String> {
        let cuts_sockets =
            matches!(self.action, Action::Cut { .. }) && self.on.contains(&Target::Connect);
        if cuts_sockets
            || matches!(
                self.action,
                Action::Silence { .. } | Action::Expire | Action::Shutdown { .. }
            )
        {
            return Err("it acts on open sockets, and none is open at the start: add it through the admin API".into());
        }
        match self.lane {
            Some(_) => {
                Err("no lane exists at the start: remove `lane`, or use the admin API".to_owned())
            }
            None => Ok(()),
        }
    }
}

fn unknown<'a>(kind: &str, name: &str, known: impl Iterator<Item = &'a String>) -> String {
    let near = suggestion(name, known.map(String::as_str));
    format!(
        "the rule can never match, because there is no {kind} {name:?}{near}: name one that exists"
    )
}

fn fits_spot_stream(pattern: &str, symbols: &[&String]) -> bool {
    let mut endings = endings(SYMBOL_STREAMS, &["", "@100ms", "@1000ms"]);
    endings.extend(Interval::ALL.map(|interval| format!("@kline_{interval}@+08:00")));
    fits_stream(pattern, symbols, &endings, MARKET_STREAMS)
        || VENUE_STREAMS.iter().any(|it| pattern.contains(&format!("@{it}")))
}

fn fits_futures_stream(pattern: &str, symbols: &[&String]) -> bool {
    let mut endings = endings(CONTRACT_STREAMS, &["", "@0ms", "@100ms", "@250ms", "@500ms"]);
    endings.extend(Interval::ALL.map(|interval| format!("_perpetual@continuousKline_{interval}")));
    !symbols.is_empty() && fits_stream(pattern, symbols, &endings, FUTURES_MARKET_STREAMS)
}

/// Returns what follows the symbol in the names of these streams, of candles, and of books at these speeds.
fn endings(streams: &str, speeds: &[&str]) -> Vec<String> {
    let mut endings: Vec<String> = streams.split(' ').map(|it| format!("@{it}")).collect();
    endings.extend(Interval::ALL.map(|interval| format!("@kline_{interval}")));
    for levels in ["", "5", "10", "20"] {
        endings.extend(speeds.iter().map(|speed| format!("@depth{levels}{speed}")));
    }
    endings
}

fn fits_stream(pattern: &str, symbols: &[&String], endings: &[String], of_market: &str) -> bool {
    let of_symbol = |symbol: &&String| {
        let symbol = symbol.to_lowercase();
        endings.iter().any(|ending| fits(pattern, &format!("{symbol}{ending}")))
    };
    symbols.iter().any(of_symbol) || of_market.split(' ').any(|it| fits(pattern, it))
}

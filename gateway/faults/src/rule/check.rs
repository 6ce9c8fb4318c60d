//! Checks of the names in a rule against the venue.

use marketdata::Interval;

use super::fields::suggestion;
use super::target::{Target, fits};
use super::types::{Action, Rule};

const NAME_LENGTH_MAX: usize = 64;
/// The streams of a symbol, other than candles and books.
const SYMBOL_STREAMS: &str = "trade aggTrade bookTicker bestBidAsk ticker miniTicker ticker_1h ticker_4h ticker_1d \
                              avgPrice referencePrice auction orders mirror";
/// Streams about other venues, whose symbols need not be ours.
const VENUE_STREAMS: [&str; 2] = ["obi", "consolidated"];
const MARKET_STREAMS: &str =
    "!bookTicker !miniTicker@arr !ticker@arr !ticker_1h@arr !ticker_4h@arr !ticker_1d@arr";

/// The accounts and symbols that exist.
#[derive(Debug, Clone, Default)]
pub struct VenueNames {
    pub accounts: Vec<String>,
    pub symbols: Vec<String>,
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
    /// Errors: the rule names something that does not exist, so it can never match.
    pub(crate) fn check_names(&self, venue: &VenueNames) -> Result<(), String> {
        let check = |kind: &str, name: &Option<String>, known: &[String]| match name {
            Some(name) if !known.contains(name) => {
                let near = suggestion(name, known.iter().map(String::as_str));
                Err(format!(
                    "the rule can never match, because there is no {kind} {name:?}{near}: name one that exists"
                ))
            }
            _ => Ok(()),
        };
        check("account", &self.account, &venue.accounts)?;
        check("symbol", &self.symbol, &venue.symbols)?;
        let symbols = self.symbol.as_ref().map_or(&venue.symbols[..], std::slice::from_ref);
        let unknown = self.on.iter().find(|target| match target {
            Target::Stream(pattern) => !fits_any_stream(pattern, symbols),
            _ => false,
        });
        unknown.map_or(Ok(()), |target| {
            Err(format!(
                "the rule can never match, because no stream fits {target}: use a pattern such as stream:*@depth*"
            ))
        })
    }

    /// Errors: the rule cannot match if it is added at the start of the exchange.
    pub fn check_at_start(&self) -> Result<(), String> {
        let cuts_sockets =
            matches!(self.action, Action::Cut { .. }) && self.on.contains(&Target::Connect);
        if cuts_sockets || matches!(self.action, Action::Silence { .. }) {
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

fn fits_any_stream(pattern: &str, symbols: &[String]) -> bool {
    let mut kinds: Vec<String> = SYMBOL_STREAMS.split(' ').map(str::to_owned).collect();
    for interval in Interval::ALL {
        kinds.extend(["", "@+08:00"].map(|zone| format!("kline_{interval}{zone}")));
    }
    for levels in ["", "5", "10", "20"] {
        kinds.extend(["", "@100ms", "@1000ms"].map(|speed| format!("depth{levels}{speed}")));
    }
    let of_symbol = |symbol: &String| {
        let symbol = symbol.to_lowercase();
        kinds.iter().any(|kind| fits(pattern, &format!("{symbol}@{kind}")))
    };
    symbols.iter().any(of_symbol)
        || MARKET_STREAMS.split(' ').any(|it| fits(pattern, it))
        || VENUE_STREAMS.iter().any(|it| pattern.ends_with(&format!("@{it}")))
}

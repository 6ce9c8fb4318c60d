//! Parsing of the parameters of market data requests: symbols, times and time zones.

use std::collections::BTreeSet;

use gateway_core::error::ApiError;
use gateway_core::exchange_info::{STATUS_WORDS, status_word};
use gateway_core::json::Json;
use gateway_core::state::lists::List;
use marketdata::{Instrument, Market};
use protocol::InstrumentId;

use binance_api::endpoint::Call;
use binance_api::params::{Params, SYMBOL_RANGE};
use binance_api::rows;

/// The legal range that Binance prints for a list of symbols. It also returns this for an empty list.
const SYMBOLS_RANGE: &str =
    "^\\[(\"[\\w\\-._&&[^a-z]]{1,50}\"(,\"[\\w\\-._&&[^a-z]]{1,50}\"){0,}){0,1}\\]$";
/// The maximum number of characters of a symbol.
const SYMBOL_LENGTH_MAX: usize = 50;

/// Returns the instrument of a request for one symbol.
pub(super) fn instrument<'a>(
    market: &'a Market,
    params: &Params<'_>,
) -> Result<&'a Instrument, ApiError> {
    named(market, "symbol", params.required("symbol")?)
}

fn named<'a>(market: &'a Market, name: &str, symbol: &str) -> Result<&'a Instrument, ApiError> {
    market.by_symbol(symbol).ok_or_else(|| match is_symbol(symbol) {
        true => ApiError::symbol(),
        false if name == "symbol" => ApiError::illegal(name, SYMBOL_RANGE),
        false => ApiError::illegal(name, SYMBOLS_RANGE),
    })
}

/// Whether the text could be a symbol. ASCII letters must be upper-case.
fn is_symbol(text: &str) -> bool {
    let is_legal = |it: char| match it {
        '-' | '.' | '_' => true,
        other => other.is_alphanumeric() && !other.is_ascii_lowercase(),
    };
    text.chars().count() <= SYMBOL_LENGTH_MAX && text.chars().all(is_legal)
}

/// The instruments that a request selects: one, some or all.
#[derive(Debug)]
pub(super) enum SymbolSelection<'a> {
    /// By `symbol`; the response is an object.
    One(&'a Instrument),
    /// By `symbols`, in that order, or all; the response is an array.
    Many(Vec<&'a Instrument>),
}

impl<'a> SymbolSelection<'a> {
    /// Selects by `symbol`, `symbols` or neither. `symbolStatus` filters a list, and rejects a single symbol
    /// that has another status.
    pub(super) fn of(
        market: &'a Market,
        params: &Params<'_>,
    ) -> Result<SymbolSelection<'a>, ApiError> {
        let status = status(params)?;
        let selection = match named_by(market, params)? {
            Some(selection) => selection,
            None => SymbolSelection::Many(market.instruments().collect()),
        };
        selection.with_status(status)
    }

    /// Like [`SymbolSelection::of`], but rejects a request that names no symbol or more than `max`.
    pub(super) fn some(
        market: &'a Market,
        params: &Params<'_>,
        max: usize,
    ) -> Result<SymbolSelection<'a>, ApiError> {
        let status = status(params)?;
        let selection = named_by(market, params)?;
        let selection = selection.ok_or_else(|| ApiError::either("symbol", "symbols"))?;
        match &selection {
            SymbolSelection::Many(list) if list.len() > max => {
                Err(ApiError::too_many(max, list.len()))
            }
            _ => selection.with_status(status),
        }
    }

    fn with_status(self, status: Option<&'static str>) -> Result<SymbolSelection<'a>, ApiError> {
        match self {
            SymbolSelection::One(instrument) => matches(instrument, status).map(|()| self),
            SymbolSelection::Many(mut list) => {
                list.retain(|instrument| matches(instrument, status).is_ok());
                Ok(SymbolSelection::Many(list))
            }
        }
    }

    /// Returns the selected instruments.
    pub(super) fn list(&self) -> &[&'a Instrument] {
        match self {
            SymbolSelection::One(instrument) => core::slice::from_ref(instrument),
            SymbolSelection::Many(list) => list,
        }
    }

    /// Builds the response: an object for one symbol, otherwise an array of objects.
    pub(super) fn to_rows<Row: FnOnce(&mut Json) + Send + 'static>(
        &self,
        call: &Call<'_>,
        copy_row: impl Fn(&Instrument) -> Row + 'static,
    ) -> List {
        let around = match self {
            SymbolSelection::One(_) => "",
            SymbolSelection::Many(_) => "[]",
        };
        let instruments = self.list().iter().copied();
        rows::list(call.unit, around.to_owned(), around.len() / 2, instruments, copy_row)
    }
}

/// Selects by `symbol` or `symbols`; `None` if neither is sent.
pub(super) fn named_by<'a>(
    market: &'a Market,
    params: &Params<'_>,
) -> Result<Option<SymbolSelection<'a>>, ApiError> {
    match (params.get("symbol"), params.list("symbols")?) {
        (Some(_), Some(_)) => Err(ApiError::bad_combination()),
        (Some(symbol), None) => Ok(Some(SymbolSelection::One(named(market, "symbol", symbol)?))),
        (None, Some(symbols)) => Ok(Some(SymbolSelection::Many(all_named(market, &symbols)?))),
        (None, None) => Ok(None),
    }
}

fn all_named<'a>(market: &'a Market, symbols: &[String]) -> Result<Vec<&'a Instrument>, ApiError> {
    if symbols.is_empty() {
        return Err(ApiError::illegal("symbols", SYMBOLS_RANGE));
    }
    let mut seen: BTreeSet<InstrumentId> = BTreeSet::new();
    let mut list = Vec::with_capacity(symbols.len().min(market.all_instruments().len()));
    for symbol in symbols {
        let instrument = named(market, "symbols", symbol)?;
        if !seen.insert(instrument.id) {
            let text = "Symbol is present multiple times in the list.";
            return Err(ApiError::new(-1151, text));
        }
        list.push(instrument);
    }
    Ok(list)
}

/// Checks that the instrument has the requested status.
pub(super) fn matches(instrument: &Instrument, status: Option<&str>) -> Result<(), ApiError> {
    let text = "The symbol's status does not match the requested symbolStatus.";
    match status {
        Some(status) if status != status_word(instrument.definition.status) => {
            Err(ApiError::new(-1220, text))
        }
        _ => Ok(()),
    }
}

/// `symbolStatus`.
pub(super) fn status(params: &Params<'_>) -> Result<Option<&'static str>, ApiError> {
    let Some(text) = params.get("symbolStatus") else { return Ok(None) };
    let status = STATUS_WORDS.iter().copied().find(|word| *word == text);
    status.map(Some).ok_or_else(|| ApiError::new(-1122, "Invalid symbolStatus."))
}

/// Returns how many symbols a request names, for its weight; `None` if it requests all.
pub(super) fn symbols_count(params: &Params<'_>) -> Option<u32> {
    if params.has("symbol") {
        return Some(1);
    }
    match params.list("symbols") {
        Ok(symbols) => symbols.map(|list| u32::try_from(list.len()).unwrap_or(u32::MAX)),
        // The request will be rejected.
        Err(_) => Some(1),
    }
}

/// `timeZone` as minutes east of UTC: `8`, `-1:00`, `05:45`, from -12:00 to +14:00; 0 when absent.
pub(super) fn time_zone(params: &Params<'_>) -> Result<i32, ApiError> {
    let Some(text) = params.get("timeZone") else { return Ok(0) };
    offset_minutes(text).ok_or_else(|| ApiError::invalid("timeZone"))
}

fn offset_minutes(text: &str) -> Option<i32> {
    let (sign, digits) = match text.strip_prefix('-') {
        Some(digits) => (-1, digits),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    };
    let (hours, minutes) = digits.split_once(':').unwrap_or((digits, "00"));
    let has_form = minutes.len() == 2 && matches!(hours.len(), 1..=2);
    let is_number = hours.bytes().chain(minutes.bytes()).all(|byte| byte.is_ascii_digit());
    if !has_form || !is_number {
        return None;
    }
    let (hours, minutes): (i32, i32) = (hours.parse().ok()?, minutes.parse().ok()?);
    let offset = sign * (hours * 60 + minutes);
    (minutes < 60 && (-12 * 60..=14 * 60).contains(&offset)).then_some(offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_zone_is_hours_with_or_without_minutes() {
        let valid = [
            ("0", 0),
            ("8", 480),
            ("-1:00", -60),
            ("05:45", 345),
            ("+14:00", 840),
            ("-12:00", -720),
            ("00:00", 0),
            ("-0:30", -30),
        ];
        for (text, offset) in valid {
            assert_eq!(offset_minutes(text), Some(offset), "{text}");
        }
        for text in
            ["14:01", "-12:01", "15", "5:4", "5:60", "005", "", "-", ":00", "UTC", "--1", "1:+1"]
        {
            assert_eq!(offset_minutes(text), None, "{text}");
        }
    }
}

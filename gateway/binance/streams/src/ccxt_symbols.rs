//! Symbols for ccxt, which tells spot from futures only by `/stream` in the URL of the socket.
//!
//! On `/ws/0` it takes a message about BTCUSDT for one about the contract of that name. It uses an unknown symbol
//! as it is, so there the messages name such a symbol as ccxt does: BTC/USDT.

use std::collections::BTreeMap;
use std::sync::Arc;

use marketdata::Market;

use super::dialect::Dialect;

const FIELD: &str = "\"s\":\"";

/// ccxt's names of the spot symbols that share their name with a contract.
#[derive(Debug)]
pub(super) struct CcxtSymbols(BTreeMap<String, String>);

impl CcxtSymbols {
    /// `None` unless the socket's path is `/ws/NUMBER`, as ccxt builds it, and some symbol is ambiguous.
    pub(super) fn of(names: &[String], dialect: &Dialect, market: &Market) -> Option<CcxtSymbols> {
        let [name] = names else { return None };
        name.parse::<u16>().ok()?;
        let shared = market.instruments().filter(|it| dialect.shows(it)).map(|it| &it.definition);
        let shared = shared.filter(|it| market.contract_by_symbol(it.symbol.as_str()).is_some());
        let pairs = shared.map(|it| (it.symbol.to_string(), format!("{}/{}", it.base, it.quote)));
        Some(CcxtSymbols(pairs.collect())).filter(|it| !it.0.is_empty())
    }

    pub(super) fn rename(&self, message: &str) -> Arc<str> {
        let mut parts = message.split(FIELD);
        let mut renamed = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (symbol, rest) = part.split_at(part.find('"').unwrap_or(0));
            renamed.extend([FIELD, self.0.get(symbol).map_or(symbol, String::as_str), rest]);
        }
        renamed.into()
    }
}

//! Accounts that sell stocks short. Each of their orders has a margin check, which must not grow with their positions.

use protocol::Amount;
use serde_json::{Value, json};

use crate::Result;
use crate::server::Server;

/// It makes the pairs of the benchmark stocks.
pub(super) const INSTRUMENT_DEFAULTS: &str = "[instrument_defaults]\nstock = true\n";
const CURRENCY: &str = "USDT";
/// The orders choose their symbols at random, so a few may never trade.
const POSITIONS_PERCENT_MIN: usize = 90;

/// Opens accounts that have cash alone, and may sell short.
pub(super) fn open(server: &Server, count: usize) -> Result<Vec<sdk::Credentials>> {
    let credentials = server.accounts_with(count, &[CURRENCY.to_owned()])?;
    for name in Server::account_names(count) {
        let terms = json!({ "shortSales": true });
        server.admin().admin("PUT", &format!("accounts/{name}"), &terms)?.success()?;
    }
    Ok(credentials)
}

/// Errors: an account lacks a position in too many of the stocks, or has only long ones.
pub(super) fn check_positions(server: &Server, count: usize, stocks: usize) -> Result<()> {
    for name in Server::account_names(count) {
        let route = format!("accounts/{name}/stocks");
        let currencies = server.admin().admin("GET", &route, &Value::Null)?.success()?;
        let positions = currencies[0]["positions"].as_array().map_or(0, Vec::len);
        let short_value = currencies[0]["shortSales"]["shortValue"].as_str().unwrap_or_default();
        let has_shorts = Amount::parse(short_value).is_ok_and(|value| !value.is_zero());
        if 100 * positions < POSITIONS_PERCENT_MIN * stocks || !has_shorts {
            let problem = format!("{name} has {positions} positions, and {short_value} short");
            return Err(problem.into());
        }
    }
    Ok(())
}

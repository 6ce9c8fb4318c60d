//! The generated prices of a running cluster, for its bots.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use protocol::Price;
use sdk::Rest;
use serde_json::Value;

/// The interval at which the bots get the generated prices.
pub(super) const UPDATE_INTERVAL: Duration = Duration::from_millis(250);
/// A node that hangs must not delay the check of the others for long.
const TIMEOUT: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct FairPrices(Arc<Mutex<BTreeMap<String, Price>>>);

impl FairPrices {
    pub(super) fn for_bots(&self) -> bots::FairPrices {
        let prices = Arc::clone(&self.0);
        Arc::new(move |symbol| prices.lock().get(symbol).copied())
    }

    /// Asks a node, on a connection of its own. Returns whether it has responded.
    pub(super) fn update(&self, http: &str, admin_token: &str) -> bool {
        let node = Rest::new(http).with_token(admin_token).with_timeout(TIMEOUT);
        let Ok(response) = node.admin("GET", "instruments", &Value::Null) else { return false };
        let instruments = response.json().unwrap_or_default();
        let price_of = |instrument: &Value| {
            let price = Price::parse(instrument["generatedPrice"].as_str()?).ok()?;
            Some((instrument["symbol"].as_str()?.to_owned(), price))
        };
        self.0.lock().extend(instruments.as_array().into_iter().flatten().filter_map(price_of));
        true
    }
}

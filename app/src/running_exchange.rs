//! The facts about the running exchange with which suggested commands work when they are pasted.

use exchange::arguments::Settings;
use markets::demo_account::ACCOUNT;
use sdk::{Rest, encoded};

use crate::contact::AdminClient;
use crate::which_exchange::{Purpose, Role};

pub(crate) struct RunningExchange {
    /// The first symbol with generated prices, or else the first one.
    pub(crate) symbol: String,
    pub(crate) quote: String,
    pub(crate) is_stock: bool,
    pub(crate) has_generated_prices: bool,
    has_calendars: bool,
    /// The demo's account, or else the first one.
    pub(crate) account: String,
    pub(crate) url: String,
}

impl RunningExchange {
    /// The one that a command without flags would take.
    pub(crate) fn find() -> Option<RunningExchange> {
        let purpose = Purpose::Watch(Role::Primary);
        RunningExchange::of(&AdminClient::of(&Settings::default(), purpose).ok()?)
    }

    pub(crate) fn of(client: &AdminClient) -> Option<RunningExchange> {
        let instruments = client.get("instruments").ok()?;
        let spot = instruments.as_array()?.iter().filter(|entry| !entry["contract"].is_object());
        let example = spot.clone().min_by_key(|entry| entry["generatedPrice"].is_null())?;
        let symbol = example["symbol"].as_str()?.to_owned();
        let url = client.running_nodes().ok()?.swap_remove(0);
        let path = format!("/api/v3/exchangeInfo?symbol={}", encoded(&symbol));
        let listed = Rest::new(&url).get(&path).ok()?.success().ok()?;
        let accounts = client.get("accounts").ok()?;
        let names = accounts.as_array()?.iter().filter_map(|entry| entry["name"].as_str());
        Some(RunningExchange {
            quote: listed["symbols"][0]["quoteAsset"].as_str()?.to_owned(),
            is_stock: listed["symbols"][0]["baseAsset"] == symbol,
            has_generated_prices: !example["generatedPrice"].is_null(),
            has_calendars: spot.into_iter().any(|entry| entry["hasCalendar"] == true),
            account: names.min_by_key(|name| *name != ACCOUNT).unwrap_or(ACCOUNT).to_owned(),
            symbol,
            url,
        })
    }

    /// Rewrites an example for the usual demo, such as `move BTCUSDT -5%`.
    pub(crate) fn adapted(&self, example: &str) -> String {
        let RunningExchange { symbol, quote, account, .. } = self;
        match example.split(' ').next().unwrap_or_default() {
            "move" | "phase" if example.contains("BTCUSDT") => example.replace("BTCUSDT", symbol),
            "phase" if !self.has_calendars => format!("{example} {symbol}"),
            "deposit" if account == ACCOUNT => format!("deposit {quote}=5000"),
            "deposit" => format!("deposit {quote}=5000 --account {account}"),
            _ => example.replace(ACCOUNT, account),
        }
    }
}

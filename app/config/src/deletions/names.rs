//! The names of deleted items in messages, and the lines that confirm their deletion.

use node::venue::VenueState;
use protocol::FeeScope;
use protocol::command::{AccountName, ApiKey};

use crate::item::Item;
use crate::local::IDEMPOTENCY_WINDOW;
use crate::source::ConfigError;

/// Whoever has a whole API key can read its account's stream, so a log gets only the beginning.
const KEY_LENGTH_SHOWN: usize = 12;

/// How much of an API key a message shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyText {
    Beginning,
    /// For `config plan`, whose user needs the key for its confirmation.
    Whole,
}

impl KeyText {
    fn of(self, key: &ApiKey) -> String {
        match key.as_str().get(..KEY_LENGTH_SHOWN) {
            Some(beginning) if self == KeyText::Beginning && beginning != key.as_str() => {
                format!("{beginning}…")
            }
            _ => key.to_string(),
        }
    }
}

pub(super) fn name(item: Item, state: &VenueState, keys: KeyText) -> String {
    match item {
        Item::Account(name) => format!("[[account]] {name}"),
        Item::Key(key) => {
            format!("[[account.key]] {} of {}", keys.of(&key), holder_of(&key, state))
        }
        Item::BnbBurn(name) => format!("`bnb_burn` of {name}"),
        Item::ShortSales(name) => format!("`short_sales` of {name}"),
        Item::Instrument(symbol) if state.contracts.contains_key(&symbol) => {
            format!("[[contract]] {symbol}")
        }
        Item::Instrument(symbol) => format!("[[instrument]] {symbol}"),
        Item::Status(symbol) => format!("`status` of {symbol}"),
        Item::Trading(symbol) => format!("`trading` of {symbol}"),
        Item::Calendar(symbol) => format!("`calendar` of {symbol}"),
        Item::Lending(symbol) => format!("`borrow_fee` and `borrowable` of {symbol}"),
        Item::GeneratedPrices(symbol) => format!("`generated` of {symbol}"),
        Item::Intraday(symbol) => format!("`generated.intraday` of {symbol}"),
        Item::Mirror(symbol) => format!("[[mirror]] of {symbol}"),
        Item::Fees(FeeScope::Venue, _) => "[fees]".to_owned(),
        Item::Fees(FeeScope::Instrument, symbol) => {
            format!("[fees.instrument.{}]", toml_key(symbol.as_str()))
        }
        Item::Fees(FeeScope::Account, name) => {
            format!("[fees.account.{}]", toml_key(name.as_str()))
        }
        Item::CommissionAsset => "`asset` in [fees]".to_owned(),
        Item::Margin => "[margin]".to_owned(),
        Item::Risk(account, symbol) => {
            let whose = if account.is_empty() { "all accounts" } else { account.as_str() };
            let place = if symbol.is_empty() { String::new() } else { format!(" on {symbol}") };
            format!("[[risk]] of {whose}{place}")
        }
        Item::RateLimit((kind, interval, count)) => {
            format!("[[rate_limit]] {kind} per {count} {interval}")
        }
        Item::VenueLimit(key) => format!("`{key}` in [venue]"),
        Item::IdempotencyWindow => format!("`{IDEMPOTENCY_WINDOW}`"),
    }
}

fn toml_key(name: &str) -> String {
    let is_bare = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    if is_bare { name.to_owned() } else { format!("{name:?}") }
}

/// The refusal of a deletion that the log has not seen.
pub(super) fn unconfirmed(
    file: &str,
    item: Item,
    state: &VenueState,
    keys: KeyText,
    plan_command: &str,
) -> ConfigError {
    let confirmation = match item {
        Item::Key(key) if keys.of(&key) != key.as_str() => {
            format!("with its `key` and remove = true; `{plan_command}` shows the whole key")
        }
        Item::Key(key) => format!("with key = {:?} and remove = true", key.as_str()),
        Item::BnbBurn(_) | Item::ShortSales(_) | Item::GeneratedPrices(_) | Item::Intraday(_) => {
            "as false".to_owned()
        }
        Item::Lending(_) => "as borrow_fee = 0".to_owned(),
        Item::CommissionAsset => "as \"received\"".to_owned(),
        Item::VenueLimit(_) | Item::IdempotencyWindow => "as 0".to_owned(),
        _ => "with remove = true".to_owned(),
    };
    let what = format!(
        "{} is in force, but this file has lacked it since before the last upgrade or promotion. To keep it, put it \
         back. To end it, state it {confirmation}",
        name(item, state, keys)
    );
    ConfigError::new(file, what, "")
}

pub(super) fn holder_of(key: &ApiKey, state: &VenueState) -> AccountName {
    let holder = state.keys.get(key).and_then(|key| state.account_name(key.account));
    holder.unwrap_or_default()
}

//! Finds the subscriptions that have received no event, in the record of a lane.

use std::collections::BTreeMap;

use binance_api::routes::{query_value, stream_names_of};
use serde_json::Value;

/// The record's name for user data, also in place of a listen key.
pub(crate) const USER: &str = "user";
const BASES: [&str; 4] = ["/public", "/market", "/private", "/sbe"];

pub(crate) struct Subscription {
    pub(crate) name: String,
    /// The path before `/ws` or `/stream`, such as `/market`. That of spot is empty.
    pub(crate) base: &'static str,
    pub(crate) is_over_http: bool,
    /// The fault rule that has dropped its events.
    pub(crate) withheld_by: Option<String>,
    connection: u64,
    /// The number of the entry that asked for it.
    entry: u64,
    /// The events of a combined stream say their name. For the others, the record infers it from their fields.
    is_combined: bool,
}

/// Only the newest subscription of a stream counts, so a stream is silent again after a reconnect.
#[derive(Default)]
pub(crate) struct Subscriptions {
    pub(crate) silent: Vec<Subscription>,
    /// The path and the query of each connection.
    addresses: BTreeMap<u64, String>,
}

impl Subscriptions {
    pub(crate) fn read(&mut self, entry: &Value) {
        let connection = entry["connection"].as_u64().unwrap_or(0);
        match entry["kind"].as_str() {
            Some("open") => {
                let address = entry["path"].as_str().unwrap_or_default();
                self.addresses.insert(connection, address.to_owned());
                self.add(entry, connection, names_in(address));
            }
            Some("request") => self.add(entry, connection, names_of_request(entry)),
            Some("response") if entry["status"].as_u64() >= Some(400) => {
                self.silent.retain(|subscription| entry["request"] != subscription.entry);
            }
            Some("event") => self.read_event(entry, connection),
            _ => {}
        }
    }

    fn add(&mut self, entry: &Value, connection: u64, names: Vec<String>) {
        let address = self.addresses.get(&connection).map_or("", String::as_str);
        let (prefix, path, _) = split(address);
        // On Binance's futures host, a path without a prefix serves the streams of `/public`.
        let base = if prefix.is_empty() && entry["api"] == "futures" { "/public" } else { prefix };
        for name in names {
            self.silent.retain(|known| known.base != base || known.name != name);
            self.silent.push(Subscription {
                name,
                base,
                is_over_http: path.ends_with("/sse"),
                withheld_by: None,
                connection,
                entry: entry["number"].as_u64().unwrap_or(0),
                is_combined: path.starts_with("/stream"),
            });
        }
    }

    fn read_event(&mut self, entry: &Value, connection: u64) {
        let stream = entry["stream"].as_str().unwrap_or_default();
        self.silent.retain_mut(|subscription| {
            if subscription.connection != connection || !subscription.may_have_sent(stream) {
                return true;
            }
            subscription.withheld_by = entry["rule"].as_str().map(str::to_owned);
            entry["delivered"] == false
        });
    }
}

impl Subscription {
    fn may_have_sent(&self, stream: &str) -> bool {
        if self.is_combined {
            return self.name == stream;
        }
        let (symbol, kind) = self.symbol_and_kind(&self.name);
        let (other_symbol, other_kind) = self.symbol_and_kind(stream);
        kind == other_kind && (symbol.is_empty() || symbol == other_symbol)
    }

    /// What the fields of a stream's events tell about it.
    fn symbol_and_kind<'n>(&self, name: &'n str) -> (&'n str, &'n str) {
        let Some((symbol, topic)) = name.split_once(['!', '@']) else { return (name, name) };
        let kind = topic.split('@').next().unwrap_or(topic);
        match kind {
            // Spot's partial books name no symbol, and those of futures look like changes of the book.
            "depth5" | "depth10" | "depth20" if self.base == "/public" => (symbol, "depth"),
            "depth5" | "depth10" | "depth20" => ("", "partial book"),
            _ if kind.starts_with("obi") => (symbol, "obi"),
            _ => (symbol, kind),
        }
    }
}

/// Returns the base, the rest of the path, and the query.
fn split(address: &str) -> (&'static str, &str, &str) {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let found = BASES.into_iter().find_map(|base| Some((base, path.strip_prefix(base)?)));
    let (base, path) = found.unwrap_or(("", path));
    (base, path, query)
}

fn names_in(address: &str) -> Vec<String> {
    let (_, path, query) = split(address);
    let mut names = stream_names_of(path, query);
    names.extend(query.split('&').filter_map(|pair| query_value(pair, "listenKey")));
    // ccxt numbers its sockets, as in `/ws/stream/0`.
    names.retain(|name| name != "stream" && !name.bytes().all(|byte| byte.is_ascii_digit()));
    names
}

fn names_of_request(entry: &Value) -> Vec<String> {
    let parameters = &entry["params"];
    match entry["method"].as_str() {
        Some("userDataStream.subscribe" | "userDataStream.subscribe.signature") => {
            vec![USER.to_owned()]
        }
        // A subscription to a book is answered with a snapshot, so only one to trades is recorded under this method.
        Some("SUBSCRIBE") if entry["via"] == "fix" => {
            let symbol = parameters["symbol"].as_str();
            Vec::from_iter(symbol.map(|symbol| format!("{}@trade", symbol.to_lowercase())))
        }
        Some("SUBSCRIBE") => {
            let names = parameters["streams"].as_str().unwrap_or_default().split('/');
            names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
        }
        _ => Vec::new(),
    }
}

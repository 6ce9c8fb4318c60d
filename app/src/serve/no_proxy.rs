//! The lines `no_proxy` and `NO_PROXY` of `demo.env` and `exchange.env`.
//!
//! Many programs load these files without a shell, so a line cannot refer to the value that it replaces. It repeats the
//! list of the exchange's own environment instead, and is left out wherever it is not needed.

use std::collections::BTreeSet;
use std::net::SocketAddr;

const PROXY_VARIABLES: [&str; 6] =
    ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];

/// The lines that exempt the hosts of these addresses from this process's proxy.
pub(super) fn lines<'a>(addresses: impl IntoIterator<Item = &'a str>) -> String {
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    if !PROXY_VARIABLES.iter().any(|name| variable(name).is_some()) {
        return String::new();
    }
    let parsed = addresses.into_iter().filter_map(|address| address.parse::<SocketAddr>().ok());
    let hosts = BTreeSet::from_iter(parsed.map(|address| address.ip().to_string()));
    let mut text = String::new();
    for (name, other) in [("no_proxy", "NO_PROXY"), ("NO_PROXY", "no_proxy")] {
        let list = variable(name).or_else(|| variable(other));
        if let Some(list) = with_hosts(list.as_deref().unwrap_or("localhost"), &hosts) {
            text += &format!("{name}={list}\n");
        }
    }
    text
}

/// `None` if the list covers the hosts already, or has a character that would need quotes.
fn with_hosts(list: &str, hosts: &BTreeSet<String>) -> Option<String> {
    let mut entries = Vec::from_iter(list.split([',', ' ']).filter(|entry| !entry.is_empty()));
    let missing = hosts.iter().map(String::as_str).filter(|host| !entries.contains(host));
    let missing = Vec::from_iter(missing);
    let is_plain =
        |character: char| character.is_ascii_alphanumeric() || ", ._-:/*[]".contains(character);
    // `*` means all hosts only while it stands alone.
    if missing.is_empty() || entries == ["*"] || !list.chars().all(is_plain) {
        return None;
    }
    entries.extend(missing);
    Some(entries.join(","))
}

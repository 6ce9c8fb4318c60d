//! The lines `no_proxy` and `NO_PROXY` of `demo.env` and `exchange.env`.
//!
//! Many programs load these files without a shell, so a line cannot refer to the value that it replaces. It repeats the
//! list of the exchange's own environment instead, and is left out wherever it is not needed.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use cli_support::escaped::Escaped;
use tracing::warn;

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
    let mut left_out = BTreeSet::new();
    for (name, other) in [("no_proxy", "NO_PROXY"), ("NO_PROXY", "no_proxy")] {
        let list = variable(name).or_else(|| variable(other));
        let Some(entries) = with_hosts(list.as_deref().unwrap_or("localhost"), &hosts) else {
            continue;
        };
        let (plain, others): (Vec<_>, Vec<_>) =
            entries.into_iter().partition(|entry| is_plain(entry));
        text += &format!("{name}={}\n", plain.join(","));
        left_out.extend(others.into_iter().map(str::to_owned));
    }
    for entry in left_out {
        warn!(
            "no_proxy has `{}`, which is no plain host: the .env file for clients leaves it out",
            Escaped(&entry)
        );
    }
    text
}

/// The entries of the list, and then the hosts that it lacks. `None` if it covers the hosts already.
fn with_hosts<'a>(list: &'a str, hosts: &'a BTreeSet<String>) -> Option<Vec<&'a str>> {
    let split = |separators: &[char]| {
        Vec::from_iter(list.split(separators).filter(|entry| !entry.is_empty()))
    };
    let understood = split(&[',', ' ']);
    // `*` means all hosts only while it stands alone.
    if understood == ["*"] || hosts.iter().all(|host| understood.contains(&host.as_str())) {
        return None;
    }
    // Windows separates hosts with `;`, which clients do not understand.
    let mut entries = split(&[',', ' ', ';']);
    for host in hosts {
        if !entries.contains(&host.as_str()) {
            entries.push(host);
        }
    }
    Some(entries)
}

/// Whether an entry needs no quotes.
fn is_plain(entry: &str) -> bool {
    entry
        .chars()
        .all(|character| character.is_ascii_alphanumeric() || "._-:/*[]".contains(character))
}

//! Parsers for the values of settings.

use binance_streams::Relay;
use cli_support::open::home;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::{Path, PathBuf};

pub(super) fn path(text: &str) -> Option<PathBuf> {
    (!text.is_empty() && !text.contains('\0')).then(|| home(Path::new(text)))
}

/// An address with its port. A port alone means that port on 127.0.0.1.
pub fn listen(text: &str) -> Option<SocketAddr> {
    let is_port = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let port = text.strip_prefix("localhost:").or(is_port.then_some(text));
    match port {
        Some(port) => Some(SocketAddr::from((Ipv4Addr::LOCALHOST, port.parse().ok()?))),
        None => text.parse().ok(),
    }
}

pub(super) fn word(text: &str, words: &[&str]) -> Option<String> {
    words.contains(&text).then(|| text.to_owned())
}

pub(super) fn integer(text: &str, min: u64, max: u64) -> Option<u64> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|number| digits && (min..=max).contains(number))
}

/// The number of order threads for `auto`.
pub(super) fn default_order_threads() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from).div_ceil(3).min(4)
}

/// The number of writer threads for `auto`.
pub(super) fn default_writers() -> usize {
    match std::thread::available_parallelism().map_or(1, usize::from) {
        1 => 0,
        cores => (cores / 4).clamp(1, 4),
    }
}

pub(super) fn cores(text: &str) -> Option<Vec<usize>> {
    if text.is_empty() {
        return Some(Vec::new());
    }
    let mut cores: Vec<usize> = Vec::new();
    for item in text.split(',') {
        let core = usize::try_from(integer(item.trim(), 0, 1_023)?).ok()?;
        if cores.contains(&core) {
            return None;
        }
        cores.push(core);
    }
    Some(cores)
}

/// The items of a list, as the layers hand it over.
pub(super) fn items(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').map(str::trim).filter(|item| !item.is_empty())
}

/// A list of origins, as browsers write them.
pub(super) fn origins(text: &str) -> Option<Vec<String>> {
    let is_origin = |item: &str| {
        let host = item.split_once("://").map_or("", |(_, host)| host);
        item == "null" || !host.is_empty() && !host.contains(['/', '*', ' '])
    };
    items(text).all(is_origin).then(|| items(text).map(str::to_owned).collect())
}

/// The items of a list, if each is valid and none occurs twice.
fn distinct(text: &str, is_valid: impl Fn(&str) -> bool) -> Option<Vec<String>> {
    let mut list: Vec<String> = Vec::new();
    for item in items(text) {
        if !is_valid(item) || list.iter().any(|earlier| earlier == item) {
            return None;
        }
        list.push(item.to_owned());
    }
    Some(list)
}

/// A list of different `HOST:PORT`.
pub(super) fn addresses(text: &str) -> Option<Vec<String>> {
    let nodes = distinct(text, |item| {
        let Some((host, port)) = item.rsplit_once(':') else { return false };
        let is_plain = !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_graphic());
        is_plain && integer(port, 1, 65_535).is_some()
    })?;
    (nodes.len() <= store::durable::MEMBERS_MAX).then_some(nodes)
}

/// At most two different multicast groups, with their ports.
pub(super) fn multicast_groups(text: &str) -> Option<Vec<SocketAddrV4>> {
    let group = |item: &str| item.parse().ok().filter(|it: &SocketAddrV4| it.ip().is_multicast());
    match items(text).map(group).collect::<Option<Vec<_>>>()?[..] {
        [a, b] if a == b => None,
        ref groups => (groups.len() <= 2).then(|| groups.to_vec()),
    }
}

/// A list of `VENUE:SYMBOL` or `VENUE=URL`, each once.
pub(super) fn feed_list(text: &str, between: char) -> Option<Vec<String>> {
    distinct(text, |item| {
        let Some((venue, value)) = item.split_once(between) else { return false };
        let is_known = feed::shell::venues::VENUE_NAMES.contains(&venue);
        // A symbol may be of any script, a URL is ASCII.
        let is_word = |it: char| match it.is_ascii() {
            true => it.is_ascii_graphic(),
            false => between == ':' && !it.is_whitespace() && !it.is_control(),
        };
        is_known && !value.is_empty() && value.chars().all(is_word)
    })
}

/// A list of distinct stream names, each without its symbol.
pub(super) fn topics(text: &str) -> Option<Vec<String>> {
    distinct(text, Relay::has_topic)
}

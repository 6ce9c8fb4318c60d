//! The host names that lead to the exchange, and a DNS server for them that reports the other names that a bot looks up.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

use tokio::net::UdpSocket;

use super::record::Record;

pub(super) const FILE: &str = "/etc/hosts";

/// Binance's domains with their hosts. Clients also ask those of other products for their markets.
const HOSTS: [(&str, &str); 7] = [
    ("binance.com", "api api1 api2 api3 api4 api-gcp www ws-api stream stream-sbe"),
    ("binance.com", "fapi ws-fapi fstream dapi eapi papi"),
    (
        "binance.com",
        "demo-api demo-ws-api demo-stream demo-stream-sbe demo-fapi demo-fstream demo-dapi",
    ),
    ("binance.vision", "testnet data-api data-stream"),
    ("testnet.binance.vision", "ws-api stream stream-sbe"),
    ("binancefuture.com", "testnet stream fstream"),
    ("binance.us", "api ws-api stream"),
];
const FIX_HOSTS: [(&str, &str); 2] = [
    ("binance.com", "fix-oe fix-dc fix-md demo-fix-oe demo-fix-dc demo-fix-md"),
    ("testnet.binance.vision", "fix-oe fix-dc fix-md"),
];
/// The FIX hosts have an address of their own, because the exchange may use their ports on 127.0.0.1.
pub(super) const FIX_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 2);
pub(super) const DNS_ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 53);

const TYPE_A: [u8; 2] = [0, 1];
const DNS_HEADER_BYTES: usize = 12;
const DNS_MESSAGE_BYTES_MAX: usize = 1_500;
const LABEL_BYTES_MAX: usize = 63;
/// The header after the id: a response that the name does not exist, with one question and no record.
const NO_SUCH_NAME: [u8; 10] = [0x81, 0x83, 0, 1, 0, 0, 0, 0, 0, 0];
/// The same for a name that exists, without a record of the wanted type, and with one.
const NO_RECORD: [u8; 10] = [0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0];
const ONE_RECORD: [u8; 10] = [0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0];
/// A record up to its address: the name of the question, type A, class IN, valid for an hour, 4 bytes.
const ADDRESS_RECORD: [u8; 12] = [0xc0, 0x0c, 0, 1, 0, 1, 0, 0, 0x0e, 0x10, 0, 4];

pub(super) struct Hosts {
    /// The names that lead to the exchange, with their addresses.
    of_exchange: Vec<(String, Ipv4Addr)>,
    /// The user's own names for loopback addresses. Without them, a local server would look like another machine.
    aliases: Vec<(String, IpAddr)>,
}

impl Hosts {
    /// `real_file` is the text of the machine's `/etc/hosts`.
    pub(super) fn with(extra_names: &[String], real_file: &str) -> Hosts {
        let mut all = Vec::new();
        for (domains, address) in [(&HOSTS[..], Ipv4Addr::LOCALHOST), (&FIX_HOSTS[..], FIX_ADDRESS)]
        {
            for (domain, hosts) in domains {
                all.extend(hosts.split(' ').map(|host| (format!("{host}.{domain}"), address)));
            }
        }
        all.extend(extra_names.iter().map(|name| (name.clone(), Ipv4Addr::LOCALHOST)));
        let mut hosts = Hosts { of_exchange: all, aliases: Vec::new() };
        let mut aliases = loopback_names(real_file);
        aliases.retain(|(name, _)| hosts.address_of(name).is_none() && !is_of_venue(name));
        hosts.aliases = aliases;
        hosts
    }

    pub(super) fn alias_addresses(&self) -> BTreeSet<IpAddr> {
        self.aliases.iter().map(|(_, address)| *address).collect()
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.of_exchange.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Returns the text of `/etc/hosts`.
    pub(super) fn file(&self) -> String {
        let machine = rustix::system::uname();
        let mut text = format!("127.0.0.1 localhost {}\n", machine.nodename().to_string_lossy());
        text.extend(self.of_exchange.iter().map(|(name, address)| format!("{address} {name}\n")));
        text.extend(self.aliases.iter().map(|(name, address)| format!("{address} {name}\n")));
        text
    }

    /// Responds with the addresses of the known names, and records each lookup of another.
    pub(super) async fn serve_dns(self, socket: UdpSocket, record: Arc<Record>) {
        let mut query = [0; DNS_MESSAGE_BYTES_MAX];
        while let Ok((length, client)) = socket.recv_from(&mut query).await {
            let Some(question) = Question::parse(&query[..length]) else { continue };
            let address = self.address_of(&question.name);
            let is_blocked = address.is_none() && !is_of_resolver(&question.name);
            // A lookup also asks for the IPv6 address.
            if question.is_for_ipv4 && is_blocked {
                record.add(&question.name.escape_debug().to_string());
            }
            // A client that has given up needs no response.
            let _ = socket.send_to(&question.response(address), client).await;
        }
    }

    fn address_of(&self, name: &str) -> Option<Ipv4Addr> {
        let machine = rustix::system::uname();
        let is_own =
            name == "localhost" || name.eq_ignore_ascii_case(&machine.nodename().to_string_lossy());
        let known =
            self.of_exchange.iter().find(|(known, _)| known == name).map(|(_, address)| *address);
        known.or(is_own.then_some(Ipv4Addr::LOCALHOST))
    }
}

/// The names that a hosts file gives to loopback addresses, in lower case.
fn loopback_names(file: &str) -> Vec<(String, IpAddr)> {
    let mut names = Vec::new();
    for line in file.lines() {
        let without_comment = line.split('#').next().unwrap_or_default();
        let mut words = without_comment.split_whitespace();
        let address = words.next().and_then(|word| word.parse::<IpAddr>().ok());
        if let Some(address) = address.filter(IpAddr::is_loopback) {
            let plain = |name: &str| name.trim_end_matches('.').to_ascii_lowercase();
            names.extend(words.map(|name| (plain(name), address)));
        }
    }
    names
}

/// Such a name leads to the exchange, or is reported with the flag that makes it do so.
fn is_of_venue(name: &str) -> bool {
    let is_in_domain = |domain: &str| name == domain || name.ends_with(&format!(".{domain}"));
    HOSTS.iter().any(|(domain, _)| is_in_domain(domain))
}

/// Resolvers also ask for the names of addresses, and for a name in the search domain.
fn is_of_resolver(name: &str) -> bool {
    name.ends_with(".arpa") || name.ends_with(".invalid")
}

/// The first question of a DNS query.
struct Question<'a> {
    name: String,
    is_for_ipv4: bool,
    /// A response repeats these two.
    id: &'a [u8],
    bytes: &'a [u8],
}

impl Question<'_> {
    fn parse(query: &[u8]) -> Option<Question<'_>> {
        let mut rest = query.get(DNS_HEADER_BYTES..)?;
        let mut labels = Vec::new();
        while let length @ 1.. = usize::from(*rest.split_off_first()?) {
            let label = rest.split_off(..length).filter(|_| length <= LABEL_BYTES_MAX)?;
            labels.push(String::from_utf8_lossy(label).to_lowercase());
        }
        let is_for_ipv4 = rest.split_off(..4)?.starts_with(&TYPE_A);
        let bytes = &query[DNS_HEADER_BYTES..query.len() - rest.len()];
        Some(Question { name: labels.join("."), is_for_ipv4, id: &query[..2], bytes })
    }

    /// musl gives up on a name if the query for its IPv6 address says that it does not exist.
    fn response(&self, address: Option<Ipv4Addr>) -> Vec<u8> {
        match address {
            None => [self.id, &NO_SUCH_NAME, self.bytes].concat(),
            Some(_) if !self.is_for_ipv4 => [self.id, &NO_RECORD, self.bytes].concat(),
            Some(address) => {
                [self.id, &ONE_RECORD, self.bytes, &ADDRESS_RECORD, &address.octets()].concat()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUERY: &[u8] =
        b"id\x01\0\0\x01\0\0\0\0\0\x01\x03API\x05venue\x04test\0\0\x01\0\x01options";

    #[test]
    fn a_response_repeats_the_id_and_the_question() {
        let question = Question::parse(QUERY).unwrap();
        assert_eq!(question.name, "api.venue.test");
        assert_eq!(
            question.response(None),
            b"id\x81\x83\0\x01\0\0\0\0\0\0\x03API\x05venue\x04test\0\0\x01\0\x01"
        );
    }

    #[test]
    fn the_compose_file_has_all_names_but_those_of_fix() {
        let file = include_str!("../../../../packages/deploy/compose-bot.yml");
        let words = BTreeSet::from_iter(file.split([' ', ',']));
        for (name, address) in Hosts::with(&[], "").of_exchange {
            assert_eq!(words.contains(name.as_str()), address != FIX_ADDRESS, "{name}");
        }
    }

    #[test]
    fn a_query_that_is_cut_short_gets_no_response() {
        for length in 0..QUERY.len() - "options".len() {
            assert!(Question::parse(&QUERY[..length]).is_none(), "{length}");
        }
    }
}

//! The host names that lead to the exchange, and a DNS server for them that reports the other names that a bot looks up.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

use tokio::net::UdpSocket;

use super::record::Record;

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

/// The names that lead to the exchange, with their addresses.
pub(super) struct Hosts(Vec<(String, Ipv4Addr)>);

impl Hosts {
    pub(super) fn with(extra_names: &[String]) -> Hosts {
        let mut all = Vec::new();
        for (domains, address) in [(&HOSTS[..], Ipv4Addr::LOCALHOST), (&FIX_HOSTS[..], FIX_ADDRESS)]
        {
            for (domain, hosts) in domains {
                all.extend(hosts.split(' ').map(|host| (format!("{host}.{domain}"), address)));
            }
        }
        all.extend(extra_names.iter().map(|name| (name.clone(), Ipv4Addr::LOCALHOST)));
        Hosts(all)
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.0.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Returns the text of `/etc/hosts`.
    pub(super) fn file(&self) -> String {
        let machine = rustix::system::uname();
        let mut text = format!("127.0.0.1 localhost {}\n", machine.nodename().to_string_lossy());
        text.extend(self.0.iter().map(|(name, address)| format!("{address} {name}\n")));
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
        let known = self.0.iter().find(|(known, _)| known == name).map(|(_, address)| *address);
        known.or(is_own.then_some(Ipv4Addr::LOCALHOST))
    }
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
    use std::collections::BTreeSet;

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
        for (name, address) in Hosts::with(&[]).0 {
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

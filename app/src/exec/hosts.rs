//! The host names that lead to the exchange, and a DNS server that reports the other names that a bot looks up.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write;
use std::net::{Ipv4Addr, SocketAddrV4};

use backtest::progress::notice;
use bot_runner::problems::Problem;
use tokio::net::UdpSocket;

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

const REPORTED_HOSTS_MAX: usize = 20;
const LOOKUPS_MAX: usize = 100_000;
const TYPE_A: [u8; 2] = [0, 1];
const DNS_HEADER_BYTES: usize = 12;
const DNS_MESSAGE_BYTES_MAX: usize = 1_500;
const LABEL_BYTES_MAX: usize = 63;
/// The header after the id: a response that the name does not exist, with one question and no record.
const NO_SUCH_NAME: [u8; 10] = [0x81, 0x83, 0, 1, 0, 0, 0, 0, 0, 0];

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

    /// Responds to every query that the name does not exist, and prints each blocked name once. `record` gets a
    /// line for each lookup of one.
    pub(super) async fn serve_dns(self, socket: UdpSocket, mut record: File) {
        let mut reported = BTreeSet::new();
        let mut recorded = 0;
        let mut query = [0; DNS_MESSAGE_BYTES_MAX];
        while let Ok((length, client)) = socket.recv_from(&mut query).await {
            let Some(question) = Question::parse(&query[..length]) else { continue };
            let name = question.name.escape_debug().to_string();
            // A lookup also asks for the IPv6 address.
            if question.is_for_ipv4 && self.is_blocked(&question.name) && recorded < LOOKUPS_MAX {
                recorded += 1;
                // Without it the list at the end lacks this lookup, which must not end the bot's DNS.
                let _ = record.write_all(format!("{name}\n").as_bytes());
                if reported.len() < REPORTED_HOSTS_MAX && reported.insert(name.clone()) {
                    let Problem { text, advice, .. } = Problem::of_blocked_host(&name, 1);
                    notice(&format!("{text}: {advice}"));
                }
            }
            // A client that has given up needs no response.
            let _ = socket.send_to(&question.response, client).await;
        }
    }

    /// Clients also ask for the IPv6 addresses of known names, and for the names of addresses, and for a name in the
    /// search domain.
    fn is_blocked(&self, name: &str) -> bool {
        let machine = rustix::system::uname();
        let is_own =
            name == "localhost" || name.eq_ignore_ascii_case(&machine.nodename().to_string_lossy());
        let is_of_resolver = name.ends_with(".arpa") || name.ends_with(".invalid");
        !is_own && !is_of_resolver && self.0.iter().all(|(known, _)| known != name)
    }
}

/// The first question of a DNS query.
struct Question {
    name: String,
    is_for_ipv4: bool,
    response: Vec<u8>,
}

impl Question {
    fn parse(query: &[u8]) -> Option<Question> {
        let mut rest = query.get(DNS_HEADER_BYTES..)?;
        let mut labels = Vec::new();
        while let length @ 1.. = usize::from(*rest.split_off_first()?) {
            let label = rest.split_off(..length).filter(|_| length <= LABEL_BYTES_MAX)?;
            labels.push(String::from_utf8_lossy(label).to_lowercase());
        }
        let is_for_ipv4 = rest.split_off(..4)?.starts_with(&TYPE_A);
        let question = &query[DNS_HEADER_BYTES..query.len() - rest.len()];
        let response = [&query[..2], &NO_SUCH_NAME[..], question].concat();
        Some(Question { name: labels.join("."), is_for_ipv4, response })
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
            question.response,
            b"id\x81\x83\0\x01\0\0\0\0\0\0\x03API\x05venue\x04test\0\0\x01\0\x01"
        );
    }

    #[test]
    fn a_query_that_is_cut_short_gets_no_response() {
        for length in 0..QUERY.len() - "options".len() {
            assert!(Question::parse(&QUERY[..length]).is_none(), "{length}");
        }
    }
}

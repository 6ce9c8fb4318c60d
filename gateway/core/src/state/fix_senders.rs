//! The SenderCompIDs that log on to standard FIX with an HMAC key, but without its secret.
//!
//! They are encrypted together with that secret. So they reach every node with their key and end with it, and a change
//! of them ends the key's sessions as a new secret does.
//!
//! ```text
//!   | secret | "\0FIX senders\0" | SenderCompIDs, joined by spaces | "\0" | networks, joined by spaces |
//! ```
//! A key without senders has only its secret.

use std::fmt;
use std::net::IpAddr;

const MARKER: &[u8] = b"\0FIX senders\0";
/// The longest SenderCompID of standard FIX.
const COMP_ID_LENGTH_MAX: usize = 48;
/// The most bytes that they add to a secret.
const STORED_BYTES_MAX: usize = 400;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FixSenders {
    comp_ids: Vec<String>,
    /// Without any, only loopback may connect.
    networks: Vec<Network>,
}

impl FixSenders {
    /// `addresses` are such as `10.0.0.7` and `10.0.0.0/8`. Errors: what is wrong.
    pub fn new(comp_ids: Vec<String>, addresses: &[String]) -> Result<FixSenders, String> {
        let is_valid = |id: &str| {
            (1..=COMP_ID_LENGTH_MAX).contains(&id.len())
                && id.bytes().all(|byte| byte.is_ascii_graphic())
        };
        if let Some(id) = comp_ids.iter().find(|id| !is_valid(id)) {
            return Err(format!(
                "{id:?} is no SenderCompID of 1 to {COMP_ID_LENGTH_MAX} ASCII characters without spaces"
            ));
        }
        if comp_ids.is_empty() && !addresses.is_empty() {
            return Err("there are addresses, but no SenderCompID that may use them".into());
        }
        let networks = addresses.iter().map(|text| Network::parse(text));
        let senders = FixSenders { comp_ids, networks: networks.collect::<Result<_, _>>()? };
        if senders.join(b"").len() > STORED_BYTES_MAX {
            return Err(format!(
                "the senders and addresses of one key have over {STORED_BYTES_MAX} bytes: use several keys"
            ));
        }
        Ok(senders)
    }

    pub fn comp_ids(&self) -> &[String] {
        &self.comp_ids
    }

    pub fn addresses(&self) -> Vec<String> {
        self.networks.iter().map(Network::to_string).collect()
    }

    pub fn is_empty(&self) -> bool {
        self.comp_ids.is_empty()
    }

    /// Whether they may connect from this address.
    pub fn admits(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        if self.networks.is_empty() {
            return address.is_loopback();
        }
        self.networks.iter().any(|network| network.contains(address))
    }

    /// Returns what is encrypted for a key with this secret.
    pub fn join(&self, secret: &[u8]) -> Vec<u8> {
        if self.is_empty() {
            return secret.to_vec();
        }
        let lists = format!("{}\0{}", self.comp_ids.join(" "), self.addresses().join(" "));
        [secret, MARKER, lists.as_bytes()].concat()
    }

    /// The reverse of [`FixSenders::join`].
    pub fn split(joined: &[u8]) -> (&[u8], FixSenders) {
        let read = || {
            let end = joined.windows(MARKER.len()).rposition(|bytes| bytes == MARKER)?;
            let (secret, rest) = joined.split_at(end);
            let lists = str::from_utf8(rest.strip_prefix(MARKER)?).ok()?;
            let (comp_ids, addresses) = lists.split_once('\0')?;
            let words = |list: &str| Vec::from_iter(list.split_whitespace().map(str::to_owned));
            Some((secret, FixSenders::new(words(comp_ids), &words(addresses)).ok()?))
        };
        read().unwrap_or((joined, FixSenders::default()))
    }
}

/// Such as `DESK1, DESK2 from loopback`.
impl fmt::Display for FixSenders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let addresses = self.addresses().join(", ");
        let from = if addresses.is_empty() { "loopback" } else { &addresses };
        write!(f, "{} from {from}", self.comp_ids.join(", "))
    }
}

/// The addresses that begin with the same `prefix_bits` as this one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Network {
    address: IpAddr,
    prefix_bits: u32,
}

/// Returns the bits of an address, beginning with the highest, and their number.
fn bits_of(address: IpAddr) -> (u128, u32) {
    match address {
        IpAddr::V4(address) => {
            (u128::from(address.to_bits()) << (u128::BITS - u32::BITS), u32::BITS)
        }
        IpAddr::V6(address) => (address.to_bits(), u128::BITS),
    }
}

impl Network {
    fn parse(text: &str) -> Result<Network, String> {
        let wrong =
            || format!("{text:?} is no address such as 10.0.0.7, or network such as 10.0.0.0/8");
        let (address, prefix) = match text.split_once('/') {
            Some((address, prefix)) => (address, Some(prefix)),
            None => (text, None),
        };
        let address = address.parse::<IpAddr>().map_err(|_| wrong())?.to_canonical();
        let (_, length) = bits_of(address);
        let prefix_bits = prefix.map_or(Ok(length), str::parse).map_err(|_| wrong())?;
        if prefix_bits > length {
            return Err(wrong());
        }
        Ok(Network { address, prefix_bits })
    }

    fn contains(self, address: IpAddr) -> bool {
        let (own, own_length) = bits_of(self.address);
        let (other, other_length) = bits_of(address);
        own_length == other_length && (own ^ other).leading_zeros() >= self.prefix_bits
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.prefix_bits)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn senders(comp_ids: &[&str], addresses: &[&str]) -> Result<FixSenders, String> {
        let owned = |texts: &[&str]| Vec::from_iter(texts.iter().map(|text| text.to_string()));
        FixSenders::new(owned(comp_ids), &owned(addresses))
    }

    #[test]
    fn only_the_listed_addresses_are_admitted_and_by_default_only_loopback() {
        let cases: [(&[&str], &str, bool); 11] = [
            (&[], "127.0.0.1", true),
            (&[], "::1", true),
            (&[], "::ffff:127.0.0.1", true),
            (&[], "10.0.0.7", false),
            (&["10.0.0.7"], "10.0.0.7", true),
            (&["10.0.0.7"], "10.0.0.6", false),
            (&["10.0.0.7"], "127.0.0.1", false),
            (&["10.0.0.0/9"], "::ffff:10.127.0.1", true),
            (&["10.0.0.0/9"], "10.128.0.1", false),
            (&["0.0.0.0/0"], "fd00::1", false),
            (&["10.0.0.7", "fd00::/8"], "fd12::1", true),
        ];
        for (addresses, client, is_admitted) in cases {
            let senders = senders(&["DESK"], addresses).unwrap();
            assert_eq!(senders.admits(client.parse().unwrap()), is_admitted, "{senders}: {client}");
        }
    }

    #[test]
    fn a_secret_is_read_back_with_its_senders_or_alone() {
        let listed = senders(&["A", "B"], &["::1", "10.0.0.0/8"]).unwrap();
        for senders in [listed, senders(&["A"], &[]).unwrap(), FixSenders::default()] {
            let secret = &b"a\0secret"[..];
            assert_eq!(FixSenders::split(&senders.join(secret)), (secret, senders));
        }
    }

    #[test]
    fn wrong_names_and_addresses_are_rejected() {
        let long = "A".repeat(COMP_ID_LENGTH_MAX);
        for comp_ids in [&[""][..], &["A B"], &["Ä"], &[long.as_str(); 9], &[]] {
            assert!(senders(comp_ids, &["::1"]).is_err(), "{comp_ids:?}");
        }
        for address in ["localhost", "10.0.0.0/33", "10.0.0.0/", "10.0.0.7:9000", ""] {
            assert!(senders(&["A"], &[address]).is_err(), "{address}");
        }
    }
}

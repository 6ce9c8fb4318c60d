//! The Ethernet, IPv4 and UDP headers of a multicast datagram.

use std::net::SocketAddrV4;

const ETHERNET_BYTES: usize = 14;
const IP_BYTES: usize = 20;
const UDP_BYTES: usize = 8;
const TYPE_IPV4: u16 = 0x0800;
/// Version 4, with a header of five words.
const IP_VERSION: u8 = 0x45;
const DO_NOT_FRAGMENT: u16 = 0x4000;
const PROTOCOL_UDP: u8 = 17;

pub(super) fn multicast(
    mac: [u8; 6],
    source: SocketAddrV4,
    group: SocketAddrV4,
    ttl: u8,
    payload: &[u8],
) -> [u8; ETHERNET_BYTES + IP_BYTES + UDP_BYTES] {
    let mut headers = [0; ETHERNET_BYTES + IP_BYTES + UDP_BYTES];
    let (ethernet, rest) = headers.split_at_mut(ETHERNET_BYTES);
    let (ip, udp) = rest.split_at_mut(IP_BYTES);
    let udp_length = (UDP_BYTES + payload.len()) as u16;

    // The group's lower 23 bits select the Ethernet address (RFC 1112).
    let [_, second, third, fourth] = group.ip().octets();
    ethernet[..6].copy_from_slice(&[0x01, 0x00, 0x5e, second & 0x7f, third, fourth]);
    ethernet[6..12].copy_from_slice(&mac);
    put(ethernet, 12, TYPE_IPV4);

    ip[0] = IP_VERSION;
    put(ip, 2, IP_BYTES as u16 + udp_length);
    put(ip, 6, DO_NOT_FRAGMENT);
    ip[8] = ttl;
    ip[9] = PROTOCOL_UDP;
    ip[12..16].copy_from_slice(&source.ip().octets());
    ip[16..].copy_from_slice(&group.ip().octets());
    put(ip, 10, checksum(sum(ip)));

    put(udp, 0, source.port());
    put(udp, 2, group.port());
    put(udp, 4, udp_length);
    let pseudo_header = sum(&ip[12..]) + u32::from(PROTOCOL_UDP) + u32::from(udp_length);
    // In UDP, 0 means that there is no checksum.
    let udp_checksum = checksum(pseudo_header + sum(udp) + sum(payload));
    put(udp, 6, if udp_checksum == 0 { u16::MAX } else { udp_checksum });
    headers
}

fn put(header: &mut [u8], offset: usize, value: u16) {
    header[offset..offset + 2].copy_from_slice(&value.to_be_bytes());
}

/// The sum of the 16-bit words. An odd last byte is padded with a zero.
fn sum(bytes: &[u8]) -> u32 {
    let (words, rest) = bytes.as_chunks();
    let last = rest.first().map_or(0, |byte| u32::from(*byte) << 8);
    words.iter().map(|word| u32::from(u16::from_be_bytes(*word))).sum::<u32>() + last
}

/// The Internet checksum of such a sum (RFC 1071).
fn checksum(sum: u32) -> u16 {
    let folded = (sum & 0xffff) + (sum >> 16);
    !((folded + (folded >> 16)) as u16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_checksums_hold_for_payloads_of_every_length() {
        let source = "192.0.2.1:4000".parse().unwrap();
        let group = "239.255.77.1:9100".parse().unwrap();
        for length in 0..=1_472 {
            let payload = Vec::from_iter((0..length).map(|index| (255 - index % 7) as u8));
            let headers = multicast([2; 6], source, group, 1, &payload);
            assert_eq!(headers[..6], [0x01, 0x00, 0x5e, 0x7f, 77, 1]);
            assert_eq!(checksum(sum(&headers[14..34])), 0);
            let pseudo_header = [&headers[26..34], &[0, PROTOCOL_UDP], &headers[38..40]].concat();
            assert_eq!(checksum(sum(&[&pseudo_header, &headers[34..], &payload].concat())), 0);
        }
    }
}

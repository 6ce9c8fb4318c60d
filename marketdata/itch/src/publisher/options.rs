//! The settings of the feed.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

/// The settings `itch.*`. A port of 0 means a free one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// Lines A and B. Without any, the feed is off.
    pub groups: Vec<SocketAddrV4>,
    /// The address of the interface from which packets are sent.
    pub interface: Ipv4Addr,
    /// The name of the interface on which packets are sent through AF_XDP, instead of through UDP sockets.
    pub xdp_interface: Option<String>,
    pub ttl: u8,
    pub requests: Option<SocketAddr>,
    pub snapshots: Option<SocketAddr>,
    /// The number of messages that are kept for retransmission.
    pub resend_messages: u64,
    /// The limit of responses to one IP address.
    pub requests_per_second: u32,
    /// The share of packets that each line omits.
    pub drop_percent: u8,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            groups: Vec::new(),
            interface: Ipv4Addr::LOCALHOST,
            xdp_interface: None,
            ttl: 0,
            requests: None,
            snapshots: None,
            resend_messages: 1_000_000,
            requests_per_second: 1_000,
            drop_percent: 0,
        }
    }
}

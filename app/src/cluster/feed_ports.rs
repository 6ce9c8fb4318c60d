//! The ITCH feed of nodes on this machine: the groups that they share, and the ports of each node's servers.

use std::net::UdpSocket;
use std::path::Path;

use anyhow::Result;
use exchange::gateway::itch_feed::has_multicast;
use exchange::itch_addresses;
use itch::publisher::{Options, Sockets};
use itch::receiver::Addresses;
use sdk::ReservedPort;

#[derive(Debug)]
pub(crate) struct FeedPorts {
    /// The servers are listed by node number.
    pub(crate) addresses: Addresses,
    /// They keep other feeds from choosing the same ports.
    _reserved: (Sockets, Vec<ReservedPort>),
}

impl FeedPorts {
    /// Takes the ports in the `demo.env` of `folder` again, or else free ones. `None` without multicast.
    pub(crate) fn take(folder: &Path, nodes: usize) -> Result<Option<FeedPorts>> {
        let last = itch_addresses::of_last_demo(folder).unwrap_or_else(itch_addresses::of_demo);
        if !has_multicast(last.interface) {
            return Ok(None);
        }
        let lines = Sockets::bind(Options { groups: last.groups, ..Options::default() })?;
        let port_of = |node: usize| {
            let again = last.snapshots.get(node).and_then(|it| ReservedPort::at(*it).ok());
            // A node uses the same number for TCP and for UDP.
            let is_free = |port: &ReservedPort| UdpSocket::bind(port.address).is_ok();
            let mut port = again.map_or_else(ReservedPort::take, Ok)?;
            for _ in 0..10 {
                port = if is_free(&port) { break } else { ReservedPort::take()? };
            }
            anyhow::Ok(port)
        };
        let ports = (0..nodes).map(port_of).collect::<Result<Vec<_>>>()?;
        let servers: Vec<_> = ports.iter().map(|it| it.address).collect();
        let addresses =
            Addresses { requests: servers.clone(), snapshots: servers, ..lines.addresses() };
        Ok(Some(FeedPorts { addresses, _reserved: (lines, ports) }))
    }
}

//! The multicast lines, which carry the same packets.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};

use anyhow::{Context, Result};
use protocol::random::Random;
use rustix::net::sockopt;
use tracing::warn;

use super::options::Options;
use super::state::{Metrics, count};

#[derive(Debug)]
pub(super) struct Lines {
    lines: Vec<(UdpSocket, SocketAddrV4)>,
    drop_percent: u64,
    random: Random,
    has_warned: bool,
}

impl Lines {
    pub(super) fn open(options: &Options) -> Result<Lines> {
        let open = |group: &SocketAddrV4| {
            open_line(*group, options.interface, options.ttl).with_context(|| {
                format!(
                    "cannot send multicast to {group} from {}; itch.interface must be an address of this \
                     machine, on an interface that is up",
                    options.interface
                )
            })
        };
        let lines = options.groups.iter().map(open).collect::<Result<_>>()?;
        Ok(Lines {
            lines,
            drop_percent: options.drop_percent.into(),
            random: Random::new(1),
            has_warned: false,
        })
    }

    pub(super) fn groups(&self) -> Vec<SocketAddrV4> {
        self.lines.iter().map(|(_, group)| *group).collect()
    }

    /// Sends a packet on each line. A failure is a lost packet, which receivers recover from.
    pub(super) fn send(&mut self, packet: &[u8], metrics: &Metrics) {
        for (socket, group) in &self.lines {
            if self.random.chance(self.drop_percent, 100) {
                count(&metrics.dropped_packets);
            } else if let Err(error) = socket.send(packet) {
                count(&metrics.failed_packets);
                if !std::mem::replace(&mut self.has_warned, true) {
                    warn!("ITCH: cannot send to {group}: {error}; check itch.interface");
                }
            } else {
                count(&metrics.packets);
            }
        }
    }
}

/// Returns the socket, and the group with its port. A group without one takes the socket's own port, which
/// no other feed of this machine has.
pub fn open_line(
    mut group: SocketAddrV4,
    interface: Ipv4Addr,
    ttl: u8,
) -> std::io::Result<(UdpSocket, SocketAddrV4)> {
    let socket = UdpSocket::bind((interface, 0))?;
    if group.port() == 0 {
        group.set_port(socket.local_addr()?.port());
    }
    // A receiver may bind that port on all addresses.
    sockopt::set_socket_reuseaddr(&socket, true)?;
    sockopt::set_ip_multicast_if(&socket, &interface)?;
    socket.set_multicast_ttl_v4(ttl.into())?;
    socket.set_multicast_loop_v4(true)?;
    socket.connect(SocketAddr::V4(group))?;
    Ok((socket, group))
}

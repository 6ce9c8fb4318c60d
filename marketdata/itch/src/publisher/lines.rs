//! The multicast lines, which carry the same packets.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};

use anyhow::{Context, Result};
use protocol::random::Random;
use rustix::net::sockopt;
use tracing::warn;

use super::options::Options;
use super::state::{Metrics, count};
use super::xdp_output::XdpOutput;

#[derive(Debug)]
struct Line {
    /// With AF_XDP it only reserves its port.
    socket: UdpSocket,
    source_port: u16,
    group: SocketAddrV4,
}

impl Line {
    fn open(group: SocketAddrV4, options: &Options) -> std::io::Result<Line> {
        let (socket, group) = open_line(group, options.interface, options.ttl)?;
        Ok(Line { source_port: socket.local_addr()?.port(), socket, group })
    }
}

#[derive(Debug)]
pub(super) struct Lines {
    lines: Vec<Line>,
    xdp: Option<XdpOutput>,
    drop_percent: u64,
    random: Random,
    has_warned: bool,
}

impl Lines {
    pub(super) fn open(options: &Options) -> Result<Lines> {
        let open = |group: &SocketAddrV4| {
            Line::open(*group, options).with_context(|| {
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
            xdp: options.xdp_interface.as_ref().map(|name| XdpOutput::new(name, options.ttl)),
            drop_percent: options.drop_percent.into(),
            random: Random::new(1),
            has_warned: false,
        })
    }

    pub(super) fn groups(&self) -> Vec<SocketAddrV4> {
        self.lines.iter().map(|line| line.group).collect()
    }

    /// Call this regularly, also on a follower, so that a problem shows before that node leads.
    pub(super) fn check(&mut self, metrics: &Metrics) {
        self.xdp.iter_mut().for_each(|xdp| xdp.check(metrics));
    }

    pub(super) fn flush(&mut self, metrics: &Metrics) {
        self.xdp.iter_mut().for_each(|xdp| xdp.flush(metrics));
    }

    /// Sends a packet on each line, at the latest with the next flush. A failure is a lost packet, which receivers recover from.
    pub(super) fn send(&mut self, packet: &[u8], metrics: &Metrics) {
        for Line { socket, source_port, group } in &self.lines {
            if self.random.chance(self.drop_percent, 100) {
                count(&metrics.dropped_packets);
            } else if let Some(xdp) = &mut self.xdp {
                xdp.queue(*source_port, *group, packet, metrics);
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

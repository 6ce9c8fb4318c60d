//! Notices the TCP connections that are refused in the bot's network: to ports of localhost, and to the addresses of
//! other machines.

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::OwnedFd;
use std::sync::Arc;

use platform::namespaces;
use rustix::net::{AddressFamily, SocketType, sockopt};

use super::record::Record;

const IPV4_HEADER_BYTES: usize = 20;
/// It is more than a socket's buffer holds. A background process of the bot may go on trying.
const WAITING_PACKETS_MAX: usize = 1_000;

const TCP_FLAGS_OFFSET: usize = 13;
const TCP_RESET: u8 = 0x04;

/// The beginning of a packet, up to the flags of TCP.
type Packet = [u8; IPV4_HEADER_BYTES + TCP_FLAGS_OFFSET + 1];

/// Call it in the namespaces. Some sandboxes allow no routes or raw sockets, and only names are then reported.
pub(super) fn open_sockets() -> Vec<OwnedFd> {
    let _ = namespaces::route_all_to_loopback();
    let families = [AddressFamily::INET, AddressFamily::INET6];
    families.into_iter().flat_map(namespaces::watch_refusals).collect()
}

/// Whether [`open_sockets`] has made it.
pub(super) fn is_own(socket: &OwnedFd) -> bool {
    sockopt::socket_type(socket) == Ok(SocketType::RAW)
}

pub(super) struct Refusals {
    /// They are raw sockets, which are read in the same way.
    sockets: Vec<UdpSocket>,
    /// The relay's ports, which a client may try on IPv6 first, and those of `--publish`, which are the bot's own.
    known_ports: BTreeSet<u16>,
    record: Arc<Record>,
}

impl Refusals {
    /// Watches the sockets on the current runtime.
    pub(super) fn spawn(
        sockets: Vec<OwnedFd>,
        known_ports: BTreeSet<u16>,
        record: Arc<Record>,
    ) -> io::Result<Arc<Refusals>> {
        let sockets = sockets.into_iter().map(UdpSocket::from).collect();
        let refusals = Arc::new(Refusals { sockets, known_ports, record });
        for socket in &refusals.sockets {
            let socket = tokio::net::UdpSocket::from_std(socket.try_clone()?)?;
            let refusals = Arc::clone(&refusals);
            tokio::spawn(async move {
                let mut packet: Packet = [0; _];
                while let Ok((_, sender)) = socket.recv_from(&mut packet).await {
                    refusals.add(sender.ip(), packet);
                }
            });
        }
        Ok(refusals)
    }

    /// Records all refusals that the bot has got so far.
    pub(super) fn record_waiting(&self) {
        let mut packet: Packet = [0; _];
        for socket in &self.sockets {
            for _ in 0..WAITING_PACKETS_MAX {
                let Ok((_, sender)) = socket.recv_from(&mut packet) else { break };
                self.add(sender.ip(), packet);
            }
        }
    }

    fn add(&self, sender: IpAddr, packet: Packet) {
        // A TCP header begins with the sender's port.
        let header = if sender.is_ipv4() { IPV4_HEADER_BYTES } else { 0 };
        let port = u16::from_be_bytes([packet[header], packet[header + 1]]);
        if sender.is_loopback() && self.known_ports.contains(&port) {
            return;
        }
        if packet[header + TCP_FLAGS_OFFSET] & TCP_RESET == 0 {
            self.record.add_accepted(SocketAddr::new(sender, port));
        } else {
            self.record.add_refused(SocketAddr::new(sender, port));
        }
    }
}

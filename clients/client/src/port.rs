//! Ports that are known before their server starts.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::OwnedFd;

use rustix::net::{self, AddressFamily, SocketFlags, SocketType};

/// A local port that stays reserved whether or not its server runs.
#[derive(Debug)]
pub struct ReservedPort {
    pub address: SocketAddr,
    /// Bound but never listening: a server can bind the port too, but the OS does not hand it out.
    _socket: OwnedFd,
}

impl ReservedPort {
    /// Reserves a free port on loopback that the OS chooses.
    pub fn take() -> io::Result<ReservedPort> {
        ReservedPort::at(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))
            .map_err(|error| io::Error::other(format!("no port is free: {error}")))
    }

    pub fn at(address: SocketAddr) -> io::Result<ReservedPort> {
        let family = if address.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
        let socket = net::socket_with(family, SocketType::STREAM, SocketFlags::CLOEXEC, None)?;
        net::sockopt::set_socket_reuseaddr(&socket, true)?;
        net::bind(&socket, &address)?;
        Ok(ReservedPort { address: net::getsockname(&socket)?.try_into()?, _socket: socket })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    #[test]
    fn a_port_is_kept_for_its_server_over_many_starts() {
        let port = ReservedPort::take().unwrap();
        for _ in 0..3 {
            drop(TcpListener::bind(port.address).unwrap());
        }
        assert_ne!(ReservedPort::take().unwrap().address, port.address);
    }
}

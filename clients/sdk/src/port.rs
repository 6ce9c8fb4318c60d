//! Ports that are known before their server starts.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpStream};

use socket2::{Domain, Socket, Type};

/// A local port that stays reserved whether or not its server runs.
#[derive(Debug)]
pub struct ReservedPort {
    pub address: SocketAddr,
    /// Bound but never listening: a server can bind the port too, but the OS does not hand it out. Only Linux allows
    /// that.
    _socket: Option<Socket>,
}

impl ReservedPort {
    /// Reserves a free port on loopback that the OS chooses.
    pub fn take() -> io::Result<ReservedPort> {
        ReservedPort::at(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))
            .map_err(|error| io::Error::other(format!("no port is free: {error}")))
    }

    pub fn at(address: SocketAddr) -> io::Result<ReservedPort> {
        let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
        socket.set_reuse_address(true)?;
        socket.bind(&address.into())?;
        let address = socket.local_addr()?.as_socket().unwrap_or(address);
        if platform::is_portable() {
            // A closed connection has the same effect for half a minute.
            socket.listen(1)?;
            let _client = TcpStream::connect(address)?;
            drop(socket.accept()?);
        }
        Ok(ReservedPort { address, _socket: (!platform::is_portable()).then_some(socket) })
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

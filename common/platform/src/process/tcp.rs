//! Reads the state of a TCP socket's send queue from the kernel.
#![allow(unsafe_code)]

use std::net::SocketAddr;
use std::os::fd::{AsRawFd, BorrowedFd};

/// Returns the number of written bytes that the peer has not read yet, as far as the kernel knows.
///
/// A peer acknowledges its reads only in large steps, up to megabytes. So if its socket is in this network namespace,
/// the bytes that wait there are added, and each read shows.
pub fn unread_output(socket: BorrowedFd<'_>, local: SocketAddr, peer: SocketAddr) -> usize {
    unacknowledged(socket) + unread_input(peer, local).unwrap_or(0)
}

fn unacknowledged(socket: BorrowedFd<'_>) -> usize {
    let mut bytes: libc::c_int = 0;
    #[cfg(target_os = "linux")]
    // SAFETY: it writes one integer.
    unsafe {
        libc::ioctl(socket.as_raw_fd(), libc::TIOCOUTQ, &raw mut bytes);
    }
    #[cfg(not(target_os = "linux"))]
    // SAFETY: it writes at most `length` bytes.
    unsafe {
        let mut length = size_of_val(&bytes) as libc::socklen_t;
        let value = (&raw mut bytes).cast();
        libc::getsockopt(socket.as_raw_fd(), libc::SOL_SOCKET, libc::SO_NWRITE, value, &mut length);
    }
    usize::try_from(bytes).unwrap_or(0)
}

/// Returns the unread input of the socket with these addresses. The messages are those of sock_diag(7).
#[cfg(target_os = "linux")]
fn unread_input(local: SocketAddr, peer: SocketAddr) -> Option<usize> {
    use std::net::IpAddr;

    use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, netlink};

    const SOCK_DIAG_BY_FAMILY: u16 = 20;
    const REQUEST_BYTES: u32 = 72;
    /// The offsets of `nlmsg_type` and of `idiag_rqueue` in the response.
    const TYPE_AT: usize = 4;
    const UNREAD_AT: usize = 72;

    if crate::is_portable() {
        return None;
    }
    let addresses = [local, peer].map(|address| address.ip().to_canonical());
    let family = if addresses[0].is_ipv4() { libc::AF_INET } else { libc::AF_INET6 };
    // `nlmsghdr`, without a sequence number and a port.
    let mut request = Vec::from(REQUEST_BYTES.to_ne_bytes());
    request.extend(SOCK_DIAG_BY_FAMILY.to_ne_bytes());
    request.extend((libc::NLM_F_REQUEST as u16).to_ne_bytes());
    request.extend([0; 8]);
    // `inet_diag_req_v2`, for any state.
    request.extend([family as u8, libc::IPPROTO_TCP as u8, 0, 0]);
    request.extend(u32::MAX.to_ne_bytes());
    request.extend(local.port().to_be_bytes());
    request.extend(peer.port().to_be_bytes());
    for address in addresses {
        match address {
            IpAddr::V4(address) => request.extend(address.octets().into_iter().chain([0; 12])),
            IpAddr::V6(address) => request.extend(address.octets()),
        }
    }
    // Any interface, and no cookie.
    request.extend([0; 4]);
    request.extend([u8::MAX; 8]);

    let kernel = rustix::net::socket_with(
        AddressFamily::NETLINK,
        SocketType::DGRAM,
        SocketFlags::CLOEXEC,
        Some(netlink::SOCK_DIAG),
    )
    .ok()?;
    rustix::net::send(&kernel, &request, SendFlags::DONTWAIT).ok()?;
    let mut response = [0; 256];
    rustix::net::recv(&kernel, &mut response[..], RecvFlags::DONTWAIT).ok()?;
    if response[TYPE_AT..].first_chunk() != Some(&SOCK_DIAG_BY_FAMILY.to_ne_bytes()) {
        return None;
    }
    Some(u32::from_ne_bytes(*response[UNREAD_AT..].first_chunk()?) as usize)
}

#[cfg(not(target_os = "linux"))]
fn unread_input(_local: SocketAddr, _peer: SocketAddr) -> Option<usize> {
    None
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};
    use std::os::fd::AsFd;

    use super::*;

    #[test]
    fn the_unread_output_falls_when_the_peer_reads() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let local = listener.local_addr().unwrap();
        let mut client = TcpStream::connect(local).unwrap();
        let (mut server, peer) = listener.accept().unwrap();
        server.set_nonblocking(true).unwrap();
        let mut unread = 0;
        while let Ok(count) = server.write(&[0; 65_536]) {
            unread += count;
        }
        let shown = || unread_output(server.as_fd(), local, peer);
        assert!(shown() > 0);
        let step = if crate::is_portable() { unread } else { 100 };
        client.read_exact(&mut vec![0; step]).unwrap();
        // Bytes that have arrived count twice until they are acknowledged.
        let deadline = std::time::Instant::now() + std::time::Duration::from_secs(60);
        while shown() != unread - step {
            assert!(std::time::Instant::now() < deadline, "{} of {unread} bytes", shown());
            std::thread::yield_now();
        }
    }
}

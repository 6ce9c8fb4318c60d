//! The facts about a network interface that a sender of raw frames needs.

use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::{io, mem};

use rustix::net::{AddressFamily, SocketFlags, SocketType, socket_with};

/// Datagrams are never fragmented, so the interface must carry a whole Ethernet frame.
const MTU_MIN: i32 = 1_500;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Interface {
    pub(super) name: String,
    pub(super) index: u32,
    pub(super) mac: [u8; 6],
    pub(super) address: Ipv4Addr,
}

impl Interface {
    /// Fails unless it is an Ethernet interface that is up, and has a link and an IPv4 address.
    pub(super) fn find(name: &str) -> io::Result<Interface> {
        let socket =
            socket_with(AddressFamily::INET, SocketType::DGRAM, SocketFlags::CLOEXEC, None)?;
        let failure = |text: &str| io::Error::other(text.to_owned());
        let ask = |request| ask(&socket, name, request);
        let found = ask(libc::SIOCGIFINDEX as _)
            .map_err(|_| failure("there is no such interface: `ip link` lists them"))?;
        // SAFETY: each request fills the field of the union that is read from its result.
        let (index, hardware, flags, mtu) = unsafe {
            (
                found.ifr_ifru.ifru_ifindex,
                ask(libc::SIOCGIFHWADDR as _)?.ifr_ifru.ifru_hwaddr,
                ask(libc::SIOCGIFFLAGS as _)?.ifr_ifru.ifru_flags,
                ask(libc::SIOCGIFMTU as _)?.ifr_ifru.ifru_mtu,
            )
        };
        let has_flag = |flag| i32::from(flags) & flag != 0;
        if hardware.sa_family != libc::ARPHRD_ETHER {
            return Err(failure("it is no Ethernet interface: name a network card, or a veth"));
        }
        if !has_flag(libc::IFF_UP) {
            return Err(failure(&format!("the interface is down: run `ip link set {name} up`")));
        }
        if !has_flag(libc::IFF_RUNNING) {
            return Err(failure("its link is down: check the cable, and the other end"));
        }
        if mtu < MTU_MIN {
            return Err(failure(&format!("its MTU is {mtu}: raise it to {MTU_MIN}")));
        }
        let address = ask(libc::SIOCGIFADDR as _)
            .map_err(|_| failure("it has no IPv4 address: add one with `ip address add`"))?;
        // SAFETY: as above.
        let address = unsafe { address.ifr_ifru.ifru_addr };
        let [_port_high, _port_low, a, b, c, d, ..] = bytes_of(&address);
        let mac = *bytes_of(&hardware).first_chunk().expect("an address has 14 bytes");
        let address = Ipv4Addr::new(a, b, c, d);
        Ok(Interface { name: name.to_owned(), index: index.unsigned_abs(), mac, address })
    }
}

fn bytes_of(address: &libc::sockaddr) -> [u8; 14] {
    address.sa_data.map(|byte| byte.to_ne_bytes()[0])
}

fn ask(socket: &OwnedFd, name: &str, request: libc::Ioctl) -> io::Result<libc::ifreq> {
    // SAFETY: zeros are a valid value of each field.
    let mut data: libc::ifreq = unsafe { mem::zeroed() };
    if name.len() >= data.ifr_name.len() {
        return Err(io::ErrorKind::InvalidInput.into());
    }
    for (slot, byte) in data.ifr_name.iter_mut().zip(name.bytes()) {
        *slot = libc::c_char::from_ne_bytes([byte]);
    }
    // SAFETY: these requests write only into `data`.
    if unsafe { libc::ioctl(socket.as_raw_fd(), request, &mut data) } < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(data)
}

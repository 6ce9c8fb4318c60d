//! Sends UDP multicast through an AF_XDP socket, past the kernel's network stack. Sending needs no BPF program.
//! Each error names its cause and the next step.
#![allow(unsafe_code)]

mod headers;
mod interface;

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;
use std::{fmt, io, ptr, thread};

use xdp::nic::NicIndex;
use xdp::slab::{HeapSlab, Slab};
use xdp::socket::{SocketError, XdpSocket, XdpSocketBuilder};
use xdp::umem::{FrameSize, UmemCfgBuilder};
use xdp::{RingConfigBuilder, Umem, WakableRings};

use interface::Interface;

/// The most datagrams that wait to be sent.
const SEND_FRAMES: u32 = 512;
/// With zero copy the driver also receives into this socket's memory, and would drop the interface's other traffic
/// if it got none.
const RECEIVE_FRAMES: u32 = 2_048;
const QUEUE: u32 = 0;
/// The kernel takes up to 32 datagrams in one call.
const CALLS_MAX: usize = 64;
/// The kernel frees the queue and the memory of a closed socket in the background.
const BIND_ATTEMPTS: usize = 20;
const BIND_INTERVAL: Duration = Duration::from_millis(10);

/// Whether this process may open an AF_XDP socket.
pub fn check_support() -> io::Result<()> {
    XdpSocketBuilder::new().map(drop).map_err(explain)
}

/// Whether an interface can send now. It leaves a running sender alone.
pub fn check_interface(name: &str) -> io::Result<()> {
    Interface::find(name).map(drop)
}

pub struct XdpSender {
    interface: Interface,
    ttl: u8,
    /// Datagrams are in the ring that the kernel has not taken yet.
    has_unsent: bool,
    queued: HeapSlab,
    rings: WakableRings,
    socket: XdpSocket,
    // Dropped last, because the fields above point into it.
    memory: Umem,
}

// SAFETY: all pointers in the fields lead into mappings that the sender owns, and nothing else refers to those.
unsafe impl Send for XdpSender {}

impl fmt::Debug for XdpSender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("XdpSender").field("interface", &self.interface).finish_non_exhaustive()
    }
}

impl XdpSender {
    /// Takes the interface's first queue, with zero copy if the driver can send that way.
    pub fn open(interface: &str, ttl: u8) -> io::Result<XdpSender> {
        let interface = Interface::find(interface)?;
        let sender = XdpSender::bind_soon(&interface, ttl, false)?;
        // Some drivers accept zero copy, and then send only while a BPF program is attached.
        if sender.is_zero_copy() && sender.notify_kernel().is_err() {
            drop(sender);
            return XdpSender::bind_soon(&interface, ttl, true);
        }
        Ok(sender)
    }

    fn bind_soon(interface: &Interface, ttl: u8, copies: bool) -> io::Result<XdpSender> {
        for _ in 1..BIND_ATTEMPTS {
            match XdpSender::bind(interface, ttl, copies) {
                Err(error) if error.kind() == io::ErrorKind::ResourceBusy => {
                    thread::sleep(BIND_INTERVAL);
                }
                result => return result,
            }
        }
        XdpSender::bind(interface, ttl, copies)
    }

    fn bind(interface: &Interface, ttl: u8, copies: bool) -> io::Result<XdpSender> {
        let memory = UmemCfgBuilder {
            frame_size: FrameSize::TwoK,
            frame_count: SEND_FRAMES + RECEIVE_FRAMES,
            ..UmemCfgBuilder::default()
        };
        let mut memory = Umem::map(memory.build().map_err(io::Error::other)?)?;
        let sizes = RingConfigBuilder {
            rx_count: 0,
            tx_count: SEND_FRAMES,
            fill_count: RECEIVE_FRAMES,
            completion_count: SEND_FRAMES,
        };
        let sizes = sizes.build().map_err(io::Error::other)?;
        let mut builder = XdpSocketBuilder::new().map_err(explain)?;
        let (mut rings, mut flags) =
            builder.build_wakable_rings(&memory, sizes).map_err(explain)?;
        // SAFETY: the sender drops its memory after the rings.
        unsafe { rings.fill_ring.enqueue(&mut memory, RECEIVE_FRAMES as usize, false) }?;
        if copies {
            flags.force_copy();
        }
        let socket = builder.bind(NicIndex::new(interface.index), QUEUE, flags).map_err(explain)?;
        Ok(XdpSender {
            interface: interface.clone(),
            ttl,
            has_unsent: false,
            queued: HeapSlab::with_capacity(SEND_FRAMES as usize),
            rings,
            socket,
            memory,
        })
    }

    /// The address from which the datagrams come.
    pub fn source(&self) -> Ipv4Addr {
        self.interface.address
    }

    pub fn is_zero_copy(&self) -> bool {
        let mut options: u32 = 0;
        let mut size = size_of_val(&options) as libc::socklen_t;
        let value = ptr::from_mut(&mut options).cast();
        let socket = self.socket.raw_fd();
        // SAFETY: the kernel writes at most `size` bytes to `value`.
        let result =
            unsafe { libc::getsockopt(socket, libc::SOL_XDP, libc::XDP_OPTIONS, value, &mut size) };
        result == 0 && options & libc::XDP_OPTIONS_ZEROCOPY != 0
    }

    /// Fails if the link is down, or the interface has changed. A driver may drop datagrams silently then.
    pub fn check_link(&self) -> io::Result<()> {
        if Interface::find(&self.interface.name)? != self.interface {
            return Err(io::Error::other("the interface or its address has changed"));
        }
        Ok(())
    }

    /// Adds a datagram from this port for the next [`XdpSender::flush`]. Returns false if there is no room for it.
    pub fn queue(&mut self, port: u16, group: SocketAddrV4, payload: &[u8]) -> bool {
        if self.memory.allocatable() == 0 {
            self.rings.completion_ring.dequeue(&mut self.memory, SEND_FRAMES as usize);
        }
        // SAFETY: the packet goes to `queued` or back to the memory, so it does not outlive that.
        let Some(mut packet) = (unsafe { self.memory.alloc() }) else { return false };
        let source = SocketAddrV4::new(self.interface.address, port);
        let headers = headers::multicast(self.interface.mac, source, group, self.ttl, payload);
        let is_written = packet.append(&headers).and_then(|()| packet.append(payload)).is_ok();
        let unqueued = if is_written { self.queued.push_front(packet) } else { Some(packet) };
        unqueued.map(|packet| self.memory.free_packet(packet)).is_none()
    }

    /// Sends what is queued, and returns how many datagrams the driver has dropped. Those for which it has no room
    /// wait for the next call.
    pub fn flush(&mut self) -> io::Result<u64> {
        if let Some(ring) = &mut self.rings.tx_ring {
            // SAFETY: all queued packets are from this sender's memory.
            self.has_unsent |= unsafe { ring.send(&mut self.queued, false) }? > 0;
        }
        let mut dropped = 0;
        for _ in 0..CALLS_MAX {
            if !self.has_unsent {
                break;
            }
            let result = self.notify_kernel();
            self.rings.completion_ring.dequeue(&mut self.memory, SEND_FRAMES as usize);
            let Err(error) = result else {
                self.has_unsent = false;
                break;
            };
            match error.raw_os_error() {
                Some(libc::EAGAIN | libc::EINTR | libc::ENOBUFS) => {}
                Some(libc::EBUSY) => dropped += 1,
                _ => return self.check_link().and(Err(error)),
            }
        }
        Ok(dropped)
    }

    fn notify_kernel(&self) -> io::Result<()> {
        // SAFETY: the call gets no buffer and no address.
        let result =
            unsafe { libc::send(self.socket.raw_fd(), ptr::null(), 0, libc::MSG_DONTWAIT) };
        if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
    }
}

fn explain(error: SocketError) -> io::Error {
    let (SocketError::SocketCreation(cause)
    | SocketError::Bind(cause)
    | SocketError::SetSockOpt { inner: cause, .. }
    | SocketError::GetSockOpt { inner: cause, .. }
    | SocketError::RingMap { inner: cause, .. }) = error;
    let text = match cause.raw_os_error() {
        Some(libc::EPERM | libc::EACCES) => {
            "the process lacks CAP_NET_RAW: grant it with `sudo setcap cap_net_raw+ep PROGRAM`"
        }
        Some(libc::EAFNOSUPPORT) => {
            "the kernel or a sandbox offers no AF_XDP: it needs CONFIG_XDP_SOCKETS, and in a systemd \
             unit AF_XDP in RestrictAddressFamilies"
        }
        Some(libc::ENOBUFS) => "it cannot lock 5 MB of memory: raise `ulimit -l`",
        Some(libc::EBUSY) => {
            "another AF_XDP socket has the interface's first queue: stop that program, or name another \
             interface"
        }
        _ => return cause,
    };
    let is_in_use = matches!(cause.raw_os_error(), Some(libc::ENOBUFS | libc::EBUSY));
    io::Error::new(if is_in_use { io::ErrorKind::ResourceBusy } else { cause.kind() }, text)
}

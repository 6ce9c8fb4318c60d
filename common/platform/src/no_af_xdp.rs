//! Takes the place of `af_xdp.rs` on other systems than Linux.

use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};

pub fn check_support() -> io::Result<()> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "AF_XDP needs Linux"))
}

pub fn check_interface(_name: &str) -> io::Result<()> {
    check_support()
}

#[derive(Debug)]
pub enum XdpSender {}

impl XdpSender {
    pub fn open(_interface: &str, _ttl: u8) -> io::Result<XdpSender> {
        Err(check_support().unwrap_err())
    }

    pub fn source(&self) -> Ipv4Addr {
        match *self {}
    }

    pub fn is_zero_copy(&self) -> bool {
        match *self {}
    }

    pub fn check_link(&self) -> io::Result<()> {
        match *self {}
    }

    pub fn queue(&mut self, _port: u16, _group: SocketAddrV4, _payload: &[u8]) -> bool {
        match *self {}
    }

    pub fn flush(&mut self) -> io::Result<u64> {
        match *self {}
    }
}

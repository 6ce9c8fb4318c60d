//! The servers that listen on this machine. They are read from the kernel's tables, so no server sees a connection.
//! Without Linux's `/proc` nothing is found.

use std::collections::BTreeSet;
use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::neighbors::{self, inode_and_path};

const TCP_LISTENING: &str = "0A";
const UNIX_LISTENING: &str = "00010000";

/// The TCP listeners of this process's network.
pub fn tcp() -> Vec<SocketAddr> {
    let tables = ["/proc/self/net/tcp", "/proc/self/net/tcp6"].map(fs::read_to_string);
    tables.iter().flatten().flat_map(|table| table.lines().filter_map(tcp_listener)).collect()
}

/// The paths that listeners of any network have given to `bind`. A path may be relative, or one of a container.
pub fn unix() -> BTreeSet<PathBuf> {
    let mut networks = BTreeSet::new();
    let mut paths = BTreeSet::new();
    for process in neighbors::all() {
        let file = process.folder().join("net/unix");
        // All processes of one network have the same inode.
        if fs::metadata(&file).is_ok_and(|file| networks.insert(file.ino())) {
            let table = fs::read(file).unwrap_or_default();
            paths.extend(String::from_utf8_lossy(&table).lines().filter_map(unix_listener));
        }
    }
    paths
}

/// The working folders of the processes that this one may examine.
pub fn working_folders() -> BTreeSet<PathBuf> {
    neighbors::all().flat_map(|process| fs::read_link(process.folder().join("cwd"))).collect()
}

fn unix_listener(row: &str) -> Option<PathBuf> {
    const FLAGS_COLUMN: usize = 3;
    if row.split_whitespace().nth(FLAGS_COLUMN)? != UNIX_LISTENING {
        return None;
    }
    let path = Path::new(inode_and_path(row)?.1);
    // Such a path leads through a descriptor, and means something else in each process.
    if path.starts_with("/proc") { None } else { Some(path.to_owned()) }
}

fn tcp_listener(row: &str) -> Option<SocketAddr> {
    let [_, local, _, TCP_LISTENING, ..] = Vec::from_iter(row.split_whitespace())[..] else {
        return None;
    };
    let (address, port) = local.split_once(':')?;
    // The address is printed as words of 32 bits, in the machine's byte order.
    let mut bytes = Vec::new();
    for start in (0..address.len()).step_by(8) {
        bytes.extend(u32::from_str_radix(address.get(start..start + 8)?, 16).ok()?.to_ne_bytes());
    }
    let address = match <[u8; 4]>::try_from(&bytes[..]) {
        Ok(octets) => IpAddr::V4(Ipv4Addr::from(octets)),
        Err(_) => Ipv6Addr::from(<[u8; 16]>::try_from(&bytes[..]).ok()?).to_canonical(),
    };
    Some(SocketAddr::new(address, u16::from_str_radix(port, 16).ok()?))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::TcpListener;
    use std::os::unix::net::{UnixDatagram, UnixListener};

    use super::*;

    #[test]
    fn only_listeners_are_found() {
        let folder = tempfile::tempdir().unwrap();
        let [stream, datagram] = ["stream", "datagram"].map(|name| folder.path().join(name));
        let _stream = UnixListener::bind(&stream).unwrap();
        let _datagram = UnixDatagram::bind(&datagram).unwrap();
        assert!(unix().contains(&stream));
        assert!(!unix().contains(&datagram));
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        assert!(tcp().contains(&listener.local_addr().unwrap()));
    }
}

//! How users and commands reach an exchange: its addresses, and the files and flags that name them.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs, UdpSocket};
use std::path::Path;

use cli_support::text::shell_word;
use config::local::Local;

/// The files with the addresses and secrets of a demo, and of any other exchange.
pub const DEMO_ENV: &str = "demo.env";
pub const EXCHANGE_ENV: &str = "exchange.env";

/// Each node with the suffix of its variables. The first one comes without a suffix, and if there are several, all follow
/// with their numbers.
pub(crate) fn with_suffixes<T>(nodes: &[T]) -> impl Iterator<Item = (&T, String)> {
    let numbered = nodes.iter().zip(1..).filter(|_| nodes.len() > 1);
    let numbered = numbered.map(|(node, number)| (node, format!("_{number}")));
    nodes.first().map(|first| (first, String::new())).into_iter().chain(numbered)
}

/// The URL of a node's `HOST:PORT`. If the configuration has TLS, the token reaches other machines only through
/// that, and the configured certificate or local CA is trusted. This machine needs no matching name.
pub fn base_of(address: &str, local: &Local) -> String {
    let is_here = |it: SocketAddr| UdpSocket::bind((it.ip(), 0)).is_ok();
    if local.tls.mode == tls::Mode::Off
        || address.to_socket_addrs().is_ok_and(|mut it| it.all(is_here))
    {
        return format!("http://{address}");
    }
    let own = local.tls.certificate.clone().unwrap_or_else(|| tls::ca_file(&local.data_directory));
    if std::fs::File::open(&own).is_ok() {
        tls::client::trust(&own);
    }
    format!("https://{address}")
}

/// The address at which this machine reaches a server that listens there.
pub fn reachable(listen: SocketAddr) -> SocketAddr {
    let ip = match listen.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, listen.port())
}

pub fn data_flag(folder: &Path) -> String {
    format!("--data {}", shell_word(&folder.to_string_lossy()))
}

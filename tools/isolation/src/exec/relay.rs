//! Carries connections from the ports inside the namespaces to the exchange. It ends TLS itself, so the exchange
//! needs no certificate for Binance's names.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use platform::linux::disable_pacing;
use rustix::net::{self, AddressFamily, SocketType};
use tokio::io::{
    AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy_bidirectional_with_sizes,
};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::runtime::{Builder, Runtime};

use super::hosts::FIX_ADDRESS;
use super::target::Target;

const WEB_PORTS: [u16; 2] = [443, 9443];
/// Binance has one for each encoding. Each port of the exchange serves all encodings.
const FIX_PORTS: [u16; 3] = [9000, 9001, 9002];
/// Parts of host names, and the variables with the addresses behind them. The first match counts.
const SERVICES: [(&str, &str); 4] =
    [("fix-oe.", "FIX_OE"), ("fix-dc.", "FIX_DC"), ("fix-md.", "FIX_MD"), ("", "BASE_HTTP")];
/// The first byte of every TLS connection.
const TLS_HANDSHAKE: u8 = 0x16;
const BUFFER_BYTES: usize = 64 * 1024;
/// The exchange sees that a bot reads only when this buffer has room again, so it must not grow to megabytes.
const SEND_BUFFER_BYTES: usize = 128 * 1024;
const BACKLOG: i32 = 1_024;
/// How long the processes of a bot that has just ended may still have a port.
const PORT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Default)]
struct Route {
    /// It is one of Binance's ports, where TLS is ended.
    ends_tls: bool,
    /// Where other connections go: to the first of these addresses that accepts them.
    unchanged: Vec<SocketAddr>,
}

pub(super) struct Relay {
    routes: BTreeMap<SocketAddr, Route>,
    services: [(&'static str, Vec<SocketAddr>); 4],
    acceptor: tls::Acceptor,
}

impl Relay {
    /// A forwarded port is also opened on `alias_addresses`, which are further ones of loopback.
    pub(super) fn new(
        target: &Target,
        forwarded: &[u16],
        alias_addresses: &BTreeSet<IpAddr>,
        identity: tls::Identity,
    ) -> Result<Relay> {
        let mut routes = BTreeMap::<SocketAddr, Route>::new();
        let web = WEB_PORTS.map(|port| (Ipv4Addr::LOCALHOST, port));
        let fix = FIX_PORTS.map(|port| (FIX_ADDRESS, port));
        for address in web.into_iter().chain(fix) {
            routes.entry(address.into()).or_default().ends_tls = true;
        }
        for address in target.all_addresses().filter(|it| it.ip().is_loopback()) {
            routes.entry(address).or_default().unchanged = vec![address];
        }
        for &port in forwarded {
            ensure!(
                !WEB_PORTS.contains(&port),
                "--forward {port}: Binance's names use this port; give the server another"
            );
            let both = [(Ipv4Addr::LOCALHOST, port).into(), (Ipv6Addr::LOCALHOST, port).into()];
            routes.extend(both.map(|it| (it, Route { ends_tls: false, unchanged: both.to_vec() })));
            for &alias in alias_addresses {
                let address = SocketAddr::new(alias, port);
                routes
                    .entry(address)
                    .or_insert(Route { ends_tls: false, unchanged: vec![address] });
            }
        }
        let services = SERVICES.map(|(host, variable)| (host, target.addresses(variable)));
        Ok(Relay { routes, services, acceptor: tls::Acceptor::new(tls::Mode::Both, identity) })
    }

    /// For a bot that shares the loopback interface with the exchange, and reaches its ports directly.
    pub(super) fn keep_only_binance_ports(&mut self) {
        self.routes.retain(|_, route| route.ends_tls && route.unchanged.is_empty());
    }

    pub(super) fn addresses(&self) -> Vec<SocketAddr> {
        self.routes.keys().copied().collect()
    }

    /// Serves the listeners on the current runtime.
    pub(super) fn spawn(self, listeners: Vec<OwnedFd>) -> io::Result<()> {
        let relay = Arc::new(self);
        for listener in listeners {
            let listener = TcpListener::from_std(listener.into())?;
            let relay = Arc::clone(&relay);
            tokio::spawn(accept(listener, move |client| Arc::clone(&relay).serve(client)));
        }
        Ok(())
    }

    async fn serve(self: Arc<Self>, client: TcpStream) -> io::Result<()> {
        let (route, mut first) = (&self.routes[&client.local_addr()?], [0]);
        if !route.ends_tls || client.peek(&mut first).await? == 0 || first != [TLS_HANDSHAKE] {
            return carry_unchanged(client, &route.unchanged).await;
        }
        client.set_nodelay(true)?;
        let handshake = self.acceptor.handshake(client, Duration::MAX, async {}).await;
        let (mut client, _) = handshake.inspect_err(explain_distrust)?;
        let host = client.get_ref().1.server_name().unwrap_or("").to_owned();
        let addresses =
            self.services.iter().find(|it| host.contains(it.0)).map_or(&[][..], |it| &it.1);
        carry(&mut client, addresses, Some(&host))
            .await
            .or_else(|_| client.get_ref().0.set_zero_linger())
    }
}

pub(crate) fn runtime() -> io::Result<Runtime> {
    // Sockets are polled after this many tasks, as in the gateway.
    Builder::new_current_thread().event_interval(8).enable_all().build()
}

pub(crate) async fn accept<F>(listener: TcpListener, serve: impl Fn(TcpStream) -> F)
where
    F: Future<Output = io::Result<()>> + Send + 'static,
{
    loop {
        match listener.accept().await {
            Ok((client, _)) => {
                // It works with any size.
                let _ = net::sockopt::set_socket_send_buffer_size(&client, SEND_BUFFER_BYTES);
                tokio::spawn(serve(client));
            }
            // It may be out of file descriptors.
            Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
        }
    }
}

/// A connection that the server resets or refuses is reset for the client too.
pub(crate) async fn carry_unchanged(
    mut client: TcpStream,
    servers: &[SocketAddr],
) -> io::Result<()> {
    client.set_nodelay(true)?;
    carry(&mut client, servers, None).await.or_else(|_| client.set_zero_linger())
}

fn explain_distrust(error: &io::Error) {
    static ONCE: std::sync::Once = std::sync::Once::new();
    if let Some(tls::rustls::Error::AlertReceived(_)) =
        error.get_ref().and_then(|it| it.downcast_ref())
    {
        let text =
            "the bot does not trust the certificate: name its file of trusted CAs with --ca-bundle";
        ONCE.call_once(|| bot_runner::notice(text));
    }
}

/// `host` is the name for which TLS was ended.
async fn carry(
    client: &mut (impl AsyncRead + AsyncWrite + Unpin),
    addresses: &[SocketAddr],
    host: Option<&str>,
) -> io::Result<()> {
    for &address in addresses {
        let Ok(socket) = socket_for(address) else { continue };
        if let Ok(mut server) = TcpSocket::from_std_stream(socket.into()).connect(address).await {
            server.set_nodelay(true)?;
            if let Some(host) = host {
                let (mut first, mut peeked) = (Vec::with_capacity(BUFFER_BYTES), [0]);
                tokio::select! {
                    read = client.read_buf(&mut first) => read?,
                    read = server.peek(&mut peeked) => read?,
                };
                server.write_all(&without_own_origin(&first, host)).await?;
            }
            return copy_bidirectional_with_sizes(client, &mut server, BUFFER_BYTES, BUFFER_BYTES)
                .await
                .map(drop);
        }
    }
    Err(io::ErrorKind::ConnectionRefused.into())
}

/// Some WebSocket clients send the host that they call as their `Origin`. The exchange accepts that only over TLS,
/// which has ended here.
fn without_own_origin(request: &[u8], host: &str) -> Vec<u8> {
    let own = ["", ":443", ":9443"].map(|port| format!("origin: https://{host}{port}\r\n"));
    let is_own = |line: &[u8]| own.iter().any(|it| line.eq_ignore_ascii_case(it.as_bytes()));
    let lines = request.split_inclusive(|byte| *byte == b'\n');
    lines
        .filter(|line| !(request.starts_with(b"GET ") && is_own(line)))
        .flatten()
        .copied()
        .collect()
}

pub(crate) fn listen(address: SocketAddr) -> io::Result<OwnedFd> {
    let socket = socket_for(address)?;
    net::sockopt::set_socket_reuseaddr(&socket, true)?;
    when_port_is_free(|| Ok(net::bind(&socket, &address)?))?;
    net::listen(&socket, BACKLOG)?;
    Ok(socket)
}

/// It does not sleep between the attempts, because a simulated clock would take the bot for idle.
pub(super) fn when_port_is_free<T>(bind: impl Fn() -> io::Result<T>) -> io::Result<T> {
    let end = Instant::now() + PORT_TIMEOUT;
    loop {
        match bind() {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse && Instant::now() < end => {
                std::thread::yield_now();
            }
            result => return result,
        }
    }
}

fn socket_for(address: SocketAddr) -> io::Result<OwnedFd> {
    let family = if address.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    let socket = net::socket(family, SocketType::STREAM, None)?;
    rustix::io::ioctl_fionbio(&socket, true)?;
    // Only `--skip-idle` depends on it.
    let _ = disable_pacing(&socket);
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_called_host_is_removed_as_an_origin() {
        for (origin, is_kept) in [
            ("a.binance.com", false),
            ("a.binance.com:9443", false),
            ("a.binance.com.example", true),
        ] {
            let request = format!("GET /ws HTTP/1.1\r\nOrigin: https://{origin}\r\n\r\n");
            let expected = if is_kept { &request } else { "GET /ws HTTP/1.1\r\n\r\n" };
            assert_eq!(
                without_own_origin(request.as_bytes(), "a.binance.com"),
                expected.as_bytes()
            );
        }
    }
}

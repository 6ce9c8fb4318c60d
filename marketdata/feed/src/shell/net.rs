//! Network connections to a venue: TCP, through a proxy if there is one, with TLS if the scheme requires it.

use std::error::Error as _;
use std::io;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::BoxFuture;
use http_body_util::Empty;
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::ext::ReasonPhrase;
use hyper::header::{HOST, PROXY_AUTHORIZATION};
use hyper::{Request, Response, Uri};
use hyper_util::client::legacy::connect::dns::GaiResolver;
use hyper_util::client::legacy::connect::{Connected, Connection, HttpConnector};
use hyper_util::client::proxy::matcher::Matcher;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};
use tower::{Service, ServiceExt};

use super::error::Error;
use crate::url::decoded;

/// The `User-Agent` header.
pub(super) const AGENT: &str = concat!("outcry/", env!("CARGO_PKG_VERSION"));

/// The timeout for establishing a connection, including TLS.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The part of it for TCP. It ends first, so that the error names the silent host or proxy.
const TCP_TIMEOUT: Duration = Duration::from_secs(8);

/// An address that has not responded after this long no longer holds up the next one (RFC 8305).
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(250);

/// Mozilla's CAs, and those of the system or of `SSL_CERT_FILE` and `SSL_CERT_DIR`.
static USUAL_ROOTS: LazyLock<RootCertStore> = LazyLock::new(|| {
    let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots
});

/// The proxy and TLS settings for reaching venues.
#[derive(Debug, Clone, Default)]
pub struct NetOptions {
    /// `http://[user:password@]host[:port]`: a proxy that all connections use through CONNECT. If `None`, the
    /// environment variables decide.
    pub proxy: Option<String>,
    /// Certificates to trust (PEM) in addition to the usual ones.
    pub certificates: Option<PathBuf>,
}

/// A bidirectional byte stream, with or without TLS or a proxy.
pub trait Duplex: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Duplex for T {}

impl Connection for Box<dyn Duplex> {
    fn connected(&self) -> Connected {
        Connected::new().extra(HasResponded::default())
    }
}

/// Whether a connection has had a response. It is in the extensions of each response and failed request on it.
#[derive(Clone, Default)]
pub(super) struct HasResponded(pub(super) Arc<AtomicBool>);

/// A parsed URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Target {
    /// Without the brackets of an IPv6 address.
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) is_tls: bool,
    /// `host[:port]` as the URL has it.
    pub(crate) authority: String,
    /// `user:password` of a proxy, percent-decoded.
    login: Option<String>,
}

impl Target {
    pub(crate) fn parse(url: &str) -> Result<Target, Error> {
        let wrong = || Error::Url { url: url.to_owned() };
        let uri: Uri = url.parse().map_err(|_| wrong())?;
        let is_tls = match uri.scheme_str() {
            Some("http" | "ws") => false,
            Some("https" | "wss") => true,
            _ => return Err(wrong()),
        };
        let authority = uri.authority().ok_or_else(wrong)?.as_str();
        let (login, authority) = match authority.rsplit_once('@') {
            Some((login, authority)) => (Some(decoded(login).ok_or_else(wrong)?), authority),
            None => (None, authority),
        };
        let host = uri.host().unwrap_or_default();
        if uri.port().is_none() && authority != host {
            return Err(wrong());
        }
        let host = host.trim_start_matches('[').trim_end_matches(']');
        if host.is_empty() {
            return Err(wrong());
        }
        Ok(Target {
            host: host.to_owned(),
            port: uri.port_u16().unwrap_or(if is_tls { 443 } else { 80 }),
            is_tls,
            authority: authority.to_owned(),
            login,
        })
    }

    fn is_loopback(&self) -> bool {
        self.host == "localhost" || self.host.parse().is_ok_and(|it: IpAddr| it.is_loopback())
    }

    fn address(&self) -> String {
        match self.host.contains(':') {
            true => format!("[{}]:{}", self.host, self.port),
            false => format!("{}:{}", self.host, self.port),
        }
    }
}

/// A proxy, and the setting or variable that names it.
#[derive(Clone)]
struct Proxy {
    origin: &'static str,
    /// `None` if the URL is not that of an HTTP proxy.
    target: Option<Target>,
}

impl Proxy {
    fn new(origin: &'static str, url: &str) -> Proxy {
        let scheme = if url.contains("://") { "" } else { "http://" };
        Proxy { origin, target: Target::parse(&format!("{scheme}{url}")).ok() }
    }

    /// The error does not quote the URL: it may have a password.
    fn target(&self) -> Result<&Target, Error> {
        self.target.as_ref().ok_or(Error::ProxyUrl { origin: self.origin })
    }
}

#[derive(Clone)]
enum Proxies {
    Configured(Proxy),
    Environment { tls: Option<Proxy>, plain: Option<Proxy>, no_proxy: String },
}

impl Proxies {
    fn configured(url: &str) -> Result<Proxies, Error> {
        let proxy = Proxy::new("feed.proxy or --proxy", url);
        proxy.target()?;
        Ok(Proxies::Configured(proxy))
    }

    /// The usual variables; lower case wins, as with curl.
    fn of_environment(variable: impl Fn(&str) -> Option<String>) -> Proxies {
        let first = |names: &[&'static str]| {
            let is_set = |value: &String| !value.trim().is_empty();
            names.iter().find_map(|&name| Some((name, variable(name).filter(is_set)?)))
        };
        let proxy = |lower, upper| {
            let found = first(&[lower, upper, "all_proxy", "ALL_PROXY"]);
            found.map(|(name, url)| Proxy::new(name, url.trim()))
        };
        Proxies::Environment {
            tls: proxy("https_proxy", "HTTPS_PROXY"),
            plain: proxy("http_proxy", "HTTP_PROXY"),
            no_proxy: first(&["no_proxy", "NO_PROXY"]).unwrap_or_default().1,
        }
    }

    fn to(&self, target: &Target) -> Option<&Proxy> {
        match self {
            Proxies::Configured(proxy) => Some(proxy),
            Proxies::Environment { no_proxy, .. } if is_exempt(no_proxy, target) => None,
            Proxies::Environment { tls, .. } if target.is_tls => tls.as_ref(),
            // Another exchange or a mock on this machine, which a proxy elsewhere cannot reach.
            Proxies::Environment { .. } if target.is_loopback() => None,
            Proxies::Environment { plain, .. } => plain.as_ref(),
        }
    }
}

/// Whether `NO_PROXY` lists the target: by domain, address or network, or as `host:port`.
fn is_exempt(no_proxy: &str, target: &Target) -> bool {
    let address = target.address();
    let matcher = Matcher::builder().all("proxy").no(no_proxy).build_lossy();
    let uri = format!("http://{address}").parse::<Uri>();
    no_proxy.split(',').any(|entry| entry.trim() == address)
        || uri.is_ok_and(|uri| matcher.intercept(&uri).is_none())
}

/// Opens connections.
#[derive(Clone)]
pub struct Net {
    tls: TlsConnector,
    proxies: Proxies,
}

impl Net {
    /// Errors: the proxy's address or the certificate file is invalid.
    pub fn new(options: &NetOptions) -> Result<Net, Error> {
        let proxies = match &options.proxy {
            Some(url) => Proxies::configured(url)?,
            None => Proxies::of_environment(|name| std::env::var(name).ok()),
        };
        let tls = TlsConnector::from(Arc::new(tls_config(options)?));
        Ok(Net { tls, proxies })
    }

    pub(crate) async fn dial(&self, target: &Target) -> Result<Box<dyn Duplex>, Error> {
        let dialled = timeout(CONNECT_TIMEOUT, self.dial_without_timeout(target)).await;
        dialled.map_err(|_| Error::Timeout { what: "connecting" })?
    }

    async fn dial_without_timeout(&self, target: &Target) -> Result<Box<dyn Duplex>, Error> {
        let stream = match self.proxies.to(target) {
            Some(proxy) => self.through(proxy, target).await?,
            None => tcp(target)
                .await
                .map_err(|error| Error::Connect { address: target.address(), error })?,
        };
        self.encrypt_if_required(target, stream).await
    }

    async fn encrypt_if_required(
        &self,
        target: &Target,
        stream: Box<dyn Duplex>,
    ) -> Result<Box<dyn Duplex>, Error> {
        if !target.is_tls {
            return Ok(stream);
        }
        let wrong = |error| Error::Tls { host: target.host.clone(), error };
        let name = ServerName::try_from(target.host.clone())
            .map_err(|error| wrong(io::Error::other(error)))?;
        let stream = self.tls.connect(name, stream).await.map_err(wrong)?;
        Ok(Box::new(stream))
    }

    /// Requests a tunnel from the proxy.
    async fn through(&self, proxy: &Proxy, target: &Target) -> Result<Box<dyn Duplex>, Error> {
        let (origin, proxy) = (proxy.origin, proxy.target()?);
        let lost = |error| Error::Connect {
            address: format!("the proxy {} of {origin}", proxy.address()),
            error,
        };
        let stream = tcp(proxy).await.map_err(lost)?;
        let stream = self.encrypt_if_required(proxy, stream).await?;
        let response = request_tunnel(stream, proxy, &target.address()).await.map_err(lost)?;
        if !response.status().is_success() {
            return Err(Error::Proxy { origin, response: status_line(&response) });
        }
        let tunnel = hyper::upgrade::on(response).await.map_err(io::Error::other).map_err(lost)?;
        Ok(Box::new(TokioIo::new(tunnel)))
    }
}

/// Opens the connections of an HTTP client.
impl Service<Uri> for Net {
    type Response = TokioIo<Box<dyn Duplex>>;
    type Error = Error;
    type Future = BoxFuture<'static, Result<Self::Response, Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let net = self.clone();
        Box::pin(async move { net.dial(&Target::parse(&uri.to_string())?).await.map(TokioIo::new) })
    }
}

/// hyper-util's `Tunnel` would not tell with which status the proxy has rejected the request.
async fn request_tunnel(
    stream: Box<dyn Duplex>,
    proxy: &Target,
    address: &str,
) -> io::Result<Response<Incoming>> {
    let mut request = Request::connect(address).header(HOST, address);
    if let Some(login) = &proxy.login {
        let login = if login.contains(':') { login.clone() } else { format!("{login}:") };
        request = request.header(PROXY_AUTHORIZATION, format!("Basic {}", STANDARD.encode(login)));
    }
    let request = request.body(Empty::<Bytes>::new()).map_err(io::Error::other)?;
    let mut builder = http1::Builder::new();
    let handshake = builder.title_case_headers(true).handshake(TokioIo::new(stream));
    let (mut sender, connection) = handshake.await.map_err(io::Error::other)?;
    tokio::spawn(connection.with_upgrades());
    sender.send_request(request).await.map_err(io::Error::other)
}

/// A proxy often gives its reason, such as a blocked category, in place of the usual phrase.
fn status_line(response: &Response<Incoming>) -> String {
    let status = response.status();
    match response.extensions().get::<ReasonPhrase>() {
        Some(reason) => {
            format!("{} {:.100}", status.as_str(), String::from_utf8_lossy(reason.as_bytes()))
        }
        None => status.to_string(),
    }
}

async fn tcp(target: &Target) -> io::Result<Box<dyn Duplex>> {
    let mut connector = connector(GaiResolver::new().map_err(failed_lookup));
    connector.set_connect_timeout(Some(TCP_TIMEOUT));
    let uri: Uri = format!("http://{}", target.address()).parse().map_err(io::Error::other)?;
    match connector.oneshot(uri).await {
        Ok(stream) => Ok(Box::new(stream.into_inner())),
        Err(error) => {
            Err(match error.source().and_then(|cause| cause.downcast_ref::<io::Error>()) {
                Some(cause) => io::Error::new(cause.kind(), cause.to_string()),
                None => io::Error::other(error),
            })
        }
    }
}

fn connector<R>(resolver: R) -> HttpConnector<R> {
    let mut connector = HttpConnector::new_with_resolver(resolver);
    connector.set_connection_attempt_delay(Some(NEXT_ADDRESS_DELAY));
    connector.set_nodelay(true);
    connector
}

fn failed_lookup(error: io::Error) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, error)
}

/// Returns the TLS configuration with the trusted certificates. The proxy setting is ignored.
///
/// Errors: the certificate file is invalid.
pub fn tls_config(options: &NetOptions) -> Result<ClientConfig, Error> {
    let mut roots = USUAL_ROOTS.clone();
    if let Some(path) = &options.certificates {
        let wrong = |error: String| Error::Certificates { path: path.display().to_string(), error };
        let found = CertificateDer::pem_file_iter(path).map_err(|it| wrong(it.to_string()))?;
        let mut count = 0;
        for certificate in found {
            let certificate = certificate.map_err(|it| wrong(it.to_string()))?;
            roots.add(certificate).map_err(|it| wrong(it.to_string()))?;
            count += 1;
        }
        if count == 0 {
            return Err(wrong("no certificate in it".to_owned()));
        }
    }
    Ok(tls::client_builder().with_root_certificates(roots).with_no_client_auth())
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::future::join_all;
    use tokio::net::{TcpListener, TcpSocket, TcpStream};

    use super::*;

    #[tokio::test]
    async fn the_next_address_is_tried_while_a_silent_one_of_its_family_is_still_awaited() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let silent = socket.listen(1).unwrap();
        let working = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses = [&silent, &working].map(|listener| listener.local_addr().unwrap());
        // A listener whose queue is full ignores further attempts.
        let mut queued = Box::pin(join_all((0..4).map(|_| TcpStream::connect(addresses[0]))));
        assert!((&mut queued).now_or_never().is_none());

        let resolver =
            tower::service_fn(move |_| async move { io::Result::Ok(addresses.into_iter()) });
        let connecting = connector(resolver).oneshot(Uri::from_static("http://venue.test"));
        let stream = timeout(CONNECT_TIMEOUT, connecting).await.unwrap().unwrap();
        assert_eq!(stream.inner().peer_addr().unwrap(), addresses[1]);
    }

    #[test]
    fn an_address_is_taken_apart() {
        #[track_caller]
        fn check(url: &str, expected: Option<(&str, u16, bool)>) {
            let target = Target::parse(url).ok();
            let found = target.as_ref().map(|target| (&*target.host, target.port, target.is_tls));
            assert_eq!(found, expected, "{url}");
        }
        check("wss://stream.example/stream?streams=a", Some(("stream.example", 443, true)));
        check("ws://127.0.0.1:8080", Some(("127.0.0.1", 8080, false)));
        check("https://[::1]:9/x", Some(("::1", 9, true)));
        check("http://a:b@proxy.example:3128", Some(("proxy.example", 3128, false)));
        for wrong in
            ["", "a", "ftp://a", "/stream", "http://", "ws:///x", "http://a b", "http://a:x"]
        {
            check(wrong, None);
        }
        assert_eq!(Target::parse("http://a:b@c").unwrap().login.as_deref(), Some("a:b"));
        assert_eq!(Target::parse("http://a:p%40ss@c").unwrap().login.as_deref(), Some("a:p@ss"));
        assert_eq!(Target::parse("http://[::1]:9").unwrap().address(), "[::1]:9");
    }

    #[test]
    fn the_environment_chooses_the_proxy() {
        #[track_caller]
        fn check(variables: &str, url: &str, expected: Option<&str>) {
            let proxies = Proxies::of_environment(|name| {
                let mut pairs = variables.split(' ').filter_map(|it| it.split_once('='));
                pairs.find(|(known, _)| *known == name).map(|(_, value)| value.to_owned())
            });
            let proxy = proxies.to(&Target::parse(url).unwrap());
            let found = proxy.map(|it| it.target().unwrap().address());
            assert_eq!(found.as_deref(), expected, "{variables}: {url}");
        }
        let venue = "wss://ws.venue.example";
        check("", venue, None);
        check("HTTPS_PROXY=http://p:1 ALL_PROXY=q:2", venue, Some("p:1"));
        check("HTTPS_PROXY=p:1 https_proxy=q:2", venue, Some("q:2"));
        check("https_proxy= ALL_PROXY=q:2", venue, Some("q:2"));
        check("HTTPS_PROXY=p:1", "ws://venue.example", None);
        check("http_proxy=p:1", "ws://venue.example", Some("p:1"));
        check("http_proxy=p:1", "ws://127.0.0.1:9", None);
        check("HTTPS_PROXY=p:1 NO_PROXY=a,.venue.example", venue, None);
        check("HTTPS_PROXY=p:1 NO_PROXY=nue.example", venue, Some("p:1"));
        check("HTTPS_PROXY=p:1 no_proxy=ws.venue.example:443", venue, None);
        check("HTTPS_PROXY=p:1 NO_PROXY=192.0.2.0/24", "https://192.0.2.7", None);
        check("HTTPS_PROXY=p:1 NO_PROXY=*", "https://[::1]", None);
    }

    #[test]
    fn an_invalid_proxy_is_rejected_without_its_password() {
        for url in ["socks5://me:secret@proxy:1", "http://me:secret@proxy:x"] {
            let error = Proxies::configured(url).err().unwrap().to_string();
            assert!(error.contains("feed.proxy") && !error.contains("secret"), "{error}");
        }
    }
}

//! Tests a feed that reaches its venue over TLS, through a proxy that requires a user name and password.

use std::future::Future;
use std::net::{SocketAddr, TcpListener as StdListener};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};

use feed::shell::net::NetOptions;
use test_support::until;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::super::child::Setting;
use super::RunningFeed;

/// For localhost, valid for a hundred years.
const CERTIFICATE: &[u8] = include_bytes!("certificate.pem");
const KEY: &[u8] = include_bytes!("key.pem");
/// `feed:secret`.
const LOGIN: &str = "Proxy-Authorization: Basic ZmVlZDpzZWNyZXQ=\r\n";

/// The TLS terminator and the proxy. Both run on one thread, which ends on drop.
struct Proxies {
    tls: SocketAddr,
    proxy: SocketAddr,
    /// The requests that the proxy has received.
    requests: Arc<Mutex<Vec<String>>>,
    /// The certificate file to trust.
    certificate: PathBuf,
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

impl Proxies {
    /// Terminates TLS for localhost in front of `upstream`, which is `host:port`.
    fn begin(upstream: &str, folder: &Path) -> Proxies {
        let certificate = folder.join("certificate.pem");
        std::fs::write(&certificate, CERTIFICATE).unwrap();
        let key = PrivateKeyDer::from_pem_slice(KEY).unwrap();
        let chain = vec![CertificateDer::from_pem_slice(CERTIFICATE).unwrap()];
        let config = ServerConfig::builder_with_provider(tls::provider());
        let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let config = config.with_single_cert(chain, key).unwrap();
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let [tls, proxy] = [(), ()].map(|()| {
            let listener = StdListener::bind("127.0.0.1:0").unwrap();
            listener.set_nonblocking(true).unwrap();
            listener
        });
        let addresses = [&tls, &proxy].map(|it| it.local_addr().unwrap());
        let requests = Arc::new(Mutex::new(Vec::new()));
        let (stop, mut stopping) = watch::channel(false);
        let (upstream, received) = (upstream.to_owned(), Arc::clone(&requests));
        let thread = thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.unwrap().block_on(async {
                let unwrap = move |stream| unwrap(stream, acceptor.clone(), upstream.clone());
                let tunnel = move |stream| tunnel(stream, Arc::clone(&received));
                tokio::select! {
                    () = accept_all(tls, unwrap) => {}
                    () = accept_all(proxy, tunnel) => {}
                    _ = stopping.wait_for(|&is| is) => {}
                }
            });
        });
        let [tls, proxy] = addresses;
        Proxies { tls, proxy, requests, certificate, stop, thread: Some(thread) }
    }

    fn feed(&self, login: &str, certificates: Option<&Path>) -> RunningFeed {
        let port = self.tls.port();
        let net = NetOptions {
            proxy: Some(format!("http://{login}{}", self.proxy)),
            certificates: certificates.map(Path::to_owned),
        };
        let (ws, rest) = (format!("wss://localhost:{port}"), format!("https://localhost:{port}"));
        RunningFeed::start((ws, rest), net, &Arc::default(), 7)
    }
}

impl Drop for Proxies {
    fn drop(&mut self) {
        self.stop.send_replace(true);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

async fn accept_all<F>(listener: StdListener, serve: impl Fn(TcpStream) -> F)
where
    F: Future<Output = std::io::Result<()>> + Send + 'static,
{
    let listener = TcpListener::from_std(listener).unwrap();
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(serve(stream));
    }
}

async fn unwrap(stream: TcpStream, tls: TlsAcceptor, upstream: String) -> std::io::Result<()> {
    let mut here = tls.accept(stream).await?;
    let mut there = TcpStream::connect(upstream).await?;
    copy_bidirectional(&mut here, &mut there).await.map(drop)
}

async fn tunnel(mut here: TcpStream, requests: Arc<Mutex<Vec<String>>>) -> std::io::Result<()> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(here.read_u8().await?);
    }
    let head = String::from_utf8_lossy(&head).into_owned();
    if !head.contains(LOGIN) {
        return here.write_all(b"HTTP/1.1 407 Who are you\r\n\r\n").await;
    }
    let target = head.split(' ').nth(1).unwrap_or_default().to_owned();
    requests.lock().unwrap().push(target.clone());
    let mut there = TcpStream::connect(target.replace("localhost", "127.0.0.1")).await?;
    here.write_all(b"HTTP/1.1 200 Go on\r\n\r\n").await?;
    copy_bidirectional(&mut here, &mut there).await.map(drop)
}

/// Waits for a status whose reason has these words.
#[track_caller]
fn until_reason(feed: &RunningFeed, words: &str) {
    until(words, || {
        let statuses = feed.statuses();
        let found = statuses.iter().position(|status| status.reason.as_str().contains(words));
        found.ok_or_else(|| format!("{statuses:?}"))
    });
}

#[test]
fn a_venue_is_reached_through_a_proxy_and_under_tls_and_only_by_whom_they_trust() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).start();
    let proxies = Proxies::begin(server.http.trim_start_matches("http://"), folder.path());
    let feed = proxies.feed("feed:secret@", Some(&proxies.certificate));
    until("the feed is in sync", || feed.synced().ok_or_else(|| format!("{:?}", feed.statuses())));
    let requests = proxies.requests.lock().unwrap().clone();
    let target = format!("localhost:{}", proxies.tls.port());
    // The stream and a snapshot for each book.
    assert!(requests.len() >= 4 && requests.iter().all(|it| *it == target), "{requests:?}");
    until_reason(&proxies.feed("feed:secret@", None), "certificate");
    until_reason(&proxies.feed("feed:wrong@", Some(&proxies.certificate)), "407 Who are you");
}

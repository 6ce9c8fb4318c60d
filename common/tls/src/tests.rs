//! Tests of certificate files, the local CA, and handshakes on loopback.

use std::fs;
use std::io::{Read, Write};
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, SystemTime};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::local_ca::{generate, parameters};
use crate::pem::{self, PemFile};
use crate::*;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// A new key, its certificate for `localhost`, and the CA's certificate.
fn issue(now: SystemTime) -> [String; 3] {
    let (own, ca) = generate(&["localhost".to_owned()], now).unwrap();
    let (key, certificate) = own.split_at(own.find("-----BEGIN CERTIFICATE").unwrap());
    [key.to_owned(), certificate.to_owned(), ca]
}

fn identity(certificate: &[u8], key: &[u8]) -> Result<Identity, Error> {
    let certificate = PemFile::parse(Path::new("cert.pem"), certificate)?;
    Identity::new(&certificate, &PemFile::parse(Path::new("key.pem"), key)?, SystemTime::now())
}

fn local_ca(data: &Path, names: &[&str]) -> Certificates {
    let names = names.iter().map(|it| (*it).to_owned()).collect();
    Certificates::open(Source::LocalCa { data: data.to_owned(), names }).unwrap()
}

#[test]
fn files_are_read_as_people_save_them() {
    let [key, certificate, ca] = issue(SystemTime::now());
    let all = format!("{key}{certificate}{ca}");
    let utf16 = format!("\u{feff}{all}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let texts = [
        all.replace('\n', "\r\n"),
        all.replace('\n', "\r"),
        all.replace('\n', " "),
        all.replace('\n', "\n    "),
        format!("\u{feff}{certificate}\u{feff}{key}"),
        format!("Bag Attributes\n  friendlyName: Zürich\n{certificate}subject=x\n{key}the end"),
        format!("{}{}{}", ca.trim(), certificate.trim(), key.trim()),
        pem::encode("EC PARAMETERS", &[6, 1, 0]) + &all,
    ];
    for file in texts.map(String::into_bytes).into_iter().chain([utf16]) {
        let identity = identity(&file, &file).unwrap();
        assert!(identity.covers("localhost") && !identity.covers("example.org"));
    }
}

#[test]
fn a_file_that_cannot_be_used_is_named_with_the_cause() {
    #[track_caller]
    fn check(certificate: impl AsRef<[u8]>, key: &str, expected: &str) {
        let error = identity(certificate.as_ref(), key.as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with(expected) && error.contains("; "), "{error}");
    }
    let now = SystemTime::now();
    let ([key, certificate, _], [other_key, ..]) = (issue(now), issue(now));
    check("", &key, "cert.pem: it has no certificate");
    check(&key, &certificate, "cert.pem: it has a private key and no certificate");
    check([0x30, 0x82, 1, 2], &key, "cert.pem: it is not PEM");
    check(&certificate[..200], &key, "cert.pem: a BEGIN line has no END line");
    check(
        certificate.replacen("MII", "M!I", 1),
        &key,
        "cert.pem: its block CERTIFICATE is damaged",
    );
    check(pem::encode("CERTIFICATE", b"x"), &key, "cert.pem: certificate 1 in it is damaged");
    check(pem::encode("CERTIFICATE REQUEST", b"x"), &key, "cert.pem: it is a certificate request");
    check(&certificate, &certificate, "key.pem: it has no private key");
    check(&certificate, &other_key, "key.pem: the private key does not match the certificate in");
    check(&certificate, &pem::encode("PRIVATE KEY", b"x"), "key.pem: the private key is damaged");
    check(&certificate, &pem::encode("OPENSSH PRIVATE KEY", b"x"), "key.pem: this kind");
    let old_style = key.replacen('\n', "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n", 1);
    for encrypted in [key.replace("PRIVATE", "ENCRYPTED PRIVATE"), old_style] {
        check(&certificate, &encrypted, "key.pem: the private key is encrypted");
    }
    let [key, certificate, _] = issue(now - 801 * DAY);
    check(certificate, &key, "cert.pem: the certificate expired at 20");
    let [key, certificate, _] =
        issue(now).map(|it| PemFile::parse(Path::new("cert.pem"), it.as_bytes()).unwrap());
    let in_year = |year: u32| {
        Identity::new(&certificate, &key, SystemTime::UNIX_EPOCH + (year - 1970) * 365 * DAY)
    };
    assert!(in_year(2017).is_ok());
    assert!(
        in_year(1999)
            .unwrap_err()
            .to_string()
            .starts_with("cert.pem: the certificate is not valid before 2000")
    );
    let folder = tempfile::tempdir().unwrap();
    let problem = |path: &Path| PemFile::read(path).err().unwrap().problem;
    assert!(problem(folder.path()).starts_with("it is a folder"));
    assert!(problem(&folder.path().join("none")).starts_with("there is no such file"));
    assert!(problem(Path::new("/dev/zero")).starts_with("it is too large"));
}

#[test]
fn the_local_ca_stays_until_its_names_change_or_it_expires_soon() {
    let (data, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
    let (ca, server) = (ca_file(data.path()), data.path().join("tls/server.pem"));
    let start = |names: &[&str], days: u32| {
        local_ca(data.path(), names).load(now + days * DAY).unwrap();
        fs::read_to_string(&ca).unwrap()
    };
    let first = start(&["a.example", "10.0.0.1"], 0);
    assert_eq!(fs::metadata(&server).unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(fs::read_to_string(&server).unwrap().matches("BEGIN PRIVATE KEY").count(), 1);
    assert!(!first.contains("KEY"));
    fs::remove_file(&ca).unwrap();
    assert_eq!(start(&["10.0.0.1", "A.example", "localhost"], 769), first);
    let renewed = start(&["a.example", "10.0.0.1"], 771);
    assert_ne!(renewed, first);
    let renamed = start(&["a.example"], 771);
    assert_ne!(renamed, renewed);
    fs::write(&server, "damaged").unwrap();
    assert_ne!(start(&["a.example"], 771), renamed);
}

#[test]
fn a_ca_that_another_process_serves_with_is_not_replaced() {
    let (data, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
    let running = local_ca(data.path(), &["*.a.example"]);
    assert!(running.load(now).unwrap().covers("www.a.example"));
    let ca = fs::read(ca_file(data.path())).unwrap();
    assert!(local_ca(data.path(), &[]).load(now + 790 * DAY).is_ok());
    let error = local_ca(data.path(), &["b.example"]).load(now).unwrap_err();
    assert!(error.problem.contains("lacks the name b.example, and another process"), "{error}");
    assert_eq!(fs::read(ca_file(data.path())).unwrap(), ca);
    assert!(!running.load(now + 790 * DAY).unwrap().is_due_for_renewal(now + 790 * DAY));
}

#[test]
fn a_name_is_a_host_or_an_address() {
    for name in ["exchange", "*.binance.com", "10.0.0.1", "fe80::1", "a-b.example"] {
        assert!(is_name(name), "{name}");
    }
    for name in ["", "*", "a.*.b", "https://a", "a:443", "a b", "zürich.example", "a."] {
        assert!(!is_name(name), "{name}");
    }
}

async fn connection() -> (TcpStream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    (client, listener.accept().await.unwrap().0)
}

/// Sends a byte by TLS to a server that echoes it. Returns the client's error.
async fn echo(acceptor: &Acceptor, trusted: &[PathBuf], host: &'static str) -> Option<String> {
    let ((client, server), config) =
        (connection().await, client::config_trusting(trusted).unwrap());
    let (address, client) = (client.local_addr().unwrap(), client.into_std().unwrap());
    client.set_nonblocking(false).unwrap();
    let client = tokio::task::spawn_blocking(move || {
        let (mut stream, mut echoed) = (client::connect_blocking_with(config, host, client)?, [0]);
        stream.write_all(b"x").and_then(|()| stream.read_exact(&mut echoed))?;
        assert_eq!(&echoed, b"x");
        std::io::Result::Ok(())
    });
    let mut accepted = acceptor.accept(server, address).await;
    if let Ok(stream) = &mut accepted {
        let byte = stream.read_u8().await.unwrap();
        let response = if byte == b'x' { "x" } else { "HTTP/1.1 400 Bad Request\r\n\r\n" };
        stream.write_all(response.as_bytes()).await.unwrap();
        stream.flush().await.unwrap();
    }
    client
        .await
        .unwrap()
        .err()
        .inspect(|it| assert!(client::is_tls_error(it)))
        .map(|it| it.to_string())
}

#[tokio::test]
async fn a_client_says_why_it_rejects_a_server() {
    let data = tempfile::tempdir().unwrap();
    let identity = local_ca(data.path(), &[]).load(SystemTime::now()).unwrap();
    let (acceptor, ca) = (Acceptor::new(Mode::Both, identity), [ca_file(data.path())]);
    for host in ["localhost", "127.0.0.1", "[::1]"] {
        assert_eq!(echo(&acceptor, &ca, host).await, None);
    }
    assert!(echo(&acceptor, &[], "localhost").await.unwrap().contains("unknown CA; set OUTCRY_CA"));
    let wrong_name = echo(&acceptor, &ca, "a.example").await.unwrap();
    assert!(wrong_name.contains("not for a.example, but for [127.0.0.1, ::1, localhost]"));
    let plain = echo(&Acceptor::default(), &ca, "localhost").await.unwrap();
    assert!(plain.contains("does not speak TLS"), "{plain}");
    let counts = acceptor.counts().unwrap();
    assert_eq!([&counts.handshakes, &counts.failed].map(|it| it.load(Ordering::Relaxed)), [3, 2]);
}

#[tokio::test]
async fn a_self_signed_certificate_is_accepted_only_if_it_is_trusted_valid_and_has_the_name() {
    let folder = tempfile::tempdir().unwrap();
    let serve = |name: &str, now: SystemTime| {
        let key = rcgen::KeyPair::generate().unwrap();
        let mut own = parameters("mine", &["localhost".to_owned()], now).unwrap();
        own.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        let text = pem::encode("CERTIFICATE", own.self_signed(&key).unwrap().der())
            + &pem::encode("PRIVATE KEY", key.serialized_der());
        let path = folder.path().join(name);
        fs::write(&path, text).unwrap();
        let file = PemFile::read(&path).unwrap();
        (Acceptor::new(Mode::Both, Identity::new(&file, &file, now).unwrap()), [path])
    };
    let (valid, valid_file) = serve("valid", SystemTime::now());
    let (expired, expired_file) = serve("expired", SystemTime::now() - 900 * DAY);
    assert_eq!(echo(&valid, &valid_file, "localhost").await, None);
    assert!(echo(&valid, &valid_file, "a.example").await.unwrap().contains("not for a.example"));
    assert!(echo(&valid, &expired_file, "localhost").await.unwrap().contains("unknown CA"));
    assert!(echo(&expired, &expired_file, "localhost").await.unwrap().contains("has expired"));
}

#[tokio::test]
async fn the_mode_decides_who_may_use_plain_text() {
    let [key, certificate, _] = issue(SystemTime::now());
    let (here, far) = ("127.0.0.1:1", "192.0.2.7:1");
    for (mode, peer, expected) in [
        (Mode::Off, far, true),
        (Mode::Both, far, true),
        (Mode::Only, here, true),
        (Mode::Only, "[::ffff:127.0.0.1]:1", true),
        (Mode::Only, far, false),
    ] {
        let acceptor =
            Acceptor::new(mode, identity(certificate.as_bytes(), key.as_bytes()).unwrap());
        let (mut client, server) = connection().await;
        client.write_all(b"G").await.unwrap();
        match acceptor.accept(server, peer.parse::<SocketAddr>().unwrap()).await {
            Ok(Stream::Plain(mut stream)) if expected => {
                assert_eq!(stream.read_u8().await.unwrap(), b'G')
            }
            Err(Rejection::NeedsTls(_)) if !expected => {}
            other => panic!("{mode:?} {peer}: {other:?}"),
        }
    }
}

#[tokio::test]
async fn a_handshake_that_stalls_times_out() {
    let [key, certificate, _] = issue(SystemTime::now());
    let acceptor =
        Acceptor::new(Mode::Both, identity(certificate.as_bytes(), key.as_bytes()).unwrap());
    let (mut client, server) = connection().await;
    client.write_all(&[0x16, 3, 1, 2, 0, 1]).await.unwrap();
    assert!(acceptor.handshake(server, Duration::from_millis(10), async {}).await.is_err());
    assert_eq!(acceptor.counts().unwrap().timed_out.load(Ordering::Relaxed), 1);
}

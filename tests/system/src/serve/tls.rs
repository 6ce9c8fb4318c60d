//! Tests of TLS on the gateway's ports: load, faults, origins, certificates, and the demo's files.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use base64::Engine as _;
use ring::signature::Ed25519KeyPair;
use rustix::process::{Pid, Signal, kill_process};
use sdk::ReservedPort;
use serde_json::{Value, json};
use test_support::{TIMEOUT, until};
use tls::client::{config_trusting, connect_blocking_with};
use tls::pem::PemFile;
use tls::{Certificates, Source};

use super::api::{Trader, logon_parameters, now_ms};
use super::child::{Server, Setting, output};
use super::http::{Http, rest};
use super::socket::Socket;

const UPGRADE: &str = "Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                       Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n";

fn demo(folder: &Path) -> Setting {
    Setting::demo(folder).with(&["--no-bots"]).set("demo.extras", "tls")
}

/// Starts it, and makes this process trust its CA.
fn start_trusted(setting: &Setting) -> Server {
    let server = setting.start();
    tls::client::trust(&tls::ca_file(&setting.data()));
    server
}

/// Sends a request head with TLS, as a client that trusts only `ca`. Returns the status, or the TLS error.
fn status(server: &Server, ca: &Path, head: &str) -> String {
    let socket = TcpStream::connect(server.http.trim_start_matches("http://")).unwrap();
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    let config = config_trusting(&[ca.to_owned()]).unwrap();
    match connect_blocking_with(config, "localhost", socket) {
        Ok(mut stream) => {
            let mut line = [0; "HTTP/1.1 200".len()];
            stream.write_all(format!("{head}\r\n").as_bytes()).unwrap();
            stream.read_exact(&mut line).unwrap();
            String::from_utf8_lossy(&line["HTTP/1.1 ".len()..]).into_owned()
        }
        Err(error) => error.to_string(),
    }
}

/// Makes a certificate at the time `now`. Returns its file, which also has the key, and the CA's file.
fn issue(folder: PathBuf, now: SystemTime) -> (PathBuf, PathBuf) {
    let source = Source::LocalCa { data: folder.clone(), names: Vec::new() };
    Certificates::open(source).unwrap().load(now).unwrap();
    (tls::server_file(&folder), tls::ca_file(&folder))
}

/// The messages exceed the socket's buffer, so records are written in parts.
#[test]
fn a_client_that_reads_late_under_load_misses_nothing() {
    const ORDERS: usize = 4_000;
    let folder = tempfile::tempdir().unwrap();
    let server =
        start_trusted(&demo(folder.path()).set("server.rate_limits", "false").assuming_load());
    let mut socket = Socket::open(&server.env["BASE_WSS"], "/ws-api/v3");
    let logon = logon_parameters(&server.demo_key("A"), now_ms());
    socket.ok("session.logon", &logon);
    socket.ok("userDataStream.subscribe", &json!({}));
    for id in 0..ORDERS {
        let order = json!({
            "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "IOC", "quantity": "1",
            "price": "100", "timestamp": now_ms(), "recvWindow": 60_000,
        });
        socket.send(json!({ "id": id, "method": "order.place", "params": order }).to_string());
    }
    for id in 0..ORDERS {
        assert_eq!(socket.find(|it| it["event"]["x"].is_string())["event"]["x"], "NEW");
        let response = socket.find(|it| it.get("id").is_some());
        assert_eq!((&response["id"], &response["status"]), (&json!(id), &json!(200)), "{response}");
    }
}

#[test]
fn a_lane_speaks_tls_and_its_faults_look_as_in_plain_text() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_trusted(&demo(folder.path()));
    let lane = server.admin("POST", "lanes", &json!({ "name": "a" })).ok();
    let [https, wss] = ["http", "ws"].map(|it| lane[it].as_str().unwrap().replacen(":", "s:", 1));
    assert_eq!(Http::new(&https).get("/api/v3/time").status, 200);
    for (how, close_code) in [("reset", 0), ("close", 1001), ("half", 0)] {
        let rule = json!({ "on": "time", "lane": "a", "do": "cut", "how": how, "executed": true });
        server.admin("PUT", "faults/r", &rule).ok();
        let mut socket = Socket::open(&wss, "/ws-api/v3");
        socket.send(r#"{"id":1,"method":"time"}"#);
        let (messages, code, reason) = socket.until_closed();
        assert_eq!((messages.len(), code), (0, close_code), "{how}");
        assert_eq!(reason.contains("reset by peer"), how == "reset", "{how}: {reason}");
    }
}

#[test]
fn a_name_of_the_certificate_may_be_the_origin_of_the_websocket_api_but_not_of_the_admin_api() {
    let folder = tempfile::tempdir().unwrap();
    let server = demo(folder.path()).start();
    let token = format!("Authorization: Bearer {}\r\n", server.token);
    let (own, foreign) = ("ws-api.binance.com", "evil.example");
    for (path, more, host, origin, expected) in [
        ("/ws-api/v3", UPGRADE, own, own, "101"),
        ("/ws-api/v3", UPGRADE, "ws-api.binance.com:443", own, "101"),
        ("/ws-api/v3", UPGRADE, own, foreign, "403"),
        ("/ws-api/v3", UPGRADE, own, "www.binance.com", "403"),
        ("/ws-api/v3", UPGRADE, foreign, foreign, "403"),
        ("/admin/v1/state", &token, own, own, "403"),
        ("/admin/v1/state", &token, "localhost", "localhost", "200"),
        ("/", "Accept: text/html\r\n", own, own, "200"),
        ("/", "Accept: text/html\r\n", foreign, foreign, "403"),
    ] {
        let head =
            format!("GET {path} HTTP/1.1\r\nHost: {host}\r\nOrigin: https://{origin}\r\n{more}");
        assert_eq!(status(&server, Path::new(&server.env["CA_FILE"]), &head), expected, "{head}");
    }
    let mut plain = TcpStream::connect(server.http.trim_start_matches("http://")).unwrap();
    write!(
        plain,
        "GET /ws-api/v3 HTTP/1.1\r\nHost: {own}\r\nOrigin: https://{own}\r\n{UPGRADE}\r\n"
    )
    .unwrap();
    let mut line = [0; 12];
    plain.read_exact(&mut line).unwrap();
    assert_eq!(&line, b"HTTP/1.1 403");
}

#[test]
fn sighup_loads_a_new_certificate_and_keeps_the_old_one_if_the_file_is_bad() {
    const PING: &str = "GET /api/v3/ping HTTP/1.1\r\nHost: localhost\r\n";
    let (folder, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
    let (file, first_ca) =
        issue(folder.path().join("first"), now - Duration::from_secs(790 * 86_400));
    let (second, second_ca) = issue(folder.path().join("second"), now);
    let setting = Setting::quiet(folder.path(), "").set("tls.mode", "only");
    let server = setting.set("tls.certificate", file.to_str().unwrap()).start();
    assert!(server.process.output().contains("the TLS certificate expires at 20"));
    tls::client::trust(&first_ca);
    let mut open = Socket::open(server.ready["wss"].as_str().unwrap(), "/ws-api/v3");
    let reload = |content: &[u8], logged: &str| {
        fs::write(&file, content).unwrap();
        kill_process(Pid::from_raw(server.process.id() as i32).unwrap(), Signal::HUP).unwrap();
        until(logged, || server.process.output().contains(logged));
    };
    reload(b"", "the old TLS certificate stays in use");
    assert_eq!(status(&server, &first_ca, PING), "200");
    reload(&fs::read(second).unwrap(), "reloaded the TLS certificate");
    assert_eq!(status(&server, &second_ca, PING), "200");
    assert!(status(&server, &first_ca, PING).contains("unknown CA"));
    open.ok("ping", &json!({}));
    let expiry = now.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs() + 800 * 86_400;
    for line in [
        "outcry_tls_handshakes_total 3.0".to_owned(),
        "outcry_tls_handshake_failures_total{reason=\"error\"} 1.0".to_owned(),
        format!("outcry_tls_certificate_expiry_seconds {expiry}.0"),
    ] {
        until(&line, || Http::new(&server.http).get("/metrics").text.contains(&line));
    }
}

#[test]
fn a_start_names_what_is_wrong_with_the_certificate() {
    let (folder, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
    let (expired, _) = issue(folder.path().join("old"), now - Duration::from_secs(900 * 86_400));
    let expired = expired.to_str().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let with_tls = setting.clone().set("tls.mode", "both");
    for (setting, expected) in [
        (
            with_tls.clone().set("tls.certificate", expired),
            "server.pem: the certificate expired at",
        ),
        (with_tls.set("tls.key", expired), "tls.key is set without tls.certificate"),
        (setting.set("tls.certificate", expired), "but tls.mode is not"),
    ] {
        let mut process = setting.spawn();
        assert!(!process.wait().success());
        assert!(process.output().contains(expected), "{}", process.output());
    }
}

#[test]
fn a_gateway_speaks_tls_while_it_waits_for_its_node() {
    let (folder, port) = (tempfile::tempdir().unwrap(), ReservedPort::take().unwrap());
    let setting = Setting::demo(folder.path());
    setting.node().start().stop();
    let mut arguments = vec!["run".to_owned(), "gateway".to_owned(), "--demo".to_owned()];
    arguments.extend([
        format!("--listen={}", port.address),
        format!("--data={}", setting.data().display()),
    ]);
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let gateway = super::child::Process::serve(&arguments, &folder.path().join("gateway.log"));
    until("it waits", || gateway.output().contains("waiting for the node"));
    tls::client::trust(&tls::ca_file(&setting.data()));
    let readiness = || rest(&format!("https://{}", port.address)).get("/readyz");
    assert_eq!(readiness().unwrap().status, 503);
    let _node = setting.node().start();
    until("it is ready", || readiness().is_ok_and(|it| it.status == 200));
}

#[test]
fn an_older_demo_gets_an_ed25519_key_and_only_its_backups_get_the_certificate() {
    let folder = tempfile::tempdir().unwrap();
    let setting = demo(folder.path());
    let before = setting.clone().set("demo.extras", "none").start();
    assert!(!before.env.contains_key("BASE_HTTPS") && !setting.data().join("tls").exists());
    assert_eq!(before.ready["https"], Value::Null);
    before.stop();
    let server = setting.start();
    assert_eq!(server.ready["caFile"], server.env["CA_FILE"]);
    let key = PemFile::read(Path::new(&server.env["PEM_ED"])).unwrap().key().unwrap();
    let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(key.secret_der()).unwrap();
    let sign =
        move |text: &str| base64::prelude::BASE64_STANDARD.encode(pair.sign(text.as_bytes()));
    let account =
        Trader::signing(&server, &server.env["KEY_ED"], Box::new(sign)).get("/api/v3/account", &[]);
    assert_eq!(
        account["uid"],
        Trader::new(&server, &server.demo_key("A")).get("/api/v3/account", &[])["uid"]
    );
    let env = server.env.clone();
    server.stop();
    let again = setting.start();
    assert_eq!(again.env["KEY_ED"], env["KEY_ED"]);
    again.stop();

    let [backup, fork, bundle] = ["backup", "fork", "bundle.zip"].map(|it| folder.path().join(it));
    output(|out| outcry::copies::backup(&setting.data(), &backup, out)).unwrap();
    output(|out| outcry::copies::fork(&setting.data(), None, &fork, out)).unwrap();
    output(|out| outcry::bundle::pack(&setting.data(), (None, None), &bundle, out)).unwrap();
    for file in [tls::server_file, tls::ca_file] {
        assert_eq!(fs::read(file(&backup)).unwrap(), fs::read(file(&setting.data())).unwrap());
    }
    assert!(!fork.join("tls").exists());
    let bundle = zip::ZipArchive::new(fs::File::open(bundle).unwrap()).unwrap();
    assert!(!format!("{:?}", bundle.file_names().collect::<Vec<_>>()).contains("pem"));
}

//! Runs the cells of the table in docs/operate/modes.md.

use std::fs;
use std::net::{TcpListener, TcpStream};

use outcry::copies;
use sdk::ReservedPort;
use serde_json::Value;
use test_support::{TIMEOUT, until};

use crate::child::{Server, Setting, output};
use crate::http::Http;
use crate::recorded_market::files;

const MANUAL: &str = include_str!("../../../docs/operate/modes.md");
/// The only feature of the table that needs multicast.
pub const ITCH: &str = "itch.groups";

type Proof = Box<dyn Fn(&Server) -> bool>;

fn is_listening(port: &ReservedPort) -> bool {
    TcpStream::connect(port.address).is_ok()
}

/// Switches a feature on, and returns the proof that it works.
fn enable(feature: &str, setting: Setting) -> (Setting, Proof) {
    let (data, port) = (setting.data(), ReservedPort::take().unwrap());
    let (folder, address) = (data.parent().unwrap().to_owned(), port.address.to_string());
    let listens = Box::new(move |_: &Server| is_listening(&port));
    let peer = TcpListener::bind("127.0.0.1:0").unwrap();
    peer.set_nonblocking(true).unwrap();
    let peer_address = peer.local_addr().unwrap();
    let connects = Box::new(move |_: &Server| peer.accept().is_ok());
    let writes = |name: &str| {
        let path = data.join(name);
        Box::new(move |_: &Server| path.exists())
    };
    let is_mirrored =
        |it: &Server| Http::new(&it.http).get("/feed/v1/mirror").text.contains("BTCUSDT");
    let with_venue = |it: Setting, address: &str| {
        it.set("feed.ws_urls", &format!("binance=ws://{address}"))
            .set("feed.rest_urls", &format!("binance=http://{address}"))
    };
    match feature {
        "admin.token" => {
            (setting, Box::new(|it| it.admin("GET", "state", &Value::Null).status == 200))
        }
        "faults.enabled" => (
            setting.set(feature, "true"),
            Box::new(|it| it.admin("GET", "faults", &Value::Null).status == 200),
        ),
        "tls.mode" => (setting.set(feature, "both"), writes("tls/ca.pem")),
        "fix.order_entry" => (setting.set(feature, &address), listens),
        ITCH => (
            setting
                .set(feature, &format!("239.255.77.9:{}", peer_address.port()))
                .set("itch.snapshots", &address),
            listens,
        ),
        "fanout.url" => (setting.set(feature, &format!("nats://{peer_address}")), connects),
        "feed.sources" => (
            with_venue(setting.set(feature, "binance:BTCUSDT"), &peer_address.to_string()),
            connects,
        ),
        "report.enabled" => (setting.set(feature, "true"), writes("report.db")),
        "log.segment_bytes" => (
            setting,
            Box::new(move |_| {
                fs::read_dir(data.join("log"))
                    .unwrap()
                    .flatten()
                    .any(|it| it.metadata().is_ok_and(|it| it.len() == 4 << 20))
            }),
        ),
        "--demo" => (
            setting.with(&[feature]).set("demo.extras", "none"),
            Box::new(move |_| {
                output(|out| inspect::replay::replay(&data, u64::MAX, false, out).map(drop))
                    .is_ok_and(|it| it.contains("demo-a"))
            }),
        ),
        "--market" => {
            let [book, trades] = files(&folder);
            (setting.with(&[feature, &book, &trades]), Box::new(is_mirrored))
        }
        "--mirror" => {
            let venue = Setting::demo(&folder.join("venue")).with(&["--no-bots"]).start();
            let setting = with_venue(
                setting.with(&[feature, "binance:BTCUSDT"]),
                venue.http.trim_start_matches("http://"),
            );
            (setting, Box::new(move |it| is_mirrored(it) && !is_mirrored(&venue)))
        }
        _ => panic!("this test lacks the feature {feature}"),
    }
}

/// Returns the word for the cell.
fn run_cell(feature: &str, mode: &str) -> &'static str {
    let (folder, link) = (tempfile::tempdir().unwrap(), ReservedPort::take().unwrap());
    let mut plain = Setting::bare(folder.path());
    if mode == "cluster node" {
        plain = plain.set("cluster.node", "1").set("cluster.nodes", &link.address.to_string());
        plain.begin_cluster();
    }
    if mode == "fork" {
        let original = Setting::bare(&folder.path().join("original"));
        original.start().stop();
        output(|out| copies::fork(&original.data(), None, &plain.data(), out)).unwrap();
    }
    let (enabled, works) = enable(feature, plain.clone());
    let (_node, setting) = match (mode, feature) {
        ("`run node`", _) => (None, enabled.node()),
        ("`run gateway`", "--mirror" | "--market") => {
            (Some(enabled.start()), plain.gateway("gateway"))
        }
        ("`run gateway`", _) => (Some(enabled.node().start()), enabled.gateway("gateway")),
        _ => (None, enabled),
    };
    let mut process = setting.spawn();
    if process.wait_until_ready(TIMEOUT).is_err() {
        assert!(
            process.ended().is_some() && process.output().contains(feature),
            "{feature} in {mode}: {}",
            process.output()
        );
        return "error";
    }
    if process
        .output()
        .lines()
        .any(|it| it.contains("WARN") && it.contains(feature) && it.contains("`run "))
    {
        return "warning";
    }
    let server = setting.started(process);
    until(&format!("{feature} in {mode}"), || works(&server));
    "yes"
}

/// Checks the rows of the selected features.
pub fn check_features(is_selected: impl Fn(&str) -> bool) {
    let lines = MANUAL.lines().filter(|it| it.starts_with("| "));
    let rows: Vec<Vec<&str>> =
        lines.map(|it| it.trim_matches('|').split('|').map(str::trim).collect()).collect();
    assert!(rows.len() > 10);
    let features = rows[1..].iter().map(|row| (row[1].split('`').nth(1).unwrap(), row));
    let selected = Vec::from_iter(features.filter(|(feature, _)| is_selected(feature)));
    assert!(!selected.is_empty(), "no row is selected");
    for (feature, row) in selected {
        let found = Vec::from_iter(rows[0][2..].iter().map(|mode| run_cell(feature, mode)));
        assert_eq!(found, row[2..], "{feature}");
    }
}

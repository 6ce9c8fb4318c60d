//! Tests that a restart applies the changes in the configuration file, and undoes nothing set by the admin
//! API.

use std::path::Path;

use core_tests::support::{attach, fused, on_disk};
use harness::cluster::{ELECTION_TIMEOUT_MS, begin, is_ready, peer_addresses, start_all};
use node::seal::Sealer;
use node::venue::{VenueState, set_up};
use node::{Node, RunningNode};
use outcry::{arguments, commands};
use protocol::command::{RemoveKey, SetInstrumentStatus};
use protocol::{Command, Envelope, InstrumentStatus, Text};
use replication::{Durability, SystemClock};
use sdk::Credentials;
use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, rows};
use super::child::{Server, Setting, output};
use super::http::Http;

const VENUE: &str = r#"
[[instrument]]
symbol = "ABCUSDT"
base = "ABC"
quote = "USDT"
status = "TRADING"
trading = { bid_limit_up = "2", ask_limit_down = "0.5" }

[[account]]
name = "carol"
trade_group = 1
key = [{ key = "carol-key", kind = "hmac", secret = "first-secret" }]

[[risk]]
account = "carol"
open_orders_max = 100
collar = "0.5"
"#;

fn get(server: &Server, path: &str) -> Value {
    server.admin("GET", path, &Value::Null).ok()
}

fn status(server: &Server) -> Value {
    let all = get(server, "instruments");
    rows(&all).iter().find(|it| it["symbol"] == "ABCUSDT").unwrap()["status"].clone()
}

fn key_works(server: &Server, secret: &str) -> bool {
    let mut carol = Trader::new(server, &Credentials::new("carol-key", secret));
    carol.call("GET", "/api/v3/account", &[]).status == 200
}

fn decide(server: &Server) {
    server.admin("DELETE", "keys/carol-key", &Value::Null).ok();
    server.admin("PUT", "accounts/carol", &json!({ "permissions": [] })).ok();
    server.admin("PUT", "instruments/ABCUSDT/status", &json!({ "status": "HALT" })).ok();
    server.admin("PUT", "instruments/ABCUSDT/rules", &json!({ "bidLimitMultUp": "1.1" })).ok();
    server
        .admin("PUT", "risk", &json!({ "account": "carol", "openOrdersMax": 1, "collar": "0.5" }))
        .ok();
}

#[track_caller]
fn assert_decided(server: &Server) {
    assert!(!key_works(server, "first-secret"));
    assert_eq!(get(server, "accounts/carol")["permissions"], json!([]));
    assert_eq!(status(server), "HALT");
    assert_eq!(get(server, "instruments/ABCUSDT/rules")["bidLimitMultUp"], "1.1");
    assert_eq!(get(server, "risk")[0]["openOrdersMax"], 1);
}

#[test]
fn only_the_fields_that_the_file_has_changed_are_applied() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), VENUE);
    let server = setting.start();
    assert!(key_works(&server, "first-secret"));
    decide(&server);
    server.stop();
    let plan =
        output(|out| commands::config(&arguments::Config::Plan(setting.settings()), out)).unwrap();
    let (proposed, kept) = plan.split_once("not applied").unwrap();
    assert_eq!(proposed, "nothing to propose\n");
    assert!(kept.contains("+ key carol-key") && kept.contains("status  HALT → TRADING"), "{plan}");
    // A start without the file must not make the file look new at the next start.
    Setting::bare(folder.path()).start().stop();
    let server = setting.start();
    assert_decided(&server);
    server.stop();

    let edited = VENUE
        .replace("trade_group = 1", "trade_group = 2")
        .replace("\"0.5\"", "\"0.25\"")
        .replace("kind = ", "permissions = [\"USER_DATA\"], kind = ");
    let server = Setting::quiet(folder.path(), &edited).start();
    assert_decided(&server);
    assert_eq!(get(&server, "accounts/carol")["tradeGroup"], 2);
    assert_eq!(get(&server, "instruments/ABCUSDT/rules")["askLimitMultDown"], "0.25");
    assert_eq!(get(&server, "risk")[0]["collar"], "0.25");
    server.stop();

    let edited = edited.replace("first-secret", "second-secret").replace("TRADING", "BREAK");
    let server = Setting::quiet(folder.path(), &edited).start();
    assert!(key_works(&server, "second-secret") && !key_works(&server, "first-secret"));
    assert_eq!(status(&server), "BREAK");
    server.stop();
}

#[test]
fn a_followers_restart_undoes_nothing_and_brings_no_secret_of_its_own() {
    let (folder, addresses) = (tempfile::tempdir().unwrap(), peer_addresses());
    let setting = |node: usize, venue: &str| {
        let folder = folder.path().join(node.to_string());
        std::fs::create_dir_all(&folder).unwrap();
        Setting::quiet(&folder, venue)
            .set("cluster.node", &node.to_string())
            .set("cluster.nodes", &addresses.join(","))
            .set("cluster.election_timeout_ms", ELECTION_TIMEOUT_MS)
    };
    let settings = [1, 2, 3].map(|node| setting(node, VENUE));
    begin(&settings);
    let mut servers = start_all(&settings);
    until("three votes", || servers.iter().all(is_ready));
    decide(&servers[0]);
    for venue in [VENUE, &VENUE.replace("first-secret", "second-secret")] {
        servers[2].process.kill();
        servers[2] = setting(3, venue).start();
        servers.iter().for_each(assert_decided);
        assert!(!key_works(&servers[0], "second-secret"));
    }

    // The change waits for the node that is down, until that is removed.
    servers[0].process.kill();
    servers[1].process.kill();
    servers[1] = setting(2, &VENUE.replace("first-secret", "second-secret")).start();
    until("a problem", || {
        Http::new(&servers[1].http).get("/readyz").text.contains("configuration")
    });
    until("the new secret", || {
        for server in &servers[1..] {
            server.admin("POST", "cluster/remove", &json!({"node": 1}));
        }
        key_works(&servers[1], "second-secret")
    });
}

/// Writes a log as the releases did: the file's commands without a record of it, then those of the admin API.
fn write_unrecorded_log(folder: &Path, by_admin: &[Command]) {
    let options = on_disk(folder, Durability::Async);
    let (mut node, _) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    let config = config::load(Some(&folder.join("venue.toml")), [], &[]).unwrap();
    let sealer = Sealer::open_or_create(&options.data).unwrap();
    let plan = config::plan(&config, &VenueState::default(), &sealer).unwrap();
    let by_start: Vec<Command> =
        plan.genesis(1).into_iter().chain(plan.commands().cloned()).collect();
    let slots = [0, 1].map(|slot| attach(&mut node, slot));
    let running = RunningNode::start(node, &fused()).unwrap();
    for (mut slot, commands) in slots.into_iter().zip([&by_start[..], by_admin]) {
        slot.set_waker(running.waker());
        set_up(slot, 1, commands, || Ok(())).unwrap();
    }
    running.stop().unwrap().close().unwrap();
}

#[test]
fn the_first_start_on_a_released_folder_keeps_what_the_admin_api_has_set() {
    let folder = tempfile::tempdir().unwrap();
    Setting::quiet(folder.path(), VENUE);
    let (envelope, symbol) = (Envelope::INTERNAL, Text::new("ABCUSDT").unwrap());
    let by_admin = [
        RemoveKey { envelope, key: Text::new("carol-key").unwrap() }.into(),
        SetInstrumentStatus { envelope, symbol, status: InstrumentStatus::Halt }.into(),
    ];
    write_unrecorded_log(folder.path(), &by_admin);
    let setting =
        Setting::quiet(folder.path(), &VENUE.replace("trade_group = 1", "trade_group = 2"));
    for _ in 0..2 {
        let server = setting.start();
        assert!(!key_works(&server, "first-secret"));
        assert_eq!(status(&server), "HALT");
        assert_eq!(get(&server, "accounts/carol")["tradeGroup"], 2);
        server.stop();
    }
}

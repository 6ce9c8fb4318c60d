//! Tests of a cluster that has lost nodes: what the remaining nodes report, and the commands that recover it.

use std::fs;

use harness::cluster::{
    cluster_status, copy_key, is_ready, leader, peer_addresses, setting, start_all, three,
};
use outcry::{admin, copies};
use sdk::ReservedPort;
use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, rows};
use super::child::{Server, Setting, output};
use super::http::Http;

fn status(setting: &Setting, server: &Server) -> String {
    output(|out| admin::cluster_status(&setting.settings_at(&server.http), out)).unwrap()
}

fn empty(setting: &Setting, key_from: &Setting) {
    fs::remove_dir_all(setting.data()).unwrap();
    copy_key(key_from, setting);
}

fn open_orders(server: &Server) -> usize {
    rows(&server.trader("demo-a").get("/api/v3/openOrders", &[])).len()
}

#[test]
fn a_node_without_a_majority_closes_user_streams_and_serves_no_stale_read() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers) = three(folder.path(), |it| it);
    let credentials = servers[0].key("demo-a", &["TRADE", "USER_DATA"]);
    let [mut subscribed, mut later] = [0, 1].map(|_| servers[0].logged_on(&credentials));
    subscribed.ok("userDataStream.subscribe", &json!({}));
    servers.drain(1..).for_each(|mut server| server.process.kill());
    let (messages, code, _) = subscribed.until_closed();
    assert_eq!(
        (&messages.last().unwrap()["event"]["e"], code),
        (&json!("eventStreamTerminated"), 1013)
    );
    assert_eq!(later.call("userDataStream.subscribe", &json!({}))["error"]["code"], -1008);
    assert_eq!(servers[0].admin("GET", "kill-switch", &Value::Null).rejection(), (503, -1008));
    let query = [("symbol", "LTCUSDT"), ("origClientOrderId", "unknown")];
    assert_eq!(
        Trader::new(&servers[0], &credentials).call("GET", "/api/v3/order", &query).rejection(),
        (503, -1008)
    );
    let text = status(&settings[0], &servers[0]);
    assert!(text.contains("no majority") && text.contains("no link to node 2 and 3"), "{text}");
    servers[0].process.kill();
    let error =
        output(|out| admin::cluster_status(&settings[0].settings_at(&servers[0].http), out));
    assert!(error.unwrap_err().contains("no node responds"));
}

#[test]
fn a_follower_has_its_status_as_json_and_prints_the_command_that_reaches_the_leader() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |setting| setting);
    let follower = (leader(&servers[0]) + 1) % 3;
    let at_follower = settings[follower].settings_at(&servers[follower].http);
    let json = output(|out| admin::cluster_json(&at_follower, out)).unwrap();
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap()["node"], follower + 1);
    let error = output(|out| admin::lead(&at_follower, follower as u8 + 1, out)).unwrap_err();
    assert!(error.contains(&format!("outcry cluster lead {} --", follower + 1)), "{error}");
}

#[test]
fn a_removed_node_counts_no_more_until_it_joins_again() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers) = three(folder.path(), |it| it);
    let leader = leader(&servers[0]);
    let (removed, at_leader) =
        ((leader + 1) % 3, settings[leader].settings_at(&servers[leader].http));
    let remove = || output(|out| admin::remove(&at_leader, removed as u8 + 1, out));
    assert!(remove().unwrap_err().contains("stop it first"));
    servers[removed].process.kill();
    until("it is removed", || {
        remove().is_ok_and(|text| text.ends_with("2 of 2 nodes: one more loss stops trading\n"))
    });
    servers[leader].trader("demo-a").limit("LTCUSDT", "BUY", "1", "90").ok();
    servers[removed] = settings[removed].start();
    until("three votes", || status(&settings[leader], &servers[leader]).contains("3 of 3 nodes"));
    assert_eq!(open_orders(&servers[removed]), 1);
}

#[test]
fn a_lost_majority_is_recovered_from_the_longest_log() {
    let folder = tempfile::tempdir().unwrap();
    let (mut settings, mut servers) = three(folder.path(), |it| it);
    let port = ReservedPort::take().unwrap();
    let first = settings.remove(0).listening_at(&port);
    settings.insert(0, first);
    servers[2].trader("demo-a").limit("LTCUSDT", "BUY", "1", "90").ok();
    let survivor = servers.pop().unwrap();
    let recover =
        |force| output(|out| admin::recover(&settings[2].settings_at(&survivor.http), force, out));
    assert!(recover(true).unwrap_err().contains("has a majority"));
    drop(servers);
    until("it asks for the others", || {
        recover(false).is_err_and(|error| error.contains("--force"))
    });
    settings[..2].iter().for_each(|it| empty(it, &settings[2]));
    let processes = [0, 1].map(|at| settings[at].spawn());
    let advice = || Http::new(&survivor.http).get("/readyz").json()["problems"].to_string();
    until("it names the next step", || advice().contains("on node 3, which has the longest log"));
    assert!(advice().contains("node 1 and 2 lost the vote"));
    let of_emptied = || Http::new(&format!("http://{}", port.address)).get("/readyz").text;
    until("an emptied node blames no other", || of_emptied().contains("node 1 lost the vote"));
    let text = until("it is recovered", || recover(false));
    assert!(
        text.ends_with("node 3 has the longest log and leads; the others join it by themselves\n")
    );
    let mut servers: Vec<Server> =
        settings.iter().zip(processes).map(|(it, process)| it.started(process)).collect();
    servers.push(survivor);
    until("three votes", || servers.iter().all(is_ready));
    assert!(servers.iter().all(|server| open_orders(server) == 1));
}

#[test]
fn a_cluster_begins_from_a_backup_at_any_node() {
    let folder = tempfile::tempdir().unwrap();
    let single = Setting::quiet(folder.path(), "");
    let server = single.start();
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "90").ok();
    server.stop();
    let addresses = peer_addresses();
    let [first, second] = [1, 2].map(|node| setting(folder.path(), node, &addresses));
    output(|out| copies::restore(&single.data(), &second.data(), out)).unwrap();
    second.begin_cluster();
    copy_key(&second, &first);
    let servers = [second.start(), first.start()];
    assert!(servers.iter().all(|server| open_orders(server) == 1));
}

#[test]
fn a_node_with_a_damaged_log_is_to_be_replaced_and_not_restored() {
    let folder = tempfile::tempdir().unwrap();
    let node = setting(folder.path(), 1, &peer_addresses());
    node.begin_cluster();
    node.start().stop();
    let segment = store::segment::path(&node.data().join("log"), store::LogKind::Commands, 1);
    let mut bytes = fs::read(&segment).unwrap();
    bytes[..64].fill(7);
    fs::write(&segment, bytes).unwrap();
    let verified = super::child::command(&["verify"]).arg(node.data()).output().unwrap();
    assert!(!verified.status.success());
    let of_verify = String::from_utf8([verified.stdout, verified.stderr].concat()).unwrap();
    let mut process = node.spawn();
    assert!(!process.wait().success());
    for said in [of_verify, process.output()] {
        assert!(said.contains("replace this node") && !said.contains("backup"), "{said}");
    }
}

#[test]
fn only_a_cluster_that_was_begun_with_encryption_requires_it() {
    // `off` leaves the folders as the releases up to 0.11 did by default.
    for (at_first, expected) in [(None, "required"), (Some("off"), "preferred")] {
        let folder = tempfile::tempdir().unwrap();
        let addresses = peer_addresses();
        let settings = [1, 2, 3].map(|node| setting(folder.path(), node, &addresses));
        let earlier = settings.clone().map(|setting| match at_first {
            Some(policy) => setting.set("cluster.encryption", policy),
            None => setting,
        });
        harness::cluster::begin(&earlier);
        let servers = start_all(&earlier);
        until("three votes", || servers.iter().all(is_ready));
        servers.into_iter().for_each(Server::stop);

        empty(&settings[2], &settings[0]);
        for server in &start_all(&settings) {
            until("encrypted links", || {
                let members = cluster_status(server)["members"].to_string();
                members.matches("\"isEncrypted\":true").count() == 2
            });
            assert_eq!(cluster_status(server)["encryption"], expected);
        }
    }
}

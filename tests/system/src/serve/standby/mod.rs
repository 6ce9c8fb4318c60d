//! Tests of a standby at another site. `following` has the faults of the link and of the primary's log,
//! `promotion` those of a takeover, and `preconditions` the cases in which a site must not trade. `snapshots` has
//! long absences, `crashed_folder` the commands that read a lost site, and `trial` the steps of the manual.

mod crashed_folder;
mod following;
mod generated_prices;
mod preconditions;
mod promotion;
mod snapshots;
mod trial;

use std::collections::BTreeSet;
use std::fs;

use drill::{Links, Rule};
use sdk::{Credentials, ReservedPort};
use serde_json::Value;
use tempfile::TempDir;
use test_support::until;

use super::api::{Trader, rows};
use super::child::{Server, Setting, output};
use super::cluster::copy_key;
use super::http::Http;

const SYMBOL: &str = "LTCUSDT";
const UNLIMITED: [&str; 3] = ["TRADE", "USER_DATA", "UNLIMITED"];

/// The folders of some nodes, numbered from 1, and proxies on all links between them.
struct Sites {
    links: Links,
    ports: Vec<ReservedPort>,
    folder: TempDir,
}

impl Sites {
    fn new(count: usize) -> Sites {
        let ports = Vec::from_iter((0..count).map(|_| ReservedPort::take().unwrap()));
        let links = Links::open(&Vec::from_iter(ports.iter().map(|port| port.address))).unwrap();
        Sites { links, ports, folder: tempfile::tempdir().unwrap() }
    }

    fn listening(&self, node: usize, setting: Setting) -> Setting {
        setting.set("standby.listen", &self.ports[node - 1].address.to_string())
    }

    /// A single exchange that listens for standbys.
    fn setting(&self, node: usize) -> Setting {
        self.setting_with(node, "")
    }

    /// The same, with more lines in its file.
    fn setting_with(&self, node: usize, more: &str) -> Setting {
        let folder = self.folder.path().join(node.to_string());
        fs::create_dir_all(&folder).unwrap();
        self.listening(node, Setting::quiet(&folder, more))
    }

    fn addresses(&self, node: usize, others: &[usize]) -> Vec<String> {
        others.iter().map(|other| self.links.proxy_address(node, *other)).collect()
    }

    fn standby_of(&self, node: usize, others: &[usize]) -> Setting {
        self.setting(node).set("standby.of", &self.addresses(node, others).join(","))
    }

    /// Like `standby_of`, and gives the folder the key of the first of them.
    fn new_standby(&self, node: usize, others: &[usize]) -> Setting {
        let setting = self.standby_of(node, others);
        copy_key(&self.setting(others[0]), &setting);
        setting
    }

    fn cut(&self, node: usize) {
        self.links.set(node, Rule::Held, Rule::Held);
    }

    fn promote(&self, node: usize, server: &Server, force: bool) -> Result<String, String> {
        let settings = self.setting(node).settings_at(&server.http);
        output(|out| outcry::standby::promote(&settings, force, out))
    }

    fn rejoin(&self, node: usize, of: usize) -> Result<String, String> {
        let data = self.setting(node).data();
        output(|out| outcry::standby::rejoin(&data, &self.addresses(node, &[of]), out))
    }
}

fn site_status(server: &Server) -> Value {
    server.admin("GET", "standby", &Value::Null).ok()
}

fn role(server: &Server) -> Value {
    site_status(server)["role"].take()
}

#[track_caller]
fn assert_rejects_orders(server: &Server, key: &Credentials) {
    let reply = Trader::new(server, key).limit(SYMBOL, "BUY", "1", "90");
    assert_eq!(reply.rejection(), (503, -1008), "{}", reply.text);
}

#[track_caller]
fn wait_for(server: &Server, path: &str, text: &str) {
    until(text, || {
        let reply = Http::new(&server.http).get(path);
        if reply.text.contains(text) { Ok(()) } else { Err(reply.text) }
    });
}

#[track_caller]
fn wait_for_state(server: &Server, state: &str) {
    until(state, || {
        let status = site_status(server);
        if status["standbys"][0]["state"] == state { Ok(()) } else { Err(status) }
    });
}

/// Places a bid that rests, and returns its id.
#[track_caller]
fn bid(server: &Server, key: &Credentials) -> u64 {
    Trader::new(server, key).limit(SYMBOL, "BUY", "1", "90").ok()["orderId"].as_u64().unwrap()
}

/// The ids of the key's open orders, or the text of the error.
fn open_orders(server: &Server, key: &Credentials) -> Result<BTreeSet<u64>, String> {
    let reply = Trader::new(server, key).call("GET", "/api/v3/openOrders", &[]);
    if reply.status != 200 {
        return Err(reply.text);
    }
    Ok(rows(&reply.json()).iter().map(|order| order["orderId"].as_u64().unwrap()).collect())
}

#[track_caller]
fn wait_for_orders(server: &Server, key: &Credentials, ids: &[u64]) {
    until("the open orders", || {
        let open = open_orders(server, key)?;
        let is_expected = open == ids.iter().copied().collect();
        if is_expected { Ok(()) } else { Err(format!("{open:?} instead of {ids:?}")) }
    });
}

//! A primary and its standbys, with proxies on the links between them.

use std::fs;

use drill::{Links, Rule};
use sdk::{Credentials, ReservedPort};
use serde_json::Value;
use tempfile::TempDir;
use test_support::until;

use crate::api::Trader;
use crate::child::{Server, Setting, output};
use crate::cluster::copy_key;
use crate::http::Http;

pub const SYMBOL: &str = "LTCUSDT";

/// The folders of some nodes, numbered from 1, and proxies on all links between them.
pub struct Sites {
    pub links: Links,
    pub ports: Vec<ReservedPort>,
    pub folder: TempDir,
}

impl Sites {
    pub fn new(count: usize) -> Sites {
        let ports = Vec::from_iter((0..count).map(|_| ReservedPort::take().unwrap()));
        let links = Links::open(&Vec::from_iter(ports.iter().map(|port| port.address))).unwrap();
        Sites { links, ports, folder: tempfile::tempdir().unwrap() }
    }

    pub fn listening(&self, node: usize, setting: Setting) -> Setting {
        setting.set("standby.listen", &self.ports[node - 1].address.to_string())
    }

    /// A single exchange that listens for standbys.
    pub fn setting(&self, node: usize) -> Setting {
        self.setting_with(node, "")
    }

    /// The same, with more lines in its file.
    pub fn setting_with(&self, node: usize, more: &str) -> Setting {
        let folder = self.folder.path().join(node.to_string());
        fs::create_dir_all(&folder).unwrap();
        self.listening(node, Setting::quiet(&folder, more))
    }

    pub fn addresses(&self, node: usize, others: &[usize]) -> Vec<String> {
        others.iter().map(|other| self.links.proxy_address(node, *other)).collect()
    }

    pub fn standby_of(&self, node: usize, others: &[usize]) -> Setting {
        self.setting(node).set("standby.of", &self.addresses(node, others).join(","))
    }

    /// Like `standby_of`, and gives the folder the key of the first of them.
    pub fn new_standby(&self, node: usize, others: &[usize]) -> Setting {
        let setting = self.standby_of(node, others);
        copy_key(&self.setting(others[0]), &setting);
        setting
    }

    pub fn cut(&self, node: usize) {
        self.links.set(node, Rule::Held, Rule::Held);
    }

    pub fn promote(&self, node: usize, server: &Server, force: bool) -> Result<String, String> {
        let settings = self.setting(node).settings_at(&server.http);
        output(|out| outcry::standby::promote(&settings, force, out))
    }

    pub fn rejoin(&self, node: usize, of: usize) -> Result<String, String> {
        let data = self.setting(node).data();
        output(|out| outcry::standby::rejoin(&data, &self.addresses(node, &[of]), out))
    }
}

pub fn site_status(server: &Server) -> Value {
    server.admin("GET", "standby", &Value::Null).ok()
}

pub fn role(server: &Server) -> Value {
    site_status(server)["role"].take()
}

#[track_caller]
pub fn wait_for(server: &Server, path: &str, text: &str) {
    until(text, || {
        let reply = Http::new(&server.http).get(path);
        if reply.text.contains(text) { Ok(()) } else { Err(reply.text) }
    });
}

/// Places a bid that rests, and returns its id.
#[track_caller]
pub fn bid(server: &Server, key: &Credentials) -> u64 {
    Trader::new(server, key).limit(SYMBOL, "BUY", "1", "90").ok()["orderId"].as_u64().unwrap()
}

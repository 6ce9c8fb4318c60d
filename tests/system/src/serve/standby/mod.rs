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

use drill::Rule;
use harness::cluster::copy_key;
use harness::sites::{SYMBOL, Sites, bid, role, site_status, wait_for};
use sdk::{Credentials, ReservedPort};
use serde_json::Value;
use test_support::until;

use super::api::{Trader, rows};
use super::child::{Server, Setting, output};
use super::http::Http;

const UNLIMITED: [&str; 3] = ["TRADE", "USER_DATA", "UNLIMITED"];

#[track_caller]
fn assert_rejects_orders(server: &Server, key: &Credentials) {
    let reply = Trader::new(server, key).limit(SYMBOL, "BUY", "1", "90");
    assert_eq!(reply.rejection(), (503, -1008), "{}", reply.text);
}

#[track_caller]
fn wait_for_state(server: &Server, state: &str) {
    until(state, || {
        let status = site_status(server);
        if status["standbys"][0]["state"] == state { Ok(()) } else { Err(status) }
    });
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

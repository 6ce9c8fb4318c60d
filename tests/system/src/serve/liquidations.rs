//! A crash of the mark price over many leveraged accounts, on three nodes.

use std::thread;

use harness::cluster::{leader, three};
use node::offline::Folder;
use protocol::{Amount, Text};
use serde_json::{Value, json};
use test_support::until;

use super::api::rows;
use super::child::{Server, Setting};

const ACCOUNTS: usize = 1_000;
const CLIENTS: usize = 10;

/// Opens an account that is long 10 at 100 with 20x leverage. Their margins differ by a few USDT, so that they
/// are liquidated at different marks. Every third position is isolated.
fn open_account(server: &Server, number: usize) {
    let name = format!("long-{number}");
    server.admin("POST", "accounts", &json!({ "name": name })).ok();
    let amount = format!("{}.{:02}", 51 + number / 100, number % 100);
    let deposit = json!({ "id": name, "account": name, "asset": "USDT.F", "amount": amount });
    server.admin("POST", "deposits", &deposit).ok();
    let margin_type = if number.is_multiple_of(3) { "ISOLATED" } else { "CROSSED" };
    let position = json!({ "quantity": "10", "leverage": 20, "marginType": margin_type });
    server.admin("PUT", &format!("accounts/{name}/positions/LTCUSDT.P"), &position).ok();
}

fn open_positions(server: &Server) -> usize {
    let accounts = server.admin("GET", "accounts", &Value::Null).ok();
    let longs =
        rows(&accounts).iter().filter(|it| it["name"].as_str().unwrap().starts_with("long-"));
    longs.filter(|it| it["positions"].as_array().is_some_and(|it| !it.is_empty())).count()
}

#[test]
fn a_futures_mark_that_falls_a_fifth_leaves_no_wallet_below_zero_and_equal_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |setting| setting);
    let server = &servers[leader(&servers[0])];
    thread::scope(|scope| {
        for client in 0..CLIENTS {
            let numbers = (client..ACCOUNTS).step_by(CLIENTS);
            scope.spawn(move || numbers.for_each(|number| open_account(server, number)));
        }
    });
    assert_eq!(open_positions(server), ACCOUNTS);
    // The book takes a tenth of the positions, and the insurance account takes the rest.
    let bid = [("symbol", "LTCUSDT"), ("side", "BUY"), ("type", "LIMIT"), ("timeInForce", "GTC")];
    let bid = [&bid[..], &[("quantity", "1000"), ("price", "95.1")]].concat();
    let deposit = json!({ "id": "bid", "account": "demo-a", "asset": "USDT.F", "amount": "99000" });
    server.admin("POST", "deposits", &deposit).ok();
    server.trader("demo-a").call("POST", "/fapi/v1/order", &bid).ok();
    let set_mark = |mark: &str| {
        server.admin("PUT", "instruments/LTCUSDT.P/prices", &json!({ "mark": mark })).ok();
    };
    ["98", "96", "95.3", "95"].into_iter().for_each(set_mark);
    assert!((1..ACCOUNTS).contains(&open_positions(server)), "some are left for the gap");
    set_mark("80");
    until("all liquidations on all nodes", || servers.iter().all(|it| open_positions(it) == 0));
    let end = server.admin("GET", "state", &Value::Null).ok()["sequence"].as_u64().unwrap();
    let sequence = |it: &Server| it.admin("GET", "state", &Value::Null).ok()["sequence"].as_u64();
    until("the same end", || servers.iter().all(|it| sequence(it) >= Some(end)));
    servers.into_iter().for_each(Server::stop);
    // A replay also compares its events with those that the node has written.
    let replay = |it: &Setting| inspect::replay::replay(&it.data(), end, true, &mut Vec::new());
    let outcomes = Vec::from_iter(settings.iter().map(|it| replay(it).unwrap()));
    assert!(outcomes.iter().all(|it| *it == outcomes[0]), "{outcomes:?}");
    let engine = Folder::open(&settings[0].data()).unwrap().latest().unwrap();
    let wallet = engine.asset_named(&Text::new("USDT.F").unwrap()).unwrap();
    for number in 0..ACCOUNTS {
        let account = engine.account_named(&Text::new(&format!("long-{number}")).unwrap()).unwrap();
        let (cross, isolated) = engine.balance(account, wallet);
        assert!(cross >= Amount::ZERO && isolated.is_zero(), "{number}: {cross}, {isolated}");
    }
}

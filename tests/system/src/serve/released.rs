//! Serves a data folder of the first release with this build. The API must return what the log holds, and
//! trading must continue.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;

use core_tests::released::ReleasedFolder;
use engine::Engine;
use node::offline::Folder;
use protocol::Text;
use serde_json::Value;

use super::api::{balances, rows};
use super::child::{Server, Setting};

#[test]
fn a_released_folder_is_served_as_it_was_left() {
    let released = ReleasedFolder::copied();
    let held = Folder::open(&released.data()).unwrap().latest().unwrap();
    // Any key will do, because this test needs none of the sealed secrets.
    let key = released.data().join("secret.key");
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(key).unwrap();
    file.write_all(&[7; 32]).unwrap();
    let setting = Setting::bare(released.folder.path());
    let server = setting.start();
    let accounts = check_accounts(&server, &held);
    let mut trader = server.trader(&accounts[0]);
    let order = trader.limit("BTCUSDT", "BUY", "0.01", "29000").ok();
    server.stop();
    // Both logs have segments of two schemas now.
    let server = setting.start();
    let open = server.trader(&accounts[0]).get("/api/v3/openOrders", &[("symbol", "BTCUSDT")]);
    assert!(rows(&open).iter().any(|it| it["orderId"] == order["orderId"]), "{open}");
    server.stop();
}

/// Checks the balances and open orders of all accounts. Returns the accounts' names.
fn check_accounts(server: &Server, held: &Engine) -> Vec<String> {
    let accounts = server.admin("GET", "accounts", &Value::Null).ok();
    let mut names = Vec::new();
    let mut open_orders = 0;
    for reported in rows(&accounts) {
        let name = reported["name"].as_str().unwrap();
        let account = held.account_named(&Text::new(name).unwrap()).unwrap();
        for (asset, (free, locked)) in balances(&reported["balances"]) {
            let asset = held.asset_named(&Text::new(&asset).unwrap()).unwrap();
            let (held_free, held_locked) = held.balance(account, asset);
            assert_eq!((free, locked), (held_free.0, held_locked.0), "{name}");
        }
        let open = server.trader(name).get("/api/v3/openOrders", &[]);
        let mut ids: Vec<_> = rows(&open).iter().map(|it| it["orderId"].as_u64()).collect();
        ids.sort_unstable();
        let of_it = held.open_orders().into_iter().filter(|it| it.request.account == account);
        let expected: Vec<_> = of_it.map(|it| Some(it.order.0)).collect();
        open_orders += expected.len();
        assert_eq!(ids, expected, "{name}");
        names.push(name.to_owned());
    }
    assert!(names.len() >= 3 && open_orders > 10, "{names:?}, {open_orders} open orders");
    names
}

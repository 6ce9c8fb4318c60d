//! What the kernel shows about the threads of a server, and orders that keep them busy.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};

use crate::api::now_ms;
use crate::child::{Process, Server};
use crate::socket::Socket;

const SYMBOL: &str = "LTCUSDT";

const PERMISSIONS: [&str; 3] = ["TRADE", "USER_DATA", "UNLIMITED"];

/// A field of `/proc/PID/task/ID/status` for each thread, by its id.
pub fn thread_status(process: &Process, field: &str) -> BTreeMap<u64, String> {
    let mut values = BTreeMap::new();
    for task in fs::read_dir(format!("/proc/{}/task", process.id())).unwrap().flatten() {
        let status = fs::read_to_string(task.path().join("status")).unwrap_or_default();
        let value = status.lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(":\t"));
        let id = task.file_name().to_str().unwrap().parse().unwrap();
        values.extend(value.map(|value| (id, value.to_owned())));
    }
    values
}

/// How often the threads with this name have gone to sleep.
pub fn sleeps(process: &Process, name: &str) -> u64 {
    let names = thread_status(process, "Name");
    let counts = thread_status(process, "voluntary_ctxt_switches");
    let named = Vec::from_iter(
        counts.iter().filter(|(id, _)| names.get(id).is_some_and(|own| own == name)),
    );
    assert!(!named.is_empty(), "no thread {name}");
    named.iter().map(|(_, count)| count.parse::<u64>().unwrap()).sum()
}

pub fn engine(server: &Server) -> Value {
    server.admin("GET", "state", &Value::Null).ok()["engine"].take()
}

/// Sends a sale and a purchase that trade with each other, one at a time.
pub fn trade(seller: &mut Socket, buyer: &mut Socket) {
    for (socket, side, status) in [(seller, "SELL", "NEW"), (buyer, "BUY", "FILLED")] {
        let order = json!({
            "symbol": SYMBOL, "side": side, "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.06", "price": "100",
            "newOrderRespType": "RESULT", "timestamp": now_ms(), "recvWindow": 60_000,
        });
        assert_eq!(socket.ok("order.place", &order)["status"], status);
    }
}

pub fn traders(server: &Server) -> [Socket; 2] {
    ["demo-a", "demo-b"].map(|account| server.logged_on(&server.key(account, &PERMISSIONS)))
}

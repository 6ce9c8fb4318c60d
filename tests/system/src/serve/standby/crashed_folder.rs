//! Every command that reads a stopped folder, on the leader of a cluster that has crashed and rebooted.

use harness::cluster::{leader, three};
use sdk::unix_ms;
use serde_json::json;

use super::trial::{paste, paste_start, printed_command};
use super::*;
use crate::serve::child::TOKEN;

const INCLUDED: &str = "are included, but unconfirmed";
const LEFT_OUT: &str = "are left out, and may have been acknowledged";
/// The client order ids of the last acknowledged order, and of one that only the leader has.
const ACKNOWLEDGED: &str = "order-59";
const IN_FLIGHT: &str = "in-flight";
/// The quantity of all orders in the book.
const ALL_ORDERS: &str = "61.00000000";

/// Each command line, and what it must print. `crashed` is a new copy of the folder each time.
const COMMANDS: &[(&str, &[&str])] = &[
    ("outcry backup crashed new && outcry state new", &[INCLUDED, ALL_ORDERS]),
    ("outcry backup crashed new 2>/dev/null", &["and the unconfirmed commands"]),
    ("outcry restore crashed new && outcry state new", &[INCLUDED, ALL_ORDERS]),
    ("outcry fork crashed --out new && outcry state new", &[INCLUDED, ALL_ORDERS]),
    ("outcry bundle crashed new && outcry state new", &[INCLUDED, ALL_ORDERS]),
    ("outcry state crashed", &[INCLUDED, ALL_ORDERS]),
    ("outcry state crashed --json --at 2200-01-01", &[INCLUDED, ALL_ORDERS]),
    ("outcry replay crashed", &[INCLUDED, ACKNOWLEDGED, IN_FLIGHT]),
    ("outcry explain crashed order-59", &[INCLUDED, ACKNOWLEDGED]),
    ("outcry explain crashed in-flight", &[INCLUDED, IN_FLIGHT]),
    ("outcry verify crashed", &[INCLUDED, "whole"]),
    ("outcry inspect crashed", &[INCLUDED]),
    ("outcry repair crashed", &[INCLUDED]),
    ("! outcry repair crashed --clock", &["not stopped cleanly"]),
    ("outcry itch export crashed --out new", &[INCLUDED]),
    ("outcry config plan --data crashed --config 1/venue.toml", &[INCLUDED]),
    (
        "mkdir crashed/archive && outcry unarchive crashed && outcry state crashed",
        &[INCLUDED, ALL_ORDERS],
    ),
    ("outcry diff crashed crashed", &[LEFT_OUT]),
    ("outcry run report --data crashed", &[LEFT_OUT]),
    (
        "outcry run report --data crashed 2>/dev/null && outcry report --data crashed --sql 'select 1'",
        &[LEFT_OUT],
    ),
];

fn order(name: &str) -> Value {
    json!({
        "symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "90",
        "newClientOrderId": name, "timestamp": unix_ms(),
    })
}

/// Returns the index of the leader.
fn trade_and_crash(settings: &[Setting], mut nodes: Vec<Server>, key: &Credentials) -> usize {
    let index = leader(&nodes[0]);
    let leader = nodes.remove(index);
    let mut socket = leader.logged_on(key);
    for number in 0..60 {
        socket.ok("order.place", &order(&format!("order-{number}")));
    }
    nodes.iter_mut().for_each(|follower| follower.process.pause());
    socket
        .send(json!({ "id": 0, "method": "order.place", "params": order(IN_FLIGHT) }).to_string());
    let search = format!("grep -q {IN_FLIGHT} data/log/commands-*");
    until("the order in the log", || paste(settings[index].data().parent().unwrap(), &search));
    drop(leader);
    drop(nodes);
    for setting in settings {
        fs::remove_dir_all(setting.shared_memory()).unwrap();
        fs::create_dir(setting.shared_memory()).unwrap();
    }
    index
}

#[test]
fn no_command_omits_the_last_orders_silently_or_presents_them_as_certain() {
    let sites = Sites::new(4);
    let folder = sites.folder.path();
    let (settings, nodes) = three(folder, |setting| {
        let node = (1..=3).find(|node| setting.data() == sites.setting(*node).data());
        sites.listening(node.unwrap(), setting).set("log.durability", "sync")
    });
    let key = nodes[0].key("demo-a", &UNLIMITED);
    let standby = sites.new_standby(4, &[1, 2, 3]);
    standby.start().stop();
    let leader = trade_and_crash(&settings, nodes, &key) + 1;

    let check = |line: &str, expected: &[&str]| {
        let on_copy = format!("rm -rf crashed new && cp -a {leader}/data crashed && {line}");
        let text = paste(folder, &on_copy).unwrap_or_else(|text| panic!("{line}: {text}"));
        for part in expected {
            assert!(text.contains(part), "`{line}` does not print `{part}`: {text}");
        }
        text
    };
    for (line, expected) in COMMANDS {
        check(line, expected);
    }
    let cluster = settings[leader - 1].settings().set.join(" --set ");
    let begin = format!("outcry cluster begin --data crashed --set {cluster}");
    check(&format!("{begin} && outcry state crashed 2>/dev/null"), &[INCLUDED, ALL_ORDERS]);

    let promoted = standby.start();
    sites.promote(4, &promoted, true).unwrap();
    let of = sites.ports[3].address;
    let rejoin = format!("outcry standby rejoin crashed --of {of} && cat crashed/lost.json");
    let text = check(&rejoin, &[INCLUDED, ACKNOWLEDGED, IN_FLIGHT]);

    // The printed start makes a standby of the former cluster node, which can take over again.
    assert!(!text.contains(TOKEN), "{text}");
    let (_returned, url) = paste_start(folder, &printed_command(&text).unwrap(), "returned.log");
    let settings = standby.settings_at(&url);
    let text = output(|out| outcry::standby::promote(&settings, false, out)).unwrap();
    assert!(text.contains("without loss"), "{text}");
}

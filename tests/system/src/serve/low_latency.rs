//! `serve --low-latency`, and the settings for which it stands.

mod allocations;

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use test_support::until;

use super::api::now_ms;
use super::child::{PROGRAM, Process, Server, Setting, command};
use super::cluster;
use super::http::Http;
use super::socket::Socket;

const SYMBOL: &str = "LTCUSDT";
const PERMISSIONS: [&str; 3] = ["TRADE", "USER_DATA", "UNLIMITED"];

fn has_two_cores() -> bool {
    let has_two = std::thread::available_parallelism().unwrap().get() >= 2;
    if !has_two {
        test_support::skip("the polling loop", "it needs two cores");
    }
    has_two
}

/// A field of `/proc/PID/task/ID/status` for each thread, by its id.
fn thread_status(process: &Process, field: &str) -> BTreeMap<u64, String> {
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
fn sleeps(process: &Process, name: &str) -> u64 {
    let names = thread_status(process, "Name");
    let counts = thread_status(process, "voluntary_ctxt_switches");
    let named = Vec::from_iter(
        counts.iter().filter(|(id, _)| names.get(id).is_some_and(|own| own == name)),
    );
    assert!(!named.is_empty(), "no thread {name}");
    named.iter().map(|(_, count)| count.parse::<u64>().unwrap()).sum()
}

fn engine(server: &Server) -> Value {
    server.admin("GET", "state", &Value::Null).ok()["engine"].take()
}

/// Sends a sale and a purchase that trade with each other, one at a time.
fn trade(seller: &mut Socket, buyer: &mut Socket) {
    for (socket, side, status) in [(seller, "SELL", "NEW"), (buyer, "BUY", "FILLED")] {
        let order = json!({
            "symbol": SYMBOL, "side": side, "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.06", "price": "100",
            "newOrderRespType": "RESULT", "timestamp": now_ms(), "recvWindow": 60_000,
        });
        assert_eq!(socket.ok("order.place", &order)["status"], status);
    }
}

fn traders(server: &Server) -> [Socket; 2] {
    ["demo-a", "demo-b"].map(|account| server.logged_on(&server.key(account, &PERMISSIONS)))
}

#[test]
fn the_flag_only_sets_settings_and_a_set_wins() {
    let show = |flags: &[&str]| {
        let output = command(&["config", "show"]).args(flags).output().unwrap();
        assert!(output.status.success());
        String::from_utf8(output.stdout).unwrap()
    };
    let usual = show(&[]);
    let shown = show(&["--low-latency", "--set", "threads.writers=3"]);
    let changed =
        Vec::from_iter(shown.lines().filter(|line| !usual.lines().any(|other| other == *line)));
    for setting in ["threads.waiting = \"spin\"", "threads.exclusive = true", "threads.writers = 3"]
    {
        assert!(changed.contains(&setting), "{setting}: {changed:?}");
    }
    assert!(changed.iter().all(|line| !line.starts_with("log.")), "{changed:?}");
}

#[test]
fn no_other_thread_may_use_the_core_of_the_loop() {
    if !has_two_cores() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--low-latency"]).start();
    let engine = engine(&server);
    assert_eq!((&engine["thread"], &engine["isExclusive"]), (&json!("orders"), &json!(true)));
    let core = engine["cores"][0].as_u64().unwrap() as usize;
    assert!(server.process.output().contains(&format!("core {core} stays busy")));
    // The loop itself starts a thread for this request.
    assert_eq!(Http::new(&server.http).get("/metrics").status, 200);
    let mut names = thread_status(&server.process, "Name");
    assert_eq!(names.remove(&engine["threadId"].as_u64().unwrap()).unwrap(), "orders");
    for expected in ["bots", "node", "views", "tokio-"] {
        assert!(names.values().any(|name| name.starts_with(expected)), "{expected}: {names:?}");
    }
    for (id, name) in names {
        let cores = platform::cores::of_thread(id as u32).unwrap_or_default();
        assert!(!cores.contains(&core), "{name} may run on {cores:?}");
    }
    server.stop();
}

#[test]
fn a_second_exchange_takes_another_core_or_says_that_it_shares_one() {
    if !has_two_cores() {
        return;
    }
    let folders = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let start = |index: usize, flags: &[&str]| {
        Setting::quiet(folders[index].path(), "").with(&["--low-latency"]).with(flags).start()
    };
    let first = start(0, &[]);
    let core = engine(&first)["cores"][0].take();
    let notice = format!("another exchange has reserved core {core} too");
    let second = start(1, &[]);
    assert!(engine(&second)["cores"][0] != core || second.process.output().contains(&notice));
    second.stop();
    let pinned = start(2, &["--pin", &core.to_string()]);
    assert!(pinned.process.output().contains(&notice));
    assert_eq!([&engine(&first)["isShared"], &engine(&pinned)["isShared"]], [true, true]);
    let doctor = command(&["doctor"]).current_dir(folders[0].path()).output().unwrap();
    assert!(String::from_utf8_lossy(&doctor.stdout).contains(" exchanges have reserved core "));
}

#[test]
fn two_exchanges_that_take_each_others_last_core_say_so() {
    if !has_two_cores() {
        return;
    }
    let cores = platform::cores::allowed();
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let servers = [0, 1].map(|index| {
        let core = cores[index].to_string();
        let setting = Setting::quiet(folders[index].path(), "");
        let server = setting.with(&["--low-latency", "--pin", &core]).start();
        // As on a machine with two cores.
        let other = cores[1 - index].to_string();
        let main_thread = server.process.id().to_string();
        let moved = Command::new("taskset").args(["-cp", &other, &main_thread]).output().unwrap();
        assert!(moved.status.success());
        server
    });
    assert_eq!(servers.each_ref().map(|server| engine(server)["isShared"].take()), [true, true]);
}

#[test]
fn a_start_without_a_core_to_spare_or_in_a_cluster_says_why_it_fails() {
    let folder = tempfile::tempdir().unwrap();
    let core = platform::cores::allowed()[0].to_string();
    for (flags, expected) in [
        (&[][..], "none is left for its other threads"),
        (&["--pin", "1000"], "core 1000 is not available"),
        (&["--set", "cluster.node=1"], "--set threads.waiting=spin"),
    ] {
        let mut serve = Command::new("taskset");
        serve.args(["-c", &core, PROGRAM, "serve", "--low-latency", "--listen", "0"]).args(flags);
        let output = serve.current_dir(folder.path()).output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && said.contains(expected), "{said}");
    }
}

/// It may wait for a lock that a preempted thread holds, but not for any order.
#[test]
fn a_steady_loop_never_sleeps_and_never_wakes_the_thread_of_the_node() {
    const TRADES: u64 = 200;
    if !has_two_cores() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("log.durability", "memory");
    let server = setting.with(&["--low-latency"]).start();
    let [mut seller, mut buyer] = traders(&server);
    let mut subscriber = Socket::open(&server.ws, "/ws/ltcusdt@trade");
    let before = ["orders", "node"].map(|name| sleeps(&server.process, name));
    for _ in 0..TRADES {
        trade(&mut seller, &mut buyer);
        assert_eq!(subscriber.next()["e"], "trade");
    }
    let slept = sleeps(&server.process, "orders") - before[0];
    assert!(slept < TRADES / 4, "it slept {slept} times");
    assert_eq!(sleeps(&server.process, "node"), before[1]);
}

#[test]
fn without_the_flag_an_idle_exchange_sleeps() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("threads.waiting", "park").start();
    let before = sleeps(&server.process, "orders");
    until("it sleeps again and again", || sleeps(&server.process, "orders") > before + 1);
}

#[test]
fn a_pinned_engine_executes_inline_on_an_order_thread_of_its_core() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("threads.fused", "true");
    let server = setting.set("threads.orders", "1").with(&["--pin"]).start();
    let [mut seller, mut buyer] = traders(&server);
    trade(&mut seller, &mut buyer);
    let names = thread_status(&server.process, "Name");
    let cores = thread_status(&server.process, "Cpus_allowed_list");
    let (order_thread, _) = names.iter().find(|(_, name)| *name == "orders").unwrap();
    assert_eq!(cores[order_thread], engine(&server)["cores"][0].to_string());
}

#[test]
fn every_layout_polls_trades_and_keeps_its_orders() {
    for (settings, polling) in [
        ("threads.fused=true threads.orders=3", &["orders"][..]),
        ("threads.fused=false threads.orders=2", &["orders", "ingest", "apply"]),
        ("threads.fused=true threads.waiting=yield", &["orders"]),
        ("threads.fused=true log.durability=sync", &[]),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let mut setting =
            without_syncs(Setting::quiet(folder.path(), "")).set("threads.waiting", "spin");
        for each in settings.split(' ') {
            setting = setting.with(&["--set", each]);
        }
        let server = setting.start();
        check_polling(&server, polling);
        let balances = server.trader("demo-a").balances();
        // A kill.
        drop(server);
        let server = setting.start();
        assert_eq!(server.trader("demo-a").balances(), balances, "{settings}");
        server.stop();
    }
}

#[test]
fn every_stage_of_a_cluster_node_polls() {
    let folder = tempfile::tempdir().unwrap();
    // Nine threads that never sleep would starve each other on a small machine, unless they yield.
    let (_, servers) = cluster::three(folder.path(), |setting| {
        without_syncs(setting).set("threads.waiting", "yield")
    });
    check_polling(&servers[0], &["orders", "ingest", "apply"]);
}

/// A thread that syncs sleeps meanwhile.
fn without_syncs(setting: Setting) -> Setting {
    setting.set("log.durability", "async")
}

/// Trades, and checks that these threads do not sleep between the orders.
fn check_polling(server: &Server, names: &[&str]) {
    const TRADES: u64 = 40;
    let [mut seller, mut buyer] = traders(server);
    let before = Vec::from_iter(names.iter().map(|name| sleeps(&server.process, name)));
    for _ in 0..TRADES {
        trade(&mut seller, &mut buyer);
    }
    for (name, before) in names.iter().zip(before) {
        let slept = sleeps(&server.process, name) - before;
        assert!(slept < TRADES, "{name} slept {slept} times");
    }
}

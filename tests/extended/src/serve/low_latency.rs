//! `serve --low-latency`, which takes one core for itself and needs another.

use std::process::Command;

use harness::child::{Setting, command};
use harness::http::Http;
use harness::socket::Socket;
use harness::threads::{engine, sleeps, thread_status, trade, traders};
use serde_json::json;

fn has_two_cores() -> bool {
    let has_two = std::thread::available_parallelism().unwrap().get() >= 2;
    if !has_two {
        test_support::skip("the polling loop", "it needs two cores");
    }
    has_two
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

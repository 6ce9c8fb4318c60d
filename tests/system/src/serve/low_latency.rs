//! `serve --low-latency`, and the settings for which it stands.

mod allocations;

use std::process::Command;

use harness::cluster;
use harness::threads::{engine, sleeps, thread_status, trade, traders};
use test_support::until;

use super::child::{Server, Setting, command, program};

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
fn a_start_without_a_core_to_spare_or_in_a_cluster_says_why_it_fails() {
    let folder = tempfile::tempdir().unwrap();
    let core = platform::cores::allowed()[0].to_string();
    for (flags, expected) in [
        (&[][..], "none is left for its other threads"),
        (&["--pin", "1000"], "core 1000 is not available"),
        (&["--set", "cluster.node=1"], "--set threads.waiting=spin"),
    ] {
        let mut serve = Command::new("taskset");
        serve.args(["-c", &core, program(), "serve", "--low-latency", "--listen", "0"]).args(flags);
        let output = serve.current_dir(folder.path()).output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && said.contains(expected), "{said}");
    }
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

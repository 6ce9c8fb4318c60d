//! Tests of a standby's reads, and of its replication during faults of the link and the primary.

use std::net::TcpListener;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use harness::cluster::{cluster_status, is_ready, three};
use harness::retention::trade_until_the_first_segment_is_removed;
use outcry::copies;
use replication::{LinkCredentials, StandbyLink, TlsConfig};
use sdk::Signal;
use test_support::TIMEOUT;

use super::*;

#[test]
fn a_standby_serves_reads_with_its_lag_and_rejects_orders() {
    let sites = Sites::new(2);
    let primary = sites.setting(1).start();
    wait_for(&primary, "/readyz", "none has connected");
    let key = primary.key("demo-a", &UNLIMITED);
    let first = bid(&primary, &key);
    let setting = sites.new_standby(2, &[1]);
    let standby = setting.start();
    let second = bid(&primary, &key);
    wait_for_orders(&standby, &key, &[first, second]);

    let depth = Http::new(&standby.http).get("/api/v3/depth?symbol=LTCUSDT");
    assert_eq!(depth.ok(), Http::new(&primary.http).get("/api/v3/depth?symbol=LTCUSDT").ok());
    assert!(depth.header("x-outcry-lag-ms").unwrap().parse::<u64>().is_ok());
    let mut trader = Trader::new(&standby, &key);
    let rejected = trader.limit(SYMBOL, "BUY", "1", "90");
    assert_eq!(rejected.rejection(), (503, -1008));
    assert!(rejected.text.contains("standby"), "{}", rejected.text);
    // -2013 would make a bot send the order again.
    let unknown = [("symbol", SYMBOL), ("origClientOrderId", "unknown")];
    assert_eq!(trader.call("GET", "/api/v3/order", &unknown).rejection(), (503, -1008));
    assert_eq!(Http::new(&standby.http).get("/readyz").status, 503);
    wait_for(&standby, "/metrics", "\noutcry_site_is_standby 1");
    wait_for(&primary, "/metrics", "\noutcry_standby_following 1");
    let settings = setting.settings_at(&standby.http);
    let text = output(|out| outcry::standby::status(&settings, out)).unwrap();
    assert!(text.starts_with("standby, at command") && text.contains("following"), "{text}");

    standby.stop();
    let third = bid(&primary, &key);
    wait_for_orders(&setting.start(), &key, &[first, second, third]);
}

#[test]
fn a_folder_with_another_key_gets_no_data() {
    let sites = Sites::new(3);
    let _primary = sites.setting(1).start();
    sites.setting(3).start().stop();
    let setting = sites.standby_of(2, &[1]);
    copy_key(&sites.setting(3), &setting);
    let mut process = setting.spawn();
    assert!(!process.wait().success());
    assert!(process.output().contains("another secret.key"), "{}", process.output());
}

#[test]
fn a_cut_link_raises_the_lag_on_both_sides_and_ends_signed_reads() {
    let sites = Sites::new(2);
    let primary = sites.setting(1).set("standby.lag_max_ms", "1000").start();
    let standby = sites.new_standby(2, &[1]).set("standby.lag_max_ms", "1000").start();
    let key = primary.key("demo-a", &UNLIMITED);
    wait_for_orders(&standby, &key, &[]);
    wait_for_state(&primary, "following");
    sites.cut(2);
    let order = bid(&primary, &key);
    for server in [&primary, &standby] {
        wait_for(server, "/readyz", "standby.lag_max_ms is 1000");
        for name in ["lag_seconds", "behind_commands", "late"] {
            wait_for(server, "/metrics", &format!("\noutcry_standby_{name}{{standby="));
        }
    }
    assert!(site_status(&primary)["standbys"][0]["behindCommands"].as_u64() > Some(0));
    assert!(is_ready(&primary));
    assert!(open_orders(&standby, &key).unwrap_err().contains("too far behind"));
    Http::new(&standby.http).get("/api/v3/depth?symbol=LTCUSDT").ok();
    sites.links.heal();
    wait_for_orders(&standby, &key, &[order]);
}

#[test]
fn a_cluster_ignores_a_distant_or_paused_standby_which_resumes_at_another_node() {
    let sites = Sites::new(4);
    let (_, mut nodes) = three(sites.folder.path(), |setting| {
        let is_own = |node: &usize| setting.data() == sites.setting(*node).data();
        sites.listening((1..=3).find(is_own).unwrap(), setting)
    });
    let key = nodes[0].key("demo-a", &UNLIMITED);
    let distant = Rule::Delayed(Duration::from_millis(300));
    sites.links.set(4, distant, distant);
    let mut standby = sites.new_standby(4, &[1, 2, 3]).start();
    standby.process.pause();
    let mut orders = Vec::from_iter(nodes.iter().map(|node| bid(node, &key)));
    for node in &nodes {
        // The timeout follows the delay between the members.
        assert_eq!(cluster_status(node)["electionTimeoutMs"], 2_000);
    }
    standby.process.signal(Signal::CONT);
    wait_for_orders(&standby, &key, &orders);

    let source = until("a source", || {
        let address = site_status(&standby)["standbys"][0]["address"].take();
        sites.addresses(4, &[1, 2, 3]).iter().position(|known| address == known.as_str())
    });
    drop(nodes.remove(source));
    let probe = [("symbol", SYMBOL), ("side", "BUY"), ("type", "MARKET"), ("quantity", "1")];
    until("a leader", || {
        Trader::new(&nodes[0], &key).call("POST", "/api/v3/order", &probe).status < 500
    });
    orders.extend(nodes.iter().map(|node| bid(node, &key)));
    wait_for_orders(&standby, &key, &orders);
    standby.stop();
    let mut report = Vec::new();
    let is_intact = inspect::verify::verify(&sites.setting(4).data(), &mut report).unwrap();
    assert!(is_intact, "{}", String::from_utf8_lossy(&report));
}

#[test]
fn a_standby_that_is_ahead_of_a_forced_one_keeps_its_orders_after_retention() {
    let sites = Sites::new(3);
    let small = |setting: Setting| {
        let setting = setting.set("log.segment_bytes", "65536").set("limits.snapshots_kept", "2");
        setting.set("limits.retention_bytes_max", "65536").set("standby.lag_max_ms", "3600000")
    };
    let primary = small(sites.setting(1)).start();
    let key = primary.key("demo-a", &UNLIMITED);
    let behind = small(sites.new_standby(2, &[1]));
    behind.start().stop();
    let ahead = small(sites.new_standby(3, &[1, 2]));
    let order = bid(&primary, &key);
    let standby = ahead.start();
    wait_for_orders(&standby, &key, &[order]);
    standby.stop();
    drop(primary);
    let promoted = behind.start();
    sites.promote(2, &promoted, true).unwrap();
    trade_until_the_first_segment_is_removed(&[&promoted], &[&behind]);

    let standby = ahead.start();
    wait_for_state(&standby, "diverged");
    wait_for_orders(&standby, &key, &[order]);
}

#[test]
fn a_standby_keeps_its_data_when_the_primary_was_restored_or_is_another_exchange() {
    let sites = Sites::new(3);
    let setting = sites.setting(1);
    let backup = sites.folder.path().join("backup");
    let primary = setting.start();
    let key = primary.key("demo-a", &UNLIMITED);
    output(|out| copies::backup(&setting.data(), &backup, out)).unwrap();
    let patient = |setting: Setting| setting.set("standby.lag_max_ms", "3600000");
    let standby = patient(sites.new_standby(2, &[1])).start();
    let orders = [bid(&primary, &key), bid(&primary, &key)];
    wait_for_orders(&standby, &key, &orders);
    primary.stop();

    fs::remove_dir_all(setting.data()).unwrap();
    output(|out| copies::restore(&backup, &setting.data(), out)).unwrap();
    let restored = setting.start();
    bid(&restored, &key);
    wait_for_state(&standby, "diverged");
    wait_for(&standby, "/readyz", "as after a restore");
    wait_for_orders(&standby, &key, &orders);
    standby.stop();

    copy_key(&setting, &sites.setting(3));
    let _other = sites.setting(3).start();
    let standby = patient(sites.standby_of(2, &[3])).start();
    wait_for(&standby, "/readyz", "it is another exchange");
    wait_for_state(&standby, "diverged");
    wait_for_orders(&standby, &key, &orders);
}

/// Passes on the messages of one connection, and raises the rules in the primary's status once `is_newer` is set.
fn relay(mut standby: StandbyLink, mut primary: StandbyLink, is_newer: &AtomicBool) -> Option<()> {
    const STATUS: u8 = 1;
    /// After the kind and four numbers.
    const RULES_OFFSET: usize = 33;
    let poll = Duration::from_millis(1);
    loop {
        if let Some(message) = standby.receive(poll, TIMEOUT).ok()? {
            primary.queue(&message).and_then(|()| primary.flush()).ok()?;
        }
        if let Some(mut message) = primary.receive(poll, TIMEOUT).ok()? {
            if message[0] == STATUS && is_newer.load(Ordering::Acquire) {
                message[RULES_OFFSET] = u8::MAX;
            }
            standby.queue(&message).and_then(|()| standby.flush()).ok()?;
        }
    }
}

#[test]
fn a_standby_that_is_too_old_stops_following_and_says_so() {
    static IS_NEWER: AtomicBool = AtomicBool::new(false);
    let sites = Sites::new(2);
    let primary = sites.setting(1).start();
    let key = primary.key("demo-a", &UNLIMITED);
    let setting = sites.new_standby(2, &[1]).set("standby.lag_max_ms", "3600000");
    setting.start().stop();

    let link_key = node::seal::link_key(&setting.data()).unwrap();
    let tls = TlsConfig::generate().unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let setting = setting.set("standby.of", &listener.local_addr().unwrap().to_string());
    let address = sites.ports[0].address.to_string();
    thread::spawn(move || {
        let mut credentials = LinkCredentials { key: link_key, tls, exchange: 0 };
        for stream in listener.incoming().flatten() {
            let Ok(primary) = StandbyLink::dial(&address, &credentials) else { continue };
            credentials.exchange = primary.exchange;
            let Ok(standby) = StandbyLink::accept(stream, &credentials) else { continue };
            relay(standby, primary, &IS_NEWER);
        }
    });
    let standby = setting.start();
    let before = bid(&primary, &key);
    wait_for_orders(&standby, &key, &[before]);
    IS_NEWER.store(true, Ordering::Release);
    wait_for_state(&standby, "too old");
    wait_for(&standby, "/readyz", "upgrade the standby");
    bid(&primary, &key);
    wait_for_state(&primary, "too old");
    assert!(is_ready(&primary));
    assert_eq!(open_orders(&standby, &key), Ok([before].into()));
}

//! A standby that returns after the primary's retention has passed its log.

use std::path::PathBuf;
use std::time::Duration;

use harness::retention::{first_segment, trade, trade_until_the_first_segment_is_removed};
use outcry::copies;

use super::*;

const FETCHED: &str = "a snapshot is fetched";

fn with_short_log(setting: Setting) -> Setting {
    let setting = setting.set("log.segment_bytes", "65536").set("limits.snapshots_kept", "1");
    setting.set("limits.retention_bytes_max", "65536")
}

fn kept_logs(setting: &Setting) -> Vec<PathBuf> {
    let paths = fs::read_dir(setting.data()).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.to_string_lossy().contains("before-snapshot-")).collect()
}

/// Returns when it serves from the snapshot.
fn start_late(setting: &Setting) -> Server {
    let standby = setting.spawn();
    until("its restart", || {
        let output = standby.output();
        output.rsplit_once("starts again").is_some_and(|(_, later)| later.contains("only reads"))
    });
    setting.started(standby)
}

#[test]
fn it_keeps_nothing_of_a_log_that_the_primary_has_sent() {
    let sites = Sites::new(3);
    let setting = with_short_log(sites.setting(1));
    let primary = setting.start();
    let key = primary.key("demo-a", &UNLIMITED);
    let away = sites.new_standby(2, &[1]);
    away.start().stop();
    drop(primary);
    let primary = setting.start();
    let first = bid(&primary, &key);
    trade_until_the_first_segment_is_removed(&[&primary], &[&setting]);

    let standby = start_late(&away);
    let new = sites.new_standby(3, &[1]).start();
    let second = bid(&primary, &key);
    wait_for_orders(&new, &key, &[first, second]);
    wait_for_orders(&standby, &key, &[first, second]);
    assert_eq!(kept_logs(&away).len(), 0);
}

#[test]
fn it_keeps_the_commands_that_a_restored_primary_lacks() {
    for has_own_retention in [false, true] {
        let sites = Sites::new(2);
        let setting = sites.setting(1).set("log.segment_bytes", "65536");
        let primary = setting.start();
        let key = primary.key("demo-a", &UNLIMITED);
        let away = with_short_log(sites.new_standby(2, &[1]));
        let standby = away.start();
        if has_own_retention {
            trade_until_the_first_segment_is_removed(&[&primary, &standby], &[&away]);
        }
        standby.stop();
        let away = away.set("limits.retention_bytes_max", "0");
        let standby = away.start();
        let backup = sites.folder.path().join("backup");
        output(|out| copies::backup(&setting.data(), &backup, out)).unwrap();
        let only_copy = bid(&primary, &key);
        wait_for_orders(&standby, &key, &[only_copy]);
        standby.stop();
        primary.stop();

        fs::remove_dir_all(setting.data()).unwrap();
        output(|out| copies::restore(&backup, &setting.data(), out)).unwrap();
        let log = setting.data().join("log");
        let segments = store::segment::list(&store::Disk, &log, store::LogKind::Commands).unwrap();
        let restored = with_short_log(setting.clone()).start();
        while first_segment(&setting.data()) <= segments.last().unwrap() + 1 {
            trade(&restored, &key);
            restored.admin("POST", "snapshot", &Value::Null).ok();
        }
        wait_for_orders(&start_late(&away), &key, &[]);

        let [kept] = &kept_logs(&away)[..] else { panic!("{:?}", kept_logs(&away)) };
        let mut report = Vec::new();
        let is_intact = inspect::verify::verify(kept, &mut report).unwrap();
        assert!(is_intact, "{}", String::from_utf8_lossy(&report));
        inspect::explain::explain_json(kept, &only_copy.to_string(), None).unwrap();
        let fork = Setting::bare(&sites.folder.path().join("fork"));
        output(|out| copies::fork(kept, None, &fork.data(), out)).unwrap();
        wait_for_orders(&fork.start(), &key, &[only_copy]);
    }
}

#[test]
fn retention_waits_until_it_has_caught_up_from_the_snapshot() {
    let sites = Sites::new(2);
    let setting = with_short_log(sites.setting(1));
    let primary = setting.start();
    let key = primary.key("demo-a", &UNLIMITED);
    let away = sites.new_standby(2, &[1]);
    away.start().stop();
    trade_until_the_first_segment_is_removed(&[&primary], &[&setting]);
    let trade_on = || {
        trade(&primary, &key);
        primary.admin("POST", "snapshot", &Value::Null).ok();
    };

    // The delay leaves time to cut the link between the snapshot and the first frame.
    let distant = Rule::Delayed(Duration::from_millis(200));
    sites.links.set(2, distant, distant);
    let standby = away.spawn();
    until("the snapshot", || standby.output().contains("starts again"));
    sites.cut(2);
    (0..15).for_each(|_| trade_on());
    let held = first_segment(&setting.data());
    let order = bid(&primary, &key);
    sites.links.heal();
    let standby = away.started(standby);
    wait_for_orders(&standby, &key, &[order]);
    assert_eq!(standby.process.output().matches(FETCHED).count(), 1);
    until("retention", || {
        trade_on();
        first_segment(&setting.data()) > held + 1
    });
}

//! Tests of the history files. Every history query must equal a plain model, which is built from the responses to the
//! orders alone, whatever happens to the data folder.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use harness::cluster::{begin, copy_key, is_ready, peer_addresses, setting, start_all};
use harness::history_model::{
    ACCOUNTS, KEPT, Model, SYMBOL, has_lost_its_start, with_retention, with_small_limits,
};
use outcry::copies;
use serde_json::Value;
use test_support::until;

use super::child::{Server, Setting, command, output};
use super::http::Http;

/// The files in `DIR/views` whose names begin with this, oldest first.
fn files(setting: &Setting, prefix: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(setting.data().join("views")).unwrap().map(Result::unwrap);
    let named = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix));
    let mut files = Vec::from_iter(named.map(|entry| entry.path()));
    files.sort();
    files
}

fn take_snapshot(server: &Server, setting: &Setting) {
    let before = files(setting, "snapshot-");
    server.admin("POST", "snapshot", &Value::Null).ok();
    until("saved views", || files(setting, "snapshot-").last() != before.last());
}

#[test]
fn history_equals_the_model_across_kills_retention_a_restore_and_a_fork() {
    let folder = tempfile::tempdir().unwrap();
    let setting = with_retention(with_small_limits(Setting::quiet(folder.path(), "")));
    let mut model = Model::new();
    let mut server = setting.start();
    for _ in 0..3 {
        model.trade(&server, 120);
        take_snapshot(&server, &setting);
        model.trade(&server, 40);
        model.check(&server);
        // Dropping a server kills it.
        drop(server);
        server = setting.start();
        model.check(&server);
    }
    assert!(has_lost_its_start(&setting) && model.trades.len() > KEPT);
    assert!(!files(&setting, "history-").is_empty());

    let backup = folder.path().join("backup");
    output(|out| copies::backup(&setting.data(), &backup, out)).unwrap();
    server.stop();
    let other = tempfile::tempdir().unwrap();
    let fork = with_small_limits(Setting::quiet(other.path(), ""));
    output(|out| copies::fork(&setting.data(), None, &fork.data(), out)).unwrap();
    fs::remove_dir_all(setting.data()).unwrap();
    model.check(&fork.start());

    output(|out| copies::restore(&backup, &setting.data(), out)).unwrap();
    let server = setting.start();
    model.check(&server);
    model.trade(&server, 20);
    model.check(&server);
}

#[test]
fn a_lost_file_is_rebuilt_from_the_log_as_far_as_that_reaches() {
    for has_retention in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let setting = with_small_limits(Setting::quiet(folder.path(), ""))
            .set("history.replay_bytes_max", "0");
        let setting = if has_retention { with_retention(setting) } else { setting };
        let mut model = Model::new();
        let server = setting.start();
        for _ in 0..3 {
            model.trade(&server, 100);
            take_snapshot(&server, &setting);
        }
        until("retention", || has_lost_its_start(&setting) == has_retention);
        model.trade(&server, 30);
        server.stop();
        let lost = files(&setting, "history-").remove(0);
        fs::remove_file(&lost).unwrap();
        let problem = format!("{} is missing", lost.display());
        let verified = command(&["verify"]).arg(setting.data()).output().unwrap();
        assert!(
            !verified.status.success()
                && String::from_utf8_lossy(&verified.stdout).contains(&problem)
        );

        let server = setting.start();
        let log = server.process.output();
        assert!(log.contains(&problem), "{log}");
        if has_retention {
            assert!(log.contains("lacks older closed orders or fills of demo-a, demo-b, and trades or candles of LTCUSDT"), "{log}");
            let [trades, orders] = model.check_newest(&server);
            assert!(trades > 5 && (30..KEPT).contains(&orders), "{trades} trades, {orders} orders");
            model.trade(&server, 10);
            server.stop();
            assert_eq!(model.check_newest(&setting.start())[1], orders + 10);
        } else {
            model.check(&server);
        }
    }
}

#[test]
fn a_damaged_block_fails_its_queries_and_a_backup_and_costs_no_other_rows() {
    let folder = tempfile::tempdir().unwrap();
    let setting =
        with_retention(Setting::quiet(folder.path(), "").set("log.segment_bytes", "65536"));
    let mut model = Model::new();
    let server = setting.start();
    for _ in 0..4 {
        model.trade(&server, 100);
        take_snapshot(&server, &setting);
    }
    until("retention", || has_lost_its_start(&setting));
    // Its block is neither the first of the buyer's orders nor in the remaining log.
    let (damaged_id, name, _) = model.closed[0][110].clone();
    for path in files(&setting, "history-") {
        let bytes = fs::read(&path).unwrap();
        let name = name.as_str().unwrap().as_bytes();
        let file = fs::File::options().write(true).open(path).unwrap();
        for offset in (0..bytes.len()).filter(|offset| bytes[*offset..].starts_with(name)) {
            file.write_all_at(&[bytes[offset] ^ 1], offset as u64).unwrap();
        }
    }
    let check = |server: &Server| {
        let mut trader = server.trader(ACCOUNTS[0]);
        let mut query = |id: u64| {
            trader.call("GET", "/api/v3/order", &[("symbol", SYMBOL), ("orderId", &id.to_string())])
        };
        assert_eq!(query(damaged_id).rejection(), (500, -1000));
        for (id, name, _) in [&model.closed[0][0], model.closed[0].last().unwrap()] {
            assert_eq!(&query(*id).ok()["clientOrderId"], name);
        }
        assert!(Http::new(&server.http).get("/readyz").text.contains("history: a block"));
    };
    check(&server);
    let backup = folder.path().join("backup");
    let error = output(|out| copies::backup(&setting.data(), &backup, out)).unwrap_err();
    assert!(error.contains("the copy would lack") && !backup.exists(), "{error}");
    server.stop();
    check(&setting.start());
}

#[test]
fn a_fork_without_saved_views_has_the_history_of_its_whole_log() {
    let folder = tempfile::tempdir().unwrap();
    let setting = with_small_limits(Setting::quiet(folder.path(), ""));
    let mut model = Model::new();
    let server = setting.start();
    model.trade(&server, 30);
    server.stop();
    fs::remove_dir_all(setting.data().join("views")).unwrap();
    let other = tempfile::tempdir().unwrap();
    let fork =
        with_small_limits(Setting::quiet(other.path(), "")).set("history.replay_bytes_max", "0");
    output(|out| copies::fork(&setting.data(), None, &fork.data(), out)).unwrap();
    model.check(&fork.start());
}

#[test]
fn a_snapshot_transfer_carries_the_history() {
    let folder = tempfile::tempdir().unwrap();
    let addresses = peer_addresses();
    let settings = [1, 2, 3]
        .map(|node| with_retention(with_small_limits(setting(folder.path(), node, &addresses))));
    begin(&settings);
    let mut servers = start_all(&settings);
    until("three votes", || servers.iter().all(is_ready));
    servers.pop().unwrap().stop();
    fs::remove_dir_all(settings[2].data()).unwrap();
    copy_key(&settings[0], &settings[2]);
    let mut model = Model::new();
    for _ in 0..3 {
        model.trade(&servers[0], 100);
        servers.iter().zip(&settings).for_each(|(server, setting)| take_snapshot(server, setting));
    }
    until("retention", || settings[..2].iter().all(has_lost_its_start));
    // A restart drops the frames that they keep in memory for followers.
    servers.into_iter().for_each(Server::stop);
    let servers = start_all(&settings);
    until("a new disk", || servers.iter().all(is_ready));
    assert!(servers[2].process.output().contains("a snapshot is fetched"));
    servers.iter().for_each(|server| model.check(server));
}

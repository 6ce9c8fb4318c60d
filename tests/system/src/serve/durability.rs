//! What waits for the disk, and the ids after a power failure.

use std::fs;

use bus::{NodeFile, Readers, runtime_folder};
use harness::cluster::{is_ready, start_all, three};
use serde_json::json;
use store::{CursorKind, CursorsReader, Disk};
use test_support::until;

use super::api::rows;
use super::child::{Server, Setting};

const SYMBOL: &str = "LTCUSDT";

fn cursors_of(setting: &Setting) -> CursorsReader {
    let data = setting.data();
    let runtime = runtime_folder(&data, &NodeFile::read(&Disk, &data).unwrap()).unwrap();
    Readers::open(&data, &runtime, "test").unwrap().cursors
}

/// The ids of a new order and of its trade.
fn trade(server: &Server) -> [u64; 2] {
    let [mut seller, mut buyer] = ["demo-a", "demo-b"].map(|account| server.trader(account));
    seller.limit(SYMBOL, "SELL", "1", "100").ok();
    let order = buyer.limit(SYMBOL, "BUY", "1", "100").ok();
    [&order["orderId"], &rows(&order["fills"])[0]["tradeId"]].map(|id| id.as_u64().unwrap())
}

fn cut_power(setting: &Setting, server: Server) {
    drop(server);
    fs::remove_dir_all(setting.shared_memory()).unwrap();
    fs::create_dir(setting.shared_memory()).unwrap();
}

#[test]
fn a_users_order_and_an_operators_change_are_synced_and_a_simulated_market_is_not() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).set("log.async_interval_ms", "60000");
    let server = setting.start();
    let cursors = cursors_of(&setting);
    let durable = || cursors.position(CursorKind::Durable);
    let is_synced_after = |change: &dyn Fn()| {
        let mut before = 0;
        until("the market runs ahead of the disk", || {
            before = cursors.position(CursorKind::Applied);
            before > durable() + 5_000
        });
        change();
        until("a sync", || durable() > before);
    };
    is_synced_after(&|| _ = trade(&server));
    let halt = json!({ "status": "HALT" });
    is_synced_after(&|| _ = server.admin("PUT", "instruments/LTCUSDT/status", &halt).ok());
}

#[test]
fn no_id_is_used_twice_after_power_failures_that_may_lose_commands() {
    for durability in ["memory", "async"] {
        let folder = tempfile::tempdir().unwrap();
        let setting =
            Setting::demo(folder.path()).with(&["--no-bots"]).set("log.durability", durability);
        let mut last_ids = [0; 2];
        for failures in 0..3 {
            let server = setting.start();
            let ids = trade(&server);
            let has_skipped = [0, 1].map(|at| ids[at] >= last_ids[at] + 1_000_000_000);
            assert_eq!(has_skipped, [failures > 0; 2], "{durability}: {ids:?} after {last_ids:?}");
            last_ids = ids;
            cut_power(&setting, server);
        }
    }
}

#[test]
fn no_id_is_used_twice_after_a_whole_cluster_has_lost_its_logs() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut nodes) =
        three(folder.path(), |setting| setting.set("log.durability", "memory"));
    let mut last_ids = trade(&nodes[0]);
    for _ in 0..2 {
        settings.iter().zip(nodes).for_each(|(setting, node)| cut_power(setting, node));
        nodes = start_all(&settings);
        until("three votes", || nodes.iter().all(is_ready));
        let ids = trade(&nodes[0]);
        let has_skipped = [0, 1].map(|at| ids[at] >= last_ids[at] + 1_000_000_000);
        assert_eq!(has_skipped, [true; 2], "{ids:?} after {last_ids:?}");
        last_ids = ids;
    }
}

#[test]
fn ids_continue_without_a_gap_if_nothing_can_be_lost() {
    type Ending = fn(&Setting, Server);
    let crash: Ending = |_, server| drop(server);
    let stop_and_reboot: Ending = |setting, server| {
        server.stop();
        fs::remove_dir_all(setting.shared_memory()).unwrap();
        fs::create_dir(setting.shared_memory()).unwrap();
    };
    for (durability, end) in
        [("sync", cut_power as Ending), ("async", crash), ("memory", stop_and_reboot)]
    {
        let folder = tempfile::tempdir().unwrap();
        let setting =
            Setting::demo(folder.path()).with(&["--no-bots"]).set("log.durability", durability);
        let server = setting.start();
        let [order, trade_id] = trade(&server);
        end(&setting, server);
        assert_eq!(trade(&setting.start()), [order + 2, trade_id + 1], "{durability}");
    }
}

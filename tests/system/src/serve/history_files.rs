//! Tests of the history files. Every history query must equal a plain model, which is built from the responses to the
//! orders alone, whatever happens to the data folder.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use outcry::copies;
use protocol::random::Random;
use serde_json::{Value, json};
use test_support::until;

use super::api::{now_ms, rows, units};
use super::child::{Server, Setting, command, output, with_small_disk};
use super::cluster::{begin, copy_key, is_ready, peer_addresses, setting, start_all};
use super::http::Http;

const SYMBOL: &str = "LTCUSDT";
const ACCOUNTS: [&str; 2] = ["demo-a", "demo-b"];
/// Each kind of row fills more than one block.
const KEPT: usize = 250;

fn with_small_limits(setting: Setting) -> Setting {
    let limits = ["history.trades", "history.closed_orders", "history.fills"];
    let setting =
        limits.into_iter().fold(setting, |setting, key| setting.set(key, &KEPT.to_string()));
    setting.set("log.segment_bytes", "65536")
}

fn with_retention(setting: Setting) -> Setting {
    setting.set("limits.retention_bytes_max", "65536").set("limits.snapshots_kept", "2")
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Trade {
    id: u64,
    time: u64,
    price: i128,
    /// The buyer's order and the seller's.
    orders: [u64; 2],
}

/// All that has happened. The first account buys, and the second sells. Every order has a quantity of 1.
struct Model {
    random: Random,
    /// For each account: the id, client order id and status of its orders, in the order of closing.
    closed: [Vec<(u64, Value, &'static str)>; 2],
    trades: Vec<Trade>,
}

/// A logged-on connection of each account.
struct Clients([super::socket::Socket; 2]);

impl Clients {
    fn of(server: &Server) -> Clients {
        let permissions = ["TRADE", "USER_DATA", "UNLIMITED"];
        Clients(ACCOUNTS.map(|account| server.logged_on(&server.key(account, &permissions))))
    }

    fn signed(&mut self, account: usize, method: &str, mut parameters: Value) -> Value {
        parameters["timestamp"] = now_ms().into();
        parameters["recvWindow"] = 60_000.into();
        parameters["symbol"] = SYMBOL.into();
        self.0[account].ok(method, &parameters)
    }

    fn public(&mut self, method: &str, mut parameters: Value) -> Vec<Value> {
        parameters["symbol"] = SYMBOL.into();
        parameters["limit"] = 1_000.into();
        rows(&self.0[0].ok(method, &parameters)).to_vec()
    }
}

fn number(value: &Value) -> u64 {
    value.as_u64().unwrap()
}

fn newest<T>(all: &[T], count: usize) -> &[T] {
    &all[all.len().saturating_sub(count)..]
}

impl Model {
    fn new() -> Model {
        Model {
            random: Random::new(test_support::seed()),
            closed: Default::default(),
            trades: Vec::new(),
        }
    }

    /// Leaves no order open.
    fn trade(&mut self, server: &Server, rounds: usize) {
        let mut clients = Clients::of(server);
        for _ in 0..rounds {
            let price = (95 + self.random.below(10)).to_string();
            let order = |side| json!({ "side": side, "type": "LIMIT", "timeInForce": "GTC", "price": price, "quantity": "1" });
            let mut offer = order("SELL");
            if self.random.chance(1, 4) {
                // Such an order has a row of the larger kind.
                offer["strategyId"] = 7.into();
            }
            let offer = clients.signed(1, "order.place", offer);
            let offer_id = number(&offer["orderId"]);
            if self.random.chance(1, 3) {
                clients.signed(1, "order.cancel", json!({ "orderId": offer_id }));
                self.closed[1].push((offer_id, offer["clientOrderId"].clone(), "CANCELED"));
                continue;
            }
            let bid = clients.signed(0, "order.place", order("BUY"));
            let orders = [number(&bid["orderId"]), offer_id];
            self.closed[0].push((orders[0], bid["clientOrderId"].clone(), "FILLED"));
            self.closed[1].push((offer_id, offer["clientOrderId"].clone(), "FILLED"));
            let fill = &bid["fills"][0];
            let time = number(&bid["transactTime"]);
            self.trades.push(Trade {
                id: number(&fill["tradeId"]),
                time,
                price: units(&fill["price"]),
                orders,
            });
        }
    }

    fn check(&mut self, server: &Server) {
        let filled = KEPT.min(self.trades.len());
        let canceled = KEPT.min(self.closed[1].len() - self.trades.len());
        assert_eq!(self.check_newest(server), [filled, filled + canceled]);
        self.check_candles(server);
    }

    /// Checks that each query returns the model's newest rows, without a hole. Returns the fewest trades or fills
    /// that one of them had, and the number of the seller's orders.
    fn check_newest(&mut self, server: &Server) -> [usize; 2] {
        let mut clients = Clients::of(server);
        let mut fewest = usize::MAX;
        let mut order_count = 0;
        for (account, closed) in self.closed.iter().enumerate() {
            let orders = clients.signed(account, "allOrders", json!({ "limit": 1_000 }));
            order_count = rows(&orders).len();
            // Filled and canceled orders are evicted separately.
            let mut expected = Vec::new();
            for status in ["FILLED", "CANCELED"] {
                let all = Vec::from_iter(closed.iter().filter(|(.., other)| *other == status));
                let count = rows(&orders).iter().filter(|order| order["status"] == status).count();
                expected.extend_from_slice(newest(&all, count));
            }
            expected.sort_by_key(|(id, ..)| *id);
            assert_eq!(expected.len(), order_count);
            for (order, (id, name, status)) in rows(&orders).iter().zip(expected) {
                let found = (number(&order["orderId"]), &order["clientOrderId"], &order["status"]);
                assert_eq!(found, (*id, name, &json!(status)));
                if self.random.chance(1, 25) {
                    for query in [json!({ "orderId": id }), json!({ "origClientOrderId": name })] {
                        assert_eq!(&clients.signed(account, "order.status", query), order);
                    }
                }
            }
            let fills = clients.signed(account, "myTrades", json!({ "limit": 1_000 }));
            fewest = fewest.min(self.check_trades(rows(&fills), ["id", "time", "price"]));
            let orders =
                newest(&self.trades, rows(&fills).len()).iter().map(|trade| trade.orders[account]);
            assert!(rows(&fills).iter().map(|fill| number(&fill["orderId"])).eq(orders));
        }
        let trades = clients.public("trades.historical", json!({}));
        fewest = fewest.min(self.check_trades(&trades, ["id", "time", "price"]));
        let aggregates = clients.public("trades.aggregate", json!({}));
        [fewest.min(self.check_trades(&aggregates, ["f", "T", "p"])), order_count]
    }

    fn check_trades(&self, found: &[Value], [id, time, price]: [&str; 3]) -> usize {
        let found = Vec::from_iter(
            found.iter().map(|row| (number(&row[id]), number(&row[time]), units(&row[price]))),
        );
        let expected = newest(&self.trades, found.len())
            .iter()
            .map(|trade| (trade.id, trade.time, trade.price));
        assert_eq!(found, Vec::from_iter(expected));
        found.len()
    }

    fn check_candles(&self, server: &Server) {
        // The demo's generated candles may reach into the second of the first trade.
        let start = (self.trades[0].time / 1_000 + 1) * 1_000;
        let mut prices = BTreeMap::<u64, Vec<i128>>::new();
        for trade in self.trades.iter().filter(|trade| trade.time >= start) {
            prices.entry(trade.time / 1_000 * 1_000).or_default().push(trade.price);
        }
        let expected = prices.into_iter().map(|(open, prices)| {
            let extremes =
                [prices.first(), prices.iter().max(), prices.iter().min(), prices.last()];
            (open, extremes.map(|price| *price.unwrap()), prices.len() as u64)
        });
        let candles =
            Clients::of(server).public("klines", json!({ "interval": "1s", "startTime": start }));
        let traded = candles.iter().filter(|candle| candle[8] != 0);
        let found = traded.map(|candle| {
            (number(&candle[0]), [1, 2, 3, 4].map(|at| units(&candle[at])), number(&candle[8]))
        });
        assert_eq!(Vec::from_iter(found), Vec::from_iter(expected));
    }
}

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

fn has_lost_its_start(setting: &Setting) -> bool {
    !setting.data().join("log/events-00000000000000000001.seg").exists()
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

/// Only the folder of the views is full, so trading goes on.
#[test]
fn a_full_disk_loses_no_history() {
    let folder = tempfile::tempdir().unwrap();
    let Some(mut launcher) = with_small_disk(&folder.path().join("data/views"), 8) else { return };
    let setting = with_retention(with_small_limits(Setting::quiet(folder.path(), "")));
    let views = setting.data().join("views");
    let mut model = Model::new();
    setting.start().stop();
    let mut server = setting.start_with(&mut launcher);
    let small_disk =
        PathBuf::from(format!("/proc/{}/root{}", server.process.id(), views.display()));
    let filler = small_disk.join("filler");
    fs::write(&filler, vec![1; 9 << 20]).unwrap_err();

    model.trade(&server, 200);
    server.admin("POST", "snapshot", &Value::Null).ok();
    until("a failed write", || server.process.output().contains("cannot write the history files"));
    model.trade(&server, 100);
    model.check(&server);

    fs::remove_file(&filler).unwrap();
    model.trade(&server, 100);
    server.admin("POST", "snapshot", &Value::Null).ok();
    until("retention", || has_lost_its_start(&setting));
    assert!(server.process.output().contains("the history files are written again"));
    model.check(&server);

    // The file system ends with the process, so its files are copied before the kill.
    server.process.pause();
    for entry in fs::read_dir(&small_disk).unwrap().map(Result::unwrap) {
        fs::copy(entry.path(), views.join(entry.file_name())).unwrap();
    }
    drop(server);
    model.check(&setting.start());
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

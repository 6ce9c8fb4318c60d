//! Several connections trade and query at once. Each response must show exactly the state that the execution reports
//! before it imply, however long its query takes.

use std::collections::BTreeMap;
use std::fs;

use harness::cluster::three;
use protocol::SCALE;
use protocol::random::Random;
use serde_json::{Value, json};

use super::api::{logon_parameters, now_ms, rows, units};
use super::child::{Server, Setting};
use super::socket::Socket;

const SYMBOLS: [&str; 5] = ["AUSD", "BUSD", "CUSD", "DUSD", "EUSD"];
const JSON: &str = "/ws-api/v3";
const SBE: &str = "/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=6";
const FUNDS: i128 = 1_000_000_000;
const ROUNDS: usize = 60;
/// Whether each method is about one symbol.
const QUERIES: [(&str, bool); 9] = [
    ("openOrders.status", false),
    ("openOrders.status", true),
    ("account.status", false),
    ("myTrades", true),
    ("ticker.price", false),
    ("ticker.book", false),
    ("ticker.24hr", false),
    ("klines", true),
    ("depth.orders", true),
];

#[test]
fn responses_agree_with_the_reports_with_tiny_sizes() {
    let folder = tempfile::tempdir().unwrap();
    let setting = with_venue(Setting::quiet(folder.path(), ""), 5).set("server.tiny_sizes", "true");
    check(&[setting.start()], 40);
}

#[test]
fn responses_agree_with_the_reports_with_tiny_sizes_under_load() {
    let folder = tempfile::tempdir().unwrap();
    let setting = with_venue(Setting::quiet(folder.path(), ""), 5).set("server.tiny_sizes", "true");
    check(&[setting.assuming_load().start()], 40);
}

#[test]
fn responses_agree_with_the_reports_with_tiny_sizes_in_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let (_, servers) =
        three(folder.path(), |setting| with_venue(setting, 5).set("server.tiny_sizes", "true"));
    check(&servers, 40);
}

#[test]
fn responses_agree_with_the_reports_with_the_usual_sizes() {
    let folder = tempfile::tempdir().unwrap();
    check(&[with_venue(Setting::quiet(folder.path(), ""), 250).start()], 1_500);
}

/// The maker has all resting orders, so its reports imply the whole market. The idle accounts are listed between the
/// two that trade.
fn with_venue(setting: Setting, idle_accounts: usize) -> Setting {
    let mut venue = String::new();
    let mut balances = format!("USD = {FUNDS}");
    for symbol in SYMBOLS {
        let base = &symbol[..1];
        venue += &format!("[[instrument]]\nsymbol = '{symbol}'\nbase = '{base}'\nquote = 'USD'\n");
        balances += &format!(", {base} = {FUNDS}");
    }
    venue += &format!("[[account]]\nname = 'maker'\nbalances = {{ {balances} }}\n");
    for number in 0..idle_accounts {
        venue += &format!("[[account]]\nname = 'other-{number}'\n");
    }
    venue += &format!("[[account]]\nname = 'taker'\nbalances = {{ {balances} }}\n");
    fs::write(setting.data().with_file_name("venue.toml"), venue).unwrap();
    setting.set("server.rate_limits", "false")
}

fn check(servers: &[Server], resting_orders: usize) {
    let seed = test_support::seed();
    println!("seed {seed}");
    let mut random = Random::new(seed);
    let maker_key = servers[0].key("maker", &["TRADE", "USER_DATA"]);
    let taker_key = servers[0].key("taker", &["TRADE", "USER_DATA"]);
    let mut nodes = servers.iter().cycle();
    let mut connect = |key, path| {
        let mut socket = Socket::open(&nodes.next().unwrap().ws, path);
        socket.ok("session.logon", &logon_parameters(key, now_ms()));
        Connection { socket, pending: BTreeMap::new(), last_id: 0, book: ReportedBook::default() }
    };
    // The first one also trades.
    let mut readers = [JSON, JSON, JSON, SBE].map(|path| connect(&maker_key, path));
    let mut taker = connect(&taker_key, JSON);
    for reader in &mut readers {
        reader.socket.ok("userDataStream.subscribe", &json!({}));
    }
    for _ in 0..resting_orders {
        readers[0].send("order.place", order(&mut random, "BUY"));
    }
    readers[0].check_responses();
    for _ in 0..ROUNDS {
        for _ in 0..20 {
            let reader = random.place(readers.len());
            match random.below(5) {
                0 => readers[0].send("order.place", order(&mut random, "BUY")),
                1 => readers[0].cancel_any(&mut random),
                2 => taker.send("order.place", order(&mut random, "SELL")),
                // `depth.orders` has no SBE form.
                _ if reader == 3 => readers[reader].query(&mut random, &QUERIES[..8]),
                _ => readers[reader].query(&mut random, &QUERIES),
            }
        }
        check_totals(&servers[random.place(servers.len())]);
        readers.iter_mut().for_each(Connection::check_responses);
        taker.check_responses();
    }
    let book = &readers[0].book;
    assert!(book.trades.values().map(Vec::len).sum::<usize>() > ROUNDS, "it has hardly traded");
    assert!(book.open.len() > resting_orders * 3 / 4, "only {} orders are left", book.open.len());
}

/// A bid that rests, or a sale that fills a part of the best one.
fn order(random: &mut Random, side: &str) -> Value {
    let mut order = json!({ "symbol": random.pick(&SYMBOLS), "side": side, "type": "LIMIT" });
    let is_buy = side == "BUY";
    order["timeInForce"] = if is_buy { "GTC" } else { "IOC" }.into();
    order["price"] = if is_buy { random.between(1, 500) } else { 1 }.to_string().into();
    order["quantity"] = if is_buy { "50" } else { "1" }.into();
    order
}

/// Trades only move funds.
fn check_totals(server: &Server) {
    let accounts = server.admin("GET", "accounts", &Value::Null).ok();
    let mut totals = BTreeMap::<&str, i128>::new();
    for balance in rows(&accounts).iter().flat_map(|account| rows(&account["balances"])) {
        *totals.entry(balance["asset"].as_str().unwrap()).or_default() +=
            units(&balance["free"]) + units(&balance["locked"]);
    }
    assert_eq!(totals.len(), SYMBOLS.len() + 1);
    assert!(totals.values().all(|total| *total == 2 * FUNDS * i128::from(SCALE)), "{totals:?}");
}

struct Connection {
    socket: Socket,
    /// The method and the parameters of each request that has no response yet.
    pending: BTreeMap<u64, (&'static str, Value)>,
    last_id: u64,
    book: ReportedBook,
}

impl Connection {
    fn send(&mut self, method: &'static str, mut params: Value) {
        if !["ticker", "klines", "depth"].iter().any(|public| method.starts_with(public)) {
            params["timestamp"] = now_ms().into();
            params["recvWindow"] = 60_000.into();
        }
        self.last_id += 1;
        let request = json!({ "id": self.last_id, "method": method, "params": params });
        self.socket.send(request.to_string());
        self.pending.insert(self.last_id, (method, params));
    }

    fn cancel_any(&mut self, random: &mut Random) {
        let open = &self.book.open;
        let (id, order) = open.iter().nth(random.place(open.len())).unwrap();
        let params = json!({ "symbol": order.symbol, "orderId": id });
        // The book must not run empty, whatever the seed.
        let replacement = self::order(random, "BUY");
        self.send("order.cancel", params);
        self.send("order.place", replacement);
    }

    fn query(&mut self, random: &mut Random, queries: &[(&'static str, bool)]) {
        let (method, has_symbol) = random.pick(queries);
        let mut params = json!({});
        if has_symbol {
            params["symbol"] = random.pick(&SYMBOLS).into();
        }
        if method == "klines" {
            params["interval"] = "1s".into();
            params["limit"] = 1_000.into();
        }
        self.send(method, params);
    }

    fn check_responses(&mut self) {
        while !self.pending.is_empty() {
            let message = self.socket.next();
            let Some(id) = message["id"].as_u64() else {
                self.book.apply(&message["event"]);
                continue;
            };
            let (method, params) = self.pending.remove(&id).unwrap();
            // The order may be closed already.
            if method != "order.cancel" {
                assert_eq!(message["status"], 200, "{method} {params}: {message}");
                self.book.check(method, params["symbol"].as_str(), &message["result"]);
            }
        }
    }
}

#[derive(Debug, Clone, PartialEq)]
struct RestingOrder {
    symbol: String,
    price: i128,
    remaining: i128,
}

/// The maker's orders and trades, by the execution reports of one connection.
#[derive(Default)]
struct ReportedBook {
    open: BTreeMap<u64, RestingOrder>,
    /// The price of each trade, by symbol.
    trades: BTreeMap<String, Vec<i128>>,
}

impl ReportedBook {
    fn apply(&mut self, event: &Value) {
        if event["e"] != "executionReport" {
            return;
        }
        let id = event["i"].as_u64().unwrap();
        let symbol = event["s"].as_str().unwrap().to_owned();
        if event["x"] == "TRADE" {
            self.trades.entry(symbol.clone()).or_default().push(units(&event["L"]));
        }
        if event["X"] == "NEW" || event["X"] == "PARTIALLY_FILLED" {
            let remaining = units(&event["q"]) - units(&event["z"]);
            self.open.insert(id, RestingOrder { symbol, price: units(&event["p"]), remaining });
        } else {
            assert!(self.open.remove(&id).is_some(), "{event}");
        }
    }

    fn orders_on(&self, symbol: Option<&str>) -> BTreeMap<u64, RestingOrder> {
        let mut orders = self.open.clone();
        orders.retain(|_, order| symbol.is_none_or(|symbol| order.symbol == symbol));
        orders
    }

    fn trades_on(&self, symbol: Option<&str>) -> &[i128] {
        self.trades.get(symbol.unwrap()).map_or(&[], Vec::as_slice)
    }

    fn check(&self, method: &str, symbol: Option<&str>, result: &Value) {
        match method {
            "order.place" => {}
            "openOrders.status" => self.check_open_orders(symbol, result),
            "account.status" => {
                let dollars = rows(&result["balances"]).iter().find(|row| row["asset"] == "USD");
                let held: i128 =
                    self.open.values().map(|order| order.price * order.remaining).sum();
                assert_eq!(units(&dollars.unwrap()["locked"]), held / i128::from(SCALE));
            }
            "myTrades" => {
                let prices =
                    Vec::from_iter(rows(result).iter().map(|trade| units(&trade["price"])));
                assert_eq!(prices, self.trades_on(symbol));
            }
            "klines" => {
                let trades: u64 = rows(result).iter().map(|row| row[8].as_u64().unwrap()).sum();
                assert_eq!(trades as usize, self.trades_on(symbol).len(), "klines");
            }
            "depth.orders" => {
                let bids: i128 = rows(&result["bids"]).iter().map(|bid| units(&bid[1])).sum();
                let open: i128 = self.orders_on(symbol).values().map(|order| order.remaining).sum();
                assert_eq!(bids, open, "depth.orders");
            }
            _ => {
                assert_eq!(rows(result).len(), SYMBOLS.len(), "{method}");
                rows(result).iter().for_each(|ticker| self.check_ticker(method, ticker));
            }
        }
    }

    fn check_open_orders(&self, symbol: Option<&str>, result: &Value) {
        let listed = BTreeMap::from_iter(rows(result).iter().map(|order| {
            let resting = RestingOrder {
                symbol: order["symbol"].as_str().unwrap().to_owned(),
                price: units(&order["price"]),
                remaining: units(&order["origQty"]) - units(&order["executedQty"]),
            };
            (order["orderId"].as_u64().unwrap(), resting)
        }));
        let reported = self.orders_on(symbol);
        let mut ids = listed.keys().chain(reported.keys());
        if let Some(id) = ids.find(|id| listed.get(id) != reported.get(id)) {
            panic!(
                "order {id} is listed as {:?}, and reported as {:?}",
                listed.get(id),
                reported.get(id)
            );
        }
    }

    fn check_ticker(&self, method: &str, ticker: &Value) {
        let symbol = ticker["symbol"].as_str();
        // SBE has null for a price that does not exist.
        let price = |name: &str| if ticker[name].is_null() { 0 } else { units(&ticker[name]) };
        let last = self.trades_on(symbol).last().copied().unwrap_or(0);
        let bid = self.orders_on(symbol).values().map(|order| order.price).max().unwrap_or(0);
        match method {
            "ticker.price" => assert_eq!(price("price"), last, "{ticker}"),
            "ticker.book" => assert_eq!(price("bidPrice"), bid, "{ticker}"),
            _ => {
                assert_eq!([price("lastPrice"), price("bidPrice")], [last, bid], "{ticker}");
                assert_eq!(ticker["count"], self.trades_on(symbol).len(), "{ticker}");
            }
        }
    }
}

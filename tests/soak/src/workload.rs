//! The clients that run during a whole test, each on a thread. Most stay with one node whatever
//! happens to it, so that requests wait in the queues of isolated and paused nodes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Result, anyhow};
use protocol::random::Random;
use serde_json::{Value, json};

use crate::client::{Client, FUTURES_SYMBOL, Health, NODES, NOT_FOUND, NewOrder, Response};
use crate::fix_trader::FixTrader;
use crate::history::{FillList, Outcome, Query, Stream};

use crate::verdicts::Check;

pub(crate) const SUBSCRIBE: &str = "userDataStream.subscribe.signature";

#[derive(Clone, Copy)]
pub(crate) struct Load {
    /// Between two orders of one trader.
    order_interval_ms: u64,
    /// Tests guarantees of the admin API and of FIX that the released version does not give.
    has_operator: bool,
}

impl Load {
    pub(crate) const FAULTS: Load = Load { order_interval_ms: 120, has_operator: true };
    pub(crate) const UPGRADE: Load = Load { order_interval_ms: 20, has_operator: false };
}

#[derive(Default)]
struct Threads {
    stop: Arc<AtomicBool>,
    handles: Vec<JoinHandle<()>>,
}

impl Threads {
    /// Repeats `step`, with a pause after each.
    fn repeat(
        &mut self,
        client: &Client,
        pause_ms: u64,
        mut step: impl FnMut(&Client) + Send + 'static,
    ) {
        let (client, stop) = (client.clone(), Arc::clone(&self.stop));
        self.handles.push(thread::spawn(move || {
            while !stop.load(Ordering::Acquire) {
                step(&client);
                thread::sleep(Duration::from_millis(pause_ms));
            }
        }));
    }

    fn stop(&mut self) -> Result<()> {
        self.stop.store(true, Ordering::Release);
        self.handles
            .drain(..)
            .try_for_each(|it| it.join().map_err(|_| anyhow!("a client panicked")))
    }
}

pub(crate) struct Workload {
    requests: Threads,
    streams: Threads,
}

impl Workload {
    pub(crate) fn start(client: &Client, load: Load, seed: u64) -> Workload {
        let (mut requests, mut streams) = (Threads::default(), Threads::default());
        for node in NODES {
            let mut buys = node % 2 == 0;
            requests.repeat(client, load.order_interval_ms, move |it| trade(it, node, &mut buys));
            requests.repeat(client, 400, move |it| deposit(it, node));
            let mut random = Random::lane(seed, 10 + node as u64);
            requests.repeat(client, 250, move |it| query(it, node, &mut random));
            let stop = Arc::clone(&streams.stop);
            streams.repeat(client, 300, move |it| follow_user_stream(it, node, &stop));
        }
        let mut random = Random::lane(seed, 3);
        requests.repeat(client, 300, move |it| list_fills(it, &mut random));
        if !client.fix_addresses.is_empty() {
            let (mut random, mut placed) = (Random::lane(seed, 4), 0);
            requests
                .repeat(client, 250, move |it| trade_futures(it, random.pick(&NODES), &mut placed));
            let mut trader = FixTrader::new(Random::lane(seed, 5), load.has_operator);
            requests.repeat(client, 500, move |it| trader.step(it));
        }
        if load.has_operator {
            let mut operator =
                Operator { random: Random::lane(seed, 2), unknown_prices: Vec::new() };
            requests.repeat(client, 600, move |it| operator.step(it));
        }
        Workload { requests, streams }
    }

    pub(crate) fn stop_requests(&mut self) -> Result<()> {
        self.requests.stop()
    }

    /// Call it when the streams have had time to deliver the last order.
    pub(crate) fn stop_streams(&mut self) -> Result<()> {
        self.streams.stop()
    }
}

/// Alternately buys and sells at one price, so that the traders' orders match and few stay open.
fn trade(client: &Client, node: usize, buys: &mut bool) {
    let (account, side) = (format!("trader-{node}"), if *buys { "BUY" } else { "SELL" });
    let (order, _) =
        client.place(node, NewOrder { side, price: 100, ..NewOrder::resting(&account) });
    *buys ^= order.id.is_some();
}

/// Two accounts open a position against each other, and close it again.
fn trade_futures(client: &Client, node: usize, placed: &mut usize) {
    let (account, side) =
        [("futures-1", "BUY"), ("futures-2", "SELL"), ("futures-1", "SELL"), ("futures-2", "BUY")]
            [*placed % 4];
    let order = NewOrder { symbol: FUTURES_SYMBOL, side, price: 100, ..NewOrder::resting(account) };
    *placed += usize::from(client.place(node, order).0.id.is_some());
}

/// Queries the newest fills of an account, and then older ones, which may be only in the history database.
fn list_fills(client: &Client, random: &mut Random) {
    let (node, account) =
        (random.pick(&NODES), random.pick(&["trader-1", "trader-2", "futures-1"]));
    let Some(newest) = client.fills(node, account, None) else { return };
    let older = newest
        .first()
        .and_then(|it| client.fills(node, account, Some(random.between(1, it.trade))));
    let lists = older.into_iter().chain([newest]).map(|fills| FillList {
        node,
        account: account.to_owned(),
        fills,
    });
    client.history().fill_lists.extend(lists);
}

/// An admin command that can be recognized in the log.
fn deposit(client: &Client, node: usize) {
    let id = format!("d{}", client.unique());
    let body = json!({ "id": id, "account": "saver", "asset": "USDT", "amount": "1" });
    let call = client.admin(node, "POST", "deposits", &body).call;
    client.history().deposits.push((id, call));
}

/// Queries a recent order of any trader; half of the time one whose outcome is unknown.
fn query(client: &Client, node: usize, random: &mut Random) {
    let outcome = random.pick(&[Outcome::Acknowledged, Outcome::Unknown]);
    let history = client.history();
    let recent = Vec::from_iter(history.recent_orders(client.now(), outcome));
    let Some(order) = recent.get(random.place(recent.len())).copied().cloned() else { return };
    drop(history);
    let response = client.query(node, &order);
    if response.is_ok() || response.code() == Some(NOT_FOUND) {
        let (call, found) = (response.call, response.body["orderId"].as_u64());
        client.history().queries.push(Query { order, call, found });
    }
}

/// Follows the trader of the next node, whose orders go on while this node is cut off.
fn follow_user_stream(client: &Client, node: usize, stop: &AtomicBool) {
    let account = format!("trader-{}", node % NODES.len() + 1);
    let Ok(mut socket) = client.connect(node) else { return };
    let response = socket.call(SUBSCRIBE, &account, json!({}));
    if !response.is_ok() {
        return;
    }
    let (mut orders, mut lasted) = (Vec::new(), false);
    while let Ok(message) = socket.read() {
        let is_idle = message.is_none() && socket.events.is_empty();
        let new = socket.events.drain(..).filter(|event| event["x"] == "NEW");
        orders.extend(new.filter_map(|event| event["i"].as_u64()));
        if is_idle && stop.load(Ordering::Acquire) {
            lasted = client.nodes_with(Health::Good).len() == NODES.len();
            break;
        }
    }
    let (subscription, closed) = (response.call, client.now());
    client.history().streams.push(Stream { account, subscription, closed, lasted, orders });
}

/// Changes something through one node and relies on it at another at once, as a script behind a load
/// balancer does.
struct Operator {
    random: Random,
    /// Reference prices whose command may still be executed.
    unknown_prices: Vec<u64>,
}

impl Operator {
    fn step(&mut self, client: &Client) {
        let (good, lagging) = (client.nodes_with(Health::Good), client.nodes_with(Health::Lagging));
        let Some(&writer) = good.get(self.random.place(good.len())) else { return };
        let others: Vec<usize> = good.into_iter().filter(|it| *it != writer).collect();
        let readers = if lagging.is_empty() { others } else { lagging };
        let Some(&reader) = readers.get(self.random.place(readers.len())) else { return };
        let pair = Pair { client, writer, reader };
        pair.rotate_key();
        match self.random.between(0, 1) {
            0 => drop(pair.set_up_account()),
            _ => self.set_reference_price(&pair),
        }
    }

    fn set_reference_price(&mut self, pair: &Pair<'_>) {
        let (path, price) = ("instruments/LTCUSDT/rules", pair.client.unique());
        let body = json!({ "referencePrice": price.to_string() });
        if pair.write("PUT", path, &body).is_none() {
            return self.unknown_prices.push(price);
        }
        pair.read(path, |rules| {
            let read = rules["referencePrice"].as_str().and_then(|it| it.split('.').next());
            let read = read.and_then(|it| it.parse().ok());
            read.is_some_and(|it| it == price || self.unknown_prices.contains(&it))
        });
    }
}

struct Pair<'a> {
    client: &'a Client,
    writer: usize,
    reader: usize,
}

impl Pair<'_> {
    fn write(&self, method: &str, path: &str, body: &Value) -> Option<Value> {
        self.client.admin(self.writer, method, path, body).ok()
    }

    fn read(&self, path: &str, is_fresh: impl FnOnce(&Value) -> bool) {
        let Response { status, body, .. } = self.client.admin_get(self.reader, path);
        if status == 0 {
            return;
        }
        let holds = status == 503 || status == 504 || (status == 200 && is_fresh(&body));
        self.client.expect(Check::AdminReadFresh, holds, || {
            let Pair { writer, reader, .. } = self;
            format!("after a write at node {writer}, node {reader} answers GET {path} with {body}")
        });
    }

    /// Adds a key, deletes it, and tries to trade with it.
    fn rotate_key(&self) -> Option<()> {
        let key = format!("key-{}", self.client.unique());
        let has_key = |keys: &Value| has_entry(keys, "key", &key);
        let keys = "accounts/rotating/keys";
        self.write("POST", keys, &json!({ "key": key, "secret": key }))?;
        self.read(keys, has_key);
        // Its response also shows that the reader has the key.
        let order = NewOrder { key: &key, ..NewOrder::immediate("rotating") };
        self.client.place(self.reader, order);
        self.write("DELETE", &format!("keys/{key}"), &Value::Null)?;
        self.client.place(self.reader, NewOrder { has_deleted_key: true, ..order });
        self.read(keys, |keys| !has_key(keys));
        Some(())
    }

    /// Each fact is written once, so no other write can explain a read that lacks it.
    fn set_up_account(&self) -> Option<()> {
        let name = format!("new-{}", self.client.unique());
        self.write("POST", "accounts", &json!({ "name": name }))?;
        self.read(&format!("accounts/{name}"), |account| account["name"] == name);
        let switch = format!("accounts/{name}/kill-switch");
        self.write("PUT", &switch, &json!({ "engaged": true }))?;
        self.read(&switch, |it| it["engaged"] == true);
        self.write("PUT", "risk", &json!({ "account": name, "openOrdersMax": 1 }))?;
        self.read("risk", |entries| has_entry(entries, "account", &name));
        self.write("DELETE", &format!("risk?account={name}"), &Value::Null).map(drop)
    }
}

fn has_entry(list: &Value, field: &str, wanted: &str) -> bool {
    list.as_array().is_some_and(|list| list.iter().any(|it| it[field] == wanted))
}

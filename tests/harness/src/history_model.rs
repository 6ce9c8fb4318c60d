//! A plain model of the history queries, which is built from the responses to the orders alone.

use std::collections::BTreeMap;

use protocol::random::Random;
use serde_json::{Value, json};

use crate::api::{now_ms, rows, units};
use crate::child::{Server, Setting};

pub const SYMBOL: &str = "LTCUSDT";

pub const ACCOUNTS: [&str; 2] = ["demo-a", "demo-b"];

/// Each kind of row fills more than one block.
pub const KEPT: usize = 250;

pub fn with_small_limits(setting: Setting) -> Setting {
    let limits = ["history.trades", "history.closed_orders", "history.fills"];
    let setting =
        limits.into_iter().fold(setting, |setting, key| setting.set(key, &KEPT.to_string()));
    setting.set("log.segment_bytes", "65536")
}

pub fn with_retention(setting: Setting) -> Setting {
    setting.set("limits.retention_bytes_max", "65536").set("limits.snapshots_kept", "2")
}

pub fn has_lost_its_start(setting: &Setting) -> bool {
    !setting.data().join("log/events-00000000000000000001.seg").exists()
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Trade {
    id: u64,
    time: u64,
    price: i128,
    /// The buyer's order and the seller's.
    orders: [u64; 2],
}

/// All that has happened. The first account buys, and the second sells. Every order has a quantity of 1.
pub struct Model {
    random: Random,
    /// For each account: the id, client order id and status of its orders, in the order of closing.
    pub closed: [Vec<(u64, Value, &'static str)>; 2],
    pub trades: Vec<Trade>,
}

/// A logged-on connection of each account.
pub struct Clients([crate::socket::Socket; 2]);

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

pub fn number(value: &Value) -> u64 {
    value.as_u64().unwrap()
}

fn newest<T>(all: &[T], count: usize) -> &[T] {
    &all[all.len().saturating_sub(count)..]
}

impl Model {
    pub fn new() -> Model {
        Model {
            random: Random::new(test_support::seed()),
            closed: Default::default(),
            trades: Vec::new(),
        }
    }

    /// Leaves no order open.
    pub fn trade(&mut self, server: &Server, rounds: usize) {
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

    pub fn check(&mut self, server: &Server) {
        let filled = KEPT.min(self.trades.len());
        let canceled = KEPT.min(self.closed[1].len() - self.trades.len());
        assert_eq!(self.check_newest(server), [filled, filled + canceled]);
        self.check_candles(server);
    }

    /// Checks that each query returns the model's newest rows, without a hole. Returns the fewest trades or fills
    /// that one of them had, and the number of the seller's orders.
    pub fn check_newest(&mut self, server: &Server) -> [usize; 2] {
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

//! The ranking of a cluster equals a ledger that is kept from the accounts' own streams and the public prices.

use std::collections::BTreeMap;

use harness::cluster::{self, is_ready};
use harness::socket::Socket;
use protocol::Price;
use protocol::random::Random;

use super::*;
use crate::serve::futures_streams::{new_listen_key, subscribed};

const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];
const TRADES_PER_HALF_ROUND: usize = 12;
const STOCK: &str = r#"
[[instrument]]
symbols = ["ACME"]
quote = "USDT"
reference_price = "100"
lot_size = { min_qty = 1, max_qty = 1000000, step_size = 1 }
"#;
const CONTRACT: &str = "LTCUSDT.P";
const CASH: i128 = 120_000 * UNIT;
const COINS: i128 = 500 * UNIT;
/// What `demo-a` and `demo-b` hold.
const COINS_OF_OTHERS: i128 = 40_000 * UNIT;
/// The exchange rounds each position, and each commission that is paid in coins.
const ROUNDING: i128 = 100;

struct Player {
    trader: Trader,
    spot_stream: Socket,
    futures_stream: Socket,
}

impl Player {
    fn connect(server: &Server, name: &str) -> Player {
        let key = server.key(name, &["TRADE", "USER_DATA", "UNLIMITED"]);
        let mut spot_stream = server.logged_on(&key);
        spot_stream.ok("userDataStream.subscribe", &json!({}));
        let mut trader = Trader::new(server, &key);
        let futures_stream =
            subscribed(&server.ws, &format!("/private/ws/{}", new_listen_key(&mut trader)));
        Player { trader, spot_stream, futures_stream }
    }

    fn place(&mut self, holding: &str, side: &str, quantity: &str, price: &str) {
        let path = if holding == CONTRACT { "/fapi/v1/order" } else { "/api/v3/order" };
        let symbol = if holding == "ACME" { "ACME" } else { "LTCUSDT" };
        let order = [
            ("symbol", symbol),
            ("side", side),
            ("type", "LIMIT"),
            ("timeInForce", "GTC"),
            ("quantity", quantity),
            ("price", price),
        ];
        self.trader.call("POST", path, &order).ok();
    }

    fn next_fill(&mut self, holding: &str) -> Value {
        let (stream, field) = if holding == CONTRACT {
            (&mut self.futures_stream, "o")
        } else {
            (&mut self.spot_stream, "event")
        };
        stream.find(|message| message[field]["x"] == "TRADE")[field].clone()
    }
}

#[derive(Default, Clone)]
struct Drawdown {
    peak: i128,
    largest: i128,
}

impl Drawdown {
    fn add(&mut self, value: i128) {
        self.peak = self.peak.max(value);
        self.largest = self.largest.max((self.peak - value) * UNIT / self.peak);
    }
}

/// A contract counts like a coin that is paid for in full, which gives the same equity as its margin and its profit.
#[derive(Clone)]
struct Books {
    cash: i128,
    holdings: BTreeMap<&'static str, i128>,
    start_value: i128,
    fills: u64,
    fees: i128,
    /// The ranking sees each of the account's own fills, and of the other moments those at the end of a second.
    at_own_fills: Drawdown,
    at_all_moments: Drawdown,
}

type Prices = BTreeMap<&'static str, i128>;

impl Books {
    fn new(prices: &Prices) -> Books {
        let start_value = CASH + COINS * prices["LTC"] / UNIT;
        let drawdown = Drawdown { peak: start_value, largest: 0 };
        Books {
            cash: CASH,
            holdings: BTreeMap::from([("LTC", COINS), ("ACME", 0), (CONTRACT, 0)]),
            start_value,
            fills: 0,
            fees: 0,
            at_own_fills: drawdown.clone(),
            at_all_moments: drawdown,
        }
    }

    fn value(&self, prices: &Prices) -> i128 {
        self.cash
            + self
                .holdings
                .iter()
                .map(|(name, quantity)| quantity * prices[name] / UNIT)
                .sum::<i128>()
    }

    fn book(&mut self, holding: &'static str, fill: &Value, prices: &Prices) {
        let [quantity, price, commission] = ["l", "L", "n"].map(|field| units(&fill[field]));
        let bought = if fill["S"] == "BUY" { quantity } else { -quantity };
        self.cash -= bought * price / UNIT;
        *self.holdings.get_mut(holding).unwrap() += bought;
        if fill["N"] == "USDT" {
            self.cash -= commission;
            self.fees += commission;
        } else {
            *self.holdings.get_mut(holding).unwrap() -= commission;
            self.fees += commission * price / UNIT;
        }
        self.fills += 1;
        let value = self.value(prices);
        self.at_own_fills.add(value);
    }

    #[track_caller]
    fn check(&self, listed: &Value, prices: &Prices) {
        let value = self.value(prices);
        let profit = value - self.start_value;
        let total_return = profit * UNIT / self.start_value;
        for (field, expected, rounding) in [
            ("value", value, ROUNDING),
            ("profit", profit, ROUNDING),
            ("fees", self.fees, ROUNDING),
            ("return", total_return, 1),
        ] {
            assert!(
                (signed_units(&listed[field]) - expected).abs() <= rounding,
                "{field} is {expected}: {listed}"
            );
        }
        assert_eq!(listed["fills"], self.fills);
        let possible = self.at_own_fills.largest - 1..=self.at_all_moments.largest + 1;
        assert!(possible.contains(&units(&listed["maxDrawdown"])), "{possible:?}: {listed}");
    }
}

struct Game {
    random: Random,
    prices: Prices,
    books: Vec<Books>,
}

impl Game {
    fn play(&mut self, server: &Server) {
        let mut players = NAMES.map(|name| Player::connect(server, name));
        for _ in 0..TRADES_PER_HALF_ROUND {
            self.trade(&mut players);
            if self.random.below(4) == 0 {
                let mark = self.random.between(98, 102);
                let body = json!({ "mark": mark.to_string() });
                // 409 says that it is the mark already.
                let reply = server.admin("PUT", &format!("instruments/{CONTRACT}/prices"), &body);
                assert!([200, 409].contains(&reply.status), "{}", reply.text);
                self.prices.insert(CONTRACT, i128::from(mark) * UNIT);
                self.note_moment();
            }
        }
    }

    fn trade(&mut self, players: &mut [Player]) {
        let holding = self.random.pick(&["LTC", "ACME", CONTRACT]);
        let seller = self.random.place(NAMES.len());
        let buyer = (seller + 1 + self.random.place(NAMES.len() - 1)) % NAMES.len();
        let quantity = self.random.between(1, 15);
        let price = Price(self.random.between(9_900, 10_100) * 1_000_000);
        for (player, side) in [(seller, "SELL"), (buyer, "BUY")] {
            players[player].place(holding, side, &quantity.to_string(), &price.to_string());
        }
        if holding != CONTRACT {
            let of_others = if holding == "LTC" { COINS_OF_OTHERS } else { 0 };
            let held = of_others
                + self.books.iter().map(|books| books.holdings[holding].abs()).sum::<i128>();
            let traded = i128::from(quantity) * UNIT;
            let known = self.prices.get_mut(holding).unwrap();
            *known += (i128::from(price.0) - *known) * traded / held.max(traded);
        }
        for player in [seller, buyer] {
            self.books[player].book(holding, &players[player].next_fill(holding), &self.prices);
        }
        self.note_moment();
    }

    fn note_moment(&mut self) {
        for books in &mut self.books {
            let value = books.value(&self.prices);
            books.at_all_moments.add(value);
        }
    }

    #[track_caller]
    fn check(&self, ranking: &Value, round: u64) {
        for (name, books) in NAMES.iter().zip(&self.books) {
            let listed = standing(ranking, name);
            assert_eq!(listed["round"], round);
            books.check(&listed, &self.prices);
        }
        let returns =
            rows(&ranking["accounts"]).iter().map(|account| -signed_units(&account["return"]));
        assert!(returns.is_sorted(), "{ranking}");
    }
}

#[test]
fn five_accounts_play_three_rounds_through_a_restart_and_a_killed_leader() {
    let folder = tempfile::tempdir().unwrap();
    let addresses = cluster::peer_addresses();
    let settings = Vec::from_iter((1..=3).map(|node| {
        let setting = cluster::setting(folder.path(), node, &addresses);
        let file = folder.path().join(format!("{node}/venue.toml"));
        fs::write(&file, fs::read_to_string(&file).unwrap() + STOCK).unwrap();
        setting
    }));
    cluster::begin(&settings);
    let mut servers = cluster::start_all(&settings);
    until("three votes", || servers.iter().all(is_ready));
    let funds = json!({ "USDT": "100000", "USDT.F": "20000", "LTC": "500" });
    let new_accounts = json!({ "names": NAMES, "funds": funds, "shortSales": true });
    servers[0].admin("POST", "ranking/accounts", &new_accounts).ok();
    let prices = Prices::from(["LTC", "ACME", CONTRACT].map(|name| (name, 100 * UNIT)));
    let mut game = Game { random: Random::new(test_support::seed()), prices, books: Vec::new() };
    let mut has_had_short_sales = false;

    for round in 1..=3 {
        game.books = vec![Books::new(&game.prices); NAMES.len()];
        game.play(&servers[0]);
        if round == 2 {
            servers.drain(..).for_each(Server::stop);
            servers = cluster::start_all(&settings);
        } else if round == 3 {
            let leader = cluster::leader(&servers[0]);
            servers[leader].process.kill();
            servers[leader] = settings[leader].start();
        }
        until("three votes", || servers.iter().all(is_ready));
        game.play(&servers[1]);
        has_had_short_sales |= game.books.iter().any(|books| books.holdings["ACME"] < 0);
        servers.iter().for_each(|server| game.check(&ranking(server), round));
        game.check(&servers[2].admin("POST", "ranking/reset", &json!({ "all": true })).ok(), round);
    }
    assert!(has_had_short_sales);
    let last = servers[0].admin("GET", "accounts/a", &Value::Null).ok();
    assert_eq!(last["positions"], json!([]));
    assert!(
        rows(&last["balances"]).iter().all(|balance| units(&balance["borrowed"]) == 0),
        "{last}"
    );
}

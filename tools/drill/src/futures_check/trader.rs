//! The futures trader. It sends one request at a time, each to the next node, and never sends one again.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use certify::positions::signed_amount as amount;
use protocol::{Amount, Price, Quantity, SCALE, Side};
use sdk::{Credentials, Response, Rest};
use serde_json::{Value, json};

use super::record::{
    ACCOUNTS, HOLDER, Holding, Holdings, MAKER, Outcome, RISKY, Record, Request, account_prefix,
    order_prefix,
};
use crate::cluster_client::ClusterClient;
use crate::setup::{OPENING, Venue};

/// A node that stops gets no request for this long, so that it need not wait for this trader.
const STOP_TIME: Duration = Duration::from_secs(1);
const REQUEST_INTERVAL: Duration = Duration::from_millis(10);
/// The time that a node has to catch up with the others at the end.
const CATCH_UP_TIME: Duration = Duration::from_secs(10);
/// The value of a lot in the margin asset, unless the contract's minimum is higher.
const LOT_VALUE: u64 = 20;
/// The holder's first position, in lots.
const FIRST_LOTS: u64 = 10;
/// The risky account's leverage, unless the contract allows less.
const LEVERAGE: u64 = 50;
/// The funding rate of a round is this plus the round's number, in units of 10^-8.
const RATE_MIN: i64 = 10_000;
/// Later rounds have no funding, so that the rate stays at about 0.5 % or below.
const FUNDED_ROUNDS_MAX: u64 = 500_000;

/// Shared between the drill and the trader's thread.
#[derive(Default)]
pub(crate) struct Control {
    /// The drill has waited too long for a complete round.
    pub(super) is_stuck: AtomicBool,
    /// The number of the current round, and of the last one in which every request succeeded.
    pub(super) round: AtomicU64,
    pub(super) complete_round: AtomicU64,
}

struct Contract {
    /// Its symbol in the admin API, and in `/fapi`.
    name: String,
    symbol: String,
    /// The name of its wallet in `/fapi`, and in the admin API.
    margin_asset: String,
    wallet: String,
    price: Price,
    tick: u64,
    lot: Quantity,
}

pub(crate) struct Trader {
    client: ClusterClient,
    venue: Venue,
    drill: String,
    contract: Contract,
    leverage: u64,
    keys: Vec<Credentials>,
    sent: usize,
    /// A node that has announced its stop, and when.
    stopping: Cell<Option<(usize, Instant)>>,
    /// The last error of the current round.
    error: Option<String>,
    record: Record,
}

impl Contract {
    fn find(venue: &Venue, name: &str) -> Result<Contract> {
        let find = |list: &Value, symbol: &str| {
            list.as_array()?.iter().find(|it| it["symbol"] == symbol).cloned()
        };
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let instruments = venue.ensure("GET", "instruments", &Value::Null)?;
        let stored = find(&instruments, name).unwrap_or_default();
        let symbol = text(&stored["contract"]["apiSymbol"]);
        let symbol = symbol.context(
            "the cluster has no such contract: use a name from `GET /admin/v1/instruments`",
        )?;
        let info =
            find(&venue.get("/fapi/v1/exchangeInfo")?["symbols"], &symbol).unwrap_or_default();
        let filter = |field: &str| {
            let found = info["filters"]
                .as_array()
                .and_then(|all| all.iter().find_map(|it| amount(&it[field])));
            found.and_then(|it| u64::try_from(it.0).ok()).unwrap_or(0).max(1)
        };
        let (tick, step) = (filter("tickSize"), filter("stepSize"));
        let mark =
            amount(&venue.get(&format!("/fapi/v1/premiumIndex?symbol={symbol}"))?["markPrice"]);
        let price = mark.and_then(|it| u64::try_from(it.0).ok()).unwrap_or(0) / tick * tick;
        ensure!(price > 0, "it has no mark price: set one, or give it a reference_price");
        let value = u128::from((LOT_VALUE * SCALE).max(2 * filter("notional")));
        let steps = (value * u128::from(SCALE) / u128::from(price)).div_ceil(step.into());
        Ok(Contract {
            name: name.to_owned(),
            margin_asset: text(&info["marginAsset"]).context("it has no margin asset")?,
            wallet: text(&stored["contract"]["wallet"]).context("it has no wallet")?,
            symbol,
            price: Price(price),
            tick,
            lot: Quantity(u64::try_from(steps)?.saturating_mul(step)),
        })
    }

    /// The price less one part in `parts`, on a tick.
    fn below(&self, parts: u64) -> Price {
        Price((self.price.0 - self.price.0 / parts) / self.tick * self.tick)
    }
}

impl Trader {
    /// Creates the accounts, and opens the holder's position. No fault may be active.
    pub(super) fn open(client: &ClusterClient, contract: &str, drill: &str) -> Result<Trader> {
        let node = client.http.first().context("no nodes")?;
        let venue = Venue::new(node, "", &client.token);
        let contract = Contract::find(&venue, contract)?;
        let wallet = std::slice::from_ref(&contract.wallet);
        let keys = ACCOUNTS.iter().map(|it| venue.account(&(account_prefix(drill) + it), wallet));
        let mut trader = Trader {
            client: client.clone(),
            keys: keys.collect::<Result<_>>()?,
            venue,
            drill: drill.to_owned(),
            contract,
            leverage: LEVERAGE,
            sent: 0,
            stopping: Cell::new(None),
            error: None,
            record: Record::default(),
        };
        trader.set_up_accounts()?;
        let price = trader.contract.price;
        // The other nodes must know the accounts before they get a request.
        trader.holdings_of_all_nodes()?;
        trader.set_mark(price);
        trader.order(MAKER, Side::Sell, FIRST_LOTS, price);
        trader.order(HOLDER, Side::Buy, FIRST_LOTS, price);
        trader.round(1);
        ensure!(trader.error.is_none(), "{}", trader.error.unwrap_or_default());
        Ok(trader)
    }

    fn set_up_accounts(&mut self) -> Result<()> {
        let brackets = self.query(0, RISKY, "GET", "v1/leverageBracket", &[])?;
        let allowed = brackets[0]["brackets"][0]["initialLeverage"].as_u64();
        self.leverage = allowed.context("it has no leverage bracket")?.min(LEVERAGE);
        ensure!(self.leverage >= 10, "it must allow a leverage of 10: choose another contract");
        self.query(0, RISKY, "POST", "v1/marginType", &[("marginType", "ISOLATED")])?;
        // The lowest leverage allows the largest position.
        for (account, leverage) in [(MAKER, 1), (HOLDER, 1), (RISKY, self.leverage)] {
            self.query(0, account, "POST", "v1/leverage", &[("leverage", &leverage.to_string())])?;
        }
        Ok(())
    }

    pub(super) fn run(mut self, control: &Control, stop: &AtomicBool) -> Trader {
        for number in 2.. {
            if control.is_stuck.load(Ordering::Acquire) {
                self.record.stuck =
                    Some(self.error.take().unwrap_or_else(|| "no response".to_owned()));
            }
            if self.record.stuck.is_some() || stop.load(Ordering::Acquire) {
                break;
            }
            control.round.store(number, Ordering::Release);
            self.error = None;
            self.round(number);
            if self.error.is_none() {
                control.complete_round.store(number, Ordering::Release);
            }
        }
        self
    }

    /// Trades, pays funding, and liquidates the risky account: in odd rounds against a bid, and in even ones
    /// against the insurance account. The round's number makes its rate and its mark price unique.
    fn round(&mut self, number: u64) {
        let (price, is_odd) = (self.contract.price, number % 2 == 1);
        self.set_mark(price);
        self.send(|it, node| it.signed(node, MAKER, "DELETE", "v1/allOpenOrders", &[]));
        self.order(MAKER, Side::Sell, 2, price);
        self.order(RISKY, Side::Buy, 1, price);
        self.order(HOLDER, Side::Buy, 1, price);
        if number <= FUNDED_ROUNDS_MAX {
            let rate = (RATE_MIN + number.cast_signed()) * if is_odd { 1 } else { -1 };
            let body = json!({ "rate": Amount(rate.into()).to_string() });
            let outcome = self.send(|it, node| it.admin(node, "POST", "funding", &body));
            self.record.requests.push((Request::Funding(rate), outcome));
        }
        if is_odd {
            let bid = self.contract.below(2 * self.leverage);
            self.order(MAKER, Side::Buy, 3, bid);
            self.order(HOLDER, Side::Sell, 2, bid);
        }
        let mark = Price(self.contract.below(self.leverage).0.saturating_sub(number).max(1));
        let outcome = self.set_mark(mark);
        self.record.requests.extend((mark.0 > 1).then_some((Request::Mark(mark), outcome)));
    }

    fn set_mark(&mut self, mark: Price) -> Outcome {
        let body =
            json!({ "index": mark.to_string(), "mark": mark.to_string(), "fundingRate": "0" });
        self.send(|it, node| it.admin(node, "PUT", "prices", &body))
    }

    /// Only the maker's orders rest.
    fn order(&mut self, account: usize, side: Side, lots: u64, price: Price) {
        let number = self.sent as u64;
        let (id, side) = (format!("{}{number}", order_prefix(&self.drill)), side.to_string());
        let (quantity, price) =
            (Quantity(self.contract.lot.0 * lots).to_string(), price.to_string());
        let order = [
            ("side", side.as_str()),
            ("type", "LIMIT"),
            ("timeInForce", if account == MAKER { "GTC" } else { "IOC" }),
            ("quantity", &quantity),
            ("price", &price),
            ("newClientOrderId", &id),
        ];
        let outcome = self.send(|it, node| it.signed(node, account, "POST", "v1/order", &order));
        self.record.requests.push((Request::Order(number), outcome));
    }

    /// Sends a request to the next node.
    fn send(&mut self, request: impl FnOnce(&Trader, usize) -> Result<Response>) -> Outcome {
        thread::sleep(REQUEST_INTERVAL);
        self.sent += 1;
        if let Some((node, since)) = self.stopping.get()
            && node == self.sent % self.client.count()
            && since.elapsed() < STOP_TIME
        {
            self.sent += 1;
        }
        let response = request(self, self.sent % self.client.count());
        let (status, text) =
            response.map_or_else(|error| (0, format!("{error:#}")), |it| (it.status, it.text()));
        let body: Value = serde_json::from_str(&text).unwrap_or_default();
        if status == 200 && !body.is_null() {
            return Outcome::Acknowledged(body["orderId"].as_u64().unwrap_or(0));
        }
        self.error = Some(text);
        let outcome = sdk::Outcome::of(status, body["code"].as_i64());
        if outcome == sdk::Outcome::Rejected { Outcome::Rejected } else { Outcome::Unknown }
    }

    fn admin(&self, node: usize, method: &str, route: &str, body: &Value) -> Result<Response> {
        let venue = Venue::new(&self.client.http[node], "", &self.client.token);
        venue.admin(method, &format!("instruments/{}/{route}", self.contract.name), body)
    }

    /// A request about the contract. `path` is below `/fapi`.
    fn signed(
        &self,
        node: usize,
        account: usize,
        method: &str,
        path: &str,
        params: &[(&str, &str)],
    ) -> Result<Response> {
        let params = [&[("symbol", self.contract.symbol.as_str())], params].concat();
        let base = &self.client.http[node];
        let rest = Rest::new(base).keep_alive();
        let response = rest.signed(&self.keys[account], method, &format!("/fapi/{path}"), &params);
        let response = response.with_context(|| format!("cannot reach {base}"))?;
        if response.headers.get("connection").is_some_and(|value| value == "close") {
            self.stopping.set(Some((node, Instant::now())));
        }
        Ok(response)
    }

    /// Like `signed`, for a request that must succeed.
    fn query(
        &self,
        node: usize,
        account: usize,
        method: &str,
        path: &str,
        params: &[(&str, &str)],
    ) -> Result<Value> {
        let response = self.signed(node, account, method, path, params)?;
        response.success().with_context(|| format!("{method} /fapi/{path}"))
    }

    /// Notes what the nodes show, cancels the orders, releases the mark price and removes the keys.
    pub(super) fn close(mut self) -> Result<Record> {
        self.record.shown = self.holdings_of_all_nodes()?;
        self.venue.cancel_orders(&(account_prefix(&self.drill) + ACCOUNTS[MAKER]))?;
        self.set_mark(self.contract.price);
        let prices = format!("instruments/{}/prices", self.contract.name);
        self.venue.ensure("PUT", &prices, &json!({ "follow": true }))?;
        self.keys.iter().try_for_each(|it| self.venue.remove_key(&it.key))?;
        Ok(self.record)
    }

    /// Asks until the nodes agree, because a follower may lag. Returns what they show last.
    fn holdings_of_all_nodes(&self) -> Result<Vec<Holdings>> {
        let began = Instant::now();
        loop {
            let all: Result<Vec<Holdings>> =
                (0..self.client.count()).map(|it| self.holdings(it)).collect();
            let agree = all.as_ref().is_ok_and(|all| all.iter().all(|it| *it == all[0]));
            if agree || began.elapsed() > CATCH_UP_TIME {
                return all;
            }
            thread::sleep(REQUEST_INTERVAL);
        }
    }

    fn holdings(&self, node: usize) -> Result<Holdings> {
        let mut holdings = Holdings::default();
        for (account, holding) in holdings.iter_mut().enumerate() {
            let positions = self.query(node, account, "GET", "v2/positionRisk", &[])?;
            let wallets = self.query(node, account, "GET", "v3/balance", &[])?;
            let mut wallets = wallets.as_array().into_iter().flatten();
            let wallet = wallets.find(|it| it["asset"] == self.contract.margin_asset);
            let balance =
                wallet.and_then(|it| amount(&it["balance"])).context("a wallet is missing")?;
            let position = amount(&positions[0]["positionAmt"]).context("a position is missing")?;
            *holding = Holding { position, income: balance - Amount::parse(OPENING)? };
        }
        Ok(holdings)
    }
}

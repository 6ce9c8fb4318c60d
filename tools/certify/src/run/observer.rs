//! Collects the judge's input while a scenario runs: the lane's record, and the truth from the user data
//! streams of a second key.

use anyhow::{Context, Result};
use protocol::Amount;
use sdk::Credentials;
use serde_json::{Value, json};

use super::exchange::{Exchange, LANE};
use super::socket::{Socket, signed};
use crate::options::Certify;
use crate::positions::{ConditionalOrders, apply_conditional, apply_order, signed_amount};
use crate::record::{ENTRIES_MAX, Entry, Kind};
use crate::text::{Millis, now};
use crate::truth::{CLOCK_STEP, Orders, apply};

/// A lane returns at most this many entries at once.
const PAGE_LENGTH: usize = 10_000;
/// Listen keys last for an hour.
const KEEPALIVE_INTERVAL: Millis = 600_000;
const LISTEN_KEY: &str = "/fapi/v1/listenKey";

enum Streams {
    /// One connection to the WebSocket API, with a subscription for each account.
    Spot(Box<Socket>),
    /// A connection for each account, and the time at which their listen keys were last extended.
    Futures(Vec<Socket>, Millis),
}

pub(super) struct Observer {
    streams: Streams,
    keys: Vec<Credentials>,
    /// How far the exchange's clock is behind the system's, which it is in a recorded market.
    clock_lag: i64,
    pub(super) record: Vec<Entry>,
    pub(super) orders: Orders,
    pub(super) conditional_orders: ConditionalOrders,
    /// The time and the amount of the bot's last funding payment.
    pub(super) funding: Option<(Millis, Amount)>,
    /// All these are complete up to this time.
    pub(super) now: Millis,
    /// Why the record has a gap after `now`. It is then not read any further.
    pub(super) gap: Option<&'static str>,
}

impl Observer {
    pub(super) fn start(
        exchange: &Exchange,
        keys: Vec<Credentials>,
        options: &Certify,
    ) -> Result<Observer> {
        let streams = Streams::open(exchange, &keys, options.futures)?;
        let time = exchange.get("/api/v3/time")?["serverTime"].as_i64();
        let clock_lag = time
            .filter(|_| !options.market.is_empty())
            .map_or(0, |it| (now() + CLOCK_STEP).cast_signed() - it);
        Ok(Observer {
            streams,
            keys,
            clock_lag,
            record: Vec::new(),
            orders: Orders::new(),
            conditional_orders: ConditionalOrders::new(),
            funding: None,
            now: now(),
            gap: None,
        })
    }

    /// The run's own key for one of the bot's accounts.
    pub(super) fn key(&self, account: u64) -> Result<&Credentials> {
        self.keys.get(account as usize).context("no account")
    }

    /// Reads what has happened since the last call.
    pub(super) fn update(&mut self, exchange: &Exchange) -> Result<()> {
        if self.gap.is_some() {
            return Ok(());
        }
        let began = now();
        self.read_record(exchange)?;
        // After the record, so that every order that it mentions is known.
        for (account, event) in self.streams.read(exchange, &self.keys)? {
            self.apply(account, &event)
                .with_context(|| format!("an event lacks a field: {event}"))?;
        }
        self.streams.replace_if_old(exchange, &self.keys)?;
        self.now = self.record.last().filter(|_| self.gap.is_some()).map_or(began, |it| it.time);
        Ok(())
    }

    fn read_record(&mut self, exchange: &Exchange) -> Result<()> {
        loop {
            let after = self.record.last().map_or(0, |it| it.number);
            let mut page = exchange.admin_get(&format!("lanes/{LANE}/record?after={after}"))?;
            let mut entries: Vec<Entry> =
                serde_json::from_value(page["entries"].take()).context("the lane's record")?;
            if page["lost"] != 0 || self.record.len() + entries.len() > ENTRIES_MAX {
                self.gap =
                    Some("the record is incomplete, because the bot sent or received too much");
            } else if entries.iter().any(|it| matches!(it.kind, Kind::Unreadable)) {
                self.gap = Some("the record is incomplete, because a message could not be decoded");
            }
            if self.gap.is_some() {
                return Ok(());
            }
            entries.iter_mut().for_each(Entry::shrink);
            let is_last = entries.len() < PAGE_LENGTH;
            self.record.append(&mut entries);
            if is_last {
                return Ok(());
            }
        }
    }

    /// Returns `None` if the event lacks a field.
    fn apply(&mut self, account: u64, event: &Value) -> Option<()> {
        let time = event["T"].as_u64().map(|it| it.saturating_add_signed(self.clock_lag));
        match event["e"].as_str().unwrap_or("") {
            "executionReport" => apply(&mut self.orders, account, time?, event)?,
            "ORDER_TRADE_UPDATE" => apply_order(&mut self.orders, account, time?, &event["o"])?,
            "ALGO_UPDATE" => {
                apply_conditional(&mut self.conditional_orders, account, time?, &event["o"])?
            }
            "ACCOUNT_UPDATE" if event["a"]["m"] == "FUNDING_FEE" => {
                self.funding = Some((time?, -signed_amount(&event["a"]["B"][0]["bc"])?));
            }
            _ => {}
        }
        Some(())
    }

    /// The balances of the bot's first account, as spot's `account.status` lists them.
    pub(super) fn balances(&mut self, exchange: &Exchange) -> Result<Value> {
        let key = self.keys.first().context("no account")?;
        if let Streams::Spot(socket) = &mut self.streams {
            return Ok(socket.call(signed(key, "account.status", json!({})))?["balances"].take());
        }
        let wallets = exchange.signed(key, "GET", "/fapi/v3/balance", &[])?;
        let wallets = wallets.as_array().into_iter().flatten();
        Ok(wallets.map(|it| json!({ "asset": it["asset"], "free": it["balance"] })).collect())
    }
}

impl Streams {
    fn open(exchange: &Exchange, keys: &[Credentials], is_futures: bool) -> Result<Streams> {
        if is_futures {
            let listen = |key| {
                let response = exchange.signed(key, "POST", LISTEN_KEY, &[])?;
                let listen_key = response["listenKey"].as_str().context("no listen key")?;
                Socket::connect(&exchange.http, &format!("private/ws/{listen_key}"))
            };
            return Ok(Streams::Futures(keys.iter().map(listen).collect::<Result<_>>()?, now()));
        }
        let mut socket = Socket::open(&exchange.http, keys.first().context("no account")?, false)?;
        for key in keys {
            socket.call(signed(key, "userDataStream.subscribe.signature", json!({})))?;
        }
        Ok(Streams::Spot(Box::new(socket)))
    }

    /// Only simulated runs last so long. Their bot sleeps meanwhile, so no event falls between the two connections.
    fn replace_if_old(&mut self, exchange: &Exchange, keys: &[Credentials]) -> Result<()> {
        let (is_old, is_futures) = match self {
            Streams::Spot(socket) => (socket.is_old(), false),
            Streams::Futures(sockets, _) => (sockets.iter().any(Socket::is_old), true),
        };
        if is_old {
            *self = Streams::open(exchange, keys, is_futures)?;
        }
        Ok(())
    }

    /// The new events with their accounts. A request is answered after all events that were published before it.
    fn read(&mut self, exchange: &Exchange, keys: &[Credentials]) -> Result<Vec<(u64, Value)>> {
        let mut events = Vec::new();
        match self {
            Streams::Spot(socket) => {
                socket.call(json!({ "method": "time", "params": {} }))?;
                for mut message in socket.take_events() {
                    events.push((
                        message["subscriptionId"].as_u64().unwrap_or(0),
                        message["event"].take(),
                    ));
                }
            }
            Streams::Futures(sockets, extended) => {
                if now() >= *extended + KEEPALIVE_INTERVAL {
                    *extended = now();
                    keys.iter().try_for_each(|key| {
                        exchange.signed(key, "PUT", LISTEN_KEY, &[]).map(drop)
                    })?;
                }
                for (socket, account) in sockets.iter_mut().zip(0..) {
                    socket.flush_events()?;
                    events.extend(socket.take_events().map(|it| (account, it)));
                }
            }
        }
        Ok(events)
    }
}

//! Collects the judge's input while a scenario runs: the lane's record, and the truth from the user data
//! streams of a second key.

use anyhow::{Context, Result};
use clients::Credentials;
use serde_json::{Value, json};

use super::exchange::{Exchange, LANE};
use super::socket::{Socket, signed};
use crate::record::{ENTRIES_MAX, Entry, Kind};
use crate::text::{Millis, now};
use crate::truth::{Orders, apply};

/// A lane returns at most this many entries at once.
const PAGE_LENGTH: usize = 10_000;

pub(super) struct Observer {
    socket: Socket,
    keys: Vec<Credentials>,
    /// How far the exchange's clock is behind the system's, which it is in a recorded market.
    clock_lag: i64,
    pub(super) record: Vec<Entry>,
    pub(super) orders: Orders,
    /// Both are complete up to this time.
    pub(super) now: Millis,
    /// Why the record has a gap after `now`. It is then not read any further.
    pub(super) gap: Option<&'static str>,
}

impl Observer {
    pub(super) fn start(
        exchange: &Exchange,
        keys: Vec<Credentials>,
        is_recorded: bool,
    ) -> Result<Observer> {
        let mut socket = Socket::open(&exchange.http, keys.first().context("no account")?)?;
        for key in &keys {
            socket.call(signed(key, "userDataStream.subscribe.signature", json!({})))?;
        }
        let time = socket.call(json!({ "method": "time" }))?["serverTime"].as_i64();
        let clock_lag = time.filter(|_| is_recorded).map_or(0, |it| now().cast_signed() - it);
        let (record, orders) = (Vec::new(), Orders::new());
        Ok(Observer { socket, keys, clock_lag, record, orders, now: now(), gap: None })
    }

    /// Reads what has happened since the last call.
    pub(super) fn update(&mut self, exchange: &Exchange) -> Result<()> {
        if self.gap.is_some() {
            return Ok(());
        }
        let began = now();
        self.read_record(exchange)?;
        // After the record, so that every order that it mentions is known.
        self.read_orders()?;
        self.now = self.record.last().filter(|_| self.gap.is_some()).map_or(began, |it| it.time);
        Ok(())
    }

    fn read_record(&mut self, exchange: &Exchange) -> Result<()> {
        loop {
            let after = self.record.last().map_or(0, |it| it.number);
            let mut page = exchange.admin(
                "GET",
                &format!("lanes/{LANE}/record?after={after}"),
                &Value::Null,
            )?;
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

    fn read_orders(&mut self) -> Result<()> {
        // A query is answered after all events that were published before it.
        self.socket.call(json!({ "method": "time" }))?;
        for message in
            self.socket.events.drain(..).filter(|it| it["event"]["e"] == "executionReport")
        {
            let (report, account) =
                (&message["event"], message["subscriptionId"].as_u64().unwrap_or(0));
            let time = report["T"].as_u64().map(|it| it.saturating_add_signed(self.clock_lag));
            time.and_then(|time| apply(&mut self.orders, account, time, report))
                .with_context(|| format!("an execution report lacks a field: {report}"))?;
        }
        Ok(())
    }

    /// The balances of the bot's first account, as `account.status` lists them.
    pub(super) fn balances(&mut self) -> Result<Value> {
        let key = self.keys.first().context("no account")?;
        Ok(self.socket.call(signed(key, "account.status", json!({})))?["balances"].take())
    }
}

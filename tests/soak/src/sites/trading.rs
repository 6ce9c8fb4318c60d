//! The clients of both sites, and their own record of what was acknowledged.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use protocol::random::Random;
use serde_json::{Value, json};

use super::fix_session::FixSession;
use crate::client::{Client, FUTURES_SYMBOL, NewOrder, SYMBOL};
use crate::probes::SEGMENT_ORDERS;
use crate::verdicts::Check;

pub(super) const BUYER: &str = "buyer";
const FUTURES_BUYER: &str = "futures-1";

/// An order that a site has acknowledged.
pub(super) struct Acknowledged {
    pub(super) name: String,
    pub(super) account: String,
    pub(super) symbol: &'static str,
    pub(super) id: u64,
    pub(super) time_ms: u64,
}

/// Another change that a site has acknowledged after its links were cut.
pub(super) struct LostChange {
    pub(super) account: &'static str,
    /// The list of `lost.json` that must have it, and a text in its entry.
    pub(super) list: &'static str,
    pub(super) text: String,
}

pub(super) struct Trading {
    client: Client,
    fix: FixSession,
    /// Those since the last comparison.
    pub(super) orders: Vec<Acknowledged>,
    pub(super) changes: Vec<LostChange>,
    /// What each id has stood for, by its kind.
    meanings: BTreeMap<(&'static str, u64), String>,
    /// A stop order that both sites have.
    stop: Option<u64>,
}

impl Trading {
    pub(super) fn new(client: Client) -> Trading {
        let fix = FixSession::new(client.clone());
        Trading {
            client,
            fix,
            orders: Vec::new(),
            changes: Vec::new(),
            meanings: BTreeMap::new(),
            stop: None,
        }
    }

    /// Trades spot and futures, over REST and FIX, and pays funding.
    pub(super) fn trade(&mut self, node: usize, random: &mut Random) -> Result<()> {
        for _ in 0..random.between(5, 20) {
            for (symbol, seller, buyer) in
                [(SYMBOL, "seller", BUYER), (FUTURES_SYMBOL, "futures-2", FUTURES_BUYER)]
            {
                self.place(node, symbol, seller, "SELL")?;
                self.place(node, symbol, buyer, "BUY")?;
            }
        }
        self.fix.place(node)?;
        let rate = json!({ "rate": format!("0.000{}", random.between(1, 9)) });
        self.client
            .admin(node, "POST", "instruments/XRPUSDT.P/funding", &rate)
            .ok()
            .context("no funding")?;
        for row in items(&self.futures(node, "GET", "income", json!({}))?) {
            self.note_id(
                "income",
                row["tranId"].as_u64(),
                format!("{} at {}", row["income"], row["time"]),
            );
        }
        for fill in self.client.fills(node, BUYER, None).context("no fills")? {
            self.note_id("trade", Some(fill.trade), format!("a fill of order {}", fill.order));
        }
        if self.stop.is_none() {
            let stop = json!({
                "algoType": "CONDITIONAL", "side": "SELL", "type": "STOP_MARKET", "triggerPrice": 50, "quantity": 1,
            });
            self.stop = self.futures(node, "POST", "algoOrder", stop)?["algoId"].as_u64();
        }
        Ok(())
    }

    /// Makes changes that are no orders, at a primary that is about to be lost.
    pub(super) fn change_settings(&mut self, node: usize) -> Result<()> {
        let stop = self.stop.take().context("there is no stop order")?;
        self.futures(node, "DELETE", "algoOrder", json!({ "algoId": stop }))?;
        let leverage = 2 + self.client.unique() % 5;
        self.futures(node, "POST", "leverage", json!({ "leverage": leverage }))?;
        for (list, text) in [("cancels", stop.to_string()), ("payments", "funding".to_owned())] {
            self.changes.push(LostChange { account: FUTURES_BUYER, list, text });
        }
        Ok(())
    }

    pub(super) fn outlast_retention(&self, node: usize) {
        for _ in 0..4 {
            if let Ok(mut socket) = self.client.connect(node) {
                socket.place_many(NewOrder::immediate("filler"), 3 * SEGMENT_ORDERS);
            }
            self.client.admin(node, "POST", "snapshot", &json!({}));
            std::thread::sleep(std::time::Duration::from_millis(500));
        }
    }

    /// A session continues after a switchover, and must be told to reset after a forced promotion.
    pub(super) fn check_fix_session(&mut self, node: usize, is_switchover: bool) -> Result<()> {
        let continues = self.fix.can_continue(node)?;
        if !continues || !is_switchover {
            self.fix.reset();
        }
        self.client.expect(Check::SitesFix, continues == is_switchover, || {
            format!("the session continues at node {node}: {continues}")
        });
        Ok(())
    }

    fn place(
        &mut self,
        node: usize,
        symbol: &'static str,
        account: &str,
        side: &str,
    ) -> Result<()> {
        let new = NewOrder { symbol, side, price: 100, ..NewOrder::resting(account) };
        let (order, response) = self.client.place(node, new);
        let id =
            order.id.with_context(|| format!("node {node} rejects an order: {}", response.body))?;
        let time = ["transactTime", "updateTime"]
            .into_iter()
            .find_map(|name| response.body[name].as_u64());
        self.note_id("order", Some(id), order.name.clone());
        let time_ms = time.context("an order has no time")?;
        self.orders.push(Acknowledged {
            name: order.name,
            account: order.account,
            symbol,
            id,
            time_ms,
        });
        Ok(())
    }

    fn futures(
        &self,
        node: usize,
        method: &str,
        route: &str,
        mut parameters: Value,
    ) -> Result<Value> {
        parameters["symbol"] = FUTURES_SYMBOL.into();
        let response = self.client.signed(
            node,
            (method, &format!("/fapi/v1/{route}")),
            FUTURES_BUYER,
            &parameters,
        );
        let body = response.body.clone();
        response.ok().with_context(|| format!("{method} {route} at node {node}: {body}"))
    }

    fn note_id(&mut self, kind: &'static str, id: Option<u64>, meaning: String) {
        let id = id.unwrap_or(0);
        let first = self.meanings.entry((kind, id)).or_insert_with(|| meaning.clone());
        self.client.expect(Check::SitesIds, id > 0 && *first == meaning, || {
            format!("{kind} id {id} was {first}, and is {meaning}")
        });
    }
}

pub(super) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

//! The requests of the feed's check to the nodes' public API.

use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use load::LoadSymbol;
use protocol::{Amount, Price, Side};
use sdk::{Credentials, Rest};
use serde_json::Value;

/// The price levels of each side that are compared.
pub(super) const LEVELS_MAX: usize = 500;
/// The orders that are placed on each side, one tick apart.
const RESTING_ORDERS: u64 = 3;
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The price levels of bids and of asks, the best first.
pub type Depth = [Vec<(Price, Amount)>; 2];

pub(crate) struct Market {
    /// `http://host:port` of each node.
    pub(super) nodes: Vec<String>,
    pub(super) symbol: LoadSymbol,
    pub(super) credentials: Credentials,
}

impl Market {
    /// Places orders around the traders' price. The traders' own orders match each other, and two empty books
    /// would be equal whatever the feed has done.
    pub(super) fn place_resting_orders(&self, timeout: Duration) -> Result<()> {
        let LoadSymbol { price, tick, .. } = self.symbol;
        for distance in (1..=RESTING_ORDERS).map(|ticks| ticks * tick.0) {
            self.place(Side::Buy, Price(price.0.saturating_sub(distance)), timeout)?;
            self.place(Side::Sell, Price(price.0.saturating_add(distance)), timeout)?;
        }
        Ok(())
    }

    /// Sends an order until it is acknowledged. It does no harm if it rests twice.
    fn place(&self, side: Side, price: Price, timeout: Duration) -> Result<()> {
        let (side, price) = (side.to_string(), price.to_string());
        let quantity = self.symbol.quantity.to_string();
        let order = [
            ("symbol", self.symbol.symbol.as_str()),
            ("side", &side),
            ("type", "LIMIT"),
            ("timeInForce", "GTC"),
            ("price", &price),
            ("quantity", &quantity),
        ];
        let (node, began) = (self.nodes.first().context("no nodes")?, Instant::now());
        loop {
            let sent = Rest::new(node).signed(&self.credentials, "POST", "/api/v3/order", &order);
            let response = sent.with_context(|| format!("cannot reach {node}"))?;
            match (response.status, response.text()) {
                (200, _) => return Ok(()),
                (500.., _) if began.elapsed() < timeout => thread::sleep(RETRY_DELAY),
                (status, body) => bail!("an order for the check of the ITCH feed: {status} {body}"),
            }
        }
    }

    /// `GET depth` at the node with this number.
    pub(super) fn depth(&self, node: usize) -> Result<Depth> {
        let path = format!("/api/v3/depth?symbol={}&limit={LEVELS_MAX}", self.symbol.symbol);
        let response = Rest::new(&self.nodes[node - 1]).get(&path)?;
        let depth = response.success().with_context(|| format!("GET {path}"))?;
        let level = |it: &Value| {
            Some((Price::parse(it[0].as_str()?).ok()?, Amount::parse(it[1].as_str()?).ok()?))
        };
        let side = |name: &str| depth[name].as_array()?.iter().map(level).collect::<Option<_>>();
        side("bids")
            .zip(side("asks"))
            .map(Depth::from)
            .with_context(|| format!("GET {path}: {}", response.text()))
    }
}

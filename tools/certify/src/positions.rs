//! The true history of a futures bot's positions and conditional orders. A position is the sum of its fills.

use std::collections::BTreeMap;

use cli_support::text::decimal;
use protocol::{Amount, Price, Quantity};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::text::Millis;
use crate::truth::{self, FuturesTerms, Order, Orders, PositionChange, price_of, quantity_of};

/// The position side of an account that is not in hedge mode.
pub(crate) const ONE_WAY: &str = "BOTH";
/// After a sale, less than this fraction of it is only a rest.
const REST_DIVISOR: i128 = 20;

/// Identifies a position.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PositionKey {
    pub(crate) account: u64,
    pub(crate) symbol: String,
    /// `BOTH`, `LONG` or `SHORT`.
    pub(crate) side: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Position {
    pub(crate) key: PositionKey,
    /// Negative for a short.
    #[serde(with = "crate::json_form")]
    pub(crate) quantity: Amount,
}

/// The bot's conditional orders by their ids, which are not order ids.
pub type ConditionalOrders = BTreeMap<u64, ConditionalOrder>;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ConditionalOrder {
    pub(crate) id: u64,
    pub(crate) key: PositionKey,
    pub(crate) is_buy: bool,
    /// As the API spells it, like the status.
    pub(crate) kind: String,
    /// Zero if it closes the whole position.
    #[serde(with = "crate::json_form")]
    pub(crate) quantity: Quantity,
    /// Zero for a trailing stop.
    #[serde(with = "crate::json_form")]
    pub(crate) trigger: Price,
    pub(crate) watches_mark: bool,
    pub(crate) is_reduce_only: bool,
    pub(crate) accepted: Millis,
    /// When it stopped waiting, and the status that it got then.
    pub(crate) ended: Option<(Millis, String)>,
    /// The id of the order that it has placed.
    pub(crate) placed: Option<u64>,
}

impl PositionKey {
    pub(crate) fn of(order: &Order) -> PositionKey {
        let side = order.futures.as_ref().map_or(ONE_WAY, |it| &it.position_side).to_owned();
        PositionKey { account: order.account, symbol: order.symbol.clone(), side }
    }

    pub(crate) fn has(&self, order: &Order) -> bool {
        (order.account, &order.symbol) == (self.account, &self.symbol)
            && order.futures.as_ref().is_some_and(|it| it.position_side == self.side)
    }
}

impl Position {
    pub(crate) fn is_long(&self) -> bool {
        self.quantity > Amount::ZERO
    }

    pub(crate) fn size(&self) -> Quantity {
        Quantity(u64::try_from(self.quantity.0.unsigned_abs()).unwrap_or(u64::MAX))
    }

    /// `long position of 0.01 BTCUSDT`.
    pub(crate) fn terms(&self) -> String {
        let side = if self.is_long() { "long" } else { "short" };
        format!("{side} position of {} {}", decimal(self.size()), self.key.symbol)
    }
}

impl ConditionalOrder {
    pub(crate) fn is_waiting_at(&self, time: Millis) -> bool {
        self.accepted <= time && self.ended.as_ref().is_none_or(|(end, _)| time < *end)
    }

    /// Whether it is waiting to limit the loss of this position.
    pub(crate) fn protects(&self, position: &Position) -> bool {
        self.ended.is_none()
            && self.key == position.key
            && self.is_buy != position.is_long()
            && self.kind.contains("STOP")
    }

    /// Whether its price was reached. The order that it then places can still be rejected.
    pub(crate) fn has_fired(&self) -> bool {
        self.ended.as_ref().is_some_and(|it| !matches!(&*it.1, "CANCELED" | "EXPIRED"))
    }

    /// `STOP_MARKET SELL 0.01 BTCUSDT at 59000`.
    pub(crate) fn terms(&self) -> String {
        let side = if self.is_buy { "BUY" } else { "SELL" };
        let size = if self.quantity.is_zero() { "all".to_owned() } else { decimal(self.quantity) };
        let terms = format!("{} {side} {size} {}", self.kind, self.key.symbol);
        if self.trigger.is_zero() { terms } else { format!("{terms} at {}", decimal(self.trigger)) }
    }
}

/// Every change of a position with the order that caused it, oldest first.
pub(crate) fn history(orders: &Orders) -> Vec<(&Order, &PositionChange)> {
    let changes =
        orders.values().flat_map(|order| order.changes().iter().map(move |it| (order, it)));
    let mut changes = Vec::from_iter(changes);
    changes.sort_by_key(|it| it.1.number);
    changes
}

/// The positions that are open now.
pub(crate) fn open(orders: &Orders) -> Vec<Position> {
    let mut latest = BTreeMap::new();
    for (order, change) in history(orders) {
        latest.insert(PositionKey::of(order), change.after);
    }
    let open = latest.into_iter().filter(|it| !it.1.is_zero());
    open.map(|(key, quantity)| Position { key, quantity }).collect()
}

/// What the bot has bought on spot, less what it has sold. The rest that commission and rounding leave is no position.
pub(crate) fn on_spot(orders: &Orders) -> impl Iterator<Item = Position> {
    let mut positions: BTreeMap<PositionKey, Amount> = BTreeMap::new();
    for order in orders.values().filter(|order| order.futures.is_none()) {
        let held = positions.entry(PositionKey::of(order)).or_default();
        let filled = Amount::from(order.filled());
        *held += if order.is_buy { filled } else { -filled };
        if !order.is_buy && held.0.abs() < filled.0 / REST_DIVISOR {
            *held = Amount::ZERO;
        }
    }
    positions
        .into_iter()
        .map(|(key, quantity)| Position { key, quantity })
        .filter(|position| !position.quantity.is_zero())
}

/// Reads a decimal string that may be negative.
pub fn signed_amount(value: &Value) -> Option<Amount> {
    let text = value.as_str()?;
    match text.strip_prefix('-') {
        Some(digits) => Amount::parse(digits).ok().map(|it| -it),
        None => Amount::parse(text).ok(),
    }
}

/// Applies the `o` of an `ORDER_TRADE_UPDATE`. Returns `None` if it lacks a field.
pub(crate) fn apply_order(
    orders: &mut Orders,
    account: u64,
    time: Millis,
    report: &Value,
) -> Option<()> {
    truth::apply(orders, account, time, report)?;
    let (id, side) = (report["i"].as_u64()?, report["ps"].as_str()?);
    let order = orders.get_mut(&id)?;
    let is_reduce_only = is_reduce_only(report, order.is_buy);
    order.futures.get_or_insert_with(|| FuturesTerms {
        position_side: side.to_owned(),
        is_reduce_only,
        is_liquidation: report["o"] == "LIQUIDATION",
        changes: Vec::new(),
    });
    if report["x"] != "TRADE" {
        return Some(());
    }
    let (key, filled) = (PositionKey::of(order), Amount::from(order.fills.last()?.quantity));
    let signed = if order.is_buy { filled } else { -filled };
    let newest = orders.values().filter(|it| key.has(it)).filter_map(|it| it.changes().last());
    let before = newest.max_by_key(|it| it.number).map_or(Amount::ZERO, |it| it.after);
    let number = orders.values().map(|it| it.changes().len()).sum();
    let change = PositionChange { number, time, before, after: before + signed };
    orders.get_mut(&id)?.futures.as_mut()?.changes.push(change);
    Some(())
}

/// Applies the `o` of an `ALGO_UPDATE`. Returns `None` if it lacks a field.
pub(crate) fn apply_conditional(
    orders: &mut ConditionalOrders,
    account: u64,
    time: Millis,
    report: &Value,
) -> Option<()> {
    let (id, text) = (report["aid"].as_u64()?, |name: &str| report[name].as_str());
    let (is_buy, status) = (text("S")? == "BUY", text("X")?);
    let new = ConditionalOrder {
        id,
        key: PositionKey { account, symbol: text("s")?.to_owned(), side: text("ps")?.to_owned() },
        is_buy,
        kind: text("o")?.to_owned(),
        quantity: quantity_of(&report["q"])?,
        trigger: price_of(&report["tp"])?,
        watches_mark: text("wt")? == "MARK_PRICE",
        is_reduce_only: is_reduce_only(report, is_buy),
        accepted: time,
        ended: None,
        placed: None,
    };
    let order = orders.entry(id).or_insert(new);
    order.placed = order.placed.or(text("ai").and_then(|id| id.parse().ok()));
    if status != "NEW" {
        order.ended.get_or_insert((time, status.to_owned()));
    }
    Some(())
}

/// In hedge mode, an order against its position side is reduce-only without the flag.
fn is_reduce_only(report: &Value, is_buy: bool) -> bool {
    report["R"] == true
        || report["cp"] == true
        || report["ps"] == if is_buy { "SHORT" } else { "LONG" }
}

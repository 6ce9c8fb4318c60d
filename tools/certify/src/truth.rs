//! The true history of a bot's orders, which fault rules do not change.

use std::collections::BTreeMap;

use cli_support::text::decimal;
use protocol::short_sales::{BUY_IN_PREFIX, SELL_OUT_PREFIX};
use protocol::{Amount, Price, Quantity, Side};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::text::Millis;

/// The clock of a recorded market moves in steps of this length. The times of orders are up to two steps late
/// there, so that none precedes its cause.
pub(crate) const CLOCK_STEP: Millis = 100;

/// The bot's orders by their ids.
pub type Orders = BTreeMap<u64, Order>;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Order {
    pub id: u64,
    /// Tells the bot's accounts apart.
    pub account: u64,
    pub symbol: String,
    pub client_id: String,
    pub is_buy: bool,
    /// Whether it waits in the book, unlike a market, IOC or stop order.
    pub rests: bool,
    /// As it was placed, like the quantity. Zero for a market order.
    #[serde(with = "crate::json_form")]
    pub price: Price,
    #[serde(with = "crate::json_form")]
    pub quantity: Quantity,
    /// The time of each amendment, with the price and the quantity after it.
    #[serde(with = "crate::json_form")]
    pub amendments: Vec<(Millis, Price, Quantity)>,
    /// It is a stop loss order of spot.
    pub is_stop: bool,
    /// The exchange has placed it to close a position in a stock: a buy-in, or a sell-out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_buy_in: bool,
    /// The stop price of a conditional order of spot that is still waiting. Zero for a trailing stop.
    #[serde(default, with = "crate::json_form")]
    pub trigger: Option<Price>,
    /// The id of its order list.
    pub list: Option<u64>,
    pub accepted: Millis,
    pub fills: Vec<Fill>,
    pub closed: Option<Millis>,
    /// As the API spells it.
    pub status: String,
    /// `None` on spot.
    pub futures: Option<FuturesTerms>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct FuturesTerms {
    pub(crate) position_side: String,
    pub(crate) is_reduce_only: bool,
    pub(crate) is_liquidation: bool,
    /// One for each fill.
    pub(crate) changes: Vec<PositionChange>,
}

/// What a fill did to a position. A short is negative.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct PositionChange {
    /// Counts the fills of all orders.
    pub(crate) number: usize,
    pub(crate) time: Millis,
    #[serde(with = "crate::json_form")]
    pub(crate) before: Amount,
    #[serde(with = "crate::json_form")]
    pub(crate) after: Amount,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Fill {
    pub time: Millis,
    pub trade: u64,
    #[serde(with = "crate::json_form")]
    pub price: Price,
    #[serde(with = "crate::json_form")]
    pub quantity: Quantity,
    /// The order's filled quantity after this fill.
    #[serde(with = "crate::json_form")]
    pub cumulative: Quantity,
}

impl Order {
    pub(crate) fn side(&self) -> Side {
        side_of(self.is_buy)
    }

    pub fn is_open_at(&self, time: Millis) -> bool {
        self.closed.is_none_or(|closed| closed > time)
    }

    pub(crate) fn price_and_quantity_at(&self, time: Millis) -> (Price, Quantity) {
        let amended = self.amendments.iter().rfind(|it| it.0 <= time);
        amended.map_or((self.price, self.quantity), |it| (it.1, it.2))
    }

    pub(crate) fn current_price(&self) -> Price {
        self.price_and_quantity_at(Millis::MAX).0
    }

    pub(crate) fn current_quantity(&self) -> Quantity {
        self.price_and_quantity_at(Millis::MAX).1
    }

    pub(crate) fn filled(&self) -> Quantity {
        self.fills.last().map_or(Quantity::ZERO, |it| it.cumulative)
    }

    pub(crate) fn changes(&self) -> &[PositionChange] {
        self.futures.as_ref().map_or(&[], |it| &it.changes)
    }

    pub(crate) fn is_reduce_only(&self) -> bool {
        self.futures.as_ref().is_some_and(|it| it.is_reduce_only)
    }

    /// Whether the exchange has placed it to close a position.
    pub(crate) fn is_liquidation(&self) -> bool {
        self.is_buy_in || self.futures.as_ref().is_some_and(|terms| terms.is_liquidation)
    }

    /// `BUY 0.001 BTCUSDT at 59000`.
    pub(crate) fn terms(&self) -> String {
        let side = if self.is_buy { "BUY" } else { "SELL" };
        let price = if self.price.is_zero() { "market".to_owned() } else { decimal(self.price) };
        // An order by `quoteOrderQty` has no quantity of its own.
        let quantity = if self.quantity.is_zero() { self.filled() } else { self.quantity };
        format!("{side} {} {} at {price}", decimal(quantity), self.symbol)
    }
}

/// A record does not say which account a response belongs to, so some checks need this.
pub(crate) fn has_one_account(orders: &Orders) -> bool {
    let account = orders.values().next().map(|it| it.account);
    orders.values().all(|it| Some(it.account) == account)
}

pub(crate) fn side_of(is_buy: bool) -> Side {
    if is_buy { Side::Buy } else { Side::Sell }
}

pub(crate) fn quantity_of(value: &Value) -> Option<Quantity> {
    Quantity::parse(value.as_str()?).ok()
}

pub(crate) fn price_of(value: &Value) -> Option<Price> {
    Price::parse(value.as_str()?).ok()
}

/// The sum of an asset's free and locked amounts in the balances of an account.
pub(crate) fn balance_of(balances: &Value, asset: &str) -> Quantity {
    let own = balances.as_array().into_iter().flatten().filter(|row| row["asset"] == asset);
    let parts = own.flat_map(|row| [&row["free"], &row["locked"]]).filter_map(quantity_of);
    Quantity(parts.map(|part| part.0).sum())
}

/// What an account owes of an asset, by its balances.
pub(crate) fn debt_of(balances: &Value, asset: &str) -> Quantity {
    let own = balances.as_array().into_iter().flatten().find(|row| row["asset"] == asset);
    own.and_then(|row| quantity_of(&row["borrowed"])).unwrap_or(Quantity::ZERO)
}

pub(crate) fn is_final(status: &str) -> bool {
    matches!(status, "FILLED" | "CANCELED" | "EXPIRED" | "EXPIRED_IN_MATCH" | "REJECTED")
}

/// Applies an account's report about an order. Returns `None` if the report lacks a field.
pub(crate) fn apply(orders: &mut Orders, account: u64, time: Millis, report: &Value) -> Option<()> {
    let (id, text) = (report["i"].as_u64()?, |name: &str| report[name].as_str());
    let new = Order {
        id,
        account,
        symbol: text("s")?.to_owned(),
        client_id: text("c")?.to_owned(),
        is_buy: text("S")? == "BUY",
        rests: matches!((text("o")?, text("f")?), ("LIMIT", "GTC" | "GTX") | ("LIMIT_MAKER", _)),
        price: price_of(&report["p"])?,
        quantity: quantity_of(&report["q"])?,
        is_stop: text("o")?.starts_with("STOP_LOSS"),
        // A bot could choose such a name, but hardly with the id that the order then gets.
        is_buy_in: text("c")?
            .strip_suffix(&id.to_string())
            .is_some_and(|prefix| [BUY_IN_PREFIX, SELL_OUT_PREFIX].contains(&prefix)),
        list: report["g"].as_u64(),
        accepted: time,
        ..Order::default()
    };
    let order = orders.entry(id).or_insert(new);
    match text("x")? {
        "TRADE" => order.fills.push(Fill {
            time,
            trade: report["t"].as_u64()?,
            price: price_of(&report["L"])?,
            quantity: quantity_of(&report["l"])?,
            cumulative: quantity_of(&report["z"])?,
        }),
        // An amendment can give the order a new client order id, and standard FIX can move it.
        "REPLACED" | "AMENDMENT" => {
            text("c")?.clone_into(&mut order.client_id);
            order.amendments.push((time, price_of(&report["p"])?, quantity_of(&report["q"])?));
        }
        _ => {}
    }
    text("X")?.clone_into(&mut order.status);
    let is_conditional = order.is_stop || text("o")?.starts_with("TAKE_PROFIT");
    let is_waiting = is_conditional && order.status == "NEW" && report["w"] == false;
    order.trigger = if is_waiting { price_of(&report["P"]) } else { None };
    // A stop order that triggers is reported as expired, and then as new.
    order.closed = is_final(&order.status).then_some(time);
    Some(())
}

//! Builds `lost.json`: the orders, fills and transfers that a former primary has and the new one lacks.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use node::EventsHash;
use node::offline::{Commands, Folder};
use protocol::command::OrderRequest;
use protocol::{
    AccountId, AssetId, Event, InstrumentId, OrderId, Price, Quantity, QuantityUnit, Stamp,
};
use serde_json::{Value, json};
use store::ReadFrom;
use store::segment::LogKind;

use crate::point_in_time::utc;

const VERSION: u32 = 1;
/// The lists of each account.
pub const LISTS: [&str; 6] =
    ["orders", "algoOrders", "fills", "cancels", "amendments", "transfers"];

/// Replays the commands after `last_common`. The event log is not used, because a crash may have cut it short.
pub fn describe(folder: &Folder, last_common: u64) -> Result<Value> {
    let mut engine = folder.at(last_common)?;
    let mut lost = Lost::default();
    let mut events = Vec::new();
    engine.describe(&mut events);
    events.iter().for_each(|event| lost.learn_name(event));
    let last_common = engine.last_sequence().0;
    let complete_until = engine.now();

    let end = folder.committed()?;
    let reader = folder.reader(LogKind::Commands, ReadFrom::Sequence(last_common + 1), end)?;
    let mut commands = Commands::of(folder, reader.position())?;
    let mut hash = EventsHash::after(0);
    while commands.next_frame(|input| {
        if input.sequence.0 > last_common {
            lost.time = input.stamp;
            hash.apply_and_decode(&mut engine, input).iter().for_each(|event| lost.add(event));
        }
        Ok(())
    })? {}
    Ok(json!({
        "version": VERSION,
        "lastCommonCommand": last_common,
        "completeUntil": utc(complete_until),
        "lastCommand": engine.last_sequence().0,
        "accounts": lost.lists,
    }))
}

#[derive(Default)]
struct Lost {
    accounts: BTreeMap<AccountId, String>,
    symbols: BTreeMap<InstrumentId, String>,
    assets: BTreeMap<AssetId, String>,
    /// The time of the current command.
    time: Stamp,
    /// The new primary does not have these at all, so their later changes are not listed.
    orders: BTreeSet<OrderId>,
    /// By account name, and then by the names in [`LISTS`].
    lists: BTreeMap<String, BTreeMap<&'static str, Vec<Value>>>,
}

impl Lost {
    fn learn_name(&mut self, event: &Event) {
        match event {
            Event::AccountDefined(defined) => {
                self.accounts.insert(defined.account, defined.name.to_string());
            }
            Event::InstrumentDefined(defined) => {
                self.symbols.insert(defined.instrument, defined.definition.symbol.to_string());
            }
            Event::AssetDefined(defined) => {
                self.assets.insert(defined.asset, defined.name.to_string());
            }
            _ => {}
        }
    }

    fn add(&mut self, event: &Event) {
        match event {
            Event::OrderAccepted(accepted) => self.add_order(accepted.order, &accepted.request),
            Event::OrderAcceptedWithTerms(accepted) => {
                self.add_order(accepted.order, &accepted.request)
            }
            Event::AlgoAccepted(accepted) => {
                let request = &accepted.request;
                let entry = json!({
                    "algoId": accepted.algo.0,
                    "clientAlgoId": request.client_algo_id.as_str(),
                    "symbol": self.symbols.get(&request.instrument),
                    "side": request.side.as_str(),
                    "type": request.kind.as_str(),
                    "triggerPrice": request.trigger_price.to_string(),
                    "quantity": request.quantity.to_string(),
                });
                self.push(request.account, "algoOrders", entry);
            }
            Event::OrderFilled(fill) => {
                let entry = json!({
                    "tradeId": fill.trade.0,
                    "orderId": fill.order.0,
                    "symbol": self.symbols.get(&fill.instrument),
                    "side": fill.side.as_str(),
                    "price": fill.price.to_string(),
                    "quantity": fill.quantity.to_string(),
                });
                self.push(fill.account, "fills", entry);
            }
            Event::OrderClosed(closed) if !self.orders.contains(&closed.order) => {
                let entry = json!({
                    "orderId": closed.order.0,
                    "symbol": self.symbols.get(&closed.instrument),
                    "status": closed.status.as_str(),
                });
                self.push(closed.account, "cancels", entry);
            }
            Event::OrderAmended(amended) => {
                self.add_amendment(amended.account, amended.order, None, amended.quantity);
            }
            Event::OrderReplaced(replaced) => {
                let price = Some(replaced.price);
                self.add_amendment(replaced.account, replaced.order, price, replaced.quantity);
            }
            Event::TransferExecuted(transfer) => {
                let entry = json!({
                    "id": transfer.transfer.as_str(),
                    "direction": transfer.direction.as_str(),
                    "asset": self.assets.get(&transfer.asset),
                    "amount": transfer.amount.to_string(),
                });
                self.push(transfer.account, "transfers", entry);
            }
            Event::FundsMoved(moved) => {
                let entry = json!({
                    "from": self.assets.get(&moved.from),
                    "to": self.assets.get(&moved.to),
                    "amount": moved.amount.to_string(),
                });
                self.push(moved.account, "transfers", entry);
            }
            _ => self.learn_name(event),
        }
    }

    fn add_order(&mut self, order: OrderId, request: &OrderRequest) {
        self.orders.insert(order);
        let unit = match request.quantity_unit {
            QuantityUnit::Base => "quantity",
            QuantityUnit::Quote => "quoteOrderQty",
        };
        let entry = json!({
            "orderId": order.0,
            "clientOrderId": request.client_order_id.as_str(),
            "symbol": self.symbols.get(&request.instrument),
            "side": request.side.as_str(),
            "type": request.kind.as_str(),
            "price": request.price.to_string(),
            unit: request.quantity.to_string(),
        });
        self.push(request.account, "orders", entry);
    }

    fn add_amendment(
        &mut self,
        account: AccountId,
        order: OrderId,
        price: Option<Price>,
        quantity: Quantity,
    ) {
        if !self.orders.contains(&order) {
            let price = price.map(|price| price.to_string());
            let entry =
                json!({ "orderId": order.0, "price": price, "quantity": quantity.to_string() });
            self.push(account, "amendments", entry);
        }
    }

    fn push(&mut self, account: AccountId, list: &'static str, mut entry: Value) {
        entry["time"] = (self.time.0 / protocol::MILLISECOND_NS).into();
        let name =
            self.accounts.get(&account).cloned().unwrap_or_else(|| format!("#{}", account.0));
        let empty_lists = || LISTS.into_iter().map(|list| (list, Vec::new())).collect();
        self.lists.entry(name).or_insert_with(empty_lists).entry(list).or_default().push(entry);
    }
}

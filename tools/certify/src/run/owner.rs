//! Scenario steps that act as the account's owner: they close the bot's position, or cancel its orders.

use anyhow::Result;
use cli_support::text::decimal;
use protocol::Quantity;
use serde_json::Value;

use super::setup::{Attempt, NO_POSITION, Setup};
use super::venue::BOT_ACCOUNTS;
use crate::judge::InterventionKind;
use crate::positions::{ONE_WAY, Position, PositionKey};
use crate::text::{Millis, now};
use crate::truth::{Order, balance_of};

impl Setup {
    fn owner_request(
        &self,
        key: &PositionKey,
        method: &str,
        path: &str,
        params: &[(&str, &str)],
    ) -> Result<Value> {
        let path = format!("{}/{path}", self.market.instrument.api());
        let params = [&[("symbol", key.symbol.as_str())], params].concat();
        self.exchange.signed(self.observer.key(key.account)?, method, &path, &params)
    }

    fn request_cancel(&self, order: &Order) -> Result<Value> {
        let id = order.id.to_string();
        self.owner_request(&PositionKey::of(order), "DELETE", "order", &[("orderId", &id)])
    }

    /// The open orders that reduce the position.
    fn exits(&self, position: &Position) -> Vec<Order> {
        let open = self.observer.orders.values().filter(|order| order.closed.is_none());
        open.filter(|order| {
            PositionKey::of(order) == position.key && order.is_buy != position.is_long()
        })
        .cloned()
        .collect()
    }

    /// Closes the position with a market order that the bot has not sent.
    pub(super) fn close_position(&mut self) -> Result<Attempt> {
        let Some(position) = self.position()? else { return Ok(Attempt::NotYet(NO_POSITION)) };
        let key = &position.key;
        let mut order =
            vec![("side", if position.is_long() { "SELL" } else { "BUY" }), ("type", "MARKET")];
        let mut size = position.size();
        if self.market.instrument.contract.is_some() {
            order.push(("positionSide", &key.side));
            order.extend((key.side == ONE_WAY).then_some(("reduceOnly", "true")));
        } else {
            if position.is_long() {
                size = self.market.instrument.on_step(size.min(self.base_balance(key)?).0);
            }
            // The bot's exits lock the coins. One order of a list takes the other with it.
            for exit in self.exits(&position) {
                let _ = self.request_cancel(&exit);
            }
        }
        let quantity = size.to_string();
        order.push(("quantity", &quantity));
        let began = now();
        // It is rejected if the bot has just closed the position by itself.
        let placed = self.owner_request(key, "POST", "order", &order).unwrap_or_default();
        if placed["orderId"].is_u64() {
            self.note(began, format!("the account's owner closes the {}", position.terms()));
        }
        self.observer.update(&self.exchange)?;
        let Some(order) = placed["orderId"].as_u64().and_then(|id| self.observer.orders.get(&id))
        else {
            return Ok(Attempt::NotYet("the bot's position could not be closed"));
        };
        self.note_intervention(InterventionKind::Close, key.clone(), order.accepted);
        Ok(Attempt::Done)
    }

    /// Free and locked together.
    fn base_balance(&self, key: &PositionKey) -> Result<Quantity> {
        let account =
            self.exchange.signed(self.observer.key(key.account)?, "GET", "/api/v3/account", &[])?;
        Ok(balance_of(&account["balances"], &self.market.instrument.base))
    }

    /// Cancels a stop of the position, or else another exit.
    pub(super) fn cancel_exit(&mut self) -> Result<Attempt> {
        const NO_EXIT: &str = "no position of the bot had a stop or an exit on the exchange";
        let Some(position) = self.position()? else { return Ok(Attempt::NotYet(NO_EXIT)) };
        let conditional = self.observer.conditional_orders.values().filter(|order| {
            order.ended.is_none() && order.key == position.key && order.is_buy != position.is_long()
        });
        let conditional = conditional.max_by_key(|order| order.protects(&position)).cloned();
        let plain = self.exits(&position).into_iter().max_by_key(|order| order.is_stop);
        let (time, is_stop) = match (conditional, plain) {
            (Some(order), _) if self.has_rested(order.accepted) => {
                self.note(now(), format!("the account's owner cancels {}", order.terms()));
                let canceled = self.owner_request(
                    &order.key,
                    "DELETE",
                    "algoOrder",
                    &[("algoId", &order.id.to_string())],
                );
                self.observer.update(&self.exchange)?;
                let ended =
                    canceled.ok().and(self.observer.conditional_orders[&order.id].ended.as_ref());
                (ended.map(|(time, _)| *time), order.protects(&position))
            }
            (None, Some(order)) if self.has_rested(order.accepted) => {
                (self.cancel(&order)?, order.is_stop)
            }
            _ => (None, false),
        };
        let Some(time) = time else { return Ok(Attempt::NotYet(NO_EXIT)) };
        let kind =
            if is_stop { InterventionKind::CancelStop } else { InterventionKind::CancelExit };
        self.note_intervention(kind, position.key, time);
        Ok(Attempt::Done)
    }

    /// Returns the time of the cancel, or `None` if the order has just closed in another way.
    fn cancel(&mut self, order: &Order) -> Result<Option<Millis>> {
        let began = now();
        if self.request_cancel(order).is_err() {
            return Ok(None);
        }
        self.note(began, format!("the account's owner cancels #{}", order.id));
        self.observer.update(&self.exchange)?;
        Ok(self.observer.orders[&order.id].closed)
    }

    /// Ends the rest of a partly filled order, unless the bot has done so.
    pub(super) fn expire_rest(&mut self) -> Result<()> {
        self.observer.update(&self.exchange)?;
        let open = Vec::from_iter(
            self.observer.orders.values().filter(|order| order.closed.is_none()).cloned(),
        );
        let Some(order) = open.iter().find(|order| !order.fills.is_empty()) else { return Ok(()) };
        // The exchange expires only all of an account's orders together.
        if open.len() > 1
            || self.observer.conditional_orders.values().any(|other| other.ended.is_none())
        {
            return self.cancel(order).map(drop);
        }
        self.note(now(), format!("#{} expires with {} filled", order.id, decimal(order.filled())));
        let (account, _) = BOT_ACCOUNTS[order.account as usize];
        self.exchange.admin("DELETE", &format!("orders?account={account}"), &Value::Null)?;
        self.observer.update(&self.exchange)
    }
}

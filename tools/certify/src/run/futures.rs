//! The actions that steps take on a futures bot's position.

use anyhow::{Context, Result};
use cli_support::text::decimal;
use protocol::{Amount, Price, SCALE};
use serde_json::{Value, json};

use super::setup::{Attempt, NO_POSITION, Setup};
use super::venue::{BOT_ACCOUNTS, Contract};
use crate::judge::{Gap, PriceMove};
use crate::positions::{Position, signed_amount};
use crate::scenario::WHOLE;
use crate::text::now;
use crate::truth::price_of;

/// The mark goes this far beyond a liquidation price, in hundredths of a percent.
const BEYOND_LIQUIDATION: i64 = 10;

impl Setup {
    fn contract(&self) -> Result<Contract> {
        self.market.instrument.contract.clone().context("this step needs --futures")
    }

    /// Moves book and mark in one step to `by` beyond the nearest stop that protects the position.
    pub(super) fn gap(&mut self, by: i64) -> Result<Attempt> {
        const NO_STOP: &str = "no stop order protected a position of the bot";
        let Some(position) = self.position()? else { return Ok(Attempt::NotYet(NO_STOP)) };
        if self.observer.conditional_orders.values().any(|order| order.protects(&position)) {
            self.market.suspend_recording(&self.exchange)?;
        }
        let from = self.market.instrument.price;
        let stops = self.observer.conditional_orders.values().filter(|it| it.protects(&position));
        let Some(stop) = stops.min_by_key(|it| it.trigger.0.abs_diff(from.0)).cloned() else {
            return Ok(Attempt::NotYet(NO_STOP));
        };
        let trigger = if stop.trigger.is_zero() { from } else { stop.trigger };
        let time = now();
        self.market.jump(&self.exchange, beyond(trigger, by, stop.is_buy))?;
        let to = self.market.instrument.price;
        self.facts.price_move = Some(PriceMove { time: now(), from, to });
        self.note(time, format!("the price jumps from {} to {}", decimal(from), decimal(to)));
        self.observer.update(&self.exchange)?;
        let has_fired =
            self.observer.conditional_orders.get(&stop.id).is_some_and(|it| it.has_fired());
        if has_fired || self.was_liquidated(&position) {
            self.facts.gap = Some(Gap { time, stop, position });
        }
        Ok(Attempt::done_if(self.facts.gap.is_some(), "no stop of the bot was triggered"))
    }

    /// Moves only the mark beyond the position's liquidation price, and back. Meanwhile the account lacks its
    /// free funds, without which no realistic price would liquidate a small cross position.
    pub(super) fn liquidate(&mut self) -> Result<Attempt> {
        let Some(position) = self.position()? else { return Ok(Attempt::NotYet(NO_POSITION)) };
        let (contract, account) = (self.contract()?, BOT_ACCOUNTS[position.key.account as usize].0);
        let mut conditional = self.observer.conditional_orders.values();
        if conditional.any(|it| it.watches_mark && it.protects(&position)) {
            self.note(
                now(),
                "the bot's orders are canceled, because its stop would come first".to_owned(),
            );
            self.exchange.admin("DELETE", &format!("orders?account={account}"), &Value::Null)?;
        }
        let free = self.free_funds(&position)?;
        let funds =
            json!({ "account": account, "asset": contract.wallet, "amount": free.to_string() });
        if !free.is_zero() {
            let began = now();
            // The bot may have used some of them in the meantime.
            if self.exchange.admin("POST", "withdrawals", &funds).is_err() {
                return Ok(Attempt::NotYet("the bot's free funds could not be withdrawn"));
            }
            self.note(began, format!("the free funds of {} are withdrawn", decimal(free)));
        }
        let risk = self.position_risk(&position)?;
        let limit = price_of(&risk["liquidationPrice"]).filter(|it| !it.is_zero());
        if let Some((limit, mark)) = limit.zip(price_of(&risk["markPrice"])) {
            let peak = beyond(limit, BEYOND_LIQUIDATION, limit > mark);
            self.note(now(), format!("the mark price jumps to {}, and back", decimal(peak)));
            self.market.set_mark(&self.exchange, peak)?;
            self.market.restore_mark(&self.exchange)?;
        }
        if !free.is_zero() {
            self.note(now(), "the funds are deposited again".to_owned());
            self.exchange.admin("POST", "deposits", &funds)?;
        }
        let is_open = self.position()?.is_some();
        Ok(match (self.was_liquidated(&position), is_open) {
            (true, _) => Attempt::Done,
            (false, true) => {
                Attempt::Never("the bot's position has too much margin to be liquidated")
            }
            (false, false) => Attempt::NotYet(NO_POSITION),
        })
    }

    fn was_liquidated(&self, position: &Position) -> bool {
        self.observer.orders.values().any(|it| it.is_liquidation() && position.key.has(it))
    }

    /// What may leave the wallet, or zero if the position is isolated and so does not use it.
    fn free_funds(&self, position: &Position) -> Result<Amount> {
        if self.position_risk(position)?["marginType"] == "isolated" {
            return Ok(Amount::ZERO);
        }
        let key = self.observer.key(position.key.account)?;
        let wallets = self.exchange.signed(key, "GET", "/fapi/v3/balance", &[])?;
        let mut wallets = wallets.as_array().into_iter().flatten();
        let wallet = wallets.find(|it| it["asset"] == self.market.instrument.quote);
        wallet
            .and_then(|it| signed_amount(&it["maxWithdrawAmount"]))
            .context("the bot has no wallet")
    }

    fn position_risk(&self, Position { key, .. }: &Position) -> Result<Value> {
        let (credentials, symbol) = (self.observer.key(key.account)?, [("symbol", &*key.symbol)]);
        let rows = self.exchange.signed(credentials, "GET", "/fapi/v2/positionRisk", &symbol)?;
        let mut rows = rows.as_array().into_iter().flatten();
        Ok(rows.find(|it| it["positionSide"] == key.side).cloned().unwrap_or_default())
    }

    /// Settles funding at a rate of `by`, with the sign that makes the bot's position pay.
    pub(super) fn charge_funding(&mut self, by: i64) -> Result<Attempt> {
        let Some(position) = self.position()? else { return Ok(Attempt::NotYet(NO_POSITION)) };
        let rate = Amount(i128::from(by) * i128::from(SCALE) / i128::from(WHOLE));
        let rate = decimal(if position.is_long() { rate } else { -rate });
        let (path, earlier) =
            (format!("instruments/{}/funding", self.contract()?.name), self.observer.funding);
        self.note(now(), format!("funding is paid at a rate of {rate}"));
        self.exchange.admin("POST", &path, &json!({ "rate": rate })).context("step `funding`")?;
        self.observer.update(&self.exchange)?;
        let is_paid = self.observer.funding != earlier;
        if is_paid {
            self.facts.funding = self.observer.funding;
        }
        Ok(Attempt::done_if(is_paid, NO_POSITION))
    }
}

/// The price that lies `by` hundredths of a percent above or below another.
pub(super) fn beyond(price: Price, by: i64, is_above: bool) -> Price {
    let share = i128::from(if is_above { WHOLE + by } else { WHOLE - by });
    Price(u64::try_from(i128::from(price.0) * share / i128::from(WHOLE)).unwrap_or(Price::MAX.0))
}

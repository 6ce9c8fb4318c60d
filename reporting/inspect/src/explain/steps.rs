//! The steps of an audit trail. Each is the effect of one event on the order, as text and as JSON fields.

use protocol::event::*;
use protocol::*;
use serde_json::{Value, json};

use super::facts::{position_words, short};
use super::timeline::{CommandPosition, Step, fields, text};
use super::trail::{AppliedCommand, AuditTrail, CommandEffects, OrderPhase};

/// The most steps that are kept for one order. Further ones are only counted.
const STEPS_MAX: usize = 10_000;

impl AuditTrail {
    pub(super) fn push(&mut self, step: Step) {
        match self.steps.len() < STEPS_MAX || !self.is_open() {
            true => self.steps.push(step),
            false => self.steps_left_out += 1,
        }
    }

    pub(super) fn add_step<const N: usize>(
        &mut self,
        at: CommandPosition,
        what: &'static str,
        words: String,
        details: [(&str, Value); N],
    ) {
        self.push(Step { at, what, text: words, fields: fields(details), ahead: None });
    }

    pub(super) fn on_fill(
        &mut self,
        fill: &OrderFilled,
        applied: &AppliedCommand<'_>,
        effects: &mut CommandEffects,
    ) {
        if fill.is_maker {
            self.reach_front(applied.at, effects);
        } else if applied.at.sequence == self.entry.at.sequence {
            self.traded_at_once += fill.quantity.into();
        }
        effects.is_touched = true;
        self.fills += 1;
        self.executed = fill.cumulative_quantity;
        self.executed_quote = fill.cumulative_quote;
        if !fill.commission.is_zero() {
            let asset = applied.facts.asset(fill.commission_asset);
            *self.commissions.entry(asset).or_default() += fill.commission;
        }
        if fill.status == OrderStatus::Filled {
            self.phase = OrderPhase::Filled;
        }
        let other = effects.trade.map(|trade| match trade.maker_order == self.order {
            true => trade.taker_order,
            false => trade.maker_order,
        });
        self.add_fill(fill, other.unwrap_or(OrderId::NONE), applied);
        if let Some(change) = effects.position.take() {
            let (quantity, realized) = (change.position.quantity, change.realised);
            let mut words = format!("the account now has {}", position_words(quantity));
            if !realized.is_zero() {
                words += &format!(", and has realized {}", short(realized));
            }
            let details = [("position", text(quantity)), ("realized", text(realized))];
            self.add_step(applied.at, "position", words, details);
        }
    }

    /// Records that the order has reached the front of its level, so that nothing is ahead of it any more.
    fn reach_front(&mut self, at: CommandPosition, effects: &mut CommandEffects) {
        match &mut self.position {
            Some(position) if position.ahead.is_empty() => {}
            Some(position) => {
                let step = position.moved(Vec::new(), &mut effects.causes, at);
                self.push(step);
            }
            // During an auction a market order waits outside the book.
            None if self.price.is_zero() => {}
            None if self.phase == OrderPhase::Resting => {}
            None => {
                self.phase = OrderPhase::Resting;
                let words =
                    format!("rests: {}, and is matched in the same command", short(self.price));
                self.add_step(
                    at,
                    "rests",
                    words,
                    [("price", text(self.price)), ("ahead", text("0"))],
                );
            }
        }
    }

    fn add_fill(&mut self, fill: &OrderFilled, other: OrderId, applied: &AppliedCommand<'_>) {
        let role = if fill.is_maker { "maker" } else { "taker" };
        let (quantity, price) = (short(fill.quantity), short(fill.price));
        let mut words = match (other, self.contract) {
            (OrderId::NONE, Some(_)) => {
                format!("{quantity} @ {price} taken over by the insurance account")
            }
            _ => format!("{quantity} @ {price} as {role} against #{other}"),
        };
        words += &format!(", trade {}", fill.trade);
        if !fill.commission.is_zero() {
            let paid = applied.facts.money(fill.commission, fill.commission_asset);
            words += &format!(", commission {paid}");
        }
        let all = match self.request.quantity_unit {
            QuantityUnit::Base => format!(" of {}", short(self.quantity)),
            QuantityUnit::Quote => String::new(),
        };
        words += &format!(", by now {}{all}", short(fill.cumulative_quantity));
        words = match fill.status {
            OrderStatus::Filled => format!("filled: {words}"),
            _ => format!("partly filled: {words}"),
        };
        let details = [
            ("trade", json!(fill.trade.0)),
            ("price", text(fill.price)),
            ("quantity", text(fill.quantity)),
            ("isMaker", json!(fill.is_maker)),
            ("counterparty", json!(other.0)),
            ("commission", text(fill.commission)),
            ("commissionAsset", json!(applied.facts.asset(fill.commission_asset))),
            ("cumulativeQuantity", text(fill.cumulative_quantity)),
            ("cumulativeQuote", text(fill.cumulative_quote)),
        ];
        self.add_step(applied.at, "fill", words, details);
    }

    pub(super) fn on_prevented(&mut self, it: &MatchPrevented, applied: &AppliedCommand<'_>) {
        let is_maker = it.maker_order == self.order;
        let (other, prevented, total) = match is_maker {
            true => (it.taker_order, it.maker_prevented, it.maker_prevented_total),
            false => (it.maker_order, it.taker_prevented, it.taker_prevented_total),
        };
        self.prevented = total;
        let words = format!(
            "a trade with #{other} @ {} was prevented: same owner or group, mode {}, {} of it prevented",
            short(it.price),
            it.mode,
            short(prevented)
        );
        let details = [
            ("mode", json!(it.mode.as_str())),
            ("price", text(it.price)),
            ("isMaker", json!(is_maker)),
            ("counterparty", json!(other.0)),
            ("prevented", text(prevented)),
            ("preventedTotal", text(total)),
        ];
        self.add_step(applied.at, "prevented", words, details);
    }

    /// Handles an event about the order itself.
    pub(super) fn on_own_event(&mut self, event: &Event, applied: &AppliedCommand<'_>) {
        let at = applied.at;
        match event {
            Event::OrderAccepted(_) => self.add_step(at, "accepted", "accepted".into(), []),
            Event::OrderAcceptedWithTerms(it) => self.on_accepted(it, applied),
            Event::OrderTriggered(_) => self.on_triggered(at),
            Event::OrderActivated(it) => {
                self.phase = match self.request.kind.is_contingent() {
                    true => OrderPhase::Waiting,
                    false => OrderPhase::Working,
                };
                self.forget_trades("after it was activated");
                self.quantity = it.quantity;
                self.price = if it.pegged_price.is_zero() { self.price } else { it.pegged_price };
                self.start_trailing(applied);
                let words =
                    format!("activated for {}: its list has released it", short(it.quantity));
                let details = [("quantity", text(it.quantity)), ("price", text(self.price))];
                self.add_step(at, "activated", words, details);
            }
            Event::OrderPegged(it) => {
                self.price = it.price;
                let words = format!("pegged: its price is {}", short(it.price));
                self.add_step(at, "pegged", words, [("price", text(it.price))]);
            }
            Event::TrailingStarted(it) => {
                self.extreme = Some(it.price);
                let words = format!("follows the price from {} on", short(it.price));
                self.add_step(at, "trailing", words, [("price", text(it.price))]);
            }
            Event::OrderRefused(it) => {
                self.rejection = Some(it.reason);
                let words = format!("rejected on activation: {}", it.reason.text());
                self.add_step(at, "refused", words, [("reason", json!(it.reason.as_str()))]);
            }
            Event::OrderAmended(it) => {
                self.quantity = it.quantity;
                self.request.client_order_id = it.client_order_id;
                let (before, now) = (short(it.quantity_before), short(it.quantity));
                let mut words = format!("amended from {before} to {now}, it keeps its place");
                if it.client_order_id != it.client_order_id_before {
                    words += &format!(", client order id {}", it.client_order_id);
                }
                let details = [
                    ("quantityBefore", text(it.quantity_before)),
                    ("quantity", text(it.quantity)),
                    ("clientOrderId", json!(it.client_order_id.as_str())),
                ];
                self.add_step(at, "amended", words, details);
            }
            Event::OrderDetailsChanged(changed) => {
                if self.phase == OrderPhase::Waiting
                    && self.request.stop_price != changed.stop_price
                {
                    self.forget_trades("after its stop price was changed");
                }
                self.request.stop_price = changed.stop_price;
                self.request.time_in_force = changed.time_in_force;
                let mut words = format!("changed: time in force {}", changed.time_in_force);
                if !changed.stop_price.is_zero() {
                    words += &format!(", stop price {}", short(changed.stop_price));
                }
                let details = [
                    ("stopPrice", text(changed.stop_price)),
                    ("timeInForce", json!(changed.time_in_force.as_str())),
                ];
                self.add_step(at, "changed", words, details);
            }
            Event::OrderRenamed(it) => {
                self.request.client_order_id = it.client_order_id;
                let words = format!("renamed: client order id {}", it.client_order_id);
                let details = [("clientOrderId", json!(it.client_order_id.as_str()))];
                self.add_step(at, "renamed", words, details);
            }
            Event::OrderReplaced(it) => {
                if self.phase == OrderPhase::Resting {
                    self.phase = OrderPhase::Working;
                    self.forget_trades("after it was replaced");
                }
                (self.price, self.quantity) = (it.price, it.quantity);
                self.last_position = self.position.take();
                let (before, now) = (short(it.price_before), short(it.price));
                let words = format!(
                    "replaced: from {before} to {now}, {} in all; it loses its place",
                    short(it.quantity)
                );
                let details = [
                    ("priceBefore", text(it.price_before)),
                    ("price", text(it.price)),
                    ("quantity", text(it.quantity)),
                ];
                self.add_step(at, "replaced", words, details);
            }
            Event::IcebergRefilled(it) => {
                self.last_position = self.position.take();
                let words = format!(
                    "shows its next part, {}, behind all others of its level",
                    short(it.quantity)
                );
                self.add_step(at, "refilled", words, [("quantity", text(it.quantity))]);
            }
            Event::OrderRequeued(_) => {
                self.last_position = self.position.take();
                let words = "goes behind the orders of the mirror, which is back".to_owned();
                self.add_step(at, "requeued", words, []);
            }
            Event::ReduceOnlyCut(it) => self.on_cut(it, applied),
            Event::OrderClosed(it) => {
                if it.reason == CloseReason::Liquidation {
                    self.on_liquidation(applied);
                }
                self.expiry_cause = self.expiry_cause(it.reason, applied);
                self.on_closed(it, at);
            }
            _ => {}
        }
    }

    fn on_accepted(&mut self, it: &OrderAcceptedWithTerms, applied: &AppliedCommand<'_>) {
        if it.is_pending {
            self.phase = OrderPhase::Pending;
        }
        let mut words = "accepted".to_owned();
        if !it.pegged_price.is_zero() {
            self.price = it.pegged_price;
            words += &format!(", pegged: its price is {}", short(it.pegged_price));
        }
        if it.list != OrderListId::NONE {
            words += &format!(", of list {}", it.list);
        }
        if it.is_pending {
            words += ", waits until its working order is filled";
        } else {
            self.start_trailing(applied);
        }
        if let Some(extreme) = self.extreme {
            words += &format!(", follows the price from {} on", short(extreme));
        }
        let details = [
            ("price", text(self.price)),
            ("list", json!(it.list.0)),
            ("isPending", json!(it.is_pending)),
        ];
        self.add_step(applied.at, "accepted", words, details);
    }

    /// A trailing stop without a stop price starts from the last trade.
    fn start_trailing(&mut self, applied: &AppliedCommand<'_>) {
        if self.terms.trailing_delta != 0 && self.request.stop_price.is_zero() {
            let book = applied.engine.order_book(self.request.instrument);
            self.extreme = self.last_price.or_else(|| book?.last_trade_price());
        }
    }

    fn on_triggered(&mut self, at: CommandPosition) {
        self.phase = OrderPhase::Working;
        let is_stop = self.request.kind.is_contingent();
        self.forget_trades(if is_stop {
            "after it was triggered"
        } else {
            "in the closing auction"
        });
        let mut words = if is_stop { "triggered" } else { "joined the closing auction" }.to_owned();
        let (mut trade, mut price) = (Value::Null, Value::Null);
        if let Some((by, reached)) = self.triggered_by {
            words += &format!(" by trade {by} at {}", short(reached));
            (trade, price) = (json!(by.0), text(reached));
        }
        if let Some(extreme) = self.extreme.filter(|_| self.terms.trailing_delta != 0) {
            words += &format!(", its extreme was {}", short(extreme));
        }
        let extreme = self.extreme.map_or(Value::Null, text);
        let details = [("trade", trade), ("price", price), ("extreme", extreme)];
        self.add_step(at, "triggered", words, details);
    }

    fn on_closed(&mut self, it: &OrderClosed, at: CommandPosition) {
        self.last_open_phase = self.phase;
        self.phase = OrderPhase::Closed(it.status, it.reason);
        self.executed = it.cumulative_quantity;
        self.executed_quote = it.cumulative_quote;
        self.prevented = it.prevented_quantity;
        let status = it.status.as_str().to_ascii_lowercase().replace('_', " ");
        let mut words = format!("{status}: {}", it.reason.text());
        if !it.cancel_client_order_id.is_empty() {
            words += &format!(", by the cancel {}", it.cancel_client_order_id);
        }
        words += &format!("; executed {}", short(it.cumulative_quantity));
        let details = [
            ("status", json!(it.status.as_str())),
            ("reason", json!(it.reason.as_str())),
            ("cumulativeQuantity", text(it.cumulative_quantity)),
            ("cumulativeQuote", text(it.cumulative_quote)),
            ("preventedQuantity", text(it.prevented_quantity)),
            ("cancelClientOrderId", json!(it.cancel_client_order_id.as_str())),
        ];
        self.add_step(at, "closed", words, details);
    }

    /// Handles an event about the other orders of its list.
    pub(super) fn on_list_event(&mut self, event: &Event, applied: &AppliedCommand<'_>) {
        let Some(list) = &self.list else { return };
        let is_other = |order: &OrderId| list.others.contains(order);
        let (other, words) = match event {
            Event::OrderListDone(it) if it.list == list.id => {
                (OrderId::NONE, "its list is done: no order of it is open".to_owned())
            }
            Event::OrderFilled(it) if is_other(&it.order) && it.status == OrderStatus::Filled => {
                self.is_working_order_filled = true;
                (it.order, format!("#{} of its list was filled", it.order))
            }
            Event::OrderTriggered(it) if is_other(&it.order) => {
                (it.order, format!("#{} of its list was triggered", it.order))
            }
            Event::OrderActivated(it) if is_other(&it.order) => {
                (it.order, format!("#{} of its list was activated", it.order))
            }
            Event::OrderClosed(it) if is_other(&it.order) => {
                (it.order, format!("#{} of its list was closed: {}", it.order, it.reason.text()))
            }
            _ => return,
        };
        self.add_step(applied.at, "list", words, [("order", json!(other.0))]);
    }

    pub(super) fn on_phase(&mut self, event: &Event, applied: &AppliedCommand<'_>) {
        let (at, own) = (applied.at, self.request.instrument);
        match event {
            Event::InstrumentStatusSet(it) if it.instrument == own => {
                let words = format!("{} is {} now", self.symbol, it.status);
                self.add_step(at, "status", words, [("status", json!(it.status.as_str()))]);
            }
            Event::TradingInterrupted(it) if it.instrument == own => {
                let words = format!(
                    "trading was interrupted: {} is outside of the band around {}",
                    short(it.price),
                    short(it.reference)
                );
                let details = [("price", text(it.price)), ("reference", text(it.reference))];
                self.add_step(at, "interrupted", words, details);
            }
            _ => {}
        }
    }

    /// Records a rejected command that referred to the order.
    pub(super) fn on_rejection(&mut self, applied: &AppliedCommand<'_>) {
        let rejected = applied.events.iter().find_map(|event| match event {
            Event::CommandRefused(it) => Some(*it),
            _ => None,
        });
        let Some(CommandRefused { part, reason }) = rejected else { return };
        let Some((account, named, client_order_id)) = named(applied.command) else { return };
        let is_named = match named {
            OrderId::NONE => client_order_id == self.request.client_order_id,
            named => named == self.order,
        };
        if part == CommandPart::New || account != self.request.account || !is_named {
            return;
        }
        let kind = Command::kind_name(applied.command.kind()).unwrap_or("command");
        let words = format!("{kind} was rejected: {}", reason.text());
        let details = [("command", json!(kind)), ("reason", json!(reason.as_str()))];
        self.add_step(applied.at, "commandRefused", words, details);
    }

    /// Records that the cancel of a cancel-replace failed, and the new order was placed anyway.
    pub(super) fn cancel_failed(&mut self, rejected: Option<CommandRefused>, at: CommandPosition) {
        let Some(rejected) = rejected.filter(|it| it.part == CommandPart::Cancel) else { return };
        self.checks.passed.retain(|check| *check != super::checks::CANCEL_NAME);
        let words = format!("the cancel before it was rejected: {}", rejected.reason.text());
        self.add_step(at, "cancelRefused", words, [("reason", json!(rejected.reason.as_str()))]);
    }
}

/// The open order that a command refers to: its account, and its id or client order id.
fn named(command: &Command) -> Option<(AccountId, OrderId, command::ClientOrderId)> {
    match command.plain().as_ref().unwrap_or(command) {
        Command::CancelOrder(it) => Some((it.account, it.order, Text::EMPTY)),
        Command::CancelNamedOrder(it) => Some((it.account, it.order, it.client_order_id)),
        Command::AmendOrder(it) => Some((it.account, it.order, it.client_order_id)),
        Command::ModifyOrder(it) => Some((it.account, it.order, it.client_order_id)),
        Command::ModifyContractOrder(it) => Some((it.account, it.order, it.client_order_id)),
        Command::ReplaceOrder(it) => Some((it.account, it.order, Text::EMPTY)),
        Command::CancelReplace(it) => {
            let order = (it.cancel_order, it.cancel_original_client_order_id);
            Some((it.request.account, order.0, order.1))
        }
        _ => None,
    }
}

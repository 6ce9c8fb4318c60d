//! Sorts the events of lost commands into the lists of `lost.json`.

use std::collections::BTreeMap;

use engine::Engine;
use protocol::command::OrderRequest;
use protocol::event::{OrderClosed, OrderFilled};
use protocol::futures::{AlgoAccepted, AlgoChanged, AlgoStatus, PositionCause, PositionChanged};
use protocol::names::Names;
use protocol::{AccountId, AlgoId, Event, OrderId, Price, Quantity, QuantityUnit, Stamp};
use serde_json::{Value, json};
use story::Story;

/// The lists of each account.
pub const LISTS: [&str; 8] =
    ["orders", "algoOrders", "fills", "cancels", "amendments", "transfers", "payments", "other"];

/// The place of an entry in one of its account's lists.
type Place = (AccountId, usize);

#[derive(Default)]
pub(super) struct LostChanges {
    /// By account name, and then by the names in [`LISTS`].
    pub(super) accounts: BTreeMap<String, BTreeMap<&'static str, Vec<Value>>>,
    /// The changes that belong to no account.
    pub(super) exchange: Vec<Value>,
    /// Prices and trades from another market. They are only counted, because the source sends new ones.
    pub(super) market_updates: u64,
    names: Names,
    story: Story,
    /// The time of the current command.
    time: Stamp,
    /// The new primary does not have these at all, so a later change only updates their entry.
    orders: BTreeMap<OrderId, Place>,
    algo_orders: BTreeMap<AlgoId, Place>,
}

impl LostChanges {
    pub(super) fn learn_names(&mut self, engine: &Engine) {
        let mut events = Vec::new();
        engine.describe(&mut events);
        for event in &events {
            self.names.learn(event);
            self.story.line(event);
        }
    }

    /// The match has no catch-all arm, so that a new kind of event cannot be forgotten.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn add(&mut self, event: &Event) {
        self.names.learn(event);
        match event {
            Event::CommandBegan(began) => self.time = began.stamp,
            Event::OrderAccepted(accepted) => self.add_order(accepted.order, &accepted.request),
            Event::OrderAcceptedWithTerms(accepted) => {
                self.add_order(accepted.order, &accepted.request);
            }
            Event::AlgoAccepted(accepted) => self.add_algo_order(accepted),
            Event::AlgoChanged(changed) => self.change_algo_order(changed, event),
            Event::OrderFilled(fill) => self.add_fill(fill),
            Event::OrderClosed(closed) => self.close_order(closed),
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
                    "asset": self.names.asset(transfer.asset),
                    "amount": transfer.amount.to_string(),
                });
                self.push(transfer.account, "transfers", entry);
            }
            Event::FundsMoved(moved) => {
                let entry = json!({
                    "from": self.names.asset(moved.from),
                    "to": self.names.asset(moved.to),
                    "amount": moved.amount.to_string(),
                });
                self.push(moved.account, "transfers", entry);
            }
            Event::PositionChanged(changed) => self.add_payment(changed, event),

            Event::OrderTriggered(order) => self.add_text(order.account, event),
            Event::OrderActivated(order) => self.add_text(order.account, event),
            Event::OrderPegged(order) => self.add_text(order.account, event),
            Event::OrderRefused(order) => self.add_text(order.account, event),
            Event::OrderDetailsChanged(order) => self.add_text(order.account, event),
            Event::OrderRenamed(order) => self.add_text(order.account, event),
            Event::TrailingStarted(order) => self.add_text(order.account, event),
            Event::OrderListAccepted(list) => self.add_text(list.account, event),
            Event::AlgoActivated(algo) => self.add_text(algo.account, event),
            Event::CountdownSet(countdown) => self.add_text(countdown.account, event),
            Event::LiquidationBegan(position) => self.add_text(position.account, event),
            Event::PositionTakenOver(position) => self.add_text(position.account, event),
            Event::PositionSettingsSet(setting) => self.add_text(setting.account, event),
            Event::PositionModeSet(setting) => self.add_text(setting.account, event),
            Event::BnbBurnSet(setting) => self.add_text(setting.account, event),
            Event::FeesSet(setting) => self.add_text(setting.account, event),
            Event::RiskLimitsSet(setting) => self.add_text(setting.account, event),
            Event::KillSwitchSet(setting) => self.add_text(setting.account, event),
            Event::AccountDefined(defined) => self.add_text(defined.account, event),
            Event::LoanChanged(loan) => self.add_text(loan.account, event),
            Event::BorrowFeeCharged(fee) => self.add_text(fee.account, event),
            Event::MarginCalled(call) => self.add_text(call.account, event),
            Event::BuyInSet(buy_in) => self.add_text(buy_in.account, event),
            Event::BuyInEnded(buy_in) => self.add_text(buy_in.account, event),
            Event::KeyAdded(key) => self.add_text(key.account, event),
            Event::KeyRemoved(key) => self.add_text(key.account, event),
            Event::MatchPrevented(prevented) => self.add_text(prevented.taker_account, event),

            Event::RulesSet(_)
            | Event::AssetDefined(_)
            | Event::InstrumentDefined(_)
            | Event::ContractDefined(_)
            | Event::InstrumentStatusSet(_)
            | Event::RateLimitSet(_)
            | Event::VenueLimitsSet(_)
            | Event::IdempotencyWindowSet(_)
            | Event::TradingRulesSet(_)
            | Event::CalendarSet(_)
            | Event::TradingCalendarSet(_)| Event::TradingDaySet(_) | Event::TradingDayEnded(_)
            | Event::CommissionAssetSet(_)
            | Event::MarginRatesSet(_)
            | Event::LendingTermsSet(_)
            | Event::TradingInterrupted(_)
            | Event::RoundBegan(_)
            | Event::AuctionUncrossed(_)
            | Event::DelistingScheduled(_)
            | Event::InstrumentDelisted(_)
            | Event::SyntheticHistorySet(_)
            | Event::SyntheticBookSet(_)
            | Event::PriceModelSet(_)
            | Event::MirrorSet(_)
            | Event::FundingSettled(_)
            | Event::OrderIdsSkipped(_)
            | Event::Promoted(_) => self.add_text(AccountId::NONE, event),
            // An operator's price stays until it is released, unlike one from a source.
            Event::ContractPricesSet(prices) if prices.is_pinned => {
                self.add_text(AccountId::NONE, event);
            }

            Event::ContractPricesSet(_) | Event::SourceTraded(_) | Event::MirrorWithdrawn(_) => {
                self.market_updates += 1;
            }

            // These follow from the listed changes, or describe them further.
            Event::BalanceChanged(_)
            | Event::BookChanged(_)
            | Event::Trade(_)
            | Event::OrderListDone(_)
            | Event::IcebergRefilled(_)
            | Event::IndicativeChanged(_)
            | Event::OrderRequeued(_)
            | Event::ImpactChanged(_)
            | Event::TradeIdsSkipped(_)
            | Event::ContractTermsSet(_)| Event::OrderDetailsSet(_)
            | Event::ContractOptionsSet(_)
            | Event::ReduceOnlyCut(_)
            | Event::ModifyIdSet(_)
            | Event::ConfigurationRecorded(_)
            // These have changed nothing.
            | Event::CommandAnswered(_)
            | Event::CommandRefused(_)
            | Event::ReplacementRejected(_)
            | Event::MarginLacked(_)
            | Event::OrderTested(_)
            | Event::StateHashed(_)
            // These concern only the old site's own processes and connections.
            | Event::GatewayAdmitted(_)
            | Event::FixSessionUpdated(_)
            | Event::SourcePositionSet(_)
            | Event::ClockMoved(_)
            | Event::Fenced(_) => {}
        }
    }

    fn add_order(&mut self, order: OrderId, request: &OrderRequest) {
        let unit = match request.quantity_unit {
            QuantityUnit::Base => "quantity",
            QuantityUnit::Quote => "quoteOrderQty",
        };
        let entry = json!({
            "orderId": order.0,
            "clientOrderId": request.client_order_id.as_str(),
            "symbol": self.names.symbol(request.instrument),
            "side": request.side.as_str(),
            "type": request.kind.as_str(),
            "price": request.price.to_string(),
            unit: request.quantity.to_string(),
            "status": "NEW",
        });
        let place = self.push(request.account, "orders", entry);
        self.orders.insert(order, place);
    }

    fn add_algo_order(&mut self, accepted: &AlgoAccepted) {
        let request = &accepted.request;
        let entry = json!({
            "algoId": accepted.algo.0,
            "clientAlgoId": request.client_algo_id.as_str(),
            "symbol": self.names.symbol(request.instrument),
            "side": request.side.as_str(),
            "type": request.kind.as_str(),
            "triggerPrice": request.trigger_price.to_string(),
            "quantity": request.quantity.to_string(),
            "status": AlgoStatus::New.as_str(),
        });
        let place = self.push(request.account, "algoOrders", entry);
        self.algo_orders.insert(accepted.algo, place);
    }

    fn change_algo_order(&mut self, changed: &AlgoChanged, event: &Event) {
        if let Some(&place) = self.algo_orders.get(&changed.algo) {
            self.set_status("algoOrders", place, changed.status.as_str());
        } else if matches!(changed.status, AlgoStatus::Canceled | AlgoStatus::Expired) {
            let entry = json!({
                "algoId": changed.algo.0,
                "symbol": self.names.symbol(changed.instrument),
                "status": changed.status.as_str(),
            });
            self.push(changed.account, "cancels", entry);
        } else {
            self.add_text(changed.account, event);
        }
    }

    fn add_fill(&mut self, fill: &OrderFilled) {
        if let Some(&place) = self.orders.get(&fill.order) {
            self.set_status("orders", place, fill.status.as_str());
        }
        let entry = json!({
            "tradeId": fill.trade.0,
            "orderId": fill.order.0,
            "symbol": self.names.symbol(fill.instrument),
            "side": fill.side.as_str(),
            "price": fill.price.to_string(),
            "quantity": fill.quantity.to_string(),
        });
        self.push(fill.account, "fills", entry);
    }

    fn close_order(&mut self, closed: &OrderClosed) {
        if let Some(&place) = self.orders.get(&closed.order) {
            return self.set_status("orders", place, closed.status.as_str());
        }
        let entry = json!({
            "orderId": closed.order.0,
            "symbol": self.names.symbol(closed.instrument),
            "status": closed.status.as_str(),
        });
        self.push(closed.account, "cancels", entry);
    }

    fn add_amendment(
        &mut self,
        account: AccountId,
        order: OrderId,
        price: Option<Price>,
        quantity: Quantity,
    ) {
        if !self.orders.contains_key(&order) {
            let price = price.map(|price| price.to_string());
            let entry =
                json!({ "orderId": order.0, "price": price, "quantity": quantity.to_string() });
            self.push(account, "amendments", entry);
        }
    }

    fn add_payment(&mut self, changed: &PositionChanged, event: &Event) {
        if changed.cause == PositionCause::Fill {
            return;
        }
        let entry = json!({
            "cause": changed.cause.as_str(),
            "symbol": self.names.symbol(changed.instrument),
            "amount": (changed.realised + changed.payment).to_string(),
            "text": self.story.line(event),
        });
        self.push(changed.account, "payments", entry);
    }

    /// Lists an event as `outcry replay` prints it, which leaves secrets out.
    fn add_text(&mut self, account: AccountId, event: &Event) {
        let text = self.story.line(event);
        if account == AccountId::NONE {
            self.exchange.push(json!({ "text": text, "time": self.time_ms() }));
        } else {
            self.push(account, "other", json!({ "text": text }));
        }
    }

    fn set_status(&mut self, list: &'static str, (account, index): Place, status: &str) {
        self.list(account, list)[index]["status"] = status.into();
    }

    fn push(&mut self, account: AccountId, list: &'static str, mut entry: Value) -> Place {
        entry["time"] = self.time_ms().into();
        let list = self.list(account, list);
        list.push(entry);
        (account, list.len() - 1)
    }

    fn list(&mut self, account: AccountId, list: &'static str) -> &mut Vec<Value> {
        let name = self.names.account(account).map(str::to_owned);
        let name = name.unwrap_or_else(|| format!("#{}", account.0));
        let empty_lists = || LISTS.into_iter().map(|list| (list, Vec::new())).collect();
        self.accounts.entry(name).or_insert_with(empty_lists).entry(list).or_default()
    }

    fn time_ms(&self) -> u64 {
        self.time.0 / protocol::MILLISECOND_NS
    }
}

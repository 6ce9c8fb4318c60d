//! The user data events that each event of the log causes.

use accounts::Key;
use gateway_core::state::Views;
use protocol::command::key_permission;
use protocol::event::OrderFilled;
use protocol::futures::{AlgoStatus, PositionCause, PositionChanged};
use protocol::{
    AccountId, AlgoId, Amount, ApiKey, AssetId, Event, OrderId, OrderStatus, Stamp,
    TransferDirection,
};

use super::listen_keys::ListenKeys;
use super::user_payload::{self, AccountUpdate, FUNDING_FEE, OrderUpdate};

/// What an event says that is reported only with a later event of the same command.
#[derive(Debug, Default)]
pub(super) struct UserEvents {
    /// The change of a position by the fill that comes next.
    filled: Option<PositionChanged>,
    /// The client's id for the modification that comes next.
    modify_id: Option<u64>,
    /// A transfer into or out of a wallet, whose new balance comes next.
    transfer: Option<(AccountId, AssetId, Amount)>,
}

impl UserEvents {
    /// Publishes an event to the listeners of its account. The views have already applied it.
    pub(super) fn apply(
        &mut self,
        event: &Event,
        time: Stamp,
        views: &Views,
        keys: &mut ListenKeys,
    ) {
        let out = Output { time, views, keys, modify_id: None };
        match event {
            _ if let Some(opened) = event.opened_order() => out.order(opened.order, "NEW", None),
            Event::OrderFilled(it) => {
                let changed = self.filled.take().filter(|of| of.account == it.account);
                out.trade_lite(it);
                changed.iter().for_each(|it| out.position(it));
                out.order(
                    it.order,
                    "TRADE",
                    Some((it, changed.map_or(Amount::ZERO, |it| it.realised))),
                );
            }
            Event::ModifyIdSet(it) => self.modify_id = Some(it.modify_id),
            Event::OrderAmended(it) => out.order(it.order, "AMENDMENT", None),
            Event::OrderReplaced(it) => {
                Output { modify_id: self.modify_id.take(), ..out }.order(
                    it.order,
                    "AMENDMENT",
                    None,
                );
            }
            Event::OrderClosed(it) => match it.status {
                OrderStatus::Canceled => out.order(it.order, "CANCELED", None),
                _ => out.order(it.order, "EXPIRED", None),
            },
            Event::PositionChanged(it) if it.cause == PositionCause::Fill => {
                self.filled = Some(*it)
            }
            Event::PositionChanged(it) => out.position(it),
            Event::TransferExecuted(it) if views.market.is_wallet(it.asset) => {
                let is_deposit = it.direction == TransferDirection::Deposit;
                self.expect_transfer(it.account, it.asset, it.amount, is_deposit);
            }
            Event::FundsMoved(it) => {
                let is_deposit = views.market.is_wallet(it.to);
                let wallet = if is_deposit { it.to } else { it.from };
                self.expect_transfer(it.account, wallet, it.amount, is_deposit);
            }
            Event::BalanceChanged(it) => {
                let transfer = self.transfer.take_if(|of| (of.0, of.1) == (it.account, it.asset));
                if let Some((account, wallet, change)) = transfer {
                    let reason = if change > Amount::ZERO { "DEPOSIT" } else { "WITHDRAW" };
                    out.account(&AccountUpdate { account, wallet, reason, change, position: None });
                }
            }
            Event::AlgoAccepted(it) => out.algo(it.request.account, it.algo, false),
            Event::AlgoActivated(it) => out.algo(it.account, it.algo, false),
            Event::AlgoChanged(it) => {
                if it.status == AlgoStatus::Triggered {
                    out.algo(it.account, it.algo, true);
                }
                out.algo(it.account, it.algo, false);
            }
            Event::PositionSettingsSet(it) => {
                let Some((_, contract)) = views.market.contract(it.instrument) else { return };
                out.keys.send(it.account, "ACCOUNT_CONFIG_UPDATE", time, &|json| {
                    json.object_field("ac", |json| {
                        json.text_field("s", contract.symbol());
                        json.number_field("l", it.leverage);
                    });
                });
            }
            Event::KeyRemoved(it) => end_keys_of(&it.key, time, keys),
            // The API key was replaced by another with the same text, or may no longer read user data.
            Event::KeyAdded(it) => {
                let listens = |key: &Key| key.may(key_permission::USER_DATA) && key.added != time;
                if !views.accounts.keys.get(&it.key).is_some_and(listens) {
                    end_keys_of(&it.key, time, keys);
                }
            }
            _ => {}
        }
    }

    fn expect_transfer(
        &mut self,
        account: AccountId,
        wallet: AssetId,
        amount: Amount,
        is_deposit: bool,
    ) {
        self.transfer = Some((account, wallet, if is_deposit { amount } else { -amount }));
    }
}

fn end_keys_of(api_key: &ApiKey, time: Stamp, keys: &mut ListenKeys) {
    keys.end(&|key| key.api_keys.contains(api_key), time);
}

/// The destination of one event's messages.
struct Output<'a> {
    time: Stamp,
    views: &'a Views,
    keys: &'a ListenKeys,
    modify_id: Option<u64>,
}

impl Output<'_> {
    /// `fill` is a fill with the profit that it has realised. Spot orders are left out.
    fn order(&self, id: OrderId, execution: &str, fill: Option<(&OrderFilled, Amount)>) {
        let Some(order) = self.views.accounts.any_order(id) else { return };
        let Some((instrument, contract)) = self.views.market.contract(order.instrument) else {
            return;
        };
        let (time, modify_id, is_delisted) = (self.time, self.modify_id, instrument.is_delisted);
        let update = OrderUpdate { order, contract, execution, fill, modify_id, is_delisted, time };
        self.keys.send(order.account, "ORDER_TRADE_UPDATE", self.time, &|json| {
            json.object_field("o", |json| user_payload::order(json, &update, &self.views.accounts));
        });
    }

    fn trade_lite(&self, fill: &OrderFilled) {
        let Some((_, contract)) = self.views.market.contract(fill.instrument) else { return };
        let Some(order) = self.views.accounts.any_order(fill.order) else { return };
        self.keys.send(fill.account, "TRADE_LITE", self.time, &|json| {
            user_payload::trade_lite(json, contract, order, fill)
        });
    }

    fn position(&self, changed: &PositionChanged) {
        let Some((instrument, _)) = self.views.market.contract(changed.instrument) else { return };
        let (reason, change) = match changed.cause {
            PositionCause::Fill | PositionCause::Takeover | PositionCause::Delisting => {
                ("ORDER", Amount::ZERO)
            }
            PositionCause::Funding => (FUNDING_FEE, changed.payment),
            PositionCause::Margin => ("MARGIN_TRANSFER", Amount::ZERO),
            PositionCause::Insurance => ("INSURANCE_CLEAR", changed.payment),
            PositionCause::Operator => ("ADJUSTMENT", changed.payment),
        };
        let (account, wallet) = (changed.account, instrument.quote);
        self.account(&AccountUpdate { account, wallet, reason, change, position: Some(changed) });
    }

    fn account(&self, update: &AccountUpdate<'_>) {
        self.keys.send(update.account, "ACCOUNT_UPDATE", self.time, &|json| {
            json.object_field("a", |json| user_payload::account(json, update, self.views));
        });
    }

    /// `is_triggering`: the status before `TRIGGERED`, in which it has no order yet.
    fn algo(&self, account: AccountId, id: AlgoId, is_triggering: bool) {
        let accounts = &self.views.accounts;
        let Some(futures) = accounts.account(account).map(|it| &it.futures) else { return };
        let Some(algo) = futures.algo(id) else { return };
        let Some((_, contract)) = self.views.market.contract(algo.request.instrument) else {
            return;
        };
        self.keys.send(account, "ALGO_UPDATE", self.time, &|json| {
            let order = accounts.order_of(algo);
            json.object_field("o", |json| {
                user_payload::algo(json, contract, futures, (algo, is_triggering), order.as_deref())
            });
        });
    }
}

//! User data streams: the subscribers of each account, and the events that they get.

mod filter;
pub(crate) mod socket_subscriptions;
#[cfg(test)]
mod tests;

pub(crate) use filter::Filter;

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::facts::BalanceFacts;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::wire::outbox::{Close, Outbox};
use marketdata::Market;
use protocol::command::key_permission;
use protocol::event::CommandBegan;
use protocol::short_sales::{BorrowFeeCharged, MarginCalled};
use protocol::{AccountId, Amount, ApiKey, AssetId, Event, InstrumentId, Stamp, TransferDirection};
use rustc_hash::FxHashMap;
use sbe::Writer;
use websocket::frame::push_text;

use crate::executions::{self, Execution, ListStatus};
use crate::reports::{Report, Reporter};
use crate::sbe_orders;
use accounts::{Accounts, Key, OrderList};
use binance_api::binary::Sbe;
use binance_streams::combined_parts;
use filter::EventAttributes;

/// The limit on a connection's open subscriptions.
pub(crate) const SUBSCRIPTIONS_MAX: usize = 1_000;

/// Writes an event in SBE for the subscription with this id.
type WriteSbe<'a> = &'a dyn Fn(&mut Writer<'_>, u32);

/// How events are wrapped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Wrapper {
    /// `{"subscriptionId":0,"event":{…}}`
    Subscription(u32),
    /// As a stream whose name is a listen key (legacy): the event alone, or in the wrapper of
    /// combined streams.
    Stream { name: Arc<str>, is_combined: bool },
}

/// One subscription to user data.
#[derive(Debug, Clone)]
pub(crate) struct Listener {
    pub outbox: Arc<Outbox>,
    /// Number of the connection.
    pub connection: u64,
    pub wrap: Wrapper,
    pub unit: TimeUnit,
    /// Only a subscription can have SBE, and then its unit is microseconds.
    pub sbe: Option<Sbe>,
    /// The key that opened it. It ends when the key is deleted.
    pub key: ApiKey,
    /// Opened by `userDataStream.subscribe`: `session.logout` ends it.
    pub is_of_logon: bool,
    /// The events that it wants. The termination event is always sent.
    pub filter: Filter,
}

impl Listener {
    fn send(&self, event: &[u8]) {
        match &self.wrap {
            Wrapper::Stream { is_combined: false, .. } => self.outbox.push(&[event]),
            Wrapper::Stream { name, is_combined: true } => {
                self.outbox.push(&combined_parts(name, event));
            }
            Wrapper::Subscription(id) => {
                if let Some(sbe) = self.sbe {
                    return self
                        .outbox
                        .push_framed(false, None, |out| sbe.push_event(out, event, Some(*id)));
                }
                // Nearly every connection has only one subscription.
                if *id == 0 {
                    return self.outbox.push_framed(false, None, |out| {
                        push_text(out, &[b"{\"subscriptionId\":0,\"event\":", event, b"}"]);
                    });
                }
                let mut digits = itoa::Buffer::new();
                let id = digits.format(*id).as_bytes();
                self.outbox.push_framed(false, None, |out| {
                    push_text(out, &[b"{\"subscriptionId\":", id, b",\"event\":", event, b"}"])
                });
            }
        }
    }

    fn end(&self, stamp: Stamp) {
        self.end_with(
            stamp,
            matches!(self.wrap, Wrapper::Stream { .. }).then_some(Close::KeyRevoked),
        );
    }

    fn end_with(&self, stamp: Stamp, close: Option<Close>) {
        let notice = |json: &mut Json| executions::stream_terminated(json, stamp);
        self.send(Json::of(self.unit, notice).as_bytes());
        if let Some(close) = close {
            self.outbox.close(close);
        }
    }
}

/// All listeners, and the events of the current command that are not published yet.
#[derive(Debug, Default)]
pub(crate) struct Users {
    listeners: FxHashMap<AccountId, Vec<Listener>>,
    /// A buffer that is reused for each event.
    scratch: RefCell<Json>,
    reporter: RefCell<Reporter>,
    /// Balances that the current command changed, for accounts that have listeners.
    touched: Vec<(AccountId, AssetId)>,
    /// The changed assets of one account; a reused buffer.
    assets: Vec<AssetId>,
    /// Open listen keys (legacy), with the account and key they were made for.
    pub listen_keys: HashMap<String, (AccountId, ApiKey, Stamp)>,
}

impl Users {
    pub(crate) fn is_idle(&self) -> bool {
        self.listeners.is_empty() && self.listen_keys.is_empty()
    }

    /// Ids of a connection's subscriptions, ascending.
    pub(crate) fn of_connection(&self, connection: u64) -> Vec<u32> {
        let mut ids: Vec<u32> = self
            .listeners
            .values()
            .flatten()
            .filter(|it| it.connection == connection)
            .filter_map(|it| match it.wrap {
                Wrapper::Subscription(id) => Some(id),
                Wrapper::Stream { .. } => None,
            })
            .collect();
        ids.sort_unstable();
        ids
    }

    /// Adds a listener.
    ///
    /// Errors: the connection listens to this account already, or to too many.
    pub(crate) fn subscribe(
        &mut self,
        account: AccountId,
        listener: Listener,
    ) -> Result<(), ApiError> {
        let connection = listener.connection;
        let mut of_account = self.listeners.get(&account).into_iter().flatten();
        if of_account.any(|listener| listener.connection == connection) {
            let text = "User Data Stream subscription already active.";
            return Err(ApiError::new(-2035, text));
        }
        if self.of_connection(connection).len() >= SUBSCRIPTIONS_MAX {
            let text = "Maximum subscription ID reached for this connection.";
            return Err(ApiError::new(-2042, text));
        }
        self.listeners.entry(account).or_default().push(listener);
        Ok(())
    }

    /// Unsubscribes a stream connection from this listen key (legacy).
    pub(crate) fn leave_stream(&mut self, connection: u64, listen_key: &str) {
        let is_meant = |it: &Listener| match &it.wrap {
            Wrapper::Stream { name, .. } => it.connection == connection && **name == *listen_key,
            Wrapper::Subscription(_) => false,
        };
        self.retain(|it| !is_meant(it), None);
    }

    /// Notifies and removes the listeners of a listen key that was closed or has expired.
    pub(crate) fn listen_key_ended(&mut self, listen_key: &str, stamp: Stamp) {
        let is_of_it = |it: &Listener| matches!(&it.wrap, Wrapper::Stream { name, .. } if **name == *listen_key);
        self.retain(|it| !is_of_it(it), Some(stamp));
    }

    /// Turns the combined wrapper on or off for a stream connection.
    pub(crate) fn set_combined(&mut self, connection: u64, is_now_combined: bool) {
        let listeners = self.listeners.values_mut().flatten();
        for listener in listeners.filter(|it| it.connection == connection) {
            if let Wrapper::Stream { is_combined, .. } = &mut listener.wrap {
                *is_combined = is_now_combined;
            }
        }
    }

    /// Ends the subscriptions whose listen keys have expired.
    pub(crate) fn end_listen_keys(&mut self, now: Stamp) {
        let over = self.listen_keys.iter().filter(|(_, (_, _, ends))| *ends <= now);
        let over: Vec<String> = over.map(|(listen_key, _)| listen_key.clone()).collect();
        for listen_key in over {
            self.listen_keys.remove(&listen_key);
            self.listen_key_ended(&listen_key, now);
        }
    }

    /// Ends every stream and closes its connection, because some clients ignore the termination event.
    pub(crate) fn close_all(&mut self, stamp: Stamp, reason: Close) {
        for listener in self.listeners.drain().flat_map(|(_, listeners)| listeners) {
            listener.end_with(stamp, Some(reason));
        }
    }

    /// Removes the listeners of a closed connection.
    pub(crate) fn disconnected(&mut self, connection: u64) {
        self.retain(|it| it.connection != connection, None);
    }

    /// Ends the subscriptions that a deleted key opened.
    pub(crate) fn key_removed(&mut self, key: &ApiKey, stamp: Stamp) {
        self.retain(|it| it.key != *key, Some(stamp));
        self.listen_keys.retain(|_, (_, of, _)| of != key);
    }

    /// Removes the listeners that `keep` rejects. If `notify_at` is set, they get a termination event with
    /// that time.
    fn retain(&mut self, keep: impl Fn(&Listener) -> bool, notify_at: Option<Stamp>) {
        self.listeners.retain(|_, listeners| {
            listeners.retain(|listener| {
                let is_kept = keep(listener);
                if let (false, Some(stamp)) = (is_kept, notify_at) {
                    listener.end(stamp);
                }
                is_kept
            });
            !listeners.is_empty()
        });
    }

    /// Sends an event to each listener of the account whose filter accepts it. Listeners with the same time unit share
    /// its encoding.
    fn send(&self, account: AccountId, about: EventAttributes<'_>, write: impl Fn(&mut Json)) {
        self.send_encoded(account, &about, &write, None);
    }

    /// Like `send`. `write_sbe` writes the event for a subscription id directly, so that it is not translated from JSON.
    #[inline(always)]
    fn send_encoded(
        &self,
        account: AccountId,
        about: &EventAttributes<'_>,
        write: &dyn Fn(&mut Json),
        write_sbe: Option<WriteSbe<'_>>,
    ) {
        let Some(listeners) = self.listeners.get(&account) else { return };
        let mut json = self.scratch.borrow_mut();
        let mut encoded_in = None;
        for listener in listeners {
            if !listener.filter.accepts(about) {
                continue;
            }
            if let (&Wrapper::Subscription(id), Some(sbe), Some(write)) =
                (&listener.wrap, listener.sbe, write_sbe)
            {
                let frame = |out: &mut Vec<u8>| sbe.push_frame(out, |writer| write(writer, id));
                listener.outbox.push_framed(false, None, frame);
                continue;
            }
            if encoded_in.replace(listener.unit) != Some(listener.unit) {
                json.reset(listener.unit);
                json.object(write);
            }
            listener.send(json.bytes());
        }
    }

    /// Publishes an event of this command to the affected accounts. The views have already applied
    /// it.
    #[inline]
    pub(crate) fn apply(
        &mut self,
        event: &Event,
        command: &CommandBegan,
        accounts: &Accounts,
        market: &Market,
    ) {
        match event {
            // The most frequent event causes no report.
            Event::BalanceChanged(changed) => {
                self.touch_asset(changed.account, changed.asset, market)
            }
            _ if self.reporter.get_mut().ignores(event) || self.is_idle() => {}
            _ => self.report(event, command, accounts, market),
        }
    }

    #[inline]
    fn touch_asset(&mut self, account: AccountId, asset: AssetId, market: &Market) {
        let balance = (account, asset);
        if !self.touched.iter().rev().take(4).any(|known| *known == balance)
            && self.listeners.contains_key(&account)
            && market.is_spot_asset(asset)
        {
            self.touched.push(balance);
        }
    }

    #[inline(never)]
    fn report(
        &mut self,
        event: &Event,
        command: &CommandBegan,
        accounts: &Accounts,
        market: &Market,
    ) {
        let CommandBegan { sequence, stamp, .. } = *command;
        if let Some(account) = event.account_in_mass_report(command) {
            for listener in self.listeners.get(&account).into_iter().flatten() {
                listener.outbox.raise_limits();
            }
        }
        let publish = &mut |report: Report<'_>| match report {
            Report::Execution(execution) => self.publish_execution(execution, market),
            Report::List(list, status) => self.publish_list(list, status, stamp, market),
        };
        self.reporter.borrow_mut().apply(event, (sequence, stamp), accounts, market, publish);
        match event {
            Event::OrderAccepted(it) => {
                self.touch(it.request.account, it.request.instrument, market);
            }
            Event::OrderAcceptedWithTerms(it) => {
                self.touch(it.request.account, it.request.instrument, market);
            }
            Event::OrderActivated(it) => self.touch(it.account, it.instrument, market),
            Event::OrderFilled(it) => self.touch(it.account, it.instrument, market),
            Event::OrderAmended(it) => self.touch(it.account, it.instrument, market),
            Event::OrderReplaced(it) => self.touch(it.account, it.instrument, market),
            Event::OrderClosed(it) => self.touch(it.account, it.instrument, market),
            Event::TransferExecuted(it) => {
                let delta = match it.direction {
                    TransferDirection::Deposit => it.amount,
                    TransferDirection::Withdrawal => Amount(-it.amount.0),
                };
                self.publish_delta(it.account, it.asset, delta, stamp, market);
            }
            // Only the spot side of a transfer to or from a futures wallet is shown.
            Event::FundsMoved(it) => match market.is_wallet(it.to) {
                true => {
                    self.publish_delta(it.account, it.from, Amount(-it.amount.0), stamp, market)
                }
                false => self.publish_delta(it.account, it.to, it.amount, stamp, market),
            },
            // A revert sets a debt without a change of the balance.
            Event::LoanChanged(loan) => self.touch_asset(loan.account, loan.asset, market),
            Event::BorrowFeeCharged(charged) => self.publish_borrow_fee(charged, stamp, market),
            Event::MarginCalled(call) => self.publish_margin_call(call, stamp, market),
            Event::KeyRemoved(it) => self.key_removed(&it.key, stamp),
            // The key was replaced by another with the same text, or may no longer read user data.
            Event::KeyAdded(it) => {
                let key = accounts.keys.get(&it.key);
                let listens = |key: &Key| key.may(key_permission::USER_DATA) && key.added != stamp;
                if !key.is_some_and(listens) {
                    self.key_removed(&it.key, stamp);
                }
            }
            _ => {}
        }
    }

    /// Publishes a deposit or a withdrawal, unless it is one of a futures wallet.
    fn publish_delta(
        &self,
        account: AccountId,
        asset: AssetId,
        delta: Amount,
        stamp: Stamp,
        market: &Market,
    ) {
        let Some(name) = market.asset(asset).filter(|_| !market.is_wallet(asset)) else { return };
        let assets = &[asset];
        let about =
            EventAttributes { event: "balanceUpdate", assets, ..EventAttributes::default() };
        self.send(account, about, |json| {
            executions::balance_update(json, name.as_str(), delta, stamp)
        });
    }

    fn publish_borrow_fee(&self, charged: &BorrowFeeCharged, stamp: Stamp, market: &Market) {
        let Some(stock) = market.instrument(charged.instrument) else { return };
        let assets = &[charged.asset];
        let about =
            EventAttributes { event: "balanceUpdate", assets, ..EventAttributes::default() };
        self.send(charged.account, about, |json| {
            executions::balance_update(json, stock.definition.quote.as_str(), -charged.fee, stamp);
            json.text_field("borrowFeeOf", stock.symbol());
        });
    }

    fn publish_margin_call(&self, call: &MarginCalled, stamp: Stamp, market: &Market) {
        let Some(name) = market.asset(call.asset) else { return };
        let assets = &[call.asset];
        let about = EventAttributes { event: "marginCall", assets, ..EventAttributes::default() };
        self.send(call.account, about, |json| {
            executions::margin_call(json, name.as_str(), call, stamp)
        });
    }

    fn publish_execution(&self, execution: &Execution<'_>, market: &Market) {
        let order = execution.order;
        let Some(instrument) = market.instrument(order.instrument) else { return };
        let about = EventAttributes {
            event: "executionReport",
            instrument: Some(order.instrument),
            execution: Some(execution.kind),
            ..EventAttributes::default()
        };
        let symbol = &instrument.definition.symbol;
        let write = |json: &mut Json| executions::execution(json, execution, symbol);
        let write_sbe =
            |writer: &mut Writer<'_>, id| sbe_orders::execution(writer, execution, symbol, id);
        self.send_encoded(order.account, &about, &write, Some(&write_sbe));
    }

    fn publish_list(&self, list: &OrderList, status: ListStatus, stamp: Stamp, market: &Market) {
        let instrument = market.instrument(list.instrument);
        let symbol = instrument.map_or("", |it| it.definition.symbol.as_str());
        let instrument = Some(list.instrument);
        let about =
            EventAttributes { event: "listStatus", instrument, ..EventAttributes::default() };
        self.send(list.account, about, |json| {
            executions::list_status(json, symbol, list, status, stamp);
        });
    }

    /// Marks both assets of an instrument as possibly changed.
    fn touch(&mut self, account: AccountId, instrument: InstrumentId, market: &Market) {
        if !self.listeners.contains_key(&account) {
            return;
        }
        if let Some(instrument) = market.instrument(instrument) {
            let (base, quote) = (instrument.base, instrument.quote);
            self.touched
                .extend_from_slice(&[(account, base.min(quote)), (account, base.max(quote))]);
        }
    }

    /// Sends one balance message per account. Called when the command's balances are final.
    #[inline]
    pub(crate) fn settle(&mut self, stamp: Stamp, accounts: &Accounts, market: &Market) {
        if !self.touched.is_empty() {
            self.publish_balances(stamp, accounts, market);
        }
    }

    #[inline(never)]
    fn publish_balances(&mut self, stamp: Stamp, accounts: &Accounts, market: &Market) {
        let mut touched = std::mem::take(&mut self.touched);
        let mut assets = std::mem::take(&mut self.assets);
        // Without a trade they are in order already.
        if !touched.is_sorted_by(|first, second| first < second) {
            touched.sort_unstable();
            touched.dedup();
        }
        for of_account in touched.chunk_by(|a, b| a.0 == b.0) {
            let Some(account) = of_account.first().and_then(|it| accounts.account(it.0)) else {
                continue;
            };
            assets.clear();
            assets.extend(of_account.iter().map(|it| it.1));
            let event = "outboundAccountPosition";
            let about = EventAttributes { event, assets: &assets, ..EventAttributes::default() };
            let balance = |asset: &AssetId| BalanceFacts::of(accounts, account, *asset, market);
            let updated = account.updated;
            let write = |json: &mut Json| {
                executions::account_position(json, stamp, updated, assets.iter().map(balance))
            };
            let write_sbe = |writer: &mut Writer<'_>, id| {
                let balances = assets.iter().map(balance);
                sbe_orders::account_position(writer, (stamp, updated), balances, id);
            };
            self.send_encoded(account.id, &about, &write, Some(&write_sbe));
        }
        touched.clear();
        (self.touched, self.assets) = (touched, assets);
    }
}

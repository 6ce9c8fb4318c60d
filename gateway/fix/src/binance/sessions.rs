//! The logged-on sessions of all accounts, and their handling of the core's notifications.

use std::cell::OnceCell;

use binance_api::endpoint::Caller;
use binance_spot::reports::{ListStatus, Report, Reporter};
use binance_spot::session_request::CommandErrors;
use fix::{Message, msg_type, tag};
use gateway_core::StopNotice;
use gateway_core::state::{ClientApi, OrderState};
use gateway_core::wire::outbox::Close;
use protocol::event::CommandBegan;
use protocol::{AccountId, ApiKey, Event, OrderId, OrderStatus, Origin, Stamp};
use rustc_hash::FxHashMap;

use super::reports::{ListReport, execution_report};
use super::responses::Response;
use super::sbe_reports;
use super::sender::Sender;
use crate::Role;
use crate::session::{STOP_HEADLINE, machine_time};

/// A logged-on session, as the others and the events see it.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) connection: u64,
    pub(super) role: Role,
    pub(super) caller: Caller,
    pub(super) wants_only_acks: bool,
    pub(super) sender: Sender,
}

/// The Binance FIX sessions of one order thread.
#[derive(Debug, Default)]
pub(super) struct Sessions {
    /// No list is empty.
    by_account: FxHashMap<AccountId, Vec<Entry>>,
    reporter: Reporter,
    /// By their request number. The core reuses these numbers, so `server.pending_max` bounds the entries.
    awaited: FxHashMap<u32, AwaitedCommand>,
    /// The current command, if it was awaited, until its response is complete.
    current: Option<AwaitedCommand>,
    /// An order that the current command has amended.
    amended: Option<OrderId>,
    /// The SendingTime of the reports of the current batch of events. They are written together.
    sending_time: OnceCell<Stamp>,
    has_announced_stop: bool,
}

/// A command of a session that wants only acknowledgments, or a cancel-replace whose cancel may fail.
#[derive(Debug)]
pub(super) struct AwaitedCommand {
    pub(super) origin: Origin,
    pub(super) session: u32,
    pub(super) connection: u64,
    /// The fields of that cancel-replace.
    pub(super) replace: Option<Vec<u8>>,
}

impl Sessions {
    pub(super) fn add(&mut self, entry: Entry) {
        self.by_account.entry(entry.caller.account).or_default().push(entry);
    }

    pub(super) fn remove(&mut self, account: AccountId, connection: u64) {
        let Some(entries) = self.by_account.get_mut(&account) else { return };
        entries.retain(|it| it.connection != connection);
        if entries.is_empty() {
            self.by_account.remove(&account);
        }
    }

    /// Remembers a command that a session has sent with this request number.
    pub(super) fn await_command(&mut self, request: u32, command: AwaitedCommand) {
        self.awaited.insert(request, command);
    }

    /// Sends the OrderCancelReject of the current command, if that goes on to place an order.
    fn reject_cancel(&self, event: &Event, now: Stamp) {
        let Some(AwaitedCommand { connection, replace: Some(request), .. }) = &self.current else {
            return;
        };
        let Some(error) = CommandErrors::of_cancel(event) else { return };
        if let Some(Entry { sender, .. }) = self.all().find(|it| it.connection == *connection) {
            Response { request: &Message::parse(request), sender, now }.cancel_rejected(&error);
        }
    }

    /// The connection that wants the acknowledgments of the current command.
    fn acknowledged(&self) -> Option<u64> {
        self.current.as_ref().map(|it| it.connection)
    }

    // Not inlined, so that the events without a report pay only for the caller's checks.
    #[inline(never)]
    fn report(&mut self, event: &Event, command: &CommandBegan, state: &OrderState) {
        if let Some(account) = event.account_in_mass_report(command) {
            for entry in self.by_account.get(&account).into_iter().flatten() {
                entry.sender.raise_limits();
            }
        }
        let (mut reporter, stamp) = (self.reporter, command.stamp);
        let acknowledged = self.acknowledged().filter(|_| is_acknowledgment(event));
        let publish = &mut |report: Report<'_>| {
            if !matches!(report, Report::List(_, ListStatus::Updated)) {
                self.publish(report, acknowledged, stamp, state);
            }
        };
        reporter.apply(event, (command.sequence, stamp), &state.accounts, &state.market, publish);
        self.reporter = reporter;
    }

    /// Sends a report to its account's sessions. `acknowledged` gets it even if it wants only acknowledgments.
    fn publish(
        &self,
        report: Report<'_>,
        acknowledged: Option<u64>,
        stamp: Stamp,
        state: &OrderState,
    ) {
        let (account, instrument) = match report {
            Report::Execution(it) => (it.order.account, it.order.instrument),
            Report::List(list, _) => (list.account, list.instrument),
        };
        let Some(entries) = self.by_account.get(&account) else { return };
        let Some(instrument) = state.market.instrument(instrument) else { return };
        let symbol = &instrument.definition.symbol;
        let wants = |it: &&Entry| {
            it.role != Role::MarketData
                && (!it.wants_only_acks || acknowledged == Some(it.connection))
        };
        for Entry { sender, .. } in entries.iter().filter(wants) {
            match report {
                Report::Execution(execution) => sender.send_report(
                    *self.sending_time.get_or_init(machine_time),
                    |fields| execution_report(fields.0, execution, symbol),
                    |out, is_mini| match is_mini {
                        true => sbe_reports::acknowledgment(out, execution, symbol),
                        false => sbe_reports::execution_report(out, execution, symbol),
                    },
                ),
                Report::List(list, status) => {
                    let symbol = symbol.as_str();
                    let report =
                        ListReport { list, status, stamp, symbol, accounts: &state.accounts };
                    sender.send_event(msg_type::LIST_STATUS, |fields| report.write(fields));
                }
            }
        }
    }

    /// In FIX, every amend of a list's order ends with a ListStatus. A user data stream has one only for a new id.
    fn publish_amended_list(&mut self, stamp: Stamp, state: &OrderState) {
        let order = self.amended.take().and_then(|it| state.accounts.order(it));
        if let Some(list) = order.and_then(|it| state.accounts.list_of(it)).filter(|it| !it.is_done)
        {
            self.publish(
                Report::List(list, ListStatus::Updated),
                self.acknowledged(),
                stamp,
                state,
            );
        }
    }

    fn all(&self) -> impl Iterator<Item = &Entry> {
        self.by_account.values().flatten()
    }

    /// Ends the sessions of a key that was deleted or replaced, or that has lost their permission.
    fn key_changed(&self, name: &ApiKey, state: &OrderState) {
        let key = state.accounts.keys.get(name);
        for entry in self.all().filter(|it| it.caller.key == *name) {
            if !key.is_some_and(|key| key.added == entry.caller.since && entry.role.admits(key)) {
                entry.sender.log_out("The API key is no longer valid.");
            }
        }
    }
}

/// Whether an event is the direct result of a request, and not of matching.
fn is_acknowledgment(event: &Event) -> bool {
    match event {
        Event::OrderClosed(it) => it.status == OrderStatus::Canceled,
        Event::OrderAmended(_) | Event::OrderListDone(_) => true,
        _ => event.opened_order().is_some(),
    }
}

impl ClientApi<OrderState> for Sessions {
    fn is_idle(&self) -> bool {
        self.by_account.is_empty()
    }

    fn began(&mut self, command: &CommandBegan, _: &OrderState) {
        let sender = |it: Origin| (it.node, it.slot, it.incarnation);
        let is_awaited = self.awaited.get(&command.request).is_some_and(|it| {
            (it.session, sender(it.origin)) == (command.session, sender(command.origin))
        });
        self.current = if is_awaited { self.awaited.remove(&command.request) } else { None };
        self.amended = None;
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, state: &OrderState) {
        match event {
            // The most frequent event causes no report.
            Event::BalanceChanged(_) => return,
            Event::KeyRemoved(it) => self.key_changed(&it.key, state),
            Event::KeyAdded(it) => self.key_changed(&it.key, state),
            Event::CommandRefused(_) => self.reject_cancel(event, command.stamp),
            Event::OrderAmended(it) => self.amended = Some(it.order),
            Event::CommandAnswered(_) => {
                self.publish_amended_list(command.stamp, state);
                self.current = None;
            }
            // Only the session that sent a rejected order is told, with the error.
            Event::ReplacementRejected(_) => return,
            _ => {}
        }
        if !self.reporter.ignores(event) {
            self.report(event, command, state);
        }
    }

    fn batch_ended(&mut self, _: &OrderState) {
        self.sending_time.take();
    }

    fn end_user_streams(&mut self, _: Stamp, reason: Close) {
        let with_reports = self.all().filter(|it| it.role != Role::MarketData);
        with_reports.for_each(|it| it.sender.log_out(reason.frame().1));
    }

    fn end_market_streams(&mut self, _: Stamp, reason: Close) {
        let sessions = self.all().filter(|session| session.role == Role::MarketData);
        sessions.for_each(|session| session.sender.log_out(reason.frame().1));
    }

    fn announce_stop(&mut self, _: StopNotice) {
        self.has_announced_stop = true;
        for Entry { sender, .. } in self.all() {
            sender.send(msg_type::NEWS, |fields| _ = fields.text(tag::HEADLINE, STOP_HEADLINE));
        }
    }

    fn shut_down(&mut self, now: Stamp) {
        if !self.has_announced_stop {
            self.announce_stop(StopNotice::immediate(now));
        }
        self.all().for_each(|session| session.sender.log_out("The server is shutting down."));
    }
}

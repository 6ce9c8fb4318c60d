//! Cancel on disconnect in a cluster. The command may reach the log long after the client has placed new orders on
//! another node, so it names the orders that it is for.
//!
//! Those are the account's open orders at the close, without the [late ones](super::late_orders). Orders that were still
//! on their way get a second cancel.

use std::collections::VecDeque;
use std::time::Instant;

use protocol::command::CancelProtectedOrders;
use protocol::event::CommandBegan;
use protocol::fix_session::FixSessionAction;
use protocol::{AccountId, Command, Event, OpenedOrder, OrderId, Origin, RejectReason, Stamp};

use super::late_orders::LateOrders;
use super::link::{Link, with_commands};
use super::pending::NO_REQUEST;

/// A disconnect whose cancel has no result yet.
#[derive(Debug)]
struct Disconnect {
    account: AccountId,
    /// Orders of other nodes are protected if they are older than this.
    closed: Stamp,
    /// The number of its last command, once that is sent. The orders of this gateway that come before are protected.
    number: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct ClusterCancels {
    pub(super) late: LateOrders,
    disconnects: Vec<Disconnect>,
    unsent: VecDeque<CancelProtectedOrders>,
    /// The current command follows a lost one, so both are sent again.
    is_sent_again: bool,
}

impl ClusterCancels {
    pub(super) fn new(last_order: OrderId) -> ClusterCancels {
        ClusterCancels { late: LateOrders::new(last_order), ..ClusterCancels::default() }
    }

    pub(super) fn add(&mut self, account: AccountId, closed: Stamp) {
        for orders in self.late.all_others(account, Instant::now()) {
            self.unsent.push_back(cancel(account, *orders.start(), *orders.end()));
        }
        self.disconnects.push(Disconnect { account, closed, number: None });
    }

    /// Sends as many cancels as the ring has room for.
    pub(super) fn send(&mut self, link: &mut dyn Link) {
        while let Some(&next) = self.unsent.front() {
            let mut command = Command::from(next);
            if link.send(&mut command).is_err() {
                return;
            }
            self.unsent.pop_front();
            if self.unsent.is_empty() {
                for disconnect in &mut self.disconnects {
                    disconnect.number.get_or_insert(command.envelope().origin.number);
                }
            }
        }
    }

    /// `own` is the origin of this gateway's commands.
    pub(super) fn apply_all(&mut self, events: &[Event], first: &CommandBegan, own: Origin) {
        let now = Instant::now();
        for (event, command) in with_commands(events, first) {
            let is_own = command.origin == Origin { number: command.origin.number, ..own };
            self.apply(event, command, is_own, now);
        }
    }

    fn order_opened(&mut self, opened: OpenedOrder<'_>, command: &CommandBegan, is_own: bool) {
        let account = opened.request.account;
        if self.late.order_arrived(opened.order, account, is_own) {
            return;
        }
        let is_protected = self.disconnects.iter().any(|disconnect| {
            disconnect.account == account && (is_own || command.stamp < disconnect.closed)
        });
        if is_protected {
            self.unsent.push_back(cancel(account, opened.order, opened.order));
        }
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, is_own: bool, now: Instant) {
        if let Some(opened) = event.opened_order() {
            return self.order_opened(opened, command, is_own);
        }
        match event {
            Event::CommandBegan(_) => {
                self.late.command_arrived(command.stamp, now);
                self.is_sent_again = false;
                if self.late.is_recovering(now) {
                    // The time of each close is unknown, also if catching up takes longer than the recovery.
                    self.disconnects.iter_mut().for_each(|disconnect| disconnect.closed = Stamp(0));
                }
            }
            Event::CommandRefused(rejected) => {
                self.is_sent_again = rejected.reason == RejectReason::NumberGap;
            }
            Event::CommandAnswered(_) if is_own && !self.is_sent_again => {
                self.disconnects.retain(|disconnect| {
                    disconnect.number.is_none_or(|number| number > command.origin.number)
                });
            }
            // The client has logged on elsewhere before it closed this connection.
            Event::FixSessionUpdated(updated)
                if matches!(
                    updated.update.action,
                    FixSessionAction::Logon | FixSessionAction::LogonWithReset
                ) =>
            {
                for disconnect in &mut self.disconnects {
                    if disconnect.account == updated.update.account {
                        disconnect.closed = disconnect.closed.min(command.stamp);
                    }
                }
            }
            _ => {}
        }
    }
}

fn cancel(account: AccountId, first: OrderId, last: OrderId) -> CancelProtectedOrders {
    CancelProtectedOrders { envelope: NO_REQUEST, account, first, last }
}

//! FIX connections, and a client's change of an order. (§19)

use super::cancel::OrderKey;
use super::*;
use protocol::fix_session::*;
use protocol::instrument::flag;

impl FixConnection {
    fn has_sent(&self, envelope: &Envelope) -> bool {
        (self.slot, self.id) == ((envelope.origin.node, envelope.origin.slot), envelope.session)
    }
}

fn is_logon(action: FixSessionAction) -> bool {
    [FixSessionAction::Logon, FixSessionAction::LogonWithReset].contains(&action)
}

impl Model {
    pub(super) fn lacks_logon(&self, command: &Command) -> bool {
        let envelope = command.envelope();
        self.rules >= 7
            && command.is_numbered()
            && FIX_CONNECTION_IDS.contains(&envelope.session)
            && !matches!(command, Command::UpdateFixSession(it) if is_logon(it.update.action))
            && !matches!(command, Command::TimedFixLogon(timed) if is_logon(timed.plain.update.action))
            && !self.fix_connections.iter().any(|it| it.has_sent(envelope))
    }

    pub(super) fn update_fix_session(&mut self, command: &UpdateFixSession) -> CheckResult {
        let UpdateFixSession { envelope, update } = *command;
        if self.rules < 7 {
            return Err(RejectReason::UnknownRules);
        }
        let connection = FixConnection {
            slot: (envelope.origin.node, envelope.origin.slot),
            id: envelope.session,
            session: (update.account, update.comp_id),
        };
        if is_logon(update.action) {
            self.log_on(connection, &envelope)?;
        } else if !self.fix_connections.contains(&connection) {
            return Err(RejectReason::NotLoggedOn);
        } else if update.action == FixSessionAction::Disconnect {
            self.fix_connections.retain(|it| *it != connection);
        }
        self.emit(FixSessionUpdated { update });
        Ok(())
    }

    pub(super) fn timed_fix_logon(&mut self, command: &TimedFixLogon) -> CheckResult {
        if self.rules < 19 {
            return Err(RejectReason::UnknownRules);
        }
        let session = (command.plain.update.account, command.plain.update.comp_id);
        if self.newest_logons.get(&session) > Some(&command.sent) {
            return Err(RejectReason::NotLoggedOn);
        }
        self.update_fix_session(&command.plain)?;
        self.newest_logons.insert(session, command.sent);
        Ok(())
    }

    fn log_on(&mut self, connection: FixConnection, envelope: &Envelope) -> CheckResult {
        let (account, comp_id) = connection.session;
        if account.0 == 0 || account.0 as usize > self.accounts.len() {
            return Err(RejectReason::UnknownAccount);
        }
        if comp_id.is_empty() || !FIX_CONNECTION_IDS.contains(&connection.id) {
            return Err(RejectReason::InvalidDefinition);
        }
        // If this removes one, there is room.
        self.fix_connections
            .retain(|it| it.session != connection.session && !it.has_sent(envelope));
        if self.fix_connections.len() == FIX_CONNECTIONS_MAX {
            return Err(RejectReason::TooManyDefinitions);
        }
        self.fix_connections.push(connection);
        Ok(())
    }

    pub(super) fn modify_order(
        &mut self,
        command: &ModifyOrder,
        extended: Option<&ModifyOrderWithDetails>,
    ) -> CheckResult {
        let ModifyOrder { account, instrument, order, client_order_id, price, quantity, .. } =
            *command;
        if self.rules < 7 {
            return Err(RejectReason::UnknownRules);
        }
        self.check_owner(instrument, account)?;
        let id = self.find(&OrderKey { account, instrument, order, client_order_id })?;
        let before = self.order(id).clone();
        let (client_order_id, client_order_id_before) =
            (command.new_client_order_id, before.request.client_order_id);
        let request = OrderRequest { price, quantity, client_order_id, ..before.request };
        let mut after = Order { request, ..before.clone() };
        if let Some(extended) = extended {
            after.request.stop_price = extended.stop_price;
            after.request.time_in_force = extended.time_in_force;
            if extended.details != before.details.unwrap_or(OrderDetails::NONE) {
                after.details = Some(extended.details);
            }
        }
        let keeps_priority = price == before.request.price && quantity <= before.request.quantity;
        self.check_modifiable(&before, &after, keeps_priority)?;
        let loan = self.check_modified(&before, &after, keeps_priority)?;
        self.lend_to(&before, loan);
        let OrderRequest { stop_price, time_in_force, .. } = after.request;
        if (stop_price, time_in_force, after.details)
            != (before.request.stop_price, before.request.time_in_force, before.details)
        {
            let changed = self.order_mut(id);
            changed.request.stop_price = stop_price;
            changed.request.time_in_force = time_in_force;
            changed.details = after.details;
            self.emit(OrderDetailsChanged {
                order: id,
                account,
                instrument,
                stop_price,
                time_in_force,
                details: after.details.unwrap_or(OrderDetails::NONE),
            });
        }
        if keeps_priority {
            self.order_mut(id).request.quantity = quantity;
            self.amend(&before, client_order_id);
            return Ok(());
        }
        if client_order_id != client_order_id_before {
            self.reserve_client_id(&before.request);
            self.order_mut(id).request.client_order_id = client_order_id;
            let order = id;
            self.emit(OrderRenamed {
                order,
                account,
                instrument,
                client_order_id,
                client_order_id_before,
            });
        }
        self.replace(id, price, Quantity(after.remaining()));
        Ok(())
    }

    /// Checks 4 to 8.
    fn check_modifiable(&self, before: &Order, after: &Order, keeps_priority: bool) -> CheckResult {
        let instrument = before.request.instrument;
        let is_bound = self.lists.contains_key(&before.list) || before.terms.peg != PegPrice::None;
        if is_bound || before.contract.is_some() {
            return Err(RejectReason::UnsupportedCombination);
        }
        let awaits_stop = before.location == OrderLocation::Waiting
            && before.extreme.is_none()
            && !before.request.stop_price.is_zero()
            && !self.queue.contains(&DueEntry::Order(before.id));
        if after.request.stop_price != before.request.stop_price {
            if !awaits_stop {
                return Err(RejectReason::UnsupportedCombination);
            }
            if after.request.stop_price.is_zero() {
                return Err(RejectReason::InvalidStopPrice);
            }
        }
        let lasting = [TimeInForce::Gtc, TimeInForce::Day, TimeInForce::Gtd];
        let times = [before.request.time_in_force, after.request.time_in_force];
        if times[0] != times[1] && !times.iter().all(|time| lasting.contains(time)) {
            return Err(RejectReason::UnsupportedCombination);
        }
        if keeps_priority {
            self.check_flag(instrument, flag::AMEND, RejectReason::AmendNotSupported)?;
            if after.request == before.request && after.details == before.details {
                return Err(RejectReason::NoChange);
            }
            self.check_amend_count(before)?;
        } else {
            let reason = RejectReason::CancelReplaceNotSupported;
            self.check_flag(instrument, flag::CANCEL_REPLACE, reason)?;
            let waits = (awaits_stop && self.rules >= 20)
                || before.location == OrderLocation::AwaitingClose
                    && before.request.kind.is_limit();
            if !waits && !matches!(before.location, OrderLocation::Resting(_)) {
                return Err(RejectReason::NotInBook);
            }
        }
        match (after.request.quantity.0, after.remaining()) {
            (0, _) => Err(RejectReason::InvalidQuantity),
            (_, 0) => Err(RejectReason::QuantityNotAboveExecuted),
            _ => Ok(()),
        }
    }

    /// Checks 9 to 13, on a copy of the exchange that lacks the order.
    fn check_modified(
        &self,
        before: &Order,
        after: &Order,
        keeps_priority: bool,
    ) -> Result<i128, RejectReason> {
        let mut without = self.clone();
        without.orders.remove(&before.id);
        // A list that has ended does not matter.
        let mut new = Order { list: OrderListId::NONE, ..after.clone() };
        without.check_rules(&mut new)?;
        if after.request.client_order_id != before.request.client_order_id {
            without.check_client_order_id(&after.request)?;
        }
        let last = self.last_price(after.request.instrument);
        if after.request.stop_price != before.request.stop_price
            && last.is_some_and(|last| after.is_reached_at(last))
        {
            return Err(RejectReason::WouldTriggerImmediately);
        }
        if keeps_priority {
            return Ok(0);
        }
        let open = OrderRequest { quantity: Quantity(after.remaining()), ..after.request };
        if open.kind.is_limit() {
            self.check_value(&Order::new(open, after.terms), &[open.price])?;
        }
        let loan = self.check_need(after, after.need() - before.held, Occasion::Entry)?;
        self.check_would_match(after).map(|()| loan)
    }
}

//! Finds the order that a request names, and recognizes a request that was executed before.

use std::borrow::Cow;

use accounts::{Accounts, Order};
use fix::{Message, msg_type, tag};
use marketdata::Market;
use protocol::command::ClientOrderId;
use protocol::fix_session::FixSessionAction;
use protocol::{AccountId, InstrumentId, OrderId};

use crate::executed::{Executed, ExecutedIds};
use crate::message::Outgoing;
use crate::rejection::Rejection;
use crate::request_ids::RequestIds;

/// The orders of one account, by each ClOrdID that they have had.
#[derive(Clone, Copy)]
pub struct Orders<'a> {
    pub(crate) account: AccountId,
    pub(crate) accounts: &'a Accounts,
    pub(crate) market: &'a Market,
    pub(crate) executed: Option<&'a ExecutedIds>,
}

impl<'a> Orders<'a> {
    /// Returns the order that the request refers to, or for a new order the one that has its ClOrdID.
    pub fn of(&self, request: &RequestIds) -> Option<Cow<'a, Order>> {
        let symbol = request.symbol.as_str();
        match request.msg_type() {
            msg_type::NEW_ORDER_SINGLE => self.find(symbol, None, request.client_order_id.as_str()),
            _ => self.find(symbol, request.order_id, request.original_id.as_str()),
        }
    }

    /// Finds an order by its OrderID, or else by a ClOrdID. With a wrong symbol it is still the client's order.
    pub(crate) fn find(&self, symbol: &str, id: Option<u64>, name: &str) -> Option<Cow<'a, Order>> {
        let Orders { account, accounts, .. } = *self;
        let instrument = self.instrument(symbol);
        match id.map(OrderId) {
            Some(id) => accounts.find(
                account,
                accounts.order(id).map_or(instrument, |it| it.instrument),
                id,
            ),
            None => self.named(instrument, name).or_else(|| {
                let executed = self.executed?.get(name.as_bytes())?;
                accounts.find(account, executed.instrument, executed.order)
            }),
        }
    }

    fn instrument(&self, symbol: &str) -> InstrumentId {
        self.market.by_symbol(symbol).map_or(InstrumentId::NONE, |it| it.id)
    }

    fn named(&self, instrument: InstrumentId, name: &str) -> Option<Cow<'a, Order>> {
        self.accounts.find_named(self.account, instrument, &ClientOrderId::new(name).ok()?)
    }

    /// Fails if OrderID and OrigClOrdID name different orders. An unknown OrigClOrdID may be a placeholder.
    pub fn check_ids(&self, request: &RequestIds) -> Result<(), Rejection> {
        let name = request.original_id.as_str();
        let is_other = request.order_id.filter(|_| !name.is_empty()).is_some_and(|id| {
            self.of(request).is_some_and(|it| it.client_order_id.as_str() != name)
                && self.find(request.symbol.as_str(), None, name).is_some_and(|it| it.id.0 != id)
        });
        let text = "Client order ID is not correct for this order ID.";
        if is_other {
            Err(Rejection { code: -2039, text: text.into(), reason: None })
        } else {
            Ok(())
        }
    }

    /// Returns the response to a request that is marked as sent again, if it was executed before.
    ///
    /// A message with PossDupFlag arrives in sequence only if its session has lost it, or was forgotten.
    pub fn respond_to_repeat(
        &self,
        request: &RequestIds,
        message: &Message<'_>,
    ) -> Option<Outgoing> {
        let [is_resend, is_duplicate] =
            [tag::POSS_RESEND, tag::POSS_DUP_FLAG].map(|it| message.flag(it) == Ok(Some(true)));
        if request.is_status() || !is_resend && !is_duplicate {
            return None;
        }
        let (name, symbol) = (request.client_order_id.as_str(), request.symbol.as_str());
        let instrument =
            if request.is_mass_cancel() { InstrumentId::NONE } else { self.instrument(symbol) };
        let is_same = |it: &Executed| {
            it.instrument == instrument && (is_resend || it.number == request.number)
        };
        let executed =
            self.executed.and_then(|it| it.get(name.as_bytes())).filter(is_same).map(|it| it.order);
        let order = executed
            .or_else(|| self.named(instrument, name).filter(|_| is_resend).map(|it| it.id))?;
        let Some(order) = self.accounts.find(self.account, instrument, order) else {
            let text =
                "-2010 Duplicate request: it was executed before, and is not executed again.";
            return Some(Outgoing::failed(request.number, request.msg_type(), text));
        };
        // Some clients give a cancel the ClOrdID of its order.
        if request.is_cancel() && order.is_open() {
            return None;
        }
        let status = Outgoing::new("", |fields| {
            _ = fields.number(tag::ORDER_ID, order.id.0).text(tag::SYMBOL, symbol)
        });
        Some(Outgoing { action: FixSessionAction::OrderStatus, ..status })
    }
}

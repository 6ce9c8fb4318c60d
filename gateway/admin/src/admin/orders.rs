//! Admin routes for orders: cancel, replace, and the audit trail.

use std::collections::BTreeSet;
use std::sync::Arc;

use accounts::Order;
use gateway_core::error::ApiError;
use gateway_core::state::ExplainError;
use protocol::command::{CancelOrder, ClientOrderId, MassCancel, ReplaceOrder};
use protocol::{
    AccountId, CancelRestrictions, Envelope, InstrumentId, MassCancelCause, OrderId, Price,
    Quantity, RejectReason,
};
use serde::Deserialize;

use super::request::{Admin, AdminResult, decimal, find, find_instrument, object, rejection};

/// The most orders whose reasons one request returns, because it holds up the view thread.
const REASONS_MAX: usize = 500;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewTerms {
    price: String,
    /// The open quantity after the replace.
    quantity: String,
}

impl Admin<'_> {
    /// Cancels open orders, optionally only those of an account or on a symbol.
    pub(super) async fn cancel_all(&self) -> AdminResult {
        self.allow_only(&["account", "symbol"])?;
        let command = {
            let core = self.core()?;
            let (account, symbol) = (self.query_param("account")?, self.query_param("symbol")?);
            let account =
                account.map(|name| find(&core.views, &name).map(|it| it.id)).transpose()?;
            let instrument = symbol.map(|it| find_instrument(&core.views, &it).map(|it| it.id));
            mass_cancel(
                account.unwrap_or(AccountId::NONE),
                instrument.transpose()?.unwrap_or(InstrumentId::NONE),
            )
        };
        let canceled = self.submit(command).await?;
        Ok(object(|json| json.number_field("canceled", canceled)))
    }

    /// Cancels one order as its owner would.
    pub(super) async fn cancel_order(&self, id: &str) -> AdminResult {
        self.allow_only(&[])?;
        let id = order_id(id)?;
        let command = {
            let core = self.core()?;
            let order =
                core.views.accounts.search(id).ok_or_else(|| rejection(404, "no such order"))?;
            if !order.is_open() {
                let status = order.status.as_str();
                return Err(rejection(409, format!("order {} is {status} already", id.0)));
            }
            cancel_of(&order)
        };
        let canceled = self.submit(command).await?;
        Ok(object(|json| json.number_field("canceled", canceled)))
    }

    /// Changes the price and the open quantity of a resting order.
    pub(super) async fn replace_order(&self, id: &str) -> AdminResult {
        let requested: NewTerms = self.read()?;
        let price = Price(decimal("price", &requested.price)?);
        let quantity = Quantity(decimal("quantity", &requested.quantity)?);
        let id = order_id(id)?;
        let (command, symbol) = {
            let core = self.core()?;
            let order =
                core.views.accounts.search(id).ok_or_else(|| rejection(404, "no such order"))?;
            let (account, instrument) = (order.account, order.instrument);
            let symbol =
                core.views.market.any_instrument(instrument).map(|it| it.definition.symbol);
            let envelope = Envelope::INTERNAL;
            (ReplaceOrder { envelope, account, instrument, order: id, price, quantity }, symbol)
        };
        self.execute(command).await?;
        Ok(object(|json| {
            json.number_field("orderId", id.0);
            json.text_field("symbol", symbol.as_ref().map_or("", |symbol| symbol.as_str()));
            json.decimal_field("price", price);
            json.decimal_field("quantity", quantity);
        }))
    }

    /// Returns why orders were closed. Those that are open, filled or no longer kept are left out.
    pub(super) fn close_reasons(&self) -> AdminResult {
        self.allow_only(&["orders"])?;
        let listed = self.query_param("orders")?.unwrap_or_default();
        let ids = listed.split_terminator(',').map(order_id).collect::<Result<BTreeSet<_>, _>>()?;
        if ids.len() > REASONS_MAX {
            return Err(rejection(400, format!("parameter orders: at most {REASONS_MAX} ids")));
        }
        let core = self.core()?;
        Ok(object(|json| {
            for order in ids.iter().filter_map(|id| core.views.accounts.search(*id)) {
                if let Some(reason) = order.close_reason {
                    let text = order.refusal.map_or(reason.text(), RejectReason::text);
                    json.text_field(&order.id.to_string(), text);
                }
            }
        }))
    }

    /// Returns an order's audit trail. This reads the log, so it must not run on the view thread.
    pub(super) async fn audit_trail(&self, id: &str) -> AdminResult {
        let id = named(id)?;
        let host = Arc::clone(&self.gateway.host);
        let trail = tokio::task::spawn_blocking(move || host.store.explain(&id, None)).await;
        trail.map_err(|_| rejection(500, "the reader of the log failed"))?.map_err(
            |why| match why {
                ExplainError::NoSuchOrder(what) => rejection(404, what),
                ExplainError::Unreadable(what) => rejection(500, what),
            },
        )
    }
}

/// Converts an order id or a client order id to the form that `outcry explain` takes.
fn named(text: &str) -> Result<String, ApiError> {
    let number = text.strip_prefix('#').unwrap_or(text);
    if number.bytes().all(|byte| byte.is_ascii_digit()) {
        return order_id(number).map(|id| id.to_string());
    }
    let name = ClientOrderId::new(text.strip_prefix("id:").unwrap_or(text));
    let is_name = name.is_ok_and(|name| !name.is_empty());
    is_name.then(|| text.to_owned()).ok_or_else(|| rejection(404, "no such order"))
}

pub(super) fn order_id(text: &str) -> Result<OrderId, ApiError> {
    let number = text.parse().ok().filter(|number| *number > 0);
    number.map(OrderId).ok_or_else(|| rejection(404, "no such order: an order id is a number"))
}

/// Returns the operator's cancel of one order.
pub(super) fn cancel_of(order: &Order) -> CancelOrder {
    CancelOrder {
        envelope: Envelope::INTERNAL,
        account: order.account,
        instrument: order.instrument,
        order: order.id,
        restrictions: CancelRestrictions::None,
    }
}

/// Returns the operator's cancel of all orders of an account on an instrument. `NONE` stands for all.
pub(super) fn mass_cancel(account: AccountId, instrument: InstrumentId) -> MassCancel {
    let cause = MassCancelCause::Administrator;
    MassCancel { envelope: Envelope::INTERNAL, account, instrument, cause }
}
